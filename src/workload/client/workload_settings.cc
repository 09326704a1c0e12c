#include "workload/client/workload_settings.h"

#include "base/plain.h"
#include "workdir/config/config.h"

namespace holdfast::workload {
namespace {

std::unexpected<Error> bad_gateway_flag(const char* option, const std::string& value, const char* expected) {
  return fail(Code::invalid, "cli.usage", option,
              "expected " + std::string(expected) + ", found '" + to_plain(value) + "'");
}

Result<std::vector<AddressRange>> parse_range_flags(const char* option, const std::vector<std::string>& values) {
  std::vector<AddressRange> out;
  for (const std::string& value : values) {
    const auto range = AddressRange::parse(value);
    if (!range) return bad_gateway_flag(option, value, "an address or a range such as 10.1.0.0/16");
    out.push_back(*range);
  }
  return out;
}

/// Splits "name=value". Without an equals sign the value is empty.
std::pair<std::string, std::string> split_assignment(const std::string& text) {
  const std::size_t equals = text.find('=');
  return {text.substr(0, equals), equals == std::string::npos ? "" : text.substr(equals + 1)};
}

}  // namespace

Result<GatewayOptions> gateway_options(const GatewayFlags& flags) {
  GatewayOptions out;
  HF_TRY(out.guard.allowed, parse_range_flags("--allow-address", flags.allowed));
  HF_TRY(out.guard.own, parse_range_flags("--own-address", flags.own));
  for (const std::string& each : flags.resolve) {
    const auto [host, written] = split_assignment(each);
    const auto address = IpAddress::parse(written);
    if (!address || !is_host_name(host)) return bad_gateway_flag("--resolve", each, "HOST=ADDRESS");
    out.fixed_addresses[host] = *address;
  }
  for (const std::string& each : flags.publish) {
    const auto [name, written] = split_assignment(each);
    const auto endpoint = server::Endpoint::parse(written);
    const auto address = endpoint ? IpAddress::parse(endpoint->host) : std::nullopt;
    if (!address) return bad_gateway_flag("--publish", each, "PORT=IP-ADDRESS:NUMBER, such as web=127.0.0.1:8000");
    out.listen[name] = {*address, endpoint->port};
  }
  if (flags.https_certificates.size() != flags.https_keys.size())
    return fail(Code::invalid, "cli.usage", "--https-key", "expected one for each --https-cert, in the same order");
  for (std::size_t index = 0; index < flags.https_keys.size(); ++index) {
    out.certificates.push_back({flags.https_certificates[index], flags.https_keys[index]});
  }
  return out;
}

}  // namespace holdfast::workload
