// Keeps the lookup index in step with the lookups: builds it, migrates it to another version, drops what is unused,
// scrubs erased entries from the engine's files, and counts the subjects that need attention.
#include <algorithm>
#include <map>

#include "vault/index/index_items.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

using namespace index_items;
using storage::LockerChange;
using storage::Shelf;

constexpr std::size_t kIndexItemsAtOnce = 4096, kRunBytes = 8;

// A program that does not version the index deletes every 'm' item that it does not know, and trusts its own marker.
// So all state lies under 'm', and that marker is removed first: after a downgrade the index is rebuilt, not trusted.
Bytes state_item(const Lookups::Each& each) { return "m" + each.family + "v"; }

/// 'c' (complete), 'm' (migrating, covered) or 'b' (building), the run, the version's id, the ids of earlier versions.
Bytes encode_state(const Lookups::Each& each, bool complete) {
  Bytes out = (complete ? "c" : each.covered ? "m" : "b") + each.run + each.id;
  if (complete) return out;
  for (const Bytes& id : each.earlier) out += id;
  return out;
}

/// Continues from the saved state, and starts a migration if that is of another version.
void resume_from(const std::map<Bytes, Bytes>& saved, Lookups::Each& each) {
  each.run = random_bytes(kRunBytes);
  Bytes state;
  if (saved.contains("m" + each.family)) {
    state = "c" + each.run + each.family;
  } else if (const auto found = saved.find(state_item(each)); found != saved.end()) {
    state = found->second;
  }
  constexpr std::size_t kIdsAt = 1 + kRunBytes;
  if (state.size() < kIdsAt + kIdBytes) return;
  each.covered = state.front() != 'b';
  for (std::size_t at = kIdsAt; at + kIdBytes <= state.size(); at += kIdBytes) {
    if (Bytes id = state.substr(at, kIdBytes); id != each.id) each.earlier.push_back(std::move(id));
  }
  if (state.substr(kIdsAt, kIdBytes) != each.id) return;
  each.run = state.substr(1, kRunBytes);
  each.complete = state.front() == 'c';
}

Result<std::map<Bytes, Bytes>> saved_states(const storage::Store& store) {
  std::map<Bytes, Bytes> out;
  HF_CHECK(store.scan(Shelf::records, kIndexLocker, "m", {},
                      [&out](ByteView item, ByteView value) { return out.emplace(item, value).second; }));
  return out;
}

/// One pass serves all lookups that are not complete.
Bytes run_of(const Lookups& lookups) {
  std::vector<Bytes> runs;
  for (const auto& each : lookups.all) {
    if (!each->complete) runs.push_back(each->run);
  }
  std::ranges::sort(runs);
  Bytes out;
  for (const Bytes& run : runs) out += run;
  return out;
}

bool same_lookups(const Lookups& a, const std::vector<std::unique_ptr<Lookups::Each>>& b) {
  return std::ranges::equal(a.all, b, [](const auto& x, const auto& y) {
    return x->id == y->id && x->lookup.unique == y->lookup.unique &&
           x->lookup.retention.keep == y->lookup.retention.keep && x->lookup.name == y->lookup.name;
  });
}

std::unique_ptr<Lookups::Each> identified(const Key256& key, Lookup lookup) {
  Bytes name;
  put_u32(name, lookup.retention.collection);
  put_u32(name, lookup.field);
  auto each = std::make_unique<Lookups::Each>();
  each->family = mac(key, 'l', {name, lookup.how}, kIdBytes);
  each->id = lookup.version.empty() ? each->family : mac(key, 'g', {each->family, lookup.version}, kIdBytes);
  each->lookup = std::move(lookup);
  return each;
}

/// The entries of one value, one for each subject.
struct ValueGroup {
  Bytes prefix, last_subject;
  std::uint64_t subjects = 0;
  std::vector<storage::Item> entries;  ///< at most kSameMax

  void add(ByteView item_key, ByteView value) {
    const ByteView subject = item_key.substr(kValuePrefixBytes, kMacBytes);
    if (subject == last_subject) return;
    last_subject = subject;
    if (++subjects <= kSameMax) entries.push_back({Bytes(item_key), Bytes(value)});
  }
};

}  // namespace

