#include "importer/mysql/url.h"

#include <gtest/gtest.h>

namespace holdfast::importer::mysql {
namespace {

TEST(MysqlUrl, HasItsPartsAndShowsNoPassword) {
  const auto url = parse_url("mariadb://m%40x:s3+cret%2F@[::1]:3307/my%20shop?ssl_ca=/etc/ca+1.pem&socket=%2Frun%2Fs");
  ASSERT_TRUE(url) << url.error().what;
  EXPECT_EQ(url->password, "s3+cret/");
  EXPECT_EQ(url->ca_file, "/etc/ca+1.pem");
  EXPECT_EQ(url->tls, TlsMode::verified);
  EXPECT_EQ(url->display(), "mariadb://m%40x@[::1]:3307/my%20shop");
  const auto again = parse_url(url->without_password());
  ASSERT_TRUE(again);
  EXPECT_FALSE(again->password);
  EXPECT_EQ(again->socket, "/run/s");
  EXPECT_EQ(parse_url("mysql://db/shop?ssl-mode=REQUIRED")->without_password(), "mysql://db/shop?ssl-mode=required");
}

TEST(MysqlUrl, AnotherHostIsVerifiedByDefault) {
  for (const char* const text : {"mysql://db/shop", "mysql://192.0.2.1/shop", "mysql://localhost.example/shop"})
    EXPECT_EQ(parse_url(text)->tls, TlsMode::verified) << text;
  for (const char* const text : {"mysql://localhost/shop", "mysql://[::1]/shop", "mysql://db/shop?socket=/run/s"})
    EXPECT_EQ(parse_url(text)->tls, TlsMode::preferred) << text;
  EXPECT_EQ(parse_url("mysql://db/shop?ssl-mode=preferred")->without_password(), "mysql://db/shop?ssl-mode=preferred");
}

TEST(MysqlUrl, AMalformedOneIsNotRepeated) {
  for (const char* const text :
       {"mysql://u:s3cret/x@db/shop", "mysql://u:12/s3cret@db", "mysql://u:s3@cret@db/shop", "mysql://u:s3cret/shop",
        "mysql://u:s3cret#@db/shop", "mysql://db/shop?sslmode=s3cret", "mysql://u:s3cret@db"}) {
    const auto url = parse_url(text);
    ASSERT_FALSE(url) << text;
    EXPECT_EQ(url.error().text().find("cret"), std::string::npos);
  }
}

}  // namespace
}  // namespace holdfast::importer::mysql
