// One part of a batch: its subjects are read together, logged under one sync, and stored under another.
#include <algorithm>
#include <map>

#include "base/hash.h"
#include "trustee/write/batch_state.h"
#include "trustee/write/erasure_check.h"
#include "trustee/write/record_write.h"
#include "trustee/write/references.h"

namespace holdfast::trustee {
namespace {

/// A few writes can rewrite large records. Subjects beyond this size wait for the next pass.
constexpr std::size_t kDraftedBytesMax = 32u << 20;
constexpr unsigned kConflictsMax = 16;

/// What a pass does for one subject.
struct SubjectStep {
  SubjectLines* subject = nullptr;
  SubjectTurns::Turn turn;
  std::vector<Result<RecordWrite>> writes{};  ///< of the first pending lines; the pass settles all of them or none

  BatchLine& line(std::size_t i) const { return *subject->pending()[i]; }
};

/// The deposits of one collection share an entry, as those of an import do.
struct SharedEntry {
  Sha256 digest;
  std::vector<BatchLine*> lines;
  std::uint64_t records = 0, subjects = 0;  ///< that change
  std::string_view last_subject;
  Bytes names;  ///< reused for each line

  void add(BatchLine& line) {
    const Write& write = line.request.write;
    if (lines.empty()) digest.add(random_bytes(16));
    if (line.outcome->outcome != Deposit::Outcome::unchanged) {
      ++records;
      if (std::exchange(last_subject, line.request.subject) != line.request.subject) ++subjects;
    }
    lines.push_back(&line);
    names.clear();
    put_sized(names, line.request.subject);
    put_sized(names, write.key ? ByteView(*write.key) : ByteView());
    digest.add(names).add(write.json);
  }
};

/// True for the common errors that arise before a write changes its draft.
bool leaves_draft_intact(const Error& error) {
  return vault::is_without_record(error) || vault::is_other_version(error) || vault::is_unknown_reference(error) ||
         error.slug == "vault.record.exists" || error.slug == "record.overflow";
}

class BatchPart {
 public:
  BatchPart(const BatchContext& batch, std::shared_ptr<const Active> active)
      : batch_(batch), self_(batch.self), active_(std::move(active)) {}

  Result<void> run(std::span<SubjectLines* const> subjects) {
    take_turns(subjects);
    HF_CHECK(draft_all());
    Result<void> logged = log_drafts();
    if (logged) return commit_drafts();
    // The next pass sees the agreement or the erasure that came before the entries.
    if (!ledger::is_of_other_agreement(logged.error()) && logged.error().code != Code::refused) return logged;
    for (const SubjectStep* const step : drafted_) HF_CHECK(note_conflict(*step));
    return {};
  }

 private:
  /// The first attempt skips a busy subject, so that overlapping batches run side by side. Later attempts wait, and
  /// the order of the lockers prevents a deadlock.
  void take_turns(std::span<SubjectLines* const> subjects) {
    SubjectTurns& writers = self_.role.leader().writers;
    steps_.reserve(subjects.size());
    for (SubjectLines* const subject : subjects) {
      auto turn = subject->conflicts == 0 ? writers.try_take(subject->locker) : writers.take(subject->locker);
      if (turn) {
        steps_.push_back({subject, std::move(turn)});
      } else if (subject->conflicts++ > 0) {
        return;
      }
    }
  }

  /// A failed write can cost a new draft of those before it, so a pass takes only kWritesMax of one subject.
  Result<void> check_lines(SubjectStep& step) {
    const auto pending = step.subject->pending();
    for (BatchLine* const line : pending.first(std::min(pending.size(), kWritesMax))) {
      yield_now_and_then();
      const auto& checked = step.writes.emplace_back(check_write(self_, *active_, batch_.caller, line->request.write));
      if (!checked && is_transient(checked.error())) return std::unexpected<Error>(checked.error());
      line->outcome = checked ? Result<Deposit>() : std::unexpected<Error>(checked.error());
    }
    return {};
  }