Result<void> LookupIndex::find_by(std::vector<Lookup> lookups) {
  std::vector<std::unique_ptr<Lookups::Each>> wanted;
  for (Lookup& lookup : lookups) wanted.push_back(identified(impl_->index_key, std::move(lookup)));
  {
    const std::lock_guard lock(impl_->lookup_state.mutex);
    const auto before = impl_->lookup_state.current.load();
    if (before ? same_lookups(*before, wanted) : wanted.empty() && impl_->lookup_state.tidy) return {};
    HF_TRY(auto saved, saved_states(impl_->store));
    // What is not kept up from now on is whole no more. That is on disk before anything is written without it.
    LockerChange change = index_change();
    auto next = std::make_shared<Lookups>();
    for (auto& each : wanted) {
      resume_from(saved, *each);
      storage::Item state{state_item(*each), encode_state(*each, each->complete)};
      const auto known = saved.extract(state.key);
      if (!known || known.mapped() != state.value) change.puts.push_back(std::move(state));
      next->all.push_back(std::move(each));
    }
    if (!next->complete()) saved.erase(impl_->lookup_state.migration.cursor_item());
    for (const auto& unused : saved) change.deletes.push_back(unused.first);
    HF_CHECK(impl_->lookup_state.migration.load(run_of(*next)));
    HF_CHECK(write_entries(impl_->store, std::move(change)));
    impl_->lookup_state.tidy = false;
    impl_->lookup_state.current = next->all.empty() ? nullptr : std::shared_ptr<const Lookups>(std::move(next));
    impl_->gate.drain();  // what was drawn up before is written, or will be drawn up anew
  }
  // Few people are taken in at once, so that nobody has to wait for that to be seen to.
  const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(200);
  const auto completed = complete_index([until] { return std::chrono::steady_clock::now() > until; });
  // A record that cannot be migrated must not keep the server from starting: maintain_index retries and reports it.
  return completed || completed.error().code == Code::corrupt ? Result<void>() : completed;
}

/// Only complete lookups are used. During a migration, the writer may drop the earlier entries at any moment.
Result<Found> LookupIndex::find_read_only(std::uint64_t edition, const std::function<std::vector<Lookup>()>& lookups,
                                          std::span<const Wanted> wanted, const Findable& includes) const {
  std::shared_ptr<const Lookups> now = impl_->lookup_state.current.load();
  if (!now || now->edition != edition || !now->complete()) {
    HF_TRY(const auto saved, saved_states(impl_->store));
    auto next = std::make_shared<Lookups>();
    next->edition = edition;
    for (Lookup& lookup : lookups()) {
      auto each = identified(impl_->index_key, std::move(lookup));
      resume_from(saved, *each);
      each->covered = false;
      next->all.push_back(std::move(each));
    }
    impl_->lookup_state.current = now = std::move(next);
  }
  return impl_->find(now.get(), wanted, includes);
}

bool LookupIndex::index_complete() const {
  const auto now = impl_->lookup_state.current.load();
  return impl_->lookup_state.tidy && (!now || now->complete());
}

Result<void> LookupIndex::complete_index(const std::function<bool()>& stop) {
  while (!index_complete() && !stop()) {
    // The thread that is at work checks again after it has let go, so it also serves lookups that changed meanwhile.
    const Exclusive turn(impl_->lookup_state.completing);
    if (!turn.owns()) break;
    std::shared_ptr<const Lookups> now;
    {
      const std::lock_guard lock(impl_->lookup_state.mutex);  // waits until drafts of the previous lookups are written
      now = impl_->lookup_state.current.load();
    }
    HF_CHECK(impl_->migrate_index(now, stop));
  }
  return {};
}

