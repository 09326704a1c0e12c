#include "cli/commands/orders/order_counter.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdlib>
#include <thread>

#include "server/http/problem.h"
#include "workdir/profile.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

namespace json = boost::json;

void add_counter_options(CLI::App& command, CounterOptions& options) {
  const std::string group = "Server";
  command
      .add_option("--server", options.server,
                  "URL of the server or its evidence listener (default: from the working directory)")
      ->group(group);
  command.add_option("--dir", options.dir, "Working directory (default: $HOLDFAST_DIR, or .)")->group(group);
  command.add_option("--as", options.as, "Authenticate with clients/NAME.crt in the working directory (optional)")
      ->group(group);
  command.add_option("--ca", options.ca, "CA certificate for verifying the server, in PEM format")->group(group);
}

Result<Counter> Counter::find(const CounterOptions& options) {
  const WorkDir dir(options.dir);
  const char* const given = std::getenv("HOLDFAST_SERVER");
  std::string url = !options.server.empty() ? options.server : given ? given : "";
  if (!url.starts_with("http://")) {
    ClientOptions client;
    client.dir = options.dir;
    client.server = url;
    HF_TRY(url, find_server(client));
  }
  while (url.ends_with('/')) url.pop_back();
  if (url.ends_with("/log")) url.resize(url.size() - 4);  // as 'serve' prints the evidence's address
  fetch::HttpOptions http;
  http.ca_file = options.ca.empty() ? default_authority(dir, url) : options.ca;
  HF_CHECK(fetch::require_authority(http.ca_file));
  if (!options.as.empty()) {
    http.cert_file = dir.client_certificate(options.as);
    http.key_file = dir.client_key(options.as);
    HF_CHECK(require_input(http.cert_file));
  }
  std::string authority = http.ca_file;
  return Counter(fetch::HttpClient(std::move(http)), std::move(url), std::move(authority));
}

Result<json::object> Counter::standing() {
  HF_TRY(const std::string body, call({"GET", url_ + "/v1/orders", {}, {}}));
  return read(body, {"agreement", "suspended"});
}

Result<json::object> Counter::tickets() {
  HF_TRY(const std::string body, call({"GET", url_ + "/v1/tickets", {}, {}}));
  return read(body, {"agreement", "tickets"});
}

Result<json::object> Counter::give(const std::string& note, const std::string& staff_name) {
  fetch::Headers headers{{"Content-Type", "text/plain"}};
  if (!staff_name.empty()) headers.emplace_back("Holdfast-Staff-Name", staff_name);
  HF_TRY(const std::string body, call({"POST", url_ + "/v1/orders", std::move(headers), note}));
  return read(body, {});
}

Result<json::object> Counter::private_part(std::uint64_t entry) {
  HF_TRY(const std::string body, call({"GET", url_ + "/v1/entries/" + std::to_string(entry) + "/private", {}, {}}));
  return read(body, {});
}

Result<json::object> Counter::read(const std::string& body, std::initializer_list<std::string_view> members) const {
  boost::system::error_code wrong;
  const json::value parsed = json::parse(body, wrong);
  const json::object* const out = wrong ? nullptr : parsed.if_object();
  if (out && std::ranges::all_of(members, [out](std::string_view name) { return out->contains(name); })) return *out;
  return fail(Code::corrupt, "cli.order.answer", url_, "the response does not have the expected format; is this a "
                                                       "Holdfast server?");
}

Result<std::string> Counter::call(const fetch::Request& request) {
  for (int tries = 1;; ++tries) {
    HF_TRY(auto response, http_.send(request));
    if (response.ok()) return std::move(response.body);
    const Error error = error_of(response);
    const bool passes = error.code == Code::unavailable || server::is_crowded_out(error);
    if (!passes || error.slug == "handover.moved" || tries == 30) return std::unexpected<Error>(error);
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

}  // namespace holdfast::cli
