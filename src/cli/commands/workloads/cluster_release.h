// Builds and prints a release for a Kubernetes cluster.
#pragma once

#include "workload/client/workload_file.h"
#include "workload/manifests/release.h"

namespace holdfast::cli {

/// Reads and checks the manifests, and then the images. Errors: invalid "workload.manifest"; those of ImageArchive.
Result<workload::ClusterRelease> build_cluster_release(const workload::WorkloadFile& file, const std::string& scratch,
                                                       std::uint64_t image_bytes_max);

/// Prints `changes` and `compared_with`. `shown` is the response of GET /v1/modules/HASH.
void print_release_changes(const boost::json::value& shown);
/// Prints the images, the Secrets and the Jobs.
void print_cluster_release(const workload::ClusterRelease& release, const boost::json::value& shown);
/// Prints the `jobs` of that response.
void print_release_jobs(const boost::json::array& jobs);
/// Prints the objects as YAML.
void print_manifests(const workload::ClusterRelease& release);

}  // namespace holdfast::cli
