#include "mirror/source/file_list.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <charconv>
#include <filesystem>
#include <ranges>

#include "mirror/source/mapped_sql.h"

namespace holdfast::mirror {
namespace {

namespace json = boost::json;

constexpr std::size_t kDepthMax = 64;
/// Each name repeats the folder. This is the longest key in S3.
constexpr std::size_t kFolderBytesMax = 1024;

/// It follows the lengths, so a text that looks like an entry stays a text. Arrays become objects, false becomes null,
/// and what cannot be a name becomes 0.
class PhpReader {
 public:
  explicit PhpReader(std::string_view text) : rest_(text) {}

  std::optional<json::value> read_all() {
    auto out = read(kDepthMax);
    return rest_.empty() ? std::move(out) : std::nullopt;
  }

 private:
  bool skip(std::string_view text) {
    if (!rest_.starts_with(text)) return false;
    rest_.remove_prefix(text.size());
    return true;
  }

  std::optional<std::string_view> take(std::size_t size, std::string_view end) {
    if (size > rest_.size()) return {};
    const std::string_view out = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return skip(end) ? std::optional(out) : std::nullopt;
  }

  std::optional<std::size_t> read_size(std::string_view end) {
    std::size_t out = 0;
    const auto [after, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), out);
    if (error != std::errc() || !take(static_cast<std::size_t>(after - rest_.data()), end)) return {};
    return out;
  }

  std::optional<std::string_view> read_text(std::string_view end) {
    const auto size = read_size(":\"");
    return size ? take(*size, end) : std::nullopt;
  }

  std::optional<json::value> read_members(std::size_t depth) {
    const auto count = read_size(":{");
    if (!count || depth == 0) return {};
    json::object out;
    for (std::size_t i = 0; i < *count; ++i) {
      const auto key = skip("i:") ? take(rest_.find(';'), ";") : skip("s:") ? read_text("\";") : std::nullopt;
      auto value = key ? read(depth - 1) : std::nullopt;
      if (!key || !value) return {};
      out[*key] = *std::move(value);
    }
    return skip("}") ? std::optional<json::value>(std::move(out)) : std::nullopt;
  }

  std::optional<json::value> read(std::size_t depth) {
    if (skip("N;") || skip("b:0;")) return json::value();
    if (skip("a:") || (skip("O:") && read_text("\":"))) return read_members(depth);
    if (skip("s:")) {
      const auto text = read_text("\";");
      return text ? std::optional<json::value>(json::string(*text)) : std::nullopt;
    }
    const bool is_scalar = skip("b:") || skip("i:") || skip("d:") || skip("r:") || skip("R:");
    return is_scalar && take(rest_.find(';'), ";") ? std::optional<json::value>(0) : std::nullopt;
  }

  std::string_view rest_;
};

std::optional<json::value> read_document(std::string_view text) {
  if (text.empty()) return json::value();
  if (auto php = PhpReader(text).read_all()) return php;
  json::parse_options options;
  options.max_depth = kDepthMax;
  boost::system::error_code failed;
  json::value out = json::parse(text, failed, {}, options);
  return failed ? std::nullopt : std::optional(std::move(out));
}

bool is_nothing(const json::value& value) { return value.is_null() || value == false || value == ""; }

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
  const auto document = folder.size() <= kFolderBytesMax ? read_document(text) : std::nullopt;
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
