// `status`, `verify` and the report show custody in this form. It is inline, because the ledger links no JSON library.
#pragma once

#include <boost/json.hpp>

#include "ledger/governance/custody.h"
#include "ledger/ledger.h"

namespace holdfast::ledger {

inline boost::json::array keyholders_json(const Custody& custody, const agreement::Plan& plan,
                                          std::chrono::milliseconds max_age, UnixMillis now) {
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
    // The trustee needs no copy, because each backup contains its share. A copy that it has must still be replaced.
    row["overdue"] = age > max_age.count() && (has_copy || name != plan.parties[plan.trustee()].name);
    out.push_back(std::move(row));
  }
  return out;
}

/// Members that would be empty are left out. An agreement must be in force.
inline boost::json::object custody_json(const Ledger& ledger, UnixMillis now) {
  namespace json = boost::json;
  const Custody& custody = ledger.custody();
  const agreement::Plan& plan = *ledger.plan();
  UnixMillis since = ledger.adoptions().front().at;
  json::array changes, gaps;
  for (const Custody::Change& each : custody.changes) {
    if (each.former != each.trustee || each.is_handover) since = each.at;
    json::object row{{"entry", each.entry},
                     {"at", to_rfc3339(each.at)},
                     {"former", each.former},
                     {"trustee", each.trustee},
                     {"handover", each.is_handover}};
    if (!each.log_key.empty()) row["log-key"] = each.log_key;
    changes.push_back(std::move(row));
  }
  for (const Custody::DeclaredGap& each : custody.gaps)
    gaps.push_back(json::object{{"from", each.gap.from}, {"to", each.gap.to}, {"at", to_rfc3339(each.at)}});
  json::object out{{"trustee", plan.parties[plan.trustee()].name},
                   {"trustee-since", to_rfc3339(since)},
                   {"rollback-check", custody.checks_rollback}};
  if (!changes.empty()) out["successions"] = std::move(changes);
  if (!gaps.empty()) out["gaps"] = std::move(gaps);
  if (plan.escrow) {
    out["escrow-threshold"] = plan.escrow->threshold;
    out["keyholders"] = keyholders_json(custody, plan, plan.escrow->max_age, now);
  }
  if (const auto& successor = custody.successor)
    out["handover"] = json::object{{"to", successor->to}, {"url", successor->address}, {"stopped", custody.is_stopped}};
  return out;
}

}  // namespace holdfast::ledger
