// The file: magic | the members in the order of `members` | SHA-256 of all before. Numbers are varints, and strings and
// lists start with their length.
#include "audit/watch/state.h"

#include <algorithm>
#include <type_traits>

#include "base/hash.h"

namespace holdfast::watch {
namespace {

constexpr std::string_view kMagic = "holdfast watch 1\n";

template <class Value, class Type>
concept Is = std::is_same_v<std::remove_const_t<Value>, Type>;

void members(auto& io, Is<Finding> auto& v) {
  io(v.kind, v.id, v.severity, v.text, v.parties, v.entries, v.since, v.reported_by, v.values);
}
void members(auto& io, Is<Message> auto& v) { io(v.id, v.type, v.at, v.subject, v.text, v.json); }
void members(auto& io, Is<Outbox> auto& v) {
  io(v.gathered, v.last_added, v.send_by, v.messages, v.failures_in_a_row, v.failures, v.delivered, v.retry_at);
}
void members(auto& io, Is<Problem> auto& v) { io(v.finding, v.last_seen, v.count, v.is_reported); }
void members(auto& io, Is<Transfer> auto& v) { io(v.to, v.countries, v.route, v.clear, v.masked, v.is_workload); }
void members(auto& io, Is<Amount> auto& v) { io(v.times, v.records, v.bytes, v.is_withheld); }
void members(auto& io, Is<Digest> auto& v) { io(v.since, v.entries, v.findings, v.unlisted, v.transfers, v.uncounted); }
void members(auto& io, Is<State> auto& v) {
  io(v.position.memory, v.position.had_private_parts, v.log, v.verified_size, v.signed_size);
  io(v.round_at, v.verified_at, v.dated_at, v.newest_entry_at, v.damaged_since, v.freshness);
  io(v.is_partial, v.has_skipped_damage, v.sees_proposals);
  io(v.listed, v.reported, v.problems, v.violations, v.outboxes, v.digest);
  io(v.rounds, v.failed_rounds, v.violations_total, v.findings_total);
}

struct Encoder {
  void operator()(const auto&... values) { (put(values), ...); }
  void put(const std::string& text) { put_sized(out, text); }
  template <class Item>
  void put(const std::vector<Item>& items) {
    put(items.size());
    for (const Item& item : items) put(item);
  }
  template <class Key, class Item>
  void put(const std::map<Key, Item>& items) {
    put(items.size());
    for (const auto& [key, item] : items) (*this)(key, item);
  }
  template <class Value>
  void put(const Value& value) {
    if constexpr (std::is_class_v<Value>) {
      members(*this, value);
    } else {
      put_varint(out, static_cast<std::uint64_t>(value));
    }
  }

  Bytes out;
};

struct Decoder {
  void operator()(auto&... values) { (take(values), ...); }
  void take(std::string& text) { text = in.sized(); }
  template <class Item>
  void take(std::vector<Item>& items) {
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) take(items.emplace_back());
  }
  template <class Key, class Item>
  void take(std::map<Key, Item>& items) {
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      Key key;
      take(key);
      take(items[key]);
    }
  }
  template <class Value>
  void take(Value& value) {
    if constexpr (std::is_class_v<Value>) {
      members(*this, value);
    } else {
      value = static_cast<Value>(in.varint());
    }
  }

  ByteReader in;
};

}  // namespace

std::string reminded_party(std::string_view channel) {
  if (!channel.starts_with(kReminderChannel)) return {};
  channel.remove_prefix(kReminderChannel.size());
  return std::string(channel.substr(0, channel.find(':')));
}

std::vector<Finding> State::open_findings() const {
  std::vector<Finding> out;
  for (const auto* const group : {&problems, &violations}) {
    for (const auto& [name, problem] : *group) {
      if (problem.is_reported) out.push_back(problem.finding);
    }
  }
  out.insert(out.end(), listed.begin(), listed.end());
  std::ranges::stable_sort(out, std::greater<>(), &Finding::severity);
  return out;
}

Bytes State::encode() const {
  Encoder encoder{Bytes(kMagic)};
  encoder(*this);
  return encoder.out + Bytes(sha256(encoder.out).view());
}

Result<State> State::decode(ByteView file) {
  const ByteView body = file.substr(0, file.size() - std::min(file.size(), Hash::kSize));
  if (body.starts_with(kMagic) && sha256(body).view() == file.substr(body.size())) {
    Decoder decoder{ByteReader(body.substr(kMagic.size()))};
    State out;
    decoder(out);
    if (decoder.in.done() && (out.position.memory.empty() || verify::Memory::decode(out.position.memory))) return out;
  }
  return fail(Code::invalid, "watch.state.corrupt", "",
              "this is not a watcher's state, or it is damaged; restore it from a backup, or keep it for "
              "investigation and give --state a new folder");
}

}  // namespace holdfast::watch
