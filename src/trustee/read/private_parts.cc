// Who may read the private parts of log entries.
#include <algorithm>

#include "trustee/impl.h"
#include "trustee/read/evidence.h"

namespace holdfast::trustee {
namespace {

bool is_auditor(const agreement::Plan& plan, const Caller& caller) {
  const auto party = caller.kind == Caller::Kind::party ? plan.find_party(caller.name) : std::nullopt;
  return party && plan.is_auditor(*party);
}

bool is_own_entry(const Trustee::Impl& self, const Caller& caller, std::uint64_t index, const evidence::Entry& entry) {
  if (caller.kind == Caller::Kind::subject) {
    const auto subject = self.vault->open(caller.name);
    return subject && entry.subject() != nullptr && *entry.subject() == subject->pseudonym();
  }
  // An order with several signers can name another party's staff.
  const auto* const order = std::get_if<evidence::OrderGiven>(&entry.event);
  if (order && order->signed_by.size() > 1) return false;
  if (entry.party == caller.name) return true;
  return self.state->ledger(
      [&](const ledger::Ledger& ledger) { return ledger.notices().waiting(caller.name).contains(index); });
}

std::unexpected<Error> refuse_audit(Trustee::Impl& self, const Caller& caller) {
  Error error{Code::refused, "caller.auditor", caller.kind == Caller::Kind::party ? caller.name : "",
              "only the agreement's 'auditors' can read the private parts of other parties' entries; anybody can "
              "check the public parts without them"};
  self.refuse(caller, "audit", {}, error);
  return std::unexpected<Error>(std::move(error));
}

}  // namespace

Task<Bytes> Evidence::private_part(Caller caller, std::uint64_t index) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<Bytes> {
    HF_TRY(const auto active, impl_->active());
    if (caller.kind != Caller::Kind::subject) HF_CHECK(impl_->party(*active, caller));
    HF_TRY(const Bytes record, impl_->log().record(index));
    const ByteView part = evidence::private_part_of(record);
    if (part.empty()) {
      return fail(Code::not_found, "evidence.private.none", std::to_string(index),
                  "this entry has no private part; all of it is in its leaf");
    }
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(record));
    if (is_auditor(*active->plan, caller) || is_own_entry(*impl_, caller, index, entry)) return Bytes(part);
    return refuse_audit(*impl_, caller);
  });
}

Task<Bytes> Evidence::private_bundle(Caller caller, evidence::TileId bundle) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<Bytes> {
    HF_TRY(const auto active, impl_->active());
    if (!is_auditor(*active->plan, caller)) return refuse_audit(*impl_, caller);
    return impl_->log().private_bundle(bundle);
  });
}

}  // namespace holdfast::trustee
