// Who has this e-mail address? An index from what people type to lockers, which tells nothing to whoever has no key.
//
// It lies in a locker of its own on the records shelf (index_items.h); index_maintenance.cc builds and migrates it.
//
// The index is never trusted: whoever is found is found by what their record says now. So an entry too many does no
// harm, and only one too few would. Entries are written before their record, and taken out after the one that replaces
// it, if they are of its version or an earlier one and of another value. A change that brings a value back has a later
// version, and so an entry of its own, which that never takes out; no lock is needed between the two.
#include <algorithm>
#include <set>
#include <unordered_set>

#include "vault/index/index_items.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

using namespace index_items;
using storage::LockerChange;
using storage::Shelf;

bool finds_somebody(std::string_view plain) { return !plain.empty() && plain != kUnfindable; }

std::unexpected<Error> taken(const Lookup& lookup) {
  return fail(Code::conflict, "vault.find.taken", lookup.name,
              "another subject has this value, and the agreement makes it unique; nothing was changed");
}

}  // namespace

std::vector<Bytes> Lookups::Each::ids() const {
  std::vector<Bytes> out = complete ? std::vector<Bytes>() : earlier;
  out.push_back(id);
  return out;
}

const Lookups::Each* Lookups::find(CollectionId collection, FieldTag field) const {
  const auto found = std::ranges::find_if(all, [&](const auto& each) {
    return each->lookup.retention.collection == collection && each->lookup.field == field;
  });
  return found == all.end() ? nullptr : found->get();
}

bool Lookups::complete() const {
  return std::ranges::all_of(all, [](const auto& each) { return each->complete.load(); });
}

// ---- what a change to a subject does to the index

Result<void> Vault::Impl::note_lookups(Draft& draft, CollectionId collection, ByteView before, bool held,
                                       ByteView after) const {
  std::vector<LookupChange> changes;
  for (const auto& each : draft.lookups_->all) {
    if (each->lookup.retention.collection != collection) continue;
    const ByteView was = value_in(each->lookup, before), now = value_in(each->lookup, after);
    // What was past its keep may be somebody else's by now.
    if (held && (was == now || closeness(each->lookup, now, was) == Closeness::identical)) continue;
    changes.push_back({each.get(), now.empty() ? "" : each->lookup.plain(now), true, !was.empty(), Bytes(now)});
    const LookupChange& change = changes.back();
    if (!each->lookup.unique || !finds_somebody(change.plain)) continue;
    if (std::ranges::count(draft.unindexed_, std::pair(change.each, change.plain)) > 0) continue;
    // Once more when it is written: then nobody comes between.
    HF_TRY(const bool others, is_taken({each.get(), change.plain, now}, draft.subject().locker()));
    if (others) return taken(each->lookup);
  }
  for (LookupChange& change : changes) {
    const auto earlier = std::ranges::find(draft.found_by_, change.each, &LookupChange::each);
    if (earlier == draft.found_by_.end()) {
      draft.found_by_.push_back(std::move(change));
    } else {
      earlier->plain = std::move(change.plain);
      earlier->value = std::move(change.value);
      earlier->replaces = earlier->replaces || change.replaces;
    }
  }
  return {};
}

void Vault::Impl::end_lookups(Draft& draft, CollectionId collection) const {
  if (!draft.lookups_) return;
  for (const auto& each : draft.lookups_->all) {
    if (each->lookup.retention.collection == collection) draft.found_by_.push_back({each.get(), {}, false, true});
  }
}

void Vault::Impl::index_before(std::span<const Draft> drafts, std::span<const std::size_t> which,
                               std::vector<Result<void>>& out, std::optional<NamedLocks::Guard>& unique) {
  const auto is_unique = [](const LookupChange& change) {
    return change.fresh && finds_somebody(change.plain) && change.each->lookup.unique;
  };
  std::vector<PlainWanted> claims;
  for (const std::size_t i : which) {
    for (const LookupChange& each : drafts[i].found_by_) {
      if (is_unique(each)) claims.push_back({each.each, each.plain, each.value});
    }
  }
  NamedLocks::Names values;
  for (const PlainWanted& each : claims) values.push_back(std::hash<std::string>{}(each.plain));
  if (!values.empty()) unique.emplace(locks.unique, std::move(values));
  const std::vector<bool> unindexed = are_unindexed(claims);
  std::size_t claim = 0;
  std::vector<NewEntry> entries;
  std::vector<std::size_t> waiting;
  std::unordered_set<Bytes> taking;  // by these drafts
  for (const std::size_t i : which) {
    const Draft& draft = drafts[i];
    const LockerId& locker = draft.subject().locker();
    const std::size_t before = entries.size();
    for (const LookupChange& each : draft.found_by_) {
      if (!each.fresh || each.plain.empty()) continue;
      entries.push_back({value_prefix(index_key, each.each->id, each.plain), locker, draft.change_.expected + 1});
      if (!is_unique(each)) continue;
      const auto others = unindexed[claim] ? Result<bool>(false) : is_taken(claims[claim], locker);
      ++claim;
      if (!others) {
        out[i] = std::unexpected<Error>(others.error());
      } else if (*others) {
        out[i] = taken(each.each->lookup);
      } else if (!taking.insert(entries.back().prefix).second) {
        out[i] = stale_draft();  // judged anew when the other is on disk
      }
    }
    if (!out[i]) entries.resize(before);
    if (entries.size() > before) waiting.push_back(i);
  }
  if (waiting.empty()) return;
  LockerChange change = index_change();
  add_entries(index_key, entries, change);
  const auto written = write_entries(store, std::move(change));
  free_values.remove(entries);  // A write that failed may have been applied too.
  if (written) return;
  for (const std::size_t i : waiting) out[i] = written;
}