Result<void> Vault::Impl::migrate_index(const std::shared_ptr<const Lookups>& now, const std::function<bool()>& stop) {
  if (now && !now->complete()) {
    const Bytes run = run_of(*now);
    const Migration::Visit visit = [&](const LockerId& locker, LockerChange& change) {
      if (change.puts.empty()) add_bounds(change);
      return index_subject(*now, locker, change);
    };
    for (bool more = true; more;) {
      if (stop()) return {};
      // An erasure waits for this pass, so that no entry is written for a subject who was just erased.
      const Gate::Pass pass(gate);
      if (lookup_state.current.load() != now) return {};
      HF_TRY(more, lookup_state.migration.step(run, visit));
    }
    const std::lock_guard lock(lookup_state.mutex);
    if (lookup_state.current.load() != now) return {};
    LockerChange change = index_change();
    lookup_state.migration.finish(change);
    for (const auto& each : now->all) change.puts.push_back({state_item(*each), encode_state(*each, true)});
    HF_CHECK(write_entries(store, std::move(change)));
    for (const auto& each : now->all) each->complete = true;
  }
  for (std::optional<Bytes> from = "f"; from;) {
    if (stop()) return {};
    HF_TRY(from, drop_unused(now, *from));
  }
  const std::lock_guard lock(lookup_state.mutex);
  if (lookup_state.current.load() == now) lookup_state.tidy = true;
  return {};
}

Result<void> Vault::Impl::index_subject(const Lookups& now, const LockerId& locker, LockerChange& change) const {
  if (locker == kBatchLocker || locker == kIndexLocker || is_hold_locker(locker) || is_erasing(locker)) return {};
  // Before the record is read: a later change has an entry of its own.
  HF_TRY(const storage::Version version, store.version(Shelf::records, locker));
  std::optional<Subject> subject;
  std::optional<CollectionId> read;
  Bytes record;
  for (const auto& each : now.all) {
    if (each->complete) continue;
    const CollectionId collection = each->lookup.retention.collection;
    if (read != collection) {
      read = collection;
      record.clear();
      const Bytes item_key = record_item(collection);
      HF_TRY(const auto value, store.get(Shelf::records, locker, item_key));
      if (!value) continue;
      if (!subject) {
        auto found = open(locker);
        if (!found && found.error().code == Code::not_found) return {};
        HF_TRY(subject, std::move(found));
      }
      HF_TRY(record, open_record(*subject, item_key, *value));
    }
    const ByteView value = value_in(each->lookup, record);
    const std::string plain = value.empty() ? "" : each->lookup.plain(value);
    if (plain.empty()) continue;
    const NewEntry entry{value_prefix(index_key, each->id, plain), locker, version};
    add_entries(index_key, {&entry, 1}, change);
  }
  return {};
}

Result<std::optional<Bytes>> Vault::Impl::drop_unused(const std::shared_ptr<const Lookups>& now, Bytes from) {
  const Gate::Pass pass(gate);
  if (lookup_state.current.load() != now) return std::optional<Bytes>();
  LockerChange change = index_change();
  Result<void> outcome;
  std::optional<Bytes> next;
  HF_CHECK(store.scan(Shelf::records, kIndexLocker, "f", from, [&](ByteView item_key, ByteView value) {
    const ByteView id = item_key.substr(1, kIdBytes);
    if (now && std::ranges::any_of(now->all, [&](const auto& each) { return each->id == id; })) {
      next = "f" + Bytes(id) + Bytes(kForwardBytes, '\xff');  // skips all entries of this lookup
      return false;
    }
    const auto locker = opened(index_key, item_key, value);
    if (!locker) return outcome = std::unexpected<Error>(locker.error()), false;
    change.deletes.emplace_back(item_key);
    if (const auto whose = LockerId::from(*locker))
      change.deletes.push_back(backward_item(index_key, *whose, item_key));
    if (change.deletes.size() >= kIndexItemsAtOnce) next = Bytes(item_key);
    return !next;
  }));
  HF_CHECK(std::move(outcome));
  HF_CHECK(write_entries(store, std::move(change)));
  return next;
}

Result<void> LookupIndex::scrub_index() {
  const std::lock_guard lock(impl_->locks.scrub);
  // An erasure is counted after its entries were deleted, so the scrub below covers all that are counted here.
  const std::uint64_t erasures = impl_->finished.erasures;
  HF_TRY(const storage::Version version, impl_->store.version(Shelf::records, kIndexLocker));
  if (erasures == 0 || version == 0) return {};
  Bytes count;
  put_u64(count, erasures);
  HF_TRY(const auto scrubbed, impl_->store.get(Shelf::records, kIndexLocker, kScrubbedItem));
  if (scrubbed == count) return {};
  HF_CHECK(impl_->store.scrub(Shelf::records, kIndexLocker));
  LockerChange change = index_change();
  change.puts.push_back({Bytes(kScrubbedItem), std::move(count)});
  return write_entries(impl_->store, std::move(change));
}

