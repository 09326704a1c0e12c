#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/plan.h"
#include "evidence/formats/entry.h"
#include "evidence/formats/pieces.h"
#include "ledger/governance/order.h"
#include "ledger/subjects/notices.h"

namespace holdfast::ledger {

/// What lies beside the log: of an agreement its signed note, by the hash of its text, and the rule packs that it
/// adopts; of a sealed module its statement in its envelope; of an order its signed note, by the hash of its text.
enum class DocumentKind : std::uint8_t { agreement, statement, order };
/// Where it lies: "agreement/<hex>", "statement/<hex>", "order/<hex>".
std::string document_path(DocumentKind kind, const Hash& hash);
/// Fetches one; not_found when there is none.
using DocumentReader = std::function<Result<std::string>(DocumentKind kind, const Hash& hash)>;

/// Did another agreement come into force before the entry had its turn? Then it is to be judged anew, by that one.
inline bool is_of_other_agreement(const Error& error) { return error.slug == "agreement.version.stale"; }

/// True if a snapshot has another release's format. The caller must replay the log.
inline bool is_outdated_snapshot(const Error& error) { return error.slug == "ledger.snapshot.outdated"; }

/// Errors: invalid "evidence.rules.unknown". Nothing under newer rules can be judged, so it is no violation.
inline Result<void> check_revision_known(std::uint64_t revision) {
  if (revision <= agreement::kRulesRevision) return {};
  return fail(Code::invalid, "evidence.rules.unknown", "",
              "the log continues under revision " + std::to_string(revision) +
                  " of the rules, which this program does not know, so the rest is unchecked; upgrade Holdfast. If "
                  "no release knows that revision, ask the trustee");
}

/// Did another agreement, module or product?
inline bool is_overtaken(const Error& error) {
  return is_of_other_agreement(error) || error.slug == "release.module" || error.slug == "product.stale";
}

/// Does no such job run, or not any more?
inline bool is_job_over(const Error& error) { return error.slug == "job.unknown" || error.slug == "job.ended"; }

/// Did the subject object to the flow's use, or not consent to it?
inline bool is_against_choice(const Error& error) {
  return error.slug == "subject.objected" || error.slug == "subject.unconsented";
}

/// What a person said of a use of their data.
enum class Choice : std::uint8_t { none, objected, consented };
std::string_view to_string(Choice);  ///< "objected", "consented"; empty for none

struct Custody;
class Delegations;
class Incidents;
class Interruptions;
class StaffRights;
class Workloads;

/// What the log says is so: agreement in force, limits spent, restrictions, erasures asked and done. A fold over the
/// entries: the trustee runs it to decide, verify runs the same code to judge. Not thread-safe by itself.
class Ledger {
 public:
  /// `first_keys`: if given, the keys of the parties whom the checker trusts: the first adoption must be signed by
  /// them. The trustee's own server passes none.
  explicit Ledger(DocumentReader documents, std::vector<VerifierKey> first_keys = {});
  ~Ledger();
  Ledger(Ledger&&) noexcept;
  Ledger& operator=(Ledger&&) noexcept;

  /// Would `entry`, coming next, be right? The README lists the slugs of the errors, which evidence and verify print:
  /// evidence.time.backwards, agreement.version.stale, agreement.quorum, release.undeclared, limit.exceeded …
  Result<void> admit(const evidence::Entry& entry) const;
  /// Takes it in, the log's entry number `index`, right or not. Only adoptions, what is done to modules and what jobs
  /// make must be right to have an effect: no agreement comes into force without its quorum, and no module is released
  /// without its, so what is released under such a one is found entry by entry.
  void apply(std::uint64_t index, const evidence::Entry& entry);
  /// What the last apply() could not read of the documents: what it took in may lack that, so nothing should be decided
  /// by it.
  const std::optional<Error>& unread() const;

  /// True once an entry was applied without its private part. From then on, the rules about single people are skipped
  /// (ledger/partial.h), and what is counted per person is incomplete.
  bool is_partial() const;

