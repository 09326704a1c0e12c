// Applies a batch in passes. A pass divides the subjects who have pending lines into parts, which run side by side: one
// reads and encrypts while another waits for the log or the store. Most batches need one pass.
#include "trustee/write/batch.h"

#include <algorithm>
#include <unordered_map>

#include "base/hash.h"
#include "trustee/rights/rights.h"
#include "trustee/write/batch_state.h"
#include "trustee/write/erasure_check.h"
#include "trustee/write/record_write.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/answers.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kSubjectsPerPart = 256;
/// A line then waits until it is the first pending one, which keeps the work linear if each depends on the one before.
constexpr unsigned kDeferralsMax = 2;

/// Lines of a batch in which an erasure is its subject's last line, so that the erasures can run together.
class BatchSegment {
 public:
  BatchSegment(Trustee::Impl& self, Rights& rights, const WriteBatch& batch, std::size_t first, ErasureCounts& erasures)
      : self_(self), rights_(rights), batch_(batch), first_(first), context_{self, batch.caller, erasures} {
    if (!batch.idempotency_key) return;
    request_ = RequestKey{batch.caller, "writes from " + std::to_string(batch.offset + first), *batch.idempotency_key};
  }

  /// Adds the outcomes of its lines to `out`.
  Task<void> run(BatchOutcomes& out) {
    HF_CO_CHECK(co_await write());
    HF_CO_CHECK(co_await erase(lines_.size()));
    // Under a later agreement, a retry would otherwise erase what the following lines have written.
    const auto is_refused = [](const BatchLine& line) { return line.request.erases && !line.outcome; };
    if (request_ && std::ranges::any_of(lines_, is_refused)) HF_CO_CHECK(co_await store_outcomes());
    const auto add = [&out](auto& outcome) {
      if (outcome) {
        out.lines.emplace_back(std::move(*outcome));
      } else {
        out.lines.emplace_back(std::unexpected<Error>(std::move(outcome.error())));
      }
    };
    for (BatchLine& line : lines_)
      (line.request.erases && line.outcome) ? add(erased_.at(line.request.subject)) : add(line.outcome);
    co_return Result<void>{};
  }

 private:
  Task<void> write() {
    const auto begin = [this] { return parse(), look_up(); };
    HF_CO_CHECK(co_await await_long_job(threads(), begin));
    ErasureCounts& counts = context_.erasures;
    if (first_ == 0) counts.at_start = erasures_;
    for (const std::string& id : std::exchange(counts.just_erased, {})) counts.after_own[id] = erasures_;
    for (std::vector<SubjectLines*> due = next_pass(); !due.empty(); due = next_pass()) {
      if (self_.changes.ended()) {
        co_return fail(Code::unavailable, "server.stopping", "",
                       "the server is stopping; send the request again with the same idempotency key", 5);
      }
      // If the next write has been deferred behind an erasure, it may need a unique value of the erased person.
      if (first_write_->deferrals > 0 && std::ranges::find_if(lines_, &BatchLine::is_pending)->request.erases)
        HF_CO_CHECK(co_await erase(static_cast<std::size_t>(first_write_ - lines_.data())));
      HF_CO_CHECK(co_await run_pass(due));
    }
    // A failed line leaves nothing with its subject, and an erasure removes what was left.
    const auto is_remembered = [](const BatchLine& line) { return line.outcome && !line.request.erases; };
    if (!request_ || is_replayed_ || std::ranges::all_of(lines_, is_remembered)) co_return Result<void>{};
    co_return co_await store_outcomes();
  }

  Task<void> store_outcomes() {
    const auto finish = [this] { return store(encode_outcomes(all_lines())); };
    co_return co_await await_long_job(threads(), finish);
  }

  /// Runs the erasures among the first `count` lines, which have no pending write.
  Task<void> erase(std::size_t count) {
    std::vector<BatchLine*> due;
    std::vector<std::string> ids;
    for (BatchLine& line : std::span(lines_).first(count)) {
      if (!line.request.erases || !line.is_pending || !line.outcome) continue;
      due.push_back(&line);
      ids.push_back(line.request.subject);
      line.is_pending = false;
    }
    auto results = co_await rights_.erase_batch(batch_.caller, ids, request_);
    for (std::size_t i = 0; i < ids.size(); ++i) {
      if (!results[i] && is_transient(results[i].error())) co_return std::unexpected<Error>(results[i].error());
      if (!results[i] && results[i].error().code == Code::refused) {
        due[i]->outcome = std::unexpected<Error>(results[i].error());
        continue;
      }
      context_.erasures.just_erased.push_back(ids[i]);
      erased_.at(ids[i]) = std::move(results[i]);
    }
    co_return Result<void>{};
  }

  boost::asio::thread_pool& threads() const { return self_.role.leader().batch_threads; }

  void parse() {
    lines_.reserve(batch_.lines.size() - first_);
    for (const std::string& text : std::span(batch_.lines).subspan(first_)) {
      yield_now_and_then();
      Result<SubjectWrite> parsed = batch_.parse(text);
      if (!parsed) {
        lines_.push_back({{}, std::unexpected<Error>(std::move(parsed).error())});
        continue;
      }
      if (erased_.contains(parsed->subject)) break;
      if (parsed->erases) erased_.try_emplace(parsed->subject);
      lines_.push_back({.request = *std::move(parsed), .outcome = {}, .is_pending = true});
    }
    context_.lines = lines_;
    std::unordered_map<std::string_view, std::size_t> places(lines_.size());
    subjects_.reserve(lines_.size());
    for (BatchLine& line : lines_) {
      if (!line.outcome || line.request.erases) continue;
      yield_now_and_then();
      const auto [place, is_new] = places.try_emplace(line.request.subject, subjects_.size());
      if (is_new) subjects_.push_back({place->first, self_.vault->locker_of(place->first)});
      subjects_[place->second].lines.push_back(&line);
    }
    std::ranges::sort(subjects_, {}, &SubjectLines::locker);
  }

