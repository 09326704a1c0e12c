#include "vault/index/free_values.h"

#include <algorithm>
#include <atomic>
#include <boost/unordered/unordered_flat_map.hpp>

#include "base/priority.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {

struct FreeValues::Set {
  using Prefix = Fixed<index_items::kValuePrefixBytes, struct ValuePrefixTag>;

  std::shared_ptr<const Lookups> lookups;  ///< Under later ones, a migration may have added entries.
  std::vector<Prefix> prefixes;            ///< sorted and distinct
  boost::unordered_flat_map<ByteView, std::size_t, std::hash<ByteView>> places;  ///< in `prefixes`
  std::vector<std::atomic<bool>> has_entry;
  std::atomic<bool> is_read = false;

  /// Null if the value is not in the set.
  std::atomic<bool>* find(ByteView prefix) {
    const auto found = places.find(prefix);
    return found == places.end() ? nullptr : &has_entry[found->second];
  }

  /// Steps through the entries where the values are dense, and seeks where they are far apart.
  Result<void> read(const storage::Store& store) {
    constexpr std::size_t kStepsPerSeek = 16;  // cost about as much
    for (std::size_t next = 0; next < prefixes.size();) {
      const ByteView from = prefixes[next].view(), lookup = from.substr(0, 1 + index_items::kIdBytes);
      bool is_at_end = true;
      std::size_t steps = 0;
      HF_CHECK(store.scan(storage::Shelf::records, kIndexLocker, lookup, from, [&](ByteView item, ByteView) {
        const ByteView value = item.substr(0, Prefix::kSize);
        for (; next < prefixes.size() && prefixes[next].view() <= value; ++next, steps = 0) {
          if (prefixes[next].view() == value) has_entry[next] = true;
        }
        yield_now_and_then();
        is_at_end = next < prefixes.size() && ++steps < kStepsPerSeek;  // unless another entry follows
        return is_at_end;
      }));
      while (is_at_end && next < prefixes.size() && prefixes[next].view().starts_with(lookup)) ++next;
    }
    return {};
  }
};

std::shared_ptr<const void> FreeValues::add(const storage::Store& store, std::shared_ptr<const Lookups> lookups,
                                            std::span<const Bytes> prefixes) {
  const auto set = std::make_shared<Set>();
  set->lookups = std::move(lookups);
  for (const Bytes& each : prefixes) set->prefixes.push_back(Set::Prefix::from(each).value_or(Set::Prefix()));
  std::ranges::sort(set->prefixes, {}, &Set::Prefix::view);
  set->prefixes.erase(std::ranges::unique(set->prefixes).begin(), set->prefixes.end());
  set->places.reserve(set->prefixes.size());
  for (const Set::Prefix& each : set->prefixes) set->places.emplace(each.view(), set->places.size());
  set->has_entry = std::vector<std::atomic<bool>>(set->prefixes.size());
  {
    const std::lock_guard lock(mutex_);
    sets_.push_back(set);
  }
  if (!set->read(store)) return nullptr;
  set->is_read = true;
  return set;
}

std::vector<std::shared_ptr<FreeValues::Set>> FreeValues::sets_in_use() {
  std::vector<std::shared_ptr<Set>> out;
  const std::lock_guard lock(mutex_);
  std::erase_if(sets_, [](const std::weak_ptr<Set>& each) { return each.expired(); });
  for (const std::weak_ptr<Set>& each : sets_) {
    if (auto set = each.lock()) out.push_back(std::move(set));
  }
  return out;
}

bool FreeValues::contains(const Lookups::Each& lookup, ByteView prefix) {
  return std::ranges::any_of(sets_in_use(), [&](const std::shared_ptr<Set>& set) {
    if (!set->is_read || set->lookups->find(lookup.lookup.retention.collection, lookup.lookup.field) != &lookup) {
      return false;
    }
    const std::atomic<bool>* const has_entry = set->find(prefix);
    return has_entry != nullptr && !*has_entry;
  });
}

void FreeValues::remove(std::span<const index_items::NewEntry> entries) {
  for (const std::shared_ptr<Set>& set : sets_in_use()) {
    for (const index_items::NewEntry& entry : entries) {
      if (std::atomic<bool>* const has_entry = set->find(entry.prefix)) *has_entry = true;
    }
  }
}

}  // namespace holdfast::vault
