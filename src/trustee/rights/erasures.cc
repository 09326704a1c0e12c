// Erasure (GDPR 17). Replacing the root of the key tree costs the same for one key as for many, so all who wait are
// erased together.
#include <algorithm>
#include <unordered_map>

#include "base/priority.h"
#include "trustee/impl.h"
#include "trustee/rights/erasure_token.h"
#include "trustee/rights/legal_holds.h"
#include "trustee/rights/rights.h"
#include "trustee/upkeep/recovery.h"
#include "vault/files/files.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/answers.h"

namespace holdfast::trustee {
namespace {

std::string_view cause_of(const vault::Erasure& erasure) { return vault::is_hold_locker(erasure.locker) ? "hold" : ""; }

/// Somebody of whom something is held, and who asked for it to go: several may have, and get one answer.
struct Leaving {
  std::vector<std::size_t> asked;
  std::string party;
  std::string subject;
  vault::Erasure erasure;
  std::vector<std::uint32_t> followed;
  Erasure receipts;
  bool is_known = true;  ///< false: only a key is left, which is shredded without an entry
};

class Together {
 public:
  Together(Trustee::Impl& self, std::span<const AskedErasure> asked)
      : self_(self), asked_(asked), results_(asked.size(), Erasure{}) {}

  std::vector<Result<Erasure>> run() {
    find();
    begin();
    find_bare_keys();
    record_asked();
    finish();
    for (const Leaving& each : leaving_) {
      settle(each, each.is_known ? Result<Erasure>(each.receipts) : Result<Erasure>(vault::unknown_subject()));
    }
    store_receipts();
    return std::move(results_);
  }

 private:
  void settle(const Leaving& each, const Result<Erasure>& result) {
    for (const std::size_t place : each.asked) results_[place] = result;
  }
  /// Drops those for whom `failed` has an error, and tells them. KeyUpkeep finishes their erasures.
  template <class Failed>
  void keep_good(Failed failed) {
    std::vector<Leaving> good;
    for (std::size_t i = 0; i < leaving_.size(); ++i) {
      if (const Error* const error = failed(i)) {
        settle(leaving_[i], std::unexpected<Error>(*error));
        self_.role.leader().key_upkeep.retry_erasures();
      } else {
        good.push_back(std::move(leaving_[i]));
      }
    }
    leaving_ = std::move(good);
  }

  /// An interrupted erasure may have deleted the key without making it unrecoverable. "Unknown" would be untrue then.
  std::optional<vault::Erasure> interrupted(const std::string& id) {
    if (!unfinished_) {
      unfinished_.emplace();
      for (const auto& each : self_.vault->lifecycle().unfinished_erasures()) unfinished_->emplace(each.locker, each);
    }
    const auto found = unfinished_->find(self_.vault->locker_of(id));
    return found == unfinished_->end() ? std::nullopt : std::optional(found->second);
  }

  bool holds_data(const vault::Erasure& erasure) const {
    return self_.vault->has_records(erasure.locker).value_or(true) ||
           vault::has_upload(*self_.vault, self_.store, erasure.pseudonym).value_or(true);
  }

  /// False: nothing is held on them.
  bool look(std::size_t place, const std::string& party) {
    yield_now_and_then();
    const std::string& id = asked_[place].subject;
    const auto subject = self_.vault->open(id);
    const auto erasure = subject ? vault::Erasure{subject->locker(), subject->pseudonym()} : interrupted(id);
    if (!erasure) {
      results_[place] = std::unexpected<Error>(subject.error());
      return !vault::is_unknown(subject.error());
    }
    const auto [known, is_new] = places_.emplace(id, leaving_.size());
    if (is_new) {
      leaving_.push_back({{}, party, id, *erasure, {}, Erasure{}});
      if (subject) leaving_.back().followed = self_.followed_with(*subject);
      leaving_.back().receipts.had_records = !subject || holds_data(*erasure);
    }
    leaving_[known->second].asked.push_back(place);
    return true;
  }

