#include "mirror/state/traces.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "mirror/residue/residue.h"
#include "mirror/source/file_list.h"

namespace holdfast::mirror {
namespace {

constexpr std::int64_t kSampleSize = 64;
/// The origin of a location that a row spells in another way, such as "a//b". No keyed hash is even.
constexpr std::int64_t kRespelt = 2;
/// The origins of traces without a store.
constexpr std::int64_t kValue = 0, kUserName = 4, kRealName = 6, kPlaceholderMark = 8, kIntermediate = 10;

FileLocation as_location(std::string path, bool is_prefix) {
  while (is_prefix && path.ends_with('/')) path.pop_back();
  return {std::move(path), is_prefix};
}

std::string encode_location(const FileLocation& location) { return (location.is_prefix ? "*" : "=") + location.path; }

FileLocation decode_location(const std::string& text) {
  return {text.empty() ? "" : text.substr(1), text.starts_with('*')};
}

}  // namespace

bool is_under_hold(const agreement::Plan* plan, const CollectionMapping& mapped) {
  const auto index = plan ? plan->find_collection(mapped.name) : std::nullopt;
  return index && plan->collections[*index].legal_hold;
}

KnownFile known_file(const agreement::Plan* plan, const CollectionMapping& mapped, const FileMapping& file,
                     std::string path) {
  using Rule = KnownFile::Rule;
  return {file.store, as_location(std::move(path), file.is_prefix),
          is_under_hold(plan, mapped) ? Rule::keep
          : file.is_report_only       ? Rule::report
                                      : Rule::remove,
          &file};
}

std::vector<std::string> folders_of(const std::string& path) {
  std::vector<std::string> out;
  for (std::size_t at = path.find('/'); at != std::string::npos; at = path.find('/', at + 1))
    out.push_back(path.substr(0, at));
  return out;
}

void Traces::add(const std::string& subject, std::string_view store, std::int64_t origin, const std::string& text) {
  if (state_.person(subject).doubt == Person::Doubt::contested) return;
  const bool is_live = state_.person(subject).stage == Person::Stage::live;
  if (state_.person(subject).stage == Person::Stage::unknown &&
      state_.value("SELECT 1 FROM checks WHERE subject = ?", {subject}).is_null)
    return;
  const bool is_new = state_.run("INSERT OR IGNORE INTO traces VALUES (NULL, ?, ?, ?, ?, ?)",
                                 {subject, state_.hash(fmt::format("{} {}", store, text)), origin, or_null(store),
                                  state_.encrypt(text)}) > 0;
  // A check that did not know this trace proves nothing.
  if (is_new && !is_live)
    state_.run("UPDATE checks SET outcome = NULL, started = NULL, due = 0 WHERE subject = ?", {subject});
}

void Traces::add_file(const std::string& subject, const FileMapping& file, std::string_view path) {
  add(subject, file.store, state_.hash(file.definition),
      encode_location(as_location(std::string(path), file.is_prefix)));
  // A query for the rows that name a file cannot try every spelling.
  if (const std::string normal = std::filesystem::path(path).lexically_normal(); normal != path)
    add(subject, file.store, kRespelt, encode_location(as_location(normal, file.is_prefix)));
}

bool Traces::add_files(const std::string& subject, const FileMapping& file, std::string_view value) {
  const std::vector<std::string> paths = locations_in(file, value);
  for (const std::string& path : paths) add_file(subject, file, path);
  return paths.empty() || paths.front() != kOverlongList;
}

void Traces::add_value(const std::string& subject, std::string_view value) {
  if (!is_distinctive(value)) return;
  add(subject, "", kValue, std::string(value));
  if (is_placeholder_name(value)) add(subject, "", kPlaceholderMark, "");
}

void Traces::add_name(const std::string& subject, std::string_view name, bool is_user_name) {
  add(subject, "", is_user_name ? kUserName : kRealName, std::string(name));
  if (is_placeholder_name(name)) add(subject, "", kPlaceholderMark, "");
}

void Traces::add_intermediate(const std::string& subject, const std::string& table, const std::string& id) {
  add(subject, "", kIntermediate, table + '\t' + id);
}

bool Traces::is_placeholder(const std::string& subject) {
  constexpr const char* kIsPlaceholder = R"(
    SELECT total(origin = ?2) = 0 OR total(origin = ?3) > 0 OR EXISTS (SELECT 1 FROM withheld WHERE owner = ?4)
    FROM traces WHERE subject = ?1)";
  return state_.value(kIsPlaceholder, {subject, kValue, kPlaceholderMark, state_.hash(subject)}).number != 0;
}

