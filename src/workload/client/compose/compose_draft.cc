#include "workload/client/compose/compose_draft.h"

#include <fmt/format.h>

#include "agreement/syntax/yaml.h"
#include "base/ascii.h"
#include "base/file.h"
#include "base/json_access.h"
#include "sealed/provenance/container_options.h"
#include "workload/client/compose/compose_mounts.h"
#include "workload/client/compose/compose_secrets.h"
#include "workload/client/compose/compose_volumes.h"
#include "workload/client/container_terms.h"
#include "workload/client/evident_secrets.h"
#include "workload/client/workload_file.h"

namespace holdfast::cli {
namespace {

constexpr const char* kDraftedAgreement =
    R"yaml(# Drafted from a Compose file. Before production, set the parties' names and countries, and the site's host.
holdfast: 1
agreement: {0}
version: 1
subjects:
  country: US

parties:
  company:   {{role: operator, country: US}}
  custodian: {{role: trustee, country: US}}
  auditor:   {{role: overseer, country: US}}
  app:       {{role: recipient, country: US, operated-by: custodian}}

auditors: [auditor]

workloads:
  {0}:
    runs-as: app
    dns: answer-all
    collects: [user]
    snapshots: {{every: 1d, keep: 7d, test-every: 1d}}
    ports:
      web:
        port: {1}
        to: subjects
        limit: 1GiB per address and hour
        https:
          hosts: [{0}.localhost]
          isolated: true

changes:
  agreement: {{signed-by: [operator, trustee, overseer]}}
  workload:  {{signed-by: [operator, overseer]}}
  suspend:   {{signed-by: overseer}}
)yaml";

bool is_configuration_folder(const std::string& target) {
  return target.ends_with(".d") || mentions(target, {"/docker-entrypoint", "/etc/nginx", "/etc/caddy", "/etc/apache2",
                                                     "/etc/haproxy", "/etc/mysql", "/etc/postgresql", "/etc/redis",
                                                     "/etc/prometheus", "/etc/grafana", "/etc/ssl"});
}

/// A folder that a service may write holds data, unless it is at a well-known place for configuration.
void choose_host_paths(const ComposeProject& project, ComposeChoices& choices) {
  const auto mounts = host_mounts(project);
  std::vector<std::string> data;
  for (const auto& [source, mount] : mounts) {
    std::error_code unknown;
    if (mount.is_writable && !std::filesystem::is_regular_file(source, unknown) &&
        std::ranges::none_of(mount.targets, is_configuration_folder))
      data.push_back(source);
  }
  for (const auto& each : mounts) {
    const std::string& source = each.first;
    sealed::ContainerSpec trial;
    const bool fits = add_signed_files(source, "/a", 0, trial).has_value();
    const bool has_data = std::ranges::any_of(data, [&](const std::string& folder) {
      return is_at_or_below(source, folder) || is_at_or_below(folder, source);
    });
    std::error_code unknown;
    if (std::filesystem::is_regular_file(source, unknown)) {
      (fits && !has_data ? choices.public_paths : choices.secret_paths).insert(source);
    } else if (fits && !has_data && trial.files.size() > 1) {
      choices.public_paths.insert(source);
    } else {
      choices.volumes.insert(name_from_text(name_of_host_path(source, project)));
    }
  }
}

/// Signers cannot read a binary file, and it may be a key store. Rows may be personal.
bool seems_private_file(const std::string& source, const std::string& content) {
  const std::string name = ascii_lower(source.substr(source.rfind('/')));
  return !sealed::is_text_file(content) ||
         mentions(name, {".env", ".key", "passw", "pgpass", "secret", "credential", "userlist", ".acl", ".csv"}) ||
         mentions(ascii_lower(content), {"insert into", "from stdin"});
}

/// A URL can be a credential as a whole. `submit` does not refuse these, but a draft can afford to be cautious.
bool seems_private_variable(const std::string& name, const std::string& value) {
  const std::string lower = ascii_lower(name);
  const std::size_t host = value.find("://");
  if (mentions(value, {"${"})) return false;
  if (host == std::string::npos) return lower.ends_with("_auth") && mentions(value, {"/", ":"}) && value.front() != '/';
  const std::size_t path = value.find('/', host + 3);
  return value.starts_with("http") &&
         (value.find('@') < path || (mentions(lower, {"webhook"}) && path < value.size() - 1));
}

/// The variables that Compose interpolates come first, because they leave the rest of a URL or command readable.
void choose_interpolated_secrets(const ComposeProject& project, ComposeChoices& choices) {
  sealed::ContainerSpec variables;
  variables.environment = project.values;
  for (const EvidentSecret& each : find_evident_secrets({{variables}})) {
    if (each.values.contains(project.values.at(each.setting))) choices.secret_variables.insert(each.setting);
  }
  for (const EvidentSecret& each : find_evident_secrets(translate_compose(project, choices).spec)) {
    for (const auto& [name, value] : project.values) {
      if (each.values.contains(value) && !is_guessable_secret(value, project)) choices.secret_variables.insert(name);
    }
  }
}

/// Returns true if it has found more. A new secret can show that another value contains it.
bool choose_remaining_secrets(const ComposeRelease& release, ComposeChoices& choices) {
  std::set<ComposeRelease::Place> places = release.leaks;
  for (const EvidentSecret& each : find_evident_secrets(release.spec)) places.emplace(each.owner, each.setting);
  bool has_more = false;
  for (const sealed::ContainerSpec& each : release.spec.containers) {
    for (const auto& variable : each.environment) {
      if (places.contains({each.name, variable.first}) || seems_private_variable(variable.first, variable.second))
        has_more |= choices.secret_variables.insert(variable.first).second;
    }
    for (const auto& [path, file] : each.files) {
      const auto source = release.file_sources.find({each.name, path});
      if (source == release.file_sources.end() || file.kind != sealed::FileSpec::Kind::content) continue;
      if (!places.contains(source->first) && !seems_private_file(source->second, file.data)) continue;
      has_more |= choices.secret_paths.insert(source->second).second;
      choices.public_paths.erase(source->second);
    }
  }
  return has_more;
}

Result<ComposeProject> choose_for_project(const std::vector<std::string>& files, ComposeChoices& choices) {
  HF_TRY(ComposeProject project, read_compose_project(files, {}));
  choices.images_folder = project.folder / kImagesFolder;
  choose_host_paths(project, choices);
  choose_interpolated_secrets(project, choices);
  std::set<std::string> marked;
  ComposeRelease release;
  do {
    const auto needs_marker = [&](const std::string& name) {
      return project.values.contains(name) && !marked.contains(name);
    };
    if (std::ranges::any_of(choices.secret_variables, needs_marker)) {
      marked = choices.secret_variables;
      HF_TRY(project, read_compose_project(files, marked));
    }
    release = translate_compose(project, choices);
  } while (choose_remaining_secrets(release, choices));
  std::erase_if(choices.secret_variables, [&release](const std::string& name) { return !release.used.contains(name); });
  return project;
}

struct WebPortGuess {
  int score = 0;  ///< 0 if no service names a port
  std::string service;
  std::uint64_t port = 80;
};

/// A published port counts most. Among those, a proxy and the usual ports for HTTP come first.
WebPortGuess guess_web_port(const ComposeProject& project, const ComposeRelease& release) {
  static const std::set<std::uint64_t> not_http{0,    21,   22,   25,   53,   110,  143,  389,  443,   465,   587,
                                                636,  993,  995,  1025, 1433, 1935, 2222, 3306, 5432,  5672,  6379,
                                                6432, 7700, 8443, 9042, 9092, 9200, 9300, 9443, 11211, 15672, 27017};
  WebPortGuess best;
  int best_rank = -1;
  for (const auto& each : running_services(project)) {
    const boost::json::value& service = each.second;
    const std::string image = json_string(service, "image");
    const std::string names = each.first + " " + image.substr(0, image.find(':', image.rfind('/') + 1));
    const bool is_tool = mentions(names, {"minio", "adminer", "pgadmin", "myadmin", "mailhog", "mailpit", "maildev",
                                          "clickhouse", "prometheus", "exporter", "postgres", "mysql", "redis"});
    const int rank = (mentions(names, {"nginx", "caddy", "proxy", "traefik"}) ? 8 : 0) +
                     (mentions(each.first, {"web", "app", "front"}) ? 2 : 0) +
                     (json_object(service, "depends_on").empty() ? 0 : 4);
    const auto consider = [&](const std::string& text, int weight) {
      const std::uint64_t port = std::strtoul(text.c_str(), nullptr, 10);
      const int score =
          (is_tool ? 1 : weight + rank) + (port == 80 ? 3 : 0) + (port == 3000 || port == 8000 || port == 8080 ? 1 : 0);
      if (!not_http.contains(port) && !text.ends_with("udp") && score > best.score) best = {score, each.first, port};
    };
    if (best.score == 0 && rank > best_rank) best.service = each.first;
    best_rank = std::max(best_rank, rank);
    for (const auto& port : json_items(service, "ports")) consider(json_display(port, "target"), 80);
    for (const auto& label : json_object(service, "labels")) {
      if (label.key().ends_with("loadbalancer.server.port")) consider(json_string(label.value()), 60);
    }
    for (const auto& port : json_items(service, "expose")) consider(json_string(port), 25);
    for (const auto& port : json_object(release.images.at(each.first).config, "ExposedPorts"))
      consider(std::string(port.key()), 20);
  }
  return best;
}

void note_drafted_port(const ComposeProject& project, const WebPortGuess& web, std::vector<std::string>& notes) {
  notes.push_back(fmt::format(
      "{} port {} of '{}'. To change that, edit 'ports' in both files",
      web.score == 0 ? "no service names a port for HTTP, so the draft guesses" : "the HTTPS address leads to",
      web.port, web.service));
  const boost::json::array& ports =
      json_items(json_member(json_member(project.model, "services"), web.service), "ports");
  if (std::ranges::any_of(ports, [](const auto& port) { return json_number(port, "target") == 443; }))
    notes.push_back(fmt::format(
        "{}: the gateway ends TLS, so this service must serve plain HTTP on port {}, without a redirect to HTTPS",
        web.service, web.port));
}

std::string drafted_list(std::string_view heading, const std::set<std::string>& items, const ComposeProject& project) {
  std::string out(items.empty() ? "" : heading);
  for (const std::string& each : items) out += fmt::format("  - {}\n", drafted_scalar(shown_host_path(each, project)));
  return out;
}

}  // namespace

