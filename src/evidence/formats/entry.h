#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"

namespace holdfast::evidence {

// What stands in the log. One struct a kind; docs/reference/evidence.md lists them for readers. In JSON: hashes and
// pseudonyms as base64url, times as RFC 3339, numbers as integers below 2^53. No entry holds a value from a record: a
// subject is a pseudonym, a payload a salted digest, a name is a party's, a flow's, a collection's.

struct AgreementAdopted {  // "agreement.adopted"
  Hash document;           ///< SHA-256 of the text; the signed note is the blob agreement/<hex>
  std::string name;
  std::uint32_t version = 0;
  std::vector<std::string> signed_by;       ///< verifier keys in full, whose signatures the note carries
  std::optional<std::uint32_t> rules = {};  ///< the revision of the rules from this entry on; nothing: 1
};
struct ServerStarted {  // "server.started"
  Hash binary;
  std::string software;                     ///< "holdfast 0.1.0"
  std::optional<std::uint32_t> rules = {};  ///< as of AgreementAdopted

  static constexpr std::string_view kRestored = ", restored from a backup";  ///< ends `software` at the first start
  bool is_restored() const { return software.ends_with(kRestored); }
};
struct Deposited {  // "deposited": records came into custody
  std::string collection;
  std::optional<Pseudonym> subject;  ///< a single deposit; absent for a batch
  std::uint64_t records = 0, subjects = 0;
  Hash digest;  ///< salted: SHA-256(salt || records as received)
};
/// The base of a run's random numbers: the seed is a MAC of it under a key of custody's, so that the trustee can run
/// the module again, and nobody else can take the chance out of an answer.
using RunSeed = Fixed<16, struct RunSeedTag>;
struct ModuleRun {                       // which code computed what leaves, and what it takes to run it again
  Hash module;                           ///< SHA-256 of the wasm file
  std::optional<std::uint64_t> product;  ///< the job.started whose product the module was handed
  RunSeed seed;
  UnixMillis started = 0;  ///< what its clock showed
};
struct Released {  // "released": the entry behind every byte that leaves
  std::string flow;
  std::string to;  ///< recipient party
  Pseudonym subject;
  std::string gives;  ///< canonical JSON, Flow::gives_json; an object in the entry
  std::uint64_t records = 1;
  Hash digest;  ///< SHA-256(16-byte salt || payload); the salt goes to the recipient only
  std::uint64_t size_bytes = 0;
  /// By a flow whose devices are counted (Flow::devices), and by no other: those that the records tell of, named by
  /// a key that dies with the subject's. Ascending, none twice.
  std::optional<std::vector<Pseudonym>> devices = {};
  std::optional<ModuleRun> run = {};  ///< of a flow that runs a module; `gives` then says what that read
  /// Only some records of this collection were given, of all that `gives` names. A recipient that deposits into it got
  /// their keys and times too.
  std::optional<std::string> collection = {};
  /// Set when the subject was found by values of theirs: by which fields, "profile.email"; never the values.
  std::optional<std::vector<std::string>> lookup = {};
  std::optional<std::uint64_t> ticket = {};  ///< of a flow that gives by request: the ticket.asked it was granted by
  std::optional<std::string> query = {};     ///< the index that led to the record: "comments.by-video"
  /// Set if the record is another subject's, and names this one in this field: "messages.sender". The other subject's
  /// entry has the same digest, and counts the records and bytes.
  std::optional<std::string> reference = {};
  /// Set if only the bytes of this file were given: "posts.video". The payload is then the file's SHA-256 in hex, and
  /// `size_bytes` is the file's size.
  std::optional<std::string> file = {};
  std::optional<std::uint64_t> link = {};  ///< set if a link to the file was given: how many seconds it lasts
  /// Set if the records came with links to the files in these fields. `link` is then set, and `size_bytes` includes them.
  std::optional<std::vector<std::string>> linked = {};
};
/// "query.answered": the recipient learned something from an index, and no record left.
struct QueryAnswered {
  std::string flow;
  std::string query;   ///< as of Released
  std::string result;  ///< "count", or "none" for a query without results
  Hash digest;         ///< SHA-256(16-byte salt || payload)
  std::optional<std::uint64_t> ticket = {};
  bool is_count() const { return result == "count"; }
};
/// "hold.placed": records outlast an erasure. The hold is a restricted subject from now on, and ends by an erasure.
struct HoldPlaced {
  std::string collection;
  Pseudonym subject;  ///< of the hold
  std::uint64_t records = 0;
  UnixMillis until = 0;
};
/// "lookup.missed": who asked by values of these fields was given nothing, and has learned that.
struct LookupMissed {
  std::string flow;
  std::vector<std::string> lookup;           ///< as of Released
  std::optional<std::uint64_t> ticket = {};  ///< likewise
};
/// What a window of a flow's privacy budget was spent on, as its agreement spells it.
struct PrivacySpent {
  std::string delta, epsilon;
};
struct AggregateReleased {  // "aggregate.released": sums over all subjects, with noise
  std::string flow;
  std::string to;            ///< recipient party
  std::string gives;         ///< canonical JSON, Flow::gives_json; an object in the entry
  std::uint64_t groups = 0;  ///< told of
  Hash digest;               ///< SHA-256(16-byte salt || payload)
  std::uint64_t size_bytes = 0;
  /// Of the first release within a window. The others within it are of the same bytes, and spend nothing.
  std::optional<PrivacySpent> spent = {};
};
struct Refused {            // "refused"
  std::string operation;    ///< "disclose", "deposit", "export" …
  std::string flow;         ///< as asked, if a known one; else empty
  std::string reason;       ///< the error's slug
  std::uint64_t count = 1;  ///< like refusals of one party and second are counted together
};
struct SubjectExported {  // "subject.exported"
  Pseudonym subject;
  Hash digest;
  std::uint64_t size_bytes = 0;
};
struct SubjectRestricted {  // "subject.restricted"
  Pseudonym subject;
};
struct SubjectUnrestricted {  // "subject.unrestricted"
  Pseudonym subject;
};
struct ErasureAsked {  // "erasure.asked"
  Pseudonym subject;
};
struct ErasureDone {  // "erasure.done"
  Pseudonym subject;
  /// "restore" or "hold", if no person asked for it. Only an agreement with a mirror has it.
  std::optional<std::string> cause{};
};
struct RetentionSwept {  // "retention.swept"
  std::string collection;
  std::uint64_t records = 0, subjects = 0;
};
struct RootKeyRotated {  // "root-key.rotated": key ids
  std::string from, to;
  std::uint64_t subjects = 0;
};
struct BackupTaken {  // "backup.taken": log size at the time
  std::uint64_t size = 0;
};

// A sealed module's life. `hash`: SHA-256 of the WebAssembly file; `statement`: of the DSSE envelope's bytes, which is
// the blob statement/<hex> beside the log.
struct ModuleSubmitted {      // "module.submitted": admitted, with a statement that the submitting party signed
  std::string module;         ///< as a flow's `run` names it
  std::uint32_t version = 0;  ///< as the statement numbers it
  Hash hash, statement;
  std::uint64_t size_bytes = 0;
};
struct ModuleShown {  // "module.shown": `party` was given statement and report
  Hash hash;
};
struct ModuleReleased {  // "module.released": from now on flows run it
  std::string module;
  std::uint32_t version = 0;
  Hash hash, statement;                ///< the statement that was submitted, with the signatures it needs
  std::vector<std::string> signed_by;  ///< verifier keys in full, in the order of the agreement's parties
};
struct ModuleWithdrawn {  // "module.withdrawn": it is not run any more; its statement releases nothing again
  std::string module;
  Hash hash;
};

struct RunFailed {  // "run.failed": a module's run was contained, and nothing of it left
  std::string flow;
  Pseudonym subject;
  std::string ending;  ///< the error's slug without "sealed.run.": "trapped", "time", "withheld" …
  /// That it had read: it spends limits as a release does, for how it ended tells something.
  std::uint64_t records = 1;
  ModuleRun run;
};
struct ModuleLogRead {  // "module.log-read": what a module wrote to its stderr was shown
  std::string module;   ///< its name
  Hash digest;          ///< salted
  std::uint64_t size_bytes = 0;
};

struct JobStarted {  // "job.started": a module begins to run over all subjects; the index names the job
  std::string flow;
  std::string gives;  ///< what it reads: canonical JSON, Flow::gives_json
  ModuleRun run;
};
struct JobFinished {                        // "job.finished": its product is in custody
  std::uint64_t started = 0;                ///< the job
  std::string product;                      ///< name
  Hash digest;                              ///< salted; the salt lies in custody with the product
  std::uint64_t subjects = 0, records = 0;  ///< that it read
  std::uint64_t size_bytes = 0;
};
struct JobFailed {  // "job.failed": the error's slug, or the ending
  std::uint64_t started = 0;
  std::string reason;
};
struct JobCancelled {  // "job.cancelled"
  std::uint64_t started = 0;
};

// What a depositor does to, or learns of, what is held in a collection.
struct RecordCorrected {  // "record.corrected": one of a subject's many records says something else now
  std::string collection;
  Pseudonym subject;
  Hash digest;  ///< salted: SHA-256(salt || the change as received)
};
struct RecordRemoved {  // "record.removed": one of a subject's many records is held no more
  std::string collection;
  Pseudonym subject;
};
struct SubjectsListed {  // "subjects.listed": a depositor was told on whom records are held
  std::string collection;
  std::uint64_t subjects = 0;
  Hash digest;  ///< SHA-256(16-byte salt || payload)
  std::uint64_t size_bytes = 0;
};

// What a person chose about a use of their data ("marketing.communications"), and whatever lies beneath it.
struct SubjectObjected {  // "subject.objected": nothing is to leave for it
  Pseudonym subject;
  std::string use;
};
struct SubjectConsented {  // "subject.consented"
  Pseudonym subject;
  std::string use;
};
struct ChoiceWithdrawn {  // "choice.withdrawn": the consent or the objection to this use stands no more
  Pseudonym subject;
  std::string use;
};

struct SessionOpened {               // "session.opened": somebody signed in to the web console
  std::string how;                   ///< "key", "certificate", "link", "openid", "mail"
  std::optional<Pseudonym> subject;  ///< none: the party itself
  UnixMillis until = 0;
  std::optional<std::string> key = {};    ///< the verifier key, if a member of the party's staff signed in
  std::optional<std::string> staff = {};  ///< private: that person's name
};
/// "sign-in.mailed": the person's address and a sign-in code go to the mail relay.
struct SignInMailed {
  Pseudonym subject;
  std::string to;  ///< the party that runs the relay
};

/// "certificate.used": a party called with this certificate for the first time. A subject's is never logged.
struct CertificateUsed {
  Hash certificate;       ///< SHA-256 of its DER encoding
  std::string serial;     ///< in upper-case hex, as an order names it
  UnixMillis issued = 0;  ///< the start of its validity
};

/// "order.given": parties stopped something by their signature, or let it go on. `party` is the first who signed.
struct OrderGiven {
  Hash document;                       ///< SHA-256 of the text; the signed note is the blob order/<hex>
  std::string order;                   ///< what it says: "suspend party bytedance"
  std::vector<std::string> signed_by;  ///< verifier keys in full, in the order of the agreement's parties
  /// Private: the name of the person to whom the order delegates, or of each member of staff who signed it.
  std::optional<std::vector<std::string>> staff = {};
  std::optional<Hash> name_salt = {};  ///< private, of a delegation: the salt of the order's digest of the name
};

/// "emergency.ended": the flow that an order had opened gives nothing any more.
struct EmergencyEnded {
  Hash document;  ///< of the order, as in its order.given
  std::string flow;
};

/// "ticket.asked": a party wants to be given something by a flow that gives by request. The index names the ticket,
/// unless `ticket` does; an order approves or refuses it.
struct TicketAsked {
  std::string flow;
  std::string purpose;         ///< on one line
  std::uint64_t minutes = 0;   ///< for how long, from its approval on
  std::uint64_t subjects = 0;  ///< of how many at most
  /// The ticket's number in a log that was restored. Such a log reuses indices, and an approval signed for a lost
  /// ticket must not fit a new one.
  std::optional<std::uint64_t> ticket = {};
  /// Private: who reads, if the ticket is for a workload's output. `flow` then names the workload, and `subjects` is 0.
  std::optional<std::string> engineer = {};
  /// Set if the ticket is for administering the workload. It gives an account its rights, or only opens the staff ports.
  std::optional<std::string> staff = {};
  std::optional<Pseudonym> subject = {};  ///< private: the account that gets the rights
  bool is_for_code = false;               ///< It is for reading what a workload's releases change in their images.

