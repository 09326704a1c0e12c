// The settings of a machine that keep Holdfast or its workloads from working.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/doctor/disks.h"
#include "server/doctor/doctor.h"
#include "workdir/config/config.h"

namespace holdfast::doctor {

struct HostFacts {
  std::map<std::string, std::string> sysctls;  ///< such as user.max_user_namespaces; those that the kernel has
  bool has_worker_profile = false;             ///< AppArmor lets the sealed worker create a user namespace.

  bool runs_workloads = false;  ///< The machine has a unit's options for one.
  std::vector<std::string> missing_packages;
  std::optional<std::set<std::string>> controllers;  ///< of control groups; nothing if they cannot be read
  std::string noexec_folder;                         ///< the workloads' state folder, if its mount forbids programs
  std::map<std::string, DiskFacts> disks;            ///< by what they hold, such as "the root keys"

  std::map<std::uint16_t, std::string> ports;  ///< that other machines should reach, each with its purpose
  std::optional<std::string> ruleset;          ///< as 'nft list ruleset' prints it; nothing if it cannot be read
  bool has_ufw = false;                        ///< It is enabled.
};

/// The caller adds the server's ports.
HostFacts read_host_facts();
std::vector<Check> check_host(const HostFacts& host);

/// True if other machines could connect to it.
bool is_public(const server::Endpoint& endpoint);
/// The ports of `--publish` in a unit's options, without those on loopback.
std::set<std::uint16_t> published_ports(std::string_view options);
/// The folder of `--state` in a unit's options, or its default.
std::string state_folder(std::string_view options);
/// True if a table drops incoming IPv4 connections by default, and none of its rules may accept this TCP port.
bool is_port_closed(std::string_view ruleset, std::uint16_t port);

}  // namespace holdfast::doctor
