#include "trustee/custody/documents.h"

#include "base/hash.h"
#include "trustee/state.h"

namespace holdfast::trustee {

Result<void> store_document(storage::Store& store, const storage::Blob& document) {
  HF_TRY(const auto stored, store.get_blob(document.name));
  if (stored == document.bytes) return {};
  if (stored) HF_CHECK(store.delete_blobs({&document.name, 1}));
  return store.put_blobs({&document, 1});
}

Result<void> store_agreement(storage::Store& store, const agreement::Plan& plan, const std::string& signed_text,
                             const agreement::PackReader& packs) {
  for (const agreement::AdoptedPack& pack : plan.packs) {
    HF_TRY(auto rules, packs({pack.name, pack.version, pack.hash}));
    if (sha256(rules) != pack.hash)
      return fail(Code::conflict, "agreement.under.hash", pack.reference(),
                  "the rule pack changed just now; try again");
    HF_CHECK(store_document(store, {agreement_blob(pack.hash), std::move(rules)}));
  }
  return store_document(store, {agreement_blob(plan.hash), signed_text});
}

Result<evidence::AgreementAdopted> adoption_of(const agreement::Plan& in_force, const agreement::Plan& next,
                                               const Note& note) {
  HF_TRY(const auto signers, agreement::signers(in_force, note));
  evidence::AgreementAdopted out{next.hash, next.agreement, next.version, {}, agreement::kRulesRevision};
  for (const agreement::PartyIndex signer : signers)
    out.signed_by.push_back(in_force.parties[signer].key.value_or(VerifierKey()).text());
  return out;
}

}  // namespace holdfast::trustee
