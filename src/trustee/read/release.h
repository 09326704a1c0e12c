#pragma once

#include <vector>

#include "trustee/impl.h"
#include "trustee/read/devices.h"
#include "trustee/read/disclosure.h"
#include "trustee/read/pages.h"

namespace holdfast::trustee {

/// Steps 1 to 3: who asks by which flow for whom, and that it may be. Nothing has been read.
struct Asked {
  std::shared_ptr<const Active> active;
  agreement::FlowIndex index = 0;
  std::string subject_id;
  vault::Subject subject;
  UnixMillis now = 0;
  std::optional<std::uint64_t> ticket = {};  ///< that the flow gives by, if it does by request
  const agreement::Flow& flow() const { return active->plan->flows[index]; }
};

/// Steps 1 to 6: what would leave, and the entry that must be on disk before it does.
struct Prepared {
  Disclosure disclosure;
  evidence::Entry entry;
  /// Set: a module's run was contained. The entry says so, nothing leaves, and this is the answer.
  std::optional<Error> contained;
  /// Set: by this agreement nothing is told, of the run neither, before witnesses have seen the entry.
  std::shared_ptr<const Active> witnessed;
  /// One entry for each other person whom the records name. They must be on disk too.
  std::vector<evidence::Entry> references{};
};

/// A flow that this party may use, by name. Says what is missing where there is none.
/// Errors: refused "flow.party", "flow.unknown".
Result<agreement::FlowIndex> find_flow(const agreement::Plan& plan, agreement::PartyIndex party,
                                       const std::string& name);

/// Steps 1 to 3. Nothing has been read and nothing is spent when it returns.
Result<Asked> ask(const Trustee::Impl& self, const Caller& caller, const std::string& flow_name,
                  const std::string& subject_id, std::optional<std::uint64_t> ticket);

/// refused "limit.size".
Result<void> check_size(const agreement::Flow& flow, std::uint64_t size_bytes);
/// A read by key confirms the key. refused "flow.range", unless the recipient may know it.
Result<void> require_known_keys(const agreement::Plan& plan, const agreement::Flow& flow,
                                const agreement::GivenCollection& given);
/// The end of step 6: `disclosure` as formed and inspected, within the flow's size, with the entry that it needs.
/// Errors: refused "limit.size"; those of Devices::take.
Result<Prepared> with_entry(const Trustee::Impl& self, const Caller& caller, const Asked& asked, Disclosure disclosure,
                            Devices& devices, std::uint64_t records);

/// Step 4 to 6 of a flow that gives fields, for some records of one collection: {"records":[{"fields":{…}},…]}, each
/// with its "key" and time ("deposited") if the flow's recipient may deposit there; "next" when there are more. Errors:
/// refused "flow.kind", "flow.collection", "flow.range"; invalid "collection.single", "page.cursor"; as with_entry.
Result<Prepared> form_page(const Trustee::Impl& self, const Caller& caller, const Asked& asked,
                           const RecordsWanted& wanted);
/// Steps 4 to 6 of a flow that gives fields in agreed forms. Nothing has left and nothing is spent when it returns.
/// Errors: not_found "vault.record.unknown"; refused "limit.size"; those of the vault and of what forms and inspects.
Result<Prepared> form_release(const Trustee::Impl& self, const Caller& caller, const Asked& asked);

/// Step 7 of one release.
Task<evidence::Appended> record_release(Trustee::Impl& self, Prepared& prepared);

/// The code of a release in which a referenced person's state changed before its entries were admitted.
inline constexpr std::string_view kReferenceChanged = "release.reference.changed";
/// Another agreement or module came into force meanwhile: judged anew by that one, so often at most.
bool is_overtaken(const Error& error);
inline constexpr int kTriesMax = 4;

/// Step 4 to 6 of a flow that runs a sealed module, for many subjects of one flow at once; one answer for each of
/// `asked`, in order.
/// Errors: refused "module.none"; not_found "vault.record.unknown"; those of Runs::load and Pool::submit;
/// "release.size".
Async<std::vector<Result<Prepared>>> run_module(Trustee::Impl& self, const Caller& caller, std::vector<Asked> asked);

}  // namespace holdfast::trustee
