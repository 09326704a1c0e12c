#include "sealed/provenance/workload_spec.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <set>

#include "base/json_strict.h"
#include "base/plain.h"
#include "sealed/provenance/container_options.h"
#include "sealed/provenance/secret_template.h"

namespace holdfast::sealed {
namespace {

constexpr std::size_t kSettingsMax = 256, kSettingBytesMax = 8192;
constexpr std::uint64_t kMemoryBytesMin = 8U << 20, kMemoryBytesMax = std::uint64_t{1} << 44, kProcessesMax = 1U << 20;
constexpr std::string_view kDigestPrefix = "sha256:";

std::unexpected<Error> bad_spec(const std::string& container, std::string_view setting, std::string what) {
  std::string where = container.empty() ? "containers" : "containers." + to_plain(container.substr(0, 64));
  if (!setting.empty()) where.append(".").append(setting);
  return fail(Code::invalid, "workload.spec.malformed", std::move(where), std::move(what));
}

/// Signers read these values, so nothing may hide in them.
bool is_readable(std::string_view text) { return text.size() <= kSettingBytesMax && to_plain(text, "\n\t") == text; }

bool is_word(std::string_view text, std::string_view punctuation) {
  return !text.empty() && text.size() <= 128 && std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           punctuation.find(c) != std::string_view::npos;
  });
}

bool is_absolute_path(const std::string& path) {
  const std::string closed = path + "/";
  return path.starts_with('/') && path.size() <= 1024 && is_plain_line(path) &&
         closed.find("//") == std::string::npos && closed.find("/./") == std::string::npos &&
         closed.find("/../") == std::string::npos;
}

bool is_mount_point(const std::string& path) {
  const auto is_within = [closed = path + "/"](std::string_view folder) { return closed.starts_with(folder); };
  return is_absolute_path(path) && !is_within("/proc/") && !is_within("/sys/") && !is_within("/dev/") &&
         !is_within("/run/secrets/") && !is_within("/run/holdfast/");
}

Result<void> check_mounts(const ContainerSpec& container) {
  constexpr const char* kPath =
      "expected an absolute path without a trailing slash, outside /proc, /sys, /dev, "
      "/run/secrets and /run/holdfast";
  for (const auto& [path, volume] : container.volumes) {
    if (!path.starts_with('/')) {
      return bad_spec(container.name, "volumes", "the path in the container comes first, as in {/data: uploads}");
    }
    if (!is_mount_point(path)) return bad_spec(container.name, "volumes", kPath);
    if (!is_volume_name(volume)) {
      return bad_spec(
          container.name, "volumes",
          "expected a volume's name (letters, digits, '-' and '_'); a folder of the host cannot be mounted");
    }
  }
  for (const std::string& path : container.tmpfs) {
    if (!is_mount_point(path)) return bad_spec(container.name, "tmpfs", kPath);
    if (container.volumes.contains(path)) return bad_spec(container.name, "tmpfs", path + " is also a volume");
  }
  for (const std::string& secret : container.secrets) {
    if (!is_secret_name(secret)) {
      return bad_spec(container.name, "secrets", "expected file names with letters, digits, '-', '_' and '.'");
    }
  }
  return {};
}

Result<void> check_files(const ContainerSpec& container) {
  constexpr std::string_view kSecretsFolder = "/run/secrets/";
  const auto refuse = [&](const std::string& path, const char* what) {
    return bad_spec(container.name, "files", to_plain(path.substr(0, 200)) + what);
  };
  for (const auto& [path, file] : container.files) {
    const bool is_folder = file.kind == FileSpec::Kind::folder;
    const bool is_among_secrets =
        !is_folder && path.starts_with(kSecretsFolder) && is_secret_name(path.substr(kSecretsFolder.size()));
    if (!is_mount_point(path) && !is_among_secrets)
      return refuse(path,
                    " must be an absolute path without a trailing slash, outside /proc, /sys, /dev and /run/holdfast");
    if (container.volumes.contains(path) || std::ranges::count(container.tmpfs, path) > 0)
      return refuse(path, " is also a volume or a tmpfs");
    if (file.mode > (is_folder ? 0U : 0777U)) return refuse(path, " cannot have this mode");
    if (file.kind == FileSpec::Kind::secret && !is_secret_name(file.data))
      return refuse(path, " needs a secret's name, with letters, digits, '-', '_' and '.'");
    const auto below = container.files.lower_bound(path + "/");
    if (!is_folder && below != container.files.end() && below->first.starts_with(path + "/"))
      return refuse(path, " is a file, so nothing can be below it");
  }
  if (std::ranges::all_of(container.read_only, [&](const auto& path) { return container.volumes.contains(path); }))
    return {};
  return bad_spec(container.name, "read_only", "expected paths of volumes");
}

