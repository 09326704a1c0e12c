#include "audit/witness/rounds/rounds.h"

#include <algorithm>
#include <charconv>

#include "base/hash.h"
#include "base/plain.h"
#include "evidence/formats/add_checkpoint.h"

namespace holdfast::witness {
namespace {

using evidence::Sight;

/// What a witness answers is a few lines.
constexpr std::size_t kAnswerBytesMax = 64u << 10;
constexpr unsigned kConflictsMax = 4;

/// The witness saw something that this log's own tree does not hold.
std::unexpected<Error> other_history(const std::string& name, std::string what) {
  return fail(Code::corrupt, "witness.history", name,
              std::move(what) +
                  ". Either an older copy of the store was restored, or another server signs with this log's key; find "
                  "out which before you do anything else");
}

bool is_other_history(const Error& error) { return error.slug == "witness.history"; }

std::string url_of(const WitnessAddress& address, const std::string& path = "/add-checkpoint") {
  std::string out = address.url;
  while (out.ends_with('/')) out.pop_back();
  return out + path;
}

fetch::HttpOptions http_options() {
  fetch::HttpOptions out;
  out.connect_timeout = std::chrono::seconds(3);
  out.timeout = std::chrono::seconds(5);
  out.body_bytes_max = kAnswerBytesMax;
  return out;
}

}  // namespace

Rounds::Rounds(evidence::Log& log, const std::vector<WitnessAddress>& witnesses, const Clock& clock, Notice notice,
               RoundsOptions options)
    : log_(log), clock_(clock), notice_(std::move(notice)), options_(std::move(options)) {
  for (const WitnessAddress& address : witnesses) {
    const auto interval = options_.intervals.find(address.key.text());
    const Pace pace = interval == options_.intervals.end() ? Pace() : Pace(interval->second);
    peers_.push_back(std::make_unique<Peer>(Peer{.address = address, .pace = pace}));
  }
  for (const auto& peer : peers_) peer->thread = std::thread([this, raw = peer.get()] { serve(*raw); });
  thread_ = std::thread([this] { begin_rounds(); });
}

Rounds::~Rounds() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    const auto end = [](Sight& sight) {
      sight.result = fail(Code::unavailable, "witness.away", "", "the server is stopping; try again", 1);
      return true;
    };
    give_back(now_, end);
    give_back(next_, end);
  }
  wake_.notify_all();
  wake_peers_.notify_all();
  thread_.join();
  for (const auto& peer : peers_) peer->thread.join();
}

// ---- Those who wait

void Rounds::append(Sight* chain, ChainReturns<Sight>& back) {
  const std::lock_guard lock(mutex_);
  const std::size_t waited = now_.size();
  while (chain) {
    Sight* const sight = chain;
    chain = std::exchange(sight->next, nullptr);
    sight->back = &back;
    (sight->index < round_->size ? now_ : next_).push_back(sight);
  }
  // Most come for the next round: only those of this one are looked at here.
  if (now_.size() != waited) settle();
  if (is_wanted()) wake_.notify_one();
}

/// One answer for all who wait by the same policy; nothing while it is open.
std::optional<Result<void>> Rounds::judge(const WitnessPolicy* policy) const {
  const auto signed_now = [](const Peer* peer) { return peer && peer->cosignature; };
  const auto may_sign = [](const Peer* peer) { return peer && (peer->cosignature || !peer->away); };
  if (!policy) {
    const auto all = [&](const auto& is) {
      return std::ranges::all_of(peers_, [&](const auto& p) { return is(&*p); });
    };
    const auto none = std::ranges::none_of(peers_, [&](const auto& p) { return may_sign(&*p); });
    if (none) return Result<void>(std::unexpected<Error>(away_error(policy)));
    if (all([&](const Peer* p) { return signed_now(p) || !may_sign(p); })) return Result<void>();
    return std::nullopt;
  }
  std::vector<bool> has, may;
  for (const WitnessPolicy::Witness& witness : policy->witnesses) {
    const Peer* const peer = find(witness.key);
    has.push_back(signed_now(peer));
    may.push_back(may_sign(peer));
  }
  if (policy->is_met(has)) return Result<void>();
  if (!policy->is_met(may)) return Result<void>(std::unexpected<Error>(away_error(policy)));
  return std::nullopt;
}

