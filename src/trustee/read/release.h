#pragma once

#include <vector>

#include "trustee/read/devices.h"
#include "trustee/read/exit.h"
#include "trustee/read/pages.h"

namespace holdfast::trustee {

class RecordLinks;

/// Steps 1 to 3: who asks by which flow for whom, and that it may be. Nothing has been read.
struct Asked : FlowAccess {
  std::string subject_id;
  vault::Subject subject;
};

/// Steps 1 to 3. Nothing has been read and nothing is spent when it returns.
Result<Asked> ask(const Trustee::Impl& self, const Caller& caller, const std::string& flow_name,
                  const std::string& subject_id, std::optional<std::uint64_t> ticket);

/// refused "limit.size".
Result<void> check_size(const agreement::Flow& flow, std::uint64_t size_bytes);
/// A read by key confirms the key. refused "flow.range", unless the recipient may know it.
Result<void> require_known_keys(const agreement::Plan& plan, const agreement::Flow& flow,
                                const agreement::GivenCollection& given);
/// The end of step 6: `formed`, which is inspected, within the flow's size, with the entry that it needs.
/// Errors: refused "limit.size"; those of Devices::take.
Result<Prepared> with_entry(const Trustee::Impl& self, const Caller& caller, const Asked& asked, Formed formed,
                            Devices& devices, std::uint64_t records);

/// Step 4 to 6 of a flow that gives fields, for some records of one collection: {"records":[{"fields":{…}},…]}, each
/// with its "key" and time ("deposited") if the flow's recipient may deposit there; "next" when there are more. Errors:
/// refused "flow.kind", "flow.collection", "flow.range"; invalid "collection.single", "page.cursor"; as with_entry.
Result<Prepared> form_page(const Trustee::Impl& self, const Caller& caller, const Asked& asked,
                           const RecordsWanted& wanted);
/// Steps 4 to 6 of a flow that gives fields in agreed forms. Nothing has left and nothing is spent when it returns.
/// Errors: not_found "vault.record.unknown"; refused "limit.size"; those of the vault and of what forms and inspects.
Result<Prepared> form_release(const Trustee::Impl& self, const Caller& caller, const Asked& asked, RecordLinks* links = nullptr);

/// True if a read of `held` by a party that cannot deposit it has this version and view. A depositor can then write on
/// the condition that what that party saw is unchanged.
bool is_recipient_version(const Trustee::Impl& self, const Active& active, const agreement::Collection& collection,
                          const vault::StoredRecord& held, std::uint64_t version,
                          const std::optional<PartialView>& view);

/// Step 4 to 6 of a flow that runs a sealed module, for many subjects of one flow at once; one answer for each of
/// `asked`, in order.
/// Errors: refused "module.none"; not_found "vault.record.unknown"; those of Runs::load and Pool::submit;
/// "release.size".
Async<std::vector<Result<Prepared>>> run_module(Trustee::Impl& self, const Caller& caller, std::vector<Asked> asked);

}  // namespace holdfast::trustee
