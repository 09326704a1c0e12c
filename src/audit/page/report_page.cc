#include "audit/page/report_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <set>

#include "base/json_access.h"
#include "base/plain.h"
#include "ledger/findings/text.h"
#include "audit/page/channel_rows.h"
#include "audit/page/chart.h"
#include "audit/page/refusal_words.h"
#include "audit/page/report_staff.h"
#include "audit/page/report_workloads.h"
#include "audit/page/template.h"
#include "audit/report/countries.h"
#include "audit/report/custody_text.h"
#include "audit/report/origins.h"
#include "audit/report/possible_transfers.h"
#include "audit/verify/replaced_json.h"
#include "audit/verify/skipped_checks.h"

namespace holdfast::page {
namespace {

namespace json = boost::json;
using namespace report;

constexpr UnixMillis kMinute = 60'000, kHour = 60 * kMinute, kDay = 24 * kHour;
constexpr std::size_t kFindingsShown = 200;
constexpr std::uint64_t kRunsShown = 24;
constexpr const char* kAggregate = "aggregate";
constexpr const char* kInSums = "in aggregates";      ///< where subjects cannot be counted, for none is told of
constexpr const char* kAnybody = "possibly all";
constexpr const char* kNotKnown = "not known";  ///< in a narrow cell; the verdict says why
constexpr const char* kNeedsPrivateParts = "not known without the private parts";

std::string count_text(bool withheld, std::uint64_t count) { return withheld ? kNotKnown : with_commas(count); }
std::string date(UnixMillis at) { return to_rfc3339(at).substr(0, 10); }
std::string share_text(std::uint64_t part, std::uint64_t whole) {
  if (whole == 0) return "–";
  const double percent = 100 * static_cast<double>(part) / static_cast<double>(whole);
  return part > 0 && percent < 0.1 ? "< 0.1 %" : fmt::format("{:.{}f} %", percent, percent < 10 ? 1 : 0);
}
std::string took_text(UnixMillis took) {
  if (took < 1000) return fmt::format("{} ms", took);
  if (took < kMinute) return fmt::format("{:.1f} s", static_cast<double>(took) / 1000);
  if (took < kHour) return fmt::format("{} min", took / kMinute);
  if (took < kDay) return fmt::format("{:.1f} h", static_cast<double>(took) / kHour);
  return fmt::format("{:.1f} days", static_cast<double>(took) / kDay);
}

/// Where an element of the page is found: names may hold anything, so it is by number.
class Sources {
 public:
  /// Puts "source" and "source_text" into `row`, and the figure into the last table.
  void name(json::object& row, const Trace& trace) {
    const std::string anchor = fmt::format("figure-{}", rows_.size() + 1);
    row["source"] = anchor;
    row["source_text"] = fmt::format("{}–{}", trace.entries.first(), trace.entries.last());
    if (trace.entries.count() == 1) row["source_text"] = fmt::to_string(trace.entries.first());
    rows_.push_back(json::object{{"anchor", anchor},
                                 {"figure", trace.figure},
                                 {"count", with_commas(trace.entries.count())},
                                 {"runs", trace.entries.text(kRunsShown)}});
  }
  json::array take() { return std::move(rows_); }

