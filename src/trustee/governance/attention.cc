// A party's list of findings, and its acknowledgements of them.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/hash.h"
#include "base/json_access.h"
#include "base/json_strict.h"
#include "base/plain.h"
#include "base/secret.h"
#include "ledger/findings/findings.h"
#include "ledger/governance/conditions.h"
#include "trustee/governance/governance.h"
#include "trustee/impl.h"
#include "trustee/workloads/snapshots.h"
#include "trustee/workloads/workloads.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

/// The entry's `operation`. The ledger ignores it, so it changes no finding and no verdict.
constexpr std::string_view kAcknowledgedStep = "condition-acknowledged";
constexpr std::size_t kFindingNoteBytesMax = 1000, kFindingSaltBytes = 16;

std::string acknowledgement_blob(std::string_view party, std::string_view revision) {
  return fmt::format("acknowledged/1/{}/{}", party, revision);
}

/// The revision covers all facts of a finding, so one that returns or gets worse is no longer acknowledged.
void add_acknowledgement(json::object& finding, const storage::Store& store, std::string_view party) {
  if (json_string(finding, "severity") == findings::to_string(findings::Severity::info)) return;
  // Without its entries, a later one looks the same.
  if (json_string(finding, "kind") == "erasure.unfinished" && json_items(finding, "entries").empty()) return;
  json::object facts = finding;
  facts["text"] = "";
  const std::string revision = to_hex(sha256(json::serialize(facts)).view());
  finding["revision"] = revision;
  // If the store fails, the status is needed most, and the finding stays open.
  const auto stored = store.get_blob(acknowledgement_blob(party, revision)).value_or(std::nullopt);
  if (auto parsed = parse_shallow_json(stored.value_or(""))) finding["acknowledged"] = *std::move(parsed);
}

}  // namespace

Task<std::string> Governance::attention(Caller caller, std::vector<findings::Expiry> certificates) {
  const Result<std::string> proposed = co_await proposals(caller);
  HF_CO_TRY(const auto active, impl_->active());
  HF_CO_TRY(const auto who, impl_->party(*active, caller));
  const agreement::Role role = active->plan->parties[who].role;
  if (role != agreement::Role::trustee && role != agreement::Role::overseer) {
    std::erase_if(certificates, [&](const auto& each) { return !each.name.empty() && each.name != caller.name; });
  }
  const UnixMillis now = impl_->clock.now();
  auto found = impl_->state->ledger([&](const ledger::Ledger& ledger) {
    auto own = findings::list_for(caller.name, ledger, now);
    const auto is_missing = [this](std::uint64_t id) { return workloads_->snapshots().is_missing(id); };
    findings::add_lost_snapshots(own, ledger, now, is_missing);
    workloads_->add_failing_ports(own, ledger, caller.name, now);
    return own;
  });
  findings::add_proposals(found, *active->plan, proposed.value_or(""), now);
  findings::add_expiries(found, *active->plan, certificates, now);
  json::object out;
  json::array& listed = out["attention"].emplace_array() = findings::to_json(found);
  HF_CO_CHECK(co_await await_job(impl_->jobs, [&]() -> Result<void> {
    for (json::value& each : listed) add_acknowledgement(each.as_object(), impl_->store, caller.name);
    return {};
  }));
  if (findings::is_partial_for(caller.name, *active->plan)) out["attention-partial"] = true;
  co_return json::serialize(out);
}

Task<std::string> Governance::acknowledge(Caller caller, std::vector<findings::Expiry> certificates,
                                          std::string request) {
  HF_CO_TRY(const std::string own, co_await attention(caller, std::move(certificates)));
  if (caller.is_gateway)
    co_return fail(Code::refused, "caller.role", caller.name, "a workload acknowledges no findings");
  StrictMembers members(request);
  const std::string revision = members.text("revision"), note = members.text("note");
  if (!members.done() || revision.empty())
    co_return fail(Code::invalid, "request.json", "", R"(expected {"revision": "…", "note": "…"} in UTF-8)");
  if (note.find_first_not_of(' ') == std::string::npos || note.size() > kFindingNoteBytesMax || !is_plain_line(note)) {
    co_return fail(Code::invalid, "finding.note", "",
                   "write a note on one line of at most 1000 bytes, without control characters");
  }
  const json::value parsed = json::parse(own);
  const json::array& listed = json_items(parsed, "attention");
  const auto* const finding =
      std::ranges::find(listed, revision, [](const json::value& each) { return json_string(each, "revision"); });
  if (finding == listed.end())
    co_return fail(Code::conflict, "finding.changed", "", "the finding has changed or ended; read the list again");
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    const std::lock_guard lock(acknowledging_);
    const std::string name = acknowledgement_blob(caller.name, revision), id = json_string(*finding, "id");
    HF_TRY(const auto earlier, impl_->store.get_blob(name));
    if (earlier && json_string(parse_shallow_json(*earlier).value_or(nullptr), "note") == note) return *earlier;
    if (earlier)
      return fail(Code::conflict, "finding.acknowledged", "",
                  "your party has already acknowledged it, with another note");
    // Without auditors, no part of an entry is private. So the log gets only a salted digest.
    const Bytes salt = random_bytes(kFindingSaltBytes);
    const std::string digest = to_hex(sha256(salt + id + "\n" + note).view());
    HF_TRY(const auto logged, impl_->append_now(caller.name, ledger::conditions::event(kAcknowledgedStep, digest)));
    const json::object record{
        {"id", id}, {"note", note}, {"salt", to_hex(salt)}, {"at", to_rfc3339(logged.at)}, {"receipt", logged.index}};
    const storage::Blob blob{name, json::serialize(record)};
    HF_CHECK(impl_->store.put_blobs({&blob, 1}));
    return blob.bytes;
  });
}

}  // namespace holdfast::trustee
