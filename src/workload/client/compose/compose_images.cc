#include "workload/client/compose/compose_images.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <sstream>

#include "base/address.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "base/process.h"

namespace holdfast::workload {
namespace {

bool needs_registry_login(const Error& error) {
  return error.what.find("unauthorized") != std::string::npos || error.what.find("denied") != std::string::npos;
}

/// On a terminal, skopeo shows its own progress.
Result<void> run_skopeo(const std::vector<std::string>& words) {
  const Descriptor nothing(open("/dev/null", O_RDWR | O_CLOEXEC)), errors(memfd_create("errors", MFD_CLOEXEC));
  if (!nothing || !errors) return system_failure("open a file in memory");
  Command command{words};
  command.inherits_environment = true;
  HF_TRY(const pid_t child,
         spawn(command, nothing.get(), isatty(STDERR_FILENO) == 1 ? STDERR_FILENO : nothing.get(), errors.get()));
  if (wait_for_exit(child) == 0) return {};
  std::string reason = end_of_output(errors.get());
  if (const std::size_t at = reason.rfind("msg="); at != std::string::npos) reason.erase(0, at + 4);
  return fail(Code::unavailable, "workload.image.pull", "", reason);
}

Result<void> copy_from_registry(const std::string& skopeo, const boost::json::value& service,
                                const std::string& layout) {
  const std::string reference = without_redundant_tag(json_string(service, "image"));
  std::vector<std::string> words{skopeo, "--command-timeout=2h"};
  std::istringstream platform(json_string(service, "platform"));
  for (const char* option : {"--override-os=", "--override-arch=", "--override-variant="}) {
    if (std::string part; std::getline(platform, part, '/'))
      words.push_back(option + replace_every(replace_every(part, "x86_64", "amd64"), "aarch64", "arm64"));
  }
  // A conversion to OCI's media types would change the image ID, and drop the health check.
  words.insert(words.end(), {"copy", "--preserve-digests", "--remove-signatures", "docker://" + reference,
                             "oci:" + layout + ":image"});
  if (is_loopback_registry(reference)) words.emplace_back("--src-tls-verify=false");
  Result<void> out = run_skopeo(words);
  const char* const user = std::getenv("SUDO_UID");
  if (!user) return out;
  // People log in without sudo.
  for (const std::string& file :
       {invoking_home() + "/.docker/config.json", fmt::format("/run/user/{}/containers/auth.json", user),
        fmt::format("/run/containers/{}/auth.json", user)}) {
    if (out || !needs_registry_login(out.error()) || access(file.c_str(), R_OK) != 0) continue;
    words.push_back("--src-authfile=" + file);
    out = run_skopeo(words);
  }
  return out;
}

/// `dev` runs as root, and `submit` usually does not.
void give_to_owner_of(const std::filesystem::path& model, const std::string& path) {
  struct stat owner {};
  if (geteuid() != 0 || stat(model.c_str(), &owner) != 0) return;
  std::error_code failed;
  for (std::filesystem::recursive_directory_iterator it(path, failed), end; !failed && it != end; it.increment(failed))
    std::ignore = lchown(it->path().c_str(), owner.st_uid, owner.st_gid);
  std::ignore = lchown(path.c_str(), owner.st_uid, owner.st_gid);
}

/// An image that is in its place is never pulled again, so its files must reach the disk before its name does.
Result<void> sync_layout(const std::string& layout) {
  std::error_code failed;
  for (std::filesystem::recursive_directory_iterator it(layout, failed), end; !failed && it != end;
       it.increment(failed)) {
    const Descriptor file(open(it->path().c_str(), O_RDONLY | O_CLOEXEC));
    if (!file || fsync(file.get()) != 0) return system_failure("sync " + it->path().string());
  }
  if (failed) return system_failure("list " + layout);
  return sync_folder_of(layout + "/index.json");
}

/// The earlier image moves away as a whole, so that a power cut leaves no half of it at `path`.
Result<void> move_into_place(const std::string& layout, const std::string& path, const std::string& replaced) {
  HF_CHECK(sync_layout(layout));
  if ((rename(path.c_str(), replaced.c_str()) != 0 && errno != ENOENT) || rename(layout.c_str(), path.c_str()) != 0)
    return system_failure("create " + path);
  return sync_folder_of(path);
}

Result<void> pull_image(const std::string& skopeo, const boost::json::value& service,
                        const std::filesystem::path& path) {
  return pin_image(path, [&](const std::string& layout) { return copy_from_registry(skopeo, service, layout); });
}

Result<ServiceImage> open_service_image(const std::string& path, std::uint64_t bytes_max) {
  std::error_code ignored;
  HF_TRY(const auto archive, ImageArchive::open(path, std::filesystem::temp_directory_path(ignored), bytes_max));
  HF_TRY(const Image* const image, archive.choose(std::nullopt));
  const boost::json::value document = boost::json::parse(image->config_json);
  return ServiceImage{path, image->id, json_member(document, "config"), image->names};
}

}  // namespace

Result<void> pin_image(const std::filesystem::path& path,
                       const std::function<Result<void>(const std::string&)>& write) {
  const std::filesystem::path folder = path.parent_path();
  if (access(folder.c_str(), F_OK) != 0) {
    HF_CHECK(make_folder(folder, 0755));
    HF_CHECK(write_file(folder / ".gitignore", "*\n"));
    give_to_owner_of(folder.parent_path(), folder);
  }
  const Descriptor lock(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock || !lock_exclusively(lock.get(), IfLocked::wait)) return system_failure("lock " + folder.string());
  const std::string partial = folder / ".partial", replaced = folder / ".replaced";
  const auto remove_leftovers = [&] {
    std::error_code ignored;
    for (const std::string& each : {partial, replaced}) std::filesystem::remove_all(each, ignored);
  };
  remove_leftovers();
  Result<void> out = write(partial);
  if (out) {
    give_to_owner_of(folder, partial);
    out = move_into_place(partial, path, replaced);
  }
  remove_leftovers();
  return out;
}

std::string without_redundant_tag(std::string reference) {
  const std::size_t digest = reference.find('@');
  if (digest == std::string::npos) return reference;
  const std::size_t tag = reference.find(':', reference.rfind('/', digest) + 1);
  if (tag < digest) reference.erase(tag, digest - tag);
  return reference;
}

std::pair<std::string, std::string> repository_and_tag(const std::string& reference) {
  std::string name = reference.substr(0, reference.find('@'));
  const bool has_digest = name != reference;
  for (const std::string_view added : {"docker.io/", "index.docker.io/", "library/", "localhost/"}) {
    if (name.starts_with(added)) name.erase(0, added.size());
  }
  const std::size_t colon = name.find(':', name.rfind('/') + 1);
  if (colon == std::string::npos) return {name, has_digest ? "" : "latest"};
  return {name.substr(0, colon), name.substr(colon + 1)};
}

bool is_loopback_registry(const std::string& reference) {
  if (reference.find('/') == std::string::npos) return false;
  const std::string host = reference.substr(0, reference.find_first_of(":/"));
  return host == "localhost" || reference.starts_with("[::1]") || (host.starts_with("127.") && IpAddress::parse(host));
}

std::string name_from_text(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0 || (c == '_' && !out.empty())) {
      out += c;
    } else if (!out.empty() && !out.ends_with('-')) {
      out += '-';
    }
  }
  if (out.ends_with('-')) out.pop_back();
  return out.empty() || out.size() > 64 ? out.substr(0, 56) + to_hex(sha256(text).view()).substr(0, 8) : out;
}

