#include "workload/sandbox/bundle.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>

#include "base/file.h"
#include "base/hash.h"
#include "base/secret.h"
#include "workload/image/stop_signal.h"
#include "workload/sandbox/apparmor.h"
#include "workload/sandbox/container_names.h"
#include "workload/sandbox/rootfs.h"
#include "workload/sandbox/seccomp.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr std::size_t kSecretBytesMax = 1U << 20;
constexpr rlim_t kOpenFilesMax = 65536;
constexpr std::uint64_t kCpuPeriodUs = 100'000;
constexpr const char* kInitPath = "/dev/init";

json::array string_array(const std::vector<std::string>& texts) { return json::array(texts.begin(), texts.end()); }

/// What an entry point needs to give files to a user and become that user. DAC_OVERRIDE and FOWNER let it reach those
/// files at its next start, and KILL lets a master process signal its workers. Redis's entry point empties its
/// bounding set, which takes SETPCAP.
json::array root_capabilities() {
  return {"CAP_CHOWN", "CAP_DAC_OVERRIDE", "CAP_FOWNER", "CAP_KILL", "CAP_SETGID", "CAP_SETPCAP", "CAP_SETUID"};
}

/// The same for each start from one state folder, so that a later start finds the groups that a crash left behind.
std::vector<std::string> cgroup_names(const PodSetup& pod, const std::string& container) {
  const std::string name =
      fmt::format("holdfast-{}-{}-{}", pod.name, container, to_hex(sha256(pod.runtime_folder).view()).substr(0, 8));
  return {name, name + "-1"};
}

/// Fails if this machine cannot run the container in a user namespace.
Result<Descriptor> id_mapping_for(const sealed::ContainerSpec& container, const UnpackedImage& image,
                                  const PodSetup& pod) {
  HF_TRY(Descriptor mapping, create_id_mapping());
  HF_CHECK(check_id_mapping(image.rootfs, mapping.get()));
  for (const auto& [path, name] : container.volumes) {
    const std::string volume = pod.volumes_folder + "/" + name;
    std::error_code unknown;
    HF_CHECK(check_id_mapping(std::filesystem::exists(volume, unknown) ? volume : pod.volumes_folder, mapping.get()));
  }
  return mapping;
}

/// Paths in the configuration are relative to the bundle, which runc sees at kExposedFolder.
class BundleWriter {
 public:
  BundleWriter(Bundle& bundle, const UnpackedImage& image, const PodSetup& pod, ContainerUser user)
      : bundle_(bundle),
        container_(bundle.spec),
        image_(image),
        pod_(pod),
        user_(std::move(user)),
        folder_(bundle.folder.path()) {}
  ~BundleWriter() {
    for (auto& each : secrets_) wipe(each.second);
  }

  Result<void> write(const SandboxNetwork& network) {
    if (Result<Descriptor> mapping = id_mapping_for(container_, image_, pod_)) {
      mapping_ = *std::move(mapping);
    } else {
      bundle_.no_user_namespace = mapping.error().what;
    }
    // Without an overlay, runc would create the files' mount points in the image, which other containers share.
    if (!container_.files.empty()) bundle_.overlay_scratch = folder_;
    if (container_.has_writable_root) bundle_.overlay_scratch = pod_.roots_folder;
    HF_CHECK(
        bind_folder(image_.rootfs, folder_ + (bundle_.overlay_scratch.empty() ? "/rootfs" : "/image"), mapping_.get()));
    HF_CHECK(network.mount_sysfs(folder_ + "/sys"));
    add_system_mounts();
    HF_CHECK(add_name_files());
    HF_CHECK(add_secrets());
    for (const auto& [path, volume] : container_.volumes) HF_CHECK(add_volume(path, volume));
    HF_CHECK(add_files());
    if (container_.has_init) HF_CHECK(add_init());
    json::array mounts;
    for (auto& [path, mount] : mounts_) mounts.push_back(std::move(mount));
    const json::object config{{"ociVersion", "1.0.2"},
                              {"hostname", host_name_of(container_, pod_.name)},
                              {"root", json::object{{"path", "rootfs"}, {"readonly", !container_.has_writable_root}}},
                              {"process", process()},
                              {"mounts", std::move(mounts)},
                              {"linux", isolation()}};
    return write_file(folder_ + "/config.json", json::serialize(config), 0600);
  }

 private:
  /// Outside a user namespace, capabilities would be those of the host's root.
  bool can_change_user() const { return mapping_ && user_.uid == 0; }

