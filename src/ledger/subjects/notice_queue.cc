#include "ledger/subjects/notice_queue.h"

#include <algorithm>

namespace holdfast::ledger {

void NoticeQueue::push_back(const Notice& notice) {
  all_.push_back(notice);
  deadlines_[notice.due - notice.erased].push_back(notice.due);
}

void NoticeQueue::pop_through(std::uint64_t through) {
  for (; !empty() && front().entry <= through; ++first_) {
    const auto term = deadlines_.find(front().due - front().erased);
    term->second.pop_front();
    if (term->second.empty()) deadlines_.erase(term);
  }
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

bool NoticeQueue::contains(std::uint64_t entry) const {
  const std::size_t count = count_through(entry);
  return count > 0 && (*this)[count - 1].entry == entry;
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
