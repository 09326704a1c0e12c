#include "ledger/governance/custody.h"

#include <gtest/gtest.h>

#include <boost/algorithm/string/replace.hpp>

#include "agreement/agreement.h"
#include "agreement/signing/succession.h"
#include "ledger/governance/lineage.h"
#include "ledger/governance/rehearsal.h"
#include "ledger/log_test.h"

namespace holdfast::ledger::testing {
namespace {

class CustodyTest : public LogTest {
 protected:
  using Signers = std::vector<std::string>;

  static SigningKey key_of(const std::string& name, char seed) {
    return *SigningKey::from_seed(name, std::string(32, seed));
  }
  static std::string public_key(const std::string& name, char seed) { return key_of(name, seed).verifier().text(); }
  static std::string edit(const std::string& text, const std::string& from, const std::string& to) {
    EXPECT_NE(text.find(from), std::string::npos) << from;
    return boost::replace_all_copy(text, from, to);
  }
  static Note sign_as(const std::string& text, const Signers& signers) {
    Note note = *Note::create(text);
    for (const std::string& name : signers) note.sign(key_of(name, name[0]));
    return note;
  }
  template <class T>
  static std::string outcome(const Result<T>& result) {
    return result ? "" : std::string(result.error().slug);
  }
  static std::string check_takeover(const std::string& before, const std::string& next, const Signers& signers) {
    const auto in_force = agreement::compile(before), proposed = agreement::compile(next);
    if (!in_force || !proposed) return outcome(in_force) + outcome(proposed);
    return outcome(agreement::check_succession(**in_force, **proposed, sign_as(next, signers)));
  }

  Hash publish(const std::string& text, const Signers& signers) {
    documents[document_path(DocumentKind::agreement, sha256(text))] = sign_as(text, signers).encode();
    return sha256(text);
  }
  std::string adopt_text(const std::string& text, const Signers& signers) {
    AgreementAdopted adopted{publish(text, signers), "test", ++version, {}};
    for (const std::string& name : signers) adopted.signed_by.push_back(public_key(name, name[0]));
    return put("acme", adopted);
  }
  std::string gap_order() const {
    Order order;
    order.agreement = "test";
    order.does = Order::Does::declare;
    order.what = Order::What::gap;
    order.gap = gap;
    order.signed_at = now;
    order.reason = "the disk failed";
    return order.text();
  }
  std::string rehearsal_order(const std::string& what) const {
    return "Holdfast order\nagreement: test\norder: rehearse " + what + "\nsigned: " + to_rfc3339(now) + "\n";
  }
  /// Continues with the ledger that its snapshot gives.
  void reload() {
    const Bytes snapshot = ledger.snapshot();
    auto restored = Ledger::restore(snapshot, reader());
    ASSERT_TRUE(restored);
    EXPECT_EQ(restored->snapshot(), snapshot);
    EXPECT_FALSE(Ledger::restore(ByteView(snapshot).substr(0, snapshot.size() - 1), reader()));
    ledger = std::move(*restored);
  }
  void SetUp() override { ASSERT_EQ(adopt_text(first, everybody), ""); }