  static constexpr std::string_view kRights = "rights", kPort = "port";
};
struct TicketEnded {  // "ticket.ended": nothing is given by it any more
  std::uint64_t ticket = 0;
};

/// "notices.acknowledged": a recipient says that it has erased its copies of people who were erased.
struct NoticesAcknowledged {
  std::uint64_t through = 0;  ///< the erasure.done of the newest; all that waited before it are meant too
  std::uint64_t notices = 0;  ///< how many these are
};
/// "notices.reported": a recipient states the outcome of some of its notices. Its other notices are unaffected.
struct NoticesReported {
  std::string outcome;                  ///< one of ledger::kOutcomeWords
  std::vector<std::uint64_t> erasures;  ///< private: the erasure.done of each, ascending
};

// A confined workload is submitted, shown, released and withdrawn with the entries of a module. Its gateway then logs
// the following under the workload's party. The workload controls host names and byte counts, so those are private.
struct WorkloadStarted {  // "workload.started": the entry's index names the instance
  std::string workload;
  std::uint32_t version = 0;
  Hash hash;                 ///< of the release
  std::vector<Hash> images;  ///< in the order of the containers
  std::string machine;       ///< An earlier instance on this machine ends with this entry.
  /// The SHA-256 of the gateway's program, if that runs as the release's mirror.
  std::optional<Hash> mirror{};
};
struct WorkloadStopped {  // "workload.stopped": by its gateway, or by the trustee
  std::string workload;
  std::uint64_t instance = 0;
};
/// Bytes that a gateway takes from a destination's limit before it sends them. They expire with the limit's window.
struct Reservation {
  std::string workload;
  std::uint64_t instance = 0;
  std::string destination;
  std::string to;           ///< the party behind the destination
  std::uint64_t bytes = 0;  ///< private
};
struct WorkloadConnected {  // "workload.connected": logged before the gateway connects; it may reserve no bytes
  Reservation reserved;
};
struct WorkloadReserved {  // "workload.reserved": for connections that are open already
  Reservation reserved;
};
struct WorkloadTraffic {  // "workload.traffic": totals since the last such entry; the numbers are private
  std::string workload;
  std::uint64_t instance = 0;
  std::string endpoint;  ///< a destination or a published port
  std::uint64_t connections = 0, sent = 0, received = 0;
  std::uint64_t returned = 0;  ///< reserved bytes that the instance gives back
};
struct WorkloadBlocked {  // "workload.blocked": what the gateway refused since the last such entry; private
  std::string workload;
  std::uint64_t instance = 0;
  std::vector<std::string> attempts;  ///< "dns telemetry.example", "tcp 192.0.2.1:443" …
  std::vector<std::uint64_t> counts;  ///< one for each attempt
};
struct WorkloadLogRead {  // "workload.log-read": a party read the containers' output
  std::string workload;
  Hash digest;                   ///< salted
  std::uint64_t size_bytes = 0;  ///< private
  std::optional<std::uint64_t> ticket = {};  ///< Only the trustee needs none.
};
struct WorkloadChecked {  // "workload.checked": the trustee looked for other exits of a cluster, and for drift
  std::string workload;
  std::string listener;               ///< private: what the canary tried to reach
  std::vector<std::string> findings;  ///< private
  std::string result;                 ///< "passed" without findings, otherwise "failed"
};
struct WorkloadSaved {  // "workload.saved": a snapshot of the workload's data, which the entry's index names
  std::string workload;
  std::uint64_t instance = 0;
  std::string result;
  std::uint64_t size_bytes = 0;  ///< private

