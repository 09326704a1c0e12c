#include "analysis/ways.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>
#include <utility>

#include "agreement/checks/shares.h"
#include "agreement/checks/workload_channels.h"
#include "agreement/form.h"
#include "agreement/sections/emergency.h"
#include "agreement/sections/mail_sign_in.h"
#include "analysis/answers.h"
#include "analysis/notes.h"

namespace holdfast::analysis {
namespace {

using agreement::Channel;
using agreement::Datum;

/// A longer list is cut in the text. The JSON has all of it.
constexpr std::size_t kItemsShownMax = 8;

/// Channels to one party that have the same title are one way.
std::string title_of(const agreement::Plan& plan, const Channel& channel) {
  if (channel.workload) return workload_way_name(plan, channel);
  if (channel.flow) {
    const agreement::Flow& flow = plan.flows[*channel.flow];
    const std::string_view part = channel.kind == Channel::Kind::module_log  ? "the log of the module of "
                                  : channel.kind == Channel::Kind::file_link ? "a link from "
                                                                             : "";
    const auto until = plan.until_of(flow);
    const std::string by = describe_by(plan, flow);
    return fmt::format("{}flow '{}'{}{}{}", part, flow.name, by.empty() ? "" : ", " + by,
                       until ? ", until " + until->text() : "",
                       flow.needs_consent() ? ", with the person's consent" : "");
  }
  if (is_sign_in_channel(channel)) return sign_in_way_name(channel);
  if (channel.collection) return "its deposits";
  if (channel.kind == Channel::Kind::custody) return "custody of the vault";
  if (channel.kind == Channel::Kind::escrow) return "an escrowed backup, which needs " + describe_keyholders(plan);
  if (channel.kind == Channel::Kind::mirror) return "the app's own database";
  return channel.kind == Channel::Kind::audit ? "auditing the log" : "passing on subjects' requests";
}

class WayLister {
 public:
  WayLister(const Asked& asked, const Reach& reach) : asked_(asked), reach_(reach), plan_(*reach.plan) {
    for (const Source& source : reach.sources) sources_[source.channel].push_back(&source);
  }

  std::vector<Way> list() {
    for (const Channel* channel : reach_.channels) {
      const bool is_public = !channel->to && (!asked_.flow || channel->flow == asked_.flow);
      if (is_public || reaches_asked(asked_, reach_, *channel)) add_channel(*channel);
    }
    for (std::size_t i = 0; i < ways_.size(); ++i) {
      if (first_channels_[i]->kind != Channel::Kind::log) ways_[i].text = text_of(ways_[i], *first_channels_[i]);
    }
    return std::move(ways_);
  }

 private:
  /// The sources are used where they exist, because a question about one flow reduces what a workload holds.
  void add_channel(const Channel& channel) {
    for (const Source* source : sources_[&channel])
      add_item(channel, {source->datum, source->collection, source->field, source->level, source->form});
    for (const Datum& datum : carried_by(plan_, channel)) {
      if (!channel.to || category_of(plan_, datum).empty() || returns_own_data(plan_, channel, datum))
        add_item(channel, datum);
    }
    if (carries_earlier_fields(plan_, channel)) add_to_way(channel, {"fields of earlier versions", "", "clear", {}});
  }

  void add_item(const Channel& channel, const Datum& datum) {
    const std::string& wanted = asked_.question->category;
    const std::string_view category = category_of(plan_, datum);
    if (!wanted.empty() && (category.empty() ? datum.kind == Datum::Kind::status : !overlap(wanted, category))) return;
    add_to_way(channel, {name_of(plan_, datum),
                         std::string(category),
                         datum.level == agreement::Level::aggregate ? "aggregate" : datum.form.text(),
                         {},
                         returns_own_data(plan_, channel, datum) && datum.kind != Datum::Kind::status});
  }

  void add_to_way(const Channel& channel, Way::Item item) {
    const std::string to = channel.to ? plan_.parties[*channel.to].name : "";
    const auto [place, is_new] = places_.try_emplace({to, title_of(plan_, channel)}, ways_.size());
    if (is_new) {
      const agreement::Flow* const flow = channel.flow ? &plan_.flows[*channel.flow] : nullptr;
      const bool needs_ticket = (flow && flow->request) || agreement::needs_workload_ticket(channel);
      ways_.push_back({to, flow ? flow->name : "", needs_ticket, channel.line, {}, {}});
      first_channels_.push_back(&channel);
    }
    item.channel = channel.kind;
    // A suspension stops fetches, but does not take back a copy.
    item.while_suspended = !closes_on_suspension(channel.kind) || channel.kind == Channel::Kind::escrow ||
                           is_unblockable_origin(plan_, channel);
    item.while_restricted = !closes_on_restriction(plan_, channel);
    ways_[place->second].items.push_back(std::move(item));
  }

