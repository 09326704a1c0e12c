#pragma once

#include <shared_mutex>
#include <span>
#include <string>
#include <vector>

#include "storage/rados/names.h"
#include "storage/rules.h"

namespace holdfast::storage {

/// Blobs: an object each, made with its bytes in one operation. The name is in the index before the blob comes into
/// being and goes after it, so that a crash leaves at most a name of nothing, which listing leaves out. Thread-safe.
class RadosBlobs {
 public:
  RadosBlobs(Cluster& cluster, Maps& maps) : cluster_(cluster), names_(maps) {}

  Result<void> put(std::span<const Blob> blobs);
  Result<std::optional<Bytes>> get(std::string_view name) const;
  Result<std::vector<std::string>> list(std::string_view prefix, std::string_view after, std::size_t count) const;
  Result<void> remove(std::span<const std::string> names);

 private:
  Cluster& cluster_;
  Names names_;
  std::shared_mutex removing_;  ///< a name that is put and removed at once would end up without its entry
};

}  // namespace holdfast::storage
