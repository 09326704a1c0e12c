#include "cli/commands/admin/services.h"

#include <fmt/format.h>

#include <boost/algorithm/string/trim.hpp>
#include <filesystem>
#include <regex>
#include <sstream>

#include "agreement/syntax/spelling.h"
#include "base/file.h"
#include "base/plain.h"
#include "succession/next_steps.h"

namespace holdfast::cli {
namespace {

std::string saved_options_folder(const WorkDir& dir) { return dir.path() + "/workloads"; }

}  // namespace

bool has_units(const WorkDir& dir) {
  std::error_code unknown;
  return has_systemd() && std::filesystem::equivalent(dir.path(), kServiceDirectory, unknown);
}

void add_server_services(Setup& setup, const WorkDir& dir, bool has_changed) {
  const std::string by_hand = "holdfast serve --dir " + shell_word(dir.path()) + "  # as its owner; keeps running";
  has_units(dir) ? setup.start_unit("holdfast.service", by_hand, has_changed) : setup.leave(by_hand);
  if (std::error_code unknown; std::filesystem::exists(dir.acme_settings(), unknown))
    add_certificates_service(setup, dir);
}

void add_certificates_service(Setup& setup, const WorkDir& dir) {
  const std::string by_hand = "holdfast key certificate --public --dir " + shell_word(dir.path()) + "  # every hour";
  setup.require_packages({"certbot"});
  has_units(dir) ? setup.start_unit(std::string(kCertificatesUnit) + ".timer", by_hand) : setup.leave(by_hand);
}

std::vector<std::string> saved_gateways(const WorkDir& dir) {
  std::vector<std::string> out;
  std::error_code none;
  for (const auto& file : std::filesystem::directory_iterator(saved_options_folder(dir), none)) {
    if (file.path().extension() == ".options") out.push_back(file.path().stem());
  }
  return out;
}

std::string gateway_service_options(const WorkDir& dir, const std::string& workload) {
  const std::string saved = saved_options_folder(dir) + "/" + workload + ".options";
  return boost::algorithm::trim_copy(read_file(saved, 4096).value_or(""));
}

bool are_safe_for_root(const std::string& options, const std::string& dir) {
  static const std::regex plain(R"(--(as|publish|allow-address|own-address|resolve|machine|stop-timeout|image-limit) )"
                                R"((\w[\w.:/=-]*|'\w[\w.:/=\[\]-]*'))"),
      certificate(R"(--https-(cert|key) (.*)/tls/\w[\w.-]*)");
  std::istringstream words(options);
  for (std::string name, value; words >> name;) {
    std::smatch parts;
    const std::string option = name + " " + (words >> value ? value : "");
    if (option != "--dir " + dir && !std::regex_match(option, plain) &&
        !(std::regex_match(option, parts, certificate) && parts[2] == dir))
      return false;
  }
  return true;
}

void add_saved_gateway_service(Setup& setup, const WorkDir& dir, const std::string& workload, bool has_changed) {
  const std::string options = gateway_service_options(dir, workload);
  std::error_code unknown;
  if (has_units(dir) && std::filesystem::exists(fmt::format("{}/{}.conf", kGatewaySettings, workload), unknown))
    return setup.start_unit(gateway_unit(workload), "", has_changed);
  if (agreement::is_name(workload) && are_safe_for_root(options, dir.path()))
    return add_gateway_service(setup, dir, workload, options, has_changed);
  setup.leave(to_plain(fmt::format("sudo holdfast workload run {} --service {}  # if these options are still yours",
                                   shell_word(workload), options)));
}

void add_gateway_packages(Setup& setup, bool serves_https) {
  setup.require_packages({"runc", "umoci", "nftables", "iproute2", "tini"});
  if (serves_https) setup.require_packages({"nginx"});
}

void add_gateway_service(Setup& setup, const WorkDir& dir, const std::string& workload, const std::string& options,
                         bool has_changed) {
  add_gateway_packages(setup, options.contains("--https-cert"));
  setup.write(saved_options_folder(dir) + "/" + workload + ".options", options + "\n", 0600);
  const std::string by_hand = fmt::format("sudo holdfast workload run {} {}  # keeps running", workload, options);
  if (!has_units(dir)) return setup.leave(by_hand);
  // The gateway runs as root, so it reads no options from a file that the server's user can change.
  const std::string file = fmt::format("{}/{}.conf", kGatewaySettings, workload);
  const std::string line = succession::options_line(options) + "\n";
  if (read_file(file) != line) {
    has_changed = true;
    setup.add(fmt::format("write {}, with: {}", file, options), [file, line] {
      std::error_code left_to_write_file;
      std::filesystem::create_directories(kGatewaySettings, left_to_write_file);
      return write_file(file, line, 0600);
    });
  }
  setup.start_unit(gateway_unit(workload), by_hand, has_changed);
}

void add_workload_services(Setup& setup, const WorkDir& dir) {
  for (const std::string& name : saved_gateways(dir)) add_saved_gateway_service(setup, dir, name);
}

}  // namespace holdfast::cli
