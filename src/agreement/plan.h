#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "agreement/gap.h"
#include "agreement/syntax/findings.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/cosignature.h"
#include "base/note.h"

namespace holdfast::agreement {

/// What an agreement becomes when it is adopted: immutable, indices instead of names, shared by all threads.
/// An index is only meaningful together with the Plan it came from.
using PartyIndex = std::uint16_t;
using CollectionIndex = std::uint16_t;
using FieldIndex = std::uint16_t;
using FlowIndex = std::uint16_t;
using LimitIndex = std::uint16_t;
using WorkloadIndex = std::uint16_t;

enum class Role : std::uint8_t { operator_, trustee, overseer, recipient };
std::string_view to_string(Role);  ///< "operator", "trustee", …

enum class FieldType : std::uint8_t {
  text,
  integer,
  decimal,
  boolean,
  date,
  time,
  duration,
  bytes,
  text_list,
  json,
  float_,
  raw_text,
  subject,  ///< a reference to another person
  file,     ///< its bytes are uploaded and downloaded apart from the record
};
std::string_view to_string(FieldType);  ///< as written: "text", …, "list of text"
inline bool is_text(FieldType type) { return type == FieldType::text || type == FieldType::raw_text; }

/// What the erasure of a referenced person does to the record that references them.
enum class OnErasure : std::uint8_t { remove, blank, keep };

/// How a value leaves. What there is to know of each kind stands in one table (form.cc).
struct Form {
  enum class Kind : std::uint8_t { clear, month, year, first, range, age_band, place, token, redacted };
  Kind kind = Kind::redacted;
  std::int64_t argument = 0;  ///< first: characters; range and age_band: width; place: decimals kept

