#include "server/cluster/log_feed.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include "server/cluster/peers.h"
#include "trustee/cluster.h"
#include "trustee/read/store_readers.h"
#include "trustee/replication.h"

namespace holdfast::server {
namespace {

class LogFeed {
 public:
  LogFeed(Core& core, Transport& transport, std::string id, std::uint64_t sent)
      : core_(core),
        trustee_(core.shared().service.trustee),
        transport_(transport),
        bell_(core.io()),
        id_(std::move(id)),
        sent_(sent) {}

  Async<void> run() {
    spawn(receive());
    spawn(send());
    int beats_left = 4;  // a follower that takes nothing must not hold up a handover
    for (Bell pause(core_.io()); running_ > 0;) {
      co_await pause.wait();
      if (core_.shared().stopping && appending_ == 0 && --beats_left == 0) transport_.close();
    }
  }

 private:
  void spawn(Async<void> work) {
    ++running_;
    boost::asio::co_spawn(core_.io(), std::move(work), [this](const std::exception_ptr& fault) {
      if (fault) transport_.close();
      --running_;
    });
  }

  Async<void> receive() {
    for (;;) {
      const auto frame = co_await read_peer_frame(transport_);
      if (!frame || !take(*frame)) break;
    }
    transport_.close();
  }

  bool take(ByteView frame) {
    ByteReader in(frame);
    const std::uint64_t followed = in.u64();
    for (std::uint64_t logs = in.varint(); logs > 0 && in.ok(); --logs) {
      const std::string module(in.sized());
      trustee_.replication().add_module_log(module, in.sized());
    }
    std::uint64_t count = 0;
    for (; in.ok() && !in.done() && !core_.shared().stopping; ++count) {
      const std::uint64_t tag = in.varint();
      auto entry = evidence::Entry::decode(in.sized());
      if (!entry) return false;
      ++appending_;
      spawn(append(tag, *std::move(entry)));
    }
    trustee_.replication().followers().hear(id_, followed, count);
    return in.ok();
  }

  /// Each waits by itself, so that one that wants witnesses holds up no other. Those of a frame share a sync.
  Async<void> append(std::uint64_t tag, evidence::Entry entry) {
    const auto appended = co_await trustee_.replication().take_entry(std::move(entry));
    put_varint(answers_, tag);
    if (appended) {
      answers_.push_back(static_cast<char>(PeerAnswer::recorded));
      put_u64(answers_, appended->index);
      put_u64(answers_, static_cast<std::uint64_t>(appended->at));
    } else if (evidence::lacks_witnesses(appended.error())) {
      answers_.push_back(static_cast<char>(PeerAnswer::unwitnessed));
      put_sized(answers_, appended.error().what);
    } else {
      answers_.push_back(static_cast<char>(PeerAnswer::refused));
    }
    --appending_;
    bell_.ring();
  }

  Async<void> send() {
    while (!core_.shared().stopping || appending_ > 0 || !answers_.empty()) {
      const bool is_sent = co_await send_news();
      if (!is_sent) break;
      co_await bell_.wait();
    }
    transport_.close();
  }

  /// Answers come behind the log, so a follower knows of every order that came before its release.
  Async<bool> send_news() {
    const Bytes answers = std::exchange(answers_, {});
    const std::uint64_t size = trustee_.log().size();
    for (;;) {
      const std::uint64_t end = std::min(size, sent_ + evidence::kTileWidth);
      Bytes frame;
      put_u64(frame, static_cast<std::uint64_t>(trustee_.replication().now()));
      put_u64(frame, size);
      put_varint(frame, end - sent_);
      const auto fill = [&] {
        return trustee_.log().entries(sent_, end, [&frame](std::uint64_t, ByteView entry) -> Result<bool> {
          put_sized(frame, entry);
          return true;
        });
      };
      Result<void> read;
      if (sent_ < size - size % evidence::kTileWidth) {  // a full bundle may be only in the store
        read = co_await trustee_.readers().run(fill);
      } else {
        read = fill();
      }
      if (!read) co_return false;
      sent_ = end;
      if (sent_ == size) frame += answers;
      const bool is_sent = co_await write_peer_frame(transport_, frame);
      if (!is_sent || sent_ == size) co_return is_sent;
      co_await boost::asio::post(core_.io(), trustee::kAwait);  // callers of this core go on meanwhile
    }
  }

  Core& core_;
  trustee::Trustee& trustee_;
  Transport& transport_;
  Bell bell_;
  const std::string id_;
  std::uint64_t sent_;  ///< entries of the log
  Bytes answers_;
  std::size_t running_ = 0, appending_ = 0;
};

}  // namespace

Async<void> feed_follower(Core& core, Transport& transport, ByteView greeting) {
  ByteReader in(greeting);
  const std::uint64_t followed = in.u64();
  LogFeed feed(core, transport, std::string(in.sized()), followed);
  if (in.done()) co_await feed.run();
}

}  // namespace holdfast::server