  /// A final snapshot was taken for a handover, after the workload's writers had stopped.
  static constexpr std::string_view kSaved = "saved", kFinal = "final", kFailed = "failed";
};
struct WorkloadRestored {  // "workload.restored": the gateway has restored and checked a snapshot
  std::string workload;
  std::uint64_t instance = 0, snapshot = 0;
  bool is_marked = false;  ///< The snapshot's files never settled, so it was logged as failed.
};
struct WorkloadTested {  // "workload.tested": the gateway has tried to restore a snapshot in a scratch sandbox
  std::string workload;
  std::uint64_t instance = 0, snapshot = 0;
  std::string result;                 ///< "passed" or "failed"
  std::vector<std::string> untested;  ///< "vault", "destinations", "mirror" or "ports", each at most once
  /// The restored data equalled what was saved, and the snapshot lacks nothing. It needs the term `test-every`.
  bool is_proven = false;
};
/// "workload.rehearsed": decides whether the release in force may replace the one that serves.
struct WorkloadRehearsed {
  std::string workload;
  std::uint32_t version = 0;
  std::string result;
  std::optional<std::uint64_t> instance = {};  ///< Only `skipped` has none.
  std::string step{};                          ///< private: the one that has failed

  /// `saved`: the agreement waives the rehearsal, and the snapshot is taken. `needless`: the workload has never served.
  /// `skipped`: the trustee goes ahead.
  static constexpr std::string_view kPassed = "passed", kFailed = "failed", kSaved = "saved", kNeedless = "needless",
                                    kSkipped = "skipped";
};
struct WorkloadCodeRead {  // "workload.code-read": a party read what a release changes in files of its images
  std::string workload;
  std::uint32_t version = 0;
  Hash hash;                                 ///< of the release
  std::vector<std::string> files;            ///< private: "CONTAINER:PATH"
  std::optional<std::uint64_t> ticket = {};  ///< Only the trustee needs none.
};
/// "workload.accessed": the trustee is about to act on a workload in a way that no release describes.
struct WorkloadAccessed {
  std::string workload, machine;
  std::string operation;
  Hash digest;  ///< a salted commitment to the details, which can be personal

