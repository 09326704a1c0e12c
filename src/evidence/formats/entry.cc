#include "evidence/formats/entry.h"

#include <string.h>  // memrchr

#include <array>
#include <concepts>

#include "base/hash.h"
#include "evidence/formats/canonical.h"
#include "evidence/formats/tile.h"

namespace holdfast::evidence {
namespace {

// In the order of Event's alternatives.
constexpr std::array<std::string_view, std::variant_size_v<EventKinds>> kKinds = {"agreement.adopted",
                                                                                  "server.started",
                                                                                  "deposited",
                                                                                  "released",
                                                                                  "refused",
                                                                                  "subject.exported",
                                                                                  "subject.restricted",
                                                                                  "subject.unrestricted",
                                                                                  "erasure.asked",
                                                                                  "erasure.done",
                                                                                  "retention.swept",
                                                                                  "root-key.rotated",
                                                                                  "backup.taken",
                                                                                  "module.submitted",
                                                                                  "module.shown",
                                                                                  "module.released",
                                                                                  "module.withdrawn",
                                                                                  "run.failed",
                                                                                  "module.log-read",
                                                                                  "job.started",
                                                                                  "job.finished",
                                                                                  "job.failed",
                                                                                  "job.cancelled",
                                                                                  "aggregate.released",
                                                                                  "record.corrected",
                                                                                  "record.removed",
                                                                                  "subjects.listed",
                                                                                  "lookup.missed",
                                                                                  "subject.objected",
                                                                                  "subject.consented",
                                                                                  "choice.withdrawn",
                                                                                  "session.opened",
                                                                                  "order.given",
                                                                                  "emergency.ended",
                                                                                  "ticket.asked",
                                                                                  "ticket.ended",
                                                                                  "notices.acknowledged",
                                                                                  "workload.started",
                                                                                  "workload.stopped",
                                                                                  "workload.connected",
                                                                                  "workload.reserved",
                                                                                  "workload.traffic",
                                                                                  "workload.blocked",
                                                                                  "workload.log-read",
                                                                                  "query.answered",
                                                                                  "hold.placed",
                                                                                  "certificate.used",
                                                                                  "workload.checked",
                                                                                  "escrow.fetched",
                                                                                  "escrow.stored",
                                                                                  "handover.started",
                                                                                  "handover.stopped",
                                                                                  "notices.reported",
                                                                                  "workload.saved",
                                                                                  "workload.restored",
                                                                                  "escrow.rehearsed",
                                                                                  "recovery.settled",
                                                                                  "sign-in.mailed",
                                                                                  "workload.tested",
                                                                                  "workload.accessed",
                                                                                  "workload.rights",
                                                                                  "subjects.recreated",
                                                                                  "workload.rehearsed",
                                                                                  "workload.code-read"};

template <class T, class Kind>
concept Is = std::same_as<std::remove_const_t<T>, Kind>;

// members() describes each kind once, for reading and for writing: its members in the order of their names, with
// the four that every entry has (agreement, at, kind, party) at their places. `secret` marks a member
// that a split entry has in its private part. `commitment` and `salt` mark the places of those two members.

/// Reads or writes a leaf.
template <class Json, class Commitment>
class Leaf : public Json {
 public:
  /// `commitment` is null if the entry is not split.
  template <class Buffer>
  Leaf(Buffer& bytes, Commitment* commitment) : Json(bytes), commitment_(commitment) {}
  template <std::size_t N, class T>
  void secret(MemberName<N> name, T& value) {
    if (!commitment_) (*this)(name, value);
  }
  void commitment() {
    if (commitment_) (*this)("private", *commitment_);
  }
  void salt() {}

