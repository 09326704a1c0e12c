#include "base/certificate_serial.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/hash.h"
#include "base/secret.h"

namespace holdfast {
namespace {

constexpr std::string_view kSerialMark = "4846";
constexpr std::size_t kSerialDigits = 40, kFamilyAt = 8, kFamilyBytes = 10, kSerialRandomBytes = 6;
constexpr std::size_t kSerialSecondsAt = kFamilyAt + 2 * kFamilyBytes;
constexpr UnixMillis kLifetimeDay = 86'400'000;
/// Certificates count whole seconds, so a shorter lifetime would leave no time for a renewal.
constexpr UnixMillis kLifetimeMin = 6000;

bool is_renewable_serial(std::string_view serial) {
  return serial.size() == kSerialDigits && serial.starts_with(kSerialMark);
}

std::string upper_hex(ByteView raw) {
  std::string out;
  for (const char byte : raw) out += fmt::format("{:02X}", static_cast<unsigned char>(byte));
  return out;
}

std::string serial_family(std::string_view serial) {
  if (is_renewable_serial(serial)) return std::string(serial.substr(kFamilyAt, 2 * kFamilyBytes));
  return upper_hex(sha256(serial).view().substr(0, kFamilyBytes));
}

}  // namespace

std::string renewable_serial(std::string_view earlier, int days, int seconds) {
  HF_ASSERT(days > 0 && days <= 0xffff && seconds >= 0 && seconds <= 0xffff);
  const std::string family = earlier.empty() ? upper_hex(random_bytes(kFamilyBytes)) : serial_family(earlier);
  if (seconds > 0)
    return fmt::format("{}0000{}{:04X}{}", kSerialMark, family, seconds,
                       upper_hex(random_bytes(kSerialRandomBytes - 2)));
  return fmt::format("{}{:04X}{}{}", kSerialMark, days, family, upper_hex(random_bytes(kSerialRandomBytes)));
}

std::optional<int> serial_lifetime_days(std::string_view serial) {
  if (!is_renewable_serial(serial)) return std::nullopt;
  int days = 0;
  std::from_chars(serial.data() + kSerialMark.size(), serial.data() + kFamilyAt, days, 16);
  return days;
}

bool same_serial_family(std::string_view a, std::string_view b) {
  if (!is_renewable_serial(a) && !is_renewable_serial(b)) return a == b;
  return serial_family(a) == serial_family(b);
}

UnixMillis certificate_lifetime(std::string_view serial, UnixMillis not_before, UnixMillis not_after) {
  UnixMillis span = not_after - not_before;
  if (const auto days = serial_lifetime_days(serial)) {
    UnixMillis seconds = 0;
    std::from_chars(serial.data() + kSerialSecondsAt, serial.data() + kSerialSecondsAt + 4, seconds, 16);
    span = *days > 0 ? *days * kLifetimeDay : seconds * 1000;
  }
  if (span > 0 && span < kLifetimeDay / 2) return std::max(span, kLifetimeMin);
  return std::clamp<UnixMillis>((span + kLifetimeDay / 2) / kLifetimeDay, 1, 3650) * kLifetimeDay;
}

UnixMillis renewal_due_at(UnixMillis not_after, UnixMillis lifetime) { return not_after - lifetime / 3; }

UnixMillis renewal_overdue_at(UnixMillis not_after, UnixMillis lifetime) {
  return not_after - std::min(lifetime / 4, 30 * kLifetimeDay);
}

}  // namespace holdfast