 private:
  json::array rows_;
};

/// Of a verifier key "name+id+public key"; the last may hold more of the sign.
struct KeyName {
  std::string name, id;
  explicit KeyName(const std::string& key) {
    const auto first = key.find('+'), second = key.find('+', first == std::string::npos ? first : first + 1);
    name = key.substr(0, first);
    if (second != std::string::npos) id = key.substr(first + 1, second - first - 1);
  }
};

std::string facts_of(const Party& party) {
  std::vector<std::string> out;
  out.push_back(party.role.empty() ? "not a party to the agreement" : party.role);
  if (!party.operated_by.empty()) out.push_back("operated by " + party.operated_by);
  if (!party.owners.empty()) out.push_back(fmt::format("owned by {}", fmt::join(party.owners, ", ")));
  if (!party.safeguard.empty()) out.push_back(safeguard_text(party.safeguard));
  if (!party.key.empty()) {
    const KeyName key(party.key);
    out.push_back(fmt::format("key {}+{}", key.name, key.id));
  }
  return fmt::format("{}", fmt::join(out, " · "));
}

std::string where_of(const Party& party) {
  if (party.role.empty() && party.name == kSubjectAsked) return "a subject, not a party";
  return party.countries.empty() ? "not in the agreement"
                                 : fmt::format("{}, {}", party.role, fmt::join(party.countries, ", "));
}

std::string gives_text(const Flow& flow) {
  std::string out, collection;
  for (const Item& item : flow.items) {
    if (item.collection != collection) {
      out += (out.empty() ? "" : "; ") + item.collection + ": ";
      collection = item.collection;
    } else {
      out += ", ";
    }
    out += item.field + " " + item.form;
  }
  return out;
}

std::string how_of(const Report& report, const Disclosure& disclosure) {
  if (disclosure.channel == "sign-in-mail") return "Requests for sign-in mail";
  if (!disclosure.flow) return disclosure.channel == "link" ? "Links to My data" : "Exports passed on";
  const std::string& channel = disclosure.channel;
  const std::string_view how = channel == "lookup"        ? "Lookups"
                               : channel == "query"       ? "Query results"
                               : channel == "empty-query" ? "Queries without results"
                               : channel == "file"        ? "Downloads of files"
                               : channel == "file-link"   ? "Links to files, for anybody who holds one,"
                               : channel == "count"       ? "Exact counts"
                               : channel == "reference"   ? "People named in others' records"
                                                          : "Pages of records";
  return fmt::format("{} by flow {}", how, report.flows[*disclosure.flow].name);
}

/// The entry of a count or an empty page names no subject.
bool is_about_anybody(const Disclosure& disclosure) {
  return disclosure.channel == "count" || disclosure.channel == "empty-query";
}

std::string learned_text(const Disclosure& disclosure) {
  if (!disclosure.flow && disclosure.channel != "sign-in-mail") return "everything that is held";
  std::vector<std::string> names;
  for (const auto& [name, item] : disclosure.learned)
    names.push_back(item.category.empty() ? name + ", uncategorised" : name);
  return fmt::format("{}", fmt::join(names, "; "));
}

std::string ticket_use_text(const Ticket& ticket, bool is_partial) {
  if (ticket.is_for_workload()) return counted(ticket.reads, "read", "reads") + " of the workload's " + (ticket.is_for_code ? "code" : "output");
  return fmt::format("{}{} {}", count_text(is_partial, ticket.subjects), is_partial ? "; at most" : " of",
                     counted(ticket.subjects_most, "subject", "subjects"));
}

json::array country_rows(const Report& report) {
  json::array out;
  for (const Country& country : report.countries) {
    const bool has_origin = origin_countries(report).contains(country.code);
    // Aggregates, counts and workload traffic name no subject, so a 0 would read as if no data had gone there.
    const std::uint64_t counts = counts_of(report, country);
    const bool got_data = country.releases > 0 || !country.endpoints.empty() || counts > 0 || has_origin;
    const auto figure = [&](std::uint64_t count, const std::string& text) -> std::string {
      if (country.withheld) return kNotKnown;
      return count == 0 && got_data ? "–" : text;
    };
    out.push_back(json::object{{"code", country.code},
                               {"abroad", country.abroad},
                               {"parties", fmt::format("{}", fmt::join(parties_of(report, country), ", "))},
                               {"has_endpoints", !country.endpoints.empty()},
                               {"has_origin", has_origin},
                               {"counts", counts > 0 ? counted(counts, "exact count", "exact counts") : ""},
                               {"releases", with_commas(country.releases)},
                               {"handovers", with_commas(handovers_of(report, country))},
                               {"subjects", figure(country.subjects, with_commas(country.subjects))},
                               {"records", figure(country.records, with_commas(country.records))},
                               {"bytes", figure(country.bytes, bytes_text(country.bytes))}});
  }
  return out;
}

/// One page under way: the parts share the anchors and the axis.
class Page {
 public:
  explicit Page(const Report& report)
      : report_(report),
        begin_(std::max(report.period.from, report.evidence_from)),
        end_(std::min(report.period.until - 1, report.evidence_until)),
        axis_(Axis::of(begin_, std::max(begin_, end_))) {}

  json::object view() {
    json::object out;
    put_head(out);
    put_tiles(out);
    put_caveats(out);
    put_findings(out);
    out["has_origins"] = has_origins(report_);
    out["origin_countries"] = fmt::format("{}", fmt::join(origin_countries(report_), ", "));
    out["has_countries"] = !report_.countries.empty();
    out["country_totals"] = country_rows(report_);
    put_recipients(out);
    if (report_.has_workloads()) {
      out["workloads"] =
          workloads_view(report_, [this](json::object& row, const Trace& trace) { sources_.name(row, trace); });
    }
    if (json::object staff = staff_view(report_); !staff.empty()) out["staff"] = std::move(staff);
    out["had_staff"] = !report_.staff.periods.empty();
    put_refusals(out);
    put_limits(out);
    out["changes"] = changes();
    put_rights(out);
    put_erasures(out);
    put_custody(out);
    put_custodians(out);
    json::array sources = sources_.take();
    out["has_sources"] = !sources.empty();
    out["sources"] = std::move(sources);
    return out;
  }
  std::string period_text() const {
    return begin_ > end_ ? "no entries in the period" : date(begin_) + " to " + date(end_);
  }