 private:
  Commitment* commitment_;
};

/// Reads or writes a private part, and skips the members of the leaf.
template <class Json, class Salt>
class PrivatePart {
 public:
  template <class Buffer>
  PrivatePart(Buffer& bytes, Salt& salt) : json_(bytes), salt_(salt) {}
  template <std::size_t N, class T>
  void secret(MemberName<N> name, T& value) {
    json_(name, value);
  }
  void salt() { json_("salt", salt_); }
  bool finish() { return json_.finish(); }
  void commitment() {}
  void operator()(const auto&...) {}
  void time(const auto&...) {}
  void object(const auto&...) {}
  void literal(const auto&...) {}
  void flag(const auto&...) {}
  void group(const auto&...) {}

 private:
  Json json_;
  Salt& salt_;
};

template <class Json, class E>
void head(Json& json, E& entry) {
  json("agreement", entry.agreement);
  json.time("at", entry.at);
}

template <class Json, class E>
void middle(Json& json, E& entry) {
  json.literal("kind", kKinds[entry.event.index()]);
}

template <class Json, class E, Is<AgreementAdopted> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("document", event.document);
  middle(json, entry);
  json("name", event.name);
  json("party", entry.party);
  json("rules", event.rules);
  json("signed_by", event.signed_by);
  json("version", event.version);
}

template <class Json, class E, Is<ServerStarted> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("binary", event.binary);
  middle(json, entry);
  json("party", entry.party);
  json("rules", event.rules);
  json("software", event.software);
}

template <class Json, class E, Is<Deposited> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("collection", event.collection);
  json("digest", event.digest);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.secret("records", event.records);
  json.salt();
  json.secret("subject", event.subject);
  json("subjects", event.subjects);
}

/// A run's own members, in an object of theirs.
template <class Json, class T>
void run_members(Json& json, T& run) {
  json("module", run.module);
  json("product", run.product);
  json("seed", run.seed);
  json.time("started", run.started);
}

template <class Json, class E, Is<Released> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("collection", event.collection);
  json.secret("devices", event.devices);
  json("digest", event.digest);
  json("file", event.file);
  json("flow", event.flow);
  json.object("gives", event.gives);
  middle(json, entry);
  json("link", event.link);
  json("linked", event.linked);
  json("lookup", event.lookup);
  json("party", entry.party);
  json.commitment();
  json("query", event.query);
  json.secret("records", event.records);
  json("reference", event.reference);
  json.group("run", event.run, [](auto& inner, auto& run) { run_members(inner, run); });
  json.salt();
  json.secret("size", event.size_bytes);
  json.secret("subject", event.subject);
  json.secret("ticket", event.ticket);
  json("to", event.to);
}

template <class Json, class E, Is<QueryAnswered> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("digest", event.digest);
  json("flow", event.flow);
  middle(json, entry);
  json("party", entry.party);
  json("query", event.query);
  json("result", event.result);
  json("ticket", event.ticket);
}

template <class Json, class E, Is<HoldPlaced> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("collection", event.collection);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.secret("records", event.records);
  json.salt();
  json.secret("subject", event.subject);
  json.time("until", event.until);
}

template <class Json, class E, Is<LookupMissed> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("flow", event.flow);
  middle(json, entry);
  json("lookup", event.lookup);
  json("party", entry.party);
  json("ticket", event.ticket);
}

template <class Json, class E, Is<AggregateReleased> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("digest", event.digest);
  json("flow", event.flow);
  json.object("gives", event.gives);
  json("groups", event.groups);
  middle(json, entry);
  json("party", entry.party);
  json("size", event.size_bytes);
  json.group("spent", event.spent, [](auto& inner, auto& spent) {
    inner("delta", spent.delta);
    inner("epsilon", spent.epsilon);
  });
  json("to", event.to);
}

template <class Json, class E, Is<Refused> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("count", event.count);
  json("flow", event.flow);
  middle(json, entry);
  json("operation", event.operation);
  json("party", entry.party);
  json("reason", event.reason);
}

template <class Json, class E, Is<SubjectExported> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("digest", event.digest);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("size", event.size_bytes);
  json.secret("subject", event.subject);
}

/// The kinds that say no more than whom they are about.
template <class T>
concept OnlySubject = Is<T, SubjectRestricted> || Is<T, SubjectUnrestricted> || Is<T, ErasureAsked>;

