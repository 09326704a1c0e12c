#include "ledger/subjects/notices.h"

#include <algorithm>

namespace holdfast::ledger {
namespace {

/// More than an agreement can say, and little enough that a deadline does not overflow.
constexpr std::uint64_t kWithinSecondsMax = std::uint64_t{1} << 40;

}  // namespace

void Notices::on_release(const std::string& party, std::chrono::seconds within, const Pseudonym& subject) {
  recipients_[party].received[static_cast<std::uint64_t>(within.count())].add(subject);
}

void Notices::on_erasure(std::uint64_t index, const Pseudonym& subject, UnixMillis at) {
  for (auto& [party, recipient] : recipients_) {
    const auto shortest = std::ranges::find_if(recipient.received,
                                               [&subject](const auto& each) { return each.second.contains(subject); });
    if (shortest == recipient.received.end()) continue;
    recipient.waiting.push_back({index, subject, at, at + static_cast<UnixMillis>(shortest->first) * 1000});
  }
}

const NoticeQueue& Notices::waiting(std::string_view party) const {
  static const NoticeQueue none;
  const auto found = recipients_.find(party);
  return found == recipients_.end() ? none : found->second.waiting;
}

std::uint64_t Notices::count(std::string_view party, std::uint64_t through) const {
  return waiting(party).count_through(through);
}

Result<void> Notices::may_acknowledge(std::string_view party, const evidence::NoticesAcknowledged& said) const {
  if (!waiting(party).contains(said.through)) {
    return fail(Code::not_found, "notice.unknown", std::to_string(said.through),
                "no notice with this number is pending for this party; 'holdfast notices list' shows the pending ones");
  }
  if (count(party, said.through) == said.notices) return {};
  return fail(Code::conflict, "notice.count", std::to_string(said.through),
              "the entry's count does not match the number of pending notices up to this one");
}

void Notices::acknowledge(std::string_view party, std::uint64_t through) {
  const auto found = recipients_.find(party);
  if (found != recipients_.end()) found->second.waiting.pop_through(through);
}

std::vector<NoticeBacklog> Notices::backlogs(UnixMillis now) const {
  std::vector<NoticeBacklog> out;
  for (const auto& [party, recipient] : recipients_) {
    const NoticeQueue& queue = recipient.waiting;
    if (!queue.empty()) out.push_back({party, queue.size(), queue.count_overdue(now), queue.earliest_due()});
  }
  return out;
}

void Notices::visit_received(const std::function<void(const Pseudonym&)>& visit) const {
  for (const auto& [party, recipient] : recipients_) {
    for (const auto& [within, subjects] : recipient.received) {
      for (std::uint32_t number = 0; number < subjects.size(); ++number) visit(subjects[number]);
    }
  }
}

void Notices::encode(SnapshotWriter& out) const {
  put_varint(out.bytes(), recipients_.size());
  for (const auto& [party, recipient] : recipients_) {
    put_sized(out.bytes(), party);
    put_varint(out.bytes(), recipient.received.size());
    for (const auto& [within, subjects] : recipient.received) {
      put_varint(out.bytes(), within);
      subjects.encode(out);
    }
    recipient.waiting.encode(out);
  }
}

void Notices::decode(SnapshotReader& in) {
  for (std::uint64_t parties = in.varint(); parties > 0 && in.ok(); --parties) {
    const std::string party(in.sized());
    if (!recipients_.empty() && party <= recipients_.rbegin()->first) return in.fail();
    auto& [received, queue] = recipients_[party];
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const std::uint64_t within = in.varint();
      if (within > kWithinSecondsMax || (!received.empty() && within <= received.rbegin()->first)) return in.fail();
      received[within].decode(in);
    }
    queue.decode(in);
  }
}

}  // namespace holdfast::ledger