  /// The agreement in force; null before the first adoption.
  const agreement::PlanPtr& plan() const;
  /// Can `subject` still be read by `flow` at `now`: not restricted, not being erased, not against their choice, within
  /// every limit of the flow, and of the ticket that is named?
  /// For refusing early; admit() has the last word. `now` before the newest entry's time counts as that time.
  Result<void> may_release(agreement::FlowIndex flow, const Pseudonym& subject, std::uint64_t records, UnixMillis now,
                           const std::optional<std::uint64_t>& ticket = {}) const;
  /// Can `flow`, which finds people, be asked for anybody at `now`? As long as another miss has room, so that an answer
  /// that is refused tells nothing of who is there.
  Result<void> may_look_up(agreement::FlowIndex flow, UnixMillis now) const;
  /// Have the limits of `flow`, and the ticket, room for `subject`? By default, for somebody whom they have not
  /// counted.
  Result<void> has_room(agreement::FlowIndex flow, UnixMillis now, const std::optional<std::uint64_t>& ticket = {},
                        const Pseudonym& subject = {}) const;
  /// May `flow`, of the agreement in force, take in what is held of `subject`, of its own or together with others?
  /// `is_referenced`: in another subject's record.
  bool may_use(const agreement::Flow& flow, const Pseudonym& subject, bool is_referenced = false) const;
  /// What `subject` chose, by use; each holds for all that lies beneath its use and has no choice of its own.
  std::map<std::string, Choice> choices(const Pseudonym& subject) const;
  /// Can subjects choose about this use? not_found "choice.use.unknown".
  Result<void> may_choose(std::string_view use) const;
  bool restricted(const Pseudonym& subject) const;
  bool erasing(const Pseudonym& subject) const;  ///< asked and not done
  bool erased(const Pseudonym& subject) const;   ///< asked and done
  bool any_erased() const;
  std::vector<Pseudonym> erasures_unfinished() const;  ///< sorted
  const Notices& notices() const;                      ///< of erasures, for recipients
  std::string mirror() const;                          ///< the party in `mirrored-by`; empty without one
  const Interruptions& interruptions() const;          ///< ledger/governance/interruptions.h
  const Custody& custody() const;                      ///< ledger/governance/custody.h
  const Delegations& delegations() const;              ///< ledger/governance/delegations.h
  const Incidents& incidents() const;                  ///< ledger/governance/incidents.h
  const StaffRights& staff() const;                    ///< ledger/governance/staff_rights.h

  /// Something that an order stopped: a suspension, or certificates that are revoked.
  struct Suspension {
    Hash order;
    std::uint64_t entry = 0;  ///< the index of its order.given
    Order says;
    UnixMillis since = 0;
    std::vector<std::string> signed_by;  ///< parties
    bool stands(UnixMillis now) const { return !says.until || now < *says.until; }
  };
  /// Those that stand at `now`, oldest first.
  std::vector<Suspension> suspensions(UnixMillis now) const;
  /// A flow that parties opened by declaring an emergency.
  struct Emergency {
    Suspension opened;           ///< the order, since when it holds, and who signed it
    UnixMillis until = 0;        ///< when it ends, or ended
    bool ended = false;          ///< the log says so; else it ends at `until`
    std::uint64_t releases = 0;  ///< by the flow meanwhile
    UnixMillis reviewed_at = 0;  ///< 0: not yet
    std::vector<std::string> reviewed_by;
    std::string review;  ///< what they say of it
    bool stands(UnixMillis now) const { return !ended && now < until; }
    const std::string& flow() const { return opened.says.name; }
  };
  /// Those that stand or wait for their review, and the last that were reviewed; oldest first.
  std::vector<Emergency> emergencies() const;
  /// What a party asked for by a flow that gives by request.
  struct Ticket {
    enum class State : std::uint8_t { asked, approved, refused, ended };
    std::uint64_t number = 0;  ///< as its ticket.asked states it, or else that entry's index
    std::string flow, party;   ///< who asked
    std::string purpose;
    UnixMillis asked_at = 0;
    UnixMillis until = 0;             ///< when it ends, or ended; before it is answered: when it cannot be any more
    std::chrono::minutes lasts{0};    ///< as asked, then as approved
    std::uint64_t subjects_most = 0;  ///< likewise
    std::uint64_t subjects = 0, releases = 0;
    State state = State::asked;
    std::string ended_by;              ///< a party that ended it early
    std::optional<Suspension> answer;  ///< the order that approved it, or else refused it
    std::string engineer;              ///< of a workload's ticket; private, and empty if it is withheld
    /// What staff get: only the workload's staff ports, or also an account's rights. A reviewer gets its code.
    enum class Access : std::uint8_t { none, port, rights, code } access = Access::none;
    std::optional<Pseudonym> account;  ///< that gets the rights; private, and empty if it is withheld
    /// True if `flow` names a workload, whose output, code or administration the ticket is for.
    bool is_for_workload() const { return subjects_most == 0; }
    bool is_for_staff() const { return access == Access::port || access == Access::rights; }
    agreement::TicketFor opens() const;
    bool waits(UnixMillis now) const { return state == State::asked && now < until; }
    bool stands(UnixMillis now) const { return state == State::approved && now < until; }
    std::string_view state_at(UnixMillis now) const;  ///< "waiting", "open", "refused", "ended"
  };
  /// Those that wait or are open, and the last that were so; oldest first.
  std::vector<Ticket> tickets() const;
  const Ticket* ticket(std::uint64_t number) const;  ///< null for others
  /// The lowest number that a ticket.asked may state.
  std::uint64_t lowest_free_ticket() const;
  /// Checks a ticket.asked, apart from its position in the log.
  Result<void> may_ask(const evidence::Entry& asked) const;
  /// Is `ticket` what `flow` gives by at `now`, if it gives by request? Refused "ticket.…".
  Result<void> by_ticket(agreement::FlowIndex flow, const std::optional<std::uint64_t>& ticket, UnixMillis now) const;
  /// The time by which the log goes at `now`: never before its newest entry.
  UnixMillis time(UnixMillis now) const;
  /// The entry that would put the order on `note` on record at `now`: it is whole, of this agreement and time, new, and
  /// signed by those who may. Errors: order.…; staff.…; agreement.suspend.…, agreement.resume.quorum,
  /// agreement.emergency.quorum, agreement.review.quorum; note.signature.wrong.
  Result<evidence::OrderGiven> judge_order(const Note& note, UnixMillis now) const;
  /// May anything leave by `flow`, of the agreement in force, at `now`? Refused "flow.ended", "agreement.ended",
  /// "flow.shut", "party.suspended", "flow.suspended", "module.suspended".
  Result<void> may_flow(agreement::FlowIndex flow, UnixMillis now) const;
  /// May `party` be given anything at `now` that is held of people? Refused "party.suspended".
  Result<void> may_receive(std::string_view party, UnixMillis now) const;
  /// Does an order stop this certificate: of whom, its number as Order has it, and since when it is valid? Of a
  /// subject's, `party` is empty. Unauthenticated "certificate.revoked", "certificate.suspended".
  Result<void> may_connect(std::string_view party, std::string_view serial, UnixMillis issued, UnixMillis now) const;
  /// True if the log has a certificate.used for it.
  bool knows_certificate(std::string_view party, const Hash& certificate) const;