  void add_mount(const std::string& path, const std::string& type, const std::string& source,
                 const std::vector<std::string>& options) {
    mounts_[path] = {{"destination", path}, {"type", type}, {"source", source}, {"options", string_array(options)}};
  }
  void bind_read_only(const std::string& path, const std::string& source) {
    add_mount(path, "bind", source, {"bind", "ro", "nosuid", "nodev", "noexec"});
  }

  void add_system_mounts() {
    add_mount("/proc", "proc", "proc", {"nosuid", "noexec", "nodev"});
    add_mount("/dev", "tmpfs", "tmpfs", {"nosuid", "mode=755", "size=65536k"});
    add_mount("/dev/pts", "devpts", "devpts", {"nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620"});
    std::vector<std::string> shm{"nosuid", "noexec", "nodev", "mode=1777"};
    if (container_.shm_bytes != 0) shm.push_back(fmt::format("size={}", container_.shm_bytes));
    add_mount("/dev/shm", "tmpfs", "shm", shm);
    bind_read_only("/sys", "sys");
    // Java and Node size their heaps by the limit that they read here.
    add_mount("/sys/fs/cgroup", "cgroup", "cgroup", {"nosuid", "noexec", "nodev", "ro"});
    std::vector<std::string>& writable = bundle_.tmpfs;
    if (!container_.has_writable_root) writable = empty_cache_folders(image_.rootfs);
    // A folder of the cache stays in a volume that covers it.
    for (const auto& volume : container_.volumes) {
      std::erase_if(writable, [&volume](const std::string& path) { return path.starts_with(volume.first + "/"); });
    }
    writable.insert(writable.end(), container_.tmpfs.begin(), container_.tmpfs.end());
    writable.insert(writable.end(), {"/tmp", "/run"});
    std::erase_if(writable, [this](const std::string& path) { return container_.volumes.contains(path); });
    // Their pages count against the container's memory limit.
    for (const std::string& path : writable) {
      add_mount(path, "tmpfs", "tmpfs",
                {"nosuid", "nodev", "tmpcopyup", "mode=1777", fmt::format("uid={}", user_.uid),
                 fmt::format("gid={}", user_.gid)});
    }
  }

  Result<void> add_name_files() {
    bind_read_only("/etc/hosts", "hosts");
    bind_read_only("/etc/resolv.conf", "resolver");
    HF_CHECK(write_hosts(bundle_, ""));
    // Without this option, a resolver first appends the host name's domain, and that name could get an answer too.
    return write_file(folder_ + "/resolver", "nameserver 127.0.0.53\noptions ndots:0\n");
  }

  Result<void> write_own_file(const std::string& path, std::string_view content, std::uint64_t mode) const {
    HF_CHECK(write_file(path, content, 0600));
    const std::uint32_t first_id = mapping_ ? kFirstHostId : 0;
    if (chown(path.c_str(), first_id + user_.uid, first_id + user_.gid) == 0 &&
        chmod(path.c_str(), static_cast<mode_t>(mode)) == 0)
      return {};
    return system_failure("change the owner of " + path);
  }

  /// The user to which an entry point changes is not known, so every user of that container can read its secrets.
  unsigned secret_mode() const { return can_change_user() ? 0444 : 0400; }

  Result<void> write_secret(const std::string& folder, const std::string& name, std::string_view content) const {
    return write_own_file(fmt::format("{}/{}/{}", folder_, folder, name), content, secret_mode());
  }

  Result<void> add_secrets() {
    for (const std::string folder : {"secrets", "holdfast"}) {
      HF_CHECK(make_folder(folder_ + "/" + folder, 0755));
      bind_read_only("/run/" + folder, folder);
    }
    for (const auto& [name, content] : pod_.credentials) HF_CHECK(write_secret("holdfast", name, content));
    for (const std::string& name : container_.all_secrets()) {
      const std::string path = pod_.secrets_folder + "/" + container_.secret_file(pod_.secrets_folder, name);
      Result<std::string> content = read_file(path, kSecretBytesMax);
      if (!content && content.error().code == Code::not_found) {
        return fail(Code::not_found, "workload.secret.missing", path,
                    "container '" + container_.name + "' needs the secret " + name +
                        (container_.secret_commitments.contains(name)
                             ? "; the operator sends it again by repeating 'holdfast workload submit'"
                             : "; create the file, or name its folder with --secrets"));
      }
      HF_CHECK(content);
      bundle_.secrets_digest = sha256({bundle_.secrets_digest.view(), *content});
      secrets_[name] = *std::move(content);
    }
    for (const std::string& name : container_.secrets) HF_CHECK(write_secret("secrets", name, secrets_.at(name)));
    HF_TRY(bundle_.substituted, substitute_secrets(container_, secrets_));
    return {};
  }

