#include <gtest/gtest.h>

#include <random>

#include "workload/filter/address_guard.h"
#include "workload/filter/allowances.h"
#include "workload/filter/client_hello.h"
#include "workload/filter/dns.h"

namespace holdfast::workload {
namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;
using State = ClientHello::State;

Bytes with_length(const Bytes& bytes) {
  Bytes out;
  put_u16(out, static_cast<std::uint16_t>(bytes.size()));
  return out + bytes;
}
Bytes name_extension(const std::string& name) { return "\0\0"s + with_length(with_length("\0"s + with_length(name))); }

Bytes hello_message(const Bytes& extensions) {
  const Bytes body = "\3\3"s + Bytes(32, 'r') + "\0"s + with_length("\x13\x01") + "\1\0"s + with_length(extensions);
  return "\1\0"s + with_length(body);
}
Bytes in_records(const Bytes& message, std::size_t record_bytes = 16384) {
  Bytes out;
  for (std::size_t at = 0; at < message.size(); at += record_bytes) {
    out += "\x16\3\1" + with_length(message.substr(at, record_bytes));
  }
  return out;
}

IpAddress ip(std::string_view text) { return IpAddress::parse(text).value_or(IpAddress{}); }
AddressRange range(std::string_view text) { return AddressRange::parse(text).value_or(AddressRange{}); }

TEST(ClientHello, the_name_is_found_however_the_message_is_split_into_records) {
  const Bytes message = hello_message("\0\x15"s + with_length(Bytes(40, '\0')) + name_extension("Mail.Example."));
  for (std::size_t record_bytes = 1; record_bytes <= message.size(); ++record_bytes) {
    const Bytes stream = in_records(message, record_bytes);
    EXPECT_EQ(parse_client_hello(stream + "early data").server_name, "mail.example");
    EXPECT_EQ(parse_client_hello(stream.substr(0, stream.size() - 1)).state, State::incomplete);
  }
}

TEST(ClientHello, ambiguous_and_foreign_input_is_malformed) {
  const Bytes two_in_one = "\0\0"s + with_length(with_length("\0"s + with_length("a") + "\0"s + with_length("b")));
  for (const Bytes& stream :
       {in_records(hello_message(name_extension("a") + name_extension("b"))), in_records(hello_message(two_in_one)),
        in_records(hello_message(name_extension("a")) + hello_message(name_extension("b"))), "GET / HTTP/1.1\r\n"s,
        in_records(hello_message("\0\5\0\x09"s)), "\x16\3\1\0\0"s, in_records("\1\1\0\0"s + Bytes(40000, 'x'))}) {
    EXPECT_EQ(parse_client_hello(stream).state, State::malformed) << to_hex(stream.substr(0, 80));
  }
  const ClientHello nameless = parse_client_hello(in_records(hello_message("")));
  EXPECT_EQ(nameless.state, State::complete);
  EXPECT_EQ(nameless.server_name, "");
}

TEST(StartTls, a_handshake_is_found_only_at_the_start_of_a_line) {
  StartTlsFinder finder;
  EXPECT_EQ(finder.find("EHLO a\x16"), ByteView::npos);
  EXPECT_EQ(finder.find("\x16\r\nstarttls \r\n"), ByteView::npos);
  EXPECT_EQ(finder.find("\x16\3\1"), 0U);
  EXPECT_EQ(StartTlsFinder().find("STARTTLS\r\n\x16\3"), 10U);
}

TEST(StartTls, only_the_commands_that_lead_to_tls_pass_in_plain_text) {
  const auto is_refused = [](std::string_view text) {
    StartTlsFinder finder;
    for (const char c : text) finder.find({&c, 1});
    return finder.has_plain_mail();
  };
  EXPECT_FALSE(is_refused("EHLO mail.example\r\nnoop\r\n\r\nStartTLS\r\n"));
  for (const char* command : {"MAIL FROM:<a@example.org>", "auth plain AGEAYg==", " MAIL", "RCPT TO:<>", "BDAT 1"})
    EXPECT_TRUE(is_refused(std::string("EHLO a\r\n") + command)) << command;
}

TEST(Dns, only_known_names_get_an_address) {
  const Bytes header = "\x12\x34\1\0\0\1\0\0\0\0\0\1"s;
  const Bytes question = "\4Mail\7example\0\0\1\0\1"s;
  const Bytes packet = header + question + "an EDNS record";
  const DnsQuery query = parse_dns_query(packet).value_or(DnsQuery{});
  ASSERT_EQ(query.name, "mail.example");
  EXPECT_EQ(dns_response(query, ip("127.77.0.2")),
            "\x12\x34\x85\x80\0\1\0\1\0\0\0\0"s + question + "\xc0\x0c\0\1\0\1\0\0\0\x3c\0\4\x7f\x4d\0\2"s);
  EXPECT_EQ(dns_response(query, std::nullopt), "\x12\x34\x85\x83\0\1\0\0\0\0\0\0"s + question);
  EXPECT_EQ(parse_dns_query(header + "\x0cmail.example\0\0\1\0\1"s).value_or(DnsQuery{}).name, "mail?example");
  EXPECT_FALSE(parse_dns_query(header + "\xc0\x0c\0\1\0\1"s));
  EXPECT_FALSE(parse_dns_query(header + "\4mail"));
}

TEST(Dns, a_name_can_be_its_own_mail_server) {
  const Bytes question = "\5inbox\7example\0\0\x0f\0\1"s, packet = "\x12\x34\1\0\0\1\0\0\0\0\0\0"s + question;
  const DnsQuery query = parse_dns_query(packet).value_or(DnsQuery{});
  EXPECT_EQ(dns_response(query, ip("192.0.2.1")), "\x12\x34\x85\x80\0\1\0\0\0\0\0\0"s + question);
  EXPECT_EQ(dns_response(query, ip("192.0.2.1"), DnsRecords::address_and_mail),
            "\x12\x34\x85\x80\0\1\0\1\0\0\0\0"s + question + "\xc0\x0c\0\x0f\0\1\0\0\0\x3c\0\4\0\x0a\xc0\x0c"s);
}

// The guard is a pure function: this test opens no connection.
TEST(AddressGuard, internal_addresses_are_refused_in_every_spelling) {
  AddressGuard guard{{}, {range("198.51.100.0/24")}};
  const std::vector<IpAddress> local{ip("203.0.113.5")};
  for (const char* text : {"127.0.0.1", "0.0.0.0", "::", "::1", "169.254.1.1", "::ffff:169.254.1.1",
                           "64:ff9b::a9fe:101", "2002:a9fe:101::", "fe80::1", "10.1.2.3", "172.31.0.1", "192.168.0.1",
                           "100.100.0.1", "fd00::1", "224.0.0.1", "255.255.255.255", "198.51.100.9", "203.0.113.5"}) {
    EXPECT_NE(guard.refusal(ip(text), local), "") << text;
  }
  EXPECT_EQ(guard.refusal(ip("169.254.1.1"), local), "link-local");
  for (const char* text : {"168.63.129.16", "::ffff:168.63.129.16", "64:ff9b::a83f:8110", "2002:a83f:8110::"}) {
    EXPECT_EQ(guard.refusal(ip(text), local), "the cloud host's") << text;
  }
  for (const char* text : {"203.0.113.6", "168.63.129.17", "172.32.0.1", "2001:db8::1", "64:ff9b::cb00:7106"}) {
    EXPECT_EQ(guard.refusal(ip(text), local), "") << text;
  }
  guard.allowed.push_back(range("10.1.0.0/16"));
  EXPECT_EQ(guard.refusal(ip("10.1.2.3"), local), "");
  EXPECT_EQ(guard.refusal(ip("10.2.0.1"), local), "private");
}

TEST(Credit, never_offers_more_than_was_granted_in_the_current_window) {
  std::mt19937_64 random(36);  // NOLINT(bugprone-random-generator-seed)
  const Moment start{};
  Credit credit(1U << 20);
  std::map<UnixMillis, std::uint64_t> granted, sent;
  for (std::int64_t ms = 0; ms < 20'000; ms += static_cast<std::int64_t>(random() % 40)) {
    const Moment now = start + std::chrono::milliseconds(ms);
    const UnixMillis window_end = (ms / 1000 + 1) * 1000;
    if (credit.available(now) == 0) {
      const std::uint64_t block = credit.next_block(now);
      ASSERT_LE(block, (1U << 20) / 16);
      granted[window_end] += block;
      credit.add({block, window_end, start + std::chrono::milliseconds(window_end)});
    }
    const std::uint64_t bytes = std::min<std::uint64_t>(credit.available(now), random() % 30'000);
    credit.spend(bytes);
    sent[window_end] += bytes;
    ASSERT_LE(sent[window_end], granted[window_end]);
  }
  credit.add({500, 30'000, start + 30s});
  credit.add({900, 1000, start + 40s});  // A late response from an earlier window adds nothing.
  EXPECT_EQ(credit.available(start + 29s), 500U);
  EXPECT_EQ(credit.available(start + 30s), 0U);
}

TEST(AddressQuota, counts_each_address_and_each_ipv6_network_per_hour) {
  AddressQuota quota(100);
  constexpr UnixMillis kHour = 3'600'000;
  EXPECT_EQ(quota.available(ip("192.0.2.1"), kHour), 100U);
  quota.spend(ip("192.0.2.1"), 100);
  quota.spend(ip("2001:db8::1"), 60);
  EXPECT_EQ(quota.available(ip("192.0.2.1"), kHour), 0U);
  EXPECT_EQ(quota.available(ip("192.0.2.2"), kHour), 100U);
  EXPECT_EQ(quota.available(ip("2001:db8::2"), kHour), 40U);
  EXPECT_EQ(quota.available(ip("192.0.2.1"), 0), 0U);
  EXPECT_EQ(quota.available(ip("192.0.2.1"), 2 * kHour), 100U);
}

}  // namespace
}  // namespace holdfast::workload
