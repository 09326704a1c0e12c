#include "trustee/workloads/snapshots.h"

#include "base/json_strict.h"
#include "base/pause.h"
#include "base/plain.h"
#include "ledger/governance/custody.h"
#include "trustee/workloads/requests.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kSnapshotPageBytes = 4U << 20, kPartNameBytesMax = 300, kSnapshotPartsMax = 1024;

using EntryRange = std::pair<std::uint64_t, std::uint64_t>;

/// The entries of the trustee that handed over to the present one.
EntryRange predecessors_entries(const ledger::Ledger& ledger) {
  EntryRange out;
  for (const ledger::Custody::Holder& each : ledger.custody().holders) {
    if (each.role == ledger::Custody::Holder::Role::trustee) out = {out.second, each.entry};
  }
  return out;
}

boost::json::object describe_snapshot(const vault::SnapshotHeader& header, EntryRange handover) {
  return {{"snapshot", header.id},
          {"at", to_rfc3339(header.at)},
          {"machine", header.machine},
          {"version", header.version},
          {"size_bytes", header.size_bytes},
          {"final", header.is_final},
          {"handed_over", header.is_final && handover.first < header.id && header.id < handover.second},
          {"restored", header.restored_at != 0},
          {"parts", boost::json::value_from(header.parts)}};
}

tl::unexpected<Error> unknown_snapshot() {
  return fail(Code::not_found, "workload.snapshot.unknown", "",
              "the store has no such snapshot or part; 'holdfast workload snapshot --list' shows those that it has");
}

}  // namespace

Snapshots::Snapshots(Trustee::Impl& impl, const Workloads& workloads)
    : impl_(&impl), workloads_(workloads), shelf_(impl.store, *impl.vault) {
  if (impl.role.is_leader() && !impl.is_frozen)
    expiry_ = std::jthread([this](const std::stop_token& stop) { expire_until_stopped(stop); });
}

void Snapshots::join() {
  expiry_ = {};
  thread_.join();
}

void Snapshots::expire_until_stopped(const std::stop_token& stop) {
  using namespace std::chrono_literals;
  for (std::chrono::seconds pause = 1s; pause_for(pause, stop);) {
    const Result<void> expired = expire();
    pause = expired ? 1s : 60s;
    if (expired || !impl_->options.notice) continue;
    impl_->options.notice({"files.unfreed", "old snapshots were not removed: " + expired.error().text(), false});
  }
}

Result<void> Snapshots::reload() {
  HF_TRY(std::vector<vault::SnapshotHeader> listed, shelf_.list());
  const std::lock_guard lock(mutex_);
  headers_ = std::move(listed);
  is_loaded_ = true;
  return {};
}

Result<void> Snapshots::load() {
  if (const std::lock_guard lock(mutex_); is_loaded_) return {};
  const std::lock_guard lock(store_mutex_);
  HF_TRY(has_garbage_, shelf_.has_pieces());
  return reload();
}

