// holdfast enrol
#include <fmt/format.h>

#include <boost/json.hpp>
#include <cstdlib>
#include <filesystem>
#include <memory>

#include "base/file.h"
#include "base/key_kind.h"
#include "base/plain.h"
#include "base/secret.h"
#include "cli/commands/audit/watch_service.h"
#include "cli/commands/custody/following.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/signing_key.h"
#include "workdir/issued_certificate.h"
#include "workdir/pki/following.h"
#include "workdir/pki/invitation_folder.h"
#include "workdir/pki/signing_request.h"
#include "workdir/profile.h"

namespace holdfast::cli {
namespace {

constexpr std::string_view kPendingPrefix = ".enrolment-";

struct EnrolOptions {
  std::string file, dir, signing_key;
  bool passphrase = false, is_successor = false, is_confirmed = false;
  MailOptions mail;
};

bool is_present(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown);
}

Result<pki::Invitation> read_invitation(const std::string& file) {
  const std::string path = file == "-" ? "/dev/stdin" : file;
  if (file.find("HOLDFAST INVITATION") != std::string::npos) {
    return fail(Code::invalid, "cli.usage", "holdfast enrol",
                "give the invitation as a file or on standard input (-), because other users can read a command line");
  }
  if (const auto wrong = wrong_key_kind(path, KeyKind::invitation)) {
    return fail(Code::invalid, "invitation.malformed", file, *wrong);
  }
  HF_TRY(const std::string text, read_input(path, pki::kInvitationBytesMax));
  return of_file(pki::Invitation::parse(text), file);
}

Result<WorkDir> profile_directory(const std::string& given) {
  const char* const variable = std::getenv("HOLDFAST_DIR");
  const std::string path = !given.empty() ? given : variable && *variable ? variable : user_profile_directory();
  if (path.empty()) return fail(Code::invalid, "cli.enrol.directory", "", "$HOME is not set; give --dir");
  WorkDir dir(path);
  if (!is_present(dir.config())) return dir;
  return fail(Code::invalid, "cli.enrol.directory", path,
              "this is a server's working directory; enrol on the party's own machine, or give another --dir");
}

/// One party's enrolment. The keys are on disk before the request is sent, so running it again after a crash or a lost
/// response repeats the same request. A profile that exists keeps working until the new certificate has arrived.
class Enrolment {
 public:
  Enrolment(WorkDir dir, pki::Invitation invitation, const EnrolOptions& options)
      : dir_(std::move(dir)),
        invitation_(std::move(invitation)),
        options_(options),
        profile_{invitation_.invitee.profile(), invitation_.server, "", pki::invitation_id(invitation_.secret)},
        pending_(fmt::format("{}/{}{}", dir_.path(), kPendingPrefix, profile_.invitation.substr(0, 16))) {}

  Result<void> run();
  void print(bool as_json) const;

 private:
  Result<void> check_directory();
  Result<SigningKey> signing_key();
  Result<pki::EnrolmentRequest> prepare();
  Result<void> save(const std::string& certificate) const;
  void discard_pending() const;
  std::string pending_tls_key() const { return pending_ + "/tls.key"; }
  std::string pending_signing_key() const { return pending_ + "/signing.key"; }
  std::string pending_authority() const { return pending_ + "/ca.crt"; }

