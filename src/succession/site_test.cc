#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "base/file.h"
#include "storage/scratch_test.h"
#include "succession/needs.h"
#include "succession/next_steps.h"

namespace holdfast::succession {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

class SuccessorSite : public testing::Test {
 protected:
  SuccessorSite() {
    using agreement::Role;
    for (const auto& [name, role] : {std::pair{"newco", Role::trustee},
                                     {"treasury", Role::overseer},
                                     {"site-us", Role::recipient},
                                     {"agent", Role::recipient}}) {
      plan->parties.emplace_back().name = name;
      plan->parties.back().role = role;
    }
    app.name = "site";
    app.party = 2;
    app.snapshots.emplace();
    site.plan = plan;
    site.dir = "/nonexistent/new co";
    site.state = scratch / "state";
    site.config.listen = {"127.0.0.1", 0};
    site.old_console.emplace();
    site.has_program = [](std::string_view) { return true; };
  }

  agreement::PublishedPort& add_port(const char* name, std::uint16_t number) {
    app.ports.emplace_back().name = name;
    app.ports.back().port = number;
    return app.ports.back();
  }
  void add_https() {
    add_port("web", 8000).https.emplace().hosts = {"git.example"};
    site.published["web"] = {"127.0.0.1", 0};
  }
  std::vector<std::string> needs(std::string_view topic, bool is_missing = true) const {
    std::vector<std::string> out;
    for (const Need& each : find_needs(site)) {
      if (each.topic == topic && each.is_missing == is_missing) out.push_back(each.text + ". " + each.remedy);
    }
    return out;
  }
  static void create(const std::filesystem::path& file) {
    std::filesystem::create_directories(file.parent_path());
    ASSERT_TRUE(write_file(file, "x", 0600));
  }

