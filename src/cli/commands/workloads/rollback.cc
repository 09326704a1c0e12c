#include "cli/commands/workloads/rollback.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/json_access.h"
#include "cli/commands/modules/module.h"
#include "workload/client/responses.h"
#include "workload/manifests/fields.h"

namespace holdfast::cli {
namespace {

constexpr std::size_t kStatementsComparedMax = 20;

struct ImageVersions {
  std::uint64_t first = 0, last = 0;
};

/// It reads the public statements, because viewing a release would be logged.
Result<std::map<Hash, ImageVersions>> fetch_image_versions(Client& client, const std::string& name,
                                                           std::uint64_t newest) {
  HF_TRY(const auto listed, workload::parse_response(client.call("GET", "/v1/modules")));
  std::multimap<std::uint64_t, std::string> statements;
  for (const boost::json::value& each : json_items(listed, "modules")) {
    if (json_text(each, "module") == name && json_number(each, "version") <= newest)
      statements.emplace(json_number(each, "version"), json_text(each, "statement"));
    if (statements.size() > kStatementsComparedMax) statements.erase(statements.begin());
  }
  std::map<Hash, ImageVersions> out;
  for (const auto& [version, hash] : statements) {
    HF_TRY(const auto response, client.call("GET", "/log/statement/" + hash));
    HF_TRY(const auto envelope, sealed::Envelope::parse(response.body));
    HF_TRY(const auto statement, sealed::parse_statement(envelope.payload));
    if (!statement.cluster()) continue;
    for (const Hash& image : statement.cluster()->images)
      out.try_emplace(image, ImageVersions{version}).first->second.last = version;
  }
  return out;
}

}  // namespace

Result<std::string> rollback_warning(Client& client, const workload::ClusterRelease& release,
                                     const boost::json::value& shown) {
  const std::uint64_t previous = json_number(shown, "compared_with");
  HF_TRY(const auto versions, fetch_image_versions(client, json_text(shown, "module"), previous));
  std::set<Hash> kept;
  for (const auto& image : release.images) kept.insert(image.second);
  std::uint64_t undone = 0;
  for (const auto& [image, used] : versions) {
    if (used.last == previous && !kept.contains(image)) undone = std::max(undone, used.first);
  }
  std::set<std::string> old_images, jobs;
  for (const auto& [name, image] : release.images) {
    const auto used = versions.find(image);
    if (used != versions.end() && used->second.last < previous && used->second.first < undone) old_images.insert(name);
  }
  for (const boost::json::value& each : json_items(shown, "jobs")) {
    if (json_text(each, "runs") != "yes") continue;
    const std::string job = "Job/" + json_text(each, "job");
    workload::visit_fields(workload::pod_template_of(workload::find_object(release.objects, job)),
                           workload::kContainersPath,
                           [&](const std::string& /*path*/, const boost::json::value& container) {
                             if (old_images.contains(json_string(container, "image"))) jobs.insert(job);
                           });
  }
  if (jobs.empty()) return std::string();
  return fmt::format(
      "this is a rollback to images from before version {}. Unlike 'helm rollback', it runs their upgrade hooks and "
      "Jobs, and an old migration can fail on newer data. To skip them, add 'omit: [{}]' to the workload file, and "
      "submit it again",
      undone, fmt::join(jobs, ", "));
}

}  // namespace holdfast::cli