  const WorkDir dir_;
  const pki::Invitation invitation_;
  const EnrolOptions& options_;
  Profile profile_;
  const std::string pending_;  ///< the directory with the new keys
  Bytes tls_public_key_;
  std::string fingerprint_;
  UnixMillis not_after_ = 0;
};

Result<void> Enrolment::check_directory() {
  HF_TRY(const auto before, read_profile(dir_));
  const auto log_key = read_file(dir_.log_verifier_key());
  // A successor continues the log under the same name.
  const bool moves = options_.is_successor && before && log_key &&
                     log_key->starts_with(invitation_.log_key.substr(0, invitation_.log_key.find('+')) + "+");
  const bool is_other_server = !moves && log_key && *log_key != invitation_.log_key + "\n";
  const bool has_other_files = !before && !is_present(pending_) &&
                               (is_present(dir_.authority_certificate()) || is_present(dir_.client_key(profile_.name)));
  if (is_other_server || has_other_files || (before && before->name != profile_.name)) {
    return fail(Code::conflict, "cli.enrol.directory", dir_.path(),
                "this directory has the credentials of another party or server; give another one with --dir, or "
                "add --successor if the trustee was replaced");
  }
  if (before && before->invitation == profile_.invitation) {
    return fail(Code::conflict, "invitation.used", dir_.path(),
                "this profile was already enrolled with this invitation; 'holdfast key renew' extends its certificate");
  }
  if (!invitation_.invitee.signs && (options_.passphrase || !options_.signing_key.empty())) {
    return fail(Code::invalid, "cli.usage", "holdfast enrol",
                "this invitation is for a caller without a signing key; leave out --passphrase and --signing-key");
  }
  if (before) profile_.signing_key = before->signing_key;
  if (!options_.signing_key.empty()) profile_.signing_key = std::filesystem::absolute(options_.signing_key).string();
  return {};
}

/// A signing key is never replaced, because an agreement may name it.
Result<SigningKey> Enrolment::signing_key() {
  if (!profile_.signing_key.empty()) return load_key(profile_.signing_key);
  for (const std::string& path : {dir_.signing_key(profile_.name), pending_signing_key()}) {
    if (!is_present(path)) continue;
    HF_TRY(const bool is_encrypted, SigningKey::is_encrypted(path));
    if (is_encrypted || !options_.passphrase) return load_key(path);
    return fail(Code::invalid, "cli.usage", path,
                "this signing key exists and has no passphrase; leave out --passphrase");
  }
  return create_signing_key(profile_.name, pending_signing_key(), options_.passphrase);
}

Result<pki::EnrolmentRequest> Enrolment::prepare() {
  HF_CHECK(pki::make_private_directory(dir_.path()));
  HF_CHECK(pki::make_private_directory(pending_));
  HF_CHECK(write_file(pending_authority(), invitation_.authority));
  const bool is_repeat = is_present(pending_tls_key());
  HF_TRY(std::string tls_key, is_repeat ? read_file(pending_tls_key()) : pki::new_tls_key());
  const Result<void> written = is_repeat ? Result<void>() : write_file(pending_tls_key(), tls_key, 0600);
  auto signing_request = of_file(pki::make_signing_request(tls_key), pending_tls_key());
  wipe(tls_key);
  HF_CHECK(written);
  pki::EnrolmentRequest request;
  request.secret = invitation_.secret;
  HF_TRY(request.signing_request, std::move(signing_request));
  HF_TRY(tls_public_key_, pki::read_signing_request(request.signing_request));
  HF_TRY(const std::string authority, pki::authority_id(invitation_.authority));
  fingerprint_ = pki::fingerprint(authority, tls_public_key_);
  if (!invitation_.invitee.signs) return request;
  HF_TRY(const SigningKey key, signing_key());
  profile_.endorsement = pki::endorse_tls_key(key, tls_public_key_);
  request.signing_key = key.verifier();
  request.signature = key.sign(request.signed_bytes(authority));
  fingerprint_ = pki::fingerprint(key.verifier());
  return request;
}

Result<void> copy_private(const std::string& from, const std::string& to) {
  HF_TRY(std::string key, read_file(from));
  auto written = write_file(to, key, 0600);
  wipe(key);
  return written;
}

Result<void> Enrolment::save(const std::string& certificate) const {
  for (const char* part : {"/tls", "/clients", "/keys"}) HF_CHECK(pki::make_private_directory(dir_.path() + part));
  const std::string signing_key = dir_.signing_key(profile_.name);
  if (is_present(pending_signing_key()) && !is_present(signing_key)) {
    HF_CHECK(pki::make_private_directory(dir_.path() + "/signing"));
    HF_CHECK(copy_private(pending_signing_key(), signing_key));
  }
  HF_CHECK(copy_private(pending_tls_key(), dir_.enrolled_key(profile_.name)));
  HF_CHECK(write_file(dir_.client_certificate(profile_.name), certificate));
  HF_CHECK(write_file(dir_.authority_certificate(), invitation_.authority));
  HF_CHECK(write_file(dir_.log_verifier_key(), invitation_.log_key + "\n"));
  return write_profile(dir_, profile_);
}

void Enrolment::discard_pending() const {
  std::error_code ignored;
  std::filesystem::remove_all(pending_, ignored);
}

Result<void> Enrolment::run() {
  HF_CHECK(check_directory());
  const bool is_first_attempt = !is_present(pending_);
  const auto request = prepare();
  if (!request && is_first_attempt) discard_pending();
  HF_CHECK(request);
  fetch::HttpOptions options;
  options.ca_file = pending_authority();
  auto response = fetch::HttpClient(std::move(options))
                      .send({"POST",
                             invitation_.server + "/v1/enrolments",
                             {{"Content-Type", "application/json"}},
                             request->encode()});
  if (!response) {
    Error error = std::move(response).error();
    if (error.code == Code::unauthenticated) {
      error.what =
          "the invitation was not sent, because the server could not be verified against the invitation's certificate "
          "authority; tell the trustee. The cause: " +
          error.what;
    }
    return std::unexpected(std::move(error));
  }
  if (!response->ok()) {
    // After an earlier attempt or a server fault, the server may have recorded these keys.
    if (is_first_attempt && response->status < 500) discard_pending();
    return std::unexpected(error_of(*response));
  }
  HF_TRY(const IssuedCertificate issued, read_issued(response->body, tls_public_key_, invitation_.authority));
  not_after_ = issued.not_after;
  HF_CHECK(save(issued.certificate));
  prepare_to_follow(dir_, profile_, options_.is_successor);
  // Unfinished attempts with earlier invitations have left keys that nothing uses.
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(dir_.path(), ignored)) {
    if (entry.path().filename().string().starts_with(kPendingPrefix))
      std::filesystem::remove_all(entry.path(), ignored);
  }
  return {};
}

