// holdfast notices list|acknowledge|progress
#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct NoticeOptions {
  std::uint64_t through = 0;
  std::string token;
  ClientOptions client;
};

void print_notices(const json::object& told) {
  const json::value* const listed = told.if_contains("notices");
  if (!listed || !listed->is_array() || listed->get_array().empty()) return print_line("no pending notices");
  print_line(fmt::format("{:>10}  {:22}  {:19}  DUE (UTC)", "NOTICE", "PSEUDONYM", "ERASED"));
  std::uint64_t last = 0;
  for (const json::value& each : listed->get_array()) {
    const json::object* const notice = each.if_object();
    if (!notice) continue;
    last = json_count(*notice, "notice");
    print_line(to_plain(fmt::format("{:>10}  {:22}  {:.19}  {:.19}", last, json_string(*notice, "pseudonym"),
                                    json_string(*notice, "erased"), json_string(*notice, "due"))));
  }
  print_line(fmt::format("{} of {}. Erase your copies of these people, then: holdfast notices acknowledge {} --as {}",
                         listed->get_array().size(), counted(json_count(told, "waiting"), "notice", "notices"), last,
                         shell_word(json_text(told, "party"))));
}

void print_acknowledged(const json::object& told) {
  const std::uint64_t count = json_count(told, "acknowledged");
  print_line(count == 0 ? "no pending notices up to this number"
                        : fmt::format("{} acknowledged; receipt {}", counted(count, "notice", "notices"),
                                      json_count(told, "receipt")));
}

void print_progress(const json::object& told) {
  print_line(fmt::format("erased in the vault on {}{}", json_text(told, "erased"),
                         json_member(told, "legal_hold") == true ? ", except for records under a legal hold" : ""));
  if (told.contains("id_refused_until"))
    print_line("the id cannot be used again until " + json_text(told, "id_refused_until") +
               ", unless the app recreates it");
  for (const json::value& party : json_items(told, "unnotified"))
    print_line(fmt::format("  {}: NOT NOTIFIED, because its flow has no 'erase-within'", to_plain(json_string(party))));
  std::string caveat;
  for (const json::value& each : json_items(told, "recipients")) {
    const std::string outcome = json_text(each, "outcome");
    const std::string state = json_member(each, "finished") == true
                                  ? "says that it has finished"
                                  : fmt::format("NOT FINISHED, due on {}", json_text(each, "due"));
    print_line(fmt::format("  {}{}: {}{}", json_text(each, "party"),
                           json_member(each, "app") == true ? " (the app)" : "", state,
                           outcome.empty() ? "" : "; outcome: " + outcome));
    if (outcome == "kept") print_line("    It keeps some content by design, or has handed it to another user.");
    if (!outcome.empty()) caveat = json_text(each, "caveat");
  }
  for (const json::value& each : json_items(told, "snapshots")) {
    const std::string until = json_text(each, "until");
    print_line(fmt::format("the last snapshot of workload {} with this person ends {}", json_text(each, "workload"),
                           until.empty() ? "on a day that is not known yet" : "by " + until));
  }
  if (!caveat.empty()) print_line(caveat);
  print_line("An app or a recipient that is not listed was not notified, and may still have a copy.");
}

Result<int> call_notices(const ClientOptions& options, const std::string& method, const std::string& path, bool as_json,
                         void (*print)(const json::object&)) {
  HF_TRY(Client client, Client::create(options));
  HF_TRY(const auto answer, client.call(method, path));
  boost::system::error_code wrong;
  const json::value told = json::parse(answer.body, wrong);
  as_json || !told.is_object() ? print_body(answer.body) : print(told.get_object());
  return exit_ok;
}

}  // namespace

void add_notices(CLI::App& program, Session& session) {
  CLI::App* group =
      add_group(program, "notices", "List and acknowledge erasure notices for subjects whose data you received");
  const auto options = std::make_shared<NoticeOptions>();
  CLI::App* lists = add_command(
      *group, session, "list", "List your oldest unacknowledged notices",
      "  holdfast notices list --as bytedance\n"
      "  holdfast notices list --as bytedance --json | jq -r '.notices[].pseudonym'",
      [&session, options] { return call_notices(options->client, "GET", "/v1/notices", session.json, print_notices); });
  add_client_options(*lists, options->client);
  CLI::App* confirms = add_command(
      *group, session, "acknowledge", "Record that you have erased your copies, up to and including a notice",
      "  holdfast notices acknowledge 1077 --as bytedance\n"
      "  holdfast notices acknowledge 1077 --as bytedance --json | jq .receipt",
      [&session, options] {
        return call_notices(options->client, "POST", fmt::format("/v1/notices/{}/acknowledgement", options->through),
                            session.json, print_acknowledged);
      });
  confirms
      ->add_option("NOTICE", options->through,
                   "Number of the latest completed notice; all earlier notices are acknowledged too")
      ->required();
  add_client_options(*confirms, options->client);
  CLI::App* follows =
      add_command(*group, session, "progress", "Show whether the app and each recipient have finished an erasure",
                  "  holdfast notices progress TOKEN --as app-us\n"
                  "  holdfast notices progress TOKEN --as app-us --json | jq .recipients",
                  [&session, options] {
                    return call_notices(options->client, "GET", "/v1/erasures/" + percent_encode(options->token),
                                        session.json, print_progress);
                  });
  follows->add_option("TOKEN", options->token, "Token from the erasure's receipt")->required();
  add_client_options(*follows, options->client);
}

}  // namespace holdfast::cli
