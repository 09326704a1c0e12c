#include "workload/sandbox/bundle.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <csignal>
#include <cstring>
#include <filesystem>

#include "base/file.h"
#include "base/hash.h"
#include "base/secret.h"
#include "workload/sandbox/rootfs.h"
#include "workload/sandbox/seccomp.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

constexpr std::size_t kSecretBytesMax = 1U << 20;
constexpr rlim_t kOpenFilesMax = 65536;

json::array string_array(const std::vector<std::string>& texts) { return json::array(texts.begin(), texts.end()); }

int parse_stop_signal(const std::string& text) {
  for (int number = 1; number < SIGRTMIN; ++number) {
    const char* name = sigabbrev_np(number);
    if (name && (text == std::to_string(number) || text == name || text == std::string("SIG") + name)) return number;
  }
  return SIGTERM;
}

class BundleWriter {
 public:
  BundleWriter(const sealed::ContainerSpec& container, const UnpackedImage& image, const PodSetup& pod,
               ContainerUser user)
      : container_(container),
        image_(image),
        pod_(pod),
        user_(user),
        folder_(pod.runtime_folder + "/" + container.name) {}

  Result<Bundle> write() {
    HF_CHECK(make_folder(folder_));
    add_system_mounts();
    HF_CHECK(add_name_files());
    HF_CHECK(add_secrets());
    for (const auto& [path, volume] : container_.volumes) HF_CHECK(add_volume(path, volume));
    json::array mounts;
    for (auto& [path, mount] : mounts_) mounts.push_back(std::move(mount));
    const json::object config{{"ociVersion", "1.0.2"},
                              {"hostname", pod_.name.substr(0, 63)},
                              {"root", json::object{{"path", image_.rootfs}, {"readonly", true}}},
                              {"process", process()},
                              {"mounts", std::move(mounts)},
                              {"linux", isolation()}};
    HF_CHECK(write_file(folder_ + "/config.json", json::serialize(config), 0600));
    return Bundle{container_.name, folder_, parse_stop_signal(image_.config.stop_signal), cgroup_name()};
  }