Result<void> Snapshots::expire() {
  if (!impl_->state->active() || impl_->is_frozen) return {};
  HF_CHECK(load());
  const std::lock_guard lock(store_mutex_);
  const auto active = impl_->state->active();
  const auto is_abandoned = [&](const auto& draft) {
    return impl_->state->ledger([&](const ledger::Ledger& ledger) {
      const ledger::Workloads::Instance* instance = ledger.workloads().find(draft.first);
      return !instance || !instance->stopped_by.empty() || draft.second.until < impl_->clock.now();
    });
  };
  if (std::erase_if(drafts_, is_abandoned) > 0) has_garbage_ = true;
  if (headers_.empty() && !has_garbage_) return {};
  // A clock that is in doubt lets nothing expire.
  const UnixMillis now = impl_->clock.known() ? impl_->clock.now() : 0;
  const auto to_keep = [&] {
    return snapshots_to_keep(headers_, *active->plan, now, impl_->vault->lifecycle().restored_at().value_or(0));
  };
  if (!has_garbage_ && to_keep().size() == headers_.size()) return {};
  HF_CHECK(reload());  // A commit that failed may have stored its header.
  has_garbage_ = true;
  being_read_ = {};
  const std::vector<vault::SnapshotHeader> kept = to_keep();
  HF_CHECK(shelf_.destroy_except(kept));
  HF_CHECK(reload());
  std::set<StoredFileId> in_use;
  for (const auto& [instance, draft] : drafts_) draft.pieces->add_pieces_in_use(in_use);
  impl_->role.leader().files.note_upload(std::numeric_limits<UnixMillis>::max());
  // The pieces of a damaged snapshot are unknown, so none is freed until that snapshot has expired.
  Result<void> freed = shelf_.free_pieces_except(kept, std::move(in_use));
  if (!freed && freed.error().code != Code::corrupt) return freed;
  has_garbage_ = false;
  return {};
}

const vault::SnapshotHeader* Snapshots::newest(const ledger::Workloads::Instance& instance) const {
  const auto found = std::ranges::find_if(headers_, [&](const vault::SnapshotHeader& each) {
    return each.workload == instance.workload && each.machine == instance.machine;
  });
  return found == headers_.end() ? nullptr : &*found;
}

Result<vault::SnapshotHeader> Snapshots::find(const std::string& workload, std::uint64_t snapshot) const {
  const auto found = std::ranges::find(headers_, snapshot, &vault::SnapshotHeader::id);
  if (found == headers_.end() || found->workload != workload) return unknown_snapshot();
  return *found;
}

std::string_view Snapshots::demand(const ledger::Ledger& ledger, std::uint64_t index, UnixMillis now) const {
  const ledger::Workloads::Instance& instance = *ledger.workloads().find(index);
  const auto& terms = ledger.plan()->find_workload(instance.workload)->snapshots;
  if (!terms) return "off";
  if (ledger.custody().is_stopped) return "frozen";
  const std::lock_guard lock(mutex_);
  return schedule_.demand(index, instance, *terms, newest(instance), is_loaded_ ? now : 0,
                          std::chrono::steady_clock::now());
}

Result<Snapshots::Running> Snapshots::authorise(const Caller& caller, const Workloads::InstanceId& id) const {
  HF_TRY(const auto active, impl_->active());
  HF_TRY(const agreement::Workload* const workload, own_workload(*active->plan, caller, id.workload));
  HF_TRY(const agreement::SnapshotTerms terms, ledger::snapshot_terms(*workload));
  return impl_->state->ledger([&](const ledger::Ledger& ledger) -> Result<Running> {
    const auto current = ledger.current_workload(id.workload, id.index);
    // An instance finishes its snapshot although a newer release is in force.
    if (!current && current.error().slug != "workload.release") HF_CHECK(current);
    return Running{*ledger.workloads().find(id.index), terms};
  });
}

void Snapshots::begin_draft(std::uint64_t index, const Running& running) {
  const vault::SnapshotHeader* previous = newest(running.instance);
  // A machine's first snapshot probably continues one that it has restored.
  const auto other = std::ranges::find(headers_, running.instance.workload, &vault::SnapshotHeader::workload);
  if (!previous && other != headers_.end()) previous = &*other;
  vault::SnapshotContents contents;
  if (previous) contents = shelf_.contents(*previous).value_or(vault::SnapshotContents());
  const UnixMillis now = impl_->clock.now();
  Draft draft{std::make_unique<vault::SnapshotDraft>(shelf_, std::move(contents)), 1, now,
              now + std::chrono::milliseconds(running.terms.keep).count()};
  if (!drafts_.insert_or_assign(index, std::move(draft)).second) has_garbage_ = true;
  const std::lock_guard lock(mutex_);
  schedule_.note_begun(index, std::chrono::steady_clock::now());
}