  /// As written in an agreement and in evidence: "first 3", "range of 1000", "age band of 10", "place to 1 decimal".
  std::string text() const;
  bool operator==(const Form&) const = default;
};

/// How much of a value something reveals, from nothing to all; prohibitions are measured on this scale.
enum class Level : std::uint8_t { nothing, aggregate, token, generalised, clear };

/// A share of a party, in parts per million: exact for every share that can be written.
using SharePpm = std::uint32_t;
inline constexpr SharePpm kShareWhole = 1'000'000;
/// From this share on an owner controls what it owns, where a prohibition says nothing else (28 CFR 202.211(a)).
inline constexpr SharePpm kShareControl = 500'000;

/// Who owns a share of a party: those of a country, or another party.
struct Owner {
  std::string country;              ///< ISO 3166-1 alpha-2; empty when it is a party
  std::optional<PartyIndex> party;  ///< set when `country` is empty
  SharePpm share = 0;
  std::uint32_t line = 0;
};

/// What a party can delegate to a member of its staff. Signing agreements and releases is deliberately not among them.
enum class Power : std::uint8_t { read, decide_tickets, review_emergencies, suspend };

struct Party {
  std::string name;
  Role role = Role::recipient;
  /// All that a flow to it counts as a flow to: where it is, from where it is looked at, who controls it (by
  /// `control.h` at kShareControl) or operates it. ISO 3166-1 alpha-2; sorted.
  std::vector<std::string> countries;
  std::optional<VerifierKey> key;  ///< required of operator, trustee, overseer
  std::optional<PartyIndex> operated_by;
  std::string country;                     ///< where it is
  std::vector<std::string> controlled_by;  ///< countries that direct it, as declared
  std::vector<std::string> viewed_from;    ///< countries from which its people look at what it gets
  std::vector<Owner> owners;               ///< at most a whole together; the rest is nobody's concern
  std::vector<PartyIndex> shares_with;     ///< to whom it may pass on everything that it gets
  std::uint32_t line = 0;                  ///< in the document, 1-based
  std::string safeguard{};                 ///< for transfers to it (GDPR 46): declared, not proven; empty: none
  std::string legal_name{};                ///< the registered name that people see; empty if the agreement gives none
  std::string contact{};                   ///< where people can reach it; empty if the agreement gives none
  std::vector<Power> delegable{};          ///< sorted; empty: it cannot delegate
  std::uint32_t delegable_line = 0;
};

/// How people are found by a field of theirs: its value as people type it (docs/reference/agreement.md).
struct FindBy {
  enum class As : std::uint8_t { email, name, phone, exact } as = As::name;
  bool unique = false;  ///< no two people may have the same
  std::uint32_t line = 0;
  std::string country{};  ///< of `phone`: where numbers without a country's code are from
  /// "email", "name, unique", "phone of US"
  std::string text() const;
};
std::string_view to_string(FindBy::As);  ///< "email", "name", "phone", "exact"

/// What becomes of values that were deposited when their field had another type, where the types alone do not say it.
struct Conversion {
  std::vector<std::string> dates;  ///< how texts wrote a date: "DD.MM.YYYY"
  /// A value as it was, and the one in its place, as texts; an empty one: it goes.
  std::vector<std::pair<std::string, std::string>> values;
  std::optional<std::string> rest;  ///< in the place of all that cannot be converted; nothing: there may be none
  /// "dates were written DD.MM.YYYY, what cannot be converted is removed"; equal for equal ones.
  std::string text() const;
};

/// What stored records have instead of the name of a field or collection: the first 32 bits of its SHA-256.
std::uint32_t tag_of(std::string_view name);

/// The name that people see, as pairs of a language and a text. An empty language stands for all languages.
using DisplayName = std::vector<std::pair<std::string, std::string>>;

struct Field {
  std::string name;
  FieldType type = FieldType::text;
  std::string category;                         ///< Fideslang dot-path
  std::uint32_t tag = 0;                        ///< tag_of(name), unique within the collection (checked)
  std::uint32_t line = 0;                       ///< in the document
  std::optional<FindBy> find_by{};              ///< of a collection with one record a subject
  std::shared_ptr<const Conversion> convert{};  ///< null: the types say it all
  OnErasure on_erasure = OnErasure::remove;     ///< of a reference
  bool sees_all = false;                        ///< of a reference: `sees: all` states that nothing is withheld
  bool is_set = false;                          ///< of a file: a ZIP archive, whose members a link serves
  DisplayName display_name{};
  bool is_reference() const { return type == FieldType::subject; }
  bool is_file() const { return type == FieldType::file; }
};

/// An index of one collection's records across all subjects.
struct Index {
  /// One part of the value that records are looked up by.
  struct Term {
    enum class Kind : std::uint8_t { field, key, subject } kind = Kind::field;
    FieldIndex field = 0;
    std::string name;
  };
  std::string name;
  std::vector<Term> by;            ///< empty: all records have the same value
  std::optional<FieldIndex> sort;  ///< nothing: records are sorted by their deposit time
  bool newest_first = true, oldest_first = false;
  bool unique = false;
  bool has_ranges = false;  ///< requests can bound the sort field
  enum class Search : std::uint8_t { words, prefixes } search = Search::words;
  std::vector<FieldIndex> searched;  ///< empty: this is no search index
  std::uint32_t line = 0;
};

/// The collection whose records a collection's records belong to.
struct Parent {
  CollectionIndex collection = 0;
  std::optional<FieldIndex> field;  ///< that has the parent's key; nothing: the child's own key is that key
  std::string collection_name, field_name;
  bool has_same_subject = false;
  std::uint32_t line = 0;
};

/// Parts of a collection's records that exports leave out (GDPR 15(4)).
struct Withholding {
  std::vector<std::string> names;  ///< of fields, of the key, or "subject" for the id of the record's subject
  std::vector<std::string> from;   ///< "subject" or references, for the people that they name; empty: everybody
  std::string reason;
  std::uint32_t line = 0;
};

/// Why and for how long a collection's records outlast an erasure (GDPR 17(3)).
struct LegalHold {
  std::string basis, reason;
  std::chrono::seconds duration{0};
  std::uint32_t line = 0;
};

struct Collection {
  std::string name;
  std::optional<std::string> key;  ///< set: many records a subject, append-only, told apart by this
  std::chrono::seconds keep{0};
  std::vector<Field> fields;
  std::vector<PartyIndex> depositors;  ///< who may deposit
  std::uint32_t tag = 0;               ///< as for fields, unique within the agreement
  std::uint32_t line = 0;              ///< in the document
  std::string key_category{};          ///< Fideslang dot-path; empty: the keys are uncategorised
  std::vector<Index> indexes{};
  std::vector<Withholding> withholdings{};
  std::optional<LegalHold> legal_hold{};
  std::optional<Parent> parent{};
  DisplayName display_name{};
  bool append_only() const { return key.has_value(); }
  bool has_references() const;
  bool has_files() const;
  bool has_depositor(PartyIndex party) const;
};

struct Given {
  FieldIndex field = 0;
  Form form;
  std::uint32_t line = 0;
};
struct GivenCollection {
  CollectionIndex collection = 0;
  std::vector<Given> fields;   ///< in the document's order
  std::optional<Given> key{};  ///< the form of the record's key, if the flow gives it like a field
};

/// What a sealed module reads, or what an aggregate is made of.
struct Reads {
  CollectionIndex collection = 0;
  std::vector<FieldIndex> fields;
  std::uint32_t line = 0;
};

/// A bound on what may leave. Of a flow: a calendar window (UTC) that starts anew. Of a prohibition (`bulk`):
/// distinct subjects over a rolling window, whatever the flow.
struct Limit {
  enum class Counts : std::uint8_t { subjects, records, devices, misses };
  std::string name;  ///< "flow:support" or "bulk:1", unique; in evidence and in errors
  /// subjects: distinct ones within the window. devices: of a rule pack's threshold, what Flow::devices says; of a flow
  /// that has none, and is counted because its data can be linked to one that has, each subject is one.
  /// misses: lookups of a flow by which nothing left (Flow::misses).
  Counts counts = Counts::subjects;
  std::uint64_t amount = 0;
  enum class Window : std::uint8_t { hour, day, week, month, year } window = Window::day;
  std::uint32_t windows = 1;  ///< `12 months`: month and 12; more than one only when rolling
  bool rolling = false;
  /// The document's spelling: "200 subjects per day".
  std::string text;
  /// Of a rule pack's threshold: the rule and whom it protects the data from; else empty.
  struct OfRule {
    std::string key;                      ///< "us-28cfr202/genomic": the same in every version of the pack
    std::string rule;                     ///< "rule 'genomic' of us-28cfr202@1 (28 CFR 202.205(a)(1))"
    std::string scope;                    ///< "China", or "'bytedance'"
    std::vector<std::string> recipients;  ///< the parties that are counted together, sorted
  };
  std::optional<OfRule> of_rule;
};

/// What an aggregate adds up for each group: its records, or the values of a field, each brought within bounds. Values
/// and bounds are whole numbers of 10^-scale of what the field has: of thousandths, for durations and decimals.
struct Measure {
  std::string name;
  std::optional<FieldIndex> field;  ///< nothing: records are counted
  std::int64_t low = 0, high = 1;
  int scale = 0;
  std::string text;  ///< "sum of watched within 0s..600s"
};

/// Sums over all subjects, with noise: differentially private, a subject with all its records being what may be there
/// or not (Dwork, Roth, "The Algorithmic Foundations of Differential Privacy", 2014).
struct Aggregate {
  std::vector<FieldIndex> by;  ///< groups are of the same values of these; none: one total
  std::vector<Measure> measures;
  std::uint64_t epsilon_micro = 0;  ///< millionths, for the window; each part of it gets the same share
  double delta = 0;
  std::string epsilon, delta_text;  ///< as the document spells them
  Limit::Window per = Limit::Window::week;
  std::uint32_t contributions = 1;  ///< so many records of a subject count at most

