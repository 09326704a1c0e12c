#include "ledger/findings/findings.h"

#include <gmock/gmock.h>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>

#include "ledger/findings/collector.h"
#include "ledger/findings/renewals.h"
#include "ledger/governance/conditions.h"
#include "ledger/log_test.h"
#include "sealed/provenance/statement.h"

namespace holdfast::findings {
namespace {

using namespace evidence;
using ledger::DocumentKind;
using ledger::Incidents;
using ledger::Ledger;

constexpr const char* kTerms = R"(  site: {role: recipient, country: US}
subjects: {country: US, served-by: [app], mirrored-by: {party: app, erase-within: 1d}}
auditors: [treasury]
waivers: [{of: erase-within, reason: Test data.}]
collections:
  profile: {from: [app], keep: 5y, fields: {email: {type: text, category: user.contact.email}}}
flows:
  support: {to: acme, use: essential.service, gives: {profile: {email: token}}, limit: 10 records per day}
  rescue: {to: acme, use: essential.service, gives: {profile: {email: clear}}, limit: 9 subjects per day, by: emergency}
  desk: {to: acme, use: essential.service, gives: {profile: {email: clear}},
         by: request, approved-by: overseer, for-at-most: 4h, subjects-at-most: 5}
workloads:
  web: {runs-as: site, snapshots: {keep: 7d}}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
  trustee: {signed-by: [operator, overseer]}
  lost-key: {signed-by: [operator, trustee, overseer]}
  module: {signed-by: [operator, overseer]}
  suspend: {signed-by: overseer}
  emergency: {signed-by: any 2, for-at-most: 4h}
)";

class FindingsTest : public ledger::testing::LogTest {
 protected:
  using Signers = std::vector<std::size_t>;
  static constexpr std::size_t kOperator = 0, kTrustee = 1, kOverseer = 2;

  void SetUp() override { adopt_terms(); }

  static std::string public_key(const char* name, char seed) {
    return SigningKey::from_seed(name, std::string(32, seed))->verifier().text();
  }
  static Pseudonym person(char letter) {
    return Pseudonym::from(Bytes(Pseudonym::kSize, letter)).value_or(Pseudonym{});
  }
  Note publish(DocumentKind kind, const std::string& text, const Signers& signers) {
    Note note = *Note::create(text);
    for (const std::size_t signer : signers) note.sign(keys[signer]);
    documents[ledger::document_path(kind, sha256(text))] = note.encode();
    return note;
  }
  Hash publish_terms(const Signers& signers) {
    const std::string head = "holdfast: 1\nagreement: test\nversion: " + std::to_string(version + 1) + "\n";
    return sha256(publish(DocumentKind::agreement, head + terms, signers).text);
  }
  void adopt_terms(const Signers& signers = {kOperator, kTrustee, kOverseer}) {
    AgreementAdopted adopted{publish_terms(signers), "test", ++version, {}};
    for (const std::size_t signer : signers) adopted.signed_by.push_back(keys[signer].verifier().text());
    append("acme", adopted);
  }
  void edit(const std::string& from, const std::string& to) { boost::replace_first(terms, from, to); }

  /// Also applies the entry's leaf to `outsider`. Returns its index.
  std::uint64_t append(const std::string& party, const Event& event) {
    Entry entry{now, version, party, event};
    if (entry.has_private_members()) entry.salt.emplace();
    const auto right = ledger.admit(entry);
    EXPECT_TRUE(right) << right.error().text();
    ledger.apply(index, entry);
    outsider.apply(index, Entry::decode(leaf_of(entry.encode())).value());
    return index++;
  }
  Hash order(const std::string& says, const Signers& signers = {kOverseer}) {
    const std::string text =
        "Holdfast order\nagreement: test\norder: " + says + "\nsigned: " + to_rfc3339(now) + "\nreason: why\n";
    const auto given = ledger.judge_order(publish(DocumentKind::order, text, signers), now);
    EXPECT_TRUE(given) << given.error().text();
    append(keys[signers.front()].verifier().name(), given.value());
    return given->document;
  }
  void release(const char* flow) {
    const std::string& gives = ledger.plan()->flows[ledger.plan()->find_flow(flow).value_or(0)].gives_json;
    append("acme", Released{flow, "acme", person('z'), gives, 1, {}, 1});
  }
  std::uint64_t erase(char letter) {
    append("app", ErasureAsked{person(letter)});
    return append("oak", ErasureDone{person(letter)});
  }
  void refuse(std::uint64_t count, const char* code = "flow.party") {
    append("acme", Refused{"disclose", "support", code, count});
  }

