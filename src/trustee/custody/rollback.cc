#include "trustee/custody/rollback.h"

#include <fmt/format.h>

#include <future>

#include "base/pause.h"
#include "base/service_status.h"
#include "evidence/formats/add_lineage.h"
#include "ledger/governance/custody.h"
#include "ledger/governance/lineage.h"
#include "trustee/impl.h"
#include "trustee/upkeep/recovery.h"

namespace holdfast::trustee {
namespace {

/// Ends when every witness has cosigned the whole log or has failed to. It deletes itself then.
class WitnessRound final : public ChainReturns<evidence::Sight> {
 public:
  static std::future<Result<void>> start(Trustee::Impl& self) {
    auto* const round = new WitnessRound;
    round->sight_.index = self.log().size() - 1;
    auto out = round->done_.get_future();
    self.role.leader().witnesses->append(&round->sight_, *round);
    return out;
  }
  void take_back(evidence::Sight*) override {
    const std::unique_ptr<WitnessRound> end(this);
    done_.set_value(sight_.result);
  }

 private:
  evidence::Sight sight_;
  std::promise<Result<void>> done_;
};

bool checks_rollback(const Trustee::Impl& self) {
  return self.state->ledger([](const ledger::Ledger& ledger) { return ledger.custody().checks_rollback; });
}

Result<void> rolled_back(const Trustee::Impl& self, const std::string& witness, std::uint64_t seen) {
  const std::uint64_t size = self.log().size();
  HF_TRY(const Hash root, self.log().root(size));
  return fail(Code::corrupt, "evidence.rollback", witness,
              fmt::format("this witness has seen {} entries, and this log of {} does not extend them, so the store is "
                          "an old copy. Put the newest one back, or append the missing entries with 'holdfast store "
                          "mark-restored --log COPY'.{} See 'Rollback check' in operate/backup.md",
                          seen, size,
                          seen < size ? ""
                                      : fmt::format(" If they are lost, the parties sign 'holdfast store declare-gap "
                                                    "{} {} {}'.",
                                                    size, seen, to_base64(root.view()))));
}

/// Empty if the quorum has cosigned. Otherwise it says for whom the server waits.
Result<std::string> ask_witnesses(Trustee::Impl& self, const WitnessPolicy& policy) {
  std::vector<evidence::WitnessStanding> standing;
  if (self.role.leader().witnesses) {
    const Result<void> round = WitnessRound::start(self).get();
    if (!round && !evidence::lacks_witnesses(round.error())) return std::unexpected(round.error());
    standing = self.role.leader().witnesses->standing();
  }
  std::vector<bool> is_configured, has_cosigned;
  std::pair<std::uint64_t, std::string> furthest;
  for (const WitnessPolicy::Witness& witness : policy.witnesses) {
    const auto found = std::ranges::find(standing, witness.key, &evidence::WitnessStanding::key);
    is_configured.push_back(found != standing.end());
    has_cosigned.push_back(found != standing.end() && found->size == self.log().size());
    if (found == standing.end()) continue;
    if (const auto& seen = found->other_size) furthest = std::max(furthest, {*seen, witness.name});
  }
  // One witness is enough to refuse, because the others may have missed the lost entries.
  if (!furthest.second.empty()) HF_CHECK(rolled_back(self, furthest.second, furthest.first));
  if (policy.is_met(is_configured)) return policy.is_met(has_cosigned) ? std::string() : policy.missing(has_cosigned);
  return fail(Code::invalid, "witness.unconfigured", "witnesses",
              "the server must ask the agreement's witnesses before it starts; add the addresses of " +
                  policy.missing(is_configured) + " to holdfast.yaml");
}

}  // namespace

Result<void> check_rollback(Trustee::Impl& self) {
  if (!checks_rollback(self) || (self.options.is_failover && is_restored(self.store) == false)) return {};
  HF_TRY(const auto active, self.active());
  WaitStatus waiting;
  do {
    HF_TRY(const std::string missing, ask_witnesses(self, active->plan->witnesses));
    if (missing.empty()) return {};
    if (waiting.set("waiting for witnesses: " + missing) && self.options.notice) {
      self.options.notice({"witness.waiting",
                           "the server starts when the witnesses have confirmed its log; waiting for " + missing,
                           true});
    }
  } while (pause_for(std::chrono::milliseconds(200), self.options.stop));
  return fail(Code::unavailable, "server.stopping", "", "the server was stopped while it waited for its witnesses");
}

void show_last_entries(Trustee::Impl& self) {
  if (self.role.leader().witnesses && checks_rollback(self))
    WitnessRound::start(self).wait_for(std::chrono::milliseconds(500));
}

evidence::LineageSource lineage_source(Trustee::Impl& self) {
  const auto length = [&self] {
    return self.state->ledger(
        [](const ledger::Ledger& ledger) { return ledger.adoptions().size() + ledger.custody().gaps.size(); });
  };
  const auto request = [&self](std::uint32_t version) -> Result<std::string> {
    evidence::AddLineage out{self.log().key().name(), {}};
    for (const std::string& path :
         self.state->ledger([&](const ledger::Ledger& ledger) { return ledger::lineage_paths(ledger, version); })) {
      HF_TRY(auto document, self.store.get_blob(path));
      out.documents.push_back(std::move(document).value_or(""));
    }
    return out.sign(*self.log_key);
  };
  return {length, request};
}

}  // namespace holdfast::trustee
