#include "workload/snapshots/format.h"

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "base/size_text.h"
#include "workload/filter/chunker.h"

namespace holdfast::workload {

std::string image_part(const Hash& image) { return "image/" + to_hex(image.view()); }

std::set<std::string> volumes_in(const SnapshotInfo& snapshot) {
  const std::string prefix = volume_part("");
  std::set<std::string> out;
  for (const std::string& part : snapshot.parts) {
    if (part.starts_with(prefix)) out.insert(part.substr(prefix.size()));
  }
  return out;
}

std::string form_of(const sealed::VolumeSpec& volume) {
  if (volume.method == sealed::VolumeSpec::Method::command)
    return volume.restores_by_command() ? "restore" : "restore-to";
  return volume.method == sealed::VolumeSpec::Method::files ? "files" : "none";
}

std::string unrestorable_volume(const boost::json::value& contents, const sealed::WorkloadSpec& spec) {
  for (const auto& saved : json_object(contents, "volumes")) {
    std::string name = saved.key();
    const auto volume = std::ranges::find(spec.volumes, name, &sealed::VolumeSpec::name);
    const bool is_added = std::ranges::count(json_items(contents, "added"), boost::json::value(name)) > 0;
    if (volume == spec.volumes.end() ? !is_added : form_of(*volume) != json_string(saved.value())) return name;
  }
  return {};
}

Result<boost::json::value> read_json_part(SnapshotStore& store, std::uint64_t snapshot, const char* part) {
  constexpr std::size_t kJsonPartBytesMax = 256U << 20;
  const auto malformed = [part] {
    return fail(Code::corrupt, "workload.restore.damaged", part,
                "this part of the snapshot is malformed; choose another snapshot with --restore");
  };
  std::string text;
  HF_CHECK(store.read(snapshot, part, [&](ByteView bytes) -> Result<void> {
    if (text.append(bytes).size() > kJsonPartBytesMax) return malformed();
    return {};
  }));
  boost::system::error_code error;
  boost::json::value out = boost::json::parse(text, error);
  if (!out.is_object()) return malformed();
  return out;
}

Result<void> write_part(SnapshotWriter& writer, const std::string& part, const ByteSource& source) {
  Bytes digests;
  Chunker chunker([&](Bytes piece) { return writer.stage(part, std::move(piece), digests); });
  HF_CHECK(source([&chunker](ByteView bytes) { return chunker.write(bytes); }));
  HF_CHECK(chunker.finish());
  return writer.set_part(part, std::move(digests));
}

Result<void> write_part(SnapshotWriter& writer, const std::string& part, ByteView bytes) {
  return write_part(writer, part, [bytes](const ByteSink& sink) { return sink(bytes); });
}

ByteSink count_progress(const std::function<void(const std::string&)>& notify, const std::string& what) {
  return [notify, what, total = std::uint64_t{0}, last = std::chrono::steady_clock::now()](ByteView bytes) mutable {
    total += bytes.size();
    if (const auto now = std::chrono::steady_clock::now(); now - last > std::chrono::seconds(10)) {
      last = now;
      notify(what + ": " + size_text(total) + " so far");
    }
    return Result<void>();
  };
}

std::unexpected<Error> rollout_advanced() {
  return fail(Code::unavailable, "workload.snapshot.rollout", "", "a migration or a rollout is changing the data");
}

Result<void> archive_folder(const std::string& folder, const ByteSink& sink, const std::stop_token& stop) {
  std::vector<std::string> words{"tar",          "--directory=" + folder, "--create",        "--file=-",
                                 "--format=gnu", "--sort=name",           "--numeric-owner", "."};
  HF_TRY(words.front(), find_program("tar", "tar"));
  HF_TRY(const CommandEnd end, stream_command({std::move(words)}, {{}, sink, stop}));
  if (end.exit_code == 0) return {};
  return fail(Code::unavailable, "workload.tool.failed", folder, to_plain(end.messages));
}

}  // namespace holdfast::workload
