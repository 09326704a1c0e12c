#include "workload/filter/settling.h"

#include <algorithm>
#include <set>
#include <tuple>

namespace holdfast::workload {
namespace {

/// Files get their times from a clock that lags by a tick of the kernel.
constexpr std::int64_t kFileClockLagNs = 10'000'000;

/// A file that so many listings in a row lack is not merely missed.
constexpr int kAbsentListings = 4;
constexpr std::uint64_t kReadAtOnceBytes = 32U << 10;

/// Sessions and heartbeats are such files. A replaced branch of git can get its former inode back, and resemble them.
bool stands_alone(const ListedEntry& entry) {
  return entry.size <= kReadAtOnceBytes && entry.path.find("/refs/") == ByteView::npos &&
         !entry.path.ends_with("/packed-refs");
}

std::pair<std::size_t, std::uint64_t> path_and_inode(const ListedEntry& entry) {
  return {std::hash<std::string_view>()(entry.path), entry.inode};
}

/// The regular files of `one` whose path has another inode in `other`, or none.
std::vector<const ListedEntry*> files_only_in(const Listing& one, const Listing& other) {
  std::vector<const ListedEntry*> out;
  auto next = other.entries.begin();
  for (const ListedEntry& each : one.entries) {
    while (next != other.entries.end() && next->path < each.path) ++next;
    if (each.type == 'f' && (next == other.entries.end() || next->path != each.path || next->inode != each.inode))
      out.push_back(&each);
  }
  return out;
}

}  // namespace

Settling::Settling(const Listing& first) : began_ns_(first.began_ns) {
  first_.reserve(first.entries.size());
  for (const ListedEntry& each : first.entries) {
    first_.push_back(path_and_inode(each));
    first_identities_.emplace_back(each.inode, each.modified_ns);
  }
  std::ranges::sort(first_);
  std::ranges::sort(first_identities_);
}

bool Settling::was_listed_first(const ListedEntry& entry) const {
  return std::ranges::binary_search(first_, path_and_inode(entry).first, {},
                                    [](const auto& each) { return each.first; });
}

bool Settling::has_changed(const ListedEntry& entry, const Listing& after) const {
  const ListedEntry* later = after.find(entry.path);
  return later && !entry.is_folder() && !later->is_same(entry) && was_listed_first(entry);
}

bool Settling::is_torn(const ListedEntry& entry, const Listing& copied, const Listing& after) const {
  // Without its own entry, a folder would be restored with the wrong owner.
  if (entry.is_folder())
    return entry.is_unread &&
           copied.any_with(Bytes(entry.path) + "/", [](const auto& each) { return !each.is_unread; });
  if (!was_listed_first(entry)) return false;
  const ListedEntry* later = after.find(entry.path);
  if (entry.is_unread) return later != nullptr;
  // A file that was replaced during the listing, such as a branch of git, can name files that the listing missed.
  if (entry.changed_ns >= copied.began_ns - kFileClockLagNs &&
      !std::ranges::binary_search(first_, path_and_inode(entry)))
    return true;
  return later &&
         (later->inode != entry.inode || (!later->is_same(entry) && later->size <= entry.size && !stands_alone(entry)));
}

std::string Settling::find_doubt(const Listing& copied, const Listing& after) {
  ++round_;
  std::string_view out;
  std::map<std::uint64_t, std::uint64_t> unread_sizes;  // by inode

  std::vector<Identity> saved;
  saved.reserve(copied.entries.size());
  for (const ListedEntry& each : copied.entries) {
    if (!each.is_unread) saved.emplace_back(each.inode, each.modified_ns);
    if (each.is_unread && each.type == 'f' && was_listed_first(each)) unread_sizes[each.inode] = each.size;
    if (out.empty() && is_torn(each, copied, after)) out = each.path;
  }
  std::ranges::sort(saved);
  for (const ListedEntry& each : after.entries) {
    // A file that was moved and also appended to has only its inode left.
    const auto unread = unread_sizes.find(each.inode);
    if (unread != unread_sizes.end() && each.size >= unread->second) out = each.path;
    if (each.is_folder() || each.modified_ns >= began_ns_) continue;
    const Identity identity{each.inode, each.modified_ns};
    // An upload can keep its old mtime.
    const bool is_new = round_ > kAbsentListings && each.changed_ns >= began_ns_ && !moving_.contains(identity) &&
                        !std::ranges::binary_search(first_identities_, identity);
    if (is_new) continue;
    if (moving_.contains(identity) || !std::ranges::binary_search(first_, path_and_inode(each)))
      moving_[identity] = round_;
    if (!std::ranges::binary_search(saved, identity)) out = each.path;
  }
  // A file that keeps moving can be missing from both listings.
  const auto is_saved = [&](const auto& each) {
    return round_ - each.second >= kAbsentListings || std::ranges::binary_search(saved, each.first);
  };
  return std::string(out.empty() && !std::ranges::all_of(moving_, is_saved) ? "." : out);
}

std::string find_moved_file(const std::vector<VolumeChange>& volumes) {
  const auto name_of = [](const ListedEntry& each) { return each.path.substr(each.path.rfind('/')); };
  std::set<std::tuple<std::uint64_t, std::uint64_t, std::int64_t>> gone;
  // A move to another volume is a copy, which has a new inode and often a new time.
  std::map<std::pair<std::string_view, std::uint64_t>, const VolumeChange*> gone_from;
  for (const VolumeChange& volume : volumes) {
    for (const ListedEntry* each : files_only_in(volume.before, volume.after)) {
      gone.emplace(each->inode, each->size, each->modified_ns);
      if (each->size > 0) gone_from[{name_of(*each), each->size}] = &volume;
    }
  }
  if (gone.empty()) return {};
  for (const VolumeChange& volume : volumes) {
    for (const ListedEntry* each : files_only_in(volume.after, volume.before)) {
      const auto from = gone_from.find({name_of(*each), each->size});
      if (gone.contains({each->inode, each->size, each->modified_ns}) ||
          (from != gone_from.end() && from->second != &volume))
        return std::string(each->path);
    }
  }
  return {};
}

bool has_vanished_file(const VolumeChange& volume) { return !files_only_in(volume.before, volume.after).empty(); }

}  // namespace holdfast::workload
