#include "storage/rados/lockers.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <map>
#include <numeric>

#include "storage/rados/item_key.h"

namespace holdfast::storage {
namespace {

constexpr const char* kState = Maps::kState;
constexpr std::size_t kMarks = 8, kMarkBytes = 8;
constexpr std::size_t kRememberedMax = 50'000;
constexpr std::size_t kChangeBytesMax = 80u << 20;  // an OSD takes 90 MiB at once (osd_max_write_size)
// A scan's first page is small where items may be large.
constexpr std::uint64_t kFirstPage = 32;
constexpr std::size_t kWholeBytes = 8u << 20;

char letter_of(Shelf shelf) {
  switch (shelf) {
    case Shelf::records:
      return 'r';
    case Shelf::keys:
      return 'k';
    case Shelf::key_tree:
      break;
  }
  return 't';
}

bool is_item_key(ByteView key) { return !key.empty() && key.size() <= kItemKeyBytesMax; }

}  // namespace

/// The changes of one locker, one after the other.
struct RadosLockers::Work {
  LockerId id;
  std::vector<std::pair<const LockerChange*, Result<Version>*>> steps;  ///< no change: a removal
  bool places = false;
  std::size_t next = 0;
  std::optional<Seen> seen = std::nullopt;
  bool is_fresh = false;     ///< `seen` was read for this step
  bool starts_over = false;  ///< its old secret is gone, and with it what it held
  bool may_be_done = false;  ///< an answer did not come
  Version doubted = 0;       ///< the version that it was to make
  std::string mark = {};
  LockerState goal = {};
  std::string text = {};
  Write write = {};

