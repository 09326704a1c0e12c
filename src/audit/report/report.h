#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "analysis/abroad.h"
#include "base/clock.h"
#include "audit/report/entries.h"
#include "audit/report/subjects.h"
#include "audit/verify/verify.h"
#include "audit/verify/workload_traffic.h"
#include "ledger/governance/staff_rights.h"

namespace holdfast::report {

/// [from, until).
struct Period {
  UnixMillis from = std::numeric_limits<UnixMillis>::min();
  UnixMillis until = std::numeric_limits<UnixMillis>::max();
  bool holds(UnixMillis at) const { return at >= from && at < until; }
};

/// A count for each day (UTC, days since 1970) on which there was something, in their order.
class Days {
 public:
  void add(UnixMillis at, std::uint64_t count);
  void raise(UnixMillis at, std::uint64_t value);  ///< keeps the highest
  const std::vector<std::pair<std::int32_t, std::uint64_t>>& list() const { return list_; }

 private:
  std::uint64_t& of(UnixMillis at);
  std::vector<std::pair<std::int32_t, std::uint64_t>> list_;
};

/// Where a figure comes from: what `holdfast report --entries` takes, and the entries.
struct Trace {
  std::string figure;  ///< "flow:support@1"
  Entries entries;
  bool wanted = false;    ///< its entries go to Options::on_wanted
  bool withheld = false;  ///< some entry lacks its private part, so subjects, records and bytes are not known
};

struct Item {
  std::string collection, field, category, form;
};

/// What the agreement of the time says of a party; of one that it does not know, the name alone.
struct Party {
  std::string name, role, key, operated_by;
  std::vector<std::string> countries;
  std::vector<std::string> owners;  ///< "CN 19.9 %"
  bool abroad = false;              ///< Plan::is_abroad
  std::string safeguard;            ///< declared, not proven; empty: none
  std::string legal_name{};         ///< empty if the agreement gives none, as is `contact`
  std::string contact{};

