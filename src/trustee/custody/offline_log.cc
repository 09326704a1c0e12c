#include "trustee/custody/offline_log.h"

#include <fmt/format.h>

#include <future>

#include "agreement/checks/decisions.h"
#include "agreement/signing/succession.h"
#include "evidence/names.h"
#include "trustee/custody/documents.h"
#include "trustee/state.h"

namespace holdfast::trustee {
namespace {

/// A server refuses stored checkpoints that its key has not signed.
Result<void> delete_checkpoints(storage::Store& store) {
  for (;;) {
    HF_TRY(const auto names, store.list_blobs(evidence::kCheckpointPrefix, "", 256));
    if (names.empty()) return {};
    HF_CHECK(store.delete_blobs(names));
  }
}

}  // namespace

Result<std::unique_ptr<OfflineLog>> OfflineLog::open(storage::Store& store, const std::string& origin) {
  std::unique_ptr<OfflineLog> out(new OfflineLog(store));
  evidence::LogOptions options;
  options.owner = origin;
  options.is_import = true;
  HF_TRY(out->log_, evidence::Log::open(store, Signer({}, nullptr), out->clock_, *out, std::move(options)));
  return out;
}

ledger::DocumentReader OfflineLog::documents() {
  return [this](ledger::DocumentKind kind, const Hash& hash) {
    auto document = imported_documents_ ? imported_documents_(kind, hash) : documents_in(store_)(kind, hash);
    if (document && imported_documents_) unstored_[ledger::document_path(kind, hash)] = *document;
    return document;
  };
}

agreement::PackReader OfflineLog::packs(const agreement::PackReader& installed) const {
  return [this, installed](const agreement::PackReference& pack) {
    auto stored = documents_in(store_)(ledger::DocumentKind::agreement, pack.hash.value_or(Hash{}));
    return stored ? stored : installed(pack);
  };
}

Result<void> OfflineLog::admit(const evidence::Entry& entry) const {
  if (admitted_) admitted_ = ledger_.admit(entry);
  return admitted_;
}

Result<void> OfflineLog::follow(std::uint64_t index, const evidence::Entry& entry) {
  const agreement::PlanPtr before = ledger_.plan();
  ledger_.apply(index, entry);
  if (const auto& unread = ledger_.unread()) return std::unexpected(*unread);
  for (auto& [name, bytes] : std::exchange(unstored_, {})) HF_CHECK(store_document(store_, {name, std::move(bytes)}));
  const bool is_new_adoption = log_ && before && before != ledger_.plan();
  return is_new_adoption && agreement::changes_log_key(*before, *ledger_.plan()) ? delete_checkpoints(store_)
                                                                                 : Result<void>();
}

Result<void> OfflineLog::restore(const evidence::PieceSource& pieces) {
  HF_TRY(ledger_, ledger::Ledger::restore(pieces, documents()));
  return {};
}

Result<void> OfflineLog::append(std::vector<evidence::Entry> entries) {
  using Results = std::vector<Result<evidence::Appended>>;
  const auto done = std::make_shared<std::promise<Results>>();
  log_->append_many(std::move(entries), [done](Results results) { done->set_value(std::move(results)); });
  for (const auto& appended : done->get_future().get()) HF_CHECK(appended);
  return {};
}

Result<void> OfflineLog::import_entries(std::vector<evidence::Entry> entries, const ledger::DocumentReader& source) {
  imported_documents_ = source;
  auto appended = append(std::move(entries));
  imported_documents_ = nullptr;
  if (!appended) appended.error().where = fmt::format("entry {}", log_->size());
  return appended;
}

Result<void> OfflineLog::require_agreement() const {
  if (ledger_.plan()) return {};
  return fail(Code::invalid, "agreement.none", "",
              "this store has no agreement yet; a running server adopts the first");
}

Result<void> OfflineLog::check_gap(const agreement::Gap& gap) const {
  HF_TRY(const Hash root, log_->root(log_->size()));
  if (gap.from == log_->size() && gap.root == root) return {};
  return fail(Code::conflict, "evidence.gap.wrong", "gap",
              fmt::format("the gap was declared for another copy of the log. This one has {} entries and the root {}; "
                          "sign the declaration with those",
                          log_->size(), to_base64(root.view())));
}

Result<agreement::PlanPtr> OfflineLog::check_version(const Note& version, const VerifierKey& log_key,
                                                     const agreement::PackReader& installed) const {
  HF_CHECK(require_agreement());
  const agreement::Plan& before = *ledger_.plan();
  HF_TRY(agreement::PlanPtr next, agreement::compile(version.text, packs(installed)));
  if (next->hash == before.hash)
    return fail(Code::conflict, "agreement.version.stale", next->agreement, "this agreement is already in force");
  HF_CHECK(agreement::check_quorum(before, *next, version));
  HF_CHECK(agreement::check_offline_adoption(before, *next));
  HF_CHECK(agreement::check_decided(&before, *next, version.text, installed, /*is_offline=*/true));
  if (next->log.value_or(before.log.value_or(log_key)) != log_key || (next->log && !before.log)) {
    return fail(Code::invalid, "agreement.log.other", "log",
                "the version in force must name the previous log key, and this version the key in this working "
                "directory, which is " +
                    log_key.text());
  }
  if (const auto gap = agreement::new_gap(before, *next)) HF_CHECK(check_gap(*gap));
  return next;
}

Result<void> OfflineLog::adopt(const Note& version, const VerifierKey& log_key,
                               const agreement::PackReader& installed) {
  HF_TRY(const agreement::PlanPtr next, check_version(version, log_key, installed));
  HF_TRY(evidence::AgreementAdopted event, adoption_of(*ledger_.plan(), *next, version));
  HF_CHECK(store_agreement(store_, *next, version.encode(), packs(installed)));
  return append({{ledger_.time(clock_.now()), next->version, next->parties[next->trustee()].name, std::move(event)}});
}

Result<void> OfflineLog::declare_gap(const Note& order) {
  HF_CHECK(require_agreement());
  HF_TRY(const ledger::Order says, ledger::Order::parse(order.text));
  if (says.does != ledger::Order::Does::declare) {
    return fail(Code::invalid, "order.gap.none", says.says(),
                "this order declares no gap; create one with 'holdfast store declare-gap'");
  }
  const UnixMillis now = ledger_.time(clock_.now());
  HF_TRY(evidence::OrderGiven given, ledger_.judge_order(order, now));
  HF_CHECK(check_gap(says.gap));
  const agreement::Plan& plan = *ledger_.plan();
  HF_TRY(const auto signers, agreement::signers(plan, order));
  HF_CHECK(
      store_document(store_, {ledger::document_path(ledger::DocumentKind::order, given.document), order.encode()}));
  return append({{now, plan.version, plan.parties[signers.front()].name, std::move(given)}});
}

}  // namespace holdfast::trustee