template <class Json, class E, OnlySubject T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("subject", event.subject);
}

template <class Json, class E, Is<ErasureDone> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("cause", event.cause);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("subject", event.subject);
}

/// The kinds that say what a person chose about a use.
template <class T>
concept OfUse = Is<T, SubjectObjected> || Is<T, SubjectConsented> || Is<T, ChoiceWithdrawn>;

template <class Json, class E, OfUse T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("subject", event.subject);
  json.secret("use", event.use);
}

template <class Json, class E, Is<RetentionSwept> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("collection", event.collection);
  middle(json, entry);
  json("party", entry.party);
  json("records", event.records);
  json("subjects", event.subjects);
}

template <class Json, class E, Is<RootKeyRotated> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("from", event.from);
  middle(json, entry);
  json("party", entry.party);
  json("subjects", event.subjects);
  json("to", event.to);
}

template <class Json, class E, Is<BackupTaken> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  middle(json, entry);
  json("party", entry.party);
  json("size", event.size);
}

template <class Json, class E, Is<ModuleSubmitted> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("hash", event.hash);
  middle(json, entry);
  json("module", event.module);
  json("party", entry.party);
  json("size", event.size_bytes);
  json("statement", event.statement);
  json("version", event.version);
}

template <class Json, class E, Is<ModuleShown> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("hash", event.hash);
  middle(json, entry);
  json("party", entry.party);
}

template <class Json, class E, Is<ModuleReleased> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("hash", event.hash);
  middle(json, entry);
  json("module", event.module);
  json("party", entry.party);
  json("signed_by", event.signed_by);
  json("statement", event.statement);
  json("version", event.version);
}

template <class Json, class E, Is<ModuleWithdrawn> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("hash", event.hash);
  middle(json, entry);
  json("module", event.module);
  json("party", entry.party);
}

template <class Json, class E, Is<RunFailed> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("ending", event.ending);
  json("flow", event.flow);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.secret("records", event.records);
  json.group("run", event.run, [](auto& inner, auto& run) { run_members(inner, run); });
  json.salt();
  json.secret("subject", event.subject);
}

template <class Json, class E, Is<ModuleLogRead> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("digest", event.digest);
  middle(json, entry);
  json("module", event.module);
  json("party", entry.party);
  json("size", event.size_bytes);
}

template <class Json, class E, Is<JobStarted> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("flow", event.flow);
  json.object("gives", event.gives);
  middle(json, entry);
  json("party", entry.party);
  json.group("run", event.run, [](auto& inner, auto& run) { run_members(inner, run); });
}

template <class Json, class E, Is<JobFinished> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("digest", event.digest);
  middle(json, entry);
  json("party", entry.party);
  json("product", event.product);
  json("records", event.records);
  json("size", event.size_bytes);
  json("started", event.started);
  json("subjects", event.subjects);
}

template <class Json, class E, Is<JobFailed> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  middle(json, entry);
  json("party", entry.party);
  json("reason", event.reason);
  json("started", event.started);
}

template <class Json, class E, Is<JobCancelled> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  middle(json, entry);
  json("party", entry.party);
  json("started", event.started);
}

template <class Json, class E, Is<RecordCorrected> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("collection", event.collection);
  json("digest", event.digest);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("subject", event.subject);
}

template <class Json, class E, Is<RecordRemoved> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("collection", event.collection);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("subject", event.subject);
}

template <class Json, class E, Is<SubjectsListed> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("collection", event.collection);
  json("digest", event.digest);
  middle(json, entry);
  json("party", entry.party);
  json("size", event.size_bytes);
  json("subjects", event.subjects);
}

template <class Json, class E, Is<SessionOpened> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("how", event.how);
  json("key", event.key);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("staff", event.staff);
  json.secret("subject", event.subject);
  json.time("until", event.until);
}

template <class Json, class E, Is<SignInMailed> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("subject", event.subject);
  json("to", event.to);
}

