#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "dev/dev_folder.h"
#include "dev/own_process.h"
#include "workdir/workdir.h"

namespace holdfast::dev {

inline constexpr const char* kAnyPort = "127.0.0.1:0";

/// What a server that runs beside writes to its standard error, for people: a line for each request. Until it is
/// ready, only why it is not.
class ServerLog {
 public:
  ServerLog(int fd, bool as_json) : as_json_(as_json), reader_([this, fd] { read(fd); }) {}
  void set_ready() { ready_ = true; }
  void hide_requests() { hides_requests_ = true; }
  /// Once the server has ended: the last that it said.
  struct LastWords {
    std::string where, what;
  };
  LastWords last_words();

 private:
  void read(int fd);
  void tell(std::string_view line);

  const bool as_json_;
  std::atomic<bool> ready_ = false, hides_requests_ = false;
  LastWords last_;
  std::jthread reader_;
};

/// A command of this program that serves, as a process beside this one: `serve` or `witness`.
class DevProcess {
 public:
  /// Answers once it is ready. `what`: its name in errors. Errors: unavailable "cli.process"; "cli.dev.server", at the
  /// place that the process names.
  static Result<std::unique_ptr<DevProcess>> start(const std::vector<std::string>& words, const std::string& what,
                                                   bool as_json);
  DevProcess(const DevProcess&) = delete;
  DevProcess& operator=(const DevProcess&) = delete;
  ~DevProcess();

  const Ready& ready() const { return ready_; }
  const OwnProcess& process() const { return process_; }
  void hide_requests() { log_.hide_requests(); }

 private:
  DevProcess(OwnProcess process, int output, int errors, bool as_json)
      : output_(output), log_(errors, as_json), process_(std::move(process)) {}

  /// Nothing when it ends before it has said that it is ready.
  std::optional<Ready> read_ready_line() const;

  int output_;  ///< stays open, since the server may write there still
  Ready ready_;
  ServerLog log_;
  OwnProcess process_;  ///< ends first, and with it the log
};

/// The server of a trial, with the witnesses that its agreements name.
class DevServer {
 public:
  using Witnesses = std::map<std::string, std::unique_ptr<DevProcess>>;

  /// `rules`: the folder of rule packs. `is_listen_fixed`: the user chose `places.listen`, so no other port will do.
  DevServer(const DevFolder& folder, Places places, bool is_listen_fixed, std::string rules, bool as_json)
      : folder_(folder),
        places_(std::move(places)),
        is_listen_fixed_(is_listen_fixed),
        rules_(std::move(rules)),
        as_json_(as_json) {}

  /// Starts the witnesses and the server, if necessary. A server learns of witnesses at its start alone, so for a
  /// new one it starts again, at the same addresses.
  Result<void> serve();
  /// False before the first start, and after one that failed; `ready` and `process` are of one that runs.
  bool runs() const { return server_ != nullptr; }
  const Ready& ready() const { return server_->ready(); }
  const OwnProcess& process() const { return server_->process(); }
  /// A gateway calls several times a second. This lasts until the server starts again.
  void hide_requests() { server_->hide_requests(); }
  const Witnesses& witnesses() const { return witnesses_; }

 private:
  /// What the configuration says besides where to listen.
  std::string settings() const;
  /// Another process can take a port between the check that it is free and this start. The server then gets any port.
  Result<std::unique_ptr<DevProcess>> start_server();

  const DevFolder& folder_;
  Places places_;
  const bool is_listen_fixed_;
  const std::string rules_;
  const bool as_json_;
  std::string configured_;  ///< the settings that the server started with
  Witnesses witnesses_;
  std::unique_ptr<DevProcess> server_;  ///< ends before its witnesses, which it would miss
};

}  // namespace holdfast::dev
