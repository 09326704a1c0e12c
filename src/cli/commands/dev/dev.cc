// holdfast dev
#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <memory>

#include "cli/commands/admin/init.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/dev/dev_answers.h"
#include "cli/commands/dev/dev_printer.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "cli/frame/setup.h"
#include "dev/dev_example.h"
#include "workdir/config/rules_folder.h"
#include "workload/sandbox/pod.h"

namespace holdfast::cli {
namespace {

/// Without a file: the agreement of this folder, with its people if they are there; or the example.
Result<void> choose_files(dev::DevOptions& options, bool as_json) {
  if (!options.file.empty()) return {};
  std::error_code ignored;
  options.file = dev::kExampleAgreement;
  if (!std::filesystem::exists(options.file, ignored)) {
    HF_CHECK(dev::write_example());
    if (!as_json) print_line(fmt::format("wrote {} and {} as a starting point", dev::kExampleAgreement, dev::kExamplePeople));
  }
  if (options.data.empty() && std::filesystem::exists(dev::kExamplePeople, ignored)) options.data = {dev::kExamplePeople};
  return {};
}

InitOptions init_options_of(const dev::Places& places) {
  InitOptions out;
  out.dir = places.dir;
  out.trustee = places.trustee;
  out.origin = dev::kTrialOrigin;
  out.trust_domain = dev::kTrialTrustDomain;
  out.hosts = {"localhost", "127.0.0.1", "::1"};
  out.listen = places.listen;
  out.evidence_listen = places.evidence_listen;
  out.console_listen = places.console_listen;
  return out;
}

dev::Frontend make_frontend(bool as_json, bool asks) {
  return {.as_json = as_json,
          .may_ask = asks,
          .print = print_event,
          .warn = print_warning,
          .make_workdir = [](const dev::Places& places) -> Result<void> {
            InitOptions options = init_options_of(places);
            HF_CHECK(make_workdir(options));
            return {};
          },
          .configuration_of = [](const dev::Places& places) { return configuration_of(init_options_of(places)); }};
}

Result<void> prepare_app(const dev::DevProject& project, const DevAnswerFlags& answers, const dev::Frontend& frontend) {
  // Not every app needs each tool, and a missing one is reported where it is needed.
  if (::geteuid() == 0 && (frontend.may_ask || answers.installs_tools)) {
    Setup setup;
    setup.require_packages({"runc", "umoci", "nftables", "iproute2", "tini", "nginx", "skopeo"});
    const Result<void> installed = setup.apply(answers.installs_tools);
    if (!installed && answers.installs_tools) return installed;
    if (!installed) print_warning(installed.error().what);
  }
  HF_CHECK(workload::prepare_host());
  if (std::error_code absent; answers.has_agreement_answers() && std::filesystem::exists(project.agreement, absent))
    print_warning(project.agreement + " exists, so the answers for its draft are not used; edit it, or delete it");
  return dev::draft_dev_project(project, frontend, draft_decisions(answers, frontend.may_ask));
}

Result<int> run_dev(dev::DevOptions options, const DevAnswerFlags& answers, bool as_json) {
  const dev::Frontend frontend = make_frontend(as_json, !as_json && may_ask(answers.parties));
  HF_TRY(const std::optional<dev::DevProject> project, dev::find_dev_project(options.given, options.app.secrets));
  if (!options.given.files.empty()) options.file = options.given.files.front();
  if (project) {
    HF_CHECK(prepare_app(*project, answers, frontend));
    if (!options.encoding.empty() && options.data.empty())
      options.app.mirror.words.push_back("--encoding=" + options.encoding);
    if (options.rules != server::default_rules_folder()) options.app.mirror.words.push_back("--rules=" + options.rules);
    options.file = project->agreement;
  } else if (options.app != dev::DevAppOptions() || answers.has_agreement_answers()) {
    if (!options.file.empty()) HF_CHECK(require_input(options.file));
    return fail(Code::invalid, "cli.usage", "FILE", "the options for an app need its Compose file or workload file");
  }
  HF_TRY(dev::Places places, dev::choose_places(options));
  HF_CHECK(choose_files(options, as_json));
  DevPrinter printer(options.file, frontend, project.has_value());
  const auto [ended, has_thread] = dev::run_trial(options, std::move(places), project, frontend, printer);
  if (!has_thread) return ended;
  // Everything is cleaned up, and the libraries must not be shut down under the reading thread.
  if (!ended) print_error(ended.error(), as_json);
  std::fflush(nullptr);
  std::_Exit(ended ? *ended : exit_code_of(ended.error()));
}

void add_dev_app_options(CLI::App& command, dev::DevAppOptions& options) {
  const auto add_list = [&command](const char* name, std::vector<std::string>& values, const std::string& what) {
    command.add_option(name, values, "For an app: " + what)->allow_extra_args(false);
  };
  add_list("--load", options.load, "fill a new volume from a folder, tar file or dump: VOLUME=PATH");
  add_list("--publish", options.publish, "where a port listens: NAME=127.0.0.1:PORT (default for HTTPS: 443)");
  add_list("--allow-address", options.allowed, "private or local range that destinations may resolve to");
  add_list("--resolve", options.resolve, "use a fixed address for a destination's host: HOST=ADDRESS");
  add_list("--public", options.public_values, "sign this variable's value although it looks like a password");
  command.add_option("--secrets", options.secrets,
                     "For an app: folder with the secrets that have no value in the project (default: secrets)");
}

}  // namespace

void add_dev(CLI::App& program, Session& session) {
  const auto options = std::make_shared<dev::DevOptions>();
  const auto answers = std::make_shared<DevAnswerFlags>();
  CLI::App* command =
      add_command(program, session, "dev", "Try out an agreement or a Compose app locally, with temporary keys",
                  "  sudo holdfast dev compose.yaml\n"
                  "  holdfast dev agreement.yaml --data people.csv --data views=events.ndjson",
                  [&session, options, answers] { return run_dev(*options, *answers, session.json); });
  command->add_option(
      "FILE,-f", options->given.files,
      "Agreement, workload file, or one or more Compose files (default: agreement.yaml, created if it does not exist)");
  command->add_option("--profile", options->given.profiles, "For an app: also run the services of this Compose profile")
      ->allow_extra_args(false);
  command->add_option("--data", options->data, "Data to import, as FILE or COLLECTION=FILE; may be repeated")
      ->allow_extra_args(false);
  command
      ->add_option("--module", options->modules,
                   "Sealed module for the agreement's flows, as NAME=FILE; may be repeated (default: NAME.wasm next to "
                   "the agreement)")
      ->allow_extra_args(false);
  command->add_option("--subject", options->subject, "Column containing the subject id")->capture_default_str();
  command->add_option("--encoding", options->encoding,
                      "Character encoding of the CSV files that are not UTF-8, such as windows-1252. For an app's "
                      "MySQL, that of the columns which are not Unicode: utf-8 or declared");
  command->add_option(
      "--keep", options->keep,
      "Keep keys and data in this directory and reuse them on the next run (default: delete them on exit)");
  command->add_option("--listen", options->listen,
                      "Loopback address to listen on (default: 127.0.0.1:8443, or any free port)");
  add_dev_app_options(*command, options->app);
  add_dev_answer_options(*command, *answers, options->app.mirror);
  add_setup_flag(*command, answers->installs_tools);
  add_rules_option(*command, options->rules);
}

}  // namespace holdfast::cli
