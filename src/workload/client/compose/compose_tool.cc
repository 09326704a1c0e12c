#include "workload/client/compose/compose_tool.h"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/mman.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <sstream>

#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "base/process.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kComposeBytesMax = 16U << 20;
constexpr std::string_view kVariableCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
constexpr int kTimeoutExitCode = 124;

/// Compose quotes the text that it cannot read, which may be a password.
std::string compose_failure(const std::string& errors) {
  std::string out;
  std::istringstream lines(errors);
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty() && line.find("level=warning") == std::string::npos) out += (out.empty() ? "" : " ") + line;
  }
  for (const std::string_view last :
       {"unterminated quoted value", "unexpected character", "with another $", "nvalid template"}) {
    if (const std::size_t at = out.find(last); at != std::string::npos) out.erase(at + last.size());
  }
  if (out.find("required variable") != std::string::npos) out += ". Set it in .env; the shell's variables are not used";
  return replace_every(replace_every(to_plain(out.substr(0, 2000)), kMarkerStart, "${"), kMarkerEnd, "}");
}

/// A name in lower case, or one such as ABC123, is probably the rest of a password with a dollar sign, so it is not
/// shown.
void note_unset_variables(const std::string& errors, std::vector<std::string>& notes) {
  constexpr std::string_view kUnset = "\\\" variable is not set";
  std::set<std::string> names;
  for (std::size_t end = errors.find(kUnset); end != std::string::npos; end = errors.find(kUnset, end + 1)) {
    const std::size_t start = errors.rfind('"', end) + 1;
    const std::string name = errors.substr(start, end - start);
    const bool is_shown =
        name.find_first_not_of(kVariableCharacters.substr(26)) == std::string::npos &&
        (name.find('_') != std::string::npos || name.find_first_of("0123456789") == std::string::npos);
    names.insert(is_shown ? name : "a name after '$' (write $$ for a dollar sign)");
  }
  if (!names.empty())
    notes.push_back(fmt::format("not set in .env, and therefore empty: {}. The shell's variables are not used",
                                fmt::join(names, ", ")));
}

class ComposeProgram {
 public:
  explicit ComposeProgram(const ComposeSources& sources)
      : file_(sources.files.at(0)), folder_(std::filesystem::path(file_).parent_path()), profiles_(sources.profiles) {}

  Result<boost::json::value> config(const std::vector<std::string>& files, const std::set<std::string>& secrets = {},
                                    const std::string& option = "", const std::string& input = "") {
    std::vector<std::string> words{"--project-directory", folder_};
    for (const std::string& file : files) words.insert(words.end(), {"-f", file});
    for (const std::string& profile : profiles_) words.push_back("--profile=" + profile);
    words.insert(words.end(), {"config", "--format", "json"});
    if (!option.empty()) words.push_back(option);
    HF_TRY(const std::string text, find_and_run(words, secrets, input));
    boost::system::error_code malformed;
    boost::json::value out = boost::json::parse(replace_every(text, "$$", option.empty() ? "$" : ""), malformed);
    if (out.is_object()) return out;
    return fail(Code::invalid, "workload.compose.invalid", file_,
                "Compose did not print JSON; install a later version");
  }

  const std::string& errors() const { return errors_; }

 private:
  /// Each start of Compose takes time, so it is asked for its version only after a failure.
  Result<std::string> find_and_run(const std::vector<std::string>& arguments, const std::set<std::string>& secrets,
                                   const std::string& input) {
    if (!program_.empty()) return run(arguments, secrets, input);
    for (const auto& words : std::vector<std::vector<std::string>>{{"docker", "compose"}, {"docker-compose"}}) {
      program_ = words;
      Result<std::string> out = run(arguments, secrets, input);
      if (out) return out;
      if (errors_.find("unknown flag: --project-directory") != std::string::npos) continue;  // Docker lacks the plugin.
      const Result<std::string> version = run({"version", "--short"}, {}, "");
      if (version && !version->starts_with("1.")) return out;
    }
    return fail(Code::unavailable, "workload.tool.missing", "docker compose",
                "Docker Compose 2 or later is not on PATH, which sudo resets. Run 'apt install docker-compose' on "
                "Debian 13, or "
                "'apt install docker-compose-v2' on Ubuntu. Debian 12 has only version 1, so see "
                "https://docs.docker.com/compose/install/linux/. No Docker engine is needed");
  }

