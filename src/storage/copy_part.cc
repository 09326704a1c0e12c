#include "storage/copy_part.h"

#include <algorithm>
#include <iterator>
#include <mutex>
#include <optional>
#include <thread>

#include "base/hash.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kPage = 1024;
constexpr std::size_t kTogether = 256;  // copied or compared at once
constexpr std::size_t kHands = 8;       // most of their time they wait for an engine
/// A locker up to this size is copied by one change, with others; a larger one by itself, in pieces.
constexpr std::size_t kSmallBytes = 256u << 10, kPieceBytes = 4u << 20;
constexpr std::size_t kBlobsBytes = 16u << 20;  // written at once

/// Runs `job` for 0 to `count` - 1, some at once, until one fails.
Result<void> for_each_of(std::size_t count, const std::function<Result<void>(std::size_t)>& job) {
  std::atomic<std::size_t> next = 0;
  std::atomic<bool> fails = false;
  std::mutex mutex;
  Result<void> outcome;
  const auto work = [&] {
    for (std::size_t i = next++; i < count && !fails; i = next++) {
      auto done = job(i);
      if (done) continue;
      const std::lock_guard lock(mutex);
      if (!fails.exchange(true)) outcome = std::move(done);
    }
  };
  std::vector<std::thread> hands;
  for (std::size_t i = 1; i < std::min(count, kHands); ++i) hands.emplace_back(work);
  work();
  for (std::thread& hand : hands) hand.join();
  return outcome;
}

}  // namespace

// ---- What all parts have in common

/// The things of one store, one after the other.
class CopyPart::Listing {
 public:
  Listing(const CopyPart& part, const MovableStore& store) : part_(part), store_(store) {}

  /// Null behind the last. Valid until next().
  Result<const Thing*> now() {
    if (at_ == page_.size() && !is_over_) {
      const std::optional<Thing> last = page_.empty() ? std::nullopt : std::optional(std::move(page_.back()));
      HF_TRY(page_, part_.list(store_, last ? &*last : nullptr));
      at_ = 0;
      is_over_ = page_.empty();
    }
    return is_over_ ? nullptr : &page_[at_];
  }
  void next() { ++at_; }

 private:
  const CopyPart& part_;
  const MovableStore& store_;
  std::vector<Thing> page_;
  std::size_t at_ = 0;
  bool is_over_ = false;
};

std::size_t CopyPart::batch_size() const { return kTogether; }

Result<void> CopyPart::walk(const Visit& visit) const {
  Listing source(*this, source_), target(*this, target_);
  for (;;) {
    HF_TRY(const Thing* const from, source.now());
    HF_TRY(const Thing* const to, target.now());
    if (!from && !to) return {};
    const bool has_from = from && (!to || from->name <= to->name);
    const bool has_to = to && (!from || to->name <= from->name);
    HF_CHECK(visit(has_from ? from : nullptr, has_to ? to : nullptr));
    if (has_from) source.next();
    if (has_to) target.next();
  }
}

Result<CopyPart::Size> CopyPart::size() const {
  Size out;
  HF_CHECK(walk([&out](const Thing* from, const Thing* to) -> Result<void> {
    if (from) ++out.all;
    if (from && to && *from == *to) ++out.there;
    return {};
  }));
  return out;
}

Result<CopyPart::Size> CopyPart::clear() {
  Size out;
  std::vector<Thing> stale;
  HF_CHECK(walk([&](const Thing* from, const Thing* to) -> Result<void> {
    const bool is_there = from && to && *from == *to;
    if (from) ++out.all;
    if (is_there) ++out.there;
    if (to && !is_there) stale.push_back(*to);
    return {};
  }));
  if (!stale.empty()) HF_CHECK(drop(stale));
  return out;
}

Result<void> CopyPart::fill(const Done& done) {
  std::vector<Thing> missing;
  const auto flush = [&]() -> Result<void> {
    if (missing.empty()) return {};
    HF_CHECK(copy(missing));
    const std::size_t count = missing.size();
    missing.clear();
    return done(count);
  };
  HF_CHECK(walk([&](const Thing* from, const Thing* to) -> Result<void> {
    if (from && !to) missing.push_back(*from);
    return missing.size() < batch_size() ? Result<void>() : flush();
  }));
  return flush();
}

