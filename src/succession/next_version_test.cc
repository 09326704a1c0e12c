#include "succession/next_version.h"

#include <gtest/gtest.h>

namespace holdfast::succession {
namespace {

TEST(NextVersion, ReplacesTheTrusteeAndKeepsComments) {
  agreement::Plan plan;
  plan.version = 9;
  plan.parties.emplace_back().name = "oracle";
  plan.parties.back().role = agreement::Role::trustee;
  const VerifierKey key = SigningKey::generate("newco").value().verifier();
  const VerifierKey log_key = SigningKey::generate("log.example").value().verifier();
  const std::string text =
      "version: 9  # oracle wrote this\nlog: old\nparties:\n"
      "  oracle:\n    role: trustee\n    contact: desk@oracle.example\n"
      "  app: {role: recipient, operated-by: oracle}\n";
  EXPECT_EQ(draft_next_version(plan, text, {"newco", "NO", key, log_key}),
            "version: 10  # oracle wrote this\nlog: " + log_key.text() +
                "\nparties:\n  newco: {role: trustee, country: \"NO\", key: \"" + key.text() +
                "\"}\n  app: {role: recipient, operated-by: newco}\n");
}

TEST(NextVersion, KeepsStaffAndRenamesOnlyTheirParties) {
  agreement::Plan plan;
  plan.parties.emplace_back().name = "oracle";
  plan.parties.back().role = agreement::Role::trustee;
  const VerifierKey key = SigningKey::generate("newco").value().verifier();
  const std::string text =
      "parties:\n  oracle: {role: trustee}\nworkloads:\n"
      "  site: {staff: {to: [desk], approved-by: oracle, rights: mirror, except: [oracle]}}\n"
      "  forum: {staff: {to: [oracle], approved-by: overseer, rights: none}}\n";
  const std::string next = draft_next_version(plan, text, {"newco", "NO", key, key});
  EXPECT_EQ(next.substr(next.find("  site:")),
            "  site: {staff: {to: [desk], approved-by: newco, rights: mirror, except: [oracle]}}\n"
            "  forum: {staff: {to: [newco], approved-by: overseer, rights: none}}\n");
}

TEST(NextVersion, RenamesOnlyThePartyOfTheTrusteesMailRelay) {
  agreement::Plan plan;
  plan.parties.emplace_back().name = "oracle";
  plan.parties.back().role = agreement::Role::trustee;
  const VerifierKey key = SigningKey::generate("newco").value().verifier();
  const auto relay_after = [&](const std::string& party) {
    const std::string next =
        draft_next_version(plan,
                           "parties:\n  oracle: {role: trustee}\nsubjects:\n  mail-sign-in: {relay: {party: " + party +
                               ", host: oracle}}\n",
                           {"newco", "NO", key, key});
    return next.substr(next.find("{party:"));
  };
  EXPECT_EQ(relay_after("oracle"), "{party: newco, host: oracle}}\n");
  EXPECT_EQ(relay_after("mailer"), "{party: mailer, host: oracle}}\n");
}

}  // namespace
}  // namespace holdfast::succession
