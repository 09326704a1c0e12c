#include "workload/client/workload_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"
#include "base/file.h"
#include "base/of_file.h"
#include "workload/client/compose/compose_draft.h"
#include "workload/client/compose/compose_release.h"
#include "workload/client/confined_mirror.h"
#include "workload/client/container_terms.h"
#include "workload/databases/mysql_commands.h"
#include "workload/databases/postgres.h"

namespace holdfast::workload {
namespace {

using agreement::Node;

class WorkloadFileReader {
 public:
  WorkloadFileReader(const std::string& path, agreement::Findings& findings, std::function<void(std::string_view)> warn)
      : folder_(std::filesystem::path(path).parent_path()), findings_(findings), warn_(std::move(warn)) {}

  Result<WorkloadFile> read(const Node& root, const PullOptions& pull) {
    const bool has_manifests = root.find("manifests") != nullptr;
    const agreement::Terms terms = top_terms(root);
    if (const Node* node = terms.required("workload", "the workload's name in the agreement")) {
      out_.name = text(*node, "a name");
      if (!sealed::is_release_name(out_.name)) expected(*node, "a name with a-z, 0-9 and '-'");
    }
    if (const Node* node = terms.optional("version")) {
      out_.version = static_cast<std::uint32_t>(number(*node));
    }
    if (has_manifests) {
      read_cluster(terms);
    } else if (const Node::Member* compose = root.find("compose")) {
      HF_CHECK(read_compose(terms, compose->value, pull));
      if (!findings_.empty()) return std::move(out_);
      read_ports(terms);
    } else if (const Node* node = terms.required("containers", "the containers, by name")) {
      if (node->members.empty() || node->members.size() > sealed::kContainersMax) {
        findings_.add("workload.file", node->at, "expected a mapping of 1 to 64 containers by name");
      } else {
        for (const Node::Member& member : node->members) read_container(member);
      }
      read_network(terms);
    }
    if (const Node* node = terms.optional("volumes")) {
      if (node->kind != Node::Kind::map) expected(*node, "a mapping such as {uploads: files}");
      for (const Node::Member& member : node->members) read_volume(member);
    }
    if (const Node::Member* line = root.find("mirror"); line && !pull.omits_mirror)
      HF_CHECK(read_mirror(line->value, pull));
    return std::move(out_);
  }

 private:
  agreement::Terms top_terms(const Node& root) {
    if (root.find("manifests")) {
      return {root,
              "a workload file with manifests",
              {"workload", "version", "manifests", "images", "services", "secrets", "omit", "volumes"},
              findings_};
    }
    if (root.find("compose")) {
      return {root,
              "a workload file with 'compose'",
              {"workload", "version", "compose", "profiles", "secrets", "files", "ports", "volumes", "mirror"},
              findings_};
    }
    return {root,
            "a workload file",
            {"workload", "version", "containers", "compose", "manifests", "volumes", "network", "ports", "mirror"},
            findings_};
  }

  void expected(const Node& node, std::string_view what) {
    agreement::add_expected("workload.file", node, what, findings_);
  }

  std::string text(const Node& node, std::string_view what) {
    const std::string* found = agreement::text_of(node, what, findings_);
    return found ? *found : "";
  }

