#include "ledger/governance/custody.h"
#include "trustee/state.h"

#include <algorithm>

namespace holdfast::trustee {
namespace {

bool changes_modules(const evidence::Entry& entry) {
  return std::holds_alternative<evidence::AgreementAdopted>(entry.event) ||
         std::holds_alternative<evidence::ModuleReleased>(entry.event) ||
         std::holds_alternative<evidence::ModuleWithdrawn>(entry.event) ||
         std::holds_alternative<evidence::JobFinished>(entry.event);
}

}  // namespace

Result<std::shared_ptr<const Active>> Active::create(agreement::PlanPtr plan, const disclosure::TokenKeys& tokens) {
  auto out = std::make_shared<Active>();
  for (const agreement::Flow& flow : plan->flows) {
    auto key = std::make_shared<const disclosure::TokenKey>(tokens.key_for(plan->parties[flow.to].name, flow.use));
    auto& formers = out->formers.emplace_back();
    for (const agreement::GivenCollection& given : flow.gives) {
      HF_TRY(auto former, disclosure::RecordFormer::create(*plan, given, key));
      formers.push_back(std::move(former));
    }
    auto& input = out->run_inputs.emplace_back();
    if (!flow.runs_module()) continue;
    HF_TRY(input, RunInput::create(*plan, static_cast<agreement::FlowIndex>(out->run_inputs.size() - 1)));
  }
  out->plan = std::move(plan);
  return std::shared_ptr<const Active>(std::move(out));
}

std::string agreement_blob(const Hash& document) {
  return ledger::document_path(ledger::DocumentKind::agreement, document);
}

ledger::DocumentReader documents_in(const storage::Store& store) {
  return [&store](ledger::DocumentKind kind, const Hash& hash) -> Result<std::string> {
    const std::string name = ledger::document_path(kind, hash);
    HF_TRY(auto document, store.get_blob(name));
    if (document) return std::move(*document);
    constexpr const char* kWhat =
        "a document that the evidence log refers to is missing; restore it from a copy of the log";
    if (kind == ledger::DocumentKind::agreement) return fail(Code::corrupt, "agreement.document.missing", name, kWhat);
    if (kind == ledger::DocumentKind::order) return fail(Code::corrupt, "order.missing", name, kWhat);
    return fail(Code::corrupt, "module.statement.missing", name, kWhat);
  };
}

State::State(storage::Store& store, disclosure::TokenKeys tokens)
    : store_(store), tokens_(std::move(tokens)), ledger_(documents_in(store)) {}

Result<void> State::admit(const evidence::Entry& entry) const {
  const std::lock_guard lock(mutex_);
  return ledger_.admit(entry);
}

Result<void> State::follow(std::uint64_t index, const evidence::Entry& entry) {
  {
    const std::lock_guard lock(mutex_);
    ledger_.apply(index, entry);
    if (const auto& unread = ledger_.unread()) return std::unexpected<Error>(*unread);
    if (std::holds_alternative<evidence::AgreementAdopted>(entry.event)) activate();
    if (std::holds_alternative<evidence::HandoverStopped>(entry.event)) is_stopped_ = ledger_.custody().is_stopped;
  }
  // A new agreement can confine a party, and a release or a stop ends a workload's connections, as an order does.
  if (std::holds_alternative<evidence::OrderGiven>(entry.event) || changes_modules(entry) ||
      std::holds_alternative<evidence::WorkloadStopped>(entry.event) ||
      std::holds_alternative<evidence::EmergencyEnded>(entry.event) ||
      std::holds_alternative<evidence::TicketEnded>(entry.event)) {
    orders_taken_.fetch_add(1, std::memory_order_release);
  }
  if (changes_modules(entry)) modules_changed_();
  return {};
}

evidence::FrozenState State::snapshot() const {
  const std::lock_guard lock(mutex_);
  return ledger_.freeze();
}

Result<void> State::restore(const evidence::PieceSource& pieces) {
  HF_TRY(auto restored, ledger::Ledger::restore(pieces, documents_in(store_)));
  adopt(std::move(restored));
  return {};
}

void State::adopt(ledger::Ledger ledger) {
  const std::lock_guard lock(mutex_);
  ledger_ = std::move(ledger);
  activate();
}

ledger::Ledger State::release() {
  const std::lock_guard lock(mutex_);
  return std::move(ledger_);
}

void State::activate() {
  if (!ledger_.plan()) return;
  is_stopped_ = ledger_.custody().is_stopped;
  has_auditors_ = !ledger_.plan()->auditors.empty();
  has_witnessed_flows_ = std::ranges::any_of(ledger_.plan()->flows, &agreement::Flow::witnessed);
  auto made = Active::create(ledger_.plan(), tokens_);
  // A checked agreement asks for no form that its types cannot take; without formers nothing is released.
  active_.store(made ? *made : nullptr, std::memory_order_release);
}

}  // namespace holdfast::trustee