  /// Among how many the budget is shared: the measures, and where there are groups, which of them are told of.
  std::uint64_t parts() const { return measures.size() + (by.empty() ? 0 : 1); }
  /// "epsilon 1 and delta 1e-9 per week, of at most 20 records of a subject"
  std::string privacy() const;
  /// What is added up, for people: "views, by video: views (count), watch-time (sum of watched within 0s..600s)".
  std::string sums;
  /// All of it, for people, and to tell whether it changed.
  std::string text() const { return sums + "; " + privacy(); }
};

/// Where a law counts devices: what the records that a flow gives of a collection tell them apart by.
struct CountedDevices {
  CollectionIndex collection = 0;
  std::vector<FieldIndex> fields;  ///< none: each record counts as a device of its own
};

/// A field that a flow's recipient may find people by.
struct Finds {
  CollectionIndex collection = 0;
  FieldIndex field = 0;
  std::uint32_t line = 0;
};

/// An index that a flow's recipient may query or count.
struct IndexGrant {
  CollectionIndex collection = 0;
  std::uint16_t index = 0;
  std::string name;  ///< "comments.by-video"
  std::uint32_t line = 0;
};

/// What makes a flow lawful, of GDPR 6(1), where the agreement says it. It decides what a person's choice does to it.
enum class Basis : std::uint8_t {
  unsaid,
  consent,
  contract,
  legal_obligation,
  vital_interests,
  public_interest,
  legitimate_interests,
};

/// The last day on which something may leave: the whole of it, in UTC.
struct Until {
  std::int32_t day = 0;      ///< since 1970-01-01
  UnixMillis ends() const;   ///< the first moment after it
  std::string text() const;  ///< "2027-12-31"
  auto operator<=>(const Until&) const = default;
};

/// What a ticket of a flow that gives by request may be for, and who approves it.
struct Request {
  PartyIndex approver = 0;
  std::chrono::seconds at_most{0};
  std::uint32_t subjects = 0;
  auto operator<=>(const Request&) const = default;
};

/// No link to a file or to an upload lasts longer.
inline constexpr std::chrono::minutes kLinkLifetimeMax = std::chrono::hours(24);

struct Flow {
  enum class Kind : std::uint8_t { gives, run, aggregate };
  /// What opens it: nothing has to, or parties by declaring an emergency (Plan::change_emergency), or a party by
  /// approving a request.
  enum class By : std::uint8_t { itself, emergency, request };
  std::string name;
  Kind kind = Kind::gives;
  PartyIndex to = 0;  ///< who receives; for `subject via P`: P, who passes it on; of `makes`: the trustee
  bool to_subject = false;
  std::string use;
  std::vector<GivenCollection> gives;  ///< kind gives
  std::string module;                  ///< kind run: the sealed module's name
  std::vector<Reads> reads;            ///< kinds run and aggregate
  /// kind run: a job over all subjects makes this product, which stays in custody. Nothing of such a flow leaves but
  /// through flows that run `with` it.
  std::optional<std::string> makes;
  std::optional<std::string> with;  ///< kind run: the product that the module gets beside its input
  std::optional<FlowIndex> maker;   ///< of `with`: the flow that makes it
  std::vector<LimitIndex> limits;
  std::vector<Finds> finds;  ///< kind gives; none: it is asked by a subject's id alone
  /// Of one that finds: its recipient deposits what people are found by, so it knows them by their ids and is told
  /// them.
  bool tells_id = false;
  std::optional<LimitIndex> misses;           ///< of one that finds; not among `limits`, since no release spends it
  std::optional<Aggregate> aggregate;         ///< kind aggregate; the collection is that of `reads`
  std::vector<CountedDevices> devices;        ///< kind gives, by collection; none: nothing is so counted
  std::optional<std::size_t> size_max_bytes;  ///< payload of one release
  /// Canonical JSON of what is given: {"profile":{"email":"token"}}, or read by a module: {"views":{"video":"read"}},
  /// or added up: {"views":{"video":"aggregate"}}; goes into every release's entry.
  std::string gives_json;
  std::uint32_t line = 0;
  Basis basis = Basis::unsaid;
  bool witnessed = false;  ///< nothing leaves before the quorum of witnesses has seen its entry
  By by = By::itself;
  std::optional<Request> request;  ///< of one that is by request, and of no other
  std::optional<Until> until;      ///< its own end; Plan::until_of has the one that counts
  /// Set: the recipient gets a notice when somebody is erased whom it received, and has so long to acknowledge it.
  std::optional<std::chrono::seconds> erase_within;
  std::vector<IndexGrant> queries{}, counts{};
  /// It reads records under a legal hold: also while a person is restricted (GDPR 18(2)), and after their erasure.
  bool legal_hold = false;
  /// Set: the recipient can get links to the files that the flow gives, which last this long at most.
  std::optional<std::chrono::minutes> links{};
  std::chrono::minutes link_cache{0};  ///< how long a browser may reuse what it loaded from a link

