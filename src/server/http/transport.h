#pragma once

#include <openssl/ssl.h>

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <string>
#include <string_view>

#include "trustee/loops/task.h"

namespace holdfast::server {

using Tcp = boost::asio::ip::tcp;
/// Of a connection, on its core's loop.
using Socket = boost::asio::basic_stream_socket<Tcp, trustee::Executor>;

/// The bytes of one connection, under TLS or in the clear. OpenSSL takes what the loop received, and sends by
/// itself, so that a request costs one receive and its answer one send.
class Transport {
 public:
  using error_code = boost::system::error_code;
  struct Moved {
    error_code error;
    std::size_t bytes = 0;
  };
  /// Whether what is read has probably come: then it is tried before it is waited for.
  enum class Likely : std::uint8_t { here, later };

  /// `tls` null: in the clear.
  Transport(Socket socket, std::shared_ptr<boost::asio::ssl::context> tls);

  trustee::Async<error_code> handshake();
  /// Some bytes, at least one; an error at the end of the stream too.
  trustee::Async<Moved> read(char* out, std::size_t size, Likely likely);
  /// All of them.
  trustee::Async<error_code> write(std::string_view bytes);
  /// Sends what the kernel takes without waiting, and returns the rest, which must go to write() next. That call also
  /// reports any error.
  std::string_view write_now(std::string_view bytes);
  /// From now on the other side sees a reset, not an end, unless end_writing() came before: of an answer that the
  /// connection's end delimits, it could not tell a part from the whole. Holds when the process is killed, too.
  void reset_unless_ended();
  /// No more will be written. What still comes can be read with read_raw(), undeciphered.
  void end_writing();
  trustee::Async<Moved> read_raw(char* out, std::size_t size);

  /// Has nothing come that is not read yet, not even the connection's end?
  bool is_quiet();
  /// How many bytes the kernel has taken and the other side has not acknowledged.
  std::size_t unsent() const;
  /// From now on close() sends a reset, and none of them.
  void drop_unsent();

  /// Ends a wait with operation_aborted; more may be read and written then.
  void cancel();
  void close();
  /// Gives back the memory that a connection needs only while something moves on it.
  void release_buffers();

  bool secure() const { return tls_ != nullptr; }
  const SSL* tls() const { return tls_.get(); }
  SSL* tls() { return tls_.get(); }

 private:
  struct Free {
    void operator()(SSL* tls) const { SSL_free(tls); }
  };
  /// Until OpenSSL can go on after it answered `outcome`.
  trustee::Async<error_code> wait_after(int outcome);
  /// The buffer for the next receive. It discards the last one's bytes.
  boost::asio::mutable_buffer receive_buffer();
  void set_linger(bool reset);

  // What OpenSSL calls, its BIO_METHOD.
  static const BIO_METHOD* method();
  static int take(BIO* bio, char* out, int size);
  static int send(BIO* bio, const char* bytes, int size);
  static long control(BIO* bio, int command, long number, void* pointer);

  Socket socket_;
  std::shared_ptr<boost::asio::ssl::context> context_;
  std::unique_ptr<SSL, Free> tls_;
  std::string received_;  ///< room for one receive; from next_ to end_ what OpenSSL has not taken yet
  std::size_t next_ = 0, end_ = 0;
  std::size_t written_in_turn_ = 0;  ///< since `write` last let other connections run
  bool resets_ = false;
};

}  // namespace holdfast::server
