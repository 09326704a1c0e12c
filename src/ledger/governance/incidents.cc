#include "ledger/governance/incidents.h"

#include <algorithm>

#include "evidence/formats/canonical.h"
#include "ledger/governance/conditions.h"
#include "ledger/state.h"

namespace holdfast::ledger {
namespace {

constexpr UnixMillis kRunPauseMs = 86'400'000, kAttemptKnownMs = 7 * kRunPauseMs;

void add_to(Incident& incident, std::uint64_t more) {
  incident.number = std::min(incident.number + more, evidence::kJsonIntegerMax);
}

/// An app meets these in normal use, whenever it asks for a person who has used a right.
bool is_routine_refusal(std::string_view code) {
  return code == "subject.objected" || code == "subject.unconsented" || code == "subject.restricted";
}

bool is_limit_refusal(std::string_view code) {
  return code == "limit.exceeded" || code == "rule.threshold" || code == "workload.limit";
}

/// False for a refused visitor, and for an agreed endpoint that was closed, full or down. An unknown word counts.
bool is_escape_attempt(std::string_view attempt) {
  constexpr std::array<std::string_view, 6> kRoutine{"range ",      "closed ",      "limit ",
                                                     "unresolved ", "unreachable ", "too many connections"};
  return std::ranges::none_of(kRoutine, [&](std::string_view each) { return attempt.starts_with(each); });
}

/// The ledger also applies invalid entries, whose text must not reach a mail.
std::string refusal_code(const std::string& text) {
  const bool is_code =
      text.size() <= 64 && text.find_first_not_of("._-abcdefghijklmnopqrstuvwxyz") == std::string::npos;
  return is_code ? text : "unknown";
}

NoticeBacklog backlog_in(const std::vector<NoticeBacklog>& backlogs, const std::string& party) {
  const auto found = std::ranges::find(backlogs, party, &NoticeBacklog::party);
  return found == backlogs.end() ? NoticeBacklog{} : *found;
}

template <class List>
auto* newest_named(List& list, std::string_view name) {
  const auto found = std::find_if(list.rbegin(), list.rend(), [&](const Incident& each) { return each.name == name; });
  return found == list.rend() ? nullptr : &*found;
}

UnixMillis take_entry_time(ByteReader& in) {
  const auto at = static_cast<UnixMillis>(in.u64());
  if (!is_entry_time(at)) in.fail();
  return at;
}

void put_position(Bytes& out, LogPosition position) {
  put_varint(out, position.entry);
  put_u64(out, static_cast<std::uint64_t>(position.at));
}
LogPosition take_position(ByteReader& in) { return {in.varint(), take_entry_time(in)}; }

void put_incident(Bytes& out, const Incident& incident) {
  put_position(out, incident.first);
  put_position(out, incident.last);
  put_sized(out, incident.name);
  put_sized(out, incident.detail);
  put_varint(out, incident.number);
  put_texts(out, incident.signed_by);
  put_varint(out, incident.is_open ? 1 : 0);
  put_u64(out, static_cast<std::uint64_t>(incident.resolved_at));
}
Incident take_incident(ByteReader& in) {
  return {take_position(in), take_position(in), std::string(in.sized()), std::string(in.sized()),
          in.varint(),       take_texts(in),    in.varint() != 0,        take_entry_time(in)};
}

}  // namespace

const Incidents& Ledger::incidents() const { return state_->incidents; }

std::vector<std::pair<std::string, std::string>> unsigned_key_changes(const agreement::Plan& before,
                                                                      const agreement::Plan& next,
                                                                      const std::vector<std::string>& signed_by) {
  std::vector<std::pair<std::string, std::string>> out;
  for (const agreement::Party& party : next.parties) {
    const auto was = before.find_party(party.name);
    const auto old = was ? before.parties[*was].key : std::nullopt;
    if (!old || old == party.key || std::ranges::count(signed_by, old->text()) > 0) continue;
    if (party.key) out.emplace_back(party.name, party.key->text());
  }
  return out;
}

std::string order_target(Order order) {
  order.until.reset();
  const std::string says = order.says();
  return says.substr(says.find(' ') + 1);
}

const Incident* Incidents::newest(Kind kind, std::string_view name) const { return newest_named(of(kind), name); }

void Incidents::add(Kind kind, Incident incident) {
  std::vector<Incident>& kept = list(kind);
  if (kept.size() >= kKeptPerKind) {
    const auto end_of = [](const Incident& each) { return std::max(each.last.at, each.resolved_at); };
    const auto oldest =
        std::ranges::min_element(kept, {}, [&](const Incident& each) { return std::pair(each.is_open, end_of(each)); });
    if (!oldest->is_open) {
      dropped_until_ = std::max(dropped_until_, end_of(*oldest));
      kept.erase(oldest);
    }
  }
  kept.push_back(std::move(incident));
}

Incident& Incidents::extend(Kind kind, const std::string& name, const std::string& detail, LogPosition now) {
  for (Incident& each : list(kind)) {
    if (now.at - each.last.at > kRunPauseMs || each.resolved_at != 0 || each.name != name || each.detail != detail)
      continue;
    each.last = now;
    return each;
  }
  add(kind, {now, now, name, detail});
  return list(kind).back();
}

Incident& Incidents::open(Kind kind, const std::string& name, LogPosition now) {
  if (Incident* const last = newest_named(list(kind), name); last && last->is_open) {
    last->last = now;
    return *last;
  }
  add(kind, {.first = now, .last = now, .name = name, .is_open = true});
  return list(kind).back();
}

void Incidents::resolve(Kind kind, std::string_view name, UnixMillis at) {
  Incident* const last = newest_named(list(kind), name);
  if (last && std::exchange(last->is_open, false)) last->resolved_at = at;
}

void Incidents::take_adoption(const agreement::Plan& before, const agreement::Plan& next,
                              const std::vector<std::string>& signed_by, LogPosition now) {
  add(Kind::adoption, {now, now, "", "", next.version});
  for (const auto& [party, key] : unsigned_key_changes(before, next, signed_by))
    add(Kind::replaced_key, {now, now, party, key});
  // No later entry could resolve these.
  if (!next.mirrored_by) {
    for (const std::string_view condition : conditions::of_mirror()) resolve(Kind::condition, condition, now.at);
  }
  for (const agreement::Workload& was : before.workloads) {
    const agreement::Workload* const workload = next.find_workload(was.name);
    if (!workload || !workload->snapshots) {
      resolve(Kind::snapshot_failed, was.name, now.at);
      resolve(Kind::snapshot_test_failed, was.name, now.at);
    }
    if (workload && workload->is_kubernetes) continue;
    resolve(Kind::border_failed, was.name, now.at);
    resolve(Kind::border_passed, was.name, now.at);
  }
  std::erase_if(recent_refusals_,
                [&](const auto& each) { return before.find_party(each.first) && !next.find_party(each.first); });
}

void Incidents::take_order(const Ledger::Suspension& given, const Orders& orders, const Emergencies& emergencies) {
  const LogPosition now{given.entry, given.since};
  const Order& says = given.says;
  if (says.does == Order::Does::suspend) {
    add(Kind::suspension, {now, now, order_target(says), to_hex(given.order.view()), 0, given.signed_by});
  } else if (says.does == Order::Does::revoke && says.what != Order::What::staff) {
    add(Kind::revocation, {now, now, order_target(says), "", 0, given.signed_by});
  } else if (says.does == Order::Does::delegate) {
    add(Kind::delegation, {now, now, says.party, says.text()});
  }
  const Hash earlier = Hash::from(from_hex(says.name).value_or(Bytes())).value_or(Hash{});
  if (const auto* const lifted = orders.find(earlier); lifted && says.does == Order::Does::resume)
    add(Kind::resumption, {now, now, order_target(lifted->says), "", 0, given.signed_by});
  if (const auto* const reviewed = emergencies.find(earlier); reviewed && says.does == Order::Does::review) {
    std::string declared_by;
    for (const std::string& party : reviewed->opened.signed_by)
      declared_by.append(declared_by.empty() ? "" : ", ").append(party);
    const LogPosition opened{reviewed->opened.entry, reviewed->opened.since};
    add(Kind::review, {opened, now, reviewed->flow(), declared_by, reviewed->releases, given.signed_by});
  }
}

void Incidents::take_refusal(const agreement::Plan& plan, const std::string& caller, const evidence::Refused& refused,
                             LogPosition now) {
  if (conditions::is_condition(refused)) return take_condition(plan, caller, refused, now);
  if (is_routine_refusal(refused.reason)) return;
  // Callers outside the agreement are counted together, which bounds the state.
  const std::string party = plan.find_party(caller) || caller == "subject" ? caller : "";
  if (!is_limit_refusal(refused.reason)) return count_burst(party, refused, now);
  add_to(extend(Kind::limit_refusals, party, plan.find_flow(refused.flow) ? refused.flow : "", now), refused.count);
}

void Incidents::take_condition(const agreement::Plan& plan, const std::string& party, const evidence::Refused& said,
                               LogPosition now) {
  const bool is_own = said.reason == conditions::kUnsettledRecovery || said.reason == conditions::kOverdueBackup ||
                              said.reason == conditions::kUnwatchedRights || said.reason == conditions::kFailingMirror
                          ? party == plan.parties[plan.trustee()].name
                          : plan.is_mirror(party) && std::ranges::count(conditions::of_mirror(), said.reason) > 0;
  if (!is_own) return;
  if (said.operation == conditions::kBegun) open(Kind::condition, said.reason, now).detail = party;
  if (said.operation == conditions::kEnded) resolve(Kind::condition, said.reason, now.at);
}

void Incidents::take_rights(const evidence::WorkloadRights& rights, const StaffRights& staff, LogPosition now) {
  const StaffRights::Control* const control = staff.control(rights.workload);
  if (!control || rights.result != evidence::WorkloadRights::kUnticketed) return;
  // A run ends with its confirmation, because a watcher reports each run only once.
  Incident* const run =
      control->unticketed_since != 0 ? newest_named(list(Kind::unticketed_rights), rights.workload) : nullptr;
  if (!run) return add(Kind::unticketed_rights, {now, now, rights.workload, "", 1});
  run->last = now;
  ++run->number;
}

void Incidents::take_settlement(UnixMillis at) { resolve(Kind::condition, conditions::kUnsettledRecovery, at); }

void Incidents::take_unchecked(const std::string& party, std::uint64_t count, LogPosition now) {
  add_to(extend(Kind::unchecked, party, "", now), count);
}

void Incidents::count_burst(const std::string& party, const evidence::Refused& refused, LogPosition now) {
  std::deque<Refusal>& recent = recent_refusals_[party];
  recent.push_back({now, refused.count});
  while (recent.size() > kBurstRequests || now.at - recent.front().position.at > kBurstMs) recent.pop_front();
  std::uint64_t total = 0;
  for (const Refusal& each : recent) total += each.count;
  if (total < kBurstRequests) return;
  Incident* burst = newest_named(list(Kind::refusals), party);
  if (!burst || now.at - burst->last.at > kBurstMs) {
    add(Kind::refusals, {recent.front().position, {}, party});
    burst = &list(Kind::refusals).back();
  }
  for (const Refusal& each : recent) {
    if (each.position.entry > burst->last.entry) add_to(*burst, each.count);
  }
  burst->last = now;
  burst->detail = refusal_code(refused.reason);
}

void Incidents::take_saved(const evidence::WorkloadSaved& saved, const Custody& custody, LogPosition now) {
  if (saved.result != evidence::WorkloadSaved::kFailed) return resolve(Kind::snapshot_failed, saved.workload, now.at);
  open(Kind::snapshot_failed, saved.workload, now);
  // A gateway's first attempt after a release comes before that release changes anything.
  const auto last = custody.snapshots.find(saved.workload);
  if (last != custody.snapshots.end() && last->second.new_release != 0)
    add(Kind::release_unsaved, {now, now, saved.workload, "", last->second.new_release});
}

/// A watcher reports a run only once. A new attempt therefore starts a new run, so that a daily one cannot hide it.
bool Incidents::take_escape(const std::string& workload, const std::string& run, bool is_new, LogPosition now) {
  Incident* last = nullptr;
  std::ptrdiff_t started_today = 0;
  for (Incident& each : list(Kind::blocked)) {
    if (each.name != workload || each.detail != run || now.at - each.last.at > kRunPauseMs) continue;
    last = &each;
    if (now.at - each.first.at <= kRunPauseMs) ++started_today;
  }
  if (!last || ((is_new || last->number != 0) && started_today < kBlockedRunsPerDay)) {
    add(Kind::blocked, {now, now, workload, run});
    return true;
  }
  last->last = now;
  if (is_new) last->number = 1;
  return false;
}

void Incidents::take_blocked(const evidence::WorkloadBlocked& blocked, const Workloads& workloads, LogPosition now) {
  // Lookups have their own runs, because sign-ups can cause many.
  for (const bool of_lookups : {false, true}) {
    bool has_attempt = false, is_new = false;
    for (const std::string& attempt : blocked.attempts) {
      if (!is_escape_attempt(attempt) || attempt.starts_with("dns ") != of_lookups) continue;
      const auto known = workloads.attempts().find({blocked.workload, attempt});
      has_attempt = true;
      is_new = is_new || known == workloads.attempts().end() || now.at - known->second.last_at > kAttemptKnownMs;
    }
    const char* const run = of_lookups ? blocked_runs::kLookups : blocked_runs::kConnections;
    // Two runs that start at one entry would get the same id.
    if (has_attempt && take_escape(blocked.workload, run, is_new, now)) return;
  }
}

void Incidents::take_workload(const evidence::Entry& entry, const Workloads& workloads, const Custody& custody,
                              LogPosition now) {
  if (const auto* blocked = std::get_if<evidence::WorkloadBlocked>(&entry.event)) {
    extend(Kind::blocked, blocked->workload, entry.is_withheld() ? "" : blocked_runs::kAll, now);
    take_blocked(*blocked, workloads, now);
  } else if (const auto* checked = std::get_if<evidence::WorkloadChecked>(&entry.event)) {
    const bool has_passed = checked->result == "passed";
    open(has_passed ? Kind::border_passed : Kind::border_failed, checked->workload, now);
    if (has_passed) resolve(Kind::border_failed, checked->workload, now.at);
  } else if (const auto* accessed = std::get_if<evidence::WorkloadAccessed>(&entry.event)) {
    // A watcher reports a run only once, so a harmless command could hide the next one.
    add(Kind::workload_access, {now, now, accessed->workload, accessed->operation});
  } else if (const auto* read = std::get_if<evidence::WorkloadCodeRead>(&entry.event)) {
    extend(Kind::code_read, read->workload, entry.party, now).number = read->version;
  } else if (const auto* saved = std::get_if<evidence::WorkloadSaved>(&entry.event)) {
    take_saved(*saved, custody, now);
  } else if (const auto* tested = std::get_if<evidence::WorkloadTested>(&entry.event)) {
    if (tested->result == "passed") return resolve(Kind::snapshot_test_failed, tested->workload, now.at);
    open(Kind::snapshot_test_failed, tested->workload, now).number = tested->snapshot;
  } else if (const auto* restored = std::get_if<evidence::WorkloadRestored>(&entry.event)) {
    add(Kind::snapshot_restored,
        {now, now, restored->workload, restored->is_marked ? "marked" : "", restored->snapshot});
  }
}

void Incidents::take_rehearsal(const std::string& party, std::uint64_t backup, bool has_passed, LogPosition now) {
  if (has_passed) return resolve(Kind::rehearsal_failed, "", now.at);
  Incident& failed = open(Kind::rehearsal_failed, "", now);
  failed.detail = party;
  failed.number = backup;
}

void Incidents::take_outcome(const std::string& party, const evidence::NoticesReported& said, bool is_partial,
                             LogPosition now) {
  const auto outcome = parse_outcome(said.outcome);
  if (outcome == Outcome::residue_found) add_to(extend(Kind::residue, party, "", now), said.erasures.size());
  if (outcome != Outcome::incomplete) return;
  // Only the private parts show when these erasures are completed.
  add_to(is_partial ? extend(Kind::incomplete, party, "", now) : open(Kind::incomplete, party, now),
         said.erasures.size());
}

void Incidents::take_notices(const std::string& party, const std::vector<NoticeBacklog>& before, const Notices& after,
                             LogPosition now) {
  if (const NoticeBacklog was = backlog_in(before, party); was.overdue > 0) {
    Incident& late = open(Kind::late_notices, party, {0, was.due});
    late.last = now;
    late.number = std::max(late.number, was.overdue);
    if (backlog_in(after.backlogs(now.at), party).overdue == 0) resolve(Kind::late_notices, party, now.at);
  }
  for (const OutcomeCounts& each : after.outcomes("")) {
    if (each.counts[index_of(Outcome::incomplete)] == 0) resolve(Kind::incomplete, each.party, now.at);
  }
}

void Incidents::encode(Bytes& out) const {
  put_u64(out, static_cast<std::uint64_t>(dropped_until_));
  for (const std::vector<Incident>& kept : kept_) {
    put_varint(out, kept.size());
    for (const Incident& each : kept) put_incident(out, each);
  }
  put_varint(out, recent_refusals_.size());
  for (const auto& [party, recent] : recent_refusals_) {
    put_sized(out, party);
    put_varint(out, recent.size());
    for (const Refusal& each : recent) {
      put_position(out, each.position);
      put_varint(out, each.count);
    }
  }
  put_varint(out, erasures_.size());
  for (const auto& [subject, asked] : erasures_) {
    out += subject.view();
    put_position(out, asked);
  }
}

void Incidents::decode(ByteReader& in) {
  dropped_until_ = take_entry_time(in);
  for (std::vector<Incident>& kept : kept_) {
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) kept.push_back(take_incident(in));
  }
  for (std::uint64_t parties = in.varint(); parties > 0 && in.ok(); --parties) {
    std::deque<Refusal>& recent = recent_refusals_[std::string(in.sized())];
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
      recent.push_back({take_position(in), in.varint()});
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Pseudonym subject = Pseudonym::from(in.take(Pseudonym::kSize)).value_or(Pseudonym{});
    take_request(subject, take_position(in));
  }
}

}  // namespace holdfast::ledger
