#include "cli/frame/setup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <grp.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/trim.hpp>
#include <filesystem>
#include <iostream>

#include "base/file.h"
#include "base/plain.h"
#include "base/process.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

std::string_view program_of_package(std::string_view package) {
  if (package == "nftables") return "nft";
  if (package == "iproute2") return "ip";
  return package == "tini" ? "tini-static" : package;
}

Result<void> install_packages(const std::vector<std::string>& packages) {
  const auto apt = workload::find_program("apt-get", "");
  if (!apt || ::geteuid() != 0) {
    return fail(Code::unavailable, "workload.tool.missing", "",
                fmt::format("install these packages, and repeat the command: {}", fmt::join(packages, " ")));
  }
  workload::Command command{{"/usr/bin/env", "DEBIAN_FRONTEND=noninteractive", *apt, "install", "--yes", "--no-remove",
                             "--no-install-recommends", "-o", "DPkg::Lock::Timeout=300"}};
  command.words.insert(command.words.end(), packages.begin(), packages.end());
  command.inherits_environment = true;  // It may name a proxy.
  return workload::run_command(command);
}

Result<void> start_now(const std::string& unit) {
  HF_CHECK(systemctl({"daemon-reload"}));
  HF_CHECK(systemctl({"enable", unit}));
  Result<void> started = systemctl({"restart", unit});
  if (!started) started.error().what = fmt::format("{0} did not start; 'journalctl -u {0}' says why", unit);
  return started;
}

}  // namespace

void Setup::add(std::string what, Step step) { steps_.emplace_back(std::move(what), std::move(step)); }

void Setup::require_packages(std::initializer_list<std::string_view> packages) {
  std::vector<std::string> missing;
  for (const std::string_view package : packages) {
    if (workload::find_program(program_of_package(package), "") || std::ranges::contains(packages_, package)) continue;
    missing.push_back(packages_.emplace_back(package));
  }
  if (missing.empty()) return;
  if (std::ranges::contains(missing, "nginx") && has_systemd()) {
    add("mask nginx.service, so that Debian's default site stays off port 80", [] {
      return systemctl({"mask", "nginx"});
    });
  }
  add(fmt::format("install with apt: {}", fmt::join(missing, ", ")), [missing] { return install_packages(missing); });
}

bool Setup::write(const std::string& path, const std::string& content, unsigned mode) {
  const Result<std::string> present = read_file(path);
  if (present == content) return false;
  add((present ? "replace " : "write ") + path, [path, content, mode]() -> Result<void> {
    const std::filesystem::path folder = std::filesystem::path(path).parent_path();
    HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(folder));
    std::error_code left_to_write_file;
    std::filesystem::create_directories(folder, left_to_write_file);
    return write_file(path, content, mode);
  });
  return true;
}

void Setup::start_unit(const std::string& unit, const std::string& by_hand, bool has_changed) {
  if (!has_systemd()) return leave(by_hand);
  if (!has_changed && std::ranges::contains(units_, unit)) return;
  units_.push_back(unit);
  if (systemctl({"is-active", unit})) {
    if (has_changed) return add("restart " + unit, [unit] { return start_now(unit); });
    if (!systemctl({"is-enabled", unit})) add("enable " + unit, [unit] { return systemctl({"enable", unit}); });
    return;
  }
  add("enable and start " + unit, [unit] { return start_now(unit); });
}

void Setup::leave(std::string command) {
  if (!command.empty() && !std::ranges::contains(left_, command)) left_.push_back(std::move(command));
}

Result<void> Setup::apply(bool is_confirmed) {
  if (!steps_.empty()) {
    fmt::print(stderr, "This will:\n");
    for (const auto& [what, step] : steps_) fmt::print(stderr, "  - {}\n", to_plain(what));
    if (!is_confirmed && ask("Continue? Type yes") != "yes") {
      return fail(Code::invalid, "cli.setup.unconfirmed", "",
                  "these changes were not made; confirm them on a terminal, or give --yes");
    }
  }
  const auto steps = std::exchange(steps_, {});
  for (std::size_t index = 0; index < steps.size(); ++index) {
    fmt::print(stderr, "[{}/{}] {}\n", index + 1, steps.size(), to_plain(steps[index].first));
    Result<void> done = steps[index].second();
    if (done) continue;
    done.error().what += ". Repeat the command to continue";
    return done;
  }
  if (!left_.empty()) {
    fmt::print(stderr, "No systemd unit runs these, so run them yourself:\n  {}\n", fmt::join(left_, "\n  "));
    left_.clear();
  }
  return {};
}