  bool is_done() const { return next == steps.size(); }
  void finish(Result<Version> result) {
    *steps[next++].second = std::move(result);
    may_be_done = false;
    mark.clear();
  }
};

RadosLockers::RadosLockers(Cluster& cluster, Maps& maps, Splitter& splitter, Shelf shelf, ShelfKeys* secrets)
    : cluster_(cluster),
      maps_(maps),
      splitter_(splitter),
      letter_(letter_of(shelf)),
      first_page_(shelf == Shelf::key_tree ? kPageMax : kFirstPage),
      secrets_(secrets) {}

// ---- States

std::string RadosLockers::object_of(const LockerId& id) const {
  return std::string("locker/") + letter_ + "/" + to_hex(id.view());
}

std::string RadosLockers::listing_of(unsigned first_byte) const {
  const char byte = static_cast<char>(first_byte);
  return std::string("lockers/") + letter_ + "/" + to_hex(ByteView(&byte, 1));
}

/// "CHANGES EXISTS MARK MARK …", readable for whoever looks with `rados getxattr`.
std::optional<RadosLockers::Seen> RadosLockers::parse(const std::string& text) {
  Seen out;
  out.text = text;
  const char* const end = text.data() + text.size();
  const auto [at, wrong] = std::from_chars(text.data(), end, out.state.changes);
  if (wrong != std::errc() || end - at < 2 || at[0] != ' ' || (at[1] != '0' && at[1] != '1')) return std::nullopt;
  out.state.exists = at[1] == '1';
  for (const char* mark = at + 2; mark != end; mark += 1 + 2 * kMarkBytes) {
    if (end - mark < static_cast<std::ptrdiff_t>(1 + 2 * kMarkBytes) || *mark != ' ') return std::nullopt;
    out.marks.emplace_back(mark + 1, 2 * kMarkBytes);
  }
  return out;
}

Result<RadosLockers::Seen> RadosLockers::seen_by(Read& read, const LockerId& id, bool for_write) const {
  const int result = read.wait();
  if (result == -ENOENT) return Seen{};
  if (result < 0) return cluster_.error(result, object_of(id), for_write);
  return seen_from(read.attribute(kState), read.attribute(kToken), id);
}

Result<RadosLockers::Seen> RadosLockers::seen_in(const Maps::Page& page, const LockerId& id) const {
  return page.exists ? seen_from(page.state, page.token, id) : Seen{};
}

Result<RadosLockers::Seen> RadosLockers::seen_from(const std::string& state, const std::string& token,
                                                   const LockerId& id) const {
  auto seen = parse(state);
  if (seen) seen->token = token;
  if (seen) return std::move(*seen);
  return fail(Code::corrupt, "storage.corrupt", object_of(id),
              "the state of this locker is malformed; restore the pool from a backup");
}

std::optional<RadosLockers::Seen> RadosLockers::remembered(const LockerId& id) const {
  const std::lock_guard lock(seen_mutex_);
  const auto found = seen_.find(id);
  return found == seen_.end() ? std::nullopt : std::optional<Seen>(found->second);
}

void RadosLockers::remember(const LockerId& id, std::optional<Seen> seen) const {
  const std::lock_guard lock(seen_mutex_);
  if (!seen) {
    seen_.erase(id);
    return;
  }
  if (seen_.size() >= kRememberedMax) seen_.clear();
  seen_.insert_or_assign(id, std::move(*seen));
}

Result<LockerState> RadosLockers::state(const LockerId& id) const {
  HF_TRY(const auto found, states({&id, 1}));
  return found.front();
}

Result<std::vector<LockerState>> RadosLockers::states(std::span<const LockerId> ids) const {
  std::vector<Maps::Query> queries;
  for (const LockerId& id : ids) queries.push_back({object_of(id), std::vector<Bytes>()});
  std::vector<LockerState> out;
  for (auto& result : maps_.read(queries)) {
    HF_TRY(const Maps::Page page, std::move(result));
    HF_TRY(const Seen seen, seen_in(page, ids[out.size()]));
    out.push_back(seen.state);
  }
  return out;
}

// ---- Reading

Bytes RadosLockers::place_of(const LockerId& id, ByteView stored_key) const {
  return Bytes(id.view()).append(stored_key);
}

Result<std::optional<Bytes>> RadosLockers::opened(const LockerId& id, const Item& item, const Secret& secret) const {
  if (!secret) return std::optional<Bytes>();
  auto plain = unseal(*secret, place_of(id, item.key), item.value);
  if (plain) return plain;
  return fail(Code::corrupt, "storage.corrupt", object_of(id),
              "a value in this locker cannot be decrypted with the locker's secret; restore the pool from a backup");
}

Result<std::optional<Bytes>> RadosLockers::get(const LockerId& id, ByteView key) const {
  if (!is_item_key(key)) return std::optional<Bytes>();
  if (!secrets_) {
    HF_TRY(Maps::Page page, maps_.read(Maps::Query{object_of(id), std::vector<Bytes>{to_omap_key(key)}}));
    return page.items.empty() ? std::optional<Bytes>() : std::optional<Bytes>(std::move(page.items.front().value));
  }
  const Bytes keys[] = {to_omap_key(key)};
  for (int attempt = 0;; ++attempt) {
    Read read;
    read.items(keys).start(cluster_, object_of(id));
    const auto seen = attempt == 0 ? remembered(id) : std::nullopt;
    Secret secret = seen ? seen->secret : nullptr;
    const bool is_remembered = secret != nullptr;
    if (!secret) {
      HF_TRY(const auto found, secrets_->find({&id, 1}));  // while the item is on its way
      secret = found.front();
    }
    const int result = read.wait();
    if (result == -ENOENT) return std::optional<Bytes>();
    if (result < 0) return cluster_.error(result, object_of(id));
    std::vector<Item> items = read.take_items();
    if (items.empty()) return std::optional<Bytes>();
    auto plain = opened(id, items.front(), secret);
    // The locker may have been shredded and begun anew since its secret was read.
    if (plain || (!is_remembered && attempt > 1)) return plain;
    remember(id, std::nullopt);
  }
}

Result<std::vector<Item>> RadosLockers::decoded(const LockerId& id, std::vector<Item> stored,
                                                const Secret& secret) const {
  if (secrets_ && !secret) return std::vector<Item>();
  for (Item& item : stored) {
    auto key = from_omap_key(item.key);
    if (!key) {
      return fail(Code::corrupt, "storage.corrupt", object_of(id),
                  "a key of this locker is malformed; restore the pool from a backup");
    }
    if (secrets_) {
      HF_TRY(std::optional<Bytes> plain, opened(id, item, secret));
      item.value = std::move(plain).value_or(Bytes());
    }
    item.key = *std::move(key);
  }
  return stored;
}

Result<void> RadosLockers::scan(const LockerId& id, ByteView prefix, ByteView from,
                                const std::function<bool(ByteView, ByteView)>& visit) const {
  const Bytes start = from > prefix ? escape(from) : Bytes();
  Maps::Query query{object_of(id), std::nullopt, start, escape(prefix), first_page_};
  const Patience patience(cluster_);
  std::vector<Item> found;
  std::size_t bytes = 0;
  std::string state;
  Secret secret;
  for (;;) {
    HF_TRY(Maps::Page page, maps_.read(query));
    if (!page.exists) return {};
    if (secrets_ && state.empty()) {
      HF_TRY(const auto secrets, secrets_->find({&id, 1}));
      secret = secrets.front();
    }
    // Up to kWholeBytes are held back, so that half a change is not shown. Beyond that, pages are shown as they come.
    if (bytes < kWholeBytes && !state.empty() && page.state != state && !patience.is_over()) {
      found.clear(), state.clear(), query.after = start, bytes = 0;
      continue;
    }
    state = page.state;
    query.count = page.items.empty() ? std::min(kPageMax, 2 * query.count) : next_page_count(page.items);
    for (const Item& item : page.items) bytes += item.key.size() + item.value.size();
    // A locker with parts is too large and too busy to wait for a moment without changes.
    if (!page.token.empty()) bytes = kWholeBytes;
    std::ranges::move(page.items, std::back_inserter(found));
    query.after = page.next.value_or(Bytes());
    if (page.next && bytes < kWholeBytes) continue;
    HF_TRY(const std::vector<Item> items, decoded(id, std::exchange(found, {}), secret));
    for (const Item& item : items) {
      if (!visit(item.key, item.value)) return {};
    }
    if (!page.next) return {};
  }
}

/// For a locker that changed while `fetch` read it.
Result<LockerContent> RadosLockers::fetch_alone(const LockerRead& read) const {
  HF_TRY(const LockerState before, state(read.locker));
  LockerContent out{before.version(), {}};
  HF_CHECK(scan(read.locker, read.keys ? ByteView() : ByteView(read.prefix), {}, [&](ByteView key, ByteView value) {
    if (read.keys ? std::ranges::count(*read.keys, key) > 0 : key > read.after)
      out.items.push_back({Bytes(key), Bytes(value)});
    return read.limit == 0 || out.items.size() < read.limit;
  }));
  return out;
}

std::vector<Result<LockerContent>> RadosLockers::fetch(std::span<const LockerRead> reads) const {
  std::vector<Result<LockerContent>> out(reads.size());
  std::vector<Maps::Query> queries;
  std::vector<LockerId> ids;
  for (const LockerRead& read : reads) {
    ids.push_back(read.locker);
    queries.push_back({object_of(read.locker), std::nullopt, {}, escape(read.prefix), first_page_});
    if (read.limit > 0) queries.back().count = std::min<std::uint64_t>(read.limit, kPageMax);
    if (read.after >= read.prefix && !read.after.empty()) queries.back().after = to_omap_key(read.after);
    if (!read.keys) continue;
    std::vector<Bytes>& keys = queries.back().keys.emplace();
    for (const Bytes& key : *read.keys) {
      if (is_item_key(key)) keys.push_back(to_omap_key(key));
    }
  }
  const auto secrets = secrets_ ? secrets_->find(ids) : std::vector<Secret>(ids.size());
  if (!secrets) return std::vector<Result<LockerContent>>(reads.size(), std::unexpected<Error>(secrets.error()));
  std::vector<std::string> states(reads.size());  // at each locker's first page
  // Returns where the next page begins.
  const auto take = [&](std::size_t i, Result<Maps::Page> result) -> Result<std::optional<Bytes>> {
    HF_TRY(Maps::Page page, std::move(result));
    HF_TRY(Seen seen, seen_in(page, ids[i]));
    const bool is_first = states[i].empty(), has_changed = !is_first && page.state != states[i] && reads[i].limit == 0;
    const bool has_items = !page.items.empty();
    auto items = decoded(ids[i], std::move(page.items), (*secrets)[i]);
    // The secret was read first, so the locker may have got another since.
    if (has_changed || (secrets_ && has_items && (!items || items->empty()))) {
      out[i] = fetch_alone(reads[i]);
      return std::optional<Bytes>();
    }
    HF_CHECK(items);
    std::ranges::move(*items, std::back_inserter(out[i]->items));
    if (is_first) out[i]->version = seen.state.version();
    states[i] = page.state;
    if (is_first) remember(ids[i], std::move(seen));
    if (reads[i].limit == 0 || out[i]->items.size() < reads[i].limit) return page.next;
    out[i]->items.resize(reads[i].limit);
    return std::optional<Bytes>();
  };
  std::vector<std::size_t> which(reads.size());
  std::iota(which.begin(), which.end(), std::size_t{0});
  while (!queries.empty()) {
    std::vector<Result<Maps::Page>> pages = maps_.read(queries);
    std::vector<Maps::Query> asked = std::exchange(queries, {});
    const std::vector<std::size_t> whose = std::exchange(which, {});
    for (std::size_t at = 0; at < asked.size(); ++at) {
      if (pages[at] && !pages[at]->items.empty()) asked[at].count = next_page_count(pages[at]->items);
      const auto next = take(whose[at], std::move(pages[at]));
      if (!next) out[whose[at]] = std::unexpected<Error>(next.error());
      const std::optional<Bytes> after = next.value_or(std::nullopt);
      if (!after) continue;
      asked[at].after = *after;
      queries.push_back(std::move(asked[at]));
      which.push_back(whose[at]);
    }
  }
  return out;
}

// ---- Listing

/// A listing names a locker before it exists, and may still name one that was removed.
Result<void> RadosLockers::add_existing(std::span<const LockerId> named, std::size_t count,
                                        std::vector<ListedLocker>& out) const {
  constexpr std::size_t kCheckedTogetherMin = 16;
  while (!named.empty() && out.size() < count) {
    const auto some = named.first(std::min(named.size(), std::max(kCheckedTogetherMin, count - out.size())));
    HF_TRY(const std::vector<LockerState> found, states(some));
    for (std::size_t i = 0; i < some.size() && out.size() < count; ++i) {
      if (found[i].exists) out.push_back({some[i], found[i].version()});
    }
    named = named.subspan(some.size());
  }
  return {};
}

Result<std::vector<ListedLocker>> RadosLockers::list(std::optional<LockerId> after, std::size_t count) const {
  std::vector<ListedLocker> out;
  unsigned next = after ? after->bytes.front() : 0;
  Bytes behind = after ? to_hex(after->view()) : Bytes();
  // Few lockers lie in few of the listings, so that more and more are asked at once until one has something.
  std::size_t together = 1;
  std::uint64_t page_count = std::min<std::uint64_t>(count, kPageMax);
  while (next < kListings && out.size() < count) {
    std::vector<Maps::Query> queries;
    for (unsigned i = next; i < kListings && queries.size() < together; ++i) {
      queries.push_back({listing_of(i), std::nullopt, i == next ? behind : Bytes(), {}, page_count});
    }
    std::vector<LockerId> named;
    for (auto& result : maps_.read(queries)) {
      HF_TRY(const Maps::Page page, std::move(result));
      for (const Item& entry : page.items) {
        if (const auto id = LockerId::from(from_hex(entry.key).value_or(Bytes()))) named.push_back(*id);
      }
      behind = page.next.value_or(Bytes());
      if (page.next) break;
      ++next;
    }
    together = named.empty() && behind.empty() ? together * 4 : 1;
    if (!behind.empty()) page_count = std::min(kPageMax, 4 * page_count);
    HF_CHECK(add_existing(named, count, out));
  }
  return out;
}

Result<void> RadosLockers::unlist(std::span<const LockerId> ids) {
  Maps::KeysByObject entries;
  for (const LockerId& id : ids) entries[listing_of(id.bytes.front())].push_back(to_hex(id.view()));
  return maps_.erase(entries);
}

// ---- Changes

Result<void> RadosLockers::look(std::vector<Work>& works) const {
  std::vector<std::pair<Work*, Read>> reads;
  for (Work& work : works) {
    if (work.is_done() || work.seen) continue;
    reads.emplace_back(&work, Read()).second.attributes().start(cluster_, object_of(work.id));
  }
  for (auto& [work, read] : reads) {
    HF_TRY(work->seen, seen_by(read, work->id, true));
    work->is_fresh = true;
  }
  return {};
}

/// Names new lockers in their listings, and gives every one its secret.
Result<void> RadosLockers::prepare(std::vector<Work*>& due) {
  Maps::KeysByObject entries;
  std::vector<Work*> existing, fresh;
  const auto ids_of = [](const std::vector<Work*>& works) {
    std::vector<LockerId> ids;
    for (const Work* const work : works) ids.push_back(work->id);
    return ids;
  };
  for (Work* const work : due) {
    work->starts_over = false;
    if (!work->seen->state.exists) entries[listing_of(work->id.bytes.front())].push_back(to_hex(work->id.view()));
    if (!secrets_ || work->seen->secret || !work->steps[work->next].first) continue;
    (work->seen->text.empty() ? fresh : existing).push_back(work);
  }
  if (!existing.empty()) {
    HF_TRY(const std::vector<Secret> secrets, secrets_->find(ids_of(existing)));
    for (std::size_t i = 0; i < existing.size(); ++i) {
      existing[i]->seen->secret = secrets[i];
      if (secrets[i]) continue;
      existing[i]->starts_over = true;
      fresh.push_back(existing[i]);
    }
  }
  if (!fresh.empty()) {
    HF_TRY(const std::vector<Secret> secrets, secrets_->make(ids_of(fresh)));
    for (std::size_t i = 0; i < fresh.size(); ++i) fresh[i]->seen->secret = secrets[i];
  }
  return maps_.insert(entries);
}

/// Finishes the steps that need no write. Is there one that does?
bool RadosLockers::is_due(Work& work) const {
  while (!work.is_done() && work.seen) {
    const Seen& seen = *work.seen;
    const auto [change, result] = work.steps[work.next];
    if (work.may_be_done) {  // the marks say which change was which version
      const auto mine = std::ranges::find(seen.marks, work.mark);
      if (mine != seen.marks.end()) {
        const LockerState then{seen.state.changes - static_cast<Version>(mine - seen.marks.begin()), change != nullptr};
        work.finish(then.version());
        continue;
      }
      if (seen.state.changes >= work.doubted + kMarks) {
        work.finish(cluster_.error(-ETIMEDOUT, object_of(work.id), true));
        continue;
      }
    }
    const auto goal = !change       ? Result<LockerState>(after_removal(seen.state))
                      : work.places ? Result<LockerState>(after_placing(*change))
                                    : after_change(seen.state, *change);
    const bool changes = goal && (change ? goal->exists : seen.state.exists);
    if (!changes && !work.is_fresh) {
      work.seen.reset();  // what is only remembered refuses nothing
    } else if (!goal) {
      work.finish(std::unexpected<Error>(goal.error()));
    } else if (!changes) {
      work.finish(Version{0});
    } else {
      work.goal = *goal;
      return true;
    }
  }
  return false;
}

void RadosLockers::send(Work& work) const {
  const Seen& seen = *work.seen;
  const LockerChange* const change = work.steps[work.next].first;
  if (work.mark.empty()) work.mark = to_hex(random_bytes(kMarkBytes));
  work.text = std::to_string(work.goal.changes) + (work.goal.exists ? " 1 " : " 0 ") + work.mark;
  for (std::size_t i = 0; i < std::min(seen.marks.size(), kMarks - 1); ++i) work.text += " " + seen.marks[i];
  work.write = Write();
  if (seen.text.empty()) {
    work.write.create();
  } else {
    work.write.require(kState, seen.text);
  }
  work.write.set(kState, work.text);
  if (!change) {
    work.write.require(kToken, seen.token).drop_all();
    if (!seen.token.empty()) work.write.set(kToken, "");
  } else {
    std::vector<Bytes> deletes;
    for (const Bytes& key : change->deletes) deletes.push_back(to_omap_key(key));
    std::vector<Item> puts;
    for (const Item& item : change->puts) {
      Bytes key = to_omap_key(item.key);
      Bytes value = secrets_ ? seal(*seen.secret, place_of(work.id, key), item.value) : item.value;
      puts.push_back({std::move(key), std::move(value)});
    }
    if (work.starts_over) work.write.drop_all();
    if (!seen.text.empty()) Maps::add_deletes(work.write, seen.token, deletes);
    work.write.put(puts);
  }
  work.write.start(cluster_, object_of(work.id));
}

void RadosLockers::take_answer(Work& work) {
  const int result = work.write.wait();
  // Whatever the result, because a removal whose response was lost may have applied.
  if (!work.steps[work.next].first && work.seen && !work.seen->token.empty()) splitter_.note_removal();
  if (result == 0) {
    auto seen = parse(work.text);
    if (seen && work.goal.exists) seen->secret = work.seen->secret, seen->token = work.seen->token;
    const LockerChange* const change = work.steps[work.next].first;
    // The keys shelf has only small lockers, and `starts_over` would not clear their parts.
    if (change && !secrets_) splitter_.note(object_of(work.id), weight_of(change->puts) + change->deletes.size());
    remember(work.id, seen);
    work.seen = std::move(seen);
    work.is_fresh = true;
    work.finish(work.goal.version());
    return;
  }
  remember(work.id, std::nullopt);
  work.seen.reset();
  if (result == -ETIMEDOUT) {
    if (!work.may_be_done) work.doubted = work.goal.changes;
    work.may_be_done = true;
  } else if (!is_lost_race(result)) {
    work.finish(cluster_.error(result, object_of(work.id), true));
  }
}

void RadosLockers::run(std::vector<Work> works) {
  const Patience patience(cluster_);
  const auto give_up = [&works](const Error& error) {
    for (Work& work : works) {
      while (!work.is_done()) work.finish(std::unexpected<Error>(error));
    }
  };
  for (;;) {
    if (const auto looked = look(works); !looked) return give_up(looked.error());
    std::vector<Work*> due;
    for (Work& work : works) {
      if (is_due(work)) due.push_back(&work);
    }
    if (due.empty()) {
      if (std::ranges::all_of(works, &Work::is_done)) return;
      continue;
    }
    if (patience.is_over()) return give_up(cluster_.error(-ETIMEDOUT, object_of(due.front()->id), true).error());
    if (const auto prepared = prepare(due); !prepared) return give_up(prepared.error());
    for (Work* const work : due) send(*work);
    for (Work* const work : due) take_answer(*work);
  }
}

void RadosLockers::apply(std::span<const LockerChange> changes, std::span<const std::size_t> which,
                         std::vector<Result<Version>>& results, bool places) {
  // Concurrent commits write to the index's locker, and each that lost the race would send its whole change again.
  // Correctness does not depend on this lock, so a writer does not wait long behind one that cannot reach the cluster.
  std::unique_lock<std::timed_mutex> turn;
  if (which.size() == 1 && changes[which.front()].expected == kAnyVersion) {
    const std::size_t stripe = changes[which.front()].locker.bytes.back() % unconditional_writers_.size();
    turn = std::unique_lock(unconditional_writers_[stripe], std::chrono::seconds(1));
  }
  std::vector<Work> works;
  std::unordered_map<LockerId, std::size_t, FixedHasher> place;
  for (const std::size_t i : which) {
    if (const auto checked = check_bounds(changes[i]); !checked) {
      results[i] = std::unexpected<Error>(checked.error());
      continue;
    }
    std::size_t bytes = 0;
    for (const Item& item : changes[i].puts) bytes += 2 * item.key.size() + item.value.size();
    if (bytes > kChangeBytesMax) {
      results[i] = cluster_.error(-EMSGSIZE, object_of(changes[i].locker));
      continue;
    }
    const auto [at, is_new] = place.emplace(changes[i].locker, works.size());
    if (is_new) {
      works.push_back({.id = changes[i].locker, .steps = {}, .places = places, .seen = remembered(changes[i].locker)});
    }
    works[at->second].steps.emplace_back(&changes[i], &results[i]);
  }
  run(std::move(works));
}

Result<void> RadosLockers::remove(std::span<const LockerId> ids) {
  std::vector<Result<Version>> results(ids.size(), Version{0});
  std::vector<Work> works;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    works.push_back({.id = ids[i], .steps = {{nullptr, &results[i]}}});
  }
  run(std::move(works));
  for (const auto& result : results) HF_CHECK(result);
  return {};
}

}  // namespace holdfast::storage
