#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "agreement/span.h"
#include "base/plain.h"
#include "audit/page/agreement_sheet.h"
#include "audit/page/template.h"
#include "audit/page/workload_rows.h"

namespace holdfast::page {
namespace {

using agreement::PartyIndex;

constexpr double kWidth = 720, kTop = 34, kLane = 46, kGap = 14, kHead = 30;
constexpr double kVault = 14, kVaultWidth = 138, kVaultEnd = kVault + kVaultWidth;
constexpr double kHomeBox = 372, kHomeEnd = 484, kBorder = 512, kAwayPanel = 540, kAwayBox = 556, kAwayEnd = 706;

/// Text in at most `width` pixels of a font `size` pixels high: cut by what letters are wide on average.
std::string fitted(std::string_view text, double width, double size) {
  const auto most = static_cast<std::size_t>(std::max(3.0, width / (size * 0.6)));
  std::size_t letters = 0, at = 0;
  for (; at < text.size(); ++at) {
    if ((static_cast<unsigned char>(text[at]) & 0xc0) != 0x80 && ++letters > most) break;
  }
  if (at == text.size()) return escaped(text);
  std::size_t cut = 0;
  for (letters = 0; cut < text.size(); ++cut) {
    if ((static_cast<unsigned char>(text[cut]) & 0xc0) != 0x80 && ++letters > most - 1) break;
  }
  return escaped(text.substr(0, cut)) + "…";
}

std::string text_at(double x, double y, std::string_view style, const std::string& text) {
  return fmt::format(R"(<text class="{}" x="{:.1f}" y="{:.1f}">{}</text>)", style, x, y, text);
}

/// A destination or port. Its lane starts at the trustee, who hosts the workload.
struct WorkloadLane {
  std::string workload;
  EndpointRow endpoint;
};

/// A recipient with the lanes that lead to it, or a party that none leads to.
struct Stop {
  std::string name, detail, place;
  bool abroad = false, overseer = false;
  std::vector<std::size_t> flows;
  const char* exports = nullptr;  ///< the label of one more lane, by which it can get all of a person's data
  std::vector<WorkloadLane> sent{};
  double height() const {
    return std::max(static_cast<double>(flows.size() + sent.size()) + (exports ? 1 : 0), overseer ? 1.0 : 0.8) * kLane;
  }
};

void add_export_stops(const Sheet& sheet, std::vector<Stop>& stops, std::vector<bool>& reached) {
  const agreement::Plan& plan = *sheet.plan;
  for (const agreement::Channel& channel : plan.channels) {
    const bool is_by_code = channel.kind == agreement::Channel::Kind::mailed_code;
    if ((channel.kind != agreement::Channel::Kind::exports && !is_by_code) || channel.to == plan.trustee()) continue;
    const PartyIndex party = *channel.to;
    auto found = std::ranges::find(stops, plan.parties[party].name, &Stop::name);
    if (found == stops.end()) {
      const std::string role(to_string(plan.parties[party].role));
      stops.push_back({plan.parties[party].name, role, sheet.place(party), sheet.abroad(party), false, {}});
      found = stops.end() - 1;
    }
    found->exports = !is_by_code ? "exports" : found->exports ? "exports, codes" : "sign-in codes";
    reached[party] = true;
  }
}

void add_workload_stops(const Sheet& sheet, std::vector<Stop>& stops, std::vector<bool>& reached) {
  const agreement::Plan& plan = *sheet.plan;
  const auto stop_of = [&](std::optional<PartyIndex> party) -> Stop& {
    const std::string name = party ? plan.parties[*party].name : "the subjects";
    if (party) reached[*party] = true;
    if (const auto found = std::ranges::find(stops, name, &Stop::name); found != stops.end()) return *found;
    // Holdfast does not check who connects to a port, or from where, so this lane crosses the border.
    if (!party) return stops.emplace_back(Stop{name, "on the operator's word", "any country", true, false, {}});
    const std::string role(to_string(plan.parties[*party].role));
    return stops.emplace_back(Stop{name, role, sheet.place(*party), sheet.abroad(*party), false, {}});
  };
  for (const agreement::Workload& workload : plan.workloads) {
    for (const EndpointRow& row : endpoint_rows(plan, workload))
      stop_of(row.party).sent.push_back({workload.name, row});
  }
  // The trustee's box names a workload's party. It needs its own box only if a lane leads to it or it is abroad.
  for (const agreement::Workload& workload : plan.workloads) {
    if (reached[workload.party] || sheet.abroad(workload.party)) {
      stop_of(workload.party).detail = "workload " + workload.name;
    }
    reached[workload.party] = true;
  }
}

std::vector<Stop> stops_of(const Sheet& sheet) {
  const agreement::Plan& plan = *sheet.plan;
  std::vector<Stop> stops;
  std::vector<bool> reached(plan.parties.size());
  for (std::size_t i = 0; i < plan.flows.size(); ++i) {
    const agreement::Flow& flow = plan.flows[i];
    if (flow.makes) continue;  // leads nowhere: it stays in the vault
    const std::string name = flow.to_subject ? "each subject" : plan.parties[flow.to].name;
    const std::string detail =
        flow.to_subject ? "via " + plan.parties[flow.to].name : std::string(to_string(plan.parties[flow.to].role));
    auto found = std::find_if(stops.begin(), stops.end(),
                              [&](const Stop& each) { return each.name == name && each.detail == detail; });
    if (found == stops.end()) {
      stops.push_back({name, detail, sheet.place(flow.to), sheet.abroad(flow.to), false, {}});
      found = stops.end() - 1;
    }
    found->flows.push_back(i);
    if (!flow.to_subject) reached[flow.to] = true;
  }
  add_export_stops(sheet, stops, reached);
  add_workload_stops(sheet, stops, reached);
  for (std::size_t i = 0; i < plan.parties.size(); ++i) {
    const auto party = static_cast<PartyIndex>(i);
    if (reached[i] || party == plan.trustee()) continue;
    const bool overseer = plan.parties[i].role == agreement::Role::overseer;
    const bool serves = std::any_of(plan.flows.begin(), plan.flows.end(),
                                    [&](const agreement::Flow& flow) { return flow.to == party && !flow.makes; });
    if (serves) continue;  // drawn as the subjects' way
    stops.push_back({plan.parties[i].name,
                     std::string(to_string(plan.parties[i].role)) +
                         (plan.is_keyholder(plan.parties[i].name) ? ", keyholder" : ""),
                     sheet.place(party),
                     sheet.abroad(party),
                     overseer,
                     {}});
  }
  std::stable_sort(stops.begin(), stops.end(), [](const Stop& a, const Stop& b) {
    return a.abroad != b.abroad ? !a.abroad : a.abroad && a.place < b.place;
  });
  return stops;
}

class Map {
 public:
  Map(const Sheet& sheet, bool links) : sheet_(sheet), plan_(*sheet.plan), links_(links) {}

