#include "audit/watch/watcher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agreement/agreement.h"
#include "audit/verify/log_builder_test.h"
#include "audit/watch/digest.h"
#include "audit/watch/message.h"
#include "base/dated_note.h"

namespace holdfast::watch {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using verify::LogBuilder;

class Watching : public testing::Test {
 protected:
  Watching() {
    clock.set(log.now);
    log.adopt(log.document(1, "100 subjects per day"), 1);
    restart();
  }
  void restart() {
    Options options;
    options.log.log = dir / "log";
    options.log.parties = log.parties();
    options.folder = dir / "watch";
    options.timing.patience = 0;
    options.channels.push_back({"test", [this](const Message& message) {
                                  told += message.text;
                                  return Result<void>();
                                }});
    options.warn = [](const Error& error) { ADD_FAILURE() << error.text(); };
    watcher.reset();
    watcher = Watcher::open(options, clock).value();
  }
  void date(const std::string& checkpoint, char key = 1) {
    verify::spit(dir / "log/dated-checkpoint",
                 date_checkpoint(checkpoint, verify::test_key("log.example/us", key), clock.now()).value());
  }
  void publish() {
    log.write(dir / "log");
    date(log.checkpoint());
  }
  std::string look(bool is_verified = true) {
    EXPECT_EQ(watcher->run_once().has_value(), is_verified) << told;
    return std::exchange(told, "");
  }
  std::string round(bool is_verified = true) {
    publish();
    return look(is_verified);
  }
  void fill(unsigned count) {
    for (unsigned i = 0; i < count; ++i) log.append("app", LogBuilder::account(i));
  }