  /// True if the erasure is a retry, and has its result. The count of erasures at the key's first use is stored before
  /// anything is erased, so a retry after a crash or a failure does not erase later data either.
  Result<bool> settle_retry(std::size_t place) {
    const AskedErasure& asked = asked_[place];
    if (!asked.request) return false;
    HF_TRY(const auto stored, self_.responses->find(self_.responses->slot_of(*asked.request, asked.subject), nullptr));
    if (stored) {
      ByteReader reader(*stored);
      Erasure first{reader.varint(), reader.varint(), reader.varint() != 0, true, Bytes(reader.take(reader.left()))};
      HF_TRY(first.token, reissue_erasure_token(self_, first));
      results_[place] = std::move(first);
      return true;
    }
    auto first_use = first_uses_.find(asked.request.get());
    if (first_use == first_uses_.end()) {
      HF_TRY(const std::uint64_t count,
             self_.vault->answers().begin_batch(self_.responses->slot_of(*asked.request).name));
      first_use = first_uses_.emplace(asked.request.get(), count).first;
    }
    HF_TRY(const auto last, self_.vault->lifecycle().last_erasure(self_.vault->locker_of(asked.subject)));
    if (last && *last > first_use->second && self_.open_known(asked.subject)) return erased_since_first_request();
    return false;
  }

  /// If this fails, a retry gets 404 or 409 instead of the receipts.
  void store_receipts() {
    StoredResponses::Pending pending;
    for (const Leaving& each : leaving_) {
      Bytes receipts;
      put_varint(receipts, each.receipts.asked);
      put_varint(receipts, each.receipts.done);
      put_varint(receipts, each.receipts.had_records ? 1 : 0);
      receipts += each.receipts.kept;
      for (const std::size_t place : each.asked) {
        if (!each.is_known || !asked_[place].request) continue;
        StoredResponses::add(pending, self_.responses->slot_of(*asked_[place].request, each.subject), nullptr,
                             receipts);
      }
    }
    static_cast<void>(self_.responses->store(pending));
  }

  void find() {
    std::vector<std::pair<std::size_t, std::string>> unknown;
    std::vector<LockerId> lockers;
    for (std::size_t place = 0; place < asked_.size(); ++place) {
      const auto party = self_.speaks_for(asked_[place].caller, "erase", asked_[place].subject);
      if (!party) {
        results_[place] = std::unexpected<Error>(party.error());
        continue;
      }
      const auto is_retry = settle_retry(place);
      if (!is_retry) {
        results_[place] = std::unexpected<Error>(is_retry.error());
      } else if (!*is_retry && !look(place, *party)) {
        unknown.emplace_back(place, *party);
        lockers.push_back(self_.vault->locker_of(asked_[place].subject));
      }
    }
    // Rows of theirs may be on their way in an import, which then leaves them out, or have come just now.
    const auto noted = self_.vault->lifecycle().note_erasures(lockers);
    for (const auto& [place, party] : unknown) {
      if (noted) {
        look(place, party);
      } else {
        results_[place] = std::unexpected<Error>(noted.error());
      }
    }
  }

  /// Begun first, so that an erasure on record is always one that a restart finishes.
  void begin() {
    std::vector<vault::Erasure> erasures;
    for (const Leaving& each : leaving_) erasures.push_back(each.erasure);
    const auto begun = self_.vault->lifecycle().begin_erasures(erasures);
    keep_good([&](std::size_t i) { return begun[i] ? nullptr : &begun[i].error(); });
  }

  /// Runs after begin(), when no further deposit of these subjects can commit.
  void find_bare_keys() {
    const auto is_bare = [this](const Leaving& each) {
      const auto known = self_.require_known(each.erasure.locker, each.erasure.pseudonym);
      return !known && vault::is_unknown(known.error());
    };
    bool has_waited = false;
    for (Leaving& each : leaving_) {
      const bool is_logged =
          self_.state->ledger([&](const ledger::Ledger& l) { return l.erasing(each.erasure.pseudonym); });
      if (is_logged || !is_bare(each)) continue;
      if (!std::exchange(has_waited, true)) self_.vault->wait_for_commits();
      each.is_known = each.erasure.leaves_mark = !is_bare(each);
    }
  }

  /// Not of those whose keys were restored from before an erasure: the log has it, and only the shredding is to be done
  /// again.
  void record_asked() {
    std::vector<Trustee::Impl::Said> said;
    std::vector<std::size_t> of_entry;
    for (std::size_t i = 0; i < leaving_.size(); ++i) {
      const Pseudonym& who = leaving_[i].erasure.pseudonym;
      if (self_.state->ledger([&](const ledger::Ledger& l) { return l.erased(who); })) {
        leaving_[i].is_known = leaving_[i].erasure.leaves_mark = true;
        continue;
      }
      if (!leaving_[i].is_known) continue;
      said.push_back({leaving_[i].party, evidence::ErasureAsked{who}});
      of_entry.push_back(i);
    }
    const auto answers = self_.append_all(said);
    std::unordered_map<std::size_t, const Error*> failed;
    for (std::size_t n = 0; n < answers.size(); ++n) {
      Leaving& each = leaving_[of_entry[n]];
      if (!answers[n]) {
        failed.emplace(of_entry[n], &answers[n].error());
        continue;
      }
      each.receipts.asked = answers[n]->index;
      // Copies may go at once: from here on KeyUpkeep finishes the erasure after a failure.
      for (const std::uint32_t collection : each.followed) {
        self_.changes.add(collection, trustee::Change::Kind::erased, each.subject);
      }
    }
    keep_good([&](std::size_t i) {
      const auto found = failed.find(i);
      return found == failed.end() ? nullptr : found->second;
    });
  }

