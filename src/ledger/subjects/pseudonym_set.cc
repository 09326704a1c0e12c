#include "ledger/subjects/pseudonym_set.h"

#include <algorithm>

namespace holdfast::ledger {

void PseudonymSet::insert(const Pseudonym& subject) {
  const std::uint32_t number = numbers_.add(subject);
  is_member_.reach(numbers_.size());
  if (is_member_[number]) return;
  is_member_.set(number, true);
  ++size_;
}

void PseudonymSet::erase(const Pseudonym& subject) {
  if (!contains(subject)) return;
  is_member_.set(numbers_.find(subject), false);
  --size_;
}

void PseudonymSet::encode(SnapshotWriter& out) const {
  out.add_list(size_, [subjects = numbers_.subjects(), is_member = is_member_, size = size_](PieceWriter& items) {
    std::vector<Pseudonym> sorted;
    sorted.reserve(size);
    subjects.each([&](std::size_t number, const Pseudonym& subject) {
      if (is_member[number]) sorted.push_back(subject);
    });
    std::ranges::sort(sorted);
    for (const Pseudonym& subject : sorted) items.next_item() += subject.view();
  });
}

void PseudonymSet::decode(SnapshotReader& in) {
  numbers_.decode(in);
  for (; size_ < numbers_.size(); ++size_) is_member_.push_back(true);
}

}  // namespace holdfast::ledger
