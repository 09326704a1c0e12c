// What an editor in a browser asks about a draft: the same checks as `holdfast agreement check`, `diff` and `ask`, on
// text that is kept nowhere.
#include <boost/json.hpp>

#include "agreement/agreement.h"
#include "agreement/checks/decisions.h"
#include "analysis/answer.h"
#include "analysis/draft.h"
#include "trustee/governance/consequences.h"
#include "trustee/governance/governance.h"
#include "trustee/impl.h"
#include "trustee/workloads/workloads.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

constexpr std::size_t kCompletionsMax = 12;

struct Question {
  std::string text;
  std::optional<std::string> draft;
};
Result<Question> read_question(std::string_view text) {
  boost::system::error_code wrong;
  const json::value parsed = json::parse(text, wrong);
  const json::object* const members = wrong ? nullptr : parsed.if_object();
  const json::value* const question = members ? members->if_contains("question") : nullptr;
  const json::value* const draft = members ? members->if_contains("draft") : nullptr;
  if (!question || !question->is_string() || (draft && !draft->is_string())) {
    return fail(Code::invalid, "draft.question", "",
                R"(expected {"question":"who can learn user.contact"}, and "draft" with a document to ask of that)");
  }
  Question out{std::string(question->get_string()), std::nullopt};
  if (draft) out.draft = std::string(draft->get_string());
  return out;
}

/// The document, whether or not it is signed.
std::string document_of(std::string text) {
  auto note = Note::parse(text);
  return note ? std::move(note->text) : std::move(text);
}

}  // namespace

Task<std::string> Governance::check_draft(Caller caller, std::string text) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(impl_->party(*active, caller));
    const agreement::PackReader packs = [this](const auto& pack) { return impl_->find_pack(pack); };
    const auto note = Note::parse(text);
    const std::string document = document_of(std::move(text));
    agreement::Checked checked = agreement::check(document, packs);
    if (checked.plan && !impl_->check_decided(active->plan.get(), *checked.plan, document)) {
      checked.findings = agreement::list_undecided(*checked.plan, packs);
      checked.broken = std::exchange(checked.plan, nullptr);
    }
    std::string out = analysis::draft_json(checked, active->plan);
    // What it makes of the values held is counted once all have signed who must: who could count by any draft would
    // learn who has what.
    if (!note || !checked.plan || !agreement::check_quorum(*active->plan, *checked.plan, *note)) return out;
    HF_TRY(const auto held, count_consequences(*impl_, workloads_->snapshots(), *active->plan, *checked.plan));
    out.pop_back();
    return out + "," + consequences_json(held) + "}";
  });
}

Task<std::string> Governance::ask_draft(Caller caller, std::string text) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(impl_->party(*active, caller));
    HF_TRY(const Question question, read_question(text));
    agreement::PlanPtr plan = active->plan;
    if (question.draft) {
      const agreement::PackReader packs = [this](const auto& pack) { return impl_->find_pack(pack); };
      agreement::Checked draft = agreement::check(document_of(*question.draft), packs);
      plan = draft.plan ? std::move(draft.plan) : std::move(draft.broken);
      if (!plan) {
        const agreement::Finding& first = draft.findings.front();
        return fail(Code::invalid, first.slug, std::to_string(first.line) + ":" + std::to_string(first.column),
                    first.message);
      }
    }
    const auto completions = analysis::complete_question(*plan, question.text, kCompletionsMax);
    const auto answer = analysis::ask(analysis::analyse(plan), question.text);
    if (!answer && completions.empty()) return std::unexpected<Error>(answer.error());
    json::value out = answer ? json::parse(analysis::answer_json(question.text, *answer)) : json::object();
    out.as_object()["completions"] = json::value_from(completions);
    return json::serialize(out);
  });
}

}  // namespace holdfast::trustee