Error Rounds::away_error(const WitnessPolicy* policy) const {
  std::string who;
  const auto add = [&who](const std::string& name, const std::string& why) {
    who += (who.empty() ? "'" : ", '") + name + "' (" + why + ")";
  };
  for (const WitnessPolicy::Witness& witness : policy ? policy->witnesses : std::vector<WitnessPolicy::Witness>()) {
    const Peer* const peer = find(witness.key);
    if (!peer) add(witness.name, "holdfast.yaml has no address for it");
    if (peer && peer->away) add(witness.name, std::string(peer->away->slug));
  }
  return {Code::unavailable, "witness.away", "",
          "data is released only after witnesses have cosigned its entry, and too many are unreachable: waiting for " +
              (who.empty() ? std::string("all of them") : who) +
              (policy ? "; the agreement requires " + policy->text() : std::string()),
          static_cast<int>(std::max<std::int64_t>(1, options_.retry.count() / 1000))};
}

const Rounds::Peer* Rounds::find(const WitnessKey& key) const {
  const auto found = std::ranges::find_if(
      peers_, [&](const auto& peer) { return peer->address.key.id() == key.id() && peer->address.key == key; });
  return found == peers_.end() ? nullptr : found->get();
}

Result<void> Rounds::ready(const WitnessPolicy& policy) const {
  const std::lock_guard lock(mutex_);
  std::vector<bool> may;
  for (const WitnessPolicy::Witness& witness : policy.witnesses) {
    const Peer* const peer = find(witness.key);
    may.push_back(peer && !peer->away);
  }
  if (policy.is_met(may)) return {};
  return std::unexpected<Error>(away_error(&policy));
}

void Rounds::settle() {
  const WitnessPolicy* policy = nullptr;
  std::optional<std::optional<Result<void>>> verdict;
  give_back(now_, [&](Sight& sight) {
    if (!verdict || sight.policy != policy) verdict.emplace(judge(policy = sight.policy));
    if (!*verdict) return false;
    sight.result = **verdict;
    return true;
  });
  if (now_.empty() && is_wanted()) wake_.notify_one();
}

/// Those who are answered leave `waiting`, each event loop's in one chain.
void Rounds::give_back(std::vector<Sight*>& waiting, const std::function<bool(Sight&)>& is_answered) {
  std::vector<std::pair<ChainReturns<Sight>*, Chain<Sight>>> going_back;
  std::erase_if(waiting, [&](Sight* sight) {
    if (!is_answered(*sight)) return false;
    auto place = std::ranges::find(going_back, sight->back, [](const auto& pair) { return pair.first; });
    if (place == going_back.end()) place = going_back.insert(place, {sight->back, {}});
    place->second.push(sight, sight);
    return true;
  });
  for (const auto& [back, chain] : going_back) back->take_back(chain.first);
}

// ---- The thread that begins rounds

void Rounds::begin_rounds() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    wake_.wait_for(lock, options_.idle, [this] { return stopping_ || (is_wanted() && now_.empty()); });
    if (stopping_) return;
    if (!now_.empty() || log_.size() <= round_->size) continue;
    lock.unlock();
    // Signed over all that is on disk by now, so over all who wait.
    auto note = log_.checkpoint();
    const auto tree = note ? evidence::open_checkpoint(*note, log_.key())
                           : Result<evidence::Checkpoint>(std::unexpected<Error>(note.error()));
    lock.lock();
    if (!tree) {
      give_back(next_, [&](Sight& sight) {
        sight.result = std::unexpected<Error>(tree.error());
        return true;
      });
      continue;
    }
    round_ = std::make_shared<const Round>(Round{round_->number + 1, tree->size, *std::move(note), clock_.now()});
    for (const auto& peer : peers_) {
      peer->cosignature.reset();
      if (!peer->behind) peer->behind = round_->begun;
    }
    const auto due = std::ranges::partition(next_, [&](const Sight* s) { return s->index >= round_->size; });
    now_.insert(now_.end(), due.begin(), due.end());
    next_.erase(due.begin(), due.end());
    wake_peers_.notify_all();
    settle();
  }
}

