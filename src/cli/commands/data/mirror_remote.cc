#include "cli/commands/data/mirror_remote.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <thread>

#include "base/json_access.h"
#include "base/plain.h"
#include "mirror/status.h"

namespace holdfast::cli {
namespace {

Result<boost::json::object> fetch_mirror_report(Client& client) {
  HF_TRY(const auto response, client.call("GET", "/v1/status"));
  boost::system::error_code wrong;
  const boost::json::value status = boost::json::parse(response.body, wrong);
  return json_object(status, "mirror");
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

Result<int> show_reported_pauses(const ClientOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options));
  HF_TRY(const boost::json::object report, fetch_mirror_report(client));
  if (report.empty()) {
    return fail(Code::not_found, "mirror.status", "",
                "no mirror has reported a pause since the server started, or you are not the trustee; name the "
                "mirror's folder with --state for its full status");
  }
  const boost::json::object& pauses = json_object(report, "pauses");
  const int code = pauses.empty() ? exit_ok : exit_error;
  if (as_json) return print_json(report), code;
  print_line(fmt::format("At {:.19} UTC, the mirror reported {}. The server withholds {}. The lag needs --state.",
                         json_text(report, "reported"), counted(pauses.size(), "pause", "pauses"),
                         counted(json_count(report, "withheld"), "person", "people")));
  for (const auto& pause : pauses) {
    print_line(fmt::format("\nPAUSED ({0}): {1}:\n  holdfast mirror confirm {2} {0}{3}",
                           json_count(pauses, pause.key()), mirror::describe_pause(pause.key()),
                           shell_word(to_plain(pause.key())), client_arguments(options)));
  }
  if (!pauses.empty()) print_line("\nAn erasure also runs the mapping's 'clean-up', and removes the person's files.");
  return code;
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
    if (!report.empty() && !json_object(report, "pauses").contains(pause)) return {};
  }
  return fail(Code::unavailable, "mirror.stopped", to_plain(pause),
              "the pause is still there: the mirror is stopped or busy, or more wait by now; check 'holdfast mirror "
              "status', and confirm again");
}

}  // namespace holdfast::cli
