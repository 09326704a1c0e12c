#include "cli/commands/dev/dev_printer.h"

#include <fmt/format.h>

#include <cstdio>

#include "base/plain.h"
#include "cli/commands/agreement/agreement_adopt.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

std::string line_of(const std::vector<std::string>& words) {
  std::string out = dev::program_word();
  for (const std::string& word : words) out += " " + shell_word(word);
  return out;
}

}  // namespace

void DevPrinter::adopted(const std::string& response, const std::vector<std::string>& remarks) {
  std::vector<std::string> told = conversions_told(response);
  told.insert(told.end(), remarks.begin(), remarks.end());
  for (const std::string& each : told) frontend_.as_json ? void(notes_.emplace_back(each)) : print_line(each);
}

void DevPrinter::rejected(const agreement::Checked& checked, bool goes_on) {
  const auto& findings = checked.findings;
  if (frontend_.as_json) {
    json::array list;
    for (const auto& finding : findings) list.push_back(finding_as_json(finding));
    print_json(json::object{{"ok", false}, {"event", "problem"}, {"file", file_}, {"findings", std::move(list)}});
  } else {
    for (const auto& finding : findings) print_line(file_ + ":" + finding.text());
    print_line(fmt::format("{}: {} to fix{}", file_, counted(findings.size(), "problem", "problems"),
                           goes_on ? "; the previous version stays in force" : ""));
  }
  std::fflush(stdout);
}

/// Which columns are taken for what, and the line that takes them otherwise.
void DevPrinter::placed(const dev::TrialData& data, const std::vector<std::string>& import) {
  const std::string& path = data.file.path;
  if (frontend_.as_json) {
    json::object one{{"file", path}, {"imported", !data.why_not}};
    if (data.why_not) one["why_not"] = data.why_not->text();
    if (data.guess) {
      one["subject"] = data.guess->subject;
      one["columns"] = json::value_from(data.guess->maps);
      one["left_out"] = json::value_from(data.guess->left_out);
      one["import"] = line_of(import);
    }
    data_.push_back(std::move(one));
    return;
  }
  if (data.why_not) {
    print_line(fmt::format("{} was not imported: {}", path, data.why_not->text()));
    if (data.guess) print_line("  to map the columns yourself: " + line_of(import));
    return;
  }
  if (!data.guess) return;
  std::vector<std::string> taken{"subject=" + data.guess->subject};
  taken.insert(taken.end(), data.guess->maps.begin(), data.guess->maps.end());
  print_line(fmt::format("{}: columns are mapped as follows: {}", path, fmt::join(taken, ", ")));
  if (!data.guess->left_out.empty()) {
    print_line(fmt::format("  left out: {}", fmt::join(data.guess->left_out, ", ")));
  }
  if (!data.format_options.empty()) print_line(fmt::format("  read with: {}", fmt::join(data.format_options, " ")));
  print_line(fmt::format("  to map them differently: {}", line_of(import)));
}

void DevPrinter::import_failed(const std::vector<std::string>& import) {
  if (frontend_.as_json) return;
  print_line(fmt::format("To describe the file's format, add options to this command: {} …", line_of(import)));
}

void DevPrinter::import_skipped(const std::string& path) {
  if (frontend_.as_json) return;
  print_line(path + ": not imported again, because this folder is from an earlier run; save the file to import it");
}

void DevPrinter::failed(const Error& error) {
  has_app_ ? dev::DevOutput(frontend_).problem(error.text()) : print_error(error, frontend_.as_json);
}

