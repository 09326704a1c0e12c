#include "trustee/place/address.h"

#include <boost/url/parse.hpp>

#include "base/plain.h"

namespace holdfast::place {
namespace {

std::unexpected<Error> wrong_address(const std::string& what) {
  return fail(Code::invalid, "backup.place.address", "", what);
}

Result<Address> parse_bucket(const boost::urls::url_view& url) {
  if (url.has_port()) return wrong_address("write a server other than Amazon's as s3://BUCKET/PATH?endpoint=URL");
  Address out{Address::Kind::s3, url.host() + url.path()};
  for (const auto& each : url.params()) {
    if (each.key != "endpoint" && each.key != "region") return wrong_address("S3 takes only 'endpoint' and 'region'");
    (each.key == "endpoint" ? out.endpoint : out.region) = each.value;
  }
  if (out.endpoint.contains('@')) return wrong_address("leave the credentials out of the endpoint");
  return out;
}

}  // namespace

Result<Address> Address::parse(std::string_view text) {
  if (text.starts_with('/') && is_plain_line(text)) return Address{Kind::folder, std::string(text)};
  const auto url = boost::urls::parse_uri(text);
  const bool has_host = url && !url->host().empty() && !url->host().starts_with('-') && !url->has_fragment();
  if (has_host && (url->has_password() || (url->scheme() == "s3" && url->has_userinfo())))
    return wrong_address("leave the credentials out of the place; the command asks for them, or reads --credentials");
  if (has_host && url->scheme() == "s3") return parse_bucket(*url);
  if (!has_host || url->scheme() != "sftp" || url->user().empty() || url->has_query()) {
    return wrong_address(
        "expected a folder's full path, sftp://USER@HOST[:PORT]/PATH or s3://BUCKET/PATH[?endpoint=URL&region=NAME]");
  }
  Address out{Kind::sftp, url->path(), url->user(), url->host_address(), url->port().empty() ? "22" : url->port()};
  if (out.path == "/~" || out.path.starts_with("/~/")) out.path.replace(0, 2, ".");
  if (out.path.empty()) out.path = ".";
  return out;
}

}  // namespace holdfast::place