  /// Each look goes through a snapshot.
  std::vector<Finding> listed() {
    const Ledger restored = Ledger::restore(ledger.snapshot(), reader()).value();
    EXPECT_EQ(restored.snapshot(), ledger.snapshot());
    EXPECT_EQ(to_json(list(restored, now, since)), to_json(list(ledger, now, since)));
    return list(restored, now, since);
  }
  /// Sorted, with a resolved one in parentheses.
  static std::string kinds(const std::vector<Finding>& findings) {
    Parties out;
    for (const Finding& each : findings)
      out.push_back(each.values.contains("resolved") ? "(" + each.kind + ")" : each.kind);
    std::ranges::sort(out);
    return joined(out);
  }
  std::string kinds() { return kinds(listed()); }
  Finding first() { return listed().at(0); }

  std::string terms = "log: " + public_key("log.example", '1') + "\n" + parties("US") + kTerms;
  Ledger outsider{reader()};
  std::optional<UnixMillis> since;
};

TEST_F(FindingsTest, ARoutineWeekHasNone) {
  for (char day = 'a'; day < 'h'; ++day, now += kDayMs) {
    append("oak", ServerStarted{{}, "holdfast"});
    release("support");
    refuse(19);
    for (const char* code : {"subject.objected", "subject.unconsented", "subject.restricted"}) refuse(500, code);
    append("app", SubjectRestricted{person(day)});
    const std::uint64_t erasure = erase(day);
    EXPECT_EQ(kinds(), "");
    append("app", NoticesReported{"checked", {erasure}});
  }
  EXPECT_EQ(kinds(), "");
  EXPECT_EQ(kinds(list(outsider, now)), "unknown.private");
}

TEST_F(FindingsTest, AnUndecidedProtectionLastsUntilAVersionDecides) {
  const std::string decided = terms;
  edit("{of: erase-within,", "{of: erase-within, for: desk,");
  adopt_terms();
  EXPECT_EQ(kinds(), "agreement.adopted, agreement.undecided");
  terms = decided;
  adopt_terms();
  EXPECT_EQ(kinds().find("undecided"), std::string::npos);
}

TEST_F(FindingsTest, AnEmergencyIsStillKnownMonthsAfterItsReview) {
  const Hash opened = order("open flow rescue for 1h", {kOperator, kTrustee});
  release("rescue");
  EXPECT_EQ(first().text,
            "An emergency opens flow rescue to acme, with profile.email in the clear, until 2026-11-23 "
            "01:00 UTC (declared by acme, oak; 1 release so far).");
  EXPECT_EQ(first().severity, Severity::critical);
  now += 30 * kDayMs;
  EXPECT_EQ(kinds(), "emergency.unreviewed");
  EXPECT_EQ(first().parties, Parties{"treasury"});
  order("review " + to_hex(opened.view()));
  now += 90 * kDayMs;
  release("support");
  EXPECT_EQ(kinds(), "");
  since = now - 90 * kDayMs;
  EXPECT_EQ(kinds(), "emergency.reviewed");
  EXPECT_THAT(first().entries, ::testing::ElementsAre(1U, 3U));
}

TEST_F(FindingsTest, ABurstKeepsItsIdAndATrickleDoesNotProlongIt) {
  for (int i = 0; i < 20; ++i, now += 30'000) refuse(1);
  const std::string id = first().id;
  for (int i = 0; i < 30; ++i, now += 30'000) refuse(1);
  for (int i = 0; i < 10; ++i) {
    now += Incidents::kBurstMs / 2;
    refuse(1);
  }
  EXPECT_EQ(first().id, id);
  EXPECT_EQ(first().values.at("count"), "50");
  refuse(20, "see <this>");
  EXPECT_EQ(kinds(), "refusals.burst, refusals.burst");
  EXPECT_NE(first().id, id);
  EXPECT_EQ(first().values.at("reason"), "unknown");
}

TEST_F(FindingsTest, AFloodDisplacesOnlyItsOwnKindAndSaysSo) {
  append("oak", ServerStarted{{}, "holdfast" + std::string(ServerStarted::kRestored)});
  const UnixMillis start = now;
  for (std::size_t i = 0; i <= Incidents::kKeptPerKind; ++i, now += 2 * Incidents::kBurstMs) refuse(20);
  EXPECT_THAT(kinds(), ::testing::AllOf(::testing::StartsWith("log.restored"), ::testing::EndsWith("unknown.history")));
  since = start + 1;
  EXPECT_EQ(listed().size(), Incidents::kKeptPerKind);
}

TEST_F(FindingsTest, AnOverdueBacklogKeepsItsIdUntilItIsCleared) {
  const auto overdue_id = [this] {
    const auto all = list(ledger, now);
    const auto found = std::ranges::find(all, "erasure.overdue", &Finding::kind);
    return found == all.end() ? "" : found->id;
  };
  const std::uint64_t ana = erase('a');
  now += 1;
  const std::uint64_t ben = erase('b');
  now += kDayMs;
  const Finding late = first();
  EXPECT_EQ(late.entries, std::vector{ana});
  EXPECT_TRUE(list_for("acme", ledger, now).at(0).entries.empty());
  append("app", NoticesAcknowledged{ana, 1});
  EXPECT_EQ(kinds(), "erasure.overdue, erasure.unchecked");
  EXPECT_EQ(overdue_id(), late.id);
  append("app", NoticesAcknowledged{ben, 1});
  EXPECT_EQ(kinds(), "(erasure.overdue), erasure.unchecked");
  EXPECT_EQ(overdue_id(), late.id);
  erase('c');
  now += kDayMs;
  EXPECT_NE(overdue_id(), late.id);
}

TEST_F(FindingsTest, AnErasureCanStallAtTheTrusteeOrAtTheMirror) {
  append("app", ErasureAsked{person('a')});
  now += kHourMs - 1;
  EXPECT_EQ(kinds(), "");
  now += 1;
  EXPECT_EQ(kinds(), "erasure.unfinished");
  EXPECT_EQ(kinds(list_for("acme", ledger, now)), "");
  const std::uint64_t done = append("oak", ErasureDone{person('a')});
  append("app", NoticesReported{"incomplete", {done}});
  EXPECT_EQ(kinds(), "erasure.incomplete");
  EXPECT_EQ(first().reported_by, "mirror");
  append("app", NoticesReported{"residue-found", {done}});
  EXPECT_EQ(kinds(), "(erasure.incomplete), erasure.residue");
  EXPECT_EQ(kinds(list(outsider, now)), "erasure.incomplete, erasure.residue, unknown.private");
}

TEST_F(FindingsTest, AConditionLastsUntilItsPartyEndsIt) {
  using namespace holdfast::ledger::conditions;
  append("acme", event(kBegun, kFailingErasure));
  append("app", event(kBegun, kUnsettledRecovery));
  append("app", event(kBegun, "free text"));
  EXPECT_EQ(kinds(), "");
  append("app", event(kBegun, kFailingErasure));
  append("oak", event(kBegun, kUnsettledRecovery));
  append("acme", event(kEnded, kFailingErasure));
  EXPECT_EQ(kinds(list(outsider, now)), "erasure.failing, recovery.unsettled");
  append("app", event(kEnded, kFailingErasure));
  append("oak", RecoverySettled{});
  EXPECT_EQ(kinds(), "(erasure.failing), (recovery.unsettled)");
}

TEST_F(FindingsTest, ALimitsRefusalsOutlastItsWindow) {
  for (int i = 0; i < 8; ++i) release("support");
  EXPECT_EQ(kinds(), "");
  release("support");
  EXPECT_EQ(kinds(), "limit.near");
  release("support");
  EXPECT_EQ(kinds(), "limit.reached");
  EXPECT_EQ(kinds(list_for("app", ledger, now)), "");
  refuse(100, "limit.exceeded");
  now += kDayMs;
  EXPECT_EQ(kinds(), "limit.refused");
}

TEST_F(FindingsTest, ASuspensionStaysUntilItIsLifted) {
  const Hash suspended = order("suspend party acme");
  const std::string id = first().id;
  order("resume " + to_hex(suspended.view()));
  order("revoke certificates of app before " + to_rfc3339(now));
  EXPECT_EQ(kinds(), "(suspension.ordered), certificate.revoked, suspension.lifted");
  EXPECT_EQ(listed().back().id, id);
  order("suspend flow support");
  now += 8 * kDayMs;
  EXPECT_EQ(kinds(), "suspension.ordered");
}

TEST_F(FindingsTest, ANewVersionEndsTicketsAndCanEndItself) {
  append("acme", TicketAsked{"desk", "why", 60, 1});
  EXPECT_EQ(kinds(), "ticket.waiting");
  EXPECT_EQ(first().parties, Parties{"treasury"});
  edit("support: {", "support: {until: 2026-12-22, ");
  terms += "until: 2026-12-23\n";
  adopt_terms();
  EXPECT_EQ(kinds(), "agreement.adopted, flow.ending");
  now += 30 * kDayMs;
  EXPECT_EQ(kinds(), "agreement.ending, flow.ended");
  now += 8 * kDayMs;
  EXPECT_EQ(kinds(), "agreement.ended");
}

TEST_F(FindingsTest, AKeyThatOthersReplacedIsCritical) {
  edit(public_key("treasury", 't'), public_key("treasury", 'x'));
  adopt_terms({kOperator, kTrustee});
  EXPECT_EQ(first().kind, "key.replaced");
  EXPECT_EQ(first().parties, Parties{"treasury"});
}

TEST_F(FindingsTest, AWorkloadIsFollowedFromItsSubmission) {
  const auto statement = sealed::workload_statement("web", 1, {{{"main", sha256("image")}}});
  sealed::Envelope envelope{sealed::to_json(statement).value(), {}};
  for (const std::size_t signer : {kOperator, kOverseer}) envelope.sign(keys[signer]);
  const Hash hash = sha256(envelope.encode());
  documents[ledger::document_path(DocumentKind::statement, hash)] = envelope.encode();
  append("acme", ModuleSubmitted{"web", 1, statement.module, hash, 1});
  EXPECT_EQ(kinds(), "release.waiting");
  EXPECT_EQ(first().parties, Parties{"treasury"});
  append("acme",
         ModuleReleased{"web", 1, statement.module, hash, {public_key("acme", 'a'), public_key("treasury", 't')}});
  const std::uint64_t instance = append("site", WorkloadStarted{"web", 1, statement.module, {sha256("image")}, "east"});
  now += 36 * kHourMs;
  EXPECT_EQ(kinds(), "release.new");
  since = ++now;
  append("site", WorkloadSaved{"web", instance, "failed"});
  EXPECT_EQ(kinds(), "snapshot.failed, snapshot.overdue");
  append("site", WorkloadRestored{"web", instance, append("site", WorkloadSaved{"web", instance, "saved"})});
  EXPECT_EQ(kinds(), "(snapshot.failed), snapshot.restored");
  since = ++now;
  for (int i = 0; i < 2; ++i) append("site", WorkloadBlocked{"web", instance, {"dns secret.example"}, {3}});
  EXPECT_EQ(first().reported_by, "gateway");
  EXPECT_FALSE(first().values.contains("count"));
}

class SnapshotFindingsTest : public FindingsTest {
 protected:
  void release_and_start(std::uint32_t number) {
    const Hash image = sha256(std::to_string(number));
    const auto statement = sealed::workload_statement("web", number, {{{"main", image}}});
    sealed::Envelope envelope{sealed::to_json(statement).value(), {}};
    for (const std::size_t signer : {kOperator, kOverseer}) envelope.sign(keys[signer]);
    const Hash hash = sha256(envelope.encode());
    documents[ledger::document_path(DocumentKind::statement, hash)] = envelope.encode();
    append("acme", ModuleSubmitted{"web", number, statement.module, hash, 1});
    append("acme", ModuleReleased{
                       "web", number, statement.module, hash, {public_key("acme", 'a'), public_key("treasury", 't')}});
    if (ledger.held_anywhere("web")) append("oak", WorkloadRehearsed{"web", number, "skipped"});
    instance = append("site", WorkloadStarted{"web", number, statement.module, {image}, "east"});
    since = ++now;
  }
  std::uint64_t save(const char* result) { return append("site", WorkloadSaved{"web", instance, result}); }

  std::uint64_t instance = 0;
};

class BlockedFindingsTest : public SnapshotFindingsTest {
 protected:
  /// Returns the number of findings afterwards.
  std::ptrdiff_t block(const std::string& attempt) {
    if (instance == 0) release_and_start(1);
    append("site", WorkloadBlocked{"web", instance, {attempt}, {1}});
    return std::ranges::count(listed(), "workload.blocked", &Finding::kind);
  }
};

TEST_F(BlockedFindingsTest, VisitorsAreNoFindingAndHideNone) {
  for (const char* each : {"range web", "closed web", "limit web", "too many connections", "unreachable mail"})
    EXPECT_EQ(block(each), 0);
  std::ptrdiff_t count = 0;
  for (const char* each : {"dns a", "dns b", "tcp a:443", "udp", "server-name a at mail", "redirect web", "new word"}) {
    EXPECT_EQ(block(each), ++count);
    EXPECT_EQ(block(each), count);
  }
  EXPECT_EQ(first().values.at("state"), "outbound");
  const auto for_operator = list_for("acme", ledger, now);
  EXPECT_EQ(kinds(for_operator), "release.new, workload.blocked");
  EXPECT_EQ(to_json(for_operator).at(0), to_json(list(outsider, now)).at(0));
}

TEST_F(BlockedFindingsTest, AFloodOfLookupsIsBoundedAndHidesNoConnection) {
  for (int i = 0; i < 20; ++i) block("dns " + std::to_string(i));
  now += 20 * kHourMs;
  EXPECT_EQ(block("dns late"), Incidents::kBlockedRunsPerDay);
  EXPECT_EQ(block("tcp a:443"), Incidents::kBlockedRunsPerDay + 1);
  now += 5 * kHourMs;
  for (int i = 0; i < 2; ++i) EXPECT_EQ(block("dns late"), Incidents::kBlockedRunsPerDay + 2);
}

TEST_F(FindingsTest, AnExpiryKeepsItsIdAndNeedsAnAgreedName) {
  const UnixMillis until = now + 30 * kDayMs;
  const std::vector<Expiry> all{{Expiry::What::client, "app", now, until},
                                {Expiry::What::client, "call us", now, until},
                                {Expiry::What::server, "call us", now, until},
                                {Expiry::What::https, "web", now + 1, until}};
  std::vector<Finding> early, late;
  add_expiries(early, *ledger.plan(), all, now);
  ASSERT_EQ(early.size(), 1U);
  EXPECT_EQ(joined(early[0].parties), "oak, app");
  add_expiries(late, *ledger.plan(),
               expiries_in_status("{\"attention\":" + boost::json::serialize(to_json(early)) + "}"), until);
  EXPECT_EQ(late.at(0).id, early[0].id);
  EXPECT_GT(late[0].severity, early[0].severity);
  for (const UnixMillis hours : {1, 24, 160, 45 * 24, 90 * 24, 365 * 24})
    EXPECT_LT(notice_period(hours * kHourMs), hours * kHourMs / 3);
}

TEST_F(SnapshotFindingsTest, OnlyTheFirstAttemptAfterAReplacingReleaseCounts) {
  release_and_start(1);
  save("failed");
  EXPECT_EQ(kinds(), "snapshot.failed");
  release_and_start(2);
  for (const char* result : {"saved", "failed", "saved"}) save(result);
  EXPECT_EQ(kinds().find("snapshot.missed"), std::string::npos);
  release_and_start(3);
  EXPECT_EQ(kinds(), "");
  for (const char* result : {"failed", "failed", "saved"}) save(result);
  EXPECT_EQ(kinds(), "(snapshot.failed), snapshot.missed");
  EXPECT_EQ(first().values.at("version"), "3");
}

TEST_F(SnapshotFindingsTest, AFailedTestStaysUntilOnePasses) {
  release_and_start(1);
  append("site", WorkloadTested{"web", instance, save("saved"), "failed", {"vault"}});
  const std::uint64_t next = save("saved");
  since = ++now;
  EXPECT_EQ(kinds(), "snapshot.unrestorable");
  append("site", WorkloadTested{"web", instance, next, "passed", {}});
  EXPECT_EQ(kinds(), "(snapshot.unrestorable)");
}

TEST_F(SnapshotFindingsTest, ATestIsOverdueOnlyUnderItsTermAndAfterTheFirstSnapshot) {
  edit("{keep: 7d}", "{every: 20d, keep: 60d, test-every: 2d}");
  adopt_terms();
  release_and_start(1);
  now += 4 * kDayMs;
  const std::uint64_t saved = save("saved");
  since = now += 3 * kDayMs;
  EXPECT_EQ(kinds(), "");
  ++now;
  EXPECT_EQ(kinds(), "snapshot.untested");
  append("site", WorkloadTested{"web", instance, saved, "passed", {}, true});
  EXPECT_EQ(kinds(), "");
  edit(", test-every: 2d", "");
  adopt_terms();
  since = now += 4 * kDayMs;
  EXPECT_EQ(kinds(), "");
}

TEST_F(SnapshotFindingsTest, AnExpiryIsUrgentUntilTheNextGoodSnapshot) {
  release_and_start(1);
  save("saved");
  now += 84 * kHourMs;
  EXPECT_EQ(kinds(), "snapshot.overdue");
  ++now;
  const Finding early = first();
  EXPECT_EQ(early.kind, "snapshot.expiring");
  EXPECT_EQ(early.severity, Severity::critical);
  edit("keep: 7d}}", "keep: 30d}}");
  adopt_terms();
  since = now += 100 * kHourMs;
  EXPECT_EQ(first().id, early.id);
  EXPECT_NE(first().text.find("expired"), std::string::npos);
  save("saved");
  now += 100 * kHourMs;
  EXPECT_EQ(kinds(), "snapshot.overdue");
}

TEST_F(SnapshotFindingsTest, KeepLastCoversOnlySnapshotsThatWereTakenUnderIt) {
  release_and_start(1);
  save("saved");
  edit("keep: 7d}}", "keep: 7d, keep-last: true}}");
  adopt_terms();
  since = now += 200 * kHourMs;
  EXPECT_EQ(first().kind, "snapshot.expiring");
  save("saved");
  edit("keep: 7d, keep-last", "keep: 8d, keep-last");
  adopt_terms();
  since = now += 300 * kHourMs;
  EXPECT_EQ(kinds(), "snapshot.overdue");
}

TEST_F(FindingsTest, AFailedBorderCheckStaysUntilOnePasses) {
  edit("runs-as: site", "runs-as: site, runs-on: kubernetes");
  adopt_terms();
  append("oak", WorkloadChecked{"web", "listener", {"open"}, "failed"});
  now += 90 * kDayMs;
  EXPECT_EQ(kinds(list(outsider, now)), "border.failed, unknown.private");
  append("oak", WorkloadChecked{"web", "listener", {}, "passed"});
  EXPECT_EQ(kinds(), "(border.failed)");
}

TEST_F(FindingsTest, EscrowNeedsFreshCopiesThatPassARehearsal) {
  terms += "escrow: {keyholders: [trustee, overseer], threshold: 2}\n";
  adopt_terms();
  since = now += 2 * kDayMs;
  EXPECT_EQ(kinds(), "");
  now += 1;
  EXPECT_EQ(kinds(), "escrow.overdue");
  const std::uint64_t backup = append("treasury", EscrowFetched{});
  append("treasury", EscrowStored{backup});
  const Hash allowed = order("rehearse party treasury until " + to_rfc3339(now + kHourMs), {kOperator, kOverseer});
  append("treasury", EscrowRehearsed{allowed, backup, "failed"});
  EXPECT_EQ(kinds(), "rehearsal.allowed, rehearsal.failed");
  append("treasury", EscrowRehearsed{allowed, backup, "passed"});
  EXPECT_EQ(kinds(), "(rehearsal.failed), rehearsal.allowed");
}

TEST_F(FindingsTest, ASuccessionWithAGap) {
  edit(public_key("oak", 'o'), public_key("newco", 'n'));
  edit("oak:", "newco:");
  edit(public_key("log.example", '1'), public_key("log.example", '2'));
  append("oak", HandoverStarted{{publish_terms({kOperator, kOverseer}), "newco", "https://newco.example"}});
  EXPECT_EQ(kinds(), "handover.started");
  terms += "gap: {from: 2, to: 9, root: \"" + to_base64(sha256("root").view()) + "\"}\n";
  adopt_terms({kOperator, kOverseer});
  EXPECT_EQ(kinds(), "(handover.started), agreement.adopted, log.gap, log.rekeyed, trustee.changed");
}

TEST_F(FindingsTest, ProposalsAreNotTrusted) {
  const auto read = [this](const std::string& response) {
    std::vector<Finding> out;
    add_proposals(out, *ledger.plan(), response, now);
    return out;
  };
  EXPECT_EQ(kinds(read(R"({"proposals":[]})")), "");
  for (const char* response : {"", "[]", R"({"proposals":[{"id":"x"}]})"})
    EXPECT_EQ(kinds(read(response)), "unknown.proposals");
  const Finding waiting =
      read(R"({"proposals":[{"at":"2026-11-23T00:00:00Z","by":"call us","version":2,"id":")" + std::string(64, 'a') +
           R"(","to-sign":["oak","treasury","x"],"declined":[{"party":"oak"}]}]})")
          .at(0);
  EXPECT_EQ(waiting.text, "Version 2 of the agreement, proposed by ?, is waiting for signatures.");
  EXPECT_EQ(waiting.parties, Parties{"treasury"});
}

}  // namespace
}  // namespace holdfast::findings
