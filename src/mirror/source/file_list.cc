#include "mirror/source/file_list.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <ranges>

#include "importer/sql/serialised.h"
#include "mirror/source/mapped_sql.h"

namespace holdfast::mirror {
namespace {

namespace json = boost::json;
using importer::sql::is_nothing;

/// Each name repeats the folder. This is the longest key in S3.
constexpr std::size_t kFolderBytesMax = 1024;

/// Returns false if the steps lead to something other than a name.
bool collect(const json::value& value, std::span<const std::string> steps, std::vector<std::string>& out) {
  if (is_nothing(value)) return true;
  if (steps.empty()) {
    if (value.is_string()) out.emplace_back(value.get_string());
    return value.is_string();
  }
  bool has_only_names = true;
  const auto enter = [&](std::string_view key, const json::value& member) {
    if (steps.front() == "*" || steps.front() == key) has_only_names &= collect(member, steps.subspan(1), out);
  };
  if (const json::object* const object = value.if_object()) {
    for (const auto& member : *object) enter(member.key(), member.value());
  } else if (const json::array* const array = value.if_array()) {
    for (std::size_t i = 0; i < array->size(); ++i) enter(std::to_string(i), (*array)[i]);
  }
  return has_only_names;
}

struct List {
  std::string folder;  ///< empty, or with its final separator
  std::string_view text;
};

/// The inverse of list_sql.
List split(std::string_view value) {
  List out;
  for (; !value.empty() && !value.starts_with("||"); value.remove_prefix(value.starts_with("|-") ? 2 : 1))
    out.folder += value.front();
  out.folder.erase(out.folder.rfind('/') + 1);
  out.text = value.substr(std::min<std::size_t>(2, value.size()));
  return out;
}

/// Returns false if the list is unreadable. The names lack their folder, which would multiply their size.
bool read_names(const FileMapping& file, std::string_view text, std::vector<std::string>& out) {
  const auto document = importer::sql::read_serialised(text);
  return document && (document->is_structured() || is_nothing(*document)) && collect(*document, file.steps, out);
}

}  // namespace

std::string list_sql(const CollectionMapping& mapped, const std::string& list, const std::string& relative_to) {
  return fmt::format("replace({}, '|', '|-') || '||' || {}", text_sql(mapped, relative_to), text_sql(mapped, list));
}

std::vector<std::string> locations_in(const FileMapping& file, std::string_view value) {
  if (!file.is_list()) return {std::string(value)};
  const auto [folder, text] = split(value);
  if (folder.size() > kFolderBytesMax) return {std::string(kUnreadableList)};
  std::vector<std::string> out;
  const bool is_readable = read_names(file, text, out);
  std::size_t bytes = 0;
  for (const std::string& name : out) bytes += folder.size() + name.size();
  if (out.size() > kListNamesMax || bytes > kListPathBytesMax) return {std::string(kOverlongList)};
  for (std::string& name : out) name.insert(0, folder);
  if (!is_readable) out.emplace_back(kUnreadableList);
  return out;
}

std::vector<std::string> paths_claimed_by(const FileMapping& file, std::string_view value,
                                          const std::set<std::string>& wanted) {
  const auto [folder, text] = split(value);
  std::vector<std::string> names, out;
  if (folder.size() > kFolderBytesMax) return out;
  if (!read_names(file, text, names)) {
    // PHP writes a slash in JSON as "\/".
    for (const auto part : std::views::split(text, '"')) std::erase(names.emplace_back(part.begin(), part.end()), '\\');
  }
  for (const std::string& name : names) {
    std::string path = folder + name;
    // Most paths are plain, and normalising them would take most of the time.
    if (path.starts_with('/') || path.contains("//") || path.contains("./") || path.ends_with('.'))
      path = std::filesystem::path(path).lexically_normal().relative_path();
    if (wanted.contains(path)) out.push_back(std::move(path));
  }
  return out;
}

}  // namespace holdfast::mirror
