#include "cli/commands/workloads/gateway_service.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <boost/url/parse.hpp>
#include <filesystem>
#include <thread>

#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "base/size_text.h"
#include "cli/commands/admin/public_certificates.h"
#include "cli/commands/admin/services.h"
#include "cli/commands/agreement/agreement_adopt.h"
#include "cli/commands/data/mirror_remote.h"
#include "cli/commands/workloads/deliveries.h"
#include "cli/commands/workloads/workload.h"
#include "cli/frame/passphrase.h"
#include "fetch/mail.h"
#include "succession/next_steps.h"

namespace holdfast::cli {
namespace {

std::string yaml_string(const std::string& text) { return boost::json::serialize(boost::json::string(text)); }

bool is_there(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown);
}

Result<void> issue_gateway_certificate(const succession::Site& site, const std::string& party) {
  const WorkDir dir(site.dir);
  HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
  HF_TRY(const Authority authority, open_authority(dir));
  HF_TRY(const PemPair pair,
         authority.issue(wish_of({Caller::Kind::party, party, true}, site.config.trust_domain, 365)));
  return replace_pair(dir.client_certificate("gateway-" + party), dir.client_key("gateway-" + party), pair);
}

/// Those that SiteFlags does not have. A unit starts in another folder, so paths become absolute.
Result<void> pass_options_on(const CLI::App& command, std::vector<std::string>& words) {
  for (const char* name : {"--load", "--restore", "--server", "--cert"}) {
    if (command.count(name) == 0) continue;
    return fail(Code::invalid, "cli.usage", name,
                "a unit cannot be set up with this option; give NAME without --service, or see examples/workload.conf");
  }
  for (const char* name : {"--image", "--secrets", "--metrics", "--kubeconfig", "--kubectl"}) {
    for (const std::string& each : command.get_option(name)->results())
      words.insert(words.end(), {name, std::filesystem::absolute(each)});
  }
  for (const char* name :
       {"--own-address", "--machine", "--stop-timeout", "--image-limit", "--network", "--registry"}) {
    for (const std::string& each : command.get_option(name)->results()) words.insert(words.end(), {name, each});
  }
  if (command.count("--gateway-only") > 0) words.emplace_back("--gateway-only");
  return {};
}

Result<const agreement::Workload*> choose_workload(const agreement::Plan& plan, const std::string& name) {
  std::vector<std::string> names;
  for (const agreement::Workload& each : plan.workloads) {
    if (each.name == name || (name.empty() && plan.workloads.size() == 1)) return &each;
    names.push_back(each.name);
  }
  return fail(Code::invalid, "cli.usage", "NAME",
              names.empty() ? "the agreement in force has no workload"
                            : fmt::format("give one of these, with --service: {}", fmt::join(names, ", ")));
}

/// Empty once the newest instance runs, and its ports are open.
Result<std::string> what_keeps_closed(Client& server, const std::string& name) {
  HF_TRY(const auto all, workload::parse_response(server.call("GET", "/v1/workloads")));
  HF_TRY(boost::json::value listed, workload::find_listed_workload(all, name));
  HF_TRY(listed.as_object()["activity"],
         workload::parse_response(server.call("GET", "/v1/workloads/" + name + "/activity")));
  add_container_states(listed.as_object());
  const boost::json::array& instances = json_items(listed, "instances");
  const bool is_cluster = json_text(listed, "runs_on") != "runc";
  if (instances.empty() || (!is_cluster && json_items(instances.back(), "containers").empty()))
    return std::string("the gateway");
  if (const std::string state = json_text(instances.back(), "state"); state != "running" && state != "finished")
    return "the containers, which are " + state;
  for (const boost::json::value& port : json_items(listed, "ports")) {
    if (const std::string closed = json_text(port, "closed"); !closed.empty()) return "a closed port: " + closed;
  }
  return std::string();
}

/// Returns the option that loads the operator's pack, if one is waiting.
Result<std::string> choose_first_data(Setup& setup, Client& server, const succession::Site& site,
                                      const agreement::Workload& workload) {
  HF_TRY(const WaitingPack pack, find_waiting_pack(server, workload.name));
  const bool has_run = is_there(site.folder_of(workload) + "/volumes");
  if (pack.state != WaitingPack::State::none && has_run &&
      (pack.state == WaitingPack::State::incomplete || what_keeps_closed(server, workload.name) == std::string())) {
    print_warning(
        "the operator's pack is not loaded, because the workload has data already; see move-in/existing-data.md");
    return std::string();
  }
  if (pack.state == WaitingPack::State::incomplete) {
    return fail(Code::unavailable, "workload.upload.unknown", workload.name,
                "the operator's data has not arrived whole; repeat this once 'holdfast workload pack' has finished");
  }
  const auto listed_only = [] { return Result<void>(); };
  if (pack.state == WaitingPack::State::none) {
    if (!has_run && saved_gateways(WorkDir(site.dir)).empty())
      setup.add("start from a snapshot, or else with EMPTY volumes, because the operator has sent no data",
                listed_only);
    return std::string();
  }
  std::vector<std::string> volumes;
  volumes.reserve(pack.volumes.size());
  for (const auto& [name, bytes] : pack.volumes) volumes.push_back(fmt::format("{} ({})", name, size_text(bytes)));
  setup.add(fmt::format("load the operator's pack {} of {}: {}", pack.id, pack.at, fmt::join(volumes, ", ")),
            listed_only);
  return fmt::format("--load {}{}", kPackedPrefix, shell_word(pack.id));
}

Result<int> await_gateway(Client& server, const std::string& name, bool has_mirror, UnitOutput& output) {
  const std::string unit = gateway_unit(name);
  fmt::print(stderr,
             "The unit goes on by itself if you press Ctrl-C. 'holdfast workload logs {}' has the app's output.\n",
             name);
  HF_TRY(const unsigned before, count_restarts(unit));
  for (std::string last;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    const Result<std::string> awaited = what_keeps_closed(server, name);
    HF_CHECK(output.print_new());
    if (!awaited && awaited.error().code != Code::unavailable) return std::unexpected(awaited.error());
    if (awaited && awaited->empty()) break;
    if (const std::string text = awaited.value_or("the server"); std::exchange(last, text) != text)
      fmt::print(stderr, "waiting for {}\n", text);
    HF_TRY(const unsigned restarts, count_restarts(unit));
    // One restart is usual, after the images have arrived.
    if (restarts >= before + 2) {
      return fail(Code::unavailable, "workload.interrupted", unit,
                  "this unit keeps failing; correct the cause above, and repeat the command");
    }
  }
  print_line(name + " is running");
  return has_mirror ? show_mirror_start(server, name) : exit_ok;
}

}  // namespace