  Result<void> add_volume(const std::string& path, const std::string& name) {
    const std::string volume = pod_.volumes_folder + "/" + name, source = fmt::format("volume-{}", mounts_.size());
    std::vector<std::string> options{"bind"};
    if (container_.read_only.contains(path)) options.insert(options.end(), {"ro", "nosuid", "nodev"});
    add_mount(path, "bind", source, options);
    return bind_folder(volume, folder_ + "/" + source, mapping_.get());
  }

  Result<void> add_files() {
    if (container_.files.empty()) return {};
    const std::string tree = folder_ + "/files";
    // runc cannot create a mount point in a read-only folder.
    for (const auto& volume : container_.volumes) HF_CHECK(make_folder(tree + volume.first, 0755));
    for (const std::string& path : container_.tmpfs) HF_CHECK(make_folder(tree + path, 0755));
    for (const auto& [path, file] : container_.files) {
      const std::string parent = path.substr(0, path.rfind('/'));
      const bool is_folder = file.kind == sealed::FileSpec::Kind::folder, is_among_secrets = parent == "/run/secrets";
      HF_CHECK(make_folder(tree + (is_folder ? path : parent), 0755));
      if (!is_among_secrets && !container_.files.contains(parent))
        add_mount(path, "bind", "files" + path, {"bind", "ro", "nosuid", "nodev"});
      if (is_folder) continue;
      const bool is_secret = file.kind == sealed::FileSpec::Kind::secret;
      const unsigned usual_mode = is_secret ? secret_mode() : 0644;
      HF_CHECK(write_own_file(is_among_secrets ? folder_ + "/secrets" + path.substr(parent.size()) : tree + path,
                              is_secret ? secrets_.at(file.data) : file.data, file.mode != 0 ? file.mode : usual_mode));
    }
    return {};
  }

  /// The container gets a copy, so that it holds no file of the host.
  Result<void> add_init() {
    HF_TRY(const std::string path, find_program("tini-static", "tini"));
    HF_TRY(const std::string program, read_file(path));
    add_mount(kInitPath, "bind", "init", {"bind", "ro", "nosuid", "nodev"});
    return write_own_file(folder_ + "/init", program, 0555);
  }

  json::array arguments() const {
    std::vector<std::string> words = container_.command.empty() ? image_.config.command : bundle_.substituted.command;
    if (container_.has_init) words.insert(words.begin(), {kInitPath, "--"});
    return string_array(words);
  }

