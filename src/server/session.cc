#include "server/session.h"

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/string.hpp>

#include "base/hash.h"
#include "server/console/staff_access.h"
#include "server/http/problem.h"
#include "server/http/request.h"
#include "server/routes/gateway_access.h"
#include "server/routes/guards.h"
#include "server/routes/store_read.h"
#include "server/routes/subject_limits.h"
#include "trustee/governance/governance.h"
#include "trustee/trustee.h"

namespace holdfast::server {

namespace http = boost::beast::http;
using boost::system::error_code;

namespace {

constexpr std::size_t kReadBytes = 16u << 10;        // a TLS record
constexpr std::size_t kFirstReadBytes = 1u << 10;    // while it waits, a connection needs no more
constexpr std::size_t kJoinBytesMax = 64u << 10;     // a body up to this goes out in one write with its header
constexpr std::size_t kKeptBytesMax = 256u << 10;    // a larger output buffer is given back between requests
constexpr std::size_t kDiscardBytesMax = 64u << 10;  // a longer body that nobody wants costs its caller the connection
constexpr std::chrono::seconds kKeepBuffers{1};
constexpr int kStartsWithinS = 5;
constexpr std::size_t kWatchedTransfersMax = 64;
constexpr std::chrono::seconds kLinger{2};
constexpr std::size_t kLingerBytesMax = 4u << 20;
constexpr std::chrono::milliseconds kLookAgain{100};

std::string_view party_of(const Caller& caller) {
  switch (caller.kind) {
    case Caller::Kind::nobody:
      return "";
    case Caller::Kind::party:
      return caller.name;
    case Caller::Kind::subject:
      return "subject";
  }
  return "";
}

}  // namespace

Session::Session(Core& core, Socket socket, std::shared_ptr<boost::asio::ssl::context> tls, Door door)
    : core_(core),
      transport_(std::move(socket), std::move(tls)),
      door_(door),
      in_(core.shared().config.bounds.header_bytes + kReadBytes) {}

Session::~Session() {
  if ((gives_ || !transfers_.empty()) && transport_.unsent() > 0)
    cut_off();  // no order would reach what the kernel sends by itself
}

void Session::expire_if_due(Clock::time_point now) {
  if (now < deadline_) return;
  allow_any_time();
  timed_out_ = true;
  core_.shared().metrics.timed_out.fetch_add(1, std::memory_order_relaxed);
  transport_.cancel();
}

void Session::release_if_waiting(Clock::time_point now) {
  if (waiting_since_ == Clock::time_point::max() || now < waiting_since_ + kKeepBuffers) return;
  transport_.release_buffers();
  out_ = {};
}

Session::Standing Session::standing() const {
  if (waiting_since_ != Clock::time_point::max()) return Standing::waits;
  if (!on_caller_ || broken_) return Standing::busy;  // one that was closed frees nothing again
  if (in_header_) return Standing::slow;
  return caller().kind != Caller::Kind::nobody ? Standing::busy : Standing::stranger;
}

const Caller& Session::caller() const {
  static const Caller nobody;
  if (signed_in_) return signed_in_->caller;
  return peer_.caller ? *peer_.caller : nobody;
}

Session::Clock::time_point Session::since() const {
  return waiting_since_ != Clock::time_point::max() ? waiting_since_ : begun_;
}

void Session::end_if_waiting() {
  ending_ = true;
  if (forwards_stream_ && upstream_) upstream_->close();
  if (waiting_since_ != Clock::time_point::max() || (in_stream_ && on_caller_)) transport_.cancel();
}

void Session::close_now() {
  ending_ = broken_ = true;
  transport_.close();
  if (upstream_) upstream_->close();
}

void Session::note_giving(const Exchange& exchange) {
  answering_ = false;
  const Match& match = exchange.match();
  const Caller& caller = exchange.caller();
  const bool gives =
      match.outcome == Match::Outcome::found && core_.shared().gives[match.route] && caller.kind == Caller::Kind::party;
  if (!gives) {
    gives_ = gives_ && transport_.unsent() > 0;  // of an earlier answer
    return;
  }
  gives_ = true;
  transport_.reset_unless_ended();  // also of a process that is killed the kernel sends nothing more
  given_to_ = caller.name;
  given_by_ = core_.shared().operations[match.route].route.path.starts_with("/v1/flows/") ? match.parameters[0] : "";
  orders_seen_ = core_.shared().service.trustee.orders_taken();
}

Result<void> Session::may_reach() {
  if (!gives_) return {};
  const trustee::Trustee& trustee = core_.shared().service.trustee;
  const std::uint64_t taken = trustee.orders_taken();
  if (taken == orders_seen_) return {};
  HF_CHECK(trustee.may_reach(given_to_, given_by_));
  orders_seen_ = taken;
  return {};
}

Result<void> Session::check_peer() {
  if (peer_.serial.empty()) return {};
  const trustee::Trustee& trustee = core_.shared().service.trustee;
  const std::uint64_t taken = trustee.orders_taken() + 1;
  if (taken == peer_checked_) return {};
  HF_CHECK(trustee.may_connect(peer_.caller.value_or(Caller{}), peer_.serial, peer_.issued));
  if (peer_.caller) HF_CHECK(trustee.check_confinement(*peer_.caller));
  peer_checked_ = taken;
  is_certificate_logged_ = false;  // The ledger keeps a limited number, and an order may depend on this one.
  return {};
}

void Session::heed_orders() {
  if (!check_peer()) return cut_off();
  if (signed_in_ && !core_.shared().service.trustee.check_confinement(caller())) return cut_off();
  if (!may_reach() && (answering_ || transport_.unsent() > 0)) cut_off();
}

void Session::watch(std::function<Result<void>()> check) {
  if (!check) return transfers_.pop_back();
  if (transport_.unsent() == 0) transfers_.clear();
  // A client that pipelines requests and reads no response must not make the list grow.
  if (transfers_.size() == kWatchedTransfersMax) transfers_.erase(transfers_.begin());
  transfers_.push_back(std::move(check));
  transport_.reset_unless_ended();
}

void Session::check_transfers() {
  if (transfers_.empty()) return;
  if (!in_request_ && transport_.unsent() == 0) return transfers_.clear();
  if (!std::ranges::all_of(transfers_, [](const auto& check) { return check().has_value(); })) cut_off();
}

void Session::cut_off() {
  if (broken_) return;
  transport_.drop_unsent();
  close_now();
  core_.shared().metrics.cut_off.fetch_add(1, std::memory_order_relaxed);
}

Async<void> Session::run() {
  const bool good = co_await handshake();
  if (!good) co_return;
  while (co_await serve_one()) {
  }
  co_await close();
}

Async<bool> Session::handshake() {
  if (!transport_.secure()) co_return door_ != Door::peers;
  waiting_since_ = core_.now();
  allow(core_.shared().config.bounds.handshake);
  const Shared& shared = core_.shared();
  // A follower may not have heard yet that a certificate is resumed, and leaves the refusal to the leader.
  if (transport_.tls() && !shared.leader) {
    check_certificate(transport_.tls(), shared.certificates, shared.config.trust_domain);
  }
  const error_code error = co_await transport_.handshake();
  allow_any_time();
  if (error) {
    core_.shared().metrics.handshakes_failed.fetch_add(1, std::memory_order_relaxed);
    co_return false;
  }
  if (door_ == Door::peers) co_return co_await meet_follower();
  peer_ = identify(transport_.tls(), core_.shared().config.trust_domain);
  co_return true;
}

Async<bool> Session::fill(Transport::Likely likely) {
  const bool waits = likely == Transport::Likely::later && in_.size() == 0;
  if (waits && in_.capacity() > kFirstReadBytes) in_.shrink_to_fit();
  const std::size_t room = std::min(waits ? kFirstReadBytes : kReadBytes, in_.max_size() - in_.size());
  if (room == 0) co_return false;
  const auto space = in_.prepare(room);
  on_caller_ = true;
  const Transport::Moved got = co_await transport_.read(static_cast<char*>(space.data()), space.size(), likely);
  on_caller_ = false;
  if (got.error) {
    if (!timed_out_ && !ending_) broken_ = true;
    co_return false;
  }
  in_.commit(got.bytes);
  co_return true;
}

Error Session::aborted_error() const {
  if (timed_out_)
    return {Code::invalid, "request.timeout", "", "the request did not arrive in time; send it again without pauses"};
  if (in_stream_ && ending_ && !broken_) {
    return {Code::unavailable, "server.stopping", "",
            "the server is stopping, and processed only part of this request; when it is back, send the whole request "
            "again with the same Idempotency-Key. Data that is already stored stays unchanged",
            kStartsWithinS};
  }
  return {Code::unavailable, "request.aborted", "", "the connection ended early"};
}

Task<void> Session::read_header() {
  const Bounds& bounds = core_.shared().config.bounds;
  bool begun = in_.size() > 0;
  waiting_since_ = begun ? Clock::time_point::max() : core_.now();
  begun_ = core_.now();
  in_header_ = true;
  allow(begun ? bounds.header : bounds.idle);
  while (true) {
    if (in_.size() > 0) {
      error_code error;
      const std::string_view unread(static_cast<const char*>(in_.data().data()), in_.size());
      const std::size_t used = parser_->put(in_.data(), error);
      const Result<void> lines = check_lines(unread.substr(0, used));
      in_.consume(used);
      if (!lines) co_return std::unexpected<Error>(lines.error());
      if (!error) break;
      if (error != http::error::need_more) co_return std::unexpected<Error>(parse_error(error, unread));
    }
    const bool more = co_await fill(begun ? Transport::Likely::here : Transport::Likely::later);
    if (!more && begun && in_.max_size() == in_.size()) {
      co_return std::unexpected<Error>(parse_error(http::error::header_limit));
    }
    if (!more) co_return std::unexpected<Error>(aborted_error());
    if (!begun) {
      begun = true;
      begun_ = core_.now();
      waiting_since_ = Clock::time_point::max();
      allow(bounds.header);
    }
  }
  allow_any_time();
  header_fields_ = std::distance(parser_->get().begin(), parser_->get().end());
  co_return check_header(parser_->get());
}

Task<std::size_t> Session::read_body(char* out, std::size_t size, Wanted wanted) {
  auto& target = parser_->get().body();
  target.data = out;
  target.size = size;
  if (!parser_->is_done() && !continue_sent_ && expects_continue(parser_->get())) {
    continue_sent_ = true;
    HF_CO_CHECK(co_await write("HTTP/1.1 100 Continue\r\n\r\n"));
  }
  // What is taken whole is worth waiting for; a stream may go on for hours.
  in_stream_ = wanted == Wanted::some;
  if (in_stream_ && ending_ && !parser_->is_done()) co_return std::unexpected<Error>(aborted_error());
  allow(core_.shared().config.bounds.idle);
  while (!parser_->is_done() && target.size > 0) {
    error_code error = http::error::need_more;
    std::size_t used = 0;
    const std::string_view unread(static_cast<const char*>(in_.data().data()), in_.size());
    const bool held = parser_->chunked() && !body_begun_ && is_cut_last_chunk(unread);
    if (!unread.empty() && !held) {
      used = parser_->put(in_.data(), error);
      in_.consume(used);
      body_begun_ = body_begun_ || used > 0;
    }
    if (error == http::error::need_buffer) break;
    if (error && error != http::error::need_more) co_return std::unexpected<Error>(parse_error(error));
    if (!error && used > 0) continue;
    if (wanted == Wanted::some && target.size < size) break;
    // A chunk's header or the trailer: of data there is never so much that is not taken.
    if (in_.size() == in_.max_size()) co_return std::unexpected<Error>(parse_error(http::error::header_limit));
    if (!co_await fill(Transport::Likely::here)) co_return std::unexpected<Error>(aborted_error());
  }
  allow_any_time();
  // The parser adds trailers to the header, where they would pass for fields that were checked (RFC 9110 §6.5.1).
  if (parser_->is_done() && parser_->chunked() &&
      std::distance(parser_->get().begin(), parser_->get().end()) != header_fields_) {
    ending_ = true;
    co_return fail(Code::invalid, "request.malformed", "", "trailer fields after a chunked body are not supported");
  }
  if (core_.shared().leader) kept_body_.append(out, size - target.size);
  // A revocation cuts a stream's connection a moment later, and what arrives in between must not be applied.
  if (in_stream_) HF_CO_CHECK(check_peer());
  co_return size - target.size;
}

std::string_view Session::write_now(std::string_view bytes) {
  if (!may_reach()) cut_off();
  if (broken_) return bytes;
  answering_ = true;
  return transport_.write_now(bytes);
}

Task<void> Session::write(std::string_view bytes) {
  if (!may_reach()) cut_off();
  if (broken_) co_return std::unexpected<Error>(aborted_error());
  answering_ = true;
  allow(core_.shared().config.bounds.idle);
  on_caller_ = true;
  const error_code error = co_await transport_.write(bytes);
  on_caller_ = false;
  allow_any_time();
  if (!error) co_return Result<void>{};
  broken_ = true;
  co_return std::unexpected<Error>(aborted_error());
}

Async<bool> Session::serve_one() {
  if (ending_) co_return false;
  signed_in_.reset();  // a proxy sends many people's requests on one connection
  parser_.emplace();
  parser_->header_limit(core_.shared().config.bounds.header_bytes);
  parser_->body_limit(boost::none);  // a handler that takes a body whole bounds it
  continue_sent_ = body_begun_ = in_stream_ = false;
  const Result<void> header = co_await read_header();
  in_header_ = false;
  const bool waited = waiting_since_ != Clock::time_point::max();
  waiting_since_ = Clock::time_point::max();
  if (!header) {
    if (!waited && !broken_) co_await refuse(header.error());
    co_return false;
  }
  Shared& shared = core_.shared();
  const auto& request = parser_->get();
  const bool head = request.method() == http::verb::head;
  const std::string_view method(request.method_string().data(), request.method_string().size());
  const std::string_view target(request.target().data(), request.target().size());
  Match match = shared.entrances[static_cast<std::size_t>(door_)].match(method, path_of(target));
  const boost::beast::string_view traceparent = request["traceparent"];
  if (door_ == Door::console) {
    const auto read = [&] { return session_of(shared.service, request); };  // opens a signed-in subject
    signed_in_ = co_await read_store(shared.service, read);
  }
  Exchange exchange(*this, request, caller(), std::move(match), shared.config.bounds.body_bytes,
                    {traceparent.data(), traceparent.size()}, door_, signed_in_ ? &*signed_in_ : nullptr);
  co_return co_await handle(exchange, head);
}

Result<void> Session::admit(const Match& match) {
  switch (match.outcome) {
    case Match::Outcome::found:
      break;
    case Match::Outcome::no_path:
      return no_path();
    case Match::Outcome::no_method:
      return fail(Code::invalid, "request.method", "", "this path allows only these methods: " + match.allow);
    case Match::Outcome::malformed:
      return fail(Code::invalid, "request.target", "",
                  "expected a correctly percent-encoded path in UTF-8; only pages and change feeds accept a query");
  }
  HF_CHECK(check_handover(core_.shared().service, core_.shared().operations[match.route].route, door_));
  const Audience audience = core_.shared().operations[match.route].audience;
  const bool is_open = audience == Audience::anyone_plain || audience == Audience::console ||
                       (audience == Audience::anyone && door_ != Door::console);
  // A certificate is not needed for a link, but one that is shown must be valid, since it can give more rights.
  const bool is_by_link = audience == Audience::link && caller().kind == Caller::Kind::nobody;
  if (is_open || is_by_link || signed_in_) return core_.shared().service.trustee.check_confinement(caller());
  if (door_ == Door::console) {
    return fail(Code::unauthenticated, "session.none", "",
                "you are not signed in, or the session has ended; sign in again. A page must send 'Holdfast-Console: "
                "1' with each request");
  }
  // A browser shows its user's certificate to any page that asks, and says whose page that is (W3C Fetch Metadata).
  const auto site = parser_->get()["Sec-Fetch-Site"];
  if (site == "cross-site" || site == "same-site") {
    return fail(Code::refused, "request.site", "",
                "this is a cross-site request from a browser; only programs and pages of the same origin are allowed");
  }
  if (!peer_.caller) return std::unexpected<Error>(peer_.caller.error());
  if (peer_.caller->kind == Caller::Kind::nobody) {
    return fail(Code::unauthenticated, "caller.certificate.missing", "",
                "send a client certificate to identify the caller");
  }
  if (std::time(nullptr) > peer_.not_after) {
    return fail(Code::unauthenticated, "caller.certificate.expired", "",
                "the client certificate has expired; renew it");
  }
  HF_CHECK(check_peer());
  const UnixMillis now = SystemClock().now();
  if (!peer_.certificate.empty() && now - certificate_noted_at_ >= KnownCertificates::kNoteEveryMs) {
    certificate_noted_at_ = now;
    core_.shared().metrics.certificates.note_client({*peer_.caller, peer_.serial, peer_.issued}, peer_.certificate,
                                                    now);
  }
  return {};
}

Async<Result<void>> Session::call(Exchange& exchange) {
  HF_CO_CHECK(check_client_protocol(parser_->get().target(), exchange));
  const Result<void> admitted = admit(exchange.match());
  if (!admitted) co_return std::unexpected<Error>(admitted.error());
  Shared& shared = core_.shared();
  const Operation& operation = shared.operations[exchange.match().route];
  if (!is_certificate_logged_ && !signed_in_ && operation.audience == Audience::certificate &&
      exchange.caller().kind == Caller::Kind::party) {
    std::string party = exchange.caller().name;
    evidence::CertificateUsed used{sha256(peer_.certificate), peer_.serial, peer_.issued};
    const auto logged = co_await shared.service.trustee.governance().log_certificate(std::move(party), std::move(used));
    // The trustee must be able to see the status of a server whose log has failed.
    if (!logged && !operation.discloses.is_nothing()) co_return std::unexpected<Error>(logged.error());
    is_certificate_logged_ = logged.value_or(false);
  }
  if (!exchange.caller().staff_key.empty())
    HF_CO_CHECK(check_staff_access(shared.service, operation, exchange.caller()));
  if (exchange.caller().is_gateway) HF_CO_CHECK(check_gateway_access(shared.service, operation, exchange, peer_));
  if (exchange.caller().kind == Caller::Kind::subject) {
    HF_CO_CHECK(limit_own_request(shared.service, operation.route.path, exchange.caller()));
  }
  // Auditors must be able to see what a restore has lost.
  if (const auto channel = operation.discloses.suspendable(); channel && !is_audit(*channel))
    HF_CO_CHECK(shared.service.trustee.require_log_confirmed());
  // The ledger checks a flow's suspension together with the flow's own. All other channels are checked here, before
  // any error can show whether a subject exists.
  if (!operation.route.path.starts_with("/v1/flows/")) {
    if (const auto channel = operation.discloses.suspendable()) {
      HF_CO_CHECK(shared.service.trustee.require_open(exchange.caller(), *channel));
    }
  }
  try {
    co_return co_await call_guarded(shared.service, operation, exchange);
  } catch (const std::exception&) {  // what() may hold what was being handled
    co_return fail(Code::internal, "server.fault", "",
                   "the request failed because of an internal error; see the server's log");
  }
}

Async<bool> Session::handle(Exchange& exchange, bool head) {
  Shared& shared = core_.shared();
  const auto start = Clock::now();
  shared.metrics.in_flight.fetch_add(1, std::memory_order_relaxed);
  note_giving(exchange);
  if (!transfers_.empty() && transport_.unsent() == 0) transfers_.clear();
  in_request_ = true;
  exchange.set_keep_alive(persists());
  if (is_old(parser_->get())) {
    exchange.set_chunked(false);
    transport_.reset_unless_ended();
  }
  Result<void> outcome;
  if (shared.leader) {
    auto own = co_await call_as_follower(exchange);
    if (!own) {
      shared.metrics.in_flight.fetch_sub(1, std::memory_order_relaxed);  // the leader counts it, and logs it
      co_return co_await forward(exchange, head);
    }
    outcome = *std::move(own);
  } else {
    outcome = co_await call(exchange);
  }
  in_stream_ = false;
  const std::optional<Error> error = outcome ? std::nullopt : std::optional<Error>(outcome.error());
  const bool goes_on = co_await finish(exchange, head, std::move(outcome));
  answering_ = in_request_ = false;
  shared.metrics.in_flight.fetch_sub(1, std::memory_order_relaxed);

  const bool found = exchange.match().outcome == Match::Outcome::found;
  shared.metrics.count(found ? exchange.match().route : shared.metrics.unrouted(), exchange.status());
  if (exchange.status() == 500 && !(error && is_contained_run(*error)))
    shared.metrics.faults.fetch_add(1, std::memory_order_relaxed);
  AccessLine line;
  const auto method = parser_->get().method_string();
  line.method = parser_->get().method() == http::verb::unknown ? "?" : std::string_view(method.data(), method.size());
  line.route = found ? shared.operations[exchange.match().route].route.path : "";
  line.party = party_of(caller());
  line.trace_id = exchange.trace().id;
  line.status = exchange.status();
  line.duration = std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - start);
  line.error = error ? &*error : nullptr;
  shared.log.request(line);
  co_return goes_on;
}

