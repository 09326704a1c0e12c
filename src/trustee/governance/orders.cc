// Orders: parties stop something by their signature alone, and let it go on again. What they may is decided by the
// ledger; here an order gets on record, and whoever still writes to a caller learns that it has to look again.
#include "trustee/governance/orders.h"

#include <algorithm>
#include <boost/json.hpp>

#include "agreement/agreement.h"
#include "agreement/signing/powers.h"
#include "base/errors.h"
#include "base/hash.h"
#include "ledger/governance/delegations.h"
#include "trustee/custody/documents.h"
#include "trustee/governance/governance.h"
#include "trustee/impl.h"
#include "trustee/upkeep/recovery.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;
using ledger::DocumentKind;
using Suspension = ledger::Ledger::Suspension;

/// The note with the signatures that count, and no line of strangers: whoever carries it could add any.
Result<std::string> only_of_signers(Note note, const evidence::OrderGiven& given) {
  std::vector<VerifierKey> keys;
  for (const std::string& text : given.signed_by) {
    HF_TRY(VerifierKey key, VerifierKey::parse(text));
    keys.push_back(std::move(key));
  }
  std::erase_if(note.signatures, [&keys](const NoteSignature& line) {
    return std::ranges::none_of(
        keys, [&](const VerifierKey& key) { return key.id() == line.key_id && key.name() == line.name; });
  });
  return note.encode();
}

/// A restored log has forgotten the emergencies and delegations since the backup, so their orders would count twice.
Result<void> require_signed_since_restore(const vault::Vault& vault, const Note& note) {
  const auto restored = vault.lifecycle().restored_at();
  HF_TRY(const ledger::Order order, ledger::Order::parse(note.text));
  if (order.does == ledger::Order::Does::declare) {
    return fail(Code::refused, "order.gap.running", order.says(),
                "a gap is declared while the server is stopped; use 'holdfast store mark-restored --order FILE'");
  }
  const bool grants = order.does == ledger::Order::Does::open || order.does == ledger::Order::Does::delegate;
  if (!restored || !grants || order.signed_at >= *restored) return {};
  return fail(Code::refused, "order.old", order.says(),
              "it was signed before the server was restored from a backup at " + to_rfc3339(*restored) +
                  ", and may have been used already; sign a new order");
}

/// Puts the name of a delegation into its entry.
Result<void> add_staff_name(const Note& note, std::string_view encoded, evidence::OrderGiven& given) {
  HF_TRY(const ledger::Order order, ledger::Order::parse(note.text));
  if (order.does != ledger::Order::Does::delegate) return {};
  const auto staff = ledger::StaffName::decode(encoded);
  given.staff = std::vector{staff.name};
  given.name_salt = staff.salt;
  return staff.check(order);
}

/// The party for which a key has signed an order that the ledger accepted.
std::optional<agreement::PartyIndex> party_of_signer(const agreement::Plan& plan, const std::string& key) {
  for (const agreement::Party& party : plan.parties) {
    if (party.key && party.key->text() == key) return plan.find_party(party.name);
  }
  if (!ledger::is_staff_key(key)) return std::nullopt;
  return plan.find_party(key.substr(0, key.find('+')).substr(ledger::kStaffLabel.size()));
}

/// The delegations in force. The list is public, so it has no names.
json::array staff_json(const ledger::Ledger& ledger, UnixMillis now) {
  json::array out;
  for (const ledger::Delegation& each : ledger.delegations().all()) {
    if (!each.stands(ledger.time(now))) continue;
    out.push_back(json::object{{"party", each.party()},
                               {"key", each.key()},
                               {"powers", json::value_from(agreement::power_names(each.powers))},
                               {"until", to_rfc3339(each.until)},
                               {"receipt", each.given.entry}});
  }
  return out;
}

