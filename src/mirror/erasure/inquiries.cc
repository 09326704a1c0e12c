#include "mirror/erasure/inquiries.h"

#include <fmt/format.h>

#include "mirror/erasure/erasure_status.h"
#include "mirror/erasure/preview.h"
#include "mirror/state/people.h"

namespace holdfast::mirror {
namespace {

protocol::ErasureAnswer with_preview(protocol::ErasureAnswer answer, const Mapping& mapping,
                                     const agreement::PlanPtr& plan) {
  protocol::WaitingErasure& erasure = answer.erasures.front();
  const auto preview = preview_erasure(mapping, plan.get(), erasure.subject);
  if (!preview) {
    erasure.detail += "; there is no preview, because " + preview.error().what;
    return answer;
  }
  if (!preview->obstacle.empty()) erasure.detail = "the SQL would fail: " + preview->obstacle;
  if (!preview->is_predicted) erasure.detail += "; a preview covers only the mapping's SQL";
  for (const PreviewedRows& each : preview->rows) {
    const char* const owner = !each.owner                      ? "an unknown owner"
                              : each.owner->empty()            ? "nobody"
                              : *each.owner == erasure.subject ? "this person"
                                                               : "OTHER PEOPLE";
    erasure.effects[fmt::format("{}: {}, of {}", each.table, each.action, owner)] += each.count;
  }
  erasure.remaining = preview->remaining;
  return answer;
}

}  // namespace

void Inquiries::advance(Health& health, const agreement::PlanPtr& plan) {
  using Action = protocol::ErasureQuestion::Action;
  if (preview_.valid()) {
    if (preview_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) health.answer = preview_.get();
    return;
  }
  const auto question = std::exchange(health.question, {});
  if (!question) return;
  if (question->action == Action::retry) People(state_).retry_hook(question->subject);
  protocol::ErasureAnswer answer{question->entry, waiting_erasures(state_, mapping_, question->subject)};
  if (question->action == Action::preview && answer.erasures.size() == 1 && !question->subject.empty()) {
    preview_ = std::async(std::launch::async, with_preview, std::move(answer), std::cref(mapping_), plan);
  } else {
    health.answer = std::move(answer);
  }
}

}  // namespace holdfast::mirror
