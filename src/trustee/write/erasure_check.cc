#include "trustee/write/erasure_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "trustee/impl.h"
#include "trustee/upkeep/recovered_rights.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/answers.h"

namespace holdfast::trustee {

Result<void> refuse_erased_retry(const Trustee::Impl& self, std::string_view subject, std::string_view key) {
  HF_TRY(const bool is_erased, self.vault->answers().answer_erased(subject, key));
  if (!is_erased) return refuse_erased_in_recovery(self, self.vault->locker_of(subject));
  return fail(Code::conflict, "idempotency.erased", "Idempotency-Key",
              "the data that this request deposited has since been erased, and a retry does not restore it; to deposit "
              "again, use a new key");
}

Result<void> allow_recreation(Trustee::Impl& self, const std::string& party, const std::string& collection,
                              std::span<const LockerId> lockers) {
  HF_TRY(const std::vector<bool> is_marked, self.vault->lifecycle().are_marked(lockers));
  std::vector<LockerId> marked;
  for (std::size_t i = 0; i < lockers.size(); ++i) {
    if (is_marked[i]) marked.push_back(lockers[i]);
  }
  if (marked.empty()) return {};
  HF_CHECK(self.append_now(party, evidence::SubjectsRecreated{collection, marked.size()}));
  return self.vault->lifecycle().remove_marks(marked);
}

std::unexpected<Error> erasure_requested() {
  return fail(Code::conflict, "subject.erased", "subject", "the subject's erasure has been requested");
}

void ErasureCheck::add(const LockerId& locker, std::uint64_t since) {
  lockers_.push_back(locker);
  since_.push_back(since);
}

std::vector<Result<void>> ErasureCheck::before_opening() const {
  std::vector<Result<void>> out(lockers_.size());
  const bool may_be_repeated = !is_from_mirror_ && expects_repeated_writes(self_);
  const auto is_current = [now = self_.vault->lifecycle().erasures()](std::uint64_t since) { return since == now; };
  if (!may_be_repeated && std::ranges::all_of(since_, is_current)) return out;
  const auto erased = self_.vault->lifecycle().last_erasures(lockers_);
  for (std::size_t i = 0; i < lockers_.size(); ++i) {
    if (!erased) {
      out[i] = std::unexpected<Error>(erased.error());
    } else if ((*erased)[i].value_or(0) > since_[i]) {
      out[i] = fail(Code::conflict, "subject.erased", "subject",
                    fmt::format("this subject was erased after the {} began, and the {} does not recreate them; to "
                                "deposit again, start a new {}",
                                work_, work_, work_));
    } else if ((*erased)[i] && may_be_repeated) {
      out[i] = refuse_erased_in_recovery(self_, lockers_[i]);
    }
  }
  return out;
}

void ErasureCheck::after_opening(std::span<Result<vault::Draft>> drafts) const {
  const auto stays = before_opening();  // An erasure may have ended meanwhile.
  for (std::size_t i = 0; i < drafts.size(); ++i) {
    if (!stays[i]) drafts[i] = std::unexpected<Error>(stays[i].error());
  }
  // A shared entry names nobody, so the ledger cannot refuse a key that an old copy has brought back.
  self_.state->ledger([&](const ledger::Ledger& ledger) {
    for (Result<vault::Draft>& draft : drafts) {
      if (draft && ledger.erased(draft->subject().pseudonym())) draft = erasure_requested();
    }
  });
}

}  // namespace holdfast::trustee