  std::string draw() {
    double y = kTop + kHead;
    std::string place;
    bool away = false;
    for (const Stop& stop : stops_of(sheet_)) {
      if (stop.abroad && (!away || stop.place != place)) {
        if (away) end_panel(y);
        begin_panel(stop.place, y);
        y += kHead;
        away = true;
      }
      place = stop.place;
      y = draw_stop(stop, y) + kGap;
    }
    if (away) end_panel(y);
    const double height = y + 6;
    return fmt::format(
               R"(<svg xmlns="http://www.w3.org/2000/svg" class="map" viewBox="0 0 {0:.0f} {1:.0f}" width="{0:.0f}" height="{1:.0f}" role="img" aria-label="{2}"><title>{2}</title>)",
               kWidth, height,
               escaped(fmt::format("Who receives what under agreement {} version {}", plan_.agreement, plan_.version))) +
           (links_ ? "" : own_style()) + panels(height) + vault(height) + front_ + "</svg>\n";
  }

 private:
  static std::string arrowhead(double x, double y) {
    return fmt::format(R"(<path class="head" d="M{:.1f} {:.1f} l-8 -4 v8 Z"/>)", x, y);
  }
  /// For a file of its own: white paper, and the styles that the page has.
  static std::string own_style() { return fmt::format("<style>{}</style>", map_style()); }