  std::string items_text(const Way& way) const {
    std::vector<std::string> shown;
    std::set<std::string> known;
    for (const bool is_own : {false, true}) {
      for (const Way::Item& item : way.items) {
        std::string text = item.form == "clear" ? item.name : fmt::format("{} as {}", item.name, item.form);
        if (known.contains(text)) continue;
        using enum Channel::Kind;
        if (item.channel == lookup || item.channel == query || item.channel == count)
          text += fmt::format(" by {}", to_string(item.channel));
        const bool is_other = item.category.empty() && !asked_.question->category.empty();
        if (item.is_own == is_own && known.insert(text).second)
          shown.push_back(text + (is_own ? " (its own)" : is_other ? " (uncategorised)" : ""));
      }
    }
    if (shown.size() > kItemsShownMax && asked_.detail == Detail::brief) {
      const std::size_t more = shown.size() - kItemsShownMax + 1;
      shown.resize(kItemsShownMax);
      shown.back() = fmt::format("and {} more (--json lists all)", more);
    }
    return fmt::format("{}", fmt::join(shown, ", "));
  }

  /// How the data goes on from its recipient, and why the last party counts as the one that was asked about.
  std::string onward_text(agreement::PartyIndex to) const {
    std::vector<std::string> others;
    for (const agreement::PartyIndex party : reach_.spread.from(to)) {
      if (asked_.counts.empty() && party != to) others.push_back(fmt::format("'{}'", plan_.parties[party].name));
      if (asked_.counts.empty() || !asked_.counts[party].counts()) continue;
      std::string out;
      for (const agreement::Step& step : reach_.spread.path(to, party)) out += "; " + describe(plan_.parties, step);
      const bool is_plain = party == to && asked_.counts[party].why == agreement::Control::Why::located;
      if (asked_.concern.countries.empty() || is_plain) return out;
      return out + "; " + explain_control(plan_.parties, asked_.concern, asked_.counts, party);
    }
    return others.empty() ? "" : fmt::format("; it can pass on to {}", fmt::join(others, ", "));
  }

  std::string text_of(const Way& way, const Channel& channel) const {
    const std::string by = fmt::format("by {}: {}", title_of(plan_, channel), items_text(way));
    if (!channel.to) return "anybody, " + by;
    return fmt::format("'{}' ({}), {}{}", way.to, fmt::join(plan_.parties[*channel.to].countries, ", "), by,
                       onward_text(*channel.to));
  }

  const Asked& asked_;
  const Reach& reach_;
  const agreement::Plan& plan_;
  std::map<const Channel*, std::vector<const Source*>> sources_;
  std::map<std::pair<std::string, std::string>, std::size_t> places_;  ///< in ways_, by party and title
  std::vector<Way> ways_;
  std::vector<const Channel*> first_channels_;  ///< one for each way
};

}  // namespace

std::vector<Way> list_ways(const Asked& asked, const Reach& reach) { return WayLister(asked, reach).list(); }

boost::json::array ways_json(const std::vector<Way>& ways) {
  const auto or_null = [](const std::string& text) {
    return text.empty() ? boost::json::value() : boost::json::value(text);
  };
  boost::json::array out;
  for (const Way& way : ways) {
    boost::json::array carries;
    for (const Way::Item& item : way.items) {
      carries.push_back(boost::json::object{{"name", item.name},
                                            {"category", item.category},
                                            {"form", item.form},
                                            {"channel", to_string(item.channel)},
                                            {"own", item.is_own},
                                            {"while_suspended", item.while_suspended},
                                            {"while_restricted", item.while_restricted}});
    }
    out.push_back(boost::json::object{{"to", or_null(way.to)},
                                      {"flow", or_null(way.flow)},
                                      {"needs_ticket", way.needs_ticket},
                                      {"line", way.line},
                                      {"text", way.text},
                                      {"carries", std::move(carries)}});
  }
  return out;
}

}  // namespace holdfast::analysis