CLI::Option* add_setup_flag(CLI::App& command, bool& is_confirmed) {
  return command.add_flag("--yes", is_confirmed, "Make the listed changes to this machine without asking");
}

bool has_systemd() { return ::access("/run/systemd/system", F_OK) == 0; }

Result<void> systemctl(std::vector<std::string> arguments) {
  HF_TRY(std::string program, workload::find_program("systemctl", "systemd"));
  arguments.insert(arguments.begin(), {std::move(program), "--quiet", "--no-ask-password"});
  return workload::run_command({std::move(arguments)});
}

UnitOutput::UnitOutput(std::string unit) : unit_(std::move(unit)), since_(SystemClock().now()) {}

Result<void> UnitOutput::print_new() {
  HF_TRY(const std::string journal, workload::find_program("journalctl", "systemd"));
  HF_CHECK(workload::run_command({{journal, "--sync"}}));
  const std::string since = fmt::format("--since=@{}.{:03}", since_ / 1000, since_ % 1000);
  HF_TRY(const std::string all,
         workload::read_output({{journal, "--output=cat", since, "_SYSTEMD_UNIT=" + unit_}}, {}));
  fmt::print(stderr, "{}", to_plain(all.substr(std::min(std::exchange(printed_, all.size()), all.size())), "\n"));
  return {};
}

Result<unsigned> count_restarts(const std::string& unit) {
  HF_TRY(const std::string program, workload::find_program("systemctl", "systemd"));
  HF_TRY(const std::string count,
         workload::read_output({{program, "show", "--value", "--property=NRestarts", unit}}, {}));
  return static_cast<unsigned>(std::strtoul(count.c_str(), nullptr, 10));
}

bool can_ask() { return ::isatty(STDIN_FILENO) == 1; }

std::string ask(std::string_view question, const std::string& usual) {
  if (!can_ask()) return usual;
  std::fflush(stdout);
  fmt::print(stderr, "{}{}: ", question, usual.empty() ? "" : " [" + usual + "]");
  std::string typed;
  std::getline(std::cin, typed);
  boost::algorithm::trim(typed);
  return typed.empty() ? usual : typed;
}

Result<ActingAsOwner> ActingAsOwner::of(const std::string& path) {
  ActingAsOwner out;
  struct stat owner {};
  for (auto at = std::filesystem::absolute(path); ::stat(at.c_str(), &owner) != 0 && at.has_relative_path();)
    at = at.parent_path();
  if (::geteuid() != 0 || owner.st_uid == 0) return out;
  out.is_acting_ = true;
  // A change of the effective user clears the effective capabilities, and keeps the permitted ones: capabilities(7).
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  if (::setgroups(0, nullptr) != 0 || ::setegid(owner.st_gid) != 0 || ::seteuid(owner.st_uid) != 0 ||
      ::syscall(SYS_capget, &header, sets.data()) != 0)
    return workload::system_failure("act as the owner of " + path);
  sets[0].effective = sets[0].permitted & (CAP_TO_MASK(CAP_DAC_READ_SEARCH) | CAP_TO_MASK(CAP_IPC_LOCK) |
                                           CAP_TO_MASK(CAP_NET_BIND_SERVICE));
  if (::syscall(SYS_capset, &header, sets.data()) != 0) return workload::system_failure("keep the right to read files");
  return out;
}

ActingAsOwner::~ActingAsOwner() {
  if (is_acting_ && (::seteuid(0) != 0 || ::setegid(::getgid()) != 0)) std::abort();
}

}  // namespace holdfast::cli
