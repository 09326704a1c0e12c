// Steps 7 and 8. Data of a `witnessed` flow leaves only once witnesses have cosigned its entry, so a trustee that shows
// two histories can release it in one of them at most.
#include "trustee/read/exit.h"

#include <algorithm>

namespace holdfast::trustee {
namespace {

constexpr int kAttemptsMax = 4;

/// The agreement whose witnesses must cosign `entry`; null if none must. An entry of another version needs none,
/// because the log refuses it.
std::shared_ptr<const Active> witnessed_under(const Trustee::Impl& self, const evidence::Entry& entry) {
  // A follower's entry is acknowledged only after the leader has waited for the witnesses.
  if (!self.state->has_witnessed_flows() || !self.role.is_leader()) return nullptr;
  const auto flow_of = [](const auto& event) -> std::string_view {
    if constexpr (requires { event.flow; }) return event.flow;
    return {};
  };
  auto active = self.state->active();
  const auto flow = active ? active->plan->find_flow(std::visit(flow_of, entry.event)) : std::nullopt;
  return flow && active->plan->flows[*flow].witnessed ? std::move(active) : nullptr;
}

Task<void> await_witnesses(Trustee::Impl& self, const Active& active, std::uint64_t index) {
  const WitnessPolicy& policy = active.plan->witnesses;
  const auto& witnesses = self.role.leader().witnesses;
  if (!witnesses) co_return no_witnesses(policy);
  Seeing seeing;
  seeing.index = index;
  seeing.policy = &policy;
  co_await SeeingTurns::pass(*witnesses, seeing);
  co_return std::move(seeing.result);
}

/// One result for each release. It has a receipt only if all of its entries were admitted.
Async<std::vector<Result<evidence::Appended>>> record_all(Trustee::Impl& self, const std::vector<Prepared*>& releases) {
  std::vector<evidence::Entry> entries;
  entries.reserve(releases.size());
  for (Prepared* const release : releases) {
    std::ranges::move(release->references, std::back_inserter(entries));
    entries.push_back(std::move(release->entry));
  }
  auto results = co_await self.append_many(std::move(entries));
  std::vector<Result<evidence::Appended>> out;
  auto next = results.begin();
  for (const Prepared* const release : releases) {
    const auto own = next + static_cast<std::ptrdiff_t>(release->references.size());
    const auto refused = std::find_if(next, own, [](const auto& result) { return !result; });
    out.push_back(refused == own || !*own ? *own : std::unexpected<Error>(hide_referenced_status(refused->error())));
    next = own + 1;
  }
  co_return out;
}

}  // namespace

Hash salt_payload(Formed& formed) {
  Salted proof = salted(formed.payload);
  formed.salt = std::move(proof.salt);
  return proof.digest;
}

Result<Disclosure> Exit::finish(Prepared& prepared, const evidence::Appended& appended) {
  if (prepared.error) return std::unexpected<Error>(*prepared.error);
  return Disclosure(std::move(prepared.formed), appended.index, appended.at);
}

Task<Disclosure> Exit::release(Trustee::Impl& self, Prepared& prepared) {
  // A flow has left out doubted people before it read anything. An export has no flow.
  if (const auto* const exported = std::get_if<evidence::SubjectExported>(&prepared.entry.event))
    HF_CO_CHECK(require_not_doubted(self, exported->subject));
  if (!prepared.references.empty()) {
    if (!self.role.is_leader()) {  // The session then forwards the request.
      co_return fail(Code::refused, "cluster.entry", "", "the leader handles requests that name several people");
    }
    std::vector<Prepared*> one(1, &prepared);
    auto results = co_await release_all(self, std::move(one));
    co_return std::move(results.front());
  }
  const auto witnessed = witnessed_under(self, prepared.entry);
  // 7. record
  HF_CO_TRY(const evidence::Appended appended, co_await self.append(std::move(prepared.entry)));
  // 8. release
  if (witnessed) HF_CO_CHECK(co_await await_witnesses(self, *witnessed, appended.index));
  co_return finish(prepared, appended);
}

Async<std::vector<Result<Disclosure>>> Exit::release_all(Trustee::Impl& self, std::vector<Prepared*> releases) {
  std::vector<std::shared_ptr<const Active>> witnessed;
  witnessed.reserve(releases.size());
  for (const Prepared* const release : releases) witnessed.push_back(witnessed_under(self, release->entry));
  // 7. record
  auto recorded = co_await record_all(self, releases);
  // 8. release: a checkpoint that covers the last entry covers all
  Result<void> cosigned;
  for (std::size_t i = releases.size(); i-- > 0;) {
    if (!recorded[i] || !witnessed[i]) continue;
    cosigned = co_await await_witnesses(self, *witnessed[i], recorded[i]->index);
    break;
  }
  std::vector<Result<Disclosure>> out;
  out.reserve(releases.size());
  for (std::size_t i = 0; i < releases.size(); ++i) {
    if (recorded[i] && !cosigned) recorded[i] = std::unexpected<Error>(cosigned.error());
    out.push_back(recorded[i] ? finish(*releases[i], *recorded[i]) : std::unexpected<Error>(recorded[i].error()));
  }
  co_return out;
}

Task<Disclosure> Exit::prepare_and_release(Trustee::Impl& self, const std::function<Result<Prepared>()>& prepare) {
  const auto work = [&prepare] { return prepare(); };
  for (int attempts = 1;; ++attempts) {
    HF_CO_TRY(Prepared prepared, co_await await_job(self.jobs, work));
    auto out = co_await release(self, prepared);
    if (out || !is_overtaken(out.error()) || attempts == kAttemptsMax) co_return out;
  }
}

std::unexpected<Error> no_witnesses(const WitnessPolicy& policy) {
  return fail(Code::unavailable, "witness.away", "",
              "witnesses must cosign the log entry before this data is released, but holdfast.yaml names none; the "
              "agreement requires " +
                  policy.text(),
              5);
}

Error hide_referenced_status(const Error& error) {
  if (!error.slug.starts_with("subject.")) return error;
  return {Code::unavailable, "release.reference.changed", "", "the records changed while they were read; try again", 1};
}

bool is_overtaken(const Error& error) {
  return ledger::is_overtaken(error) || is_missing_product(error) || sealed::is_not_loaded(error) ||
         error.slug == kReferenceChanged;
}

bool Attempts::should_retry(const Error& error) {
  if (is_overtaken(error) && ++failures_ < kAttemptsMax) return true;
  self_.refuse(caller_, operation_, flow_, error);
  return false;
}

}  // namespace holdfast::trustee
