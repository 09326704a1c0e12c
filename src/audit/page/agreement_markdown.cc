#include <fmt/format.h>

#include "agreement/agreement.h"
#include "agreement/sections/basis.h"
#include "analysis/assurances.h"
#include "analysis/budgets.h"
#include "analysis/custody_terms.h"
#include "audit/page/agreement_sheet.h"
#include "audit/page/channel_rows.h"
#include "audit/page/workload_rows.h"

namespace holdfast::page {
namespace {

/// Nothing that Markdown or the HTML in it would act on.
std::string plain(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (std::string_view("\\`*_{}[]<>|#!&~$").find(c) != std::string_view::npos) out += '\\';
    out += c == '\n' || c == '\r' ? ' ' : c;
  }
  return out;
}

std::string purpose_of(const agreement::Flow& flow) {
  return flow.basis == agreement::Basis::unsaid ? flow.use
                                                : fmt::format("{}; {}", flow.use, agreement::describe_basis(flow));
}

std::string joined(const agreement::Plan& plan, const std::vector<agreement::PartyIndex>& parties) {
  std::string out;
  for (const auto party : parties) out += (out.empty() ? "" : ", ") + plain(plan.parties[party].name);
  return out.empty() ? "nobody" : out;
}

std::string channels_markdown(const agreement::Plan& plan) {
  std::string out =
      fmt::format("\n## Standing channels\n\nThese leave no log entry for each person. The home region is {}.\n\n",
                  plain(plan.home_name));
  for (const report::StandingChannel& each : report::standing_channels(plan)) {
    const auto& party = each.party;
    const std::string who = party ? fmt::format("{} ({}{})", plain(party->name), party->abroad ? "abroad: " : "",
                                                fmt::join(party->countries, ", "))
                                  : "anybody";
    out += fmt::format("- {} {}\n", who, plain(each.does));
  }
  return out;
}

/// Empty if no party has a legal name or a contact.
std::string identities_markdown(const agreement::Plan& plan) {
  const auto cell = [](const std::string& text) { return text.empty() ? "–" : plain(text); };
  std::string rows;
  for (const agreement::Party& party : plan.parties) {
    if (party.legal_name.empty() && party.contact.empty()) continue;
    rows += fmt::format("| {} | {} | {} |\n", plain(party.name), cell(party.legal_name), cell(party.contact));
  }
  return rows.empty() ? "" : "\n| party | legal name | contact |\n| --- | --- | --- |\n" + rows;
}

std::string workloads_markdown(const Sheet& sheet) {
  const agreement::Plan& plan = *sheet.plan;
  if (plan.workloads.empty()) return "";
  std::string out =
      "\n## Workloads\n\nEverything that a workload holds counts as given to the party of each destination, port and origin, "
      "to each reader of its logs, and to its staff.\n";
  for (const agreement::Workload& workload : plan.workloads) {
    out += fmt::format("\n**{}** (line {}) {}.\n", plain(workload.name), workload.line,
                       plain(workload_summary(plan, workload)));
    const std::vector<EndpointRow> rows = endpoint_rows(plan, workload);
    if (!rows.empty()) out += "\n| name | where | to | for | at most | line |\n| --- | --- | --- | --- | --- | --- |\n";
    for (const EndpointRow& row : rows) {
      out += fmt::format("| {} {} | {} | {}{} | {} | {} | {} |\n", row.kind, plain(row.name), plain(row.where),
                         plain(row.to), row.party ? " (" + sheet.place(*row.party) + ")" : "",
                         row.use.empty() ? "–" : plain(row.use), plain(row.limit), row.line);
    }
  }
  out += "\n### What the assurances rest on\n\n";
  for (const analysis::Assurance& each : analysis::workload_assurances(plan))
    out += fmt::format("- {}\n", plain(each.text));
  return out;
}

}  // namespace

std::string agreement_markdown(const Sheet& sheet) {
  const agreement::Plan& plan = *sheet.plan;
  std::string out =
      fmt::format("# {} version {}\n\nAbout subjects in {}. Signed by {}. A change needs {}.{}\n\nSHA-256 `{}`\n\n",
                  plain(plan.agreement), plan.version, plan.subjects_country, joined(plan, sheet.signed_by),
                  plain(agreement::describe(plan, plan.change_agreement)),
                  plan.until ? " Its last day is " + plan.until->text() + "." : "", to_hex(plan.hash.view()));
  if (plan.log) out += fmt::format("The log's key is {}.\n\n", plain(plan.log->text()));
  for (const std::string& each : analysis::custody_terms(plan)) out += plain(each) + "\n\n";
  out += "## What reaches whom\n\n| category |";
  for (const Column& column : sheet.columns) {
    out += fmt::format(" {} ({}{}) |", plain(column.name), column.abroad ? "abroad: " : "", column.place);
  }
  out += "\n| --- |";
  for (std::size_t i = 0; i < sheet.columns.size(); ++i) out += " --- |";
  for (const Row& row : sheet.rows) {
    out += fmt::format("\n| {} |", plain(row.category));
    for (const auto& cell : row.cells) {
      out += cell ? fmt::format(" **{}** {}, by {} (line {}) |", letter(cell->mark), plain(cell->form),
                                plain(cell->way), cell->line)
                  : " – |";
    }
  }
  out += "\n\n";
  for (const Mark mark : {Mark::clear, Mark::asked, Mark::sealed, Mark::generalised, Mark::token, Mark::aggregate}) {
    out += fmt::format("- **{}**: {}\n", letter(mark), word(mark));
  }
  if (!plan.flows.empty())
    out += "\n## Flows\n\n| flow | to | for | at most | line |\n| --- | --- | --- | --- | --- |\n";
  for (const agreement::Flow& flow : plan.flows) {
    out += fmt::format("| {} | {} ({}) | {} | {} | {} |\n", plain(flow.name), plain(sheet.recipient(flow)),
                       sheet.place(flow.to), plain(purpose_of(flow)), plain(limits_text(plan, flow)), flow.line);
  }
  for (const analysis::Budgets& each : analysis::find_budgets(sheet.reach)) {
    out += fmt::format("\n- {}\n", plain(analysis::describe_budgets(sheet.reach, each)));
  }
  out += workloads_markdown(sheet);
  out += channels_markdown(plan);
  out += "\n## Parties\n\n| party | role | counts as in | key |\n| --- | --- | --- | --- |\n";
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    const agreement::Party& party = plan.parties[i];
    out += fmt::format("| {} | {} | {} | {} |\n", plain(party.name), to_string(party.role),
                       sheet.place(static_cast<agreement::PartyIndex>(i)),
                       party.key ? fmt::format("`{:08x}`", party.key->id()) : "–");
  }
  out += identities_markdown(plan);
  for (const agreement::Party& party : plan.parties) {
    if (!party.safeguard.empty())
      out += fmt::format("\n- {}, {}\n", plain(party.name), plain(safeguard_text(party.safeguard)));
  }
  out += "\n## Who must sign what\n\n| what | signed by | other conditions |\n| --- | --- | --- |\n";
  for (const agreement::ChangeRule& rule : agreement::change_rules(plan)) {
    out += fmt::format("| {} | {} | {} |\n", rule.what, plain(rule.signed_by),
                       rule.besides.empty() ? "–" : plain(rule.besides));
  }
  return out;
}

}  // namespace holdfast::page