/// The templates' texts by their places. A program's name cannot be one, because runc quotes it in errors.
std::map<std::string, std::string> template_texts(const ContainerSpec& container) {
  std::map<std::string, std::string> out;
  const auto add = [&](const std::string& place, const std::string& text) {
    if (container.templates.contains(place)) out[place] = text;
  };
  for (std::size_t i = 1; i < container.command.size(); ++i) add("command." + std::to_string(i), container.command[i]);
  for (std::size_t i = 1; i < container.health.command.size(); ++i)
    add("healthcheck." + std::to_string(i), container.health.command[i]);
  for (const auto& [name, value] : container.environment) add("environment." + name, value);
  return out;
}

Result<void> check_options(const ContainerSpec& container) {
  constexpr std::uint64_t kSecondsMax = 86400, kMillicpusMin = 10, kMillicpusMax = 4'096'000;
  const std::string& name = container.name;
  const auto texts = template_texts(container);
  if (texts.size() != container.templates.size())
    return bad_spec(name, "", "only a variable or an argument can refer to a secret, and not a program's name");
  for (const auto& [place, text] : texts) {
    if (!parse_secret_template(text))
      return bad_spec(name, place, "expected ${NAME} or ${NAME:url} with a secret's name; write $$ for a dollar sign");
  }
  const std::set<std::string> secrets = container.all_secrets();
  for (const auto& [secret, commitment] : container.secret_commitments) {
    if (!secrets.contains(secret) || commitment.size() != 64 || to_hex(from_hex(commitment).value_or("")) != commitment)
      return bad_spec(name, "secret_commitments", "expected 64 hex digits for each of some secrets of this container");
  }
  const HealthCheck& health = container.health;
  if (health.command.size() > kSettingsMax || !std::ranges::all_of(health.command, is_readable))
    return bad_spec(name, "healthcheck",
                    "expected at most 256 words without control characters, of at most 8192 bytes");
  const auto [least, most] =
      std::minmax({health.interval_s, health.timeout_s, health.start_interval_s, health.retries});
  if (least == 0 || std::max(most, health.start_period_s) > kSecondsMax)
    return bad_spec(name, "healthcheck", "expected times from 1s to 24h, and 1 to 86400 retries");
  if (container.runs_once && container.restart == Restart::always)
    return bad_spec(name, "once", "a container that runs once cannot have 'restart: always'");
  if (!container.hostname.empty() && !is_container_name(container.hostname))
    return bad_spec(name, "hostname", "expected at most 64 letters, digits, '-', '_' and '.'");
  if (!container.stop_signal.empty() && !is_word(container.stop_signal, "+-"))
    return bad_spec(name, "stop-signal", "expected a signal such as SIGINT");
  if (container.stop_grace_s > kSecondsMax) return bad_spec(name, "stop-grace-period", "expected at most 24h");
  if (container.millicpus != 0 && (container.millicpus < kMillicpusMin || container.millicpus > kMillicpusMax))
    return bad_spec(name, "cpus", "expected 0.01 to 4096");
  if (container.shm_bytes > kMemoryBytesMax) return bad_spec(name, "shm-size", "expected at most 16TiB");
  return check_files(container);
}

Result<void> check_start_order(const std::vector<ContainerSpec>& containers) {
  std::set<std::string> can_start;
  for (const ContainerSpec& each : containers) {
    for (const auto& [name, condition] : each.depends_on) {
      const auto other = std::ranges::find(containers, name, &ContainerSpec::name);
      if (other == containers.end())
        return bad_spec(each.name, "depends-on", "there is no container '" + to_plain(name.substr(0, 64)) + "'");
      if (condition == StartCondition::healthy && (other->health.command.empty() || other->runs_once))
        return bad_spec(each.name, "depends-on", "'" + name + "' needs a 'healthcheck', and must keep running");
      if (condition == StartCondition::completed && other->restart == Restart::always)
        return bad_spec(each.name, "depends-on",
                        "'" + name + "' never completes; give it 'once: true' or 'restart: on-failure'");
    }
  }
  const auto is_met = [&can_start](const auto& dependency) { return can_start.contains(dependency.first); };
  for (std::size_t round = 0; round < containers.size(); ++round) {
    for (const ContainerSpec& each : containers) {
      if (std::ranges::all_of(each.depends_on, is_met)) can_start.insert(each.name);
    }
  }
  for (const ContainerSpec& each : containers) {
    if (!can_start.contains(each.name)) return bad_spec(each.name, "depends-on", "the dependencies form a cycle");
  }
  return {};
}

