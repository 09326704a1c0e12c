// holdfast verify
#include "audit/verify/verify.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <memory>

#include "base/clock.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/audit/other_disclosures.h"
#include "cli/commands/audit/workload_summary.h"
#include "cli/commands/groups.h"
#include "cli/evidence/evidence_source.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "ledger/findings/text.h"
#include "ledger/governance/custody_json.h"
#include "ledger/subjects/notices_json.h"
#include "audit/report/custody_text.h"
#include "audit/verify/replaced_json.h"
#include "audit/verify/skipped_checks.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

constexpr UnixMillis kClocksApartMs = 5 * 60'000;

constexpr std::size_t kShownFindings = 50;

struct VerifyOptions {
  std::string state, forget;
  std::vector<std::string> also;
};

/// What is counted in the entries of this run, besides the ledger's own tallies.
struct RunSummary final : verify::Listener {
  void on_entry(std::uint64_t index, const evidence::Entry& entry, const ledger::Ledger& before) override {
    events_since = std::min(events_since, entry.at);
    others.on_entry(index, entry, before);
    workloads.on_entry(index, entry, before);
    const auto* const started = std::get_if<evidence::ServerStarted>(&entry.event);
    if (started && started->is_restored()) restores.emplace(index, entry.at);
  }
  void on_end(const ledger::Ledger& ledger) override {
    workloads.on_end(ledger);
    if (ledger.plan()) custody = ledger::custody_json(ledger, ledger.time(0));
    attention = findings::to_json(findings::list(ledger, SystemClock().now(), events_since));
  }

  OtherDisclosures others;
  WorkloadSummary workloads;
  std::map<std::uint64_t, UnixMillis> restores;  ///< by entry
  json::object custody;
  json::array attention;
  /// The last week, or the entries of this run if they go further back.
  UnixMillis events_since = SystemClock().now() - findings::kRecentMs;
};

std::string_view text_of(verify::Verdict verdict) {
  switch (verdict) {
    case verify::Verdict::good:
      return "good";
    case verify::Verdict::violations:
      return "violations";
    case verify::Verdict::inconsistent:
      return "inconsistent";
    case verify::Verdict::nothing_proven:
      break;
  }
  return "nothing proven";
}

bool is_partly_checked(const verify::Report& report) {
  return report.partial && report.verdict == verify::Verdict::good;
}

/// Nothing follows from a log that is not one log.
bool has_attention(const verify::Report& report) {
  return report.examined && report.verdict != verify::Verdict::inconsistent;
}

json::array unchecked_json(const verify::Report& report) {
  json::array out;
  for (const auto& [name, text] : verify::skipped_checks(report)) {
    out.push_back(json::object{{"check", name}, {"text", text}});
  }
  return out;
}

json::array restores_json(const RunSummary& summary) {
  json::array out;
  for (const auto& [entry, at] : summary.restores)
    out.push_back(json::object{{"entry", entry}, {"at", to_rfc3339(at)}});
  return out;
}

