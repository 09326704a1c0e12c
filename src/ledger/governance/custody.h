// Who has held the data and the shares, and which entries were lost on the way.
#pragma once

#include <map>
#include <set>

#include "agreement/plan.h"
#include "base/note.h"
#include "evidence/formats/entry.h"

namespace holdfast::ledger {

struct Custody {
  /// An adoption that changed the trustee's name or the log's key.
  struct Change {
    std::uint64_t entry = 0;
    UnixMillis at = 0;
    std::string former, trustee;
    std::string log_key;  ///< empty if it stayed
    bool is_handover = false;
  };
  struct DeclaredGap {
    agreement::Gap gap;
    UnixMillis at = 0;
    std::uint32_t version = 0;  ///< that declares it, or under which the order was given
    std::optional<Hash> order;
  };
  /// An escrow.fetched. `entry` is 0 if there is none.
  struct Backup {
    std::uint64_t entry = 0;
    UnixMillis at = 0;
  };
  struct Keyholder {
    UnixMillis since = 0;
    Backup fetched{}, stored{};
  };

  std::vector<Change> changes;
  std::vector<DeclaredGap> gaps;
  std::map<std::string, Keyholder, std::less<>> keyholders;  ///< of the agreement in force
  std::optional<evidence::Successor> successor;              ///< of the handover in progress
  /// The versions of handovers that are in progress or were abandoned. Their trustees may have a copy of everything.
  std::set<Hash> unfinished;
  bool is_stopped = false;
  /// True if a server must ask the witnesses before it starts. Versions adopted by earlier releases do not demand it.
  bool checks_rollback = false;

  /// `before` is null for the first adoption.
  void adopt(const agreement::Plan* before, const agreement::Plan& next, std::uint32_t revision, std::uint64_t entry,
             UnixMillis at);
  bool empty() const {
    return changes.empty() && gaps.empty() && keyholders.empty() && unfinished.empty() && !checks_rollback;
  }
  void encode(Bytes& out) const;
  void decode(ByteReader& in);
};

/// unavailable "handover.moved". Its `where` is the successor's address.
tl::unexpected<Error> service_moved(const std::string& address);
/// A gap needs the signers of a new version, or those of a new trustee. refused "agreement.gap.quorum".
Result<void> check_gap_quorum(const agreement::Plan& plan, std::vector<agreement::PartyIndex> signed_by);

}  // namespace holdfast::ledger
