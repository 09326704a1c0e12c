#include "importer/draft/source.h"

#include <algorithm>
#include <unordered_set>

#include "disclosure/unicode.h"

namespace holdfast::importer::draft {

bool SourceTable::all_usable(const Columns& some) const {
  return std::ranges::all_of(some, [this](std::size_t at) { return columns[at].unusable.empty(); });
}

bool SourceTable::all_required(const Columns& some) const {
  return std::ranges::all_of(some, [this](std::size_t at) { return columns[at].required; });
}

bool SourceTable::is_unique(const Columns& some) const {
  const auto within = [&some](const Columns& key) {
    return !key.empty() && std::ranges::all_of(key, [&](std::size_t at) { return std::ranges::count(some, at) > 0; });
  };
  return within(primary_key) || std::ranges::any_of(unique_keys, within);
}

bool SourceTable::is_unique_in_sample(const Columns& some) const {
  std::unordered_set<std::string> seen;
  for (std::size_t row = 0; row < columns[some.front()].sample.size(); ++row) {
    std::string values;
    for (const std::size_t at : some) {
      const std::vector<std::string>& sample = columns[at].sample;
      const std::string_view value = row < sample.size() ? disclosure::trimmed(sample[row]) : std::string_view();
      if (value.empty()) return false;
      values.append(value).push_back('\0');
    }
    if (!seen.insert(std::move(values)).second) return false;
  }
  return true;
}

}  // namespace holdfast::importer::draft
