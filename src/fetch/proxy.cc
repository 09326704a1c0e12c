#include "fetch/proxy.h"

#include <curl/curl.h>

#include <algorithm>
#include <cstdlib>
#include <initializer_list>
#include <memory>

#include "base/address.h"
#include "base/ascii.h"

namespace holdfast::fetch {
namespace {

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

/// The rules of CURLOPT_NOPROXY. They are applied here because libcurl before 8.7 does not report whether it used a
/// proxy, and an error must say so.
bool is_listed(const std::string& host, std::string_view list) {
  if (list == "*") return true;
  const std::optional<IpAddress> address = IpAddress::parse(host);
  while (!list.empty()) {
    const std::size_t end = std::min(list.find_first_of(", \t"), list.size());
    const std::string entry = plain_host(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
    if (entry.empty()) continue;
    const std::optional<AddressRange> range = AddressRange::parse(entry, true);
    if (address ? range && range->contains(*address) : host == entry || host.ends_with("." + entry)) return true;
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
  if (!variable || is_loopback(host) || host.ends_with(".localhost") || (exceptions && is_listed(host, std::getenv(exceptions)))) {
    return std::nullopt;
  }
  return Proxy{std::getenv(variable), variable};
}

}  // namespace holdfast::fetch
