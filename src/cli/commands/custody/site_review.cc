#include "cli/commands/custody/site_review.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>

#include "base/plain.h"
#include "base/process.h"
#include "cli/commands/admin/services.h"
#include "cli/commands/workloads/workload.h"
#include "succession/app_data.h"
#include "succession/next_steps.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

/// Links stay, because an ACME client points them at each renewed file.
std::string path_from_root(const std::string& path) { return std::filesystem::absolute(path).string(); }

}  // namespace

Result<void> read_site_flags(const SiteFlags& flags, succession::Site& site) {
  HF_TRY(const workload::GatewayOptions gateway, workload::gateway_options(flags.gateway));
  for (const auto& each : gateway.listen) {
    const auto has_port = [&](const agreement::Workload& declared) {
      return declared.find_port(each.first) != nullptr;
    };
    if (std::ranges::none_of(site.plan->workloads, has_port))
      return fail(Code::invalid, "cli.usage", "--publish", "the agreement has no port '" + to_plain(each.first) + "'");
    site.published[each.first] = {each.second.address.text(), each.second.port};
  }
  for (const auto& each : gateway.certificates)
    site.certificates.push_back({path_from_root(each.chain), path_from_root(each.key)});
  site.state = flags.state.empty() ? kWorkloadStateDefault : path_from_root(flags.state);
  std::vector<std::string>& words = site.other_options;
  if (!flags.state.empty()) words = {"--state", site.state};
  for (const std::string& each : flags.gateway.allowed) words.insert(words.end(), {"--allow-address", each});
  for (const std::string& each : flags.gateway.resolve) words.insert(words.end(), {"--resolve", each});
  return {};
}

void add_site_flags(CLI::App& command, SiteFlags& flags) {
  const auto add = [&](const char* name, auto& value, const char* help) {
    command.add_option(name, value, help)
        ->allow_extra_args(false)
        ->group("Options of 'workload run', for the checks and the printed commands");
  };
  add("--https-cert", flags.gateway.https_certificates, "Certificate chain for HTTPS ports; repeatable");
  add("--https-key", flags.gateway.https_keys, "Private key of each --https-cert");
  add("--publish", flags.gateway.publish, "Where a published port listens: NAME=ADDRESS:PORT");
  add("--allow-address", flags.gateway.allowed, "Private range that destinations may resolve to");
  add("--resolve", flags.gateway.resolve, "Fixed address for a destination's host: HOST=ADDRESS");
  add("--state", flags.state, "Folder for images, volumes and output");
}

Result<SiteReview> SiteReview::create(const SiteFlags& flags, const succession::TakeoverOptions& options,
                                      const succession::SuccessorDir& own, bool as_json) {
  SiteReview out;
  out.prints_only_missing_ = as_json;
  succession::Site& site = out.site_;
  site.plan = own.plan;
  site.config = own.config;
  site.dir = std::filesystem::canonical(WorkDir(options.predecessor.dir).path());
  site.address = options.address;
  site.is_recovery = !options.copy.empty();
  HF_CHECK(read_site_flags(flags, site));
  site.has_units = has_units(WorkDir(site.dir));
  site.has_program = [](std::string_view name) { return workload::find_program(name, "").has_value(); };
  if (!site.is_recovery && !own.has_adopted()) site.old_console = succession::ask_old_console(options.predecessor);
  return out;
}

void SiteReview::add(succession::Need need) {
  needs_.push_back(need);
  if (std::ranges::count(printed_, need) > 0 || (prints_only_missing_ && !need.is_missing)) return;
  fmt::print(stderr, "{:9}{}.\n{:9}{}\n", need.is_missing ? "MISSING" : "check", need.text, "", need.remedy);
  printed_.push_back(std::move(need));
}

void SiteReview::examine() {
  needs_.clear();
  for (succession::Need& each : succession::find_needs(site_)) add(std::move(each));
}

void SiteReview::examine_copy(const succession::SuccessorDir& own,
                              std::map<std::string, std::uint64_t> snapshot_bytes) {
  site_.releases = succession::released_specs(own);
  site_.snapshot_bytes = std::move(snapshot_bytes);
  examine();
}

std::size_t SiteReview::missing() const {
  return static_cast<std::size_t>(std::ranges::count_if(needs_, &succession::Need::is_missing));
}

void SiteReview::pause_if_lacking() const {
  constexpr int kPauseSeconds = 30;
  if (missing() == 0 || ::isatty(STDERR_FILENO) == 0 || ::tcgetpgrp(STDIN_FILENO) != ::getpgrp()) return;
  fmt::print(stderr,
             "{} missing. The old server stops in {} seconds. Ctrl-C leaves it serving, and Enter stops it now.\n",
             counted(missing(), "thing is", "things are"), kPauseSeconds);
  pollfd input{STDIN_FILENO, POLLIN, 0};
  ::poll(&input, 1, kPauseSeconds * 1000);
}

void SiteReview::add_to(boost::json::object& result, bool has_adopted) const {
  boost::json::array needs, callers;
  for (const succession::Need& each : needs_) {
    needs.push_back(boost::json::object{
        {"topic", each.topic}, {"missing", each.is_missing}, {"text", each.text}, {"remedy", each.remedy}});
  }
  for (const succession::OldCaller& each : succession::find_old_callers(*site_.plan)) {
    callers.push_back(boost::json::object{
        {"kind", each.kind}, {"parties", boost::json::value_from(each.parties)}, {"remedy", each.remedy}});
  }
  result["needs"] = std::move(needs);
  result["callers"] = std::move(callers);
  if (has_adopted) result["commands"] = boost::json::value_from(succession::start_commands(site_));
}

void SiteReview::print_callers() const {
  print_line(
      "\nAfter a planned handover, a profile follows by itself if the agreement has its party's key, or --admit names "
      "the party.\nAny other must enrol with your server. With the package's folders:");
  for (const succession::OldCaller& each : succession::find_old_callers(*site_.plan))
    print_line(fmt::format("  {:8} {}: {}", each.kind, fmt::join(each.parties, ", "), each.remedy));
  print_line(
      fmt::format("Each profile needs its own FILE, and a party can have one unused at a time: holdfast invite PARTY "
                  "--no-signing-key --dir {}",
                  shell_word(site_.dir)));
  if (const auto& mirror = site_.plan->mirrored_by; mirror && site_.plan->workload_of(mirror->party) != nullptr)
    print_line("The mirror runs inside its workload, so it needs no invitation.");
}

void SiteReview::print_remaining() const {
  print_line("");
  for (const succession::Need& each : needs_) {
    if (each.is_missing || each.topic == "dns") print_line(fmt::format("Still to do: {}. {}", each.text, each.remedy));
  }
}

void SiteReview::print_commands() const {
  print_line("Bring the site up:");
  for (const std::string& each : succession::start_commands(site_)) print_line("  " + each);
}

}  // namespace holdfast::cli