void DevPrinter::ready(const dev::TrialState& trial, bool anew) {
  if (has_app_) {
    for (const std::string& each : trial.modules.news()) notes_.emplace_back(each);
    for (const auto& each : std::exchange(notes_, {})) dev::DevOutput(frontend_).say(std::string(each.as_string()));
    return;
  }
  const agreement::Plan& plan = trial.plan;
  const dev::DevLines lines(trial.folder, trial.server.ready().url);
  const std::string subject = trial.subject.empty() ? "u-1" : trial.subject;
  if (frontend_.as_json) return print_ready_as_json(trial, lines, subject);
  const std::string& dir = trial.folder.dir().path();
  print_line(fmt::format("{}: version {} is in force", file_, trial.version));
  for (const std::string& each : trial.modules.news()) print_line(each);
  if (!anew) {
    print_line(fmt::format(
        "\nFor local testing only: the keys of all parties are in one folder. Do not use real personal data.\n\n"
        "server        {}\n"
        "certificates  {}/clients/PARTY.crt and .key; the server's authority is {}\n"
        "commands      export HOLDFAST_DIR={}\n"
        "evidence      {} log tail --log {}\n"
        "verify        {}",
        trial.server.ready().url, dir, trial.folder.dir().authority_certificate(), shell_word(dir), dev::program_word(),
        trial.server.ready().evidence_url, lines.verify(plan, trial.server.ready().evidence_url)));
    if (!trial.server.ready().console_url.empty()) {  // a folder that was kept may be from before there was one
      print_line("console       get a sign-in link, as any party: " +
                 line_of({"console", "--as", plan.parties[plan.trustee()].name, "--dir", dir}));
    }
  }
  for (const auto& [name, witness] : trial.server.witnesses()) {
    const std::string text =
        fmt::format("witness       {} at {}, process {}", name, witness->ready().url, witness->ready().pid);
    if (told_.insert(text).second) print_line(text);
  }
  for (const agreement::Workload& workload : plan.workloads) {
    const std::string text = fmt::format(
        "workload      {}: here the certificate of {} is a gateway certificate, so your code can call as it "
        "unconfined",
        workload.name, plan.parties[workload.party].name);
    if (told_.insert(text).second) print_line(text);
  }
  if (trial.subject.empty() && trial.is_new && !anew && !plan.collections.empty()) {
    print_line("\nNo data is stored yet. Import a file with --data, or deposit:");
    for (const auto& collection : plan.collections) print_line("  " + lines.deposit(plan, collection, subject));
  }
  for (const agreement::Flow& flow : plan.flows) {
    const std::string text = lines.describe(plan, flow, subject, trial.modules.why_not(flow.module), trial.person);
    if (told_.insert(text).second) print_line("\n" + text);
  }
  if (!anew) {
    print_line(fmt::format(
        "\nChange {} and save it: the new version takes effect immediately. Ctrl-C stops the server{}.", file_,
        trial.folder.is_temporary() ? " and removes the folder" : "; run the same command to resume"));
  }
  std::fflush(stdout);
}

void DevPrinter::print_ready_as_json(const dev::TrialState& trial, const dev::DevLines& lines,
                                     const std::string& subject) {
  const agreement::Plan& plan = trial.plan;
  json::array flows;
  for (const agreement::Flow& flow : plan.flows) {
    json::object one{{"name", flow.name}, {"to", plan.parties[flow.to].name}};
    if (!flow.makes) {
      const dev::CallLines each = lines.read(plan, flow, subject);
      one["url"] = each.url;
      one["get"] = lines.get(plan, flow, subject);
      one["curl"] = each.curl;
      one["typescript"] = each.typescript;
      one["python"] = each.python;
    }
    if (flow.request) one["ticket"] = lines.ticket(plan, flow);
    if (flow.by == agreement::Flow::By::emergency) one["emergency"] = lines.emergency(plan, flow);
    if (!flow.finds.empty()) {
      const dev::CallLines each = lines.find(plan, flow, trial.person);
      one["find"] = json::object{
          {"url", each.url}, {"curl", each.curl}, {"typescript", each.typescript}, {"python", each.python}};
    }
    if (const auto why_not = trial.modules.why_not(flow.module)) one["lacks"] = *why_not;
    flows.push_back(std::move(one));
  }
  for (const std::string& each : trial.modules.news()) notes_.emplace_back(each);
  json::array witnesses;
  for (const auto& [name, witness] : trial.server.witnesses()) {
    witnesses.push_back(json::object{{"name", name}, {"url", witness->ready().url}, {"pid", witness->ready().pid}});
  }
  print_json(json::object{{"ok", true},
                          {"file", file_},
                          {"version", trial.version},
                          {"url", trial.server.ready().url},
                          {"evidence_url", trial.server.ready().evidence_url},
                          {"verify", lines.verify(plan, trial.server.ready().evidence_url)},
                          {"console_url", trial.server.ready().console_url},
                          {"directory", trial.folder.dir().path()},
                          {"witnesses", std::move(witnesses)},
                          {"data", std::exchange(data_, {})},
                          {"notes", std::exchange(notes_, {})},
                          {"flows", std::move(flows)}});
  std::fflush(stdout);
}

}  // namespace holdfast::cli
