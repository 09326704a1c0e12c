#include "vault/index/postings.h"

#include <algorithm>
#include <map>

#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

/// A seek takes about as long as reading this many adjacent entries.
constexpr std::size_t kSeekCost = 32;
constexpr std::size_t kBatchMin = 4, kEntriesPerRead = 1024, kCostPerCall = 8192;

/// Positions have a fixed size, so none lies between the two.
Bytes position_before(Bytes position) {
  for (auto byte = position.rbegin(); byte != position.rend(); ++byte) {
    *byte = static_cast<char>(static_cast<unsigned char>(*byte) - 1);
    if (*byte != '\xff') break;
  }
  return position;
}

}  // namespace

Result<void> PostingList::refill(ByteView position) {
  std::vector<storage::LockerRead> reads;
  reads.reserve(ranges_.size());
  for (const auto& [range, value] : ranges_)
    reads.push_back({kIndexLocker, std::nullopt, range.prefix(), batch_, range.key_at(position)});
  auto pages = store_->fetch(storage::Shelf::records, reads);
  std::map<Bytes, Posting> merged;
  std::vector<Bytes> ends(ranges_.size());
  for (std::size_t i = 0; i < pages.size(); ++i) {
    HF_CHECK(pages[i]);
    cost_ += kSeekCost + pages[i]->items.size();
    for (storage::Item& item : pages[i]->items) {
      ends[i] = ranges_[i].first.position_of(item.key);
      if (pages.size() == 1) {
        buffer_.push_back({ends[i], std::move(item), ranges_[i].second});
      } else if (merged.size() < batch_ || ends[i] < merged.rbegin()->first) {
        merged.emplace(ends[i], Posting{ends[i], std::move(item), ranges_[i].second});
      }
      if (merged.size() > batch_) merged.erase(std::prev(merged.end()));
    }
  }
  for (auto& [at, posting] : merged) buffer_.push_back(std::move(posting));
  decltype(ranges_) open;
  for (std::size_t i = 0; i < pages.size() && !buffer_.empty(); ++i) {
    if (pages[i]->items.size() == batch_ || ends[i] > buffer_.back().position) open.push_back(std::move(ranges_[i]));
  }
  ranges_ = std::move(open);
  return {};
}

Result<Posting*> PostingList::first_after(ByteView position, std::size_t batch) {
  while (!buffer_.empty() && buffer_.front().position <= position) buffer_.pop_front();
  if (buffer_.empty() && !ranges_.empty()) {
    // A list that is mostly skipped is cheaper to seek in, and one that is mostly used is cheaper to scan.
    const bool is_dense = uses_ > 1 + batch_ / kSeekCost;
    const std::size_t most = std::max({kBatchMin, batch, kEntriesPerRead / ranges_.size()});
    batch_ = batch_ == 0 ? batch : std::clamp(is_dense ? 2 * batch_ : batch_ / 2, kBatchMin, most);
    uses_ = 0;
    HF_CHECK(refill(position));
  }
  ++uses_;
  return buffer_.empty() ? nullptr : &buffer_.front();
}

// A lookup uses the engine's filters, where a seek visits every level. It cannot skip ahead, so some seeks remain.
Result<bool> PostingList::lacks(const Bytes& position) {
  constexpr std::size_t kLookupsPerSeek = 32;
  const bool is_buffered = !buffer_.empty() && buffer_.back().position >= position;
  if (is_buffered || batch_ != kBatchMin || uses_ > 1 || ranges_.size() != 1 || ++lookups_ % kLookupsPerSeek == 0)
    return false;
  cost_ += kSeekCost / 2;
  Bytes key = ranges_.front().first.key_at(position);
  HF_TRY(std::optional<Bytes> value, store_->get(storage::Shelf::records, kIndexLocker, key));
  if (!value) return true;
  buffer_.push_back({position, {std::move(key), *std::move(value)}, ranges_.front().second});
  uses_ = 0;
  return false;
}

std::size_t Postings::cost() const {
  std::size_t out = 0;
  for (const PostingList& list : lists_) out += list.cost();
  return out;
}

// This is a leapfrog join. The first list proposes a position, and each other list confirms it or skips past it.
Result<std::vector<Posting>> Postings::next(std::size_t count) {
  std::vector<Posting> out;
  out.reserve(count);
  const std::size_t cost_max = cost() + kCostPerCall;
  while (out.size() < count && !is_exhausted_) {
    HF_TRY(Posting* const candidate, lists_.front().first_after(position_, count));
    is_exhausted_ = !candidate || candidate->position.compare(0, last_order_.size(), last_order_) > 0;
    if (!candidate || is_exhausted_) break;
    position_ = candidate->position;
    HF_TRY(const bool is_in_all, confirm(count));
    if (is_in_all) {
      out.push_back({position_, std::move(candidate->item), candidate->value});
      continue;
    }
    if (cost() > cost_max) break;
    // The list that has been cheapest to read is that of the rarest word, and so proposes the fewest positions.
    const auto rarest = std::ranges::min_element(lists_, {}, &PostingList::cost);
    if (rarest->cost() > 0 && 2 * rarest->cost() < lists_.front().cost()) std::swap(*rarest, lists_.front());
  }
  return out;
}

Result<bool> Postings::confirm(std::size_t batch) {
  for (PostingList& list : std::span(lists_).subspan(1)) {
    HF_TRY(const bool is_absent, list.lacks(position_));
    if (is_absent) return false;
    HF_TRY(const Posting* const first, list.first_after(position_before(position_), batch));
    if (first && first->position == position_) continue;
    is_exhausted_ = !first;
    if (first) position_ = position_before(first->position);
    return false;
  }
  return true;
}

}  // namespace holdfast::vault