json::object to_json(const verify::Report& report, const RunSummary& summary) {
  const auto if_known = [&](std::uint64_t count) { return report.partial ? json::value() : json::value(count); };
  json::array findings, releases, agreements, unreviewed;
  for (const auto& each : report.unreviewed) {
    unreviewed.push_back(json::object{{"entry", each.opened.entry},
                                      {"flow", each.flow()},
                                      {"purpose", each.opened.says.reason},
                                      {"since", to_rfc3339(each.opened.since)},
                                      {"until", to_rfc3339(each.until)},
                                      {"releases", each.releases},
                                      {"signed_by", json::value_from(each.opened.signed_by)}});
  }
  for (const auto& finding : report.findings) {
    json::object one{{"code", finding.slug}, {"detail", finding.text}};
    if (finding.index) one["index"] = *finding.index;
    findings.push_back(std::move(one));
  }
  for (const auto& tally : report.tallies) {
    boost::system::error_code wrong;
    json::value gives = json::parse(tally.gives, wrong);
    releases.push_back(json::object{{"flow", tally.flow},
                                    {"to", tally.to},
                                    {"gives", wrong ? json::value(tally.gives) : std::move(gives)},
                                    {"agreement", tally.agreement},
                                    {"releases", tally.releases},
                                    {"records", if_known(tally.records)},
                                    {"bytes", if_known(tally.bytes)},
                                    {"contained", tally.contained},
                                    {"first", to_rfc3339(tally.first)},
                                    {"last", to_rfc3339(tally.last)}});
  }
  for (const auto& adoption : report.agreements) {
    agreements.push_back(json::object{{"name", adoption.name},
                                      {"version", adoption.version},
                                      {"sha256", to_hex(adoption.document.view())},
                                      {"at", to_rfc3339(adoption.at)},
                                      {"signed_by", json::value_from(adoption.signed_by)}});
  }
  json::object out{{"verdict", std::string(is_partly_checked(report) ? "partly checked" : text_of(report.verdict))},
                   {"not_checked", unchecked_json(report)},
                   {"warnings", json::value_from(report.warnings)},
                   {"examined", report.examined},
                   {"newest_entry", report.newest_at ? json::value(to_rfc3339(*report.newest_at)) : json::value()},
                   {"log", json::object{{"origin", report.checkpoint.origin},
                                        {"size", report.checkpoint.size},
                                        {"root", to_base64(report.checkpoint.root.view())},
                                        {"key", report.log_key}}},
                   {"checked_from", report.from},
                   {"seconds", report.seconds},
                   {"agreements", std::move(agreements)},
                   {"entries", json::value_from(report.kinds)},
                   {"releases", std::move(releases)},
                   {"other_disclosures", summary.others.to_json()},
                   {"erasures_unfinished", if_known(report.erasures_unfinished)},
                   {"emergencies_unreviewed", std::move(unreviewed)},
                   {"notices", ledger::backlogs_json(report.notices)},
                   {"erasure_outcomes", report.partial ? json::value() : ledger::outcomes_json(report.outcomes)},
                   {"replaced_keys", verify::replaced_keys_json(report)},
                   {"restores", restores_json(summary)},
                   {"releases_against_choices", if_known(report.against_choices)},
                   {"findings_total", report.findings_total},
                   {"findings", std::move(findings)}};
  if (has_attention(report)) out["attention"] = summary.attention;
  if (!summary.custody.empty()) out["custody"] = summary.custody;
  if (!summary.workloads.empty()) out["workloads"] = summary.workloads.to_json();
  return out;
}

void print_releases(const verify::Report& report) {
  if (report.tallies.empty()) {
    return print_line(report.verdict == verify::Verdict::good ? "\nNo flow released anything."
                                                              : "\nNo release was found in the entries that could be read.");
  }
  std::size_t flow_width = 4, to_width = 2;
  for (const auto& tally : report.tallies) {
    flow_width = std::max(flow_width, tally.flow.size());
    to_width = std::max(to_width, tally.to.size());
  }
  print_line(fmt::format("\n{:{}}  {:{}}  {:>9}  {:>10}  {:>10}  {:>7}  {}", "FLOW", flow_width, "TO", to_width,
                         "TIMES", "RECORDS", "BYTES", "VERSION", "FROM … UNTIL (UTC)"));
  for (const auto& tally : report.tallies) {
    print_line(fmt::format("{:{}}  {:{}}  {:>9}  {:>10}  {:>10}  {:>7}  {} … {}", tally.flow, flow_width, tally.to,
                           to_width, with_commas(tally.releases),
                           report.partial ? "private" : with_commas(tally.records),
                           report.partial ? "private" : size_text(tally.bytes), tally.agreement,
                           to_rfc3339(tally.first).substr(0, 19), to_rfc3339(tally.last).substr(0, 19)));
    print_line("    " + gives_text(tally.gives));
    if (tally.contained > 0) {
      print_line(
          fmt::format("    {} contained and released nothing",
                      counted(tally.contained, "run of its sealed module was", "runs of its sealed module were")));
    }
  }
}

