#include "importer/draft/link_evidence.h"

#include <algorithm>
#include <charconv>
#include <unordered_set>

#include "disclosure/unicode.h"
#include "importer/draft/nouns.h"

namespace holdfast::importer::draft {
namespace {

IdMatches match_numbers(const SourceColumn& column, const SourceColumn& id) {
  IdMatches out;
  for (const std::string& text : column.sample) {
    std::int64_t value = 0;
    if (std::from_chars(text.data(), text.data() + text.size(), value).ec != std::errc()) continue;
    if (!id.has_all_numbers && value > id.sorted_numbers.back()) continue;
    const bool is_found = std::ranges::binary_search(id.sorted_numbers, value);
    ++(is_found ? out.found : out.missing);
    if (!is_found && (value == 0 || value == -1)) ++out.placeholders;
  }
  return out;
}

}  // namespace

bool is_linked(const SourceTable& table, std::size_t at) {
  return std::ranges::any_of(table.foreign_keys,
                             [at](const ForeignKey& key) { return std::ranges::count(key.columns, at) > 0; });
}

IdMatches match_text_ids(const SourceColumn& column, const SourceColumn& id) {
  IdMatches out;
  if (id.sorted_ids.empty()) return out;
  const std::unordered_set<std::string_view> values(column.sample.begin(), column.sample.end());
  for (const std::string_view value : values) {
    if (value.find_first_not_of("0123456789") == std::string_view::npos) continue;
    ++(std::binary_search(id.sorted_ids.begin(), id.sorted_ids.end(), value) ? out.found : out.missing);
  }
  if (id.sorted_ids.size() == kSortedIdsMax) out.missing = 0;
  return out;
}

IdMatches match_ids(const SourceColumn& column, const SourceTable& target, std::size_t id) {
  IdMatches out;
  if (!target.sample_is_whole && !target.columns[id].sorted_numbers.empty())
    return match_numbers(column, target.columns[id]);
  if (!target.sample_is_whole) return match_text_ids(column, target.columns[id]);
  if (target.columns[id].sample.empty()) return out;
  std::unordered_set<std::string_view> ids;
  for (const std::string& value : target.columns[id].sample) ids.insert(disclosure::trimmed(value));
  for (const std::string& each : column.sample) {
    const std::string_view value = disclosure::trimmed(each);
    if (!value.empty()) ++(ids.contains(value) ? out.found : out.missing);
    if ((value == "0" || value == "-1") && !ids.contains(value)) ++out.placeholders;
  }
  return out;
}

TableIndex::TableIndex(const Source& source) : source_(source) {
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const Words words = table_words(source.tables[at].name);
    for (std::size_t first = 0; first < words.size() && !source.tables[at].primary_key.empty(); ++first) {
      const std::string name = joined(std::span(words).subspan(first));
      if (name.find('?') == std::string::npos) entries_[std::string(noun_stem(name))].push_back({at, first == 0});
    }
  }
}

std::optional<std::size_t> TableIndex::find(const Words& entity, const std::string& schema) const {
  const auto found = entries_.find(noun_stem(joined(entity)));
  if (found == entries_.end()) return std::nullopt;
  std::vector<Entry> entries = found->second;
  const auto prefer = [&](const auto& test) {
    const auto fails = [&](const Entry& each) { return !test(source_.tables[each.table], each.is_whole_name); };
    if (!std::ranges::all_of(entries, fails)) std::erase_if(entries, fails);
  };
  prefer([](const SourceTable& table, bool) { return table.is_of_people; });
  prefer([&](const SourceTable& table, bool is_whole_name) { return is_whole_name && table.schema == schema; });
  prefer([&](const SourceTable& table, bool) {
    return table.schema == schema && is_same_noun(joined(split_words(table.name)), joined(entity));
  });
  return entries.size() == 1 ? std::optional(entries.front().table) : std::nullopt;
}

}  // namespace holdfast::importer::draft
