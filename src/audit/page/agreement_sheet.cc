#include "audit/page/agreement_sheet.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "agreement/sections/emergency.h"
#include "agreement/sections/mail_sign_in.h"
#include "agreement/span.h"
#include "analysis/answers.h"
#include "base/plain.h"
#include "audit/page/template.h"

namespace holdfast::page {

using agreement::Flow;
using agreement::PartyIndex;

namespace {

Cell cell_of(const Sheet& sheet, const analysis::Cell& found) {
  const analysis::Reach& reach = sheet.reach;
  const analysis::Source& source = reach.sources[found.source];
  Cell cell{mark_of(source), analysis::form_text(source), {}, source.line, {}, analysis::describe_path(reach, found)};
  if (source.kind == analysis::Source::Kind::run)
    cell.form = fmt::format("what {} computes from it{}", reach.plan->flows[source.flow].module,
                            source.reader == source.flow ? "" : ", over all subjects");
  if (source.kind == analysis::Source::Kind::logs)
    cell.form = fmt::format("what {} may write to its log", reach.plan->flows[source.flow].module);
  if (source.kind == analysis::Source::Kind::finds) cell.form = "to find people by";
  if (source.channel->kind == agreement::Channel::Kind::count) cell.form = "exact counts";
  if (source.channel->kind == agreement::Channel::Kind::parent_status) cell.form = "that such a record exists";
  if (source.channel->kind == agreement::Channel::Kind::exports) cell.form = "at the subject's request";
  cell.needs_opening = source.needs_opening;
  if (source.has_flow()) cell.flow = source.flow;
  cell.way = source.has_flow() ? sheet.way(source.flow) : "its own copy";
  if (is_sign_in_channel(*source.channel)) cell.way = sign_in_way_name(*source.channel);
  if (source.channel->workload) cell.way = analysis::workload_way_name(*reach.plan, *source.channel);
  if (const auto path = reach.path(found); !path.empty()) cell.passed_on = reach.plan->parties[path.back().from].name;
  return cell;
}

}  // namespace

std::string_view letter(Mark mark) {
  constexpr std::string_view kLetters[] = {"A", "T", "G", "S", "R", "C"};
  return kLetters[static_cast<std::size_t>(mark)];
}

std::string_view word(Mark mark) {
  constexpr std::string_view kWords[] = {"aggregate: totals with noise",
                                         "token: equal values have equal tokens",
                                         "generalised: a part or a range",
                                         "sealed: what an approved module computes from it",
                                         "in the clear, in the exports that it can fetch for any subject",
                                         "in the clear"};
  return kWords[static_cast<std::size_t>(mark)];
}

std::string mark_svg(Mark mark, double x, double y) {
  constexpr std::string_view kShapes[] = {R"(<path class="m-aggregate" d="M8 1 L15.2 14.4 H0.8 Z"/>)",
                                          R"(<path class="m-token" d="M8 0.4 L15.6 8 L8 15.6 L0.4 8 Z"/>)",
                                          R"(<circle class="m-generalised" cx="8" cy="8" r="7.2"/>)",
                                          R"(<rect class="m-sealed" x="1" y="1" width="14" height="14" rx="4"/>)",
                                          R"(<path class="m-asked" d="M0.8 0.8 H15.2 V10 L8 15.4 L0.8 10 Z"/>)",
                                          R"(<rect class="m-clear" x="0.6" y="0.6" width="14.8" height="14.8"/>)"};
  constexpr double kBaseline[] = {13.2, 11.6, 11.7, 11.7, 10.6, 11.7};
  const auto i = static_cast<std::size_t>(mark);
  return fmt::format(
      R"svg(<g transform="translate({:.1f} {:.1f})">{}<text class="m-letter m-on-{}" x="8" y="{}" text-anchor="middle">{}</text></g>)svg",
      x, y, kShapes[i], mark == Mark::clear || mark == Mark::generalised ? "dark" : "light", kBaseline[i],
      letter(mark));
}

bool Sheet::abroad(PartyIndex party) const { return plan->is_abroad(party); }

std::string Sheet::place(PartyIndex party) const {
  return fmt::format("{}", fmt::join(plan->parties[party].countries, ", "));
}

std::string Sheet::recipient(const Flow& flow) const {
  if (flow.makes) return fmt::format("nobody: '{}' stays with {}", *flow.makes, plan->parties[flow.to].name);
  return (flow.to_subject ? "each subject, via " : "") + plan->parties[flow.to].name;
}

std::string Sheet::way(agreement::FlowIndex flow) const {
  const Flow& each = plan->flows[flow];
  std::string out = each.name;
  if (each.by != Flow::By::itself) out += ", " + std::string(agreement::describe_by_briefly(each));
  // A page depends on the document alone, so it gives the last day instead of comparing it with a clock.
  if (const auto until = plan->until_of(each); until && each.until) out += ", until " + until->text();
  return out;
}

std::vector<Mark> Sheet::marks(agreement::FlowIndex flow) const {
  std::vector<Mark> out;
  for (const analysis::Source& source : reach.sources) {
    if (!source.is_released() || source.flow != flow || source.level == agreement::Level::nothing) continue;
    if (std::find(out.begin(), out.end(), mark_of(source)) == out.end()) out.push_back(mark_of(source));
  }
  std::sort(out.rbegin(), out.rend());
  return out;
}

Sheet make_sheet(agreement::PlanPtr plan, std::vector<PartyIndex> signed_by) {
  Sheet sheet{plan, analysis::analyse(plan), {}, {}, {}, std::move(signed_by)};
  for (std::size_t i = 0; i < plan->parties.size(); ++i) {
    const auto party = static_cast<PartyIndex>(i);
    if (plan->parties[i].key && plan->parties[i].role != agreement::Role::recipient) sheet.signing.push_back(party);
    if (party != plan->trustee() && !sheet.reach.of_party(party).empty()) {
      sheet.columns.push_back({party, plan->parties[i].name, sheet.place(party), sheet.abroad(party)});
    }
  }
  std::stable_sort(sheet.columns.begin(), sheet.columns.end(),
                   [](const Column& a, const Column& b) { return a.abroad && !b.abroad; });
  const std::vector<analysis::Cell> cells = analysis::most_revealing(sheet.reach);
  std::map<std::string, Row> rows;
  for (std::size_t i = 0; i < sheet.columns.size(); ++i) {
    for (const auto& found : std::ranges::equal_range(cells, sheet.columns[i].party, {}, &analysis::Cell::party)) {
      Row& row = rows[std::string(found.category)];
      row.category = found.category;
      row.cells.resize(sheet.columns.size());
      std::optional<Cell>& cell = row.cells[i];
      const Cell next = cell_of(sheet, found);
      if (!cell) cell = next;
      else if (cell->mark == Mark::generalised && next.mark == cell->mark && !cell->form.contains(next.form))
        cell->form += " and " + next.form;
    }
  }
  for (auto& [category, row] : rows) sheet.rows.push_back(std::move(row));
  return sheet;
}

std::string limits_text(const agreement::Plan& plan, const agreement::Flow& flow, bool brief) {
  std::vector<std::string> out;
  for (const auto index : flow.limits) {
    const agreement::Limit& limit = plan.limits[index];
    out.push_back(limit.text + (limit.rolling && !brief ? fmt::format(" ({}, over all its flows)", limit.name) : ""));
  }
  if (flow.misses) out.push_back(plan.limits[*flow.misses].text);
  if (flow.size_max_bytes) out.push_back(counted(*flow.size_max_bytes, "byte", "bytes") + " per release");
  if (flow.aggregate) {
    const std::string privacy = flow.aggregate->privacy();
    out.push_back(brief ? privacy.substr(0, privacy.find(',')) : privacy);
  }
  if (flow.by != Flow::By::itself) {
    out.push_back(brief ? std::string(agreement::describe_by_briefly(flow)) : agreement::describe_by(plan, flow));
  }
  if (flow.until) out.push_back("until " + flow.until->text());
  if (flow.erase_within && !brief)
    out.push_back("copies of erased people's data are deleted within " + agreement::span_text(*flow.erase_within));
  return out.empty() ? "no limit" : fmt::format("{}", fmt::join(out, "; "));
}

}  // namespace holdfast::page
