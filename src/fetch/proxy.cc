#include "fetch/proxy.h"

#include <arpa/inet.h>
#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <initializer_list>
#include <memory>

#include "base/ascii.h"

namespace holdfast::fetch {
namespace {

constexpr std::string_view kLoopback = "localhost,127.0.0.0/8,::1,::ffff:127.0.0.0/104";

/// The first variable that is set and not empty.
const char* first_set(std::initializer_list<const char*> variables) {
  for (const char* variable : variables) {
    const char* const value = std::getenv(variable);
    if (value && *value) return variable;
  }
  return nullptr;
}

std::string url_part(CURLU* url, CURLUPart which) {
  char* part = nullptr;
  if (curl_url_get(url, which, &part, 0) != CURLUE_OK) return {};
  const std::unique_ptr<char, decltype(&curl_free)> owner(part, curl_free);
  return part;
}

/// In lower case, without an IPv6 address's brackets and without a dot at either end.
std::string plain_host(std::string_view host) {
  if (host.starts_with('.') || host.starts_with('[')) host.remove_prefix(1);
  if (host.ends_with('.') || host.ends_with(']')) host.remove_suffix(1);
  return ascii_lower(host);
}

struct IpAddress {
  std::array<unsigned char, 16> bytes{};
  unsigned bits = 0;  ///< 32 or 128; 0 if the text is no address

  explicit IpAddress(const std::string& text) {
    if (::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) {
      bits = 32;
    } else if (::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) {
      bits = 128;
    }
  }
};

/// `network` is an address, or a range in CIDR notation.
bool is_in_network(const IpAddress& address, const std::string& network) {
  const std::size_t slash = network.find('/');
  const IpAddress base(network.substr(0, slash));
  unsigned prefix = base.bits;
  if (slash != std::string::npos) {
    const char* const end = network.data() + network.size();
    const auto read = std::from_chars(network.data() + slash + 1, end, prefix);
    if (read.ec != std::errc() || read.ptr != end) return false;
  }
  if (base.bits != address.bits || prefix > base.bits) return false;
  for (unsigned bit = 0; bit < prefix; ++bit) {
    if ((address.bytes[bit / 8] ^ base.bytes[bit / 8]) & (0x80u >> (bit % 8))) return false;
  }
  return true;
}

/// The rules of CURLOPT_NOPROXY. They are applied here because libcurl before 8.7 does not report whether it used a
/// proxy, and an error must say so.
bool is_listed(const std::string& host, std::string_view list) {
  if (list == "*") return true;
  const IpAddress address(host);
  while (!list.empty()) {
    const std::size_t end = std::min(list.find_first_of(", \t"), list.size());
    const std::string entry = plain_host(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
    if (entry.empty()) continue;
    if (address.bits != 0 ? is_in_network(address, entry) : host == entry || host.ends_with("." + entry)) return true;
  }
  return false;
}

}  // namespace

std::string Proxy::advice() const {
  // A password may hold any character unescaped, so everything up to the last @ is dropped.
  std::string_view place = url;
  if (const std::size_t at = place.rfind('@'); at != std::string_view::npos) place.remove_prefix(at + 1);
  if (const std::size_t scheme = place.find("://"); scheme != std::string_view::npos) place.remove_prefix(scheme + 3);
  place = place.substr(0, place.find_first_of("/?#"));
  return "the request used the proxy " + std::string(place) + " from " + std::string(variable) +
         "; to connect directly, add the host to NO_PROXY";
}

bool is_loopback_host(std::string_view host) { return is_listed(plain_host(host), kLoopback); }

std::optional<Proxy> proxy_for(const std::string& url) {
  const char* const for_https = first_set({"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"});
  const char* const for_http = first_set({"http_proxy", "all_proxy", "ALL_PROXY"});
  if (!for_https && !for_http) return std::nullopt;
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  if (!parsed || curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_GUESS_SCHEME) != CURLUE_OK) {
    return std::nullopt;  // the request fails for its URL
  }
  const char* const variable = url_part(parsed.get(), CURLUPART_SCHEME) == "https" ? for_https : for_http;
  const std::string host = plain_host(url_part(parsed.get(), CURLUPART_HOST));
  const char* const exceptions = first_set({"no_proxy", "NO_PROXY"});
  if (!variable || is_loopback_host(host) || (exceptions && is_listed(host, std::getenv(exceptions)))) {
    return std::nullopt;
  }
  return Proxy{std::getenv(variable), variable};
}

}  // namespace holdfast::fetch
