#include "workload/client/workload_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"
#include "base/file.h"
#include "base/of_file.h"
#include "workload/client/container_terms.h"
#include "workload/client/postgres_volume.h"

namespace holdfast::cli {
namespace {

using agreement::Node;

class WorkloadFileReader {
 public:
  WorkloadFileReader(const std::string& path, agreement::Findings& findings, std::function<void(std::string_view)> warn)
      : folder_(std::filesystem::path(path).parent_path()), findings_(findings), warn_(std::move(warn)) {}

  WorkloadFile read(const Node& root) {
    const bool has_manifests = root.find("manifests") != nullptr;
    const agreement::Terms terms =
        has_manifests
            ? agreement::Terms(root, "a workload file with manifests",
                               {"workload", "version", "manifests", "images", "services", "secrets", "omit", "volumes"},
                               findings_)
            : agreement::Terms(root, "a workload file",
                               {"workload", "version", "containers", "manifests", "volumes", "network", "ports"},
                               findings_);
    if (const Node* node = terms.required("workload", "the workload's name in the agreement")) {
      out_.name = text(*node, "a name");
      if (!sealed::is_release_name(out_.name)) expected(*node, "a name with a-z, 0-9 and '-'");
    }
    if (const Node* node = terms.required("version", "a whole number, higher for each release")) {
      out_.version = static_cast<std::uint32_t>(number(*node));
    }
    if (has_manifests) {
      read_cluster(terms);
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
    return std::move(out_);
  }

 private:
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
    const Node* const ports = terms.optional("ports");
    if (!ports) return;
    if (ports->kind != Node::Kind::map)
      expected(*ports, "the container for each port of the agreement, such as {web: app}");
    for (const Node::Member& port : ports->members) {
      const auto found = std::ranges::find(containers, port.value.text, &sealed::ContainerSpec::name);
      if (found == containers.end()) {
        expected(port.value, "the name of a container in this file");
      } else {
        found->network.ports.push_back(port.key);
        std::ranges::sort(found->network.ports);
      }
    }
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
            : "several containers mount this volume; name PostgreSQL's with {save: postgresql, container: NAME}");
    return "";
  }

  void read_volume(const Node::Member& member) {
    using Method = sealed::VolumeSpec::Method;
    sealed::VolumeSpec& volume = out_.spec.volumes.emplace_back();
    volume.name = member.key;
    if (member.value.kind != Node::Kind::map) {
      if (member.value.text == "files") {
        volume.method = Method::files;
      } else if (member.value.text == kPostgresWord) {
        volume = with_postgres_commands(volume);
        volume.container = mounting_container(member);
      } else if (member.value.text != "none") {
        expected(member.value,
                 "how the volume is saved: 'files', 'postgresql', 'none', or a mapping with a 'save' command");
      }
      return;
    }
    const agreement::Terms terms(
        member.value, "a volume",
        {"container", "save", "restore", "restore-when", "restore-to", "ready", "needs", "timeout"}, findings_);
    constexpr std::string_view kWords = "a list of words, such as [mysqldump, app]";
    volume.method = Method::command;
    const Node* const save = terms.required("save", "a command that writes the data to standard output");
    const bool is_postgres = save != nullptr && save->text == kPostgresWord;
    if (is_postgres && !terms.optional("container")) {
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
    if (!is_postgres) {
      volume.save = list(save, fmt::format("'postgresql', or {}", kWords));
    } else if (volume.restore.empty() && volume.restore_when.empty() && volume.restore_to.empty()) {
      volume = with_postgres_commands(volume);
    } else {
      findings_.add("workload.file", save->at,
                    "'postgresql' has its own commands; remove 'restore', 'restore-when' and 'restore-to'");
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
    if (const Node* node = terms.optional("memory")) {
      container.memory_bytes = agreement::parse_bytes(node->text).value_or(0);
      if (container.memory_bytes == 0) expected(*node, "a size such as 512MiB or 2GiB");
    }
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

Result<WorkloadFile> parse_workload_file(const std::string& path, const std::function<void(std::string_view)>& warn) {
  HF_TRY(std::string document, read_input(path, agreement::kDocumentBytesMax));
  // The statement is signed, and not this file, so the way in which an editor saved it does not matter.
  agreement::normalise_saved_text(document);
  agreement::Findings findings;
  const std::optional<Node> root = agreement::read_yaml(document, findings);
  WorkloadFile out = root ? WorkloadFileReader(path, findings, warn).read(*root) : WorkloadFile{};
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

}  // namespace holdfast::cli