  storage::Scratch scratch;
  std::shared_ptr<agreement::Plan> plan = std::make_shared<agreement::Plan>();
  agreement::Workload& app = plan->workloads.emplace_back();
  Site site;
};

TEST_F(SuccessorSite, ToolsDependOnTheRuntimeThePortsAndTheRelease) {
  EXPECT_THAT(needs("tools"), IsEmpty());
  site.has_program = [](std::string_view name) { return name == "ip"; };
  EXPECT_THAT(needs("tools"), ElementsAre(testing::EndsWith("root: apt install runc umoci nftables")));
  add_https();
  site.releases["site"].containers.emplace_back().has_init = true;
  EXPECT_THAT(needs("tools"), ElementsAre(HasSubstr("mask nginx; apt install runc umoci nftables tini nginx")));
  app.is_kubernetes = true;
  site.releases.clear();
  EXPECT_THAT(needs("tools"), ElementsAre(HasSubstr("install nftables skopeo nginx"), HasSubstr("kubectl")));
}

TEST_F(SuccessorSite, AnUnusableCertificateIsNamedWithItsCause) {
  add_https();
  EXPECT_THAT(needs("https"), ElementsAre(HasSubstr("certificate for git.example. Get one")));
  for (const char* name : {"/https/fullchain.pem", "/https/privkey.pem"}) create(site.folder_of(app) + name);
  EXPECT_THAT(needs("https"), ElementsAre(HasSubstr("expected a complete certificate chain")));
}

TEST_F(SuccessorSite, ACertificateThatCannotBeSeenCountsAsMissing) {
  constexpr uid_t kNobody = 65534;
  add_https();
  ASSERT_EQ(::mkdir(site.state.c_str(), 0), 0);
  const bool is_root = ::getuid() == 0;
  ASSERT_TRUE(!is_root || ::setresuid(kNobody, kNobody, 0) == 0);
  EXPECT_THAT(needs("https"), ElementsAre(HasSubstr("as root with --check")));
  ASSERT_TRUE(!is_root || ::setresuid(0, 0, 0) == 0);
  EXPECT_EQ(::rmdir(site.state.c_str()), 0);
}

TEST_F(SuccessorSite, SignInMailNeedsUsableSettings) {
  EXPECT_THAT(needs("mail"), IsEmpty());
  plan->mail_sign_in = {.relay = 3, .host = "smtp.example", .port = 587};
  EXPECT_THAT(needs("mail"), ElementsAre(HasSubstr("smtp.example:587 from agent")));
  server::MailConfig& mail = site.config.console.emplace().mail.emplace();
  mail.from = "my-data@new.example";
  mail.password_file = scratch / "password";
  EXPECT_THAT(needs("mail"), ElementsAre(HasSubstr(mail.password_file)));
  create(mail.password_file);
  EXPECT_THAT(needs("mail"), IsEmpty());
}

TEST_F(SuccessorSite, TheConsoleMustOfferWhatTheOldOneDid) {
  site.old_console.reset();
  EXPECT_THAT(needs("openid"), IsEmpty());
  EXPECT_THAT(needs("openid", false), ElementsAre(HasSubstr("cannot be asked")));
  site.old_console = {"https://data.example/", "Keycloak"};
  server::ConsoleConfig& console = site.config.console.emplace();
  console.listen = site.config.listen;
  EXPECT_THAT(needs("openid"), ElementsAre(HasSubstr("Keycloak")));
  EXPECT_THAT(needs("console"), ElementsAre(HasSubstr("https://data.example/")));
  console.url = "https://data.example/";
  server::OpenIdConfig& openid = console.sign_in.emplace();
  EXPECT_THAT(needs("console"), IsEmpty());
  EXPECT_THAT(needs("openid"), IsEmpty());
  openid.subject = "preferred_username";
  EXPECT_THAT(needs("openid"), ElementsAre(HasSubstr("preferred_username")));
}

TEST_F(SuccessorSite, ARestoreNeedsRoomAndNoEarlierVolumes) {
  site.snapshot_bytes["site"] = std::uint64_t{1} << 62U;
  EXPECT_THAT(needs("disk"), ElementsAre(HasSubstr("does not fit")));
  create(site.folder_of(app) + "/volumes/.copy-ahead/file");
  EXPECT_THAT(needs("disk"), IsEmpty());
  EXPECT_THAT(needs("volumes"), IsEmpty());
  create(site.folder_of(app) + "/volumes/uploads/file");
  EXPECT_THAT(needs("volumes"), ElementsAre(HasSubstr("overwrites none")));
}

TEST_F(SuccessorSite, WithoutSnapshotsTheImagesComeByHand) {
  app.snapshots.reset();
  EXPECT_THAT(needs("data"), ElementsAre(HasSubstr("/inbox")));
  create(site.folder_of(app) + "/inbox/web.tar");
  EXPECT_THAT(needs("data"), IsEmpty());
}

TEST_F(SuccessorSite, OnlyPortsForSubjectsOpenByDefault) {
  add_port("admin", 9000).party = 1;
  add_port("plain", 80);
  add_port("ssh", 2222);
  add_port("web", 8000).https.emplace().hosts = {"git.example"};
  add_port("wiki", 8001).https.emplace().hosts = {"wiki.example"};
  EXPECT_THAT(start_commands(site),
              ElementsAre("holdfast key certificate --gateway site-us --dir '/nonexistent/new co'",
                          StartsWith("holdfast serve"),
                          HasSubstr("gateway-site-us --publish ssh=0.0.0.0:2222 --publish web=0.0.0.0:443  #")));
  site.published["wiki"] = {"::1", 443};
  EXPECT_THAT(start_commands(site).back(), AllOf(HasSubstr("'wiki=[::1]:443'"), Not(HasSubstr("web="))));
}

TEST_F(SuccessorSite, UnitsAreSetUpByTheGatewaysCommand) {
  site.has_units = true;
  EXPECT_THAT(start_commands(site), ElementsAre("sudo systemctl enable --now holdfast",
                                                StartsWith("sudo holdfast workload run site --service")));
}

TEST_F(SuccessorSite, CertbotSuppliesAMissingCertificate) {
  add_https();
  site.dir = scratch / "hf";
  EXPECT_THAT(needs("https"), ElementsAre(HasSubstr("has no HTTPS certificate")));
  create(site.dir + "/acme/cli.ini");
  EXPECT_THAT(needs("https"), IsEmpty());
  EXPECT_THAT(needs("https", false), ElementsAre(HasSubstr("until git.example leads here")));
}

TEST_F(SuccessorSite, OnlyAMirrorOutsideAWorkloadMustEnrol) {
  const auto callers = [this] {
    std::vector<std::string> out;
    for (const OldCaller& each : find_old_callers(*plan)) {
      for (const std::string& party : each.parties) out.push_back(each.kind + " " + party);
    }
    return out;
  };
  plan->escrow.emplace().keyholders = {0, 3};
  plan->mirrored_by.emplace().party = 2;
  EXPECT_THAT(callers(), ElementsAre("party treasury", "party agent", "watcher treasury", "escrow agent"));
  plan->mirrored_by.emplace().party = 3;
  EXPECT_EQ(callers().back(), "mirror agent");
}

}  // namespace
}  // namespace holdfast::succession
