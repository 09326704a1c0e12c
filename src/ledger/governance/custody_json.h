// `status`, `verify` and the report show custody in this form. It is inline, because the ledger links no JSON library.
#pragma once

#include <boost/json.hpp>

#include "ledger/governance/custody.h"
#include "ledger/governance/deadlines.h"
#include "ledger/governance/incidents.h"
#include "ledger/ledger.h"

namespace holdfast::ledger {

inline boost::json::array keyholders_json(const Custody& custody, const agreement::Plan& plan, UnixMillis now) {
  boost::json::array out;
  for (const auto& [name, holder] : custody.keyholders) {
    boost::json::object row{{"party", name}, {"since", to_rfc3339(holder.since)}};
    const bool has_copy = holder.stored.entry != 0;
    const UnixMillis age = std::max<UnixMillis>(now - (has_copy ? holder.stored.at : holder.since), 0);
    if (has_copy) {
      row["backup"] = holder.stored.entry;
      row["copied"] = to_rfc3339(holder.stored.at);
      row["age-seconds"] = age / 1000;
    }
    row["overdue"] = now > escrow_due(plan, name, holder);
    out.push_back(std::move(row));
  }
  return out;
}

inline boost::json::object holder_json(const Custody::Holder& holder, UnixMillis now) {
  constexpr std::array<std::string_view, 3> kRoles{"trustee", "successor", "rehearser"};
  boost::json::object out{{"party", holder.party}, {"role", kRoles[static_cast<std::size_t>(holder.role)]}};
  if (!holder.legal_name.empty()) out["legal-name"] = holder.legal_name;
  out["countries"] = boost::json::value_from(holder.countries);
  out["abroad"] = holder.is_abroad;
  out["entry"] = holder.entry;
  out["since"] = to_rfc3339(holder.since);
  if (holder.until != 0) out["until"] = to_rfc3339(holder.until);
  out["current"] = holder.is_current(now);
  if (holder.role == Custody::Holder::Role::successor) out["took-over"] = holder.took_over;
  if (holder.reported.entry == 0) return out;
  out["result"] = holder.has_passed ? "passed" : "failed";
  out["backup"] = holder.backup;
  out["reported"] = to_rfc3339(holder.reported.at);
  return out;
}

/// Empty while only the first trustee has had the data.
inline boost::json::array holders_json(const Custody& custody, UnixMillis now) {
  boost::json::array out;
  if (custody.holders.size() == 1) return out;
  for (const Custody::Holder& each : custody.holders) out.push_back(holder_json(each, now));
  return out;
}

inline boost::json::array successions_json(const Custody& custody) {
  boost::json::array out;
  for (const Custody::Change& each : custody.changes) {
    boost::json::object row{
        {"entry", each.entry},
        {"at", to_rfc3339(each.at)},
        {"former", each.former},
        {"trustee", each.trustee},
        {"new-trustee", std::ranges::count(custody.holders, each.entry, &Custody::Holder::entry) > 0},
        {"handover", each.is_handover}};
    if (!each.log_key.empty()) row["log-key"] = each.log_key;
    out.push_back(std::move(row));
  }
  return out;
}

inline boost::json::object last_snapshots_json(const std::string& workload, const Custody::Snapshots& last) {
  boost::json::object out{{"workload", workload}};
  if (last.saved.entry != 0) {
    out["snapshot"] = last.saved.entry;
    out["saved"] = to_rfc3339(last.saved.at);
    out["final"] = last.is_final;
  }
  if (last.failed.entry != 0) out["failed"] = to_rfc3339(last.failed.at);
  if (last.restored.entry != 0) {
    out["restored"] = to_rfc3339(last.restored.at);
    out["restored-snapshot"] = last.restored_snapshot;
  }
  if (last.test.logged.entry != 0) {
    out["test"] = boost::json::object{{"at", to_rfc3339(last.test.logged.at)},
                                      {"snapshot", last.test.snapshot},
                                      {"result", last.test.has_passed ? "passed" : "failed"},
                                      {"untested", boost::json::value_from(last.test.untested)}};
  }
  out["failing"] = last.failed.entry > last.saved.entry;
  return out;
}

inline boost::json::object proof_json(const Custody::Snapshots& last, const agreement::SnapshotTerms& terms,
                                      UnixMillis now) {
  boost::json::object out{{"snapshot", last.proven.entry}, {"at", to_rfc3339(last.proven_at)}};
  const UnixMillis age = std::max<UnixMillis>(now - (last.proven.at == 0 ? last.proven_at : last.proven.at), 0);
  if (last.proven.at != 0) {
    out["saved"] = to_rfc3339(last.proven.at);
    out["age-seconds"] = age / 1000;
  }
  const bool is_kept = last.proven.entry == last.saved.entry && is_last_kept(terms, last);
  out["expired"] = !is_kept && age >= snapshot_keep_ms(terms, last);
  return out;
}

/// A copy of the log can be newer than the backup of a restored store, which then lacks the last snapshot.
inline bool may_have_lost_snapshot(const Ledger& ledger, const Custody::Snapshots& last) {
  const Incident* const restore = ledger.incidents().newest(Incident::Kind::restore, "");
  if (!restore || last.saved.entry == 0 || restore->first.entry < last.saved.entry) return false;
  const auto was_read = [&](const Custody::Backup& logged, std::uint64_t snapshot) {
    return logged.entry > restore->first.entry && snapshot == last.saved.entry;
  };
  return !was_read(last.restored, last.restored_snapshot) &&
         !(last.test.has_passed && was_read(last.test.logged, last.test.snapshot));
}

inline boost::json::array snapshots_json(const Ledger& ledger, UnixMillis now) {
  boost::json::array out;
  for (const auto& [name, last] : ledger.custody().snapshots) {
    const agreement::Workload* const workload = ledger.plan()->find_workload(name);
    const auto terms = workload ? workload->snapshots : std::nullopt;
    if (!terms) continue;
    boost::json::object row = last_snapshots_json(name, last);
    row["overdue"] = now > snapshot_due(ledger, name, last);
    row["expired"] =
        last.saved.entry != 0 && !is_last_kept(*terms, last) && now - last.saved.at >= snapshot_keep_ms(*terms, last);
    if (may_have_lost_snapshot(ledger, last)) row["in-doubt"] = true;
    if (last.proven.entry != 0) row["proven"] = proof_json(last, *terms, now);
    if (workload->is_kubernetes) row["untestable"] = true;
    if (terms->test_every.count() != 0) row["test-overdue"] = now > snapshot_test_due(*ledger.plan(), name, last);
    out.push_back(std::move(row));
  }
  return out;
}

/// Members that would be empty are left out. An agreement must be in force.
inline boost::json::object custody_json(const Ledger& ledger, UnixMillis now) {
  namespace json = boost::json;
  const Custody& custody = ledger.custody();
  const agreement::Plan& plan = *ledger.plan();
  json::array gaps;
  for (const Custody::DeclaredGap& each : custody.gaps)
    gaps.push_back(json::object{{"from", each.gap.from}, {"to", each.gap.to}, {"at", to_rfc3339(each.at)}});
  json::object out{{"trustee", plan.parties[plan.trustee()].name},
                   {"trustee-since", to_rfc3339(custody.trustee().since)},
                   {"rollback-check", custody.checks_rollback}};
  const auto add = [&out](std::string_view name, json::array rows) {
    if (!rows.empty()) out[name] = std::move(rows);
  };
  add("holders", holders_json(custody, now));
  add("successions", successions_json(custody));
  add("gaps", std::move(gaps));
  add("snapshots", snapshots_json(ledger, now));
  const auto reported = [](const Custody::Holder& each) { return each.reported.entry; };
  if (const Custody::Holder& last = *std::ranges::max_element(custody.holders, {}, reported); reported(last) != 0)
    out["rehearsal"] = holder_json(last, now);
  if (plan.escrow) {
    out["escrow-threshold"] = plan.escrow->threshold;
    out["keyholders"] = keyholders_json(custody, plan, now);
  }
  if (const auto& successor = custody.successor)
    out["handover"] = json::object{{"to", successor->to}, {"url", successor->address}, {"stopped", custody.is_stopped}};
  return out;
}

}  // namespace holdfast::ledger
