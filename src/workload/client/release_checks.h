// What is checked before a release is submitted.
#pragma once

#include "workdir/client.h"
#include "workload/client/workload_file.h"
#include "workload/image/archive.h"

namespace holdfast::workload {

using Warn = std::function<void(std::string_view)>;

/// Refuses a release that would publish an evident secret, unless `allowed` names its place. It only warns about a
/// value that a recent statement of the workload has published. Errors: invalid "workload.secret.public"; the client's.
Result<void> check_public_values(Client& client, const WorkloadFile& file, const std::vector<std::string>& allowed,
                                 const Warn& warn);

/// Warns about each path at which the image expects a volume and the container has nothing writable. Errors: invalid
/// "workload.image.signal".
Result<void> check_against_image(const sealed::ContainerSpec& container, const ImageConfig& image, const Warn& warn);

}  // namespace holdfast::workload
