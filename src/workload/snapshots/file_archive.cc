#include "workload/snapshots/file_archive.h"

#include <fcntl.h>

#include <algorithm>
#include <climits>

#include "base/hash.h"
#include "workload/filter/chunker.h"
#include "workload/filter/tar_reader.h"
#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

/// `head` ends the names, because the input of `kubectl exec` must stay open until the output has arrived.
constexpr const char* kArchiveScript =
    R"(head -c "$0" | LC_ALL=C tar --create --file=- --format=gnu --blocking-factor=128 --numeric-owner --sparse --no-recursion --null --no-unquote --files-from=-)";
constexpr std::int64_t kSecondNs = 1'000'000'000;
constexpr std::int64_t kRestsAfterNs = 60 * kSecondNs;
constexpr int kListTriesMax = 20;
constexpr std::uint64_t kLargeFileBytes = 4U << 20, kMemberOverheadBytes = 4096;
constexpr std::size_t kOpenLargeFilesMax = 512;

/// True for what `find` and tar say about a file that changes while they work.
bool is_race_message(std::string_view line) {
  static constexpr std::string_view kEndings[] = {": No such file or directory",
                                                  ": Not a directory",
                                                  ": Too many levels of symbolic links",
                                                  ": Stale file handle",
                                                  ": File removed before we read it",
                                                  ": file changed as we read it",
                                                  "; padding with zeros",
                                                  ": Exiting with failure status due to previous errors"};
  return std::ranges::any_of(kEndings, [line](std::string_view each) { return line.ends_with(each); });
}

GroupStamp stamp_of(std::span<ListedEntry* const> members) {
  Bytes facts;
  for (const ListedEntry* each : members) {
    put_sized(facts, each->path);
    facts += each->type;
    put_varint(facts, each->inode);
    put_varint(facts, each->size);
    for (const std::int64_t time : {each->modified_ns, each->changed_ns})
      put_u64(facts, static_cast<std::uint64_t>(time));
  }
  return GroupStamp::from(sha256(facts).view().substr(0, GroupStamp::kSize)).value_or(GroupStamp());
}

/// Some file systems count only seconds.
bool is_safely_before(std::int64_t file_ns, std::int64_t time_ns) {
  return file_ns + (file_ns % kSecondNs == 0 ? 2 * kSecondNs : kSecondNs / 10) < time_ns;
}

/// A listing clamps the times that its numbers cannot hold.
bool has_time_of(const TarMember& member, const ListedEntry& entry) {
  return entry.modified_ns < 0 || member.modified_s >= 9 * kSecondNs ||
         member.modified_s == entry.modified_ns / kSecondNs;
}

struct ToolNotes {
  std::string fault;
  bool has_padding = false, has_lost_way = false;
};

Result<void> run_on_files(const VolumeSource& source, const std::vector<std::string>& words, const ByteSource& input,
                          const ByteSink& output, ToolNotes& notes) {
  bool has_raced = false;
  Streams streams{input, output, source.stop};
  // A failure can hide among more messages than a command's end keeps.
  streams.on_message = [&](std::string_view line) {
    if (!line.starts_with("tar: ") && !line.starts_with("find: ")) return;
    if (!is_race_message(line)) notes.fault = line;
    has_raced = true;
    notes.has_padding = notes.has_padding || line.ends_with("; padding with zeros");
    notes.has_lost_way = notes.has_lost_way || line.starts_with("find: failed to read file names");
  };
  HF_TRY(const CommandEnd end, source.data.run_tool(source.place, words, streams));
  if (notes.fault.empty() && (end.exit_code == 0 || (end.exit_code <= 2 && has_raced))) return {};
  source.record(notes.fault.empty() ? end.messages : notes.fault);
  return fail(Code::unavailable, "workload.command.failed", source.volume,
              "this volume cannot be read; the workload's output file shows why");
}

