#include "cli/commands/admin/public_certificates.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <boost/url/parse.hpp>
#include <filesystem>
#include <map>

#include "base/address.h"
#include "base/file.h"
#include "base/plain.h"
#include "base/process.h"
#include "base/secret.h"
#include "cli/commands/admin/services.h"
#include "cli/commands/agreement/agreement_adopt.h"
#include "cli/frame/command.h"
#include "succession/site.h"

namespace holdfast::cli {
namespace {

/// By the certificate's name.
using HostsOfCertificates = std::map<std::string, std::vector<std::string>>;

bool has_no_public_name(const std::string& host) {
  return !host.contains('.') || host.ends_with(".localhost") || IpAddress::parse(host).has_value();
}

void add_console_host(const WorkDir& dir, const server::Config& config, HostsOfCertificates& out) {
  if (!config.console || !config.console->tls) return;
  std::error_code unknown;
  const auto url = boost::urls::parse_uri(config.console->url);
  if (url && std::filesystem::equivalent(config.console->tls->certificate, dir.public_certificate("console") + ".crt",
                                         unknown))
    out["console"] = {url->host_address()};
}

/// The hosts come from the agreement in force, so a new one gets its certificate without a command.
Result<void> add_site_hosts(const WorkDir& dir, const server::Config& config, HostsOfCertificates& out) {
  if (saved_gateways(dir).empty()) return {};
  HF_TRY(Client client, Client::create({dir.path(), {}, {}, {}, {}, {}}));
  HF_TRY(const agreement::PlanPtr plan, read_in_force(client, config.rules));
  for (const agreement::Workload& each : plan->workloads) {
    const std::string name = "site-" + each.name;
    if (gateway_service_options(dir, each.name).contains("/tls/" + name + ".crt"))
      out[name] = succession::https_hosts(each);
  }
  return {};
}

Result<void> run_certbot(const WorkDir& dir, const std::string& name, const std::vector<std::string>& hosts,
                         CertificateNeed need) {
  HF_TRY(const std::string certbot, workload::find_program("certbot", "certbot"));
  const std::string folder = std::filesystem::absolute(dir.acme_settings()).parent_path();
  HF_TRY(const auto scratch, workload::TemporaryFolder::create(std::filesystem::temp_directory_path()));
  workload::Command command{{certbot, "certonly", "--non-interactive", "--quiet", "--force-renewal",
                             "--renew-with-new-domains", "--config", dir.acme_settings(), "--config-dir", folder,
                             "--work-dir", scratch.path(), "--logs-dir", scratch.path(), "--cert-name", name,
                             fmt::format("--domains={}", fmt::join(hosts, ","))}};
  if (need == CertificateNeed::renewal) command.words.emplace_back("--allow-subset-of-names");
  command.inherits_environment = true;  // It may name a proxy.
  Result<void> done = workload::run_command(command);
  if (done) return {};
  return fail(Code::unavailable, "certificate.acme", fmt::format("{}", fmt::join(hosts, ", ")),
              "no certificate was issued. Each name must lead to this machine, and its port 80 must be open and "
              "unused. The cause: " +
                  done.error().what);
}

/// Returns true if the files have changed.
Result<bool> renew_public_certificate(const WorkDir& dir, const std::string& name,
                                      const std::vector<std::string>& hosts) {
  const std::string target = dir.public_certificate(name), live = dir.path() + "/acme/live/" + name;
  const Result<std::string> in_use = read_file(target + ".crt"), issued = read_file(live + "/fullchain.pem");
  // The trustee has put a certificate of its own there.
  if (in_use && !issued && !is_issued_by(*in_use, read_file(dir.authority_certificate()).value_or(""))) return false;
  const CertificateNeed need = certificate_need(read_certificate(issued.value_or("")), hosts, SystemClock().now());
  const Result<void> renewed = need == CertificateNeed::none ? Result<void>() : run_certbot(dir, name, hosts, need);
  const Result<std::string> chain = read_file(live + "/fullchain.pem");
  const bool is_new = chain && in_use != *chain;
  if (is_new) {
    HF_TRY(std::string key, read_file(live + "/privkey.pem"));
    const Result<void> replaced = replace_pair(target + ".crt", target + ".key", {*chain, key});
    wipe(key);
    HF_CHECK(replaced);
  }
  HF_CHECK(renewed);
  // A certificate for some of the hosts is no success, so the second attempt names what is wrong with the others.
  if (need == CertificateNeed::renewal && is_new &&
      certificate_need(read_certificate(*chain), hosts, SystemClock().now()) == CertificateNeed::more_hosts)
    HF_CHECK(renew_public_certificate(dir, name, hosts));
  return is_new;
}

}  // namespace

CertificateNeed certificate_need(const Result<CertificateFacts>& present, const std::vector<std::string>& hosts,
                                 UnixMillis now) {
  if (!present || now >= present->not_after - (present->not_after - present->not_before) / 3)
    return CertificateNeed::renewal;
  const auto is_covered = [&](const std::string& host) { return std::ranges::contains(present->names, host); };
  return std::ranges::all_of(hosts, is_covered) ? CertificateNeed::none : CertificateNeed::more_hosts;
}

Result<void> add_acme_settings(Setup& setup, const WorkDir& dir, const std::string& server) {
  const auto url = boost::urls::parse_absolute_uri(server);
  if (!url || url->scheme() != "https")
    return fail(Code::invalid, "cli.usage", "--acme", "expected the HTTPS URL of an ACME directory, or 'off'");
  if (std::error_code unknown; std::filesystem::exists(dir.acme_settings(), unknown)) return {};
  setup.add(fmt::format("accept the terms of {}, which issues the certificates for browsers", url->host_address()),
            [dir, server]() -> Result<void> {
              HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
              HF_CHECK(workload::make_folder(std::filesystem::path(dir.acme_settings()).parent_path()));
              return write_file(dir.acme_settings(),
                                fmt::format("# certbot's options. Without this file, Holdfast gets no certificates.\n"
                                            "server = {}\nauthenticator = standalone\nagree-tos = true\n"
                                            "register-unsafely-without-email = true\n",
                                            server));
            });
  return {};
}

void add_first_certificates(Setup& setup, const WorkDir& dir) {
  if (!has_units(dir)) return;
  setup.add("get the certificates that are missing, through port 80", []() -> Result<void> {
    if (systemctl({"start", std::string(kCertificatesUnit) + ".service"})) return {};
    print_warning(
        "a certificate is missing, so browsers cannot connect yet. Point its name at this machine, and open port 80. "
        "It is tried again every 15 minutes; 'holdfast key certificate --public' tries now, and shows the cause");
    return {};
  });
}

Result<int> renew_public_certificates(const WorkDir& dir, bool as_json) {
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  if (std::error_code unknown; !std::filesystem::exists(dir.acme_settings(), unknown)) {
    return fail(Code::invalid, "certificate.acme", dir.acme_settings(),
                "this file does not exist, so Holdfast gets no certificates; see operate/certificates.md");
  }
  // certbot's options can name programs, so root must not read them from the service's folder.
  if (struct stat folder{}; ::geteuid() == 0 && ::stat(dir.path().c_str(), &folder) == 0 && folder.st_uid != 0) {
    if (!has_units(dir)) HF_CHECK(require_owner(dir.path(), "holdfast key certificate --public"));
    const std::string unit = std::string(kCertificatesUnit) + ".service";
    UnitOutput output(unit);
    const bool has_succeeded = systemctl({"start", unit}).has_value();
    HF_CHECK(output.print_new());
    return has_succeeded ? exit_ok : exit_unavailable;
  }
  HostsOfCertificates wanted;
  add_console_host(dir, config, wanted);
  Result<void> all = add_site_hosts(dir, config, wanted);
  boost::json::object out;
  for (auto& [name, hosts] : wanted) {
    std::erase_if(hosts, has_no_public_name);
    if (hosts.empty()) continue;
    const Result<bool> renewed = renew_public_certificate(dir, name, hosts);
    if (!renewed) {
      if (!all) print_error(all.error(), as_json);
      all = std::unexpected(renewed.error());
      continue;
    }
    out[name] = boost::json::object{{"hosts", boost::json::value_from(hosts)}, {"renewed", *renewed}};
    if (!as_json)
      print_line(fmt::format("{}: {}", fmt::join(hosts, ", "), *renewed ? "issued" : "not due for renewal"));
  }
  HF_CHECK(all);
  if (as_json) print_json(out);
  return exit_ok;
}

}  // namespace holdfast::cli