  /// Equal for descriptions of a party whose entries can share a row. Another legal name may be another company.
  auto standing() const { return std::tie(name, countries, abroad, safeguard, legal_name); }
};

/// What was released by one flow under one version of the agreement.
struct Flow {
  Trace trace;
  std::string name, to, gives;  ///< gives: canonical JSON
  std::uint32_t agreement = 0;
  Party party;              ///< `to`, under that version
  std::string use;          ///< empty when the agreement declares no such flow: a violation
  std::vector<Item> items;  ///< what was given; the category is empty when the agreement has no such field
  std::vector<std::string> limits;
  std::uint64_t releases = 0, records = 0, bytes = 0;
  bool sums = false;         ///< over all subjects: it has neither records nor subjects of its own
  std::uint64_t groups = 0;  ///< that such a flow told of, in all releases
  SubjectSet subjects;
  UnixMillis first = 0, last = 0;
  Days days;        ///< releases
  Trace contained;  ///< runs of its sealed module that were contained, and gave nothing
};

/// How evidence names whoever asked as a subject, whoever it was.
inline constexpr std::string_view kSubjectAsked = "subject";

/// What a party learned about single people beyond a flow's `gives`, under one version of the agreement.
struct Disclosure {
  struct Learned {
    std::string name;  ///< "profile.email", "subject ids"
    Item item;         ///< collection and field are empty unless it is a field or a record key
  };
  Trace trace;
  Party party;
  std::string channel;              ///< "exports", "link", "lookup" or "page"
  std::optional<std::size_t> flow;  ///< of Report::flows, which counts the same entries; for a lookup or a page
  std::uint32_t agreement = 0;
  std::vector<Learned> learned;  ///< in the clear, except for a reference that the flow does not give
  SubjectSet subjects;
  UnixMillis first = 0, last = 0;
};

/// A channel that leaves no entry for each person, so the log cannot say whom it concerned.
struct StandingChannel {
  std::string channel, does;
  std::optional<Party> party;             ///< nothing: anybody
  std::vector<std::uint32_t> agreements;  ///< the versions that have it
  std::set<std::string> carries{};        ///< what it can disclose in any of those versions, such as "profile.email"
};

Party describe_party(const agreement::Plan& plan, agreement::PartyIndex index);
/// In the plan's order.
std::vector<StandingChannel> standing_channels(const agreement::Plan& plan);

/// A start of the server from a backup.
struct Restore {
  std::uint64_t entry = 0;
  UnixMillis at = 0;
};

/// A category at one recipient, over all flows.
struct Reached {
  std::string category;
  std::vector<std::string> forms;  ///< as given, the most revealing first
  std::uint64_t subjects = 0;      ///< distinct
  std::uint64_t releases = 0;
  std::vector<std::size_t> flows;        ///< of Report::flows
  std::vector<std::size_t> disclosures;  ///< of Report::disclosures
  bool withheld = false;                 ///< `subjects` is not known
  std::vector<std::size_t> endpoints;    ///< of Workloads::endpoints; with any, `subjects` is only a lower bound
};

/// A party whose Party::standing changed in the period is one recipient for each.
struct Recipient {
  Party party;
  std::uint64_t subjects = 0;                          ///< by flows, exports and links
  std::uint64_t releases = 0, records = 0, bytes = 0;  ///< by flows
  bool withheld = false;                               ///< subjects, records and bytes are not known
  std::vector<std::size_t> flows;                      ///< of Report::flows
  std::vector<std::size_t> disclosures;                ///< of Report::disclosures
  std::vector<std::size_t> endpoints;  ///< of Workloads::endpoints; with any, `subjects` is only a lower bound
  std::vector<Reached> categories;
};

/// The sum of the recipients that count towards one country. A recipient with several countries (Party::countries)
/// counts in full towards each of them, so the countries add up to more than the total.
struct Country {
  std::string code;                                    ///< ISO 3166-1 alpha-2
  bool abroad = false;                                 ///< outside the home region at the end of the period
  std::vector<std::size_t> recipients;                 ///< of Report::recipients
  std::uint64_t subjects = 0;                          ///< distinct, by flows, exports and links
  std::uint64_t releases = 0, records = 0, bytes = 0;  ///< by flows
  bool withheld = false;                               ///< subjects, records and bytes are not known
  std::vector<std::size_t> flows;                      ///< of Report::flows
  std::vector<std::size_t> disclosures;                ///< of Report::disclosures
  std::vector<std::size_t> endpoints;  ///< of Workloads::endpoints; with any, `subjects` is only a lower bound
};

struct Refusal {
  Trace trace;
  Party party;
  std::string operation, flow, use, reason;
  std::vector<std::string> categories;  ///< of a flow that the agreement declares
  std::uint64_t requests = 0;
  UnixMillis first = 0, last = 0;
  Days days;  ///< requests
};

struct Adoption {
  std::uint64_t entry = 0;
  UnixMillis at = 0;
  std::string name, sha256, party;
  std::uint32_t version = 0;
  std::vector<std::string> signed_by;  ///< verifier keys
  bool in_force = false;               ///< false: recorded and not right
  bool within = false;                 ///< in the period; else it was in force when the period began
};

/// The last day of the agreement or of a flow, as the newest agreement in the period has it.
struct End {
  std::string what, name;  ///< "agreement" or "flow"
  std::string until;       ///< "2027-12-31"
  bool ended = false;      ///< by the end of the period, or of the evidence
};

/// A flow that parties opened for a while by declaring an emergency. How it stands is as of the evidence's end.
struct Emergency {
  std::uint64_t entry = 0;  ///< its order's
  std::string flow, purpose, sha256;
  UnixMillis since = 0, until = 0;
  std::vector<std::string> signed_by;  ///< parties
  std::uint64_t releases = 0;
  std::vector<std::string> reviewed_by;  ///< empty: nobody has yet
  std::string review;
};

/// What a ticket for administering a workload gave. A time is 0 if the log has no such event.
struct StaffTicket {
  bool has_rights = false;  ///< false: it only opens the staff ports
  Party party;
  std::string engineer;  ///< empty without the private parts
  std::chrono::minutes lasts{};
  UnixMillis approved = 0, granted = 0, rights_ended = 0, last_sign_in = 0;
  std::uint64_t sign_ins = 0;
};

/// What a party asked for by a flow that gives by request alone. How it stands is as of the evidence's end.
struct Ticket {
  std::uint64_t number = 0;  ///< its entry
  std::string flow, party, purpose;
  std::string state;  ///< "waiting", "open", "refused", "ended"
  UnixMillis asked = 0, until = 0;
  std::vector<std::string> signed_by;  ///< who approved or refused it; empty: nobody
  std::string reason;
  std::uint64_t subjects = 0, subjects_most = 0, releases = 0;
  std::uint64_t reads = 0;  ///< of a workload's output or code
  std::optional<StaffTicket> staff{};
  bool is_for_code = false;