  void begin_panel(const std::string& place, double y) {
    panel_place_ = place;
    panel_from_ = y;
  }
  void end_panel(double y) {
    away_ += fmt::format(R"(<rect class="panel away" x="{}" y="{:.1f}" width="{}" height="{:.1f}" rx="8"/>)",
                         kAwayPanel, panel_from_, kWidth - kAwayPanel - 1, y - panel_from_ - 4);
    away_ += text_at(kAwayBox, panel_from_ + 19, "place", "▲ " + fitted(panel_place_, 130, 13));
  }

  std::string panels(double height) const {
    std::string out = fmt::format(R"(<rect class="panel home" x="1" y="{:.1f}" width="{}" height="{:.1f}" rx="8"/>)",
                                  kTop, kHomeEnd + 12, height - kTop - 10);
    out += text_at(kVault, kTop + 20, "place", fitted(plan_.home_name, 200, 13) + ", where the subjects are");
    out += away_;
    out += fmt::format(R"(<line class="border" x1="{0}" x2="{0}" y1="8" y2="{1:.1f}"/>)", kBorder, height - 6);
    out += fmt::format(R"(<text class="border-text" x="{}" y="20" text-anchor="end">the border</text>)", kBorder - 8);
    return out;
  }

  std::string vault(double height) const {
    const double from = kTop + kHead, until = height - 22;
    std::string out = fmt::format(R"(<rect class="vault" x="{}" y="{:.1f}" width="{}" height="{:.1f}" rx="6"/>)",
                                  kVault, from, kVaultWidth, until - from);
    double y = from + 20;
    out += text_at(kVault + 10, y, "name", fitted(plan_.parties[plan_.trustee()].name, kVaultWidth - 20, 13));
    out += text_at(kVault + 10, y += 15, "small", "trustee: holds the data");
    y += 8;
    std::size_t shown = 0;
    for (const agreement::Collection& collection : plan_.collections) {
      if (y + 40 > until) break;
      ++shown;
      out += text_at(kVault + 10, y += 18, "flow", fitted(collection.name, kVaultWidth - 20, 11.5));
      out += text_at(kVault + 10, y += 13, "small",
                     fmt::format("{}, {}", counted(collection.fields.size(), "field", "fields"),
                                 agreement::span_text(collection.keep)));
    }
    for (const agreement::Workload& workload : plan_.workloads) {
      if (y + 53 > until) break;
      ++shown;
      out += text_at(kVault + 10, y += 18, "flow", fitted(workload.name, kVaultWidth - 20, 11.5));
      out += text_at(kVault + 10, y += 13, "small", "confined workload");
      out += text_at(kVault + 10, y += 13, "small",
                     fitted("as " + plan_.parties[workload.party].name, kVaultWidth - 20, 9.5));
    }
    if (const std::size_t all = plan_.collections.size() + plan_.workloads.size(); shown < all) {
      out += text_at(kVault + 10, y + 16, "small", fmt::format("and {} more", all - shown));
    }
    return out;
  }

  double draw_stop(const Stop& stop, double y) {
    const double x = stop.abroad ? kAwayBox : kHomeBox, end = stop.abroad ? kAwayEnd : kHomeEnd;
    const double height = stop.height();
    front_ += fmt::format(R"(<rect class="party" x="{}" y="{:.1f}" width="{}" height="{:.1f}" rx="6"/>)", x, y + 3,
                          end - x, height - 6);
    const double middle = y + height / 2;
    front_ += text_at(x + 9, middle - 1, "name", fitted(stop.name, end - x - 16, 13));
    front_ += text_at(x + 9, middle + 13, "small", fitted(stop.detail, end - x - 16, 10));
    for (std::size_t i = 0; i < stop.flows.size(); ++i) {
      draw_lane(stop.flows[i], y + kLane * (static_cast<double>(i) + 0.5), x);
    }
    for (std::size_t i = 0; i < stop.sent.size(); ++i) {
      draw_workload_lane(stop.sent[i], y + kLane * (static_cast<double>(stop.flows.size() + i) + 0.5), x);
    }
    if (stop.exports) draw_exports(stop.exports, y + height - kLane / 2, x);
    if (stop.overseer) {
      front_ += fmt::format(R"(<line class="evidence" x1="{}" x2="{}" y1="{:.1f}" y2="{:.1f}"/>)", kVaultEnd, x - 6,
                            middle, middle) +
                arrowhead(x, middle);
      front_ += text_at(kVaultEnd + 8, middle - 6, "small", "evidence, open to all");
    }
    return y + height;
  }

