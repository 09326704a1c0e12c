#include "server/known_certificates.h"

#include <gtest/gtest.h>

#include "server/test_certificates_test.h"

namespace holdfast::server {
namespace {

class KnownCertificatesTest : public ::testing::Test {
 protected:
  static Bytes ending_on(long day) {
    const TestCertificate made = TestCertificate::make("", nullptr, day * 86'400);
    Bytes der(static_cast<std::size_t>(i2d_X509(made.certificate.get(), nullptr)), 0);
    auto* bytes = reinterpret_cast<unsigned char*>(der.data());
    i2d_X509(made.certificate.get(), &bytes);
    return der;
  }
  UnixMillis on(UnixMillis day) const { return start + day * 86'400'000; }
  void use(const Bytes& der, int day, const char* serial = "01") {
    known.note_client({{Caller::Kind::party, "app"}, serial}, der, on(day));
  }
  std::size_t due(int day, bool is_accepted = true) const {
    return known.due(on(day), [&](const auto&) { return is_accepted; }).size();
  }

  UnixMillis start = SystemClock().now();
  KnownCertificates known;
};

TEST_F(KnownCertificatesTest, OneIsDueWhileItIsUsedAndNotReplaced) {
  const Bytes mirror = ending_on(365), laptop = ending_on(700);
  use(ending_on(1), 0, "04");
  EXPECT_EQ(due(2), 0U);
  use(mirror, 1);
  EXPECT_EQ(due(340), 1U);
  use(laptop, 2, "02");
  use(mirror, 330);
  use(ending_on(900), 331, "02");
  EXPECT_EQ(due(334), 0U);
  EXPECT_EQ(due(336), 1U);
  EXPECT_EQ(due(336, false), 0U);
  use(ending_on(705), 340, "03");
  EXPECT_EQ(due(340), 0U);
}

TEST_F(KnownCertificatesTest, AShortLivedOneHidesNoOtherOfItsGateway) {
  const auto valid = [&](int from, int to) {
    return protocol::Validity{static_cast<std::uint32_t>(on(from) / 1000), static_cast<std::uint32_t>(on(to) / 1000)};
  };
  known.note_https("site", "east", {valid(-4, 2), valid(-345, 20)}, start);
  EXPECT_EQ(due(0), 1U);
  known.note_https("site", "east", {valid(-4, 2)}, start);
  EXPECT_EQ(due(0), 0U);
}

}  // namespace
}  // namespace holdfast::server