Result<PartSum> CopyPart::compare(const Done& done, std::uint64_t& differing) {
  PartSum out;
  std::vector<Thing> both, wrong;
  const auto flush = [&]() -> Result<void> {
    std::vector<Hash> here(both.size()), there(both.size());
    HF_CHECK(for_each_of(2 * both.size(), [&](std::size_t i) -> Result<void> {
      const Thing& thing = both[i / 2];
      HF_TRY((i % 2 == 0 ? here : there)[i / 2], digest(i % 2 == 0 ? source_ : target_, thing));
      return {};
    }));
    for (std::size_t i = 0; i < both.size(); ++i) {
      if (here[i] != there[i]) wrong.push_back(both[i]);
      out.digest = sha256({out.digest.view(), here[i].view()});
    }
    out.count += both.size();
    const std::size_t count = both.size();
    both.clear();
    return done(count);
  };
  HF_CHECK(walk([&](const Thing* from, const Thing* to) -> Result<void> {
    if (from && to && *from == *to) {
      both.push_back(*from);
    } else {
      ++differing;
      if (to) wrong.push_back(*to);
    }
    return both.size() < batch_size() ? Result<void>() : flush();
  }));
  HF_CHECK(flush());
  differing += wrong.size();
  if (!wrong.empty()) HF_CHECK(drop(wrong));
  return out;
}

// ---- Lockers

namespace {

class Lockers final : public CopyPart {
 public:
  Lockers(const MovableStore& source, MovableStore& target, Shelf shelf) : CopyPart(source, target), shelf_(shelf) {}

 protected:
  Result<std::vector<Thing>> list(const MovableStore& store, const Thing* after) const override {
    HF_TRY(const auto listed, store.list_versions(shelf_, after ? LockerId::from(after->name) : std::nullopt, kPage));
    std::vector<Thing> out;
    for (const ListedLocker& each : listed) out.push_back({Bytes(each.id.view()), each.version});
    return out;
  }

  Result<void> copy(std::span<const Thing> things) override {
    std::vector<LockerChange> changes(things.size());
    std::vector<char> is_large(things.size());
    HF_CHECK(for_each_of(things.size(), [&](std::size_t i) -> Result<void> {
      changes[i] = change_of(things[i]);
      std::size_t size = 0;
      HF_CHECK(source_.scan(shelf_, changes[i].locker, {}, {}, [&](ByteView key, ByteView value) {
        changes[i].puts.push_back({Bytes(key), Bytes(value)});
        size += key.size() + value.size();
        is_large[i] = size > kSmallBytes ? 1 : 0;
        return is_large[i] == 0;
      }));
      if (is_large[i] == 0) bytes_ += size;
      return {};
    }));
    for (std::size_t i = things.size(); i-- > 0;) {
      if (is_large[i] != 0) changes.erase(changes.begin() + static_cast<std::ptrdiff_t>(i));
    }
    for (const auto& applied : target_.place(changes)) HF_CHECK(applied);
    changes.clear();
    for (std::size_t i = 0; i < things.size(); ++i) {
      if (is_large[i] != 0) HF_CHECK(copy_large(things[i]));
    }
    return {};
  }

  /// Secrets are shredded: who was erased in the source since an earlier call is gone from the copy as well.
  Result<void> drop(std::span<const Thing> things) override {
    std::vector<LockerId> ids;
    for (const Thing& thing : things) ids.push_back(*LockerId::from(thing.name));
    if (shelf_ == Shelf::keys) return target_.shred(shelf_, ids);
    for (std::size_t at = 0; at < ids.size(); at += kTogether) {
      HF_CHECK(target_.remove(shelf_, std::span(ids).subspan(at, std::min(kTogether, ids.size() - at))));
    }
    return {};
  }

  Result<Hash> digest(const Store& store, const Thing& thing) const override {
    Sha256 out;
    Bytes head = thing.name;
    put_u64(head, thing.version);
    out.add(head);
    HF_CHECK(store.scan(shelf_, *LockerId::from(thing.name), {}, {}, [&out](ByteView key, ByteView value) {
      Bytes sizes;
      put_u32(sizes, static_cast<std::uint32_t>(key.size()));
      put_u32(sizes, static_cast<std::uint32_t>(value.size()));
      out.add(sizes).add(key).add(value);
      return true;
    }));
    return out.finish();
  }

