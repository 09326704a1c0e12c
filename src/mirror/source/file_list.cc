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
bool collect(const json::value& value, std::span<const std::string> steps, const std::string& folder,
             std::vector<std::string>& out) {
  if (is_nothing(value)) return true;
  if (steps.empty()) {
    if (value.is_string()) out.push_back(folder + std::string(value.get_string()));
    return value.is_string();
  }
  bool has_only_names = true;
  const auto enter = [&](std::string_view key, const json::value& member) {
    if (steps.front() == "*" || steps.front() == key) has_only_names &= collect(member, steps.subspan(1), folder, out);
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

}  // namespace

std::string list_sql(const CollectionMapping& mapped, const std::string& list, const std::string& relative_to) {
  return fmt::format("replace({}, '|', '|-') || '||' || {}", text_sql(mapped, relative_to), text_sql(mapped, list));
}

std::vector<std::string> locations_in(const FileMapping& file, std::string_view value) {
  if (!file.is_list()) return {std::string(value)};
  const auto [folder, text] = split(value);
  const auto document = folder.size() <= kFolderBytesMax ? importer::sql::read_serialised(text) : std::nullopt;
  std::vector<std::string> out;
  if (!document || !(document->is_structured() || is_nothing(*document)) ||
      !collect(*document, file.steps, folder, out))
    out.emplace_back(kUnreadableList);
  return out;
}

std::vector<std::string> paths_claimed_by(const FileMapping& file, std::string_view value) {
  std::vector<std::string> out = locations_in(file, value);
  if (const auto [folder, text] = split(value);
      std::erase(out, kUnreadableList) > 0 && folder.size() <= kFolderBytesMax) {
    for (const auto part : std::views::split(text, '"')) {
      // PHP writes a slash in JSON as "\/".
      std::erase(out.emplace_back(folder + std::string(part.begin(), part.end())), '\\');
    }
  }
  for (std::string& path : out) path = std::filesystem::path(path).lexically_normal().relative_path();
  return out;
}

}  // namespace holdfast::mirror