  /// The trustee runs a command in a container, or loads existing data into a volume.
  static constexpr std::string_view kExec = "exec", kLoad = "load";
};
/// "workload.rights": the mirror reports on the app's administrators, or the gateway admits staff to a staff port.
struct WorkloadRights {
  std::string workload;
  std::string result;
  std::optional<std::uint64_t> ticket = {};
  std::optional<Pseudonym> subject = {};  ///< private: the account, if the vault knows it

  /// With a ticket, `revoked` and `confirmed` end its rights; `confirmed` means that there were none to revoke.
  /// Without one, `confirmed` says that every administrator has a ticket or is excepted.
  static constexpr std::string_view kGranted = "granted", kRevoked = "revoked", kUnticketed = "unticketed",
                                    kConfirmed = "confirmed", kSignedIn = "signed-in";
};

struct EscrowFetched {};  // "escrow.fetched": a keyholder gets an encrypted backup, which the entry's index names
struct EscrowStored {     // "escrow.stored": a keyholder says that this backup has replaced its previous one
  std::uint64_t backup = 0;
};
struct EscrowRehearsed {  // "escrow.rehearsed": a party says that it has tested a copy, and deleted what it restored
  Hash document;          ///< of the order that allowed it
  std::uint64_t backup = 0;
  std::string result;  ///< "passed" or "failed"
};
/// "subjects.recreated": a depositor uses the ids of erased people again.
struct SubjectsRecreated {
  std::string collection;
  std::uint64_t subjects = 0;
};
/// "recovery.settled": the trustee has accepted what a recovery lost, or could not match to people.
struct RecoverySettled {};
struct Successor {
  Hash document;        ///< of the signed version that names it, which is the blob agreement/<hex>
  std::string to;       ///< its party in that version
  std::string address;  ///< where it will serve
};
struct HandoverStarted {  // "handover.started": the successor may copy the store
  Successor successor;
};
struct HandoverStopped {  // "handover.stopped": the trustee has stopped serving; only an adoption can follow
  Successor successor;
};

using EventKinds = std::variant<
    AgreementAdopted, ServerStarted, Deposited, Released, Refused, SubjectExported, SubjectRestricted,
    SubjectUnrestricted, ErasureAsked, ErasureDone, RetentionSwept, RootKeyRotated, BackupTaken, ModuleSubmitted,
    ModuleShown, ModuleReleased, ModuleWithdrawn, RunFailed, ModuleLogRead, JobStarted, JobFinished, JobFailed,
    JobCancelled, AggregateReleased, RecordCorrected, RecordRemoved, SubjectsListed, LookupMissed, SubjectObjected,
    SubjectConsented, ChoiceWithdrawn, SessionOpened, OrderGiven, EmergencyEnded, TicketAsked, TicketEnded,
    NoticesAcknowledged, WorkloadStarted, WorkloadStopped, WorkloadConnected, WorkloadReserved, WorkloadTraffic,
    WorkloadBlocked, WorkloadLogRead, QueryAnswered, HoldPlaced, CertificateUsed, WorkloadChecked, EscrowFetched,
    EscrowStored, HandoverStarted, HandoverStopped, NoticesReported, WorkloadSaved, WorkloadRestored, EscrowRehearsed,
    RecoverySettled, SignInMailed, WorkloadTested, WorkloadAccessed, WorkloadRights, SubjectsRecreated,
    WorkloadRehearsed, WorkloadCodeRead>;

/// One event of any kind. The special members are out of line, because each file that copied or moved the variant would
/// compile thousands of functions for it.
struct Event : EventKinds {
  using EventKinds::EventKinds;
  Event();
  Event(const Event&);
  Event(Event&&) noexcept;
  Event& operator=(const Event&);
  Event& operator=(Event&&) noexcept;
  ~Event();
};

using PrivateSalt = Fixed<16, struct PrivateSaltTag>;

// Under an agreement that names auditors, an entry about a person is split. Its leaf, which the tree hashes and anybody
// reads, has the SHA-256 of a salted private part instead of the members that could link it to other entries.
// The log stores a record: the leaf and, if there is one, a line feed and the private part. Canonical JSON has no line
// feed.
inline constexpr char kPrivateSeparator = '\n';
inline ByteView leaf_of(ByteView record) { return record.substr(0, record.find(kPrivateSeparator)); }
/// Empty if the record has none.
inline ByteView private_part_of(ByteView record) {
  const std::size_t at = record.find(kPrivateSeparator);
  return at == ByteView::npos ? ByteView() : record.substr(at + 1);
}

struct Entry {
  UnixMillis at = 0;            ///< never decreases along the log
  std::uint32_t agreement = 0;  ///< version in force (after, for an adoption); 0 before the first
  std::string party;            ///< who asked; the trustee for its own doings; "subject" for a subject itself
  Event event;

