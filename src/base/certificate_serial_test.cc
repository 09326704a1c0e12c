#include "base/certificate_serial.h"

#include <gtest/gtest.h>

namespace holdfast {
namespace {

TEST(CertificateSerial, RenewalsStayInTheFamilyOfAnyOriginal) {
  for (const std::string& original : {std::string("01"), std::string(40, '7'), renewable_serial("", 90)}) {
    const std::string child = renewable_serial(original, 30), sibling = renewable_serial(original, 30);
    const std::string grandchild = renewable_serial(child, 3650);
    EXPECT_NE(child, sibling);
    EXPECT_EQ(grandchild.size(), 40u);
    EXPECT_EQ(serial_lifetime_days(grandchild), 3650);
    EXPECT_TRUE(same_serial_family(original, grandchild));
    EXPECT_TRUE(same_serial_family(grandchild, original));
    EXPECT_TRUE(same_serial_family(sibling, grandchild));
    EXPECT_FALSE(same_serial_family(grandchild, renewable_serial("02", 30)));
    EXPECT_FALSE(same_serial_family(grandchild, renewable_serial("", 30)));
    EXPECT_FALSE(same_serial_family(grandchild, ""));
  }
}

TEST(CertificateSerial, OtherNumbersMatchOnlyThemselves) {
  EXPECT_TRUE(same_serial_family("4846AB", "4846AB"));
  EXPECT_FALSE(same_serial_family(std::string(38, '7') + "01", std::string(38, '7') + "02"));
  EXPECT_EQ(serial_lifetime_days("4846AB"), std::nullopt);
}

}  // namespace
}  // namespace holdfast
