#include "workload/snapshots/format.h"

#include <boost/json.hpp>

#include "base/plain.h"

namespace holdfast::workload {

std::string volume_part(const std::string& volume) { return "volume/" + volume; }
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
  if (volume.method == sealed::VolumeSpec::Method::command) return volume.restore.empty() ? "restore-to" : "restore";
  return volume.method == sealed::VolumeSpec::Method::files ? "files" : "none";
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

std::vector<std::string> archive_words() {
  return {"tar",
          "--create",
          "--file=-",
          "--format=gnu",
          "--sort=name",
          "--numeric-owner",
          "--anchored",
          "--exclude=./lost+found",
          "."};
}

Result<void> archive_folder(const std::string& folder, const ByteSink& sink, const std::stop_token& stop) {
  std::vector<std::string> words = archive_words();
  HF_TRY(words.front(), find_program("tar", "tar"));
  words.insert(words.begin() + 1, "--directory=" + folder);
  HF_TRY(const CommandEnd end, stream_command({std::move(words)}, {{}, sink, stop}));
  if (end.exit_code == 0) return {};
  return fail(Code::unavailable, "workload.tool.failed", folder, to_plain(end.messages));
}

}  // namespace holdfast::workload
