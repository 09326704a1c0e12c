#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace holdfast::importer {

/// Counts the ids of a source that disclosure::visible_id changes in a way that nobody sees.
class HiddenCharacters {
 public:
  void add(std::string_view id, std::uint64_t row);
  void add_note(std::vector<std::string>& notes) const;

 private:
  std::uint64_t ids_ = 0, first_row_ = 0;
};

/// Finds a row that would overwrite an earlier row of the same file. Two people who share an id would be merged.
class RepeatedIds {
 public:
  /// invalid "cli.import.repeated" if an earlier row has this id and another `content`.
  Result<void> add(std::string_view id, std::string_view content, std::uint64_t row);

 private:
  struct First {
    std::uint64_t content, row;
  };
  boost::unordered_flat_map<std::uint64_t, First> by_id_;  ///< by hashes
};

/// The ids of a file, to find those that differ by the case of letters alone: two subjects to whoever keeps them, and
/// most likely one to whoever wrote the file. Keeps hashes, of each id once.
class Ids {
 public:
  void add(std::string_view id, std::uint64_t row);

  struct Alike {
    std::uint64_t ids = 0;                         ///< that have a neighbour
    std::pair<std::uint64_t, std::uint64_t> rows;  ///< the first two of them
  };
  Alike alike();

  /// Ids with a space in them where hardly any other has one: most likely a note below the table.
  struct Unlike {
    std::uint64_t ids = 0, row = 0;  ///< the first one's
  };
  Unlike unlike() const;
  const HiddenCharacters& hidden() const { return hidden_; }

 private:
  struct Entry {
    std::uint64_t folded, exact, row;
    auto operator<=>(const Entry&) const = default;
  };
  void drop_repetitions();

  std::vector<Entry> entries_;
  std::size_t full_ = 1u << 20;
  std::uint64_t all_ = 0;
  Unlike spaced_;
  HiddenCharacters hidden_;
};

}  // namespace holdfast::importer
