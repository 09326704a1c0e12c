// The parts of a snapshot.
#pragma once

#include <boost/json/value.hpp>

#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// JSON: {"volumes": {NAME: FORM}, "finished_jobs": [MARK]}, with the marks of a JobHistory.
inline constexpr const char* kContentsPart = "contents";
/// JSON: {PATH: BASE64}.
inline constexpr const char* kSecretsPart = "secrets";
std::string volume_part(const std::string& volume);
std::string image_part(const Hash& image);

std::set<std::string> volumes_in(const SnapshotInfo& snapshot);
/// How a volume's part is restored: "files", "restore" or "restore-to". It is "none" without a part.
std::string form_of(const sealed::VolumeSpec& volume);
Result<boost::json::value> read_json_part(SnapshotStore& store, std::uint64_t snapshot, const char* part);

/// The command that archives its working folder. Unchanged files give the same bytes in the same order.
std::vector<std::string> archive_words();
/// Archives a folder that only root can change.
Result<void> archive_folder(const std::string& folder, const ByteSink& sink, const std::stop_token& stop);

}  // namespace holdfast::workload
