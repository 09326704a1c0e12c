#pragma once

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/intrusive/list_hook.hpp>
#include <optional>

#include "server/core.h"
#include "server/http/exchange.h"
#include "server/http/tls.h"
#include "server/http/transport.h"

namespace holdfast::server {

/// One connection: handshake, then request after request, then a close that loses no answer. Lives on its core's
/// thread, in the coroutine that runs it.
class Session final
    : public Wire,
      public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  /// `tls` null: plain HTTP.
  Session(Core& core, Socket socket, std::shared_ptr<boost::asio::ssl::context> tls, Door door);
  ~Session() override;

  Async<void> run();

  // ---- for the core
  /// How dear it is when there are too many; the first to go stand first.
  enum class Standing : std::uint8_t {
    waits,     ///< for a handshake or a request
    slow,      ///< a header has begun and does not come to its end
    stranger,  ///< its caller shows no certificate, and does not send the body or take the answer
    busy,
  };
  Standing standing() const;
  /// Since when it waits, or its request began.
  std::chrono::steady_clock::time_point since() const;
  /// Ends what the caller was too slow for.
  void expire_if_due(std::chrono::steady_clock::time_point now);
  void end_if_waiting();
  /// One that has waited for a while keeps little memory.
  void release_if_waiting(std::chrono::steady_clock::time_point now);
  void close_now();
  /// After an order: ends the connection if it is still sending what may not reach its caller any more.
  void heed_orders();
  /// Ends the connection if a transfer of a file must stop.
  void check_transfers();

  // ---- Wire
  Task<std::size_t> read_body(char* out, std::size_t size, Wanted wanted) override;
  Task<void> write(std::string_view bytes) override;
  std::string_view date() const override { return core_.date(); }
  const Peer* peer() const override { return transport_.secure() ? &peer_ : nullptr; }
  void watch(std::function<Result<void>()> check) override;
  bool is_head() const override { return parser_ && parser_->get().method() == boost::beast::http::verb::head; }

 private:
  using Parser = boost::beast::http::request_parser<boost::beast::http::buffer_body>;
  using Clock = std::chrono::steady_clock;

  Async<bool> handshake();
  /// False: no more requests come.
  Async<bool> serve_one();
  Task<void> read_header();
  Async<void> refuse(const Error& error);
  Async<bool> handle(Exchange& exchange, bool head);
  Async<Result<void>> call(Exchange& exchange);
  Async<bool> finish(Exchange& exchange, bool head, Result<void> outcome);
  /// Reads past a body that the handler did not want, so that the connection can go on.
  Async<void> discard_body();
  Async<void> close();
  /// More bytes into in_. False: end of stream, or an error.
  Async<bool> fill(Transport::Likely likely);
  /// The first part of write(), which needs no coroutine. Returns the bytes that are left for write().
  std::string_view write_now(std::string_view bytes);
  Result<void> admit(const Match& match);
  Error aborted_error() const;
  /// Who asks, by certificate or by the console's session.
  const Caller& caller() const;
  /// Does no order stop the certificate that the connection came with?
  Result<void> check_peer();
  /// May another request follow this one?
  bool persists() const;
  /// Notes to whom the answer to come gives what, if it gives anything that is held of people.
  void note_giving(const Exchange& exchange);
  /// May what is given still reach the caller, after the orders that came since it was asked for?
  Result<void> may_reach();
  /// Not even what the kernel has taken and not sent goes out any more.
  void cut_off();

  // ---- among several servers: session_cluster.cc
  /// Reads what the other server came for. True: it forwards a caller's requests.
  Async<bool> meet_follower();
  /// Nothing: the request is the leader's.
  Async<std::optional<Result<void>>> call_as_follower(Exchange& exchange);
  /// Has the leader answer. False: no more requests come.
  Async<bool> forward(const Exchange& exchange, bool head);
  Async<bool> reach_leader();
  /// These two answer whether all of the answer was passed on. A tunnel carries both directions until the leader
  /// closes.
  Async<bool> pass_answer(bool head);
  Async<bool> tunnel();
  Async<void> pass_body();

  void allow(std::chrono::seconds time) { deadline_ = core_.now() + time; }
  void allow_any_time() { deadline_ = Clock::time_point::max(); }

  Core& core_;
  Transport transport_;
  Door door_;
  std::unique_ptr<Upstream> upstream_;  ///< at a follower, from the first request that is forwarded
  Clock::time_point upstream_used_;
  std::string kept_body_;         ///< at a follower: what its handler has read of a request that may yet be forwarded
  bool forwards_stream_ = false;  ///< one that has no end of its own
  Peer peer_{Caller{}, 0};
  std::optional<Grant> signed_in_;  ///< of this request
  boost::beast::flat_buffer in_;
  std::optional<Parser> parser_;
  std::string out_;
  Clock::time_point deadline_ = Clock::time_point::max();
  Clock::time_point waiting_since_ = Clock::time_point::max();  ///< for a request or a handshake; max: at work
  Clock::time_point begun_ = Clock::time_point::max();          ///< the request
  bool in_header_ = false;
  bool in_stream_ = false;  ///< of a body that is taken piece by piece
  bool on_caller_ = false;  ///< nothing happens until the caller sends or takes something
  bool timed_out_ = false;
  bool ending_ = false;  ///< stop waiting for requests
  bool broken_ = false;  ///< nothing can be written any more
  bool continue_sent_ = false;
  bool body_begun_ = false;           ///< the parser took some of it
  std::ptrdiff_t header_fields_ = 0;  ///< as many as the header had

  // What this request gives, or one before it whose answer may still be on its way.
  bool gives_ = false;
  bool answering_ = false;           ///< some of the answer is written
  std::string given_to_, given_by_;  ///< party; flow, if it is one's
  std::uint64_t orders_seen_ = 0;    ///< Trustee::orders_taken, when it was last right
  std::uint64_t peer_checked_ = 0;   ///< likewise of the certificate, and one more; 0: not yet
  bool is_certificate_logged_ = false;
  UnixMillis certificate_noted_at_ = 0;
  /// The checks of the transfer under way, and of those before it whose bytes the kernel may still be sending.
  std::vector<std::function<Result<void>()>> transfers_;
  bool in_request_ = false;
};

}  // namespace holdfast::server
