#pragma once

#include <sys/socket.h>

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast {

/// An IP address. IPv4 addresses are stored in their IPv4-mapped form (RFC 4291, 2.5.5.2), so both spellings are equal.
struct IpAddress {
  std::array<std::uint8_t, 16> bytes{};

  /// Accepts dotted decimal and the forms of RFC 4291, 2.2.
  static std::optional<IpAddress> parse(std::string_view text);
  static IpAddress from_v4(std::uint32_t host_order);
  /// Nothing for another address family.
  static std::optional<IpAddress> from(const sockaddr& address);

  bool is_v4() const;
  std::string text() const;
  /// "192.0.2.1:443" or "[2001:db8::1]:443".
  std::string text(std::uint16_t port) const;
  auto operator<=>(const IpAddress&) const = default;
};

struct AddressRange {
  IpAddress first;
  unsigned prefix_bits = 128;  ///< of the 128 bits, also for IPv4

  /// Accepts "192.0.2.0/24", "2001:db8::/32" or one address. Bits after the prefix must be zero, unless they are
  /// ignored.
  static std::optional<AddressRange> parse(std::string_view text, bool ignores_host_bits = false);
  bool contains(const IpAddress& address) const;
};

/// The name under which a confined workload reaches the vault.
inline constexpr const char* kVaultHost = "holdfast.internal";
/// The bundle of the authorities that the system trusts. A confined mirror's image has only this file of its folder.
inline constexpr const char* kSystemAuthorities = "/etc/ssl/certs/ca-certificates.crt";

/// True for "localhost" and for a loopback address, also in a URL's brackets. It resolves no name.
bool is_loopback(std::string_view host);

/// True for a DNS name in lower case (RFC 1123, 2.1) whose last label is not a number.
bool is_host_name(std::string_view text);

}  // namespace holdfast
