#include "ledger/findings/collector.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <tuple>

#include "agreement/party_names.h"
#include "base/plain.h"

namespace holdfast::findings {
namespace {

/// "{count request}" gives "1 request" or "2,000 requests". A time is cut to the minute.
std::string placeholder_text(std::string_view placeholder, const Values& values) {
  const std::size_t space = placeholder.find(' ');
  const std::string& value = values.at(std::string(placeholder.substr(0, space)));
  if (space == std::string_view::npos)
    return from_rfc3339(value) ? fmt::format("{} {} UTC", value.substr(0, 10), value.substr(11, 5)) : value;
  std::uint64_t count = 0;
  std::from_chars(value.data(), value.data() + value.size(), count);
  const std::string noun(placeholder.substr(space + 1));
  return counted(count, noun, noun + "s");
}

std::string fill(std::string_view text, const Values& values) {
  std::string out;
  for (std::size_t open = text.find('{'); open != std::string_view::npos; open = text.find('{')) {
    const std::size_t close = text.find('}', open);
    out.append(text.substr(0, open)).append(placeholder_text(text.substr(open + 1, close - open - 1), values));
    text.remove_prefix(close + 1);
  }
  return out.append(text);
}

}  // namespace

Finding make(std::string kind, Severity severity, const Incident& incident, Parties parties, std::string_view text,
             Values values) {
  for (auto& each : values) each.second = to_plain(each.second);
  // A restored log reuses indices, so the id has the time too.
  std::string id = fmt::format("{}:{}:{}:{}", kind, to_plain(incident.name), incident.first.entry, incident.first.at);
  std::ranges::replace(id, ' ', '_');
  Finding out{std::move(kind), std::move(id), severity, fill(text, values), std::move(parties)};
  if (incident.first.entry != 0) out.entries.push_back(incident.first.entry);
  if (incident.last.entry > incident.first.entry) out.entries.push_back(incident.last.entry);
  out.since = incident.first.at;
  out.values = std::move(values);
  if (incident.resolved_at != 0) resolve(out);
  return out;
}

void resolve(Finding& finding) {
  finding.severity = Severity::info;
  finding.text.insert(finding.text.size() - 1, " (no longer current)");
  finding.parties.clear();
  finding.values["resolved"] = "true";
}

void sort(std::vector<Finding>& findings) {
  std::ranges::sort(findings, [](const Finding& a, const Finding& b) {
    return std::tie(b.severity, b.since, a.id) < std::tie(a.severity, a.since, b.id);
  });
}

std::string joined(const Parties& parties) { return fmt::format("{}", fmt::join(parties, ", ")); }

Finding& Collector::add(std::string kind, Severity severity, const Incident& incident, Parties parties,
                        std::string_view text, Values values) {
  return found.emplace_back(make(std::move(kind), severity, incident, std::move(parties), text, std::move(values)));
}

std::vector<Incident> Collector::incidents(Kind kind) const {
  std::vector<Incident> out;
  for (const Incident& each : ledger.incidents().of(kind)) {
    if (each.is_open || is_recent(std::max(each.last.at, each.resolved_at))) out.push_back(each);
  }
  return out;
}

Parties Collector::overseers() const {
  Parties out;
  for (const agreement::Party& party : plan.parties) {
    if (party.role == agreement::Role::overseer) out.push_back(party.name);
  }
  return out.empty() ? trustee() : out;
}

Parties Collector::signers(const agreement::Quorum& quorum) const {
  if (!quorum.all.empty()) return agreement::names_of(plan, quorum.all);
  Parties out;
  for (const agreement::Party& party : plan.parties) {
    if (party.role != agreement::Role::recipient) out.push_back(party.name);
  }
  return out;
}

}  // namespace holdfast::findings
