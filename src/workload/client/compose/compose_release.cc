#include "workload/client/compose/compose_release.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <cmath>

#include "base/json_access.h"
#include "base/plain.h"
#include "workload/client/compose/compose_keys.h"
#include "workload/client/compose/compose_mounts.h"
#include "workload/client/compose/compose_rendering.h"
#include "workload/client/compose/compose_secrets.h"
#include "workload/client/container_terms.h"
#include "workload/image/stop_signal.h"

namespace holdfast::workload {
namespace {

/// Docker sets no limits, so these are higher than those of a container in a workload file.
constexpr std::uint64_t kServiceMemoryBytes = std::uint64_t{4} << 30, kServiceProcesses = 4096,
                        kUnlimitedProcesses = 1U << 20;

std::vector<std::string> words_under(JsonObjectRef object, std::string_view key) {
  std::vector<std::string> out;
  for (const auto& each : json_items(object, key)) out.push_back(json_string(each));
  if (out.size() == 1 && out.front().empty()) out.clear();
  return out;
}

/// Compose prints some numbers as strings. An absent or negative one gives 0.
std::uint64_t amount_under(JsonObjectRef object, std::string_view key, double factor = 1) {
  const double amount = std::strtod(json_display(object, key).c_str(), nullptr) * factor;
  return amount > 0 ? static_cast<std::uint64_t>(std::llround(std::min(amount, 1e18))) : 0;
}

class ServiceTranslator {
 public:
  using Services = std::map<std::string, boost::json::value>;
  ServiceTranslator(const Services& services, sealed::ContainerSpec& container, ComposeRelease& release)
      : services_(services), service_(services.at(container.name)), out_(container), release_(release) {
    if (release.images.contains(out_.name)) image_ = release.images.at(out_.name).config;
  }

  void translate() {
    out_.user = json_string(service_, "user");
    // "${UID}:${GID}" leaves a colon if they are not set.
    if (out_.user.ends_with(':')) out_.user.pop_back();
    out_.workdir = json_string(service_, "working_dir");
    if (out_.workdir.starts_with('/')) out_.workdir = compose_path(out_.workdir);
    out_.hostname = json_string(service_, "hostname");
    out_.has_writable_root = json_member(service_, "read_only") != true;
    out_.has_init = json_member(service_, "init") == true;
    out_.stop_signal = json_string(service_, "stop_signal");
    if (!parse_stop_signal(out_.stop_signal, out_.name))
      release_.problems.add(out_.name, "'stop_signal' must be a signal such as SIGINT");
    if (const auto grace = parse_compose_seconds(json_string(service_, "stop_grace_period")))
      out_.stop_grace_s = std::max<std::uint64_t>(*grace, 1);
    set_environment();
    set_command();
    set_health_check();
    set_limits();
    set_names();
    set_dependencies();
    set_restart();
  }

 private:
  void note(const std::string& text) { release_.notes.add(out_.name, text); }

  void set_environment() {
    const std::vector<std::string> inherited = words_under(image_, "Env");
    std::vector<std::string> unset;
    for (const auto& each : json_object(service_, "environment")) {
      const std::string name(each.key());
      if (each.value().is_string()) {
        out_.environment[name] = json_string(each.value());
      } else if (std::ranges::any_of(inherited,
                                     [&name](const std::string& line) { return line.starts_with(name + "="); })) {
        note(name + " has no value, so it keeps the image's");
      } else {
        unset.push_back(name);
      }
    }
    if (!unset.empty()) note(fmt::format("not set in .env, and not taken from the shell: {}", fmt::join(unset, ", ")));
  }

  void set_command() {
    const bool has_entrypoint = json_member(service_, "entrypoint").is_array();
    // Projects write "command: ${COMMAND:-}", and expect the image's command when that is empty.
    if (!has_entrypoint && words_under(service_, "command").empty()) return;
    out_.command = has_entrypoint ? words_under(service_, "entrypoint") : words_under(image_, "Entrypoint");
    for (const std::string& word : words_under(service_, "command")) out_.command.push_back(word);
    if (out_.command.empty()) out_.command = words_under(image_, "Cmd");
  }