/// `began` is when the first entries arrived.
Result<Listing> list_files(const VolumeSource& source, bool syncs, bool& has_long_path,
                           std::chrono::steady_clock::time_point& began) {
  for (int tries = 0; tries < kListTriesMax; ++tries) {
    Listing out;
    ToolNotes notes;
    const ByteSink add = [&](ByteView bytes) {
      if (out.entries.empty()) began = std::chrono::steady_clock::now();
      out.add(bytes);
      return Result<void>();
    };
    HF_CHECK(run_on_files(source, {"sh", "-ec", kListScript, syncs ? "sync" : ""}, {}, add, notes));
    if (notes.has_lost_way) continue;
    const auto is_long = [](const ListedEntry& each) { return each.path.size() >= PATH_MAX - 1; };
    const auto first_long = std::ranges::find_if(out.entries, is_long);
    if (first_long != out.entries.end())
      source.record("this path is too long to save: " + Bytes(first_long->path.substr(0, 200)));
    has_long_path = std::erase_if(out.entries, is_long) > 0;
    if (out.finish()) return out;
    break;
  }
  return fail(Code::unavailable, "workload.command.failed", source.volume, "this volume's list of files ended early");
}

}  // namespace

Result<Listing> list_volume(const VolumeSource& source) {
  bool has_long_path = false;
  std::chrono::steady_clock::time_point began;
  return list_files(source, false, has_long_path, began);
}

/// Assigns the members of one run of tar to their groups. tar keeps their order, and leaves out those that are gone.
class FileArchive::Reading {
 public:
  Reading(FileArchive& archive, Members order, const std::vector<const Group*>& wanted)
      : archive_(archive), order_(order), left_(wanted) {}

  Result<void> on_member(const TarMember& member) {
    while (!left_.empty()) {
      if (next_ == left_.front()->count) {
        HF_CHECK(end_group());
      } else if (ListedEntry& entry = *order_[left_.front()->first + next_++]; entry.path == member.name) {
        // A link to another group would break when that group changes.
        is_kept_ = member.type == 'h' ? entry.has_links && member.link == link_target_ : member.type == entry.type;
        entry.is_unread = !is_kept_;
        if (is_kept_ && member.type != 'h') link_target_ = entry.path;
        if (member.type == 'f' && (member.size != entry.size || !has_time_of(member, entry))) differs_ = true;
        return {};
      }
    }
    return fail(Code::corrupt, "workload.archive", archive_.source_.volume, "tar archived a file that was not listed");
  }
  Result<void> on_bytes(ByteView bytes) { return is_kept_ ? chunker_.write(bytes) : Result<void>(); }
  Result<void> finish() {
    while (!left_.empty()) HF_CHECK(end_group());
    return {};
  }

 private:
  Result<void> end_group() {
    HF_CHECK(chunker_.finish());
    const Group& group = *left_.front();
    const Members members = order_.subspan(group.first, group.count);
    const auto kept = static_cast<std::uint64_t>(std::ranges::count(members, false, &ListedEntry::is_unread));
    if (std::exchange(differs_, false) || kept < members.size()) {
      archive_.inexact_[group.stamp] = {digests_, kept};
    } else {
      const auto is_old = [this](const ListedEntry* each) {
        return is_safely_before(each->changed_ns, archive_.began_ns_);
      };
      archive_.known_[group.stamp] = {digests_, std::ranges::all_of(members, is_old), true, true};
    }
    digests_.clear();
    link_target_ = {};
    next_ = 0;
    left_ = left_.subspan(1);
    return {};
  }

  FileArchive& archive_;
  Members order_;
  std::span<const Group* const> left_;
  std::size_t next_ = 0;
  bool is_kept_ = false, differs_ = false;
  std::string_view link_target_;
  Bytes digests_;
  Chunker chunker_{[this](Bytes piece) {
                     return archive_.writer_.stage(volume_part(archive_.source_.volume), std::move(piece), digests_);
                   },
                   Chunker::Cuts::by_content};
};

FileArchive::~FileArchive() {
  if (!groups_.empty())
    std::erase_if(known_, [](const auto& each) { return !each.second.is_lasting || !each.second.is_listed; });
}

