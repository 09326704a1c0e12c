#include "cli/commands/admin/services.h"

#include <fmt/format.h>

#include <boost/algorithm/string/trim.hpp>
#include <filesystem>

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
  const std::string option = " --dir " + shell_word(dir.path());
  const auto start = [&](const std::string& unit, const std::string& by_hand, bool restarts) {
    has_units(dir) ? setup.start_unit(unit, by_hand, restarts) : setup.leave(by_hand);
  };
  start("holdfast.service", "holdfast serve" + option + "  # as the directory's owner; keeps running", has_changed);
  if (std::error_code unknown; !std::filesystem::exists(dir.acme_settings(), unknown)) return;
  setup.require_packages({"certbot"});
  start(std::string(kCertificatesUnit) + ".timer", "holdfast key certificate --public" + option + "  # every hour",
        false);
}

std::string gateway_service_options(const WorkDir& dir, const std::string& workload) {
  const std::string saved = saved_options_folder(dir) + "/" + workload + ".options";
  return boost::algorithm::trim_copy(read_file(saved).value_or(""));
}

void add_gateway_service(Setup& setup, const WorkDir& dir, const std::string& workload, const std::string& options,
                         bool has_changed) {
  setup.require_packages({"runc", "umoci", "nftables", "iproute2", "tini"});
  if (options.contains("--https-cert")) setup.require_packages({"nginx"});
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
  setup.start_unit("holdfast-workload@" + workload + ".service", by_hand, has_changed);
}

void add_workload_services(Setup& setup, const WorkDir& dir) {
  std::error_code none;
  for (const auto& file : std::filesystem::directory_iterator(saved_options_folder(dir), none)) {
    const std::string name = file.path().stem();
    if (file.path().extension() == ".options")
      add_gateway_service(setup, dir, name, gateway_service_options(dir, name));
  }
}

}  // namespace holdfast::cli
