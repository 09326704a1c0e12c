#include "workdir/certificates.h"

#include <gtest/gtest.h>

#include "base/clock.h"

namespace holdfast {
namespace {

constexpr UnixMillis kDayMs = 86'400'000;

Authority new_authority(const PemPair& pem) { return std::move(*Authority::open(pem)); }
Authority new_authority() { return new_authority(*Authority::create("holdfast.example", 10)); }

TEST(Certificates, say_who_in_the_uri_and_how_long) {
  const auto authority_pem = Authority::create("holdfast.example", 3650);
  ASSERT_TRUE(authority_pem) << authority_pem.error().text();
  EXPECT_EQ(read_certificate(authority_pem->certificate)->names, std::vector<std::string>{"spiffe://holdfast.example"});
  const auto authority = Authority::open(*authority_pem);
  ASSERT_TRUE(authority);
  const auto pair = authority->issue(wish_of({Caller::Kind::party, "app-us"}, "holdfast.example", 30));
  ASSERT_TRUE(pair) << pair.error().text();
  const auto facts = read_certificate(pair->certificate);
  ASSERT_TRUE(facts);
  EXPECT_EQ(facts->common_name, "party app-us") << "no host's name, or a client could take this caller for a server";
  EXPECT_EQ(facts->names, std::vector<std::string>{"spiffe://holdfast.example/party/app-us"});
  const UnixMillis now = SystemClock().now();
  EXPECT_LT(facts->not_before, now);
  EXPECT_NEAR(static_cast<double>(facts->not_after - now), 30.0 * 86'400'000, 60'000);
  EXPECT_NE(pair->key.find("PRIVATE KEY"), std::string::npos);
}

TEST(Certificates, a_server_has_its_hosts) {
  const Authority authority = new_authority();
  const auto pair = authority.issue({"hf.example", "", {"hf.example", "127.0.0.1"}, 10});
  ASSERT_TRUE(pair);
  EXPECT_EQ(read_certificate(pair->certificate)->names, (std::vector<std::string>{"hf.example", "127.0.0.1"}));
  const auto six = authority.issue({"::1", "", {"::1", "2001:db8::7"}, 10});
  ASSERT_TRUE(six);
  EXPECT_EQ(read_certificate(six->certificate)->names, (std::vector<std::string>{"::1", "2001:db8::7"}));
}

TEST(Certificates, a_host_is_a_name_or_an_address) {
  const Authority authority = new_authority();
  for (const char* odd : {"", "a b", "a,DNS:b", "https://a", "ü.example"}) {
    EXPECT_EQ(authority.issue({"x", "", {"localhost", odd}, 10}).error().slug, "certificate.host") << odd;
  }
}

TEST(Certificates, an_authority_knows_its_own) {
  const auto pem = Authority::create("holdfast.example", 10), other = Authority::create("holdfast.example", 10);
  const auto pair = new_authority(*pem).issue({"hf.example", "", {"hf.example"}, 10});
  ASSERT_TRUE(pair);
  EXPECT_TRUE(is_issued_by(pair->certificate, pem->certificate));
  EXPECT_TRUE(is_issued_by(pair->certificate, other->certificate + pem->certificate));
  EXPECT_FALSE(is_issued_by(pair->certificate, other->certificate)) << "the name alone proves nothing";
  EXPECT_FALSE(is_issued_by("nonsense", pem->certificate));
}

TEST(Certificates, one_authority_vouches_for_the_next) {
  const auto old_pem = Authority::create("holdfast.example", 10);
  const Authority old = new_authority(*old_pem);
  const auto next_pem = Authority::create("holdfast.example", 20, old_pem->certificate);
  const Authority next = new_authority(*next_pem);
  const UnixMillis until = (SystemClock().now() / 1000 + 3 * 86400) * 1000;
  const auto bridge = old.vouch_for(next, until);
  ASSERT_TRUE(bridge) << bridge.error().text();
  EXPECT_EQ(read_certificate(*bridge)->not_after, until);
  EXPECT_TRUE(is_issued_by(*bridge, old_pem->certificate));
  const auto pair = next.issue({"hf.example", "", {"hf.example"}, 10});
  EXPECT_TRUE(is_issued_by(pair->certificate, *bridge)) << "it is the new authority's key that is vouched for";
  EXPECT_FALSE(is_issued_by(pair->certificate, old_pem->certificate));

  const auto ended = old.vouch_for(next, SystemClock().now() - kDayMs);
  EXPECT_EQ(others_in_force(pair->certificate + *ended + *bridge), *bridge);
  EXPECT_EQ(others_in_force(pair->certificate), "");
}

TEST(Certificates, a_certificate_is_issued_anew_for_the_same_key) {
  const auto next_pem = Authority::create("holdfast.example", 10);
  const auto wish = wish_of({Caller::Kind::subject, "ana@x.org"}, "holdfast.example", 7);
  const auto pair = new_authority().issue(wish);
  const auto again = new_authority(*next_pem).reissue(pair->certificate, wish);
  ASSERT_TRUE(again) << again.error().text();
  EXPECT_TRUE(is_issued_by(*again, next_pem->certificate));
  EXPECT_TRUE(Authority::open({*again, pair->key})) << "the key fits both";
  EXPECT_FALSE(new_authority().reissue("nonsense", wish));
}

TEST(Certificates, a_subject_id_cannot_bring_in_another_name) {
  for (const std::string& id : {std::string("a,URI:spiffe://t/party/oracle"), std::string("x/../y,DNS:z")}) {
    const auto pair = new_authority().issue(wish_of({Caller::Kind::subject, id}, "t", 10));
    ASSERT_TRUE(pair);
    const auto names = read_certificate(pair->certificate)->names;
    ASSERT_EQ(names.size(), 1u);
    EXPECT_EQ(Caller::from_spiffe(names.front(), "t")->name, id);
  }
}

TEST(Certificates, names_are_those_that_can_be) {
  EXPECT_TRUE(check_party("app-us"));
  for (const char* name : {"", "a/b", "../x", "spa\xc3\x9f", "a\nb", "Oracle Inc", "true"}) {
    EXPECT_EQ(check_party(name).error().slug, "certificate.party") << name;
  }
  EXPECT_FALSE(check_party(std::string(65, 'a')));
  EXPECT_TRUE(check_subject(std::string(512, '/')));
  for (const std::string& id : {std::string(), std::string(513, 'a'), std::string("a\nb"), std::string("\xff")}) {
    EXPECT_EQ(check_subject(id).error().slug, "certificate.subject");
  }
  EXPECT_TRUE(check_host("*.hf.example") && check_host("::1"));
  EXPECT_EQ(check_host("bad host").error().slug, "certificate.host");
  EXPECT_TRUE(check_trust_domain("holdfast.example"));
  EXPECT_EQ(check_trust_domain("Holdfast").error().slug, "certificate.trust-domain");
}

TEST(Certificates, a_subject_has_a_file_of_its_own_however_long_its_id) {
  EXPECT_EQ(subject_profile("a b"), "subject-a%20b");
  const std::string one = subject_profile(std::string(512, '/')), other = subject_profile(std::string(511, '/'));
  EXPECT_LT(one.size(), 100u);
  EXPECT_NE(one, other);
}

TEST(Certificates, keys_that_do_not_belong_together_are_refused) {
  const auto one = Authority::create("one", 10), other = Authority::create("other", 10);
  EXPECT_EQ(Authority::open({one->certificate, other->key}).error().slug, "certificate.malformed");
  EXPECT_EQ(Authority::open({"", ""}).error().slug, "certificate.malformed");
  EXPECT_EQ(read_certificate("-----BEGIN CERTIFICATE-----\nAAAA\n").error().slug, "certificate.malformed");
}

}  // namespace
}  // namespace holdfast
