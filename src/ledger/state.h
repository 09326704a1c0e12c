#pragma once

#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "ledger/governance/certificates.h"
#include "ledger/governance/custody.h"
#include "ledger/governance/document.h"
#include "ledger/governance/emergencies.h"
#include "ledger/governance/incidents.h"
#include "ledger/governance/interruptions.h"
#include "ledger/governance/orders.h"
#include "ledger/governance/staff_rights.h"
#include "ledger/governance/tickets.h"
#include "ledger/ledger.h"
#include "ledger/limits/spending.h"
#include "ledger/modules/workloads.h"
#include "ledger/subjects/choices.h"
#include "ledger/subjects/pseudonym_set.h"
#include "sealed/provenance/statement.h"

namespace holdfast::ledger {

/// What the ledger knows. Shared by its rules (rules.cc), its adoptions (adoption.cc) and its snapshots.
struct Ledger::State {
  DocumentReader documents;     // notes in `unread` what it cannot have
  std::optional<Error> unread;  // by the entry that was applied last
  std::vector<VerifierKey> first_keys;

  agreement::PlanPtr plan;
  std::vector<Spending> spendings;  // one for each of plan->limits
  /// What the rolling ones have counted.
  struct Seen {
    Numbers numbers;
    std::uint32_t kept = 0;  ///< how many were left at the last tidying
  };
  Seen subjects, devices;
  std::vector<Adoption> adoptions;

  std::vector<Job> jobs;  // in order
  std::map<std::string, Product, std::less<>> products;

  std::map<std::string, Aggregated, std::less<>> aggregates;  // by flow

  UnixMillis newest_at = 0;
  std::uint32_t revision = 1;
  bool partial = false;
  PseudonymSet restricted;
  std::set<Pseudonym> erasing;  // few: those of the erasures under way
  Numbers erased;
  Choices choices;

  Orders orders;
  Certificates certificates;  // empty unless logs_certificates()
  Emergencies emergencies;
  Tickets tickets;
  StaffRights staff;
  Notices notices;
  Workloads workloads;
  Interruptions interruptions;
  Custody custody;
  Incidents incidents;

  std::map<Hash, SubmittedModule> submitted;
  std::map<std::string, ReleasedModule, std::less<>> module_releases;  // by name

  std::vector<Tally> tallies;
  std::vector<std::uint32_t> tally_of_flow;  // the newest tally of each of plan->flows, or kNoTally
  static constexpr std::uint32_t kNoTally = ~0u;
  static constexpr std::size_t kTalliesMax = 4096;  // only a log of forgeries has more; each is a finding anyway

  // An adoption is judged when it is admitted and again when it is applied: a right one the second time from here.
  struct Judged {
    Hash document;
    std::vector<std::string> signed_by;
    std::uint32_t version = 0;
    std::optional<std::uint32_t> rules;
    agreement::PlanPtr plan;
  };
  std::optional<Judged> judged;

  /// Is `name` a party of the agreement in force?
  bool knows(std::string_view name) const { return plan && plan->find_party(name).has_value(); }
  bool is_trustee(std::string_view name) const { return plan && plan->parties[plan->trustee()].name == name; }

  /// Is `entry` right, its time aside?
  Result<void> judge(const evidence::Entry& entry);

  bool logs_certificates() const { return revision >= 3; }
  /// Raises the revision of the rules to the one that an entry states.
  void take_revision(std::optional<std::uint32_t> stated);

  // modules.cc: what `party` may do to a sealed module under the agreement in force.
  Result<void> unused(std::string_view module, std::uint32_t version) const;
  Result<void> may_submit(std::string_view party, const evidence::ModuleSubmitted& submitted) const;
  Result<void> may_be_shown(std::string_view party, const evidence::ModuleShown& shown) const;
  Result<void> may_release(std::string_view party, const evidence::ModuleReleased& released) const;
  Result<void> may_withdraw(std::string_view party, const evidence::ModuleWithdrawn& withdrawn) const;
  /// Takes in what is right and about a module; other kinds change nothing.
  void take_module(const evidence::Entry& entry, const evidence::ModuleSubmitted& event);
  void take_module(const evidence::Entry& entry, const evidence::ModuleShown& event);
  void take_module(const evidence::Entry& entry, const evidence::ModuleReleased& event);
  void take_module(const evidence::Entry& entry, const evidence::ModuleWithdrawn& event);

  /// The plan that `adopted` brings into force, or why it may not.
  Result<agreement::PlanPtr> judge(const evidence::AgreementAdopted& adopted);
  /// What `limit`, of the agreement that comes, goes on from: the limit of the same name, or a threshold of the same
  /// rule over the same recipients. Null if there is none.
  const Spending* predecessor(const agreement::Limit& limit) const;
  /// Makes `next` the plan in force; limits of the same name keep what they have spent.
  void put_in_force(agreement::PlanPtr next, UnixMillis at);