std::string saved_service_image(const ComposeProject& project, const std::string& service, const std::string& folder) {
  const boost::json::object& services = json_object(project.model, "services");
  const boost::json::value& own = json_member(services, service);
  const char* const key = json_member(own, "image").is_string() ? "image" : "build";
  std::string out;
  for (const auto& other : services) {
    const std::string name(other.key()), path = fmt::format("{}/{}.tar", folder, name);
    if (json_member(other.value(), key) == json_member(own, key) && (out.empty() || name == service) &&
        access(path.c_str(), F_OK) == 0)
      out = path;
  }
  return out;
}

Result<ServiceImages> pull_service_images(const ComposeProject& project, const std::set<std::string>& services,
                                          const std::string& folder, const PullOptions& options) {
  ServiceImages out, by_path;
  std::string failures;
  for (const std::string& name : services) {
    const boost::json::value& service = json_member(json_member(project.model, "services"), name);
    const std::string reference = json_text(service, "image"), saved = saved_service_image(project, name, folder);
    const std::string digest = to_hex(sha256(reference + " " + json_string(service, "platform")).view());
    const std::string path =
        !saved.empty() ? saved
                       : fmt::format("{}/{}-{}", folder, name_from_text(reference.substr(0, reference.find('@'))),
                                     digest.substr(0, 12));
    const auto [image, is_new] = by_path.try_emplace(path);
    if (is_new && saved.empty() && (options.refreshes || access(path.c_str(), F_OK) != 0)) {
      HF_TRY(const std::string skopeo, find_program("skopeo", "skopeo"));
      fmt::print(stderr, "pulling {}\n", reference);
      if (const Result<void> pulled = pull_image(skopeo, service, path); !pulled) {
        failures += fmt::format("\n  {}: {}. {}. If the image is only on this machine, run 'docker save -o {} {}'",
                                reference, pulled.error().what,
                                needs_registry_login(pulled.error())
                                    ? "Check the name, and use 'docker login' or 'skopeo login'"
                                    : "Check the name and the connection",
                                shell_word(fmt::format("{}/{}.tar", folder, name)), reference);
        continue;
      }
    }
    if (is_new) {
      HF_TRY(image->second, open_service_image(path, options.bytes_max));
    }
    out[name] = image->second;
  }
  if (failures.empty()) return out;
  return fail(Code::unavailable, "workload.image.pull", "", "these images could not be pulled:" + failures);
}

}  // namespace holdfast::workload
