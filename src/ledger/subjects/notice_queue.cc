#include "ledger/subjects/notice_queue.h"

#include <algorithm>

namespace holdfast::ledger {

void NoticeQueue::push_back(const Notice& notice) {
  all_.push_back(notice);
  deadlines_[notice.due - notice.erased].push_back(notice.due);
}

void NoticeQueue::pop_through(std::uint64_t through) {
  const std::size_t count = count_through(through);
  drop_deadlines(count);
  advance_to(first_ + count);
}

void NoticeQueue::remove(std::span<const std::uint64_t> entries) {
  if (entries.empty()) return;
  const std::size_t count = count_through(entries.back());
  drop_deadlines(count);
  std::size_t kept = first_ + count;
  for (std::size_t i = count; i-- > 0;) {
    const Notice notice = (*this)[i];
    if (std::ranges::binary_search(entries, notice.entry)) continue;
    all_.set(--kept, notice);
    deadlines_[notice.due - notice.erased].push_front(notice.due);
  }
  advance_to(kept);
}

void NoticeQueue::drop_deadlines(std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    const auto term = deadlines_.find((*this)[i].due - (*this)[i].erased);
    term->second.pop_front();
    if (term->second.empty()) deadlines_.erase(term);
  }
}

void NoticeQueue::advance_to(std::size_t first) {
  first_ = first;
  if (empty()) *this = {};
  all_.release_before(first_);
}

std::size_t NoticeQueue::count_through(std::uint64_t through) const {
  std::size_t low = 0, high = size();
  while (low < high) {
    const std::size_t middle = low + ((high - low) / 2);
    if ((*this)[middle].entry <= through) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

const Notice* NoticeQueue::find(std::uint64_t entry) const {
  const std::size_t count = count_through(entry);
  return count > 0 && (*this)[count - 1].entry == entry ? &(*this)[count - 1] : nullptr;
}

std::size_t NoticeQueue::count_overdue(UnixMillis now) const {
  std::size_t out = 0;
  for (const auto& [term, due] : deadlines_) {
    out += static_cast<std::size_t>(std::ranges::upper_bound(due, now) - due.begin());
  }
  return out;
}

UnixMillis NoticeQueue::earliest_due() const {
  UnixMillis out = front().due;
  for (const auto& [term, due] : deadlines_) out = std::min(out, due.front());
  return out;
}

void NoticeQueue::encode(SnapshotWriter& out) const {
  out.add_list(size(), [all = all_, first = first_](PieceWriter& items) {
    for (std::size_t i = first; i < all.size(); ++i) {
      Bytes& item = items.next_item();
      put_varint(item, all[i].entry);
      item += all[i].subject.view();
      put_u64(item, static_cast<std::uint64_t>(all[i].erased));
      put_u64(item, static_cast<std::uint64_t>(all[i].due));
    }
  });
}

void NoticeQueue::decode(SnapshotReader& in) {
  in.read_list([&] {
    Notice notice;
    notice.entry = in.varint();
    notice.subject = Pseudonym::from(in.take(Pseudonym::kSize)).value_or(Pseudonym{});
    notice.erased = static_cast<UnixMillis>(in.u64());
    notice.due = static_cast<UnixMillis>(in.u64());
    if (notice.erased < 0 || notice.due < notice.erased) return in.fail();
    if (!empty()) {
      const Notice& last = (*this)[size() - 1];
      if (notice.entry <= last.entry || notice.erased < last.erased) return in.fail();
    }
    push_back(notice);
  });
}

}  // namespace holdfast::ledger