/// A trustee whose clock runs ahead, or stands, has limits renewed when it likes.
void print_newest(const verify::Report& report) {
  if (!report.newest_at) return;
  const UnixMillis ahead = *report.newest_at - SystemClock().now();
  print_line(fmt::format("newest entry: {}{}", to_rfc3339(*report.newest_at),
                         ahead > kClocksApartMs ? "  WARNING: this is ahead of this machine's clock" : ""));
}

/// Each release is held against what its subject had chosen by then.
void print_choices(const verify::Report& report) {
  const auto count = [&](const char* kind) {
    const auto found = report.kinds.find(kind);
    return found == report.kinds.end() ? std::uint64_t{0} : found->second;
  };
  const std::uint64_t objected = count("subject.objected"), consented = count("subject.consented");
  if (objected + consented == 0 || report.partial) return;
  print_line(fmt::format("{} and {} recorded, {} in breach of them", counted(objected, "objection", "objections"),
                         counted(consented, "consent", "consents"),
                         counted(report.against_choices, "release", "releases")));
}

/// Of a log that was looked at.
void print_examined(const verify::Report& report, const RunSummary& summary) {
  print_line(fmt::format("log {}, {}, checked from entry {} in {:.2f} s ({}/s)", to_plain(report.checkpoint.origin),
                         counted(report.checkpoint.size, "entry", "entries"), with_commas(report.from), report.seconds,
                         with_commas(static_cast<std::uint64_t>(report.entries_per_second()))));
  for (const auto& adoption : report.agreements) {
    std::vector<std::string> names;
    for (const std::string& key : adoption.signed_by) names.push_back(to_plain(key.substr(0, key.find('+'))));
    print_line(fmt::format("agreement {} version {} from {}, signed by {}", adoption.name, adoption.version,
                           to_rfc3339(adoption.at).substr(0, 19), fmt::join(names, ", ")));
  }
  std::vector<std::string> kinds;
  for (const auto& [kind, count] : report.kinds) kinds.push_back(fmt::format("{} {}", with_commas(count), kind));
  print_line(fmt::format("entries: {}", fmt::join(kinds, ", ")));
  print_newest(report);
  print_choices(report);
  print_releases(report);
  summary.others.print();
  summary.workloads.print();
  print_line("");
}

void print_verdict(const verify::Report& report, const std::string& attention) {
  if (report.verdict != verify::Verdict::good) {
    return print_line(fmt::format("NOT GOOD ({}): {}.", text_of(report.verdict),
                                  counted(report.findings_total, "finding", "findings") + " marked WRONG"));
  }
  if (report.partial) {
    return print_line(
        "PARTLY CHECKED: the tree and signatures are valid, and every release had an agreed recipient and form. The "
        "other checks need the entries' private parts: as an auditor, add --as NAME, or --cert and --key." +
        (attention.empty() ? "" : " Above, " + attention + "."));
  }
  print_line(fmt::format(
      "GOOD: the tree and signatures are valid, and every release was agreed, in the agreed form and within its limits.{}",
      attention.empty() ? "" : " BUT " + attention + ": see above."));
}

