#include "analysis/answer.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>

#include "agreement/checks/shares.h"
#include "agreement/checks/workload_channels.h"
#include "agreement/form.h"
#include "agreement/sections/mail_sign_in.h"
#include "agreement/taxonomy.h"
#include "analysis/answers.h"
#include "analysis/asked.h"
#include "analysis/code_readers.h"
#include "analysis/assurances.h"
#include "analysis/notes.h"

namespace holdfast::analysis {

using namespace agreement;

std::string as_form(const Source& source) {
  return source.level == Level::clear ? "in the clear" : "as " + form_text(source);
}

std::string category_name(const Reach& reach, const Source& source) {
  return std::string(category_of(*reach.plan, source));
}

/// When a flow gives that is not always open.
std::string_view opening_of(const agreement::Flow& flow) {
  switch (flow.by) {
    case agreement::Flow::By::itself:
      break;
    case agreement::Flow::By::emergency:
      return " in an emergency";
    case agreement::Flow::By::request:
      return " by request";
  }
  return "";
}

std::string workload_way_name(const Plan& plan, const Channel& channel) {
  const Workload& workload = plan.workloads[channel.workload.value_or(0)];
  if (channel.kind == Channel::Kind::destination) {
    const Destination& destination = workload.destinations[channel.endpoint];
    return fmt::format("destination '{}' ({}) of workload '{}'", destination.name, destination.address(),
                       workload.name);
  }
  if (const agreement::BrowserOrigin* origin = browser_origin_of(plan, channel)) {
    return fmt::format("origin {} of port '{}' of workload '{}'", origin->origin, workload.ports[channel.endpoint].name, workload.name);
  }
  if (channel.kind == Channel::Kind::published_port) {
    return fmt::format("port '{}' of workload '{}'", workload.ports[channel.endpoint].name, workload.name);
  }
  if (channel.kind == Channel::Kind::workload_logs) {
    return fmt::format("the output of workload '{}' under a ticket", workload.name);
  }
  if (channel.kind == Channel::Kind::workload_staff) {
    return fmt::format("administering workload '{}' under a ticket", workload.name);
  }
  if (channel.kind == Channel::Kind::administrators) {
    return fmt::format("administering workload '{}' without a ticket", workload.name);
  }
  if (channel.kind == Channel::Kind::workload_status) {
    return fmt::format("the status words of workload '{}'", workload.name);
  }
  return fmt::format("{} workload '{}'", channel.kind == Channel::Kind::workload_host ? "hosting" : "auditing",
                     workload.name);
}

std::string way_name(const Reach& reach, const Source& source) {
  if (source.channel->workload) return workload_way_name(*reach.plan, *source.channel);
  if (is_sign_in_channel(*source.channel)) return sign_in_way_name(*source.channel);
  if (source.kind == Source::Kind::exports) return "the exports that it passes on";
  if (source.channel->kind == Channel::Kind::custody) return "custody of the vault";
  if (source.channel->kind == Channel::Kind::escrow) return "opening an escrowed backup";
  if (source.channel->kind == Channel::Kind::mirror) return "the app's own database";
  if (source.channel->kind == Channel::Kind::audit) return "auditing the log";
  if (source.channel->kind == Channel::Kind::link) return "links to subjects' My data pages";
  if (!source.has_flow()) {
    const std::string& collection = reach.plan->collections[*source.channel->collection].name;
    if (source.channel->kind == Channel::Kind::missing_parent)
      return fmt::format("the refusal of records without a parent in '{}'", collection);
    if (returns_own_data(*reach.plan, *source.channel)) return fmt::format("the results of writes to '{}'", collection);
    return fmt::format("what the depositors of '{}' see of each other's deposits", collection);
  }
  const agreement::Flow& flow = reach.plan->flows[source.flow];
  if (source.kind == Source::Kind::logs) return fmt::format("the log of the module of flow '{}'", flow.name);
  return fmt::format("flow '{}'{}", flow.name, opening_of(flow));
}

void add_path(const Asked& asked, const Reach& reach, const Arrival& arrival, std::vector<Ground>& out) {
  const Plan& plan = *reach.plan;
  const Source& source = reach.sources[arrival.source];
  out.push_back({source.line, describe_source(plan, source)});
  if (source.channel->kind == Channel::Kind::escrow) out.push_back({source.line, describe_shares(plan, asked.shares)});
  for (const Step& step : reach.spread.path(source.to, arrival.party))
    out.push_back({plan.parties[step.from].line, describe(plan.parties, step)});
  if (asked.concern.countries.empty()) return;
  out.push_back(
      {plan.parties[arrival.party].line, explain_control(plan.parties, asked.concern, asked.counts, arrival.party)});
}

namespace {

std::string asked_form(const Asked& asked) {
  if (!asked.level) return "";
  return *asked.level == Level::clear ? " in the clear" : " as " + asked.question->form;
}

std::string asked_flow(const Asked& asked) {
  return asked.flow ? fmt::format(" by flow '{}'", asked.question->flow) : "";
}

Answer answer_can(const Asked& asked, const Reach& reach) {
  Answer out;
  const std::string& category = asked.question->category;
  if (const auto best = best_arrival(asked, reach, false)) {
    const Source& source = reach.sources[best->source];
    const std::string found = category_name(reach, source);
    const bool broader = found != category && covers(found, category);
    out.yes = true;
    out.sentence = fmt::format(
        "Yes: {} can learn {} {}, by {}{}{}.", asked.who, found, as_form(source), way_name(reach, source),
        asked.concern.party == best->party ? "" : fmt::format(", through '{}'", reach.plan->parties[best->party].name),
        broader ? fmt::format("; that is broader than {} and may contain it", category) : "");
    add_path(asked, reach, *best, out.path);
  } else if (const auto less = best_arrival(asked, reach, true)) {
    const Source& source = reach.sources[less->source];
    out.sentence = fmt::format("No: {} cannot learn {}{}{}; the most revealing data that arrives is {} {}, by {}.", asked.who,
                               category, asked_form(asked), asked_flow(asked), category_name(reach, source),
                               as_form(source), way_name(reach, source));
    out.sentence += caveats_of(asked, reach);
    add_path(asked, reach, *less, out.path);
  } else {
    const std::string caveats = caveats_of(asked, reach);
    out.sentence = fmt::format("No: {} of {} can reach {}{}, in any form.{}", caveats.empty() ? "nothing" : "no field",
                               category, asked.who, asked_flow(asked), caveats);
  }
  return out;
}

/// The best arrival at each party, of what was asked.
std::map<PartyIndex, Arrival> arrivals_by_party(const Asked& asked, const Reach& reach) {
  std::map<PartyIndex, Arrival> out;
  std::vector<bool> can_open(reach.plan->parties.size());
  for (std::size_t i = 0; i < can_open.size(); ++i)
    can_open[i] = shares_reaching(*reach.plan, reach.spread, [i](PartyIndex party) { return party == i; }).can_open;
  for (std::size_t i = 0; i < reach.sources.size(); ++i) {
    const Source& source = reach.sources[i];
    if (!concerns(asked, reach, source) || !reveals(asked, source)) continue;
    for (const PartyIndex party : reach.spread.from(source.to)) {
      if (source.channel->kind == Channel::Kind::escrow && !can_open[party]) continue;
      const Arrival arrival{static_cast<SourceIndex>(i), party, *reach.spread.distance(source.to, party)};
      const auto [at, fresh] = out.try_emplace(party, arrival);
      if (!fresh && reveals_more(reach, arrival, at->second)) at->second = arrival;
    }
  }
  return out;
}

Answer answer_who(const Asked& asked, const Reach& reach) {
  Answer out;
  const Plan& plan = *reach.plan;
  std::vector<Arrival> found;
  for (const auto& [party, arrival] : arrivals_by_party(asked, reach)) found.push_back(arrival);
  std::ranges::stable_sort(found, [&](const Arrival& a, const Arrival& b) { return reveals_more(reach, a, b); });
  std::string list;
  for (const Arrival& arrival : found) {
    const Party& party = plan.parties[arrival.party];
    const Source& source = reach.sources[arrival.source];
    list += fmt::format("{}'{}' ({}) {}", list.empty() ? "" : ", ", party.name, fmt::join(party.countries, ", "),
                        as_form(source));
    std::string path = describe_source(plan, source);
    for (const Step& step : reach.spread.path(source.to, arrival.party)) path += "; " + describe(plan.parties, step);
    out.path.push_back({source.line, std::move(path)});
  }
  out.yes = !found.empty();
  const std::string what = asked.question->category + asked_form(asked) + asked_flow(asked);
  if (out.yes) {
    out.sentence = fmt::format("{} can learn {}: {}.",
                               found.size() == 1 ? "One party" : fmt::format("{} parties", found.size()), what, list);
    const auto is_escrowed = [&](const Source& source) {
      return source.channel->kind == Channel::Kind::escrow && concerns(asked, reach, source);
    };
    if (std::ranges::any_of(reach.sources, is_escrowed))
      out.sentence += fmt::format(" Together, {} can read it in an escrowed backup.", describe_keyholders(plan));
    out.sentence += log_caveat(asked, plan);
  } else {
    const std::string caveats = caveats_of(asked, reach);
    out.sentence = fmt::format("Nobody can learn {}{}.{}", caveats.empty() ? "" : "a field of ", what, caveats);
  }
  return out;
}

Answer answer_what(const Asked& asked, const Reach& reach) {
  Answer out;
  std::map<std::string, Arrival> best;
  for (std::size_t i = 0; i < reach.sources.size(); ++i) {
    const Source& source = reach.sources[i];
    if (!concerns(asked, reach, source)) continue;
    const auto reached = reach.spread.from(source.to);
    const auto first = std::ranges::find_if(reached, [&](PartyIndex p) { return asked.counts[p].counts(); });
    if (first == reached.end()) continue;
    const Arrival arrival{static_cast<SourceIndex>(i), *first, *reach.spread.distance(source.to, *first)};
    const auto [at, fresh] = best.try_emplace(category_name(reach, source), arrival);
    if (!fresh && reveals_more(reach, arrival, at->second)) at->second = arrival;
  }
  std::vector<Arrival> found;
  for (const auto& [category, arrival] : best) found.push_back(arrival);
  std::ranges::stable_sort(found, [&](const Arrival& a, const Arrival& b) {
    return reach.sources[a.source].level > reach.sources[b.source].level;
  });
  std::string list;
  for (const Arrival& arrival : found) {
    const Source& source = reach.sources[arrival.source];
    list += fmt::format("{}{} {}", list.empty() ? "" : ", ", category_name(reach, source), as_form(source));
    std::vector<Ground> path;
    add_path(asked, reach, arrival, path);
    for (Ground& ground : path) {  // that a party is in a country is said once
      const auto said = [&](const Ground& other) { return other.line == ground.line && other.text == ground.text; };
      if (std::ranges::none_of(out.path, said)) out.path.push_back(std::move(ground));
    }
  }
  out.yes = !found.empty();
  if (out.yes) {
    out.sentence = fmt::format("{} can learn{} {}.", asked.who, asked_flow(asked), list) + caveats_of(asked, reach);
  } else {
    const std::string caveats = caveats_of(asked, reach);
    out.sentence = fmt::format("{} can learn {}{}.{}", asked.who, caveats.empty() ? "nothing" : "no field",
                               asked_flow(asked), caveats);
  }
  return out;
}

Answer answer(const Asked& asked, const Reach& reach) {
  switch (asked.question->kind) {
    case Question::Kind::can:
    case Question::Kind::why:
      return answer_can(asked, reach);
    case Question::Kind::who:
      return answer_who(asked, reach);
    case Question::Kind::what:
      return answer_what(asked, reach);
    case Question::Kind::why_not:
      break;
    case Question::Kind::what_if:
      return answer_what_if(asked, reach);
    case Question::Kind::code:
      return answer_who_reads_code(*reach.plan);
  }
  Answer can = answer_can(asked, reach);
  if (can.yes) return can;
  return answer_why_not(asked, reach, std::move(can));
}

void add_detail_notes(const std::vector<std::string>& notes, Answer& out) {
  out.notes.insert(out.notes.end(), notes.begin(), notes.end());
  out.detail_notes.insert(out.detail_notes.end(), notes.begin(), notes.end());
}

Result<Answer> answer_with_notes(const Question& question, const Reach& reach) {
  HF_TRY(const Asked asked, look_up(question, reach));
  Answer out = answer(asked, reach);
  if (const std::string links = links_of(asked, reach); !links.empty() && question.kind != Question::Kind::what_if) {
    // A link can come into anybody's hands, so no answer about its files is a No.
    const bool asks_whether = question.kind != Question::Kind::who && question.kind != Question::Kind::what;
    if (!out.yes) out = {true, asks_whether ? "Yes, with a link." : "Only with a link.", {}, {}};
    out.sentence += links;
  }
  if (question.kind != Question::Kind::what_if) add_detail_notes(holder_notes(asked, *reach.plan), out);
  const bool is_denial = !out.yes && question.kind != Question::Kind::what_if;
  if (is_denial) out.sentence += reliance_of(asked, reach);
  if (is_denial && reach.plan->workloads.empty()) {
    for (std::string& note : operation_notes(asked, reach)) out.notes.push_back(std::move(note));
  }
  for (Assurance& each : workload_assurances(*reach.plan)) out.notes.push_back(std::move(each.text));
  add_detail_notes(receiver_notes(asked, reach), out);
  if (auto note = share_note(asked, *reach.plan)) out.notes.push_back(*std::move(note));
  if (auto note = log_note(*reach.plan)) out.notes.push_back(*std::move(note));
  if (auto note = dropped_reference_note(*reach.plan)) out.notes.push_back(*std::move(note));
  for (std::string& note : objection_notes(*reach.plan)) out.notes.push_back(std::move(note));
  if (question.kind == Question::Kind::can || question.kind == Question::Kind::who ||
      question.kind == Question::Kind::what) {
    out.ways = list_ways(asked, reach);
  }
  return out;
}

/// What has ended before `day`, and so is not in the answer.
std::string ended_before(const Plan& plan, const Until& day) {
  std::vector<std::string> ended;
  if (plan.until && *plan.until < day) {
    ended.push_back(fmt::format(
        "the agreement ({}), so its flows to parties are closed. People still see their own data, and channels "
        "outside flows stay open{}",
        plan.until->text(), plan.workloads.empty() ? "" : ", except the destinations and ports of workloads"));
    if (std::ranges::count(plan.channels, Channel::Kind::workload_logs, &Channel::kind) > 0) {
      ended.back() += " and tickets for their output";
    }
    if (std::ranges::count(plan.channels, Channel::Kind::workload_staff, &Channel::kind) > 0) {
      ended.back() += " and tickets for their staff";
    }
  }
  for (const Flow& flow : plan.flows) {
    if (flow.until && *flow.until < day) ended.push_back(fmt::format("flow '{}' ({})", flow.name, flow.until->text()));
  }
  return fmt::format("on {}, when {}", day.text(),
                     ended.empty() ? "no part of the agreement has expired"
                                   : fmt::format("the following have expired: {}", fmt::join(ended, "; ")));
}

}  // namespace

Result<Answer> ask(const Reach& reach, std::string_view text) {
  HF_TRY(const Question question, parse_question(text));
  if (question.kind == Question::Kind::code) return answer_who_reads_code(*reach.plan);
  Without without{std::nullopt, std::nullopt, question.on};
  if (!reach.plan->workloads.empty() && question.kind != Question::Kind::what_if) {
    without.workloads_but = reach.plan->find_flow(question.flow);
  }
  if (!without.on && !without.workloads_but) return answer_with_notes(question, reach);
  HF_TRY(Answer out, answer_with_notes(question, analyse(reach.plan, without)));
  if (question.on) out.notes.insert(out.notes.begin(), ended_before(*reach.plan, *question.on));
  return out;
}

std::string answer_json(std::string_view question, const Answer& answer) {
  namespace json = boost::json;
  json::array path;
  for (const Ground& ground : answer.path) path.push_back(json::object{{"line", ground.line}, {"text", ground.text}});
  return json::serialize(json::object{{"question", question},
                                      {"answer", answer.yes},
                                      {"sentence", answer.sentence},
                                      {"path", std::move(path)},
                                      {"ways", ways_json(answer.ways)},
                                      {"notes", json::value_from(answer.notes)},
                                      {"detail_notes", json::value_from(answer.detail_notes)}});
}

}  // namespace holdfast::analysis
