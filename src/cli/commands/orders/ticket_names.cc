#include "cli/commands/orders/ticket_names.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <map>

#include "base/json_access.h"
#include "cli/frame/command.h"
#include "workload/client/responses.h"

namespace holdfast::cli {
namespace {

/// The list says who may read the activity, and a refused call would be logged.
Result<boost::json::value> read_activity(const CounterOptions& options, const std::string& name) {
  ClientOptions own;
  own.dir = options.dir;
  own.as = options.as;
  own.ca = options.ca;
  own.server = options.server;
  HF_TRY(Client client, Client::create(own));
  HF_TRY(const boost::json::value listed, workload::parse_response(client.call("GET", "/v1/workloads")));
  if (json_member(listed, "sees_activity") != true) return boost::json::value();
  return workload::parse_response(client.call("GET", "/v1/workloads/" + name + "/activity"));
}

}  // namespace

void add_ticket_names(const CounterOptions& options, std::span<boost::json::value> tickets) {
  std::map<std::string, boost::json::value> activities;
  for (boost::json::value& ticket : tickets) {
    const std::string state = json_string(ticket, "state");
    if (json_member(ticket, "staff").is_null() || (state != "waiting" && state != "open")) continue;
    const auto [activity, is_new] = activities.try_emplace(json_string(ticket, "flow"));
    if (is_new) activity->second = read_activity(options, activity->first).value_or(nullptr);
    for (const boost::json::value& each : json_items(activity->second, "tickets")) {
      if (json_count(each, "ticket") != json_count(ticket, "ticket")) continue;
      for (const char* const name : {"engineer", "account"}) {
        if (json_member(each, name).is_string()) ticket.as_object()[name] = json_member(each, name);
      }
    }
  }
}

std::string ticket_names_text(const boost::json::object& ticket) {
  if (!ticket.contains("engineer")) return "";
  return "engineer " + json_text(ticket, "engineer") +
         (ticket.contains("account") ? ", account " + json_text(ticket, "account") : "");
}

Result<void> confirm_staff_ticket(const CounterOptions& options, boost::json::value ticket, bool is_confirmed) {
  if (json_member(ticket, "staff").is_null()) return {};
  add_ticket_names(options, {&ticket, 1});
  const std::string names = ticket_names_text(ticket.as_object());
  fmt::print(stderr, "Staff of {} ask to administer {}: {}\n{}\n", json_text(ticket, "party"),
             json_text(ticket, "flow"), json_text(ticket, "purpose"),
             names.empty()
                 ? "Only the certificate of the trustee or of an auditor shows the engineer and the account; add --as."
                 : "For " + names + ". Holdfast verifies neither.");
  if (is_confirmed || ::isatty(STDIN_FILENO) != 1) return {};
  fmt::print(stderr, "They will be able to read everybody's data. Approve? Type yes: ");
  if (has_typed_yes()) return {};
  return fail(Code::invalid, "cli.ticket.unconfirmed", "", "nothing was signed; type yes, or give --yes");
}

}  // namespace holdfast::cli
