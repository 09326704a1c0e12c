#include "mirror/stores/s3_access.h"

#include <algorithm>
#include <boost/url/parse.hpp>
#include <cstdlib>
#include <map>
#include <sstream>

#include "base/ascii.h"
#include "base/file.h"
#include "mirror/stores/backends.h"

namespace holdfast::mirror::stores {
namespace {

bool is_virtual_host_of_aws(std::string_view host) {
  // A PrivateLink endpoint begins with the literal word "bucket".
  return (host.ends_with(".amazonaws.com") || host.ends_with(".amazonaws.com.cn")) &&
         !host.starts_with("bucket.vpce-") &&
         (host.find(".s3.") != std::string_view::npos || host.find(".s3-") != std::string_view::npos);
}

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

S3Credentials parse_credentials(const std::string& text) {
  std::map<std::string, S3Credentials> profiles;
  std::string section = "[default]";
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with('[')) section = line.substr(0, line.find(']') + 1);
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos) continue;
    line[equals] = ' ';
    std::string key, value;
    std::istringstream(line) >> key >> value;
    key = ascii_lower(key);
    if (key == "aws_access_key_id") profiles[section].access_key = value;
    if (key == "aws_secret_access_key") profiles[section].secret_key = value;
    if (key == "aws_session_token") profiles[section].session_token = value;
  }
  if (const std::string chosen = variable("AWS_PROFILE"); !chosen.empty()) return profiles['[' + chosen + ']'];
  return profiles.size() == 1 ? profiles.begin()->second : profiles["[default]"];
}

}  // namespace

Result<BucketUrl> parse_bucket_url(const StoreAddress& address) {
  const auto malformed = [&] {
    return store_failure(address, "write 's3' as https://HOST/BUCKET/PREFIX, without credentials or a query");
  };
  const auto url = boost::urls::parse_uri(address.s3);
  if (!url || (url->scheme() != "http" && url->scheme() != "https") || url->host().empty() || url->has_userinfo() ||
      url->has_query() || url->has_fragment())
    return malformed();
  BucketUrl out{std::string(url->encoded_origin()), "", url->path().erase(0, 1)};
  if (out.prefix.empty()) return out;
  if (!check_location({out.prefix, true})) return malformed();
  if (!out.prefix.ends_with('/')) out.prefix += '/';
  if (is_virtual_host_of_aws(url->host())) return out;
  out.bucket = out.prefix.substr(0, out.prefix.find('/'));
  out.prefix.erase(0, out.bucket.size() + 1);
  return out;
}

Result<S3Credentials> read_s3_credentials(const StoreAddress& address) {
  const std::string& file = address.credentials_file;
  S3Credentials out{variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")};
  if (!file.empty()) {
    const auto text = read_file(file, 1u << 20);
    if (!text) return store_failure(address, file + ": " + text.error().what);
    out = parse_credentials(*text);
  }
  if (!out.access_key.empty() && !out.secret_key.empty()) return out;
  return store_failure(
      address,
      file.empty()
          ? "set 'credentials-file', or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
          : file + " needs aws_access_key_id and aws_secret_access_key, under [default] or the profile in AWS_PROFILE");
}

}  // namespace holdfast::mirror::stores
