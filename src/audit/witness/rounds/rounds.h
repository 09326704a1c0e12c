#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "evidence/log.h"
#include "evidence/witnesses.h"
#include "fetch/http_client.h"
#include "audit/witness/rounds/pace.h"

namespace holdfast::witness {

struct RoundsOptions {
  std::chrono::milliseconds idle{1000};   ///< so often a log that grows is shown to them, when nobody waits for it
  std::chrono::milliseconds retry{1000};  ///< after a first failure; doubles with each, up to
  std::chrono::milliseconds retry_max{15'000};
  std::chrono::milliseconds patience{10'000};  ///< a witness that throttles for longer counts as away
  /// The shortest time between two requests to a witness, by the text of its key.
  std::map<std::string, std::chrono::microseconds> intervals{};
  evidence::LineageSource lineage{};
};

/// Has a log's checkpoints cosigned. One checkpoint at a time goes to all witnesses, each on its own thread; the next
/// is made when whoever waits for this one is answered. So thousands share it, and whoever is alone gets one at once.
class Rounds final : public evidence::Witnesses {
 public:
  /// Hears when one of them goes or comes back, and what is to be done. `urgent`: it was shown another history.
  using Notice = std::function<void(const std::string& what, bool urgent)>;

  /// Borrows `log` and `clock`.
  Rounds(evidence::Log& log, const std::vector<WitnessAddress>& witnesses, const Clock& clock, Notice notice,
         RoundsOptions options = {});
  /// Whoever still waits is told that the server is stopping.
  ~Rounds() override;

  void append(evidence::Sight* chain, ChainReturns<evidence::Sight>& back) override;
  Result<void> ready(const WitnessPolicy& policy) const override;
  std::optional<std::string> checkpoint(std::uint64_t size) const override;
  std::vector<evidence::WitnessStanding> standing() const override;

 private:
  using Steady = std::chrono::steady_clock;

  /// A checkpoint on its way to all.
  struct Round {
    std::uint64_t number = 0, size = 0;
    std::string note;
    UnixMillis begun = 0;
  };
  struct Peer {
    WitnessAddress address;
    std::uint64_t known = 0;  ///< its thread's own: what it signed last, as far as we know
    unsigned conflicts = 0;   ///< its thread's own: how often in a row it named another size
    Pace pace{};              ///< its thread's own
    std::uint64_t size = 0;
    std::optional<NoteSignature> cosignature{};  ///< of this round
    std::optional<Error> away{};                 ///< why its last try failed
    unsigned failures = 0;
    std::optional<UnixMillis> behind{};
    std::size_t lineage_sent = 1;  ///< its thread's own; a witness gets the first version from its operator
    std::optional<std::uint64_t> other_size{};
    std::thread thread{};
  };

  void begin_rounds();
  void serve(Peer& peer);
  /// No cosignature and no error: the request is to be repeated when the pace allows.
  using Reply = Result<std::optional<NoteSignature>>;
  Result<void> send_lineage(Peer& peer, fetch::HttpClient& client) const;
  Reply ask(Peer& peer, fetch::HttpClient& client, const Round& round) const;
  Reply exchange(Peer& peer, fetch::HttpClient& client, const Round& round) const;
  Reply on_throttled(Peer& peer, const fetch::Response& answer) const;
  static Reply on_conflict(Peer& peer, std::string_view body);
  void tell(const Peer& peer, const Error& error) const;

  // Under the lock.
  bool is_wanted() const { return !next_.empty(); }
  std::optional<Result<void>> judge(const WitnessPolicy* policy) const;
  Error away_error(const WitnessPolicy* policy) const;
  const Peer* find(const WitnessKey& key) const;
  /// Answers all who wait for this round and can be answered.
  void settle();
  void give_back(std::vector<evidence::Sight*>& waiting, const std::function<bool(evidence::Sight&)>& is_answered);

  evidence::Log& log_;
  const Clock& clock_;
  const Notice notice_;
  const RoundsOptions options_;

  mutable std::mutex mutex_;
  std::condition_variable wake_, wake_peers_;
  std::vector<std::unique_ptr<Peer>> peers_;
  std::shared_ptr<const Round> round_ = std::make_shared<const Round>();
  std::vector<evidence::Sight*> now_, next_;  ///< who waits for this round, and for one that is yet to begin
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace holdfast::witness