Result<Snapshots::Draft*> Snapshots::draft_at(std::uint64_t instance, std::uint64_t batch) {
  const auto found = drafts_.find(instance);
  if (found != drafts_.end() && found->second.next_batch == batch) return &found->second;
  return fail(Code::conflict, "workload.snapshot.interrupted", "",
              "the server has restarted during this snapshot, or it took longer than the agreement's 'keep'");
}

Task<std::string> Snapshots::add(Caller caller, Workloads::InstanceId id, Batch batch) {
  const auto work = [&]() -> Result<std::string> {
    HF_TRY(const Running running, authorise(caller, id));
    if (batch.number == 0) HF_CHECK(load());
    const std::lock_guard lock(store_mutex_);
    if (batch.number == 0) {
      begin_draft(id.index, running);
      return R"({"needed":[]})";
    }
    HF_TRY(Draft* const draft, draft_at(id.index, batch.number));
    if (batch.part.empty() || batch.part.size() > kPartNameBytesMax || !is_plain_line(batch.part) ||
        draft->pieces->contents().size() > kSnapshotPartsMax) {
      return fail(Code::invalid, "request.query", "part", "expected at most 1,024 names of up to 300 bytes");
    }
    std::vector<std::size_t> needed;
    if (!batch.reuses_part) {
      HF_TRY(needed, draft->pieces->append(batch.part, batch.pieces));
    } else if (!draft->pieces->reuse(batch.part)) {
      needed.push_back(0);
    }
    if (needed.empty()) ++draft->next_batch;
    boost::json::object out;
    out["needed"] = boost::json::value_from(needed);
    return boost::json::serialize(out);
  };
  co_return co_await await_job(thread_, work);
}

Result<std::uint64_t> Snapshots::commit(const Caller& caller, const Running& running, evidence::WorkloadSaved saved,
                                        std::uint64_t batches) {
  using Saved = evidence::WorkloadSaved;
  vault::SnapshotHeader header;
  if (saved.result == Saved::kFailed) {
    has_garbage_ = true;
  } else {
    HF_TRY(const Draft* const draft, draft_at(saved.instance, batches));
    HF_TRY(header, shelf_.prepare(draft->pieces->contents()));
    header.at = draft->began_at;
    header.until = draft->until;
    saved.size_bytes = header.size_bytes;
    const std::lock_guard lock(mutex_);
    if (saved.result == Saved::kFinal && !schedule_.may_be_final(saved.instance, std::chrono::steady_clock::now()))
      saved.result = Saved::kSaved;
  }
  drafts_.erase(saved.instance);
  HF_TRY(const evidence::Appended logged, impl_->append_now(caller.name, saved));
  if (saved.result != Saved::kFailed) {
    header.id = logged.index;
    header.workload = saved.workload;
    header.machine = running.instance.machine;
    header.version = running.instance.version;
    header.is_final = saved.result == Saved::kFinal;
    HF_CHECK(shelf_.save(header));
    HF_CHECK(reload());
  }
  const std::lock_guard lock(mutex_);
  schedule_.note_ended(saved.instance, saved.result, impl_->clock.now());
  return logged.index;
}

Result<std::uint64_t> Snapshots::log_restored(const Caller& caller, const evidence::WorkloadRestored& restored) {
  HF_TRY(const evidence::Appended logged, impl_->append_now(caller.name, restored));
  being_read_ = {};
  // The snapshot may have expired while the workload got ready.
  if (Result<vault::SnapshotHeader> header = find(restored.workload, restored.snapshot)) {
    header->restored_at = logged.at;
    HF_CHECK(shelf_.save(*header));
    HF_CHECK(reload());
  }
  return logged.index;
}

