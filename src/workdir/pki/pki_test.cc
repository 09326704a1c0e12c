#include <gtest/gtest.h>

#include <filesystem>

#include "base/certificate_serial.h"
#include "base/file.h"
#include "base/process.h"
#include "workdir/pki/certificates.h"
#include "workdir/pki/enrolment.h"
#include "workdir/pki/signing_request.h"
#include "workdir/pki/succession.h"
#include "workdir/pki/upkeep.h"

namespace holdfast::pki {
namespace {

constexpr UnixMillis kTestDay = 86'400'000;

class Pki : public testing::Test {
 protected:
  void SetUp() override {
    config.trust_domain = "hf.example";
    config.tls = {path("server.crt"), path("server.key"), files.ca_certificate};
    config.enrolment = files;
    ASSERT_TRUE(write_file(files.ca_certificate, root.certificate));
    ASSERT_TRUE(write_file(files.ca_key, root.key, 0600));
  }
  std::string path(const std::string& name) const { return folder.path() + "/" + name; }
  PemPair caller(int days, int seconds = 0) const {
    CertificateWish wish = wish_of({Caller::Kind::party, "app", true}, "hf.example", days);
    wish.seconds = seconds;
    return authority.issue(wish).value();
  }
  void rotate(int overlap) const {
    Succession succession(config, {files.ca_certificate, files.ca_key, path("clients"), 3650, overlap});
    ASSERT_TRUE(succession.prepare());
    for (const NewFile& file : succession.files()) ASSERT_TRUE(write_file(file.path, file.content, file.mode));
  }
  EnrolmentRequest invite() const {
    const Bytes secret(kInvitationSecretBytes, 's');
    EXPECT_TRUE(InvitationFolder(files.invitations)
                    .add({invitation_id(secret),
                          {"app", false, false},
                          authority_id(root.certificate).value(),
                          now,
                          now + kTestDay,
                          30}));
    return {secret, make_signing_request(new_tls_key().value()).value(), {}, {}};
  }
  Result<Enrolled> redeem(const EnrolmentRequest& request, UnixMillis after = 0) const {
    return enrol(files, "hf.example", request, now + after, [](const Caller&, UnixMillis) { return Result<void>(); });
  }

