#include "workload/client/compose/compose_mounts.h"

#include <fmt/format.h>

#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "workload/client/compose/compose_secrets.h"
#include "workload/client/container_terms.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kSecretFileBytesMax = 1U << 20;

std::string container_path(const std::string& path) { return compose_path(std::filesystem::path("/") / path); }

bool is_time_zone_path(const std::string& path) {
  return is_among(path, {"/etc/localtime", "/etc/timezone"}) || is_at_or_below(path, "/usr/share/zoneinfo");
}

/// Empty if the path can become a volume or a file.
std::string_view why_not_mountable(const std::string& path, const ComposeProject& project) {
  if (is_engine_socket(path))
    return "there is no Docker engine, and the gateway replaces a proxy that finds services through Docker's socket";
  if (path != "/" && path != "/tmp" && is_at_or_below(project.folder, path))
    return "this folder holds the whole project, so build the code into the image";
  if (is_at_or_below(path, project.folder)) return {};
  for (const char* folder :
       {"/dev", "/proc", "/sys", "/run", "/var/run", "/lib/modules", "/var/lib/docker/containers"}) {
    if (is_at_or_below(path, folder) || path.ends_with(".sock") ||
        is_among(path, {"/", "/etc", "/var/log", "/var/lib/docker"}))
      return "a container cannot reach the host's system";
  }
  return {};
}

class MountTranslator {
 public:
  using Container = sealed::ContainerSpec;
  using Kind = sealed::FileSpec::Kind;
  MountTranslator(const ComposeProject& project, const ComposeChoices& choices, ComposeRelease& release)
      : project_(project), choices_(choices), out_(release), hosts_(host_mounts(project)) {
    for (const std::string& name : choices.secret_variables) origins_["secret " + name] = "variable " + name;
  }

  /// A container inherits the mounts of those under its `volumes_from`, so they are translated first.
  void translate(Container& container) {
    if (!translated_.insert(container.name).second) return;
    const boost::json::value& service = json_member(json_member(project_.model, "services"), container.name);
    for (const auto& each : json_items(service, "tmpfs")) {
      const std::string text = json_string(each);
      add_tmpfs(container, container_path(text.substr(0, text.find(':'))), mentions(text, {":"}));
    }
    for (const char* kind : {"secrets", "configs"}) {
      for (const auto& each : json_items(service, kind)) add_granted(container, kind, each);
    }
    // An inner mount comes first, so that it hides the file of the folder around it.
    std::map<std::string, boost::json::value, std::greater<>> mounts;
    for (const auto& each : json_items(service, "volumes")) mounts[container_path(json_string(each, "target"))] = each;
    for (const auto& [target, mount] : mounts) add_mount(container, target, mount);
    for (const auto& each : json_items(service, "volumes_from")) inherit(container, json_string(each));
    if (!out_.images.contains(container.name)) return;
    note_opened_files(container);
    for (const auto& each : json_object(out_.images.at(container.name).config, "Volumes"))
      add_image_volume(container, container_path(std::string(each.key())));
  }

  void check_nested_folders() {
    for (const std::string& outer : folders_) {
      for (const std::string& inner : folders_) {
        if (inner == outer || !is_at_or_below(inner, outer)) continue;
        const std::set<std::string>& services = hosts_.at(inner).services;
        (services == hosts_.at(outer).services ? out_.notes : out_.problems)
            .add(*services.begin(), fmt::format("{0} is inside {1}, but their volumes share no files. Mount {1} in its "
                                                "place, or a named volume at both paths",
                                                shown(inner), shown(outer)));
      }
    }
  }

 private:
  std::string shown(const std::string& path) const { return shown_host_path(path, project_); }

  /// A numbered name could pass to other data in a later release, so a clash is refused.
  std::string claim(std::string_view kind, const std::string& name, const std::string& origin) {
    const std::string& first = origins_.emplace(fmt::format("{} {}", kind, name), origin).first->second;
    if (first != origin)
      out_.problems.add(
          "", fmt::format("{} and {} would both be {} '{}'. Give one of them another name", first, origin, kind, name));
    return name;
  }

  bool is_listed(const std::set<std::string>& paths, const std::string& source) {
    return std::ranges::count_if(paths, [&](const std::string& each) {
             if (is_at_or_below(source, each)) out_.used.insert(each);
             return is_at_or_below(source, each);
           }) > 0;
  }

