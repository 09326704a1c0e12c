#include "workload/client/responses.h"

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/near.h"
#include "base/plain.h"

namespace holdfast::workload {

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

}  // namespace holdfast::workload