  json::array environment() const {
    std::map<std::string, std::string> variables{
        {"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}};
    // Docker always sets this. Earlier releases lack it, and some servers would begin to listen only at that name.
    if (container_.network.is_bridged || !container_.hostname.empty())
      variables["HOSTNAME"] = host_name_of(container_, pod_.name);
    for (const std::string& each : image_.config.environment) {
      const std::size_t equals = each.find('=');
      if (equals != std::string::npos && equals > 0) variables[each.substr(0, equals)] = each.substr(equals + 1);
    }
    for (const auto* overrides : {&std::as_const(bundle_.substituted.environment), &pod_.environment}) {
      for (const auto& [name, value] : *overrides) variables[name] = value;
    }
    json::array out;
    for (const auto& [name, value] : variables) out.emplace_back(fmt::format("{}={}", name, value));
    return out;
  }

  json::object process() const {
    rlimit own{};
    getrlimit(RLIMIT_NOFILE, &own);
    const auto limit = [](const char* type, rlim_t value) {
      return json::object{{"type", type}, {"soft", value}, {"hard", value}};
    };
    rlimit core{};
    getrlimit(RLIMIT_CORE, &core);
    json::array limits;
    limits.push_back(limit("RLIMIT_NOFILE", std::min(own.rlim_max, kOpenFilesMax)));
    // The kernel pipes a core dump to the host's handler whatever the limit is, unless it is 1 (fs/coredump.c).
    limits.push_back(limit("RLIMIT_CORE", std::min<rlim_t>(core.rlim_max, 1)));
    json::object capabilities;
    for (const char* set : {"inheritable", "ambient"}) capabilities[set].emplace_array();
    for (const char* set : {"bounding", "effective", "permitted"})
      capabilities[set] = can_change_user() ? root_capabilities() : json::array();
    json::object user{{"uid", user_.uid}, {"gid", user_.gid}};
    user["additionalGids"] = json::array(user_.groups.begin(), user_.groups.end());
    const std::string& workdir = container_.workdir.empty() ? image_.config.workdir : container_.workdir;
    json::object out{{"terminal", false},
                     {"user", std::move(user)},
                     {"args", arguments()},
                     {"env", environment()},
                     {"cwd", workdir.starts_with('/') ? workdir : "/" + workdir},
                     {"capabilities", std::move(capabilities)},
                     {"noNewPrivileges", true},
                     {"apparmorProfile", load_container_profile()},
                     {"rlimits", std::move(limits)}};
    if (pod_.is_expendable) out["oomScoreAdj"] = 1000;
    return out;
  }

  /// The network namespace is not listed: runc itself is started inside the sandbox's. It belongs to the host's user
  /// namespace, so a container's capabilities do not apply to it.
  json::object isolation() const {
    json::array namespaces, devices;
    for (const char* type : {"pid", "ipc", "uts", "mount", "cgroup"})
      namespaces.emplace_back(json::object()).as_object()["type"] = type;
    json::array ids;
    if (mapping_) {
      namespaces.emplace_back(json::object()).as_object()["type"] = "user";
      ids.push_back(json::object{{"containerID", 0}, {"hostID", kFirstHostId}, {"size", kMappedIds}});
    }
    devices.push_back(json::object{{"allow", false}, {"access", "rwm"}});
    json::object resources{
        {"devices", std::move(devices)},
        {"memory", json::object{{"limit", container_.memory_bytes}, {"swap", container_.memory_bytes}}}};
    resources["pids"].emplace_object()["limit"] = container_.processes;
    if (container_.millicpus != 0)
      resources["cpu"] = json::object{{"quota", container_.millicpus * kCpuPeriodUs / 1000}, {"period", kCpuPeriodUs}};
    return {
        {"namespaces", std::move(namespaces)},
        {"uidMappings", ids},
        {"gidMappings", ids},
        {"cgroupsPath", bundle_.cgroups.at(static_cast<std::size_t>(bundle_.slot))},
        {"resources", std::move(resources)},
        {"seccomp", seccomp_profile()},
        {"maskedPaths", string_array({"/proc/acpi", "/proc/asound", "/proc/interrupts", "/proc/kcore", "/proc/keys",
                                      "/proc/latency_stats", "/proc/sched_debug", "/proc/scsi", "/proc/timer_list",
                                      "/proc/timer_stats", "/sys/devices/virtual/powercap", "/sys/firmware"})},
        {"readonlyPaths", string_array({"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"})}};
  }

  Bundle& bundle_;
  const sealed::ContainerSpec& container_;
  const UnpackedImage& image_;
  const PodSetup& pod_;
  ContainerUser user_;
  std::string folder_;
  std::map<std::string, std::string> secrets_;
  Descriptor mapping_;                          ///< invalid without a user namespace
  std::map<std::string, json::object> mounts_;  ///< by path, so that a folder is mounted before what is below it
};

}  // namespace

Result<Bundle> write_bundle(const sealed::ContainerSpec& container, const UnpackedImage& image, const PodSetup& pod,
                            const SandboxNetwork& network, int slot) {
  if (container.command.empty() && image.config.command.empty()) {
    return fail(Code::invalid, "workload.command", container.name,
                "the image has no entry point or command, so the container needs a 'command'");
  }
  HF_TRY(const ContainerUser user,
         resolve_user(image.rootfs, container.user.empty() ? image.config.user : container.user));
  HF_TRY(const int stop_signal,
         parse_stop_signal(container.stop_signal.empty() ? image.config.stop_signal : container.stop_signal,
                           container.name));
  HF_TRY(PrivateTmpfs folder,
         PrivateTmpfs::create(fmt::format("{}/{}.{}", pod.runtime_folder, container.name, slot), "mode=711"));
  Bundle out{container, std::move(folder), slot, cgroup_names(pod, container.name), stop_signal};
  HF_CHECK(BundleWriter(out, image, pod, user).write(network));
  return out;
}

Result<void> write_hosts(const Bundle& bundle, std::string_view text) {
  // The container has this very file mounted, so it is not replaced by another one.
  const std::string path = bundle.folder.path() + "/hosts";
  const Descriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  if (file && write_all(file.get(), text) && ftruncate(file.get(), std::ssize(text)) == 0) return {};
  return system_failure("write " + path);
}

Result<std::unique_ptr<Overlay>> mount_root(const Bundle& bundle) {
  if (bundle.overlay_scratch.empty()) return nullptr;
  const std::string& folder = bundle.folder.path();
  auto out = Overlay::create(folder + "/image", bundle.overlay_scratch, folder + "/rootfs");
  if (out) return out;
  // Some file systems, such as NFS or another overlay, cannot hold the changes. They then stay in memory.
  return Overlay::create(folder + "/image", folder, folder + "/rootfs");
}

}  // namespace holdfast::workload
