// A session among several servers. A follower gives only answers that the leader's log has admitted. Every other
// request, and each that it would refuse, it forwards: so nobody is refused by a state that is a moment old.
#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>

#include "server/cluster/log_feed.h"
#include "server/http/problem.h"
#include "server/http/request.h"
#include "server/session.h"
#include "trustee/cluster.h"

namespace holdfast::server {

namespace http = boost::beast::http;

namespace {

constexpr std::size_t kForwardedPiece = 16u << 10;  // a TLS record
/// A longer body may be answered while it still comes, and goes through a tunnel.
constexpr std::size_t kForwardedBodyMax = 64u << 10;

std::string header_text(const http::request_header<>& header) {
  std::string out = fmt::format("{} {} HTTP/1.{}\r\n", std::string_view(header.method_string()),
                                std::string_view(header.target()), header.version() % 10);
  for (const auto& field : header) out.append(field.name_string()).append(": ").append(field.value()).append("\r\n");
  return out + "\r\n";
}

bool needs_tunnel(const http::request_parser<http::buffer_body>& parser) {
  return parser.chunked() || parser.content_length().value_or(0) > kForwardedBodyMax ||
         expects_continue(parser.get()) || is_old(parser.get());
}

/// Finds where an answer ends whose bytes are passed on as they are.
class AnswerBounds {
 public:
  explicit AnswerBounds(bool head) {
    parser_.body_limit(boost::none);
    parser_.eager(true);
    parser_.skip(head);
  }
  bool take(std::string_view bytes) {
    unread_ += bytes;
    std::string nowhere(unread_.size(), '\0');
    parser_.get().body().data = nowhere.data();
    parser_.get().body().size = nowhere.size();
    boost::system::error_code error;
    unread_.erase(0, parser_.put(boost::asio::buffer(unread_), error));
    return !error || error == http::error::need_more;
  }
  bool is_done() const { return parser_.is_done(); }
  bool is_refusal() const { return parser_.is_header_done() && parser_.get().result_int() >= 400; }
  bool keeps_alive() const { return parser_.keep_alive(); }