  /// True if `flow` names a workload, whose output or administration the ticket is for.
  bool is_for_workload() const { return subjects_most == 0; }
};

/// A step in the approval of a sealed module or a workload.
struct ModuleChange {
  std::uint64_t entry = 0;
  UnixMillis at = 0;
  std::string kind;                    ///< of the entry
  std::string module, sha256, party;   ///< module: empty when nobody knows the hash
  std::uint32_t version = 0;           ///< of what is shown or withdrawn: 0 when it is not known
  std::string statement;               ///< hash of its envelope; of a submission and a release
  std::vector<std::string> signed_by;  ///< verifier keys, of a release
  bool right = false;                  ///< false: recorded, and had no effect
  bool is_workload = false;            ///< the agreement of the time has a workload named `module`

  bool is_workload_release() const { return is_workload && kind == "module.released"; }
};

/// An instance of a workload that started in the period, or had not ended when the period began.
struct WorkloadStart {
  struct End {
    std::uint64_t entry = 0;
    UnixMillis at = 0;
    std::string party;
    bool is_replaced = false;  ///< by a later start on its machine; false: stopped
  };
  std::uint64_t entry = 0;
  UnixMillis at = 0;
  std::string workload, machine, sha256;
  std::uint32_t version = 0;
  std::vector<std::string> images;  ///< "sha256:…"
  bool is_valid = false, within = false;
  std::optional<End> end;  ///< nothing: no end is logged before the end of the period
};

/// A destination, a published port or a reader of logs that was active in the period.
struct Endpoint {
  Trace trace;
  verify::EndpointTraffic traffic;
  std::optional<Party> party;                           ///< nothing for a port to subjects or to staff
  std::set<std::pair<std::string, std::string>> holds;  ///< the categories and forms that the workload could send
};

/// What a workload's gateway refused.
struct BlockedAttempts {
  Trace trace;
  std::string workload;
  UnixMillis first = 0, last = 0;
  std::uint64_t total = 0;
  std::map<std::string, std::uint64_t> targets;  ///< "dns telemetry.example"; the workload chose these texts
  std::uint64_t others = 0;                      ///< attempts whose targets did not fit into `targets`
};

/// Reads of the output of a workload's containers.
struct OutputReads {
  Trace trace;
  std::string workload;
  UnixMillis first = 0, last = 0;
  std::uint64_t bytes = 0;
  std::set<std::string> readers;  ///< parties
};

/// An analysis::Assurance of the period's agreements.
struct WorkloadAssurance {
  bool is_enforced = false;
  std::string text;
  std::set<std::uint32_t> agreements;  ///< the versions that give it
};

/// A workload.rights entry that no ticket explains: the mirror's check of all administrators, or a violation.
struct RightsCheck {
  std::uint64_t entry = 0;
  UnixMillis at = 0;
  std::string workload, result;
  bool is_valid = false;
};

/// Who could administer the workloads' apps. Their tickets are in Report::tickets.
struct Staff {
  std::vector<ledger::StaffRights::Period> periods;  ///< those that reach into the report's period
  std::vector<RightsCheck> checks;
  /// For the workloads of Exposure::administered whose administrators have lost that access, when they did.
  std::map<std::string, UnixMillis> uncounted_until;
};

/// Their releases are in Report::modules.
struct Workloads {
  std::vector<WorkloadStart> starts;
  std::vector<Endpoint> endpoints;  ///< in order of first use
  std::vector<BlockedAttempts> blocked;
  std::vector<OutputReads> output_reads;
  std::vector<WorkloadAssurance> assurances;
};

/// Something that the trustee did to its own system.
struct Upkeep {
  std::uint64_t entry = 0;
  UnixMillis at = 0;
  std::string kind, text;
  std::string trustee{};  ///< at that time
};

/// What a party did to a collection: deposited, corrected or removed records, or had their subjects listed.
struct Deposit {
  Trace trace;
  std::string collection;
  Party party;
  std::uint64_t records = 0;  ///< of a list: subjects
  UnixMillis first = 0, last = 0;
  std::string what = "deposited";

