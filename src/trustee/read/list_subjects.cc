// On whom a collection holds something, page by page, for those who deposit there.
#include "base/json.h"
#include "trustee/governance/unfit.h"
#include "trustee/held.h"
#include "trustee/impl.h"
#include "trustee/read/cursor.h"
#include "trustee/read/reads.h"
#include "vault/records/records.h"

namespace holdfast::trustee {

Task<Disclosure> Reads::list_subjects(Caller caller, SubjectsWanted wanted) {
  co_return co_await await_job(impl_->jobs, [&]() -> Result<Disclosure> {
    if (wanted.cursor.starts_with(kUnfitCursor)) return list_unfit(*impl_, caller, wanted);
    HF_TRY(const auto active, impl_->active());
    HF_TRY(const auto index, depositable(*impl_, *active, caller, wanted.collection, "list"));
    const Key256 key = impl_->vault->derive_secret("cursor of subjects");
    std::optional<LockerId> after;
    if (!wanted.cursor.empty()) {
      HF_TRY(const Bytes place, unseal_cursor(key, wanted.collection, wanted.cursor));
      after = LockerId::from(place);
    }
    HF_TRY(const vault::Holders held,
           impl_->vault->records().holders(retention_of(active->plan->collections[index]), after, wanted.limit));

    Disclosure out;
    out.payload = R"({"subjects":[)";
    std::uint64_t told = 0, unnamed = 0;
    for (const vault::Holder& holder : held.found) {
      if (!impl_->readable(holder.pseudonym)) continue;
      if (holder.id.empty()) {
        ++unnamed;
        continue;
      }
      if (told++ > 0) out.payload.push_back(',');
      append_json_string(out.payload, holder.id);
    }
    out.payload += R"(],"unnamed":)" + std::to_string(unnamed);
    if (held.next) out.payload += R"(,"next":")" + seal_cursor(key, wanted.collection, held.next->view()) + '"';
    out.payload.push_back('}');

    Salted proof = salted(out.payload);
    HF_TRY(const auto appended,
           impl_->append_now(caller.name,
                             evidence::SubjectsListed{wanted.collection, told, proof.digest, out.payload.size()}));
    out.salt = std::move(proof.salt);
    out.receipt = appended.index;
    return out;
  });
}

}  // namespace holdfast::trustee
