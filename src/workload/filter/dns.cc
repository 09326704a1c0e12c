#include "workload/filter/dns.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kDnsHeaderBytes = 12, kDnsNameBytesMax = 253, kLabelBytesMax = 63;
constexpr std::uint16_t kResponseAndOpcodeBits = 0xf800, kRecursionDesired = 0x0100;
constexpr std::uint16_t kResponseFlags = 0x8480;  // response, authoritative, recursion available
constexpr std::uint16_t kNameError = 3, kTypeA = 1, kClassInternet = 1, kPointerToQuestion = 0xc00c;
constexpr std::uint16_t kTypeMx = 15, kMailPreference = 10;
constexpr std::uint32_t kTtlSeconds = 60;

char host_character(char c) {
  if (c >= 'A' && c <= 'Z') return static_cast<char>(c + 32);
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ? c : '?';
}

}  // namespace

std::optional<DnsQuery> parse_dns_query(ByteView packet) {
  ByteReader in(packet);
  in.u16();
  if ((in.u16() & kResponseAndOpcodeBits) != 0 || in.u16() != 1) return std::nullopt;
  in.take(6);  // the counts of the other sections
  DnsQuery out;
  for (std::size_t size = in.u8(); size > 0; size = in.u8()) {
    if (!out.name.empty()) out.name += '.';
    for (const char c : in.take(size)) out.name += host_character(c);
    if (size > kLabelBytesMax || out.name.size() > kDnsNameBytesMax) return std::nullopt;
  }
  out.type = in.u16();
  in.u16();
  if (!in.ok()) return std::nullopt;
  out.header_and_question = packet.substr(0, packet.size() - in.left());
  return out;
}

Bytes dns_response(const DnsQuery& query, const std::optional<IpAddress>& address, DnsRecords records) {
  const bool is_mail = query.type == kTypeMx && records == DnsRecords::address_and_mail;
  const bool has_record = address && (query.type == kTypeA || is_mail);
  ByteReader header(query.header_and_question);
  Bytes out;
  put_u16(out, header.u16());
  put_u16(out,
          static_cast<std::uint16_t>(kResponseFlags | (header.u16() & kRecursionDesired) | (address ? 0 : kNameError)));
  put_u16(out, 1);
  put_u16(out, has_record ? 1 : 0);
  put_u32(out, 0);
  out += query.header_and_question.substr(kDnsHeaderBytes);
  if (!address || !has_record) return out;
  for (const std::uint16_t field : {kPointerToQuestion, query.type, kClassInternet}) put_u16(out, field);
  put_u32(out, kTtlSeconds);
  put_u16(out, 4);
  if (is_mail) {
    put_u16(out, kMailPreference);
    put_u16(out, kPointerToQuestion);
  } else {
    out.append(address->bytes.end() - 4, address->bytes.end());
  }
  return out;
}

}  // namespace holdfast::workload