  // jobs.cc: runs of a module over all subjects, and what they make.
  /// Is a module run as `flow` says: with the product in force, by the job that made it, or with none?
  Result<void> runs_with(const agreement::Flow& flow, const std::optional<std::uint64_t>& product) const;
  Result<const Job*> open_job(std::uint64_t id) const;
  Result<void> may_start(const evidence::JobStarted& started) const;
  /// Its flow.
  Result<agreement::FlowIndex> may_finish(std::uint64_t job) const;
  void start_job(std::uint64_t index, const evidence::Entry& entry, const evidence::JobStarted& started);
  void finish_job(const evidence::JobFinished& finished, UnixMillis at);
  void end_job(std::uint64_t index, const evidence::Entry& entry, std::uint64_t job);
  /// What was made under `before` and could carry more than `plan` says goes.
  void drop_products(const agreement::Plan& before);

  /// May `subject` be read at all?
  Result<void> readable(const Pseudonym& subject) const;
  /// May `flow` give what is held of `subject`?
  Result<void> may_give(const agreement::Flow& flow, const Pseudonym& subject, bool is_referenced = false) const;
  /// choices.cc: is that as `subject` chose?
  Result<void> as_chosen(const agreement::Flow& flow, const Pseudonym& subject) const;
  /// Is `use` one that a choice can be about?
  Result<void> may_choose(std::string_view use) const;
  void take_choice(const Pseudonym& subject, const std::string& use, Choice choice);
  /// `told_of`: the devices, as the entry of a release has them; null before they are known, and what counts them is
  /// then left out.
  Result<void> within_limits(const agreement::Flow& flow, const Pseudonym& subject,
                             const std::vector<Pseudonym>* told_of, std::uint64_t records, UnixMillis at) const;
  void spend(const agreement::Flow& flow, const Pseudonym& subject, const std::vector<Pseudonym>* told_of,
             std::uint64_t records, UnixMillis at);

  // orders.cc: what parties stop by their signature.
  Result<evidence::OrderGiven> judge_order(const Note& note, UnixMillis at) const;
  /// Is the entry of an order as the order says?
  Result<void> may_order(const evidence::Entry& entry, const evidence::OrderGiven& given) const;
  /// `party` need not be in the agreement in force.
  Result<void> check_unsuspended(std::string_view party, UnixMillis at) const;
  void take_order(std::uint64_t index, const evidence::Entry& entry, const evidence::OrderGiven& given);
  Result<void> may_flow(const agreement::Flow& flow, UnixMillis at) const;
  Result<void> may_receive(std::string_view party, UnixMillis at) const;
  /// Applies the rule of the order's kind to its signers.
  Result<void> check_authority(const Order& order, const Note& note, const OrderSigners& by, UnixMillis at) const;
  /// Who may bring it about has signed.
  Result<void> check_signers(const Order& order, const std::vector<agreement::PartyIndex>& signed_by) const;

  // emergencies.cc: flows that parties open for a while.
  /// Is `flow` open at all? Refused "flow.shut".
  Result<void> is_open(const agreement::Flow& flow, UnixMillis at) const;
  /// `order` opens a flow that there is.
  Result<void> may_open(const Order& order, const std::vector<agreement::PartyIndex>& signed_by, UnixMillis at) const;
  Result<void> may_end_or_review(const Order& order, const std::vector<agreement::PartyIndex>& signed_by,
                                 UnixMillis at) const;
  /// May the server say that it is over?
  Result<void> may_end(const evidence::EmergencyEnded& ended) const;

  // tickets.cc: flows that give by request alone.
  Result<void> may_ask(const evidence::TicketAsked& asked, const evidence::Entry& entry) const;
  /// Checks that the ticket is open, and is for the flow or workload `name`.
  Result<const Ticket*> open_ticket(const std::string& name, std::uint64_t number, UnixMillis at,
                                    agreement::TicketFor what) const;
  Result<void> may_answer(const Order& order, const std::vector<agreement::PartyIndex>& signed_by, UnixMillis at) const;
  Result<void> may_end(const evidence::TicketEnded& ended, std::string_view party, UnixMillis at) const;
  /// Does `flow` give by this ticket, or by none if it needs none?
  Result<void> by_ticket(const agreement::Flow& flow, const std::optional<std::uint64_t>& number, UnixMillis at) const;
  /// Is `subject` counted by it already, or has it room for another?
  Result<void> within_ticket(const std::optional<std::uint64_t>& number, const Pseudonym& subject) const;
  void take_ticket(std::uint64_t index, const evidence::Entry& entry, const evidence::TicketAsked& asked);

  // staff_rights.cc: tickets for administering a workload.
  Result<void> may_log_rights(const evidence::Entry& entry, const evidence::WorkloadRights& event) const;
  /// Refused if the agreement has ended, or `party` or the workload is suspended.
  Result<void> may_administer(std::string_view workload, std::string_view party, UnixMillis at) const;
  void end_suspended_staff(UnixMillis at);