  /// The environment is cleared, so that a project means the same for each user and under sudo.
  Result<std::string> run(const std::vector<std::string>& arguments, const std::set<std::string>& secrets,
                          const std::string& input) {
    const char* const path = std::getenv("PATH");
    HF_TRY(const std::string timeout, find_program("timeout", "coreutils"));
    std::vector<std::string> words{timeout,
                                   "60",
                                   "env",
                                   "-i",
                                   "-C",
                                   folder_,
                                   "PWD=" + folder_,
                                   "HOME=" + invoking_home(),
                                   fmt::format("PATH={}", path ? path : "/usr/local/bin:/usr/bin")};
    for (const std::string& name : secrets) words.push_back(fmt::format("{}={}", name, secret_marker(name)));
    words.insert(words.end(), program_.begin(), program_.end());
    words.insert(words.end(), arguments.begin(), arguments.end());
    const Descriptor in(memfd_create("input", MFD_CLOEXEC)), out(memfd_create("output", MFD_CLOEXEC)),
        log(memfd_create("errors", MFD_CLOEXEC));
    if (!in || !out || !log || pwrite(in.get(), input.data(), input.size(), 0) != std::ssize(input))
      return system_failure("open a file in memory");
    HF_TRY(const pid_t child, spawn({words}, in.get(), out.get(), log.get()));
    const int code = wait_for_exit(child);
    HF_TRY(errors_, read_file(fmt::format("/proc/self/fd/{}", log.get()), kComposeBytesMax));
    if (code == 0) return read_file(fmt::format("/proc/self/fd/{}", out.get()), kComposeBytesMax);
    return fail(Code::invalid, "workload.compose.invalid", file_,
                code == kTimeoutExitCode ? "Compose did not finish within a minute"
                                         : "Compose cannot read the project: " + compose_failure(errors_));
  }

  std::string file_, folder_, errors_;
  std::vector<std::string> profiles_, program_;
};

/// Adds each name that follows a dollar sign, with its default if that is plain text.
void add_mentioned_variables(std::string_view text, std::map<std::string, std::string>& defaults) {
  for (std::size_t at = text.find('$'); at != std::string_view::npos; at = text.find('$', at + 1)) {
    const bool has_braces = text.substr(at).starts_with("${");
    std::string_view rest = text.substr(at + (has_braces ? 2 : 1), 1024);
    const std::string name(rest.substr(0, rest.find_first_not_of(kVariableCharacters)));
    if (name.empty() || name == "PWD") continue;
    std::string& fallback = defaults[name];
    rest = rest.substr(name.size(), rest.find('}') - name.size());
    if (has_braces && (rest.starts_with(":-") || rest.starts_with('-')) &&
        rest.find_first_of("$\\") == std::string_view::npos)
      fallback = rest.substr(rest.find('-') + 1);
  }
}

/// Finds what stands in `plain` where `marked` has the marker.
std::string value_behind_marker(const boost::json::value& marked, const boost::json::value& plain,
                                const std::string& marker) {
  std::string out;
  if (const auto* members = marked.if_object()) {
    for (const auto& each : *members) {
      if (out.empty()) out = value_behind_marker(each.value(), json_member(plain, each.key()), marker);
    }
  } else if (marked.is_array() && plain.is_array() && marked.get_array().size() == plain.get_array().size()) {
    for (std::size_t i = 0; out.empty() && i < plain.get_array().size(); ++i)
      out = value_behind_marker(marked.at(i), plain.at(i), marker);
  }
  const std::string pattern = json_string(marked), text = json_string(plain);
  const std::size_t at = pattern.find(marker);
  if (at == std::string::npos) return out;
  const std::size_t around = pattern.size() - marker.size();
  const bool fits = text.size() > around && text.starts_with(pattern.substr(0, at)) &&
                    text.ends_with(pattern.substr(at + marker.size()));
  return fits ? text.substr(at, text.size() - around) : "";
}

/// A service that takes over each variable makes Compose print what .env says.
Result<void> read_project_values(ComposeProgram& compose, std::map<std::string, std::string> defaults,
                                 ComposeProject& project) {
  for (const char* kind : {"secrets", "configs"}) {
    for (const auto& each : json_object(project.model, kind)) defaults[json_string(each.value(), "environment")];
  }
  defaults.erase("");
  boost::json::object names;
  for (const auto& [name, fallback] : defaults) {
    names[name] = nullptr;
    if (!fallback.empty()) project.values[name] = fallback;
  }
  HF_TRY(const auto probe,
         compose.config({"-"}, {}, "",
                        "{name: a, services: {a: {image: a, environment: " + boost::json::serialize(names) + "}}}"));
  for (const auto& each : json_object(json_member(json_member(probe, "services"), "a"), "environment")) {
    const std::string name(each.key()), value = json_string(each.value());
    if (each.value().is_string() && (!value.empty() || !project.values.contains(name))) project.values[name] = value;
  }
  return {};
}

/// A value can also come from a nested default, or from the .env of an included project.
void read_remaining_secrets(const std::set<std::string>& secrets, ComposeProject& project) {
  for (const std::string& name : secrets) {
    if (project.values.contains(name)) continue;
    std::string value = value_behind_marker(project.model, project.rendered, secret_marker(name));
    if (value.empty()) continue;
    project.values[name] = std::move(value);
    project.inferred.insert(name);
  }
}

