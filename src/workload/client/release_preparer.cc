#include "workload/client/release_preparer.h"

#include <boost/json.hpp>
#include <filesystem>

#include "base/json_access.h"
#include "base/pause.h"
#include "workload/cluster/deployer.h"
#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::seconds kPrepareEvery{1}, kClusterCheckEvery{10};
/// A snapshot can expire while no release changes.
constexpr std::chrono::hours kDeleteImagesEvery{1};
constexpr std::size_t kSpecsCachedMax = 256;

std::string_view presence_word(bool is_present) { return is_present ? "present" : "missing"; }

boost::json::array release_and_proposals(const boost::json::value& workload) {
  boost::json::array out = json_items(workload, "proposals");
  const boost::json::value &release = json_member(workload, "release"), &serving = json_member(workload, "serving");
  if (release.is_object()) out.insert(out.begin(), release);
  if (serving.is_object() && json_member(serving, "hash") != json_member(release, "hash")) out.push_back(serving);
  return out;
}

}  // namespace

ReleasePreparer::ReleasePreparer(const Launch& launch, ServerControl& control, WorkloadImages& images, Review& review)
    : launch_(launch), control_(control), images_(images), review_(review) {
  if (launch.cluster && !launch.cluster->deploys) return;
  thread_ = std::jthread([this](const std::stop_token& stop) {
    for (std::string reported; holdfast::pause_for(kPrepareEvery, stop);) {
      const Result<void> done = step(stop);
      const std::string problem = done ? "" : done.error().text();
      if (std::exchange(reported, problem) != problem && !done)
        launch_.gateway.notify("images are not being prepared or deleted: " + problem);
    }
  });
}

Result<sealed::WorkloadSpec> ReleasePreparer::spec_of(const boost::json::value& release) {
  const std::string hash = json_text(release, "hash");
  if (specs_.contains(hash)) return specs_.at(hash);
  HF_TRY(const sealed::ModuleStatement statement, control_.fetch_statement_of(release));
  if (specs_.size() == kSpecsCachedMax) specs_.clear();
  return specs_[hash] = statement.workload.value_or(sealed::WorkloadSpec{});
}

void ReleasePreparer::publish() { control_.set_prepared({prepared_.begin(), prepared_.end()}); }

Result<void> ReleasePreparer::step(const std::stop_token& stop) {
  const auto all = control_.list_workloads();
  if (!all) return {};  // The instance reports a lost or refused connection.
  HF_TRY(const auto own, find_listed_workload(*all, launch_.pod.name));
  const boost::json::array releases = launch_.cluster ? json_items(own, "proposals") : release_and_proposals(own);
  std::erase_if(prepared_, [&releases](const auto& known) {
    return std::ranges::none_of(releases, [&](const auto& each) { return json_text(each, "hash") == known.first; });
  });
  for (const boost::json::value& each : releases) {
    HF_TRY(const sealed::WorkloadSpec spec, spec_of(each));
    if (spec.cluster.has_value() != (launch_.cluster != nullptr)) continue;
    const std::string hash = json_text(each, "hash");
    HF_CHECK(spec.cluster ? check_cluster(hash, *spec.cluster) : prepare_locally(hash, spec));
    publish();
  }
  if (!launch_.cluster && !launch_.gateway.dev.on_status) HF_CHECK(compare(own, releases, stop));
  // Signers see which images are present, so a deletion must not depend on the containers' health.
  const boost::json::value& in_force = json_member(own, "serving");
  if (launch_.cluster || !control_.is_serving(json_text(in_force, "hash"))) return {};
  HF_TRY(const sealed::WorkloadSpec started, spec_of(in_force));
  HF_CHECK(images_.note_started(started));
  HF_CHECK(delete_unused_secrets(releases));
  return delete_unused(*all);
}

Result<void> ReleasePreparer::delete_unused_secrets(const boost::json::array& releases) {
  // Several workloads may share the folder of --secrets.
  if (!launch_.pod.secrets_folder.starts_with(launch_.output_folder + "/")) return {};
  std::set<std::string> needed;
  for (const boost::json::value& each : releases) {
    HF_TRY(const sealed::WorkloadSpec spec, spec_of(each));
    for (const sealed::ContainerSpec& container : spec.containers) {
      for (const auto& [name, commitment] : container.secret_commitments) needed.insert(commitment);
    }
  }
  std::error_code absent;
  for (const auto& file :
       std::filesystem::directory_iterator(launch_.pod.secrets_folder + "/" + sealed::kUploadedSecrets, absent)) {
    // Another thread may just have fetched it, for a release that is newer than this list.
    const auto age = std::filesystem::file_time_type::clock::now() - file.last_write_time(absent);
    if (!needed.contains(file.path().filename()) && age > kDeleteImagesEvery) std::filesystem::remove(file, absent);
  }
  return {};
}

