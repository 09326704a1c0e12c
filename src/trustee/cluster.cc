// Several servers, one log. A follower reads, forms and inspects by a state that may be a moment old. That is safe,
// because the leader admits each of its entries in the order of the log, as it does its own.
#include "trustee/cluster.h"

#include <algorithm>
#include <boost/json.hpp>

#include "storage/shared_json.h"
#include "trustee/handover.h"
#include "trustee/read/exit.h"
#include "trustee/replication.h"
#include "trustee/upkeep/recovered_rights.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {

bool Followers::Progress::is_linked() const {
  constexpr std::chrono::seconds kHeardWithin{2};
  return std::chrono::steady_clock::now() - heard < kHeardWithin;
}

void Followers::hear(const std::string& id, std::uint64_t followed, std::uint64_t handed_in) {
  const std::lock_guard lock(mutex_);
  Progress& progress = all_[id];
  progress = {followed, progress.handed_in + handed_in, std::chrono::steady_clock::now()};
}

void Followers::describe(boost::json::array& servers, std::uint64_t log_size) const {
  const std::lock_guard lock(mutex_);
  for (boost::json::value& each : servers) {
    boost::json::object& server = each.as_object();
    const auto found = all_.find(std::string(server["id"].as_string()));
    if (found == all_.end() || !found->second.is_linked()) continue;
    server["entries-behind"] = found->second.behind(log_size);
    server["entries-handed-in"] = found->second.handed_in;
  }
}

// ---- At the leader

Followers& Replication::followers() { return impl_->role.leader().followers; }
UnixMillis Replication::now() const { return impl_->clock.now(); }

boost::json::array Trustee::servers() const {
  const auto* const cluster = storage::shared(impl_->store);
  if (!cluster) return {};
  boost::json::array out = storage::servers_json(cluster->servers());
  impl_->role.leader().followers.describe(out, impl_->log().size());
  return out;
}

Task<evidence::Appended> Replication::take_entry(evidence::Entry entry) {
  HF_CO_TRY(const auto active, impl_->active());
  const auto* const release = std::get_if<evidence::Released>(&entry.event);
  const auto* const failure = std::get_if<evidence::RunFailed>(&entry.event);
  const auto index =
      release || failure ? active->plan->find_flow(release ? release->flow : failure->flow) : std::nullopt;
  if (!index || entry.agreement != active->plan->version) {
    co_return fail(Code::refused, "cluster.entry", "",
                   "a follower can submit entries only for flows in force; the leader handles this request");
  }
  if (is_recovery_unsettled(*impl_))
    co_return fail(Code::refused, "cluster.entry", "", "a recovery is unsettled; the leader handles this request");
  if (is_anybody_doubted(*impl_))
    co_return fail(Code::refused, "cluster.entry", "", "people are withheld; the leader handles this request");
  // A follower that has stalled holds records against a time that is long past.
  std::chrono::microseconds lag_max = std::chrono::seconds(2);
  if (impl_->runs && release && release->run) lag_max += impl_->runs->options().run_max;
  if (release && std::chrono::milliseconds(std::abs(impl_->clock.now() - entry.at)) > lag_max) {
    co_return fail(Code::refused, "cluster.entry", "", "this entry is too old; the leader handles this request");
  }
  // While the clock is in doubt, each record is held against two times, and a follower has only one.
  HF_CO_CHECK(TrustedClock::judge(impl_->clock.look()));
  HF_CO_CHECK(authorise(*impl_, {Caller::Kind::party, entry.party}, active->plan->flows[*index].name,
                        FlowOperation::read, release ? release->ticket : std::nullopt));
  Prepared prepared;  // The follower keeps the payload.
  prepared.entry = std::move(entry);
  HF_CO_TRY(const Disclosure released, co_await Exit::release(*impl_, prepared));
  co_return evidence::Appended{released.receipt, released.at};
}

void Replication::add_module_log(const std::string& module, std::string_view lines) {
  if (impl_->runs) impl_->runs->note(module, lines);
}

// ---- At a follower

Result<std::unique_ptr<Trustee>> Trustee::open_follower(storage::Store& store, vault::RootKeys& roots,
                                                        LeaderLink& leader, std::optional<sealed::Options> sealed,
                                                        std::shared_ptr<LedgerHandover> handover) {
  HF_ASSERT(handover != nullptr);
  TrusteeOptions options;
  options.sealed = std::move(sealed);
  options.handover = std::move(handover);
  auto impl = std::make_unique<Impl>(store, roots, leader, std::move(options), &leader);
  HF_CHECK(impl->open_vault());
  HF_TRY(impl->role.follower().followed,
         evidence::Log::read_prefix(store, *impl->state, impl->options.handover->offer_to(*impl->state)));
  impl->open_modules();
  impl->refresh_modules();
  return std::unique_ptr<Trustee>(new Trustee(std::move(impl)));
}

std::uint64_t Replication::followed() const { return impl_->role.follower().followed; }

Result<void> Replication::follow_log(std::span<const ByteView> entries) {
  std::vector<Pseudonym> erased;
  for (const ByteView raw : entries) {
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(raw));
    HF_CHECK(impl_->state->follow(impl_->role.follower().followed++, entry));
    if (const auto* const done = std::get_if<evidence::ErasureDone>(&entry.event)) erased.push_back(done->subject);
  }
  if (!erased.empty()) impl_->vault->lifecycle().forget_keys(std::move(erased));
  return {};
}

std::map<std::string, std::string> Replication::take_module_logs() {
  return impl_->runs ? impl_->runs->take_logs() : std::map<std::string, std::string>();
}

}  // namespace holdfast::trustee