  std::optional<PrivateSalt> salt = {};  ///< set: the entry is split, and its private members are known
  std::optional<Hash> commitment = {};   ///< of a split entry that was decoded

  std::string_view kind() const;
  /// The person whom it is about; null if there is none, or if that is withheld.
  const Pseudonym* subject() const;
  /// True if it has members that belong in a private part.
  bool has_private_members() const;
  /// True if only the leaf of a split entry is known. The private members of `event` then mean nothing.
  bool is_withheld() const { return commitment && !salt; }

  /// Appends the record in canonical JSON (RFC 8785), no trailing newline. invalid ("evidence.entry.…") when a string
  /// is not UTF-8, a number not below 2^53, or `gives` not a canonical object; `out` is then as it was.
  Result<void> encode_to(Bytes& out) const;
  /// The same, of an entry that is known to be good: asserts it.
  std::string encode() const;
  /// Of a leaf or a record. corrupt unless it is the canonical encoding of a known kind, every member known and none
  /// missing; errors of `reveal`.
  static Result<Entry> decode(ByteView record);
  /// Completes a withheld entry. corrupt "evidence.private.forged" unless `part` is what the leaf commits to, and
  /// "evidence.private.malformed" unless it has the members of this kind. The entry then stays withheld.
  Result<void> reveal(ByteView part);
};

}  // namespace holdfast::evidence
