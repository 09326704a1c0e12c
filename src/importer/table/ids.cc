#include "importer/table/ids.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <string>

#include "base/plain.h"
#include "disclosure/invisible.h"
#include "disclosure/unicode.h"

namespace holdfast::importer {

void HiddenCharacters::add(std::string_view id, std::uint64_t row) {
  if (disclosure::has_hidden_characters(id) && ++ids_ == 1) first_row_ = row;
}

void HiddenCharacters::add_note(std::vector<std::string>& notes) const {
  if (ids_ == 0) return;
  notes.push_back(
      fmt::format("subject: {} invisible or no-break characters, first in row {}. Each was read as it is displayed, "
                  "unless a subject is stored under its exact spelling",
                  counted(ids_, "id has", "ids have"), first_row_));
}

Result<void> RepeatedIds::add(std::string_view id, std::string_view content, std::uint64_t row) {
  const std::hash<std::string_view> hash;
  const First own{hash(content), row};
  const First& first = by_id_.try_emplace(hash(disclosure::visible_id(id)), own).first->second;
  if (first.content == own.content) return {};
  return fail(Code::invalid, "cli.import.repeated", "subject",
              fmt::format("row {} has the same id, and other values. If they are two people, correct the id. If the "
                          "file is a change log, use --last-wins",
                          first.row));
}

void Ids::add(std::string_view id, std::uint64_t row) {
  const std::hash<std::string> hash;
  const std::string plain = disclosure::visible_id(id);
  hidden_.add(id, row);
  ++all_;
  if (plain.find(' ') != std::string::npos && ++spaced_.ids == 1) spaced_.row = row;
  entries_.push_back({hash(disclosure::fold_case(plain)), hash(plain), row});
  if (entries_.size() < full_) return;
  drop_repetitions();
  full_ = std::max(full_, 2 * entries_.size());
}

Ids::Unlike Ids::unlike() const {
  constexpr std::uint64_t kOthers = 20;  // for each of them
  return all_ > kOthers * spaced_.ids ? spaced_ : Unlike{};
}

void Ids::drop_repetitions() {
  std::ranges::sort(entries_);
  const auto same = [](const Entry& a, const Entry& b) { return a.folded == b.folded && a.exact == b.exact; };
  entries_.erase(std::unique(entries_.begin(), entries_.end(), same), entries_.end());
}

Ids::Alike Ids::alike() {
  drop_repetitions();
  Alike out;
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const bool before = i > 0 && entries_[i - 1].folded == entries_[i].folded;
    const bool after = i + 1 < entries_.size() && entries_[i + 1].folded == entries_[i].folded;
    if (!before && !after) continue;
    ++out.ids;
    if (before && out.rows.first == 0) out.rows = std::minmax({entries_[i - 1].row, entries_[i].row});
  }
  return out;
}

}  // namespace holdfast::importer
