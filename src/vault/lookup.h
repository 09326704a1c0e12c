#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "vault/records/record.h"

namespace holdfast::vault {

/// How long the records of a collection are kept, counted from their deposit.
struct Retention {
  CollectionId collection = 0;
  std::chrono::seconds keep{0};
};

/// How well a stored value matches a wanted one. Of several subjects who match, the closest is found.
enum class Closeness : std::uint8_t {
  none,
  similar,    ///< a match only if nobody has an equal value
  equal,      ///< the same value
  identical,  ///< also under earlier rules, which may have let two subjects take equal values of a unique field
};

/// The `Lookup::plain` of a value that is malformed. The index counts such values, and finds nobody by them.
inline constexpr std::string_view kUnfindable{"\0", 1};

/// A field of a single record by which its subject is found.
struct Lookup {
  Retention retention;  ///< of its collection
  FieldTag field = 0;
  std::string name;     ///< of the field, for errors
  bool unique = false;  ///< no two subjects may have the same
  std::string how;      ///< names what `plain` does: under another name the index is made anew
  /// The index key, which all values that match each other share; empty: nobody is found by this one.
  std::function<std::string(ByteView value)> plain;
  /// The version of `plain`. When it changes the index migrates, and the old entries serve until that is done.
  std::string version{};
  /// Keys other than `plain` under which earlier versions may have indexed a match. Optional.
  std::function<std::vector<std::string>(ByteView value)> earlier_keys{};
  /// Optional: without it, values with the same key are identical and others do not match.
  std::function<Closeness(ByteView wanted, ByteView held)> compare{};
};

struct LookupStatus {
  enum class State : std::uint8_t {
    ready,
    migrating,  ///< lookups work, with the help of an earlier version's entries
    building,   ///< lookups are refused
  };
  std::string name;
  State state = State::ready;
  /// As of the last survey: subjects who share a unique value, and subjects whose value is malformed.
  std::uint64_t shared = 0, unfindable = 0;
};

struct IndexStatus {
  std::vector<LookupStatus> lookups;
  std::uint64_t subjects_done = 0;  ///< by the migration of the lookups that are not ready
  unsigned percent_done = 0;
  std::string problem;  ///< why the last maintenance failed
};

}  // namespace holdfast::vault
