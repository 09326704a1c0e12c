#include "workload/client/release_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/errors.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "sealed/provenance/statement.h"
#include "workload/client/evident_secrets.h"
#include "workload/client/responses.h"
#include "workload/image/stop_signal.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kStatementsSearchedMax = 50;

/// The comparison happens here, so that no new value reaches the server.
Result<std::set<std::string>> fetch_published_secrets(Client& client, const std::string& name) {
  const auto response = client.call("GET", "/v1/modules");
  if (!response && agreement::is_without_agreement(response.error())) return std::set<std::string>();
  HF_TRY(const auto listed, parse_response(response));
  std::multimap<std::uint64_t, std::string> statements;
  for (const boost::json::value& each : json_items(listed, "modules")) {
    if (json_text(each, "module") == name)
      statements.emplace(json_number(each, "version"), json_text(each, "statement"));
    if (statements.size() > kStatementsSearchedMax) statements.erase(statements.begin());
  }
  std::set<std::string> out;
  for (const auto& [version, hash] : statements) {
    HF_TRY(const auto document, client.call("GET", "/log/statement/" + hash));
    HF_TRY(const auto envelope, sealed::Envelope::parse(document.body));
    HF_TRY(const auto statement, sealed::parse_statement(envelope.payload));
    for (const EvidentSecret& each : find_evident_secrets(statement.workload.value_or(sealed::WorkloadSpec())))
      out.insert(each.values.begin(), each.values.end());
  }
  return out;
}

}  // namespace

Result<void> check_public_values(Client& client, const WorkloadFile& file, const std::vector<std::string>& allowed,
                                 const Warn& warn) {
  std::vector<EvidentSecret> found = find_evident_secrets(file.spec);
  std::erase_if(found, [&allowed](const EvidentSecret& each) {
    return std::ranges::count(allowed, each.place()) + std::ranges::count(allowed, each.setting) > 0;
  });
  if (found.empty()) return {};
  HF_TRY(const std::set<std::string> published, fetch_published_secrets(client, file.name));
  std::vector<std::string> places;
  for (const EvidentSecret& each : found) {
    if (std::ranges::includes(published, each.values)) {
      warn(each.place() + " is already in the public log; if it holds a password, change that and make it a secret");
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

Result<void> check_against_image(const sealed::ContainerSpec& container, const ImageConfig& image, const Warn& warn) {
  if (container.stop_signal.empty()) HF_CHECK(parse_stop_signal(image.stop_signal, container.name));
  std::vector<std::string> writable = container.tmpfs;
  writable.insert(writable.end(), {"/tmp", "/run", "/var/run"});
  for (const auto& volume : container.volumes) writable.push_back(volume.first);
  for (const std::string& path : image.volumes) {
    if (container.files.contains(path)) continue;
    const auto overlaps = [&path](const std::string& each) {
      return (path + "/").starts_with(each + "/") || each.starts_with(path + "/");
    };
    if (std::ranges::any_of(writable, overlaps)) continue;
    warn(fmt::format("container '{}': the image keeps data in {}, which is {}; add it to 'volumes'", container.name,
                     to_plain(path.substr(0, 200)),
                     container.has_writable_root ? "discarded at each start" : "read-only"));
  }
  return {};
}

}  // namespace holdfast::workload
