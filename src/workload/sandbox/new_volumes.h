#pragma once

#include "sealed/provenance/workload_spec.h"
#include "workload/image/store.h"

namespace holdfast::workload {

using ImageOf = std::function<Result<UnpackedImage>(const sealed::ContainerSpec&)>;

/// Creates the release's missing volumes in `folder`, and returns their names. As in Docker, each starts with the files
/// that one of its containers' images has at its path. An empty volume also gets those of a container in `added`.
/// Errors: invalid "workload.user"; unavailable "workload.system"; those of ImageStore::get.
Result<std::set<std::string>> create_volumes(const sealed::WorkloadSpec& spec, const ImageOf& image_of,
                                             const std::string& folder, const std::set<std::string>& added);

}  // namespace holdfast::workload
