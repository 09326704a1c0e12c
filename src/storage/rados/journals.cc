#include "storage/rados/journals.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/secret.h"

namespace holdfast::storage {
namespace {

// Attributes. `holder` is the token that may append, and empty once the lease was given back.
constexpr char kEnd[] = "end", kHolder[] = "holder", kLease[] = "lease";
constexpr std::size_t kBatchMarkBytes = 8;
constexpr std::uint64_t kFirstBatches = 16, kBatchesMax = 1024;  // osd_max_omap_entries_per_request
constexpr std::size_t kBatchesBytes = 4u << 20;

std::string journal_object(std::string_view name) { return "journal/" + std::string(name); }

/// A batch lies under its last entry, so that the first of those at or after an entry is found by asking for its key.
Bytes key_of(std::uint64_t last) { return fmt::format("{:016x}", last); }

/// "TOKEN EXPIRES OWNER".
std::string encode(const LeaseState& lease) { return fmt::format("{} {} {}", lease.token, lease.expires, lease.owner); }

template <class Number>
bool take_number(std::string_view& text, Number& out) {
  const auto [at, wrong] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (wrong != std::errc()) return false;
  text.remove_prefix(static_cast<std::size_t>(at - text.data()));
  if (text.starts_with(' ')) text.remove_prefix(1);
  return true;
}

std::string holder_of(const LeaseState& lease) { return lease.owner.empty() ? "" : std::to_string(lease.token); }

/// mark ‖ position ‖ count ‖ packed
struct Batch {
  ByteView mark;
  std::uint64_t position = 0;
  std::uint32_t count = 0;
  ByteView packed;
};

std::optional<Batch> decode(ByteView value) {
  ByteReader in(value);
  Batch out;
  out.mark = in.take(kBatchMarkBytes);
  out.position = in.u64();
  out.count = in.u32();
  if (!in.ok() || out.count == 0) return std::nullopt;
  out.packed = in.take(in.left());
  return out;
}

std::unexpected<Error> malformed(std::string_view name) {
  return fail(Code::corrupt, "storage.corrupt", journal_object(name),
              "this journal is malformed; restore the pool from a backup");
}

}  // namespace

Result<RadosJournals::Head> RadosJournals::head_in(const Read& read, std::string_view name) const {
  Head out;
  out.exists = true;
  out.lease_text = read.attribute(kLease);
  const std::string end = read.attribute(kEnd);
  std::string_view lease = out.lease_text, end_text = end;
  const bool good = take_number(lease, out.lease.token) && take_number(lease, out.lease.expires) &&
                    take_number(end_text, out.end) && end_text.empty();
  if (!good) return malformed(name);
  out.lease.owner = lease;
  return out;
}

Result<RadosJournals::Head> RadosJournals::head(std::string_view name) const {
  HF_CHECK(check_name(name));
  Read read;
  read.attributes().start(cluster_, journal_object(name));
  const int result = read.wait();
  if (result == -ENOENT) return Head{};
  if (result < 0) return cluster_.error(result, journal_object(name));
  return head_in(read, name);
}

Result<std::uint64_t> RadosJournals::end(std::string_view journal) const {
  HF_TRY(const Head present, head(journal));
  return present.end;
}

// ---- Batches

Result<void> RadosJournals::append(std::string_view journal, std::uint64_t position, std::uint32_t count,
                                   ByteView packed, std::uint64_t token) {
  HF_CHECK(check_batch(journal, position, count, packed));
  std::uint64_t let_go = 0;
  {
    const std::lock_guard lock(trim_mutex_);
    const auto found = trim_.find(journal);
    if (found != trim_.end()) let_go = std::min(found->second, position);
  }
  const std::string object = journal_object(journal), end = std::to_string(position + count);
  const Bytes key[] = {key_of(position + count - 1)};
  Bytes value = random_bytes(kBatchMarkBytes);
  put_u64(value, position);
  put_u32(value, count);
  value.append(packed);
  const Patience patience(cluster_);
  for (;;) {
    Write write;
    write.require(kHolder, std::to_string(token)).require(kEnd, std::to_string(position)).set(kEnd, end);
    if (let_go > 0) write.drop_before(key_of(let_go));
    write.put(key[0], value).start(cluster_, object);
    const int result = write.wait();
    if (result == 0) break;
    if (!is_lost_race(result) && result != -ETIMEDOUT) return cluster_.error(result, object, true);
    // Either another was first, or this very batch is there and its answer was lost.
    Read read;
    read.attributes().items(key).start(cluster_, object);
    const int there = read.wait();
    if (there < 0 && there != -ENOENT) return cluster_.error(there, object, true);
    Head present;
    if (there == 0) {
      const std::vector<Item> found = read.take_items();
      if (!found.empty() && found.front().value == value) break;
      HF_TRY(present, head_in(read, journal));
    }
    HF_CHECK(check_lease(present.lease, journal, token));
    if (present.end != position) return journal_conflict(journal, position, present.end);
    if (patience.is_over()) return cluster_.error(-ETIMEDOUT, object, true);
  }
  if (let_go > 0) {
    const std::lock_guard lock(trim_mutex_);
    const auto found = trim_.find(journal);
    if (found != trim_.end() && found->second <= let_go) trim_.erase(found);
  }
  return {};
}

Result<void> RadosJournals::begin_at(std::string_view journal, std::uint64_t position, std::uint64_t token) {
  const Patience patience(cluster_);
  for (;;) {
    HF_TRY(const Head present, head(journal));
    HF_CHECK(check_lease(present.lease, journal, token));
    HF_CHECK(check_begin(journal, position, present.end));
    if (present.end == position) return {};
    Write write;
    write.require(kHolder, std::to_string(token)).require(kEnd, std::to_string(present.end));
    write.set(kEnd, std::to_string(position)).start(cluster_, journal_object(journal));
    const int result = write.wait();
    if (result == 0) return {};
    if (!is_lost_race(result) && result != -ETIMEDOUT) return cluster_.error(result, journal_object(journal), true);
    if (patience.is_over()) return cluster_.error(-ETIMEDOUT, journal_object(journal), true);
  }
}

Result<void> RadosJournals::read(std::string_view journal, std::uint64_t from,
                                 const std::function<bool(std::uint64_t, std::uint32_t, ByteView)>& visit) const {
  HF_CHECK(check_name(journal));
  Bytes after = from == 0 ? Bytes() : key_of(from - 1);
  std::uint64_t count = kFirstBatches;
  for (;;) {
    Read read;
    read.page(after, {}, count).start(cluster_, journal_object(journal));
    const int result = read.wait();
    if (result == -ENOENT) return {};
    if (result < 0) return cluster_.error(result, journal_object(journal));
    std::size_t bytes = 0;
    const std::vector<Item> page = read.take_items();
    for (const Item& item : page) {
      const auto batch = decode(item.value);
      if (!batch || key_of(batch->position + batch->count - 1) != item.key) return malformed(journal);
      if (!visit(batch->position, batch->count, batch->packed)) return {};
      bytes += item.value.size();
    }
    if (!read.has_more() || page.empty()) return {};
    after = page.back().key;
    count = std::clamp<std::uint64_t>(kBatchesBytes * page.size() / std::max<std::size_t>(1, bytes), 1, kBatchesMax);
  }
}

Result<void> RadosJournals::trim(std::string_view journal, std::uint64_t position) {
  HF_CHECK(check_name(journal));
  const std::lock_guard lock(trim_mutex_);
  std::uint64_t& upto = trim_[std::string(journal)];
  upto = std::max(upto, position);
  return {};
}

// ---- Leases

Result<LeaseState> RadosJournals::change_lease(std::string_view name,
                                               const std::function<Result<LeaseState>(const LeaseState&)>& next) {
  HF_CHECK(check_name(name));
  const Patience patience(cluster_);
  for (;;) {
    HF_TRY(const Head present, head(name));
    HF_TRY(LeaseState lease, next(present.lease));
    Write write;
    if (present.exists) {
      write.require(kLease, present.lease_text);
    } else {
      write.create().set(kEnd, "0");
    }
    write.set(kLease, encode(lease)).set(kHolder, holder_of(lease)).start(cluster_, journal_object(name));
    const int result = write.wait();
    if (result == 0) return lease;
    if (!is_lost_race(result) && result != -ETIMEDOUT) return cluster_.error(result, journal_object(name), true);
    if (patience.is_over()) return cluster_.error(-ETIMEDOUT, journal_object(name), true);
  }
}

Result<std::uint64_t> RadosJournals::acquire(std::string_view name, std::string_view owner,
                                             std::chrono::milliseconds ttl) {
  HF_TRY(const LeaseState lease, change_lease(name, [&](const LeaseState& present) {
           return after_acquire(present, name, owner, ttl, clock_.now());
         }));
  return lease.token;
}

Result<void> RadosJournals::renew(std::string_view name, std::uint64_t token, std::chrono::milliseconds ttl) {
  HF_CHECK(change_lease(name, [&](const LeaseState& present) -> Result<LeaseState> {
    HF_CHECK(check_lease(present, name, token));
    LeaseState out = present;
    out.expires = clock_.now() + ttl.count();
    return out;
  }));
  return {};
}

Result<void> RadosJournals::release(std::string_view name, std::uint64_t token) {
  bool is_sent = false;
  HF_CHECK(change_lease(name, [&](const LeaseState& present) -> Result<LeaseState> {
    LeaseState out = present;
    // Given back by the write whose answer was lost: to write it once more changes nothing.
    if (is_sent && present.owner.empty() && present.token == token) return out;
    HF_CHECK(check_lease(present, name, token));
    is_sent = true;
    out.owner.clear();
    return out;
  }));
  return {};
}

}  // namespace holdfast::storage
