#pragma once

#include <boost/beast/http/fields.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/caller.h"
#include "base/result.h"
#include "server/http/fields.h"
#include "server/http/router.h"
#include "trustee/loops/task.h"

namespace holdfast::server {

using trustee::Async;
using trustee::Task;

/// How much of a streamed body is in memory at once, at most.
inline constexpr std::size_t kPieceBytes = 64u << 10;

/// By which of the server's addresses a request came.
enum class Door : std::uint8_t {
  main,      ///< `listen`: a certificate says who calls
  evidence,  ///< `evidence-listen`: nobody says
  console,   ///< `console`: a session says
  peers,     ///< `rados: listen`: another server of this store, which says for whom it calls
};

struct Grant;
struct Peer;

/// The connection's side of an exchange.
class Wire {
 public:
  virtual ~Wire() = default;
  /// How many bytes to wait for.
  enum class Wanted : std::uint8_t { all, some };
  /// Up to `size` bytes of the body: all of them, but at its end; or what is there as soon as there is some. 0 beyond
  /// the end. unavailable "request.aborted" when the caller is gone or too slow; invalid "request.malformed".
  virtual Task<std::size_t> read_body(char* out, std::size_t size, Wanted wanted) = 0;
  /// unavailable "request.aborted".
  virtual Task<void> write(std::string_view bytes) = 0;
  /// "Fri, 20 Nov 2026 10:00:00 GMT", of this second.
  virtual std::string_view date() const = 0;
  /// Null where there is no TLS connection.
  virtual const Peer* peer() const { return nullptr; }
  /// Resets the connection as soon as `check` fails, until the request is over and its response has arrived. An
  /// empty function withdraws the last check.
  virtual void watch(std::function<Result<void>()> /*check*/) {}
  virtual bool is_head() const { return false; }
};

inline bool is_body_too_large(const Error& error) { return error.slug == "request.body.large"; }

/// One request and its answer, for one handler. The handler answers once, or begins a stream and ends it by
/// returning; an error that it returns becomes a problem document, or breaks the stream off.
class Exchange {
 public:
  using Fields = boost::beast::http::fields;

  Exchange(Wire& wire, const Fields& fields, const Caller& caller, Match match, std::size_t body_bytes_max,
           std::string_view traceparent, Door door = Door::main, const Grant* session = nullptr)
      : wire_(wire),
        fields_(fields),
        caller_(caller),
        match_(std::move(match)),
        body_bytes_max_(body_bytes_max),
        trace_(Trace::of(traceparent)),
        door_(door),
        session_(session) {}
  Exchange(const Exchange&) = delete;

  // ---- the request
  const Caller& caller() const { return caller_; }
  Door door() const { return door_; }
  const Peer* peer() const { return wire_.peer(); }
  /// Of the console; null: the caller has none.
  const Grant* session() const { return session_; }
  const Match& match() const { return match_; }
  const std::string& parameter(std::size_t i) const { return match_.parameters[i]; }
  const Trace& trace() const { return trace_; }
  /// Empty when there is none.
  std::string_view field(boost::beast::http::field name) const;
  std::string_view field(std::string_view name) const;
  /// The values of all lines of that name, joined with commas (RFC 9110, 5.3).
  std::string list(boost::beast::http::field name) const;
  bool has_field(boost::beast::http::field name) const { return fields_.count(name) > 0; }
  /// invalid "request.media" (415) unless the body is of this media type, or of the other, and not compressed.
  Result<void> require_media(std::string_view type, std::string_view other = {}) const;
  /// The whole body, of as many bytes as the server takes of one request, or of `bytes_max`.
  /// invalid "request.body.large" (413).
  Task<std::string> body() { return body(body_bytes_max_); }
  Task<std::string> body(std::size_t bytes_max);
  /// What has come of the body, at least one byte and at most kPieceBytes, waiting for it; nothing at the end.
  Task<std::string> piece();
  /// The same into the caller's memory. Returns how many bytes came.
  Task<std::size_t> read_some(char* out, std::size_t size) { return wire_.read_body(out, size, Wire::Wanted::some); }
  bool is_head() const { return wire_.is_head(); }
  /// As Wire::watch.
  void watch(std::function<Result<void>()> check) { wire_.watch(std::move(check)); }

  // ---- the answer
  /// `value` must be free of line ends.
  void set_field(std::string_view name, std::string_view value);
  /// Header lines, each with its CRLF, that a problem document has too. They must be static.
  void set_standing_fields(std::string_view lines) { standing_ = lines; }
  void answer(unsigned status, std::string_view content_type, std::string body);
  /// A 200 whose body follows in pieces.
  Task<void> begin_stream(std::string_view content_type);
  /// A response whose body of exactly `size_bytes` follows in pieces.
  Task<void> begin_body(unsigned status, std::string_view content_type, std::uint64_t size_bytes);
  Task<void> send(std::string_view piece);

  // ---- for storing and replaying a response
  struct BodyDigest {
    Hash digest;
    std::uint64_t size_bytes = 0;
  };
  /// Makes body() record what it returns in body_digest().
  void digest_body() { digests_body_ = true; }
  const std::optional<BodyDigest>& body_digest() const { return body_digest_; }
  const std::string& answer_fields() const { return extra_; }
  void restore_fields(std::string answer_fields) { extra_ = std::move(answer_fields); }

  // ---- for the session
  enum class State : std::uint8_t { open, answered, streaming };
  State state() const { return state_; }
  unsigned status() const { return status_; }
  std::string& answer_body() { return body_; }
  /// Replaces whatever answer there was.
  void answer_problem(const Error& error);
  /// Status line and header, into `out`.
  void write_header(std::string& out, bool keep_alive) const;
  /// What follows the last piece of a stream.
  std::string_view end_of_stream() const { return chunked_ ? "0\r\n\r\n" : ""; }
  void set_keep_alive(bool keep) { keep_alive_ = keep; }
  /// False: a stream is ended by the connection's end, for a caller that knows no chunks (RFC 9112 §6.3).
  void set_chunked(bool chunked) { chunked_ = chunked; }
  bool is_conditional() const;

 private:
  Task<void> begin(unsigned status, std::string_view content_type);

  Wire& wire_;
  const Fields& fields_;
  const Caller& caller_;
  Match match_;
  std::size_t body_bytes_max_;
  Trace trace_;
  Door door_;
  const Grant* session_;
  State state_ = State::open;
  bool keep_alive_ = true;
  bool chunked_ = true;
  bool digests_body_ = false;
  std::optional<BodyDigest> body_digest_;
  unsigned status_ = 0;
  std::string_view content_type_, standing_;
  std::string extra_;
  std::string body_;
};

}  // namespace holdfast::server