  /// What a limit has left at `now`, for status and metrics.
  struct Budget {
    std::string limit, text;
    std::uint64_t amount = 0, spent = 0;
    UnixMillis renews_at = 0;
  };
  std::vector<Budget> budgets(UnixMillis now) const;

  /// A module's run over all subjects.
  struct Job {
    std::uint64_t id = 0;  ///< the index of its job.started
    evidence::JobStarted started;
    std::string product;          ///< that it makes
    std::uint32_t agreement = 0;  ///< version under which it began
    UnixMillis at = 0;
    /// Nothing while it runs: also after a crash, until it is begun anew and ends.
    std::optional<evidence::Event> end;  ///< JobFinished, JobFailed or JobCancelled
    std::uint64_t end_index = 0;
    UnixMillis end_at = 0;
  };
  /// Those that run, and the last kJobsKept that have ended; in order.
  const std::vector<Job>& jobs() const;
  static constexpr std::size_t kJobsKept = 100;
  /// Could the job's product be recorded now: it runs, and what it began under and with is still in force?
  Result<void> may_finish(std::uint64_t job) const;

  /// What a job made and modules run with. It is in force until another of its name is finished, or an agreement is
  /// adopted under which a product of that name could not carry all that this one does.
  struct Product {
    std::string name;
    std::uint64_t job = 0;
    Hash digest;  ///< as in its job.finished
    std::uint64_t subjects = 0, records = 0, size_bytes = 0;
    UnixMillis at = 0;
  };
  std::optional<Product> product(std::string_view name) const;
  std::vector<Product> products() const;  ///< by name

  /// What a flow's privacy budget was spent on within the window that `now` lies in: until that ends, nothing but the
  /// same may be released by it, of the same terms.
  struct Aggregated {
    Hash digest;
    UnixMillis until = 0;
    std::string what;  ///< agreement::Aggregate::text
  };
  std::optional<Aggregated> aggregated(std::string_view flow, UnixMillis now) const;

  /// How much of what happened: per (flow, recipient, what was given, agreement version), in order of first use.
  struct Tally {
    std::string flow, to, gives;
    std::uint32_t agreement = 0;
    std::uint64_t releases = 0, records = 0, bytes = 0;  ///< records: of an aggregate, groups
    std::uint64_t contained = 0;                         ///< runs of a module that were contained, and gave nothing
    UnixMillis first = 0, last = 0;
  };
  std::vector<Tally> tallies() const;

