// The rules for confined workloads, and the state that they need.
#include "ledger/modules/workloads.h"

#include "ledger/log_test.h"
#include "sealed/provenance/statement.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

class WorkloadsTest : public testing::LogTest {
 protected:
  static constexpr UnixMillis kOneDay = 86'400'000;

  void SetUp() override {
    adopt_with(1, "1000B per day");
    release("django");
    east = start("east");
    west = start("west");
  }

  void adopt_with(unsigned number, const std::string& limit, const std::string& destination = "mail") {
    adopt(number,
          "subjects: {country: US, served-by: [app]}\nauditors: [treasury]\n" + parties("US") +
              "  mailer: {role: recipient, country: US}\nworkloads:\n  web:\n    runs-as: app\n    destinations:\n     "
              " " +
              destination + ": {host: mail.example, port: 443, party: mailer, use: essential.service, limit: " + limit +
              "}\n    ports:\n      https: {port: 8443, to: subjects, limit: 1MiB per address and hour}\n"
              "    logs: {to: mailer, use: essential.service, approved-by: overseer, for-at-most: 4h}\n",
          "  module: {signed-by: [operator]}\n  suspend: {signed-by: overseer}\n");
  }
  void release(const std::string& image) {
    statement = sealed::workload_statement("web", ++releases, {{{"main", sha256(image)}}});
    sealed::Envelope envelope{sealed::to_json(statement).value(), {}};
    envelope.sign(keys[0]);
    const Hash hash = sha256(envelope.encode());
    documents[document_path(DocumentKind::statement, hash)] = envelope.encode();
    images = {sha256(image)};
    ASSERT_EQ(put("acme", ModuleSubmitted{"web", releases, statement.module, hash, 1}), "");
    ASSERT_EQ(put("acme", ModuleReleased{"web", releases, statement.module, hash, {keys[0].verifier().text()}}), "");
  }
  WorkloadStarted started(const std::string& machine) const {
    return {"web", releases, statement.module, images, machine};
  }
  std::uint64_t start(const std::string& machine) {
    EXPECT_EQ(put("app", started(machine)), "");
    return index - 1;
  }
  /// Returns the order's hash.
  std::string order(const std::string& says) {
    Note note =
        *Note::create("Holdfast order\nagreement: test\norder: " + says + "\nsigned: " + to_rfc3339(now) + "\n");
    note.sign(keys[2]);
    const OrderGiven given = ledger.judge_order(note, now).value();
    documents[document_path(DocumentKind::order, given.document)] = note.encode();
    EXPECT_EQ(put("treasury", given), "");
    return to_hex(given.document.view());
  }

  Entry split(Event event) const { return {now, version, "app", std::move(event), PrivateSalt{}}; }
  Entry leaf_only(Event event) const { return Entry::decode(leaf_of(split(std::move(event)).encode())).value(); }
  /// Like `put`, for an entry that is made already.
  std::string append(const Entry& entry) {
    const auto right = ledger.admit(entry);
    if (right) ledger.apply(index++, entry);
    return right ? "" : std::string(right.error().slug);
  }
  static Reservation of_mail(std::uint64_t instance, std::uint64_t bytes) {
    return {"web", instance, "mail", "mailer", bytes};
  }
  std::string connect(std::uint64_t instance, std::uint64_t bytes) {
    return append(split(WorkloadConnected{of_mail(instance, bytes)}));
  }
  std::string report(std::uint64_t instance, std::uint64_t sent, std::uint64_t returned) {
    return append(split(WorkloadTraffic{"web", instance, "mail", 1, sent, 0, returned}));
  }
  std::uint64_t left() const {
    return ledger.workloads().left("web", ledger.plan()->workloads.at(0).destinations.at(0), now);
  }

  sealed::ModuleStatement statement;
  std::vector<Hash> images;
  std::uint32_t releases = 0;
  std::uint64_t east = 0, west = 0;
};

TEST_F(WorkloadsTest, InstancesShareALimitUntilItsWindowEnds) {
  EXPECT_EQ(connect(east, 600), "");
  EXPECT_EQ(connect(west, 401), "workload.limit");
  EXPECT_EQ(append(split(WorkloadReserved{of_mail(west, 400)})), "");
  EXPECT_EQ(connect(east, 1), "workload.limit");
  EXPECT_EQ(connect(east, 0), "") << "a connection can use bytes that were reserved before";
  EXPECT_EQ(ledger.workloads().usage("web", "mail").connections, 2u);
  now += kOneDay - 1;
  EXPECT_EQ(connect(east, 1), "workload.limit");
  now += 1;
  EXPECT_EQ(connect(east, 1000), "");
}

