#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include "base/clock.h"

namespace holdfast::trustee {

inline constexpr std::size_t kPageMax = 1000;  ///< records or subjects of one page
inline constexpr std::size_t kPageUsual = 100;

/// Some of the many records that a collection holds on a subject, the newest first. What is not set bounds nothing.
struct RecordsWanted {
  std::string collection;
  std::size_t newest = kPageUsual;  ///< so many at most
  /// Of keys: above one and below the other, by length, then bytes.
  std::optional<std::string> after = {}, before = {};
  std::optional<UnixMillis> since = {}, until = {};  ///< deposited at `since` or later, and before `until`
  std::string cursor = {};                           ///< as the page before said; empty: from the newest on
  std::optional<std::string> key = {};               ///< only the record with this key
};

/// On whom a collection holds something.
struct SubjectsWanted {
  std::string collection;
  std::size_t limit = kPageUsual;  ///< so many at most
  std::string cursor = {};
  bool has_records = false;  ///< also lists the key of each record
};

/// The files that records come with links to.
struct LinksWanted {
  bool all = false;
  std::set<std::string> fields;  ///< "posts.video"
  bool any() const { return all || !fields.empty(); }
};

}  // namespace holdfast::trustee
