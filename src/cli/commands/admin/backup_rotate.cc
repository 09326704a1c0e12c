#include "cli/commands/admin/backup_rotate.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <future>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "server/doctor/copies.h"
#include "workdir/certificate_keeper.h"
#include "workdir/profile.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

Result<fetch::Response> read_own_metrics(const ClientOptions& options) {
  HF_TRY(const std::string server, find_server(options));
  fetch::HttpOptions http;
  http.ca_file = options.ca.empty() ? default_authority(WorkDir(options.dir), "") : options.ca;
  HF_TRY(fetch::Response metrics, fetch::HttpClient(http).get(server + "/metrics"));
  if (!metrics.ok()) return std::unexpected(error_of(metrics));
  return metrics;
}

/// The packaged unit cannot know the trustee's name, and only a directory with enrolment has it in a profile.
Result<std::string> ask_trustee_name(const ClientOptions& options) {
  constexpr std::string_view kLine = "\nholdfast_trustee_info{party=\"";
  HF_TRY(const fetch::Response metrics, read_own_metrics(options));
  const std::size_t at = metrics.body.find(kLine), name = at + kLine.size();
  if (at != std::string::npos) return metrics.body.substr(name, metrics.body.find('"', name) - name);
  return fail(Code::unavailable, "cli.backup.trustee", "",
              "the server names no trustee; adopt an agreement, or give --as");
}

Result<json::value> request_as_trustee(ClientOptions options, const char* rotation) {
  HF_TRY(const auto profile, read_profile(WorkDir(options.dir)));
  if (options.as.empty() && options.cert.empty() && !profile) {
    HF_TRY(options.as, ask_trustee_name(options));
  }
  HF_TRY(const auto keeper,
         CertificateKeeper::start(options, "", [](const std::string& line) { print_warning(line); }));
  HF_TRY(const std::string body, request_backup(keeper->client(), json::object{{"rotate", rotation}}));
  boost::system::error_code ignored;
  return json::parse(body, ignored);
}

void print_rotation(const json::value& report) {
  const json::object& checked = json_object(report, "checked");
  print_line(json_member(report, "taken") != true
                 ? "no backup is due; the last one is:"
                 : fmt::format("backed up and checked {}, {}, {} and the log",
                               counted(json_count(checked, "records"), "record", "records"),
                               counted(json_count(checked, "files"), "file", "files"),
                               counted(json_count(checked, "snapshots"), "snapshot", "snapshots")));
  print_line("records  " + json_text(report, "directory"));
  print_line("keys     " + json_text(report, "keys_directory"));
  print_line("keep     " + json_text(report, "keep"));
  for (const json::value& path : json_items(report, "pruned")) print_line("pruned   " + to_plain(json_string(path)));
}

}  // namespace

Result<std::string> request_backup(const ClientOptions& options, const json::object& body) {
  HF_TRY(fetch::HttpOptions http, find_credentials(options));
  HF_TRY(const std::string server, find_server(options));
  http.timeout = {};  // no limit
  auto pending = std::async(std::launch::async, [&] {
    return fetch::HttpClient(http).send(
        {"POST", server + "/v1/backup", {{"Content-Type", "application/json"}}, json::serialize(body)});
  });
  Progress progress("backing up", "", std::nullopt);
  while (pending.wait_for(std::chrono::milliseconds(200)) != std::future_status::ready) progress.update(0, 0);
  HF_TRY(const fetch::Response response, pending.get());
  if (!response.ok()) return std::unexpected(error_of(response));
  return response.body;
}

Result<void> require_checked_backup(const ClientOptions& options) {
  HF_TRY(const fetch::Response metrics, read_own_metrics(options));
  if (doctor::backup_health_in(metrics.body).age_ms) return {};
  return fail(Code::conflict, "handover.backup", "",
              "your server has no backup yet, so the old trustee's keys were not destroyed; first run 'holdfast "
              "backup', or without a backup place 'holdfast backup --rotate'");
}

Result<bool> is_recovery_unsettled(const WorkDir& dir) {
  ClientOptions options;
  options.dir = dir.path();
  HF_TRY(const fetch::Response metrics, read_own_metrics(options));
  return metrics.body.contains("recovery_unsettled\"} 1");
}

Result<int> back_up_to_place(const ClientOptions& options, bool as_json) {
  HF_TRY(const json::value report, request_as_trustee(options, "place"));
  as_json ? print_json(report)
          : print_line(fmt::format("backed up to {}: sent {}, with the log's {}", json_text(report, "place"),
                                   size_text(json_number(report, "bytes")),
                                   counted(json_number(report, "entries"), "entry", "entries")));
  return exit_ok;
}

Result<int> rotate_backups(ClientOptions options, bool only_if_due, bool as_json) {
  // The service starts the timer, also before the first agreement and with 'timer: off'.
  if (only_if_due) {
    HF_TRY(const fetch::Response metrics, read_own_metrics(options));
    if (metrics.body.find("backup_expected\"} 0") != std::string::npos) {
      as_json ? print_json(json::object{{"taken", false}})
              : print_line("no backup is due: the timer is off, or no agreement is in force");
      return exit_ok;
    }
  }
  const auto body = request_as_trustee(std::move(options), only_if_due ? "if-due" : "always");
  // Each server of a cluster has a timer, and one run is enough.
  if (!body && only_if_due && body.error().slug == "backup.running") {
    as_json ? print_json(json::object{{"taken", false}}) : print_line(body.error().what);
    return exit_ok;
  }
  HF_CHECK(body);
  as_json ? print_json(*body) : print_rotation(*body);
  return exit_ok;
}

}  // namespace holdfast::cli
