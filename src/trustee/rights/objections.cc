// A suppression list: objections of many subjects at once, also of those who have no record yet.
#include <algorithm>

#include "agreement/taxonomy.h"
#include "trustee/impl.h"
#include "trustee/rights/rights.h"
#include "trustee/upkeep/mirror_reports.h"

namespace holdfast::trustee {
namespace {

/// Would an objection to `use` change nothing?
bool objects_already(const Chosen& chosen, const std::string& use) {
  return chosen.contains(use) && std::ranges::none_of(chosen, [&](const auto& each) {
           return agreement::covers(use, each.first) && each.second == ledger::Choice::consented;
         });
}

/// One batch of a suppression list.
class ObjectionBatch {
 public:
  ObjectionBatch(Trustee::Impl& self, const std::vector<std::string>& ids, const std::optional<RequestKey>& request)
      : self_(self), ids_(ids), request_(request), results_(ids.size(), Objection{}) {}

  /// The caller may speak for all of the subjects, and evidence calls it `party`.
  std::vector<Result<Objection>> run(const std::string& party, const std::string& use, Whom whom) {
    open(whom);
    std::vector<Trustee::Impl::Said> entries;
    std::vector<std::size_t> recorded;
    for (const std::size_t i : fresh_) {
      if (objects_already(self_.choices_of(*subjects_[i]), use)) continue;
      entries.push_back({party, evidence::SubjectObjected{subjects_[i]->pseudonym(), use}});
      recorded.push_back(i);
    }
    const auto appended = self_.append_all(entries);
    for (std::size_t n = 0; n < recorded.size(); ++n) {
      const std::size_t i = recorded[n];
      if (!appended[n]) {
        results_[i] = std::unexpected<Error>(appended[n].error());
        continue;
      }
      results_[i]->receipt = appended[n]->index;
      self_.note_choice(*subjects_[i], ids_[i]);
    }
    if (request_) store_results();
    return std::move(results_);
  }

 private:
  /// Fills `subjects_`, and `fresh_` with those whose line has no result yet.
  void open(Whom whom) {
    std::vector<std::string_view> unknown;
    std::vector<std::size_t> places;
    for (std::size_t i = 0; i < ids_.size(); ++i) {
      subjects_.push_back(self_.open_with_records(ids_[i]));
      if (auto allowed = subjects_[i] ? require_not_doubted(self_, subjects_[i]->pseudonym()) : Result<void>(); !allowed)
        subjects_[i] = std::unexpected<Error>(allowed.error());
      results_[i]->has_records = subjects_[i].has_value();
      const bool is_new = !subjects_[i] && vault::is_unknown(subjects_[i].error());
      const auto is_retry = settle_retry(i);
      if (!is_retry) results_[i] = std::unexpected<Error>(is_retry.error());
      if (!is_retry || *is_retry) continue;
      fresh_.push_back(i);
      if (!is_new || whom == Whom::held) continue;
      unknown.emplace_back(ids_[i]);
      places.push_back(i);
    }
    auto created = self_.vault->open_or_create(unknown);
    for (std::size_t n = 0; n < places.size(); ++n) subjects_[places[n]] = std::move(created[n]);
    std::erase_if(fresh_, [this](std::size_t i) {
      if (!subjects_[i]) results_[i] = std::unexpected<Error>(subjects_[i].error());
      return !subjects_[i];
    });
  }

  Result<bool> settle_retry(std::size_t i) {
    if (!request_) return false;
    const auto owner = self_.vault->open(ids_[i]);
    HF_TRY(const auto stored,
           self_.responses->find(self_.responses->slot_of(*request_, ids_[i]), owner ? &*owner : nullptr));
    if (!stored) return false;
    ByteReader reader(*stored);
    results_[i] = Objection{reader.varint(), reader.u8() != 0};
    return true;
  }

  /// If this fails, a retry records the objections again.
  void store_results() {
    StoredResponses::Pending pending;
    for (const std::size_t i : fresh_) {
      if (!results_[i]) continue;
      Bytes result;
      put_varint(result, results_[i]->receipt);
      result.push_back(results_[i]->has_records ? 1 : 0);
      StoredResponses::add(pending, self_.responses->slot_of(*request_, ids_[i]), &*subjects_[i], result);
    }
    static_cast<void>(self_.responses->store(pending));
  }

  Trustee::Impl& self_;
  const std::vector<std::string>& ids_;
  const std::optional<RequestKey>& request_;
  std::vector<Result<Objection>> results_;
  std::vector<Result<vault::Subject>> subjects_;
  std::vector<std::size_t> fresh_;
};

}  // namespace

Task<std::vector<Result<Objection>>> Rights::object_batch(Caller caller, std::vector<std::string> subjects,
                                                          std::string use, Whom whom,
                                                          std::optional<RequestKey> request) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::vector<Result<Objection>>> {
    if (caller.kind == Caller::Kind::subject) {
      return fail(Code::refused, "caller.party", "",
                  "only a party that serves subjects can submit a list of objections");
    }
    HF_TRY(const std::string party, impl_->speaks_for(caller, "choose", {}));
    HF_CHECK(impl_->state->ledger([&](const ledger::Ledger& ledger) { return ledger.may_choose(use); }));
    return ObjectionBatch(*impl_, subjects, request).run(party, use, whom);
  });
}

}  // namespace holdfast::trustee
