#pragma once

#include <set>
#include <string_view>
#include <unordered_map>

#include "audit/report/report.h"

namespace holdfast::report {

/// Counts entries into a report while they are verified.
class Counter final : public verify::Listener {
 public:
  /// Borrows both.
  Counter(const Options& options, Report& report);

  void on_entry(std::uint64_t index, const evidence::Entry& entry, const ledger::Ledger& before) override;
  void on_end(const ledger::Ledger& ledger) override;

 private:
  struct Heard {
    std::uint64_t index;
    const evidence::Entry& entry;
    bool within;
    const ledger::Ledger& before;
  };
  void note(Trace& trace, const Heard& heard);
  Trace traced(std::string figure) const;

  void enter(const agreement::PlanPtr& plan);
  void sample(const ledger::Ledger& ledger);
  Party party_of(std::string_view name) const;
  /// Null when the table is full and has it not.
  Flow* flow_of(const evidence::Entry& entry, const std::string& name, const std::string& to, const std::string& gives);

  /// What releases of one subject and of sums have in common; null when the row is not to be listed.
  template <class Release>
  Flow* count_release(const Heard& heard, const Release& released);
  void count(const Heard& heard, const evidence::Released& released);
  void count(const Heard& heard, const evidence::AggregateReleased& released);
  void count(const Heard& heard, const evidence::RunFailed& failed);
  void count(const Heard& heard, const evidence::ModuleLogRead& read);
  void count(const Heard& heard, const evidence::LookupMissed& missed);
  void count(const Heard& heard, const evidence::QueryAnswered& answered);
  void count(const Heard& heard, const evidence::HoldPlaced& placed);
  void count(const Heard& heard, const evidence::Refused& refused);
  void count(const Heard& heard, const evidence::Deposited& deposited);
  void count(const Heard& heard, const evidence::RecordCorrected& corrected);
  void count(const Heard& heard, const evidence::RecordRemoved& removed);
  void count(const Heard& heard, const evidence::SubjectsListed& listed);
  /// Into `rows`, under the figure `what:collection:party`.
  void count_deposit(const Heard& heard, std::vector<Deposit>& rows, std::string_view what,
                     const std::string& collection, std::uint64_t records);
  void count(const Heard& heard, const evidence::RetentionSwept& swept);
  void count(const Heard& heard, const evidence::AgreementAdopted& adopted);
  void count(const Heard& heard, const evidence::SubjectExported& exported);
  void count(const Heard& heard, const evidence::SubjectRestricted&);
  void count(const Heard& heard, const evidence::SubjectUnrestricted&);
  void count(const Heard& heard, const evidence::SubjectObjected&);
  void count(const Heard& heard, const evidence::SubjectConsented&);
  void count(const Heard& heard, const evidence::ChoiceWithdrawn&);
  void count(const Heard& heard, const evidence::SessionOpened& opened);
  void count(const Heard& heard, const evidence::OrderGiven& given);
  void count(const Heard& heard, const evidence::EmergencyEnded& ended);
  void count(const Heard& heard, const evidence::TicketAsked& asked);
  void count(const Heard& heard, const evidence::TicketEnded& ended);
  void count(const Heard& heard, const evidence::NoticesAcknowledged& acknowledged);
  void count(const Heard& heard, const evidence::NoticesReported& reported);
  void count(const Heard& heard, const evidence::ErasureAsked& asked);
  void count(const Heard& heard, const evidence::ErasureDone& done);
  void count(const Heard& heard, const evidence::ServerStarted& started);
  void count(const Heard& heard, const evidence::RootKeyRotated& rotated);
  void count(const Heard& heard, const evidence::BackupTaken& taken);
  void count(const Heard& heard, const evidence::CertificateUsed& used);
  void count(const Heard& heard, const evidence::ModuleSubmitted& submitted);
  void count(const Heard& heard, const evidence::ModuleShown& shown);
  void count(const Heard& heard, const evidence::ModuleReleased& released);
  void count(const Heard& heard, const evidence::ModuleWithdrawn& withdrawn);
  void count(const Heard& heard, const evidence::JobStarted& started);
  void count(const Heard& heard, const evidence::JobFinished& finished);
  void count(const Heard& heard, const evidence::JobFailed& failed);
  void count(const Heard& heard, const evidence::JobCancelled& cancelled);
  void count(const Heard& heard, const evidence::WorkloadStarted& started);
  void count(const Heard& heard, const evidence::WorkloadStopped& stopped);
  void count(const Heard& heard, const evidence::WorkloadConnected&);
  void count(const Heard& heard, const evidence::WorkloadReserved&);
  void count(const Heard& heard, const evidence::WorkloadTraffic&);
  void count(const Heard& heard, const evidence::WorkloadBlocked& blocked);
  void count(const Heard& heard, const evidence::WorkloadLogRead& read);
  void count(const Heard& heard, const evidence::WorkloadChecked& checked);
  void count(const Heard& heard, const evidence::WorkloadAccessed& accessed);
  void count(const Heard& heard, const evidence::WorkloadRehearsed& rehearsed);
  void count(const Heard& heard, const evidence::WorkloadCodeRead& read);
  void count(const Heard& heard, const evidence::WorkloadRights& rights);
  void count(const Heard& heard, const evidence::EscrowFetched&);
  void count(const Heard&, const evidence::EscrowStored&) {}  // The ledger has each copy's age.
  void count(const Heard& heard, const evidence::WorkloadSaved& saved);
  void count(const Heard& heard, const evidence::WorkloadRestored& restored);
  void count(const Heard& heard, const evidence::WorkloadTested& tested);
  void count(const Heard& heard, const evidence::EscrowRehearsed& rehearsed);
  void count(const Heard& heard, const evidence::RecoverySettled&);
  void count(const Heard& heard, const evidence::SubjectsRecreated& recreated);
  void count(const Heard& heard, const evidence::SignInMailed& mailed);
  void count(const Heard& heard, const evidence::HandoverStarted& started);
  void count(const Heard& heard, const evidence::HandoverStopped& stopped);
  void add_custody(const ledger::Ledger& ledger, UnixMillis at);
  void end_custody(const ledger::Ledger& ledger);
  void count_traffic(const Heard& heard);
  /// Removes the instance if it ended before the period.
  void end_instance(const Heard& heard, std::vector<WorkloadStart>::iterator instance);
  /// The row with the figure `figure:workload`, in which the entry is noted. Null if the entry is not to be listed.
  template <class Row>
  Row* workload_row(const Heard& heard, std::vector<Row>& rows, std::string_view figure, std::string_view workload);
  void add_assurances(const agreement::Plan& plan);
  void add_traffic();
  void upkeep(const Heard& heard, std::string text);
  /// The index of the row for `figure` and the entry's party as the agreement in force describes it. `make` adds a
  /// missing row, given its trace and party. Nothing if the table is full.
  template <class Rows, class Make>
  std::optional<std::size_t> party_row(const Heard& heard, const std::string& figure, Rows& rows, const Make& make);
  /// Counts what ledger::disclosed_by says of the entry, if anything.
  void count_disclosure(const Heard& heard, std::string_view channel, const std::string& figure,
                        std::optional<std::size_t> flow);
  void add_channels(const agreement::Plan& plan);
  /// A row of what was done to the module `hash`; null when it is not to be listed. `name` is null if the entry has
  /// none.
  ModuleChange* change(const Heard& heard, const Hash& hash, const std::string* name);
  void add_recipients();
  void add_ends();
  /// Takes over how emergencies stand now: the ledger forgets them some days after their review.
  void follow_emergencies(const ledger::Ledger& ledger);
  /// The same of the ticket that the newest entry was about.
  void follow_ticket(const ledger::Ledger& ledger);
  /// `known` is the ticket's row so far, or null.
  StaffTicket staff_ticket(const ledger::Ledger::Ticket& ticket, const Ticket* known) const;

  const Options& options_;
  Report& report_;
  std::set<std::string, std::less<>> wanted_;
  agreement::PlanPtr plan_;                                 // in force at the newest entry
  std::unordered_map<std::string, std::size_t> flow_rows_;  // by name, under plan_
  std::unordered_map<std::string, std::size_t> sweeps_, limits_, disclosures_, channels_, assurances_;
  std::unordered_map<std::string, std::vector<std::size_t>> party_rows_;  // by figure
  std::unordered_map<std::string, Party> parties_;                // as the last agreement that names them has them
  std::unordered_map<Pseudonym, std::size_t, FixedHasher> open_;  // erasures asked for in the period and not done
  std::unordered_map<std::string, std::uint64_t> backups_fetched_;  // in the period, by keyholder
  SubjectNumbers subjects_;
  verify::TrafficCounter traffic_;                                 // has the same rows as Workloads::endpoints
  bool emergencies_changed_ = false;                               ///< by the newest entry
  std::optional<std::uint64_t> ticket_changed_;                    ///< likewise
  UnixMillis newest_at_ = std::numeric_limits<UnixMillis>::min();  // so far none
};

}  // namespace holdfast::report
