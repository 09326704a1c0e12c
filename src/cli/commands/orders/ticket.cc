// holdfast ticket ask|list|open|end. Whoever approves one signs an order: order.cc.
#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/orders/dev_ticket.h"
#include "cli/commands/orders/order.h"
#include "cli/commands/orders/order_counter.h"
#include "cli/commands/orders/ticket_names.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct TicketOptions {
  std::string flow, purpose, lasts, engineer;
  std::optional<std::string> account;
  bool is_for_staff = false, is_for_code = false, approves = false;
  std::uint64_t ticket = 0;
  std::optional<std::uint64_t> subjects;
  ClientOptions client;
};

/// Only `dev` has all parties' keys in one folder.
Result<void> add_dev_defaults(TicketOptions& options) {
  HF_TRY(const std::string party, dev_staff_party(WorkDir(options.client.dir), options.flow));
  if (options.purpose.empty()) options.purpose = "local testing";
  if (party.empty() && options.client.as.empty()) {
    return fail(Code::invalid, "cli.dev.workload", options.flow,
                "the agreement in force has no such workload with the term 'staff'; add the term, or for another kind "
                "of ticket name its party with --as");
  }
  if (party.empty()) return {};
  if (options.client.as.empty()) options.client.as = party;
  if (options.engineer.empty()) {
    options.engineer = "the developer";
    options.is_for_staff = true;
  }
  return {};
}

Result<int> ask(TicketOptions options, bool as_json) {
  if (options.approves) HF_CHECK(add_dev_defaults(options));
  HF_TRY(Client client, Client::create(options.client));
  json::object wanted{{"flow", options.flow}, {"purpose", options.purpose}};
  if (options.subjects) wanted["subjects"] = *options.subjects;
  if (!options.engineer.empty()) wanted["engineer"] = options.engineer;
  if (options.account) wanted["account"] = *options.account;
  if (options.is_for_staff) wanted["staff"] = true;
  if (options.is_for_code) wanted["code"] = true;
  if (!options.lasts.empty()) wanted["for"] = options.lasts;
  HF_TRY(const auto answer,
         client.call("POST", "/v1/tickets", json::serialize(wanted), {{"Content-Type", "application/json"}}));
  if (options.approves) return approve_dev_ticket(options.client, answer.body, as_json);
  if (as_json) {
    print_body(answer.body);
    return exit_ok;
  }
  // After a restore, a ticket's number is no longer that of its log entry.
  boost::system::error_code malformed;
  const json::value opened = json::parse(answer.body, malformed);
  const json::value* const ticket = opened.is_object() ? opened.get_object().if_contains("ticket") : nullptr;
  const std::string number = ticket ? json::serialize(*ticket) : "?", name = shell_word(options.flow);
  const std::string access = json_string(opened, "staff");
  std::string next =
      fmt::format("holdfast {} --ticket {}",
                  options.engineer.empty() ? "get " + name + " SUBJECT" : "workload logs " + name, number);
  if (options.is_for_code) next = fmt::format("holdfast workload show {} --diff --ticket {}", name, number);
  if (access == "port") next = "holdfast ticket open " + number;
  if (access == "rights") next = "the account is an administrator until the ticket ends";
  print_line(to_plain(fmt::format(
      "ticket {}: requested. 'holdfast ticket list' shows its state; once it is approved: {}", number, next)));
  return exit_ok;
}

Result<int> end(const TicketOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto answer, client.call("DELETE", fmt::format("/v1/tickets/{}", options.ticket)));
  if (as_json) {
    print_body(answer.body);
  } else {
    print_line(fmt::format("ticket {}: ended; it no longer grants access", options.ticket));
  }
  return exit_ok;
}

Result<int> open_staff_ports(const TicketOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto answer, client.call("POST", fmt::format("/v1/tickets/{}/links", options.ticket)));
  if (as_json) {
    print_body(answer.body);
    return exit_ok;
  }
  boost::system::error_code malformed;
  const json::value opened = json::parse(answer.body, malformed);
  for (const json::value& link : json_items(opened, "links")) print_line(json_text(link, "url"));
  fmt::print(stderr, "A link works once, until {}. Access ends with the ticket, at {}.\n", json_text(opened, "expires"),
             json_text(opened, "until"));
  return exit_ok;
}

/// "1041 support: open until 2026-12-21T15:30:00.000Z, 2 of 5 subjects, for bytedance: a lost login. Signed by oracle".
std::string line_of(const json::object& ticket) {
  const auto shown = [&ticket](std::string_view name) { return to_plain(json_display(ticket, name)); };
  const std::string state = shown("state");
  std::string out = fmt::format("{} {}: {}", shown("ticket"), shown("flow"), state);
  if (ticket.contains("workload")) {
    std::string what = ticket.contains("code")    ? "the workload's code"
                       : !ticket.contains("staff") ? "the workload's output"
                       : shown("staff") == "port" ? "the staff port"
                                                  : "administrator's rights";
    if (ticket.contains("rights")) what += fmt::format(" ({})", shown("rights"));
    out += state == "waiting" ? fmt::format(" for {}, {} for {}", shown("approver"), what, shown("for"))
                              : fmt::format(" {} {}, {}", state == "open" ? "until" : "at", shown("until"), what);
  } else if (state == "waiting") {
    const std::string subjects = shown("subjects");
    out += fmt::format(" for {}, {} {} for {}", shown("approver"), subjects, subjects == "1" ? "subject" : "subjects",
                       shown("for"));
  } else {
    out += fmt::format(" {} {}, {} of {} {}", state == "open" ? "until" : "at", shown("until"),
                       ticket.contains("counted") ? shown("counted") : "0", shown("subjects"),
                       shown("subjects") == "1" ? "subject" : "subjects");
  }
  out += fmt::format(", for {}: {}", shown("party"), shown("purpose"));
  if (const std::string names = ticket_names_text(ticket); !names.empty()) out += "; " + names;
  if (ticket.contains("reason")) out += fmt::format(" ({})", shown("reason"));
  return out;
}