 private:
  std::string flow_anchor(std::size_t flow) const { return fmt::format("flow-{}", flow + 1); }
  static std::string disclosure_anchor(std::size_t row) { return fmt::format("disclosure-{}", row + 1); }

  void put_caveats(json::object& out) const {
    json::array restores, not_checked;
    for (const Restore& each : report_.restores)
      restores.push_back(json::object{{"entry", each.entry}, {"at", minute_text(each.at)}});
    for (const ledger::PrivateCheck& each : verify::skipped_checks(report_.evidence))
      not_checked.emplace_back(each.text);
    out["restores"] = std::move(restores);
    put_attention(out);
    out["partial"] = report_.evidence.partial;
    out["not_checked"] = std::move(not_checked);
    out["warnings"] = json::value_from(report_.evidence.warnings);
    out["custody_abroad"] = custody_abroad(report_.channels);
    out["channels"] = channel_rows(report_.channels);
  }

  void put_attention(json::object& out) const {
    out["attention_summary"] = findings::summary(report_.attention);
    out["has_attention"] = !report_.attention.empty();
    out["attention"] = report_.attention;
  }

  void put_custodians(json::object& out) const {
    const auto put = [&](std::string_view name, std::string (*text)(const json::value&)) {
      json::array& lines = out[name].emplace_array();
      for (const json::value& each : json_items(report_.custody, name)) lines.emplace_back(text(each));
    };
    put("gaps", report::gap_text);
    put("successions", report::succession_text);
    put("holders", report::holder_text);
    put("snapshots", report::snapshots_text);
    put("keyholders", report::keyholder_text);
    const auto since = from_rfc3339(json_string(report_.custody, "trustee-since"));
    out["trustee_since"] = since ? minute_text(*since) : "";
  }

  void put_head(json::object& out) const {
    const verify::Report& evidence = report_.evidence;
    out["agreement"] = report_.agreement;
    out["subjects_country"] = report_.subjects_country;
    out["home"] = report_.home;
    out["trustee"] = report_.trustee;
    out["period"] = period_text();
    const bool open = report_.period.until == Period{}.until, whole = report_.period.from == Period{}.from;
    out["period_exact"] = fmt::format("from {} {} (UTC); the log runs from {} to {}",
                                      whole ? "the log's beginning" : minute_text(report_.period.from),
                                      open ? "to its end" : "up to but excluding " + minute_text(report_.period.until),
                                      minute_text(report_.evidence_from), minute_text(report_.evidence_until));
    out["entries"] = with_commas(report_.entries);
    if (report_.first_entry) out["range"] = fmt::format("{} to {}", *report_.first_entry, *report_.last_entry);
    out["size"] = with_commas(evidence.checkpoint.size);
    out["witnesses"] =
        evidence.cosigned_by.empty() ? "no witness" : fmt::format("{}", fmt::join(evidence.cosigned_by, ", "));
    out["origin"] = evidence.checkpoint.origin;
    out["root"] = to_base64(evidence.checkpoint.root.view());
    out["key"] = evidence.log_key;
    json::array ends;
    for (const End& end : report_.ends) {
      ends.push_back(json::object{{"what", end.what}, {"name", end.name}, {"until", end.until}, {"ended", end.ended}});
    }
    out["ends"] = std::move(ends);
    json::array emergencies;
    for (const Emergency& each : report_.emergencies) {
      emergencies.push_back(json::object{{"flow", each.flow},
                                         {"purpose", each.purpose},
                                         {"since", minute_text(each.since)},
                                         {"until", minute_text(each.until)},
                                         {"signed_by", fmt::format("{}", fmt::join(each.signed_by, ", "))},
                                         {"releases", counted(each.releases, "release", "releases")},
                                         {"reviewed_by", fmt::format("{}", fmt::join(each.reviewed_by, ", "))},
                                         {"review", each.review},
                                         {"entry", each.entry}});
    }
    out["has_emergencies"] = !emergencies.empty();
    out["emergencies"] = std::move(emergencies);
    json::array tickets;
    for (const Ticket& each : report_.tickets) {
      if (each.staff) continue;  // They have a table of their own.
      tickets.push_back(json::object{{"number", each.number},
                                     {"flow", each.flow},
                                     {"party", each.party},
                                     {"purpose", each.purpose},
                                     {"asked", minute_text(each.asked)},
                                     {"state", each.state},
                                     {"answer", fmt::format("{}{}{}", fmt::join(each.signed_by, ", "),
                                                            each.reason.empty() ? "" : ": ", each.reason)},
                                     {"given", ticket_use_text(each, evidence.partial)}});
    }
    out["has_tickets"] = !tickets.empty();
    out["tickets"] = std::move(tickets);
    json::array notices;
    for (const ledger::NoticeBacklog& each : evidence.notices) {
      notices.push_back(json::object{{"party", each.party},
                                     {"waiting", with_commas(each.waiting)},
                                     {"overdue", with_commas(each.overdue)},
                                     {"due", minute_text(each.due)}});
    }
    out["replaced_keys"] = verify::replaced_keys_json(evidence);
    out["has_notices"] = !notices.empty();
    out["notices"] = std::move(notices);
    json::array outcomes;
    for (const ledger::OutcomeCounts& each : evidence.outcomes) {
      outcomes.push_back(json::object{{"party", each.party}, {"text", each.text()}});
    }
    out["has_outcomes"] = !outcomes.empty() || evidence.kinds.contains("notices.reported");
    out["outcomes"] = std::move(outcomes);
    out["outcome_caveat"] = ledger::outcome_caveat();
    if (report_.not_listed > 0) out["not_listed"] = counted(report_.not_listed, "entry", "entries");
  }