  static vault::DraftRequest draft_request(const SubjectStep& step) {
    vault::DraftRequest out{step.subject->id};
    for (const Result<RecordWrite>& write : step.writes) {
      if (!write) continue;
      out.may_create = out.may_create || !write->if_unknown();
      const vault::Target target{write->collection().tag, write->collection().append_only()};
      if (std::ranges::count(out.targets, target.collection, &vault::Target::collection) == 0)
        out.targets.push_back(target);
    }
    return out;
  }

  std::vector<Result<vault::Draft>> begin_drafts(std::span<const SubjectStep> steps) const {
    ErasureCheck check(self_, "request");
    for (const SubjectStep& step : steps) check.add(step.subject->locker, batch_.erasures.of(step.subject->id));
    const auto stays = check.before_opening();
    std::vector<vault::DraftRequest> requests;
    requests.reserve(steps.size());
    for (std::size_t i = 0; i < steps.size(); ++i) {
      requests.push_back(draft_request(steps[i]));
      if (!stays[i]) requests.back().may_create = false;
    }
    auto out = self_.vault->drafts().begin(requests);
    check.after_opening(out);
    for (std::size_t i = 0; i < steps.size(); ++i) {
      if (!stays[i]) out[i] = std::unexpected<Error>(stays[i].error());
      if (!out[i] && vault::is_being_erased(out[i].error())) out[i] = erasure_requested();
    }
    return out;
  }

  Result<void> draft_all() {
    for (SubjectStep& step : steps_) HF_CHECK(check_lines(step));
    auto drafts = begin_drafts(steps_);
    drafts_.reserve(steps_.size());
    for (std::size_t i = 0, bytes = 0; i < steps_.size() && bytes < kDraftedBytesMax; ++i) {
      SubjectStep& step = steps_[i];
      Result<vault::Draft>& draft = drafts[i];
      HF_CHECK(skip_applied(step, draft));
      HF_TRY(const bool has_writes, fill(step, draft));
      if (!has_writes) {
        settle(step);
        continue;
      }
      bytes += draft->size_bytes();
      drafts_.push_back(*std::move(draft));
      drafted_.push_back(&step);
    }
    return {};
  }

  std::uint64_t first_line(const SubjectStep& step) const {
    return static_cast<std::uint64_t>(step.subject->lines.front() - batch_.lines.data());
  }

  /// Empties the step if an earlier attempt has applied pending lines. The draft is begun first, so a write of that
  /// attempt that arrives even later makes it stale.
  Result<void> skip_applied(SubjectStep& step, const Result<vault::Draft>& draft) const {
    if (!batch_.is_retry || !draft || !draft->has_records()) return {};
    HF_TRY(const auto stored, self_.vault->answers().recall(draft->subject(), batch_.key));
    HF_TRY(std::size_t applied, decode_outcomes(stored ? ByteView(stored->answer) : "", step.subject->lines));
    for (auto [part, end] = batch_.applied.equal_range(first_line(step)); part != end; ++part) {
      HF_TRY(const std::size_t count, decode_outcomes(part->second, step.subject->lines));
      applied = std::max(applied, count);
    }
    if (applied <= step.subject->done) return {};
    step.subject->done = applied;
    step.writes.clear();
    return {};
  }

  Result<Deposit> apply(const RecordWrite& write, Result<vault::Draft>& draft) const {
    if (draft ? !draft->has_records() : vault::is_unknown(draft.error())) {
      if (auto error = write.if_unknown()) return std::unexpected<Error>(*std::move(error));
    }
    if (!draft) return std::unexpected<Error>(draft.error());
    return apply_write(self_, *active_, batch_.caller.name, write, *draft);
  }

  /// True if an earlier line of another subject may yet create the referenced person, or free the unique value.
  bool may_be_resolved(const BatchLine& line, const RecordWrite& write, const Error& error) const {
    if (!depends_on_others(error)) return false;
    const bool is_taken = vault::is_taken(error);
    const std::vector<std::string_view> referenced = write.referenced_ids();
    return std::any_of(batch_.lines.data(), &line, [&](const BatchLine& earlier) {
      const SubjectWrite& other = earlier.request;
      if (!earlier.is_pending || other.subject == line.request.subject) return false;
      if (!is_taken) return !other.erases && std::ranges::count(referenced, other.subject) > 0;
      return other.erases || (other.write.op != Write::Op::create && other.write.collection == write.collection().name);
    });
  }