Result<int> list(const CounterOptions& options, bool as_json) {
  HF_TRY(Counter counter, Counter::find(options));
  HF_TRY(json::object told, counter.tickets());
  if (json::array* const all = told.at("tickets").if_array()) add_ticket_names(options, {all->data(), all->size()});
  if (as_json) {
    print_json(told);
    return exit_ok;
  }
  const json::value& tickets = told.at("tickets");
  for (const json::value& each : tickets.is_array() ? tickets.get_array() : json::array()) {
    if (const json::object* const ticket = each.if_object()) print_line(line_of(*ticket));
  }
  return exit_ok;
}

}  // namespace

void add_ticket(CLI::App& program, Session& session) {
  CLI::App* group = add_group(program, "ticket",
                              "Request, approve and refuse tickets for a flow, or for a workload's output, code or staff");
  const auto asking = std::make_shared<TicketOptions>(), ending = std::make_shared<TicketOptions>();
  const auto listing = std::make_shared<CounterOptions>();
  CLI::App* asks =
      add_command(*group, session, "ask", "Request a ticket for temporary access to a flow or a workload",
                  "  holdfast ticket ask support --purpose 'a chain letter' --for 2h --subjects 5 --as bytedance\n"
                  "  holdfast ticket ask site --account 12 --engineer 'employee 4711' --purpose spam --as support-us",
                  [&session, asking] { return ask(*asking, session.json); });
  asks->add_option("FLOW", asking->flow,
                   "Flow marked 'by: request' in the agreement, or a workload with 'logs', 'code' or 'staff'")
      ->required();
  asks->add_option("--engineer", asking->engineer,
                   "For a workload: who will read its output or administer it; only auditors and the trustee see this");
  asks->add_option("--account", asking->account, "For a workload: the id of the account that becomes an administrator");
  asks->add_flag("--staff", asking->is_for_staff,
                 "For a workload that also has 'logs': ask for its staff port instead of its output");
  asks->add_flag("--code", asking->is_for_code, "For a workload: ask to read what its releases change in their files")
      ->excludes("--staff", "--account");
  CLI::Option* const purpose =
      asks->add_option("--purpose", asking->purpose, "Purpose, on one line; publicly visible in the evidence log")
          ->required();
  asks->add_flag("--approve", asking->approves,
                 "Under 'holdfast dev': also approve it, and wait for the rights. It needs no --purpose, and for staff "
                 "no --engineer or --as")
      ->trigger_on_parse()
      ->each([purpose](const std::string&) { purpose->required(false); });
  asks->add_option("--for", asking->lasts,
                   "Duration, such as 2h or 90m (default: the maximum that the agreement allows)");
  asks->add_option("--subjects", asking->subjects, "Maximum number of subjects (default: 1)");
  add_client_options(*asks, asking->client);

  CLI::App* lists =
      add_command(*group, session, "list", "List pending and open tickets, and the outcome of recent ones",
                  "  holdfast ticket list\n"
                  "  holdfast ticket list --json | jq '.tickets[] | select(.state == \"waiting\")'",
                  [&session, listing] { return list(*listing, session.json); });
  add_counter_options(*lists, *listing);
  add_ticket_answers(*group, session);

  const auto opening = std::make_shared<TicketOptions>();
  CLI::App* opens =
      add_command(*group, session, "open", "Print a single-use link to each staff port of an open ticket's workload",
                  "  holdfast ticket open 1041 --as support-us\n"
                  "  curl --cookie-jar staff.txt \"$(holdfast ticket open 1041 --as support-us)\"",
                  [&session, opening] { return open_staff_ports(*opening, session.json); });
  opens->add_option("TICKET", opening->ticket, "Ticket number")->required();
  add_client_options(*opens, opening->client);

  CLI::App* ends = add_command(*group, session, "end", "End a ticket early (requester or approver only)",
                               "  holdfast ticket end 1041 --as bytedance\n"
                               "  holdfast ticket end 1041 --as oracle",
                               [&session, ending] { return end(*ending, session.json); });
  ends->add_option("TICKET", ending->ticket, "Ticket number")->required();
  add_client_options(*ends, ending->client);
}

void add_ticket_option(CLI::App& command, std::optional<std::uint64_t>& ticket) {
  command.add_option("--ticket", ticket, "Ticket number, for a flow that releases data only by request");
}

fetch::Headers with_ticket(fetch::Headers headers, const std::optional<std::uint64_t>& ticket) {
  if (ticket) headers.emplace_back("Holdfast-Ticket", std::to_string(*ticket));
  return headers;
}

}  // namespace holdfast::cli
