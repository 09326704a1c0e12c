// Step 8 of flows that are `witnessed`: what is on record leaves once strangers have seen that it is. So a trustee that
// shows two histories gets nothing out by them: its witnesses cosign one.
#include "trustee/impl.h"
#include "trustee/read/evidence.h"
#include "trustee/upkeep/key_monitor.h"

namespace holdfast::trustee {
namespace {

tl::unexpected<Error> no_witnesses(const WitnessPolicy& policy) {
  return fail(Code::unavailable, "witness.away", "",
              "witnesses must cosign the log entry before this data is released, but holdfast.yaml names none; the "
              "agreement requires " +
                  policy.text(),
              5);
}

}  // namespace

Result<void> Trustee::Impl::has_witnesses(const Active& active, const agreement::Flow& flow) const {
  if (!flow.witnessed || !role.is_leader()) return {};
  if (options.keys) HF_CHECK(options.keys->can_sign());  // witnesses cosign only what the log has signed
  const WitnessPolicy& policy = active.plan->witnesses;
  const auto& witnesses = role.leader().witnesses;
  return witnesses ? witnesses->ready(policy) : no_witnesses(policy);
}

Task<void> Trustee::Impl::seen(std::shared_ptr<const Active> active, std::uint64_t index) {
  if (!role.is_leader()) co_return Result<void>{};  // the leader has waited for the witnesses before it answered
  const WitnessPolicy& policy = active->plan->witnesses;
  const auto& witnesses = role.leader().witnesses;
  if (!witnesses) co_return no_witnesses(policy);
  Seeing seeing;
  seeing.index = index;
  seeing.policy = &policy;
  co_await SeeingTurns::pass(*witnesses, seeing);
  co_return std::move(seeing.result);
}

Task<std::string> Evidence::checkpoint() {
  const std::uint64_t size = impl_->log().size();
  const auto& witnesses = impl_->role.leader().witnesses;
  auto& signing = impl_->role.leader().signing;
  const auto sign = [this, size] { return impl_->log().checkpoint_covering(size); };
  if (!witnesses || size == 0) co_return co_await await_job(signing, sign);
  const auto active = impl_->state->active();
  Seeing seeing;
  seeing.index = size - 1;
  if (active && !active->plan->witnesses.empty()) seeing.policy = &active->plan->witnesses;
  co_await SeeingTurns::pass(*witnesses, seeing);
  // With too few witnesses there it says so itself, by what stands beneath it.
  if (auto cosigned = witnesses->checkpoint(size)) co_return *std::move(cosigned);
  co_return co_await await_job(signing, sign);
}

Task<evidence::TlogProof> Evidence::proof(std::uint64_t index) {
  const evidence::Log& log = impl_->log();
  const auto read_proof = [&] { return impl_->log().proof(index); };
  if (index >= log.size()) co_return co_await await_job(impl_->role.leader().signing, read_proof);
  HF_CO_TRY(std::string note, co_await checkpoint());
  HF_CO_TRY(const evidence::Checkpoint tree, evidence::open_checkpoint(note, log.key()));
  evidence::TlogProof out{.index = index, .hashes = {}, .checkpoint = std::move(note), .extra = {}};
  const auto read_hashes = [&] { return log.inclusion(index, tree.size); };
  HF_CO_TRY(out.hashes, co_await impl_->readers.run(read_hashes));
  co_return out;
}

std::vector<evidence::WitnessStanding> Trustee::witnesses() const {
  const auto& witnesses = impl_->role.leader().witnesses;
  return witnesses ? witnesses->standing() : std::vector<evidence::WitnessStanding>();
}

}  // namespace holdfast::trustee