 private:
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
    add_mount("/dev/shm", "tmpfs", "shm", {"nosuid", "noexec", "nodev", "mode=1777"});
    add_mount("/sys", "sysfs", "sysfs", {"nosuid", "noexec", "nodev", "ro"});
    // Java and Node size their heaps by the limit that they read here.
    add_mount("/sys/fs/cgroup", "cgroup", "cgroup", {"nosuid", "noexec", "nodev", "ro"});
    std::vector<std::string> writable = container_.tmpfs;
    writable.insert(writable.end(), {"/tmp", "/run"});
    // Their pages count against the container's memory limit.
    for (const std::string& path : writable)
      add_mount(path, "tmpfs", "tmpfs", {"nosuid", "nodev", "tmpcopyup", "mode=1777"});
  }

  Result<void> add_name_files() {
    const std::map<std::string, std::string> files{
        {"hosts", fmt::format("127.0.0.1 localhost {}\n::1 ip6-localhost\n", fmt::join(pod_.local_names, " "))},
        {"resolv.conf", "nameserver 127.0.0.53\n"}};
    for (const auto& [name, content] : files) {
      HF_CHECK(write_file(folder_ + "/" + name, content));
      bind_read_only("/etc/" + name, folder_ + "/" + name);
    }
    return {};
  }

  Result<void> give_to_user(const std::string& path) const {
    if (chown(path.c_str(), user_.uid, user_.gid) != 0) return system_failure("change the owner of " + path);
    return {};
  }

  Result<void> write_secret(const std::string& folder, const std::string& name, std::string_view content) const {
    const std::string path = fmt::format("{}/{}/{}", folder_, folder, name);
    HF_CHECK(write_file(path, content, 0400));
    return give_to_user(path);
  }

  Result<void> add_secrets() {
    for (const std::string folder : {"secrets", "holdfast"}) {
      HF_CHECK(make_folder(folder_ + "/" + folder, 0755));
      bind_read_only("/run/" + folder, folder_ + "/" + folder);
    }
    for (const auto& [name, content] : pod_.credentials) HF_CHECK(write_secret("holdfast", name, content));
    for (const std::string& name : container_.secrets) {
      const std::string path = pod_.secrets_folder + "/" + name;
      Result<std::string> content = read_file(path, kSecretBytesMax);
      if (!content && content.error().code == Code::not_found) {
        return fail(Code::not_found, "workload.secret.missing", path,
                    "container '" + container_.name +
                        "' needs this secret; create the file, or name its folder with --secrets");
      }
      HF_CHECK(content);
      const Result<void> written = write_secret("secrets", name, *content);
      wipe(*content);
      HF_CHECK(written);
    }
    return {};
  }

  /// A new volume starts with what the image has at its path, as in Docker.
  Result<void> add_volume(const std::string& path, const std::string& name) {
    const std::string volume = pod_.volumes_folder + "/" + name, staged = volume + ".new";
    add_mount(path, "bind", volume, {"bind", "rw", "nosuid", "nodev"});
    std::error_code ignored;
    if (std::filesystem::exists(volume, ignored)) return {};
    std::filesystem::remove_all(staged, ignored);
    HF_CHECK(make_folder(staged, 0755));
    if (const auto initial = find_folder(image_.rootfs, path)) {
      HF_TRY(const std::string copy, find_program("cp", "coreutils"));
      HF_CHECK(run_command({{copy, "--archive", "--no-target-directory", *initial, staged}}));
    }
    HF_CHECK(give_to_user(staged));
    if (rename(staged.c_str(), volume.c_str()) != 0) return system_failure("create the volume " + volume);
    return {};
  }

  json::array environment() const {
    std::map<std::string, std::string> variables{
        {"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}};
    for (const std::string& each : image_.config.environment) {
      const std::size_t equals = each.find('=');
      if (equals != std::string::npos && equals > 0) variables[each.substr(0, equals)] = each.substr(equals + 1);
    }
    for (const auto* overrides : {&container_.environment, &pod_.environment}) {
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
    json::object no_capabilities;
    for (const char* set : {"bounding", "effective", "inheritable", "permitted", "ambient"})
      no_capabilities[set].emplace_array();
    const std::string& workdir = container_.workdir.empty() ? image_.config.workdir : container_.workdir;
    return {{"terminal", false},
            {"user", json::object{{"uid", user_.uid}, {"gid", user_.gid}}},
            {"args", string_array(container_.command.empty() ? image_.config.command : container_.command)},
            {"env", environment()},
            {"cwd", workdir.starts_with('/') ? workdir : "/" + workdir},
            {"capabilities", std::move(no_capabilities)},
            {"noNewPrivileges", true},
            {"rlimits", std::move(limits)}};
  }

  /// The same for each start from one state folder, so that a later start finds the groups that a crash left behind.
  std::string cgroup_name() const {
    return fmt::format("holdfast-{}-{}-{}", pod_.name, container_.name,
                       to_hex(sha256(pod_.runtime_folder).view()).substr(0, 8));
  }

  /// The network namespace is not listed: runc itself is started inside the sandbox's.
  json::object isolation() const {
    json::array namespaces, devices;
    for (const char* type : {"pid", "ipc", "uts", "mount", "cgroup"})
      namespaces.emplace_back(json::object()).as_object()["type"] = type;
    devices.push_back(json::object{{"allow", false}, {"access", "rwm"}});
    json::object resources{
        {"devices", std::move(devices)},
        {"memory", json::object{{"limit", container_.memory_bytes}, {"swap", container_.memory_bytes}}}};
    resources["pids"].emplace_object()["limit"] = container_.processes;
    return {
        {"namespaces", std::move(namespaces)},
        {"cgroupsPath", cgroup_name()},
        {"resources", std::move(resources)},
        {"seccomp", seccomp_profile()},
        {"maskedPaths", string_array({"/proc/acpi", "/proc/asound", "/proc/interrupts", "/proc/kcore", "/proc/keys",
                                      "/proc/latency_stats", "/proc/sched_debug", "/proc/scsi", "/proc/timer_list",
                                      "/proc/timer_stats", "/sys/devices/virtual/powercap", "/sys/firmware"})},
        {"readonlyPaths", string_array({"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"})}};
  }

  const sealed::ContainerSpec& container_;
  const UnpackedImage& image_;
  const PodSetup& pod_;
  ContainerUser user_;
  std::string folder_;
  std::map<std::string, json::object> mounts_;  ///< by path, so that a folder is mounted before what is below it
};

}  // namespace

Result<Bundle> write_bundle(const sealed::ContainerSpec& container, const UnpackedImage& image, const PodSetup& pod) {
  if (container.command.empty() && image.config.command.empty()) {
    return fail(Code::invalid, "workload.command", container.name,
                "the image has no entry point or command, so the container needs a 'command'");
  }
  HF_TRY(const ContainerUser user,
         resolve_user(image.rootfs, container.user.empty() ? image.config.user : container.user));
  return BundleWriter(container, image, pod, user).write();
}

}  // namespace holdfast::workload