  /// Only a secret in a container that does not start as root is for its owner alone.
  void note_opened_files(const Container& container) {
    namespace fs = std::filesystem;
    const std::string user =
        container.user.empty() ? json_string(out_.images.at(container.name).config, "User") : container.user;
    const bool is_root = is_among(user.substr(0, user.find(':')), {"", "0", "root"});
    std::set<std::string> opened;
    for (const auto& [path, file] : container.files) {
      const auto source = out_.file_sources.find({container.name, path});
      if (source == out_.file_sources.end() || (file.kind == Kind::secret && file.mode == 0 && !is_root)) continue;
      std::error_code unknown;
      if ((fs::status(source->second, unknown).permissions() & fs::perms::others_read) == fs::perms::none)
        opened.insert(shown(source->second));
    }
    if (opened.empty()) return;
    out_.notes.add(container.name,
                   fmt::format("the owner and mode of {} are not kept, so every user of the container can read it. If "
                               "the app refuses such a key, set 'user' to the app's own: a secret then has mode 400",
                               fmt::join(opened, ", ")));
  }

  void add_tmpfs(Container& container, const std::string& target, bool has_options) {
    if (has_options)
      out_.notes.add(container.name,
                     "the options of a tmpfs are not applied: every user can write to it, up to the memory limit");
    if (!is_among(target, {"/tmp", "/run", "/var/run", "/dev/shm"})) container.tmpfs.push_back(target);
  }

  void add_anonymous(Container& container, const std::string& target) {
    container.volumes[target] = claim("volume", name_from_text(container.name + target), container.name + ":" + target);
  }

  void add_image_volume(Container& container, const std::string& target) {
    std::vector<std::string> covering = container.tmpfs;
    covering.insert(covering.end(), {"/tmp", "/run", "/var/run", "/sys", "/dev"});
    for (const auto& each : container.volumes) {
      if (each.first == target || !container.read_only.contains(each.first)) covering.push_back(each.first);
    }
    if (!container.files.contains(target) &&
        std::ranges::none_of(covering, [&](const std::string& each) { return is_at_or_below(target, each); }))
      add_anonymous(container, target);
  }

  void add_named(Container& container, const std::string& target, const std::string& key) {
    const boost::json::value& volume = json_member(json_member(project_.model, "volumes"), key);
    const boost::json::object& options = json_object(volume, "driver_opts");
    const std::string name = claim("volume", sealed::is_volume_name(key) ? key : name_from_text(key), "volume " + key);
    if (json_member(volume, "name").is_string()) claim("Docker's volume", json_string(volume, "name"), key);
    container.volumes[target] = name;
    if (json_member(volume, "external") == true || mentions(json_string(options, "o"), {"bind"})) {
      out_.notes.add(
          "", fmt::format("volume '{0}' does not start with the host's data; '--load {0}=PATH' copies that in", name));
    } else if (!options.empty() || !is_among(json_string(volume, "driver"), {"", "local"})) {
      out_.problems.add("", fmt::format("volume '{0}' has a 'driver' or 'driver_opts', but volumes are folders on the "
                                        "trustee's disk. Write '{0}: !override {{}}' under 'volumes', or use 'tmpfs'",
                                        key));
    }
  }

  void add_mount(Container& container, const std::string& target, const boost::json::value& mount) {
    const std::string type = json_string(mount, "type"), source = json_string(mount, "source");
    const bool is_read_only = json_member(mount, "read_only") == true;
    const boost::json::object& options = json_object(mount, type);
    if (type == "tmpfs") return add_tmpfs(container, target, !options.empty());
    if (type == "bind") {
      add_host_path(container, target, compose_path(project_.folder / source));
      if (!is_read_only && container.files.contains(target))
        out_.notes.add(container.name, target + " is read-only here; if the app changes it, use a volume");
    } else if (type != "volume" || options.contains("subpath")) {
      out_.problems.add(container.name, fmt::format("the mount at {} uses '{}'. Mount a whole named volume there",
                                                    target, type == "volume" ? "subpath" : type));
    } else if (source.empty()) {
      add_anonymous(container, target);
    } else {
      add_named(container, target, source);
    }
    if (json_member(options, "nocopy") == true)
      out_.notes.add(container.name, "'nocopy' is not applied: a new volume starts with the image's files");
    if (is_read_only && container.volumes.contains(target)) container.read_only.insert(target);
  }

