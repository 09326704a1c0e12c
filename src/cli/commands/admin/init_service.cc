#include "cli/commands/admin/init_service.h"

#include <unistd.h>

#include <filesystem>

#include "base/address.h"
#include "base/file.h"
#include "cli/commands/admin/place_access.h"
#include "cli/commands/admin/public_certificates.h"
#include "cli/commands/admin/services.h"
#include "workdir/profile.h"

namespace holdfast::cli {

void add_service_options(CLI::App& command, ServiceOptions& options, CLI::Option* dir) {
  options.acme = kLetsEncrypt;
  command
      .add_option("--acme", options.acme,
                  "ACME directory for the certificates of My data and the sites, or 'off' (default: Let's Encrypt)")
      ->excludes(dir);
  add_place_options(command, options.backups)->excludes(dir);
  add_setup_flag(command, options.is_confirmed)->excludes(dir);
}

Result<void> choose_service_defaults(const CLI::App& command, InitOptions& options) {
  const auto lacks = [&command](const char* option) { return command.count(option) == 0; };
  if (lacks("--trustee")) options.trustee = ask("Your name in the agreement, such as custodian");
  if (lacks("--host")) options.hosts = {ask("This machine's public name, such as hf.example")};
  if (options.trustee.empty() || options.hosts.front().empty()) {
    return fail(Code::invalid, "cli.usage", "holdfast init",
                "give --trustee and --host to set up this machine, or DIR to create only a working directory");
  }
  const char* const variable = std::getenv("HOLDFAST_DIR");
  options.dir = std::filesystem::absolute(variable != nullptr && *variable != 0 ? variable : kServiceDirectory);
  if (options.dir == kServiceDirectory && ::geteuid() != 0)
    return fail(Code::invalid, "cli.usage", "holdfast init", "run this as root, or give DIR");
  // A name is the same in any case, but a trust domain has only lower case.
  std::string& host = options.hosts.front();
  std::ranges::transform(host, host.begin(), [](unsigned char each) { return std::tolower(each); });
  if (!IpAddress::parse(host)) {
    if (lacks("--trust-domain")) options.trust_domain = host;
    if (lacks("--origin") && lacks("--succeed")) options.origin = host + "/evidence";
  }
  if (lacks("--listen")) options.listen = "0.0.0.0:8443";
  if (lacks("--console-listen")) options.console_listen = "0.0.0.0:8490";
  options.is_console_public = options.console_listen != "off";
  options.enrolment = true;
  return {};
}

Result<bool> is_installed(const InitOptions& options) {
  const WorkDir dir(options.dir);
  if (std::error_code unknown; !std::filesystem::exists(dir.config(), unknown)) return false;
  HF_TRY(const auto profile, read_profile(dir));
  HF_TRY(const std::string certificate, read_file(dir.server_certificate()));
  HF_TRY(const CertificateFacts server, read_certificate(certificate));
  if (profile && profile->name == options.trustee && std::ranges::contains(server.names, options.hosts.front()))
    return true;
  return fail(Code::conflict, "cli.init.exists", dir.config(),
              "this machine was set up with another --trustee or --host, and its keys are never overwritten");
}

Result<void> add_installation(Setup& setup, const InitOptions& options, const ServiceOptions& service,
                              bool is_successor) {
  const WorkDir dir(options.dir);
  const Result<server::Config> before = server::load_config(dir.config());
  PlaceOptions backups = service.backups;
  const bool lacks_place = !before || before->backups.place.empty();
  if (backups.place.empty() && lacks_place)
    backups.place = ask("Place for backups: a mounted folder, sftp://USER@HOST/PATH, s3://BUCKET/PATH, or none");
  if (backups.place.empty() && lacks_place) {
    return fail(Code::invalid, "cli.usage", "--backups",
                "name a place off this machine, or give 'none' to lose all data with the machine");
  }
  // A repeated run finds the place set.
  if (backups.place == "none" || (before && before->backups.place == normalise_place(backups.place)))
    backups.place.clear();
  HF_CHECK(add_backup_place(setup, dir, backups));
  if (service.acme != "off") {
    HF_CHECK(add_acme_settings(setup, dir, service.acme));
    add_certificates_service(setup, dir);
    add_first_certificates(setup, dir);
  }
  if (!is_successor) add_server_services(setup, dir, !backups.place.empty());
  return {};
}

}  // namespace holdfast::cli