  void finish() {
    if (leaving_.empty()) return;
    std::vector<vault::Erasure> erasures;
    for (const Leaving& each : leaving_) erasures.push_back(each.erasure);
    auto kept = place_holds(self_, erasures);
    const auto finished = kept ? self_.vault->lifecycle().finish_erasures(erasures, self_.remember_erased())
                               : std::unexpected<Error>(kept.error());
    if (!finished) return keep_good([&](std::size_t) { return &finished.error(); });
    self_.maintain_records();
    for (std::size_t i = 0; i < leaving_.size(); ++i) leaving_[i].receipts.kept = std::move((*kept)[i]);
    std::vector<Trustee::Impl::Said> said;
    for (const Leaving& each : leaving_) {
      if (each.receipts.asked != 0) said.push_back(self_.erasure_done(each.erasure.pseudonym, cause_of(each.erasure)));
    }
    const auto answers = self_.append_all(said);
    auto answer = answers.begin();
    std::vector<const Error*> failed(leaving_.size());
    for (std::size_t i = 0; i < leaving_.size(); ++i) {
      if (leaving_[i].receipts.asked == 0) continue;
      if (*answer) {
        leaving_[i].receipts.done = (*answer)->index;
        leaving_[i].receipts.token = issue_erasure_token(self_, leaving_[i].receipts, leaving_[i].erasure.pseudonym);
      } else {
        failed[i] = &answer->error();
      }
      ++answer;
    }
    keep_good([&](std::size_t i) { return failed[i]; });
  }

