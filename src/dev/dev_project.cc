#include "dev/dev_project.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "agreement/syntax/spelling.h"
#include "agreement/syntax/yaml.h"
#include "base/file.h"
#include "dev/dev_output.h"
#include "workdir/named_file.h"
#include "workload/image/store.h"

namespace holdfast::dev {
namespace {

/// The gateway applies the limit on an image's size when it imports it.
constexpr std::uint64_t kDevArchiveBytesMax = std::uint64_t{1} << 40;

bool is_path_taken(const std::string& path) {
  std::error_code absent;
  return std::filesystem::exists(std::filesystem::symlink_status(path, absent));
}

bool give_to_sudo_user(const std::string& path) {
  const auto id = [](const char* variable) {
    const char* const text = std::getenv(variable);
    return static_cast<id_t>(agreement::parse_count(text ? text : "").value_or(~id_t{0}));  // -1 changes nothing.
  };
  return lchown(path.c_str(), id("SUDO_UID"), id("SUDO_GID")) == 0;
}

/// A file with a syntax error must still be recognised, so that its own reader reports the error.
bool has_workload_key(const std::string& path) {
  std::string text = read_file(path).value_or("");
  agreement::normalise_saved_text(text);
  agreement::Findings ignored;
  if (const auto root = agreement::read_yaml(text, ignored)) return root->find("workload") && !root->find("holdfast");
  return ("\n" + text).find("\nworkload:") != std::string::npos;
}

/// A Compose file that the workload file does not list has no effect, which would surprise its author.
void warn_of_unused_files(const DevProject& project, const workload::WorkloadFile& file,
                          const std::function<void(std::string_view)>& notify) {
  if (project.compose.files.empty()) return;
  for (const std::string& profile : project.compose.profiles) {
    if (std::ranges::count(file.profiles, profile) == 0)
      notify(fmt::format("warning: profile {} is not used; list it under 'profiles' in {}", profile, project.workload));
  }
  std::vector<std::string> paths = project.compose.files;
  const std::string stem = std::filesystem::path(paths.front()).replace_extension();
  if (paths.size() == 1) paths.insert(paths.end(), {stem + ".override.yaml", stem + ".override.yml"});
  for (const std::string& path : paths) {
    std::error_code absent;
    const auto is_same = [&](const std::string& input) { return std::filesystem::equivalent(input, path, absent); };
    if (is_path_taken(path) && std::ranges::none_of(file.inputs, is_same))
      notify(fmt::format("warning: {} is not used; list it under 'compose' in {}", path, project.workload));
  }
}

Result<void> add_secret_files(const DevProject& project, workload::WorkloadFile& file) {
  std::set<std::string> missing;
  for (const sealed::ContainerSpec& container : file.spec.containers) {
    for (const std::string& name : container.all_secrets()) {
      if (file.secret_values.contains(name)) continue;
      const std::string path = project.secrets + "/" + name;
      if (!is_path_taken(path)) {
        missing.insert(name);
        continue;
      }
      HF_TRY(file.secret_values[name], read_file(path));
    }
  }
  if (missing.empty()) return {};
  return fail(Code::invalid, "cli.dev.secret", fmt::format("{}", fmt::join(missing, ", ")),
              fmt::format("this secret has no value; set it in Compose's .env file, or write it to {}/{}",
                          project.secrets, *missing.begin()));
}

}  // namespace

Result<std::optional<DevProject>> find_dev_project(const workload::ComposeSources& given, const std::string& secrets) {
  const std::string file = given.files.empty() ? "" : given.files.front();
  std::error_code absent;
  const bool is_file = std::filesystem::is_regular_file(file, absent);
  const bool is_workload = is_file && has_workload_key(file);
  const bool is_compose = is_file && !is_workload && workload::is_compose_file(file);
  if (given.files.size() > 1 || !given.profiles.empty()) {
    for (const std::string& each : given.files) HF_CHECK(require_input(each));
    if (!is_compose)
      return fail(Code::invalid, "cli.usage", "FILE",
                  "several files and --profile need a Compose file first; a workload file lists them under 'compose' "
                  "and 'profiles'");
  }
  if (!is_workload && !is_compose) return std::nullopt;
  const std::string folder = file.substr(0, file.rfind('/') + 1);
  return DevProject{folder, is_workload ? workload::ComposeSources() : given,
                    is_workload ? file : folder + "workload.yaml", folder + "agreement.yaml",
                    secrets.empty() ? folder + "secrets" : secrets};
}

Result<void> draft_dev_project(const DevProject& project, const Frontend& frontend, const DraftDecisions& decisions) {
  if (is_path_taken(project.workload) && is_path_taken(project.agreement)) return {};
  if (project.compose.files.empty()) {
    return fail(Code::not_found, "cli.dev.workload", project.agreement,
                "the agreement must be beside the workload file; 'holdfast dev compose.yaml' drafts one");
  }
  const DevOutput output(frontend);
  const workload::DraftWriter write = [&](const std::string& name, const std::string& text) -> Result<void> {
    const std::string path = project.folder + name;
    if (is_path_taken(path)) return {};
    HF_CHECK(write_file(path, text));
    if (!give_to_sudo_user(path)) output.say(fmt::format("warning: {} belongs to root; use chown to edit it", path));
    output.say("wrote " + path);
    return {};
  };
  HF_TRY(const workload::ComposeDraft draft,
         workload::draft_from_compose(project.compose, write, decisions.accepts_override,
                                      [&output](std::string_view text) { output.say(std::string(text)); }));
  if (!is_path_taken(project.agreement)) {
    HF_TRY(const AppAnswers answers, decisions.answers());
    const std::string text = draft_app_agreement(draft.name, draft.port, answers);
    HF_CHECK(write("agreement.yaml", text));
    if (text.contains("country: \"\""))
      output.say(
          "note: a country in the agreement is blank, so nobody can sign it yet. The countries decide what counts as "
          "abroad");
  }
  HF_CHECK(write("workload.yaml", draft.workload));
  for (const std::string& note : draft.notes) output.say("note: " + note);
  return {};
}

Result<workload::WorkloadFile> read_dev_project(const DevProject& project, const std::string& scratch,
                                                const workload::Warn& notify, const workload::Warn& warn) {
  HF_TRY(workload::WorkloadFile file, workload::parse_workload_file(project.workload, notify));
  if (file.spec.cluster) {
    return fail(Code::invalid, "cli.dev.workload", project.workload,
                "manifests need a cluster; run 'holdfast dev agreement.yaml', and submit them to that server");
  }
  warn_of_unused_files(project, file, notify);
  HF_CHECK(add_secret_files(project, file));
  for (std::size_t i = 0; i < file.images.size(); ++i) {
    HF_TRY(const auto archive, workload::ImageArchive::open(file.images[i].path, scratch, kDevArchiveBytesMax));
    HF_TRY(const workload::Image* const image, archive.choose(file.images[i].digest));
    HF_CHECK(check_against_image(file.spec.containers[i], image->config, warn));
    file.spec.containers[i].image = image->id;
  }
  return file;
}

void ProjectWatcher::add(const workload::WorkloadFile& file) {
  std::vector<std::string> paths = file.inputs;
  for (const workload::WorkloadFile::ImageSource& each : file.images) paths.push_back(each.path);
  for (const std::string& path : paths) {
    if (inputs_.insert(path).second) known_.emplace(path, workload::size_and_time(path));
  }
}

bool ProjectWatcher::has_changed() {
  const Stamps now = look();
  return std::exchange(last_, now) == now && std::exchange(known_, now) != now;
}

/// A workload file with an error lists no inputs, so the likely ones are always watched.
ProjectWatcher::Stamps ProjectWatcher::look() const {
  std::set<std::string> paths = inputs_;
  paths.insert({project_.workload, project_.secrets});
  std::error_code ignored;
  for (const auto& each : std::filesystem::directory_iterator(project_.folder + ".", ignored)) {
    const std::string path = project_.folder + each.path().filename().string();
    const bool is_likely = path.ends_with(".yaml") || path.ends_with(".yml") || path.ends_with(".env");
    if (is_likely && path != project_.agreement && each.is_regular_file(ignored)) paths.insert(path);
  }
  Stamps out;
  for (const std::string& path : paths) out[path] = workload::size_and_time(path);
  return out;
}

}  // namespace holdfast::dev
