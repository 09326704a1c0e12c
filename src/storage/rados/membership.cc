#include "storage/rados/membership.h"

#include <algorithm>

#include "base/pause.h"

namespace holdfast::storage {
namespace {

using ServerState = ServerInfo::State;

/// It has an attribute a server, sealed under the cluster key. The nonce is new each time, which is the heartbeat.
constexpr char kServers[] = "servers";
constexpr std::chrono::milliseconds kStepEvery{250}, kSayEvery{1000}, kAwayAfter{5000}, kRenewalPoll{40};

Bytes encode_presence(const Membership::Presence& said) {
  Bytes out(1, static_cast<char>(said.state));
  put_u64(out, said.renewed);
  for (const Bytes* part : {&said.name, &said.version, &said.application, &said.replaces}) put_sized(out, *part);
  return out;
}

/// A later version may say more behind it.
std::optional<Membership::Presence> decode_presence(ByteView bytes) {
  ByteReader in(bytes);
  Membership::Presence out;
  out.state = static_cast<ServerState>(in.u8());
  out.renewed = in.u64();
  for (Bytes* part : {&out.name, &out.version, &out.application, &out.replaces}) *part = in.sized();
  return in.ok() && out.state <= ServerState::away ? std::optional(out) : std::nullopt;
}

}  // namespace

Result<void> Membership::start() {
  HF_CHECK(step());
  thread_ = std::jthread([this](const std::stop_token& stop) {
    while (pause_for(kStepEvery, stop)) {
      auto done = step();
      const std::lock_guard lock(mutex_);
      health_ = std::move(done);
    }
  });
  return {};
}

Membership::~Membership() {
  thread_ = {};
  if (said_.state == ServerState::away || !health_) return;
  Presence last = said_;
  last.state = ServerState::away;
  static_cast<void>(say(last));  // without it the others notice some seconds later
}

Result<void> Membership::health() const {
  const std::lock_guard lock(mutex_);
  return health_;
}

/// A server that cannot renew says nothing, so it counts as away and holds no erasure up.
Result<void> Membership::step() {
  const std::lock_guard lock(step_mutex_);
  HF_CHECK(keyring_.refresh());
  if (options_.role == RadosOptions::Role::observer) return look();
  const auto ring = keyring_.current();
  Presence own{ServerState::joining, 0, options_.server, HOLDFAST_VERSION, {}, {}};
  if (ring->is_open) {
    HF_CHECK(keyring_.renew());
    own.state = claim_.leads() ? ServerState::leading : ServerState::following;
    own.renewed = keyring_.renewed().value_or(0);
  } else {
    HF_TRY(own.application, keyring_.application());
    if (const auto old = ring->members.find(options_.server_id); old != ring->members.end())
      own.replaces = old->second.public_key;
  }
  HF_CHECK(say(own));
  HF_CHECK(look());
  for (const auto& [id, each] : watched_) {
    // A twin with this server's id would take its place, and lock it out.
    if (!ring->is_open || id == options_.server_id || state_of(id, each) != ServerState::joining) continue;
    HF_CHECK(keyring_.admit(id, {each.said.name, each.said.application, {}}, each.said.replaces));
  }
  return {};
}

Result<void> Membership::say(const Presence& presence) {
  const auto now = std::chrono::steady_clock::now();
  if (presence == said_ && presence.state != ServerState::joining && now - said_at_ < kSayEvery) return {};
  Write write;
  write.set(options_.server_id.c_str(), seal(cluster_key_, options_.server_id, encode_presence(presence)));
  write.start(cluster_, kServers);
  // One whose answer did not come is said again in a second.
  if (const int result = write.wait(); result < 0 && result != -ETIMEDOUT) return cluster_.error(result, kServers);
  said_ = presence;
  said_at_ = now;
  return {};
}

Result<void> Membership::look() {
  Read read;
  read.attributes().start(cluster_, kServers);
  const int result = read.wait();
  if (result == -ENOENT) return {};
  if (result < 0) return cluster_.error(result, kServers);
  const std::lock_guard lock(mutex_);
  std::erase_if(watched_, [&read](const auto& each) { return !read.all_attributes().contains(each.first); });
  for (const auto& [id, sealed] : read.all_attributes()) {
    const auto plain = unseal(cluster_key_, id, sealed);
    auto said = plain ? decode_presence(*plain) : std::nullopt;
    if (!said) continue;  // no server of this store wrote it
    watched_[id].said = *std::move(said);
    watched_[id].silence.see(sealed, 2 * kStepEvery);
  }
  return {};
}

ServerState Membership::state_of(const std::string& id, const Watched& watched) const {
  const ServerState said = watched.said.state;
  if (id == options_.server_id || said == ServerState::away) return said;
  const bool is_replaced = said == ServerState::leading && claim_.leads();
  if (is_replaced || watched.silence.length() >= std::max(kAwayAfter, options_.silence)) return ServerState::away;
  return watched.silence.changes() == 0 ? ServerState::unknown : said;
}

std::vector<ServerInfo> Membership::servers() const {
  const auto ring = keyring_.current();
  const std::lock_guard lock(mutex_);
  std::vector<ServerInfo> out;
  for (const auto& [id, each] : watched_) {
    const ServerState state = state_of(id, each);
    const bool is_member = ring->members.contains(id);
    if (!is_member && state == ServerState::away) continue;
    const std::uint64_t behind = ring->generation - std::min(each.said.renewed, ring->generation);
    out.push_back({id, each.said.name, each.said.version, state, is_member ? behind : 0});
  }
  for (const auto& [id, member] : ring->members) {
    if (!watched_.contains(id)) out.push_back({id, member.name, "", ServerState::away, ring->generation});
  }
  std::ranges::sort(out, {}, &ServerInfo::name);
  return out;
}

bool Membership::has_key_holder() const {
  return std::ranges::any_of(
      servers(), [](const ServerInfo& each) { return each.can_lead() || each.state == ServerState::unknown; });
}

Result<void> Membership::await_renewals() {
  const auto end = std::chrono::steady_clock::now() + std::max(kAwayAfter, options_.silence) + 2 * cluster_.patience();
  for (;; std::this_thread::sleep_for(kRenewalPoll)) {
    HF_CHECK(step());
    const auto all = servers();
    const auto late = std::ranges::find_if(
        all, [](const ServerInfo& each) { return each.keys_behind > 0 && each.state != ServerState::away; });
    if (late == all.end()) return {};
    if (std::chrono::steady_clock::now() < end) continue;
    return fail(Code::unavailable, "storage.server.behind", late->name,
                "this server is running and has not destroyed its old key; check its log, and request the erasure again", 5);
  }
}

Result<void> Membership::forget(const std::string& id) {
  const auto all = servers();
  const auto gone = std::ranges::find(all, id, &ServerInfo::id);
  if (gone == all.end()) {
    return fail(Code::not_found, "storage.server.unknown", id,
                "no server has this id; 'holdfast store servers' lists them");
  }
  if (gone->state != ServerState::away) {
    return fail(Code::conflict, "storage.server.needed", gone->name, "this server is running; stop it first");
  }
  if (std::ranges::none_of(all, &ServerInfo::can_lead)) {
    return fail(Code::conflict, "storage.server.needed", gone->name,
                "no other server is running, so this one may be the last that can open the store; start another first");
  }
  HF_CHECK(keyring_.remove(id));
  Write write;
  write.unset(id.c_str()).start(cluster_, kServers);
  static_cast<void>(write.wait());  // what is left of a server that is no member is not shown
  return step();
}

}  // namespace holdfast::storage
