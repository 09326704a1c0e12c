#include "importer/observe/files.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iterator>

#include "importer/draft/sql_text.h"

namespace holdfast::importer::observe {
namespace {

constexpr std::size_t kNone = std::string::npos;

/// A literal text, or some characters of a column.
struct PathPart {
  std::string text{};
  std::size_t column = kNone, from = 0, size = kNone;
  auto operator<=>(const PathPart&) const = default;
};

struct PathPattern {
  std::size_t table = 0;
  std::vector<PathPart> parts;  ///< the first is a literal, which begins with the volume
  bool is_prefix = false;
  auto operator<=>(const PathPattern&) const = default;

  /// Empty if the row lacks a value.
  std::string path_of(const Row& row) const {
    std::string out;
    for (const PathPart& part : parts) {
      const std::string_view value = part.column == kNone ? part.text : cell_text(row, part.column);
      if (value.size() <= part.from) return "";
      out += value.substr(part.from, part.size);
    }
    return out;
  }
};

/// Where the volume's name or the server's address ends.
std::size_t root_end(const std::string& path) { return path.find('/', std::string_view("/volumes/").size()); }

/// A date or a part of the id would be the same in the whole test, and differ later. A size such as "_100" stays.
bool may_vary(const std::string& text) {
  constexpr const char* kDigits = "0123456789";
  for (std::size_t at = text.find_first_of(kDigits); at != kNone;) {
    const std::size_t end = std::min(text.find_first_not_of(kDigits, at), text.size());
    if (end - at > 3 || (at > 0 && text[at - 1] == '/' && text[end] == '/')) return true;
    at = text.find_first_of(kDigits, end);
  }
  return false;
}

/// Derives a pattern from one path and one row.
class PatternMaker {
 public:
  PatternMaker(const Source& source, const Issued& issued, std::size_t table, const Row& row, std::string path)
      : table_(source.tables[table]), issued_(issued), row_(row), rest_(std::move(path)), out_{table, {}} {}

  std::optional<PathPattern> make() {
    // The longest values first, so that a file's name is not taken for the id within it.
    Columns order;
    for (std::size_t at = 0; at < row_.size(); ++at) {
      if (row_[at] && table_.columns[at].unusable.empty()) order.push_back(at);
    }
    std::ranges::stable_sort(order, std::greater(), [this](std::size_t at) { return row_[at]->size(); });
    const std::string path = rest_;
    rest_.replace(0, root_end(path), root_end(path), kTaken);
    for (const std::size_t at : order) take_value(at);
    if (!anchor_) return std::nullopt;
    // Whatever lies below the row's own folder is the row's.
    const std::size_t end = path.find('/', anchor_->first + size_of(anchor_->second));
    out_.is_prefix = end != kNone;
    take_shards();
    for (std::size_t at = 0; at < std::min(end, path.size());) {
      const auto taken = taken_.find(at);
      if (taken == taken_.end() && (out_.parts.empty() || out_.parts.back().column != kNone)) out_.parts.emplace_back();
      if (taken == taken_.end()) out_.parts.back().text += path[at++];
      if (taken != taken_.end()) at += size_of(out_.parts.emplace_back(taken->second));
    }
    return may_vary(rest_.substr(0, end)) ? std::nullopt : std::optional(out_);
  }

 private:
  static constexpr char kTaken = '\n';

  std::size_t size_of(const PathPart& part) const {
    return cell_text(row_, part.column).substr(part.from, part.size).size();
  }

  void take(std::size_t place, const PathPart& part) {
    rest_.replace(place, size_of(part), size_of(part), kTaken);
    taken_[place] = part;
  }

  void take_value(std::size_t at) {
    constexpr std::size_t kDistinctiveBytesMin = 8;
    const std::string_view whole = cell_text(row_, at);
    PathPart part{.column = at};
    // A value such as /media/a/b.png begins with the path under which the app serves the folder.
    while (whole.starts_with('/') && !whole.starts_with("//") && part.from < whole.size() &&
           !rest_.ends_with("/" + std::string(whole.substr(part.from))))
      part.from = std::min(whole.find('/', part.from), whole.size() - 1) + 1;
    const std::string value(whole.substr(part.from));
    if (value.empty()) return;
    const auto issuer = issued_.find(value);
    const bool is_own_id = issuer != issued_.end() && issuer->second.table == out_.table;
    const bool has_digit = value.find_first_of("0123456789") != kNone;
    const bool is_distinctive =
        is_own_id || (issuer == issued_.end() && value.size() >= kDistinctiveBytesMin &&
                      (has_digit || value.find('.') != kNone) && table_.columns[at].sql_type != "integer");
    const bool is_extension = rest_.ends_with("." + value);
    if (!is_distinctive && !is_extension && !(has_digit && value.size() > 3)) return;
    for (std::size_t place = find_word(rest_, value); place != kNone; place = find_word(rest_, value)) {
      take(place, part);
      if (is_distinctive && (!anchor_ || place > anchor_->first)) anchor_ = {place, part};
    }
  }