  Trustee::Impl& self_;
  std::span<const AskedErasure> asked_;
  std::vector<Result<Erasure>> results_;
  std::vector<Leaving> leaving_;
  std::optional<std::unordered_map<LockerId, vault::Erasure, FixedHasher>> unfinished_;  ///< read when first needed
  std::unordered_map<std::string, std::size_t> places_;  ///< of each subject in `leaving_`, while that grows
  std::unordered_map<const RequestKey*, std::uint64_t> first_uses_;  ///< Lifecycle::erasures() when each key first came
};

/// Logs the erasures whose requests failed before their entries. The vault refuses these subjects' writes and hides
/// them from its indexes until the erasures finish, and their callers may never retry.
Result<void> record_failed_erasures(Trustee::Impl& self) {
  auto failed = self.unlogged_erasures();
  if (failed.empty()) return {};
  // The first write may not be on disk, and a restart must finish every erasure that is in the log.
  for (const Result<void>& begun : self.vault->lifecycle().begin_erasures(failed)) HF_CHECK(begun);
  auto recorded = self.record_begun_erasures();
  // The subjects' ids are unknown here, so followers must list again, as after a restart.
  self.changes.invalidate();
  return recorded;
}

}  // namespace

Task<Erasure> Rights::erase(Caller caller, std::string subject_id, std::optional<RequestKey> request) {
  const auto key = request ? std::make_shared<const RequestKey>(*std::move(request)) : nullptr;
  const auto start = [&](auto done) {
    std::vector<AskedErasure> one;
    one.push_back({std::move(caller), std::move(subject_id), std::move(done), key});
    impl_->role.leader().erasures.add(std::move(one));
  };
  co_return co_await await_callback<Result<Erasure>>(start);
}

Async<std::vector<Result<Erasure>>> Rights::erase_batch(Caller caller, std::vector<std::string> subjects,
                                                        std::optional<RequestKey> request) {
  using Results = std::vector<Result<Erasure>>;
  const auto key = request ? std::make_shared<const RequestKey>(*std::move(request)) : nullptr;
  if (subjects.empty()) co_return Results();
  struct Waiting {
    std::mutex mutex;
    Results results;
    std::size_t left;
  };
  const auto start = [&](auto done) {
    const auto waiting = std::make_shared<Waiting>();
    waiting->results.resize(subjects.size(), Erasure{});
    waiting->left = subjects.size();
    std::vector<AskedErasure> all;
    for (std::size_t i = 0; i < subjects.size(); ++i) {
      all.push_back({caller, std::move(subjects[i]),
                     [waiting, i, done](Result<Erasure> result) {
                       const std::lock_guard lock(waiting->mutex);
                       waiting->results[i] = std::move(result);
                       if (--waiting->left == 0) done(std::move(waiting->results));
                     },
                     key});
    }
    impl_->role.leader().erasures.add(std::move(all));
  };
  co_return co_await await_callback<Results>(start);
}

std::vector<Result<Erasure>> Trustee::Impl::erase_together(std::span<const AskedErasure> asked) {
  return Together(*this, asked).run();
}

std::chrono::seconds Trustee::Impl::remember_erased() const {
  const auto now = state->active();
  return now ? now->plan->remember_erased : agreement::kRememberErased;
}

Trustee::Impl::Said Trustee::Impl::erasure_done(const Pseudonym& who, std::string_view cause) const {
  evidence::ErasureDone done{who};
  if (const auto now = state->active(); now && now->plan->mirrored_by && !cause.empty()) done.cause = cause;
  return {own_name(), std::move(done)};
}

std::vector<vault::Erasure> Trustee::Impl::unlogged_erasures() const {
  auto begun = vault->lifecycle().unfinished_erasures();
  state->ledger([&](const ledger::Ledger& l) {
    std::erase_if(begun, [&](const auto& each) { return l.erasing(each.pseudonym) || l.erased(each.pseudonym); });
  });
  return begun;
}

Result<void> Trustee::Impl::record_begun_erasures() {
  std::vector<Said> said;
  for (const vault::Erasure& erasure : unlogged_erasures()) {
    said.push_back({own_name(), evidence::ErasureAsked{erasure.pseudonym}});
  }
  for (const auto& appended : append_all(said)) HF_CHECK(appended);
  return {};
}

Result<void> Trustee::Impl::finish_erasures() {
  // After a failed write, the ledger knows requests that are not on disk. Finishing one would leave no evidence of it.
  if (const auto failure = log_failure.load()) return std::unexpected<Error>(*failure);
  HF_CHECK(record_failed_erasures(*this));
  const auto begun = vault->lifecycle().unfinished_erasures();
  const auto logged = state->ledger([](const ledger::Ledger& l) { return l.erasures_unfinished(); });
  if (begun.empty() && logged.empty()) return {};
  HF_TRY(const bool is_recovering, is_restored(store));
  HF_CHECK(place_holds(*this, begun));
  HF_CHECK(vault->lifecycle().finish_erasures(begun, remember_erased()));
  maintain_records();
  std::vector<Said> said;
  said.reserve(logged.size());
  std::unordered_map<Pseudonym, std::string_view, FixedHasher> causes;
  for (const vault::Erasure& erasure : begun) causes.emplace(erasure.pseudonym, cause_of(erasure));
  for (const Pseudonym& pseudonym : logged) {
    // An interrupted recovery leaves erasures that are only in the log.
    said.push_back(
        erasure_done(pseudonym, causes.try_emplace(pseudonym, is_recovering ? "restore" : "").first->second));
  }
  for (const auto& appended : append_all(said)) HF_CHECK(appended);
  return {};
}

Result<void> Trustee::Impl::erase_again() {
  if (!state->ledger([](const ledger::Ledger& l) { return l.any_erased(); })) return {};
  std::vector<vault::Erasure> back;
  HF_CHECK(vault->lifecycle().visit_keys([&](const vault::Erasure& one) {
    if (state->ledger([&](const ledger::Ledger& l) { return l.erased(one.pseudonym); })) back.push_back(one);
    return !stopping;
  }));
  for (std::size_t at = 0; at < back.size() && !stopping; at += ErasureQueue::kBatchSizeMax) {
    const auto batch = std::span(back).subspan(at, std::min(ErasureQueue::kBatchSizeMax, back.size() - at));
    // As ones that were asked for: begun in the vault, so that a crash does not forget them, and in turn with others.
    const auto erase = [&]() -> Result<void> {
      for (const Result<void>& begun : vault->lifecycle().begin_erasures(batch)) {
        if (!begun && !vault::is_unknown(begun.error())) return begun;
      }
      return finish_erasures();
    };
    HF_CHECK(role.leader().erasures.run_between_batches(erase));
  }
  return {};
}

}  // namespace holdfast::trustee