 private:
  LockerChange change_of(const Thing& thing) const {
    return {shelf_, *LockerId::from(thing.name), thing.version, {}, {}};
  }

  /// Not whole, and so of no version, before the last piece is there.
  Result<void> copy_large(const Thing& thing) {
    LockerChange piece = change_of(thing);
    piece.expected = 0;
    std::size_t size = 0;
    Result<void> outcome;
    const auto write = [&]() -> Result<void> {
      HF_CHECK(target_.place({&piece, 1}).front());
      bytes_ += std::exchange(size, 0);
      piece.puts.clear();
      return {};
    };
    HF_CHECK(source_.scan(shelf_, piece.locker, {}, {}, [&](ByteView key, ByteView value) {
      piece.puts.push_back({Bytes(key), Bytes(value)});
      size += key.size() + value.size();
      if (size >= kPieceBytes) outcome = write();
      return outcome.has_value();
    }));
    HF_CHECK(std::move(outcome));
    piece.expected = thing.version;
    return write();
  }

  const Shelf shelf_;
};

// ---- Blobs

/// They never change, so all are of one version.
class Blobs final : public CopyPart {
 public:
  using CopyPart::CopyPart;

 protected:
  Result<std::vector<Thing>> list(const MovableStore& store, const Thing* after) const override {
    Bytes last = after ? after->name : Bytes();
    for (;;) {
      HF_TRY(const auto names, store.list_blobs("", last, kPage));
      std::vector<Thing> out;
      for (const std::string& name : names) {
        if (name != kCopyMark) out.push_back({name, 1});
      }
      if (!out.empty() || names.empty()) return out;
      last = names.back();
    }
  }

  Result<void> copy(std::span<const Thing> things) override {
    std::vector<Blob> blobs(things.size());
    std::vector<char> is_due(things.size(), 1);
    while (std::ranges::find(is_due, 1) != is_due.end()) {
      std::atomic<std::size_t> size = 0;
      HF_CHECK(for_each_of(things.size(), [&](std::size_t i) -> Result<void> {
        if (is_due[i] == 0 || size > kBlobsBytes) return {};
        HF_TRY(std::optional<Bytes> bytes, source_.get_blob(things[i].name));
        if (!bytes) return missing(things[i]);
        size += bytes->size();
        blobs[i] = {things[i].name, *std::move(bytes)};
        return {};
      }));
      std::vector<Blob> read;
      for (std::size_t i = 0; i < blobs.size(); ++i) {
        if (blobs[i].name.empty()) continue;
        read.push_back(std::exchange(blobs[i], {}));
        is_due[i] = 0;
      }
      HF_CHECK(target_.put_blobs(read));
      bytes_ += size;
    }
    return {};
  }

  Result<void> drop(std::span<const Thing> things) override {
    std::vector<std::string> names;
    for (const Thing& thing : things) names.push_back(thing.name);
    for (std::size_t at = 0; at < names.size(); at += kTogether) {
      HF_CHECK(target_.delete_blobs(std::span(names).subspan(at, std::min(kTogether, names.size() - at))));
    }
    return {};
  }

  Result<Hash> digest(const Store& store, const Thing& thing) const override {
    HF_TRY(const std::optional<Bytes> bytes, store.get_blob(thing.name));
    if (!bytes) return missing(thing);
    return sha256({thing.name, ByteView("\0", 1), *bytes});
  }

 private:
  static std::unexpected<Error> missing(const Thing& thing) {
    return fail(Code::corrupt, "storage.copy.differs", thing.name,
                "this blob is listed but missing, so another process is writing to the store; stop it, and run the copy again");
  }
};

}  // namespace

std::unique_ptr<CopyPart> copy_lockers(const MovableStore& source, MovableStore& target, Shelf shelf) {
  return std::make_unique<Lockers>(source, target, shelf);
}

std::unique_ptr<CopyPart> copy_blobs(const MovableStore& source, MovableStore& target) {
  return std::make_unique<Blobs>(source, target);
}

}  // namespace holdfast::storage