Async<bool> Session::finish(Exchange& exchange, bool head, Result<void> outcome) {
  if (broken_) co_return false;
  if (exchange.state() == Exchange::State::streaming) {
    if (!outcome) {  // without the last chunk the caller sees that the answer is not whole
      close_now();
      co_return false;
    }
    const Result<void> written = co_await write(exchange.end_of_stream());
    co_return written.has_value() && parser_->is_done() && persists();
  }
  if (outcome) outcome = may_reach();  // an order may have come since it was decided
  if (!outcome) {
    gives_ = false;  // the refusal itself may go out
    exchange.answer_problem(outcome.error());
  }
  HF_ASSERT(exchange.state() == Exchange::State::answered);
  if (!parser_->is_done()) co_await discard_body();
  // In this order: a request that was refused for its header has no body, and no say in keeping the connection.
  const bool keep_alive = !timed_out_ && !broken_ && parser_->is_done() && persists();
  std::string& body = exchange.answer_body();
  out_.clear();
  exchange.write_header(out_, keep_alive);
  const bool joined = body.size() <= kJoinBytesMax;
  if (joined && !head) out_.append(body);
  Result<void> written;
  if (const std::string_view rest = write_now(out_); !rest.empty()) written = co_await write(rest);
  if (written && !joined && !head) written = co_await write(body);
  if (out_.capacity() > kKeptBytesMax) out_ = {};
  co_return written.has_value() && keep_alive;
}

