#include "cli/commands/custody/following.h"

#include <fmt/format.h>
#include <unistd.h>

#include <csignal>

#include "base/pause.h"
#include "base/plain.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "succession/follower.h"

namespace holdfast::cli {
namespace {

constexpr std::chrono::seconds kSuccessorAskedEvery{3};
/// The server logs a suspended party's attempts.
constexpr std::chrono::minutes kPreparedAtMostEvery{10};

std::string option_value(const CLI::App& command, const char* name) {
  const CLI::Option* const option = command.get_option_no_throw(name);
  return option != nullptr && option->count() > 0 ? option->results().back() : "";
}

/// A gateway stays with the old server, which may still have its volumes deleted.
bool can_follow(const Profile& profile) { return !profile.server.empty() && !profile.name.starts_with("gateway-"); }

std::optional<Profile> profile_in_use(const CLI::App& command, const WorkDir& dir) {
  if (command.get_option_no_throw("--as") == nullptr || std::getenv("HOLDFAST_SERVER") != nullptr) return std::nullopt;
  for (const char* other : {"--cert", "--server", "--ca", "--log", "LOG"}) {
    if (!option_value(command, other).empty()) return std::nullopt;
  }
  std::optional<Profile> out = read_profile(dir).value_or(std::nullopt);
  const std::string as = option_value(command, "--as");
  return out && can_follow(*out) && (as.empty() || as == out->name) ? out : std::nullopt;
}

/// The watcher's and the mirror's state survives an end at any moment. Returns only if it fails.
void start_again(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "holdfast");
  std::vector<char*> words;
  words.reserve(arguments.size() + 1);
  for (std::string& each : arguments) words.push_back(each.data());
  words.push_back(nullptr);
  sigset_t none, before;
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, &before);
  ::execv("/proc/self/exe", words.data());
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

/// Returns true once the profile has moved. `failure` has the last warning, which is not repeated.
bool follow_if_moved(succession::Follower& follower, const succession::KeyLoader& load, std::string& failure) {
  const std::string claimed = follower.claimed_successor();
  if (claimed.empty()) return false;
  const Result<std::string> moved = follower.follow(claimed, load);
  const std::string text = moved ? "the trustee has handed over, and this profile now calls its successor at " + *moved
                                 : "this profile has not followed the handover: " + moved.error().text();
  if (std::exchange(failure, text) != text) print_warning(to_plain(text));
  return moved.has_value();
}

void keep_following(const WorkDir& dir, const Profile& profile, const std::vector<std::string>& arguments,
                    std::string failure, const std::stop_token& stop) {
  succession::Follower follower(dir, profile);
  const auto load_without_asking = [](const std::string& path) { return SigningKey::load(path); };
  for (std::chrono::steady_clock::time_point prepare_at; pause_for(kSuccessorAskedEvery, stop);) {
    // Another program may share the profile, and have moved it.
    const bool was_moved = read_profile(dir).value_or(profile).value_or(profile).server != profile.server;
    if (was_moved || follow_if_moved(follower, load_without_asking, failure)) start_again(arguments);
    if (std::chrono::steady_clock::now() < prepare_at) continue;
    prepare_at = std::chrono::steady_clock::now() + kPreparedAtMostEvery;
    static_cast<void>(follower.prepare().has_value());
  }
}

}  // namespace

ProfileFollower::ProfileFollower(const CLI::App& command, std::vector<std::string> arguments, bool is_service)
    : dir_(option_value(command, "--dir")), profile_(profile_in_use(command, dir_)) {
  if (!profile_) return;
  std::string failure;
  if (succession::Follower follower(dir_, *profile_); follow_if_moved(follower, load_key, failure))
    start_again(arguments);
  if (!is_service) return;
  // The thread inherits this mask, so that it takes no signal that the service waits for.
  sigset_t all, before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  thread_ = std::jthread([dir = dir_, profile = *profile_, words = std::move(arguments), failure](
                             const std::stop_token& stop) { keep_following(dir, profile, words, failure, stop); });
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void ProfileFollower::prepare() const {
  if (profile_) prepare_to_follow(dir_, *profile_, false);
}

void prepare_to_follow(const WorkDir& dir, const Profile& profile, bool is_new_trustee) {
  if (is_new_trustee) ::unlink(succession::known_version_file(dir).c_str());
  // There may be no agreement yet. Each later command tries again.
  if (can_follow(profile)) static_cast<void>(succession::Follower(dir, profile).prepare().has_value());
}

}  // namespace holdfast::cli