Result<std::uint64_t> Vault::Impl::count_sharing(const Lookups::Each& each,
                                                 std::span<const storage::Item> entries) const {
  const PlainWanted any{&each, {}, {}};
  std::vector<Bytes> values;
  for (const storage::Item& entry : entries) {
    HF_TRY(const Bytes whose, opened(index_key, entry.key, entry.value));
    HF_TRY(auto held, match(LockerId::from(whose).value_or(kIndexLocker), {&any, 1}, true));
    if (held) values.push_back(std::move(held->values.front()));
  }
  return static_cast<std::uint64_t>(std::ranges::count_if(values, [&](const Bytes& value) {
    return std::ranges::any_of(values, [&](const Bytes& other) {
      return &other != &value && closeness(each.lookup, value, other) != Closeness::none;
    });
  }));
}

Result<void> Vault::Impl::survey_index(const Lookups::Each& each, const std::function<bool()>& stop) const {
  const Bytes malformed = value_prefix(index_key, each.id, kUnfindable);
  const Bytes prefix = each.lookup.unique ? "f" + each.id : malformed;
  std::uint64_t shared = 0, unfindable = 0;
  ValueGroup group;
  std::vector<ValueGroup> suspects;  // read after the scan, because a visitor must not call the store
  const auto close_group = [&] {
    if (group.prefix == malformed) {
      unfindable = group.subjects;
    } else if (group.subjects > kSameMax) {
      shared += group.subjects;
    } else if (group.subjects > 1) {
      suspects.push_back(std::move(group));
    }
    group = {};
  };
  for (std::optional<Bytes> next = prefix; next;) {
    if (stop()) return {};
    const Bytes from = *std::exchange(next, std::nullopt);
    std::size_t seen = 0;
    HF_CHECK(store.scan(Shelf::records, kIndexLocker, prefix, from, [&](ByteView item_key, ByteView value) {
      if (++seen > kIndexItemsAtOnce) return next = Bytes(item_key), false;
      if (item_key.size() != kForwardBytes) return true;
      if (item_key.substr(0, kValuePrefixBytes) != group.prefix) close_group();
      group.prefix = item_key.substr(0, kValuePrefixBytes);
      group.add(item_key, value);
      return true;
    }));
    if (!next) close_group();
    for (const ValueGroup& suspect : std::exchange(suspects, {})) {
      HF_TRY(const std::uint64_t count, count_sharing(each, suspect.entries));
      shared += count;
    }
  }
  each.shared = shared;
  each.unfindable = unfindable;
  return {};
}

void LookupIndex::maintain_index(const std::function<bool()>& stop) {
  if (stop()) return;
  std::string problem;
  const auto note = [&problem](const Result<void>& result) {
    if (!result && problem.empty()) problem = result.error().text();
  };
  note(scrub_index());
  note(complete_index(stop));
  for (std::shared_ptr<const Lookups> surveyed; index_complete() && surveyed != impl_->lookup_state.current.load();) {
    const Exclusive turn(impl_->lookup_state.surveying);
    surveyed = impl_->lookup_state.current.load();
    if (!turn.owns() || !surveyed) break;
    for (const auto& each : surveyed->all) note(impl_->survey_index(*each, stop));
  }
  const std::lock_guard lock(impl_->lookup_problem.mutex);
  impl_->lookup_problem.text = std::move(problem);
}

IndexStatus LookupIndex::index_status() const {
  using State = LookupStatus::State;
  IndexStatus out;
  out.subjects_done = impl_->lookup_state.migration.lockers_done();
  out.percent_done = impl_->lookup_state.migration.percent_done();
  if (const auto now = impl_->lookup_state.current.load()) {
    for (const auto& each : now->all) {
      const State state = each->complete ? State::ready : each->covered ? State::migrating : State::building;
      out.lookups.push_back({each->lookup.name, state, each->shared, each->unfindable});
    }
  }
  const std::lock_guard lock(impl_->lookup_problem.mutex);
  out.problem = impl_->lookup_problem.text;
  return out;
}

}  // namespace holdfast::vault