  /// True if an earlier line of another subject is still to write the parent. The child could otherwise miss its
  /// parent, or join one that is about to be replaced.
  bool waits_for_parent(const BatchLine& line, const RecordWrite& write) const {
    const std::optional<agreement::Parent>& parent = write.collection().parent;
    if (!parent) return false;
    const Bytes key = write.parent_key();
    const std::string& parents = parent->collection_name;
    return std::any_of(batch_.lines.data(), &line, [&](const BatchLine& earlier) {
      const SubjectWrite& other = earlier.request;
      return earlier.is_pending && !other.erases && other.write.collection == parents && other.write.key == key &&
             other.subject != line.request.subject;
    });
  }

  /// Returns true if any write succeeded. If a failed one may have left traces in the draft, the others start again.
  Result<bool> fill(SubjectStep& step, Result<vault::Draft>& draft) const {
    bool has_writes = false, is_spoilt = false;
    for (std::size_t next = 0; next < step.writes.size();) {
      const std::size_t i = next++;
      BatchLine& line = step.line(i);
      if (!line.outcome) continue;
      yield_now_and_then();
      if (std::exchange(is_spoilt, false)) {
        draft = std::move(begin_drafts({&step, 1}).front());
        HF_CHECK(skip_applied(step, draft));
        if (step.writes.empty()) return false;
      }
      // Under a search index, a line's entries can be far larger than the line.
      const bool is_full = has_writes && i % 128 == 0 && draft && draft->size_bytes() >= kDraftedBytesMax;
      if (is_full || waits_for_parent(line, *step.writes[i])) {
        line.deferrals += is_full ? 0 : 1;
        while (step.writes.size() > i) step.writes.pop_back();
        break;
      }
      line.outcome = apply(*step.writes[i], draft);
      has_writes = has_writes || line.outcome;
      if (line.outcome) continue;
      const Error& error = line.outcome.error();
      if (is_transient(error)) return std::unexpected<Error>(error);
      if (may_be_resolved(line, *step.writes[i], error)) {
        ++line.deferrals;
        while (step.writes.size() > i) step.writes.pop_back();
      }
      if (!draft || leaves_draft_intact(error)) continue;
      is_spoilt = true;
      has_writes = false;
      next = 0;
    }
    return has_writes;
  }

  Result<void> log_drafts() {
    std::vector<evidence::Entry> entries;
    std::vector<std::vector<BatchLine*>> covered;  // by each entry
    std::map<std::string, SharedEntry> shared;     // by collection
    for (std::size_t n = 0; n < drafted_.size(); ++n) {
      for (std::size_t i = 0; i < drafted_[n]->writes.size(); ++i) {
        BatchLine& line = drafted_[n]->line(i);
        if (!line.outcome || line.logged_under == active_->plan->version) continue;
        const RecordWrite& write = *drafted_[n]->writes[i];
        if (write.is_deposit()) {
          shared[write.collection().name].add(line);
          continue;
        }
        entries.push_back(self_.entry(*active_, batch_.caller.name, write.event(drafts_[n].subject().pseudonym())));
        covered.push_back({&line});
      }
    }
    for (auto& [collection, entry] : shared) {
      evidence::Deposited event{collection, std::nullopt, entry.records, entry.subjects, entry.digest.finish()};
      entries.insert(entries.begin(), self_.entry(*active_, batch_.caller.name, std::move(event)));
      covered.insert(covered.begin(), std::move(entry.lines));
    }
    const auto appended = self_.append_entries(std::move(entries));
    for (std::size_t n = 0; n < appended.size(); ++n) {
      if (!appended[n]) continue;
      for (BatchLine* const line : covered[n]) {
        line->receipt = appended[n]->index;
        line->logged_under = active_->plan->version;
      }
    }
    for (const auto& each : appended) HF_CHECK(each);
    return {};
  }