void add_gateway_service_options(CLI::App& command, GatewayServiceOptions& options) {
  const char* const group = "Setting up the units";
  add_setup_flag(command, options.is_confirmed)->group(group);
  command
      .add_option("--mail-from", options.mail.from, "Sender of sign-in codes (default: my-data@ and My data's host)")
      ->group(group);
  CLI::Option* const user =
      command.add_option("--mail-user", options.mail.user, "Your user name at the agreement's mail relay")
          ->group(group);
  command.add_option("--mail-password-file", options.mail.password_file, "File with that user's password")
      ->needs(user)
      ->group(group);
}

Result<std::string> with_console_mail(std::string config, const server::MailConfig& mail) {
  const std::string login =
      mail.user.empty() ? "" : fmt::format(", user: {}, password-file: keys/mail.password", yaml_string(mail.user));
  const std::string setting = fmt::format("mail: {{from: {}{}}}", yaml_string(mail.from), login);
  constexpr std::string_view kBlock = "\nconsole:\n", kFlow = "\nconsole: {";
  if (const std::size_t block = config.find(kBlock); block != std::string::npos) {
    config.insert(block + kBlock.size(), "  " + setting + "\n");
  } else if (const std::size_t flow = config.find(kFlow); flow != std::string::npos) {
    config.insert(flow + kFlow.size(), setting + ", ");
  }
  const Result<server::Config> edited = server::parse_config(config, "holdfast.yaml");
  if (edited && edited->console && edited->console->mail) return config;
  return fail(Code::invalid, "config.value", "holdfast.yaml",
              "people sign in with mailed codes, so add this under 'console', and repeat the command: " + setting);
}

Result<bool> add_sign_in_mail(Setup& setup, const succession::Site& site, server::MailConfig mail) {
  const auto& terms = site.plan->mail_sign_in;
  const auto& console = site.config.console;
  if (!terms || !console) return false;
  const WorkDir dir(site.dir);
  const bool is_given = !mail.from.empty() || !mail.user.empty();
  if (console->mail && is_given &&
      (console->mail->user != mail.user || (!mail.from.empty() && console->mail->from != mail.from)))
    return fail(Code::invalid, "config.value", dir.config(), "'mail' under 'console' is set already; change it there");
  if (!console->mail && !is_given)
    mail.user = ask(fmt::format("Sign-in codes go through {}. Your own user name there, if it needs one", terms->host));
  bool has_changed = false;
  if (!mail.user.empty()) {
    // The server's user can change the settings, so root writes no file that they name.
    const std::string file = dir.path() + "/keys/mail.password";
    if (console->mail && console->mail->password_file != file)
      return fail(Code::invalid, "config.value", dir.config(),
                  "'password-file' names another file; write the password there");
    HF_TRY(const std::string password, mail.password_file.empty()
                                           ? read_hidden("Password of " + mail.user + ": ", "--mail-password-file")
                                           : read_input(mail.password_file, 4096));
    has_changed = setup.write(file, password, 0600);
  }
  if (console->mail) return has_changed;
  const auto url = boost::urls::parse_uri(console->url);
  if (mail.from.empty()) mail.from = ask("Their sender", "my-data@" + (url ? url->host_address() : "localhost"));
  if (!fetch::is_mail_address(mail.from))
    return fail(Code::invalid, "cli.usage", "--mail-from", "expected one address, such as my-data@example.org");
  HF_TRY(std::string config, read_file(dir.config()));
  HF_TRY(config, with_console_mail(std::move(config), mail));
  setup.add(fmt::format("send sign-in codes from {}, {} at {}", mail.from,
                        mail.user.empty() ? "without a login" : "as " + mail.user, terms->host),
            [dir, config]() -> Result<void> {
              HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
              return write_file(dir.config(), config);
            });
  return true;
}

