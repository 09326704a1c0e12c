#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "protocol/review.h"
#include "sealed/provenance/workload_spec.h"
#include "workload/image/store.h"
#include "workload/review/file_changes.h"

namespace holdfast::workload {

/// The image with which that of `container` is compared. A new container, such as a migration, often has another's
/// image.
std::optional<Hash> earlier_image(const sealed::ContainerSpec& container, const sealed::WorkloadSpec& serving,
                                  const sealed::WorkloadSpec& spec);

/// Keeps what each listed release changes in the images of the one that serves, and answers the server's requests
/// about it. Releases are named by their hashes in hex. Thread-safe.
class Review {
 public:
  /// It borrows `store`.
  explicit Review(const ImageStore& store) : store_(store) {}

  /// Does nothing if it has compared these already. It blocks.
  void compare(const std::string& release, std::uint32_t serving_version, const sealed::WorkloadSpec& serving,
               const sealed::WorkloadSpec& spec, const std::stop_token& stop);
  /// Forgets the others. `serving` is empty if nothing serves.
  void keep_only(const std::set<std::string>& releases, const std::string& serving);
  /// A ReleaseComparison or FileDifferences in JSON, of at most 1 MiB. An error's text says why there is none. It
  /// blocks.
  Result<std::string> answer(const protocol::ReviewRequest& request) const;

 private:
  struct ComparedImage {
    std::string container, old_root, new_root;
    std::vector<FileChange> changes;
  };
  struct Compared {
    protocol::ReleaseComparison summary;
    std::vector<ComparedImage> images{};
  };
  Result<void> add_image(const sealed::ContainerSpec& container, const std::optional<Hash>& old_image,
                         std::size_t rows_max, const std::stop_token& stop, Compared& out) const;
  static Result<std::string> differences(const Compared& compared, const protocol::FileSelection& selection);

  const ImageStore& store_;
  mutable std::mutex mutex_;  ///< guards the rest
  std::map<std::string, std::shared_ptr<const Compared>> compared_;
  std::string serving_;
};

}  // namespace holdfast::workload
