// holdfast workload run
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>

#include <boost/asio/ip/host_name.hpp>
#include <boost/json.hpp>
#include <boost/url/parse.hpp>
#include <filesystem>
#include <memory>
#include <thread>

#include "agreement/syntax/spelling.h"
#include "base/disk_space.h"
#include "base/file.h"
#include "base/json_access.h"
#include "base/own_program.h"
#include "base/plain.h"
#include "base/service_status.h"
#include "cli/commands/workloads/deliveries.h"
#include "cli/commands/workloads/gateway_service.h"
#include "cli/commands/workloads/workload.h"
#include "dev/dev_gateway.h"
#include "ledger/modules/workloads.h"
#include "workdir/certificate_keeper.h"
#include "workdir/certificates.h"
#include "workdir/config/config.h"
#include "workload/client/own_image.h"
#include "workload/client/release_preparer.h"
#include "workload/client/released_mapping.h"
#include "workload/client/server_control.h"
#include "workload/client/workload_settings.h"
#include "workload/cluster/deployer.h"
#include "workload/cluster/secrets.h"
#include "workload/instance_metrics.h"
#include "workload/runner.h"
#include "workload/sandbox/output_log.h"
#include "workload/snapshots/ahead_copy.h"
#include "workload/snapshots/disk_move.h"
#include "workload/snapshots/lifecycle.h"
#include "workload/snapshots/loader.h"
#include "workload/snapshots/local_disk.h"