  /// As in Docker, each setting that the service omits comes from the image.
  void set_health_check() {
    const boost::json::object &own = json_object(service_, "healthcheck"),
                              &inherited = json_object(image_, "Healthcheck");
    std::vector<std::string> test = words_under(own, "test");
    if (test.empty()) test = words_under(inherited, "Test");
    if (test.size() < 2 || test.front() == "NONE" || json_member(own, "disable") == true) return;
    sealed::HealthCheck& health = out_.health;
    if (test.front() == "CMD-SHELL") {
      health.command = words_under(image_, "Shell");
      if (health.command.empty()) health.command = {"/bin/sh", "-c"};
    }
    health.command.insert(health.command.end(), test.begin() + 1, test.end());
    const auto set_time = [&](std::uint64_t& seconds, std::string_view key, std::string_view image_key) {
      constexpr std::uint64_t kSecondNs = 1'000'000'000;
      if (const std::uint64_t ns = json_number(inherited, image_key)) seconds = (ns - 1) / kSecondNs + 1;
      if (const std::uint64_t written = parse_compose_seconds(json_string(own, key)).value_or(0)) seconds = written;
    };
    set_time(health.interval_s, "interval", "Interval");
    set_time(health.timeout_s, "timeout", "Timeout");
    set_time(health.start_period_s, "start_period", "StartPeriod");
    set_time(health.start_interval_s, "start_interval", "StartInterval");
    for (const std::uint64_t retries : {json_number(inherited, "Retries"), json_number(own, "retries")}) {
      if (retries != 0) health.retries = retries;
    }
  }

  /// True if Docker would keep /tmp in the container's own layer.
  bool has_tmp_on_disk() const {
    const auto is_tmp = [](const boost::json::value& mount) {
      const std::string text = json_string(mount) + json_string(mount, "target");
      return is_among(text.substr(0, text.find(':')), {"/tmp", "/tmp/"});
    };
    return out_.has_writable_root && std::ranges::none_of(json_items(service_, "volumes"), is_tmp) &&
           std::ranges::none_of(json_items(service_, "tmpfs"), is_tmp);
  }

  void set_limits() {
    constexpr std::uint64_t kDefaultPeriodUs = 100'000;
    const boost::json::object& limits =
        json_object(json_member(json_member(service_, "deploy"), "resources"), "limits");
    out_.memory_bytes = std::max(amount_under(service_, "mem_limit"), amount_under(limits, "memory"));
    if (out_.memory_bytes != 0 && has_tmp_on_disk())
      note("files in /tmp count towards its memory limit; for large ones, mount a volume at /tmp");
    if (out_.memory_bytes == 0) out_.memory_bytes = kServiceMemoryBytes;
    out_.processes = std::max(amount_under(service_, "pids_limit"), amount_under(limits, "pids"));
    if (out_.processes == 0)
      out_.processes = json_member(service_, "pids_limit") == -1 ? kUnlimitedProcesses : kServiceProcesses;
    const std::uint64_t period = amount_under(service_, "cpu_period");
    out_.millicpus = std::max({amount_under(service_, "cpus", 1000), amount_under(limits, "cpus", 1000),
                               amount_under(service_, "cpu_quota", 1000) / (period != 0 ? period : kDefaultPeriodUs)});
    out_.shm_bytes = amount_under(service_, "shm_size");
  }

  void set_names() {
    std::set<std::string> names{json_string(service_, "container_name")};
    for (const auto& network : json_object(service_, "networks")) {
      for (const std::string& alias : words_under(network.value(), "aliases")) names.insert(alias);
    }
    for (const auto& other : services_) {
      for (const std::string& link : words_under(other.second, "links")) {
        if (link.starts_with(out_.name + ":")) names.insert(link.substr(out_.name.size() + 1));
      }
    }
    names.erase("");
    names.erase(out_.name);
    out_.network.is_bridged = true;
    out_.network.aliases.assign(names.begin(), names.end());
  }

  void set_dependencies() {
    for (const auto& each : json_object(service_, "depends_on")) {
      const std::string name(each.key()), condition = json_string(each.value(), "condition");
      // Compose has checked that an absent service is optional, or has no replica.
      if (!services_.contains(name)) continue;
      out_.depends_on[name] = sealed::StartCondition::started;
      if (condition == "service_healthy") out_.depends_on[name] = sealed::StartCondition::healthy;
      if (condition == "service_completed_successfully") out_.depends_on[name] = sealed::StartCondition::completed;
      if (json_member(each.value(), "required") == false && condition != "service_started")
        note(fmt::format("it waits for '{}' despite 'required: false'", name));
      if (json_member(each.value(), "restart") == true)
        note("it keeps running when a release replaces a service that it depends on");
    }
  }

