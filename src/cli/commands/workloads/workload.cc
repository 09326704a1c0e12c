#include "cli/commands/workloads/workload.h"

#include <boost/json.hpp>

#include "agreement/syntax/spelling.h"
#include "base/json_access.h"
#include "base/near.h"
#include "base/plain.h"
#include "cli/commands/groups.h"
#include "cli/commands/modules/withdrawal.h"
#include "sealed/provenance/workload_spec.h"

namespace holdfast::cli {

void add_workload(CLI::App& program, Session& session) {
  CLI::App* group =
      add_group(program, "workload", "Try, approve and run containers that are confined by the agreement");
  add_workload_try(*group, session);
  add_workload_approval(*group, session);
  add_workload_withdrawal(*group, session);
  add_workload_run(*group, session);
  add_workload_status(*group, session);
  add_workload_logs(*group, session);
  add_workload_snapshot(*group, session);
}

void add_image_limit(CLI::App& command, std::string& limit) {
  limit = "10GiB";
  command.add_option("--image-limit", limit, "Refuse an image that unpacks to more than this (default: 10GiB)");
}

Result<std::uint64_t> parse_image_limit(const std::string& limit) {
  if (const auto bytes = agreement::parse_bytes(limit)) return *bytes;
  return fail(Code::invalid, "cli.usage", "--image-limit", "expected a size such as 500MiB or 20GiB");
}

Result<void> check_workload_name(const std::string& name) {
  if (sealed::is_release_name(name)) return {};
  return fail(Code::invalid, "cli.usage", to_plain(name),
              "expected a workload's name, as listed in the agreement under 'workloads'");
}

Result<boost::json::value> parse_response(const Result<fetch::Response>& response) {
  HF_CHECK(response);
  boost::system::error_code error;
  boost::json::value out = boost::json::parse(response->body, error);
  if (!error && out.is_object()) return out;
  return fail(Code::corrupt, "cli.answer", "", "the server's response cannot be read; is this a Holdfast server?");
}

Result<boost::json::value> find_listed_workload(const boost::json::value& listed, const std::string& name) {
  std::vector<std::string> names;
  for (const boost::json::value& each : json_items(listed, "workloads")) {
    names.push_back(json_text(each, "workload"));
    if (names.back() == name) return each;
  }
  const std::vector<std::string_view> known(names.begin(), names.end());
  return fail(Code::not_found, "workload.undeclared", to_plain(name),
              "the agreement in force declares no such workload" + did_you_mean(name, known));
}

}  // namespace holdfast::cli
