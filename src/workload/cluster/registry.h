#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "workload/image/store.h"

namespace holdfast::workload {

/// Copies the trustee's image archives to the registry inside the border. An image there runs only once a release
/// names its digest, so archives are imported as they arrive and a rollout need not wait for them.
class Registry {
 public:
  struct Settings {
    std::string repository;  ///< ADDRESS:PORT/WORKLOAD
    std::string skopeo, scratch, inbox;
    int network = -1;
    std::uint64_t image_bytes_max = 0;
    std::function<std::vector<std::string>()> list_archives;
    OwnImage own{};
  };
  explicit Registry(Settings settings) : settings_(std::move(settings)) {}

  /// Starts the next import on a thread of its own, so that it delays no withdrawal. Returns the archive whose import
  /// has ended, or an empty path.
  Result<std::string> advance();
  bool has_new_archives() const { return import_.valid() || !next_archive(false).empty(); }
  /// Errors: not_found "workload.image.digest".
  Result<void> require(const std::map<std::string, Hash>& images) const;
  /// Replaces sealed::kOwnImage by the digest of this program's image, which the first such call copies to the
  /// registry.
  Result<void> supply_own(std::map<std::string, Hash>& images) const;
  /// Writes an image as an OCI layout.
  Result<void> pull(const Hash& image, const std::string& layout) const;

 private:
  struct Attempt {
    std::string size_and_time;
    /// A damaged archive is not tried again until it changes.
    std::chrono::steady_clock::time_point retry_at = std::chrono::steady_clock::time_point::max();
  };
  std::string next_archive(bool includes_retries) const;
  /// Returns the digest of the archive's last image.
  Result<Hash> push(const std::string& path) const;

  const Settings settings_;
  std::map<std::string, Attempt> attempts_;  ///< by path
  std::string importing_;
  std::future<Result<Hash>> import_;
  mutable std::optional<Hash> own_;
};

}  // namespace holdfast::workload