  void add_host_path(Container& container, const std::string& target, const std::string& source) {
    if (is_time_zone_path(source))
      return out_.notes.add(container.name,
                            "the host's time zone is not mounted; set the variable TZ for another than the image's");
    if (const std::string_view why = why_not_mountable(source, project_); !why.empty())
      return out_.problems.add(
          container.name,
          fmt::format(
              "{} cannot be mounted: {}. List the other mounts after 'volumes: !override', or leave the service out",
              shown(source), why));
    const bool is_public = is_listed(choices_.public_paths, source),
               is_secret = is_listed(choices_.secret_paths, source);
    std::error_code unknown;
    const auto status = std::filesystem::status(source, unknown);
    const std::string ending = std::filesystem::path(source).extension();
    const bool is_file = exists(status)
                             ? !is_directory(status)
                             : source.ends_with("/.env") ||
                                   (ending.size() > 2 && std::isalpha(static_cast<unsigned char>(ending[1])) != 0 &&
                                    std::filesystem::path(target).has_extension());
    if (is_file && hosts_.at(source).is_writable && is_among(ending, {".db", ".sqlite", ".sqlite3", ".log"}))
      return out_.problems.add(
          container.name,
          shown(source) + " is a single file, which would be read-only. Mount a folder that contains it");
    if (is_secret && !is_directory(status))
      return add_secret_file(container, target, source, name_of_host_path(source, project_));
    if (is_public || is_secret) return add_files(container, target, source);
    if (!is_file) return add_folder(container, target, source);
    out_.problems.add(
        container.name,
        shown(source) + (exists(status)
                             ? " is a file of the host. In the workload file, list it under 'files' to publish it, or "
                               "under 'secrets'"
                             : " does not exist. Create it, or list it under 'secrets' if the trustee provides it"));
  }

  void add_folder(Container& container, const std::string& target, const std::string& source) {
    const std::string name = claim("volume", name_from_text(name_of_host_path(source, project_)), shown(source));
    container.volumes[target] = name;
    folders_.insert(source);
    std::error_code unknown;
    if (!std::filesystem::exists(source, unknown) || std::filesystem::is_empty(source, unknown)) return;
    out_.host_folders[name] = source;
    if (!hosts_.at(source).is_writable && !choices_.volumes.contains(name)) {
      out_.problems.add(container.name,
                        fmt::format("{} is a folder that no service writes. In the workload file, list it under "
                                    "'files' or 'secrets', or add '{}: files' to 'volumes' and fill it with --load",
                                    shown(source), name));
    }
    out_.notes.add("", fmt::format("{0} becomes volume '{1}', which does not start with that folder's files. '--load "
                                   "{1}=PATH' copies in a folder, or a database's dump",
                                   shown(source), name));
  }

  /// The file may be absent or unreadable, because the trustee provides it.
  void add_secret_file(Container& container, const std::string& target, const std::string& source,
                       const std::string& name) {
    container.files[target] = {Kind::secret, claim("secret", name, shown(source)),
                               access(source.c_str(), X_OK) == 0 ? 0555U : 0U};
    out_.file_sources[{container.name, target}] = source;
    if (access(source.c_str(), R_OK) != 0) return;
    if (const Result<std::string> content = read_file(source, kSecretFileBytesMax)) {
      out_.secret_values[name] = *content;
    } else {
      out_.problems.add(
          container.name,
          shown(source) + " is not a file of at most 1 MiB. Put it into the image, or remove the mount and use --load");
    }
  }

  void add_files(Container& container, const std::string& target, const std::string& source) {
    std::error_code unknown;
    for (const std::string& path : choices_.secret_paths) {
      if (!is_at_or_below(path, source) || std::filesystem::is_directory(path, unknown)) continue;
      out_.used.insert(path);
      const std::string inner = target + path.substr(source.size());
      if (!container.files.contains(inner)) add_secret_file(container, inner, path, name_of_host_path(path, project_));
    }
    Container with_files = container;
    if (const Result<void> added = add_signed_files(source, target, 0, with_files); !added)
      return out_.problems.add(container.name, shown(added.error().where) + ": " + added.error().what);
    for (const auto& [path, file] : with_files.files) {
      if (!container.files.emplace(path, file).second || file.kind == Kind::folder) continue;
      const std::string origin = source + path.substr(target.size());
      out_.file_sources[{container.name, path}] = origin;
      if (is_listed(choices_.secret_paths, origin))
        add_secret_file(container, path, origin, name_of_host_path(origin, project_));
    }
  }