  const Signers everybody{"acme", "oak", "treasury"};
  const Signers others{"acme", "treasury"};
  const agreement::Gap gap{1, 9, sha256("root")};
  const std::string gap_line = "gap: {from: 1, to: 9, root: \"" + to_base64(gap.root.view()) + "\"}\n";
  const std::string old_log = public_key("log.example", '1'), new_log = public_key("log.example", '2');
  const std::string trustee_rule = "  trustee: {signed-by: [operator, overseer]}\n";
  const std::string first = "holdfast: 1\nagreement: test\nversion: 1\nlog: " + old_log + "\n" + parties("CN") +
                            R"(subjects: {country: US, served-by: [oak]}
escrow: {keyholders: [operator, trustee, overseer], threshold: 2}
collections:
  profile: {from: [app], keep: 5y, fields: {email: {type: text, category: user.contact.email}}}
flows:
  support: {to: acme, use: essential.service, gives: {profile: {email: token}}}
changes:
  agreement: {signed-by: [operator, trustee, overseer]}
)" + trustee_rule;
  const std::string rekeyed = edit(edit(first, "version: 1", "version: 2"), old_log, new_log);
  const std::string succeeded =
      edit(edit(edit(rekeyed, public_key("oak", 'o'), public_key("newco", 'n')), "oak:", "newco:"), "[oak]", "[newco]");
};

TEST_F(CustodyTest, ASuccessionNeedsItsQuorumButNotTheTrustee) {
  EXPECT_EQ(check_takeover(first, succeeded, others), "");
  EXPECT_EQ(check_takeover(first, edit(succeeded, "threshold: 2", "threshold: 3") + gap_line, others), "");
  EXPECT_EQ(check_takeover(first, succeeded, {"acme", "oak", "newco"}), "agreement.quorum");
  EXPECT_EQ(check_takeover(edit(first, trustee_rule, ""), edit(succeeded, trustee_rule, ""), others),
            "agreement.quorum");
  EXPECT_EQ(check_takeover(first, rekeyed, everybody), "agreement.succession.none");
  EXPECT_EQ(check_takeover(first, edit(succeeded, new_log, old_log), everybody), "agreement.succession.none");
  EXPECT_EQ(check_takeover(first, edit(succeeded, new_log, public_key("other.example", '2')), everybody),
            "agreement.log.origin");
  EXPECT_EQ(check_takeover(first, edit(succeeded, "keep: 5y", "keep: 6y"), everybody), "agreement.offline.collections");
}

TEST_F(CustodyTest, AnOlderAgreementGetsTheRollbackCheckWithItsNextVersion) {
  agreement::Plan witnessed;
  witnessed.parties = ledger.plan()->parties;
  witnessed.witnesses.groups.emplace_back();
  Custody custody;
  custody.adopt(nullptr, witnessed, 2, 0, now);
  EXPECT_FALSE(custody.checks_rollback);
  custody.adopt(&witnessed, witnessed, 3, 1, now);
  EXPECT_TRUE(custody.checks_rollback);
  custody.adopt(&witnessed, *ledger.plan(), 3, 2, now);
  EXPECT_FALSE(custody.checks_rollback) << "this version names no witnesses";
}

TEST_F(CustodyTest, TheTrusteeIsNotOneOfAnyTwo) {
  const std::string any = "  trustee: {signed-by: any 2}\n";
  const std::string before = edit(first, trustee_rule, any), next = edit(succeeded, trustee_rule, any);
  EXPECT_EQ(check_takeover(before, next, others), "");
  EXPECT_EQ(check_takeover(before, next, {"acme", "oak"}), "agreement.quorum");
}

TEST_F(CustodyTest, OtherChangesNeedTheUsualQuorum) {
  for (const std::string& next :
       {edit(succeeded, "email: token", "email: clear"), edit(succeeded, "[newco]", "[acme]"),
        edit(succeeded, "country: CN", "country: US"), edit(succeeded, trustee_rule, ""),
        edit(succeeded, public_key("treasury", 't'), public_key("treasury", 'x')), succeeded + "auditors: [acme]\n"}) {
    EXPECT_EQ(check_takeover(first, next, others), "agreement.quorum") << next;
    EXPECT_EQ(check_takeover(first, next, everybody), "") << next;
  }
  EXPECT_EQ(adopt_text(rekeyed, others), "agreement.quorum");
}

TEST_F(CustodyTest, ACopyIsAsOldAsItsFetch) {
  EXPECT_NE(put("app", EscrowFetched{}), "");
  EXPECT_EQ(put("treasury", EscrowStored{0}), "escrow.backup.stale");
  ASSERT_EQ(put("treasury", EscrowFetched{}), "");
  ASSERT_EQ(put("treasury", EscrowFetched{}), "");
  now += 1000;
  reload();
  EXPECT_EQ(put("treasury", EscrowStored{1}), "escrow.backup.stale");
  EXPECT_EQ(put("acme", EscrowStored{2}), "escrow.backup.stale");
  ASSERT_EQ(put("treasury", EscrowStored{2}), "");
  ASSERT_EQ(adopt_text(succeeded, others), "");
  reload();
  EXPECT_EQ(ledger.custody().keyholders.at("treasury").stored.at, now - 1000);
  EXPECT_EQ(ledger.custody().keyholders.at("newco").since, now);
  EXPECT_FALSE(ledger.custody().keyholders.contains("oak"));
}

TEST_F(CustodyTest, OnlyAnAdoptionFollowsTheStop) {
  const Successor successor{publish(succeeded, {"acme"}), "newco", "https://new.example"};
  EXPECT_EQ(put("oak", HandoverStarted{successor}), "agreement.quorum");
  publish(succeeded, others);
  EXPECT_NE(put("acme", HandoverStarted{successor}), "");
  EXPECT_EQ(put("oak", HandoverStarted{{successor.document, "acme", successor.address}}), "handover.successor");
  EXPECT_EQ(put("oak", HandoverStarted{{successor.document, "newco", "new.example"}}), "handover.address");
  ASSERT_EQ(put("oak", HandoverStarted{successor}), "");
  EXPECT_EQ(put("treasury", EscrowFetched{}), "");
  ASSERT_EQ(put("oak", HandoverStopped{successor}), "");
  reload();
  EXPECT_EQ(put("treasury", EscrowFetched{}), "handover.moved");
  ASSERT_EQ(adopt_text(succeeded, others), "");
  reload();
  EXPECT_EQ(put("treasury", EscrowFetched{}), "");
  const Custody::Change change = ledger.custody().changes.at(0);
  EXPECT_EQ(change.former, "oak");
  EXPECT_EQ(change.trustee, "newco");
  EXPECT_EQ(change.log_key, new_log);
  EXPECT_TRUE(change.is_handover);
}

TEST_F(CustodyTest, ANewTrusteeMayKeepTheName) {
  ASSERT_EQ(adopt_text(rekeyed, everybody), "");
  EXPECT_EQ(ledger.custody().holders.size(), 1U);
  EXPECT_EQ(ledger.custody().key_epoch, 0U);
  now += 1000;
  const std::string third =
      edit(edit(first, "version: 1", "version: 3"), public_key("oak", 'o'), public_key("oak", 'x'));
  ASSERT_EQ(adopt_text(third, others), "");
  reload();
  EXPECT_EQ(ledger.custody().holders.at(0).until, now);
  EXPECT_EQ(ledger.custody().trustee().since, now);
  EXPECT_EQ(ledger.custody().key_epoch, 2U);
}

TEST_F(CustodyTest, EachAbandonedSuccessorStaysInTheHistory) {
  const Successor one{publish(succeeded, others), "newco", "https://new.example"};
  Successor other = one;
  other.document = publish(edit(succeeded, public_key("newco", 'n'), public_key("newco", 'x')), others);
  for (const Successor& each : {one, one}) ASSERT_EQ(put("oak", HandoverStarted{each}), "");
  EXPECT_EQ(ledger.custody().key_epoch, 0U);
  for (const Successor& each : {other, one}) ASSERT_EQ(put("oak", HandoverStarted{each}), "");
  EXPECT_EQ(ledger.custody().key_epoch, 4U);
  ASSERT_EQ(adopt_text(edit(first, "version: 1", "version: 2"), everybody), "");
  reload();
  EXPECT_EQ(ledger.custody().key_epoch, 5U);
  ASSERT_EQ(ledger.custody().holders.size(), 3U);
  for (const Custody::Holder& each : ledger.custody().holders) {
    EXPECT_EQ(each.is_current(now), each.party == "oak");
    EXPECT_FALSE(each.took_over);
  }
}

TEST_F(CustodyTest, ASnapshotOfAnotherVersionAsksForAReplay) {
  Bytes snapshot = ledger.snapshot();
  ASSERT_TRUE(Ledger::restore(snapshot, reader()));
  --snapshot[snapshot.find('\n') - 1];
  EXPECT_EQ(outcome(Ledger::restore(snapshot, reader())), "ledger.snapshot.outdated");
}

TEST_F(CustodyTest, TheTransferKeyIsNewAfterARehearsalAndAfterItsOrder) {
  const std::string until = " until " + to_rfc3339(now + 1000);
  for (const std::string& wrong :
       {std::string("party treasury"), "flow support" + until, "party treasury acme" + until})
    EXPECT_EQ(outcome(Order::parse(rehearsal_order(wrong))), "order.malformed") << wrong;
  EXPECT_EQ(outcome(check_rehearsal_order(*ledger.plan(), sign_as(gap_order(), others), now)), "order.rehearsal.other");
  const Note order = sign_as(rehearsal_order("party treasury" + until), others);
  const auto given = ledger.judge_order(order, now);
  ASSERT_TRUE(given);
  documents[document_path(DocumentKind::order, given->document)] = order.encode();
  const auto epoch_after = [&](const std::string& party, const Event& event) {
    EXPECT_EQ(put(party, event), "");
    reload();
    return ledger.custody().key_epoch;
  };
  EXPECT_EQ(epoch_after("acme", *given), 0U);
  EXPECT_EQ(epoch_after("treasury", EscrowFetched{}), 0U);
  EXPECT_EQ(epoch_after("treasury", EscrowRehearsed{given->document, 2, "failed"}), 3U);
  EXPECT_FALSE(ledger.custody().holders.back().has_passed);
  now += 1000;
  EXPECT_EQ(outcome(check_rehearsal_order(*ledger.plan(), order, now)), "order.ended");
  EXPECT_EQ(epoch_after("treasury", EscrowFetched{}), 4U);
  EXPECT_EQ(epoch_after("treasury", EscrowRehearsed{given->document, 2, "passed"}), 4U);
  EXPECT_EQ(epoch_after("treasury", EscrowFetched{}), 4U);
  EXPECT_TRUE(ledger.custody().holders.back().has_passed);
}

TEST_F(CustodyTest, AFailedSnapshotKeepsTheLastGoodOne) {
  Custody written = ledger.custody(), read;
  written.take_snapshot({}, WorkloadSaved{"web", 1, "final"}, {5, now});
  written.take_snapshot({}, WorkloadSaved{"web", 1, "failed"}, {6, now + 1000});
  written.take_snapshot({}, WorkloadRestored{"web", 7, 5}, {8, now + 2000});
  Bytes bytes;
  written.encode(bytes);
  ByteReader in(bytes);
  read.decode(in);
  ASSERT_TRUE(in.done());
  const Custody::Snapshots& last = read.snapshots.at("web");
  EXPECT_TRUE(last.is_final);
  EXPECT_EQ(std::vector({last.saved.entry, last.failed.entry, last.restored.entry, last.restored_snapshot}),
            (std::vector<std::uint64_t>{5, 6, 8, 5}));
}

TEST_F(CustodyTest, AProofIsStoredAndEndsIfItsSnapshotFailsLater) {
  Custody written = ledger.custody(), read;
  written.take_snapshot({}, WorkloadSaved{"web", 1, "saved"}, {5, now});
  written.take_snapshot({}, WorkloadTested{"web", 1, 5, "passed", {}, true}, {6, now + 1000});
  written.take_snapshot({}, WorkloadSaved{"web", 1, "saved"}, {7, now + 2000});
  written.take_snapshot({}, WorkloadTested{"web", 1, 7, "failed", {}}, {8, now + 3000});
  Bytes bytes;
  written.encode(bytes);
  ByteReader in(bytes);
  read.decode(in);
  ASSERT_TRUE(in.done());
  const Custody::Snapshots& last = read.snapshots.at("web");
  EXPECT_TRUE(last.proven.entry == 5 && last.proven.at == now && last.proven_at == now + 1000);
  read.take_snapshot({}, WorkloadTested{"web", 1, 5, "failed", {}}, {9, now + 4000});
  EXPECT_EQ(last.proven.entry, 0U);
}

TEST_F(CustodyTest, AGapThatALaterVersionRepeatsCountsOnce) {
  ASSERT_EQ(adopt_text(succeeded + gap_line, others), "");
  ASSERT_EQ(adopt_text(edit(succeeded, "version: 2", "version: 3") + gap_line, {"acme", "newco", "treasury"}), "");
  reload();
  ASSERT_EQ(ledger.custody().gaps.size(), 1U);
  EXPECT_TRUE(ledger.custody().gaps[0].gap == gap);
  EXPECT_FALSE(ledger.custody().changes.at(0).is_handover);
}

TEST_F(CustodyTest, AGapOrderHasOneSpelling) {
  const auto order = Order::parse(gap_order());
  ASSERT_TRUE(order);
  EXPECT_TRUE(order->gap == gap);
  for (const char* wrong : {"declare gap 9 to 1 after ", "declare gap 01 to 9 after ", "suspend gap 1 to 9 after ",
                            "declare gap 1 to 9 before ", "declare gap 1 to 9 after AAAA", "declare party "})
    EXPECT_EQ(outcome(Order::parse(edit(gap_order(), "declare gap 1 to 9 after ", wrong))), "order.malformed") << wrong;
}

TEST_F(CustodyTest, TheLineageHasEveryKeyAndGap) {
  EXPECT_EQ(outcome(ledger.judge_order(sign_as(gap_order(), {"acme", "oak"}), now)), "agreement.gap.quorum");
  const Note order = sign_as(gap_order(), others);
  const auto given = ledger.judge_order(order, now);
  ASSERT_TRUE(given);
  documents[document_path(DocumentKind::order, given->document)] = order.encode();
  ASSERT_EQ(put("acme", *given), "");
  ASSERT_EQ(adopt_text(succeeded, others), "");
  reload();
  Lineage lineage;
  for (const std::string& path : lineage_paths(ledger)) ASSERT_EQ(outcome(lineage.follow(documents.at(path))), "");
  ASSERT_EQ(lineage.log_keys().size(), 2U);
  EXPECT_EQ(lineage.log_keys().back().text(), new_log);
  EXPECT_TRUE(lineage.gaps().at(0) == gap);
  EXPECT_EQ(lineage_paths(ledger, 2).size(), 1U);
}

TEST_F(CustodyTest, TheLineageFollowsOnlyWhatAQuorumSigned) {
  Lineage lineage;
  const auto follow = [&](const std::string& text, const Signers& signers) {
    return outcome(lineage.follow(sign_as(text, signers).encode()));
  };
  ASSERT_EQ(follow(first, everybody), "");
  EXPECT_EQ(follow(gap_order(), {"oak"}), "agreement.gap.quorum");
  EXPECT_EQ(follow(succeeded + gap_line, {"oak", "newco"}), "agreement.quorum");
  EXPECT_EQ(follow(edit(succeeded, "email: token", "email: clear"), others), "agreement.quorum");
  EXPECT_TRUE(lineage.gaps().empty());
  EXPECT_EQ(lineage.log_keys().size(), 1U);
  ASSERT_EQ(follow(rekeyed, everybody), "");
  ASSERT_EQ(follow(first, everybody), "");
  EXPECT_EQ(lineage.log_keys().back().text(), new_log);
}

}  // namespace
}  // namespace holdfast::ledger::testing
