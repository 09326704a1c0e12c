#include "fetch/aws_signature.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/hash.h"

namespace holdfast::fetch {

// The steps are those of the S3 API reference, "Signature Calculations for the Authorization Header".
Headers signed_headers(const Request& request, const AwsSigning& signing, UnixMillis now) {
  const std::string& url = request.url;
  const std::size_t host_at = url.find("//") + 2, query_at = std::min(url.find('?'), url.size());
  const std::size_t path_at = std::min(url.find('/', host_at), query_at);
  const std::string path = path_at == query_at ? "/" : url.substr(path_at, query_at - path_at);
  const std::string query = url.substr(std::min(query_at + 1, url.size()));
  std::string time = fmt::format("{:.19}Z", to_rfc3339(now));
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });

  Headers out = request.headers;
  out.emplace_back("Host", url.substr(host_at, path_at - host_at));
  out.emplace_back("x-amz-date", time);
  std::map<std::string, std::string> sorted;
  for (const auto& [name, value] : out) sorted[ascii_lower(name)] = value;
  std::string lines, names;
  for (const auto& [name, value] : sorted) {
    lines += fmt::format("{}:{}\n", name, value);
    names.append(names.empty() ? "" : ";").append(name);
  }
  const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, path, query, lines, names,
                                            to_hex(sha256(request.body).view()));

  const std::string day = time.substr(0, 8);
  const std::string scope = fmt::format("{}/{}/{}/aws4_request", day, signing.region, signing.service);
  const std::string text = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, to_hex(sha256(canonical).view()));
  Hash mac = hmac_sha256("AWS4" + signing.secret_key, day);
  for (const std::string& part : {signing.region, signing.service, std::string("aws4_request"), text})
    mac = hmac_sha256(mac.view(), part);
  out.emplace_back("Authorization", fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                                                signing.access_key, scope, names, to_hex(mac.view())));
  return out;
}

}  // namespace holdfast::fetch
