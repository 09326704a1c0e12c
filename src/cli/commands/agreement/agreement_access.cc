// holdfast agreement ask 'who could have had access on 2027-03-03?' LOG
#include "cli/commands/agreement/agreement_access.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <set>

#include "base/plain.h"
#include "cli/frame/command.h"
#include "disclosure/unicode.h"
#include "audit/report/access.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

constexpr UnixMillis kAccessDayMs = std::chrono::milliseconds(std::chrono::days(1)).count();

/// The question in small letters, with single spaces and without punctuation.
std::string bare_question(std::string_view question) {
  std::string out;
  for (const char c : disclosure::fold_case(question)) {
    const bool parts = std::string_view(" \t\n,?").find(c) != std::string_view::npos;
    if (!parts || (!out.empty() && out.back() != ' ')) out += parts ? ' ' : c;
  }
  if (out.ends_with(' ')) out.pop_back();
  return out;
}

std::optional<std::int32_t> day_asked(std::string_view question) {
  constexpr std::string_view kEnd = " by whose signature";
  std::string bare = bare_question(question);
  if (bare.ends_with(kEnd)) bare.resize(bare.size() - kEnd.size());
  for (const std::string_view start : {"who could have had access on ", "who had access on "}) {
    if (!bare.starts_with(start)) continue;
    if (const auto day = days_from_date(bare.substr(start.size()))) return *day;
  }
  return std::nullopt;
}

json::object span_json(const report::AccessSpan& span) {
  const report::AccessWay& way = span.way;
  json::array grounds;
  for (const report::AccessGround& each : way.grounds) {
    grounds.push_back(
        json::object{{"entry", each.entry}, {"says", each.says}, {"signed_by", json::value_from(each.signed_by)}});
  }
  json::object out{{"party", way.party},
                   {"countries", json::value_from(way.countries)},
                   {"shares_with", json::value_from(way.shares_with)},
                   {"flow", way.flow.empty() ? json::value() : json::value(way.flow)},
                   {"from", to_rfc3339(span.from)},
                   {"until", to_rfc3339(span.until)},
                   {"open", way.shut.empty()},
                   {"releases", span.releases},
                   {"grounds", std::move(grounds)}};
  if (!way.flow.empty()) out["gives"] = json::parse(way.gives);
  if (way.is_sign_in) out["channel"] = "mailed-code";
  if (!way.besides.empty()) out["besides"] = json::value_from(way.besides);
  if (!way.workload.empty()) {
    out["workload"] = way.workload;
    if (way.is_staff) out["channel"] = "workload-staff";
    if (!way.endpoint.empty()) out[way.is_port ? "port" : "destination"] = way.endpoint;
    if (!way.origin.empty()) out["origin"] = way.origin;
    out["releases"] = 0;
    if (!way.is_port && !way.is_staff) out[way.is_logs() ? "reads" : "connections"] = span.releases;
  }
  if (!way.shut.empty()) out["shut"] = way.shut;
  return out;
}

std::string way_text(const report::AccessWay& way) {
  if (way.is_sign_in) return "can sign in as a person with a mailed code: all their data";
  if (way.is_staff) return fmt::format("by its staff, who administer workload {}: everything that it holds", way.workload);
  if (way.is_logs()) {
    return fmt::format("by the output of workload {}: everything that the workload holds", way.workload);
  }
  if (!way.origin.empty()) {
    return fmt::format("by origin {} of port {} of workload {}: everything that the workload holds", way.origin, way.endpoint, way.workload);
  }
  if (!way.workload.empty()) {
    return fmt::format("by {} {} of workload {}: everything that the workload holds",
                       way.is_port ? "port" : "destination", way.endpoint, way.workload);
  }
  return way.flow.empty() ? "passes on people's copies of all their data"
                          : fmt::format("by flow {}: {}", way.flow, gives_text(way.gives));
}

std::string open_text(const report::AccessWay& way, std::uint64_t count) {
  if (way.is_port || way.is_sign_in || way.is_staff) return "OPEN";
  if (way.is_logs()) return "OPEN, " + counted(count, "read", "reads");
  return "OPEN, " +
         (way.workload.empty() ? counted(count, "release", "releases") : counted(count, "connection", "connections"));
}

void print_spans(const std::vector<report::AccessSpan>& spans, const report::Period& day) {
  const auto time = [&day](UnixMillis at) { return at == day.until ? "24:00:00" : to_rfc3339(at).substr(11, 8); };
  std::string last;
  for (const auto& [way, from, until, releases] : spans) {
    std::string head = fmt::format("\n{} ({}) ", way.party, fmt::join(way.countries, ", "));
    head += way_text(way);
    if (!way.shares_with.empty()) head += fmt::format("; shares it with {}", fmt::join(way.shares_with, ", "));
    for (const std::string& each : way.besides) head += "\n  also: " + each;
    if (head != std::exchange(last, head)) print_line(head);
    print_line(to_plain(fmt::format("  {} to {}  {}", time(from), time(until),
                                    way.shut.empty() ? open_text(way, releases) : "shut: " + way.shut)));
    if (!way.shut.empty()) continue;
    for (const report::AccessGround& each : way.grounds) {
      print_line(to_plain(
          fmt::format("      signed by {} (entry {}): {}", fmt::join(each.signed_by, ", "), each.entry, each.says)));
    }
  }
}

