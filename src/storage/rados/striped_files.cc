#include "storage/rados/striped_files.h"

#include <algorithm>

namespace holdfast::storage {
namespace {

constexpr std::uint64_t kStripeBytes = 4u << 20;
/// A map with the id of every file in hex. It is split like any other when it grows.
constexpr const char* kFileListing = "files";
constexpr std::chrono::seconds kRoomAskedEvery{2};

std::string stripe_object(const StoredFileId& id, std::uint64_t offset) {
  return "file/" + to_hex(id.view()) + "." + std::to_string(offset / kStripeBytes);
}

std::size_t within_stripe(std::uint64_t offset, std::size_t size) {
  return std::min<std::uint64_t>(size, kStripeBytes - offset % kStripeBytes);
}

}  // namespace

Result<void> StripedFiles::require_room(std::uint64_t bytes) {
  const std::lock_guard lock(room_mutex_);
  if (const auto now = std::chrono::steady_clock::now(); now >= room_due_) {
    room_ = cluster_.room();
    most_room_ = std::max(most_room_, room_.value_or(0));
    room_due_ = now + kRoomAskedEvery;
  }
  return room_ ? check_room_for_file(bytes, *room_, most_room_) : Result<void>();
}

Result<void> StripedFiles::create(const StoredFileId& id, std::uint64_t expected_bytes) {
  HF_CHECK(may_write_());
  HF_CHECK(require_room(expected_bytes));
  return maps_.insert({{kFileListing, {to_hex(id.view())}}});
}

// One object after the other, so that a file never has a hole.
Result<void> StripedFiles::write(const StoredFileId& id, std::uint64_t offset, ByteView bytes) {
  HF_CHECK(may_write_());
  HF_CHECK(require_room(bytes.size()));
  while (!bytes.empty()) {
    const std::size_t size = within_stripe(offset, bytes.size());
    const std::string object = stripe_object(id, offset);
    Write write;
    write.bytes_at(offset % kStripeBytes, bytes.substr(0, size)).start(cluster_, object);
    if (const int result = write.wait(); result < 0) return cluster_.error(result, object, true);
    bytes.remove_prefix(size);
    offset += size;
  }
  return {};
}

Result<void> StripedFiles::read(const StoredFileId& id, std::uint64_t offset, std::size_t size, Bytes& out) const {
  for (out.clear(); out.size() < size;) {
    const std::uint64_t at = offset + out.size(), start = at % kStripeBytes;
    const std::size_t wanted = within_stripe(at, size - out.size());
    Read read;
    read.bytes(wanted, start).start(cluster_, stripe_object(id, at));
    const int result = read.wait();
    if (result == -ENOENT) break;
    if (result < 0) return cluster_.error(result, stripe_object(id, at));
    const std::size_t got = std::min<std::uint64_t>(wanted, read.size() - std::min(read.size(), start));
    out.append(read.content(), 0, got);
    if (got < wanted) break;
  }
  return {};
}

Result<std::uint64_t> StripedFiles::size_of(const StoredFileId& id) const {
  for (std::uint64_t size = 0;; size += kStripeBytes) {
    Read read;
    read.stat().start(cluster_, stripe_object(id, size));
    const int result = read.wait();
    if (result == -ENOENT) return size;
    if (result < 0) return cluster_.error(result, stripe_object(id, size));
    if (read.size() < kStripeBytes) return size + read.size();
  }
}

// The last object goes first, so that a repeat after a crash finds the rest.
Result<void> StripedFiles::remove(const StoredFileId& id) {
  HF_CHECK(may_write_());
  HF_TRY(const std::uint64_t size, size_of(id));
  for (std::uint64_t count = size / kStripeBytes + 1; count > 0; --count) {
    const std::string object = stripe_object(id, (count - 1) * kStripeBytes);
    Write write;
    write.remove().start(cluster_, object);
    if (const int result = write.wait(); result < 0 && result != -ENOENT) return cluster_.error(result, object, true);
  }
  return maps_.erase({{kFileListing, {to_hex(id.view())}}});
}

Result<std::vector<ListedFile>> StripedFiles::list(std::optional<StoredFileId> after, std::size_t count) const {
  std::vector<ListedFile> out;
  for (Maps::Query query{kFileListing, {}, after ? to_hex(after->view()) : ""}; out.size() < count;) {
    query.count = count - out.size();
    HF_TRY(const Maps::Page page, maps_.read(query));
    for (const Item& item : page.items) {
      const auto id = StoredFileId::from(from_hex(item.key).value_or(Bytes()));
      if (!id) continue;
      HF_TRY(const std::uint64_t size, size_of(*id));
      out.push_back({*id, size});
    }
    if (!page.next) break;
    query.after = *page.next;
  }
  return out;
}

}  // namespace holdfast::storage
