#include "ledger/subjects/numbers.h"

#include <algorithm>

#include "base/result.h"

namespace holdfast::ledger {
namespace {

/// From here on the next table is built. That is done before this one is 3/4 full.
bool is_crowded(std::size_t count, std::size_t places) { return count * 16 >= places * 11; }

std::uint32_t number_mask(std::size_t places) { return static_cast<std::uint32_t>(places - 1); }

/// As much of the hash as fits above a number.
std::uint32_t mark_of(const Pseudonym& subject, std::size_t places) {
  return static_cast<std::uint32_t>(FixedHasher()(subject) >> 32) & ~number_mask(places);
}

}  // namespace

std::size_t Numbers::place_of(const Table& table, const Pseudonym& subject) const {
  const std::uint32_t mask = number_mask(table.size()), mark = mark_of(subject, table.size());
  const auto is_it = [&](std::uint32_t held) { return (held & ~mask) == mark && subjects_[held & mask] == subject; };
  std::size_t place = FixedHasher()(subject) & mask;
  while (table[place] != kNone && !is_it(table[place])) place = (place + 1) & mask;
  return place;
}

std::uint32_t Numbers::find(const Pseudonym& subject) const {
  if (table_.empty()) return kNone;
  const std::uint32_t held = table_[place_of(table_, subject)];
  return held == kNone ? kNone : held & number_mask(table_.size());
}

std::uint32_t Numbers::add(const Pseudonym& subject) {
  if (table_.empty()) make_table();
  std::uint32_t& held = table_[place_of(table_, subject)];
  if (held != kNone) return held & number_mask(table_.size());
  HF_ASSERT(subjects_.size() < kMax);
  held = mark_of(subject, table_.size()) | size();
  subjects_.push_back(subject);
  if (is_crowded(size(), table_.size())) grow();
  return size() - 1;
}

bool Numbers::enter(Table& table, std::uint32_t from, std::uint32_t to) const {
  constexpr std::uint32_t kPrefetchAhead = 16;
  for (std::uint32_t number = from; number < to; ++number) {
    if (number + kPrefetchAhead < size()) {
      __builtin_prefetch(&table[FixedHasher()(subjects_[number + kPrefetchAhead]) & number_mask(table.size())], 1);
    }
    std::uint32_t& held = table[place_of(table, subjects_[number])];
    if (held != kNone) return false;
    held = mark_of(subjects_[number], table.size()) | number;
  }
  return true;
}

bool Numbers::make_table() {
  std::size_t places = 64;
  while (is_crowded(size(), places)) places *= 2;
  next_table_ = Table();
  next_entered_ = 0;
  table_ = Table();  // freed before the new one is allocated
  table_.assign(places, kNone);
  return enter(table_, 0, size());
}

void Numbers::grow() {
  constexpr std::size_t kClearedPerStep = 1024;
  constexpr std::uint32_t kEnteredPerStep = 16;
  const std::size_t places = table_.size() * 2;
  if (next_table_.size() < places) {
    next_table_.reserve(places);
    next_table_.resize(std::min(places, next_table_.size() + kClearedPerStep), kNone);
    return;
  }
  const std::uint32_t to = std::min(size(), next_entered_ + kEnteredPerStep);
  enter(next_table_, std::exchange(next_entered_, to), to);
  if (to < size()) return;
  table_ = std::exchange(next_table_, Table());
  next_entered_ = 0;
}

std::vector<std::uint32_t> Numbers::keep(const std::vector<bool>& keep) {
  std::vector<std::uint32_t> moved(subjects_.size(), kNone);
  Chunked<Pseudonym> kept;
  for (std::uint32_t number = 0; number < size(); ++number) {
    if (!keep[number]) continue;
    moved[number] = static_cast<std::uint32_t>(kept.size());
    kept.push_back(subjects_[number]);
  }
  subjects_ = std::move(kept);
  make_table();
  return moved;
}

void Numbers::encode(SnapshotWriter& out) const {
  out.add_list(size(), [subjects = subjects_](PieceWriter& items) {
    subjects.each([&items](std::size_t, const Pseudonym& subject) { items.next_item() += subject.view(); });
  });
}

void Numbers::decode(SnapshotReader& in) {
  in.read_list([&] {
    const auto subject = Pseudonym::from(in.take(Pseudonym::kSize));
    if (!subject || subjects_.size() == kMax) return in.fail();
    subjects_.push_back(*subject);
  });
  if (size() > 0 && !make_table()) in.fail();
}

}  // namespace holdfast::ledger