TEST_F(WorkloadsTest, AnInstanceReturnsOnlyItsOwnUnsentBytes) {
  ASSERT_EQ(connect(east, 600), "");
  ASSERT_EQ(connect(west, 100), "");
  EXPECT_EQ(report(west, 0, 101), "workload.returned");
  EXPECT_EQ(report(east, 500, 101), "workload.returned");
  EXPECT_EQ(report(east, 500, 0), "");
  EXPECT_EQ(report(east, 0, 101), "workload.returned") << "bytes that were reported earlier stay spent";
  EXPECT_EQ(report(east, 0, 100), "");
  EXPECT_EQ(report(east, 0, 1), "workload.returned");
  EXPECT_EQ(left(), 400u);
  EXPECT_EQ(append(split(WorkloadTraffic{"web", west, "https", 1, 0, 0, 1})), "workload.returned");
}

TEST_F(WorkloadsTest, BytesOfAnEarlierWindowCannotBeReturned) {
  ASSERT_EQ(connect(east, 1000), "");
  now += kOneDay;
  ASSERT_EQ(connect(west, 1000), "");
  EXPECT_EQ(report(east, 0, 1), "workload.returned");
  EXPECT_EQ(report(east, 300, 0), "");
  EXPECT_EQ(left(), 0u);
}

TEST_F(WorkloadsTest, AReplacedInstanceForfeitsItsReservation) {
  ASSERT_EQ(connect(east, 600), "");
  const std::uint64_t restarted = start("east");
  EXPECT_EQ(connect(east, 0), "workload.instance.unknown");
  EXPECT_EQ(report(east, 0, 600), "workload.instance.unknown");
  EXPECT_EQ(report(restarted, 0, 600), "workload.returned");
  EXPECT_EQ(left(), 400u);
  EXPECT_EQ(connect(west, 1), "");
}

TEST_F(WorkloadsTest, AStoppedInstanceOnlyReportsItsTotals) {
  ASSERT_EQ(connect(east, 600), "");
  EXPECT_EQ(put("acme", WorkloadStopped{"web", east}), "party.wrong");
  EXPECT_EQ(put("oak", WorkloadStopped{"web", east}), "");
  EXPECT_EQ(put("app", WorkloadStopped{"web", east}), "workload.instance.stopped");
  EXPECT_EQ(connect(east, 0), "workload.instance.stopped");
  EXPECT_EQ(report(east, 100, 500), "");
  EXPECT_EQ(left(), 900u);
}

TEST_F(WorkloadsTest, ASuspensionOfEitherPartyStopsConnections) {
  for (const std::string party : {"mailer", "app"}) {
    const std::string suspension = order("suspend party " + party);
    EXPECT_EQ(connect(east, 1), "party.suspended") << party;
    EXPECT_EQ(report(east, 0, 0), "") << party;
    EXPECT_EQ(ledger.may_send(ledger.plan()->workloads.at(0), std::nullopt, now).has_value(), party == "mailer")
        << "only the workload's own suspension closes its port to subjects";
    order("resume " + suspension);
    EXPECT_EQ(connect(east, 1), "") << party;
  }
}

TEST_F(WorkloadsTest, ANewAgreementKeepsWhatADestinationHasUsed) {
  ASSERT_EQ(connect(east, 600), "");
  adopt_with(2, "700B per day");
  EXPECT_EQ(left(), 100u);
  Entry stale = split(WorkloadConnected{of_mail(east, 1)});
  stale.agreement = 1;
  EXPECT_EQ(append(stale), "agreement.version.stale");
  adopt_with(3, "500B per day");
  EXPECT_EQ(connect(east, 1), "workload.limit");
  adopt_with(4, "500B per day", "post");
  EXPECT_EQ(connect(east, 0), "workload.destination");
}

TEST_F(WorkloadsTest, OnlyTheReleaseInForceRuns) {
  const WorkloadStarted first = started("north");
  release("telemetry");
  EXPECT_EQ(connect(east, 0), "workload.release");
  EXPECT_EQ(put("app", first), "workload.release");
  WorkloadStarted mixed = started("north");
  mixed.images = first.images;
  EXPECT_EQ(put("app", mixed), "workload.images");
  const std::uint64_t second = start("east");
  EXPECT_EQ(connect(second, 0), "");
  ASSERT_EQ(put("acme", ModuleWithdrawn{"web", statement.module}), "");
  EXPECT_EQ(connect(second, 0), "workload.release");
  EXPECT_EQ(put("app", started("north")), "workload.release");
  EXPECT_EQ(put("app", WorkloadStopped{"web", second}), "");
}

TEST_F(WorkloadsTest, AnInvalidReservationStillCounts) {
  ledger.apply(index++, split(WorkloadConnected{of_mail(12345, 900)}));
  EXPECT_EQ(left(), 100u);
}

