#include "cli/commands/agreement/draft_staff.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/decisions.h"
#include "cli/commands/agreement/abroad.h"
#include "cli/commands/agreement/agreement_file.h"
#include "importer/draft/administrators.h"
#include "importer/draft/amendment.h"

namespace holdfast::cli {
namespace {

using agreement::PartyIndex;

/// The operator's staff come first, once each country is known. The trustee's are the fallback, since the trustee
/// holds the data anyway.
std::vector<std::string> candidate_staff_terms(const agreement::Plan& plan) {
  std::vector<PartyIndex> parties, approvers{plan.trustee()};
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    if (plan.parties[i].role == agreement::Role::operator_ && plan.blanks.empty())
      parties.push_back(static_cast<PartyIndex>(i));
  }
  parties.push_back(plan.trustee());
  approvers.insert(approvers.end(), plan.auditors.begin(), plan.auditors.end());
  std::vector<std::string> out;
  for (const PartyIndex party : parties) {
    for (const PartyIndex approver : approvers) {
      out.push_back(
          fmt::format("{{to: [{}], use: essential.service, approved-by: {}, for-at-most: 8h, rights: mirror}}",
                      plan.parties[party].name, plan.parties[approver].name));
    }
  }
  return out;
}

/// The first term that `check` accepts and that adds no way abroad, unless that is allowed. Empty if there is none.
std::string choose_staff_term(const DraftTarget& target, const std::string& document, const std::string& workload) {
  const std::string& rules = target.options.rules;
  const auto is_for_staff = [&target](const analysis::Way& way) {
    const bool is_custodian = way.to == target.plan->parties[target.plan->trustee()].name;
    return !is_custodian &&
           std::ranges::count(way.items, agreement::Channel::Kind::workload_staff, &analysis::Way::Item::channel) > 0;
  };
  for (const std::string& term : candidate_staff_terms(*target.plan)) {
    const agreement::PlanPtr plan =
        check_without_keys(importer::draft::with_staff_term(document, workload, term), rules).plan;
    if (plan && (target.options.allows_abroad || std::ranges::none_of(ways_abroad(plan), is_for_staff))) return term;
  }
  return "";
}

/// A draft from Compose offers these two terms as comments, because it cannot know the operator's country.
std::string with_offered_terms(const DraftTarget& target, const std::string& document,
                               importer::draft::Proposal& proposal) {
  std::string out = document;
  for (const std::string_view term : {"    # release-status: operator\n", "    # logs: {to: ["}) {
    const std::size_t at = out.find(term);
    if (at == std::string::npos) return document;
    out.erase(at + term.find('#'), 2);
  }
  const std::string& rules = target.options.rules;
  const agreement::PlanPtr before = check_without_keys(document, rules).plan,
                           after = check_without_keys(out, rules).plan;
  const auto is_operator_abroad = [&after](const agreement::Party& each) {
    return each.role == agreement::Role::operator_ && !after->is_home(each.country);
  };
  if (!before || !after || !after->blanks.empty() || std::ranges::any_of(after->parties, is_operator_abroad) ||
      ways_abroad(after).size() > ways_abroad(before).size())
    return document;
  proposal.doubts.push_back({"release-status, logs", "added, because the operator is in the subjects' country"});
  return out;
}

}  // namespace

void note_administrators(const importer::draft::Source& source, importer::draft::Proposal& proposal) {
  auto [sql, remarks] = importer::draft::find_administrators(source, proposal);
  if (sql) {
    remarks.insert(remarks.begin(), {sql->columns,
                                     "taken to mark administrators. The mirror lists them; only a confined app can "
                                     "make them need a ticket"});
  }
  proposal.doubts.insert(proposal.doubts.end(), remarks.begin(), remarks.end());
}

std::string propose_staff_term(const DraftTarget& target, const std::string& document,
                               const importer::draft::Source& source, importer::draft::Proposal& proposal) {
  const agreement::Workload* const workload = target.plan->workload_of(target.plan->find_party(target.app).value_or(0));
  if (!workload) {
    note_administrators(source, proposal);
    return document;
  }
  auto [sql, remarks] = importer::draft::find_administrators(source, proposal);
  const bool is_open = !workload->staff && !find_waiver(*target.plan, agreement::Waiver::Of::staff, workload->name);
  const std::string term = sql && is_open ? choose_staff_term(target, document, workload->name) : "";
  if (sql) {
    std::string what = "taken to mark administrators; review 'staff' in the mapping";
    if (!term.empty()) {
      what += fmt::format(
          ". Under the new term workloads.{}.staff, they lose their rights, and get them only by ticket. List service "
          "accounts under its 'except'",
          workload->name);
    }
    remarks.insert(remarks.begin(), {sql->columns, std::move(what)});
  } else if (!workload->staff || workload->staff->has_rights) {
    remarks.push_back(
        {"administrators", fmt::format("no column certainly marks them, so write 'staff' under 'people' "
                                       "in the mapping. Without it, {}",
                                       workload->staff ? "'rights: mirror' keeps the ports closed"
                                                       : "the agreement needs 'staff' with a port 'to: staff', or a "
                                                         "waiver of it")});
  }
  proposal.doubts.insert(proposal.doubts.end(), remarks.begin(), remarks.end());
  return with_offered_terms(
      target, term.empty() ? document : importer::draft::with_staff_term(document, workload->name, term), proposal);
}

std::string advice_on_open_staff(const DraftTarget& target, const std::string& document) {
  const agreement::PlanPtr plan = check_without_keys(document, target.options.rules).plan;
  const agreement::Workload* const workload =
      plan ? plan->workload_of(plan->find_party(target.app).value_or(0)) : nullptr;
  if (!workload || workload->staff || find_waiver(*plan, agreement::Waiver::Of::staff, workload->name) ||
      std::ranges::none_of(workload->ports, &agreement::PublishedPort::is_for_subjects))
    return "";
  const std::string term = choose_staff_term(target, document, workload->name);
  return fmt::format(
      "Nobody can sign the agreement until workloads.{}.staff says who administers the app. Do one of these "
      "(move-in/staff.md):\n"
      "  - Write 'staff: {{when: SQL, grant: SQL, revoke: SQL}}' under 'people' in the mapping, and in the agreement:\n"
      "      staff: {}\n"
      "  - Give the term 'staff' a port of its own, with 'to: staff'.\n"
      "  - Remove the blank term, and add 'staff' to 'waivers'. That counts as giving the operator all the data.",
      workload->name,
      term.empty() ? "{to: [PARTY], use: USE, approved-by: PARTY, for-at-most: 8h, rights: mirror}" : term);
}

}  // namespace holdfast::cli