/// The log says that the trustee's program runs here, so no setting may replace it or load other code into it.
Result<void> check_own_image(const ContainerSpec& container) {
  constexpr std::array<std::string_view, 9> kVariables{
      "PGUSER",         "PGPASSWORD",        "PGDATABASE",           "PGPORT", "USER", "MYSQL_PWD",
      "MYSQL_TCP_PORT", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"};
  const auto is_known = [&](const auto& variable) { return std::ranges::count(kVariables, variable.first) > 0; };
  const auto covers_program = [](const auto& mount) {
    return std::ranges::any_of(
        std::array{"/usr/bin/", "/usr/lib/", "/lib/", "/lib64/", "/etc/ld.so.preload/"},
        [path = mount.first + "/"](std::string_view own) { return own.starts_with(path) || path.starts_with(own); });
  };
  if (std::ranges::any_of(container.volumes, covers_program) || std::ranges::any_of(container.files, covers_program))
    return bad_spec(container.name, "volumes",
                    "this path has the mirror's program; write /volumes/NAME in the mapping");
  // An outline has no command.
  if ((container.command.empty() || container.command.front() == "holdfast") && container.health.command.empty() &&
      std::ranges::all_of(container.environment, is_known))
    return {};
  return bad_spec(container.name, "image", "only the container that 'mirror:' adds can run the trustee's program");
}

Result<void> check_container(const ContainerSpec& container) {
  const std::string& name = container.name;
  if (!is_container_name(name))
    return bad_spec(name, "", "a name must begin with a letter or digit, and can also contain '-', '_' and '.'");
  if (std::max({container.command.size(), container.environment.size(), container.volumes.size(),
                container.tmpfs.size(), container.secrets.size()}) > kSettingsMax) {
    return bad_spec(name, "", "a list or mapping has more than 256 items");
  }
  if (!std::ranges::all_of(container.command, is_readable)) {
    return bad_spec(name, "command", "expected words without control characters, of at most 8192 bytes");
  }
  for (const auto& [variable, value] : container.environment) {
    if (!is_word(variable, "_.-") || !is_readable(value)) {
      return bad_spec(name, "environment", "expected NAME: value, without control characters, of at most 8192 bytes");
    }
  }
  if (!container.user.empty() && !is_word(container.user, "_.-:")) {
    return bad_spec(name, "user", "expected USER or USER:GROUP, as names or numbers");
  }
  if (!container.workdir.empty() && container.workdir != "/" && !is_absolute_path(container.workdir)) {
    return bad_spec(name, "workdir", "expected an absolute path without a trailing slash");
  }
  if (container.memory_bytes < kMemoryBytesMin || container.memory_bytes > kMemoryBytesMax) {
    return bad_spec(name, "memory", "expected 8MiB to 16TiB");
  }
  if (container.processes == 0 || container.processes > kProcessesMax) {
    return bad_spec(name, "processes", "expected 1 to 1048576");
  }
  if (container.image == kOwnImage) HF_CHECK(check_own_image(container));
  HF_CHECK(check_options(container));
  return check_mounts(container);
}

constexpr std::size_t kVolumesMax = 256;
constexpr std::uint64_t kCommandSecondsMax = 86400;
constexpr std::array<std::string_view, 3> kVolumeMethods{"none", "files", "command"},
    kEngineWords{"", "postgresql", "mysql"};

/// Until 0.7.0, a statement had the text of Holdfast's scripts in place of the engine's name.
VolumeSpec::Engine engine_of_commands(const VolumeSpec& volume) {
  Bytes text;
  for (const auto* words : {&volume.restore_when, &volume.save, &volume.restore}) {
    for (const std::string& word : *words) text.append(word).push_back('\0');
  }
  const std::string digest = to_hex(sha256(text).view());
  if (digest == "c428f06c71db504eb15f15b862c7974a982e50c1463f2ec0905a591ea3d86719")
    return VolumeSpec::Engine::postgresql;
  if (digest == "71d6ff30f5ebe93494463ed40ecc7de4f4318378d1f20deacc8fb02efc38aa84") return VolumeSpec::Engine::mysql;
  return VolumeSpec::Engine::none;
}

bool names_engine(const VolumeSpec& volume) { return volume.engine != VolumeSpec::Engine::none && volume.save.empty(); }

std::string restart_of(const ContainerSpec& container) {
  return std::string(kRestartNames.at(static_cast<std::size_t>(container.restart)));
}

std::string method_of(const VolumeSpec& volume) {
  if (names_engine(volume)) return std::string(engine_word(volume.engine));
  return std::string(kVolumeMethods.at(static_cast<std::size_t>(volume.method)));
}

std::unexpected<Error> bad_volume(const VolumeSpec& volume, std::string what) {
  return fail(Code::invalid, "workload.spec.malformed", "volumes." + to_plain(volume.name.substr(0, 64)),
              std::move(what));
}

std::set<std::string> mounted_volumes(const WorkloadSpec& spec) {
  std::set<std::string> out;
  for (const ContainerSpec& container : spec.containers) {
    for (const auto& mount : container.volumes) out.insert(mount.second);
  }
  return out;
}

Result<void> check_volume_commands(const WorkloadSpec& spec, const VolumeSpec& volume) {
  for (const auto* words : {&volume.save, &volume.restore, &volume.restore_when, &volume.ready, &volume.needs}) {
    if (words->size() > kSettingsMax || !std::ranges::all_of(*words, is_readable))
      return bad_volume(volume, "expected at most 256 words without control characters, of at most 8192 bytes");
  }
  if (!names_engine(volume) && (volume.save.empty() || volume.restore.empty() == volume.restore_to.empty()))
    return bad_volume(volume, "expected a 'save' command, and either 'restore' or 'restore-to'");
  if (volume.restore.empty() != volume.restore_when.empty()) {
    return bad_volume(volume,
                      "'restore' and 'restore-when' go together. The latter succeeds once the container accepts the "
                      "former, as [pg_isready, -h, localhost] does");
  }
  if (!volume.restore_to.empty() && !is_absolute_path("/" + volume.restore_to))
    return bad_volume(volume, "'restore-to' must be a file's path relative to the volume, such as state.db");
  if (volume.timeout_s == 0 || volume.timeout_s > kCommandSecondsMax)
    return bad_volume(volume, "'timeout' must be 1 to 86400 seconds");
  // A cluster's names are checked against its manifests.
  const auto keeps_running = [&spec](const std::string& name) {
    if (spec.cluster) return is_word(name, "-./");
    const auto found = std::ranges::find(spec.containers, name, &ContainerSpec::name);
    return found != spec.containers.end() && !found->is_task();
  };
  if (keeps_running(volume.container) && std::ranges::all_of(volume.needs, keeps_running)) return {};
  return bad_volume(volume, "'container' and 'needs' must name containers of this release that keep running");
}

Result<void> check_volumes(const WorkloadSpec& spec) {
  if (spec.volumes.size() > kVolumesMax) return bad_volume(spec.volumes.back(), "a release can list 256 volumes");
  const std::set<std::string> mounted = mounted_volumes(spec);
  for (const VolumeSpec& volume : spec.volumes) {
    if (spec.cluster ? !is_word(volume.name, "-.") : !mounted.contains(volume.name))
      return bad_volume(volume, "no container has a volume of this name");
    if (std::ranges::count(spec.volumes, volume.name, &VolumeSpec::name) > 1)
      return bad_volume(volume, "this volume is listed twice");
    if (volume.method == VolumeSpec::Method::command) HF_CHECK(check_volume_commands(spec, volume));
  }
  return {};
}

boost::json::object to_object(const std::map<std::string, std::string>& texts) {
  boost::json::object out;
  for (const auto& [name, value] : texts) out[name] = value;
  return out;
}

bool read_list(const boost::json::array* list, std::vector<std::string>& out) {
  if (!list || !std::ranges::all_of(*list, &boost::json::value::is_string)) return false;
  for (const boost::json::value& each : *list) out.emplace_back(each.get_string());
  return true;
}

bool read_map(const boost::json::value* object, std::map<std::string, std::string>& out) {
  if (!object || !object->is_object()) return false;
  for (const auto& [name, value] : object->get_object()) {
    if (!value.is_string()) return false;
    out.emplace(name, value.get_string());
  }
  return true;
}

/// A statement omits the defaults, so that a stored one keeps its form.
void write_network(const NetworkSpec& network, boost::json::object& out) {
  if (network.is_bridged) out["network"] = "bridge";
  if (!network.aliases.empty()) out["aliases"] = boost::json::value_from(network.aliases);
  if (!network.ports.empty()) out["ports"] = boost::json::value_from(network.ports);
}

bool read_network(StrictMembers& members, NetworkSpec& out) {
  const auto read_names = [&members](std::string_view name, std::vector<std::string>& names) {
    return !members.has(name) || (read_list(members.list(name), names) && !names.empty());
  };
  out.is_bridged = members.has("network");
  return (!out.is_bridged || members.text("network") == "bridge") && read_names("aliases", out.aliases) &&
         read_names("ports", out.ports);
}

}  // namespace