template <class Json, class E, Is<CertificateUsed> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("certificate", event.certificate);
  json.time("issued", event.issued);
  middle(json, entry);
  json("party", entry.party);
  json("serial", event.serial);
}

template <class Json, class E, Is<OrderGiven> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("document", event.document);
  middle(json, entry);
  json.secret("name_salt", event.name_salt);
  json("order", event.order);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json("signed_by", event.signed_by);
  json.secret("staff", event.staff);
}

template <class Json, class E, Is<EmergencyEnded> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("document", event.document);
  json("flow", event.flow);
  middle(json, entry);
  json("party", entry.party);
}

template <class Json, class E, Is<TicketAsked> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json.flag("code", event.is_for_code);
  json.secret("engineer", event.engineer);
  json("flow", event.flow);
  middle(json, entry);
  json("minutes", event.minutes);
  json("party", entry.party);
  json.commitment();
  json("purpose", event.purpose);
  json.salt();
  json("staff", event.staff);
  json.secret("subject", event.subject);
  json("subjects", event.subjects);
  json("ticket", event.ticket);
}

template <class Json, class E, Is<TicketEnded> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  middle(json, entry);
  json("party", entry.party);
  json("ticket", event.ticket);
}

template <class Json, class E, Is<NoticesAcknowledged> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  middle(json, entry);
  json.secret("notices", event.notices);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("through", event.through);
}

template <class Json, class E, Is<NoticesReported> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json.secret("erasures", event.erasures);
  middle(json, entry);
  json("outcome", event.outcome);
  json("party", entry.party);
  json.commitment();
  json.salt();
}

template <class Json, class E, Is<WorkloadStarted> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("hash", event.hash);
  json("images", event.images);
  middle(json, entry);
  json("machine", event.machine);
  json("mirror", event.mirror);
  json("party", entry.party);
  json("version", event.version);
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadStopped> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("instance", event.instance);
  middle(json, entry);
  json("party", entry.party);
  json("workload", event.workload);
}

template <class T>
concept Reserves = Is<T, WorkloadConnected> || Is<T, WorkloadReserved>;

template <class Json, class E, Reserves T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json.secret("bytes", event.reserved.bytes);
  json("destination", event.reserved.destination);
  json("instance", event.reserved.instance);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json("to", event.reserved.to);
  json("workload", event.reserved.workload);
}

template <class Json, class E, Is<WorkloadTraffic> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json.secret("connections", event.connections);
  json("endpoint", event.endpoint);
  json("instance", event.instance);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.secret("received", event.received);
  json.secret("returned", event.returned);
  json.salt();
  json.secret("sent", event.sent);
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadBlocked> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json.secret("attempts", event.attempts);
  json.secret("counts", event.counts);
  json("instance", event.instance);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadLogRead> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("digest", event.digest);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json.secret("size", event.size_bytes);
  json("ticket", event.ticket);
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadChecked> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json.secret("findings", event.findings);
  middle(json, entry);
  json.secret("listener", event.listener);
  json("party", entry.party);
  json.commitment();
  json("result", event.result);
  json.salt();
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadSaved> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("instance", event.instance);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json("result", event.result);
  json.salt();
  json.secret("size", event.size_bytes);
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadRestored> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("instance", event.instance);
  middle(json, entry);
  json.flag("marked", event.is_marked);
  json("party", entry.party);
  json("snapshot", event.snapshot);
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadTested> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("instance", event.instance);
  middle(json, entry);
  json("party", entry.party);
  json.flag("proven", event.is_proven);
  json("result", event.result);
  json("snapshot", event.snapshot);
  json("untested", event.untested);
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadRehearsed> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("instance", event.instance);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json("result", event.result);
  json.salt();
  json.secret("step", event.step);
  json("version", event.version);
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadCodeRead> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json.secret("files", event.files);
  json("hash", event.hash);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json.salt();
  json("ticket", event.ticket);
  json("version", event.version);
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadRights> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  middle(json, entry);
  json("party", entry.party);
  json.commitment();
  json("result", event.result);
  json.salt();
  json.secret("subject", event.subject);
  json("ticket", event.ticket);
  json("workload", event.workload);
}