  // rollouts.cc: which release of a workload serves.
  bool holds_releases(std::string_view workload) const;
  const ReleasedModule* release_to_start(std::string_view workload) const;
  const ReleasedModule* held_release(std::string_view workload, std::uint64_t instance) const;
  const ReleasedModule* held_anywhere(std::string_view workload) const;
  Result<void> may_end_hold(const evidence::WorkloadRehearsed& rehearsed) const;
  /// Call it after take_module.
  void take_workload_release(const std::string& workload);
  void take_rehearsed(const evidence::WorkloadRehearsed& rehearsed, LogPosition now);

  // workload_rules.cc: entries of the kinds "workload.…".
  Result<void> judge_workload(const evidence::Entry& entry) const;
  void take_workload(std::uint64_t index, const evidence::Entry& entry);

  // custody.cc, custody_snapshot.cc, rehearsal.cc
  bool is_successor(std::string_view party) const { return custody.successor && custody.successor->to == party; }
  Result<void> may_rehearse(const Note& note, UnixMillis at) const;
  Result<void> may_report_rehearsal(const evidence::Entry& entry, const evidence::EscrowRehearsed& rehearsed) const;
  Result<void> may_hand_over(const evidence::Successor& successor) const;

  // ends.cc: the last days of the agreement and its flows.
  /// May anything leave for a party at all? Refused "agreement.ended".
  Result<void> in_term(UnixMillis at) const;
  /// May it by `flow`? Refused "flow.ended", "agreement.ended".
  Result<void> in_term(const agreement::Flow& flow, UnixMillis at) const;

  // lookups.cc: people who are found by values of theirs.
  /// Does `flow` find people by just these fields, and have its misses room for another?
  Result<void> may_look_up(const agreement::Flow& flow, const std::vector<std::string>& lookup, UnixMillis at) const;
  Result<void> within_misses(const agreement::Flow& flow, UnixMillis at) const;
  void take_miss(std::string_view flow_name, UnixMillis at);

  // runs.cc: flows that run a module.
  /// The module of that name in force; null without one.
  const ReleasedModule* released_module(std::string_view module) const;
  /// Is it run exactly as `flow` says: the module of its name that is in force, or none where it runs none?
  Result<void> may_run(const agreement::Flow& flow, const evidence::ModuleRun* run) const;
  /// The same of a flow that runs a module.
  Result<void> runs_in_force(const agreement::Flow& flow, const evidence::ModuleRun& run) const;
  void take_failed_run(const evidence::Entry& entry, const evidence::RunFailed& failed);

  // aggregates.cc: sums over all subjects.
  /// What was released by `flow` in the window of `at`; null if nothing was.
  const Aggregated* aggregated(std::string_view flow, UnixMillis at) const;
  Result<void> may_aggregate(const agreement::Flow& flow, const evidence::AggregateReleased& released,
                             UnixMillis at) const;
  void take_aggregate(const evidence::Entry& entry, const evidence::AggregateReleased& released);

  /// Time has gone on to `at`: rolling limits let go, and what none counts any longer loses its number, when there has
  /// become as much of it as of the rest.
  void advance(UnixMillis at);
  void tidy(Seen& seen, bool counts_devices);
  std::optional<agreement::FlowIndex> find_flow(std::string_view name) const;
  /// One more release, of what tally_of answers.
  static void count(Tally* tally, std::uint64_t records, std::uint64_t bytes);
  /// Null when there are too many. `flow`: where it is declared.
  Tally* tally_of(const evidence::Entry& entry, std::string_view name, std::string_view to, std::string_view gives,
                  std::optional<agreement::FlowIndex> flow);
};

/// A module's statement and who signed it, as `documents` has it.
struct SignedStatement {
  sealed::Envelope envelope;
  sealed::ModuleStatement statement;
  Hash said;  ///< SHA-256 of the statement alone
};
Result<SignedStatement> read_statement(const DocumentReader& documents, const Hash& hash);

std::unexpected<Error> wrong_party(std::string_view party, std::string_view kind);
/// `devices`: of the release that found no room.
std::unexpected<Error> no_room(const agreement::Limit& limit, const Spending& spending, std::size_t devices,
                              UnixMillis at);

/// Names in a snapshot.
void put_texts(Bytes& out, const std::vector<std::string>& texts);
std::vector<std::string> take_texts(ByteReader& in);

/// An order that holds, in a snapshot.
void put_suspension(Bytes& out, const Ledger::Suspension& each);
Ledger::Suspension take_suspension(ByteReader& in);

/// The modules in a snapshot.
void put_modules(Bytes& out, const std::map<Hash, Ledger::SubmittedModule>& submitted,
                 const std::map<std::string, Ledger::ReleasedModule, std::less<>>& releases);
void take_modules(ByteReader& in, std::map<Hash, Ledger::SubmittedModule>& submitted,
                  std::map<std::string, Ledger::ReleasedModule, std::less<>>& releases);

/// A name from an entry, fit for a message: at most 64 bytes, nothing that a terminal would act on.
std::string shown(std::string_view name);

}  // namespace holdfast::ledger