  /// Does it take only those who consented to its use?
  bool needs_consent() const { return basis == Basis::consent; }
  /// Does it leave out those who objected to its use?
  bool yields_to_objection() const;
  /// Do people see by it what is held of them, as it is, and nobody else?
  bool shows_own_data() const { return to_subject && kind == Kind::gives; }
  /// Does a sealed module see what it reads?
  bool runs_module() const;
  bool runs(std::string_view wanted) const { return runs_module() && module == wanted; }
};

/// A field that the output of a flow may tell of: the flow reads it, or the product that it runs with was made of it.
struct Carried {
  FlowIndex reader = 0;  ///< the flow that reads it: the flow itself, or one of a job
  CollectionIndex collection = 0;
  FieldIndex field = 0;
  std::uint32_t line = 0;  ///< in the document, where it is read
};

/// A number of bytes per calendar window (UTC).
struct ByteLimit {
  std::uint64_t bytes = 0;
  Limit::Window window = Limit::Window::day;
  std::string text;  ///< as written: "10MiB per day", "100MiB per address and hour"
};

/// A server that a workload may connect to.
struct Destination {
  enum class Protocol : std::uint8_t { tls, tcp, smtp };
  std::string name;
  std::string host;  ///< a DNS name in lower case, or an IP address
  std::uint16_t port = 0;
  Protocol protocol = Protocol::tls;
  PartyIndex party = 0;
  std::string use;
  ByteLimit limit;  ///< of what the workload sends, on all machines together
  std::uint32_t line = 0;
  /// "mail.example:587".
  std::string address() const;
};
std::string_view to_string(Destination::Protocol);  ///< "tls", "tcp", "smtp"

/// Another site that the pages of an HTTPS port may contact. The browser sends to it, so no byte limit applies.
struct BrowserOrigin {
  std::string origin;  ///< as a browser writes it: "https://cdn.example", "https://maps.example:8443"
  PartyIndex party = 0;
  std::string use;
  std::uint32_t line = 0;
};

/// The trustee ends a port's TLS, and tells browsers which sites its pages may contact.
struct HttpsTerms {
  std::vector<std::string> hosts;  ///< DNS names in lower case
  std::vector<BrowserOrigin> origins;
  bool is_report_only = false;  ///< Browsers show violations in their console, and block nothing.
  bool is_isolated = false;     ///< Browsers keep the port's responses and cookies from unlisted sites.
  std::vector<std::string> app_redirects;  ///< sorted; each is a scheme such as "app.shop://", or "loopback"
  std::vector<std::string> staff_paths;    ///< sorted, in lower case, without a last slash; the port refuses them
  bool has_external_links = false;         ///< Its pages may navigate to any site.
  std::uint32_t line = 0;
};

/// A port of a workload that accepts connections from outside.
struct PublishedPort {
  std::string name;
  std::uint16_t port = 0;
  std::optional<PartyIndex> party;  ///< nothing: it is published to subjects, or to staff
  std::string use;                  ///< empty for subjects
  std::vector<std::string> from;    ///< address ranges; empty: any address
  ByteLimit limit;                  ///< of what the workload sends to one address, on one machine
  bool proxy_protocol = false;      ///< The workload is told each client's address.
  std::optional<HttpsTerms> https;
  std::uint32_t line = 0;
  bool is_staff = false;  ///< It admits only the workload's staff, by a ticket's link.
  bool is_for_subjects() const { return !party && !is_staff; }
};

/// Who may read a workload's output, or its code, under a ticket.
struct LogAccess {
  std::vector<PartyIndex> readers;
  std::string use;
  Request request;  ///< Its `subjects` is 0, because the output can be about anybody.
  std::uint32_t line = 0;
};

/// The mirror has this long to confirm that rights have ended, unless the agreement gives it longer.
inline constexpr std::chrono::seconds kRightsEndWithin{60};

/// Who may administer a workload's app under a ticket. `readers` are the parties of the staff.
struct StaffAccess : LogAccess {
  bool has_rights = false;          ///< `rights: mirror`; otherwise a ticket opens only the staff ports
  std::vector<std::string> except;  ///< sorted ids of service accounts, which keep their rights without a ticket
  std::chrono::seconds confirm_within = kRightsEndWithin;
};

/// The trustee keeps snapshots of a workload's data in its store, so backups, keyholders and a successor have them.
struct SnapshotTerms {
  std::chrono::seconds every = std::chrono::days(1);
  std::chrono::seconds keep{};  ///< A snapshot contains the people who were erased after it, for this long at most.
  std::uint32_t line = 0;
  std::chrono::seconds test_every{};  ///< 0: snapshots are tested only on request
  bool keeps_last = false;            ///< The last good one outlasts `keep` until a newer one replaces it.
};

struct Datum;

/// Containers with the operator's code that run confined on the trustee's machines.
struct Workload {
  std::string name;
  PartyIndex party = 0;              ///< whose flows and deposits it uses; only its gateway can call as this party
  std::vector<FieldIndex> collects;  ///< indices into Plan::collected: what it receives from users directly
  std::vector<Destination> destinations;
  std::vector<PublishedPort> ports;
  bool is_kubernetes = false;  ///< It is a dedicated cluster, and not containers under runc.
  bool answers_all_names = false;  ///< `dns: answer-all`: a name that is not agreed gets a made-up address.
  bool has_release_status = false;  ///< The operator learns whether each release succeeds. A cluster always has it.
  std::optional<LogAccess> logs;
  std::optional<LogAccess> code;  ///< It has no `use`, because code is not personal data.
  std::optional<StaffAccess> staff;
  std::optional<SnapshotTerms> snapshots;
  bool declines_snapshots = false;  ///< `snapshots: none`
  std::shared_ptr<const std::vector<Datum>> holds;  ///< everything that can reach it (channels.h)
  std::uint32_t line = 0;