  void put_tiles(json::object& out) const {
    std::uint64_t releases = 0, refused = 0, changed = 0;
    for (const Flow& flow : report_.flows) releases += flow.releases;
    SubjectSet reached_abroad;
    bool withheld = false;
    std::set<std::string> recipients, abroad;
    const auto add = [&](const auto& row) {
      recipients.insert(row.party.name);
      if (!row.party.abroad) return;
      abroad.insert(row.party.name);
      reached_abroad.add(row.subjects);
      withheld = withheld || row.trace.withheld;
    };
    for (const Flow& flow : report_.flows) {
      if (flow.releases > 0) add(flow);
    }
    for (const Disclosure& each : report_.disclosures) add(each);
    for (const PassedOn& each : report_.rights.passed_on) add(each);
    bool has_workload_abroad = has_origin_abroad(report_);
    for (const Endpoint& each : report_.workloads.endpoints) {
      if (!each.party) continue;
      recipients.insert(each.party->name);
      if (each.party->abroad) abroad.insert(each.party->name);
      has_workload_abroad = has_workload_abroad || each.party->abroad;
    }
    for (const ledger::StaffRights::Period& each : report_.staff.periods) {
      if (!each.party.empty()) recipients.insert(each.party);
      if (each.is_abroad) abroad.insert(each.party);
    }
    for (const Refusal& refusal : report_.refusals) refused += refusal.requests;
    for (const Adoption& adoption : report_.adoptions) changed += adoption.within && adoption.in_force;
    json::array tiles;
    const auto tile = [&](std::uint64_t value, std::string_view one, std::string_view many, std::string rest = {}) {
      tiles.push_back(
          json::object{{"value", with_commas(value)}, {"label", std::string(value == 1 ? one : many) + rest}});
    };
    tile(releases, "release", "releases");
    tile(abroad.size(), "recipient", "recipients", fmt::format(" abroad, of {}{}", recipients.size(), has_origins(report_) ? ", not counting origins" : ""));
    tile(reached_abroad.count(), "subject", "subjects", " whose data went abroad");
    const std::set<std::string> possible = possible_transfers(report_, report_.period.from);
    out["has_possible_transfers"] = !possible.empty();
    out["possible_transfers"] = json::value_from(possible);
    out["has_waivers"] = !report_.exposure.waivers.empty();
    out["waivers"] = json::value_from(report_.exposure.waivers);
    if (!possible.empty() || !report_.exposure.custodians.empty()) {
      tiles.back() =
          json::object{{"value", reached_abroad.count() > 0 ? "≥ " + with_commas(reached_abroad.count()) : "?"},
                       {"label", "subjects sent abroad: not every way is logged"}};
    }
    const auto is_count_abroad = [](const Disclosure& each) { return each.party.abroad && each.channel == "count"; };
    if (std::ranges::any_of(report_.disclosures, is_count_abroad)) {
      tiles.back() =
          json::object{{"value", reached_abroad.count() > 0 ? "≥ " + with_commas(reached_abroad.count()) : "?"},
                       {"label", "subjects sent abroad: exact counts can be about anybody"}};
    }
    if (withheld)
      tiles.back() =
          json::object{{"value", "?"}, {"label", fmt::format("subjects sent abroad: {}", kNeedsPrivateParts)}};
    if (has_workload_abroad) {
      tiles.back() = json::object{{"value", "?"}, {"label", "subjects sent abroad: not countable for a workload"}};
    }
    tile(refused, "request", "requests", " refused");
    tile(changed, "agreement", "agreements", " came into force");
    if (report_.evidence.partial) {
      tile(report_.rights.asked.entries.count(), "request", "requests", " for erasure");
    } else {
      tile(report_.rights.erasures.size(), "erasure", "erasures", " requested");
    }
    out["tiles"] = std::move(tiles);
  }

