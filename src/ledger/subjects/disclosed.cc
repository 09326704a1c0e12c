#include "ledger/subjects/disclosed.h"

#include <algorithm>

#include "agreement/sections/files.h"
#include "agreement/sections/indexes.h"
#include "agreement/sections/references.h"
#include "ledger/subjects/mail_sign_in.h"

namespace holdfast::ledger {
namespace {

using agreement::Channel;

void add_besides(const agreement::Plan& plan, const std::vector<agreement::Datum>& data, Disclosed& out) {
  for (const agreement::Datum& datum : data) {
    const auto is_same = [&](const agreement::Datum& known) { return name_of(plan, known) == name_of(plan, datum); };
    if (std::ranges::none_of(out.besides, is_same)) out.besides.push_back(datum);
  }
}

/// A query confirms its values. The person's id leaves if the results name it, or if their reference is in the clear.
void add_query_and_reference(const agreement::Plan& plan, const agreement::Flow& flow,
                             const evidence::Released& released, Disclosed& out) {
  const auto* const grant = released.query ? find_grant(flow.queries, *released.query) : nullptr;
  const auto* const reference = released.reference ? find_reference(plan, flow, *released.reference) : nullptr;
  if (grant) add_besides(plan, carried_by_query(plan, *grant), out);
  const bool gives_id = reference ? given_form(plan, flow, *reference).kind == agreement::Form::Kind::clear
                                  : grant && plan.collections[grant->collection].has_depositor(flow.to);
  if (gives_id) add_besides(plan, {{agreement::Datum::Kind::subject_id}}, out);
  for (const Channel& channel : plan.channels) {
    if (!reference || channel.kind != Channel::Kind::references || channel.flow != out.flow) continue;
    for (const agreement::Datum& datum : carried_by(plan, channel)) {
      if (name_of(plan, datum) == *released.reference) add_besides(plan, {datum}, out);
    }
  }
}

std::optional<Disclosed> disclosed_by_answer(const agreement::Plan& plan, const evidence::QueryAnswered& answered) {
  const auto index = plan.find_flow(answered.flow);
  if (!index) return std::nullopt;
  const agreement::Flow& flow = plan.flows[*index];
  const auto* const grant = find_grant(answered.is_count() ? flow.counts : flow.queries, answered.query);
  if (!grant) return std::nullopt;
  if (answered.is_count()) return Disclosed{flow.to, Channel::Kind::count, index, carried_by_count(plan, *grant)};
  return Disclosed{flow.to, Channel::Kind::query, index, carried_by_query(plan, *grant)};
}

std::optional<Disclosed> disclosed_by_release(const agreement::Plan& plan, const evidence::Released& released) {
  const auto flow = plan.find_flow(released.flow);
  const auto to = plan.find_party(released.to);
  if (!flow || !to) return std::nullopt;
  const auto page_of = released.collection ? plan.find_collection(*released.collection) : std::nullopt;
  Disclosed out{*to, Channel::Kind::fields, flow, {}};
  if (released.file) {
    if (released.link) out.channel = Channel::Kind::file_link;
    if (const auto file = find_given_file(plan, plan.flows[*flow], *released.file)) out.besides.push_back(*file);
    return out;
  }
  for (const Channel& channel : channels_of_release(plan, *flow, page_of, released.lookup.has_value())) {
    if (channel.kind == Channel::Kind::fields || channel.kind == Channel::Kind::module_output) {
      out.channel = channel.kind;
      continue;
    }
    for (const agreement::Datum& datum : carried_by(plan, channel)) {
      const bool is_unused =
          channel.kind == Channel::Kind::lookup && std::ranges::count(*released.lookup, name_of(plan, datum)) == 0;
      if (!is_unused) out.besides.push_back(datum);
    }
  }
  add_query_and_reference(plan, plan.flows[*flow], released, out);
  return out;
}

}  // namespace

std::optional<Disclosed> disclosed_by(const agreement::Plan& plan, const evidence::Entry& entry) {
  if (const auto* released = std::get_if<evidence::Released>(&entry.event))
    return disclosed_by_release(plan, *released);
  if (const auto* answered = std::get_if<evidence::QueryAnswered>(&entry.event))
    return disclosed_by_answer(plan, *answered);
  if (const auto* mailed = std::get_if<evidence::SignInMailed>(&entry.event)) {
    const auto relay = plan.find_party(mailed->to);
    if (!relay || !plan.mail_sign_in || is_mailed_to_nobody(entry)) return std::nullopt;
    const Channel channel{Channel::Kind::sign_in_mail, relay};
    return Disclosed{*relay, channel.kind, {}, carried_by(plan, channel)};
  }
  const auto* const opened = std::get_if<evidence::SessionOpened>(&entry.event);
  const bool is_link = opened != nullptr && opened->how == "link";
  if (!is_link && !std::holds_alternative<evidence::SubjectExported>(entry.event)) return std::nullopt;
  const auto to = plan.find_party(entry.party);
  if (!to) return std::nullopt;  // The subject asked directly.
  const Channel channel{is_link ? Channel::Kind::link : Channel::Kind::exports, *to};
  return Disclosed{*to, channel.kind, {}, carried_by(plan, channel)};
}

std::optional<Disclosed> disclosed_by_links(const agreement::Plan& plan, const evidence::Entry& entry) {
  const auto* const released = std::get_if<evidence::Released>(&entry.event);
  const auto flow = released && released->linked ? plan.find_flow(released->flow) : std::nullopt;
  if (!flow) return std::nullopt;
  Disclosed out{plan.flows[*flow].to, Channel::Kind::file_link, flow, {}};
  for (const std::string& name : released->linked.value_or(std::vector<std::string>())) {
    if (const auto file = find_given_file(plan, plan.flows[*flow], name)) out.besides.push_back(*file);
  }
  return out;
}

}  // namespace holdfast::ledger