Result<void> ReleasePreparer::compare(const boost::json::value& own, const boost::json::array& releases,
                                      const std::stop_token& stop) {
  const boost::json::value& serving = json_member(own, "serving");
  std::set<std::string> listed;
  for (const boost::json::value& each : releases) listed.insert(json_text(each, "hash"));
  review_.keep_only(listed, json_text(serving, "hash"));
  if (!serving.is_object()) return {};
  HF_TRY(const sealed::WorkloadSpec before, spec_of(serving));
  for (const boost::json::value& each : releases) {
    const std::string hash = json_text(each, "hash");
    if (hash == json_text(serving, "hash") || prepared_[hash].images != "present") continue;
    HF_TRY(const sealed::WorkloadSpec after, spec_of(each));
    review_.compare(hash, static_cast<std::uint32_t>(json_number(serving, "version")), before, after, stop);
  }
  return {};
}

Result<void> ReleasePreparer::prepare_locally(const std::string& hash, const sealed::WorkloadSpec& spec) {
  Preparation& out = prepared_[hash];
  const std::string& folder = launch_.pod.secrets_folder;
  const Result<void> fetched = launch_.fetch_secrets ? launch_.fetch_secrets(spec, folder) : Result<void>();
  const std::string problem = fetched ? "" : fetched.error().text();
  if (std::exchange(out.problem, problem) != problem && !fetched)
    launch_.gateway.notify("a secret was not fetched: " + problem);
  out.secrets = presence_word(std::ranges::all_of(spec.containers, [&](const sealed::ContainerSpec& container) {
    return std::ranges::all_of(container.all_secrets(), [&](const std::string& name) {
      std::error_code absent;
      return std::filesystem::is_regular_file(folder + "/" + container.secret_file(folder, name), absent);
    });
  }));
  HF_CHECK(images_.prepare(spec, [&] {
    out.images = "importing";
    publish();
  }));
  out.images =
      presence_word(std::ranges::all_of(spec.images(), [this](const Hash& id) { return images_.store().has(id); }));
  return {};
}

/// The deployer imports every archive as it arrives, so this only looks.
Result<void> ReleasePreparer::check_cluster(const std::string& hash, const sealed::ClusterSpec& spec) {
  Preparation& out = prepared_[hash];
  if (steady_now() < out.check_at) return {};
  HF_TRY(const std::string document, control_.fetch_manifests(hash + "?proposed=true"));
  HF_TRY(auto release, ClusterRelease::parse(document, spec));
  std::erase_if(release.images, [](const auto& each) { return each.second == sealed::kOwnImage; });
  out.secrets = presence_word(read_trustee_secrets(release, launch_.cluster->secrets_folder).has_value());
  if (out.images != "present")
    out.images = presence_word(Registry(launch_.cluster->registry).require(release.images).has_value());
  out.check_at = steady_now() + kClusterCheckEvery;
  return {};
}

Result<void> ReleasePreparer::delete_unused(const boost::json::value& all) {
  std::set<Hash> needed;
  // Another workload's gateway may be stopped, and then cannot pin the images of its new releases.
  for (const boost::json::value& listed : json_items(all, "workloads")) {
    if (!images_.is_on_machine(json_text(listed, "workload"))) continue;
    for (const boost::json::value& release : release_and_proposals(listed)) {
      HF_TRY(const sealed::WorkloadSpec spec, spec_of(release));
      if (!spec.cluster) std::ranges::copy(spec.images(), std::inserter(needed, needed.end()));
    }
  }
  if (std::exchange(needed_, needed) == needed && steady_now() < delete_at_) return {};
  delete_at_ = steady_now() + kDeleteImagesEvery;
  const std::set<Hash> stored = images_.store().list();
  if (std::ranges::includes(needed, stored)) return {};
  const auto snapshots = control_.snapshots().list();
  if (!snapshots && snapshots.error().slug != "workload.snapshot.expired") HF_CHECK(snapshots);
  for (const SnapshotInfo& snapshot : snapshots.value_or(std::vector<SnapshotInfo>())) {
    for (const Hash& id : stored) {
      // A snapshot does not list an image whose layers were not kept.
      if (std::ranges::count(snapshot.parts, image_part(id)) > 0 || images_.store().find_layout(id).empty())
        needed.insert(id);
    }
  }
  return images_.keep_only(std::move(needed));
}

}  // namespace holdfast::workload