  /// Why the figures say nothing of the period; empty when they do.
  std::string outside_text() const {
    if (report_.ends_before_period()) {
      return fmt::format("The log ends at {}, before the period begins.", minute_text(report_.evidence_until));
    }
    if (report_.begins_after_period()) {
      return fmt::format("The log begins at {}, after the period ends.", minute_text(report_.evidence_from));
    }
    return "";
  }

  void put_findings(json::object& out) const {
    const verify::Report& evidence = report_.evidence;
    const bool good = evidence.verdict == verify::Verdict::good, outside = !outside_text().empty();
    out["good"] = good;
    out["verified"] = good && !outside && !evidence.partial;
    out["partly_checked"] = report_.is_partly_checked();
    out["outside"] = outside_text();
    out["findings_total"] = with_commas(evidence.findings_total);
    json::array findings;
    for (const verify::Finding& finding : evidence.findings) {
      if (findings.size() == kFindingsShown) break;
      findings.push_back(json::object{{"entry", finding.index ? fmt::to_string(*finding.index) : "–"},
                                      {"text", finding.text},
                                      {"code", finding.slug}});
    }
    if (evidence.findings_total > findings.size()) {
      out["findings_more"] = with_commas(evidence.findings_total - findings.size());
    }
    out["findings"] = std::move(findings);
  }

  json::object flow_row(std::size_t index) {
    const Flow& flow = report_.flows[index];
    json::object row{
        {"anchor", flow_anchor(index)},
        {"name", flow.name},
        {"agreement", flow.agreement},
        {"use", breakable(flow.use)},
        {"limits", fmt::format("{}", fmt::join(flow.limits, "; "))},
        {"gives", gives_text(flow)},
        {"releases", with_commas(flow.releases)},
        {"contained", flow.contained.entries.count() == 0
                          ? ""
                          : counted(flow.contained.entries.count(), "run contained", "runs contained")},
        {"records",
         flow.sums ? counted(flow.groups, "group", "groups") : count_text(flow.trace.withheld, flow.records)},
        {"subjects", flow.sums ? std::string(kInSums) : count_text(flow.trace.withheld, flow.subjects.count())},
        {"first", date(flow.first)},
        {"last", date(flow.last)}};
    sources_.name(row, flow.trace);
    return row;
  }

  static std::string place_of(const PassedOn& each) {
    const auto& countries = each.party.countries;
    if (countries.empty()) return "not in the agreement";
    return (each.party.abroad ? "abroad: " : "") + fmt::format("{}", fmt::join(countries, ", "));
  }

  json::object disclosure_row(std::size_t index) {
    const Disclosure& disclosure = report_.disclosures[index];
    json::object row{
        {"anchor", disclosure_anchor(index)},
        {"how", how_of(report_, disclosure)},
        {"agreement", disclosure.agreement},
        {"learned", learned_text(disclosure)},
        {"times", with_commas(disclosure.trace.entries.count())},
        {"subjects",
         is_about_anybody(disclosure) ? kAnybody : count_text(disclosure.trace.withheld, disclosure.subjects.count())},
        {"first", date(disclosure.first)},
        {"last", date(disclosure.last)}};
    sources_.name(row, disclosure.trace);
    return row;
  }

  json::object category_row(const Reached& reached) const {
    json::array by;
    for (const std::size_t flow : reached.flows) {
      by.push_back(json::object{{"anchor", flow_anchor(flow)}, {"name", report_.flows[flow].trace.figure.substr(5)}});
    }
    for (const std::size_t row : reached.disclosures) {
      const Disclosure& each = report_.disclosures[row];
      by.push_back(json::object{{"anchor", disclosure_anchor(row)},
                                {"name", fmt::format("({}@{})", each.channel, each.agreement)}});
    }
    for (const std::size_t row : reached.endpoints) {
      const verify::EndpointTraffic& each = report_.workloads.endpoints[row].traffic;
      by.push_back(json::object{{"anchor", endpoint_anchor(row)},
                                {"name", fmt::format("({} {}@{})", each.kind(), each.name, each.agreement)}});
    }
    const bool in_sums = reached.forms == std::vector<std::string>{kAggregate};
    const bool by_workload = !reached.endpoints.empty();
    const bool by_count = std::ranges::any_of(
        reached.disclosures, [&](std::size_t row) { return report_.disclosures[row].channel == "count"; });
    return {{"category", breakable(reached.category)},
            {"forms", fmt::format("{}", fmt::join(reached.forms, ", "))},
            {"subjects", by_workload || by_count ? kAnybody
                         : in_sums               ? kInSums
                                                 : count_text(reached.withheld, reached.subjects)},
            {"releases", by_workload && reached.releases == 0 ? "–" : with_commas(reached.releases)},
            {"flows", std::move(by)}};
  }