Task<std::uint64_t> Snapshots::report(Caller caller, Workloads::InstanceId id, std::string request) {
  const auto work = [&]() -> Result<std::uint64_t> {
    HF_TRY(const Running running, authorise(caller, id));
    StrictMembers members(request);
    const std::string result = members.text("result");
    const std::uint64_t number = members.number(result == "restored" ? "snapshot" : "batches");
    if (!members.done()) return malformed_workload_request("{result, batches}, or {result: \"restored\", snapshot}");
    HF_CHECK(load());
    const std::lock_guard lock(store_mutex_);
    if (result == "restored") return log_restored(caller, {id.workload, id.index, number});
    return commit(caller, running, {id.workload, id.index, result}, number);
  };
  co_return co_await await_job(thread_, work);
}

Task<Snapshots::Page> Snapshots::read(Caller caller, std::string workload, std::uint64_t snapshot, std::string part,
                                      std::uint64_t from) {
  const auto work = [&]() -> Result<Page> {
    HF_TRY(const auto active, impl_->active());
    HF_CHECK(own_workload(*active->plan, caller, workload));
    HF_CHECK(impl_->require_unsuspended(caller, "workload"));
    HF_CHECK(load());
    const std::lock_guard lock(store_mutex_);
    HF_TRY(const vault::SnapshotHeader header, find(workload, snapshot));
    if (being_read_.first != header.locker) {
      HF_TRY(being_read_.second, shelf_.contents(header));
      being_read_.first = header.locker;
    }
    const auto pieces = being_read_.second.find(part);
    if (pieces == being_read_.second.end() || from > pieces->second.size()) return unknown_snapshot();
    Page out;
    while (from < pieces->second.size() && out.bytes.size() < kSnapshotPageBytes)
      HF_CHECK(shelf_.read_piece(pieces->second[from++], out.bytes));
    out.next = from < pieces->second.size() ? from : 0;
    return out;
  };
  co_return co_await await_job(thread_, work);
}

Task<std::string> Snapshots::list(Caller caller, std::string workload) {
  const auto work = [&]() -> Result<std::string> {
    HF_TRY(const auto active, impl_->active());
    if (!own_workload(*active->plan, caller, workload)) HF_CHECK(impl_->require_trustee(caller, "workload"));
    HF_CHECK(load());
    boost::json::array snapshots, machines;
    const auto running = reachable_machines(workload).value_or(std::map<std::uint64_t, std::string>());
    const EntryRange handover = impl_->state->ledger(predecessors_entries);
    const std::uint64_t logged = impl_->state->ledger([&](const ledger::Ledger& ledger) -> std::uint64_t {
      const agreement::Workload* declared = ledger.plan()->find_workload(workload);
      return declared && declared->snapshots ? ledger.custody().snapshots.at(workload).saved.entry : 0;
    });
    const std::lock_guard lock(mutex_);
    for (const vault::SnapshotHeader& each : headers_) {
      if (each.workload == workload) snapshots.push_back(describe_snapshot(each, handover));
    }
    for (const auto& [index, machine] : running)
      machines.push_back(boost::json::object{{"machine", machine}, {"last", schedule_.outcome(index)}});
    return boost::json::serialize(boost::json::object{
        {"snapshots", std::move(snapshots)}, {"machines", std::move(machines)}, {"logged", logged}});
  };
  co_return co_await await_job(thread_, work);
}

Result<void> Snapshots::ask(const Caller& caller, const std::string& workload) {
  HF_CHECK(impl_->require_trustee(caller, "workload"));
  HF_TRY(const auto active, impl_->active());
  const agreement::Workload* declared = active->plan->find_workload(workload);
  if (!declared)
    return fail(Code::not_found, "workload.undeclared", "", "the agreement in force declares no such workload");
  HF_CHECK(ledger::snapshot_terms(*declared));
  HF_TRY(const auto machines, reachable_machines(workload));
  const std::lock_guard lock(mutex_);
  for (const auto& [index, machine] : machines) schedule_.ask(index);
  return {};
}

}  // namespace holdfast::trustee
