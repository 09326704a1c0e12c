#include "storage/copy.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <optional>

#include "base/hash.h"
#include "base/plain.h"
#include "base/retry.h"
#include "storage/copy_part.h"

namespace holdfast::storage {
namespace {

constexpr char kOwner[] = "holdfast store copy";
constexpr std::chrono::minutes kLease{1};  // nobody else wants it: time alone loses none
/// Of so many things the mean size says what the rest will take; after as many again it is asked anew.
constexpr std::uint64_t kSampled = 1000;

using Parts = std::array<std::unique_ptr<CopyPart>, kShelves + 2>;
constexpr std::size_t kUploadsPart = kShelves, kBlobsPart = kShelves + 1;

/// Keys come first and the evidence last: so a copy that is cut short is not whole to any version of the program.
Parts parts_of(const Store& from, Store& to) {
  const MovableStore& source = movable(from);
  MovableStore& target = movable(to);
  return {copy_lockers(source, target, Shelf::keys), copy_lockers(source, target, Shelf::key_tree),
          copy_lockers(source, target, Shelf::records), copy_uploads(source, target), copy_blobs(source, target)};
}

Result<bool> is_empty(const Store& store, std::span<const std::string> journals) {
  for (const Shelf shelf : {Shelf::keys, Shelf::key_tree, Shelf::records}) {
    HF_TRY(const auto lockers, store.list(shelf, std::nullopt, 1));
    if (!lockers.empty()) return false;
  }
  for (const std::string& journal : journals) {
    HF_TRY(const std::uint64_t end, store.end(journal));
    if (end > 0) return false;
  }
  HF_TRY(const auto blobs, store.list_blobs("", "", 1));
  return blobs.empty();
}

Result<void> take(Store& target, const CopyOptions& options) {
  HF_TRY(const std::optional<Bytes> mark, target.get_blob(kCopyMark));
  if (mark == options.name) return {};
  if (mark) {
    return fail(Code::conflict, "storage.copy.other", "",
                "the target holds an unfinished copy of another store, " + *mark + "; choose another location");
  }
  HF_TRY(const bool is_free, is_empty(target, options.journals));
  if (!is_free) {
    return fail(Code::conflict, "storage.copy.target", "",
                "the target already holds a complete store, which a copy never replaces; choose another location. If "
                "this is your earlier copy, it is finished: point the configuration at it");
  }
  const Blob blob{std::string(kCopyMark), options.name};
  return target.put_blobs({&blob, 1});
}

Result<void> require_room(const Store& target, std::uint64_t bytes) {
  const auto room = movable(target).room();
  if (!room || *room >= bytes) return {};
  constexpr std::uint64_t kMega = 1'000'000;
  return fail(Code::unavailable, "storage.copy.room", "",
              "the target has " + with_commas(*room / kMega) + " MB free, and the remaining data needs about " +
                  with_commas(bytes / kMega + 1) + " MB; free some space, and run the copy again to resume it",
              kRetryNever);
}

/// Copies one part, and says before the target is full that it will be.
class Filling {
 public:
  Filling(const Store& target, CopyPart& part, std::uint64_t missing)
      : target_(target), part_(part), missing_(missing) {}

  Result<void> add(std::uint64_t things) {
    done_ += things;
    if (done_ < next_look_ || done_ >= missing_) return {};
    next_look_ = done_ + kSampled;
    const double each = static_cast<double>(part_.bytes()) / static_cast<double>(done_);
    return require_room(target_, static_cast<std::uint64_t>(each * static_cast<double>(missing_ - done_)));
  }