  void draw_exports(const char* label, double y, double x) {
    front_ += fmt::format(R"(<line class="lane" x1="{}" x2="{}" y1="{:.1f}" y2="{:.1f}"/>)", kVaultEnd, x - 6, y, y) +
              arrowhead(x, y) + mark_svg(Mark::asked, kVaultEnd + 8, y - 19);
    front_ += text_at(kVaultEnd + 29, y - 6, "flow", label);
    front_ += text_at(kVaultEnd + 8, y + 13, "small", "all of a person's data; no limit");
  }

  void draw_workload_lane(const WorkloadLane& sent, double y, double x) {
    const EndpointRow& row = sent.endpoint;
    const double room = std::min(x, kBorder - 8) - kVaultEnd - 16;
    const std::string name = fmt::format("{}: {} {}", sent.workload, row.kind, row.name);
    const std::string terms = fmt::format("{}; {}", row.where, row.limit);
    std::string lane = fmt::format("<title>{}</title>", escaped(fmt::format("{}; {}", name, terms)));
    lane += fmt::format(R"(<line class="lane" x1="{}" x2="{}" y1="{:.1f}" y2="{:.1f}"/>)", kVaultEnd, x - 6, y, y);
    lane += arrowhead(x, y);
    lane += text_at(kVaultEnd + 8, y - 6, "flow", fitted(name, room, 11.5));
    lane += text_at(kVaultEnd + 8, y + 12, "small", fitted(row.where, room, 9.5));
    lane += text_at(kVaultEnd + 8, y + 23, "small", fitted((row.is_limited ? "limit " : "") + row.limit, room, 9.5));
    front_ += links_ ? fmt::format(R"(<a href="#workloads">{}</a>)", lane) : fmt::format("<g>{}</g>", lane);
  }

  void draw_lane(std::size_t index, double y, double x) {
    const agreement::Flow& flow = plan_.flows[index];
    const auto marks = sheet_.marks(static_cast<agreement::FlowIndex>(index));
    const double room = std::min(x, kBorder - 8) - kVaultEnd - 16;
    std::string lane =
        fmt::format(R"(<line class="lane{}" x1="{}" x2="{}" y1="{:.1f}" y2="{:.1f}"/>)",
                    flow.kind == agreement::Flow::Kind::gives ? "" : " lane-made", kVaultEnd, x - 6, y, y) +
        arrowhead(x, y);
    double at = kVaultEnd + 8;
    for (const Mark mark : marks) {
      lane += mark_svg(mark, at, y - 19);
      at += 19;
    }
    lane += text_at(at + 2, y - 6, "flow", fitted(flow.name, room - 19 * static_cast<double>(marks.size()) - 2, 11.5));
    const std::string limits = limits_text(plan_, flow, true);
    lane += text_at(kVaultEnd + 8, y + 13, "small", fitted(limits, room, 9.5));
    const std::string title =
        fmt::format("<title>{}</title>", escaped(fmt::format("{}: for {}; {}", flow.name, flow.use, limits)));
    front_ += links_ ? fmt::format(R"(<a href="#flow-{}">{}{}</a>)", index + 1, title, lane)
                     : fmt::format("<g>{}{}</g>", title, lane);
  }

  const Sheet& sheet_;
  const agreement::Plan& plan_;
  const bool links_;
  std::string away_, front_, panel_place_;
  double panel_from_ = 0;
};

}  // namespace

std::string agreement_map(const Sheet& sheet, bool links) { return Map(sheet, links).draw(); }

}  // namespace holdfast::page