/// Asking for a piece keeps it in the server's draft, so the groups of deleted files go first.
Result<void> FileArchive::forget_unusable() {
  std::erase_if(known_, [](const auto& each) { return !each.second.is_listed; });
  Bytes digests;
  for (const auto& [stamp, group] : known_) digests += group.digests;
  HF_TRY(const std::vector<bool> is_missing, writer_.find_missing(volume_part(source_.volume), digests));
  auto next = is_missing.begin();
  for (auto each = known_.begin(); each != known_.end();) {
    const auto first =
        std::exchange(next, next + static_cast<std::ptrdiff_t>(each->second.digests.size() / Hash::kSize));
    each = std::find(first, next, true) == next ? std::next(each) : known_.erase(each);
  }
  return {};
}

Result<Listing> FileArchive::list(bool syncs) {
  std::chrono::steady_clock::time_point began;
  HF_TRY(Listing out, list_files(source_, syncs, has_long_path_, began));
  listing_time_ = std::chrono::steady_clock::now() - began;
  if (syncs) began_ns_ = out.began_ns;
  return out;
}

void FileArchive::forget_recent() {
  std::erase_if(known_, [](const auto& each) { return !each.second.is_lasting; });
}

Result<void> FileArchive::read(std::vector<const Group*> wanted) {
  if (wanted.empty()) return {};
  // Folders are read first, so that a file which was read has its folder.
  std::ranges::sort(wanted, {},
                    [this](const Group* each) { return std::pair(!order_[each->first]->is_folder(), each->first); });
  Bytes names;
  for (const Group* group : wanted) {
    for (ListedEntry* each : members_of(*group)) {
      each->is_unread = true;
      names.append(each->path) += '\0';
    }
  }
  Reading reading(*this, order_, wanted);
  TarReader reader([&](const TarMember& member) { return reading.on_member(member); },
                   [&](ByteView bytes) { return reading.on_bytes(bytes); });
  ToolNotes notes;
  const Result<void> ran = run_on_files(
      source_, {"sh", "-ec", kArchiveScript, std::to_string(names.size())},
      [&](const ByteSink& sink) { return sink(names); }, [&](ByteView bytes) { return reader.add(bytes); }, notes);
  has_padding_ = notes.has_padding;
  // After a read error, tar fills the file with zeros, and the file keeps its times.
  if (!notes.fault.empty()) std::erase_if(known_, [](const auto& each) { return each.second.is_fresh; });
  HF_CHECK(ran);
  if (reader.is_complete()) return reading.finish();
  return fail(Code::unavailable, "workload.command.failed", source_.volume, "this volume's archive ended early");
}

Result<std::vector<const FileArchive::Group*>> FileArchive::plan(Listing& listing) {
  order_ = listing.archive_order();
  const bool is_first = groups_.empty();
  groups_.clear();
  inexact_.clear();
  pinned_.clear();
  has_padding_ = false;
  for (auto& [stamp, group] : known_) group.is_listed = group.is_fresh = false;
  for (std::uint32_t first = 0, end = 1; end <= order_.size(); ++end) {
    if (end < order_.size() && !is_cut_between(*order_[end - 1], *order_[end])) continue;
    const Group& group =
        groups_.emplace_back(Group{stamp_of(Members(order_).subspan(first, end - first)), first, end - first});
    first = end;
    if (const auto found = known_.find(group.stamp); found != known_.end()) found->second.is_listed = true;
  }
  if (is_first) HF_CHECK(forget_unusable());
  std::vector<const Group*> wanted;
  for (const Group& each : groups_) {
    if (!known_.contains(each.stamp)) wanted.push_back(&each);
  }
  return wanted;
}

Result<void> FileArchive::update(Listing& listing) {
  HF_TRY(auto wanted, plan(listing));
  return read(std::move(wanted));
}

PinnedFile* FileArchive::open_large(const Group& group) {
  const ListedEntry& entry = *order_[group.first];
  if (group.count != 1 || entry.size < kLargeFileBytes) return nullptr;
  if (!large_files_.contains(entry.inode)) {
    Descriptor file;
    if (large_files_.size() < kOpenLargeFilesMax)
      file = source_.data.open_file(source_.place, Bytes(entry.path), O_RDONLY);
    if (!file) return nullptr;
    large_files_.emplace(entry.inode, std::move(file));
  }
  return &large_files_.at(entry.inode);
}

