#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "base/process.h"
#include "workload/https/nginx_config.h"

namespace holdfast::workload {

/// Where the nginx processes of one port run.
struct NginxHome {
  TemporaryFolder folder;
  Descriptor fallback;   ///< listens at nginx_file::kFallback
  Descriptor staff;      ///< listens at nginx_file::kStaffGate
  Descriptor events;     ///< reads nginx_file::kEvents
  Descriptor responses;  ///< reads nginx_file::kResponses
  int network = -1;

  /// `parent` must be private and in memory, because it gets the keys. Errors: unavailable "workload.system".
  static Result<NginxHome> create(const std::string& parent, int network);
};

/// One nginx with its workers, whose configuration never changes. It has a user and a PID namespace of its own, and
/// dies with the thread that started it. Only the destructor blocks, and only unless has_exited().
class Nginx {
 public:
  /// Errors: those of nginx_config; unavailable "workload.tool.missing", "workload.system".
  static Result<std::shared_ptr<Nginx>> start(const NginxHome& home, const HttpsSite& site);
  /// For HttpsSite::program; 0 if nginx is not installed.
  static std::int64_t installed_program();
  Nginx(const Nginx&) = delete;
  Nginx& operator=(const Nginx&) = delete;
  ~Nginx();

  const HttpsSite& site() const { return site_; }
  bool is_listening();
  bool has_exited();
  /// Probes the workers once a second, and kills nginx if none responds for ten.
  void kill_if_stuck(std::chrono::steady_clock::time_point now);
  /// Why it has exited. This has nginx's own words only if it never had a client.
  std::string exit_reason() const;
  /// A connected, non-blocking socket that expects a PROXY header; invalid on failure.
  Descriptor connect() const;

  /// True if its network has a connection to the app's port. nginx closes an idle one after half a second.
  bool is_app_connected() const;
  /// While it holds, each new request goes to the fallback, where the gateway can delay it.
  void hold_requests(bool holds) const;
  /// From now on, each HTTP/1.1 response tells its client to reconnect.
  void drain() const;
  /// Closes idle connections, and exits after the last request.
  void quit() const;
  void kill() const;

 private:
  Nginx(HttpsSite site, TemporaryFolder folder) : site_(std::move(site)), folder_(std::move(folder)) {}

  HttpsSite site_;
  TemporaryFolder folder_;
  Descriptor output_;
  Descriptor listener_;  ///< pins the socket's file, so that nginx cannot lead the gateway elsewhere with a link
  pid_t process_ = 0;    ///< 0 once it has been reaped
  int status_ = 0;
  Descriptor probe_;  ///< a connection without a request, which a worker closes
  std::chrono::steady_clock::time_point probed_at_;
  bool was_stuck_ = false;
};

}  // namespace holdfast::workload