bool is_release_name(std::string_view name) {
  return !name.empty() && name.size() <= 64 && name.front() >= 'a' && name.front() <= 'z' &&
         std::ranges::all_of(name, [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; });
}

bool is_container_name(std::string_view name) {
  return name.size() <= 64 && is_word(name, "-_.") && is_word(name.substr(0, 1), "");
}

bool is_volume_name(std::string_view name) { return is_container_name(name) && is_word(name, "-_"); }

bool is_secret_name(std::string_view name) { return is_word(name, "-_.") && !name.starts_with('.'); }

std::set<std::string> ContainerSpec::all_secrets() const {
  std::set<std::string> out(secrets.begin(), secrets.end());
  for (const auto& [path, file] : files) {
    if (file.kind == FileSpec::Kind::secret) out.insert(file.data);
  }
  for (const auto& [place, text] : template_texts(*this)) {
    for (const TemplatePart& part : parse_secret_template(text).value_or(std::vector<TemplatePart>())) {
      if (!part.secret.empty()) out.insert(part.secret);
    }
  }
  return out;
}

std::string ContainerSpec::secret_file(const std::string& folder, const std::string& secret) const {
  const auto uploaded = secret_commitments.find(secret);
  if (uploaded == secret_commitments.end() || access((folder + "/" + secret).c_str(), F_OK) == 0) return secret;
  return kUploadedSecrets + uploaded->second;
}

