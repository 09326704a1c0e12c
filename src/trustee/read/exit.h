// The border's one entrance and one exit. Every request of a flow begins with `authorise`, and everything that leaves
// with an entry goes through `Exit`.
#pragma once

#include <functional>
#include <vector>

#include "trustee/impl.h"
#include "trustee/read/disclosure.h"

namespace holdfast::trustee {

/// A flow that this party may use, by name. Errors: refused "flow.party", "flow.unknown".
Result<agreement::FlowIndex> find_flow(const agreement::Plan& plan, agreement::PartyIndex party,
                                       const std::string& name);

enum class FlowOperation : std::uint8_t { read, find, query, aggregate };

/// A caller's right to use a flow at this moment. It does not depend on any person.
struct FlowAccess {
  std::shared_ptr<const Active> active;
  agreement::FlowIndex index = 0;
  UnixMillis now = 0;
  std::optional<std::uint64_t> ticket = {};  ///< only of a flow that gives by request

  const agreement::Plan& plan() const { return *active->plan; }
  const agreement::Flow& flow() const { return plan().flows[index]; }
};

/// Steps 1 and 2, and the part of step 3 that is the same for everybody: the party, its flow, the clock, the witnesses,
/// the ticket, orders and misses. Errors: refused "caller.party", "flow.…", "ticket.…", "party.suspended"; exhausted
/// "limit.…"; unavailable "clock.unknown", "witness.away".
Result<FlowAccess> authorise(const Trustee::Impl& self, const Caller& caller, const std::string& flow,
                             FlowOperation operation, std::optional<std::uint64_t> ticket);

/// Fails if the flow's limits or its ticket are spent and have not counted `subject`. By default that is anybody new.
Result<void> has_room(const Trustee::Impl& self, const FlowAccess& access, const Pseudonym& subject = {});

/// Steps 1 to 6: what would leave, and the entries that must be on disk before it does.
struct Prepared {
  Formed formed;
  evidence::Entry entry;
  /// One entry for each other person whom the records name.
  std::vector<evidence::Entry> references{};
  /// Set if the response is an error that tells something, such as a miss or a contained run.
  std::optional<Error> error{};
};

/// Gives `formed` a fresh salt, and returns the digest for its entry.
Hash salt_payload(Formed& formed);

/// Steps 7 and 8. The entries decide whether witnesses are needed, so no caller can forget them.
class Exit {
 public:
  /// Returns once all entries are admitted, on disk and, for a `witnessed` flow, cosigned. It consumes `prepared`.
  /// Errors: Prepared::error; those of Ledger::admit and of the log; kReferenceChanged; unavailable "witness.away".
  static Task<Disclosure> release(Trustee::Impl& self, Prepared& prepared);
  /// The same for several under one sync, with one result each. Only the leader can.
  static Async<std::vector<Result<Disclosure>>> release_all(Trustee::Impl& self, std::vector<Prepared*> releases);
  /// Runs `prepare` on a job thread and releases its result. It starts again if another agreement came into force.
  static Task<Disclosure> prepare_and_release(Trustee::Impl& self, const std::function<Result<Prepared>()>& prepare);

 private:
  static Result<Disclosure> finish(Prepared& prepared, const evidence::Appended& appended);
};

/// unavailable "witness.away", for a server that has none configured.
std::unexpected<Error> no_witnesses(const WitnessPolicy& policy);

/// The code of a release in which a referenced person's state changed before its entries were admitted.
inline constexpr std::string_view kReferenceChanged = "release.reference.changed";
/// The caller must not learn that a referenced person is restricted, so the release is prepared again without them.
Error hide_referenced_status(const Error& error);

/// True if another agreement, module or product came into force before the entry had its turn.
bool is_overtaken(const Error& error);

/// Decides what follows a failed attempt at a request of a flow. Borrows all.
class Attempts {
 public:
  Attempts(Trustee::Impl& self, const Caller& caller, const char* operation, const std::string& flow)
      : self_(self), caller_(caller), operation_(operation), flow_(flow) {}

  /// True if the request was overtaken and must be tried again. Otherwise `error` is final, and a refusal is logged.
  bool should_retry(const Error& error);

 private:
  Trustee::Impl& self_;
  const Caller& caller_;
  const char* operation_;
  const std::string& flow_;
  int failures_ = 0;
};

}  // namespace holdfast::trustee