json::object describe(const Suspension& each) {
  json::object out{{"order", to_hex(each.order.view())},
                   {"says", each.says.says()},
                   {"what", ledger::to_string(each.says.what)},
                   {"name", each.says.name},
                   {"since", to_rfc3339(each.since)}};
  if (each.says.until) out["until"] = to_rfc3339(*each.says.until);
  out["signed-by"] = json::value_from(each.signed_by);
  if (!each.says.reason.empty()) out["reason"] = each.says.reason;
  out["receipt"] = each.entry;
  return out;
}

}  // namespace

json::array suspensions_json(const ledger::Ledger& ledger, UnixMillis now) {
  json::array out;
  for (const Suspension& each : ledger.suspensions(now)) out.push_back(describe(each));
  return out;
}

Task<OrderTaken> Governance::give_order(Caller caller, std::string text, std::string staff_name) {
  co_return co_await await_job(impl_->role.leader().giving_orders, [&]() -> Result<OrderTaken> {
    if (text.size() > kOrderNoteBytesMax) {
      return fail(Code::invalid, "order.malformed", "", "an order with its signatures must not exceed 16 KiB");
    }
    HF_TRY(const Note note, Note::parse(text));
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(impl_->clock.known());
    auto judged = impl_->state->ledger(
        [&](const ledger::Ledger& ledger) { return ledger.judge_order(note, impl_->clock.now()); });
    if (judged) {
      if (auto fresh = require_signed_since_restore(*impl_->vault, note); !fresh)
        judged = std::unexpected(fresh.error());
    }
    if (!judged) {
      Error refusal = std::move(judged).error();
      if (is_wrong_signature(refusal)) refusal.code = Code::refused;  // damage of the caller's, not ours
      impl_->refuse(caller, "order", {}, refusal);
      return std::unexpected<Error>(std::move(refusal));
    }
    HF_CHECK(add_staff_name(note, staff_name, *judged));
    HF_TRY(std::string kept, only_of_signers(note, *judged));
    const storage::Blob document{ledger::document_path(DocumentKind::order, judged->document), std::move(kept)};
    HF_CHECK(store_document(impl_->store, document));

    OrderTaken out{to_hex(judged->document.view()), judged->order, {}, 0, 0};
    for (const std::string& key : judged->signed_by) {
      if (const auto party = party_of_signer(*active->plan, key))
        out.signed_by.push_back(active->plan->parties[*party].name);
    }
    if (out.signed_by.empty()) {
      return fail(Code::conflict, "agreement.version.stale", "",
                  "another agreement came into force just now; try again");
    }
    HF_TRY(const auto appended, impl_->append_now(out.signed_by.front(), *judged));
    impl_->role.leader().job_runner->wake();
    impl_->role.leader().expiries.check();
    out.at = appended.at;
    out.receipt = appended.index;
    return out;
  });
}

Task<bool> Governance::log_certificate(std::string party, evidence::CertificateUsed used) {
  const auto active = impl_->state->active();
  if (!active || !active->plan->find_party(party)) co_return false;
  const auto is_known = [&](const ledger::Ledger& ledger) { return ledger.knows_certificate(party, used.certificate); };
  if (impl_->state->ledger(is_known)) co_return true;
  if (!impl_->role.is_leader())
    co_return fail(Code::refused, "cluster.entry", "", "the leader handles the first request with a certificate");
  evidence::Entry entry = impl_->entry(*active, party, used);
  const auto appended = co_await impl_->append(std::move(entry));
  // Another connection may have logged it meanwhile.
  if (!appended && appended.error().slug != "certificate.known") co_return std::unexpected<Error>(appended.error());
  co_return true;
}

Result<std::string> Governance::orders() const { return orders_json(*impl_); }

Result<std::string> orders_json(const Trustee::Impl& self) {
  HF_TRY(const auto active, self.active());
  json::object out{{"agreement", active->plan->agreement}, {"version", active->plan->version}};
  self.state->ledger([&](const ledger::Ledger& ledger) {
    const UnixMillis now = self.clock.now();
    out["suspended"] = suspensions_json(ledger, now);
    if (json::array staff = staff_json(ledger, now); !staff.empty()) out["staff"] = std::move(staff);
    if (json::array emergencies = emergencies_json(ledger, now); !emergencies.empty()) {
      out["emergencies"] = std::move(emergencies);
    }
    if (json::array tickets = tickets_json(ledger, now, false); !tickets.empty()) out["tickets"] = std::move(tickets);
    add_notices_json(out, ledger, now);
  });
  return json::serialize(out);
}