  json::array endpoint_lines(const Recipient& recipient) const {
    json::array out;
    for (const std::size_t row : recipient.endpoints) {
      const verify::EndpointTraffic& each = report_.workloads.endpoints[row].traffic;
      out.push_back(json::object{{"anchor", endpoint_anchor(row)},
                                 {"workload", each.workload},
                                 {"endpoint", fmt::format("{} {}", each.kind(), each.name)},
                                 {"agreement", each.agreement},
                                 {"traffic", traffic_text(each)}});
    }
    return out;
  }

  void put_recipients(json::object& out) {
    json::array recipients;
    for (const Recipient& recipient : report_.recipients) {
      json::array categories, flows, disclosures;
      for (const Reached& reached : recipient.categories) categories.push_back(category_row(reached));
      SubjectSet by_flows;
      for (const std::size_t flow : recipient.flows) by_flows.add(report_.flows[flow].subjects);
      Days days;
      for (const std::size_t flow : recipient.flows) {
        flows.push_back(flow_row(flow));
        for (const auto& [day, count] : report_.flows[flow].days.list()) days.add(UnixMillis{day} * kDay, count);
      }
      for (const std::size_t row : recipient.disclosures) disclosures.push_back(disclosure_row(row));
      const Party& party = recipient.party;
      recipients.push_back(json::object{
          {"name", party.name},
          {"has_identity", !party.legal_name.empty() || !party.contact.empty()},
          {"legal_name", party.legal_name},
          {"contact", party.contact},
          {"abroad", party.abroad},
          {"withheld", recipient.withheld},
          {"has_flows", !recipient.flows.empty()},
          {"has_endpoints", !recipient.endpoints.empty()},
          {"endpoints", endpoint_lines(recipient)},
          {"has_disclosures", !recipient.disclosures.empty()},
          {"disclosures", std::move(disclosures)},
          {"countries", party.countries.empty() ? "nowhere" : fmt::format("{}", fmt::join(party.countries, ", "))},
          {"facts", facts_of(party)},
          {"releases", counted(recipient.releases, "release", "releases")},
          {"records", counted(recipient.records, "record", "records")},
          {"subjects", counted(by_flows.count(), "subject", "different subjects")},
          {"bytes", bytes_text(recipient.bytes)},
          {"chart", bars(days, axis_, true, {},
                         fmt::format("Releases to {} per {}", party.name, axis_.by_month ? "month" : "day"))},
          {"categories", std::move(categories)},
          {"flows", std::move(flows)}});
    }
    json::array passed_on;
    for (const PassedOn& each : report_.rights.passed_on) {
      passed_on.push_back(
          json::object{{"name", each.party.name},
                       {"where", place_of(each)},
                       {"copies", counted(each.trace.entries.count(), "copy", "copies")},
                       {"subjects", each.trace.withheld ? "" : counted(each.subjects.count(), "subject", "subjects")}});
    }
    out["passed_on"] = std::move(passed_on);
    out["has_recipients"] = !recipients.empty();
    const auto any_recipient = [&recipients](std::string_view flag) {
      return std::ranges::any_of(recipients, [flag](const json::value& each) { return each.at(flag).as_bool(); });
    };
    const bool any_endpoints = any_recipient("has_endpoints");
    out["any_endpoints"] = any_endpoints;
    out["has_method"] = any_endpoints ? any_recipient("has_flows") : !recipients.empty();
    out["recipients"] = std::move(recipients);
  }

  void put_refusals(json::object& out) {
    json::array refusals;
    Days days;
    for (const Refusal& refusal : report_.refusals) {
      json::object row{{"party", refusal.party.name},
                       {"where", where_of(refusal.party)},
                       {"what", refusal.flow.empty() ? refusal.operation
                                                     : fmt::format("{} by flow {}{}", refusal.operation, refusal.flow,
                                                                   refusal.use.empty() ? "" : ", for " + refusal.use)},
                       {"categories", fmt::format("{}", fmt::join(refusal.categories, ", "))},
                       {"because", because(refusal.reason)},
                       {"reason", refusal.reason},
                       {"requests", with_commas(refusal.requests)},
                       {"first", minute_text(refusal.first)},
                       {"last", minute_text(refusal.last)}};
      sources_.name(row, refusal.trace);
      refusals.push_back(std::move(row));
      for (const auto& [day, count] : refusal.days.list()) days.add(UnixMillis{day} * kDay, count);
    }
    out["has_refusals"] = !refusals.empty();
    if (!refusals.empty()) {
      out["refusal_chart"] =
          bars(days, axis_, true, {}, fmt::format("Requests refused per {}", axis_.by_month ? "month" : "day"));
    }
    out["refusals"] = std::move(refusals);
  }

