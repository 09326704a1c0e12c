#include "trustee/custody/succession.h"

#include "agreement/signing/succession.h"
#include "escrow/frames.h"
#include "escrow/sender.h"
#include "escrow/shares.h"
#include "evidence/formats/private_bundle.h"
#include "ledger/governance/custody.h"
#include "ledger/governance/document.h"
#include "ledger/governance/lineage.h"
#include "trustee/custody/documents.h"
#include "trustee/impl.h"
#include "trustee/loops/await.h"
#include "trustee/upkeep/key_monitor.h"
#include "vault/files/files.h"

namespace holdfast::trustee {
namespace {

constexpr const char* kConfirmedBlob = "handover/confirmed";

/// Its members are empty if no handover is in progress.
evidence::Successor successor_of(const Trustee::Impl& self) {
  return self.state->ledger(
      [](const ledger::Ledger& ledger) { return ledger.custody().successor.value_or(evidence::Successor{}); });
}

/// A keyholder's backup is logged here. The handover's entries cover the successor's copies.
Result<escrow::Transfer> prepare_transfer(Trustee::Impl& self, const Caller& caller, Succession::Recipient recipient) {
  HF_TRY(const auto active, self.active());
  const agreement::Plan& plan = *active->plan;
  if (self.options.keys) HF_CHECK(self.options.keys->can_sign());
  escrow::Transfer out;
  out.transfer_key = self.vault->derive_secret(escrow::kTransferKeyPurpose);
  HF_TRY(out.manifest.agreement, documents_in(self.store)(ledger::DocumentKind::agreement, plan.hash));
  if (recipient == Succession::Recipient::successor) {
    out.secret = escrow::handover_secret(out.transfer_key);
    out.manifest.entry = self.log().size() - 1;
    out.manifest.at = self.clock.now();
    out.manifest.is_final = self.is_frozen;
    return out;
  }
  // The entry has this plan's version, so the log refuses it if the keyholders have changed meanwhile.
  HF_TRY(const auto logged, self.log().append_and_wait(self.entry(*active, caller.name, evidence::EscrowFetched{})));
  out.manifest.entry = logged.index;
  out.manifest.at = logged.at;
  out.secret = Key256::random();
  if (plan.escrow) HF_CHECK(escrow::deal_shares(plan, *plan.escrow, out.secret, out.manifest));
  return out;
}

Result<void> log_handover(Trustee::Impl& self, const Note& version, const evidence::Successor& successor) {
  HF_TRY(const auto active, self.active());
  const agreement::PackReader packs = [&self](const auto& pack) { return self.find_pack(pack); };
  HF_TRY(const agreement::PlanPtr next, agreement::compile(version.text, packs));
  auto signed_enough = agreement::check_succession(*active->plan, *next, version);
  if (!signed_enough && signed_enough.error().code == Code::corrupt) signed_enough.error().code = Code::refused;
  HF_CHECK(signed_enough);
  if (agreement::new_gap(*active->plan, *next)) {
    return fail(Code::invalid, "handover.gap", "gap",
                "a planned handover loses no entries; sign a version without 'gap'");
  }
  HF_CHECK(store_agreement(self.store, *next, version.encode(), packs));
  HF_CHECK(self.append_now(self.own_name(), evidence::HandoverStarted{successor}));
  return {};
}

}  // namespace

Result<void> Succession::authorise(const Caller& caller, Recipient recipient) {
  HF_TRY(const auto active, impl_->active());
  const bool is_keyholder = recipient == Recipient::keyholder;
  const bool is_named = is_keyholder ? active->plan->is_keyholder(caller.name) : successor_of(*impl_).to == caller.name;
  if (is_named && caller.kind == Caller::Kind::party && !caller.is_gateway)
    return impl_->require_unsuspended(caller, "escrow");
  const auto refusal = is_keyholder
                           ? fail(Code::refused, "caller.keyholder", "",
                                  "only a keyholder can fetch backups; the agreement names them under 'escrow'")
                           : fail(Code::refused, "handover.successor", "",
                                  "no handover to this party is in progress; start one with 'holdfast takeover'");
  impl_->refuse(caller, "escrow", {}, refusal.value());
  return refusal;
}

Result<Succession::Stream> Succession::start_transfer(const Caller& caller, Recipient recipient, Bytes known_ids) {
  HF_CHECK(authorise(caller, recipient));
  const std::lock_guard lock(mutex_);
  if (const auto running = current_.lock()) {
    if (recipient == Recipient::keyholder)
      return fail(Code::unavailable, "escrow.busy", "", "another backup is being sent; try again later", 5);
    running->close();
  }
  HF_TRY(escrow::Transfer transfer, prepare_transfer(*impl_, caller, recipient));
  transfer.known_ids = std::move(known_ids);
  const auto stream = std::make_shared<TransferStream>();
  boost::asio::post(thread_, [self = impl_, stream, work = std::move(transfer)]() mutable {
    if (!self->is_frozen) give_way();
    const auto sent = escrow::send_store(self->store, self->roots, *self->log_key, std::move(work),
                                         [&](Bytes piece) { return stream->write(std::move(piece)); });
    static_cast<void>(stream->write(sent ? Result<Bytes>() : tl::unexpected(sent.error())).has_value());
  });
  Stream out(stream.get(), [stream](TransferStream*) { stream->close(); });
  current_ = out;
  return out;
}

Task<Succession::Stream> Succession::send_store(Caller caller, Recipient recipient, Bytes known_ids) {
  const auto work = [&] { return start_transfer(caller, recipient, std::move(known_ids)); };
  co_return co_await await_job(impl_->jobs, work);
}

Task<Bytes> Succession::sealed_private_bundle(Caller caller, evidence::TileId bundle) {
  const auto work = [&]() -> Result<Bytes> {
    HF_CHECK(authorise(caller, successor_of(*impl_).to == caller.name ? Recipient::successor : Recipient::keyholder));
    HF_TRY(const Bytes parts, impl_->log().private_bundle(bundle));
    return escrow::seal_private_bundle(impl_->vault->derive_secret(escrow::kTransferKeyPurpose),
                                       evidence::private_path(bundle), parts);
  };
  co_return co_await await_job(impl_->jobs, work);
}

Task<void> Succession::note_stored(Caller caller, std::uint64_t backup) {
  const auto work = [&]() -> Result<void> {
    HF_CHECK(authorise(caller, Recipient::keyholder));
    HF_CHECK(impl_->append_now(caller.name, evidence::EscrowStored{backup}));
    return {};
  };
  co_return co_await await_job(impl_->jobs, work);
}

Task<Bytes> Succession::start_handover(Caller caller, std::string version, std::string address) {
  const auto start = [&]() -> Result<Bytes> {
    HF_TRY(const Note note, Note::parse(version));
    HF_TRY(const agreement::PlanPtr next, agreement::compile_signing_terms(note.text));
    const agreement::Party& trustee = next->parties[next->trustee()];
    if (caller.kind != Caller::Kind::party || caller.is_gateway || caller.name != trustee.name) {
      return fail(Code::refused, "handover.successor", trustee.name,
                  "only the trustee that the version names can take over; use a certificate for that party");
    }
    const std::lock_guard lock(mutex_);
    const evidence::Successor known = successor_of(*impl_);
    if (known.document != next->hash || (known.address != address && may_serve())) {
      HF_CHECK(may_serve());
      // The successor must not find out during the pause that files are lost.
      HF_TRY(const vault::FileSurvey files, vault::survey_files(impl_->store));
      HF_CHECK(vault::require_complete(files, "The handover was not started."));
      HF_CHECK(log_handover(*impl_, note, {next->hash, trustee.name, address}));
    }
    return escrow::seal_to(trustee.key.value_or(VerifierKey()),
                           impl_->vault->derive_secret(escrow::kTransferKeyPurpose).view());
  };
  auto started = co_await await_job(impl_->jobs, start);
  if (!started) impl_->refuse(caller, "escrow", {}, started.error());
  co_return started;
}

Task<bool> Succession::stop_for_handover(Caller caller) {
  const auto work = [&]() -> Result<bool> {
    const std::lock_guard lock(mutex_);
    HF_CHECK(authorise(caller, Recipient::successor));
    if (impl_->is_frozen) return true;
    if (may_serve()) {
      impl_->role.leader().refusals->flush();
      HF_CHECK(impl_->append_now(impl_->own_name(), evidence::HandoverStopped{successor_of(*impl_)}));
    }
    if (impl_->options.reopen) impl_->options.reopen();
    return false;
  };
  co_return co_await await_job(impl_->jobs, work);
}

Task<void> Succession::confirm_handover(Caller caller, std::string checkpoint) {
  const auto work = [&]() -> Result<void> {
    HF_CHECK(authorise(caller, Recipient::successor));
    const evidence::Successor successor = successor_of(*impl_);
    HF_TRY(const ledger::Document next, ledger::read_document(documents_in(impl_->store), successor.document));
    const auto tree = evidence::open_checkpoint(checkpoint, next.plan->log.value_or(VerifierKey()));
    if (!impl_->is_frozen || !tree || tree->size <= impl_->log().size()) {
      return fail(Code::conflict, "handover.unconfirmed", "",
                  "the successor has not continued the log, so the keys were kept; finish 'holdfast takeover' and "
                  "start the new server first");
    }
    const storage::Blob mark{kConfirmedBlob, successor.address};
    HF_CHECK(impl_->store.put_blobs({&mark, 1}));
    if (impl_->options.reopen) impl_->options.reopen();
    return {};
  };
  co_return co_await await_job(impl_->jobs, work);
}

Result<void> Succession::may_serve(bool is_for_handover) const {
  if (!impl_->options.moved_to.empty()) return ledger::service_moved(impl_->options.moved_to);
  if (is_for_handover || !impl_->state->is_stopped()) return {};
  return ledger::service_moved(successor_of(*impl_).address);
}

Result<std::string> Succession::lineage() const {
  return impl_->state->ledger([](const ledger::Ledger& ledger) -> Result<std::string> {
    if (ledger.custody().empty())
      return fail(Code::not_found, "evidence.lineage.none", "", "this log has had only one key, and has no gap");
    std::string out;
    for (const std::string& path : ledger::lineage_paths(ledger)) out += path + "\n";
    return out;
  });
}

Result<std::optional<std::string>> confirmed_successor(const storage::Store& store) {
  return store.get_blob(kConfirmedBlob);
}

}  // namespace holdfast::trustee
