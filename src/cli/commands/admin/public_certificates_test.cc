#include "cli/commands/admin/public_certificates.h"

#include <gtest/gtest.h>

namespace holdfast::cli {
namespace {

TEST(PublicCertificates, AreRenewedInTheLastThirdAndExtendedForNewHosts) {
  CertificateFacts facts;
  facts.names = {"shop.example"};
  facts.not_before = 1000;
  facts.not_after = 1900;
  EXPECT_EQ(certificate_need(facts, {"shop.example"}, 1599), CertificateNeed::none);
  EXPECT_EQ(certificate_need(facts, {"shop.example"}, 1600), CertificateNeed::renewal);
  EXPECT_EQ(certificate_need(facts, {"shop.example", "www.shop.example"}, 1599), CertificateNeed::more_hosts);
  EXPECT_EQ(certificate_need(facts, {"shop.example", "www.shop.example"}, 1600), CertificateNeed::renewal);
  EXPECT_EQ(certificate_need(read_certificate(""), {"shop.example"}, 0), CertificateNeed::renewal);
}

}  // namespace
}  // namespace holdfast::cli
