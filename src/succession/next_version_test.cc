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

}  // namespace
}  // namespace holdfast::succession
