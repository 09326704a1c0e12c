// Releases of files and links, and what ends a link for good.
#include "ledger/governance/interruptions.h"
#include "ledger/log_test.h"

namespace holdfast::ledger {
namespace {

class Files : public testing::LogTest {
 protected:
  Files() {
    const std::string flow = ":\n    to: app\n    use: essential.service\n    gives: {profile: {avatar: clear}}\n";
    adopt(1,
          "subjects: {country: US, served-by: [app]}\n" + parties("US") +
              "collections:\n  profile:\n    from: [app]\n    keep: 5y\n    fields:\n"
              "      avatar: {type: file, category: user.content}\n      scan: {type: file, category: user.content}\n"
              "flows:\n  plain" +
              flow + "  linked" + flow + "    links: 1m\n");
  }
  std::string release(const std::string& flow, std::optional<std::string> file, std::optional<std::uint64_t> link) {
    evidence::Released event{flow, "app", ann, R"({"profile":{"avatar":"clear"}})", 1, {}, 9};
    event.file = std::move(file);
    event.link = link;
    return put("app", event);
  }
  const Pseudonym ann{{1}}, bob{{2}};
};

TEST_F(Files, LeaveOnlyAsTheFlowDeclares) {
  EXPECT_EQ(release("plain", "profile.avatar", {}), "");
  EXPECT_EQ(release("linked", "profile.avatar", 60), "");
  EXPECT_EQ(release("linked", "profile.avatar", 61), "release.link");
  EXPECT_EQ(release("plain", "profile.avatar", 0), "release.link");
  EXPECT_EQ(release("linked", "profile.scan", {}), "release.file");
  EXPECT_EQ(release("linked", {}, 60), "release.file");
}

TEST_F(Files, ALiftedRestrictionIsRememberedForAsLongAsALinkLasts) {
  const std::uint64_t link = index;
  ASSERT_EQ(put("app", evidence::SubjectRestricted{ann}), "");
  ASSERT_EQ(put("app", evidence::SubjectUnrestricted{ann}), "");
  const auto restored = Ledger::restore(ledger.snapshot(), reader());
  ASSERT_TRUE(restored);
  EXPECT_EQ(restored->snapshot(), ledger.snapshot());
  EXPECT_TRUE(restored->interruptions().of_subject(ann, link));
  EXPECT_FALSE(restored->interruptions().of_subject(ann, index));
  EXPECT_FALSE(restored->interruptions().of_subject(bob, link));
  now += 86'400'000;
  ASSERT_EQ(put("app", evidence::SubjectRestricted{bob}), "");
  EXPECT_TRUE(ledger.interruptions().of_subject(ann, link));
  now += 86'400'000;
  ASSERT_EQ(put("app", evidence::SubjectRestricted{Pseudonym{{3}}}), "");
  EXPECT_FALSE(ledger.interruptions().of_subject(ann, link));
}

}  // namespace
}  // namespace holdfast::ledger
