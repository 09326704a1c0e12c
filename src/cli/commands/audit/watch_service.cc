#include "cli/commands/audit/watch_service.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <pwd.h>
#include <unistd.h>

#include <filesystem>

#include "audit/watch/message.h"
#include "base/file.h"
#include "base/plain.h"
#include "base/process.h"
#include "cli/frame/passphrase.h"
#include "succession/next_steps.h"
#include "workdir/profile.h"

namespace holdfast::cli {
namespace {

constexpr const char* kWatchFolder = "/var/lib/holdfast-watch";
constexpr const char* kEscrowFolder = "/var/lib/holdfast-escrow";

std::string profile_in(const char* folder) { return std::string(folder) + "/profile"; }

Result<void> copy_for_service(const std::string& from, const std::string& to) {
  HF_TRY(const std::string content, read_input(from));
  HF_CHECK(workload::make_folder(std::filesystem::path(to).parent_path()));
  return write_file(to, content, 0600);
}

Result<void> copy_profile(const WorkDir& dir, const char* folder, unsigned mode) {
  const passwd* const user = ::getpwnam("holdfast");
  if (user == nullptr)
    return fail(Code::not_found, "cli.usage", "holdfast", "there is no such user; install the package");
  HF_CHECK(workload::make_folder(folder, mode));
  if (::lchown(folder, user->pw_uid, user->pw_gid) != 0)
    return workload::system_failure(std::string("chown ") + folder);
  HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(folder));
  HF_TRY(const std::optional<Profile> found, read_profile(dir));
  Profile profile = found.value_or(Profile());
  profile.signing_key.clear();
  const WorkDir copy(profile_in(folder));
  HF_CHECK(workload::make_folder(copy.path()));
  // A unit renews its copy, which is then newer than the original.
  if (read_file(copy.enrolled_key(profile.name)).value_or("") == read_file(dir.client_key(profile.name))) return {};
  HF_CHECK(copy_for_service(dir.authority_certificate(), copy.authority_certificate()));
  HF_CHECK(copy_for_service(dir.log_verifier_key(), copy.log_verifier_key()));
  HF_CHECK(copy_for_service(dir.client_certificate(profile.name), copy.client_certificate(profile.name)));
  HF_CHECK(write_profile(copy, profile));
  return copy_for_service(dir.client_key(profile.name), copy.enrolled_key(profile.name));
}

std::string watcher_options(const std::string& party, const MailOptions& mail) {
  std::vector<std::string> words{"--as", party, "--copy", "log", "--smtp", mail.smtp};
  const auto add = [&words](const char* name, const std::string& value) {
    if (!value.empty()) words.insert(words.end(), {name, value});
  };
  for (const std::string& each : mail.mail_to) add("--mail-to", each);
  for (const std::string& each : mail.reminders) add("--remind", each);
  add("--mail-from", mail.mail_from);
  add("--smtp-ca", mail.relay.ca_file);
  add("--smtp-user", mail.relay.user);
  add("--smtp-password-file", mail.relay.password_file);
  for (std::string& word : words) word = shell_word(word);
  return fmt::format("{}", fmt::join(words, " "));
}

Result<void> send_test_mail(MailOptions mail) {
  mail.reminders.clear();
  HF_TRY(const std::vector<watch::Channel> channels, mail_channels(mail));
  for (const watch::Channel& each : channels) HF_CHECK(each.send(watch::test_message(SystemClock().now())));
  return {};
}

}  // namespace

Result<std::string> complete_watcher_mail(MailOptions& mail) {
  if (has_systemd() && ::geteuid() != 0)
    return fail(Code::invalid, "cli.usage", "--mail-to", "this starts the watcher's unit, so run the command as root");
  if (mail.smtp.empty()) {
    mail.smtp = ask("Your mail relay, such as smtp://mail.example");
    if (mail.relay.user.empty()) mail.relay.user = ask("Your user name there, if it needs one");
  }
  const bool asks = has_systemd() && !mail.relay.user.empty() && mail.relay.password_file.empty();
  MailOptions checked = mail;
  if (asks) checked.relay.user.clear();
  HF_CHECK(mail_channels(checked));
  return asks ? read_hidden("Password of " + mail.relay.user + ": ", "--smtp-password-file") : std::string();
}

void add_watcher_services(Setup& setup, const WorkDir& dir, const std::string& party, const MailOptions& mail,
                          const std::string& typed_password) {
  if (!has_systemd()) {
    setup.add("send a test message", [mail] { return send_test_mail(mail); });
    const std::string option = " --dir " + shell_word(dir.path());
    setup.leave(fmt::format("holdfast watch{} --state watch {}  # once you have signed; keeps running", option,
                            watcher_options(party, mail)));
    return setup.leave("holdfast escrow fetch escrow" + option + "  # daily, if you are a keyholder");
  }
  MailOptions copied = mail;
  if (!mail.relay.user.empty()) copied.relay.password_file = std::string(kWatchFolder) + "/smtp-password";
  if (!mail.relay.ca_file.empty()) copied.relay.ca_file = std::string(kWatchFolder) + "/smtp-ca.crt";
  setup.add(fmt::format("copy the profile, without its signing key, to {} and {}", kWatchFolder, kEscrowFolder),
            [=]() -> Result<void> {
              HF_CHECK(copy_profile(dir, kWatchFolder, 0711));
              HF_CHECK(copy_profile(dir, kEscrowFolder, 0700));
              HF_CHECK(pass_first_signers_on(dir));
              HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(kWatchFolder));
              for (const auto member : {&fetch::MailRelay::ca_file, &fetch::MailRelay::password_file}) {
                if ((mail.relay.*member).empty()) continue;
                HF_TRY(const std::string content, read_input(mail.relay.*member));
                HF_CHECK(write_file(copied.relay.*member, content, 0600));
              }
              return typed_password.empty() ? Result<void>()
                                            : write_file(copied.relay.password_file, typed_password, 0600);
            });
  setup.add("send a test message", [copied] { return send_test_mail(copied); });
  setup.write("/etc/default/holdfast-watch", succession::options_line(watcher_options(party, copied)) + "\n");
  setup.start_unit("holdfast-watch.service", "", true);
  setup.start_unit("holdfast-escrow.timer", "");
}

Result<void> pass_first_signers_on(const WorkDir& dir) {
  const WorkDir copy(profile_in(kWatchFolder));
  const auto own = read_file(dir.log_verifier_key()), watched = read_file(copy.log_verifier_key());
  if (std::error_code unknown; !own || own.value() != watched || !std::filesystem::exists(dir.first_signers(), unknown))
    return {};
  HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(copy.path()));
  return copy_for_service(dir.first_signers(), copy.first_signers());
}

}  // namespace holdfast::cli