std::uint64_t FileArchive::bytes_of(const Group& group) const {
  std::uint64_t out = 0;
  for (const ListedEntry* each : members_of(group)) out += each->size + kMemberOverheadBytes;
  return out;
}

Result<std::uint64_t> FileArchive::read_ahead(Listing& listing) {
  forget_recent();
  HF_TRY(auto wanted, plan(listing));
  large_files_.clear();
  std::uint64_t bytes = 0;
  std::erase_if(wanted, [&](const Group* each) {
    const ListedEntry& entry = *order_[each->first];
    const bool keeps_changing = entry.size >= kLargeFileBytes && (!large_files_read_.insert(entry.inode).second ||
                                                                  !is_safely_before(entry.modified_ns, began_ns_));
    // One that was only renamed since the last round is read now.
    if (keeps_changing && entry.modified_ns + kRestsAfterNs > began_ns_ && open_large(*each)) return true;
    bytes += bytes_of(*each);
    return false;
  });
  HF_CHECK(read(std::move(wanted)));
  return bytes;
}

Result<void> FileArchive::hash_large_files() {
  for (auto& [inode, file] : large_files_) HF_CHECK(file.hash_head(source_.stop));
  return {};
}

Result<bool> FileArchive::capture(Listing& listing, std::uint64_t& budget_bytes) {
  forget_recent();
  HF_TRY(auto changed, plan(listing));
  std::ranges::sort(changed, {}, [this](const Group* each) { return order_[each->first]->size; });
  std::vector<const Group*> wanted;
  for (const Group* group : changed) {
    const ListedEntry& entry = *order_[group->first];
    PinnedFile* const large = open_large(*group);
    std::uint64_t bytes = large ? large->stored_bytes() : bytes_of(*group);
    const bool fits = bytes <= budget_bytes;
    if (!fits) {
      if (!large || !(large->has_hash() || is_safely_before(entry.modified_ns, began_ns_))) return false;
      bytes = large->tail_bytes(entry);
      if (bytes > budget_bytes || !large->fix(entry)) return false;
    }
    budget_bytes -= bytes;
    (fits ? wanted : pinned_).push_back(group);
  }
  HF_CHECK(read(std::move(wanted)));
  return is_exact() && !has_padding_;
}

Result<bool> FileArchive::read_pinned() {
  for (const Group* group : pinned_) {
    const ListedEntry& entry = *order_[group->first];
    Bytes digests;
    Chunker chunker([&](Bytes piece) { return writer_.stage(volume_part(source_.volume), std::move(piece), digests); },
                    Chunker::Cuts::by_content);
    const ByteSink cut = [&chunker](ByteView bytes) { return chunker.write(bytes); };
    HF_TRY(const bool is_exact, large_files_.at(entry.inode).write(entry.path, cut, source_.stop));
    if (!is_exact) return false;
    HF_CHECK(chunker.finish());
    known_[group->stamp] = {std::move(digests), false, true, false};
  }
  return true;
}

Result<void> FileArchive::finish() {
  Bytes index, digests;
  for (const Group& each : groups_) {
    IndexedGroup group{{}, each.count, {}};
    if (const auto inexact = inexact_.find(each.stamp); inexact != inexact_.end()) {
      group = {{}, inexact->second.members, inexact->second.digests};
    } else {
      const KnownGroup& known = known_.at(each.stamp);
      group.digests = known.digests;
      if (known.is_lasting) group.stamp = each.stamp;
    }
    if (group.members > 0) put_group(index, group);
    digests += group.digests;
  }
  HF_CHECK(writer_.stage(volume_part(source_.volume), Bytes(kTarEndBytes, '\0'), digests));
  HF_CHECK(writer_.set_part(volume_part(source_.volume), std::move(digests)));
  return write_part(writer_, index_part(source_.volume), index);
}

}  // namespace holdfast::workload