bool ContainerSpec::is_mirror() const {
  constexpr std::array<std::string_view, 4> kCommand{"holdfast", "mirror", "run", "--keep-trying"};
  return image == kOwnImage || (name == "mirror" && files.contains(kMirrorMappingPath) &&
                                std::ranges::mismatch(kCommand, command).in1 == kCommand.end());
}

VolumeSpec VolumeSpec::as_database(Engine named) const {
  return {name, Method::command, container, {}, {}, {}, "", ready, needs, timeout_s, named};
}

std::string_view engine_word(VolumeSpec::Engine engine) { return kEngineWords.at(static_cast<std::size_t>(engine)); }

VolumeSpec::Engine parse_engine(std::string_view word) {
  const auto* const found = std::ranges::find(kEngineWords, word);
  return static_cast<VolumeSpec::Engine>(found == kEngineWords.end() ? 0 : found - kEngineWords.begin());
}

std::string image_digest_text(const Hash& image) {
  return image == kOwnImage ? kOwnImageName : std::string(kDigestPrefix) + to_hex(image.view());
}

std::optional<Hash> parse_image_digest(std::string_view text) {
  if (text == kOwnImageName) return kOwnImage;
  const auto raw = text.starts_with(kDigestPrefix) ? from_hex(text.substr(kDigestPrefix.size())) : std::nullopt;
  return raw ? Hash::from(*raw) : std::nullopt;
}

std::vector<Hash> WorkloadSpec::signed_images() const {
  std::vector<Hash> out = cluster ? cluster->images : std::vector<Hash>();
  for (const ContainerSpec& container : containers) out.push_back(container.image);
  std::erase(out, kOwnImage);
  return out;
}

std::vector<Hash> WorkloadSpec::images() const {
  if (cluster) return signed_images();
  std::vector<Hash> out;
  for (const ContainerSpec& container : containers) {
    if (!container.is_mirror()) out.push_back(container.image);
  }
  return out;
}

