#include "workload/sandbox/masked_output.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::workload {
namespace {

using testing::ElementsAre;

class MaskedOutput : public testing::Test {
 protected:
  MaskedOutput() { mask.add({"made-up-password"}); }

  std::string messages_of(const std::string& script) const {
    return stream_masked({{"/bin/sh", "-c", script}}, {}, mask).value().messages;
  }

  SecretMask mask;
};

TEST_F(MaskedOutput, ALongLineIsNotCutInsideASecret) {
  std::vector<std::string> taken;
  MaskedLines lines(mask, [&](std::string_view line) { taken.emplace_back(line); });
  const std::string padding(16U << 10, '.');
  lines.append(padding + "made-up");
  lines.append("-password\n\nlast made-up-password");
  lines.finish();
  EXPECT_THAT(taken, ElementsAre(padding, "***", "", "last ***"));
}

TEST_F(MaskedOutput, OneStreamDoesNotInterruptASecretOfTheOther) {
  EXPECT_THAT(messages_of("printf made-up; echo between >&2; echo -password"),
              testing::AnyOf("between\n***\n", "***\nbetween\n"));
}

TEST_F(MaskedOutput, DroppingOldMessagesLeavesNoEndOfASecret) {
  const std::size_t padding = kMessageBytesKept - std::string_view("password\n\n").size();
  EXPECT_EQ(messages_of("printf 'made-up-password\\n%" + std::to_string(padding) + "s\\n' '' >&2"),
            "***\n" + std::string(padding, ' ') + "\n");
  EXPECT_EQ(messages_of("seq 100000").size(), kMessageBytesKept);
}

}  // namespace
}  // namespace holdfast::workload
