#include "trustee/custody/succession.h"

#include "agreement/signing/succession.h"
#include "escrow/frames.h"
#include "escrow/sender.h"
#include "escrow/shares.h"
#include "escrow/transfer_key.h"
#include "evidence/formats/private_bundle.h"
#include "ledger/governance/custody.h"
#include "ledger/governance/document.h"
#include "ledger/governance/lineage.h"
#include "trustee/custody/documents.h"
#include "trustee/impl.h"
#include "trustee/loops/await.h"
#include "trustee/read/exit.h"
#include "trustee/upkeep/key_monitor.h"
#include "trustee/workloads/snapshots.h"
#include "vault/files/completeness.h"

namespace holdfast::trustee {
namespace {

constexpr const char* kConfirmedBlob = "handover/confirmed";

/// Its members are empty if no handover is in progress.
evidence::Successor successor_of(const Trustee::Impl& self) {
  return self.state->ledger(
      [](const ledger::Ledger& ledger) { return ledger.custody().successor.value_or(evidence::Successor{}); });
}

std::pair<std::uint64_t, std::size_t> key_position(const Trustee::Impl& self) {
  return self.state->ledger(
      [](const ledger::Ledger& ledger) { return std::pair(ledger.custody().key_epoch, ledger.custody().gaps.size()); });
}

Result<escrow::TransferKey> current_transfer_key(Trustee::Impl& self) {
  if (self.is_frozen) HF_CHECK(escrow::create_seed(self.store, true));  // An earlier release may have stopped it.
  const auto [epoch, gaps] = key_position(self);
  return escrow::transfer_key_in_force(self.store, *self.vault, epoch, gaps);
}

/// A receiver deletes what a transfer lacks, and may have the last good copy of a lost file.
Result<void> check_sendable(const Trustee::Impl& self) {
  if (self.options.keys) HF_CHECK(self.options.keys->can_sign());
  return vault::check_completeness(self.store,
                                   "Nothing was sent, so earlier copies keep them. The trustee must do the following.");
}

/// `logged` is the entry of a keyholder's backup. The handover's own entry covers the successor's copies.
Result<escrow::Transfer> prepare_transfer(Trustee::Impl& self, const agreement::Plan& plan,
                                          const std::optional<Disclosure>& logged) {
  HF_TRY(escrow::TransferKey key, current_transfer_key(self));
  escrow::Transfer out;
  out.transfer_key = std::move(key.key);
  out.secret = logged ? Key256::random() : escrow::handover_secret(out.transfer_key);
  out.manifest.key_id = key.id;
  out.manifest.entry = logged ? logged->receipt : self.log().size() - 1;
  out.manifest.at = logged ? logged->at : self.clock.now();
  out.manifest.is_final = self.is_frozen;
  HF_TRY(out.manifest.agreement, documents_in(self.store)(ledger::DocumentKind::agreement, plan.hash));
  if (logged && plan.escrow) HF_CHECK(escrow::deal_shares(plan, *plan.escrow, out.secret, out.manifest));
  return out;
}

Result<Prepared> prepare_handover(Trustee::Impl& self, const Note& version, const evidence::Successor& successor) {
  HF_TRY(const auto active, self.active());
  const agreement::PackReader packs = [&self](const auto& pack) { return self.find_pack(pack); };
  HF_TRY(const agreement::PlanPtr next, agreement::compile(version.text, packs));
  auto signed_enough = agreement::check_succession(*active->plan, *next, version);
  if (!signed_enough && signed_enough.error().code == Code::corrupt) signed_enough.error().code = Code::refused;
  HF_CHECK(signed_enough);
  HF_CHECK(self.check_decided(active->plan.get(), *next, version.text));
  if (agreement::new_gap(*active->plan, *next)) {
    return fail(Code::invalid, "handover.gap", "gap",
                "a planned handover loses no entries; sign a version without 'gap'");
  }
  HF_CHECK(check_sendable(self));
  HF_CHECK(store_agreement(self.store, *next, version.encode(), packs));
  return Prepared{{}, self.entry(*active, self.own_name(), evidence::HandoverStarted{successor})};
}

}  // namespace

Result<void> Succession::authorise(const Caller& caller, Recipient recipient) {
  HF_TRY(const auto active, impl_->active());
  const bool is_keyholder = recipient == Recipient::keyholder;
  const bool is_named = is_keyholder ? active->plan->is_keyholder(caller.name) : successor_of(*impl_).to == caller.name;
  if (is_named && caller.kind == Caller::Kind::party && !caller.is_gateway)
    return impl_->require_unsuspended(caller, "escrow");
  auto refusal = is_keyholder ? fail(Code::refused, "caller.keyholder", "",
                                     "only a keyholder can fetch backups; the agreement names them under 'escrow'")
                              : fail(Code::refused, "handover.successor", "",
                                     "no handover to this party is in progress; start one with 'holdfast takeover'");
  impl_->refuse(caller, "escrow", {}, refusal.error());
  return refusal;
}

Result<Succession::Stream> Succession::claim_stream(const std::shared_ptr<TransferStream>& stream,
                                                    Recipient recipient) {
  const std::lock_guard lock(mutex_);
  if (const auto running = current_.lock()) {
    if (recipient == Recipient::keyholder)
      return fail(Code::unavailable, "escrow.busy", "", "another backup is being sent; try again later", 5);
    running->close();
  }
  Stream out(stream.get(), [stream](TransferStream*) { stream->close(); });
  current_ = out;
  return out;
}

Task<Succession::Stream> Succession::send_store(Caller caller, Recipient recipient, Bytes known_ids) {
  const auto stream = std::make_shared<TransferStream>();
  const auto claim = [&]() -> Result<Stream> {
    HF_CHECK(authorise(caller, recipient));
    HF_TRY(Stream claimed, claim_stream(stream, recipient));
    HF_CHECK(check_sendable(*impl_));
    return claimed;
  };
  HF_CO_TRY(Stream out, co_await await_job(impl_->jobs, claim));
  HF_CO_TRY(const auto active, impl_->active());
  std::optional<Disclosure> logged;
  if (recipient == Recipient::keyholder) {
    // The entry has this plan's version, so the log refuses it if the keyholders have changed meanwhile.
    Prepared backup;
    backup.entry = impl_->entry(*active, caller.name, evidence::EscrowFetched{});
    HF_CO_TRY(logged, co_await Exit::release(*impl_, backup));
  }
  const auto prepare = [&]() -> Result<escrow::Transfer> {
    HF_CHECK(snapshots_.expire());  // The version in force may have just ended them.
    return prepare_transfer(*impl_, *active->plan, logged);
  };
  HF_CO_TRY(escrow::Transfer transfer, co_await await_job(impl_->jobs, prepare));
  transfer.known_ids = std::move(known_ids);
  boost::asio::post(thread_, [self = impl_, stream, work = std::move(transfer)]() mutable {
    if (!self->is_frozen) give_way();
    const auto sent = escrow::send_store(self->store, self->roots, *self->log_key, std::move(work),
                                         [&](Bytes piece) { return stream->write(std::move(piece)); });
    static_cast<void>(stream->write(sent ? Result<Bytes>() : std::unexpected(sent.error())).has_value());
  });
  co_return out;
}

Task<Bytes> Succession::sealed_private_bundle(Caller caller, evidence::TileId bundle) {
  const auto work = [&]() -> Result<Bytes> {
    HF_CHECK(authorise(caller, successor_of(*impl_).to == caller.name ? Recipient::successor : Recipient::keyholder));
    HF_TRY(const Bytes parts, impl_->log().private_bundle(bundle));
    HF_TRY(const escrow::TransferKey key, current_transfer_key(*impl_));
    return escrow::seal_private_bundle(key.key, key.id, evidence::private_path(bundle), parts);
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

Task<void> Succession::note_rehearsed(Caller caller, Hash order, std::uint64_t backup, std::string result) {
  const auto work = [&]() -> Result<void> {
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(impl_->party(*active, caller));
    HF_CHECK(impl_->append_now(caller.name, evidence::EscrowRehearsed{order, backup, result}));
    return {};
  };
  auto noted = co_await await_job(impl_->jobs, work);
  if (!noted) impl_->refuse(caller, "escrow", {}, noted.error());
  co_return noted;
}

Task<Bytes> Succession::start_handover(Caller caller, std::string version, std::string address) {
  agreement::PlanPtr next;
  std::optional<Prepared> unlogged;
  const auto prepare = [&]() -> Result<void> {
    HF_TRY(const Note note, Note::parse(version));
    HF_TRY(next, agreement::compile_signing_terms(note.text));
    const agreement::Party& trustee = next->parties[next->trustee()];
    if (caller.kind != Caller::Kind::party || caller.is_gateway || caller.name != trustee.name) {
      return fail(Code::refused, "handover.successor", trustee.name,
                  "only the trustee that the version names can take over; use a certificate for that party");
    }
    const evidence::Successor known = successor_of(*impl_);
    if (known.document != next->hash || (known.address != address && may_serve())) {
      HF_CHECK(may_serve());
      HF_TRY(unlogged, prepare_handover(*impl_, note, {next->hash, trustee.name, address}));
    }
    return {};
  };
  auto started = co_await await_job(impl_->jobs, prepare);
  if (started && unlogged) {
    const auto logged = co_await Exit::release(*impl_, *unlogged);
    if (!logged) started = std::unexpected(logged.error());
  }
  if (!started) impl_->refuse(caller, "escrow", {}, started.error());
  HF_CO_CHECK(started);
  const auto seal_key = [&]() -> Result<Bytes> {
    HF_TRY(const escrow::TransferKey key, current_transfer_key(*impl_));
    // This comes second, so that a successor that has just been replaced does not get the next key.
    HF_CHECK(authorise(caller, Recipient::successor));
    return escrow::seal_to(next->parties[next->trustee()].key.value_or(VerifierKey()), key.key.view());
  };
  co_return co_await await_job(impl_->jobs, seal_key);
}

Task<Succession::StopState> Succession::stop_for_handover(Caller caller) {
  const auto work = [&]() -> Result<StopState> {
    const std::lock_guard lock(mutex_);
    const evidence::Successor successor = successor_of(*impl_);  // The log refuses it if another has replaced it.
    HF_CHECK(authorise(caller, Recipient::successor));
    if (impl_->is_frozen) return StopState{true};
    if (may_serve()) {
      HF_TRY(std::vector<std::string> saving, snapshots_.freeze());
      if (!saving.empty()) return StopState{false, std::move(saving)};
      HF_CHECK(snapshots_.while_frozen([&]() -> Result<void> {
        impl_->role.leader().refusals->flush();
        HF_CHECK(impl_->append_now(impl_->own_name(), evidence::HandoverStopped{successor}));
        return {};
      }));
    }
    if (!may_serve() && impl_->options.reopen) impl_->options.reopen();
    return StopState{};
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
    const storage::Blob mark{kConfirmedBlob, successor.address + "\n" + successor.to + "\n"};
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

Result<std::optional<VerifierKey>> Succession::key_of_logged_caller(const std::string& party,
                                                                    const Hash& certificate) const {
  return impl_->state->ledger([&](const ledger::Ledger& ledger) -> Result<std::optional<VerifierKey>> {
    const auto index = ledger.plan() ? ledger.plan()->find_party(party) : std::nullopt;
    if (index && ledger.knows_certificate(party, certificate)) return ledger.plan()->parties[*index].key;
    return fail(Code::refused, "handover.stranger", "",
                "the log does not show that a party used this certificate before the handover; ask for an invitation");
  });
}

Result<std::string> Succession::lineage() const {
  return impl_->state->ledger([](const ledger::Ledger& ledger) -> Result<std::string> {
    // `doctor` finds the agreement in force here, so a log with one key and no gap has this file too.
    if (!ledger.plan()) return fail(Code::not_found, "evidence.lineage.none", "", "no agreement is adopted yet");
    std::string out;
    for (const std::string& path : ledger::lineage_paths(ledger)) out += path + "\n";
    return out;
  });
}

Result<std::optional<std::string>> confirmed_successor(const storage::Store& store) {
  return store.get_blob(kConfirmedBlob);
}

}  // namespace holdfast::trustee