  const Destination* find_destination(std::string_view wanted) const;
  const PublishedPort* find_port(std::string_view wanted) const;
  bool has_staff_port() const;
  /// True if a new release waits for a good snapshot and, unless that is waived, for its rehearsal.
  bool holds_releases() const { return snapshots && !is_kubernetes; }
};

/// What a ticket opens. `data` is a flow, or a workload's output.
enum class TicketFor : std::uint8_t { data, staff, code };

/// A category of data that a workload receives from users directly.
struct Collected {
  WorkloadIndex workload = 0;
  std::string category;
};

/// Who must sign a change: every one of `all`, and at least `any` of the signing parties.
struct Quorum {
  std::vector<PartyIndex> all;
  std::uint32_t any = 0;
};

/// What must not happen, whatever flows are declared.
struct Prohibition {
  enum class Kind : std::uint8_t { never, bulk };
  Kind kind = Kind::never;
  std::string category;
  std::vector<std::string> countries;   ///< whom it is about: countries (taken together), sorted; or
  std::optional<PartyIndex> party;      ///< one party
  SharePpm control_at = kShareControl;  ///< from what share on owners of `countries` make a party count as theirs
  Level allowed = Level::nothing;       ///< never: the most that may still leave
  std::optional<Limit> limit;           ///< bulk
  std::uint32_t line = 0, column = 0;   ///< in the document; the column in bytes
};

/// A rule pack that the agreement adopts: a document of its own, which lies beside the agreement's in the log.
struct AdoptedPack {
  std::string name;
  std::uint32_t version = 0;
  Hash hash;  ///< SHA-256 of the pack's exact bytes
  std::string title;
  std::vector<PartyIndex> named;  ///< whom the agreement names as covered, where the pack leaves it to that; sorted
  std::uint32_t line = 0;         ///< in the document
  std::string reference() const { return name + "@" + std::to_string(version); }
};

/// How one rule of an adopted pack stands under an agreement.
struct RuleStanding {
  enum class Stands : std::uint8_t {
    always,   ///< nothing that the flows do touches it
    limited,  ///< it holds because of limits
    broken,
  };
  std::string pack, rule, cite, says;  ///< "us-28cfr202@1", "genomic", the paragraph, a sentence
  bool from_memory = false;            ///< the pack says so: nobody held it against the law's text
  Stands stands = Stands::always;
  std::vector<LimitIndex> limits;  ///< of the plan, if there is one
};
std::string_view to_string(RuleStanding::Stands);  ///< "always", "limited", "broken"

/// One way in which somebody learns something about a person. agreement/checks/channels.h says what each carries.
struct Channel {
  enum class Kind : std::uint8_t {
    fields,           ///< a flow gives fields in their agreed forms
    lookup,           ///< a flow finds people by a value, which confirms whose it is
    module_output,    ///< a sealed module's output may carry what it read
    aggregate,        ///< a flow gives noisy sums
    module_log,       ///< an overseer reads what a module wrote to its log
    record_keys,      ///< pages of records name their keys to a recipient that deposits into the collection
    deposit_times,    ///< the same pages give exact deposit times
    subject_ids,      ///< a lookup returns the id of the person whom it finds
    flow_errors,      ///< a flow's errors show whether an id is known, restricted or excluded by a choice
    listing,          ///< a depositor lists the subjects of a collection
    change_feed,      ///< a depositor follows the changes of a collection
    deposit_results,  ///< a write's result confirms a guess at an id, a record key or a stored value
    exports,          ///< a party in `served-by` passes on subjects' exports
    link,             ///< a party in `served-by` gets a link that signs in to a subject's My data
    choices,          ///< a party in `served-by` reads, gives or withdraws choices, and lifts restrictions
    request_results,  ///< restricting, objecting or erasing shows such a party whether an id is known
    notices,          ///< a recipient is told that a person whom it received was erased
    custody,          ///< the trustee holds the vault and its keys
    receipts,         ///< a party reads the private parts of its own entries
    audit,            ///< an auditor reads the private parts of all entries
    log,              ///< anybody reads the log's leaves
    destination,      ///< a workload can send everything that it holds to the party behind a destination
    published_port,   ///< likewise to the party to which a port is published
    workload_host,    ///< the trustee runs a workload on its machines, and reads its output
    workload_audit,   ///< an auditor reads a workload's byte counts and blocked attempts, which can spell data
    query,            ///< a flow finds records by an index, which confirms the indexed values and shows their order
    count,            ///< a flow gives the exact number of records that have a value
    record_ids,       ///< a query's results name their subjects, or a flow gives a reference in the clear
    shared_exports,   ///< a party in `served-by` passes on exports that include records shared with other people
    file_link,        ///< anybody who holds a link that a flow made can download that file
    references,       ///< a flow's entries and counts show whom records reference, although it does not give the field
    mirror,           ///< the app's own database holds the data too, and its mirror compares the two
    workload_logs,    ///< a party reads a workload's output under a ticket
    workload_status,  ///< the operator learns a fixed word about each release, which the workload influences
    escrow,           ///< a keyholder has an encrypted backup, which enough keyholders can open together
    missing_parent,   ///< the result of a child's write shows whether a record of `collection` exists
    parent_status,    ///< a flow's child records show that their parents in `collection` still exist
    sign_in_mail,     ///< the mail relay learns a person's address, and that a sign-in code was requested for it
    mailed_code,      ///< a party that writes the address or carries the mail can sign in to the person's My data
    browser_origin,   ///< a port's pages can send everything that the workload holds to the party behind an origin
    workload_staff,   ///< a party's staff administer a workload's app under a ticket
    administrators,   ///< the operator administers a workload's app without tickets, under a waiver of `staff`
  };
  Kind kind = Kind::fields;
  std::optional<PartyIndex> to;  ///< nothing: anybody
  std::optional<FlowIndex> flow{};
  std::optional<CollectionIndex> collection{};
  std::uint32_t line = 0;  ///< that opens it in the document; 0: none does
  std::optional<WorkloadIndex> workload{};
  /// Index into the workload's destinations or ports, or the flow's queries or counts. Of missing_parent: the children.
  std::uint16_t endpoint = 0;
  std::uint16_t origin = 0;  ///< of browser_origin: index into the origins of the port `endpoint`
};

/// The revision of the checks and of the ledger's rules that this program applies. The log records it, and each entry
/// is judged under the revision of its time (docs/reference/evidence.md). Raise it once in each release that adds to
/// entries, statements, orders or terms, so that a verifier can tell a newer log from a wrong one.
inline constexpr std::uint32_t kRulesRevision = 4;

/// A finding of a check that was corrected after agreements had been adopted without it.
struct Objection {
  std::uint32_t revision = kRulesRevision;  ///< from which on it prevents an adoption
  Finding finding;
};

/// A protection that the parties do without, in words that they sign (checks/decisions.h).
struct Waiver {
  enum class Of : std::uint8_t { auditors, staff, isolated, erase_within, newest_rules, rehearsal };
  Of of = Of::auditors;
  std::string target;  ///< the name of the workload, flow or rule pack; empty for `auditors`
  std::string reason;
  std::uint32_t line = 0;
};

/// How long the id of an erased person is refused, unless the agreement has `remember-erased`.
inline constexpr std::chrono::seconds kRememberErased = std::chrono::days(365);

/// Where the thing of a name stands: found in the same time among four and among a thousand.
class NameIndex {
 public:
  template <class Items>
  static NameIndex of(const Items& items) {
    NameIndex out;
    for (std::size_t i = 0; i < items.size(); ++i) out.places_.emplace(items[i].name, static_cast<std::uint16_t>(i));
    return out;
  }
  std::optional<std::uint16_t> find(std::string_view name) const {
    const auto found = places_.find(name);
    return found == places_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  struct Hasher : std::hash<std::string_view> {
    using is_transparent = void;
  };
  std::unordered_map<std::string, std::uint16_t, Hasher, std::equal_to<>> places_;
};

/// The party whose database the vault follows. It is in `served-by`, and is owed a notice of every requested erasure.
struct MirroredBy {
  PartyIndex party = 0;
  std::chrono::seconds erase_within{0};
  std::uint32_t line = 0;
};

/// The parties that hold encrypted backups and one share each of their key.
struct Escrow {
  std::vector<PartyIndex> keyholders;  ///< sorted; each has a key
  std::uint32_t threshold = 2;
  std::chrono::seconds max_age = std::chrono::days(2);  ///< An older copy is overdue.
  std::uint32_t line = 0;
};

/// People sign in to My data with a code that is mailed to an address in their record.
struct MailSignIn {
  CollectionIndex collection = 0;
  FieldIndex address = 0;   ///< has a unique `find-by`
  FieldIndex verified = 0;  ///< the app's mark that the address is verified
  PartyIndex relay = 0;     ///< runs the mail server
  std::string host;
  std::uint16_t port = 0;
  std::uint32_t line = 0;
};

struct Plan {
  std::string agreement;  ///< name
  std::uint32_t version = 0;
  Hash hash;  ///< SHA-256 of the document's exact bytes
  std::string subjects_country;
  std::string home_name;             ///< "DE", "EU", "EEA" or "DE, NL"
  std::vector<std::string> home;     ///< the countries that are not abroad, with the subjects' own; sorted
  std::string id_category;           ///< of subject ids; empty: they are uncategorised
  std::vector<PartyIndex> auditors;  ///< who reads the log's private parts; none: the log has none
  std::uint32_t auditors_line = 0;
  std::vector<Channel> channels;      ///< every way in which anybody learns something about a person
  std::vector<Objection> objections;  ///< only in a plan from `check_adopted`
  std::vector<Waiver> waivers;        ///< one for each thing that lacks its protection
  std::vector<Finding> idle_waivers;  ///< entries of `waivers` that cover nothing
  std::vector<Finding> blanks;        ///< a draft's empty countries, for which that of the subjects stands in
  std::chrono::seconds remember_erased = kRememberErased;
  std::vector<PartyIndex> served_by;  ///< who may pass on a subject's requests (export, erase, restrict)
  std::optional<VerifierKey> log;     ///< the evidence log's key, if the document pins one
  std::optional<MirroredBy> mirrored_by;
  std::optional<MailSignIn> mail_sign_in;
  std::optional<Escrow> escrow;
  std::optional<Gap> gap;
  std::optional<Quorum> change_trustee;  ///< none: the trustee is replaced like anything else
  /// A digest of each section that a succession must keep, by its name (signing/succession.h).
  std::vector<std::pair<std::string, Hash>> section_digests;
  std::vector<Party> parties;
  std::vector<Collection> collections;
  std::vector<Flow> flows;
  std::vector<Limit> limits;
  std::vector<Workload> workloads;
  std::vector<Collected> collected;
  std::vector<Prohibition> prohibitions;       ///< held already: what the flows do is within them
  std::vector<std::uint32_t> served_by_lines;  ///< in the document, as served_by
  std::vector<AdoptedPack> packs;
  std::vector<RuleStanding> rules;  ///< of all packs, in order; none is broken
  Quorum change_agreement;
  std::optional<Quorum> change_module;     ///< none: no sealed module can be released
  std::vector<PartyIndex> module_seen_by;  ///< who must have been shown a module before it is released
  std::optional<Quorum> change_workload;   ///< none: the rules for modules apply
  std::vector<PartyIndex> workload_seen_by;
  std::optional<Quorum> change_emergency;  ///< none: nobody may declare one
  std::chrono::seconds emergency_at_most{0};
  std::optional<Quorum> change_lost_key;  ///< none: a key is replaced like anything else
  std::optional<Quorum> change_suspend;   ///< none: nobody may
  std::vector<std::string> uses;          ///< that it adds to Fideslang's; sorted
  WitnessPolicy witnesses;                ///< who must have cosigned the log; empty: nobody
  std::optional<Until> until;             ///< after it nothing leaves for a party; people still see their own data

