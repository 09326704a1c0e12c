// On whom a collection holds something, page by page, for those who deposit there.
#include "base/json.h"
#include "trustee/governance/unfit.h"
#include "trustee/held.h"
#include "trustee/read/cursor.h"
#include "trustee/read/exit.h"
#include "trustee/read/list_records.h"
#include "trustee/read/reads.h"
#include "vault/records/records.h"

namespace holdfast::trustee {

Task<Disclosure> Reads::list_subjects(Caller caller, SubjectsWanted wanted) {
  const std::function<Result<Prepared>()> prepare = [&]() -> Result<Prepared> {
    if (wanted.cursor.starts_with(kUnfitCursor)) return list_unfit(*impl_, caller, wanted);
    if (wanted.has_records) return list_records(*impl_, caller, wanted);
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

    Formed out;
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

    evidence::SubjectsListed event{wanted.collection, told, salt_payload(out), out.payload.size()};
    return Prepared{std::move(out), impl_->entry(*active, caller.name, std::move(event))};
  };
  co_return co_await Exit::prepare_and_release(*impl_, prepare);
}

}  // namespace holdfast::trustee