  void put_limits(json::object& out) const {
    json::array limits;
    for (const LimitUse& use : report_.limits) {
      limits.push_back(json::object{
          {"text", use.text},
          {"name", use.name},
          {"kind", use.rolling ? "Each counted once, over a rolling window" : "A calendar window that resets"},
          {"flows", fmt::format("{}", fmt::join(use.flows, ", "))},
          {"highest", with_commas(use.highest)},
          {"amount", with_commas(use.amount)},
          {"share", share_text(use.highest, use.amount)},
          {"highest_at", minute_text(use.highest_at)},
          {"chart", bars(use.days, axis_, false, use.amount, "Usage of " + use.text)}});
    }
    out["limits_withheld"] = report_.limits_withheld;
    out["has_limits"] = !limits.empty();
    out["limits"] = std::move(limits);
  }

  static json::array signers(const std::vector<std::string>& keys) {
    json::array out;
    for (const std::string& each : keys) {
      const KeyName key(each);
      out.push_back(json::object{{"name", key.name}, {"id", key.id}});
    }
    return out;
  }

  json::array changes() const {
    struct Row {
      std::uint64_t entry;
      json::object view;
    };
    std::vector<Row> rows;
    for (const Adoption& adoption : report_.adoptions) {
      rows.push_back({adoption.entry,
                      {{"at", minute_text(adoption.at)},
                       {"what", fmt::format("Agreement {}, version {}", adoption.name, adoption.version)},
                       {"detail", "SHA-256 " + adoption.sha256},
                       {"wrong", !adoption.in_force},
                       {"earlier", !adoption.within},
                       {"by", adoption.party},
                       {"signers", signers(adoption.signed_by)},
                       {"entry", adoption.entry}}});
    }
    for (const ModuleChange& change : report_.modules) {
      const std::string_view step = std::string_view(change.kind).substr(change.kind.find('.') + 1);
      const std::string version = change.version > 0 ? fmt::format(", version {}", change.version) : "";
      rows.push_back({change.entry,
                      {{"at", minute_text(change.at)},
                       {"what", fmt::format("{} {}{}: {}", change.is_workload ? "Workload" : "Module", change.module,
                                            version, step)},
                       {"detail", "SHA-256 " + change.sha256},
                       {"wrong", !change.right},
                       {"by", change.party},
                       {"signers", signers(change.signed_by)},
                       {"entry", change.entry}}});
    }
    for (const Upkeep& doing : report_.upkeep) {
      const std::string_view what = doing.kind == "server.started"       ? "Server started"
                                    : doing.kind == "root-key.rotated"   ? "Root key rotated"
                                    : doing.kind == "backup.taken"       ? "Backup taken"
                                    : doing.kind == "certificate.used"   ? "Certificate first used"
                                    : doing.kind == "order.given"        ? "Order issued"
                                    : doing.kind == "emergency.ended"    ? "Emergency ended"
                                    : doing.kind == "workload.checked"   ? "Cluster checked"
                                    : doing.kind == "workload.accessed"  ? "Workload accessed"
                                    : doing.kind == "notices.reported"   ? "Erasure outcome"
                                    : doing.kind == "escrow.fetched"     ? "Backup sent to escrow"
                                    : doing.kind == "escrow.rehearsed"   ? "Recovery rehearsed"
                                    : doing.kind == "recovery.settled"   ? "Recovery settled"
                                    : doing.kind == "subjects.recreated" ? "Erased ids used again"
                                    : doing.kind == "workload.saved"     ? "Snapshot"
                                    : doing.kind == "workload.restored"  ? "Snapshot restored"
                                    : doing.kind == "workload.tested"    ? "Snapshot tested"
                                    : doing.kind == "workload.rehearsed" ? "Rehearsal of a release"
                                    : doing.kind == "workload.code-read" ? "Code read"
                                    : doing.kind == "handover.started"   ? "Handover started"
                                    : doing.kind == "handover.stopped"   ? "Stopped for the handover"
                                                                         : std::string_view(doing.kind);
      rows.push_back({doing.entry,
                      {{"at", minute_text(doing.at)},
                       {"what", what},
                       {"detail", doing.text},
                       {"by", doing.kind == "order.given" ? std::string("its signers") : doing.trustee},
                       {"signers", json::array()},
                       {"entry", doing.entry}}});
    }
    std::sort(rows.begin(), rows.end(), [](const Row& a, const Row& b) { return a.entry < b.entry; });
    json::array out;
    for (Row& row : rows) out.push_back(std::move(row.view));
    return out;
  }

