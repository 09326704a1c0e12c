#include "workload/snapshots/ahead_copy.h"

#include "base/file.h"
#include "base/hash.h"
#include "workload/filter/tar_reader.h"
#include "workload/runner.h"
#include "workload/snapshots/file_index.h"
#include "workload/snapshots/format.h"
#include "workload/snapshots/holes.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kAheadFrameBytesMax = 16U << 20;

std::unexpected<Error> broken_stream() {
  return fail(Code::invalid, "workload.restore.stream", "",
              "standard input is not the complete output of 'holdfast takeover --copy-only --restore-ahead' for this "
              "workload; nothing was kept");
}

Result<Bytes> read_exactly(int input, std::size_t size) {
  if (size > kAheadFrameBytesMax) return broken_stream();
  Bytes out(size, '\0');
  for (std::size_t at = 0; at < size;) {
    const ssize_t got = ::read(input, &out[at], size - at);
    if (got <= 0) return broken_stream();
    at += static_cast<std::size_t>(got);
  }
  return out;
}

Result<Bytes> read_frame(int input) {
  HF_TRY(const Bytes size, read_exactly(input, sizeof(std::uint32_t)));
  return read_exactly(input, ByteReader(size).u32());
}

Result<void> read_frames(int input, const ByteSink& sink) {
  while (true) {
    HF_TRY(const Bytes frame, read_frame(input));
    if (frame.empty()) return {};
    HF_CHECK(sink(frame));
  }
}

}  // namespace

Result<std::unique_ptr<AheadCopy>> AheadCopy::receive(const Launch& launch, WorkloadData& data, int input) {
  if (isatty(input) != 0 || read_frame(input) != kAheadTitle + launch.pod.name) return broken_stream();
  auto out = std::make_unique<AheadCopy>();
  HF_TRY(const Bytes until, read_frame(input));
  out->until_ = static_cast<UnixMillis>(ByteReader(until).u64());
  out->volumes_folder_ = launch.pod.volumes_folder;
  HF_TRY(out->folder_, DisposableFolder::create(launch.pod.volumes_folder));
  const ByteSink progress = count_progress(launch.gateway.notify, "restoring ahead");
  HF_CHECK(read_frames(input, [&](ByteView name) { return out->receive_volume(data, Bytes(name), input, progress); }));
  return out;
}

Result<void> AheadCopy::receive_volume(WorkloadData& data, const std::string& name, int input,
                                       const ByteSink& progress) {
  if (!sealed::is_volume_name(name)) return broken_stream();
  Bytes index;
  HF_CHECK(read_frames(input, [&index](ByteView bytes) {
    index += bytes;
    return Result<void>();
  }));
  std::deque<Group>& groups = volumes_[name];
  HF_CHECK(visit_groups(std::exchange(index, {}), [&groups](const IndexedGroup& each) {
    groups.push_back({sha256(each.digests), each.members});
    return Result<void>();
  }));
  auto group = groups.begin();
  const auto note = [&](const TarMember& member) -> Result<void> {
    // The old trustee made these names, and root deletes by them.
    const std::string closed = member.name + "/";
    if (group == groups.end() || !closed.starts_with("./") || closed.find("/../") != std::string::npos)
      return broken_stream();
    group->has_folders = member.type == 'd';
    if (member.name != ".") group->names.insert(0, member.name + '\0');
    if (--group->members == 0) ++group;
    return {};
  };
  TarReader reader(note, progress);
  const ByteSource archive = [&](const ByteSink& sink) {
    return read_frames(input, [&](ByteView bytes) -> Result<void> {
      HF_CHECK(reader.add(bytes));
      return sink(bytes);
    });
  };
  const std::string place = folder_->volumes() + "/" + name;
  HF_CHECK(make_folder(place));
  HF_TRY(const CommandEnd end, data.run_tool(place, {"sh", "-ec", std::string(kExtractScript) + "; sync -f ."},
                                             {with_holes(data, place, archive)}));
  if (group != groups.end() || !reader.is_complete()) return broken_stream();
  if (end.exit_code == 0) return {};
  return fail(Code::unavailable, "workload.command.failed", name,
              "this volume cannot be extracted; check the free space");
}

Result<AheadCopy::Difference> AheadCopy::compare(const std::deque<Group>& present, ByteView index) {
  std::map<Hash, const Group*> obsolete;
  for (const Group& each : present) obsolete[each.id] = &each;
  Difference out;
  std::uint64_t at = 0;
  const auto fetch = [&](std::uint64_t pieces) {
    if (out.pieces.empty() || out.pieces.back().to != at) out.pieces.push_back({at, at});
    out.pieces.back().to += pieces;
  };
  HF_CHECK(visit_groups(index, [&](const IndexedGroup& each) {
    const auto kept = obsolete.extract(sha256(each.digests));
    // Every folder is extracted again, because changing its files changes its time.
    if (!kept || kept.mapped()->has_folders) fetch(each.digests.size() / Hash::kSize);
    at += each.digests.size() / Hash::kSize;
    return Result<void>();
  }));
  fetch(1);  // The last piece ends the archive.
  for (auto each = present.rbegin(); each != present.rend(); ++each) {
    if (obsolete.contains(each->id)) (each->has_folders ? out.folders : out.files) += each->names;
  }
  return out;
}

Result<void> AheadCopy::adopt(SnapshotSetup& setup, const sealed::WorkloadSpec& spec) {
  const auto folder = std::exchange(folder_, {});
  const auto present = std::exchange(volumes_, {});
  for (const sealed::VolumeSpec& volume : spec.volumes) {
    if (setup.state.phase != VolumeState::Phase::loading || form_of(volume) != "files" ||
        !present.contains(volume.name))
      continue;
    HF_TRY(const Bytes index, read_index(setup.store, setup.state.restored, volume.name));
    if (index.empty()) continue;
    HF_TRY(differences_[volume.name], compare(present.at(volume.name), index));
    setup.state.volumes.insert(volume.name);
    HF_CHECK(setup.data.write_state(setup.state));
    if (rename((folder->volumes() + "/" + volume.name).c_str(), (volumes_folder_ + "/" + volume.name).c_str()) != 0)
      return system_failure("move the volume " + volume.name);
  }
  setup.ahead = this;
  return {};
}

const AheadCopy::Difference* AheadCopy::difference_of(const std::string& volume) const {
  const auto found = differences_.find(volume);
  return found == differences_.end() ? nullptr : &found->second;
}

}  // namespace holdfast::workload