  /// A correction or a removal is always of one record, so its leaf is enough.
  bool is_withheld() const { return trace.withheld && (what == "deposited" || what == "held"); }
};

struct Sweep {
  Trace trace;
  std::string collection;
  std::uint64_t records = 0, subjects = 0;
};

struct Erasure {
  std::uint64_t asked_entry = 0;
  UnixMillis asked_at = 0;
  std::optional<std::uint64_t> done_entry;
  UnixMillis done_at = 0;
};

/// Copies of all that is held on subjects, asked for and passed on by a party that serves them.
struct PassedOn {
  Trace trace;
  Party party;
  std::uint64_t bytes = 0;
  SubjectSet subjects;
};

/// What subjects asked for. An erasure counts in the period in which it was asked for.
struct Rights {
  Trace exported, restricted, unrestricted, objected, consented, withdrawn, asked, done;
  std::uint64_t export_bytes = 0;
  std::vector<PassedOn> passed_on;  ///< of those exported, all that no subject asked for itself
  std::vector<Erasure> erasures;    ///< mean nothing if the evidence is partial
};

/// Who signed in to the web console.
struct SignIns {
  Trace parties, subjects;
};

/// How far a limit was spent, at the end of each hour; the highest of a day.
struct LimitUse {
  std::string name, text;
  std::uint64_t amount = 0;
  bool rolling = false;
  std::vector<std::string> flows;  ///< that it binds
  Days days;
  std::uint64_t highest = 0;
  UnixMillis highest_at = 0;
};

/// The evidence of a period, counted. The same log and period give the same report: it holds no time of its making.
struct Report {
  Period period;                                     ///< as asked for
  UnixMillis evidence_from = 0, evidence_until = 0;  ///< times of the log's first and last entry
  verify::Report evidence;
  std::string agreement, subjects_country;
  std::string home;  ///< Plan::home_name
  std::string trustee;
  /// ledger::custody_json at the end of the period, with the gaps of the whole log and each keyholder's "fetched".
  boost::json::object custody;
  /// findings::to_json of the period's events, and of the conditions at its end or at the log's, whichever is earlier.
  boost::json::array attention;
  std::uint64_t entries = 0;  ///< in the period
  std::optional<std::uint64_t> first_entry, last_entry;
  std::vector<Recipient> recipients;      ///< abroad first, then by name
  std::vector<Country> countries;         ///< abroad first, then by code
  std::vector<Flow> flows;                ///< in order of first use
  std::vector<Disclosure> disclosures;    ///< in order of first use
  std::vector<StandingChannel> channels;  ///< of the agreements in force in the period
  analysis::Exposure exposure;            ///< likewise
  std::vector<Restore> restores;          ///< in the whole log
  std::vector<Refusal> refusals;
  std::vector<Adoption> adoptions;
  std::vector<End> ends;
  std::vector<Emergency> emergencies;  ///< that stood in the period
  std::vector<Ticket> tickets;         ///< likewise, or waited
  std::vector<ModuleChange> modules;
  Workloads workloads;
  Staff staff;
  std::vector<Upkeep> upkeep;
  std::vector<Deposit> deposits;
  std::vector<Deposit> handled;  ///< what else depositors did
  std::vector<Sweep> sweeps;
  Rights rights;
  SignIns sign_ins;
  std::vector<LimitUse> limits;
  bool limits_withheld = false;  ///< an entry before the period's end lacks its private part; `limits` is then empty
  std::uint64_t not_listed = 0;  ///< entries left out because a table was full; more than 0 only in a log of nonsense

  /// True if an agreement or an entry of the period is about a workload.
  bool has_workloads() const;
  bool is_partly_checked() const { return evidence.partial && evidence.verdict == verify::Verdict::good; }
  /// Whether the evidence says anything of the period at all: it may end before, or begin after it. What is counted is
  /// nothing then, and means nothing.
  bool ends_before_period() const { return evidence.checkpoint.size > 0 && evidence_until < period.from; }
  bool begins_after_period() const { return evidence.checkpoint.size > 0 && evidence_from >= period.until; }
};

struct Options {
  verify::Options verify;  ///< without a state file: a report begins at the log's beginning
  Period period;
  std::vector<std::string> wanted;  ///< figures whose entries are handed over
  std::function<void(std::uint64_t index, const evidence::Entry&)> on_wanted;
};

/// Verifies the log and counts what it says, in one pass. A report over a log that is not one log
/// (Verdict::inconsistent) holds no figures. Errors: those of verify(); invalid ("report.period.empty").
Result<Report> make(Options options);

/// The whole report as one JSON object; docs/oversee/report.md lists the members.
std::string to_json(const Report& report);

}  // namespace holdfast::report