// ---- Each witness's thread

void Rounds::serve(Peer& peer) {
  fetch::HttpClient client(http_options());
  std::uint64_t done = 0;
  std::unique_lock lock(mutex_);
  for (;;) {
    wake_peers_.wait(lock, [&] { return stopping_ || round_->number > done; });
    // The round is chosen after the pause, so a slow witness skips the rounds that did not need it.
    if (Steady::now() < peer.pace.next()) wake_peers_.wait_until(lock, peer.pace.next(), [this] { return stopping_; });
    if (stopping_) return;
    const std::shared_ptr<const Round> round = round_;
    lock.unlock();
    auto cosignature = ask(peer, client, *round);
    if (!cosignature) tell(peer, cosignature.error());
    lock.lock();
    if (cosignature && !*cosignature) continue;
    if (cosignature) {
      const bool was_away = peer.away.has_value();
      done = round->number;
      peer.away.reset();
      peer.other_size.reset();
      peer.failures = 0;
      peer.size = round->size;
      if (round == round_) peer.cosignature = *std::move(cosignature);
      peer.behind = round == round_ ? std::nullopt : std::optional(round_->begun);
      settle();
      if (was_away) notice_("witness '" + peer.address.key.name() + "' cosigns again", false);
      continue;
    }
    if (is_other_history(cosignature.error())) peer.other_size = peer.known;
    // Its operator may restart it with the agreement, after which it can accept a new key or a gap.
    peer.lineage_sent = 1;
    // An outage must not hide a fork from the status; only a cosignature clears that.
    if (!peer.away || !is_other_history(*peer.away)) peer.away = std::move(cosignature).error();
    settle();
    const auto pause = std::min(options_.retry * (1 << std::min(peer.failures++, 10u)), options_.retry_max);
    wake_peers_.wait_for(lock, pause, [this] { return stopping_; });
  }
}

Result<void> Rounds::send_lineage(Peer& peer, fetch::HttpClient& client) const {
  const std::size_t length = options_.lineage.length ? options_.lineage.length() : 0;
  if (length <= peer.lineage_sent) return {};
  const std::string path = "/" + to_hex(sha256(log_.key().name()).view()) + "/lineage";
  HF_TRY(const auto position, client.send({"GET", url_of(peer.address, path), {}, {}}));
  std::uint32_t version = 0;
  if (position.ok()) std::from_chars(position.body.data(), position.body.data() + position.body.size(), version);
  if (version > 0) {
    HF_TRY(std::string request, options_.lineage.request(version));
    HF_TRY(const auto answer, client.send({"POST", url_of(peer.address, "/add-lineage"), {}, std::move(request)}));
    if (answer.ok()) peer.known = 0;  // A gap may have set it back.
    if (!answer.ok() && peer.failures == 0) {
      notice_("witness '" + peer.address.key.name() +
                  "' does not follow the agreement: " + to_plain(answer.body.substr(0, answer.body.find('\n'))),
              false);
    }
  }
  peer.lineage_sent = length;
  return {};
}

/// Once more at once if the first try found a connection that the witness had closed meanwhile.
Rounds::Reply Rounds::ask(Peer& peer, fetch::HttpClient& client, const Round& round) const {
  auto answer = exchange(peer, client, round);
  if (answer || !fetch::is_connection_lost(answer.error())) return answer;
  return exchange(peer, client, round);
}

