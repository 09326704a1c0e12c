#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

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
  };
  explicit Registry(Settings settings) : settings_(std::move(settings)) {}

  /// An archive that is new or has changed since its import; empty if there is none.
  std::string next_archive() const;
  /// A damaged archive is not offered again until it changes.
  Result<void> import(const std::string& path);
  /// Errors: not_found "workload.image.digest".
  Result<void> require(const std::map<std::string, Hash>& images) const;

 private:
  Result<void> push(const std::string& path) const;

  Settings settings_;
  std::map<std::string, std::string> imported_;  ///< each archive's size and time, by its path
};

}  // namespace holdfast::workload
