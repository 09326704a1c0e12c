#include "importer/observe/activity.h"

#include <algorithm>
#include <cctype>

#include "base/ascii.h"
#include "base/bytes.h"
#include "importer/draft/sql_text.h"

namespace holdfast::importer::observe {

Row cells_of(const Row& row, const Columns& columns) {
  Row out;
  for (const std::size_t at : columns) out.push_back(row[at]);
  return out;
}

Row identity_of(const SourceTable& table, const Row& row) {
  return table.primary_key.empty() ? row : cells_of(row, table.primary_key);
}

std::map<Row, Row> rows_in(const State& state, const SourceTable& table) {
  std::map<Row, Row> out;
  const auto found = state.tables.find(draft::sql_name(table));
  if (found == state.tables.end() || !is_recorded(table)) return out;
  const auto& [names, rows] = found->second;
  Columns places;
  for (const draft::SourceColumn& column : table.columns)
    places.push_back(static_cast<std::size_t>(std::ranges::find(names, column.name) - names.begin()));
  for (const Row& recorded : rows) {
    Row row;
    for (const std::size_t at : places) row.push_back(at < recorded.size() ? recorded[at] : std::nullopt);
    out.emplace(identity_of(table, row), row);
  }
  return out;
}

Activity activity_of(const Source& source, const Recording& recording) {
  Activity out;
  for (const SourceTable& table : source.tables) {
    TableActivity& own = out.emplace_back();
    const std::map<Row, Row> earlier = rows_in(recording.states.front(), table);
    for (const auto& [identity, row] : earlier) own.earlier.push_back(row);
    std::map<Row, std::size_t> places;
    for (std::size_t turn = 0; turn < kTurns.size(); ++turn) {
      for (auto& [identity, row] : rows_in(recording.states.at(turn + 1), table)) {
        if (earlier.contains(identity)) continue;
        const auto [place, is_new] = places.emplace(identity, own.made.size());
        if (is_new) own.made.push_back({kTurns[turn], {row}});
        MadeRow& made = own.made[place->second];
        if (made.versions.back() == row) continue;
        made.versions.push_back(std::move(row));
        made.is_changed_by_other = made.is_changed_by_other || made.maker != kTurns[turn];
      }
    }
  }
  return out;
}

bool has_name(std::string_view text, const Account& account) {
  // The first letter is left out of the digits, because only it can be a capital.
  return ascii_lower(text).find(ascii_lower(account.name)) != std::string::npos ||
         text.find(to_hex(account.name.substr(1))) != std::string_view::npos;
}

std::size_t find_word(std::string_view text, std::string_view part) {
  const auto adjoins = [text](std::size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  std::size_t at = text.find(part);
  while (at != std::string_view::npos && (adjoins(at - 1) || adjoins(at + part.size()))) at = text.find(part, at + 1);
  return at;
}

bool is_constant(std::string_view value, const Recording& recording) {
  constexpr std::size_t kBytesMax = 64;
  constexpr std::ptrdiff_t kDigitsMax = 3;
  return !value.empty() && value.size() <= kBytesMax &&
         ascii_lower(value).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-.:\\") == std::string::npos &&
         std::ranges::count_if(value, [](char c) { return c >= '0' && c <= '9'; }) <= kDigitsMax &&
         std::ranges::none_of(recording.accounts, [value](const Account& each) { return has_name(value, each); });
}

}  // namespace holdfast::importer::observe
