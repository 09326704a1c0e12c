// Who has held the data and the shares, and which entries were lost on the way.
#pragma once

#include <map>

#include "agreement/plan.h"
#include "base/note.h"
#include "evidence/formats/entry.h"

namespace holdfast::ledger {

struct Custody {
  /// A log entry and its time. `entry` is 0 if there is none.
  struct Backup {
    std::uint64_t entry = 0;
    UnixMillis at = 0;
  };
  /// A party that has had all data, or was allowed to. Nothing proves that it kept no copy.
  struct Holder {
    enum class Role : std::uint8_t { trustee, successor, rehearser };
    Role role = Role::trustee;
    std::uint64_t entry = 0;  ///< the adoption, handover.started or order.given
    UnixMillis since = 0;
    UnixMillis until = 0;  ///< 0 while it is the trustee or the successor; of a rehearser, the end of its order
    Hash version{};        ///< the newest version that describes it in this role
    std::string party{}, legal_name{}, key{};
    std::vector<std::string> countries{};  ///< all that it has counted as in this role; sorted
    bool is_abroad = false;
    bool took_over = false;  ///< of a successor

    // These describe a rehearsal.
    Hash order{};
    Backup reported{};  ///< the last escrow.rehearsed
    std::uint64_t backup = 0;
    bool has_passed = false;
    bool is_rekeyed = false;  ///< `key_epoch` has advanced since the order ended

    bool is_current(UnixMillis now) const { return until == 0 || now < until; }
    void describe(const agreement::Plan& plan, agreement::PartyIndex index);
  };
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
  struct Keyholder {
    UnixMillis since = 0;
    Backup fetched{}, stored{};
  };

  struct SnapshotTest {
    Backup logged{};
    std::uint64_t snapshot = 0;
    bool has_passed = false;
    std::vector<std::string> untested{};
  };
  struct Snapshots {
    UnixMillis since = 0;  ///< when the workload got the term `snapshots`
    Backup saved{}, failed{}, restored{};
    std::uint64_t restored_snapshot = 0;
    bool is_final = false;  ///< of `saved`
    SnapshotTest test{};
    /// The version that was released since the last attempt, if the workload had run; otherwise 0.
    std::uint32_t new_release = 0;
    /// The shortest `keep` since `saved`, if a version has raised it or added `keep-last`; otherwise 0.
    /// A longer one extends no snapshot.
    UnixMillis former_keep_ms = 0;
    /// When the workload had both the term `test-every` and a good snapshot for the first time; otherwise 0.
    UnixMillis testable_since = 0;
    /// The last proven snapshot. Its time is 0 if another machine had saved a newer one before the test ended.
    Backup proven{};
    UnixMillis proven_at = 0;  ///< of its test
  };

  std::vector<Holder> holders;  ///< oldest first
  std::vector<Change> changes;
  std::vector<DeclaredGap> gaps;
  std::map<std::string, Keyholder, std::less<>> keyholders;  ///< of the agreement in force
  std::optional<evidence::Successor> successor;              ///< of the handover in progress
  std::map<std::string, Snapshots, std::less<>> snapshots;   ///< of each workload that has had `snapshots`
  /// The last entry after which the transfer key must be new, because a party that knew it has lost its access.
  std::uint64_t key_epoch = 0;
  bool is_stopped = false;
  /// True if a server must ask the witnesses before it starts. Versions adopted by earlier releases do not demand it.
  bool checks_rollback = false;

  /// `before` is null for the first adoption.
  void adopt(const agreement::Plan* before, const agreement::Plan& next, std::uint32_t revision, std::uint64_t entry,
             UnixMillis at);
  /// `next` is the version that names the successor.
  void hand_over(const evidence::Successor& to, const agreement::Plan& next, std::uint64_t entry, UnixMillis at);
  void take_fetch(const std::string& keyholder, Backup backup);
  void take_rehearsal(const evidence::EscrowRehearsed& rehearsed, Backup entry);
  /// Call it only for a workload that has run.
  void take_release(std::string_view workload, std::uint32_t version);
  /// Ignores all events but workload.saved, workload.restored and workload.tested.
  void take_snapshot(const agreement::Plan& plan, const evidence::Event& event, Backup entry);

  /// The present one. An agreement must be in force.
  const Holder& trustee() const;
  /// Null unless the log has this order.
  const Holder* find_rehearsal(const Hash& order) const;

  void encode(Bytes& out) const;
  void decode(ByteReader& in);
};

/// unavailable "handover.moved". Its `where` is the successor's address.
std::unexpected<Error> service_moved(const std::string& address);
/// A gap and a rehearsal need the signers of a new version, or those of a new trustee. Describes them if `signed_by`
/// are neither.
std::optional<std::string> unmet_custody_quorum(const agreement::Plan& plan,
                                                std::vector<agreement::PartyIndex> signed_by);
/// refused "agreement.gap.quorum".
Result<void> check_gap_quorum(const agreement::Plan& plan, std::vector<agreement::PartyIndex> signed_by);

}  // namespace holdfast::ledger