void Vault::Impl::index_after(std::span<const CommittedLookups> committed) {
  LockerChange change = index_change();
  std::vector<const CommittedLookups*> replacing;
  std::vector<LockerId> lockers;
  for (const CommittedLookups& each : committed) {
    if (std::ranges::none_of(each.changes, &LookupChange::replaces)) continue;
    replacing.push_back(&each);
    lockers.push_back(each.locker);
  }
  const auto owned = owned_entries(lockers);
  for (std::size_t i = 0; i < owned.size(); ++i) {
    if (!owned[i]) continue;  // surplus entries do no harm
    const CommittedLookups& each = *replacing[i];
    std::vector<Bytes> kept;  // prefixes of what is to stay, and of what is to go
    std::vector<Bytes> touched;
    for (const LookupChange& now : each.changes) {
      for (const Bytes& id : now.each->ids()) touched.push_back("f" + id);
      if (!now.plain.empty()) kept.push_back(value_prefix(index_key, now.each->id, now.plain));
    }
    const auto starts = [](const Bytes& item, const std::vector<Bytes>& prefixes) {
      return std::ranges::any_of(prefixes, [&](const Bytes& prefix) { return item.starts_with(prefix); });
    };
    for (const auto& [item_key, value] : owned[i]->items) {
      const auto forward = opened(index_key, item_key, value);
      if (!forward || forward->size() != kForwardBytes) continue;
      const auto version = ByteReader(ByteView(*forward).substr(kForwardBytes - 8)).u64();
      if (version > each.version || !starts(*forward, touched) || starts(*forward, kept)) continue;
      change.deletes.push_back(item_key);
      change.deletes.push_back(*forward);
    }
  }
  static_cast<void>(write_entries(store, std::move(change)));
}

Result<void> Vault::Impl::unindex(std::span<const LockerId> lockers) {
  LockerChange change = index_change();
  for (auto& owned : owned_entries(lockers)) {
    HF_TRY(const storage::LockerContent content, std::move(owned));
    for (const auto& [item_key, value] : content.items) {
      HF_TRY(Bytes forward, opened(index_key, item_key, value));
      change.deletes.push_back(item_key);
      change.deletes.push_back(std::move(forward));
    }
  }
  return write_entries(store, std::move(change));
}

// ---- finding

Result<std::vector<LockerId>> Vault::Impl::indexed(const PlainWanted& wanted) const {
  std::set<LockerId> found;
  Result<void> outcome;
  const auto collect = [&](ByteView item_key, ByteView value) {
    const auto locker = opened(index_key, item_key, value);
    if (!locker) return outcome = std::unexpected<Error>(locker.error()), false;
    if (const auto id = LockerId::from(*locker)) found.insert(*id);
    return found.size() <= kSameMax;
  };
  const Lookup& lookup = wanted.each->lookup;
  // Earlier versions come first: their entries are dropped only after the current version is complete.
  for (const Bytes& id : wanted.each->ids()) {
    std::set<std::string> plains{wanted.plain};
    if (id != wanted.each->id && lookup.earlier_keys) {
      for (std::string& key : lookup.earlier_keys(wanted.value)) plains.insert(std::move(key));
    }
    for (const std::string& key : plains) {
      HF_CHECK(store.scan(Shelf::records, kIndexLocker, value_prefix(index_key, id, key), {}, collect));
      if (!outcome) return std::unexpected<Error>(outcome.error());
    }
  }
  return std::vector<LockerId>(found.begin(), found.end());
}

