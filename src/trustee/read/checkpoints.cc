// Checkpoints and proofs, with the cosignatures of the agreement's witnesses.
#include "base/dated_note.h"
#include "trustee/impl.h"
#include "trustee/read/evidence.h"

namespace holdfast::trustee {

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

Task<std::string> Evidence::dated_checkpoint() {
  // Anybody can ask, and the key may be in a slow token, so a result is reused, even a failure.
  constexpr UnixMillis kReusedForMs = 5000;
  const auto sign = [self = impl_, dated = dated_]() -> Result<std::string> {
    const UnixMillis now = self->clock.now();
    if (now >= dated->at && now < dated->at + kReusedForMs) return dated->note;
    const auto newest = self->log().checkpoint();
    *dated = {now, newest ? date_checkpoint(*newest, *self->log_key, now) : newest};
    return dated->note;
  };
  co_return co_await await_job(impl_->role.leader().signing, sign);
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
