#include "workload/sandbox/apparmor.h"

#include <fstream>

#include "base/process.h"

namespace holdfast::workload {
namespace {

constexpr const char* kContainerProfileName = "holdfast-container";
/// `file` includes the execute mode `ix`, which keeps this profile (apparmor.d(5)).
constexpr std::string_view kContainerProfile =
    "profile holdfast-container flags=(attach_disconnected,mediate_deleted) {\n"
    "  file, network, unix, capability, signal, ptrace,\n"
    "}\n";

}  // namespace

std::string load_container_profile() {
  std::ifstream loaded("/sys/kernel/security/apparmor/profiles");
  if (!loaded) return "";
  for (std::string line; std::getline(loaded, line);) {
    if (line.starts_with(std::string(kContainerProfileName) + " (")) return kContainerProfileName;
  }
  const Result<std::string> parser = find_program("apparmor_parser", "apparmor");
  const bool is_loaded = parser && read_output({{*parser, "--replace", "--skip-cache"}}, kContainerProfile);
  return is_loaded ? kContainerProfileName : "";
}

}  // namespace holdfast::workload
