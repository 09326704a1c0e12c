// What lets a transfer go on, and the tokens that carry it in a URL.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "trustee/files/held_file.h"
#include "trustee/files/transfer.h"
#include "trustee/impl.h"

namespace holdfast::trustee {

/// Why a transfer is allowed. It is checked again and again while the transfer lasts, by the ledger alone.
struct Permit {
  std::uint64_t since = 0;  ///< a restriction or suspension from this entry on ends it for good
  /// Of a release by a flow. Another agreement ends it.
  struct ByFlow {
    std::uint32_t agreement = 0;
    agreement::FlowIndex flow = 0;
    std::optional<std::uint64_t> ticket;
  };
  std::optional<ByFlow> by_flow;
  std::string party;  ///< of an upload by a link
  /// The record's subject, then the others whom it is about. The erasure of any ends it.
  std::vector<Pseudonym> people;
  std::string opened_by{};  ///< of a subject's own link: Caller::opened_by
  bool needs_clock = true;  ///< An export is a right, which an unknown clock does not suspend.

  /// not_found "file.link.ended", whatever the reason; unavailable "clock.unknown".
  Result<void> check(const Trustee::Impl& self) const;
  TransferCheck as_check(const Trustee::Impl& self) const {
    return [&self, permit = *this] { return permit.check(self); };
  }
};

/// What a subject does in a session ends with that session's party. Only the leader can make one.
inline Permit own_permit(const Trustee::Impl& self, const Caller& caller, std::vector<Pseudonym> people) {
  return {self.log().size(), {}, {}, std::move(people), caller.opened_by};
}

/// not_found "file.link.ended". A link's holder may be anybody, so it does not say why.
std::unexpected<Error> link_ended();

enum class LinkKind : char { file = 'f', upload = 'u', archive = 'a' };

struct LinkContent {
  Permit permit;
  UnixMillis expires = 0;
  Bytes target;  ///< what the link leads to, as its kind encodes it
};

/// The time by which links expire. It is the log's, which never goes back, so setting the clock back revives no link
/// for long.
UnixMillis link_time(const Trustee::Impl& self, std::chrono::milliseconds later = {});

/// The token is encrypted, so it tells nothing. The server keeps no list of links, and they outlast a restart or a
/// failover, except for OwnLinks. A restore ends them all, since their entries may be lost.
std::string seal_link(const Trustee::Impl& self, LinkKind kind, const LinkContent& content);
/// The token, a slash and the file's name. The permit's first person is the address's owner.
std::string link_to_file(const Trustee::Impl& self, Permit permit, UnixMillis expires, const FileAddress& address,
                         const StoredFile& file, std::uint32_t agreement);
/// If `caller` is the permit's party, the token only names the upload, and the party is not checked. Errors: as
/// Permit::check.
Result<LinkContent> open_link(const Trustee::Impl& self, LinkKind kind, std::string_view token,
                              const Caller& caller = {});

}  // namespace holdfast::trustee