bool ProtectedFiles::contains(const std::string& store, const FileLocation& location) const {
  return hashes.contains(keyed_hash(key, store + " " + encode_location(location)));
}

ProtectedFiles Traces::protected_files() {
  constexpr const char* kProtected = R"(
    SELECT hash FROM traces WHERE subject IS NULL UNION ALL
    SELECT hash FROM traces WHERE origin = ? AND store IS NOT NULL UNION ALL
    SELECT hash FROM traces WHERE +store IS NOT NULL AND subject IN (
      SELECT subject FROM people WHERE stage IS NOT NULL AND hold IS NOT 'approved'
      UNION SELECT subject FROM removals WHERE hold = 'missing'))";
  ProtectedFiles out{state_.hash_key(), {}};
  for (const auto& row : state_.rows(kProtected, {kRespelt})) out.hashes.insert(row[0].number);
  return out;
}

std::vector<KnownFile> Traces::files_of(const std::string& subject, const Mapping& mapping,
                                        const agreement::Plan& plan) {
  std::map<std::int64_t, KnownFile> by_origin;
  for (const CollectionMapping& mapped : mapping.collections) {
    for (const FileMapping& file : mapped.files)
      by_origin[state_.hash(file.definition)] = known_file(&plan, mapped, file, "");
  }
  std::vector<KnownFile> out;
  for (const auto& row :
       state_.rows("SELECT store, origin, sealed FROM traces WHERE subject = ? AND +store IS NOT NULL", {subject})) {
    const auto current = by_origin.find(row[1].number);
    out.push_back(current == by_origin.end() ? KnownFile{row[0].text, {}, KnownFile::Rule::outdated} : current->second);
    out.back().location = decode_location(state_.decrypt(row[2].text));
  }
  return out;
}

Identifiers Traces::identifiers_of(const std::string& subject) {
  Identifiers out;
  for (const auto& row :
       state_.rows("SELECT origin, sealed FROM traces WHERE subject = ? AND store IS NULL", {subject})) {
    if (row[0].number == kValue) out.values.push_back(state_.decrypt(row[1].text));
    if (row[0].number == kUserName) out.user_names.push_back(state_.decrypt(row[1].text));
    if (row[0].number == kRealName) out.names.push_back(state_.decrypt(row[1].text));
    if (row[0].number != kIntermediate) continue;
    const std::string text = state_.decrypt(row[1].text);
    const std::size_t tab = text.rfind('\t');
    out.intermediates.emplace_back(text.substr(0, tab), text.substr(tab + 1));
  }
  return out;
}

void Traces::forget(const std::string& subject, const Mapping& mapping, const agreement::Plan& plan) {
  for (const CollectionMapping& mapped : mapping.collections) {
    if (!is_under_hold(&plan, mapped)) continue;
    for (const FileMapping& file : mapped.files) {
      state_.run("UPDATE traces SET subject = NULL, store = NULL, sealed = NULL WHERE subject = ? AND origin = ?",
                 {subject, state_.hash(file.definition)});
    }
  }
  state_.run("DELETE FROM traces WHERE subject = ?", {subject});
}

std::int64_t Traces::position() { return state_.value("SELECT max(position) FROM traces").number; }

std::vector<SampledFile> Traces::sample(const FileMapping& file, std::int64_t position,
                                        std::span<const std::int64_t> wanted) {
  const std::int64_t origin = state_.hash(file.definition);
  const auto up_to = [&](std::int64_t last) -> std::optional<SampledFile> {
    const auto rows = state_.rows(
        "SELECT position, sealed, subject IN (SELECT subject FROM checks) OR subject IN (SELECT subject FROM people "
        "WHERE stage IS NOT NULL) FROM traces WHERE origin = ? AND store IS NOT NULL AND position <= ? ORDER BY "
        "position DESC LIMIT 1",
        {origin, last});
    if (rows.empty()) return std::nullopt;
    return SampledFile{decode_location(state_.decrypt(rows[0][1].text)), rows[0][0].number, rows[0][2].number != 0};
  };
  std::vector<SampledFile> out;
  for (const std::int64_t each : wanted) {
    if (auto found = up_to(each); found && found->position == each) out.push_back(*std::move(found));
  }
  const std::int64_t first =
      state_.value("SELECT min(position) FROM traces WHERE origin = ? AND store IS NOT NULL", {origin}).number;
  for (std::int64_t left = kSampleSize; left > 0; --left) {
    const auto found = up_to(position);
    if (!found) break;
    position = out.emplace_back(*found).position - 1 - (found->position - first) / left;
  }
  return out;
}

}  // namespace holdfast::mirror