bool WorkloadSpec::has_mirror() const {
  return cluster ? std::ranges::count(cluster->images, kOwnImage) > 0
                 : std::ranges::any_of(containers, &ContainerSpec::is_mirror);
}

std::vector<std::string> WorkloadSpec::unsaved_volumes() const {
  if (cluster && volumes.empty()) return {"all claims"};
  std::set<std::string> names = mounted_volumes(*this);
  for (const VolumeSpec& each : volumes) {
    names.insert(each.name);
    if (each.method != VolumeSpec::Method::none) names.erase(each.name);
  }
  return {names.begin(), names.end()};
}

WorkloadSpec WorkloadSpec::outline() const {
  WorkloadSpec out = *this;
  for (ContainerSpec& each : out.containers)
    each = {.name = each.name, .image = each.image, .volumes = each.volumes, .has_init = each.has_init};
  return out;
}

Hash WorkloadSpec::hash(std::string_view workload) const {
  if (settings) {
    WorkloadSpec published = outline();
    published.settings.reset();
    return sha256(Bytes("holdfast workload 2\n").append(published.hash(workload).view()).append(settings->view()));
  }
  Bytes encoded = cluster ? "holdfast kubernetes workload 1\n" : "holdfast workload 1\n";
  const auto put_list = [&encoded](const std::vector<std::string>& list) {
    put_varint(encoded, list.size());
    for (const std::string& each : list) put_sized(encoded, each);
  };
  const auto put_map = [&encoded](const std::map<std::string, std::string>& map) {
    put_varint(encoded, map.size());
    for (const auto& [name, value] : map) {
      put_sized(encoded, name);
      put_sized(encoded, value);
    }
  };
  put_sized(encoded, workload);
  if (cluster) {
    encoded += cluster->manifests.view();
    for (const Hash& image : cluster->images) encoded += image.view();
  }
  for (const ContainerSpec& each : containers) {
    put_list({each.name, std::string(each.image.view()), each.user, each.workdir});
    for (const auto* list : {&each.command, &each.tmpfs, &each.secrets}) put_list(*list);
    put_map(each.environment);
    put_map(each.volumes);
    put_varint(encoded, each.memory_bytes);
    put_varint(encoded, each.processes);
    // The default adds nothing, so a statement without this setting keeps its hash. A container begins with a list of
    // four, so this list cannot be mistaken for one.
    if (each.restart != Restart::always) put_list({"restart", restart_of(each)});
    if (const Bytes options = encode_options(each); !options.empty()) put_list({"options", options});
    if (each.network.is_bridged) put_list({"network", "bridge"});
    for (const std::string& alias : each.network.aliases) put_list({"alias", alias});
    for (const std::string& port : each.network.ports) put_list({"port", port});
  }
  if (volumes.empty()) return sha256(encoded);
  const Hash without_volumes = sha256(encoded);
  encoded = "holdfast workload volumes 1\n";
  encoded += without_volumes.view();
  for (const VolumeSpec& each : volumes) {
    put_list({each.name, method_of(each), each.container, each.restore_to});
    for (const auto* list : {&each.save, &each.restore, &each.restore_when, &each.ready, &each.needs}) put_list(*list);
    put_varint(encoded, each.timeout_s);
  }
  return sha256(encoded);
}

Result<void> check_spec(const WorkloadSpec& spec) {
  HF_CHECK(check_volumes(spec));
  if (spec.cluster) {
    if (spec.cluster->images.size() <= kClusterImagesMax) return {};
    return bad_spec("", "", "a release can have at most 256 images");
  }
  if (spec.containers.empty() || spec.containers.size() > kContainersMax) {
    return bad_spec("", "", "a workload must have 1 to 64 containers");
  }
  std::set<std::string_view> names;
  for (const ContainerSpec& container : spec.containers) {
    HF_CHECK(check_container(container));
    if (!names.insert(container.name).second) return bad_spec(container.name, "", "two containers have this name");
  }
  HF_CHECK(check_start_order(spec.containers));
  return check_network(spec);
}

