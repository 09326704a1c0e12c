#include "cli/commands/workloads/public_values.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/json_access.h"
#include "base/plain.h"
#include "sealed/provenance/statement.h"
#include "workload/client/evident_secrets.h"

namespace holdfast::cli {
namespace {

constexpr std::size_t kStatementsSearchedMax = 50;

/// The comparison happens here, so that no new value reaches the server.
Result<std::set<std::string>> fetch_published_secrets(Client& client, const std::string& name) {
  HF_TRY(const auto listed, workload::parse_response(client.call("GET", "/v1/modules")));
  std::multimap<std::uint64_t, std::string> statements;
  for (const boost::json::value& each : json_items(listed, "modules")) {
    if (json_text(each, "module") == name)
      statements.emplace(json_number(each, "version"), json_text(each, "statement"));
    if (statements.size() > kStatementsSearchedMax) statements.erase(statements.begin());
  }
  std::set<std::string> out;
  for (const auto& [version, hash] : statements) {
    HF_TRY(const auto response, client.call("GET", "/log/statement/" + hash));
    HF_TRY(const auto envelope, sealed::Envelope::parse(response.body));
    HF_TRY(const auto statement, sealed::parse_statement(envelope.payload));
    for (const workload::EvidentSecret& each :
         workload::find_evident_secrets(statement.workload.value_or(sealed::WorkloadSpec())))
      out.insert(each.values.begin(), each.values.end());
  }
  return out;
}

}  // namespace

Result<void> check_public_values(Client& client, const workload::WorkloadFile& file,
                                 const std::vector<std::string>& allowed) {
  std::vector<workload::EvidentSecret> found = workload::find_evident_secrets(file.spec);
  std::erase_if(found, [&allowed](const workload::EvidentSecret& each) {
    return std::ranges::count(allowed, each.place()) + std::ranges::count(allowed, each.setting) > 0;
  });
  if (found.empty()) return {};
  HF_TRY(const std::set<std::string> published, fetch_published_secrets(client, file.name));
  std::vector<std::string> places;
  for (const workload::EvidentSecret& each : found) {
    if (std::ranges::includes(published, each.values)) {
      print_warning(each.place() +
                    " is already in the public log; if it holds a password, change that and make it a secret");
    } else {
      places.push_back(shell_word(each.place()));
    }
  }
  if (places.empty()) return {};
  const char* const remedy =
      file.is_from_compose
          ? "List the variable or the file's source under 'secrets'. In a command, write ${NAME} with such a variable"
          : "Write {secret: NAME} in place of the value or file, or {template: \"postgres://app:${NAME:url}@db\"} for "
            "a part of a value, and give the secret to the trustee";
  return fail(Code::invalid, "workload.secret.public", fmt::format("{}", fmt::join(places, ", ")),
              fmt::format("this looks like a password or key, and every signer would see it. Nothing was submitted. "
                          "{}. To show it on purpose, pass --public {}",
                          remedy, fmt::join(places, " --public ")));
}

}  // namespace holdfast::cli