void add_workload_notes(const report::Access& access, std::vector<std::string>& notes) {
  if (std::ranges::any_of(access.spans, [](const report::AccessSpan& each) { return !each.way.origin.empty(); })) {
    notes.emplace_back("no log entry counts what browsers send to an origin, and pages that were already open or cached can reach it after it is shut");
  }
  for (const auto& [name, workload] : access.workloads) {
    for (const std::string& port : workload.subject_ports) {
      notes.push_back(
          fmt::format("port {} of workload {} was open to subjects; Holdfast does not check who connects, and a "
                      "response can carry anything that the workload holds",
                      port, name));
    }
    if (workload.has_uncounted_administrators)
      notes.push_back(fmt::format("the administrators of the app in workload {} needed no ticket to read its data", name));
    if (workload.had_unticketed_rights)
      notes.push_back(fmt::format("an account had administrator's rights in workload {} without a ticket", name));
    notes.push_back(fmt::format("the trustee, {}, hosts workload {} and can read its memory, volumes and output",
                                access.trustee, name));
    if (workload.is_kubernetes) {
      notes.push_back(
          fmt::format("workload {} is a Kubernetes cluster: the absence of a second route rests on the trustee, and "
                      "the operator sees the status words of its rollouts",
                      name));
    }
    if (workload.auditors.empty()) continue;
    notes.push_back(
        fmt::format("auditors ({}) can read the byte counts and blocked attempts of workload {}, which can encode "
                    "anything that it holds",
                    fmt::join(workload.auditors, ", "), name));
  }
}

std::vector<std::string> access_notes(const report::Access& access, const report::Period& day) {
  if (access.trustee.empty()) return {"no agreement was in force yet"};
  std::vector<std::string> out{fmt::format(
      "the trustee, {}, can read what it holds; it and the overseer can read what sealed modules write to their logs",
      access.trustee)};
  for (const std::string& gap : access.gaps)
    out.push_back("GAP: " + gap + " This answer lacks any versions and orders among the lost entries.");
  add_workload_notes(access, out);
  out.insert(out.end(), access.other_custodians.begin(), access.other_custodians.end());
  for (const std::string& holders : access.escrows)
    out.push_back(holders + " could together open a backup that had been fetched by then, without a log entry");
  for (const verify::ReplacedKey& each : access.evidence.replaced_keys) {
    out.push_back(fmt::format("the key of {} was replaced without its signature, by entry {}", each.party, each.entry));
  }
  if (access.evidence.partial) {
    out.emplace_back(
        "PARTLY CHECKED: without the entries' private parts, limits were not checked and releases are not matched to "
        "their tickets. An auditor adds --as NAME, or --cert and --key");
  }
  if (const auto newest = access.evidence.newest_at; newest && *newest < day.until) {
    out.push_back(
        fmt::format("the evidence ends at {}; statements about later times assume that nothing has been signed since",
                    to_rfc3339(*newest)));
  }
  return out;
}

}  // namespace

bool asks_about_access(std::string_view question) {
  const std::string bare = bare_question(question);
  return bare.starts_with("who could ") || bare.starts_with("who had ");
}

Result<int> answer_access(const std::string& question, const EvidenceSource& log, bool as_json) {
  const auto asked = day_asked(question);
  if (!asked || log.parties.empty()) {
    return fail(
        Code::invalid, "cli.access.question", "",
        "this question needs the evidence, a date as YYYY-MM-DD and the parties' public keys: holdfast agreement ask "
        "'who could have had access on 2027-03-03?' https://hf.example/log --party A.vkey --party B.vkey");
  }
  const report::Period day{*asked * kAccessDayMs, (*asked + 1) * kAccessDayMs};
  HF_CHECK(require_public(log.parties));
  HF_CHECK(require_public({log.log_key}));
  HF_TRY(verify::Options wanted, to_verify(log));
  std::unique_ptr<Progress> progress;
  wanted.progress = showing(progress, "verify");
  HF_TRY(const report::Access access, report::find_access(std::move(wanted), day));
  progress.reset();
  if (access.evidence.verdict != verify::Verdict::good) {
    return fail(
        Code::corrupt, "cli.access.evidence", log.log,
        "the evidence failed verification, so it proves nothing about access; 'holdfast verify' gives the details");
  }
  std::set<std::string> parties;
  for (const report::AccessSpan& span : access.spans) {
    if (span.way.shut.empty()) parties.insert(span.way.party);
  }
  if (as_json) {
    json::array ways;
    for (const report::AccessSpan& span : access.spans) ways.push_back(span_json(span));
    print_json(json::object{{"day", date_from_days(*asked)},
                            {"parties", json::value_from(parties)},
                            {"partly_checked", access.evidence.partial},
                            {"ways", std::move(ways)},
                            {"notes", json::value_from(access_notes(access, day))}});
  } else {
    print_line(fmt::format("On {} (UTC) data could be released to {}.", date_from_days(*asked),
                           parties.empty() ? "nobody" : fmt::format("{}", fmt::join(parties, ", "))));
    print_spans(access.spans, day);
    print_line("");
    for (const std::string& note : access_notes(access, day)) print_line("note: " + note);
  }
  return parties.empty() ? exit_error : exit_ok;
}

}  // namespace holdfast::cli