Result<std::optional<Vault::Impl::Match>> Vault::Impl::match(const LockerId& locker,
                                                             std::span<const PlainWanted> wanted,
                                                             bool any_value) const {
  // Gone, or somebody else by now.
  const auto nobody = [](const Error& error) {
    return error.code == Code::not_found || is_erased_since(error) ? Result<std::optional<Match>>(std::nullopt)
                                                                   : std::unexpected<Error>(error);
  };
  if (is_erasing(locker) || is_hold_locker(locker)) return std::optional<Match>();
  auto subject = open(locker);
  if (!subject) return nobody(subject.error());
  Match out{{std::move(*subject), {}, {}}, 0, {}};
  for (const PlainWanted& each : wanted) {
    const Lookup& lookup = each.each->lookup;
    const Bytes item_key = record_item(lookup.retention.collection);
    HF_TRY(const auto value, store.get(Shelf::records, locker, item_key));
    if (!value) return std::optional<Match>();
    const auto stored = stored_record(out.found.subject, item_key, *value);
    if (!stored) return nobody(stored.error());
    const Bytes* const held = stored->record.find(lookup.field);
    if (!held || stored->deposited <= expired_until(lookup.retention.keep)) return std::optional<Match>();
    const Closeness close = any_value ? Closeness::equal : closeness(lookup, each.value, *held);
    if (close == Closeness::none) return std::optional<Match>();
    // Where a value need not be unique, its spelling does not choose among the people who have it.
    out.closeness += static_cast<int>(lookup.unique ? close : std::min(close, Closeness::equal));
    out.values.push_back(*held);
    out.found.deposited.push_back(stored->deposited);
    HF_TRY(const auto name, store.get(Shelf::records, locker, name_item(lookup.retention.collection)));
    if (!name) continue;
    HF_TRY(out.found.id, unseal_name(out.found.subject.key_, locker, lookup.retention.collection, *name));
  }
  return std::optional(std::move(out));
}

Result<bool> Vault::Impl::is_taken(const PlainWanted& wanted, const LockerId& by) const {
  HF_TRY(const auto lockers, indexed(wanted));
  if (lockers.size() > kSameMax) return true;
  for (const LockerId& locker : lockers) {
    if (locker == by) continue;
    HF_TRY(const auto other, match(locker, {&wanted, 1}));
    if (other) return true;
  }
  return false;
}

namespace {

Result<PlainWanted> normalised(const Lookups* lookups, const Wanted& wanted) {
  const Lookups::Each* const lookup = lookups ? lookups->find(wanted.collection, wanted.field) : nullptr;
  if (!lookup || !(lookup->complete || lookup->covered)) {
    return fail(Code::unavailable, "vault.find.incomplete", lookup ? lookup->lookup.name : "",
                "existing subjects are still being added to the index for this field; try again later", 5);
  }
  return PlainWanted{lookup, lookup->lookup.plain(wanted.value), wanted.value};
}

}  // namespace

Result<bool> LookupIndex::is_shared(const Wanted& wanted, const LockerId& holder) const {
  const auto now = impl_->lookup_state.current.load();
  HF_TRY(const PlainWanted plain, normalised(now.get(), wanted));
  return finds_somebody(plain.plain) ? impl_->is_taken(plain, holder) : Result<bool>(false);
}

Result<std::vector<Found>> LookupIndex::find_all(const Wanted& wanted) const {
  const auto now = impl_->lookup_state.current.load();
  HF_TRY(const PlainWanted plain, normalised(now.get(), wanted));
  std::vector<Found> out;
  if (!finds_somebody(plain.plain)) return out;
  HF_TRY(const auto lockers, impl_->indexed(plain));
  if (lockers.size() > kSameMax) return out;
  for (const LockerId& locker : lockers) {
    HF_TRY(auto match, impl_->match(locker, {&plain, 1}));
    if (match) out.push_back(std::move(match->found));
  }
  return out;
}

Result<Found> LookupIndex::find(std::span<const Wanted> wanted, const Findable& includes) const {
  return impl_->find(impl_->lookup_state.current.load().get(), wanted, includes);
}

Result<Found> Vault::Impl::find(const Lookups* now, std::span<const Wanted> wanted, const Findable& includes) const {
  std::vector<PlainWanted> plain;
  std::optional<std::vector<LockerId>> fewest;
  const auto none = [] { return fail(Code::not_found, "vault.find.none", "", "no subject matches these values"); };
  for (const Wanted& each : wanted) {
    HF_TRY(plain.emplace_back(), normalised(now, each));
    if (!finds_somebody(plain.back().plain)) return none();
  }
  for (const PlainWanted& each : plain) {
    HF_TRY(auto lockers, indexed(each));
    if (!fewest || lockers.size() < fewest->size()) fewest = std::move(lockers);
  }
  const auto several = [] {
    return fail(Code::conflict, "vault.find.several", "", "several subjects match; add another field to the lookup");
  };
  if (!fewest) return none();
  if (fewest->size() > kSameMax) return several();
  std::optional<Impl::Match> best;
  std::optional<decltype(Impl::Match::closeness)> closest_excluded;
  bool tied = false;
  for (const LockerId& locker : *fewest) {
    HF_TRY(auto match, this->match(locker, plain));
    if (!match || (best && match->closeness < best->closeness)) continue;
    if (includes && !includes(match->found.subject.pseudonym())) {
      closest_excluded = std::max(closest_excluded, std::optional(match->closeness));
      continue;
    }
    tied = best && match->closeness == best->closeness;
    best = std::move(match);
  }
  // An excluded person's own spelling must not find somebody else, because apps sign people in by lookups.
  if (!best || closest_excluded > best->closeness) return none();
  if (tied) return several();
  return std::move(best->found);
}

}  // namespace holdfast::vault
