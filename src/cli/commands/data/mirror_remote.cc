#include "cli/commands/data/mirror_remote.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <thread>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/data/mirror_status.h"
#include "mirror/status.h"
#include "protocol/message.h"

namespace holdfast::cli {
namespace {

/// The mirror's last report. For the trustee, it also has the log's counts of `unconfirmed` erasures and `outcomes`.
Result<boost::json::object> fetch_mirror_report(Client& client) {
  HF_TRY(const auto response, client.call("GET", "/v1/status"));
  boost::system::error_code wrong;
  const boost::json::value status = boost::json::parse(response.body, wrong);
  boost::json::object out = json_object(status, "mirror");
  if (const std::string fault = json_text(status, "mirror-fault"); !fault.empty()) out["fault"] = fault;
  const std::string party = json_string(out, "party");
  for (const boost::json::value& each : json_items(status, "notices")) {
    if (json_string(each, "party") == party) out["unconfirmed"] = json_member(each, "waiting");
  }
  for (const boost::json::value& each : json_items(status, "erasure_outcomes")) {
    if (json_string(each, "party") == party) out["outcomes"] = json_object(each, "counts");
  }
  return out;
}

/// A mirror reports seldom while no erasure waits, so it is not asked then.
Result<protocol::ErasureAnswer> fetch_answer(Client& client, const std::string& action, const std::string& subject) {
  using namespace std::chrono_literals;
  const std::string body = boost::json::serialize(boost::json::object{{"erasures", action}, {"subject", subject}});
  HF_TRY(const auto response,
         client.call("POST", "/v1/mirror/confirmations", body, {{"Content-Type", "application/json"}}));
  HF_TRY(const auto logged, protocol::decode<protocol::Logged>(response.body));
  const auto deadline = std::chrono::steady_clock::now() + (action == "preview" ? 330s : 45s);
  for (; std::chrono::steady_clock::now() < deadline; std::this_thread::sleep_for(100ms)) {
    HF_TRY(const boost::json::object report, fetch_mirror_report(client));
    const boost::json::object& answer = json_object(report, "answer");
    if (json_count(answer, "entry") == logged.receipt)
      return protocol::decode<protocol::ErasureAnswer>(boost::json::serialize(answer));
    if (report.contains("health") && json_count(json_object(report, "health"), "pending_erasures") == 0)
      return protocol::ErasureAnswer{logged.receipt};
  }
  return fail(Code::unavailable, "mirror.stopped", "",
              "the mirror has not answered, so it is stopped or busy; check 'holdfast mirror status'");
}

/// A sentence for each fault. The operator's report has only the first three kinds.
std::vector<std::string> reported_faults(const boost::json::object& report) {
  std::vector<std::string> out;
  if (report.contains("fault")) out.push_back(mirror_fault_text(json_text(report, "fault")));
  if (json_member(report, "can_erase") == false) {
    const std::uint64_t statement = json_count(report, "failing_statement");
    out.push_back(fmt::format("the mapping cannot erase anybody, because {} fails; correct it in the next release",
                              statement > 0 ? fmt::format("its statement {}", statement) : "'erase'"));
  }
  if (json_member(report, "failing") == true) out.emplace_back("an erasure fails in the app");
  if (const std::string step = json_text(json_object(report, "staff"), "failing"); !step.empty())
    out.push_back(fmt::format("'{}' of the mapping's 'staff' fails; the mirror's output has the cause", step));
  const boost::json::object& health = json_object(report, "health");
  for (const auto& [name, what] : {std::pair{"failed_erasures", "failed erasures"},
                                   {"overdue_erasures", "overdue erasures"},
                                   {"incomplete_erasures", "erasures that have left rows or files"},
                                   {"rejected_rows", "rejected rows"},
                                   {"failed_files", "files that could not be copied"},
                                   {"problems", "errors that stop a collection"},
                                   {"attention", "matters that need an administrator"}}) {
    if (const std::uint64_t count = json_count(health, name))
      out.push_back(fmt::format("{}: {}", what, with_commas(count)));
  }
  return out;
}

/// The log also counts the erasures that the mirror has not fetched yet.
std::uint64_t unfinished_erasures(const boost::json::object& report) {
  return std::max(json_count(json_object(report, "health"), "pending_erasures"), json_count(report, "unconfirmed"));
}

Result<boost::json::object> await_mirror_report(Client& client, bool awaits_work) {
  using namespace std::chrono_literals;
  const auto first_report_by = std::chrono::steady_clock::now() + 2min;
  for (std::string said;; std::this_thread::sleep_for(500ms)) {
    HF_TRY(boost::json::object report, fetch_mirror_report(client));
    std::string awaited;
    if (const std::uint64_t count = unfinished_erasures(report)) awaited = counted(count, "erasure", "erasures");
    if (json_member(report, "copying") == true) awaited = "the copy of the app's tables";
    if (!awaits_work || !reported_faults(report).empty() || !json_object(report, "pauses").empty()) awaited.clear();
    if (json_text(report, "fault") == "unreported" && std::chrono::steady_clock::now() < first_report_by)
      awaited = "the mirror's first report";
    if (awaited.empty()) return report;
    if (std::exchange(said, awaited) != awaited) fmt::print(stderr, "waiting for {}\n", awaited);
  }
}

void print_copy_and_erasures(const boost::json::object& report) {
  if (report.contains("copying") && !report.contains("fault"))
    print_line(json_member(report, "copying") == true
                   ? "It was still copying the app's tables, so My data may be incomplete."
                   : "It had copied the app's tables.");
  if (const std::uint64_t pending = unfinished_erasures(report))
    print_line(counted(pending, "erasure has", "erasures have") +
               " yet to finish in the app. --erasures lists them, with what remains.");
  std::vector<std::string> ended;
  const boost::json::object& outcomes = json_object(report, "outcomes");
  for (const auto& each : outcomes) {
    if (const std::uint64_t count = json_count(outcomes, each.key()))
      ended.push_back(fmt::format("{} {}", with_commas(count), to_plain(each.key())));
  }
  if (!ended.empty()) print_line(fmt::format("Ended erasures: {}.", fmt::join(ended, ", ")));
}

}  // namespace

std::string client_arguments(const ClientOptions& options) {
  std::string out;
  const auto add = [&out](const char* name, const std::string& value) {
    if (!value.empty()) out += fmt::format(" --{} {}", name, shell_word(value));
  };
  add("dir", options.dir);
  add("as", options.as);
  add("server", options.server);
  add("cert", options.cert);
  add("key", options.key);
  add("ca", options.ca);
  return out;
}

std::string mirror_fault_text(const std::string& fault) {
  std::string what = fault == "failing" ? "cannot copy the app's data" : "cannot copy the app's data [" + fault + "]";
  if (fault == "unreported") what = "has not reported since the server started";
  if (fault == "silent") what = "has not reported for over 5 minutes";
  return "the mirror " + what +
         ", so erasures may not reach the app; read its output ('holdfast workload logs' if it is confined)";
}

Result<int> show_mirror_start(Client& client, const std::string& workload) {
  HF_TRY(const boost::json::object report, await_mirror_report(client, false));
  for (const std::string& fault : reported_faults(report)) print_line("ATTENTION: " + fault);
  if (report.contains("fault") || json_count(json_object(report, "health"), "problems") > 0)
    return print_line("Next: holdfast workload logs " + workload), exit_error;
  if (!json_object(report, "pauses").empty()) {
    print_line("The mirror waits for a decision, which 'holdfast mirror status' explains.");
  } else {
    print_line(json_member(report, "copying") == false
                   ? "The mirror has copied the app's tables."
                   : "The mirror is copying the app's tables. 'holdfast mirror status --wait' waits for the end.");
  }
  return exit_ok;
}

Result<int> show_mirror_report(const ClientOptions& options, bool waits, bool as_json) {
  HF_TRY(Client client, Client::create(options));
  HF_TRY(const boost::json::object report, waits ? await_mirror_report(client, true) : fetch_mirror_report(client));
  if (report.empty()) {
    return fail(Code::not_found, "mirror.status", "",
                "the agreement names no mirror, or you are neither the trustee nor the operator; name the "
                "mirror's folder with --state for its full status");
  }
  const boost::json::object& pauses = json_object(report, "pauses");
  const std::vector<std::string> faults = reported_faults(report);
  const int code = pauses.empty() && faults.empty() ? exit_ok : exit_error;
  if (as_json) return print_json(report), code;
  if (report.contains("reported")) {
    print_line(fmt::format("At {:.19} UTC, the mirror reported {}. The server withholds {}. The lag needs --state.",
                           json_text(report, "reported"), counted(pauses.size(), "pause", "pauses"),
                           counted(json_count(report, "withheld"), "person", "people")));
  } else if (faults.empty()) {
    print_line("At the mirror's last report, its mapping fitted the schema. The trustee sees more.");
  }
  print_copy_and_erasures(report);
  print_administrators(json_object(report, "staff"));
  for (const std::string& fault : faults) print_line("ATTENTION: " + fault);
  for (const auto& pause : pauses) {
    print_line(fmt::format("\nPAUSED ({0}): {1}:\n  holdfast mirror confirm {2} {0}{3}",
                           json_count(pauses, pause.key()), mirror::describe_pause(pause.key()),
                           shell_word(to_plain(pause.key())), client_arguments(options)));
  }
  if (!pauses.empty()) print_line("\nAn erasure also runs the mapping's 'clean-up', and removes the person's files.");
  return code;
}

Result<int> ask_about_erasures(const ClientOptions& options, const std::string& action, const std::string& subject,
                               bool as_json) {
  HF_TRY(Client client, Client::create(options));
  HF_TRY(const protocol::ErasureAnswer answer, fetch_answer(client, action, subject));
  if (answer.erasures.empty() && !subject.empty())
    return fail(Code::not_found, "mirror.preview.unknown", "",
                "no erasure waits for this id; 'holdfast mirror status --erasures' lists them");
  if (as_json) return print_json(boost::json::value_from(answer)), exit_ok;
  if (answer.erasures.empty()) print_line("No erasure waits in the app.");
  for (const protocol::WaitingErasure& each : answer.erasures) {
    print_line(to_plain(fmt::format("{}, due {:.10}: {}", each.subject, each.due, each.detail)));
    for (const auto& [what, count] : each.effects) print_line(to_plain(fmt::format("  {}: {}", what, count)));
    for (const auto& [where, count] : each.remaining)
      print_line(to_plain(fmt::format("  {}: {} {}", where, count, action == "preview" ? "would stay" : "left")));
  }
  if (action == "retry") print_line("The mirror tries again now. A pause still needs its confirmation.");
  return exit_ok;
}

Result<void> confirm_through_server(const ClientOptions& options, const std::string& pause, std::int64_t count) {
  using namespace std::chrono_literals;
  HF_TRY(Client client, Client::create(options));
  const std::string body = boost::json::serialize(boost::json::object{{"pause", pause}, {"count", count}});
  HF_CHECK(client.call("POST", "/v1/mirror/confirmations", body, {{"Content-Type", "application/json"}}));
  // The server has dropped the confirmation by then.
  const auto deadline = std::chrono::steady_clock::now() + 45s;
  for (; std::chrono::steady_clock::now() < deadline; std::this_thread::sleep_for(100ms)) {
    HF_TRY(const boost::json::object report, fetch_mirror_report(client));
    if (report.contains("pauses") && !json_object(report, "pauses").contains(pause)) return {};
  }
  return fail(Code::unavailable, "mirror.stopped", to_plain(pause),
              "the pause is still there: the mirror is stopped or busy, or more wait by now; check 'holdfast mirror "
              "status', and confirm again");
}

}  // namespace holdfast::cli
