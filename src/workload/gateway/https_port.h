#pragma once

#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "workload/filter/site_health.h"
#include "workload/gateway/loop.h"
#include "workload/https/nginx.h"

namespace holdfast::workload {

/// Supervises the nginx of one HTTPS port, on the gateway's loop. Each change starts another nginx, which gets the new
/// connections once it listens. nginx's own reload would close idle connections, and does not report its result.
class HttpsPort : public std::enable_shared_from_this<HttpsPort> {
 public:
  /// None of them is called after stop().
  struct Callbacks {
    std::function<void(HttpsSite&)> fill_targets;  ///< sets the routes, the address and the port
    std::function<void(const std::string&)> notify;
    std::function<void()> on_failure;
    std::function<void(NginxRefusal)> on_refusal;
    std::function<void(std::string_view)> on_origin;  ///< gets the lines of HttpsSite::reports_origins
    /// Gets a connection that nginx could not make to the app.
    std::function<void(Descriptor)> on_fallback;
    /// Gets a connection on which nginx asks about a staff cookie or link.
    std::function<void(Descriptor)> on_staff_request;
  };

  HttpsPort(const asio::any_io_executor& loop, NginxHome home, Callbacks callbacks);
  /// Its tasks keep it alive until stop(). The files are read on `pool`.
  void start(std::vector<CertificateFiles> files, asio::thread_pool& pool);
  void stop();

  /// True if the policy is narrowed. Every nginx is then killed, and the caller must reset the port's connections.
  bool set_policy(const agreement::BrowserPolicy& policy);
  /// As Nginx::hold_requests, for each nginx that has clients.
  void hold_requests(bool holds) const;
  /// Null while none listens. A replaced nginx runs for as long as a connection holds this pointer.
  std::shared_ptr<const Nginx> serving() const { return serving_; }
  /// True if new connections get the latest policy, for all of its hosts.
  bool is_current() const {
    return serving_ && !starting_ && serving_->site().browser == policy_ && in_use_.size() == policy_.hosts.size();
  }
  /// Why the port must be closed; empty if nginx serves, or starts without having failed.
  const std::string& failure() const { return failure_; }

  const agreement::BrowserPolicy& policy() const { return policy_; }
  SiteHealth& health() { return health_; }
  const SiteHealth& health() const { return health_; }
  std::uint64_t restarts() const { return restarts_; }
  /// Of the certificate in use that expires first; 0 without one.
  UnixMillis certificate_expiry() const;
  const CertificateOfHost& certificates() const { return in_use_; }
  /// True while a certificate file or a configuration cannot be used.
  bool has_refused_change() const { return !certificate_problem_.empty() || refused_.has_value(); }

 private:
  struct Replaced {
    std::shared_ptr<Nginx> nginx;
    std::optional<Moment> quit_at{};  ///< set once it drains
  };

  Async<void> supervise(std::shared_ptr<HttpsPort> self);
  Async<void> follow_certificates(std::shared_ptr<HttpsPort> self, CertificateReader reader, asio::thread_pool& pool);
  Async<void> accept_from_nginx(std::shared_ptr<HttpsPort> self, asio::posix::stream_descriptor& listener,
                                const std::function<void(Descriptor)>& on_accept);
  Async<void> count_refusals(std::shared_ptr<HttpsPort> self);
  Async<void> count_responses(std::shared_ptr<HttpsPort> self);
  void check_processes();
  void start_wanted(const CertificateOffer& offer);
  void retire_replaced();
  void kill_all();
  void back_off(const std::string& reason);
  void fail_closed(const std::string& reason);

  NginxHome home_;
  Callbacks callbacks_;
  asio::posix::stream_descriptor fallback_, staff_, events_, responses_;
  SiteHealth health_;
  asio::steady_timer next_check_;  ///< cancelled to check at once
  agreement::BrowserPolicy policy_;
  std::optional<CertificateOffer> offer_;
  CertificateOfHost in_use_;
  std::shared_ptr<Nginx> serving_, starting_;
  std::vector<Replaced> replaced_;    ///< oldest first
  std::optional<HttpsSite> refused_;  ///< what failed last; it is not tried again before `retry_at_`
  Moment started_at_, retry_at_;
  std::chrono::milliseconds retry_after_{0};
  std::string failure_, certificate_problem_;
  std::uint64_t restarts_ = 0;
  bool is_stopped_ = false;
};

}  // namespace holdfast::workload
