#include "analysis/matrix.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <limits>
#include <map>
#include <set>
#include <tuple>

#include "agreement/checks/workload_channels.h"
#include "analysis/abroad.h"

namespace holdfast::analysis {
namespace {

using agreement::Channel;
using agreement::Plan;

constexpr std::array<std::string_view, 6> kMarkNames{"aggregate", "token", "generalised", "sealed", "asked", "clear"};

std::string_view mark_name(Mark mark) { return kMarkNames[static_cast<std::size_t>(mark)]; }

Mark mark_of_level(agreement::Level level) {
  switch (level) {
    case agreement::Level::token:
      return Mark::token;
    case agreement::Level::generalised:
      return Mark::generalised;
    case agreement::Level::aggregate:
      return Mark::aggregate;
    case agreement::Level::nothing:
    case agreement::Level::clear:
      break;
  }
  return Mark::clear;
}

/// What a module wrote before its flow ended can be read until the agreement ends.
std::optional<agreement::Until> last_day_of(const Plan& plan, const Source& source) {
  if (source.kind == Source::Kind::logs || source.kind == Source::Kind::sends) return plan.until;
  return source.has_flow() ? plan.until_of(plan.flows[source.flow]) : std::nullopt;
}

bool makes_redundant(const Plan& plan, const Source& better, const Source& other) {
  constexpr agreement::Until kNever{std::numeric_limits<std::int32_t>::max()};
  if (last_day_of(plan, better).value_or(kNever) < last_day_of(plan, other).value_or(kNever)) return false;
  return mark_of(better) != Mark::generalised || mark_of(other) != Mark::generalised ||
         comparable(better.form, other.form);
}

std::vector<Cell> without_redundant(const Reach& reach, std::vector<Cell> cells) {
  std::ranges::sort(cells, {}, [&](const Cell& cell) {
    const Source& source = reach.sources[cell.source];
    return std::tuple(cell.party, cell.category, -std::to_underlying(mark_of(source)), -precision(source.form),
                      source.needs_opening, cell.steps, cell.source);
  });
  std::vector<Cell> out;
  std::size_t first = 0;
  for (const Cell& cell : cells) {
    if (out.empty() || out.back().party != cell.party || out.back().category != cell.category) first = out.size();
    const auto hides = [&](const Cell& kept) {
      return makes_redundant(*reach.plan, reach.sources[kept.source], reach.sources[cell.source]);
    };
    if (std::ranges::none_of(std::span(out).subspan(first), hides)) out.push_back(cell);
  }
  return out;
}

void add_flow_members(const Plan& plan, const Source& source, boost::json::object& out) {
  const agreement::Flow& flow = plan.flows[source.flow];
  out["flow"] = flow.name;
  if (flow.by != agreement::Flow::By::itself)
    out["by"] = flow.by == agreement::Flow::By::request ? "request" : "emergency";
  if (mark_of(source) == Mark::sealed) out["module"] = flow.module;
  if (source.channel->kind == Channel::Kind::query) out["index"] = flow.queries[source.channel->endpoint].name;
  if (source.channel->kind == Channel::Kind::count) out["index"] = flow.counts[source.channel->endpoint].name;
}

void add_workload_members(const Plan& plan, const Channel& channel, boost::json::object& out) {
  const agreement::Workload& workload = plan.workloads[channel.workload.value_or(0)];
  out["workload"] = workload.name;
  if (agreement::needs_workload_ticket(channel)) out["by"] = "request";
  if (channel.kind == Channel::Kind::destination) out["endpoint"] = workload.destinations[channel.endpoint].name;
  if (channel.kind == Channel::Kind::published_port) out["endpoint"] = workload.ports[channel.endpoint].name;
  if (const agreement::BrowserOrigin* origin = browser_origin_of(plan, channel)) out["endpoint"] = origin->origin;
}

boost::json::object cell_json(const Reach& reach, const Cell& cell) {
  const Plan& plan = *reach.plan;
  const Source& source = reach.sources[cell.source];
  boost::json::object out{{"party", plan.parties[cell.party].name},
                          {"category", cell.category},
                          {"mark", mark_name(mark_of(source))},
                          {"form", source.form.text()},
                          {"channel", to_string(source.channel->kind)},
                          {"use", cell.use},
                          {"line", source.line}};
  if (source.has_flow()) add_flow_members(plan, source, out);
  if (source.channel->workload) add_workload_members(plan, *source.channel, out);
  if (const auto until = last_day_of(plan, source)) out["until"] = until->text();
  if (const auto path = reach.path(cell); !path.empty()) out["through"] = plan.parties[path.back().from].name;
  return out;
}

boost::json::object marks_of_flows(const Reach& reach) {
  std::map<std::string_view, std::set<std::string_view>> out;
  for (const Source& source : reach.sources) {
    if (source.is_released()) out[reach.plan->flows[source.flow].name].insert(mark_name(mark_of(source)));
  }
  return boost::json::value_from(out).as_object();
}

boost::json::object holdings_of_workloads(const Plan& plan) {
  boost::json::object out;
  for (const agreement::Workload& workload : plan.workloads) {
    std::map<std::string_view, Mark> most;
    for (const agreement::Datum& datum : *workload.holds) {
      const std::string_view category = agreement::category_of(plan, datum);
      if (!category.empty()) most[category] = std::max(most[category], mark_of_level(datum.level));
    }
    boost::json::object& marks = out[workload.name].emplace_object();
    for (const auto& [category, mark] : most) marks[category] = mark_name(mark);
  }
  return out;
}

}  // namespace

Mark mark_of(const Source& source) {
  switch (source.kind) {
    case Source::Kind::run:
    case Source::Kind::logs:
      return Mark::sealed;
    case Source::Kind::aggregate:
      return Mark::aggregate;
    case Source::Kind::exports:
      return Mark::asked;
    case Source::Kind::gives:
    case Source::Kind::finds:
    case Source::Kind::sends:
      break;
  }
  return mark_of_level(source.level);
}

std::vector<Cell> most_revealing(const Reach& reach) {
  std::vector<Cell> direct, spread;
  for (SourceIndex i = 0; i < reach.sources.size(); ++i) {
    const Source& source = reach.sources[i];
    if (!source.makes_cell()) continue;
    direct.push_back(
        {source.to, category_of(*reach.plan, source), use_of(*reach.plan, *source.channel), source.level, i, 0});
  }
  for (const Cell& cell : without_redundant(reach, std::move(direct))) {
    for (const agreement::PartyIndex to : reach.spread.from(cell.party)) {
      const std::uint16_t steps = reach.spread.distance(cell.party, to).value_or(0);
      spread.push_back({to, cell.category, cell.use, cell.level, cell.source, steps});
    }
  }
  return without_redundant(reach, std::move(spread));
}

boost::json::object analysis_json(const Reach& reach) {
  const Plan& plan = *reach.plan;
  boost::json::array cells, standing;
  for (const Cell& cell : most_revealing(reach)) {
    if (cell.party != plan.trustee()) cells.push_back(cell_json(reach, cell));
  }
  Exposure exposure;
  exposure.add(plan);
  for (const auto& [way, countries] : exposure.standing_countries) {
    standing.push_back(boost::json::object{
        {"party", way.first}, {"channel", way.second}, {"countries", boost::json::value_from(countries)}});
  }
  return {{"cells", std::move(cells)},
          {"flows", marks_of_flows(reach)},
          {"workloads", holdings_of_workloads(plan)},
          {"standing", std::move(standing)},
          {"onward", boost::json::value_from(exposure.onward)},
          {"linking_flows", boost::json::value_from(exposure.linking_flows)},
          {"release_countries", boost::json::value_from(exposure.release_countries)},
          {"lesser_channels", boost::json::value_from(kLesserChannels)}};
}

}  // namespace holdfast::analysis
