#include "workload/client/compose/compose_draft.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <sstream>

#include "agreement/syntax/yaml.h"
#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "sealed/provenance/secret_template.h"
#include "workload/client/compose/compose_mounts.h"
#include "workload/client/compose/compose_override.h"
#include "workload/client/compose/compose_port.h"
#include "workload/client/compose/compose_privacy.h"
#include "workload/client/compose/compose_secrets.h"
#include "workload/client/compose/compose_volumes.h"
#include "workload/client/container_terms.h"
#include "workload/client/evident_secrets.h"
#include "workload/client/workload_file.h"

namespace holdfast::workload {
namespace {

bool is_configuration_folder(const std::string& target) {
  return target.ends_with(".d") || mentions(target, {"/docker-entrypoint", "/etc/nginx", "/etc/caddy", "/etc/apache2",
                                                     "/etc/haproxy", "/etc/mysql", "/etc/postgresql", "/etc/redis",
                                                     "/etc/prometheus", "/etc/grafana", "/etc/ssl"});
}

/// What a service may write holds data, and is never public. A folder becomes a volume, unless it is at a well-known
/// place for configuration.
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
    const bool is_writable = std::ranges::any_of(
        mounts, [&](const auto& other) { return other.second.is_writable && is_at_or_below(source, other.first); });
    std::error_code unknown;
    if (std::filesystem::is_regular_file(source, unknown)) {
      (fits && !has_data && !is_writable ? choices.public_paths : choices.secret_paths).insert(source);
    } else if (fits && !has_data && trial.files.size() > 1) {
      (is_writable ? choices.secret_paths : choices.public_paths).insert(source);
    } else {
      choices.volumes.insert(name_from_text(name_of_host_path(source, project)));
    }
  }
}

/// The text of the project's settings, without those of its services that have one of these keys.
std::string settings_without(const boost::json::value& model, std::initializer_list<std::string_view> keys) {
  const boost::json::object& services = json_object(model, "services");
  std::string out;
  for (const auto& service : services) {
    for (const auto& each : json_object(services, service.key())) {
      if (!is_among(each.key(), keys) && !is_among(each.key(), {"environment", "labels", "build", "logging"}) &&
          !each.key().starts_with("x-"))
        out += boost::json::serialize(each.value());
    }
  }
  for (const char* key : {"name", "volumes", "networks"}) out += json_display(model, key);
  return out;
}

bool refers_to(const std::string& text, const std::string& name) {
  for (const std::string& reference : {"$" + name, "${" + name}) {
    for (std::size_t at = text.find(reference); at != std::string::npos; at = text.find(reference, at + 1)) {
      const char next = text[at + reference.size()];
      if (next != '_' && std::isalnum(static_cast<unsigned char>(next)) == 0) return true;
    }
  }
  return false;
}

/// True if the value is public wherever it is also written out, or would not work as a secret.
bool is_also_setting(const std::string& name, const std::string& value, const ComposeProject& project) {
  if (!sealed::is_secret_name(name) || is_guessable_secret(value, project)) return true;
  const std::string written = settings_without(project.written, {});
  // Compose splits a command at the spaces of a value.
  if (mentions(written, {value}) || (mentions(value, {" "}) && refers_to(written, name))) return true;
  for (const auto& service : json_object(project.rendered, "services")) {
    for (const auto& each : json_object(service.value(), "environment")) {
      const std::string other = json_string(each.value());
      if (mentions(other, {value}) && guess_privacy(each.key(), other) == Privacy::setting) return true;
    }
  }
  return false;
}

bool is_guessed_secret(const std::string& name, const std::string& value, const ComposeProject& project) {
  const Privacy privacy = guess_privacy(name, value);
  if (privacy == Privacy::setting || name.starts_with("COMPOSE_") ||
      (privacy == Privacy::doubtful && is_also_setting(name, value, project)))
    return false;
  // An image's tag can look like a key, but only variables and commands can have a secret.
  const auto others = [](const boost::json::value& model) {
    return settings_without(model, {"command", "entrypoint", "healthcheck"});
  };
  const bool is_there_by_chance = is_guessable_secret(value, project) && !seems_private_text(value);
  return !refers_to(others(project.written), name) && (is_there_by_chance || !mentions(others(project.model), {value}));
}

/// A value without its references to secrets.
std::string literal_part(const sealed::ContainerSpec& container, const std::string& place, const std::string& text) {
  const auto parts = container.templates.contains(place) ? sealed::parse_secret_template(text) : std::nullopt;
  if (!parts) return text;
  std::string out;
  for (const sealed::TemplatePart& part : *parts) out += part.literal + " ";
  return out;
}

