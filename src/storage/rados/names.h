#pragma once

#include <functional>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "storage/rados/maps.h"

namespace holdfast::storage {

/// An index of names in order, as folders: a map for each, which has what lies in it, `name` or `folder/`. The
/// order of such keys is the order of the whole names. Thread-safe.
class Names {
 public:
  explicit Names(Maps& maps) : maps_(maps) {}

  Result<void> add(std::span<const std::string> names);
  Result<void> remove(std::span<const std::string> names);
  /// As Store::list_blobs; `keep` leaves those out that are not there any more.
  using Keep = std::function<Result<std::vector<bool>>(std::span<const std::string>)>;
  Result<std::vector<std::string>> list(std::string_view prefix, std::string_view after, std::size_t count,
                                        const Keep& keep) const;

 private:
  struct Walk;
  Result<void> walk(const std::string& folder, Walk& walk) const;

  Maps& maps_;
  std::mutex known_mutex_;
  std::set<std::string> known_;  ///< folders that the index has; none is ever taken out
};

}  // namespace holdfast::storage
