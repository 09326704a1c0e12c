// holdfast clock confirm
#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <memory>

#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct ClockOptions {
  ClientOptions client;
  bool yes = false;
};

Result<void> confirm_time(const std::string& time, bool yes) {
  if (yes) return {};
  if (::isatty(STDIN_FILENO) == 1) {
    fmt::print(stderr,
               "The server's clock shows {} (UTC). Data whose retention period has expired by then will be permanently "
               "removed.\n"
               "Compare this with a clock on another machine. Is it correct? Type yes: ",
               time);
    if (has_typed_yes()) return {};
  }
  return fail(Code::invalid, "cli.clock.unconfirmed", "",
              "nothing was confirmed: the server's clock shows " + time +
                  "; if that is correct, type yes at the prompt or use --yes");
}

Result<int> confirm(const ClockOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto status, client.call("GET", "/v1/status"));
  boost::system::error_code wrong;
  const json::value parsed = json::parse(status.body, wrong);
  const auto machine = wrong ? nullptr : parsed.find_pointer("/clock/machine", wrong);
  if (!machine || !machine->is_string()) {
    return fail(Code::corrupt, "cli.status.answer", client.server(),
                "the response has no clock information; is this a Holdfast server of this version?");
  }
  const std::string time(machine->get_string());
  HF_CHECK(confirm_time(time, options.yes));
  HF_TRY(const auto answer, client.call("POST", "/v1/clock", json::serialize(json::object{{"time", time}}),
                                        {{"Content-Type", "application/json"}}));
  if (as_json) {
    print_body(answer.body);
  } else {
    print_line(fmt::format("the server trusts its clock again, {}; entry {} of the evidence", time,
                           answer.header("holdfast-receipt")));
  }
  return exit_ok;
}

}  // namespace

void add_clock(CLI::App& program, Session& session) {
  const auto options = std::make_shared<ClockOptions>();
  CLI::App* group = add_group(program, "clock", "Resolve a warning about the server's clock");
  CLI::App* command = add_command(*group, session, "confirm",
                                  "Confirm that the server's clock is correct when 'status' reports it as suspect",
                                  "  holdfast clock confirm --as oracle\n"
                                  "  holdfast clock confirm --as oracle --dir /srv/holdfast --yes --json",
                                  [&session, options] { return confirm(*options, session.json); });
  command->add_flag("--yes", options->yes, "Do not prompt for confirmation");
  add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
