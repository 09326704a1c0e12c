#include "evidence/subjects/run_store.h"

#include <algorithm>
#include <charconv>

#include "base/hash.h"
#include "base/priority.h"
#include "evidence/names.h"

namespace holdfast::evidence::subjects {
namespace {

constexpr std::size_t kProgressKept = 2;  // one damaged blob must not cost the whole index
constexpr std::size_t kProgressListed = 256;

}  // namespace

std::uint64_t RunStore::indexable_bundles() const { return (std::max<std::uint64_t>(log_.size(), 1) - 1) / kTileWidth; }

// The proof of the last leaf of a tree consists of the roots of all complete subtrees before it.
Result<Hash> RunStore::binding(std::uint64_t bundles) const {
  const std::uint64_t entries = bundles * kTileWidth;
  HF_TRY(const std::vector<Hash> roots, log_.inclusion(entries, entries + 1));
  Sha256 out;
  for (const Hash& root : roots) out.add(root.view());
  return out.finish();
}

Result<void> RunStore::scan_bundle(Run run, std::uint64_t bundle, std::vector<Posting>& out) const {
  yield_now_and_then();
  const std::uint64_t offset = bundle - shape_.first_bundle(run);
  return log_.entries(bundle * kTileWidth, (bundle + 1) * kTileWidth, [&](std::uint64_t, ByteView record) {
    add_postings(record, offset, out);
    return Result<bool>(true);
  });
}

Result<std::optional<Bytes>> RunStore::get_unless_damaged(std::string_view name) const {
  auto stored = store_.get_blob(name);
  if (!stored && stored.error().code == Code::corrupt) return std::optional<Bytes>();
  return stored;
}

Result<std::optional<Part>> RunStore::read(Run run, std::uint64_t part, const Hash& binding) const {
  const std::string name = part_name(run, part);
  HF_TRY(const std::optional<Bytes> stored, get_unless_damaged(name));
  return stored ? decode_part(*stored, name, binding) : std::nullopt;
}

Result<void> RunStore::write(Run run, std::uint64_t first, std::uint64_t count, const Part& content) {
  HF_TRY(const Hash bound, binding(shape_.end_bundle(run)));
  std::vector<storage::Blob> blobs;
  blobs.reserve(count);
  auto begin = content.postings.begin();
  for (std::uint64_t number = first; number < first + count; ++number) {
    const auto end = std::partition_point(begin, content.postings.end(), [&](Posting posting) {
      return shape_.part_of(key_in(posting), run.level) <= number;
    });
    Part part;
    part.is_overfull = content.is_overfull || static_cast<std::size_t>(end - begin) > shape_.postings_max;
    if (!part.is_overfull) part.postings.assign(begin, end);
    std::string name = part_name(run, number);
    Bytes bytes = encode_part(part, name, bound);
    blobs.push_back({std::move(name), std::move(bytes)});
    begin = end;
    yield_now_and_then();
  }
  return replace(blobs);
}

Result<void> RunStore::replace(std::span<const storage::Blob> blobs) {
  auto stored = store_.put_blobs(blobs);
  if (stored || (stored.error().code != Code::conflict && stored.error().code != Code::corrupt)) return stored;
  // Intact blobs stay, because a search may be reading them.
  std::vector<std::string> wrong;
  for (const storage::Blob& blob : blobs) {
    HF_TRY(const std::optional<Bytes> present, get_unless_damaged(blob.name));
    if (present != blob.bytes) wrong.push_back(blob.name);
  }
  HF_CHECK(store_.delete_blobs(wrong));
  return store_.put_blobs(blobs);
}

Result<void> RunStore::remove(unsigned level, std::uint64_t from, std::uint64_t to) {
  const std::uint64_t parts = shape_.parts(level);
  std::vector<std::string> names;
  names.reserve(to - from);
  for (; from < to; ++from) names.push_back(part_name({level, from / parts}, from % parts));
  return store_.delete_blobs(names);
}

Result<Progress> RunStore::load_progress() {
  auto listed = store_.list_blobs(kStatePrefix, "", kProgressListed);
  if (!listed && listed.error().code == Code::corrupt) return Progress{};
  HF_TRY(progress_names_, std::move(listed));
  if (!progress_names_.empty()) {
    const std::string& newest = progress_names_.back();
    std::from_chars(newest.data() + kStatePrefix.size(), newest.data() + newest.size(), next_serial_);
    ++next_serial_;
  }
  for (auto name = progress_names_.rbegin(); name != progress_names_.rend(); ++name) {
    HF_TRY(const std::optional<Bytes> stored, get_unless_damaged(*name));
    const auto progress = stored ? decode_progress(*stored, shape_) : std::nullopt;
    if (!progress || progress->bundles(shape_) > indexable_bundles()) continue;
    HF_TRY(const Hash bound, binding(progress->bundles(shape_)));
    if (bound == progress->binding) return *progress;
  }
  return Progress{};
}

Result<void> RunStore::save_progress(const Progress& progress) {
  const storage::Blob blob{name_by_size(kStatePrefix, next_serial_), encode_progress(progress)};
  HF_CHECK(replace({&blob, 1}));
  ++next_serial_;
  progress_names_.push_back(blob.name);
  if (progress_names_.size() <= kProgressKept) return {};
  const auto kept = progress_names_.end() - kProgressKept;
  // The new progress is stored, so a failure here only postpones the deletion to the next call.
  if (store_.delete_blobs({progress_names_.begin(), kept})) progress_names_.erase(progress_names_.begin(), kept);
  return {};
}

}  // namespace holdfast::evidence::subjects
