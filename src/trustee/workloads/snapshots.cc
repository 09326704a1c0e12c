#include "trustee/workloads/snapshots.h"

#include <malloc.h>

#include <boost/describe/enum_to_string.hpp>

#include "base/json_access.h"
#include "base/pause.h"
#include "base/plain.h"
#include "ledger/governance/custody.h"
#include "ledger/governance/deadlines.h"
#include "protocol/message.h"
#include "trustee/workloads/machine_lineage.h"
#include "trustee/workloads/requests.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/lifecycle/mirror_generation.h"

namespace holdfast::trustee {
namespace {

constexpr std::size_t kSnapshotPageBytes = 4U << 20, kPartNameBytesMax = 300, kSnapshotPartsMax = 1024;

constexpr UnixMillis kDraftIdleMs = 600'000;

using EntryRange = std::pair<std::uint64_t, std::uint64_t>;

/// The entries of the trustee that handed over to the present one.
EntryRange predecessors_entries(const ledger::Ledger& ledger) {
  EntryRange out;
  for (const ledger::Custody::Holder& each : ledger.custody().holders) {
    if (each.role == ledger::Custody::Holder::Role::trustee) out = {out.second, each.entry};
  }
  return out;
}

/// A gateway states what a snapshot lacks by the names of parts (workload/snapshots/inventory.h).
std::vector<std::string> gaps_of(const vault::SnapshotHeader& header) {
  constexpr std::string_view kPrefix = "gap/";
  std::vector<std::string> out;
  if (std::ranges::count(header.parts, "inventory") == 0) out.emplace_back("inventory");
  for (const std::string& each : header.parts) {
    if (each.starts_with(kPrefix)) out.emplace_back(each.substr(kPrefix.size()));
  }
  return out;
}

protocol::SnapshotInfo describe_snapshot(const vault::SnapshotHeader& header, EntryRange handover) {
  std::vector<std::string> parts = header.parts;
  std::erase_if(parts, [](const std::string& each) { return each.starts_with("index/") || each.starts_with("gap/"); });
  return {.snapshot = header.id,
          .at = to_rfc3339(header.at),
          .machine = header.machine,
          .version = header.version,
          .size_bytes = header.size_bytes,
          .final = header.is_final,
          .marked = header.is_marked,
          .handed_over = header.is_final && handover.first < header.id && header.id < handover.second,
          .restored = header.restored_at != 0,
          .gaps = gaps_of(header),
          .parts = std::move(parts)};
}

/// An earlier release than the instance's serves before an upgrade, and after a failed one.
std::uint32_t serving_version(const ledger::Ledger& ledger, const ledger::Workloads::Instance& instance,
                              const Hash& serving) {
  if (serving == instance.release) return instance.version;
  const auto found = ledger.submitted_modules().find(serving);
  return found == ledger.submitted_modules().end() ? instance.version : found->second.version;
}

std::unexpected<Error> unknown_snapshot() {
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

void Snapshots::expire_drafts(const agreement::Plan& plan) {
  const UnixMillis now = impl_->clock.now();
  for (auto each = drafts_.begin(); each != drafts_.end();) {
    const agreement::Workload* workload = plan.find_workload(each->first.first);
    Draft& draft = each->second;
    // The draft of a gateway that has died must not hold on to an expired snapshot's pieces.
    if (draft.next_batch > 0 && draft.previous != 0 && draft.used_at + kDraftIdleMs < now &&
        !find(each->first.first, draft.previous)) {
      draft.pieces->abandon();
      draft.next_batch = 0;
      has_garbage_ = true;
    }
    const UnixMillis keep =
        workload && workload->snapshots
            ? std::min(draft.until - draft.began_at, std::chrono::milliseconds(workload->snapshots->keep).count())
            : 0;
    const bool has_expired = keep == 0 || draft.began_at + keep < now;
    if (has_expired || draft.pieces->forget_before(now - keep)) has_garbage_ = true;
    each = has_expired ? drafts_.erase(each) : std::next(each);
  }
}

/// 0.5.0 noted a restore only in the snapshot's header, which expires.
Result<void> Snapshots::remember_restores() {
  for (const vault::SnapshotHeader& each : headers_) {
    if (each.restored_at == 0) continue;
    HF_TRY(const Bytes stored, shelf_.lineage(each.workload));
    MachineLineage lineage = MachineLineage::decode(stored);
    if (!lineage.machines.try_emplace(each.machine, MachineLineage::Machine{"", each.id + 1}).second) continue;
    HF_CHECK(shelf_.save_lineage(each.workload, lineage.encode()));
  }
  return {};
}

Retention Snapshots::retention() const {
  Retention out{impl_->vault->lifecycle().restored_at().value_or(0)};
  impl_->state->ledger([&out](const ledger::Ledger& ledger) {
    for (const auto& [name, last] : ledger.custody().snapshots) {
      const agreement::Workload* const workload = ledger.plan()->find_workload(name);
      if (workload && workload->snapshots && ledger::is_last_kept(*workload->snapshots, last))
        out.keep_last.insert(name);
      out.tested.insert({last.proven.entry, last.test.snapshot});
    }
  });
  return out;
}

Result<std::optional<UnixMillis>> Snapshots::end_of_those_before(const agreement::Workload& workload,
                                                                 UnixMillis since) {
  if (!workload.snapshots) return since;
  HF_CHECK(load());
  const Retention rules = retention();
  const std::lock_guard lock(mutex_);
  // This also covers one that is still being saved.
  UnixMillis out = since + std::chrono::milliseconds(workload.snapshots->keep).count();
  std::set<std::pair<std::string_view, bool>> machines;
  std::optional<UnixMillis> replaced_at;
  for (const vault::SnapshotHeader& each : headers_) {
    if (each.workload != workload.name) continue;
    const bool is_newest = machines.emplace(each.machine, each.is_marked).second;
    if (each.at <= since) out = std::max(out, expiry_of(each, *workload.snapshots, is_newest, rules.restored_at));
    if (each.at > since && !each.is_marked) replaced_at = each.at;
  }
  if (workload.snapshots->keeps_last && !replaced_at) return std::nullopt;
  // After a long outage, the last one has lasted until its replacement. Thinning only makes this later.
  return workload.snapshots->keeps_last ? std::max(out, *replaced_at) : out;
}

Result<std::map<std::string, Snapshots::Loss>> Snapshots::count_losses(const agreement::Plan& in_force,
                                                                       const agreement::Plan& next) {
  std::map<std::string, Loss> out;
  if (in_force.workloads.empty()) return out;
  HF_CHECK(load());
  Retention rules = retention();
  const UnixMillis now = impl_->clock.now();
  const std::lock_guard lock(mutex_);
  const std::vector<vault::SnapshotHeader> held = snapshots_to_keep(headers_, in_force, now, rules);
  std::erase_if(rules.keep_last, [&next](const std::string& name) {
    const agreement::Workload* const workload = next.find_workload(name);
    return !workload || !workload->snapshots || !workload->snapshots->keeps_last;
  });
  for (const vault::SnapshotHeader& each : held) out[each.workload].count = ++out[each.workload].held;
  for (const vault::SnapshotHeader& each : snapshots_to_keep(held, next, now, rules)) --out[each.workload].count;
  return out;
}

Result<void> Snapshots::expire() {
  if (!impl_->state->active() || impl_->is_frozen) return {};
  HF_CHECK(load());
  const std::lock_guard lock(store_mutex_);
  const auto active = impl_->state->active();
  expire_drafts(*active->plan);
  if (headers_.empty() && !has_garbage_) return {};
  // A clock that is in doubt lets nothing expire.
  const UnixMillis now = impl_->clock.known() ? impl_->clock.now() : 0;
  const auto to_keep = [&, rules = retention()] { return snapshots_to_keep(headers_, *active->plan, now, rules); };
  if (!has_garbage_ && to_keep().size() == headers_.size()) return {};
  HF_CHECK(reload());  // A commit that failed may have stored its header.
  has_garbage_ = true;
  being_read_ = {};
  const std::vector<vault::SnapshotHeader> kept = to_keep();
  static_cast<void>(remember_restores().has_value());  // A full disk must not delay the destruction.
  HF_CHECK(shelf_.destroy_except(kept));
  HF_CHECK(reload());
  std::set<StoredFileId> in_use;
  for (const auto& [machine, draft] : drafts_) draft.pieces->add_pieces_in_use(in_use);
  impl_->role.leader().files.note_upload(std::numeric_limits<UnixMillis>::max());
  // The pieces of a damaged snapshot are unknown, so none is freed until that snapshot has expired.
  Result<void> freed = shelf_.free_pieces_except(kept, std::move(in_use));
  if (!freed && freed.error().code != Code::corrupt) return freed;
  has_garbage_ = false;
  return {};
}

const vault::SnapshotHeader* Snapshots::newest(const ledger::Workloads::Instance& instance, bool may_be_marked) const {
  const auto found = std::ranges::find_if(headers_, [&](const vault::SnapshotHeader& each) {
    return each.workload == instance.workload && each.machine == instance.machine && (may_be_marked || !each.is_marked);
  });
  return found == headers_.end() ? nullptr : &*found;
}

Result<vault::SnapshotHeader> Snapshots::find(const std::string& workload, std::uint64_t snapshot) const {
  const auto found = std::ranges::find(headers_, snapshot, &vault::SnapshotHeader::id);
  if (found == headers_.end() || found->workload != workload) return unknown_snapshot();
  return *found;
}

bool Snapshots::is_missing(std::uint64_t snapshot) {
  const std::lock_guard lock(mutex_);
  return impl_->role.is_leader() && is_loaded_ && !is_committing_ &&
         std::ranges::count(headers_, snapshot, &vault::SnapshotHeader::id) == 0;
}

void Snapshots::add_to_status(boost::json::array& rows) {
  if (!impl_->role.is_leader() || !load()) return;
  const auto mark_if_lost = [this](boost::json::object& named) {
    const std::uint64_t id = json_number(named, "snapshot");
    if (id != 0 && json_member(named, "expired") != true && is_missing(id)) named["lost"] = true;
  };
  for (boost::json::value& each : rows) {
    boost::json::object& row = each.as_object();
    if (boost::json::value* const proven = row.if_contains("proven")) mark_if_lost(proven->as_object());
    mark_if_lost(row);
    row.erase("in-doubt");
    const std::lock_guard lock(mutex_);
    if (const auto header = find(json_string(row, "workload"), json_number(row, "snapshot")))
      row["gaps"] = boost::json::value_from(gaps_of(*header));
    if (const UnixMillis age = stretched_ages_ms_[json_string(row, "workload")]; age != 0)
      row["age-max-seconds"] = age / 1000;
  }
}

SnapshotSchedule::LastTest Snapshots::last_test(const ledger::Ledger& ledger,
                                                const ledger::Workloads::Instance& instance) const {
  const ledger::Custody::SnapshotTest& logged = ledger.custody().snapshots.at(instance.workload).test;
  SnapshotSchedule::Test test{logged.has_passed ? "passed" : "failed", logged.snapshot, {}, false, logged.logged.at};
  if (const auto own = results_.find({instance.workload, instance.machine}); own != results_.end()) test = own->second;
  const auto header = std::ranges::find(headers_, test.snapshot, &vault::SnapshotHeader::id);
  if (header == headers_.end() || header->machine != instance.machine) return {};
  return {&*header, test.at, test.result == "passed"};
}

protocol::SnapshotDemand Snapshots::demand(const ledger::Ledger& ledger, std::uint64_t index, const Hash& serving,
                                           UnixMillis now) {
  using enum protocol::SnapshotDemand;
  ledger::Workloads::Instance instance = *ledger.workloads().find(index);
  instance.version = serving_version(ledger, instance, serving);
  const auto& terms = ledger.plan()->find_workload(instance.workload)->snapshots;
  if (!terms) return off;
  if (ledger.custody().is_stopped) return frozen;
  const std::lock_guard lock(mutex_);
  const vault::SnapshotHeader* const good = newest(instance, false);
  // A snapshot that the store has lost is replaced at once.
  const std::uint64_t logged = ledger.custody().snapshots.at(instance.workload).saved.entry;
  const bool is_lost = !is_committing_ && !find(instance.workload, logged);
  const auto out = schedule_.demand(index, instance, *terms, is_lost ? nullptr : good, is_loaded_ ? now : 0,
                                    std::chrono::steady_clock::now());
  const bool tests = out == none && !is_committing_ &&
                     schedule_.is_test_due(index, instance, *terms, good, last_test(ledger, instance), now);
  return tests ? test : out;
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

void Snapshots::begin_draft(std::uint64_t index, const Running& running, bool is_urgent) {
  const vault::SnapshotHeader* previous = newest(running.instance, true);
  // A machine's first snapshot probably continues one that it has restored.
  const auto other = std::ranges::find(headers_, running.instance.workload, &vault::SnapshotHeader::workload);
  if (!previous && other != headers_.end()) previous = &*other;
  using enum vault::SnapshotDraft::Check;
  std::unique_lock lock(mutex_);
  schedule_.note_begun(index, std::chrono::steady_clock::now());
  stored_bytes_[running.key()] = 0;
  // A release or a closed app waits for an urgent snapshot. A successor checks every piece itself.
  const auto check = is_urgent ? none : suspect_workloads_.contains(running.instance.workload) ? all : in_turn;
  lock.unlock();
  Draft& draft = drafts_[running.key()];
  if (draft.next_batch > 0) has_garbage_ = true;
  if (!draft.pieces) draft.pieces = std::make_unique<vault::SnapshotDraft>(shelf_);
  draft.next_batch = 1;
  draft.checks_all = check == all;
  draft.previous = previous ? previous->id : 0;
  draft.used_at = draft.began_at = impl_->clock.now();
  draft.until = draft.began_at + std::chrono::milliseconds(running.terms.keep).count();
  being_read_ = {};
  draft.pieces->begin(previous, check, draft.began_at);
}

Result<Snapshots::Draft*> Snapshots::draft_at(const Running& running, std::uint64_t batch) {
  const auto found = drafts_.find(running.key());
  if (found != drafts_.end() && batch > 0 && found->second.next_batch == batch) return &found->second;
  return fail(Code::conflict, "workload.snapshot.interrupted", "",
              "the server has restarted during this snapshot, or it took longer than the agreement's 'keep'");
}

Task<std::string> Snapshots::add(Caller caller, Workloads::InstanceId id, Batch batch) {
  const auto work = [&]() -> Result<std::string> {
    HF_TRY(const Running running, authorise(caller, id));
    if (batch.number == 0) HF_CHECK(load());
    const std::lock_guard lock(store_mutex_);
    if (batch.number == 0) {
      begin_draft(id.index, running, batch.reuses_part);
      return protocol::encode(protocol::NeededPieces());
    }
    HF_TRY(Draft* const draft, draft_at(running, batch.number));
    if (batch.part.empty() || batch.part.size() > kPartNameBytesMax || !is_plain_line(batch.part) ||
        draft->pieces->part_count() > kSnapshotPartsMax) {
      return fail(Code::invalid, "request.query", "part", "expected at most 1,024 names of up to 300 bytes");
    }
    draft->used_at = impl_->clock.now();
    std::vector<std::size_t> needed;
    if (!batch.reuses_part) {
      auto added = draft->pieces->add(batch.part, batch.pieces, batch.only_stages);
      if (!added) has_garbage_ = true;
      // A draft that has filled the disk would keep uploads out.
      if (!added && added.error().slug == "storage.files.full") drafts_.erase(running.key());
      HF_TRY(needed, std::move(added));
      const std::lock_guard counting(mutex_);
      stored_bytes_[running.key()] = draft->pieces->stored_bytes();
    } else if (!draft->pieces->reuse(batch.part)) {
      needed.push_back(0);
    }
    if (needed.empty()) ++draft->next_batch;
    return protocol::encode(protocol::NeededPieces{std::move(needed)});
  };
  co_return co_await await_job(thread_, work);
}

Result<std::uint64_t> Snapshots::commit(const Caller& caller, const Running& running, evidence::WorkloadSaved saved,
                                        std::uint64_t batches, std::uint32_t version) {
  using Saved = evidence::WorkloadSaved;
  const bool is_complete = saved.result != Saved::kFailed;
  vault::SnapshotHeader header;
  if (is_complete) {
    HF_TRY(const Draft* const draft, draft_at(running, batches));
    HF_TRY(header, draft->pieces->prepare());
    header.at = draft->began_at;
    header.until = draft->until;
    // The log has no result for a marked snapshot, which must not count as a good one.
    header.is_marked = saved.result == "marked";
    if (header.is_marked) saved.result = Saved::kFailed;
    saved.size_bytes = header.size_bytes;
    const std::lock_guard lock(mutex_);
    if (draft->checks_all) suspect_workloads_.erase(saved.workload);
    if (saved.result == Saved::kFinal && !schedule_.may_be_final(saved.instance, std::chrono::steady_clock::now()))
      saved.result = Saved::kSaved;
  } else {
    has_garbage_ = true;
    if (const auto draft = drafts_.find(running.key()); draft != drafts_.end()) {
      draft->second.pieces->abandon();
      draft->second.next_batch = 0;
    }
  }
  HF_TRY(const evidence::Appended logged, impl_->append_now(caller.name, saved));
  if (is_complete) {
    if (drafts_.extract(running.key()).mapped().pieces->has_unused_pieces()) has_garbage_ = true;
    ::malloc_trim(0);  // The draft had a small allocation for each piece, which the allocator would keep.
    header.id = logged.index;
    header.workload = saved.workload;
    header.machine = running.instance.machine;
    header.version = version;
    header.is_final = saved.result == Saved::kFinal;
    HF_CHECK(shelf_.save(header));
    impl_->role.leader().backups.note_snapshot();
    HF_CHECK(reload());
  }
  const std::lock_guard lock(mutex_);
  stored_bytes_.erase(running.key());
  schedule_.note_ended(saved.instance, saved.result, impl_->clock.now(), std::chrono::steady_clock::now());
  const bool is_stretched =
      schedule_.interval_ms(saved.instance, running.terms) > std::chrono::milliseconds(running.terms.every).count();
  stretched_ages_ms_[saved.workload] = is_stretched ? schedule_.age_max_ms(saved.instance, running.terms) : 0;
  return logged.index;
}

Result<std::uint64_t> Snapshots::log_restored(const Caller& caller, const Running& running,
                                              evidence::WorkloadRestored restored) {
  Result<vault::SnapshotHeader> header = find(restored.workload, restored.snapshot);
  const vault::SnapshotHeader& source = header ? *header : opened_[restored.snapshot];
  restored.is_marked = source.is_marked;
  HF_TRY(const evidence::Appended logged, impl_->append_now(caller.name, restored));
  being_read_ = {};
  if (!source.machine.empty()) {
    const std::set<std::string> others = impl_->state->ledger([&](const ledger::Ledger& ledger) {
      std::set<std::string> out;
      for (const auto& [index, each] : ledger.workloads().instances()) {
        if (each.workload == restored.workload && each.stopped_by.empty() && workloads_.deploys(index).has_value())
          out.insert(each.machine);
      }
      return out;
    });
    HF_TRY(const Bytes stored, shelf_.lineage(restored.workload));
    MachineLineage lineage = MachineLineage::decode(stored);
    lineage.note_restore(source.machine, running.instance.machine, logged.index, others);
    HF_CHECK(shelf_.save_lineage(restored.workload, lineage.encode()));
  }
  if (header) {
    header->restored_at = logged.at;
    HF_CHECK(shelf_.save(*header));
    HF_CHECK(reload());
  }
  return logged.index;
}

/// A test that could not begin says nothing about the snapshot, and is not logged.
Result<std::uint64_t> Snapshots::log_tested(const Caller& caller, const Running& running,
                                            evidence::WorkloadTested tested) {
  being_read_ = {};
  tested.is_proven = tested.is_proven && tested.result == "passed";
  const SnapshotSchedule::Test test{tested.result, tested.snapshot, tested.untested, tested.is_proven,
                                    impl_->clock.now()};
  std::uint64_t entry = 0;
  if (tested.result != "skipped") {
    HF_TRY(const evidence::Appended logged, impl_->append_now(caller.name, tested));
    entry = logged.index;
  }
  const std::lock_guard lock(mutex_);
  schedule_.note_tested(tested.instance, test);
  if (entry != 0) results_[running.key()] = test;
  return entry;
}

Task<std::uint64_t> Snapshots::report(Caller caller, Workloads::InstanceId id, std::string request) {
  const auto work = [&]() -> Result<std::uint64_t> {
    const auto decoded = protocol::decode<protocol::SnapshotReport>(request);
    // A workload without snapshots has volumes too.
    if (const auto* const claim = decoded ? std::get_if<protocol::VolumeClaim>(&*decoded) : nullptr)
      return note_claim(caller, id, *claim);
    HF_TRY(const Running running, authorise(caller, id));
    HF_TRY(const auto report, decoded);
    HF_CHECK(load());
    const std::lock_guard lock(store_mutex_);
    if (const auto* const test = std::get_if<protocol::SnapshotTest>(&report)) {
      return log_tested(caller, running,
                        {id.workload, id.index, test->snapshot, test->result, test->untested, test->is_proven});
    }
    if (const auto* const end = std::get_if<protocol::RehearsalEnd>(&report)) {
      being_read_ = {};
      const evidence::WorkloadRehearsed rehearsed{id.workload, end->version, end->result, id.index, end->step};
      HF_TRY(const evidence::Appended logged, impl_->append_now(caller.name, rehearsed));
      return logged.index;
    }
    if (const auto* const restored = std::get_if<protocol::SnapshotRestored>(&report))
      return log_restored(caller, running, {id.workload, id.index, restored->restored});
    const auto& end = std::get<protocol::SnapshotEnd>(report);
    const evidence::WorkloadSaved saved{id.workload, id.index, boost::describe::enum_to_string(end.result, "")};
    const auto version = [&](const ledger::Ledger& ledger) {
      return serving_version(ledger, running.instance, end.serving);
    };
    const auto set_committing = [this](bool value) {
      const std::lock_guard noting(mutex_);
      is_committing_ = value;
    };
    set_committing(true);
    auto committed = commit(caller, running, saved, end.batches, impl_->state->ledger(version));
    set_committing(false);
    return committed;
  };
  co_return co_await await_job(thread_, work);
}

Task<Snapshots::Page> Snapshots::read(Caller caller, std::string workload, std::uint64_t snapshot, std::string part,
                                      std::uint64_t from, std::uint64_t to) {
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
      opened_[snapshot].machine = header.machine;
      opened_[snapshot].is_marked = header.is_marked;
    }
    const auto pieces = being_read_.second.find(part);
    if (pieces == being_read_.second.end() || std::max(from, to) > pieces->second.size()) return unknown_snapshot();
    Page out;
    if (to == 0) to = pieces->second.size();
    Result<void> decrypted;
    while (decrypted && from < to && out.bytes.size() < kSnapshotPageBytes)
      decrypted = shelf_.read_piece(pieces->second[from++], out.bytes);
    if (const std::lock_guard noting(mutex_); !decrypted) suspect_workloads_.insert(workload);
    HF_CHECK(decrypted);
    out.next = from < to ? from : 0;
    return out;
  };
  co_return co_await await_job(thread_, work);
}

Task<std::string> Snapshots::list(Caller caller, std::string workload) {
  const auto work = [&]() -> Result<std::string> {
    HF_TRY(const auto active, impl_->active());
    if (!own_workload(*active->plan, caller, workload)) HF_CHECK(impl_->require_trustee(caller, "workload"));
    HF_CHECK(load());
    const auto running = reachable_machines(workload).value_or(std::map<std::uint64_t, std::string>());
    const EntryRange handover = impl_->state->ledger(predecessors_entries);
    protocol::SnapshotList list;
    list.logged = impl_->state->ledger([&](const ledger::Ledger& ledger) -> std::uint64_t {
      const agreement::Workload* declared = ledger.plan()->find_workload(workload);
      return declared && declared->snapshots ? ledger.custody().snapshots.at(workload).saved.entry : 0;
    });
    list.acknowledged = impl_->state->ledger(
        [&](const ledger::Ledger& ledger) { return ledger.notices().last_acknowledged(caller.name); });
    HF_TRY(list.generation, vault::mirror_generation(impl_->store, caller.name));
    HF_CHECK(describe_machines(workload, list));
    const std::lock_guard lock(mutex_);
    for (const vault::SnapshotHeader& each : headers_) {
      if (each.workload != workload) continue;
      list.snapshots.emplace_back(describe_snapshot(each, handover)).machine_running =
          std::ranges::any_of(running, [&each](const auto& instance) { return instance.second == each.machine; });
    }
    if (caller.is_gateway) return protocol::encode(list);
    boost::json::value out = boost::json::value_from(list);
    boost::json::array& machines = out.as_object()["machines"].emplace_array();
    for (const auto& [index, machine] : running) {
      boost::json::object state{{"machine", machine},
                                {"last", schedule_.outcome(index)},
                                {"stored_bytes", stored_bytes_[{workload, machine}]}};
      if (const SnapshotSchedule::Test test = schedule_.test_of(index); !test.result.empty()) {
        boost::json::object described{
            {"result", test.result}, {"snapshot", test.snapshot}, {"untested", boost::json::value_from(test.untested)}};
        if (test.is_proven) described["proven"] = true;
        state["test"] = std::move(described);
      }
      machines.push_back(std::move(state));
    }
    return boost::json::serialize(out);
  };
  co_return co_await await_job(thread_, work);
}

Result<void> Snapshots::ask(const Caller& caller, const std::string& workload, Wish wish) {
  HF_CHECK(impl_->require_trustee(caller, "workload"));
  HF_TRY(const auto active, impl_->active());
  const agreement::Workload* declared = active->plan->find_workload(workload);
  if (!declared)
    return fail(Code::not_found, "workload.undeclared", "", "the agreement in force declares no such workload");
  HF_CHECK(ledger::snapshot_terms(*declared));
  HF_TRY(const auto machines, reachable_machines(workload));
  const std::lock_guard lock(mutex_);
  if (wish == Wish::test && declared->is_kubernetes)
    return fail(Code::conflict, "workload.snapshot.untestable", workload, "a test needs runc");
  if (wish == Wish::checked_snapshot) suspect_workloads_.insert(workload);
  for (const auto& [index, machine] : machines)
    wish == Wish::test ? schedule_.ask_for_test(index) : schedule_.ask(index);
  return {};
}

}  // namespace holdfast::trustee
