// The supervisor of `holdfast dev`. It starts a server, and keeps it in step with the developer's files.
#pragma once

#include "agreement/agreement.h"
#include "dev/dev_app.h"
#include "dev/dev_data.h"
#include "dev/dev_modules.h"

namespace holdfast::dev {

struct DevOptions {
  std::string file;                ///< the agreement
  workload::ComposeSources given;  ///< all files of the command line, and Compose's profiles
  std::vector<std::string> data, modules;
  std::string subject = "subject", encoding, listen, keep, rules;
  DevAppOptions app;
};

/// Valid during TrialListener::ready.
struct TrialState {
  const agreement::Plan& plan;
  std::uint32_t version;
  const DevFolder& folder;
  const DevServer& server;
  const DevModules& modules;
  const std::string& subject;  ///< somebody from the data; empty without data
  const FirstRow& person;      ///< the values of the data's first rows
  bool is_new;                 ///< Nothing was in force when the trial began.
};

/// `import` has the arguments of the `holdfast import` for a table.
class TrialListener {
 public:
  virtual ~TrialListener() = default;
  /// `response` is the server's.
  virtual void adopted(const std::string& response, const std::vector<std::string>& remarks) = 0;
  /// With `goes_on`, another version stays in force.
  virtual void rejected(const agreement::Checked& checked, bool goes_on) = 0;
  virtual void placed(const TrialData& data, const std::vector<std::string>& import) = 0;
  virtual void import_failed(const std::vector<std::string>& import) = 0;
  virtual void import_skipped(const std::string& path) = 0;
  /// `anew` is true after a change.
  virtual void ready(const TrialState& trial, bool anew) = 0;
  /// A saved file could not be applied. The trial continues.
  virtual void failed(const Error& error) = 0;
};

/// Without --listen, it takes the ports of `holdfast init`, or any in place of those that are in use.
/// Errors: invalid "cli.dev.loopback"; unavailable "cli.dev.port".
Result<Places> choose_places(const DevOptions& options);

struct TrialEnd {
  Result<int> exit_code;
  bool has_thread = false;  ///< as DevApp::has_thread
};
/// Runs until a signal asks it to end, or the server exits.
TrialEnd run_trial(const DevOptions& options, Places places, const std::optional<DevProject>& project,
                   const Frontend& frontend, TrialListener& listener);

}  // namespace holdfast::dev
