#include "storage/rados/claim.h"

#include "base/pause.h"
#include "base/retry.h"
#include "base/secret.h"

namespace holdfast::storage {
namespace {

// Attributes of the head. `term` is empty while nobody leads; `client` is whom the next leader has to fence.
constexpr char kTerm[] = "term", kBeat[] = "beat", kLeaderId[] = "leader", kLeaderName[] = "name", kClient[] = "client",
               kAddresses[] = "addresses";
constexpr std::size_t kTermBytes = 8;
/// A leader that has not reached the cluster for so long connects anew.
constexpr std::chrono::minutes kUnheardMax{2};

}  // namespace

Claim::Claim(Cluster& cluster, std::string object, const RadosOptions& options)
    : cluster_(cluster), options_(options), object_(std::move(object)), term_(to_hex(random_bytes(kTermBytes))) {}

Result<Leader> Claim::contend(const std::string& addresses, bool may_take) {
  HF_ASSERT(!has_won_);
  heard_ = std::chrono::steady_clock::now();
  Read read;
  read.attributes().start(cluster_, object_);
  if (const int result = read.wait(); result < 0) return cluster_.error(result, object_);
  const std::string term = read.attribute(kTerm);
  silence_.see(read.attribute(kBeat), options_.silence / 4);
  if (term != term_) {  // else this server has won already, and the answer was lost
    const bool is_gone =
        term.empty() || read.attribute(kLeaderId) == options_.server_id || silence_.length() >= options_.silence;
    if (!is_gone) return Leader{false, term, read.attribute(kLeaderName), read.attribute(kAddresses)};
    if (!may_take) return Leader{};
    HF_CHECK(cluster_.fence(read.attribute(kClient)));
    Write write;
    write.require(kTerm, term).require(kClient, read.attribute(kClient));
    write.set(kTerm, term_).set(kBeat, next_beat()).set(kClient, cluster_.address()).set(kAddresses, addresses);
    write.set(kLeaderId, options_.server_id).set(kLeaderName, options_.server).start(cluster_, object_);
    const int result = write.wait();
    if (is_lost_race(result) || result == -ETIMEDOUT) return Leader{};
    if (result < 0) return cluster_.error(result, object_, true);
  }
  has_won_ = true;
  keeper_ = std::jthread([this](const std::stop_token& stop) { keep(stop); });
  return Leader{true, term_, options_.server, addresses};
}

Result<void> Claim::take() {
  for (;; std::this_thread::sleep_for(options_.silence / 40)) {
    HF_TRY(const Leader leader, contend("", true));
    if (leader.is_self) return {};
    if (silence_.changes() < 2) continue;  // one heartbeat may have been a dead server's last
    return fail(Code::unavailable, "storage.busy", leader.name,
                "this server has the store open; stop it and its followers first", kRetryNever);
  }
}

void Claim::keep(const std::stop_token& stop) {
  while (pause_for(options_.silence / 6, stop) && !is_lost()) {
    const auto sent = std::chrono::steady_clock::now();
    Write write;
    write.require(kTerm, term_).set(kBeat, next_beat()).start(cluster_, object_);
    const int result = write.wait();
    if (result == 0) heard_ = sent;
    if (is_lost_race(result) || result == -ESHUTDOWN) is_lost_ = true;  // the latter: it is fenced
  }
}

bool Claim::is_lost() const {
  if (has_won_ && std::chrono::steady_clock::now() - heard_.load() > kUnheardMax) is_lost_ = true;
  return is_lost_;
}

Result<void> Claim::check() const {
  if (leads()) return {};
  return fail(Code::unavailable, "storage.rados.overtaken", object_, "another server is now the leader; try again", 1);
}

Claim::~Claim() {
  keeper_ = {};
  if (!leads()) return;
  Write write;
  write.require(kTerm, term_).set(kTerm, "");
  if (cluster_.unanswered() == 0) write.set(kClient, "");  // else a write may still be on its way
  write.start(cluster_, object_);
  static_cast<void>(write.wait());
}

}  // namespace holdfast::storage
