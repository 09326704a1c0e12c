#include "server/http/fields.h"

#include <fmt/compile.h>

#include <algorithm>
#include <charconv>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/secret.h"

namespace holdfast::server {
namespace {

constexpr std::size_t kIdempotencyKeyBytesMax = 255;

/// Names spans; they are no secret, so one draw from the kernel a thread is enough (splitmix64).
std::uint64_t next_id() {
  thread_local std::uint64_t state = [] {
    std::uint64_t seed = 0;
    random_bytes(&seed, sizeof seed);
    return seed;
  }();
  std::uint64_t z = (state += 0x9E3779B97F4A7C15u);
  z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9u;
  z = (z ^ (z >> 27)) * 0x94D049BB133111EBu;
  return z ^ (z >> 31);
}

/// Writes 16 hexadecimal digits.
void put_hex_id(char* out, std::uint64_t id) {
  for (int i = 15; i >= 0; --i, id >>= 4) out[i] = "0123456789abcdef"[id & 15];
}

bool is_hex(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); });
}
bool is_zeros(std::string_view text) { return text.find_first_not_of('0') == std::string_view::npos; }

/// version-trace-parent-flags; a version above 00 may have more behind.
std::string_view trace_id_of(std::string_view text) {
  if (text.size() < 55 || text[2] != '-' || text[35] != '-' || text[52] != '-') return {};
  const std::string_view version = text.substr(0, 2), trace = text.substr(3, 32), parent = text.substr(36, 16);
  if (!is_hex(version) || !is_hex(trace) || !is_hex(parent) || !is_hex(text.substr(53, 2))) return {};
  if (version == "ff" || is_zeros(trace) || is_zeros(parent)) return {};
  if (version == "00" ? text.size() != 55 : text.size() > 55 && text[55] != '-') return {};
  return trace;
}

std::string_view trim(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

/// "gzip;q=0.5"; false for one of weight 0, which is refused.
bool is_accepted(std::string_view element) {
  const std::size_t weight = element.find(';');
  if (weight == std::string_view::npos) return true;
  const std::string_view text = trim(element.substr(weight + 1));
  return !(text.starts_with("q=0") || text.starts_with("Q=0")) || text.find_first_of("123456789") != text.npos;
}

}  // namespace

Trace Trace::of(std::string_view traceparent) {
  const std::string_view given = trace_id_of(traceparent);
  Trace trace;
  trace.parent = "00-00000000000000000000000000000000-0000000000000000-00";
  char* const text = trace.parent.data();
  if (given.empty()) {
    put_hex_id(text + 3, next_id());
    put_hex_id(text + 19, next_id() | 1);
  } else {
    given.copy(text + 3, 32);
    traceparent.copy(text + 53, 2, 53);
  }
  put_hex_id(text + 36, next_id() | 1);
  trace.id.assign(text + 3, 32);
  return trace;
}

Coding accepted_coding(std::string_view accept_encoding) {
  if (accepts(accept_encoding, "zstd")) return Coding::zstd;
  return accepts(accept_encoding, "gzip") ? Coding::gzip : Coding::none;
}

bool accepts(std::string_view accept, std::string_view type) {
  while (!accept.empty()) {
    const std::size_t comma = std::min(accept.find(','), accept.size());
    const std::string_view element = trim(accept.substr(0, comma));
    accept.remove_prefix(std::min(comma + 1, accept.size()));
    if (is_accepted(element) && ascii_lower(trim(element.substr(0, element.find(';')))) == type) return true;
  }
  return false;
}

std::optional<std::uint64_t> parse_number(std::string_view text) {
  std::uint64_t value = 0;
  if (text.empty() || (text.size() > 1 && text.front() == '0')) return std::nullopt;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (problem != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<EntityTag> parse_etag(std::string_view text) {
  if (text.size() < 3 || text.front() != '"' || text.back() != '"') return std::nullopt;
  text = text.substr(1, text.size() - 2);
  const std::size_t first = text.find('-');
  const auto version = parse_number(text.substr(0, first));
  if (!version) return std::nullopt;
  if (first == std::string_view::npos) return EntityTag{*version};
  const std::string_view view = text.substr(first + 1);
  const std::size_t second = view.find('-');
  const auto agreement = parse_number(view.substr(0, second));
  if (!agreement || second == std::string_view::npos || second + 1 == view.size()) return std::nullopt;
  const std::string_view flow = view.substr(second + 1);
  if (flow.find('"') != std::string_view::npos) return std::nullopt;  // a list of tags
  return EntityTag{*version, trustee::PartialView{*agreement, std::string(flow)}};
}

std::vector<EntityTag> parse_etag_list(std::string_view text) {
  std::vector<EntityTag> out;
  for (text = trim(text); !text.empty(); text = trim(text)) {
    if (text.front() == ',') {  // RFC 9110, 5.6.1.2 allows empty elements
      text.remove_prefix(1);
      continue;
    }
    const std::size_t open = text.starts_with("W/") ? 2 : 0, close = text.find('"', open + 1);
    if (close == std::string_view::npos || text[open] != '"') return {};
    if (auto tag = parse_etag(text.substr(0, close + 1))) out.push_back(*std::move(tag));
    text = trim(text.substr(close + 1));
    if (!text.empty() && text.front() != ',') return {};
  }
  return out;
}

std::string to_etag(const EntityTag& tag) {
  if (!tag.view) return fmt::format(FMT_COMPILE("\"{}\""), tag.version);
  return fmt::format(FMT_COMPILE("\"{}-{}-{}\""), tag.version, tag.view->agreement, tag.view->flow);
}

std::string media_type(std::string_view content_type) {
  const std::size_t semicolon = content_type.find(';');
  std::string type = ascii_lower(trim(content_type.substr(0, semicolon)));
  if (semicolon == std::string_view::npos) return type;
  const std::string parameters = ascii_lower(trim(content_type.substr(semicolon + 1)));
  const bool good = parameters.empty() || parameters == "charset=utf-8" || parameters == "charset=\"utf-8\"" ||
                    parameters == "header=present";  // RFC 4180's own parameter of text/csv
  return good ? type : std::string();
}

Result<std::string> parse_idempotency_key(std::string_view text) {
  const bool printable = std::all_of(text.begin(), text.end(), [](char c) { return c >= 0x20 && c < 0x7F; });
  if (text.empty() || text.size() > kIdempotencyKeyBytesMax || !printable) {
    return fail(Code::invalid, "request.idempotency_key", "Idempotency-Key", "expected 1 to 255 printable characters");
  }
  return std::string(text);
}

}  // namespace holdfast::server