  /// Folders such as a/b/ and ab/cd/ before the name abcdef.
  void take_shards() {
    constexpr std::size_t kShardBytesMax = 3;
    if (!anchor_) return;
    const auto& [anchor_at, anchor] = *anchor_;
    const std::string_view value = cell_text(row_, anchor.column).substr(anchor.from);
    std::size_t next = 0;
    for (std::size_t at = rest_.find('/'); at < anchor_at; at = rest_.find('/', at + 1)) {
      const std::string folder = rest_.substr(at + 1, rest_.find('/', at + 1) - at - 1);
      if (folder.empty() || folder.size() > kShardBytesMax || next > value.size()) continue;
      if (!value.substr(next).starts_with(folder) && !value.starts_with(folder)) continue;
      if (!value.substr(next).starts_with(folder)) next = 0;
      take(at + 1, {.column = anchor.column, .from = anchor.from + next, .size = folder.size()});
      next += folder.size();
    }
  }

  const SourceTable& table_;
  const Issued& issued_;
  const Row& row_;
  std::string rest_;  ///< the path, with kTaken in place of what is explained
  PathPattern out_;
  std::map<std::size_t, PathPart> taken_;                   ///< by place in the path
  std::optional<std::pair<std::size_t, PathPart>> anchor_;  ///< the last part that names the row
};

struct Tested {
  PathPattern pattern;
  std::set<std::string> files{};
  std::optional<draft::ColumnValue> kind{};
  std::string variants{};
};

/// The separator after which both accounts' files have further ones that begin with their names. Only a generated name
/// counts, because one that a user chooses can be the start of somebody else's.
std::string find_variants(const std::array<std::set<std::string>, 2>& paths, const std::vector<std::string>& files) {
  constexpr std::size_t kNameBytesMin = 20;
  const auto is_generated = [](const std::string& path) {
    const std::string name = std::filesystem::path(path).stem();
    return name.size() >= kNameBytesMin && name.find_first_not_of("0123456789abcdef-") == kNone;
  };
  for (const char* const separator : {"__", "_", "-", "@"}) {
    const auto has_them = [&](const std::set<std::string>& own) {
      return std::ranges::all_of(own, is_generated) && std::ranges::any_of(own, [&](const std::string& path) {
               return files_at(files, path, false, separator).size() > 1;
             });
    };
    if (std::ranges::all_of(paths, has_them)) return separator;
  }
  return "";
}

/// Nothing unless the pattern gives different files for the two accounts.
std::optional<Tested> test_pattern(const PathPattern& pattern, const Recording& recording, const TableActivity& rows,
                                   const std::vector<std::string>& files) {
  Tested out{pattern};
  std::array<std::set<std::string>, 2> paths;
  std::vector<const Row*> hits, misses;
  for (const MadeRow& each : rows.made) {
    const std::string path = pattern.path_of(each.versions.back());
    if (path.empty()) continue;
    const std::vector<std::string> found = files_at(files, path, pattern.is_prefix);
    (found.empty() ? misses : hits).push_back(&each.versions.back());
    if (!found.empty()) paths[each.maker].insert(path);
  }
  if (paths[0].empty() || paths[1].empty() || paths[0] == paths[1]) return std::nullopt;
  if (!pattern.is_prefix) out.variants = find_variants(paths, files);
  for (const std::set<std::string>& own : paths) {
    for (const std::string& path : own)
      std::ranges::copy(files_at(files, path, pattern.is_prefix, out.variants),
                        std::inserter(out.files, out.files.end()));
  }
  // In a table of keys and values, the other rows' texts are no paths, and must not name anybody's file.
  if (misses.size() <= hits.size() || pattern.parts.size() > 2) return out;
  for (std::size_t at = 0; at < hits.front()->size(); ++at) {
    const std::string_view value = cell_text(*hits.front(), at);
    const auto has_it = [&](const Row* row) { return cell_text(*row, at) == value; };
    if (!is_constant(value, recording) || !std::ranges::all_of(hits, has_it) || std::ranges::any_of(misses, has_it))
      continue;
    out.kind = {at, std::string(value)};
    return out;
  }
  return std::nullopt;
}

/// The outermost of the patterns' folders that has this one's files, because a mapping's stores must not overlap.
std::string store_of(const Tested& tested, const std::vector<Tested>& all) {
  std::string out = tested.pattern.parts.front().text;
  for (const Tested& each : all) {
    const std::string& start = each.pattern.parts.front().text;
    if (const std::string folder = start.substr(0, start.rfind('/') + 1); out.starts_with(folder)) out = folder;
  }
  return out.substr(0, out.size() - 1);
}

draft::SeenUpload upload_of(const SourceTable& table, const Tested& tested, const std::string& store) {
  const std::string& start = tested.pattern.parts.front().text;
  draft::SeenUpload out{store, "", tested.pattern.is_prefix, {}, tested.kind, tested.variants};
  std::vector<std::string> parts;
  for (const PathPart& part : tested.pattern.parts) {
    if (part.column == kNone) {
      const std::string text = &part.text == &start ? start.substr(out.folder.size() + 1) : part.text;
      if (!text.empty()) parts.push_back(draft::sql_literal(table.engine, text));
      continue;
    }
    // An empty value must not leave a path that names a whole folder.
    const std::string value = table.columns[part.column].sql_type == "text"
                                  ? fmt::format("nullif({}, '')", draft::sql_value(table, part.column))
                                  : draft::sql_column_text(table, part.column);
    parts.push_back(part.size != kNone ? fmt::format("substr({}, {}, {})", value, part.from + 1, part.size)
                    : part.from > 0    ? fmt::format("substr({}, {})", value, part.from + 1)
                                       : value);
    out.columns.push_back(part.column);
  }
  out.path = fmt::to_string(fmt::join(parts, " || "));
  if (out.kind) out.path = fmt::format("CASE WHEN {} THEN {} END", draft::sql_equals(table, *out.kind), out.path);
  return out;
}

}  // namespace

std::vector<std::string> new_files(const Recording& recording, std::size_t first, std::size_t last) {
  std::vector<std::string> out;
  std::ranges::set_difference(recording.states.at(last).files, recording.states.at(first - 1).files,
                              std::back_inserter(out));
  return out;
}

std::vector<std::string> files_at(const std::vector<std::string>& files, const std::string& path, bool is_prefix,
                                  const std::string& variants) {
  std::vector<std::string> out;
  if (!is_prefix && std::ranges::binary_search(files, path)) out.push_back(path);
  if (!is_prefix && variants.empty()) return out;
  const std::string start =
      is_prefix ? path + '/' : std::filesystem::path(path).replace_extension().string() + variants;
  for (auto each = std::ranges::lower_bound(files, start); each != files.end() && each->starts_with(start); ++each)
    out.push_back(*each);
  return out;
}

void add_uploads(Source& source, const Recording& recording, const Activity& activity, const Issued& issued) {
  const std::vector<std::string> files = new_files(recording, 1, kAfterUse);
  std::set<PathPattern> patterns;
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    if (!table.unusable.empty() || (!table.is_of_people && table.seen_owners.empty() && table.foreign_keys.empty()))
      continue;
    for (const MadeRow& row : activity[at].made) {
      for (const std::string& path : files) {
        if (auto pattern = PatternMaker(source, issued, at, row.versions.back(), path).make())
          patterns.insert(*pattern);
      }
    }
  }
  std::vector<Tested> open;
  for (const PathPattern& each : patterns) {
    if (auto tested = test_pattern(each, recording, activity[each.table], files)) open.push_back(*std::move(tested));
  }
  // A log can copy a file's name, so a row of the person themselves is preferred, and then one with fewer parts.
  const auto rank = [&source](const Tested& each) {
    return std::tuple(each.files.size(), source.tables[each.pattern.table].is_of_people, !each.kind,
                      -std::ssize(each.pattern.parts));
  };
  std::vector<Tested> chosen;
  while (!open.empty()) {
    const Tested& best = chosen.emplace_back(*std::ranges::max_element(open, {}, rank));
    for (Tested& each : open)
      std::erase_if(each.files, [&best](const auto& file) { return best.files.contains(file); });
    std::erase_if(open, [](const Tested& each) { return each.files.empty(); });
  }
  for (const Tested& each : chosen) {
    SourceTable& table = source.tables[each.pattern.table];
    table.seen_uploads.push_back(upload_of(table, each, store_of(each, chosen)));
  }
}

}  // namespace holdfast::importer::observe