boost::json::array spec_to_json(const WorkloadSpec& spec) {
  boost::json::array out;
  for (const ContainerSpec& each : spec.containers) {
    out.push_back(boost::json::object{{"name", each.name},
                                      {"image", image_digest_text(each.image)},
                                      {"command", boost::json::value_from(each.command)},
                                      {"environment", to_object(each.environment)},
                                      {"user", each.user},
                                      {"workdir", each.workdir},
                                      {"volumes", to_object(each.volumes)},
                                      {"tmpfs", boost::json::value_from(each.tmpfs)},
                                      {"secrets", boost::json::value_from(each.secrets)},
                                      {"memory_bytes", each.memory_bytes},
                                      {"processes", each.processes}});
    if (each.restart != Restart::always) out.back().as_object()["restart"] = restart_of(each);
    for (const auto& option : options_to_json(each)) out.back().as_object()[option.key()] = option.value();
    write_network(each.network, out.back().as_object());
  }
  return out;
}

Result<WorkloadSpec> spec_from_json(const boost::json::array& containers) {
  WorkloadSpec out;
  for (const boost::json::value& each : containers) {
    StrictMembers members(&each);
    ContainerSpec& container = out.containers.emplace_back();
    container.name = members.text("name");
    const auto image = parse_image_digest(members.text("image"));
    container.user = members.text("user");
    container.workdir = members.text("workdir");
    container.memory_bytes = members.number("memory_bytes");
    container.processes = members.number("processes");
    if (members.has("restart")) {
      const std::string restart = members.text("restart");
      if (restart != "on-failure" && restart != "no") {
        return bad_spec(container.name, "restart", "expected 'on-failure' or 'no'; a statement omits the default");
      }
      container.restart = restart == "no" ? Restart::no : Restart::on_failure;
    }
    const bool has_lists = read_list(members.list("command"), container.command) &&
                           read_list(members.list("tmpfs"), container.tmpfs) &&
                           read_list(members.list("secrets"), container.secrets) &&
                           read_map(members.at("environment"), container.environment) &&
                           read_map(members.at("volumes"), container.volumes);
    if (!image || !has_lists || !options_from_json(each, members, container) ||
        !read_network(members, container.network) || !members.done()) {
      return bad_spec(container.name, "", "a member is missing, unknown or of the wrong type");
    }
    container.image = *image;
  }
  HF_CHECK(check_spec(out));
  return out;
}

boost::json::array volumes_to_json(const std::vector<VolumeSpec>& volumes) {
  boost::json::array out;
  for (const VolumeSpec& each : volumes) {
    boost::json::object volume{{"name", each.name}, {"method", method_of(each)}};
    if (each.method == VolumeSpec::Method::command) {
      volume["container"] = each.container;
      if (!names_engine(each)) {
        volume.insert({{"save", boost::json::value_from(each.save)},
                       {"restore", boost::json::value_from(each.restore)},
                       {"restore_when", boost::json::value_from(each.restore_when)},
                       {"restore_to", each.restore_to}});
      }
      volume.insert({{"ready", boost::json::value_from(each.ready)},
                     {"needs", boost::json::value_from(each.needs)},
                     {"timeout_s", each.timeout_s}});
    }
    out.push_back(std::move(volume));
  }
  return out;
}

Result<std::vector<VolumeSpec>> volumes_from_json(const boost::json::array& volumes) {
  std::vector<VolumeSpec> out;
  for (const boost::json::value& each : volumes) {
    StrictMembers members(&each);
    VolumeSpec& volume = out.emplace_back();
    volume.name = members.text("name");
    const std::string word = members.text("method");
    volume.engine = parse_engine(word);
    const auto* const method = std::ranges::find(kVolumeMethods, names_engine(volume) ? "command" : word);
    bool is_valid = method != kVolumeMethods.end();
    if (is_valid) volume.method = static_cast<VolumeSpec::Method>(method - kVolumeMethods.begin());
    if (volume.method == VolumeSpec::Method::command) {
      volume.container = members.text("container");
      volume.timeout_s = members.number("timeout_s");
      is_valid = read_list(members.list("ready"), volume.ready) && read_list(members.list("needs"), volume.needs);
    }
    if (word == "command") {
      volume.restore_to = members.text("restore_to");
      is_valid = is_valid && read_list(members.list("save"), volume.save) &&
                 read_list(members.list("restore"), volume.restore) &&
                 read_list(members.list("restore_when"), volume.restore_when);
      volume.engine = engine_of_commands(volume);
    }
    if (!is_valid || !members.done()) return bad_volume(volume, "a member is missing, unknown or of the wrong type");
  }
  return out;
}

}  // namespace holdfast::sealed
