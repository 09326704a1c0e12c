#include "base/caller.h"

#include <algorithm>
#include <optional>

#include "base/bytes.h"

namespace holdfast {
namespace {

constexpr std::size_t kUriBytesMax = 2048;  // SPIFFE ID §2.3
constexpr std::string_view kScheme = "spiffe://";
constexpr std::string_view kEncoded = "base64url/";

std::unexpected<Error> unknown(std::string what) {
  return fail(Code::unauthenticated, "caller.unknown", "", std::move(what));
}

int hex_value(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

/// May it stand in a SPIFFE ID as it is?
bool is_segment(std::string_view name) {
  return name != "." && name != ".." && std::ranges::all_of(name, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '-' ||
                  c == '_';
         });
}

/// Text without what would act on a terminal or end a line.
bool is_text(std::string_view name) {
  return is_utf8(name) &&
         std::ranges::none_of(name, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; });
}

/// RFC 3986 pchar, without the percent sign.
bool is_plain(char c) {
  if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) return true;
  return std::string_view("-._~!$&'()*+,;=:@").find(c) != std::string_view::npos;
}

/// One path segment; nothing for a character that must be escaped, or a broken escape.
std::optional<std::string> decode_segment(std::string_view segment) {
  std::string out;
  out.reserve(segment.size());
  for (std::size_t i = 0; i < segment.size(); ++i) {
    char c = segment[i];
    if (c == '%') {
      if (segment.size() - i < 3) return std::nullopt;
      const int high = hex_value(segment[i + 1]), low = hex_value(segment[i + 2]);
      if (high < 0 || low < 0) return std::nullopt;
      c = static_cast<char>(high << 4 | low);
      i += 2;
    } else if (!is_plain(c)) {
      return std::nullopt;
    }
    out.push_back(c);
  }
  return out;
}

}  // namespace

Result<Caller> Caller::from_spiffe(std::string_view uri, std::string_view trust_domain) {
  if (uri.size() > kUriBytesMax) return unknown("the certificate's URI is longer than 2048 bytes");
  std::string_view rest = uri;
  if (!rest.starts_with(kScheme)) return unknown("the certificate's URI does not begin with spiffe://");
  rest.remove_prefix(kScheme.size());
  if (!rest.starts_with(trust_domain) || rest.substr(trust_domain.size(), 1) != "/") {
    return unknown("the certificate's URI is not in this server's trust domain");
  }
  rest.remove_prefix(trust_domain.size() + 1);
  const std::size_t slash = rest.find('/');
  if (slash == std::string_view::npos)
    return unknown("the certificate's URI must end in /party/<name> or /subject/<id>");
  const std::string_view kind = rest.substr(0, slash);
  const std::string_view written = rest.substr(slash + 1);
  const bool encoded = kind == "subject" && written.starts_with(kEncoded);
  auto name = encoded ? from_base64url(written.substr(kEncoded.size())) : decode_segment(written);
  if (!name || name->empty() || !is_text(*name))
    return unknown("the name in the certificate's URI is empty or incorrectly encoded");
  if (kind == "party") return Caller{Kind::party, std::move(*name)};
  if (kind == "gateway") return Caller{Kind::party, std::move(*name), true};
  if (kind == "subject") return Caller{Kind::subject, std::move(*name)};
  return unknown("the certificate's URI must end in /party/<name> or /subject/<id>");
}

std::string Caller::to_spiffe(std::string_view trust_domain) const {
  HF_ASSERT(kind != Kind::nobody);
  std::string out(kScheme);
  out.append(trust_domain).append(is_gateway ? "/gateway/" : kind == Kind::party ? "/party/" : "/subject/");
  if (is_segment(name)) return out.append(name);
  HF_ASSERT(kind == Kind::subject);  // no agreement names a party so
  return out.append(kEncoded).append(to_base64url(name));
}

}  // namespace holdfast
