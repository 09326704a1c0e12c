// The parts of a snapshot.
#pragma once

#include <boost/json/value.hpp>

#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// JSON: {"volumes": {NAME: FORM}, "finished_jobs": [MARK], "added": [NAME]}, with the marks of a JobHistory. The
/// added volumes came with a release that was not ready, so the earlier release can be restored without them.
inline constexpr const char* kContentsPart = "contents";
/// JSON: {PATH: BASE64}.
inline constexpr const char* kSecretsPart = "secrets";
std::string image_part(const Hash& image);

std::set<std::string> volumes_in(const SnapshotInfo& snapshot);
/// How a volume's part is restored: "files", "restore" or "restore-to". It is "none" without a part.
std::string form_of(const sealed::VolumeSpec& volume);
/// A volume of the contents that `spec` would restore in another way, or not at all. Empty if there is none.
std::string unrestorable_volume(const boost::json::value& contents, const sealed::WorkloadSpec& spec);
Result<boost::json::value> read_json_part(SnapshotStore& store, std::uint64_t snapshot, const char* part);

Result<void> write_part(SnapshotWriter& writer, const std::string& part, const ByteSource& source);
Result<void> write_part(SnapshotWriter& writer, const std::string& part, ByteView bytes);
/// Counts bytes, and notifies their number every ten seconds.
ByteSink count_progress(const std::function<void(const std::string&)>& notify, const std::string& what);
/// unavailable "workload.snapshot.rollout".
std::unexpected<Error> rollout_advanced();

/// Without --absolute-names, GNU tar 1.34 puts off each link with '..', and searches all of those for each further
/// file. The option is safe only under WorkloadData::run_tool, where nothing outside the volume can be written.
inline constexpr const char* kExtractScript =
    "tar --extract --file=- --blocking-factor=128 --numeric-owner --same-owner --same-permissions "
    "--absolute-names --warning=no-timestamp";
/// Archives a folder that only root can change.
Result<void> archive_folder(const std::string& folder, const ByteSink& sink, const std::stop_token& stop);

}  // namespace holdfast::workload