bool Session::persists() const {
  // A workload's connection keeps the certificate that its gateway had then, and the gateway cannot see where a request
  // ends. So the connection ends with a response, before a request could meet the certificate's expiry.
  if (caller().is_gateway) {
    const Bounds& bounds = core_.shared().config.bounds;
    const auto longest_wait = std::chrono::ceil<std::chrono::seconds>(bounds.idle + bounds.header);
    if (std::time(nullptr) + longest_wait.count() >= peer_.not_after) return false;
  }
  return !ending_ && !is_old(parser_->get()) && parser_->keep_alive();
}

Async<void> Session::discard_body() {
  if (!parser_->is_header_done() || parser_->is_done() || timed_out_) co_return;
  const bool waits = !continue_sent_ && expects_continue(parser_->get());  // and does not send it then
  const auto left = parser_->content_length_remaining();
  if (waits || !left || *left > kDiscardBytesMax) co_return;
  std::string nowhere(static_cast<std::size_t>(*left) + 1, '\0');
  const Result<std::size_t> ignored = co_await read_body(nowhere.data(), nowhere.size(), Wanted::all);
  (void)ignored;  // when it failed, the body is not done, and the connection is closed for that
}

Async<void> Session::refuse(const Error& error) {
  ending_ = true;
  const Caller nobody;
  const Exchange::Fields none;
  Exchange exchange(*this, none, nobody, Match{}, 0, {});
  const bool goes_on = co_await finish(exchange, false, std::unexpected<Error>(error));
  HF_ASSERT(!goes_on);
  Shared& shared = core_.shared();
  shared.metrics.count(shared.metrics.unrouted(), exchange.status());
  AccessLine line;
  line.party = party_of(caller());
  line.trace_id = exchange.trace().id;
  line.status = exchange.status();
  line.error = &error;
  shared.log.request(line);
}

Async<void> Session::close() {
  if (broken_) co_return;
  ending_ = on_caller_ = true;
  allow(kLinger);
  transport_.end_writing();
  // What still comes is read away for a moment: closing on top of it would reset the connection, and the answer
  // might be lost on the caller's side.
  in_.consume(in_.size());
  std::size_t total = 0;
  while (!timed_out_ && total < kLingerBytesMax) {
    const auto space = in_.prepare(kReadBytes);
    const Transport::Moved got = co_await transport_.read_raw(static_cast<char*>(space.data()), space.size());
    if (got.error) break;
    total += got.bytes;
  }
  // As long as this is here, an order ends what is still on its way to a slow caller.
  const auto until = core_.now() + core_.shared().config.bounds.idle;
  while ((gives_ || !transfers_.empty()) && !broken_ && core_.now() < until && transport_.unsent() > 0) {
    boost::asio::steady_timer pause(core_.io(), kLookAgain);
    co_await pause.async_wait(trustee::kNoThrow);
  }
}

}  // namespace holdfast::server