void read_rendering(ComposeProgram& compose, std::set<std::string> secrets, ComposeProject& project) {
  Result<boost::json::value> rendered = secrets.empty() ? project.model : compose.config(project.sources.files);
  if (!rendered) {
    // Only the trustee has a required secret, so that one keeps its marker.
    std::erase_if(secrets, [&project](const std::string& name) {
      return project.values.contains(name) && !project.values.at(name).empty();
    });
    rendered = compose.config(project.sources.files, secrets);
  }
  project.rendered = rendered.value_or(boost::json::value());
  if (!rendered)
    project.notes.emplace_back("Compose cannot read the project with its own secrets, so the values are not compared");
}

/// Compose ignores a profile that no service has, which hides a typing error.
void note_unknown_profiles(ComposeProject& project) {
  for (const std::string& profile : project.sources.profiles) {
    const auto has_it = [&profile](const auto& service) {
      return std::ranges::count(json_items(service.value(), "profiles"), boost::json::value(profile)) > 0;
    };
    if (profile != "*" && std::ranges::none_of(json_object(project.model, "services"), has_it))
      project.notes.push_back(fmt::format("no service has the profile '{}'", profile));
  }
}

}  // namespace

std::string secret_marker(std::string_view name) { return fmt::format("{}{}{}", kMarkerStart, name, kMarkerEnd); }

std::string compose_path(const std::filesystem::path& path) {
  std::error_code ignored;
  std::string out = std::filesystem::absolute(path.empty() ? "." : path, ignored).lexically_normal();
  if (out.size() > 1 && out.ends_with('/')) out.pop_back();
  return out;
}

std::string replace_every(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
    text.replace(at, from.size(), to);
  return text;
}

std::string invoking_home() {
  const char* const name = geteuid() == 0 ? std::getenv("SUDO_USER") : nullptr;
  const passwd* const user = name ? getpwnam(name) : nullptr;
  const char* const home = user ? user->pw_dir : std::getenv("HOME");
  return home ? home : "/root";
}

Result<ComposeProject> read_compose_project(const ComposeSources& sources, const std::set<std::string>& secrets) {
  const std::vector<std::string>& files = sources.files;
  std::vector<std::string> paths;
  for (const std::string& file : files) {
    HF_CHECK(read_file(file, kComposeBytesMax));
    paths.push_back(compose_path(file));
  }
  const std::filesystem::path first = paths.at(0);
  ComposeProject out{nullptr, first.parent_path(), {}, paths};
  std::vector<std::string> stems{first.stem()};
  // Compose pairs either default name with either override file.
  if (stems.front() == "compose" || stems.front() == "docker-compose") stems = {"compose", "docker-compose"};
  for (const std::string& stem : stems) {
    for (const char* ending : {".override.yml", ".override.yaml"}) {
      if (paths.size() > 1) break;
      out.inputs.push_back(out.folder / (stem + ending));
      if (access(out.inputs.back().c_str(), F_OK) == 0) paths.push_back(out.inputs.back());
    }
  }
  out.inputs.push_back(out.folder / ".env");
  out.sources = {paths, sources.profiles};
  ComposeProgram compose(out.sources);
  HF_TRY(out.model, compose.config(paths, secrets));
  note_unset_variables(compose.errors(), out.notes);
  note_unknown_profiles(out);

  // Some projects are valid only after interpolation.
  out.written = compose.config(paths, {}, "--no-interpolate").value_or(boost::json::value());
  for (const auto& service : json_object(out.written, "services")) {
    for (const auto& file : json_items(service.value(), "env_file"))
      out.inputs.push_back(out.folder / (json_string(file) + json_string(file, "path")));
  }
  std::map<std::string, std::string> defaults{{"COMPOSE_FILE", ""}, {"COMPOSE_PATH_SEPARATOR", ""}};
  for (const std::string& file : out.inputs)
    add_mentioned_variables(read_file(file, kComposeBytesMax).value_or(""), defaults);
  // A default in a file's text may be in a comment, or overridden.
  for (auto& each : defaults) each.second.clear();
  add_mentioned_variables(boost::json::serialize(out.written), defaults);
  for (const std::string& name : secrets) defaults[name];
  HF_CHECK(read_project_values(compose, std::move(defaults), out));
  read_rendering(compose, secrets, out);
  read_remaining_secrets(secrets, out);
  if (files.size() == 1 && out.values.contains("COMPOSE_FILE"))
    out.notes.emplace_back("COMPOSE_FILE in .env is not used; list those files under 'compose' in the workload file");
  return out;
}

Result<void> mark_compose_secrets(const std::set<std::string>& secrets, ComposeProject& project) {
  HF_TRY(project.model, ComposeProgram(project.sources).config(project.sources.files, secrets));
  read_remaining_secrets(secrets, project);
  return {};
}

}  // namespace holdfast::workload