TEST_F(WorkloadsTest, KeepsOnlyTheMostRecentAttempts) {
  for (int i = 0; i < 300; ++i, ++now) {
    ASSERT_EQ(append(split(WorkloadBlocked{"web", east, {"dns always", "dns " + std::to_string(i)}, {2, 1}})), "");
  }
  const auto& attempts = ledger.workloads().attempts();
  EXPECT_EQ(attempts.size(), 200u);
  EXPECT_EQ(attempts.at({"web", "dns always"}).count, 600u);
  EXPECT_TRUE(attempts.contains({"web", "dns 299"}));
  EXPECT_FALSE(attempts.contains({"web", "dns 0"}));
  EXPECT_EQ(append(split(WorkloadBlocked{"web", east, {"dns a\nb"}, {1}})), "workload.attempts");
  EXPECT_EQ(append(split(WorkloadBlocked{"web", east, {std::string(301, 'a')}, {1}})), "workload.attempts");
}

TEST_F(WorkloadsTest, WithheldEntriesAreCheckedWithoutTheirBytes) {
  EXPECT_EQ(append(leaf_only(WorkloadConnected{of_mail(east, 5000)})), "");
  EXPECT_TRUE(ledger.is_partial());
  EXPECT_EQ(ledger.workloads().usage("web", "mail").connections, 1u);
  EXPECT_EQ(report(east, 0, 100), "") << "the reservation that it returns is not visible";
  EXPECT_EQ(append(leaf_only(WorkloadBlocked{"web", east, {"dns a"}, {1}})), "");
  EXPECT_TRUE(ledger.workloads().attempts().empty());
  EXPECT_EQ(append(leaf_only(WorkloadConnected{{"web", east, "other", "mailer", 1}})), "workload.destination");
  order("suspend party mailer");
  EXPECT_EQ(append(leaf_only(WorkloadConnected{of_mail(east, 1)})), "party.suspended");
}

TEST_F(WorkloadsTest, ASnapshotKeepsInstancesLimitsAndAttempts) {
  ASSERT_EQ(connect(east, 600), "");
  ASSERT_EQ(report(east, 200, 0), "");
  ASSERT_EQ(append(split(WorkloadBlocked{"web", east, {"dns a"}, {3}})), "");
  ASSERT_EQ(put("oak", WorkloadStopped{"web", west}), "");
  const Bytes snapshot = ledger.snapshot();
  auto restored = Ledger::restore(snapshot, reader());
  ASSERT_TRUE(restored) << restored.error().text();
  ledger = *std::move(restored);
  EXPECT_EQ(ledger.snapshot(), snapshot);
  EXPECT_EQ(ledger.workloads().attempts().at({"web", "dns a"}).count, 3u);
  EXPECT_EQ(connect(west, 0), "workload.instance.stopped");
  EXPECT_EQ(connect(east, 401), "workload.limit");
  EXPECT_EQ(report(east, 0, 401), "workload.returned");
  EXPECT_EQ(report(east, 0, 400), "");
  for (std::size_t size = 0; size < snapshot.size(); ++size) {
    EXPECT_FALSE(Ledger::restore(snapshot.substr(0, size), reader())) << size;
  }
}

TEST_F(WorkloadsTest, ASnapshotKeepsATicketForTheOutput) {
  const std::uint64_t number = index;
  Entry asked = split(TicketAsked{"web", "errors", 120, 0, std::nullopt, "employee 4711"});
  asked.party = "mailer";
  ASSERT_EQ(append(asked), "");
  EXPECT_EQ(leaf_of(asked.encode()).find("employee"), std::string_view::npos);
  order("approve ticket " + std::to_string(number) + " of workload web for 1h");
  const Bytes snapshot = ledger.snapshot();
  auto restored = Ledger::restore(snapshot, reader());
  ASSERT_TRUE(restored) << restored.error().text();
  EXPECT_EQ(restored->snapshot(), snapshot);
  ASSERT_NE(restored->ticket(number), nullptr);
  EXPECT_EQ(restored->ticket(number)->engineer, "employee 4711");
  EXPECT_TRUE(restored->may_read_output("web", "mailer", number, now + kOneDay / 24 - 1));
  EXPECT_FALSE(restored->may_read_output("web", "mailer", number, now + kOneDay / 24));
}

TEST_F(WorkloadsTest, AnOrderAboutItsTicketNamesNoSubjects) {
  const auto read = [&](const std::string& says) {
    const auto parsed = Order::parse("Holdfast order\nagreement: test\norder: " + says +
                                     "\nsigned: " + to_rfc3339(now) + "\nreason: errors\n");
    return parsed ? parsed->says() : std::string(parsed.error().slug);
  };
  for (const char* says : {"approve ticket 7 of workload web for 2h", "refuse ticket 7 of workload web"}) {
    EXPECT_EQ(read(says), says);
  }
  for (const char* says :
       {"approve ticket 7 of workload web with 1 subjects for 2h", "approve ticket 7 of workload web",
        "approve ticket 7 of flow web for 2h", "refuse ticket 7 of workload web for 2h"}) {
    EXPECT_EQ(read(says), "order.malformed") << says;
  }
}

}  // namespace
}  // namespace holdfast::ledger