  void put_rights(json::object& out) {
    const Rights& rights = report_.rights;
    json::array rows;
    const auto add = [&](std::string name, const Trace& trace, std::string remark) {
      json::object row{{"name", std::move(name)},
                       {"count", with_commas(trace.entries.count())},
                       {"remark", std::move(remark)},
                       {"source", false}};
      if (trace.entries.count() > 0) sources_.name(row, trace);
      rows.push_back(std::move(row));
    };
    const std::uint64_t unfinished = count_unfinished();
    const bool partial = report_.evidence.partial;
    add("Export of all data", rights.exported,
        rights.exported.entries.count() == 0 ? ""
        : rights.exported.withheld           ? fmt::format("size {}", kNeedsPrivateParts)
                                             : bytes_text(rights.export_bytes) + " in all; answered at once");
    for (const PassedOn& each : rights.passed_on) {
      add(fmt::format("… passed on by {} ({})", each.party.name, place_of(each)), each.trace,
          each.trace.withheld ? fmt::format("subjects and size {}", kNeedsPrivateParts)
                              : fmt::format("of {}, {}", counted(each.subjects.count(), "subject", "subjects"),
                                            bytes_text(each.bytes)));
    }
    add("Restriction: store, do not use", rights.restricted, "");
    add("Restriction lifted", rights.unrestricted, "");
    add("Objection to a use", rights.objected, "");
    add("Consent to a use", rights.consented, "");
    add("Objection or consent withdrawn", rights.withdrawn, "");
    add("Signed in to see their own data", report_.sign_ins.subjects, "");
    add("Erasure requested", rights.asked,
        unfinished == 0 || partial ? "" : fmt::format("{} not completed by the end of the log", with_commas(unfinished)));
    add("Erased in the vault", rights.done, "includes erasures requested before the period");
    out["rights"] = std::move(rows);
  }

  std::uint64_t count_unfinished() const {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(report_.rights.erasures, [](const Erasure& each) { return !each.done_entry; }));
  }

  void put_erasures(json::object& out) const {
    const Rights& rights = report_.rights;
    out["has_erasures"] = !rights.erasures.empty() && !report_.evidence.partial;
    out["erasures_withheld"] = !rights.erasures.empty() && report_.evidence.partial;
    struct Span {
      std::string_view label;
      UnixMillis below;
      std::uint64_t count = 0;
    };
    Span spans[] = {{"less than a second", 1000, 0},     {"less than a minute", kMinute, 0},
                    {"less than an hour", kHour, 0},     {"less than a day", kDay, 0},
                    {"less than 30 days", 30 * kDay, 0}, {"30 days or more", Period{}.until, 0}};
    const Erasure* slowest = nullptr;
    for (const Erasure& erasure : rights.erasures) {
      if (!erasure.done_entry) continue;
      const UnixMillis took = erasure.done_at - erasure.asked_at;
      std::find_if(std::begin(spans), std::end(spans), [&](const Span& span) { return took < span.below; })->count++;
      if (!slowest || took > slowest->done_at - slowest->asked_at) slowest = &erasure;
    }
    json::array table;
    const auto row = [&](std::string_view label, std::uint64_t count) {
      table.push_back(json::object{
          {"label", label}, {"count", with_commas(count)}, {"share", share_text(count, rights.erasures.size())}});
    };
    for (const Span& span : spans) row(span.label, span.count);
    row("not completed yet", count_unfinished());
    out["spans"] = std::move(table);
    out["slowest"] = slowest ? fmt::format("The slowest took {}: requested in entry {}, completed in entry {}.",
                                           took_text(slowest->done_at - slowest->asked_at), slowest->asked_entry,
                                           *slowest->done_entry)
                             : "None has been completed.";
  }

  void put_custody(json::object& out) {
    json::array rows;
    const auto add = [&](const Deposit& deposit) {
      const std::string what = deposit.what == "listed" ? "subjects listed"
                               : deposit.what == "held" ? "put under a legal hold"
                                                        : deposit.what;
      json::object row{{"collection", deposit.collection},
                       {"what", fmt::format("{} by {} ({}), {} to {}", what, deposit.party.name,
                                            where_of(deposit.party), date(deposit.first), date(deposit.last))},
                       {"records", count_text(deposit.is_withheld(), deposit.records)}};
      sources_.name(row, deposit.trace);
      rows.push_back(std::move(row));
    };
    for (const Deposit& deposit : report_.deposits) add(deposit);
    for (const Deposit& deposit : report_.handled) add(deposit);
    for (const Sweep& sweep : report_.sweeps) {
      json::object row{{"collection", sweep.collection},
                       {"what", "destroyed at the end of the retention period"},
                       {"records", with_commas(sweep.records)}};
      sources_.name(row, sweep.trace);
      rows.push_back(std::move(row));
    }
    out["has_custody"] = !rows.empty();
    out["custody"] = std::move(rows);
  }

  const Report& report_;
  const UnixMillis begin_, end_;
  const Axis axis_;
  Sources sources_;
};

}  // namespace

std::string report_page(const report::Report& report) {
  Page made(report);
  return page(fmt::format("Report: {}, {}", report.agreement, made.period_text()), report_template(), made.view());
}

}  // namespace holdfast::page