template <class Json, class E, Is<WorkloadAccessed> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("digest", event.digest);
  middle(json, entry);
  json("machine", event.machine);
  json("operation", event.operation);
  json("party", entry.party);
  json("workload", event.workload);
}

template <class Json, class E, Is<EscrowRehearsed> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("backup", event.backup);
  json("document", event.document);
  middle(json, entry);
  json("party", entry.party);
  json("result", event.result);
}

template <class Json, class E, Is<SubjectsRecreated> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("collection", event.collection);
  middle(json, entry);
  json("party", entry.party);
  json("subjects", event.subjects);
}

template <class T>
concept WithoutMembers = Is<T, EscrowFetched> || Is<T, RecoverySettled>;

template <class Json, class E, WithoutMembers T>
void members(Json& json, E& entry, T&) {
  head(json, entry);
  middle(json, entry);
  json("party", entry.party);
}

template <class Json, class E, Is<EscrowStored> T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("backup", event.backup);
  middle(json, entry);
  json("party", entry.party);
}

template <class T>
concept OfHandover = Is<T, HandoverStarted> || Is<T, HandoverStopped>;

template <class Json, class E, OfHandover T>
void members(Json& json, E& entry, T& event) {
  head(json, entry);
  json("document", event.successor.document);
  middle(json, entry);
  json("party", entry.party);
  json("to", event.successor.to);
  json("url", event.successor.address);
}

/// The kinds that have private members although they name no subject.
template <class T>
concept AlwaysPrivate = Is<T, NoticesAcknowledged> || Reserves<T> || Is<T, WorkloadTraffic> || Is<T, WorkloadBlocked> ||
    Is<T, WorkloadLogRead> || Is<T, WorkloadChecked> || Is<T, NoticesReported> || Is<T, WorkloadSaved> ||
    Is<T, WorkloadRehearsed> || Is<T, WorkloadCodeRead>;

/// The kind named in `json`, before anything else of it is known. The last occurrence is the entry's own: what comes
/// after it are strings, in which a quotation mark has a backslash before it.
std::string_view kind_in(ByteView json) {
  constexpr std::string_view mark = ",\"kind\":\"";
  constexpr std::size_t rare = mark.find('k');  // looked for by itself, as memrchr is quick and rfind is not
  std::size_t end = json.size();
  while (const void* found = memrchr(json.data(), mark[rare], end)) {
    end = static_cast<std::size_t>(static_cast<const char*>(found) - json.data());
    if (end < rare || !json.substr(end - rare).starts_with(mark)) continue;
    const ByteView rest = json.substr(end - rare + mark.size());
    return rest.substr(0, rest.find('"'));
  }
  return {};
}

template <class Kind>
const Pseudonym* subject_in(const Kind& event) {
  if constexpr (requires { event.subject.has_value(); }) {
    return event.subject ? &*event.subject : nullptr;
  } else if constexpr (requires { event.subject; }) {
    return &event.subject;
  } else {
    return nullptr;
  }
}

/// Makes `event` the (empty) kind number `index`.
template <std::size_t I = 0>
void emplace_kind(Event& event, std::size_t index) {
  if constexpr (I < std::variant_size_v<EventKinds>) {
    if (I == index)
      event.emplace<I>();
    else
      emplace_kind<I + 1>(event, index);
  }
}

}  // namespace

Event::Event() = default;
Event::Event(const Event&) = default;
Event::Event(Event&&) noexcept = default;
Event& Event::operator=(const Event&) = default;
Event& Event::operator=(Event&&) noexcept = default;
Event::~Event() = default;

std::string_view Entry::kind() const { return kKinds[event.index()]; }

const Pseudonym* Entry::subject() const {
  if (is_withheld()) return nullptr;
  return std::visit([](const auto& of_kind) { return subject_in(of_kind); }, event);
}

