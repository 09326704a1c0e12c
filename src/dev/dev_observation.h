// Watches two test accounts use the app that `dev` runs, for `agreement new --observe`.
#pragma once

#include <functional>

#include "base/descriptor.h"
#include "importer/observe/recorder.h"
#include "workdir/workdir.h"

namespace holdfast::dev {

/// What another command needs to know about the running app.
struct RunningApp {
  std::vector<std::string> databases;  ///< their URLs
  importer::observe::Volumes volumes;  ///< without those of the databases and the mirror
};
BOOST_DESCRIBE_STRUCT(RunningApp, (), (databases, volumes))

/// Notes the app in the folder. The note counts until the descriptor is closed.
Result<Descriptor> announce_app(const WorkDir& dir, const RunningApp& app);

struct Observation {
  std::string url;  ///< leads only to dev's database, whatever the environment says
  importer::observe::Volumes volumes;
  std::string path;  ///< of the saved recording
  importer::observe::Recording recording{};
  bool is_resumed = false;

  /// It changes nothing, and reads the recording that an earlier call has saved for this database.
  /// Errors: conflict "cli.dev.folder" unless `url` is that of a database which `dev` is running in `dir`.
  static Result<Observation> open(const WorkDir& dir, const std::string& url);

  /// Records the remaining states, and saves after each. Before each but the first, `wait` gets its number, and returns
  /// when the user has done that step. Errors: those of `wait`, the database and the files.
  Result<void> record(const std::vector<std::string>& schemas, const std::function<Result<void>(std::size_t)>& wait);
};

}  // namespace holdfast::dev
