#include "agreement/signing/quorum.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "agreement/agreement.h"
#include "agreement/sections/emergency.h"
#include "agreement/signing/lost_key.h"
#include "agreement/signing/powers.h"
#include "agreement/signing/succession.h"
#include "agreement/signing/suspension.h"
#include "base/hash.h"

namespace holdfast::agreement {
namespace {

std::string names(const Plan& plan, const std::vector<PartyIndex>& parties) {
  std::string out;
  for (const PartyIndex party : parties) {
    out += fmt::format("{}{} '{}'", out.empty() ? "" : ", ", to_string(plan.parties[party].role),
                       plan.parties[party].name);
  }
  return out.empty() ? "nobody" : out;
}

/// The incumbent has no say in this quorum, and the quorum has none in the other terms.
Result<void> check_trustee_quorum(const Plan& in_force, const Plan& proposed, std::vector<PartyIndex> signed_by) {
  const std::string signers = names(in_force, signed_by);
  if (const auto changed = changed_sections(in_force, proposed); !changed.empty()) {
    return fail(Code::refused, "agreement.quorum", "",
                fmt::format("this version replaces the trustee and also changes '{}', so it needs {}; signed by {}",
                            changed.front(), describe(in_force, in_force.change_agreement), signers));
  }
  std::erase(signed_by, in_force.trustee());
  if (meets(*in_force.change_trustee, in_force, signed_by)) return {};
  return fail(Code::refused, "agreement.quorum", "",
              fmt::format("a new trustee needs {}, not counting the present one; signed by {}",
                          describe(in_force, *in_force.change_trustee), signers));
}

}  // namespace

bool meets(const Quorum& quorum, const Plan& plan, const std::vector<PartyIndex>& signed_by) {
  if (quorum.all.empty() && quorum.any == 0) return false;  // a plan that nobody filled in approves nothing
  const auto counted =
      std::ranges::count_if(signed_by, [&](PartyIndex p) { return plan.parties[p].role != Role::recipient; });
  return std::ranges::includes(signed_by, quorum.all) && counted >= static_cast<std::ptrdiff_t>(quorum.any);
}

Result<std::vector<PartyIndex>> signers(const Plan& plan, const Note& note) {
  std::vector<VerifierKey> keys;
  std::vector<PartyIndex> owners;
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    if (!plan.parties[i].key) continue;
    keys.push_back(*plan.parties[i].key);
    owners.push_back(static_cast<PartyIndex>(i));
  }
  HF_TRY(const auto good, note.verify(keys));
  std::vector<PartyIndex> out;
  for (const std::size_t key : good) out.push_back(owners[key]);
  std::ranges::sort(out);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

Result<void> check_next(const Plan& in_force, const Plan& proposed) {
  if (in_force.hash == proposed.hash) return {};
  if (in_force.agreement != proposed.agreement) {
    return fail(Code::conflict, "agreement.name.other", "",
                fmt::format("the agreement in force is '{}', but the proposed one is '{}'; a new version must keep the name",
                            in_force.agreement, proposed.agreement));
  }
  if (proposed.version != in_force.version + 1) {
    return fail(Code::conflict, "agreement.version.stale", "",
                fmt::format("version {} is in force, so the next is {}, not {}", in_force.version, in_force.version + 1,
                            proposed.version));
  }
  return {};
}

Result<void> check_quorum(const Plan& in_force, const Plan& proposed, const Note& note) {
  if (sha256(note.text) != proposed.hash) {
    return fail(Code::invalid, "agreement.document.other", "", "the signed text is not the proposed agreement");
  }
  HF_CHECK(check_next(in_force, proposed));
  HF_TRY(const auto signed_by, signers(in_force, note));
  if (changes_log_key(in_force, proposed) && in_force.log->name() != proposed.log->name()) {
    return fail(Code::invalid, "agreement.log.origin", "log",
                fmt::format("a new log key must keep the log's name; a successor runs 'holdfast init --origin {}'",
                            in_force.log->name()));
  }
  if (meets(in_force.change_agreement, in_force, signed_by)) return {};
  if (in_force.change_trustee && is_succession(in_force, proposed))
    return check_trustee_quorum(in_force, proposed, signed_by);
  if (const auto lost = lost_key(in_force, proposed, note.text)) {
    // Whoever found the lost key has no say in its replacement.
    std::vector<PartyIndex> others = signed_by;
    std::erase(others, lost->party);
    if (meets(lost->quorum, in_force, others)) return {};
    return fail(
        Code::refused, "agreement.quorum", "",
        fmt::format("a new key for '{}' needs {}, not counting that party; signed by {}", in_force.parties[lost->party].name,
                    describe(in_force, lost->quorum), names(in_force, signed_by)));
  }
  return fail(Code::refused, "agreement.quorum", "",
              fmt::format("a change needs {}; signed by {}", describe(in_force, in_force.change_agreement),
                          names(in_force, signed_by)));
}

Result<void> check_module_quorum(const Plan& in_force, const std::vector<PartyIndex>& signed_by, std::string_view name) {
  const std::optional<Quorum>& quorum = in_force.release_quorum(name);
  if (!quorum) {
    return fail(Code::unsupported, "agreement.module.undeclared", "",
                "the agreement does not say who releases sealed modules: changes.module is missing");
  }
  if (meets(*quorum, in_force, signed_by)) return {};
  return fail(Code::refused, "agreement.module.quorum", "",
              fmt::format("a {} needs {}; signed by {}", in_force.find_workload(name) ? "workload" : "module",
                          describe(in_force, *quorum), names(in_force, signed_by)));
}

Result<void> check_suspend_quorum(const Plan& in_force, const std::vector<PartyIndex>& signed_by) {
  if (!in_force.change_suspend) {
    return fail(Code::unsupported, "agreement.suspend.undeclared", "",
                "the agreement does not say who may order a suspension: changes.suspend is missing");
  }
  if (meets(*in_force.change_suspend, in_force, signed_by)) return {};
  return fail(Code::refused, "agreement.suspend.quorum", "",
              fmt::format("a suspension needs {}; signed by {}", describe(in_force, *in_force.change_suspend),
                          names(in_force, signed_by)));
}

Result<void> check_resume_quorum(const Plan& in_force, const std::vector<PartyIndex>& signed_by) {
  const Quorum& lifts = in_force.change_suspend ? *in_force.change_suspend : in_force.change_agreement;
  if (meets(lifts, in_force, signed_by) || meets(in_force.change_agreement, in_force, signed_by)) return {};
  return fail(Code::refused, "agreement.resume.quorum", "",
              fmt::format("lifting a suspension needs {}; signed by {}", describe(in_force, lifts),
                          names(in_force, signed_by)));
}

Result<void> check_emergency_quorum(const Plan& in_force, const std::vector<PartyIndex>& signed_by) {
  if (in_force.change_emergency && meets(*in_force.change_emergency, in_force, signed_by)) return {};
  return fail(Code::refused, "agreement.emergency.quorum", "",
              fmt::format("an emergency needs {}; signed by {}",
                          in_force.change_emergency ? describe(in_force, *in_force.change_emergency)
                                                    : "a rule in the agreement",
                          names(in_force, signed_by)));
}

Result<void> check_review_quorum(const Plan& in_force, const std::vector<std::string>& opened_by,
                                 const std::vector<PartyIndex>& signed_by) {
  const bool by_another = std::ranges::any_of(signed_by, [&](PartyIndex party) {
    const Party& who = in_force.parties[party];
    return who.role != Role::recipient && std::ranges::find(opened_by, who.name) == opened_by.end();
  });
  if (by_another || meets(in_force.change_agreement, in_force, signed_by)) return {};
  return fail(Code::refused, "agreement.review.quorum", "",
              fmt::format("an emergency must be reviewed by an operator, trustee or overseer that did not declare it, "
                          "or by {}; signed by {}",
                          describe(in_force, in_force.change_agreement), names(in_force, signed_by)));
}

std::string describe(const Plan& plan, const Quorum& quorum) {
  if (quorum.all.empty()) return fmt::format("any {} of operator, trustee and overseer", quorum.any);
  return names(plan, quorum.all);
}

std::vector<ChangeRule> change_rules(const Plan& plan) {
  std::vector<ChangeRule> out{{"agreement", "a change", describe(plan, plan.change_agreement), ""}};
  if (plan.change_module) {
    out.push_back({"module", "a module", describe(plan, *plan.change_module),
                   plan.module_seen_by.empty() ? "" : "seen by " + names(plan, plan.module_seen_by)});
  }
  if (plan.change_workload) {
    out.push_back({"workload", "a workload", describe(plan, *plan.change_workload),
                   plan.workload_seen_by.empty() ? "" : "seen by " + names(plan, plan.workload_seen_by)});
  }
  if (plan.change_emergency) {
    out.push_back({"emergency", "an emergency", describe(plan, *plan.change_emergency),
                   fmt::format("lasts at most {} hours", plan.emergency_at_most.count() / 3600)});
  }
  if (plan.change_suspend) {
    out.push_back({"suspend", "a suspension", describe(plan, *plan.change_suspend), ""});
  }
  if (plan.change_trustee)
    out.push_back({"trustee", "a new trustee", describe(plan, *plan.change_trustee), "without the present trustee"});
  if (plan.change_lost_key) {
    out.push_back(
        {"lost-key", "a new key", describe(plan, *plan.change_lost_key), "without the party that lost its key"});
  }
  std::vector<std::string> grants;
  for (const Party& party : plan.parties) {
    if (party.delegable.empty()) continue;
    grants.push_back(
        fmt::format("'{}' may delegate to its staff: {}", party.name, fmt::join(power_names(party.delegable), ", ")));
  }
  std::ranges::sort(grants);
  if (!grants.empty())
    out.push_back({"delegation", "a delegation", "the party itself", fmt::format("{}", fmt::join(grants, "; "))});
  return out;
}

}  // namespace holdfast::agreement
