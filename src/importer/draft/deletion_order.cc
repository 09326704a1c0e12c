#include "importer/draft/deletion_order.h"

#include <algorithm>
#include <numeric>
#include <set>

namespace holdfast::importer::draft {
namespace {

using Tables = std::set<std::size_t>;

/// The table, and all that lose rows when it does.
Tables with_cascades(const Source& source, std::size_t table) {
  Tables out{table};
  const auto cascades = [&out](const ForeignKey& key) { return key.cascades() && out.contains(key.target); };
  for (std::size_t size = 0; size < out.size();) {
    size = out.size();
    for (std::size_t at = 0; at < source.tables.size(); ++at) {
      if (std::ranges::any_of(source.tables[at].foreign_keys, cascades)) out.insert(at);
    }
  }
  return out;
}

bool passes(const Path& path, const Tables& tables) {
  return std::ranges::any_of(path, [&](const ForeignKey& key) { return tables.contains(key.target); });
}

/// The erasure clears optional references beforehand, except the one that leads to the row's owner.
bool blocks(const SourceTable& table, const Deletion& deletion, const Tables& tables) {
  return std::ranges::any_of(table.foreign_keys, [&](const ForeignKey& key) {
    return key.declared && key.on_delete == OnDelete::refuse && tables.contains(key.target) &&
           (table.all_required(key.columns) || std::ranges::count(deletion.path, key) > 0);
  });
}

/// The greater, the worse it is to ignore. A blocked statement fails, whereas one with a cut path silently misses rows.
enum class Precedence : std::uint8_t { none, blocks, is_cut_by_cascade, is_cut };

Precedence precedence(const Source& source, const Deletion& first, const Deletion& second, const Tables& emptied) {
  if (second.follows_holder && second.path.front().target == first.table) return Precedence::is_cut;
  const auto is_cut_by = [&first](const Tables& tables) {
    return !first.follows_holder && (passes(first.path, tables) || passes(first.also_path, tables));
  };
  if (first.table != second.table && is_cut_by({second.table})) return Precedence::is_cut;
  if (is_cut_by(emptied)) return Precedence::is_cut_by_cascade;
  return blocks(source.tables[first.table], first, emptied) ? Precedence::blocks : Precedence::none;
}

}  // namespace

std::vector<Deletion> in_deletion_order(const Source& source, std::vector<Deletion> deletions) {
  std::vector<std::vector<Precedence>> before(deletions.size());
  for (std::size_t second = 0; second < deletions.size(); ++second) {
    const Tables emptied = with_cascades(source, deletions[second].table);
    for (const Deletion& first : deletions)
      before[second].push_back(precedence(source, first, deletions[second], emptied));
    before[second][second] = Precedence::none;
  }
  std::vector<std::size_t> open(deletions.size());
  std::iota(open.begin(), open.end(), 0);
  std::vector<Deletion> out;
  while (!open.empty()) {
    const auto next = std::ranges::min_element(open, {}, [&](std::size_t at) { return std::ranges::max(before[at]); });
    for (std::vector<Precedence>& each : before) each[*next] = Precedence::none;
    out.push_back(std::move(deletions[*next]));
    open.erase(next);
  }
  return out;
}

}  // namespace holdfast::importer::draft
