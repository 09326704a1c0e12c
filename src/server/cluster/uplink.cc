#include "server/cluster/uplink.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include "trustee/replication.h"

namespace holdfast::server {

using trustee::Async;
using trustee::Task;

namespace {

std::unexpected<Error> not_taken() {
  return fail(Code::unavailable, "cluster.entry", "",
              "the leader did not accept this entry, and will handle the request itself", 1);
}

std::unexpected<Error> link_lost() {
  return fail(Code::unavailable, "cluster.link", "",
              "this server lost its connection to the leader, and no data was released; try again", 1);
}

Result<evidence::Appended> read_answer(ByteReader& in) {
  switch (static_cast<PeerAnswer>(in.u8())) {
    case PeerAnswer::recorded:
      return evidence::Appended{in.u64(), static_cast<UnixMillis>(in.u64())};
    case PeerAnswer::unwitnessed:
      return fail(Code::unavailable, "witness.away", "", std::string(in.sized()), 1);
    case PeerAnswer::refused:
      break;
  }
  return not_taken();
}

void give_back(evidence::Append& append, Result<evidence::Appended> result) {
  append.result = std::move(result);
  append.back->take_back(&append);
}

}  // namespace

/// The leader's time as of its last frame. It is never ahead, so no run seems to begin after its entry.
UnixMillis Uplink::now() const { return leader_time_.load(std::memory_order_relaxed); }

void Uplink::append(evidence::Append* chain, evidence::Returns& back) {
  boost::asio::post(loop_, [this, chain, &back]() mutable {
    while (chain) {
      evidence::Append& append = *chain;
      chain = std::exchange(append.next, nullptr);
      append.back = &back;
      hand_in(append);
    }
    bell_.ring();
  });
}

void Uplink::hand_in(evidence::Append& append) {
  Bytes json;
  if (!is_open_ || !append.entry.encode_to(json)) return give_back(append, not_taken());
  put_varint(unsent_, next_tag_);
  put_sized(unsent_, json);
  waiting_.emplace(next_tag_++, &append);
}

Async<void> Uplink::send(trustee::Trustee& trustee) {
  while (is_open_) {
    Bytes frame;
    put_u64(frame, trustee.replication().followed());
    const auto logs = trustee.replication().take_module_logs();
    put_varint(frame, logs.size());
    for (const auto& [module, lines] : logs) {
      put_sized(frame, module);
      put_sized(frame, lines);
    }
    frame += std::exchange(unsent_, {});
    const bool is_sent = co_await write_peer_frame(upstream_.transport(), frame);
    if (!is_sent) break;
    co_await bell_.wait();
  }
}

Result<bool> Uplink::take(ByteView frame, trustee::Trustee& trustee) {
  heard_ = std::chrono::steady_clock::now();
  ByteReader in(frame);
  leader_time_ = static_cast<UnixMillis>(in.u64());
  const std::uint64_t size = in.u64();
  std::vector<ByteView> entries;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) entries.push_back(in.sized());
  HF_CHECK(trustee.replication().follow_log(entries));
  while (!in.done()) {
    const auto found = waiting_.find(in.varint());
    auto answer = read_answer(in);
    if (!in.ok() || found == waiting_.end()) return link_lost();
    give_back(*found->second, std::move(answer));
    waiting_.erase(found);
  }
  return trustee.replication().followed() == size;
}

Task<void> Uplink::run(const LeaderAddress& leader, trustee::Trustee& trustee,
                       const std::function<void(bool)>& on_current) {
  heard_ = std::chrono::steady_clock::now();
  Bytes greeting;
  put_u64(greeting, trustee.replication().followed());
  put_sized(greeting, id_);
  is_open_ = co_await upstream_.open(leader, PeerPurpose::log, greeting);
  if (!is_open_) co_return Result<void>{};
  bool is_sending = true;
  boost::asio::co_spawn(loop_, send(trustee), [&](const std::exception_ptr&) {
    is_sending = false;
    close();
  });
  Result<bool> caught_up = false;
  for (bool is_told = false; caught_up;) {
    const auto frame = co_await read_peer_frame(upstream_.transport());
    if (!frame) break;
    caught_up = take(*frame, trustee);
    if (caught_up && *caught_up && !std::exchange(is_told, true)) on_current(true);
  }
  on_current(false);
  is_open_ = false;
  close();
  unsent_.clear();
  for (const auto& [tag, append] : std::exchange(waiting_, {})) give_back(*append, link_lost());
  bell_.ring();
  Bell pause(loop_);
  while (is_sending) co_await pause.wait();
  HF_CO_CHECK(std::move(caught_up));
  co_return Result<void>{};
}

}  // namespace holdfast::server
