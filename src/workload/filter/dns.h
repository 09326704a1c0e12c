// The messages of the stub resolver inside a sandbox (RFC 1035, 4.1). It forwards nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/address.h"
#include "base/bytes.h"

namespace holdfast::workload {

struct DnsQuery {
  std::string name;  ///< in lower case, with '?' for a byte that no host name has
  std::uint16_t type = 0;
  ByteView header_and_question;  ///< borrowed from the packet
};

enum class DnsRecords : std::uint8_t {
  address,
  address_and_mail,  ///< The name is also its own mail server (MX).
};

/// Nothing unless `packet` is a standard query with one question.
std::optional<DnsQuery> parse_dns_query(ByteView packet);
/// Without an address, the name does not exist. With an IPv4 address, it has only `records`.
Bytes dns_response(const DnsQuery& query, const std::optional<IpAddress>& address,
                   DnsRecords records = DnsRecords::address);

}  // namespace holdfast::workload
