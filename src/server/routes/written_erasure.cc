#include "server/routes/written_erasure.h"

#include "trustee/rights/erasure_token.h"
#include "trustee/write/idempotency.h"
#include "trustee/write/spelling.h"

namespace holdfast::server {
namespace {

using ErasureResult = Result<trustee::Erasure>;
using ErasuresSoFar = std::vector<std::optional<ErasureResult>>;

/// What one spelling's result says about the person. The highest rank is reported.
enum class ErasureRank : std::uint8_t { unknown, later_data, replayed, erased, failed };

ErasureRank rank_of(const ErasureResult& result) {
  if (result) return result->is_replayed ? ErasureRank::replayed : ErasureRank::erased;
  if (vault::is_unknown(result.error())) return ErasureRank::unknown;
  return trustee::is_erased_since_first_request(result.error()) ? ErasureRank::later_data : ErasureRank::failed;
}

/// Exact ids that are erased in one call.
struct ErasureRound {
  std::vector<std::string> subjects;
  std::vector<std::size_t> owners;  ///< for each subject, the index of its WrittenId

  void add(std::string subject, std::size_t owner) {
    subjects.push_back(std::move(subject));
    owners.push_back(owner);
  }

  void merge(std::vector<ErasureResult> results, ErasuresSoFar& out) const {
    for (std::size_t i = 0; i < results.size(); ++i) {
      std::optional<ErasureResult>& best = out[owners[i]];
      if (best && *best && results[i])
        (*best)->token = results[i]->token = trustee::join_erasure_tokens((*best)->token, results[i]->token);
      if (!best || rank_of(results[i]) >= rank_of(*best)) best.emplace(std::move(results[i]));
    }
  }
};

ErasureRound unheld_spellings(const std::vector<WrittenId>& ids) {
  ErasureRound out;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    for (std::string& spelling : trustee::other_spellings(ids[i].written, ids[i].held)) {
      out.add(std::move(spelling), i);
    }
  }
  return out;
}

/// Skips a person whose other spellings failed, because a retry would not be safe for that person.
ErasureRound held_spellings(const std::vector<WrittenId>& ids, const ErasuresSoFar& so_far) {
  ErasureRound out;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (const auto& best = so_far[i]; best && rank_of(*best) == ErasureRank::failed) continue;
    for (const std::string& spelling : ids[i].held) out.add(spelling, i);
  }
  return out;
}

}  // namespace

trustee::Async<std::vector<ErasureResult>> erase_written(trustee::Trustee& trustee, Caller caller,
                                                         std::vector<WrittenId> ids, trustee::RequestKey request) {
  ErasuresSoFar so_far(ids.size());
  const std::optional<trustee::RequestKey> key(std::move(request));
  const ErasureRound unheld = unheld_spellings(ids);
  std::vector<ErasureResult> of_unheld = co_await trustee.rights().erase_batch(caller, unheld.subjects, key);
  unheld.merge(std::move(of_unheld), so_far);
  const ErasureRound held = held_spellings(ids, so_far);
  std::vector<ErasureResult> of_held = co_await trustee.rights().erase_batch(caller, held.subjects, key);
  held.merge(std::move(of_held), so_far);
  std::vector<ErasureResult> out;
  for (std::optional<ErasureResult>& best : so_far) {
    HF_ASSERT(best.has_value());
    out.push_back(*std::move(best));
  }
  co_return out;
}

}  // namespace holdfast::server
