#include "trustee/write/idempotency.h"

#include "base/hash.h"
#include "trustee/impl.h"
#include "trustee/write/writes.h"
#include "vault/keys/cipher.h"
#include "vault/records/answers.h"

namespace holdfast::trustee {
namespace {

Key256 response_key(const StoredResponses::Slot& slot, const vault::Subject* owner) {
  if (owner == nullptr) return derive_key(slot.key, "response");
  return *Key256::from(hmac_sha256(owner->derive_secret("responses").view(), slot.key.view()).view());
}

/// The subject that a request names, if there is one and it is held.
Result<std::optional<vault::Subject>> owner_of(const vault::Vault& vault, const RequestKey& request) {
  if (!request.subject) return std::optional<vault::Subject>();
  auto subject = vault.open(*request.subject);
  if (subject) return std::optional(std::move(*subject));
  if (vault::is_unknown(subject.error())) return std::optional<vault::Subject>();
  return std::unexpected<Error>(std::move(subject).error());
}

}  // namespace

std::unexpected<Error> erased_since_first_request() {
  return fail(Code::conflict, "idempotency.erased", "Idempotency-Key",
              "an erasure of this id was requested when or after this key was first used, and a retry does not act on "
              "later data; use a new key for a new request");
}

StoredResponses::StoredResponses(vault::Vault& vault) : vault_(vault), secret_(vault.derive_secret("responses")) {}

StoredResponses::Slot StoredResponses::slot_of(const RequestKey& request, std::string_view line) const {
  Bytes identity(1, static_cast<char>(request.caller.kind));
  for (const std::string_view part : {ByteView(request.caller.name), ByteView(request.target), ByteView(request.key)}) {
    put_sized(identity, part);
  }
  put_sized(identity, line);
  Key256 key = *Key256::from(hmac_sha256(secret_.view(), identity).view());
  std::string name = "response\n" + to_hex(hmac_sha256(key.view(), "name").view());
  return {std::move(name), std::move(key)};
}

Result<std::optional<Bytes>> StoredResponses::find(const Slot& slot, const vault::Subject* owner) const {
  HF_TRY(const auto stored, vault_.answers().recall_batch(slot.name));
  if (!stored) return std::optional<Bytes>();
  Bytes response;
  if (!vault::unseal(response_key(slot, owner), {}, stored->answer, response)) return erased_since_first_request();
  return std::optional(std::move(response));
}

void StoredResponses::add(Pending& pending, const Slot& slot, const vault::Subject* owner, ByteView response) {
  Bytes sealed;
  vault::seal(response_key(slot, owner), {}, response, sealed);
  pending.emplace_back(slot.name, vault::Remembered{{}, std::move(sealed)});
}

Result<std::shared_ptr<void>> StoredResponses::claim(const Slot& slot) {
  const std::lock_guard lock(running_->mutex);
  if (!running_->names.insert(slot.name).second) {
    return fail(Code::unavailable, "idempotency.running", "Idempotency-Key",
                "a request with this key is still running; send this one again to get its response", 1);
  }
  return std::shared_ptr<void>(running_.get(), [running = running_, name = slot.name](void*) {
    const std::lock_guard release(running->mutex);
    running->names.erase(name);
  });
}

Task<RequestClaim> Writes::claim_request(RequestKey request) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<RequestClaim> {
    const StoredResponses::Slot slot = impl_->responses->slot_of(request);
    RequestClaim out;
    HF_TRY(out.running, impl_->responses->claim(slot));
    HF_TRY(const auto owner, owner_of(*impl_->vault, request));
    HF_TRY(out.response, impl_->responses->find(slot, owner ? &*owner : nullptr));
    return out;
  });
}

Task<void> Writes::store_response(RequestKey request, Bytes response) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<void> {
    HF_TRY(const auto owner, owner_of(*impl_->vault, request));
    StoredResponses::Pending pending;
    StoredResponses::add(pending, impl_->responses->slot_of(request), owner ? &*owner : nullptr, response);
    return impl_->responses->store(pending);
  });
}

}  // namespace holdfast::trustee