  NameIndex party_names, collection_names, flow_names;

  std::optional<PartyIndex> find_party(std::string_view name) const;
  std::optional<CollectionIndex> find_collection(std::string_view name) const;
  std::optional<FlowIndex> find_flow(std::string_view name) const;
  const Workload* find_workload(std::string_view name) const;
  /// The workload that runs as `party`; null if there is none.
  const Workload* workload_of(PartyIndex party) const;
  /// Who signs, and who must have seen, a release of the module or workload with this name.
  const std::optional<Quorum>& release_quorum(std::string_view name) const;
  const std::vector<PartyIndex>& release_seen_by(std::string_view name) const;
  /// The workload whose administrators' rights the mirror grants; null if there is none.
  const Workload* workload_with_rights() const;
  /// The terms for tickets of the flow with this name, or for the output or the staff of such a workload; null if it
  /// has none.
  const Request* ticket_terms(std::string_view name, TicketFor what) const;
  /// When `flow` ends: by itself, or with the agreement if that is sooner. What shows people their own data does not
  /// end with the agreement.
  std::optional<Until> until_of(const Flow& flow) const;
  /// The flow that makes `product`.
  std::optional<FlowIndex> find_maker(std::string_view product) const;
  /// All that `flow` reads, and all that the product carries that it runs with; each field once, by its nearest reader.
  /// Of a flow that makes a product: what the product carries. Nothing of a flow that gives.
  std::vector<Carried> carried(FlowIndex flow) const;
  /// Is it a use of Fideslang's or of this agreement's own?
  bool knows_use(std::string_view use) const;
  bool is_home(std::string_view country) const;
  /// True if any country that `party` counts as lies outside the home region.
  bool is_abroad(PartyIndex party) const;
  bool is_auditor(PartyIndex party) const;
  bool is_keyholder(std::string_view party) const;
  bool is_mirror(std::string_view party) const { return mirrored_by && parties[mirrored_by->party].name == party; }
  /// The one trustee.
  PartyIndex trustee() const;
  /// May it read what sealed modules write to their stderr: the trustee and overseers.
  bool reads_module_logs(PartyIndex party) const {
    return parties[party].role == Role::trustee || parties[party].role == Role::overseer;
  }
};
using PlanPtr = std::shared_ptr<const Plan>;

}  // namespace holdfast::agreement