Result<void> add_site_gateway(Setup& setup, succession::Site site, const agreement::Workload& workload,
                              bool keeps_options, const std::string& load) {
  const WorkDir dir(site.dir);
  const std::string party = site.plan->parties[workload.party].name;
  if (!is_there(dir.client_certificate("gateway-" + party))) {
    setup.add("issue the certificate of the gateway of " + party,
              [site, party] { return issue_gateway_certificate(site, party); });
  }
  const std::string pack_file = fmt::format("{}/{}.pack", kGatewaySettings, workload.name);
  const bool has_changed = !load.empty() && has_units(dir) && setup.write(pack_file, "PACK=\"" + load + "\"\n", 0600);
  const bool has_unit = has_units(dir) && is_there(fmt::format("{}/{}.conf", kGatewaySettings, workload.name));
  if (keeps_options && (has_unit || (has_units(dir) && !gateway_service_options(dir, workload.name).empty()))) {
    add_saved_gateway_service(setup, dir, workload.name, has_changed);
    return {};
  }
  site.certificates = site.certificates_of(workload);
  const std::string options = succession::run_options(site, workload);
  if (workload.is_kubernetes && options.contains("--kubeconfig FILE")) {
    setup.leave(
        fmt::format("sudo holdfast workload run {} --service --kubeconfig FILE --network NAMESPACE --registry "
                    "ADDRESS:PORT  # with your cluster's values",
                    workload.name));
    return {};
  }
  add_gateway_service(setup, dir, workload.name, load.empty() || has_units(dir) ? options : options + " " + load,
                      has_changed);
  return {};
}

Result<int> run_as_service(const CLI::App& command, const std::string& name, const ClientOptions& client,
                           const SiteFlags& flags, const GatewayServiceOptions& options) {
  const WorkDir dir(client.dir);
  if (!is_there(dir.config()) || (has_units(dir) && ::geteuid() != 0)) {
    return fail(Code::invalid, "cli.usage", "holdfast workload run",
                "run this as root on the server's machine to set up a unit; elsewhere, give NAME without --service");
  }
  succession::Site site;
  site.dir = std::filesystem::canonical(dir.path());
  HF_TRY(site.config, server::load_config(dir.config()));
  HF_TRY(Client server, Client::create({site.dir, {}, {}, {}, {}, {}}));
  HF_TRY(site.plan, read_in_force(server, site.config.rules));
  HF_TRY(const agreement::Workload* const workload, choose_workload(*site.plan, name));
  site.has_units = has_units(dir);
  if (const std::string own = "gateway-" + site.plan->parties[workload->party].name;
      !client.as.empty() && client.as != own)
    return fail(Code::invalid, "cli.usage", "--as", "the unit runs as " + own);
  HF_CHECK(read_site_flags(flags, site));
  HF_CHECK(pass_options_on(command, site.other_options));
  Setup setup;
  HF_TRY(const bool restarts_server, add_sign_in_mail(setup, site, options.mail));
  if (restarts_server) add_server_services(setup, dir, true);
  const bool has_options = !site.other_options.empty() || !site.published.empty() || !site.certificates.empty();
  HF_TRY(const std::string load, choose_first_data(setup, server, site, *workload));
  HF_CHECK(add_site_gateway(setup, site, *workload, !has_options, load));
  if (is_there(dir.acme_settings()) && !succession::https_hosts(*workload).empty()) add_first_certificates(setup, dir);
  UnitOutput output(gateway_unit(workload->name));
  HF_CHECK(setup.apply(options.is_confirmed));
  if (!has_units(dir)) return exit_ok;
  return await_gateway(server, workload->name, site.plan->is_mirror(site.plan->parties[workload->party].name), output);
}

}  // namespace holdfast::cli
