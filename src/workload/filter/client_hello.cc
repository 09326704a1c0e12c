#include "workload/filter/client_hello.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/ascii.h"

namespace holdfast::workload {
namespace {

constexpr char kHandshakeRecord = 22, kRecordVersionMajor = 3;
constexpr std::uint8_t kClientHelloType = 1, kHostNameType = 0;
constexpr std::uint16_t kServerNameExtension = 0;
constexpr std::size_t kRecordHeaderBytes = 5, kMessageHeaderBytes = 4, kVersionAndRandomBytes = 34;

std::optional<std::string> read_server_name(ByteView extension) {
  ByteReader in(extension);
  ByteReader list(in.take(in.u16()));
  const bool is_host = list.u8() == kHostNameType;
  std::string name(list.take(list.u16()));
  if (!in.done() || !list.done() || !is_host || name.empty()) return std::nullopt;
  std::ranges::transform(name, name.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  if (name.size() > 1 && name.ends_with('.')) name.pop_back();
  return name;
}

ClientHello read_hello_body(ByteView body) {
  ByteReader in(body);
  in.take(kVersionAndRandomBytes);
  in.take(in.u8());   // session id
  in.take(in.u16());  // cipher suites
  in.take(in.u8());   // compression methods
  ByteReader extensions(in.left() > 0 ? in.take(in.u16()) : ByteView());
  ClientHello out{ClientHello::State::complete};
  while (extensions.ok() && extensions.left() > 0) {
    const std::uint16_t type = extensions.u16();
    const ByteView extension = extensions.take(extensions.u16());
    if (type != kServerNameExtension) continue;
    auto name = read_server_name(extension);
    if (!name || !out.server_name.empty()) return {ClientHello::State::malformed};
    out.server_name = *std::move(name);
  }
  return in.done() && extensions.done() ? out : ClientHello{ClientHello::State::malformed};
}

}  // namespace

ClientHello parse_client_hello(ByteView stream) {
  const bool is_at_limit = stream.size() >= kClientHelloBytesMax;
  Bytes message;
  while (!stream.empty()) {
    if (stream[0] != kHandshakeRecord || (stream.size() > 1 && stream[1] != kRecordVersionMajor)) {
      return {ClientHello::State::malformed};
    }
    if (stream.size() < kRecordHeaderBytes) break;
    const std::size_t record_bytes = ByteReader(stream.substr(3)).u16();
    if (record_bytes == 0) return {ClientHello::State::malformed};
    if (stream.size() < kRecordHeaderBytes + record_bytes) break;
    message += stream.substr(kRecordHeaderBytes, record_bytes);
    stream.remove_prefix(kRecordHeaderBytes + record_bytes);
    if (message.size() < kMessageHeaderBytes) continue;
    const std::uint32_t header = ByteReader(message).u32();
    const std::size_t message_bytes = kMessageHeaderBytes + (header & 0xffffffU);
    if (header >> 24 != kClientHelloType || message.size() > message_bytes) return {ClientHello::State::malformed};
    if (message.size() == message_bytes) return read_hello_body(ByteView(message).substr(kMessageHeaderBytes));
  }
  return {is_at_limit ? ClientHello::State::malformed : ClientHello::State::incomplete};
}

std::size_t StartTlsFinder::find(ByteView next) {
  for (std::size_t at = 0; at < next.size(); ++at) {
    if (at_line_start_ && next[at] == kHandshakeRecord) return at;
    if (at_line_start_) verb_.clear();
    at_line_start_ = next[at] == '\n';
    if (verb_.size() == 4 || (verb_.empty() && (at_line_start_ || next[at] == '\r'))) continue;
    verb_ += ascii_lower(next.substr(at, 1));
    constexpr std::array<std::string_view, 6> kBeforeTls{"ehlo", "helo", "star", "noop", "rset", "quit"};
    has_plain_mail_ = has_plain_mail_ || std::ranges::none_of(kBeforeTls, [this](std::string_view each) {
                        return each.starts_with(verb_);
                      });
  }
  return ByteView::npos;
}

}  // namespace holdfast::workload
