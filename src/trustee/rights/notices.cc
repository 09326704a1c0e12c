// Recipients fetch and acknowledge their notices of erasures. A notice is the erasure's own entry with its proof, so it
// is signed as the log is, and nothing has to be kept of the person who was erased.
#include <algorithm>
#include <boost/json.hpp>

#include "ledger/subjects/notices_json.h"
#include "trustee/governance/orders.h"
#include "trustee/impl.h"
#include "trustee/read/evidence.h"
#include "trustee/rights/rights.h"
#include "trustee/upkeep/recovery.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

using ledger::kNoticesAtOnce;

/// The agreement in force is not asked: a party that has left it still has its copies.
Result<void> require_recipient(const Caller& caller) {
  if (caller.kind == Caller::Kind::party) return {};
  return fail(Code::refused, "caller.party", "", "notices are for parties that received data, not for subjects");
}

Result<json::array> with_proofs(const evidence::Log& log, const std::vector<ledger::Notice>& notices,
                                const std::string& checkpoint) {
  HF_TRY(const evidence::Checkpoint tree, evidence::open_checkpoint(checkpoint, log.key()));
  json::array out;
  for (const ledger::Notice& notice : notices) {
    if (notice.entry >= tree.size) break;  // the ledger knows an entry a moment before it is on disk
    evidence::TlogProof proof{.index = notice.entry, .hashes = {}, .checkpoint = checkpoint, .extra = {}};
    HF_TRY(proof.hashes, log.inclusion(notice.entry, tree.size));
    HF_TRY(const Bytes record, log.record(notice.entry));
    out.push_back(json::object{{"notice", notice.entry},
                               {"pseudonym", to_base64url(notice.subject.view())},
                               {"erased", to_rfc3339(notice.erased)},
                               {"due", to_rfc3339(notice.due)},
                               {"entry", evidence::leaf_of(record)},
                               {"proof", proof.encode()}});
    if (const ByteView part = evidence::private_part_of(record); !part.empty())
      out.back().as_object()["private"] = part;
  }
  return out;
}

}  // namespace

void add_notices_json(json::object& out, const ledger::Ledger& ledger, UnixMillis now) {
  const auto backlogs = ledger.notices().backlogs(ledger.time(now));
  if (!backlogs.empty()) out["notices"] = ledger::backlogs_json(backlogs);
  const auto outcomes = ledger.notices().outcomes(ledger.mirror());
  if (!outcomes.empty()) out["erasure_outcomes"] = ledger::outcomes_json(outcomes);
}

std::string Rights::mirror() const {
  return impl_->state->ledger([](const ledger::Ledger& ledger) { return ledger.mirror(); });
}

Task<std::string> Rights::notices(Caller caller, std::uint64_t after) {
  HF_CO_CHECK(require_recipient(caller));
  HF_CO_CHECK(impl_->active());
  std::vector<ledger::Notice> oldest;
  const std::size_t waiting = impl_->state->ledger([&](const ledger::Ledger& ledger) {
    const auto& all = ledger.notices().waiting(caller.name);
    const std::size_t first = all.count_through(after);
    for (std::size_t i = first; i < std::min(all.size(), first + kNoticesAtOnce); ++i) oldest.push_back(all[i]);
    return all.size();
  });
  HF_CO_TRY(const std::string note, co_await trustee_.evidence().checkpoint());
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(json::array proven, with_proofs(impl_->log(), oldest, note));
    HF_CHECK(note_notices_listed(*impl_, caller.name));
    return json::serialize(json::object{{"party", caller.name}, {"waiting", waiting}, {"notices", std::move(proven)}});
  });
}

Task<std::string> Rights::acknowledge_notices(Caller caller, std::uint64_t through) {
  // One thread takes them in turn, so the count still holds when the entry is judged.
  co_return co_await await_job(impl_->role.leader().giving_orders, [&]() -> Result<std::string> {
    HF_CHECK(require_recipient(caller));
    HF_CHECK(impl_->active());
    HF_CHECK(require_notices_listed(*impl_, caller.name));
    const std::uint64_t count = impl_->state->ledger(
        [&](const ledger::Ledger& ledger) { return ledger.notices().count(caller.name, through); });
    json::object out{{"acknowledged", count}};
    if (count == 0) {
      HF_CHECK(trustee_.ready());  // after a failed write the ledger knows an acknowledgement that is not on disk
    } else {
      HF_TRY(const auto appended, impl_->append_now(caller.name, evidence::NoticesAcknowledged{through, count}));
      out["receipt"] = appended.index;
    }
    return json::serialize(out);
  });
}

Task<std::string> Rights::report_outcome(Caller caller, std::string outcome, std::vector<std::uint64_t> notices) {
  co_return co_await await_job(impl_->role.leader().giving_orders, [&]() -> Result<std::string> {
    HF_CHECK(require_recipient(caller));
    HF_CHECK(impl_->active());
    evidence::NoticesReported said{std::move(outcome), std::move(notices)};
    HF_TRY(const ledger::Outcome parsed, ledger::check_report(said));
    HF_CHECK(require_notices_listed(*impl_, caller.name));
    impl_->state->ledger([&](const ledger::Ledger& ledger) {
      std::erase_if(said.erasures,
                    [&](std::uint64_t entry) { return !ledger.notices().is_news(caller.name, entry, parsed); });
    });
    json::object out{{"recorded", said.erasures.size()}};
    if (said.erasures.empty()) {
      HF_CHECK(trustee_.ready());  // as in acknowledge_notices
    } else {
      HF_TRY(const auto appended, impl_->append_now(caller.name, std::move(said)));
      out["receipt"] = appended.index;
    }
    return json::serialize(out);
  });
}

}  // namespace holdfast::trustee