  std::uint64_t number(const Node& node) {
    return agreement::number_of(node, "a whole number above 0", 1'000'000'000, findings_).value_or(1);
  }

  std::uint64_t memory(const Node& node) {
    const std::uint64_t bytes = agreement::parse_bytes(node.text).value_or(0);
    if (bytes == 0) expected(node, "a size such as 512MiB or 2GiB");
    return bytes;
  }

  std::vector<std::string> list(const Node* node, std::string_view what) {
    std::vector<std::string> out;
    if (!node) return out;
    if (node->kind != Node::Kind::list) expected(*node, what);
    for (const Node& item : node->items) out.push_back(text(item, what));
    return out;
  }

  std::map<std::string, std::string> mapping(const Node* node, std::string_view what) {
    std::map<std::string, std::string> out;
    if (!node) return out;
    if (node->kind != Node::Kind::map) findings_.add("workload.file", node->at, fmt::format("expected {}", what));
    for (const Node::Member& member : node->members) {
      if (member.value.kind == Node::Kind::null) {
        findings_.add("workload.file", member.at,
                      agreement::quoted(member.key) + " has no value; write \"\" for an empty one");
      } else {
        out[member.key] = text(member.value, what);
      }
    }
    return out;
  }

  void read_image(const agreement::Terms& terms, WorkloadFile::ImageSource& source) {
    if (const Node* node = terms.required("image", "the file that 'docker save' wrote, or an OCI layout")) {
      source.path = folder_ / text(*node, "a path");
    }
    if (const Node* node = terms.optional("digest")) {
      source.digest = sealed::parse_image_digest(node->text);
      if (!source.digest) expected(*node, "an image ID: 'sha256:' and 64 hex digits");
    }
  }

  void read_network(const agreement::Terms& terms) {
    std::vector<sealed::ContainerSpec>& containers = out_.spec.containers;
    if (const Node* node = terms.optional("network")) {
      if (node->text != "bridge" && node->text != "shared") expected(*node, "'bridge' or 'shared'");
      for (sealed::ContainerSpec& each : containers) each.network.is_bridged = node->text == "bridge";
    }
    read_ports(terms);
  }

  void read_ports(const agreement::Terms& terms) {
    std::vector<sealed::ContainerSpec>& containers = out_.spec.containers;
    const Node* const ports = terms.optional("ports");
    if (!ports) return;
    if (ports->kind != Node::Kind::map)
      expected(*ports, "the container for each port of the agreement, such as {web: app}");
    for (const Node::Member& port : ports->members) {
      const auto found = std::ranges::find(containers, port.value.text, &sealed::ContainerSpec::name);
      if (found == containers.end()) {
        expected(port.value,
                 out_.is_from_compose ? "the name of a service that runs" : "the name of a container in this file");
      } else {
        found->network.ports.push_back(port.key);
        std::ranges::sort(found->network.ports);
      }
    }
  }

  ComposeChoices read_compose_choices(const agreement::Terms& terms) {
    ComposeChoices out;
    out.images_folder = compose_path(folder_ / kImagesFolder);
    if (const Node* node = terms.optional("secrets")) {
      // The finding quotes nothing, because somebody may have written a value here.
      bool is_valid = node->kind == Node::Kind::list;
      for (const Node& item : node->items) {
        if (item.text.starts_with('.') || (mentions(item.text, {"/"}) && !mentions(item.text, {"="}))) {
          out.secret_paths.insert(compose_path(folder_ / item.text));
        } else {
          is_valid = is_valid && sealed::is_secret_name(item.text);
          out.secret_variables.insert(item.text);
        }
      }
      if (!is_valid)
        findings_.add("workload.file", node->at,
                      "expected a list of variables' names and paths, such as [DB_PASSWORD, ./app.conf]");
    }
    for (const std::string& path : list(terms.optional("files"), "a list of paths, such as [./nginx.conf]"))
      out.public_paths.insert(compose_path(folder_ / path));
    for (const auto& port :
         mapping(terms.optional("ports"), "the service for each port of the agreement, such as {web: app}"))
      out.ports.insert(port.second);
    if (const Node* node = terms.optional("volumes")) {
      for (const Node::Member& member : node->members) out.volumes.insert(member.key);
    }
    return out;
  }

  Result<void> read_compose(const agreement::Terms& terms, const Node& listed, const PullOptions& pull) {
    std::vector<std::string> files;
    agreement::each_text(listed, "paths", true, findings_,
                         [&](const Node& item) { files.push_back(folder_ / item.text); });
    if (files.empty() && findings_.empty()) expected(listed, "the paths of Compose files");
    const ComposeChoices choices = read_compose_choices(terms);
    out_.profiles = list(terms.optional("profiles"), "a list of Compose's profiles, such as [search]");
    if (!findings_.empty()) return {};
    HF_TRY(const ComposeProject project, read_compose_project({files, out_.profiles}, choices.secret_variables));
    HF_TRY(ComposeRelease release, resolve_compose(project, choices, pull));
    for (const std::string& line : release.notes.lines()) warn_(line);
    for (const sealed::ContainerSpec& each : release.spec.containers)
      out_.images.push_back({release.images.at(each.name).path, release.images.at(each.name).id});
    out_.is_from_compose = true;
    out_.spec = std::move(release.spec);
    out_.secret_values = std::move(release.secret_values);
    out_.host_folders = std::move(release.host_folders);
    out_.inputs = project.inputs;
    for (const auto& each : release.file_sources) out_.inputs.push_back(each.second);
    return {};
  }

  Result<void> read_mirror(const Node& line, const PullOptions& pull) {
    MirrorTerms given;
    const Node* path = &line;
    if (line.kind == Node::Kind::map) {
      const agreement::Terms terms(line, "the mirror", {"mapping", "user", "memory"}, findings_);
      path = terms.required("mapping", "the mapping file");
      if (const Node* node = terms.optional("user")) given.user = text(*node, "a user's number");
      if (const Node* node = terms.optional("memory")) given.memory_bytes = memory(*node);
    }
    if (path) given.path = folder_ / text(*path, "the mapping file, such as mirror.yaml");
    if (std::ranges::count(out_.spec.volumes, "mirror", &sealed::VolumeSpec::name) > 0)
      findings_.add("workload.file", line.at, "Holdfast saves the volume 'mirror'; remove it from 'volumes'");
    if (!findings_.empty()) return {};
    Result<std::string> content = read_file(given.path, agreement::kDocumentBytesMax);
    if (!content && content.error().code == Code::not_found)
      content.error().what += "; 'holdfast agreement new URL --into agreement.yaml' drafts a mapping";
    HF_TRY(given.text, std::move(content));
    agreement::normalise_saved_text(given.text);
    given.warn = warn_;
    given.image_of = [&](std::size_t container) -> Result<ImageConfig> {
      const WorkloadFile::ImageSource& source = out_.images.at(container);
      std::error_code ignored;
      HF_TRY(const auto opened,
             ImageArchive::open(source.path, std::filesystem::temp_directory_path(ignored), pull.bytes_max));
      HF_TRY(const Image* const image, opened.choose(source.digest));
      return image->config;
    };
    return add_confined_mirror(given, out_);
  }

  void read_cluster(const agreement::Terms& terms) {
    out_.spec.cluster.emplace();
    if (const Node* node = terms.required("manifests", "files or folders with rendered manifests")) {
      agreement::each_text(*node, "paths", true, findings_,
                           [this](const Node& item) { out_.manifests.push_back(folder_ / item.text); });
    }
    out_.omitted = list(terms.optional("omit"), "a list such as [Role, Pod/test]");
    out_.services = mapping(terms.optional("services"), "a mapping of published ports to the names of Services");
    if (const Node* node = terms.optional("secrets")) {
      if (node->kind != Node::Kind::map)
        expected(*node, "the keys to sign for each Secret, such as {settings: [HOST]}");
      for (const Node::Member& member : node->members) {
        const auto keys = list(&member.value, "a list of the keys to sign, such as [HOST, init.sh]");
        out_.signed_keys[member.key].insert(keys.begin(), keys.end());
      }
    }
    const Node* images = terms.optional("images");
    if (!images) return;
    if (images->kind != Node::Kind::map) expected(*images, "a mapping of the manifests' image names to files");
    for (const Node::Member& member : images->members) {
      if (member.value.kind == Node::Kind::map) {
        read_image({member.value, "an image", {"image", "digest"}, findings_}, out_.named_images[member.key]);
      } else {
        out_.named_images[member.key].path = folder_ / text(member.value, "a path");
      }
    }
  }

  std::string mounting_container(const Node::Member& volume) {
    if (out_.spec.cluster) return std::string(kMountingContainer);
    std::vector<std::string> names;
    for (const sealed::ContainerSpec& each : out_.spec.containers) {
      const bool mounts =
          std::ranges::any_of(each.volumes, [&](const auto& mount) { return mount.second == volume.key; });
      if (mounts && !each.is_task()) names.push_back(each.name);
    }
    if (names.size() == 1) return names.front();
    findings_.add(
        "workload.file", volume.at,
        names.empty()
            ? "no container that keeps running has a volume of this name"
            : "several containers mount this volume; name the server's, as in {save: postgresql, container: NAME}");
    return "";
  }

  void read_volume(const Node::Member& member) {
    using Engine = sealed::VolumeSpec::Engine;
    using Method = sealed::VolumeSpec::Method;
    sealed::VolumeSpec& volume = out_.spec.volumes.emplace_back();
    volume.name = member.key;
    if (member.value.kind != Node::Kind::map) {
      if (member.value.text == "files") {
        volume.method = Method::files;
      } else if (const Engine engine = sealed::parse_engine(member.value.text); engine != Engine::none) {
        volume = volume.as_database(engine);
        volume.container = mounting_container(member);
      } else if (member.value.text != "none") {
        expected(member.value,
                 "how the volume is saved: 'files', 'postgresql', 'mysql', 'none', or a mapping with a 'save' command");
      }
      return;
    }
    const agreement::Terms terms(
        member.value, "a volume",
        {"container", "save", "restore", "restore-when", "restore-to", "ready", "needs", "timeout"}, findings_);
    constexpr std::string_view kWords = "a list of words, such as [mysqldump, app]";
    volume.method = Method::command;
    const Node* const save = terms.required("save", "a command that writes the data to standard output");
    const bool is_word = save != nullptr && sealed::parse_engine(save->text) != Engine::none;
    if (is_word && !terms.optional("container")) {
      volume.container = mounting_container(member);
    } else if (const Node* node = terms.required("container", "the container in which the commands run")) {
      volume.container = text(*node, "a container's name");
    }
    volume.restore = list(terms.optional("restore"), kWords);
    volume.restore_when = list(terms.optional("restore-when"), kWords);
    volume.ready = list(terms.optional("ready"), kWords);
    volume.needs = list(terms.optional("needs"), "a list of containers");
    if (const Node* node = terms.optional("restore-to")) volume.restore_to = text(*node, "a file in the volume");
    if (const Node* node = terms.optional("timeout")) {
      volume.timeout_s = agreement::number_of(*node, "a number of seconds, up to 86400", 86400, findings_).value_or(0);
    }
    if (!is_word) {
      volume.save = list(save, fmt::format("'postgresql', 'mysql', or {}", kWords));
    } else if (volume.restore.empty() && volume.restore_when.empty() && volume.restore_to.empty()) {
      volume = volume.as_database(sealed::parse_engine(save->text));
    } else {
      findings_.add(
          "workload.file", save->at,
          fmt::format("'{}' has its own commands; remove 'restore', 'restore-when' and 'restore-to'", save->text));
    }
  }

  /// People often start from a Compose file.
  void explain_compose_terms(const Node& container) {
    static constexpr std::pair<std::string_view, std::string_view> kAdvice[] = {
        {"ports", "ports are published in the agreement, under the workload's 'ports'"},
        {"entrypoint", "'command' replaces both the image's entry point and its command"},
        {"depends_on", "write depends-on: {db: healthy}; the other conditions are 'started' and 'completed'"}};
    for (const auto& [term, advice] : kAdvice) {
      if (const Node::Member* found = container.find(term))
        findings_.add("workload.file", found->at, std::string(advice));
    }
    const Node::Member* environment = container.find("environment");
    if (!environment) return;
    for (const Node::Member& variable : environment->value.members) {
      if (const Node::Member* form = variable.value.find("template")) {
        const std::string& url = form->value.text;
        if (url.find("://") != std::string::npos && url.find("}@") != std::string::npos &&
            url.find(":url}@") == std::string::npos)
          warn_(fmt::format("line {}: a password with '/' or '@' would break this URL; ${{NAME:url}} encodes it",
                            variable.at.line));
      }
      if (variable.value.text.find("${") == std::string::npos) continue;
      warn_(
          fmt::format("line {}: the value of {} is used as written, without substitution, and is public once "
                      "submitted; write {{secret: NAME}} or {{template: TEXT}} to use a secret",
                      variable.at.line, agreement::quoted(variable.key)));
    }
  }

  void read_container(const Node::Member& member) {
    const agreement::Terms terms(member.value, "a container",
                                 {"image",         "digest",      "command",           "environment",
                                  "user",          "workdir",     "volumes",           "tmpfs",
                                  "secrets",       "memory",      "processes",         "restart",
                                  "once",          "depends-on",  "healthcheck",       "files",
                                  "writable-root", "init",        "hostname",          "cpus",
                                  "shm-size",      "stop-signal", "stop-grace-period", "aliases"},
                                 findings_);
    read_image(terms, out_.images.emplace_back());
    explain_compose_terms(member.value);
    sealed::ContainerSpec& container = out_.spec.containers.emplace_back();
    container.name = member.key;
    container.volumes =
        mapping(terms.optional("volumes"), "a mapping of paths to volume names, such as {/data: uploads}");
    container.network.aliases = list(terms.optional("aliases"), "a list of host names");
    container.tmpfs = list(terms.optional("tmpfs"), "a list of paths");
    container.secrets = list(terms.optional("secrets"), "a list of file names");
    if (const Node* node = terms.optional("user")) container.user = text(*node, "USER or USER:GROUP");
    if (const Node* node = terms.optional("workdir")) container.workdir = text(*node, "a path");
    if (const Node* node = terms.optional("processes")) container.processes = number(*node);
    read_container_terms(terms, folder_, findings_, container);
    if (const Node* node = terms.optional("memory")) container.memory_bytes = memory(*node);
  }

  std::filesystem::path folder_;
  agreement::Findings& findings_;
  std::function<void(std::string_view)> warn_;
  WorkloadFile out_;
};

void warn_about_unsaved_results(const sealed::WorkloadSpec& spec, const std::function<void(std::string_view)>& warn) {
  const std::vector<std::string> unsaved = spec.unsaved_volumes();
  for (const sealed::ContainerSpec& each : spec.containers) {
    for (const auto& [path, volume] : each.volumes) {
      if (!each.runs_once || each.read_only.contains(path) || std::ranges::count(unsaved, volume) == 0) continue;
      warn(
          fmt::format("container '{}' does not run again after a restore, and volume '{}' is not saved. Save it, or "
                      "fill it by a task without 'once'",
                      each.name, volume));
    }
  }
}

}  // namespace

Result<WorkloadFile> parse_workload_file(const std::string& path, const std::function<void(std::string_view)>& warn,
                                         const PullOptions& pull) {
  HF_TRY(std::string document, read_input(path, agreement::kDocumentBytesMax));
  // The statement is signed, and not this file, so the way in which an editor saved it does not matter.
  agreement::normalise_saved_text(document);
  agreement::Findings findings;
  const std::optional<Node> root = agreement::read_yaml(document, findings);
  HF_TRY(WorkloadFile out, root ? WorkloadFileReader(path, findings, warn).read(*root, pull) : Result<WorkloadFile>());
  if (!findings.empty() && is_compose_file(path)) {
    return fail(Code::invalid, "workload.file", path,
                "this is a Compose file. Pass the workload file that names it under 'compose'; 'sudo holdfast dev' "
                "drafts one from it");
  }
  if (!findings.empty()) {
    const std::vector<agreement::Finding> all = findings.take(document);
    std::string message = all.front().message;
    for (std::size_t i = 1; i < all.size(); ++i) {
      message += fmt::format("\n{}:{}:{}: {}", path, all[i].line, all[i].column, all[i].message);
    }
    return fail(Code::invalid, "workload.file", fmt::format("{}:{}:{}", path, all.front().line, all.front().column),
                message);
  }
  HF_CHECK(of_file(sealed::check_spec(out.spec), path));
  warn_about_unsaved_results(out.spec, warn);
  return out;
}

}  // namespace holdfast::workload