  const UnixMillis now = SystemClock().now();
  const workload::TemporaryFolder folder = workload::TemporaryFolder::create(testing::TempDir()).value();
  const PemPair root = Authority::create("hf.example", 3650).value();
  const Authority authority = Authority::open(root).value();
  const server::EnrolmentConfig files{path("ca.crt"), path("ca.key"), path("invitations"), path("parties"), ""};
  server::Config config;
};

TEST_F(Pki, RenewalsKeepTheLifetimeAndAllThatARevocationNames) {
  for (const int seconds : {0, 20, 43'000}) {
    CertificateWish wish = wish_of({Caller::Kind::party, "app", true}, "hf.example", 90);
    wish.seconds = seconds;
    wish.not_before = now - 400 * kTestDay;
    PemPair pair = authority.issue(wish).value();
    const CertificateFacts first = read_certificate(pair.certificate).value();
    for (int i = 0; i < 3; ++i) pair.certificate = extend_locally(config, pair.certificate).value();
    const CertificateFacts last = read_certificate(pair.certificate).value();
    EXPECT_EQ(last.lifetime, seconds > 0 ? UnixMillis{seconds} * 1000 : 90 * kTestDay);
    EXPECT_LE(last.not_after, SystemClock().now() + last.lifetime);
    EXPECT_GE(last.not_after, first.not_after);
    EXPECT_EQ(last.not_before, first.not_before);
    EXPECT_EQ(last.names, first.names);
    EXPECT_NE(last.serial, first.serial);
    EXPECT_TRUE(same_serial_family(last.serial, first.serial));
    EXPECT_TRUE(is_key_of(pair.certificate, pair.key));
    EXPECT_FALSE(is_key_of(pair.certificate, root.key));
  }
}

TEST_F(Pki, ARenewalIsDueBeforeAPersonIsReminded) {
  const CertificateFacts year = read_certificate(caller(360).certificate).value();
  EXPECT_EQ(year.not_after - year.due_at(), 120 * kTestDay);
  EXPECT_EQ(year.not_after - year.overdue_at(), 30 * kTestDay);
  const CertificateFacts brief = read_certificate(caller(1, 3).certificate).value();
  EXPECT_EQ(brief.not_after - brief.due_at(), 2000);
  EXPECT_LT(brief.due_at(), brief.overdue_at());
}

TEST_F(Pki, AnotherAuthoritysCertificateIsNotRenewedEvenIfThatIsListed) {
  for (const bool is_listed : {false, true}) {
    const PemPair other = Authority::create(is_listed ? "other.example" : "hf.example", 10).value();
    ASSERT_TRUE(write_file(files.ca_certificate, root.certificate + (is_listed ? other.certificate : "")));
    const std::string foreign = Authority::open(other)->issue({"a", "", {"a.example"}, 1})->certificate;
    EXPECT_FALSE(is_renewable(config, foreign));
    EXPECT_EQ(extend_locally(config, foreign).error().slug, "certificate.foreign");
  }
}

TEST_F(Pki, RenewalNeedsEnrolmentAndTheKey) {
  const std::string own = caller(1).certificate;
  EXPECT_TRUE(is_renewable(config, own));
  config.enrolment.reset();
  EXPECT_FALSE(is_renewable(config, own));
  EXPECT_EQ(extend_locally(config, own).error().slug, "enrolment.off");
  config.enrolment = files;
  std::filesystem::remove(files.ca_key);
  EXPECT_FALSE(is_renewable(config, own));
}

TEST_F(Pki, AServerKeepsItsHostsAndTheLinkToTheFormerAuthority) {
  const std::vector<std::string> hosts{"hf.example", "127.0.0.1", "::1"};
  ASSERT_TRUE(write_file(config.tls.certificate, authority.issue({"hf", "", hosts, 30})->certificate));
  rotate(10);
  const std::string renewed = extend_locally(config, read_file(config.tls.certificate).value()).value();
  EXPECT_EQ(read_certificate(renewed)->names, hosts);
  EXPECT_EQ(read_certificate(renewed)->days, 30);
  EXPECT_TRUE(is_issued_by(renewed, others_in_force(renewed)));
  EXPECT_TRUE(is_issued_by(others_in_force(renewed), root.certificate));
}

TEST_F(Pki, OnlyAnOverlapCarriesCertificatesToTheNextAuthority) {
  const std::string old = caller(30).certificate;
  rotate(10);
  EXPECT_FALSE(is_issued_by(extend_locally(config, old).value(), root.certificate));
  rotate(0);
  EXPECT_EQ(extend_locally(config, old).error().slug, "certificate.foreign");
}

TEST_F(Pki, AnInvitationServesOneKeyUntilItExpires) {
  EnrolmentRequest request = invite();
  EXPECT_EQ(redeem(request, kTestDay).error().slug, "invitation.expired");
  const std::string certificate = redeem(request).value().certificate;
  EXPECT_EQ(redeem(request).value().certificate, certificate);
  request.signing_request = make_signing_request(new_tls_key().value()).value();
  EXPECT_EQ(redeem(request).error().slug, "invitation.used");
  request.secret[0] = 'x';
  EXPECT_EQ(redeem(request).error().slug, "invitation.unknown");
}

TEST_F(Pki, AnInvitationEndsWithItsAuthority) {
  const EnrolmentRequest request = invite();
  rotate(10);
  EXPECT_EQ(redeem(request).error().slug, "invitation.authority");
}

TEST_F(Pki, AChangeCountsOnceTheFilesHaveSettled) {
  FileWatch watch({path("a"), path("b")});
  watch.mark_read();
  for (const char* name : {"a", "b"}) {
    ASSERT_TRUE(write_file(path(name), "new"));
    EXPECT_FALSE(watch.has_changed());
  }
  EXPECT_TRUE(watch.has_changed());
  watch.mark_read();
  EXPECT_FALSE(watch.has_changed());
}

}  // namespace
}  // namespace holdfast::pki
