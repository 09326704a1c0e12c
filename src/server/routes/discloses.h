#pragma once

#include <cstdint>
#include <optional>

#include "agreement/checks/channels.h"

namespace holdfast::server {

using Via = agreement::Channel::Kind;

/// True for the channels that show the log's private parts, and no stored data.
constexpr bool is_audit(Via channel) {
  return channel == Via::audit || channel == Via::receipts || channel == Via::workload_audit;
}

/// The channels by which a route's responses can tell something about a person. It has no default constructor, so a
/// route that declares neither channels nor `Discloses::nothing()` does not compile.
class Discloses {
 public:
  template <class... More>
  static constexpr Discloses by(Via first, More... more) {
    return Discloses((bit(first) | ... | bit(more)));
  }
  static constexpr Discloses nothing() { return Discloses(0); }

  bool is_nothing() const { return bits_ == 0; }

  /// The first of them that closes while its recipient is suspended.
  std::optional<Via> suspendable() const {
    for (unsigned number = 0; (bits_ >> number) != 0; ++number) {
      const auto kind = static_cast<Via>(number);
      if ((bits_ & bit(kind)) != 0 && agreement::closes_on_suspension(kind)) return kind;
    }
    return std::nullopt;
  }

 private:
  explicit constexpr Discloses(std::uint64_t bits) : bits_(bits) {}
  static constexpr std::uint64_t bit(Via kind) { return std::uint64_t{1} << static_cast<unsigned>(kind); }

  std::uint64_t bits_;
};

}  // namespace holdfast::server
