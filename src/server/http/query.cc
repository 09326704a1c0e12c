#include "server/http/query.h"

#include <algorithm>
#include <boost/url/decode_view.hpp>
#include <boost/url/encoding_opts.hpp>
#include <boost/url/pct_string_view.hpp>

#include "base/bytes.h"
#include "base/near.h"
#include "server/http/fields.h"

namespace holdfast::server {
namespace {

std::unexpected<Error> wrong_query(std::string_view where, std::string what) {
  return fail(Code::invalid, "request.query", std::string(where.substr(0, 64)), std::move(what));
}

std::optional<std::string> decode_part(std::string_view part) {
  const auto escaped = boost::urls::make_pct_string_view({part.data(), part.size()});
  if (!escaped) return std::nullopt;
  boost::urls::encoding_opts options;
  options.space_as_plus = true;
  std::string out;
  out.reserve(part.size());
  for (const char c : boost::urls::decode_view(*escaped, options)) out.push_back(c);
  if (!is_utf8(out) || out.find('\0') != std::string::npos) return std::nullopt;
  return out;
}

}  // namespace

Result<Query> Query::parse(std::string_view raw, std::span<const std::string_view> known) {
  Query out;
  while (!raw.empty()) {
    const std::string_view part = raw.substr(0, raw.find('&'));
    raw.remove_prefix(part.size());
    if (!raw.empty()) raw.remove_prefix(1);
    if (part.empty()) continue;
    const std::size_t equals = std::min(part.find('='), part.size());
    auto name = decode_part(part.substr(0, equals));
    auto value = decode_part(part.substr(std::min(equals + 1, part.size())));
    if (!name || !value) return wrong_query("", "expected name=value&…, correctly percent-encoded, in UTF-8");
    if (std::ranges::find(known, *name) == known.end()) {
      return wrong_query(*name, "this route has no such parameter" + did_you_mean(*name, known));
    }
    if (out.text(*name)) return wrong_query(*name, "this parameter may appear only once");
    out.values_.emplace_back(std::move(*name), std::move(*value));
  }
  return out;
}

std::optional<std::string> Query::text(std::string_view name) const {
  for (const auto& [known, value] : values_) {
    if (known == name) return value;
  }
  return std::nullopt;
}

Result<std::size_t> Query::count(std::string_view name, std::size_t usual, std::size_t most) const {
  const auto given = text(name);
  if (!given) return usual;
  const auto number = parse_number(*given);
  if (number && *number > 0 && *number <= most) return static_cast<std::size_t>(*number);
  return wrong_query(name, "expected a whole number from 1 to " + std::to_string(most));
}

Result<std::optional<UnixMillis>> Query::time(std::string_view name) const {
  const auto given = text(name);
  if (!given) return std::optional<UnixMillis>();
  const auto at = from_rfc3339(*given);
  if (at) return std::optional(*at);
  return wrong_query(name, "expected a time like 2026-11-23T22:00:00Z (RFC 3339); write a + in it as %2B");
}

}  // namespace holdfast::server
