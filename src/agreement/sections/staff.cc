#include "agreement/sections/staff.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/syntax/spelling.h"
#include "base/ascii.h"
#include "base/plain.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kStaffPathsMax = 32, kStaffPathBytesMax = 200, kExceptedAccountsMax = 16;

void read_confirm_within(const Node& node, StaffAccess& out, Findings& findings) {
  constexpr std::string_view kExpected = "a duration from 1m to 24h, such as 5m";
  const std::string* const text = text_of(node, kExpected, findings);
  const auto within = text ? parse_minutes(*text, std::chrono::hours(24)) : std::nullopt;
  if (within) {
    out.confirm_within = *within;
  } else if (text) {
    add_expected("agreement.duration.malformed", node, kExpected, findings);
  }
}

void read_excepted_accounts(const Node& node, StaffAccess& out, Findings& findings) {
  constexpr std::string_view kExpected = "the ids of service accounts, such as [7]";
  if (node.items.size() > kExceptedAccountsMax)
    return findings.add("agreement.term.many", node.at, fmt::format("at most {} accounts", kExceptedAccountsMax));
  each_text(node, kExpected, true, findings, [&](const Node& item) {
    if (item.text.empty() || !is_plain_line(item.text))
      add_expected("agreement.workload.staff", item, kExpected, findings);
    out.except.push_back(item.text);
  });
  std::ranges::sort(out.except);
}

void read_staff_rights(const Terms& terms, StaffAccess& out, Draft& draft) {
  constexpr std::string_view kExpected =
      "'mirror' if the mirror grants and revokes them, or 'none' if the public ports have no privileged accounts";
  const Node* const rights = terms.required("rights", kExpected);
  out.has_rights = rights && rights->text == "mirror";
  if (rights && !out.has_rights && rights->text != "none")
    add_expected("agreement.workload.staff", *rights, kExpected, draft.findings);
  if (out.has_rights && !draft.plan.mirrored_by)
    draft.findings.add("agreement.workload.staff", rights->at,
                       "the agreement names no mirror; add 'mirrored-by' to 'subjects'");
  for (const char* const name : {"except", "confirm-within"}) {
    if (const Node* const term = terms.optional(name); term && rights && rights->text == "none")
      draft.findings.add("agreement.workload.staff", term->at, fmt::format("'{}' needs 'rights: mirror'", name));
  }
  if (const Node* const term = terms.optional("except")) read_excepted_accounts(*term, out, draft.findings);
  if (const Node* const term = terms.optional("confirm-within")) read_confirm_within(*term, out, draft.findings);
}

/// How to correct a path; empty if it is fine.
std::string_view advice_for_staff_path(std::string_view path) {
  if (path.empty()) return "it would close the whole site; publish the port 'to: staff' instead";
  if (!path.starts_with('/')) return "start it with '/', without a scheme or host, as in /admin";
  if (path.find('*') != std::string_view::npos) return "omit the '*', because a path covers everything beneath it";
  if (path.find_first_of("?#") != std::string_view::npos) return "omit the query, because only the path is compared";
  if (path.find('%') != std::string_view::npos) return "write the characters themselves, not their % codes";
  const std::string closed = std::string(path) + '/';
  if (std::ranges::any_of(std::array{"//", "/./", "/../"}, [&](auto each) { return closed.find(each) != closed.npos; }))
    return "omit '.', '..' and repeated slashes";
  const bool is_printable =
      std::ranges::all_of(path, [](char c) { return c > ' ' && c < 127 && c != '\\' && c != ';'; });
  return is_printable && path.size() <= kStaffPathBytesMax
             ? ""
             : "expected at most 200 ASCII characters, without spaces, ';' or '\\'";
}

bool shares_host(const PublishedPort& one, const PublishedPort& other) {
  return one.https && other.https &&
         std::ranges::find_first_of(one.https->hosts, other.https->hosts) != one.https->hosts.end();
}

}  // namespace

void read_staff_access(const Node& node, Workload& workload, Draft& draft) {
  const std::size_t findings_before = draft.findings.count();
  const Terms terms(node, "staff access",
                    {"to", "use", "approved-by", "for-at-most", "rights", "except", "confirm-within"}, draft.findings);
  StaffAccess& out = workload.staff.emplace();
  read_workload_tickets(terms, node.at, workload.name, "agreement.workload.staff", out, draft);
  out.use = read_use(terms, draft);
  if (terms.is_map()) read_staff_rights(terms, out, draft);
  if (draft.findings.count() != findings_before) out.readers.clear();
}

void read_staff_paths(const Node& node, HttpsTerms& out, Findings& findings) {
  if (node.items.size() > kStaffPathsMax)
    return findings.add("agreement.term.many", node.at, fmt::format("at most {} paths", kStaffPathsMax));
  each_text(node, "paths such as [/admin]", true, findings, [&](const Node& item) {
    std::string path = ascii_lower(item.text);
    while (path.ends_with('/')) path.pop_back();
    if (const std::string_view advice = advice_for_staff_path(path); !advice.empty()) {
      findings.add("agreement.https.path", item.at, fmt::format("this is not a staff path; {}", advice));
    } else if (std::ranges::count(out.staff_paths, path) == 0) {
      out.staff_paths.push_back(std::move(path));
    }
  });
  std::ranges::sort(out.staff_paths);
}

void check_staff_access(const Workload& workload, Draft& draft) {
  const auto add = [&draft](std::uint32_t line, std::string what) {
    draft.findings.add("agreement.workload.staff", {line, 1}, std::move(what));
  };
  for (const PublishedPort& port : workload.ports) {
    if (!port.is_staff) continue;
    if (!workload.staff) add(port.line, "a port for staff needs the workload's term 'staff', which says who they are");
    if (!port.https) add(port.line, "a port for staff needs 'https', because a ticket's link sets a cookie");
    if (port.https && !port.https->staff_paths.empty())
      add(port.line, "'staff-paths' are closed where they are listed; move them to the port for subjects");
    // Browsers send a cookie to every port of its host, whichever workload serves it.
    for (const Workload& owner : draft.plan.workloads) {
      for (const PublishedPort& other : owner.ports) {
        if (&other == &port || !shares_host(port, other)) continue;
        add(port.line, fmt::format("port '{}' of workload '{}' has the same host, and would receive the staff's "
                                   "cookie; give the staff port a host of its own",
                                   other.name, owner.name));
      }
    }
  }
  if (!workload.staff || workload.staff->readers.empty()) return;
  const StaffAccess& staff = *workload.staff;
  if (std::ranges::any_of(staff.readers, [&](PartyIndex party) { return draft.plan.workload_of(party) != nullptr; }))
    add(staff.line, "a workload's party cannot ask for tickets; add a party for the staff");
  if (staff.has_rights && draft.plan.workload_with_rights() != &workload)
    add(staff.line, "the mirror follows one app, so only one workload can have 'rights: mirror'");
}

const Workload* Plan::workload_with_rights() const {
  const auto found =
      std::ranges::find_if(workloads, [](const Workload& each) { return each.staff && each.staff->has_rights; });
  return found == workloads.end() ? nullptr : &*found;
}

}  // namespace holdfast::agreement
