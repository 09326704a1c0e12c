#include "ledger/subjects/notices.h"

#include <algorithm>

namespace holdfast::ledger {
namespace {

/// More than an agreement can say, and little enough that a deadline does not overflow.
constexpr std::uint64_t kWithinSecondsMax = std::uint64_t{1} << 40;

/// An acknowledged notice without one of these is not-checked.
constexpr std::array kSearchedOutcomes{Outcome::checked, Outcome::residue_found, Outcome::partly_checked,
                                       Outcome::kept};

}  // namespace

Result<Outcome> check_report(const evidence::NoticesReported& said) {
  if (said.erasures.empty() || said.erasures.size() > kNoticesAtOnce ||
      std::ranges::adjacent_find(said.erasures, std::greater_equal<>()) != said.erasures.end()) {
    return fail(Code::invalid, "notice.list", "notices", "list 1 to 500 notices in ascending order, each of them once");
  }
  return parse_outcome(said.outcome);
}

bool Notices::Recipient::has_received(const Pseudonym& subject) const {
  return std::ranges::any_of(received, [&subject](const auto& each) { return each.second.contains(subject); });
}

bool Notices::Recipient::has_reported() const {
  return std::ranges::any_of(reported, [](const Numbers& each) { return each.size() > 0; });
}

bool Notices::Recipient::was_incomplete(const Pseudonym& subject) const {
  return reported[index_of(Outcome::incomplete)].contains(subject);
}

std::uint64_t Notices::Recipient::count_incomplete(std::size_t oldest) const {
  if (!has_reported()) return 0;
  std::uint64_t out = 0;
  for (std::size_t i = 0; i < oldest; ++i) out += was_incomplete(waiting[i].subject) ? 1 : 0;
  return out;
}

void Notices::on_release(const std::string& party, std::chrono::seconds within, const Pseudonym& subject) {
  recipients_[party].received[static_cast<std::uint64_t>(within.count())].add(subject);
}

void Notices::on_erasure(std::uint64_t index, const Pseudonym& subject, UnixMillis at) {
  for (auto& [party, recipient] : recipients_) {
    const auto shortest = std::ranges::find_if(recipient.received,
                                               [&subject](const auto& each) { return each.second.contains(subject); });
    if (shortest == recipient.received.end()) continue;
    recipient.waiting.push_back({index, subject, at, at + static_cast<UnixMillis>(shortest->first) * 1000});
    ++recipient.notified;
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
  if (found == recipients_.end()) return;
  Recipient& recipient = found->second;
  recipient.incomplete -= recipient.count_incomplete(recipient.waiting.count_through(through));
  recipient.waiting.pop_through(through);
  recipient.last_acknowledged = std::max(recipient.last_acknowledged, through);
}

std::uint64_t Notices::last_acknowledged(std::string_view party) const {
  const auto found = recipients_.find(party);
  return found == recipients_.end() ? 0 : found->second.last_acknowledged;
}

bool Notices::is_news(std::string_view party, std::uint64_t entry, Outcome outcome) const {
  const Notice* const notice = waiting(party).find(entry);
  if (notice == nullptr) return false;
  return outcome != Outcome::incomplete || !recipients_.find(party)->second.was_incomplete(notice->subject);
}

Result<void> Notices::may_report(std::string_view party, const evidence::NoticesReported& said) const {
  HF_TRY(const Outcome outcome, check_report(said));
  for (const std::uint64_t entry : said.erasures) {
    if (is_news(party, entry, outcome)) continue;
    return fail(Code::not_found, "notice.unknown", std::to_string(entry),
                "this notice is not pending for this party, or has this outcome already");
  }
  return {};
}

void Notices::report(const std::string& party, const evidence::NoticesReported& said) {
  const Outcome outcome = *parse_outcome(said.outcome);
  Recipient& recipient = recipients_.at(party);
  for (const std::uint64_t entry : said.erasures) {
    const Pseudonym& subject = recipient.waiting.find(entry)->subject;
    if (recipient.was_incomplete(subject)) --recipient.incomplete;
    recipient.reported[index_of(outcome)].add(subject);
  }
  if (outcome == Outcome::incomplete) {
    recipient.incomplete += said.erasures.size();
  } else {
    recipient.waiting.remove(said.erasures);
    recipient.last_acknowledged = std::max(recipient.last_acknowledged, std::ranges::max(said.erasures));
  }
}

std::vector<OutcomeCounts> Notices::outcomes(std::string_view mirror) const {
  std::vector<OutcomeCounts> out;
  for (const auto& [party, recipient] : recipients_) {
    std::uint64_t acknowledged = recipient.notified - recipient.waiting.size();
    if (!recipient.has_reported() && (party != mirror || acknowledged == 0)) continue;
    OutcomeCounts& row = out.emplace_back(OutcomeCounts{party});
    for (const Outcome outcome : kSearchedOutcomes) {
      row.counts[index_of(outcome)] = recipient.reported[index_of(outcome)].size();
      acknowledged -= row.counts[index_of(outcome)];
    }
    row.counts[index_of(Outcome::not_checked)] = acknowledged;
    row.counts[index_of(Outcome::incomplete)] = recipient.incomplete;
  }
  return out;
}

std::vector<NoticeProgress> Notices::progress(std::uint64_t entry, const Pseudonym& subject,
                                              std::string_view mirror) const {
  std::vector<NoticeProgress> out;
  for (const auto& [party, recipient] : recipients_) {
    if (!recipient.has_received(subject)) continue;
    NoticeProgress& row = out.emplace_back(NoticeProgress{party, {}, {}});
    if (const Notice* const notice = recipient.waiting.find(entry)) {
      row.due = notice->due;
      if (recipient.was_incomplete(subject)) row.outcome = Outcome::incomplete;
      continue;
    }
    if (party == mirror || recipient.has_reported()) row.outcome = Outcome::not_checked;
    for (const Outcome outcome : kSearchedOutcomes) {
      if (recipient.reported[index_of(outcome)].contains(subject)) row.outcome = outcome;
    }
  }
  return out;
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
    put_varint(out.bytes(), recipient.last_acknowledged);
    recipient.waiting.encode(out);
    for (const Numbers& reported : recipient.reported) reported.encode(out);
  }
}

void Notices::decode(SnapshotReader& in) {
  for (std::uint64_t parties = in.varint(); parties > 0 && in.ok(); --parties) {
    const std::string party(in.sized());
    if (!recipients_.empty() && party <= recipients_.rbegin()->first) return in.fail();
    Recipient& recipient = recipients_[party];
    auto& received = recipient.received;
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const std::uint64_t within = in.varint();
      if (within > kWithinSecondsMax || (!received.empty() && within <= received.rbegin()->first)) return in.fail();
      received[within].decode(in);
    }
    recipient.last_acknowledged = in.varint();
    recipient.waiting.decode(in);
    for (Numbers& reported : recipient.reported) reported.decode(in);
  }
}

void Notices::recount(const Numbers& erased) {
  for (auto& [party, recipient] : recipients_) {
    for (std::uint32_t i = 0; i < erased.size(); ++i) recipient.notified += recipient.has_received(erased[i]) ? 1 : 0;
    recipient.incomplete = recipient.count_incomplete(recipient.waiting.size());
  }
}

}  // namespace holdfast::ledger