  verify::TemporaryDirectory dir;
  LogBuilder log;
  ManualClock clock;
  std::unique_ptr<Watcher> watcher;
  std::string told;
};

TEST_F(Watching, ARoundTouchesNeitherOldEntriesNorTheSnapshot) {
  fill(300);
  EXPECT_EQ(round(), "");
  fill(300);
  publish();
  ASSERT_TRUE(fs::remove(dir / "log/tile/entries/000"));
  restart();
  EXPECT_EQ(look(), "");
  fill(1);
  publish();
  ASSERT_TRUE(fs::remove(dir / "log/tile/entries/001") && fs::remove(dir / "watch/ledger-public"));
  EXPECT_EQ(look(), "");
  EXPECT_FALSE(fs::exists(dir / "watch/ledger-public"));
}

TEST_F(Watching, ContinuesPastViolationsAndReportsThemOnce) {
  round();
  evidence::Released forged = LogBuilder::support(1);
  forged.flow = to_base64url(forged.subject.view());
  for (int i = 0; i < 1200; ++i) log.append("acme", forged);
  log.append("subject", evidence::SubjectRestricted{forged.subject});
  log.append("app", LogBuilder::account(1));
  EXPECT_THAT(round(), AllOf(HasSubstr("1,200 violations"), HasSubstr("entries 1, 1200"),
                             HasSubstr("subject.restricted"), Not(HasSubstr(forged.flow))));
  clock.advance(std::chrono::hours(2));
  restart();
  EXPECT_EQ(round(), "");
  clock.advance(std::chrono::days(7));
  EXPECT_THAT(round(), AllOf(HasSubstr("Violations so far: 1,201"), Not(HasSubstr(forged.flow))));
}

TEST_F(Watching, FindsARollbackAndAForkAfterItsSnapshotAndKeepsTheProof) {
  round();
  fill(5);
  round();
  const std::string verified = log.checkpoint();
  restart();
  log.entries.resize(3);
  EXPECT_THAT(round(false), HasSubstr("watch.rolled-back"));
  fill(9);
  const std::string text = round(false);
  EXPECT_THAT(text, HasSubstr("watch.forked"));
  const std::size_t start = text.find(dir.str());
  const fs::path proof = text.substr(start, text.find(".\n", start) - start);
  fill(1);
  EXPECT_EQ(round(false), "");
  EXPECT_EQ(verify::slurp(proof / "verified-checkpoint"), verified);
  verify::Options again;
  again.log = proof;
  again.parties = log.parties();
  again.log_key = log.log_key.verifier();
  again.also = {proof / "verified-checkpoint"};
  EXPECT_EQ(verify::verify(again).value().findings.at(0).slug, "evidence.split-view");
}

TEST_F(Watching, TrustsOnlyTheLogsOwnStatementAboutThisHistory) {
  publish();
  date(log.checkpoint(), 9);
  EXPECT_THAT(look(), HasSubstr("Freshness: unknown"));
  fill(2);
  const std::string other = log.checkpoint();
  date(other);
  EXPECT_EQ(look(), "");
  log.entries.pop_back();
  fill(1);
  EXPECT_THAT(round(), HasSubstr("Freshness: current"));
  date(other);
  EXPECT_THAT(look(false), HasSubstr("watch.forked"));
}

TEST_F(Watching, JudgesDeadlinesOfAFrozenLogByItsOwnClock) {
  log.append("app", evidence::ErasureAsked{LogBuilder::subject(1)});
  EXPECT_EQ(round(), "");
  clock.advance(std::chrono::hours(2));
  EXPECT_THAT(look(), AllOf(HasSubstr("watch.frozen"), HasSubstr("erasure.unfinished")));
}

TEST_F(Watching, ReportsADelayOnceWhetherOrNotItWasRunning) {
  round();
  unsigned person = 0;
  for (const bool is_running : {false, true}) {
    for (unsigned i = 1; i <= 3; ++i) log.append("app", evidence::ErasureAsked{LogBuilder::subject(person + i)});
    clock.set(log.now += 2 * kHour);
    std::string text = is_running ? round() : "";
    for (int i = 0; i < 3; ++i, log.now += kMinute)
      log.append("oak", evidence::ErasureDone{LogBuilder::subject(++person)});
    clock.set(log.now);
    restart();
    text += round();
    EXPECT_THAT(text, HasSubstr("not completed 3 erasures"));
    EXPECT_EQ(text.find("erasure.unfinished"), text.rfind("erasure.unfinished")) << text;
    restart();
    fill(1);
    EXPECT_EQ(round(), "");
  }
}

TEST_F(Watching, ReportsEndsCopiesTicketsAndLimitsFromALongAbsence) {
  std::string terms = log.document(2, "1 subjects per day") +
                      "  trustee: {signed-by: [operator, overseer]}\n"
                      "escrow: {keyholders: [trustee, overseer], threshold: 2}\nuntil: " +
                      to_rfc3339(log.now + 6 * kWeek).substr(0, 10) + "\n";
  terms.insert(terms.find("  feed:"),
               "  desk: {to: app, use: essential.service, gives: {profile: {email: clear}}, by: request, approved-by: "
               "overseer, for-at-most: 4h, subjects-at-most: 5}\n");
  log.adopt(terms, 2);
  ASSERT_THAT(round(), Not(HasSubstr("watch.violation")));
  log.append("acme", LogBuilder::support(1));
  log.append("app", evidence::TicketAsked{"desk", "why", 60, 1});
  log.now += 7 * kWeek;
  log.adopt(log.document(3), 3);
  clock.set(log.now += 2 * kWeek);
  restart();
  EXPECT_THAT(round(), AllOf(HasSubstr("agreement.ended"), HasSubstr("escrow.overdue"), HasSubstr("ticket.waiting"),
                             HasSubstr("limit.reached"), Not(HasSubstr("Who should act"))));
  EXPECT_EQ(round(), "");
}

TEST_F(Watching, WaitsForMissingEntriesAndThenSkipsThem) {
  round();
  fill(300);
  log.adopt(log.document(2), 2);
  publish();
  fs::remove(dir / "log/tile/entries/000");
  EXPECT_THAT(look(false), HasSubstr("watch.unreadable"));
  clock.advance(std::chrono::minutes(10));
  EXPECT_THAT(look(), AllOf(HasSubstr("agreement.adopted"), HasSubstr("some entries could not be read")));
  restart();
  EXPECT_EQ(round(), "");
  fs::remove(dir / "watch/ledger-public");
  restart();
  EXPECT_THAT(round(), HasSubstr("Every entry of the log has now been read"));
}

TEST_F(Watching, TheDigestCountsEachEntryOnceAcrossRestartsAndALongAbsence) {
  for (unsigned i = 0; i < 3; ++i) {
    log.append("acme", LogBuilder::support(i));
    fill(1);
    EXPECT_EQ(round(), "");
    restart();
  }
  log.adopt(log.document(2, "100 subjects per day"), 2);
  log.append("acme", LogBuilder::support(1));
  clock.advance(std::chrono::days(20));
  EXPECT_THAT(round(),
              AllOf(HasSubstr("To acme (CN), by flow support: 4 times, 4 records, 256 B\n  In the clear: nothing\n"
                              "  In other forms: profile.email (token)\n"),
                    HasSubstr("agreement.adopted"), Not(HasSubstr("To app"))));
  clock.advance(std::chrono::days(7));
  EXPECT_THAT(round(), AllOf(HasSubstr("no transfer abroad"), Not(HasSubstr("agreement.adopted"))));
}

TEST_F(Watching, TheDigestAllowsForEntriesThatARestoreHasLost) {
  round();
  log.append("oak", evidence::ServerStarted{{}, "holdfast" + std::string(evidence::ServerStarted::kRestored)});
  round();
  restart();
  clock.advance(std::chrono::days(8));
  EXPECT_THAT(round(), AllOf(HasSubstr("data may have gone abroad"), HasSubstr("entries of releases to CN")));
  clock.advance(std::chrono::days(8));
  EXPECT_THAT(round(), HasSubstr("no transfer abroad"));
}

TEST_F(Watching, TheDigestAllowsForSharingOpenPortsAndCustody) {
  const agreement::PlanPtr agreed = agreement::compile_adopted(log.document(1), {}).value();
  const auto digest_if = [&](const std::function<void(agreement::Plan&)>& change) {
    agreement::Plan plan = *agreed;
    change(plan);
    report::Report counted;
    counted.exposure.add(plan);
    counted.flows.emplace_back().party = report::describe_party(plan, 3);
    counted.flows.back().releases = 1;
    State state;
    add_to_digest(state.digest, counted, ledger::Ledger(nullptr));
    return digest_message(state, 0).text;
  };
  EXPECT_THAT(digest_if([](auto& plan) { plan.parties[3].shares_with = {0}; }),
              AllOf(HasSubstr("data may have gone abroad"), HasSubstr("app received data, and may pass it on to CN")));
  EXPECT_THAT(digest_if([](auto& plan) { plan.parties[1].countries = {"FR"}; }), HasSubstr("data went abroad"));
  for (const std::string_view opening :
       {"", "is report-only", "lacks 'isolated'", "redirects to apps", "lacks 'staff'"}) {
    const bool is_open = !opening.empty();
    const auto publish_port = [&](agreement::Plan& plan) {
      agreement::Workload& workload = plan.workloads.emplace_back();
      if (opening != "lacks 'staff'") workload.staff.emplace();
      agreement::HttpsTerms& https = workload.ports.emplace_back().https.emplace();
      https.is_report_only = opening == "is report-only";
      https.is_isolated = opening != "lacks 'isolated'";
      if (opening == "redirects to apps") https.app_redirects = {"loopback"};
    };
    EXPECT_THAT(digest_if(publish_port), HasSubstr(is_open ? "data may have gone abroad" : "no transfer abroad"));
  }
}

TEST(WatchDigest, HasWorkloadsAndOtherChannels) {
  const report::Party abroad{"acme", "operator", "", "", {"CN"}, {}, true, ""};
  report::Report counted;
  report::Endpoint& endpoint = counted.workloads.endpoints.emplace_back();
  endpoint.party = abroad;
  endpoint.holds = {{"user.name", "clear"}};
  endpoint.traffic.workload = "site";
  endpoint.traffic.name = "push";
  endpoint.traffic.sent = 2048;
  report::Disclosure& exported = counted.disclosures.emplace_back();
  exported.party = abroad;
  exported.channel = "exports";
  exported.learned = {{"profile.email", {"", "", "", "clear"}}};
  exported.trace.entries.add(7);
  State state;
  add_to_digest(state.digest, counted, ledger::Ledger(nullptr));
  EXPECT_THAT(
      digest_message(state, 0).text,
      AllOf(HasSubstr("by destination push of workload site: 2.0 KiB"), HasSubstr("In the clear: user.name"),
            HasSubstr("by exports: 1 time\n  In the clear: profile.email"), HasSubstr("entries may be missing")));
}

}  // namespace
}  // namespace holdfast::watch