void print_report(const verify::Report& report, const RunSummary& summary) {
  if (report.examined) print_examined(report, summary);
  for (std::size_t i = 0; i < std::min(kShownFindings, report.findings.size()); ++i) {
    const auto& finding = report.findings[i];
    const std::string place = finding.index ? fmt::format("entry {}: ", *finding.index) : "";
    print_line(fmt::format("WRONG  {}{} [{}]", place, to_plain(finding.text), finding.slug));
  }
  if (report.findings_total > kShownFindings) {
    print_line(fmt::format("… and {} more; --json lists up to a thousand", report.findings_total - kShownFindings));
  }
  if (report.erasures_unfinished > 0) {
    print_line(counted(report.erasures_unfinished, "requested erasure is not complete yet",
                       "requested erasures are not complete yet"));
  }
  for (const json::value& each : json_items(summary.custody, "successions")) print_line(report::succession_text(each));
  for (const json::value& each : json_items(summary.custody, "holders"))
    print_line("CUSTODY  " + report::holder_text(each));
  for (const json::value& each : json_items(summary.custody, "snapshots")) print_line(report::snapshots_text(each));
  for (const json::value& each : json_items(summary.custody, "gaps")) print_line("GAP  " + report::gap_text(each));
  for (const auto& each : report.outcomes) {
    print_line(fmt::format("ERASURES  {} claims: {}", to_plain(each.party), each.text()));
  }
  if (!report.outcomes.empty()) print_line(fmt::format("  {}", ledger::outcome_caveat()));
  for (const std::string& warning : report.warnings) {
    print_line("WARNING  the agreement in force fails a check that has since been corrected: " + to_plain(warning));
  }
  for (const ledger::PrivateCheck& each : verify::skipped_checks(report)) {
    print_line(fmt::format("NOT CHECKED  {}", each.text));
  }
  if (has_attention(report) && !summary.attention.empty()) {
    for (const std::string& line : findings::to_lines(summary.attention)) print_line(line);
  }
  print_verdict(report, findings::summary(summary.attention));
}

Result<verify::Report> check(const EvidenceSource& log, const VerifyOptions& options, verify::Listener& listener) {
  std::vector<std::string> keys = log.parties;
  keys.push_back(log.log_key);
  HF_CHECK(require_public(keys));
  HF_CHECK(require_output(options.state));
  HF_TRY(verify::Options wanted, to_verify(log));
  if (!options.state.empty()) {
    wanted.state_file = options.state;
    wanted.resumes = true;
  }
  if (wanted.state_file.empty() && (log.keeps_state || !options.forget.empty()))
    return fail(Code::invalid, "cli.usage", "", "without a profile, --keep-state and --forget need --state");
  wanted.forget = options.forget;
  wanted.also = options.also;
  wanted.listener = &listener;
  std::unique_ptr<Progress> progress;
  wanted.progress = showing(progress, "verify");
  return verify::verify(wanted);
}

Result<int> run_verify(const EvidenceSource& log, const VerifyOptions& options, bool as_json) {
  RunSummary summary;
  const auto report = check(log, options, summary);
  if (!report) {
    // Nothing is proven, whatever the reason: one exit code for it, so that a cron job can tell it from a finding.
    print_error(report.error(), as_json);
    return static_cast<int>(verify::Verdict::nothing_proven);
  }
  as_json ? print_json(to_json(*report, summary)) : print_report(*report, summary);
  return static_cast<int>(report->verdict);
}

}  // namespace

void add_verify(CLI::App& program, Session& session) {
  const auto log = std::make_shared<EvidenceSource>();
  const auto options = std::make_shared<VerifyOptions>();
  CLI::App* command = add_command(
      program, session, "verify",
      "Independently verify an evidence log: Merkle tree, signatures, and each release against its agreement",
      "  holdfast verify https://hf.example/log --party operator.vkey --party oracle.vkey --party treasury.vkey "
      "--state hf.state\n"
      "  holdfast verify ./log-copy --party oracle.vkey --party treasury.vkey --party operator.vkey --json | jq "
      ".releases",
      [&session, log, options] { return run_verify(*log, *options, session.json); });
  add_evidence_source(*command, *log);
  command->add_option("--state", options->state,
                      "Save the verified state in this file and resume from it on the next run (default: a profile "
                      "remembers its last checkpoint)");
  command->add_option(
      "--forget", options->forget,
      "Discard what the state file recorded from this URL or directory, because it was a restored copy");
  command
      ->add_option("--also", options->also,
                   "Check consistency with another view of the log: a URL, directory or checkpoint file")
      ->allow_extra_args(false);
}

}  // namespace holdfast::cli