/// The variables that Compose interpolates come first, because they leave the rest of a URL or command readable.
void choose_interpolated_secrets(const ComposeProject& project, ComposeChoices& choices) {
  sealed::ContainerSpec variables;
  variables.environment = project.values;
  for (const EvidentSecret& each : find_evident_secrets({{variables}})) {
    if (each.values.contains(project.values.at(each.setting))) choices.secret_variables.insert(each.setting);
  }
  for (const auto& [name, value] : project.values) {
    if (is_guessed_secret(name, value, project)) choices.secret_variables.insert(name);
  }
  for (const EvidentSecret& each : find_evident_secrets(translate_compose(project, choices).spec)) {
    for (const auto& [name, value] : project.values) {
      if (each.values.contains(value) && !is_guessable_secret(value, project)) choices.secret_variables.insert(name);
    }
  }
}

/// Returns true if it has found more. A new secret can show that another value contains it.
bool choose_remaining_secrets(const ComposeProject& project, const ComposeRelease& release, ComposeChoices& choices) {
  std::set<ComposeRelease::Place> places = release.leaks;
  for (const EvidentSecret& each : find_evident_secrets(release.spec)) places.emplace(each.owner, each.setting);
  bool has_more = false;
  for (const sealed::ContainerSpec& each : release.spec.containers) {
    for (const auto& [name, value] : each.environment) {
      const std::string literal = literal_part(each, "environment." + name, value);
      if (places.contains({each.name, name}) ||
          (literal == value ? is_guessed_secret(name, value, project) : seems_private_text(literal)))
        has_more |= choices.secret_variables.insert(name).second;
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

Result<void> choose_secrets(ComposeProject& project, ComposeChoices& choices) {
  choose_interpolated_secrets(project, choices);
  const std::string written = boost::json::serialize(project.written);
  std::set<std::string> marked;
  ComposeRelease release;
  do {
    const auto needs_marker = [&](const std::string& name) {
      return !marked.contains(name) && (project.values.contains(name) || refers_to(written, name));
    };
    if (std::ranges::any_of(choices.secret_variables, needs_marker)) {
      marked = choices.secret_variables;
      HF_CHECK(mark_compose_secrets(marked, project));
    }
    release = translate_compose(project, choices);
  } while (choose_remaining_secrets(project, release, choices));
  std::erase_if(choices.secret_variables, [&release](const std::string& name) { return !release.used.contains(name); });
  return {};
}

/// Like `docker compose` without `-f`, this follows COMPOSE_FILE, provided that it lists the one file given.
Result<ComposeProject> read_with_listed_files(ComposeSources& sources) {
  HF_TRY(ComposeProject project, read_compose_project(sources, {}));
  if (sources.files.size() > 1 || !project.values.contains("COMPOSE_FILE")) return project;
  const std::string separator = project.values["COMPOSE_PATH_SEPARATOR"] + ":";
  std::istringstream paths(project.values.at("COMPOSE_FILE"));
  std::vector<std::string> listed;
  for (std::string path; std::getline(paths, path, separator.front());)
    listed.push_back(compose_path(project.folder / path));
  if (listed.size() < 2 || listed.front() != project.sources.files.front()) return project;
  sources.files = listed;
  return read_compose_project(sources, {});
}

/// Adds an override file to `sources` if the project needs one, and its changes are accepted.
Result<void> apply_drafted_override(const DraftWriter& write, const OverrideDecision& accepts, ComposeSources& sources,
                                    ComposeProject& project, std::vector<std::string>& notes) {
  ComposeChoices choices;
  choose_host_paths(project, choices);
  const ComposeOverride needed = draft_override(project, translate_compose(project, choices));
  const std::string path = project.folder / kDraftedOverride;
  if (needed.changes.empty() || std::ranges::count(project.sources.files, path) > 0) return {};
  HF_CHECK(write(kDraftedOverride, needed.text));
  sources.files = project.sources.files;
  sources.files.push_back(path);
  const bool is_as_drafted = read_file(path).value_or("") == needed.text;
  HF_TRY(const bool is_accepted, is_as_drafted ? accepts(needed) : false);
  if (is_accepted) {
    for (const std::string& change : needed.changes) notes.push_back(fmt::format("{} ({})", change, kDraftedOverride));
    HF_TRY(project, read_compose_project(sources, {}));
    return {};
  }
  std::string command = "sudo holdfast dev";
  for (const std::string& file : sources.files)
    command += " " + shell_word(std::filesystem::path(file).lexically_proximate(compose_path(".")).string());
  for (const std::string& profile : sources.profiles) command += " --profile " + shell_word(profile);
  return fail(Code::invalid, "workload.compose.unsupported", kDraftedOverride,
              fmt::format("the project needs changes that you must decide on:\n  {}\n{}, then accept it with: {}",
                          fmt::join(needed.changes, "\n  "),
                          is_as_drafted ? "This file makes them. Review it"
                                        : "This file is from an earlier draft. Delete it for a new one, or review it",
                          command));
}

void note_unchosen_profiles(const ComposeProject& project, std::vector<std::string>& notes) {
  std::vector<std::string> absent;
  for (const auto& each : json_object(project.written, "services")) {
    const boost::json::array& profiles = json_items(each.value(), "profiles");
    if (!profiles.empty() && !json_object(project.model, "services").contains(each.key()))
      absent.push_back(fmt::format("{} ({})", std::string(each.key()), json_string(profiles.front())));
  }
  if (!absent.empty())
    notes.push_back(
        to_plain(fmt::format("left out until the workload file lists their 'profiles': {}", fmt::join(absent, ", "))));
}

/// Says where the draft could not keep a value private, and where it was more cautious than the user may want.
void note_privacy(const ComposeProject& project, const ComposeChoices& choices, const ComposeRelease& release,
                  std::vector<std::string>& notes) {
  for (const sealed::ContainerSpec& each : release.spec.containers) {
    std::string text;
    for (std::size_t i = 0; i < each.command.size(); ++i)
      text += literal_part(each, fmt::format("command.{}", i), each.command[i]) + "\n";
    for (std::size_t i = 0; i < each.health.command.size(); ++i)
      text += literal_part(each, fmt::format("healthcheck.{}", i), each.health.command[i]) + "\n";
    for (const auto& [path, file] : each.files) {
      if (file.kind == sealed::FileSpec::Kind::content && !release.file_sources.contains({each.name, path}))
        text += file.data + "\n";
    }
    if (seems_private_text(text))
      notes.push_back(each.name +
                      ": its command, health check or inline config may contain a credential, and becomes public. "
                      "Write ${NAME} in its place, and list NAME under 'secrets'");
  }
  std::vector<std::string> writable;
  for (const auto& [source, mount] : host_mounts(project)) {
    if (mount.is_writable && choices.secret_paths.contains(source))
      writable.push_back(shown_host_path(source, project));
  }
  if (!writable.empty())
    notes.push_back(to_plain(fmt::format(
        "private, because a mount without ':ro' may hold data: {}. Move configuration from 'secrets' to 'files', so "
        "that the overseer can review it",
        fmt::join(writable, ", "))));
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
  std::ranges::replace(text, '\r', '\n');
  // The whole file may be indented, so the top level is where the first key is.
  std::string top = "\n";
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t first = line.find_first_not_of(' ');
    if (first == std::string::npos || line[first] == '#' || line[first] == '%' || line.starts_with("---")) continue;
    top.append(first, ' ');
    break;
  }
  text = replace_every("\n" + text, top, "\n");
  return mentions(text, {"\nservices:", "\nservices :", "\n'services':", "\ninclude:", "\"services\":"}) &&
         !mentions(text, {"\nworkload:", "\"workload\":", "\nholdfast:", "\nmanifests:"});
}

Result<ComposeDraft> draft_from_compose(ComposeSources sources, const DraftWriter& write,
                                        const OverrideDecision& accepts,
                                        const std::function<void(std::string_view)>& notify) {
  notify(fmt::format("reading {}", fmt::join(sources.files, ", ")));
  ComposeDraft out;
  HF_TRY(ComposeProject project, read_with_listed_files(sources));
  HF_CHECK(apply_drafted_override(write, accepts, sources, project, out.notes));
  ComposeChoices choices;
  choices.is_draft = true;
  choices.images_folder = project.folder / kImagesFolder;
  choose_host_paths(project, choices);
  HF_CHECK(choose_secrets(project, choices));
  HF_TRY(const ComposeRelease release, resolve_compose(project, choices, {}));
  note_unchosen_profiles(project, out.notes);
  note_privacy(project, choices, release, out.notes);
  out.name = name_from_text(replace_every(json_string(project.model, "name").substr(0, 40), "_", "-"));
  if (!sealed::is_release_name(out.name)) out.name.insert(0, "site-");
  const WebPortGuess web = guess_web_port(project, release);
  note_drafted_port(project, web, out.notes);
  out.port = web.port;

  std::vector<std::string> files;
  files.reserve(sources.files.size());
  for (const std::string& each : sources.files)
    files.push_back(drafted_scalar(std::filesystem::path(compose_path(each)).lexically_relative(project.folder)));
  choices.secret_variables.merge(choices.secret_paths);
  out.workload = fmt::format("workload: {}\ncompose: [{}]\nports: {{web: {}}}\n", out.name, fmt::join(files, ", "),
                             drafted_scalar(web.service));
  std::ranges::transform(sources.profiles, sources.profiles.begin(), drafted_scalar);
  if (!sources.profiles.empty()) out.workload += fmt::format("profiles: [{}]\n", fmt::join(sources.profiles, ", "));
  out.workload += drafted_list(
      "# The trustee provides these. They are a guess, and every other variable becomes public.\n"
      "# Remove what is only a setting, so that the overseer can review it.\nsecrets:\n",
      choices.secret_variables, project);
  out.workload += drafted_list("# These are signed, public and read-only.\nfiles:\n", choices.public_paths, project);
  out.workload += draft_saved_volumes(project, release, out.notes);
  out.notes.emplace_back(
      "the workload file's 'secrets' are a guess. In production, all other variables and its 'files' become public");
  out.notes.emplace_back(
      "a service without 'mem_limit' and 'pids_limit' gets 4,096 processes and 4 GiB of memory, which includes its "
      "files in /tmp. What it writes outside volumes "
      "is lost when it restarts");
  return out;
}

}  // namespace holdfast::workload
