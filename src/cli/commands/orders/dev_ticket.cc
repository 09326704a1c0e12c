#include "cli/commands/orders/dev_ticket.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <thread>

#include "base/file.h"
#include "base/json_access.h"
#include "cli/commands/orders/order_counter.h"
#include "dev/dev_folder.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

constexpr std::chrono::seconds kRightsAwaited{30};
constexpr std::chrono::milliseconds kRightsPolledEvery{200};

json::value parse_or_null(const std::string& text) {
  boost::system::error_code ignored;
  return json::parse(text, ignored);
}

json::value recorded_staff(const WorkDir& dir, const std::string& workload) {
  return json_member(parse_or_null(read_file(dev::staff_record_path(dir)).value_or("")), workload);
}

Result<json::array> fetch_staff_links(const ClientOptions& requester, const json::value& ticket) {
  const json::value staff = recorded_staff(WorkDir(requester.dir), json_string(ticket, "workload"));
  if (json_string(ticket, "staff").empty() || json_member(staff, "has_port") != true) return json::array();
  HF_TRY(Client client, Client::create(requester));
  HF_TRY(const auto opened, client.call("POST", fmt::format("/v1/tickets/{}/links", json_number(ticket, "ticket"))));
  return json_items(parse_or_null(opened.body), "links");
}

/// Null if the server does not list it.
Result<json::value> fetch_ticket(Counter& counter, std::uint64_t number) {
  HF_TRY(const json::object listed, counter.tickets());
  for (const json::value& each : json_items(listed, "tickets")) {
    if (json_number(each, "ticket") == number) return each;
  }
  return json::value();
}

Result<json::value> await_rights(Counter& counter, std::uint64_t number) {
  const auto deadline = std::chrono::steady_clock::now() + kRightsAwaited;
  for (; std::chrono::steady_clock::now() < deadline; std::this_thread::sleep_for(kRightsPolledEvery)) {
    HF_TRY(json::value ticket, fetch_ticket(counter, number));
    if (json_string(ticket, "state") != "open") {
      return fail(Code::unavailable, "cli.dev.rights", fmt::format("ticket {}", number),
                  "it has ended already, as it does when the agreement is saved; run the command again");
    }
    if (json_string(ticket, "rights") != "pending") return ticket;
  }
  return fail(Code::unavailable, "cli.dev.rights", fmt::format("ticket {}", number),
              "it is approved, but the mirror has not granted the rights yet. The mirror must be running, and 'grant' "
              "under 'staff' in its mapping must make 'when' true; 'holdfast workload logs' shows its errors");
}

}  // namespace

Result<std::string> dev_staff_party(const WorkDir& dir, const std::string& workload) {
  if (!dev::is_dev_folder(dir)) {
    return fail(Code::conflict, "cli.dev.folder", dir.path(),
                "--approve needs the folder of 'holdfast dev' as --dir. Elsewhere, omit it, and let the approver run "
                "'holdfast ticket approve'");
  }
  return json_string(recorded_staff(dir, workload), "party");
}

Result<int> approve_dev_ticket(const ClientOptions& requester, const std::string& response, bool as_json) {
  const std::uint64_t number = json_number(parse_or_null(response), "ticket");
  HF_TRY(Counter counter, Counter::find({requester.server, requester.dir, requester.ca, requester.as}));
  HF_TRY(const json::value waiting, fetch_ticket(counter, number));
  const std::string approver = json_string(waiting, "approver");
  HF_TRY(const SigningKey key, SigningKey::load(dev::dev_key_file(WorkDir(requester.dir), approver)));
  HF_CHECK(approve_as_asked(counter, number, key));
  HF_TRY(json::value ticket, await_rights(counter, number));
  HF_TRY(const json::array links, fetch_staff_links(requester, ticket));
  if (as_json) {
    ticket.as_object()["links"] = links;
    print_json(ticket);
    return exit_ok;
  }
  print_line(fmt::format("ticket {}: approved by {}; {} until {}, or until the agreement changes", number, approver,
                         json_string(ticket, "staff") == "rights" ? "the account is an administrator" : "it is open",
                         json_text(ticket, "until")));
  for (const json::value& link : links) print_line(json_text(link, "url") + " (signs in once)");
  return exit_ok;
}

}  // namespace holdfast::cli