 private:
  const Store& target_;
  const CopyPart& part_;
  const std::uint64_t missing_;
  std::uint64_t done_ = 0;
  std::uint64_t next_look_ = kSampled;
};

std::unexpected<Error> differs(const std::string& where, const std::string& what) {
  return fail(Code::corrupt, "storage.copy.differs", where, what);
}

// ---- Journals

/// Of what a journal still has, each batch where it stood.
Result<PartSum> sum_of(const Store& store, const std::string& journal) {
  PartSum out;
  HF_CHECK(store.read(journal, 0, [&out](std::uint64_t position, std::uint32_t count, ByteView packed) {
    Bytes head;
    put_u64(head, position);
    put_u32(head, count);
    out.digest = sha256({out.digest.view(), head, packed});
    return true;
  }));
  HF_TRY(out.count, store.end(journal));
  return out;
}

Result<void> copy_batches(const Store& source, Store& target, const std::string& journal, std::uint64_t lease) {
  HF_TRY(std::uint64_t end, target.end(journal));
  HF_TRY(const std::uint64_t goal, source.end(journal));
  Result<void> outcome;
  HF_CHECK(source.read(journal, end, [&](std::uint64_t position, std::uint32_t count, ByteView packed) {
    outcome = [&]() -> Result<void> {
      if (end == 0 && position > 0) HF_CHECK(movable(target).begin_at(journal, position, lease));
      HF_CHECK(target.append(journal, position, count, packed, lease));
      end = position + count;
      return {};
    }();
    return outcome.has_value();
  }));
  HF_CHECK(std::move(outcome));
  return end == 0 && goal > 0 ? movable(target).begin_at(journal, goal, lease) : Result<void>();
}

Result<PartSum> copy_journal(const Store& source, Store& target, const std::string& journal) {
  HF_TRY(const PartSum here, sum_of(source, journal));
  if (here.count > 0) {
    HF_TRY(const std::uint64_t lease, target.acquire(journal, kOwner, kLease));
    HF_CHECK(copy_batches(source, target, journal, lease));
    HF_CHECK(target.release(journal, lease));
  }
  HF_TRY(const PartSum there, sum_of(target, journal));
  if (here == there) return here;
  return differs(journal,
                 "the copied part of this journal does not match the source, which has changed since; remove the "
                 "unfinished copy, and start again");
}

}  // namespace

Result<CopySize> begin_copy(const Store& source, Store& target, const CopyOptions& options) {
  HF_CHECK(require_whole(source));
  HF_CHECK(take(target, options));
  CopySize out;
  const Parts parts = parts_of(source, target);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    HF_TRY(const CopyPart::Size size, parts[i]->size());
    (i == kBlobsPart ? out.blobs : i == kUploadsPart ? out.uploads : out.lockers) += size.all;
    out.there += size.there;
  }
  std::uint64_t bytes = 0;
  for (const auto& [name, value] : source.statistics()) {
    if (name == "bytes_on_disk") bytes = value;
  }
  const double missing =
      static_cast<double>(out.all() - out.there) / static_cast<double>(std::max<std::uint64_t>(1, out.all()));
  HF_CHECK(require_room(target, static_cast<std::uint64_t>(static_cast<double>(bytes) * missing)));
  return out;
}

Result<StoreSum> copy_store(const Store& source, Store& target, const CopySize& size, const CopyOptions& options) {
  const Parts parts = parts_of(source, target);
  const auto tell = [&options](std::string_view step, std::uint64_t done, std::uint64_t total) {
    if (options.progress) options.progress(step, done, total);
  };
  std::array<PartSum, std::tuple_size_v<Parts>> sums;
  // Once more where something else was there under the same name and version, as of a store that was restored since.
  for (std::uint64_t round = 0, differing = 1; differing > 0; ++round) {
    if (round == 2) {
      return differs("",
                     "the copy still differs from the source after it was written twice: another process is writing to "
                     "one of them, or a disk is failing. The copy cannot be opened");
    }
    std::uint64_t done = 0;
    const std::uint64_t missing = round == 0 ? size.all() - size.there : differing;
    for (const auto& part : parts) {
      HF_TRY(const CopyPart::Size now, part->clear());
      Filling filling(target, *part, now.all - now.there);
      HF_CHECK(part->fill([&](std::uint64_t things) {
        tell("copying", done += things, missing);
        return filling.add(things);
      }));
    }
    done = differing = 0;
    for (std::size_t i = 0; i < parts.size(); ++i) {
      const auto count = [&](std::uint64_t things) -> Result<void> {
        tell("comparing", done += things, size.all());
        return {};
      };
      HF_TRY(sums[i], parts[i]->compare(count, differing));
    }
  }
  const PartSum keys{sums[0].count + sums[1].count, sha256({sums[0].digest.view(), sums[1].digest.view()})};
  StoreSum out{keys, sums[2], sums[kBlobsPart], {}, sums[kUploadsPart]};
  for (const std::string& journal : options.journals) {
    HF_TRY(const PartSum sum, copy_journal(source, target, journal));
    out.entries.count += sum.count;
    out.entries.digest = sha256({out.entries.digest.view(), sum.digest.view()});
  }
  const std::string mark(kCopyMark);
  HF_CHECK(target.delete_blobs({&mark, 1}));
  return out;
}

Result<void> require_whole(const Store& store) {
  HF_TRY(const std::optional<Bytes> mark, store.get_blob(kCopyMark));
  if (!mark) return {};
  return fail(Code::unavailable, "storage.copy.unfinished", "",
              "this store is an unfinished copy; run 'holdfast store copy' or 'holdfast takeover' again to resume it",
              kRetryNever);
}

}  // namespace holdfast::storage
