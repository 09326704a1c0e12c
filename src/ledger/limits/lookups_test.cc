// People who are found by what they type, as the log tells of it: hits and misses are bounded, and the fields are
// agreed.
#include "ledger/log_test.h"

namespace holdfast::ledger {
namespace {

using namespace evidence;

constexpr UnixMillis kDay = 86'400'000;

class Lookups : public testing::LogTest {
 protected:
  Lookups() {
    adopt(1,
          "subjects: {country: US}\n" + parties("US") +
              "collections:\n  profile:\n    from: [app]\n    keep: 5y\n"
              "    fields:\n      email: {type: text, category: user.contact.email}\n      zip: {type: text, category: "
              "user}\n"
              "    find-by: {email: email}\nflows:\n"
              "  login:\n    to: app\n    use: essential.service\n    gives: {profile: {zip: clear}}\n"
              "    finds: profile.email\n    limit: 2 misses per day\n"
              "  plain:\n    to: app\n    use: essential.service\n    gives: {profile: {zip: clear}}\n");
  }
  static Released hit(const std::string& flow = "login", std::vector<std::string> lookup = {"profile.email"}) {
    Released out{flow, "app", *Pseudonym::from("0123456789abcdef"), R"({"profile":{"zip":"clear"}})", 1, {}, 9};
    out.lookup = std::move(lookup);
    return out;
  }
};

TEST_F(Lookups, GoByTheFieldsAgreed) {
  EXPECT_EQ(put("app", hit()), "");
  EXPECT_EQ(put("app", hit("login", {"profile.zip"})), "release.lookup");
  EXPECT_EQ(put("app", hit("login", {})), "release.lookup");
  EXPECT_EQ(put("app", hit("plain")), "release.lookup");
  EXPECT_EQ(put("app", LookupMissed{"plain", {"profile.email"}}), "release.lookup");
  EXPECT_EQ(put("app", LookupMissed{"none", {"profile.email"}}), "release.undeclared");
  EXPECT_EQ(put("acme", LookupMissed{"login", {"profile.email"}}), "release.recipient");
}

TEST_F(Lookups, EndForHitsTooWhenMissesAreSpent) {
  const LookupMissed miss{"login", {"profile.email"}};
  const agreement::FlowIndex login = *ledger.plan()->find_flow("login");
  EXPECT_EQ(put("app", miss), "");
  EXPECT_EQ(put("app", hit()), "");
  EXPECT_EQ(put("app", miss), "");
  EXPECT_FALSE(ledger.may_look_up(login, now));
  EXPECT_EQ(put("app", miss), "limit.exceeded");
  EXPECT_EQ(put("app", hit()), "limit.exceeded");
  Released by_id = hit();
  by_id.lookup.reset();
  EXPECT_EQ(put("app", by_id), "") << "who is asked for by id is not looked up";
  const auto restored = Ledger::restore(ledger.snapshot(), reader());
  ASSERT_TRUE(restored);
  EXPECT_FALSE(restored->may_look_up(login, now));
  now += kDay;
  EXPECT_TRUE(ledger.may_look_up(login, now));
  EXPECT_EQ(put("app", hit()), "");
}

}  // namespace
}  // namespace holdfast::ledger
