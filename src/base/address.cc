#include "base/address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <charconv>
#include <cstring>

#include "base/ascii.h"

namespace holdfast {
namespace {

constexpr std::size_t kV4Offset = 12;
constexpr unsigned kV4PrefixBits = 96, kAddressBits = 128;

IpAddress keep_prefix(IpAddress address, unsigned bits) {
  for (std::uint8_t& byte : address.bytes) {
    const unsigned kept = std::min(bits, 8U);
    byte = static_cast<std::uint8_t>(byte & (0xff00U >> kept));
    bits -= kept;
  }
  return address;
}

bool is_dns_label(std::string_view label) {
  const auto is_allowed = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; };
  return !label.empty() && label.size() <= 63 && label.front() != '-' && label.back() != '-' &&
         std::ranges::all_of(label, is_allowed);
}

}  // namespace

IpAddress IpAddress::from_v4(std::uint32_t host_order) {
  IpAddress out;
  out.bytes[10] = out.bytes[11] = 0xff;
  const std::uint32_t network_order = htonl(host_order);
  std::memcpy(&out.bytes[kV4Offset], &network_order, sizeof network_order);
  return out;
}

std::optional<IpAddress> IpAddress::parse(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) return std::nullopt;
  const std::string terminated(text);
  if (in_addr v4{}; inet_pton(AF_INET, terminated.c_str(), &v4) == 1) return from_v4(ntohl(v4.s_addr));
  IpAddress out;
  if (inet_pton(AF_INET6, terminated.c_str(), out.bytes.data()) == 1) return out;
  return std::nullopt;
}

std::optional<IpAddress> IpAddress::from(const sockaddr& address) {
  if (address.sa_family == AF_INET) {
    return from_v4(ntohl(reinterpret_cast<const sockaddr_in&>(address).sin_addr.s_addr));
  }
  if (address.sa_family != AF_INET6) return std::nullopt;
  IpAddress out;
  std::memcpy(out.bytes.data(), &reinterpret_cast<const sockaddr_in6&>(address).sin6_addr, out.bytes.size());
  return out;
}

bool IpAddress::is_v4() const { return keep_prefix(*this, kV4PrefixBits) == from_v4(0); }

std::string IpAddress::text() const {
  std::array<char, INET6_ADDRSTRLEN> out{};
  inet_ntop(is_v4() ? AF_INET : AF_INET6, &bytes[is_v4() ? kV4Offset : 0], out.data(), out.size());
  return out.data();
}

std::string IpAddress::text(std::uint16_t port) const {
  return (is_v4() ? text() : "[" + text() + "]") + ":" + std::to_string(port);
}

std::optional<AddressRange> AddressRange::parse(std::string_view text, bool ignores_host_bits) {
  const std::size_t slash = text.find('/');
  const std::string_view written = text.substr(0, slash);
  const auto first = IpAddress::parse(written);
  if (!first) return std::nullopt;
  if (slash == std::string_view::npos) return AddressRange{*first, kAddressBits};
  const std::string_view digits = text.substr(slash + 1);
  std::uint8_t stated = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), stated);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  const unsigned bits = stated + (written.find(':') == std::string_view::npos ? kV4PrefixBits : 0);
  if (bits > kAddressBits || (!ignores_host_bits && keep_prefix(*first, bits) != *first)) return std::nullopt;
  return AddressRange{keep_prefix(*first, bits), bits};
}

bool AddressRange::contains(const IpAddress& address) const { return keep_prefix(address, prefix_bits) == first; }

bool is_loopback(std::string_view host) {
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto address = IpAddress::parse(host);
  if (!address) return ascii_lower(host) == "localhost";
  return address->is_v4() ? address->bytes[12] == 127 : address == IpAddress::parse("::1");
}

bool is_host_name(std::string_view text) {
  if (text.size() > 253) return false;
  for (std::size_t dot = text.find('.'); dot != std::string_view::npos; dot = text.find('.')) {
    if (!is_dns_label(text.substr(0, dot))) return false;
    text.remove_prefix(dot + 1);
  }
  // Resolvers read a name that ends in a number, such as "0x7f.1", as an address.
  return is_dns_label(text) && text.front() >= 'a';
}

}  // namespace holdfast
