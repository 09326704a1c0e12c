#include "analysis/staff_assurances.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/checks/decisions.h"
#include "agreement/span.h"
#include "analysis/abroad.h"

namespace holdfast::analysis {
namespace {

using agreement::Plan;
using agreement::PublishedPort;
using agreement::StaffAccess;
using agreement::Workload;

/// "'support-us' (US) or 'support-ie' (IE)".
std::string staff_parties_text(const Plan& plan, const StaffAccess& staff) {
  std::string out;
  for (const agreement::PartyIndex party : staff.readers)
    out += (out.empty() ? "" : " or ") + party_and_countries(plan, party);
  return out;
}

void add_rights_guarantees(const Plan& plan, const Workload& workload, const StaffAccess& staff,
                           std::vector<Assurance>& out) {
  out.push_back({true, fmt::format("Holdfast enforces that the mirror grants administrator's rights in workload '{}' "
                                   "only to the account that a ticket of {} names, {}. It closes the ports if the end "
                                   "of these rights is not confirmed within {}.",
                                   workload.name, staff_parties_text(plan, staff), approval_text(plan, staff),
                                   agreement::span_text(staff.confirm_within))});
  out.push_back({true, fmt::format("Holdfast detects, and then revokes, rights that an account of workload '{}' gets "
                                   "without a ticket, such as from an administrator. They work until the mirror sees "
                                   "them, and a mirror that is down sees nothing.",
                                   workload.name)});
}

void add_rights_limits(const Plan& plan, const Workload& workload, const StaffAccess& staff,
                       std::vector<Assurance>& out) {
  out.push_back({false, fmt::format("It rests on the parties' word that 'when' in the mirror's mapping covers every "
                                    "privileged role of workload '{}', and that its code hides no administrator.",
                                    workload.name)});
  if (plan.mirrored_by && plan.workload_of(plan.mirrored_by->party) == nullptr) {
    out.push_back({false, fmt::format("It rests on the word of {} that its mirror reports and revokes the rights in "
                                      "workload '{}'. That mirror is not confined, and nobody signs its mapping.",
                                      party_and_countries(plan, plan.mirrored_by->party), workload.name)});
  }
  if (!staff.except.empty()) {
    out.push_back({false, fmt::format("Workload '{}' needs no ticket for {} ('except'). It rests on the trustee's word "
                                      "that no person has the credentials.",
                                      workload.name, excepted_text(staff))});
  }
  out.push_back({false, fmt::format("During a ticket, the account has its rights on the public ports of workload '{}', "
                                    "from any country. Access that it leaves behind outlasts the ticket: a token, a "
                                    "reset password or an added collaborator. Prefer a read-only role.",
                                    workload.name)});
}

}  // namespace

void add_staff_guarantees(const Plan& plan, const Workload& workload, std::vector<Assurance>& out) {
  if (workload.staff && workload.staff->has_rights) add_rights_guarantees(plan, workload, *workload.staff, out);
  for (const PublishedPort& port : workload.ports) {
    if (port.is_staff && workload.staff) {
      out.push_back({true, fmt::format("Holdfast enforces that port '{}' of workload '{}' admits only by the "
                                       "single-use link of a ticket of {}, {}. Its connections end with the ticket.",
                                       port.name, workload.name, staff_parties_text(plan, *workload.staff),
                                       approval_text(plan, *workload.staff))});
    }
    if (!port.https || port.https->staff_paths.empty()) continue;
    out.push_back({true, fmt::format("Holdfast enforces that port '{}' of workload '{}' refuses the paths at and below "
                                     "{}. The app's other paths may show the same data.",
                                     port.name, workload.name, fmt::join(port.https->staff_paths, ", "))});
  }
}

void add_staff_limits(const Plan& plan, const Workload& workload, std::vector<Assurance>& out) {
  if (has_uncounted_administrators(workload)) {
    const bool is_waived = find_waiver(plan, agreement::Waiver::Of::staff, workload.name) != nullptr;
    out.push_back({false, fmt::format("The administrators of workload '{}' can read people's data through the app's "
                                      "own pages, from any country. No log entry counts those people, and {}. With "
                                      "the term 'staff', administrators need a ticket.",
                                      workload.name,
                                      is_waived ? "prohibitions see only the operator" : "no prohibition applies")});
  }
  if (!workload.staff) return;
  const StaffAccess& staff = *workload.staff;
  out.push_back({false, fmt::format("It rests on the word of {} who uses a ticket for workload '{}', from where, and "
                                    "that it serves only {}. Holdfast does not record whose data staff see.",
                                    staff_parties_text(plan, staff), workload.name, staff.use)});
  if (staff.has_rights) return add_rights_limits(plan, workload, staff, out);
  out.push_back({false, fmt::format("It rests only on the operator's statement ('rights: none') that {}. Holdfast "
                                    "does not check this, and access that staff leave behind outlasts their ticket. "
                                    "Prefer a read-only role.",
                                    staff_claim(workload))});
}

std::string uncounted_administrators_caveat(const Workload& workload) {
  if (!has_uncounted_administrators(workload)) return "";
  return fmt::format(" But the administrators of workload '{}' can read uncounted data, from any country.",
                     workload.name);
}

std::string staff_claim(const Workload& workload) {
  if (!workload.staff) return "";
  if (!workload.staff->has_rights)
    return fmt::format("the public ports of workload '{}' have no privileged accounts", workload.name);
  return fmt::format("workload '{}' has no administrators but the staff that its tickets name{}", workload.name,
                     workload.staff->except.empty() ? "" : " and " + excepted_text(*workload.staff));
}

std::string excepted_text(const StaffAccess& staff) {
  return fmt::format("the service account{} '{}'", staff.except.size() == 1 ? "" : "s",
                     fmt::join(staff.except, "', '"));
}

}  // namespace holdfast::analysis
