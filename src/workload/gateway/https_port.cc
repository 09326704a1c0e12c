#include "workload/gateway/https_port.h"

#include <algorithm>
#include <boost/asio/read_until.hpp>
#include <charconv>
#include <ranges>

namespace holdfast::workload {
namespace {

constexpr std::chrono::milliseconds kNginxCheckEvery{100}, kNginxStartCheckEvery{5}, kCertificatesReadEvery{500};
constexpr std::chrono::milliseconds kNginxRetryMin{500}, kNginxRetryMax{30'000};
constexpr std::chrono::seconds kNginxStartsWithin{20}, kNginxStableAfter{60}, kNginxDrainsFor{2};
/// nginx cuts its lines at 2 KiB.
constexpr std::size_t kNginxEventBytesMax = 4096;
/// A WebSocket can keep a replaced nginx alive for ever.
constexpr std::size_t kReplacedNginxMax = 8;

bool differs_beyond_renewal(const HttpsSite& one, const HttpsSite& other) {
  return one.browser != other.browser || one.routes != other.routes || one.address != other.address ||
         one.certificates.size() != other.certificates.size();
}

}  // namespace

HttpsPort::HttpsPort(const asio::any_io_executor& loop, NginxHome home, Callbacks callbacks)
    : home_(std::move(home)),
      callbacks_(std::move(callbacks)),
      fallback_(loop, home_.fallback.release()),
      staff_(loop, home_.staff.release()),
      events_(loop, home_.events.release()),
      responses_(loop, home_.responses.release()),
      next_check_(loop) {}

void HttpsPort::start(std::vector<CertificateFiles> files, asio::thread_pool& pool) {
  const asio::any_io_executor loop = next_check_.get_executor();
  start_task(loop, supervise(shared_from_this()));
  start_task(loop, follow_certificates(shared_from_this(), CertificateReader(std::move(files)), pool));
  start_task(loop, count_refusals(shared_from_this()));
  start_task(loop, count_responses(shared_from_this()));
  start_task(loop, accept_from_nginx(shared_from_this(), fallback_, callbacks_.on_fallback));
  start_task(loop, accept_from_nginx(shared_from_this(), staff_, callbacks_.on_staff_request));
}

void HttpsPort::stop() {
  is_stopped_ = true;
  kill_all();
  boost::system::error_code ignored;
  events_.close(ignored);     // NOLINT(bugprone-unused-return-value)
  responses_.close(ignored);  // NOLINT(bugprone-unused-return-value)
  fallback_.close(ignored);   // NOLINT(bugprone-unused-return-value)
  staff_.close(ignored);      // NOLINT(bugprone-unused-return-value)
}

bool HttpsPort::set_policy(const agreement::BrowserPolicy& policy) {
  if (policy == policy_) return false;
  const bool is_narrowed = agreement::is_narrowed(std::exchange(policy_, policy), policy);
  if (is_narrowed) kill_all();
  next_check_.cancel();
  return is_narrowed;
}

void HttpsPort::hold_requests(bool holds) const {
  if (serving_) serving_->hold_requests(holds);
  for (const Replaced& each : replaced_) each.nginx->hold_requests(holds);
}

UnixMillis HttpsPort::certificate_expiry() const {
  UnixMillis out = 0;
  for (const auto& [host, each] : in_use_) out = out == 0 ? each.not_after : std::min(out, each.not_after);
  return out;
}

Async<void> HttpsPort::supervise(std::shared_ptr<HttpsPort> self) {
  while (!self->is_stopped_ || !replaced_.empty()) {
    check_processes();
    if (!is_stopped_ && !starting_ && offer_) start_wanted(*offer_);
    retire_replaced();
    next_check_.expires_after(starting_ ? kNginxStartCheckEvery : kNginxCheckEvery);
    co_await next_check_.async_wait(kTuple);
  }
}

Async<void> HttpsPort::follow_certificates(std::shared_ptr<HttpsPort> self, CertificateReader reader,
                                           asio::thread_pool& pool) {
  const auto read = [&reader] { return reader.read(); };
  while (!self->is_stopped_) {
    CertificateOffer offer = co_await run_blocking(pool, read);
    offer_ = std::move(offer);
    next_check_.cancel();
    co_await pause_for(kCertificatesReadEvery);
  }
}

Async<void> HttpsPort::accept_from_nginx(std::shared_ptr<HttpsPort> self, asio::posix::stream_descriptor& listener,
                                         const std::function<void(Descriptor)>& on_accept) {
  while (!self->is_stopped_) {
    Descriptor accepted(accept4(listener.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (accepted) {
      on_accept(std::move(accepted));
      co_await asio::post(listener.get_executor(), asio::use_awaitable);
    } else if (errno == EAGAIN) {
      co_await listener.async_wait(asio::posix::stream_descriptor::wait_read, kTuple);
    } else {
      co_await pause_for(kNginxCheckEvery);
    }
  }
}

Async<void> HttpsPort::count_refusals(std::shared_ptr<HttpsPort> self) {
  std::string lines;
  while (!self->is_stopped_) {
    const auto [error, size] =
        co_await asio::async_read_until(events_, asio::dynamic_buffer(lines, kNginxEventBytesMax), '\n', kTuple);
    if (error || is_stopped_) {
      lines.clear();
      co_await pause_for(kNginxCheckEvery);
      continue;
    }
    if (const auto refusal = parse_nginx_event({lines.data(), size - 1})) callbacks_.on_refusal(*refusal);
    if (lines.starts_with("origin ")) callbacks_.on_origin({lines.data(), size - 1});
    lines.erase(0, size);
  }
}

Async<void> HttpsPort::count_responses(std::shared_ptr<HttpsPort> self) {
  // It takes all that a pipe holds, and each write to the pipe ends with a line.
  std::vector<char> lines(64U << 10);
  while (!self->is_stopped_) {
    const auto [error, size] = co_await responses_.async_read_some(asio::buffer(lines), kTuple);
    if (error) co_await pause_for(kNginxCheckEvery);
    const Moment now = steady_now();
    for (const auto piece : std::string_view(lines.data(), size) | std::views::split('\n')) {
      int status = 0;
      const auto [page, malformed] = std::from_chars(piece.data(), piece.data() + piece.size(), status);
      if (malformed == std::errc()) health_.add(status, {page, piece.data() + piece.size()}, now);
    }
  }
}

void HttpsPort::check_processes() {
  for (std::shared_ptr<Nginx>* each : {&serving_, &starting_}) {
    if (!*each || !(*each)->has_exited()) continue;
    const std::shared_ptr<Nginx> ended = std::exchange(*each, nullptr);
    refused_ = ended->site();
    ++restarts_;
    back_off(ended->exit_reason());
  }
  if (serving_) serving_->kill_if_stuck(steady_now());
  if (!starting_) return;
  if (!starting_->is_listening()) {
    if (steady_now() > started_at_ + kNginxStartsWithin) starting_->kill();
    return;
  }
  if (serving_) replaced_.push_back({serving_});
  serving_ = std::exchange(starting_, nullptr);
  for (const auto& [host, certificate] : serving_->site().certificates) {
    const auto previous = in_use_.find(host);
    if (previous == in_use_.end() || previous->second != certificate)
      callbacks_.notify(host + " is served with the " + (previous == in_use_.end() ? "" : "renewed ") +
                        "certificate in " + certificate.file);
  }
  in_use_ = serving_->site().certificates;
  failure_.clear();
}

void HttpsPort::start_wanted(const CertificateOffer& offer) {
  CertificateChoice choice = choose_certificates(policy_.hosts, offer, in_use_, SystemClock().now());
  if (std::exchange(certificate_problem_, choice.problem) != choice.problem && !choice.problem.empty())
    callbacks_.notify(choice.problem);
  if (choice.chosen.empty()) return fail_closed("it has no usable certificate");
  HttpsSite wanted{policy_, std::move(choice.chosen), {}, {}, 0, Nginx::installed_program()};
  callbacks_.fill_targets(wanted);
  if (serving_ && serving_->site() == wanted) return refused_.reset();
  if (refused_ == wanted && steady_now() < retry_at_) return;
  started_at_ = steady_now();
  Result<std::shared_ptr<Nginx>> started = Nginx::start(home_, wanted);
  if (started) {
    starting_ = std::move(*started);
  } else {
    refused_ = std::move(wanted);
    back_off(started.error().text());
  }
}

/// After a renewal, connections stay where they are. After another change they move: busy ones with their next
/// response, and idle ones a little later, so that no request meets a closing connection.
void HttpsPort::retire_replaced() {
  std::erase_if(replaced_, [](const Replaced& each) { return each.nginx->has_exited(); });
  if (replaced_.size() > kReplacedNginxMax) replaced_.front().nginx->kill();
  for (Replaced& each : replaced_) {
    if (each.nginx.use_count() == 1) {
      each.nginx->kill();
    } else if (each.quit_at && steady_now() >= *each.quit_at) {
      each.nginx->quit();
      each.quit_at = Moment::max();
    } else if (!each.quit_at && serving_ && differs_beyond_renewal(each.nginx->site(), serving_->site())) {
      each.nginx->drain();
      each.quit_at = steady_now() + kNginxDrainsFor;
    }
  }
}

void HttpsPort::kill_all() {
  for (std::shared_ptr<Nginx>* each : {&serving_, &starting_}) {
    if (*each) replaced_.push_back({std::exchange(*each, nullptr)});
  }
  for (const Replaced& each : replaced_) each.nginx->kill();
}

void HttpsPort::back_off(const std::string& reason) {
  const bool was_stable = steady_now() > started_at_ + kNginxStableAfter;
  retry_after_ = was_stable ? kNginxRetryMin : std::clamp(2 * retry_after_, kNginxRetryMin, kNginxRetryMax);
  retry_at_ = steady_now() + retry_after_;
  if (!serving_) return fail_closed(reason + "; retrying");
  callbacks_.notify("the previous certificate and routes stay in use, because " + reason + "; retrying");
}

void HttpsPort::fail_closed(const std::string& reason) {
  if (std::exchange(failure_, reason) != reason) callbacks_.on_failure();
}

}  // namespace holdfast::workload