  /// Adds one of the service's `secrets` or `configs`.
  void add_granted(Container& container, std::string_view kind, const boost::json::value& grant) {
    const std::string key = json_string(grant, "source"), written = json_string(grant, "target");
    const std::string target = compose_path(std::filesystem::path(kind == "secrets" ? "/run/secrets" : "/") /
                                            (written.empty() ? key : written));
    const boost::json::object& declared = json_object(json_member(project_.model, kind), key);
    const std::string variable = json_string(declared, "environment"), content = json_string(declared, "content");
    if (declared.contains("driver") || declared.contains("template_driver"))
      out_.problems.add("", fmt::format("{}.{} has a driver. Give it a 'file' instead", kind, key));
    if (declared.contains("file")) {
      const std::string source = compose_path(project_.folder / json_string(declared, "file"));
      if (kind == "configs") return add_host_path(container, target, source);
      is_listed(choices_.secret_paths, source);
      return add_secret_file(container, target, source, key);
    }
    if (choices_.secret_variables.contains(variable)) {
      out_.used.insert(variable);
      container.files[target] = {Kind::secret, variable};
    } else if (variable.empty() && declared.contains("content") && !mentions(content, {kMarkerStart})) {
      container.files[target] = {Kind::content, content};
    } else {
      container.files[target] = {Kind::secret, claim("secret", key, fmt::format("{}.{}", kind, key))};
      // An included project can have another value for the same variable.
      const std::string rendered = json_string(json_member(json_member(project_.rendered, kind), key), "content");
      if (const auto value = with_secret_values(content.empty() ? secret_marker(variable) : content, project_))
        out_.secret_values[key] = content.empty() || rendered.empty() ? *value : rendered;
    }
    // Like Compose, this applies a mode only to what does not come from a file. Earlier versions print it as a number.
    std::uint64_t& mode = container.files[target].mode;
    mode = json_count(grant, "mode") + std::strtoul(json_string(grant, "mode").c_str(), nullptr, 8);
    if (json_member(grant, "uid").is_null() && json_member(grant, "gid").is_null()) return;
    mode |= 0444U;
    out_.notes.add(container.name, "'uid' and 'gid' are not applied: every user of the container can read " + target);
  }

  void inherit(Container& container, const std::string& from) {
    const auto other = std::ranges::find(out_.spec.containers, from.substr(0, from.find(':')), &Container::name);
    if (other == out_.spec.containers.end())
      return out_.problems.add(container.name,
                               "'volumes_from' names a container outside the release. Use named volumes");
    translate(*other);
    for (const auto& [path, name] : other->volumes) {
      if (!container.files.contains(path) && container.volumes.emplace(path, name).second &&
          (from.ends_with(":ro") || other->read_only.contains(path)))
        container.read_only.insert(path);
    }
    for (const auto& [path, file] : other->files) {
      if (!container.volumes.contains(path)) container.files.emplace(path, file);
    }
  }

  const ComposeProject& project_;
  const ComposeChoices& choices_;
  ComposeRelease& out_;
  const std::map<std::string, HostMount> hosts_;
  std::map<std::string, std::string> origins_;  ///< what each name of a volume or secret stands for
  std::set<std::string> translated_, folders_;
};

}  // namespace

std::map<std::string, HostMount> host_mounts(const ComposeProject& project) {
  std::map<std::string, HostMount> out;
  for (const auto& service : running_services(project)) {
    const auto add = [&](const std::string& written, const boost::json::value& mount, bool is_writable) {
      const std::string source = compose_path(project.folder / written);
      if (is_time_zone_path(source) || !why_not_mountable(source, project).empty()) return;
      out[source].services.insert(service.first);
      out[source].targets.insert(container_path(json_string(mount, "target")));
      out[source].is_writable |= is_writable;
    };
    for (const auto& each : json_items(service.second, "volumes")) {
      if (json_string(each, "type") == "bind")
        add(json_string(each, "source"), each, json_member(each, "read_only") != true);
    }
    for (const auto& each : json_items(service.second, "configs")) {
      const boost::json::object& config =
          json_object(json_member(project.model, "configs"), json_string(each, "source"));
      if (config.contains("file")) add(json_string(config, "file"), each, false);
    }
  }
  return out;
}

std::string name_of_host_path(const std::string& path, const ComposeProject& project) {
  // The name is public and must be the same on each machine, so it omits where the project is.
  std::filesystem::path base = std::filesystem::path(path).parent_path().parent_path();
  for (const std::filesystem::path& each :
       {std::filesystem::path(invoking_home()), project.folder.parent_path(), project.folder}) {
    if (is_at_or_below(path, each)) base = each;
  }
  const std::string name = replace_every(std::filesystem::path(path).lexically_relative(base), "/", "-");
  return sealed::is_secret_name(name) ? name : name_from_text(name);
}

std::string shown_host_path(const std::string& path, const ComposeProject& project) {
  if (is_at_or_below(path, project.folder)) return "." + path.substr(project.folder.string().size());
  return is_at_or_below(path, project.folder.parent_path())
             ? std::filesystem::path(path).lexically_relative(project.folder).string()
             : path;
}

void translate_mounts(const ComposeProject& project, const ComposeChoices& choices, ComposeRelease& release) {
  MountTranslator translator(project, choices, release);
  for (sealed::ContainerSpec& each : release.spec.containers) translator.translate(each);
  translator.check_nested_folders();
}

}  // namespace holdfast::workload
