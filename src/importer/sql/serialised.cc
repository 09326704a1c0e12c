#include "importer/sql/serialised.h"

#include <boost/json.hpp>
#include <charconv>

namespace holdfast::importer::sql {
namespace {

namespace json = boost::json;

constexpr std::size_t kDepthMax = 64;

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

}  // namespace

std::optional<json::value> read_serialised(std::string_view text) {
  if (text.empty()) return json::value();
  if (auto php = PhpReader(text).read_all()) return php;
  json::parse_options options;
  options.max_depth = kDepthMax;
  boost::system::error_code failed;
  json::value out = json::parse(text, failed, {}, options);
  return failed ? std::nullopt : std::optional(std::move(out));
}

bool is_nothing(const json::value& value) { return value.is_null() || value == false || value == ""; }

}  // namespace holdfast::importer::sql