  void set_restart() {
    const boost::json::object& deployed = json_object(json_member(service_, "deploy"), "restart_policy");
    const std::string policy =
        deployed.contains("condition") ? json_string(deployed, "condition") : json_string(service_, "restart");
    if (mentions(policy, {":"}) || deployed.size() > deployed.count("condition"))
      note("restarts are not limited in number, and their delay grows to 30 seconds");
    if (is_among(policy, {"", "no", "none", "false"})) {
      out_.restart = sealed::Restart::no;
      return;
    }
    const bool is_awaited = std::ranges::any_of(services_, [this](const auto& other) {
      return json_string(json_member(json_member(other.second, "depends_on"), out_.name), "condition") ==
             "service_completed_successfully";
    });
    if (is_awaited || policy.starts_with("on-failure")) out_.restart = sealed::Restart::on_failure;
    if (is_awaited && !policy.starts_with("on-failure"))
      note("it is not restarted after a success, because another service waits for its end");
    // Snapshots wait for a task to end, and Compose files often give this policy to a server or a worker.
    out_.is_service = !is_awaited && out_.is_task();
  }

  const Services& services_;
  const boost::json::value& service_;
  boost::json::value image_;
  sealed::ContainerSpec& out_;
  ComposeRelease& release_;
};

/// A saved image stays the same when the project names another one.
void check_saved_name(const std::string& name, const std::string& image, const std::string& file,
                      ComposeRelease& release) {
  if (image.empty() || !release.images.contains(name)) return;
  const std::vector<std::string>& names = release.images.at(name).names;
  const auto wanted = repository_and_tag(image);
  bool has_repository = false;
  for (const std::string& each : names) {
    const auto [repository, tag] = repository_and_tag(each);
    if (repository == wanted.first && (wanted.second.empty() || tag == wanted.second)) return;
    has_repository |= repository == wanted.first;
  }
  if (names.empty()) return;
  // People often leave out the tag of an image that they build.
  (has_repository && wanted.second != "latest" ? release.problems : release.notes)
      .add(name, fmt::format("{0} has {1}, but the project names {2}. Run 'docker save -o {3} {2}', or delete the file "
                             "to pull the image",
                             file, names.front().substr(0, 200), image, shell_word(file)));
}

void check_image_source(const ComposeProject& project, const ComposeChoices& choices, const std::string& name,
                        ComposeRelease& release) {
  const boost::json::object& service = json_object(json_member(project.model, "services"), name);
  const std::string image = json_string(service, "image"),
                    saved = saved_service_image(project, name, choices.images_folder);
  if (!saved.empty()) {
    const std::string file = shown_host_path(saved, project);
    check_saved_name(name, image, file, release);
    return release.notes.add(name, fmt::format("the image is {}, so nothing is pulled or built", file));
  }
  const bool is_built = service.contains("build");
  // A registry's image with the bare name of a local build would be somebody else's.
  if (!is_among(json_string(service, "pull_policy"), {"never", "build"}) && (!is_built || mentions(image, {"/"}))) {
    if (is_built) release.notes.add(name, "'build' is not applied: the image comes from its registry");
    return;
  }
  release.problems.add(
      name, fmt::format("'{0}': Holdfast builds no images, and does not read Docker's. Set 'image' to one in a "
                        "registry, or run: {1}mkdir -p {2} && docker save -o {2}/{3}.tar {4}",
                        is_built ? "build" : "pull_policy", is_built ? "docker compose build " + name + " && " : "",
                        shell_word(shown_host_path(choices.images_folder, project)), name,
                        image.empty() ? fmt::format("{}-{}", json_string(project.model, "name"), name) : image));
}

/// check_spec stops at the first error, so each container is checked by itself.
void check_translated(ComposeRelease& release) {
  for (sealed::ContainerSpec each : release.spec.containers) {
    each.depends_on.clear();
    // The first word is not known before the image's entry point is.
    if (release.images.empty()) each.templates.erase("command.0");
    if (const Result<void> checked = sealed::check_spec({{each}}); !checked)
      release.problems.add(
          "", replace_every(checked.error().where, "containers.", "services.") + ": " + checked.error().what);
  }
  if (release.spec.containers.empty())
    release.problems.add("", "no service would run. Pass --profile to 'dev', or list 'profiles' in the workload file");
  if (release.images.empty() || !release.problems.lines().empty()) return;
  if (const Result<void> checked = sealed::check_spec(release.spec); !checked)
    release.problems.add(
        "", replace_every(checked.error().where, "containers.", "services.") + ": " + checked.error().what);
}

Result<void> require_supported(const ComposeProject& project, const ComposeRelease& release) {
  const std::vector<std::string> lines = release.problems.lines();
  if (lines.empty()) return {};
  const std::vector<std::string>& files = project.sources.files;
  const std::filesystem::path file = files.at(0);
  // With several files, Compose reads no override file by itself.
  const std::string last = files.size() > 1 ? shown_host_path(files.back(), project)
                                            : file.stem().string() + ".override" + file.extension().string();
  return fail(
      Code::invalid, "workload.compose.unsupported", file.filename(),
      fmt::format("{} to change:\n  {}\nChanges to services can go into {}. There, 'scale: 0' leaves a service out",
                  counted(lines.size(), "thing", "things"), fmt::join(lines, "\n  "), last));
}

/// The containers' commands and variables as Compose itself gives them, with the secrets' values.
std::map<std::string, sealed::ContainerSpec> rendered_containers(const ComposeProject& project,
                                                                 const ServiceImages& images) {
  ComposeRelease unused;
  unused.images = images;
  const auto services = running_services({project.rendered, project.folder});
  std::map<std::string, sealed::ContainerSpec> out;
  for (const auto& each : services) {
    out[each.first].name = each.first;
    ServiceTranslator(services, out[each.first], unused).translate();
  }
  return out;
}

void translate_secrets(const ComposeProject& project, const ComposeChoices& choices, ComposeRelease& release) {
  const ComposeMessages others = release.problems;
  const auto rendered = rendered_containers(project, release.images);
  separate_differing_variables(project, rendered, release);
  refer_to_secrets(project, choices, release);
  compare_with_rendering(project, rendered, release);
  if (choices.is_draft) release.problems = others;
}

}  // namespace

ComposeRelease translate_compose(const ComposeProject& project, const ComposeChoices& choices, ServiceImages images) {
  ComposeRelease out;
  out.images = std::move(images);
  for (const std::string& note : project.notes) out.notes.add("", note);
  const auto services = running_services(project);
  const std::string model = boost::json::serialize(project.model);
  for (const auto& [name, service] : services) {
    sealed::ContainerSpec& container = out.spec.containers.emplace_back();
    container.name = name;
    check_service_keys(name, service, out);
    check_image_source(project, choices, name, out);
    ServiceTranslator(services, container, out).translate();
    // Docker's name for the container depends on the project's folder, so it is signed only if a setting uses it.
    if (const std::string alias = fmt::format("{}-{}-1", json_string(project.model, "name"), name);
        mentions(model, {alias}))
      container.network.aliases.push_back(alias);
    std::set<std::uint64_t> ports;
    for (const auto& port : json_items(service, "ports")) ports.insert(json_number(port, "target"));
    if (ports.size() > std::max<std::size_t>(choices.ports.count(name), services.size() == 1 ? 1 : 0))
      out.notes.add(
          name, fmt::format("Compose publishes {}, but only the agreement's ports are open", fmt::join(ports, ", ")));
  }
  check_compose_networks(project, out);
  translate_mounts(project, choices, out);
  translate_secrets(project, choices, out);
  for (const auto* listed : {&choices.secret_variables, &choices.secret_paths, &choices.public_paths}) {
    for (const std::string& each : *listed) {
      if (out.used.contains(each)) continue;
      out.problems.add("", fmt::format("the workload file lists {}, which no service uses. Correct or remove it; a "
                                       "secret file's path starts with ./",
                                       shown_host_path(each, project)));
    }
  }
  check_translated(out);
  return out;
}

Result<ComposeRelease> resolve_compose(const ComposeProject& project, const ComposeChoices& choices,
                                       const PullOptions& pull) {
  HF_CHECK(require_supported(project, translate_compose(project, choices)));
  std::set<std::string> names;
  for (const auto& each : running_services(project)) names.insert(each.first);
  HF_TRY(ServiceImages images, pull_service_images(project, names, choices.images_folder, pull));
  ComposeRelease out = translate_compose(project, choices, std::move(images));
  HF_CHECK(require_supported(project, out));
  return out;
}

}  // namespace holdfast::workload