bool is_compose_file(const std::string& path) {
  // Compose files have anchors and tags, which read_yaml refuses.
  std::string text = read_file(path).value_or("");
  agreement::normalise_saved_text(text);
  text.insert(0, "\n");
  return mentions(text, {"\nservices:", "\nservices :", "\ninclude:", "\"services\":"}) &&
         !mentions(text, {"\nworkload:", "\"workload\":", "\nholdfast:", "\nmanifests:"});
}

Result<ComposeDraft> draft_from_compose(const std::vector<std::string>& compose_files,
                                        const std::function<void(std::string_view)>& notify) {
  notify(fmt::format("reading {}", fmt::join(compose_files, ", ")));
  ComposeChoices choices;
  HF_TRY(const ComposeProject project, choose_for_project(compose_files, choices));
  HF_TRY(const ComposeRelease release, resolve_compose(project, choices, {}));
  ComposeDraft out;
  out.name = name_from_text(replace_every(json_string(project.model, "name").substr(0, 40), "_", "-"));
  if (!sealed::is_release_name(out.name)) out.name.insert(0, "site-");
  const WebPortGuess web = guess_web_port(project, release);
  note_drafted_port(project, web, out.notes);
  out.agreement = fmt::format(kDraftedAgreement, out.name, web.port);

  std::vector<std::string> files;
  files.reserve(compose_files.size());
  for (const std::string& each : compose_files)
    files.push_back(drafted_scalar(std::filesystem::path(compose_path(each)).lexically_relative(project.folder)));
  choices.secret_variables.merge(choices.secret_paths);
  out.workload = fmt::format("workload: {}\nversion: 1\ncompose: [{}]\nports: {{web: {}}}\n", out.name,
                             fmt::join(files, ", "), drafted_scalar(web.service));
  out.workload += drafted_list(
      "# The trustee provides these. They are a guess, and every other variable becomes public.\nsecrets:\n",
      choices.secret_variables, project);
  out.workload += drafted_list("# These are signed, public and read-only.\nfiles:\n", choices.public_paths, project);
  out.workload += draft_saved_volumes(project, release, out.notes);
  out.notes.emplace_back(
      "the workload file's 'secrets' are a guess. In production, all other variables and its 'files' become public");
  out.notes.emplace_back(
      "a service without 'mem_limit' and 'pids_limit' gets 4 GiB and 4,096 processes. What it writes outside volumes "
      "is lost when it restarts");
  out.notes.emplace_back(
      "the agreement puts the users and all parties in the US. Correct the countries, because they decide what counts "
      "as abroad");
  return out;
}

}  // namespace holdfast::cli