bool Entry::has_private_members() const {
  const auto* const asked = std::get_if<TicketAsked>(&event);
  const auto* const order = std::get_if<OrderGiven>(&event);
  const auto* const session = std::get_if<SessionOpened>(&event);
  const bool names_staff = (order && (order->staff || order->name_salt)) || (session && session->staff);
  return is_withheld() || subject() != nullptr || (asked && asked->engineer) || names_staff ||
         std::visit([]<class Kind>(const Kind&) { return AlwaysPrivate<Kind>; }, event);
}

Result<void> Entry::encode_to(Bytes& out) const {
  const std::size_t start = out.size();
  const auto write = [this](auto json) {
    std::visit([&](const auto& kind) { members(json, *this, kind); }, event);
    return json.finish();
  };
  thread_local Bytes part;  // reused, because the log's thread encodes every entry
  part.clear();
  std::optional<Hash> committed = commitment;
  bool is_written = true;
  if (salt) {
    is_written = write(PrivatePart<CanonicalWriter, const PrivateSalt>(part, *salt));
    committed = sha256(part);
  }
  if (!write(Leaf<CanonicalWriter, const Hash>(out, committed ? &*committed : nullptr)) || !is_written) {
    out.resize(start);
    return fail(Code::invalid, "evidence.entry.value", std::string(kind()),
                "An entry's strings must be UTF-8, its numbers must be below 2^53, and 'gives' must be a canonical "
                "JSON object.");
  }
  if (salt) out.append(1, kPrivateSeparator).append(part);
  if (out.size() - start > kEntryBytesMax) {
    out.resize(start);
    return fail(Code::invalid, "evidence.entry.large", std::string(kind()),
                "An entry can have at most 65535 bytes: log the digest of what does not fit.");
  }
  return {};
}

std::string Entry::encode() const {
  std::string out;
  HF_ASSERT(encode_to(out).has_value());
  return out;
}

Result<Entry> Entry::decode(ByteView record) {
  const ByteView json = leaf_of(record);
  const auto malformed = [] {
    return fail(Code::corrupt, "evidence.entry.malformed", "",
                "The entry is not the canonical JSON of a kind that this version knows.");
  };
  const std::string_view kind = kind_in(json);
  std::size_t index = 0;
  while (index < kKinds.size() && kKinds[index] != kind) ++index;
  if (index == kKinds.size() || record.size() > kEntryBytesMax) return malformed();
  Result<Entry> out;
  Entry& entry = *out;
  emplace_kind(entry.event, index);
  // No object behind the kind has a member of this name, and a quotation mark in a string has a backslash before it.
  const bool is_split =
      json.find(",\"private\":\"", static_cast<std::size_t>(kind.data() - json.data())) != ByteView::npos;
  Leaf<CanonicalReader, Hash> reader(json, is_split ? &entry.commitment.emplace() : nullptr);
  std::visit([&](auto& of_kind) { members(reader, entry, of_kind); }, entry.event);
  if (!reader.finish()) {
    out = malformed();
  } else if (json.size() < record.size()) {
    if (auto revealed = entry.reveal(record.substr(json.size() + 1)); !revealed) {
      out = std::unexpected<Error>(std::move(revealed).error());
    }
  }
  return out;
}

Result<void> Entry::reveal(ByteView part) {
  if (!is_withheld() || sha256(part) != *commitment) {
    return fail(Code::corrupt, "evidence.private.forged", "",
                "The private part is not the one that the entry commits to.");
  }
  PrivatePart<CanonicalReader, PrivateSalt> reader(part, salt.emplace());
  std::visit([&](auto& of_kind) { members(reader, *this, of_kind); }, event);
  if (reader.finish() && has_private_members()) return {};
  salt.reset();
  return fail(Code::corrupt, "evidence.private.malformed", "",
              "The private part is not the canonical JSON of the private members of the entry's kind.");
}

}  // namespace holdfast::evidence