  /// Every agreement that came into force, oldest first.
  struct Adoption {
    std::string name;
    std::uint32_t version = 0;
    Hash document;
    UnixMillis at = 0;
    std::vector<std::string> signed_by;  ///< verifier keys
  };
  const std::vector<Adoption>& adoptions() const;

  /// A sealed module that was submitted and not withdrawn.
  struct SubmittedModule {
    std::string module;
    std::uint32_t version = 0;
    Hash hash, statement;
    Hash said;  ///< SHA-256 of the statement without its signatures: what was shown, and so what may be released
    std::uint64_t size_bytes = 0;
    std::string party;  ///< who submitted it
    UnixMillis at = 0;
    std::vector<std::string> shown_to;  ///< parties, sorted
  };
  const std::map<Hash, SubmittedModule>& submitted_modules() const;
  /// The newest release of a module's name.
  struct ReleasedModule {
    std::uint32_t version = 0;  ///< 0: there was none, and a submission was withdrawn
    std::uint32_t used = 0;     ///< the highest version that was released or withdrawn: another must be above it
    Hash hash, statement;
    UnixMillis at = 0;
    std::vector<std::string> signed_by;  ///< verifier keys
    bool withdrawn = false;
  };
  const std::map<std::string, ReleasedModule, std::less<>>& module_releases() const;
  /// What flows that run `module` run: its newest release; null without one, and when it was withdrawn.
  const ReleasedModule* released_module(std::string_view module) const;
  /// What a workload's gateway may start; null if nothing. It is an earlier release while the one in force waits for its
  /// rehearsal, or has failed it. Its `at` is when it could first start.
  const ReleasedModule* release_to_start(std::string_view workload) const;
  /// The release in force, if `instance` keeps serving an earlier one; otherwise null.
  const ReleasedModule* held_release(std::string_view workload, std::uint64_t instance) const;
  /// The release in force, if no gateway may start it yet, or if an instance that has failed it still serves.
  const ReleasedModule* held_anywhere(std::string_view workload) const;
  /// True if some release of the workload may run on some machine.
  bool may_run(std::string_view workload) const;
  Result<void> may_read_code(std::string_view workload, std::string_view party, std::optional<std::uint64_t> ticket,
                             UnixMillis now) const;

  /// ledger/modules/workloads.h. Their releases are among the modules above.
  const Workloads& workloads() const;
  /// The workload, if this instance of it has not stopped and runs the release in force. Errors:
  /// "workload.undeclared", "workload.instance.unknown", "workload.instance.stopped", "workload.release".
  Result<const agreement::Workload*> current_workload(std::string_view name, std::uint64_t instance) const;
  /// Can `workload` send to the party `to`, or without one to subjects? Errors: "agreement.ended", "party.suspended".
  Result<void> may_send(const agreement::Workload& workload, std::optional<agreement::PartyIndex> to,
                        UnixMillis now) const;
  /// Is `port` open at all? A staff port also needs a ticket. Errors: "workload.rights.unconfirmed"; those of may_send.
  Result<void> may_serve(const agreement::Workload& workload, const agreement::PublishedPort& port,
                         UnixMillis now) const;
  /// Errors: "workload.undeclared", "party.wrong", "ticket.…"; those of may_send.
  Result<void> may_read_output(std::string_view workload, std::string_view party, std::optional<std::uint64_t> ticket,
                               UnixMillis now) const;

  /// The whole state but the documents. It shares the lists of subjects with the ledger, so it is quick at any size.
  evidence::FrozenState freeze() const;
  /// The same in one buffer. Equal logs give equal snapshots.
  Bytes snapshot() const;
  /// corrupt ("ledger.snapshot.corrupt") for anything else than a snapshot; fetches the agreement in force.
  static Result<Ledger> restore(ByteView snapshot, DocumentReader documents, std::vector<VerifierKey> first_keys = {});
  static Result<Ledger> restore(const evidence::PieceSource& pieces, DocumentReader documents);

 private:
  struct State;
  static Result<Ledger> decode(SnapshotReader& in, DocumentReader documents, std::vector<VerifierKey> first_keys);
  friend class Effects;
  friend class Rules;
  friend class WithheldEffects;
  friend class WorkloadRules;
  std::unique_ptr<State> state_;
};

}  // namespace holdfast::ledger
