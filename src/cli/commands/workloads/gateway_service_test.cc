#include "cli/commands/workloads/gateway_service.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/commands/admin/init.h"

namespace holdfast::cli {
namespace {

std::string initial_configuration(const std::string& console, bool is_public) {
  InitOptions options;
  options.origin = "hf.example/evidence";
  options.hosts = {"hf.example"};
  options.console_listen = console;
  options.is_console_public = is_public;
  return configuration_of(options);
}

TEST(ConsoleMail, FitsBothFormsThatInitWritesAndKeepsAnyUserName) {
  const server::MailConfig mail{"my-data@hf.example", "a\"}, b: #c", "", ""};
  for (const bool is_public : {false, true}) {
    const auto text = with_console_mail(initial_configuration(is_public ? "0.0.0.0:8490" : "", is_public), mail);
    ASSERT_TRUE(text) << text.error().text();
    const auto config = server::parse_config(*text, "/hf/holdfast.yaml");
    const server::MailConfig read =
        config->console.value_or(server::ConsoleConfig()).mail.value_or(server::MailConfig());
    EXPECT_EQ(read.user, mail.user);
    EXPECT_EQ(read.password_file, "/hf/keys/mail.password");
  }
}

TEST(ConsoleMail, NamesTheSettingIfThereIsNoPlaceForIt) {
  const auto text = with_console_mail(initial_configuration("off", false), {"my-data@hf.example", "", "", ""});
  ASSERT_FALSE(text);
  EXPECT_THAT(text.error().what, testing::HasSubstr("mail: {from: \"my-data@hf.example\"}"));
}

}  // namespace
}  // namespace holdfast::cli