  /// The first attempt stores the digest of its lines and the count of erasures before it changes anything.
  Result<void> look_up() {
    erasures_ = self_.vault->lifecycle().erasures();
    if (!request_) return {};
    slot_ = self_.responses->slot_of(*request_, ByteView("\0", 1));  // Its erasures use the slots of valid ids.
    context_.key = slot_.name;
    HF_TRY(running_, self_.responses->claim(slot_));
    Sha256 digest;
    for (const std::string& text : std::span(batch_.lines).subspan(first_, lines_.size())) digest.add(text).add("\n");
    context_.digest = digest.finish();
    HF_TRY(const auto stored, self_.responses->find(slot_, nullptr));
    if (!stored) return store({});
    ByteReader in(*stored);
    if (in.take(Hash::kSize) != context_.digest.view()) return key_reused();
    context_.is_retry = true;
    erasures_ = in.u64();
    HF_TRY(const std::size_t known, decode_outcomes(in.take(in.left()), all_lines()));
    is_replayed_ = known > 0;
    if (is_replayed_) subjects_.clear();
    return is_replayed_ ? Result<void>() : recall_parts();
  }

  /// One read is enough: only an embedded store writes these, and the claim excludes other attempts there.
  Result<void> recall_parts() {
    HF_TRY(auto parts, self_.vault->answers().recall_parts(context_.key, context_.digest));
    for (auto& [first_line, outcomes] : parts) context_.applied.emplace(first_line, std::move(outcomes));
    return {};
  }

  Result<void> store(ByteView outcomes) const {
    Bytes state(context_.digest.view());
    put_u64(state, erasures_);
    StoredResponses::Pending pending;
    StoredResponses::add(pending, slot_, nullptr, state.append(outcomes));
    return self_.responses->store(pending);
  }

  std::vector<BatchLine*> all_lines() {
    std::vector<BatchLine*> out;
    out.reserve(lines_.size());
    for (BatchLine& line : lines_) out.push_back(&line);
    return out;
  }

  std::vector<SubjectLines*> next_pass() {
    for (const SubjectLines& subject : subjects_) {
      for (BatchLine* const line : std::span(subject.lines).first(subject.done)) line->is_pending = false;
    }
    std::erase_if(subjects_, [](const SubjectLines& subject) { return subject.pending().empty(); });
    std::vector<SubjectLines*> out;
    if (subjects_.empty()) return out;
    const auto next_line = [](const SubjectLines& subject) { return subject.pending().front(); };
    first_write_ = next_line(*std::ranges::min_element(subjects_, {}, next_line));
    for (SubjectLines& subject : subjects_) {
      if (next_line(subject)->deferrals < kDeferralsMax || next_line(subject) == first_write_) out.push_back(&subject);
    }
    return out;
  }

  Task<void> run_pass(std::span<SubjectLines* const> due) {
    const std::size_t count = (due.size() + kSubjectsPerPart - 1) / kSubjectsPerPart;
    std::vector<Result<void>> results(count);
    std::atomic<std::size_t> running = count;
    const auto start = [&](const auto& done) {
      for (std::size_t i = 0; i < count; ++i) {
        const std::size_t begin = due.size() * i / count, end = due.size() * (i + 1) / count;
        boost::asio::post(threads(), [&, i, done, part = due.subspan(begin, end - begin)] {
          give_way();
          results[i] = write_batch_part(context_, part);
          if (--running == 0) done(true);
        });
      }
    };
    co_await await_callback<bool>(start);
    for (const Result<void>& result : results) HF_CO_CHECK(result);
    co_return Result<void>{};
  }

  Trustee::Impl& self_;
  Rights& rights_;
  const WriteBatch& batch_;
  std::size_t first_;  ///< among the batch's lines
  BatchContext context_;
  std::vector<BatchLine> lines_;
  std::vector<SubjectLines> subjects_;      ///< who have pending writes, in the order of their lockers
  const BatchLine* first_write_ = nullptr;  ///< of the pending ones
  std::unordered_map<std::string, Result<Erasure>> erased_;

  std::optional<RequestKey> request_;
  StoredResponses::Slot slot_;
  std::shared_ptr<void> running_;
  std::uint64_t erasures_ = 0;  ///< Lifecycle::erasures() at this segment's first attempt
  bool is_replayed_ = false;    ///< an earlier attempt has stored the outcomes of all writes
};

}  // namespace

Task<BatchOutcomes> Writes::write_batch(const WriteBatch& batch) {
  HF_ASSERT(batch.lines.size() <= kBatchWritesMax);
  HF_CO_TRY(const auto active, impl_->active());
  const auto party = impl_->party(*active, batch.caller);
  if (!party) impl_->refuse(batch.caller, "deposit", {}, party.error());
  HF_CO_CHECK(party);
  BatchOutcomes out;
  out.lines.reserve(batch.lines.size());
  ErasureCounts erasures;
  while (out.lines.size() < batch.lines.size()) {
    BatchSegment segment(*impl_, trustee_.rights(), batch, out.lines.size(), erasures);
    HF_CO_CHECK(co_await segment.run(out));
  }
  co_return out;
}

}  // namespace holdfast::trustee