void Enrolment::print(bool as_json) const {
  const std::string signing_key = profile_signing_key(dir_).value_or("");
  if (as_json) {
    boost::json::object out{{"name", profile_.name},
                            {"server", profile_.server},
                            {"directory", dir_.path()},
                            {"certificate", dir_.client_certificate(profile_.name)},
                            {"tls_key", dir_.enrolled_key(profile_.name)},
                            {"expires", to_rfc3339(not_after_)},
                            {"fingerprint", fingerprint_}};
    if (!signing_key.empty()) out["signing_key"] = signing_key;
    return print_json(out);
  }
  print_line(fmt::format("Enrolled as {} at {}.\n\n  fingerprint  {}\n", profile_.name, profile_.server, fingerprint_));
  print_line("Compare this fingerprint with the trustee, by phone or in person.");
  print_line(
      fmt::format("The certificate expires on {:.10}. Holdfast's commands and services renew it when they use it.",
                  to_rfc3339(not_after_)));
  if (!signing_key.empty()) {
    print_line(fmt::format("Back up the signing key, which has no other copy: {}", signing_key));
    print_line(
        "An agreement accepts only the signing key that it names. If you signed one with another key, put that key in "
        "this file's place, or use 'holdfast agreement replace-key'.");
  }
  if (options_.is_successor) {
    print_line(
        "Restart each watcher, mirror and app that uses this profile. An escrow timer follows by itself. Any of them "
        "with another profile needs its own invitation.");
  }
  print_line(WorkDir().path() == dir_.path()
                 ? fmt::format("Later commands use the profile in {}.", dir_.path())
                 : fmt::format("To use this profile, add --dir {} or set HOLDFAST_DIR.", shell_word(dir_.path())));
}

/// Without an invitation, or with one that this profile has used, only the services are set up.
Result<int> enrol_with_watcher(EnrolOptions options, bool as_json) {
  HF_TRY(const WorkDir dir, profile_directory(options.dir));
  HF_TRY(const auto before, read_profile(dir));
  std::string party = before ? before->name : "";
  std::optional<Enrolment> enrolment;
  if (!options.file.empty()) {
    HF_TRY(pki::Invitation invitation, read_invitation(options.file));
    party = invitation.invitee.profile();
    if (!before || before->invitation != pki::invitation_id(invitation.secret))
      enrolment.emplace(dir, std::move(invitation), options);
  }
  if (party.empty()) return fail(Code::invalid, "cli.usage", "FILE", "there is no profile yet, so give the invitation");
  HF_TRY(const std::string password, complete_watcher_mail(options.mail));
  Setup setup;
  if (enrolment) {
    setup.add(fmt::format("enrol as {}, with the keys in {}", party, dir.path()),
              [&own = *enrolment, as_json]() -> Result<void> {
                HF_CHECK(own.run());
                own.print(as_json);
                return {};
              });
  }
  add_watcher_services(setup, dir, party, options.mail, password);
  HF_CHECK(setup.apply(options.is_confirmed));
  return exit_ok;
}

Result<int> run_enrol(const EnrolOptions& options, bool as_json) {
  if (!options.mail.mail_to.empty()) return enrol_with_watcher(options, as_json);
  if (options.file.empty()) return fail(Code::invalid, "cli.usage", "holdfast enrol", "FILE is required");
  HF_TRY(pki::Invitation invitation, read_invitation(options.file));
  HF_TRY(WorkDir dir, profile_directory(options.dir));
  Enrolment enrolment(std::move(dir), std::move(invitation), options);
  HF_CHECK(enrolment.run());
  enrolment.print(as_json);
  return exit_ok;
}

}  // namespace

void add_enrol(CLI::App& program, Session& session) {
  const auto options = std::make_shared<EnrolOptions>();
  CLI::App* command =
      add_command(program, session, "enrol", "Redeem an invitation: create keys, get a certificate and save a profile",
                  "  holdfast enrol treasury.invitation --passphrase\n"
                  "  holdfast enrol - --dir /etc/myapp/holdfast < app-us.invitation",
                  [&session, options] { return run_enrol(*options, session.json); });
  command->add_option("FILE", options->file, "Invitation file, or - for standard input");
  command->add_option("--dir", options->dir, "Profile directory (default: $HOLDFAST_DIR, or ~/.config/holdfast)");
  command->add_flag("--successor", options->is_successor,
                    "Move this profile to the trustee that has taken over, and keep its signing key");
  auto* passphrase = command->add_flag(
      "--passphrase", options->passphrase,
      "Encrypt the new signing key with a passphrase, read from the terminal or $HOLDFAST_PASSPHRASE");
  command
      ->add_option("--signing-key", options->signing_key, "Use this existing private signing key instead of a new one")
      ->excludes(passphrase);
  add_mail_options(*command, options->mail, "Also start the watcher, with a copy of the log, and the escrow's timer");
  add_setup_flag(*command, options->is_confirmed)->needs("--mail-to");
}

}  // namespace holdfast::cli
