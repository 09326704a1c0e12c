// holdfast status
#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "base/json_access.h"
#include "base/json_strict.h"
#include "cli/commands/data/mirror_remote.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "ledger/findings/text.h"
#include "ledger/subjects/outcome.h"
#include "audit/report/custody_text.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

std::string text_of(const json::value& value) {
  return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
}

/// A line a row, a member a column.
void print_rows(const json::array& rows) {
  for (const json::value& row : rows) {
    std::string line = row.is_string() ? "  " + text_of(row) : "";
    if (const json::object* object = row.if_object()) {
      for (const auto& [name, value] : *object) line += fmt::format("  {} {}", std::string_view(name), text_of(value));
    }
    print_line(" " + line);
  }
  if (rows.empty()) print_line("  none");
}

void print_outcomes(const json::array& rows) {
  for (const json::value& row : rows) {
    ledger::OutcomeCounts each{json_text(row, "party")};
    for (std::size_t i = 0; i < each.counts.size(); ++i)
      each.counts[i] = json_count(json_object(row, "counts"), ledger::kOutcomeWords[i]);
    print_line(fmt::format("   {} claims: {}", each.party, each.text()));
  }
  print_line(fmt::format("   {}", ledger::outcome_caveat()));
}

void print_attention(const json::object& status) {
  const std::string fault = json_text(status, "mirror-fault");
  if (!fault.empty()) print_line("ATTENTION: " + mirror_fault_text(fault));
  json::array open, acknowledged;
  for (const json::value& each : json_items(status, "attention"))
    (json_member(each, "acknowledged").is_object() ? acknowledged : open).push_back(each);
  std::vector<std::string> lines = findings::to_lines(open);
  // Without findings, the heading is an all-clear.
  if ((!fault.empty() || !acknowledged.empty()) && findings::summary(open).empty()) lines.erase(lines.begin());
  for (const std::string& line : lines) print_line(line);
  if (!acknowledged.empty()) print_line("Acknowledged by this party, and not resolved:");
  for (const json::value& each : acknowledged) {
    print_line(fmt::format("  {} [{}] Note: {}", json_text(each, "text"), json_text(each, "kind"),
                           json_text(json_member(each, "acknowledged"), "note")));
  }
  if (status.contains("attention-partial"))
    print_line("This party does not get all findings about limits and erasures; an auditor does.");
  print_line("");
}

void print_status(const json::object& status) {
  if (status.contains("not-ready")) print_line(fmt::format("{:20} {}", "not-ready", json_text(status, "not-ready")));
  print_attention(status);
  for (const auto& [name, value] : status) {
    const std::string_view label = name;
    if (label == "not-ready" || label == "mirror-fault" || label.starts_with("attention")) continue;
    if (label == "holders" || label == "snapshots") {
      print_line(label);
      for (const json::value& row : json_items(status, label))
        print_line("   " + (label == "holders" ? report::holder_text(row) : report::snapshots_text(row)));
    } else if (label == "rehearsal") {
      print_line(fmt::format("{:20} {} at {}, as claimed by {}", label, json_text(value, "result"),
                             json_text(value, "reported"), json_text(value, "party")));
    } else if (const json::object* object = value.if_object()) {
      print_line(label);
      for (const auto& [inner, each] : *object) {
        const bool bytes = std::string_view(inner).find("bytes") != std::string_view::npos && each.is_int64();
        print_line(fmt::format("  {:28} {}", std::string_view(inner),
                               bytes ? size_text(static_cast<std::uint64_t>(each.get_int64())) : text_of(each)));
      }
    } else if (const json::array* rows = value.if_array()) {
      print_line(label);
      label == "erasure_outcomes" ? print_outcomes(*rows) : print_rows(*rows);
    } else {
      print_line(fmt::format("{:20} {}", label, text_of(value)));
    }
  }
}

struct StatusOptions {
  ClientOptions client;
  std::string finding, note;
};

Result<int> acknowledge_finding(Client& client, const json::value& status, const StatusOptions& options, bool as_json) {
  std::vector<const json::value*> meant;
  std::string choices;
  for (const json::value& each : json_items(status, "attention")) {
    const bool is_open = !json_member(each, "acknowledged").is_object();
    if (json_string(each, "revision").empty()) continue;
    if (json_string(each, "id") == options.finding || (is_open && json_string(each, "kind") == options.finding))
      meant.push_back(&each);
    if (is_open) choices += fmt::format("\n  {}  {}", json_text(each, "id"), json_text(each, "text"));
  }
  if (meant.size() != 1) {
    return fail(Code::invalid, "cli.status.finding", options.finding,
                choices.empty() ? "no finding needs attention" : "give the id of one open finding:" + choices);
  }
  const json::object request{{"revision", json_string(*meant.front(), "revision")}, {"note", options.note}};
  HF_TRY(const auto answer, client.call("POST", "/v1/status", json::serialize(request),
                                        {{"Content-Type", "application/json"}}));
  const json::value stored = parse_shallow_json(answer.body).value_or(nullptr);
  as_json ? print_json(stored)
          : print_line(fmt::format("Acknowledged in entry {}: {}", json_count(stored, "receipt"),
                                   json_text(*meant.front(), "text")));
  return exit_ok;
}

Result<int> status(const StatusOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto answer, client.call("GET", "/v1/status"));
  boost::system::error_code wrong;
  const json::value parsed = json::parse(answer.body, wrong);
  if (wrong || !parsed.is_object()) {
    return fail(Code::corrupt, "cli.status.answer", client.server(),
                "the response is not JSON; is this a Holdfast server?");
  }
  if (!options.finding.empty()) return acknowledge_finding(client, parsed, options, as_json);
  as_json ? print_json(parsed) : print_status(parsed.get_object());
  return exit_ok;
}

}  // namespace

void add_status(CLI::App& program, Session& session) {
  const auto options = std::make_shared<StatusOptions>();
  CLI::App* command =
      add_command(program, session, "status", "Show the server's status: agreement, limits, log and storage",
                  "  holdfast status --as oracle\n"
                  "  holdfast status --as treasury --json | jq .limits",
                  [&session, options] { return status(*options, session.json); });
  CLI::Option* finding = command->add_option("--acknowledge", options->finding,
                                             "Clear a finding from this party's list, by its kind or id");
  CLI::Option* note = command->add_option("--note", options->note, "Your party's private note on that finding");
  finding->type_name("FINDING")->needs(note);
  note->type_name("TEXT")->needs(finding);
  add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