  /// A draft gives a single record one version, so a write that a later line replaces must not return it as its tag.
  static void complete_outcomes(const SubjectStep& step) {
    std::vector<const agreement::Collection*> replaced;
    for (std::size_t i = step.writes.size(); i-- > 0;) {
      BatchLine& line = step.line(i);
      if (!line.outcome) continue;
      line.outcome->receipt = line.receipt;
      const agreement::Collection& collection = step.writes[i]->collection();
      if (std::ranges::count(replaced, &collection) > 0) {
        line.outcome->version = 0;
      } else if (!collection.key && line.outcome->outcome != Deposit::Outcome::unchanged) {
        replaced.push_back(&collection);
      }
    }
  }

  Result<void> commit_drafts() {
    std::vector<vault::SubjectOutcomes> outcomes;
    for (std::size_t n = 0; n < drafted_.size(); ++n) {
      const SubjectStep& step = *drafted_[n];
      complete_outcomes(step);
      if (batch_.key.empty()) continue;
      // The outcomes are stored atomically with the records, so a retry knows exactly which lines were applied.
      const auto lines = std::span(step.subject->lines).first(step.subject->done + step.writes.size());
      Bytes encoded = encode_outcomes(lines);
      // An error may quote the request, so it is stored under its subject's key.
      if (std::ranges::any_of(lines, [](const BatchLine* line) { return !line->outcome; }))
        HF_CHECK(self_.vault->answers().remember(drafts_[n], batch_.key, {{}, std::exchange(encoded, {})}));
      outcomes.push_back({first_line(step), std::move(encoded)});
    }
    const auto committed = batch_.key.empty() ? self_.vault->drafts().commit(std::move(drafts_))
                                              : self_.vault->answers().commit_part(std::move(drafts_), batch_.key,
                                                                                   batch_.digest, outcomes);
    for (std::size_t n = 0; n < committed.size(); ++n) {
      if (committed[n]) settle(*drafted_[n]);
    }
    for (std::size_t n = 0; n < committed.size(); ++n) {
      if (committed[n]) continue;
      const Error& error = committed[n].error();
      if (error.code != Code::conflict && !vault::is_being_erased(error)) return committed[n];
      HF_CHECK(note_conflict(*drafted_[n]));
    }
    return {};
  }

  static Result<void> note_conflict(const SubjectStep& step) {
    if (++step.subject->conflicts < kConflictsMax) return {};
    return fail(Code::unavailable, "batch.contended", "",
                "other changes to a subject kept coming first; send the request again with the same idempotency key",
                1);
  }

  void settle(const SubjectStep& step) const {
    const agreement::Collection* announced = nullptr;
    for (std::size_t i = 0; i < step.writes.size(); ++i) {
      if (!step.writes[i]) continue;
      const Result<Deposit>& outcome = step.line(i).outcome;
      const agreement::Collection& collection = step.writes[i]->collection();
      if (!outcome) {
        self_.note_failed_write(batch_.caller.name, outcome.error());
      } else if (outcome->outcome != Deposit::Outcome::unchanged &&
                 std::exchange(announced, &collection) != &collection) {
        self_.note_deposit(collection, step.subject->id);
      }
    }
    step.subject->done += step.writes.size();
    step.subject->conflicts = 0;
  }

  const BatchContext& batch_;
  Trustee::Impl& self_;
  std::shared_ptr<const Active> active_;
  std::vector<SubjectStep> steps_;
  std::vector<vault::Draft> drafts_;
  std::vector<const SubjectStep*> drafted_;  ///< one for each draft
};

}  // namespace

Result<void> write_batch_part(const BatchContext& batch, std::span<SubjectLines* const> subjects) {
  HF_TRY(auto active, batch.self.active());
  return BatchPart(batch, std::move(active)).run(subjects);
}

}  // namespace holdfast::trustee