Rounds::Reply Rounds::exchange(Peer& peer, fetch::HttpClient& client, const Round& round) const {
  const std::string& name = peer.address.key.name();
  HF_CHECK(send_lineage(peer, client));
  if (peer.known > round.size) {
    return other_history(name, "it has seen " + std::to_string(peer.known) + " entries of this log, which has " +
                                   std::to_string(round.size));
  }
  evidence::AddCheckpoint request{peer.known, {}, round.note};
  HF_TRY(request.proof, log_.consistency(peer.known, round.size));
  const Steady::time_point sent = Steady::now();
  HF_TRY(const auto answer, client.send({"POST", url_of(peer.address), {}, request.encode()}));
  if (answer.status == 429 || (answer.status == 503 && answer.retry_after().count() > 0)) {
    return on_throttled(peer, answer);
  }
  peer.pace.on_accepted(sent);
  if (answer.status == 409) return on_conflict(peer, answer.body);
  peer.conflicts = 0;
  if (answer.status == 200) {
    // "The client MAY concatenate it to the checkpoint": lines of unknown keys are passed over.
    HF_TRY(const Note note, Note::parse(round.note + answer.body));
    for (const NoteSignature& signature : note.signatures) {
      if (!peer.address.key.verifies(note.text, signature)) continue;
      peer.known = round.size;
      return signature;
    }
    return fail(Code::corrupt, "witness.answer", name,
                "it responded without a valid cosignature; check its key in holdfast.yaml");
  }
  if (answer.status == 422) {
    return other_history(name, "it has seen " + std::to_string(peer.known) +
                                   " entries under this log's name, and this log does not extend them");
  }
  return fail(Code::unavailable, "witness.refused", name,
              "it returned " + std::to_string(answer.status) +
                  (answer.status == 404 || answer.status == 403
                       ? ": it does not know this log; give its operator " + log_.key().text() +
                             ", unless the parties have replaced that key"
                       : "; ask its operator for the reason"));
}

Rounds::Reply Rounds::on_throttled(Peer& peer, const fetch::Response& answer) const {
  peer.pace.on_throttled(Steady::now(), answer.retry_after());
  if (peer.pace.stalled() <= options_.patience) return std::nullopt;
  const auto stalled = std::chrono::duration_cast<std::chrono::seconds>(peer.pace.stalled());
  return fail(Code::unavailable, "witness.refused", peer.address.key.name(),
              "it returned " + std::to_string(answer.status) + " and accepts no request for " +
                  std::to_string(stalled.count()) + " s or more; ask its operator for a higher rate limit");
}

/// A 409 names the size that the witness cosigned last. Earlier versions of tlog-witness also prescribed 409 for
/// another root at the same size, and some witnesses send that without a size.
Rounds::Reply Rounds::on_conflict(Peer& peer, std::string_view body) {
  const std::string& name = peer.address.key.name();
  body = body.substr(0, body.find_last_not_of(" \r\n") + 1);
  std::uint64_t size = 0;
  const auto read = std::from_chars(body.data(), body.data() + body.size(), size);
  if (read.ec != std::errc{} || read.ptr != body.data() + body.size()) {
    return other_history(name,
                         "possible fork: it returned 409 without a size, as a witness does when it has cosigned a "
                         "different root for this log");
  }
  if (size == peer.known) {
    return other_history(name, "it has seen another log of " + std::to_string(size) + " entries under this name");
  }
  peer.known = size;
  if (++peer.conflicts < kConflictsMax) return std::nullopt;
  peer.conflicts = 0;
  return fail(Code::unavailable, "witness.refused", name,
              "it reports a different size each time; check that its address leads to a single witness");
}

/// Once for each failure of another kind.
void Rounds::tell(const Peer& peer, const Error& error) const {
  {
    const std::lock_guard lock(mutex_);
    if (peer.away && (peer.away->slug == error.slug || is_other_history(*peer.away))) return;
  }
  notice_("witness '" + peer.address.key.name() + "' does not cosign: " + error.text(), is_other_history(error));
}

std::optional<std::string> Rounds::checkpoint(std::uint64_t size) const {
  const std::lock_guard lock(mutex_);
  if (round_->size < size || round_->note.empty()) return std::nullopt;
  Note lines;
  for (const auto& peer : peers_) {
    if (peer->cosignature) lines.signatures.push_back(*peer->cosignature);
  }
  return round_->note + lines.encode().substr(1);
}

std::vector<evidence::WitnessStanding> Rounds::standing() const {
  const std::lock_guard lock(mutex_);
  std::vector<evidence::WitnessStanding> out;
  for (const auto& peer : peers_) {
    out.push_back({peer->address.key.name(), peer->address.url, peer->size, peer->behind,
                   peer->away ? peer->away->text() : std::string(), peer->other_size, peer->address.key});
  }
  return out;
}

}  // namespace holdfast::witness
