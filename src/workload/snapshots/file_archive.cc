#include "workload/snapshots/file_archive.h"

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
    R"(head -c "$0" | LC_ALL=C tar --create --file=- --format=gnu --blocking-factor=128 --numeric-owner --no-recursion --null --no-unquote --files-from=-)";
constexpr std::int64_t kSecondNs = 1'000'000'000;
constexpr int kListTriesMax = 20;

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
bool is_safely_before(const ListedEntry& entry, std::int64_t time_ns) {
  return entry.changed_ns + (entry.changed_ns % kSecondNs == 0 ? 2 * kSecondNs : kSecondNs / 10) < time_ns;
}

/// A listing clamps the times that its numbers cannot hold.
bool has_time_of(const TarMember& member, const ListedEntry& entry) {
  return entry.modified_ns < 0 || member.modified_s >= 9 * kSecondNs ||
         member.modified_s == entry.modified_ns / kSecondNs;
}

}  // namespace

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
      const auto is_old = [this](const ListedEntry* each) { return is_safely_before(*each, archive_.began_ns_); };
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

Result<void> FileArchive::run(const std::vector<std::string>& words, const ByteSource& input, const ByteSink& output) {
  std::string fault;
  bool has_raced = false;
  Streams streams{input, output, source_.stop};
  // A failure can hide among more messages than a command's end keeps.
  streams.on_message = [&](std::string_view line) {
    if (!line.starts_with("tar: ") && !line.starts_with("find: ")) return;
    if (!is_race_message(line)) fault = line;
    has_raced = true;
    has_padding_ = has_padding_ || line.ends_with("; padding with zeros");
    has_lost_way_ = has_lost_way_ || line.starts_with("find: failed to read file names");
  };
  const Result<CommandEnd> end = source_.data.run_tool(source_.place, words, streams);
  // After a read error, tar fills the file with zeros, and the file keeps its times.
  if (input && !fault.empty()) std::erase_if(known_, [](const auto& each) { return each.second.is_fresh; });
  HF_CHECK(end);
  if (fault.empty() && (end->exit_code == 0 || (end->exit_code <= 2 && has_raced))) return {};
  source_.record(fault.empty() ? end->messages : fault);
  return fail(Code::unavailable, "workload.command.failed", source_.volume,
              "this volume cannot be read; the workload's output file shows why");
}

Result<Listing> FileArchive::list() {
  for (int tries = 0; tries < kListTriesMax; ++tries) {
    Listing out;
    has_lost_way_ = false;
    // A write to a mapped page changes the file's times only if that page was clean, so the first listing syncs.
    HF_CHECK(run({"sh", "-ec", kListScript, began_ns_ == 0 ? "sync" : ""}, {}, [&out](ByteView bytes) {
      out.add(bytes);
      return Result<void>();
    }));
    if (began_ns_ == 0) began_ns_ = out.began_ns;
    if (has_lost_way_) continue;
    const auto is_long = [](const ListedEntry& each) { return each.path.size() >= PATH_MAX - 1; };
    const auto first_long = std::ranges::find_if(out.entries, is_long);
    if (first_long != out.entries.end())
      source_.record("this path is too long to save: " + Bytes(first_long->path.substr(0, 200)));
    has_long_path_ = std::erase_if(out.entries, is_long) > 0;
    if (out.finish()) return out;
    break;
  }
  return fail(Code::unavailable, "workload.command.failed", source_.volume, "this volume's list of files ended early");
}

Result<void> FileArchive::read(Members order, const std::vector<const Group*>& wanted) {
  Bytes names;
  for (const Group* group : wanted) {
    for (ListedEntry* each : order.subspan(group->first, group->count)) {
      each->is_unread = true;
      names.append(each->path) += '\0';
    }
  }
  Reading reading(*this, order, wanted);
  TarReader reader([&](const TarMember& member) { return reading.on_member(member); },
                   [&](ByteView bytes) { return reading.on_bytes(bytes); });
  HF_CHECK(run(
      {"sh", "-ec", kArchiveScript, std::to_string(names.size())}, [&](const ByteSink& sink) { return sink(names); },
      [&](ByteView bytes) { return reader.add(bytes); }));
  if (reader.is_complete()) return reading.finish();
  return fail(Code::unavailable, "workload.command.failed", source_.volume, "this volume's archive ended early");
}

Result<void> FileArchive::update(Listing& listing) {
  const std::vector<ListedEntry*> order = listing.archive_order();
  const bool is_first = groups_.empty();
  groups_.clear();
  inexact_.clear();
  has_padding_ = false;
  for (auto& [stamp, group] : known_) group.is_listed = group.is_fresh = false;
  for (std::uint32_t first = 0, end = 1; end <= order.size(); ++end) {
    if (end < order.size() && !is_cut_between(*order[end - 1], *order[end])) continue;
    const Group& group =
        groups_.emplace_back(Group{stamp_of(Members(order).subspan(first, end - first)), first, end - first});
    first = end;
    if (const auto found = known_.find(group.stamp); found != known_.end()) found->second.is_listed = true;
  }
  if (is_first) HF_CHECK(forget_unusable());
  std::vector<const Group*> wanted;
  for (const Group& each : groups_) {
    if (!known_.contains(each.stamp)) wanted.push_back(&each);
  }
  // Folders are read first, so that a file which was read has its folder.
  std::ranges::rotate(wanted,
                      std::ranges::find_if(wanted, [&](const Group* each) { return order[each->first]->is_folder(); }));
  return wanted.empty() ? Result<void>() : read(order, wanted);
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
