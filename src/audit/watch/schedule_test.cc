#include "audit/watch/schedule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "audit/watch/message.h"
#include "base/hash.h"

namespace holdfast::watch {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

/// Each step starts from the encoded state, as after a crash.
class Scheduling : public testing::Test {
 protected:
  Schedule restart() {
    state = State::decode(state.encode()).value();
    return {state, {}, channels, now};
  }
  /// Returns the texts that the first channel accepts.
  std::vector<std::string> pass(UnixMillis time, UnixMillis step = 10 * kSecond) {
    std::vector<std::string> out;
    for (const UnixMillis end = now + time; now < end; now += step) {
      verify::Round round;
      round.reached.emplace();
      round.dated_at = now;
      Observation seen{now, now, round, Assessment{listed}};
      if (alter) alter(seen);
      restart().observe(seen);
      while (const auto message = restart().next(channels[0], now)) {
        restart().record_attempt(channels[0], accepts, now);
        attempts.push_back(now);
        if (accepts) out.push_back(message->text);
      }
    }
    return out;
  }
  void add(const std::string& name, Severity severity) {
    listed.push_back({"kind", name, severity, name + " happened."});
  }

  UnixMillis now = 1'790'000'000'000;
  State state;
  std::vector<std::string> channels{"a"};
  std::vector<Finding> listed;
  std::function<void(Observation&)> alter;
  bool accepts = true;
  std::vector<UnixMillis> attempts;
};

TEST_F(Scheduling, AQuietWeekSendsOnlyTheDigest) {
  EXPECT_THAT(pass(kWeek, kHour), IsEmpty());
  EXPECT_THAT(pass(kWeek, kHour),
              ElementsAre(HasSubstr("no transfer abroad in the verified entries, 0 open findings.")));
}

TEST_F(Scheduling, ARemindedPartyGetsOnlyItsRenewalsAndGetsThemAgain) {
  add("secret", Severity::critical);
  accepts = false;
  pass(kMinute);
  accepts = true;
  channels = {"remind:oak:ops@oak.example"};
  listed.push_back({"erasure.unfinished", "own", Severity::critical, "secret.", {"oak"}});
  listed.push_back({"flow.ending", "other", Severity::warning, "secret.", {"acme"}});
  listed.back().values[findings::kReminderValue] = "30";
  Finding expiry{"certificate.expiring", "id", Severity::warning, "Renew.", {"oak"}, {}, now};
  std::vector<int> reminded;
  for (int days = 30; days > -3; --days) {
    expiry.values[findings::kReminderValue] = findings::reminder_step(kHour * 24 * days);
    // The server restarts on day 20, and does not know the certificate until its next use.
    restart().observe_expiries(std::vector<Finding>(days == 20 ? 0 : 1, expiry));
    for (const std::string& text : pass(24 * kHour, 6 * kHour)) {
      EXPECT_THAT(text, AllOf(HasSubstr("Renew."), Not(HasSubstr("secret"))));
      reminded.push_back(days);
    }
  }
  EXPECT_THAT(reminded, ElementsAre(30, 14, 7, 3, 1, 0));
}

TEST_F(Scheduling, AHandoverNamesTheSuccessorOnce) {
  alter = [](Observation& seen) { seen.assessment.emplace().moved_to = "https://next.example"; };
  EXPECT_THAT(pass(10 * kMinute),
              ElementsAre(AllOf(HasSubstr("[critical]"), HasSubstr("watch.moved"), HasSubstr("https://next.example"))));
  alter = {};
  EXPECT_THAT(pass(5 * kMinute), ElementsAre(HasSubstr("at its present trustee")));
}

TEST_F(Scheduling, ARetiredServerIsReportedAsMoved) {
  alter = [](Observation& seen) {
    seen.round = fail(Code::unavailable, "verify.fetch.status", "", "go to https://next.example [handover.moved]");
  };
  EXPECT_THAT(pass(kMinute), ElementsAre(AllOf(HasSubstr("watch.moved"), HasSubstr("https://next.example"))));
}

TEST_F(Scheduling, MissingCosignaturesAreReportedIfTheyLast) {
  const auto unwitnessed = [](Observation& seen) { seen.round->lacks_cosignatures = true; };
  alter = unwitnessed;
  EXPECT_THAT(pass(kMinute), IsEmpty());
  alter = {};
  EXPECT_THAT(pass(5 * kMinute), IsEmpty());
  alter = unwitnessed;
  EXPECT_THAT(pass(10 * kMinute), ElementsAre(HasSubstr("watch.unwitnessed")));
  alter = {};
  EXPECT_THAT(pass(5 * kMinute), ElementsAre(HasSubstr("cosign the log again")));
}

TEST_F(Scheduling, UnreadableProposalsAreReportedAndKnownOnesAreNotRepeated) {
  listed.push_back({"proposal.waiting", "p", Severity::warning, "A proposal waits."});
  EXPECT_THAT(pass(5 * kMinute), ElementsAre(HasSubstr("A proposal waits")));
  alter = [](Observation& seen) { seen.assessment.emplace().lacks_proposals = true; };
  EXPECT_THAT(pass(10 * kMinute), ElementsAre(HasSubstr("watch.proposals")));
  alter = {};
  EXPECT_THAT(pass(5 * kMinute),
              ElementsAre(AllOf(HasSubstr("can be read again"), Not(HasSubstr("A proposal waits")))));
}

class PortScheduling : public Scheduling {
 protected:
  using Outcome = https_check::Outcome;
  std::vector<std::string> serve(Outcome outcome, UnixMillis time) {
    alter = [this, outcome](const Observation&) {
      if (checks.is_due({}))
        restart().observe_ports(checks.record({{"site/web/a", outcome, "Text.", outcome == Outcome::unknown ? 0 : 1}}));
    };
    return pass(time);
  }
  PortChecks checks;
};

TEST_F(PortScheduling, WrongHeadersStayAFindingUntilTheRightOnesAreSeen) {
  EXPECT_THAT(serve(Outcome::bad_headers, 10 * kSecond), IsEmpty());
  EXPECT_THAT(serve(Outcome::enforced, 5 * kMinute), IsEmpty());
  EXPECT_THAT(serve(Outcome::bad_headers, 2 * kMinute), ElementsAre(HasSubstr("watch.https-headers,")));
  EXPECT_THAT(serve(Outcome::closed, 10 * kMinute), IsEmpty());
  EXPECT_THAT(serve(Outcome::unknown, 10 * kMinute), ElementsAre(Not(HasSubstr("watch.recovered"))));
  EXPECT_EQ(state.open_findings().size(), 2U);
  serve(Outcome::enforced, 10 * kMinute);
  EXPECT_THAT(state.open_findings(), IsEmpty());
}

TEST_F(PortScheduling, AShortOutageIsNoNewsAndARemovedHostIsForgotten) {
  for (const Outcome each : {Outcome::enforced, Outcome::unknown, Outcome::enforced})
    EXPECT_THAT(serve(each, 2 * kMinute), IsEmpty());
  EXPECT_THAT(serve(Outcome::report_only, 10 * kMinute), ElementsAre(HasSubstr("watch.https-report-only")));
  restart().observe_ports({});
  EXPECT_THAT(state.open_findings(), IsEmpty());
}

TEST_F(Scheduling, ABurstOverManyRoundsIsOneMessage) {
  for (int i = 0; i < 10; ++i) {
    add("t" + std::to_string(i), Severity::warning);
    EXPECT_THAT(pass(30 * kSecond), IsEmpty());
  }
  EXPECT_THAT(pass(5 * kMinute), ElementsAre(AllOf(HasSubstr("t0 happened"), HasSubstr("t9 happened"))));
}

TEST_F(Scheduling, AnEndlessBurstDelaysNothingForLong) {
  const UnixMillis begun = now;
  for (int i = 0; i < 70; ++i) {
    add(std::to_string(i), i == 2 ? Severity::critical : Severity::info);
    pass(10 * kSecond);
  }
  EXPECT_THAT(attempts, ElementsAre(begun + 40 * kSecond, begun + 650 * kSecond));
}

TEST_F(Scheduling, ReportsAFindingThatEndedBeforeItsMessageAndOneThatGotWorse) {
  add("short", Severity::warning);
  listed[0].reported_by = "gateway";
  pass(10 * kSecond);
  listed.clear();
  add("long", Severity::info);
  EXPECT_THAT(pass(2 * kMinute),
              ElementsAre(HasSubstr("short happened.\n  Self-reported: this rests on the gateway's")));
  listed[0].severity = Severity::critical;
  EXPECT_THAT(pass(2 * kMinute), ElementsAre(HasSubstr("[critical] long")));
}

TEST_F(Scheduling, RetriesWithBackoffAndLosesNothing) {
  accepts = false;
  add("first", Severity::critical);
  pass(20 * kMinute, 5 * kSecond);
  std::vector<UnixMillis> pauses;
  for (std::size_t i = 1; i < attempts.size(); ++i) pauses.push_back((attempts[i] - attempts[i - 1]) / kSecond);
  EXPECT_THAT(pauses, ElementsAre(5, 10, 20, 40, 80, 160, 300, 300));
  listed.clear();
  add("second", Severity::warning);
  pass(10 * kSecond);
  listed.clear();
  accepts = true;
  channels = {"corrected"};
  EXPECT_THAT(pass(5 * kMinute), ElementsAre(HasSubstr("first"), HasSubstr("second")));
  EXPECT_EQ(state.outboxes.size(), 1U);
}

TEST_F(Scheduling, ReportsALastingOutageOnceAndThenTheRecovery) {
  const auto outage = [&](UnixMillis time) {
    alter = [](Observation& seen) {
      seen.round = fail(Code::unavailable, "http.connect", "", "no\n[critical] \"route\"");
    };
    auto out = pass(time);
    alter = {};
    return out;
  };
  EXPECT_THAT(outage(kMinute), IsEmpty());
  EXPECT_THAT(pass(kMinute), IsEmpty());
  EXPECT_THAT(outage(5 * kMinute),
              ElementsAre(AllOf(HasSubstr("\"no?[critical] 'route'\""), HasSubstr("Freshness: unknown"))));
  EXPECT_THAT(pass(kMinute), IsEmpty());
  EXPECT_THAT(outage(5 * kMinute), IsEmpty());
  EXPECT_THAT(pass(5 * kMinute), ElementsAre(HasSubstr("can be read again")));
}

TEST_F(Scheduling, ReportsAForkInTheSameRound) {
  alter = [](Observation& seen) {
    seen.round->reached.reset();
    seen.round->inconsistency = {"evidence.split-view", {}, ""};
  };
  EXPECT_THAT(pass(kSecond), ElementsAre(HasSubstr("watch.forked")));
  EXPECT_THAT(pass(kHour, kMinute), IsEmpty());
}

TEST_F(Scheduling, TellsFrozenFromQuietAndFromUnknown) {
  const auto date = [&](std::optional<UnixMillis> at) {
    alter = [at](Observation& seen) { seen.round->dated_at = at; };
  };
  date({});
  EXPECT_THAT(pass(kHour, kMinute), ElementsAre(AllOf(HasSubstr("[info]"), HasSubstr("Freshness: unknown"))));
  date(now);
  EXPECT_THAT(pass(kHour, kMinute), ElementsAre(HasSubstr("Freshness: current"), HasSubstr("watch.frozen")));
  alter = {};
  EXPECT_THAT(pass(kHour, kMinute), ElementsAre(HasSubstr("current again")));
  date({});
  EXPECT_THAT(pass(kHour, kMinute), ElementsAre(HasSubstr("[warning] The log has given no"), HasSubstr("[critical]")));
  date(now + kWeek);
  EXPECT_THAT(pass(kHour, kMinute), ElementsAre(AllOf(HasSubstr("watch.clock"), HasSubstr("Freshness: unknown"))));
}

TEST_F(Scheduling, AClockThatIsSetBackDelaysNothing) {
  add("first", Severity::critical);
  pass(10 * kSecond);
  now -= 50 * kWeek;
  EXPECT_THAT(pass(kMinute), ElementsAre(HasSubstr("first")));
  EXPECT_THAT(pass(kWeek + kHour, kHour), ElementsAre(HasSubstr("1 open finding")));
}

TEST_F(Scheduling, ReportsARoundThatDoesNotEndAndStillSendsTheDigest) {
  restart().observe_delay(now, now + 3 * kMinute, true);
  EXPECT_FALSE(restart().next("a", now + 3 * kMinute));
  restart().observe_delay(now, now + 3 * kMinute, false);
  EXPECT_THAT(restart().next("a", now + 3 * kMinute).value_or(Message()).text, HasSubstr("watch.stalled"));
  restart().observe_delay(now, now + kWeek, false);
  EXPECT_THAT(state.outboxes["a"].messages.back().subject, HasSubstr("entries may be missing"));
}

TEST_F(Scheduling, DoesNotAskForADecisionThatHasBeenMade) {
  listed.push_back({"ticket.waiting", "1", Severity::warning, "It waits.", {"treasury"}});
  pass(10 * kSecond);
  listed.clear();
  EXPECT_THAT(pass(2 * kMinute), ElementsAre(AllOf(HasSubstr("[info] It waits ("), Not(HasSubstr("should act")))));
}

TEST_F(Scheduling, ReportsAnEntryFromTheFuture) {
  alter = [at = now + kHour](Observation& seen) { seen.assessment = Assessment{{}, {}, at}; };
  EXPECT_THAT(pass(2 * kHour, kMinute), ElementsAre(HasSubstr("watch.postdated"), HasSubstr("watch.recovered")));
}

TEST_F(Scheduling, AnEmergencyThatIsOverPassesRejectedMessages) {
  accepts = false;
  for (const char* name : {"first", "second"}) {
    add(name, Severity::warning);
    pass(15 * kMinute);
  }
  accepts = true;
  listed.push_back({"emergency.unreviewed", "short", Severity::warning, "It has ended."});
  EXPECT_THAT(pass(30 * kSecond), ElementsAre(HasSubstr("It has ended"), testing::_, testing::_));
}

TEST_F(Scheduling, LaterDamageGetsItsOwnTimeForRepair) {
  for (int i = 0; i < 2; ++i) {
    alter = [](Observation& seen) { seen.round->damage = {"evidence.tile.missing", {}, ""}; };
    pass(kMinute);
    EXPECT_FALSE(restart().skips_damage(now));
    pass(10 * kMinute);
    EXPECT_TRUE(restart().skips_damage(now));
    alter = [](Observation& seen) { seen.round->from = 1; };
    pass(kMinute);
  }
}

TEST(WatchText, TheDigestsSubjectMentionsAccessThatIsNotLogged) {
  State state;
  state.digest.uncounted = {"newco (FR) held all data"};
  EXPECT_THAT(digest_message(state, 0).subject, HasSubstr("access from abroad was possible"));
}

TEST(WatchText, HasNoPseudonym) {
  for (int i = 0; i < 1000; ++i) {
    const Bytes raw(sha256(std::to_string(i)).view().substr(0, Pseudonym::kSize));
    EXPECT_EQ(scrub("of/" + to_base64url(raw) + ": " + to_hex(raw)), "of/(withheld): (withheld)");
  }
  EXPECT_EQ(scrub("flow newsletter-for-customers-2"), "flow newsletter-for-customers-2");
  EXPECT_LT(scrub(std::string(10'000, 'x')).size(), 500U);
  const std::vector<Finding> found{{"kind", "id", Severity::critical, "It failed: " + quote_untrusted("call us")}};
  EXPECT_THAT(findings_message({}, found, 0).subject, Not(HasSubstr("call us")));
}

TEST(WatchState, RefusesEveryDamagedByte) {
  const Bytes whole = State().encode();
  for (std::size_t i = 0; i < whole.size(); ++i) {
    Bytes damaged = whole;
    damaged[i] ^= 1;
    EXPECT_FALSE(State::decode(damaged));
    EXPECT_FALSE(State::decode(whole.substr(0, i)));
  }
}

}  // namespace
}  // namespace holdfast::watch
