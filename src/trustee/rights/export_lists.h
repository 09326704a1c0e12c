// The JSON arrays of an export that can have any length: the records of each collection, and the log's entries.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/spool.h"

namespace holdfast::trustee {

class ExportLists {
 public:
  /// How many items a list has left out, by their group.
  using Omitted = std::map<std::string, std::uint64_t>;

  /// With `brief_bytes`, the lists together stay within that size, because the longest loses its first items. They
  /// then write nothing to the spool before `move_to`.
  ExportLists(Spool& spool, std::optional<std::size_t> brief_bytes) : spool_(spool), brief_bytes_(brief_bytes) {}

  /// Returns the number of a new list.
  std::size_t add_list();
  void add(std::size_t list, std::string_view json, std::string_view group = {});
  /// Appends the list as a JSON array.
  void move_to(std::size_t list, SpooledText& out);
  const Omitted& omitted(std::size_t list) const { return lists_[list].omitted; }

 private:
  struct Item {
    std::string json, group;
  };
  struct List {
    SpooledText text;
    std::deque<Item> kept{};  ///< of a brief list, in place of `text`
    std::size_t kept_bytes = 0;
    Omitted omitted{};
  };
  void shorten_longest();

  Spool& spool_;
  std::optional<std::size_t> brief_bytes_;
  std::deque<List> lists_;
  std::size_t last_list_ = 0, kept_bytes_ = 0;
};

}  // namespace holdfast::trustee