Result<std::string> Governance::order_note(std::string_view hash_hex) const {
  const auto raw = from_hex(hash_hex);
  const auto hash = raw ? Hash::from(*raw) : std::nullopt;
  if (hash && to_hex(hash->view()) == hash_hex) {
    HF_TRY(auto note, impl_->store.get_blob(ledger::document_path(DocumentKind::order, *hash)));
    if (note) return std::move(*note);
  }
  return fail(Code::not_found, "order.unknown", "", "no order with this hash exists on this server");
}

std::uint64_t Trustee::orders_taken() const { return impl_->state->orders_taken(); }

Result<void> Trustee::may_reach(const std::string& party, const std::string& flow) const {
  const UnixMillis now = impl_->clock.now();
  return impl_->state->ledger([&](const ledger::Ledger& ledger) -> Result<void> {
    const auto index = ledger.plan() && !flow.empty() ? ledger.plan()->find_flow(flow) : std::nullopt;
    if (index) HF_CHECK(ledger.may_flow(*index, now));
    return ledger.may_receive(party, now);
  });
}

Result<void> Trustee::Impl::require_unsuspended(const Caller& caller, const char* operation) {
  if (caller.kind != Caller::Kind::party) return {};
  const UnixMillis now = clock.now();
  auto open = state->ledger([&](const ledger::Ledger& ledger) { return ledger.may_receive(caller.name, now); });
  if (!open) refuse(caller, operation, {}, open.error());
  return open;
}

Result<void> Trustee::require_log_confirmed() const { return trustee::require_log_confirmed(*impl_); }

Result<void> Trustee::require_open(const Caller& caller, agreement::Channel::Kind channel) {
  using Kind = agreement::Channel::Kind;
  // The names that a `refused` entry gives these operations.
  static constexpr std::pair<Kind, const char*> kOperations[] = {
      {Kind::exports, "export"},        {Kind::link, "sign-in"},     {Kind::choices, "choices"},
      {Kind::listing, "list"},          {Kind::change_feed, "list"}, {Kind::receipts, "audit"},
      {Kind::module_log, "module-log"}, {Kind::audit, "audit"},      {Kind::workload_audit, "audit"},
      {Kind::workload_logs, "workload"}, {Kind::workload_status, "workload"}, {Kind::escrow, "escrow"},
      {Kind::workload_staff, "workload"}};
  const auto* const named = std::ranges::find(kOperations, channel, &std::pair<Kind, const char*>::first);
  return impl_->require_unsuspended(caller, named == std::end(kOperations) ? "disclose" : named->second);
}

Result<void> Trustee::may_renew(const Caller& caller) {
  Result<void> allowed;
  if (caller.kind != Caller::Kind::party) {
    allowed = fail(Code::refused, "caller.party", "", "only a party can renew its certificate; ask for a new one");
  } else if (const auto active = impl_->state->active()) {
    if (const auto party = impl_->party(*active, caller); !party) allowed = std::unexpected(party.error());
  }
  if (allowed) return impl_->require_unsuspended(caller, "renew");
  impl_->refuse(caller, "renew", {}, allowed.error());
  return allowed;
}

Result<void> Trustee::may_connect(const Caller& caller, std::string_view serial, UnixMillis issued) const {
  const std::string_view party = caller.kind == Caller::Kind::party ? caller.name : std::string_view();
  const UnixMillis now = impl_->clock.now();
  return impl_->state->ledger(
      [&](const ledger::Ledger& ledger) { return ledger.may_connect(party, serial, issued, now); });
}

}  // namespace holdfast::trustee
