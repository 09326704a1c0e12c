// holdfast workload try
#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <memory>
#include <set>

#include "agreement/syntax/spelling.h"
#include "base/file.h"
#include "base/plain.h"
#include "cli/commands/workloads/workload.h"
#include "cli/frame/interruption.h"
#include "workload/client/blocked_advice.h"
#include "workload/client/evident_secrets.h"
#include "workload/client/workload_file.h"
#include "workload/client/workload_settings.h"
#include "workload/runner.h"

namespace holdfast::cli {
namespace {

struct WorkloadTryOptions {
  std::string image, secrets = "secrets", image_limit;
  std::vector<std::string> command, publish;
  unsigned seconds = 0;
};

bool is_workload_file(const std::string& path) { return path.ends_with(".yaml") || path.ends_with(".yml"); }

/// An image that is tried without a workload file gets the volumes that it declares.
void add_declared_volumes(sealed::WorkloadSpec& spec, const workload::ImageConfig& image) {
  std::map<std::string, std::string>& volumes = spec.containers.front().volumes;
  for (const std::string& path : image.volumes) {
    volumes.emplace(path, fmt::format("volume-{}", volumes.size()));
    if (sealed::check_spec(spec)) {
      fmt::print(stderr, "the image keeps data in {}; list that path under 'volumes' in a workload file\n", path);
    } else {
      volumes.erase(path);
    }
  }
}

Result<workload::WorkloadFile> describe_trial(const WorkloadTryOptions& options) {
  if (is_workload_file(options.image)) {
    HF_TRY(const std::uint64_t bytes_max, parse_image_limit(options.image_limit));
    // A trial has no vault for a mirror.
    if (options.command.empty())
      return read_workload_file(options.image, {.bytes_max = bytes_max, .omits_mirror = true});
    return fail(Code::invalid, "cli.usage", "COMMAND",
                "a workload file has its own commands; give one only with an image");
  }
  workload::WorkloadFile out{"trial", 1, {}, {{options.image, std::nullopt}}};
  out.spec.containers.push_back({"app", Hash{}, options.command});
  out.spec.containers.back().restart = sealed::Restart::no;
  HF_CHECK(sealed::check_spec(out.spec));
  return out;
}

Result<void> unpack_trial_images(const WorkloadTryOptions& options, const std::string& scratch,
                                 workload::WorkloadFile& file) {
  HF_TRY(const std::uint64_t bytes_max, parse_image_limit(options.image_limit));
  const InterruptNotice notice("delete the unpacked files in " + scratch);
  const workload::ImageStore store(scratch + "/images");
  for (std::size_t i = 0; i < file.images.size(); ++i) {
    fmt::print(stderr, "unpacking {}\n", file.images[i].path);
    HF_TRY(const auto archive, workload::ImageArchive::open(file.images[i].path, scratch, bytes_max));
    HF_TRY(const workload::Image* const image, archive.choose(file.images[i].digest));
    if (!is_workload_file(options.image)) add_declared_volumes(file.spec, image->config);
    HF_CHECK(check_against_image(file.spec.containers[i], image->config, print_warning));
    if (!store.has(image->id)) HF_CHECK(store.import(archive, *image, scratch));
    file.spec.containers[i].image = image->id;
  }
  return {};
}

/// The folder with the trial's secrets. A file in `given` takes precedence over the project's value.
Result<std::string> gather_trial_secrets(const workload::WorkloadFile& file, const std::string& given,
                                         const std::string& scratch) {
  if (file.secret_values.empty()) return given;
  const std::filesystem::path out = scratch + "/secrets";
  HF_CHECK(workload::make_folder(out));
  for (const sealed::ContainerSpec& each : file.spec.containers) {
    for (const std::string& name : each.all_secrets()) {
      const std::string path = std::filesystem::path(given) / name;
      const bool is_given = access(path.c_str(), F_OK) == 0;
      if (!is_given && !file.secret_values.contains(name))
        return fail(Code::not_found, "workload.secret.missing", path,
                    "the project has no value for this secret; create the file, or name its folder with --secrets");
      HF_TRY(const std::string value, is_given ? read_file(path) : Result<std::string>(file.secret_values.at(name)));
      HF_CHECK(write_file(out / name, value, 0600));
    }
  }
  return out.string();
}

/// "8000" or "8000=127.0.0.1:18000".
Result<std::vector<workload::EndpointRule>> trial_ports(const WorkloadTryOptions& options,
                                                        workload::GatewayFlags& flags) {
  std::vector<workload::EndpointRule> out;
  for (const std::string& each : options.publish) {
    workload::EndpointRule& rule = out.emplace_back();
    rule.name = each.substr(0, each.find('='));
    const std::uint64_t port = agreement::parse_count(rule.name).value_or(0);
    if (port == 0 || port > 65535) {
      return fail(Code::invalid, "cli.usage", "--publish", "expected a port such as 8000, or 8000=127.0.0.1:18000");
    }
    rule.port = static_cast<std::uint16_t>(port);
    rule.limit_bytes = ~std::uint64_t{0};
    if (rule.name != each) flags.publish.push_back(each);
  }
  return out;
}

void print_attempts(const workload::Report& report) {
  if (report.blocked.empty()) return print_line("The workload did not try to reach anything outside its sandbox.");
  print_line("The workload tried to reach the following. Nothing left the sandbox.");
  std::string suggested;
  int number = 0;
  for (const auto& [attempt, count] : report.blocked) {
    print_line(fmt::format("  {:>6} x {}", count, attempt));
    if (const std::string terms = workload::destination_terms(attempt); !terms.empty())
      suggested += fmt::format("  destination-{}: {}\n", ++number, terms);
  }
  const auto is_lookup = [](const auto& each) { return each.first.starts_with("dns "); };
  if (suggested.empty() && std::ranges::none_of(report.blocked, is_lookup)) return;
  print_text(
      "\nTo allow these, the parties add them to the workload in the agreement:\n"
      "dns: answer-all  # every name resolves, as in this trial\n");
  if (!suggested.empty()) print_text("destinations:\n" + suggested);
}

void print_trial_json(const workload::Report& report, const sealed::WorkloadSpec& spec,
                      const std::map<std::string, int>& exit_codes) {
  boost::json::array attempts, containers;
  for (const auto& [attempt, count] : report.blocked) {
    attempts.push_back(boost::json::object{{"attempt", attempt}, {"count", count}});
  }
  for (const sealed::ContainerSpec& each : spec.containers) {
    boost::json::object container{{"name", each.name}, {"image", sealed::image_digest_text(each.image)}};
    if (exit_codes.contains(each.name)) container["exit_code"] = exit_codes.at(each.name);
    containers.push_back(std::move(container));
  }
  print_json(boost::json::object{{"containers", std::move(containers)}, {"blocked", std::move(attempts)}});
}

Result<int> try_workload(const WorkloadTryOptions& options, bool as_json) {
  HF_TRY(workload::WorkloadFile file, describe_trial(options));
  if (file.spec.cluster) {
    return fail(Code::invalid, "workload.runtime", options.image,
                "manifests need a cluster; try each image by itself, or check them with 'holdfast workload submit' "
                "against 'holdfast dev'");
  }
  for (const workload::EvidentSecret& each : workload::find_evident_secrets(file.spec))
    print_warning(each.place() + " seems to hold a password or key, which 'submit' would refuse to publish");
  workload::GatewayFlags flags;
  HF_TRY(const auto ports, trial_ports(options, flags));
  workload::Launch launch;
  HF_TRY(launch.gateway, workload::gateway_options(flags));
  HF_CHECK(workload::prepare_host());
  const char* temporary = std::getenv("TMPDIR");
  std::error_code ignored;
  HF_TRY(const auto scratch,
         workload::TemporaryFolder::create(std::filesystem::absolute(temporary ? temporary : "/var/tmp", ignored)));
  HF_CHECK(unpack_trial_images(options, scratch.path(), file));
  HF_TRY(const std::string secrets, gather_trial_secrets(file, options.secrets, scratch.path()));
  launch.spec = file.spec;
  launch.images_folder = scratch.path() + "/images";
  launch.pod = {file.name, scratch.path() + "/run", scratch.path() + "/volumes", secrets, {}, {}};
  launch.stop_grace = std::chrono::seconds(2);
  launch.gateway.resolves_all_names = true;
  launch.gateway.notify = [](const std::string& message) { fmt::print(stderr, "{}\n", message); };
  launch.events.on_output = [](const std::string& container, std::string_view line) {
    fmt::print(stderr, "{}: {}\n", container, to_plain(line, "\t"));
  };
  std::map<std::string, int> exit_codes;
  launch.events.on_exit = [&](const sealed::ContainerSpec& container, int exit_code) {
    const std::string& name = container.name;
    const bool restarts = container.restarts_after(exit_code);
    fmt::print(stderr, "container '{}' exited with code {}{}\n", name, exit_code, restarts ? "; restarting it" : "");
    if (exit_code == 0 && exit_codes.emplace(name, 0).second && restarts)
      fmt::print(stderr, "if '{}' is a task, 'restart: on-failure' lets it finish\n", name);
    return restarts;
  };
  fmt::print(stderr, "starting it confined, without a vault; Ctrl-C stops it and lists what it tried to reach\n");
  const auto duration = options.seconds > 0 ? std::optional(std::chrono::seconds(options.seconds)) : std::nullopt;
  workload::TrialProgress progress;
  HF_TRY(const workload::Report report, workload::run_trial(launch, ports, duration, progress));
  for (const workload::ContainerState& each : progress.failures()) {
    if (each.last_exit_code) exit_codes[each.name] = *each.last_exit_code;
    if (each.state != "failed") fmt::print(stderr, "container '{}' was still {} at the end\n", each.name, each.state);
  }
  if (as_json) {
    print_trial_json(report, file.spec, exit_codes);
  } else {
    print_attempts(report);
  }
  return progress.failures().empty() ? exit_ok : exit_error;
}

}  // namespace

void add_workload_try(CLI::App& group, Session& session) {
  const auto options = std::make_shared<WorkloadTryOptions>();
  CLI::App* command = add_command(
      group, session, "try", "Run an image confined, without a server, and list what it tried to reach; needs root",
      "  sudo holdfast workload try app.tar --seconds 30\n"
      "  sudo holdfast workload try workload.yaml --publish 8000",
      [&session, options] { return try_workload(*options, session.json); });
  command->add_option("IMAGE", options->image, "Image file, OCI layout, or workload file (.yaml)")->required();
  command->add_option("COMMAND", options->command, "Command to run instead of the image's, after --");
  command
      ->add_option("--publish", options->publish, "Publish a port on 127.0.0.1: PORT, or PORT=ADDRESS:PORT; repeatable")
      ->allow_extra_args(false);
  command->add_option("--seconds", options->seconds, "Stop after this time (default: at Ctrl-C, or when it exits)")
      ->check(whole_number());
  command->add_option("--secrets", options->secrets, "Folder with one file for each secret (default: ./secrets)");
  add_image_limit(*command, options->image_limit);
}

}  // namespace holdfast::cli
