#include "cli/commands/modules/withdrawal.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <iostream>
#include <memory>
#include <tuple>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/workloads/workload.h"

namespace holdfast::cli {
namespace {

struct WithdrawalOptions {
  std::string target;  ///< a workload's name, or a module's hash
  std::uint32_t version = 0;
  ClientOptions client;
};

/// Content that was submitted again while it is in force has two of these, with one hash.
struct ListedVersion {
  std::uint64_t version = 0;
  std::string name, hash, submitted_at;
  bool is_workload = false, is_in_force = false, is_waiting = false;
};

/// The versions of the workload or hash, the newest first. A corrected submission can repeat a number.
Result<std::vector<ListedVersion>> list_versions(Client& client, const WithdrawalOptions& options, bool is_by_name) {
  HF_TRY(const auto listed, workload::parse_response(client.call("GET", "/v1/modules")));
  std::vector<ListedVersion> out;
  for (const boost::json::value& each : json_items(listed, "modules")) {
    ListedVersion one{json_number(each, "version"), json_text(each, "module"), json_text(each, "hash"),
                      json_text(json_member(each, "submitted"), "at"), json_text(each, "kind") == "workload"};
    if (is_by_name ? !one.is_workload || one.name != options.target : from_hex(one.hash) != from_hex(options.target))
      continue;
    const std::uint64_t in_force = json_number(json_member(each, "in_force"), "version");
    if (in_force != one.version) out.emplace_back(one).is_waiting = json_text(each, "state") == "submitted";
    one.version = in_force;
    one.is_in_force = true;
    if (in_force != 0) out.push_back(std::move(one));
  }
  std::erase_if(out,
                [&](const ListedVersion& each) { return options.version != 0 && each.version != options.version; });
  std::ranges::sort(out, std::greater(), [](const ListedVersion& each) {
    return std::tie(each.version, each.is_in_force, each.submitted_at);
  });
  if (!out.empty()) return out;
  if (!is_by_name) {
    // The server tells a malformed hash from an unknown one, and logs the refusal.
    return std::vector{ListedVersion{0, "", options.target, ""}};
  }
  return fail(Code::not_found, "module.unknown", to_plain(options.target),
              "no such release of a workload has been submitted; 'holdfast workload list' shows the releases");
}

/// Another party may have rejected the proposal that this person has just read. Scripts are not asked.
Result<void> confirm_withdrawal(const ListedVersion& chosen) {
  if (!chosen.is_in_force || ::isatty(STDIN_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1) return {};
  fmt::print(stderr, "Version {} of {} is in force. Withdrawing it stops it for good. Withdraw it? [y/N] ",
             chosen.version, chosen.name);
  std::string answer;
  std::getline(std::cin, answer);
  if (answer == "y" || answer == "yes") return {};
  return fail(Code::invalid, "cli.withdraw.unconfirmed", chosen.name,
              "nothing was withdrawn; to turn down a proposal, use 'reject'");
}

/// With `keeps_in_force`, the server also refuses if the version has been released since it was listed.
Result<int> send_withdrawal(Client& client, const ListedVersion& chosen, bool keeps_in_force, bool as_json) {
  HF_TRY(const auto response, workload::parse_response(client.call(
                                  "DELETE", "/v1/modules/" + chosen.hash + (keeps_in_force ? "?keep=in-force" : ""))));
  if (as_json) {
    print_json(response);
    return exit_ok;
  }
  const char* effect = chosen.is_workload ? "Its instances stop" : "No flow runs it";
  if (chosen.is_waiting) effect = "It was only a proposal, so nothing stops";
  print_line(fmt::format("withdrawn: log entry {}. Version {} of {}{} cannot be released again. {}.",
                         json_number(response, "receipt"), chosen.version, chosen.name,
                         chosen.is_in_force ? " was in force, and" : "", effect));
  return exit_ok;
}

Result<int> reject_submission(const WithdrawalOptions& options, bool is_by_name, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto versions, list_versions(client, options, is_by_name));
  const ListedVersion& newest = versions.front();
  // Pods of a replaced release can still serve, after a failed rollout.
  if (newest.is_workload && !newest.is_waiting) {
    return fail(Code::conflict, "cli.reject.none", newest.name,
                fmt::format("version {} is {}, so there is no proposal to reject; nothing was changed", newest.version,
                            newest.is_in_force ? "in force" : "superseded"));
  }
  return send_withdrawal(client, newest, true, as_json);
}

Result<int> withdraw_submission(const WithdrawalOptions& options, bool is_by_name, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto versions, list_versions(client, options, is_by_name));
  const auto in_force = std::ranges::find(versions, true, &ListedVersion::is_in_force);
  const ListedVersion& chosen = in_force == versions.end() ? versions.front() : *in_force;
  const bool has_newer = versions.front().is_waiting && chosen.version != versions.front().version;
  if (has_newer && chosen.is_workload) {
    return fail(
        Code::invalid, "cli.withdraw.ambiguous", chosen.name,
        fmt::format(
            "version {1} is in force and version {2} is proposed, so nothing was withdrawn. To turn down the "
            "proposal: 'holdfast workload reject {0}'. To stop the running version for good: 'holdfast workload "
            "withdraw {0} --release {1}'",
            chosen.name, chosen.version, versions.front().version));
  }
  if (has_newer || (is_by_name && options.version == 0)) HF_CHECK(confirm_withdrawal(chosen));
  return send_withdrawal(client, chosen, chosen.is_waiting, as_json);
}

}  // namespace

void add_module_withdrawal(CLI::App& group, Session& session) {
  const auto options = std::make_shared<WithdrawalOptions>();
  CLI::App* const reject =
      add_command(group, session, "reject", "Turn down a submitted module; the one in force keeps running",
                  "  holdfast module reject 5f0c…a1 --as treasury\n"
                  "  holdfast module reject 5f0c…a1 --as oracle --json",
                  [&session, options] { return reject_submission(*options, false, session.json); });
  CLI::App* const withdraw = add_command(
      group, session, "withdraw", "Withdraw a module from all flows; its statement cannot be used to release it again",
      "  holdfast module withdraw 5f0c…a1 --as treasury\n"
      "  holdfast module withdraw 5f0c…a1 --as oracle --json",
      [&session, options] { return withdraw_submission(*options, false, session.json); });
  for (CLI::App* command : {reject, withdraw}) {
    command->add_option("HASH", options->target, "SHA-256 of the module file")->required();
    add_client_options(*command, options->client);
  }
}

void add_workload_withdrawal(CLI::App& group, Session& session) {
  const auto options = std::make_shared<WithdrawalOptions>();
  CLI::App* const reject =
      add_command(group, session, "reject", "Turn down a submitted release; the one in force keeps running",
                  "  holdfast workload reject site --as treasury\n"
                  "  holdfast workload reject site --release 4 --as oracle",
                  [&session, options] { return reject_submission(*options, true, session.json); });
  CLI::App* const withdraw =
      add_command(group, session, "withdraw", "Withdraw a release for good, which stops its instances",
                  "  holdfast workload withdraw site --release 3 --as treasury\n"
                  "  holdfast workload withdraw site --as oracle",
                  [&session, options] { return withdraw_submission(*options, true, session.json); });
  for (CLI::App* command : {reject, withdraw}) {
    command->add_option("NAME", options->target, "Name of the workload")->required();
    command
        ->add_option("--release", options->version,
                     command == reject
                         ? "Version of the release (default: the newest, which 'show' shows)"
                         : "Version of the release (default: the one in force, unless a newer one is submitted)")
        ->check(whole_number());
    add_client_options(*command, options->client);
  }
}

}  // namespace holdfast::cli
