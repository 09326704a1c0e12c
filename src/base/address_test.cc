#include "base/address.h"

#include <gtest/gtest.h>

namespace holdfast {
namespace {

bool in_range(std::string_view range, std::string_view address) {
  const auto parsed = AddressRange::parse(range);
  return parsed && parsed->contains(IpAddress::parse(address).value_or(IpAddress{}));
}

TEST(Address, an_ipv4_address_equals_its_mapped_form) {
  EXPECT_EQ(IpAddress::parse("192.0.2.1"), IpAddress::parse("::ffff:192.0.2.1"));
  EXPECT_EQ(IpAddress::from_v4(0xc0000201).text(443), "192.0.2.1:443");
  EXPECT_EQ(IpAddress::parse("2001:DB8::1").value_or(IpAddress{}).text(443), "[2001:db8::1]:443");
  for (const char* text : {"", "192.0.2", "0x7f.0.0.1", "192.0.2.256", "[::1]", "192.0.2.1 "}) {
    EXPECT_FALSE(IpAddress::parse(text)) << text;
  }
}

TEST(Address, a_range_contains_exactly_its_prefix) {
  EXPECT_TRUE(in_range("192.0.2.128/25", "192.0.2.255"));
  EXPECT_FALSE(in_range("192.0.2.128/25", "192.0.2.127"));
  EXPECT_TRUE(in_range("192.0.2.7", "::ffff:192.0.2.7"));
  EXPECT_TRUE(in_range("2001:db8::/32", "2001:db8:ffff::1"));
  EXPECT_FALSE(in_range("0.0.0.0/0", "2001:db8::1"));
  for (const char* text : {"192.0.2.1/24", "192.0.2.0/33", "192.0.2.0/", "::/129", "192.0.2.0/-1", "a/8"}) {
    EXPECT_FALSE(AddressRange::parse(text)) << text;
  }
}

TEST(Address, host_names_are_lower_case_and_not_numbers) {
  for (const char* text : {"mail.example", "a", "3com.example", "xn--mnchen-3ya.example"}) {
    EXPECT_TRUE(is_host_name(text)) << text;
  }
  for (const char* text : {"", "Mail.example", "*.example", "a..b", "a.", "-a.b", "0x7f.1", "2130706433", "a:25"}) {
    EXPECT_FALSE(is_host_name(text)) << text;
  }
}

}  // namespace
}  // namespace holdfast
