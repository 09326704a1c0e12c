#include "storage/rados/splitter.h"

#include <algorithm>
#include <array>

#include "base/pause.h"
#include "base/secret.h"

namespace holdfast::storage {
namespace {

/// Maps each token to its main object, so that the parts of a removed map can be found after a crash.
constexpr char kRegistry[] = "parts";
/// An attribute of a directory: objects that it does not refer to and that may exist, each followed by a space.
constexpr char kUnused[] = "unused";
constexpr char kTouched[] = "touched";
constexpr std::size_t kTokenBytes = 16, kPartNameBytes = 8, kPageBytesMax = 8u << 20;
constexpr std::uint64_t kFirstSplitPage = 32, kExaminationsPerLimit = 8, kBulkWeight = 256, kKeptOneIn = 16;
constexpr int kDropTries = 4;
constexpr std::chrono::seconds kSplitRetryAfter{5}, kBulkDelayMax{1};

std::string new_part_object(const std::string& token) {
  return directory_object(token) + "/" + to_hex(random_bytes(kPartNameBytes));
}

}  // namespace

// ---- Scheduling

void Splitter::start() {
  const std::lock_guard lock(mutex_);
  if (!std::exchange(is_started_, true)) thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

/// Ceph does not report the size of an omap, and counters would be lost at each restart. A write therefore triggers an
/// examination at random, on average eight times per limit. Growth by five limits goes unseen with odds of e^-40.
bool Splitter::is_examination_due(std::uint64_t weight) {
  return random_() % weight_max_ < weight * kExaminationsPerLimit;
}

void Splitter::note(const std::string& object, std::uint64_t weight) {
  std::unique_lock lock(mutex_);
  if (!is_started_) return;
  if (const auto queued = backlog_.find(object); queued != backlog_.end()) {
    queued->second += weight;
    if (weight < kBulkWeight || queued->second <= weight_max_) return;
    changed_.wait_for(lock, kBulkDelayMax,
                      [&] { return !backlog_.contains(object) || backlog_[object] <= weight_max_; });
  } else if (is_examination_due(weight)) {
    backlog_[object] = 0;
    queue_.push_back(object);
    changed_.notify_all();
  }
}

/// Only half counts, so that delayed writers add less than is moved.
void Splitter::note_moved(const std::string& object, std::uint64_t weight) {
  const std::lock_guard lock(mutex_);
  const auto queued = backlog_.find(object);
  if (queued == backlog_.end() || queued->second <= weight_max_) return;
  queued->second = std::max(weight_max_ / 2, queued->second - std::min(queued->second, weight / 2));
  changed_.notify_all();
}

void Splitter::note_removal() {
  const std::lock_guard lock(mutex_);
  must_collect_ = true;
  changed_.notify_all();
}

std::uint64_t Splitter::pending() const {
  const std::lock_guard lock(mutex_);
  return backlog_.size();
}

void Splitter::run(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (changed_.wait(lock, stop, [this] { return must_collect_ || !queue_.empty(); }) && !stop.stop_requested()) {
    const bool collects = std::exchange(must_collect_, false);
    const std::string object = queue_.empty() ? std::string() : queue_.front();
    lock.unlock();
    const bool is_collected = !collects || collect();
    const bool is_examined = object.empty() || examine(object, stop);
    if (!is_collected || !is_examined) {
      ++failures_;
      static_cast<void>(pause_for(kSplitRetryAfter, stop));
    }
    lock.lock();
    must_collect_ = must_collect_ || !is_collected;
    if (object.empty()) continue;
    queue_.pop_front();
    // The writes since it was queued have triggered nothing, and may have come after the examination.
    if (!is_examined || is_examination_due(backlog_[object])) {
      backlog_[object] = 0;
      queue_.push_back(object);
    } else {
      backlog_.erase(object);
    }
    changed_.notify_all();
  }
}

// ---- Single objects

/// A failure here does not count against the store's health, because no caller's write has failed.
Result<void> Splitter::send(Write& write, const std::string& object) {
  write.start(cluster_, object);
  const int result = write.wait();
  return result < 0 ? Result<void>(cluster_.error(result, object)) : Result<void>();
}

Result<void> Splitter::delete_object(const std::string& object) {
  Write write;
  write.remove().start(cluster_, object);
  const int result = write.wait();
  return result < 0 && result != -ENOENT ? Result<void>(cluster_.error(result, object)) : Result<void>();
}

Result<std::string> Splitter::attribute(const std::string& object, const char* name) {
  Read read;
  read.attributes().start(cluster_, object);
  const int result = read.wait();
  if (result < 0 && result != -ENOENT) return cluster_.error(result, object);
  return result == 0 ? read.attribute(name) : std::string();
}

Result<void> Splitter::for_each_page(const std::string& object, const PageVisitor& visit) {
  Bytes after;
  for (std::uint64_t count = kFirstSplitPage;;) {
    Read read;
    read.page(after, {}, count).start(cluster_, object);
    const int result = read.wait();
    if (result == -ENOENT) return {};
    if (result < 0) return cluster_.error(result, object);
    std::vector<Item> page = read.take_items();
    if (page.empty()) return {};
    // The page must fit into one write.
    std::size_t kept = 0;
    for (std::size_t bytes = 0; kept < page.size() && bytes < kPageBytesMax; ++kept) bytes += page[kept].value.size();
    const bool has_more = read.has_more() || kept < page.size();
    page.resize(kept);
    after = page.back().key;
    count = next_page_count(page);
    HF_TRY(const bool continues, visit(page));
    if (!continues || !has_more) return {};
  }
}

Result<std::uint64_t> Splitter::weigh(const std::string& object, std::uint64_t enough) {
  std::uint64_t weight = 0;
  HF_CHECK(for_each_page(object, [&](const std::vector<Item>& page) -> Result<bool> {
    weight += weight_of(page);
    return weight <= enough;
  }));
  return weight;
}

// ---- Moving items into parts

Result<void> Splitter::examine(const std::string& object, const std::stop_token& stop) {
  HF_TRY(std::uint64_t weight, weigh(object, weight_max_));
  if (weight <= weight_max_) return {};
  HF_TRY(const std::string token, token_for(object));
  // Some items stay. An OSD's scan steps over dropped keys until it meets a live one, which is slow in an emptied omap.
  while (weight > weight_max_ && !stop.stop_requested()) {
    weight = 0;
    std::uint64_t seen = 0;
    const auto stays = [&](const Item& item) {
      if (++seen % kKeptOneIn != 0 || item.value == token) return false;
      weight += weight_of({&item, 1});
      return true;
    };
    HF_CHECK(move_all(object, token, stays, stop));
  }
  return {};
}

Result<void> Splitter::purge(const std::string& object) {
  HF_TRY(const std::string token, attribute(object, kToken));
  if (token.empty()) return {};
  return move_all(object, token, [&token](const Item& item) { return item.value != token; }, {});
}

Result<std::string> Splitter::token_for(const std::string& object) {
  const std::lock_guard lock(work_mutex_);
  HF_TRY(std::string token, attribute(object, kToken));
  if (!token.empty()) return token;
  auto added = add_directory(object);
  if (!added) note_removal();
  return added;
}

/// The lock is taken for each page, so that a long pass delays no other. It must cover the page's read: otherwise an
/// outdated item could be copied over one that another pass has moved since.
Result<void> Splitter::move_all(const std::string& object, const std::string& token,
                                const std::function<bool(const Item&)>& stays, const std::stop_token& stop) {
  std::unique_lock lock(work_mutex_);
  return for_each_page(object, [&](std::vector<Item>& page) -> Result<bool> {
    std::vector<Item> leaving;
    for (Item& item : page) {
      if (!stays(item)) leaving.push_back(std::move(item));
    }
    if (!leaving.empty()) {
      HF_TRY(const std::string present, attribute(object, kToken));
      if (present != token) return false;  // the map was removed
      const std::uint64_t weight = weight_of(leaving);
      HF_CHECK(delete_unused(token));
      HF_CHECK(move(object, token, std::move(leaving)));
      note_moved(object, weight);
    }
    lock.unlock();
    lock.lock();
    return !stop.stop_requested();
  });
}

/// Each object is recorded before it is created, and the main object refers to them last.
Result<std::string> Splitter::add_directory(const std::string& object) {
  std::string token = to_hex(random_bytes(kTokenBytes));
  const MapPart whole{{}, {}, new_part_object(token), 0};
  const Item entry = whole.entry();
  HF_CHECK(send(Write().put(token, object), kRegistry));
  HF_CHECK(send(Write().put(entry.key, entry.value), directory_object(token)));
  HF_CHECK(send(Write().create(), whole.object));
  HF_CHECK(send(Write().require(kToken, "").set(kToken, token), object));
  return token;
}

/// Must precede any change to a part: a reader trusts a replaced part for as long as its object exists.
Result<void> Splitter::delete_unused(const std::string& token) {
  const std::string directory = directory_object(token);
  HF_CHECK(send(Write().set(kTouched, "1"), directory));  // ordered after any write whose response was lost
  HF_TRY(const std::string unused, attribute(directory, kUnused));
  for (std::size_t at = 0, end = 0; (end = unused.find(' ', at)) != std::string::npos; at = end + 1) {
    HF_CHECK(delete_object(unused.substr(at, end - at)));
  }
  return unused.empty() ? Result<void>() : send(Write().set(kUnused, ""), directory);
}

/// An item that a writer has changed meanwhile stays in the main object, where it hides the copy.
Result<void> Splitter::move(const std::string& object, const std::string& token, std::vector<Item> items) {
  HF_CHECK(copy_to_parts(token, items));
  for (int attempt = 0; attempt < kDropTries && !items.empty(); ++attempt) {
    std::vector<Bytes> keys;
    Write write;
    write.require(kToken, token);
    for (const Item& item : items) {
      write.require_item(item.key, item.value);
      keys.push_back(item.key);
    }
    write.drop(keys).start(cluster_, object);
    const int result = write.wait();
    if (result == 0) break;
    if (result != -ECANCELED) return cluster_.error(result, object);
    Read read;
    read.attributes().items(keys).start(cluster_, object);
    if (const int found = read.wait(); found < 0) return cluster_.error(found, object);
    if (read.attribute(kToken) != token) break;  // the map was removed
    const std::vector<Item> now = read.take_items();
    std::erase_if(items, [&now](const Item& item) {
      const auto at = std::ranges::lower_bound(now, item.key, {}, &Item::key);
      return at == now.end() || at->key != item.key || at->value != item.value;
    });
  }
  return {};
}

Result<void> Splitter::copy_to_parts(const std::string& token, std::span<const Item> items) {
  while (!items.empty()) {
    HF_TRY(std::vector<MapPart> parts, read_parts(cluster_, token, items.front().key, kPageMax));
    if (parts.empty()) return map_part_missing(directory_object(token));
    std::vector<Item> entries;
    std::map<std::string, Write> writes;
    for (MapPart& part : parts) {
      std::vector<Item> puts;
      std::vector<Bytes> deletes;
      for (; !items.empty() && part.holds(items.front().key); items = items.subspan(1)) {
        items.front().value == token ? deletes.push_back(items.front().key) : puts.push_back(items.front());
      }
      if (puts.empty() && deletes.empty()) continue;
      part.weight += weight_of(puts);
      entries.push_back(part.entry());
      writes[part.object].require_existence().drop(deletes).put(puts).start(cluster_, part.object);
    }
    HF_CHECK(send(Write().put(entries), directory_object(token)));
    for (auto& [object, write] : writes) {
      const int result = write.wait();
      if (result < 0) return result == -ENOENT ? map_part_missing(object) : cluster_.error(result, object);
    }
    for (const MapPart& part : parts) {
      if (part.weight > 2 * weight_max_) HF_CHECK(split(token, part));
    }
  }
  return {};
}

/// Copies the part into two new objects, and replaces it in the directory with one write.
Result<void> Splitter::split(const std::string& token, MapPart part) {
  const std::string directory = directory_object(token);
  HF_TRY(part.weight, weigh(part.object, ~std::uint64_t{0}));
  if (part.weight <= weight_max_ + weight_max_ / 2) {
    const Item corrected = part.entry();
    return send(Write().put(corrected.key, corrected.value), directory);
  }
  MapPart low{part.begin, {}, new_part_object(token), 0}, high{{}, part.end, new_part_object(token), 0};
  HF_CHECK(send(Write().set(kUnused, low.object + " " + high.object + " "), directory));
  HF_CHECK(send(Write().create(), low.object));
  HF_CHECK(send(Write().create(), high.object));
  HF_CHECK(for_each_page(part.object, [&](const std::vector<Item>& page) -> Result<bool> {
    std::size_t cut = 0;
    for (; cut < page.size() && low.weight < part.weight / 2; ++cut) {
      low.weight += weight_of({&page[cut], 1});
      low.end = high.begin = page[cut].key + '\1';
    }
    const auto lower = std::span(page).first(cut), upper = std::span(page).subspan(cut);
    high.weight += weight_of(upper);
    if (!lower.empty()) HF_CHECK(send(Write().put(lower), low.object));
    if (!upper.empty()) HF_CHECK(send(Write().put(upper), high.object));
    return true;
  }));
  // If the last item outweighs all others, both halves could have the same end.
  if (high.weight == 0) return delete_unused(token);
  const std::array entries{low.entry(), high.entry()};
  HF_CHECK(send(Write().put(entries).set(kUnused, part.object + " "), directory));
  HF_CHECK(delete_unused(token));
  for (const MapPart& half : {low, high}) {
    if (half.weight > 2 * weight_max_) HF_CHECK(split(token, half));
  }
  return {};
}

// ---- Removed maps

Result<void> Splitter::collect() {
  const std::lock_guard lock(work_mutex_);
  return for_each_page(kRegistry, [this](const std::vector<Item>& page) -> Result<bool> {
    for (const auto& [token, object] : page) {
      Write probe;  // a write, so that it is ordered after one whose response was lost
      probe.require(kToken, token).set(kToken, token).start(cluster_, object);
      const int result = probe.wait();
      if (result == 0) continue;
      if (!is_lost_race(result)) return cluster_.error(result, object);
      const std::string directory = directory_object(token);
      HF_CHECK(delete_unused(token));
      for (std::optional<Bytes> from = Bytes(); from;) {
        HF_TRY(const std::vector<MapPart> parts, read_parts(cluster_, token, *from, kPageMax));
        for (const MapPart& part : parts) HF_CHECK(delete_object(part.object));
        from = parts.empty() || parts.back().end.empty() ? std::nullopt : std::optional(parts.back().end);
      }
      HF_CHECK(delete_object(directory));
      HF_CHECK(send(Write().drop({&token, 1}), kRegistry));
    }
    return true;
  });
}

}  // namespace holdfast::storage