 private:
  http::response_parser<http::buffer_body> parser_;
  std::string unread_;
};

}  // namespace

// ---- At the leader

Async<bool> Session::meet_follower() {
  allow(core_.shared().config.bounds.handshake);
  const auto frame = co_await read_peer_frame(transport_);
  allow_any_time();
  if (!frame || frame->empty()) co_return false;
  const ByteView greeting = ByteView(*frame).substr(1);
  if (frame->front() == static_cast<char>(PeerPurpose::requests)) {
    peer_ = identify(greeting, core_.shared().config.trust_domain);
    door_ = Door::main;
    co_return true;
  }
  waiting_since_ = Clock::time_point::max();
  if (frame->front() == static_cast<char>(PeerPurpose::log)) co_await feed_follower(core_, transport_, greeting);
  co_return false;
}

// ---- At a follower

Async<std::optional<Result<void>>> Session::call_as_follower(Exchange& exchange) {
  const Match& match = exchange.match();
  const bool is_found = match.outcome == Match::Outcome::found;
  kept_body_.clear();
  if (!is_found || !core_.shared().operations[match.route].on_followers) co_return std::nullopt;
  if (!parser_->is_done() && needs_tunnel(*parser_)) co_return std::nullopt;
  Result<void> outcome = co_await call(exchange);
  if (!outcome && trustee::is_link_lost(outcome.error())) ending_ = true;
  const bool is_final = outcome || is_contained_run(outcome.error()) || trustee::may_be_recorded(outcome.error());
  // An entry names no certificate, so the leader could not hold it against revocations. By now they are known here.
  const bool lacks_body = !outcome && timed_out_;  // the kept body is incomplete and cannot be forwarded
  if (!lacks_body && !(is_final && check_peer())) co_return std::nullopt;
  kept_body_ = std::string();
  co_return std::make_optional(std::move(outcome));
}

Async<bool> Session::reach_leader() {
  const Bounds& bounds = core_.shared().config.bounds;
  if (broken_) co_return false;
  // The leader ends a connection that was idle for long, and a request must not cross that end.
  if (upstream_ && core_.now() - upstream_used_ < bounds.idle / 2 && upstream_->transport().is_quiet()) co_return true;
  upstream_ = std::make_unique<Upstream>(core_.io());
  const Bytes certificate = certificate_of(transport_.tls());
  co_return co_await upstream_->open(*core_.shared().leader, PeerPurpose::requests, certificate);
}

Async<bool> Session::forward(const Exchange& exchange, bool head) {
  auto& request = parser_->get();
  const std::uint64_t length = parser_->content_length().value_or(0);
  const bool tunnels = needs_tunnel(*parser_);
  if (tunnels || ending_) request.keep_alive(false);
  std::string bytes = header_text(request);
  const std::size_t unread = length - kept_body_.size();
  bytes += std::exchange(kept_body_, {});
  if (!tunnels && unread > 0) {
    const std::size_t start = bytes.size();
    bytes.resize(start + unread);
    const auto read = co_await read_body(bytes.data() + start, unread, Wanted::all);
    kept_body_ = std::string();
    if (!read) {
      co_await refuse(read.error());
      co_return false;
    }
  }
  const Match& match = exchange.match();
  forwards_stream_ =
      parser_->chunked() || (match.outcome == Match::Outcome::found && core_.shared().operations[match.route].lasts);
  bool is_whole = co_await reach_leader();
  if (is_whole) {
    const auto error = co_await upstream_->transport().write(bytes);
    is_whole = !error;
  }
  if (is_whole && tunnels) is_whole = co_await tunnel();
  if (is_whole && !tunnels) is_whole = co_await pass_answer(head);
  upstream_used_ = core_.now();
  // The leader may be dead. A caller that came back before this server knows that would be cut a second time.
  if (!is_whole && !broken_ && !ending_) {
    Bell pause(core_.io());
    co_await pause.wait();
  }
  answering_ = forwards_stream_ = false;
  if (!is_whole) close_now();
  co_return is_whole && !tunnels && !ending_;
}

Async<bool> Session::pass_answer(bool head) {
  AnswerBounds answer(head);
  std::string piece(kForwardedPiece, '\0');
  while (!answer.is_done()) {
    const auto got = co_await upstream_->transport().read(piece.data(), piece.size(), Transport::Likely::here);
    const std::string_view bytes(piece.data(), got.bytes);
    if (got.error || !answer.take(bytes)) co_return false;
    if (answer.is_refusal() && transport_.unsent() == 0) gives_ = false;
    const auto written = co_await write(bytes);
    if (!written) co_return false;
  }
  if (!answer.keeps_alive()) ending_ = true;
  co_return true;
}

Async<void> Session::pass_body() {
  Transport& leader = upstream_->transport();
  std::string piece(static_cast<const char*>(in_.data().data()), in_.size());
  for (;;) {
    const auto error = co_await leader.write(piece);
    if (error) co_return;  // the leader may have refused early, and that answer still goes out
    piece.resize(kForwardedPiece);
    const auto got = co_await transport_.read(piece.data(), piece.size(), Transport::Likely::here);
    if (got.error) co_return leader.end_writing();
    piece.resize(got.bytes);
  }
}

Async<bool> Session::tunnel() {
  Bell ended(core_.io());
  bool is_passing = true;
  boost::asio::co_spawn(core_.io(), pass_body(), [&](const std::exception_ptr&) {
    is_passing = false;
    ended.ring();
  });
  std::string piece(kForwardedPiece, '\0');
  Transport::Moved got;
  for (Result<void> written; written;) {
    got = co_await upstream_->transport().read(piece.data(), piece.size(), Transport::Likely::here);
    if (got.error) break;
    const std::string_view bytes(piece.data(), got.bytes);
    written = co_await write(bytes);
  }
  upstream_->close();
  while (is_passing) {
    transport_.cancel();
    co_await ended.wait();
  }
  co_return answering_&& got.error == boost::asio::error::eof;
}

}  // namespace holdfast::server