namespace holdfast::cli {
namespace {

/// The key of the authority inside a sandbox is discarded at once, so its certificates need no renewal.
constexpr int kSandboxCertificateDays = 36500;
/// In the workload's folder: the image archives of the snapshot that is being restored.
constexpr const char* kRestoredImages = "/scratch/restored";

struct WorkloadRunOptions {
  std::string name, machine, secrets, image_limit, state = kWorkloadStateDefault;
  std::string kubeconfig, network, registry, kubectl, restore, metrics, dev;
  bool is_gateway_only = false;
  std::vector<std::string> loads, images;
  workload::GatewayFlags gateway;
  unsigned stop_timeout_s = 10;
  ClientOptions client;
  GatewayServiceOptions service;
};

/// Gives the workload credentials that only this gateway accepts.
Result<void> add_vault_access(const workload::ServerControl::Settings& settings, workload::Launch& launch) {
  const auto url = boost::urls::parse_uri(settings.server);
  if (!url) return fail(Code::invalid, "cli.client.server", settings.server, "this is not a valid URL");
  constexpr const char* kDomain = "sandbox.internal";
  HF_TRY(const PemPair root, Authority::create(kDomain, kSandboxCertificateDays));
  HF_TRY(const Authority authority, Authority::open(root));
  HF_TRY(const PemPair server,
         authority.issue({workload::kVaultHost, "", {workload::kVaultHost}, kSandboxCertificateDays}));
  HF_TRY(const PemPair client,
         authority.issue(wish_of({Caller::Kind::party, settings.workload}, kDomain, kSandboxCertificateDays)));
  workload::NamedTexts files{{"ca.crt", root.certificate},
                             {"client.crt", client.certificate},
                             {"client.key", client.key},
                             {"server.crt", server.certificate},
                             {"server.key", server.key}};
  const workload::ClusterSetup* const cluster = launch.cluster;
  if (cluster) {
    HF_TRY(files, workload::share_credentials(cluster->kubectl, cluster->deploys ? files : workload::NamedTexts()));
  }
  launch.gateway.vault = {url->host_address(),       url->has_port() ? url->port_number() : std::uint16_t{443},
                          settings.http.credentials, files["server.crt"],
                          files["server.key"],       files["ca.crt"]};
  for (const char* name : {"ca.crt", "client.crt", "client.key"}) launch.pod.credentials[name] = files[name];
  launch.pod.environment = {{"HOLDFAST_SERVER", std::string("https://") + workload::kVaultHost},
                            {"HOLDFAST_CA", "/run/holdfast/ca.crt"},
                            {"HOLDFAST_CERT", "/run/holdfast/client.crt"},
                            {"HOLDFAST_KEY", "/run/holdfast/client.key"}};
  if (!cluster || !cluster->deploys) return {};
  return workload::publish_vault_access(cluster->kubectl, launch.pod.credentials, launch.pod.environment);
}

Result<workload::ServerControl::Settings> control_settings(const WorkloadRunOptions& options,
                                                           const CertificateKeeper& keeper) {
  workload::ServerControl::Settings out;
  out.workload = options.name;
  out.is_cluster = !options.kubeconfig.empty();
  out.machine = options.machine.empty() ? boost::asio::ip::host_name() : options.machine;
  if (!ledger::is_machine_name(out.machine)) {
    return fail(Code::invalid, "cli.usage", "--machine", "expected a name of letters, digits, '-', '_' and '.'");
  }
  HF_TRY(out.http, find_credentials(keeper.client()));
  HF_TRY(out.server, find_server(options.client));
  HF_TRY(out.program, own_program_digest());
  HF_CHECK(keeper.loaded());
  if (out.http.credentials()->gateway_proof.empty()) {
    return fail(Code::invalid, "workload.certificate", out.http.cert_file,
                "this is not a gateway's certificate; create one with 'holdfast key certificate --gateway PARTY' for "
                "the party that the workload runs as, and use it with --as gateway-PARTY");
  }
  return out;
}

/// A mistyped name must not leave a port on its default address, or a host with the system's resolver, unnoticed.
Result<void> check_gateway_names(const workload::GatewayOptions& gateway, const boost::json::value& listed) {
  const auto check = [&listed](const char* option, const std::string& name, const char* list,
                               const char* member) -> Result<void> {
    std::vector<std::string> known;
    for (const boost::json::value& each : json_items(listed, list)) known.push_back(json_text(each, member));
    if (std::ranges::count(known, name) > 0) return {};
    return fail(Code::invalid, "cli.usage", option,
                fmt::format("'{}' is not among the workload's {} in the agreement; it has {}", to_plain(name), list,
                            known.empty() ? "none" : fmt::format("{}", fmt::join(known, ", "))));
  };
  for (const auto& [name, where] : gateway.listen) HF_CHECK(check("--publish", name, "ports", "name"));
  for (const auto& [host, address] : gateway.fixed_addresses) {
    // The destination may come with a later version of the agreement, so this is only a warning.
    if (const Result<void> known = check("--resolve", host, "destinations", "host"); !known)
      print_warning(known.error().text());
  }
  return {};
}

/// One process runs a workload in a state folder, because two would write to the same volumes.
Result<Descriptor> lock_workload(const std::string& folder, bool has_volumes) {
  HF_CHECK(workload::make_folder(folder));
  Descriptor lock(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock || !lock_exclusively(lock.get(), IfLocked::fail)) {
    return fail(Code::conflict, "workload.running", folder,
                "another process runs this workload on this machine; stop it with 'holdfast workload stop'");
  }
  std::error_code ignored;
  std::filesystem::remove_all(folder + "/scratch", ignored);  // A killed process may have left an import behind.
  for (const char* each : {"/scratch", "/inbox"}) HF_CHECK(workload::make_folder(folder + each));
  if (has_volumes) HF_CHECK(workload::prepare_volumes_folder(folder + "/volumes"));
  return lock;
}

/// A folder that is not an image itself stands for the images in it.
void add_image_paths(const std::filesystem::path& path, std::vector<std::string>& out) {
  const std::size_t before = out.size();
  std::error_code ignored;
  if (!exists(path / "index.json", ignored) && !exists(path / "manifest.json", ignored)) {
    for (const auto& file : std::filesystem::directory_iterator(path, ignored)) {
      const bool is_image = file.path().extension() == ".tar" || exists(file.path() / "index.json", ignored);
      if (is_image && !file.path().filename().string().starts_with('.')) out.push_back(file.path());
    }
  }
  if (out.size() == before) out.push_back(path);
}

/// The files given with --image, then those of a snapshot and in the machine's inbox, newest first.
std::vector<std::string> image_candidates(const WorkloadRunOptions& options, const std::string& folder) {
  std::vector<std::filesystem::directory_entry> waiting;
  std::error_code ignored;
  for (const char* each : {kRestoredImages, "/inbox"}) {
    for (const auto& file : std::filesystem::directory_iterator(folder + each, ignored)) waiting.push_back(file);
  }
  std::ranges::sort(waiting, std::greater(), [&ignored](const auto& file) { return file.last_write_time(ignored); });
  std::vector<std::string> out;
  for (const std::string& path : options.images) add_image_paths(path, out);
  for (const auto& file : waiting) add_image_paths(file.path(), out);
  return out;
}

Result<workload::Launch> make_launch(const WorkloadRunOptions& options, const std::string& state, bool as_json) {
  workload::Launch out;
  HF_TRY(out.gateway, workload::gateway_options(options.gateway));
  out.gateway.notify = [as_json](const std::string& message) {
    // Several threads notify, so the line is written with one call.
    print_text((as_json ? boost::json::serialize(boost::json::object{{"message", message}}) : message) + "\n");
    std::fflush(stdout);
  };
  const std::string folder = state + "/workloads/" + options.name;
  out.gateway.nginx_folder = folder + "/nginx";
  if (out.gateway.certificates.empty())
    out.gateway.certificates.push_back({folder + "/https/fullchain.pem", folder + "/https/privkey.pem"});
  out.output_folder = folder;
  HF_CHECK(require_output(options.metrics));
  out.metrics_file = options.metrics.empty() ? folder + "/metrics.prom" : options.metrics;
  out.images_folder = state + "/images";
  out.pod.name = options.name;
  out.pod.runtime_folder = folder + "/run";
  out.pod.volumes_folder = folder + "/volumes";
  out.pod.secrets_folder = options.secrets.empty() ? folder + "/secrets" : options.secrets;
  out.stop_grace = std::chrono::seconds(options.stop_timeout_s);
  const auto output = std::make_shared<workload::OutputLog>(folder);
  out.events.on_output = [output](const std::string& container, std::string_view line) {
    output->append(container, line);
  };
  // The exit code is the workload's choice, so it goes only to its output, which is read on record.
  out.events.on_exit = [output, notify = out.gateway.notify](const sealed::ContainerSpec& container, int exit_code) {
    output->append(container.name, fmt::format("[exited with code {}]", exit_code));
    const bool restarts = container.restarts_after(exit_code);
    const char* const end = exit_code == 0 ? "has finished" : "has failed; 'holdfast workload logs' shows why";
    notify(fmt::format("container '{}' {}", container.name,
                       restarts ? "exited and will be restarted; 'holdfast workload logs' shows why" : end));
    return restarts;
  };
  // Under `dev`, the data is made up, and nobody should have to decide about it.
  if (options.dev.empty()) {
    const std::string state_option = state == kWorkloadStateDefault ? "" : " --state " + shell_word(state);
    out.events.on_undecided = [output, notify = out.gateway.notify, name = options.name,
                               state_option](const std::string& container) {
      std::string text = fmt::format(
          "waiting for a decision: it is unknown whether task '{0}' has done its work on this data. Check the data, "
          "and run 'holdfast workload exec {1} {0} --outcome succeeded{2}' as the trustee, or '--outcome failed' to "
          "run the task again",
          container, name, state_option);
      output->append(container, "[" + text + "]");
      notify(text);
      return text;
    };
  }
  out.events.is_disk_full = [volumes = out.pod.volumes_folder] { return !workload::find_full_disk(volumes).empty(); };
  return out;
}

Result<workload::ClusterSetup> open_cluster(const WorkloadRunOptions& options, const workload::Launch& launch,
                                            const workload::SandboxNetwork& network, workload::ServerControl& control) {
  HF_CHECK(require_input(options.kubeconfig));
  for (const std::string& path : options.images) {
    if (access(path.c_str(), F_OK) != 0) HF_CHECK(require_input(path));
  }
  const std::string kubectl =
      options.kubectl.empty() ? workload::find_program("kubectl", "").value_or("kubectl") : options.kubectl;
  if (access(kubectl.c_str(), X_OK) != 0) {
    return fail(Code::unavailable, "workload.tool.missing", kubectl,
                "install the kubectl of the cluster's version, or give its path with --kubectl");
  }
  const std::string &folder = launch.output_folder, inbox = folder + "/inbox";
  workload::ClusterSetup out{
      {kubectl, options.kubeconfig, folder + "/kubectl-cache", options.name, network.descriptor()},
      !options.is_gateway_only,
      {},
      launch.pod.secrets_folder,
      launch.stop_grace,
      [&control](const std::string& hash) { return control.fetch_manifests(hash); },
      launch.gateway.notify};
  if (options.is_gateway_only) return out;
  if (const auto registry = server::Endpoint::parse(options.registry); !registry || !IpAddress::parse(registry->host)) {
    return fail(Code::invalid, "cli.usage", "--registry",
                "expected the IP-ADDRESS:PORT of the registry inside; a second gateway has --gateway-only instead");
  }
  HF_TRY(const std::string skopeo, workload::find_program("skopeo", "skopeo"));
  HF_TRY(const std::uint64_t bytes_max, parse_image_limit(options.image_limit));
  out.registry = {options.registry + "/" + options.name,
                  skopeo,
                  folder + "/scratch",
                  inbox,
                  network.descriptor(),
                  bytes_max,
                  [&options, folder] { return image_candidates(options, folder); },
                  workload::own_image()};
  HF_CHECK(workload::install_admission(out.kubectl));
  return out;
}

Result<workload::RestoreRequest> restore_request(const std::string& option, const workload::Launch& launch) {
  const auto snapshot = agreement::parse_count(option);
  if (!snapshot && !option.empty() && option != "none" && option != "ahead")
    return fail(Code::invalid, "cli.usage", "--restore", "expected a snapshot's number, 'none' or 'ahead'");
  return workload::RestoreRequest{snapshot.value_or(0), option == "none", launch.pod.secrets_folder,
                                  launch.output_folder + kRestoredImages};
}

/// The id of `--load packed:ID`, or an empty text.
std::string pack_to_load(const WorkloadRunOptions& options) {
  const bool is_pack = options.loads.size() == 1 && options.loads.front().starts_with(kPackedPrefix);
  const std::string id = is_pack ? options.loads.front().substr(kPackedPrefix.size()) : "";
  return from_hex(id) ? id : "";
}

Result<std::vector<workload::LoadOption>> load_options(const WorkloadRunOptions& options) {
  if (!pack_to_load(options).empty() && options.kubeconfig.empty()) return {};
  if (!options.loads.empty() && (options.is_gateway_only || (!options.restore.empty() && options.restore != "none")))
    return fail(Code::invalid, "cli.usage", "--load", "this excludes --gateway-only, and any --restore but 'none'");
  return workload::parse_load_options(options.loads);
}

/// A gateway that restarts after a handover starts nothing, but the successor may still ask it to delete the volumes.
Result<int> await_volume_deletion(const workload::SnapshotSetup& setup, workload::ServerControl& control, Error moved) {
  HF_TRY(const workload::VolumeState state, setup.data.read_state());
  if (!workload::awaits_deletion(state)) return std::unexpected<Error>(std::move(moved));
  setup.notify("the workload has been handed over; its volumes stay until the successor asks for their deletion");
  while (!control.fetch_release()) {
    HF_TRY(const bool is_deleted, workload::delete_volumes_if_asked(setup, state));
    if (is_deleted) return exit_ok;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  return fail(Code::unavailable, "workload.interrupted", "", "the server serves again; run this command again");
}

/// Returns once the successor's server runs. The copy is null if its snapshot has expired by then.
Result<std::unique_ptr<workload::AheadCopy>> restore_ahead(const workload::Launch& launch,
                                                           workload::ServerControl& control) {
  const auto data = workload::open_local_data(launch);
  HF_TRY(auto copy, workload::AheadCopy::receive(launch, *data, STDIN_FILENO));
  launch.gateway.notify("restored ahead; waiting for the server. The copy ends with this process, or at " +
                        to_rfc3339(copy->until()));
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
    if (copy && SystemClock().now() >= copy->until()) {
      copy.reset();
      launch.gateway.notify("deleted the copy, because its snapshot has expired");
    }
    const auto release = control.fetch_release();
    if (release || release.error().code != Code::unavailable) return copy;
  }
}

/// Under systemd, repeats `attempt` while `may_pass` accepts its error. Restarts would fill the journal instead.
template <class Attempt>
auto wait_as_service(const workload::Launch& launch, const Attempt& attempt,
                     const std::function<bool(const Error&)>& may_pass) {
  for (WaitStatus waiting;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    auto out = attempt();
    if (out || !has_service_manager() || !may_pass(out.error())) return out;
    if (waiting.set(out.error(), "the server")) launch.gateway.notify(describe_wait(out.error(), "the server"));
  }
}

/// A deployer does not wait for a release, because it must remove the pods of a withdrawn one.
Result<sealed::ModuleStatement> await_release(const WorkloadRunOptions& options, const workload::Launch& launch,
                                              workload::ServerControl& control) {
  const auto may_pass = [&options](const Error& error) {
    if (error.slug == "workload.release") return options.kubeconfig.empty() || options.is_gateway_only;
    return error.slug == "workload.undeclared" || error.code == Code::unauthenticated ||
           (error.code == Code::unavailable && error.slug != "handover.moved");
  };
  return wait_as_service(
      launch, [&control] { return control.fetch_release(); }, may_pass);
}

/// The operator may believe that it has changed these.
void note_own_secrets(const workload::Launch& launch, const sealed::WorkloadSpec& spec) {
  std::set<std::string> names;
  for (const sealed::ContainerSpec& container : spec.containers) {
    for (const auto& [name, commitment] : container.secret_commitments) {
      if (container.secret_file(launch.pod.secrets_folder, name) == name) names.insert(name);
    }
  }
  if (names.empty()) return;
  launch.gateway.notify(fmt::format("the files in {} are used in place of the uploaded secrets {}",
                                    launch.pod.secrets_folder, fmt::join(names, ", ")));
}

/// Runs `first` and each later release.
Result<void> follow_releases(const WorkloadRunOptions& options, workload::Launch& launch,
                             const workload::SandboxNetwork& network, workload::ServerControl& control,
                             workload::WorkloadImages& images, const Result<sealed::ModuleStatement>& first) {
  std::uint32_t announced = 0;
  const auto unpack = [&](const Result<sealed::ModuleStatement>& fetched,
                          const std::vector<std::string>& named) -> Result<sealed::WorkloadSpec> {
    HF_TRY(const sealed::ModuleStatement statement, fetched);
    sealed::WorkloadSpec spec = statement.workload.value_or(sealed::WorkloadSpec{});
    if (!launch.cluster) {
      HF_CHECK(images.require(spec, named));
      HF_CHECK(launch.fetch_secrets(spec, launch.pod.secrets_folder));
      std::error_code ignored;
      std::filesystem::remove_all(launch.output_folder + kRestoredImages, ignored);
    }
    if (std::exchange(announced, statement.version) != statement.version) {
      launch.gateway.notify(fmt::format("starting {} version {} on {}", options.name, announced, launch.machine));
      note_own_secrets(launch, spec);
    }
    return spec;
  };
  bool has_waited = false;
  const auto may_pass = [&](const Error& error) {
    if (!first || (error.slug != "workload.image.digest" && !is_out_of_space(error))) return false;
    // A new start fetches a snapshot's images again.
    if (launch.snapshots && launch.snapshots->state.is_restoring() && !is_out_of_space(error)) return false;
    has_waited = true;
    const Result<sealed::ModuleStatement> current = control.fetch_release();
    return current && current->module == first->module;
  };
  const auto unpack_first = [&] { return unpack(first, options.images); };
  HF_TRY(launch.spec, wait_as_service(launch, unpack_first, may_pass));
  // Another machine may have saved or restored a snapshot since the volumes were checked.
  if (has_waited)
    return fail(Code::unavailable, "workload.interrupted", "",
                "the images are imported; the unit restarts to use them");
  workload::Review review(images.store());
  launch.review = std::bind_front(&workload::Review::answer, &review);
  const workload::ReleasePreparer preparer(launch, control, images, review);
  // The files of --image may have been deleted since the start.
  return workload::run_instance(launch, network, control, [&] { return unpack(control.fetch_release(), {}); });
}

/// The version that serves in place of the one in force, or 0.
std::uint32_t version_during_hold(const boost::json::value& listed) {
  const std::uint64_t serving = json_number(json_member(listed, "serving"), "version");
  return serving < json_number(json_member(listed, "release"), "version") ? static_cast<std::uint32_t>(serving) : 0;
}

void attach_snapshots(workload::Launch& launch, workload::SnapshotSetup& snapshots, workload::ServerControl& control,
                      workload::WorkloadImages& images) {
  snapshots.schema_check = workload::schema_check_of;
  snapshots.fetch_held = [&launch, &control, &images](std::uint32_t version) -> Result<sealed::WorkloadSpec> {
    HF_TRY(const sealed::ModuleStatement held, control.fetch_held(version));
    sealed::WorkloadSpec next = held.workload.value_or(sealed::WorkloadSpec{});
    HF_CHECK(images.require_beside(next));
    HF_CHECK(launch.fetch_secrets(next, launch.pod.secrets_folder));
    return next;
  };
  launch.snapshots = &snapshots;
}

/// Decides what the volumes begin with: their present data, a snapshot, the files of --load, or a pack.
Result<workload::VolumeState> prepare_data(const WorkloadRunOptions& options, const workload::Launch& launch,
                                           workload::SnapshotSetup& snapshots, const sealed::WorkloadSpec& spec,
                                           const workload::RestoreRequest& restore, const Deliveries& deliveries) {
  HF_TRY(const auto loads, load_options(options));
  const auto prepare = [&] {
    const std::string pack = pack_to_load(options);
    // A snapshot that the trustee names comes before a pack that has stayed among the unit's options.
    if (pack.empty() || restore.snapshot != 0) return workload::prepare_load(snapshots, spec, restore, loads);
    return deliveries.prepare_pack(snapshots, spec, restore, pack);
  };
  return launch.cluster ? prepare() : workload::follow_move(snapshots, restore, prepare);
}

workload::WorkloadImages::Settings image_settings(const WorkloadRunOptions& options, const workload::Launch& launch,
                                                  const std::string& state, std::uint64_t bytes_max,
                                                  const Deliveries& deliveries) {
  return {state,
          options.name,
          bytes_max,
          [&] { return image_candidates(options, launch.output_folder); },
          launch.gateway.notify,
          workload::own_image(),
          std::bind_front(&Deliveries::download_image, &deliveries)};
}

Result<int> run_workload(const WorkloadRunOptions& options, bool as_json) {
  HF_CHECK(check_workload_name(options.name));
  std::error_code ignored;
  const std::string state =
      std::filesystem::weakly_canonical(std::filesystem::absolute(options.state, ignored), ignored);
  HF_TRY(workload::Launch launch, make_launch(options, state, as_json));
  HF_TRY(workload::RestoreRequest restore, restore_request(options.restore, launch));
  HF_CHECK(load_options(options));
  HF_CHECK(workload::prepare_host(options.kubeconfig.empty()));
  prctl(PR_SET_DUMPABLE, 0);  // A core dump would hold keys and the workload's traffic.
  HF_TRY(const auto keeper, CertificateKeeper::start(options.client, state, launch.gateway.notify));
  HF_TRY(const workload::ServerControl::Settings settings, control_settings(options, *keeper));
  HF_TRY(launch.gateway.dev, dev::open_dev_access(options.dev, options.client, print_event));
  workload::ServerControl control(settings);
  launch.machine = settings.machine;
  const std::string folder = state + "/workloads/" + options.name;
  // A cluster's pods outlive this process, so it must remove those of a withdrawn release before it exits.
  const auto must_remove_pods = [&](const auto& result) {
    return settings.is_cluster && !options.is_gateway_only && !result && result.error().slug == "workload.release" &&
           json_member(control.listed(), "release").is_null();
  };
  Descriptor lock;
  std::unique_ptr<workload::AheadCopy> ahead;
  if (options.restore == "ahead") {
    if (settings.is_cluster) return fail(Code::invalid, "cli.usage", "--restore", "'ahead' works only under runc");
    HF_TRY(lock, lock_workload(folder, true));
    HF_TRY(ahead, restore_ahead(launch, control));
  }
  const Result<sealed::ModuleStatement> release = await_release(options, launch, control);
  const bool has_moved = !release && release.error().slug == "handover.moved" && !options.is_gateway_only;
  if (!must_remove_pods(release) && !has_moved) HF_CHECK(release);
  if (!has_moved) HF_CHECK(check_gateway_names(launch.gateway, control.listed()));
  // With --restore, the trustee has decided that the data is to be here.
  if (release && !settings.is_cluster && options.restore.empty())
    HF_CHECK(workload::require_mounted(control.snapshots(), settings.machine, launch.pod.volumes_folder));
  if (!lock) {
    HF_TRY(lock, lock_workload(folder, !settings.is_cluster));
  }
  static_cast<void>(workload::write_stopped_metrics(launch));  // The instance reports a failure to write.
  HF_TRY(const auto network,
         settings.is_cluster ? workload::SandboxNetwork::attach(options.network) : workload::SandboxNetwork::create());
  workload::ClusterSetup cluster;
  if (settings.is_cluster) {
    HF_TRY(cluster, open_cluster(options, launch, network, control));
    launch.cluster = &cluster;
  }
  const auto data = settings.is_cluster ? workload::open_cluster_data(cluster) : workload::open_local_data(launch);
  workload::SnapshotSetup snapshots{control.snapshots(), *data, options.name, settings.machine, launch.gateway.notify};
  if (has_moved) return await_volume_deletion(snapshots, control, release.error());
  HF_TRY(const std::uint64_t image_bytes_max, parse_image_limit(options.image_limit));
  const Deliveries deliveries(keeper->client(), options.name, folder, launch.gateway.notify);
  launch.fetch_secrets = std::bind_front(&Deliveries::fetch_secrets, &deliveries);
  workload::WorkloadImages images(image_settings(options, launch, state, image_bytes_max, deliveries));
  launch.mirror_image = [&images] { return images.require_own(); };
  if (release) HF_CHECK(images.pin_release(release->workload.value_or(sealed::WorkloadSpec{})));
  if (release && !options.is_gateway_only) {
    const sealed::WorkloadSpec spec = release->workload.value_or(sealed::WorkloadSpec{});
    restore.held_after = version_during_hold(control.listed());
    HF_TRY(snapshots.state, prepare_data(options, launch, snapshots, spec, restore, deliveries));
    if (ahead) HF_CHECK(ahead->adopt(snapshots, spec));
    attach_snapshots(launch, snapshots, control, images);
  }
  HF_CHECK(add_vault_access(settings, launch));
  const Result<void> ended = follow_releases(options, launch, network, control, images, release);
  if (must_remove_pods(ended)) HF_CHECK(workload::Deployer(cluster).remove_all());
  HF_CHECK(ended);
  launch.gateway.notify("stopped " + options.name);
  return exit_ok;
}

}  // namespace

void add_workload_run(CLI::App& group, Session& session) {
  const auto options = std::make_shared<WorkloadRunOptions>();
  CLI::App* run = add_command(
      group, session, "run", "Run the released version of a workload on this machine, confined; needs root",
      "  sudo holdfast workload run\n"
      "  sudo holdfast workload run site --publish web=0.0.0.0:443 --as gateway-app-us",
      [&group, &session, options] {
        if (!options->name.empty() && !options->service.is_wanted) return run_workload(*options, session.json);
        const SiteFlags flags{options->state == kWorkloadStateDefault ? "" : options->state, options->gateway};
        return run_as_service(*group.get_subcommand("run"), options->name, options->client, flags, options->service);
      });
  run->add_option("NAME", options->name, "Name of the workload in the agreement; without it, as --service");
  run->add_flag("--service", options->service.is_wanted, "Set up and start the workload's unit, with these options");
  add_gateway_service_options(*run, options->service);
  const auto add_list = [run](const char* name, std::vector<std::string>& values, const char* what) {
    run->add_option(name, values, what)->allow_extra_args(false);
  };
  add_list("--image", options->images, "Image file, OCI layout, or folder of these, to import as needed; repeatable");
  add_list("--load", options->loads,
           "Fill a new volume from a folder, tar file or dump: VOLUME=PATH; repeatable. Or load a pack: packed:ID");
  add_list("--publish", options->gateway.publish,
           "Where a published port listens: NAME=ADDRESS:PORT (default: on 127.0.0.1)");
  add_list("--https-cert", options->gateway.https_certificates,
           "Certificate chain for HTTPS ports; repeatable (default: STATE/workloads/NAME/https/fullchain.pem)");
  add_list("--https-key", options->gateway.https_keys,
           "Private key of each --https-cert (default: STATE/workloads/NAME/https/privkey.pem)");
  add_list("--allow-address", options->gateway.allowed,
           "Private, local or link-local range that destinations may resolve to");
  add_list("--own-address", options->gateway.own,
           "Public range of the trustee, which destinations must not resolve to");
  add_list("--resolve", options->gateway.resolve, "Use a fixed address for a destination's host: HOST=ADDRESS");
  run->add_option("--state", options->state,
                  "Folder for images, volumes and output (default: /var/lib/holdfast-workloads)");
  run->add_option("--secrets", options->secrets,
                  "Folder with one file for each secret (default: STATE/workloads/NAME/secrets)");
  run->add_option("--metrics", options->metrics, "Prometheus text file (default: STATE/workloads/NAME/metrics.prom)");
  run->add_option("--machine", options->machine, "Name of this machine in the public log (default: the host name)");
  CLI::Option* const restore =
      run->add_option("--restore", options->restore,
                      "Snapshot to restore if there are no volumes: its number, none, or ahead to read the output of "
                      "'takeover --restore-ahead' (default: the newest good one)");
  run->add_option("--stop-timeout", options->stop_timeout_s, "Seconds that containers get to stop (default: 10)")
      ->check(whole_number());
  CLI::Option* const kubeconfig = run->add_option("--kubeconfig", options->kubeconfig,
                                                  "Administrator's credentials for the workload's Kubernetes cluster");
  kubeconfig->needs(run->add_option("--network", options->network,
                                    "Network namespace that has the interface on the cluster's network")
                        ->needs(kubeconfig));
  CLI::Option* const registry =
      run->add_option("--registry", options->registry, "ADDRESS:PORT of the image registry on the cluster's network")
          ->needs(kubeconfig);
  run->add_flag("--gateway-only", options->is_gateway_only, "Relay for a cluster that another machine deploys to")
      ->needs(kubeconfig)
      ->excludes(registry)
      ->excludes(restore);
  run->add_option("--kubectl", options->kubectl, "Path of kubectl (default: from the system's folders)")
      ->needs(kubeconfig);
  run->add_option("--dev", options->dev, "Internal settings from 'holdfast dev'; refused elsewhere");
  add_image_limit(*run, options->image_limit);
  add_client_options(*run, options->client);
}

}  // namespace holdfast::cli
