// holdfast init
#include "cli/commands/admin/init.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <memory>
#include <set>
#include <sstream>
#include <vector>

#include "base/file.h"
#include "base/note.h"
#include "base/plain.h"
#include "cli/commands/admin/init_service.h"
#include "cli/commands/admin/init_successor.h"
#include "cli/commands/admin/invite.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/groups.h"
#include "cli/evidence/evidence_place.h"
#include "cli/frame/command.h"
#include "cli/frame/signing_key.h"
#include "workdir/config/config.h"
#include "workdir/pki/invitation.h"
#include "workdir/certificates.h"
#include "workdir/profile.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
namespace fs = std::filesystem;

constexpr int kAuthorityDays = 3650;
constexpr int kCertificateDays = 365;

/// Takes back what was made, unless it is kept: a directory that is half there would stand in the way of the
/// corrected command.
class Undo {
 public:
  Undo() = default;
  Undo(const Undo&) = delete;
  Undo& operator=(const Undo&) = delete;
  ~Undo() {
    std::error_code ignored;
    // A folder goes only when it is empty: what others put there stays.
    for (auto path = made_.rbegin(); path != made_.rend(); ++path) fs::remove(*path, ignored);
  }
  void add(fs::path path) { made_.push_back(std::move(path)); }
  void keep() { made_.clear(); }

 private:
  std::vector<fs::path> made_;
};

std::vector<std::string> parties_of(const InitOptions& options) {
  std::vector<std::string> parties{options.trustee};
  parties.insert(parties.end(), options.parties.begin(), options.parties.end());
  return parties;
}

/// Everything that can be told before a file is written; what the configuration takes is its reader's to say.
Result<void> check_options(const InitOptions& options) {
  std::set<std::string> seen;
  std::vector<std::string> names = parties_of(options);
  names.insert(names.end(), options.invited.begin(), options.invited.end());
  for (const std::string& party : names) {
    const bool is_invited = std::ranges::count(options.invited, party) > 0;
    const std::string where = party == options.trustee ? "--trustee" : is_invited ? "--invite" : "--party";
    if (auto wrong = check_party(party); !wrong) {
      wrong.error().where = where;
      return wrong;
    }
    if (seen.insert(party).second) continue;
    return fail(Code::invalid, "cli.init.twice", party,
                "this party is given twice; the trustee gets a certificate without --party");
  }
  if (options.enrolment && options.trustee == "trustee") {
    return fail(Code::invalid, "cli.usage", "--trustee",
                "give the trustee's name for its signing key; an agreement cannot call a party 'trustee'");
  }
  if (options.passphrase && !options.enrolment) {
    return fail(Code::invalid, "cli.usage", "--passphrase", "this option requires --invite or --enrolment");
  }
  if (const auto listen = server::Endpoint::parse(options.listen);
      listen && listen->port == 0 && !options.invited.empty()) {
    return fail(Code::invalid, "cli.usage", "--invite",
                "an invitation needs a fixed port; use --enrolment, and 'holdfast invite' once the server runs");
  }
  for (const std::string& host : options.hosts) HF_CHECK(check_host(host));
  return check_trust_domain(options.trust_domain);
}

/// The configuration's reader sees the options just as they were given, whatever they mean in YAML.
Result<void> check_configuration(const InitOptions& options, const std::string& text, const std::string& path) {
  HF_TRY(const server::Config config, server::parse_config(text, path));
  if (config.origin == options.origin && config.trust_domain == options.trust_domain) return {};
  return fail(Code::invalid, "cli.init.origin", options.origin,
              "this is not a valid origin; use letters, digits, '.', '-' and '/', as in oracle.example/evidence");
}

/// Names, a line each, what an init is about to make, and is there until that is done but for the configuration. No
/// server starts without that, so nothing of it was ever used.
std::string unfinished_mark(const WorkDir& dir) { return dir.path() + "/.init-unfinished"; }

/// Takes away what an init that was killed in the middle left.
Result<void> clear_unfinished(const WorkDir& dir) {
  std::error_code ignored;
  const auto mark = read_file(unfinished_mark(dir), 1u << 20);
  if (!mark || fs::exists(dir.config(), ignored)) return {};
  std::istringstream lines(*mark);
  for (std::string name; std::getline(lines, name);) {
    const fs::path path = fs::path(dir.path()) / name;
    const bool inside = fs::path(name).is_relative() && name.find("..") == std::string::npos;
    std::error_code failed;
    if (inside && !fs::is_directory(path, ignored)) fs::remove(path, failed);
    if (failed) {
      return fail(Code::unavailable, "cli.init.unfinished", path.string(),
                  "an interrupted init left this behind, and it cannot be removed: " + failed.message());
    }
  }
  return {};
}

Result<void> mark_unfinished(const WorkDir& dir, const std::vector<std::string>& files) {
  std::string names;
  for (const std::string& file : files) names += fs::path(file).lexically_relative(dir.path()).string() + "\n";
  return write_file(unfinished_mark(dir), names, 0600);
}

/// None of what is to be written is there. Its folders may be.
Result<void> check_free(const WorkDir& dir, const std::vector<std::string>& files) {
  std::error_code ignored;
  if (fs::exists(dir.config(), ignored)) {
    return fail(Code::conflict, "cli.init.exists", dir.config(),
                "this is already a working directory, and its keys are never overwritten; choose another folder");
  }
  for (const std::string& path : files) {
    if (fs::exists(path, ignored)) {
      return fail(Code::conflict, "cli.init.exists", path,
                  "this file already exists and is never overwritten; move it, or choose another folder");
    }
  }
  return {};
}

std::string trustee_verifier_key(const WorkDir& dir, const InitOptions& options) {
  return dir.parties() + "/" + options.trustee + ".vkey";
}

/// Every file that is written.
std::vector<std::string> files_of(const WorkDir& dir, const InitOptions& options) {
  std::vector<std::string> out{dir.authority_certificate(),
                               dir.authority_key(),
                               dir.server_certificate(),
                               dir.server_key(),
                               dir.root_keys(),
                               dir.log_key(),
                               dir.log_verifier_key(),
                               dir.config()};
  for (const std::string& party : parties_of(options)) {
    out.push_back(dir.client_certificate(party));
    out.push_back(dir.client_key(party));
  }
  if (options.is_console_public)
    out.insert(out.end(), {dir.public_certificate("console") + ".crt", dir.public_certificate("console") + ".key"});
  if (options.enrolment) {
    out.insert(out.end(), {dir.signing_key(options.trustee), trustee_verifier_key(dir, options), dir.profile()});
  }
  return out;
}

Result<void> make_directories(const WorkDir& dir, const InitOptions& options, Undo& undo) {
  std::vector<std::string> paths{dir.path(), dir.path() + "/tls", dir.path() + "/clients", dir.path() + "/keys",
                                 dir.data()};
  if (options.enrolment) paths.insert(paths.end(), {dir.path() + "/signing", dir.parties()});
  for (const std::string& path : paths) {
    std::error_code wrong;
    std::vector<fs::path> missing;  // the innermost first
    for (fs::path at = path; !at.empty() && !fs::exists(at, wrong); at = at.parent_path()) missing.push_back(at);
    for (auto at = missing.rbegin(); at != missing.rend(); ++at) undo.add(*at);
    fs::create_directories(path, wrong);
    if (!wrong && path != dir.path()) fs::permissions(path, fs::perms::owner_all, wrong);
    if (wrong) return fail(Code::unavailable, "cli.init.directory", path, "cannot be created: " + wrong.message());
  }
  return {};
}

Result<void> make_certificates(const WorkDir& dir, const InitOptions& options) {
  HF_TRY(const PemPair authority_pem, Authority::create(options.trust_domain, kAuthorityDays));
  HF_CHECK(write_pair(dir.authority_certificate(), dir.authority_key(), authority_pem));
  HF_TRY(const Authority authority, Authority::open(authority_pem));
  const std::vector<std::string> hosts = with_local_hosts(options.hosts);
  HF_TRY(const PemPair server, authority.issue({hosts.front(), "", hosts, kCertificateDays}));
  HF_CHECK(write_pair(dir.server_certificate(), dir.server_key(), server));
  if (options.is_console_public) {
    // It lets the server start before a public certificate has replaced it.
    HF_TRY(const PemPair first, authority.issue({hosts.front(), "", hosts, kCertificateDays}));
    HF_CHECK(write_pair(dir.public_certificate("console") + ".crt", dir.public_certificate("console") + ".key", first));
  }
  for (const std::string& party : parties_of(options)) {
    const Caller caller{Caller::Kind::party, party};
    HF_TRY(const PemPair pair, authority.issue(wish_of(caller, options.trust_domain, kCertificateDays)));
    HF_CHECK(write_pair(dir.client_certificate(party), dir.client_key(party), pair));
  }
  return {};
}

Result<void> make_trustee_profile(const WorkDir& dir, const InitOptions& options) {
  HF_TRY(const SigningKey key,
         create_signing_key(options.trustee, dir.signing_key(options.trustee), options.passphrase));
  HF_CHECK(write_file(trustee_verifier_key(dir, options), key.verifier().text() + "\n"));
  return write_profile(dir, {options.trustee});
}

/// Writes the invitations that are missing. Returns what a person reads, and adds the same to `result`.
Result<std::string> invite_parties(const WorkDir& dir, const InitOptions& options, const agreement::Plan* in_force,
                                   json::object& result) {
  HF_TRY(const std::string key_text, read_file(trustee_verifier_key(dir, options)));
  HF_TRY(const VerifierKey key, VerifierKey::parse(key_text));
  std::string text = fmt::format("{}: ready.\n\n  fingerprint of {}  {}\n\nBack up its signing key: {}\n", dir.path(),
                                 options.trustee, pki::fingerprint(key), dir.signing_key(options.trustee));
  json::object files;
  for (const std::string& party : options.invited) {
    // A repeated `init` must not cancel an invitation that was sent.
    if (std::error_code unknown; fs::exists(dir.invitations() + "/" + party + ".invitation", unknown) ||
                                 fs::exists(dir.parties() + "/" + party + ".crt", unknown)) {
      text += fmt::format("{} was invited before; see 'holdfast invite --list'.\n", party);
      continue;
    }
    InvitationTerms terms{{party}};
    if (in_force) {
      const auto known = in_force->find_party(party);
      terms.invitee.signs = !known || in_force->parties[*known].key.has_value();
      terms.valid_for = std::chrono::days(14);  // The parties sign first, and enrol after the takeover.
    }
    HF_TRY(const WrittenInvitation written, write_invitation(dir, terms));
    if (files.empty()) {
      text += fmt::format("Send each party its invitation to {} privately. Each works once, until {}.\n",
                          written.server, to_rfc3339(written.expires));
    }
    text += "  " + written.file + "\n";
    files[party] = written.file;
  }
  result["fingerprint"] = pki::fingerprint(key);
  result["invitations"] = std::move(files);
  if (!in_force) return text;
  return fmt::format(
      "{}\nThe next version is {}/next.yaml. If others own or control {}, add that to its entry.\n"
      "Have the parties sign it, and then run 'holdfast takeover'; see operate/succession.md.",
      text, dir.path(), options.trustee);
}

json::object describe_workdir(const InitOptions& options, const std::string& log_key) {
  const WorkDir dir(options.dir);
  return {{"directory", dir.path()},
          {"config", dir.config()},
          {"trustee", options.trustee},
          {"origin", options.origin},
          {"log_key", log_key}};
}

Result<int> init_as_service(InitOptions options, const SuccessorOptions& successor, const ServiceOptions& service,
                            bool as_json) {
  const WorkDir dir(options.dir);
  HF_TRY(const bool is_repeat, is_installed(options));
  Predecessor before;
  if (!successor.in_force.empty()) {
    HF_TRY(before, read_predecessor(successor, options, is_repeat));
  }
  HF_CHECK(check_init_options(options));
  Setup setup;
  if (!is_repeat) {
    setup.add(fmt::format("create the keys and settings of {} in {}", options.trustee, dir.path()),
              [&]() -> Result<void> {
                HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
                HF_CHECK(make_workdir(options));
                return {};
              });
  }
  HF_CHECK(add_installation(setup, options, service, before.plan != nullptr));
  HF_CHECK(setup.apply(service.is_confirmed));
  HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
  HF_TRY(const VerifierKey log_key, read_verifier_key(dir.log_verifier_key()));
  json::object result = describe_workdir(options, log_key.text());
  if (std::error_code unknown; before.plan && !fs::exists(dir.path() + "/next.yaml", unknown)) {
    HF_TRY(result["next_version"], write_next_version(before, successor, options));
  }
  HF_TRY(const std::string text, invite_parties(dir, options, before.plan.get(), result));
  as_json ? print_json(result) : print_line(text);
  return exit_ok;
}

Result<int> init(InitOptions options, const SuccessorOptions& successor, bool as_json) {
  HF_TRY(const Predecessor before, successor.in_force.empty() ? Predecessor() : read_predecessor(successor, options));
  options.enrolment = options.enrolment || !options.invited.empty();
  HF_TRY(const VerifierKey log_key, make_workdir(options));
  const WorkDir dir(options.dir);
  json::object result = describe_workdir(options, log_key.text());
  if (before.plan) {
    HF_TRY(result["next_version"], write_next_version(before, successor, options));
  }
  if (options.enrolment) {
    HF_TRY(std::string text, invite_parties(dir, options, before.plan.get(), result));
    if (!before.plan) {
      text += fmt::format(
          "\nStart it:         holdfast serve --dir {0}, or with systemd\n"
          "Invite a party:   holdfast invite NAME --dir {0}",
          shell_word(dir.path()));
    }
    as_json ? print_json(result) : print_line(text);
    return exit_ok;
  }
  if (as_json) {
    print_json(result);
    return exit_ok;
  }
  print_line(
      fmt::format("{}: ready. The evidence log's public key, for the agreement (log:) and for verifiers:\n"
                  "  {}\n\n"
                  "Start it:              holdfast serve --dir {}\n"
                  "Issue a certificate:   holdfast key certificate --dir {} --party NAME\n"
                  "Adopt an agreement:    holdfast agreement adopt agreement.signed --dir {} --as {}",
                  dir.path(), log_key.text(), dir.path(), dir.path(), dir.path(), options.trustee));
  if (options.trustee == "trustee") {
    print_line(
        "\nIn an agreement, 'trustee' is a role and cannot be a party's name. Before you write one, start again with "
        "--trustee NAME, or issue a certificate for the trustee's name: holdfast key certificate --party NAME");
  }
  return exit_ok;
}

}  // namespace

std::vector<std::string> with_local_hosts(std::vector<std::string> hosts) {
  for (const char* own : {"localhost", "127.0.0.1"}) {
    if (std::ranges::count(hosts, own) == 0) hosts.emplace_back(own);
  }
  return hosts;
}

std::string console_beside(const std::string& evidence_listen) {
  constexpr std::uint16_t kAbove = 10;
  const auto evidence = server::Endpoint::parse(evidence_listen);
  if (!evidence) return "off";
  const bool any = evidence->port == 0 || evidence->port > 65535 - kAbove;
  return fmt::format("127.0.0.1:{}", any ? 0 : evidence->port + kAbove);
}

std::string configuration_of(const InitOptions& options) {
  const std::string sign_in =
      options.console_listen.empty() ? console_beside(options.evidence_listen) : options.console_listen;
  std::string console = sign_in == "off" ? "# console: {listen: \"127.0.0.1:8490\"}\n"
                                         : fmt::format("console: {{listen: \"{}\"}}\n", sign_in);
  if (const auto listen = server::Endpoint::parse(sign_in); listen && options.is_console_public) {
    console = fmt::format(
        "console:\n  listen: \"{}\"\n  url: \"https://{}\"\n  tls: {{certificate: tls/console.crt, key: tls/console.key}}\n",
        sign_in, server::authority_of({options.hosts.front(), listen->port}));
  }
  const std::string evidence = options.evidence_listen == "off"
                                   ? "# evidence-listen: 127.0.0.1:8480\n"
                                   : fmt::format("evidence-listen: \"{}\"\n", options.evidence_listen);
  const std::string enrolment =
      options.enrolment ? fmt::format(
                              "enrolment: {{ca-key: tls/ca.key, trustee-key: parties/{}.vkey}}   # the server issues "
                              "certificates for invitations and renewals\n",
                              options.trustee)
                        : "";
  return fmt::format(
      "# A Holdfast working directory. Paths are relative to this file. 'holdfast doctor' checks it all.\n"
      "origin: {}                # the evidence log's name; its key has the same name\n"
      "trust-domain: {}          # of the certificates: spiffe://<this>/party/<name>\n"
      "listen: \"{}\"            # HTTPS, client certificates\n"
      "# The evidence is also public over plain HTTP: it is signed, and contains no personal data.\n"
      "{}# The web console with sign-in. For other machines, use an HTTPS proxy or set 'tls' here; see "
      "docs/reference/configuration.md.\n"
      "{}tls: {{certificate: tls/server.crt, key: tls/server.key, client-ca: tls/ca.crt}}\n"
      "{}data: data\n"
      "root-keys: keys/root.keys   # without this file nothing in data/ can be read: keep a copy apart from its "
      "backups\n"
      "log-key: keys/log.key\n{}",
      options.origin, options.trust_domain, options.listen, evidence, console, enrolment, options.witnesses);
}

Result<void> check_init_options(InitOptions& options) {
  HF_CHECK(check_options(options));
  if (options.origin.empty()) options.origin = options.trustee + ".example/evidence";
  HF_CHECK(SigningKey::generate(options.origin));  // refuses a name that no key can have, before anything is written
  HF_CHECK(check_token_options(options.token));
  return check_configuration(options, configuration_of(options), WorkDir(options.dir).config());
}

Result<VerifierKey> make_workdir(InitOptions& options) {
  const WorkDir dir(options.dir);
  HF_CHECK(check_init_options(options));
  const std::vector<std::string> files = files_of(dir, options);
  HF_CHECK(clear_unfinished(dir));
  HF_CHECK(check_free(dir, files));
  Undo undo;
  HF_CHECK(make_directories(dir, options, undo));
  undo.add(unfinished_mark(dir));
  for (const std::string& path : files) undo.add(path);
  HF_CHECK(mark_unfinished(dir, files));
  HF_CHECK(make_certificates(dir, options));
  if (options.enrolment) HF_CHECK(make_trustee_profile(dir, options));
  HF_TRY(VerifierKey log_key, create_server_keys(dir.root_keys(), dir.log_key(), options.origin, options.token));
  HF_CHECK(write_file(dir.log_verifier_key(), log_key.text() + "\n"));
  std::error_code failed;
  if (!fs::remove(unfinished_mark(dir), failed)) {
    return fail(Code::unavailable, "cli.init.directory", unfinished_mark(dir),
                "cannot be removed: " + failed.message());
  }
  HF_CHECK(write_file(dir.config(), configuration_of(options)));  // last: with it the directory is whole
  undo.keep();
  return log_key;
}

void add_init(CLI::App& program, Session& session) {
  const auto options = std::make_shared<InitOptions>();
  const auto successor = std::make_shared<SuccessorOptions>();
  const auto service = std::make_shared<ServiceOptions>();
  CLI::App* command = add_command(
      program, session, "init", "Set up this machine as the trustee's server, or create a working directory",
      "  sudo holdfast init --trustee oracle --invite bytedance --invite treasury --host hf.example\n"
      "  holdfast init /srv/holdfast --trustee oracle",
      [&program, &session, options, successor, service]() -> Result<int> {
        if (!options->dir.empty()) return init(*options, *successor, session.json);
        HF_CHECK(choose_service_defaults(*program.get_subcommand("init"), *options));
        return init_as_service(*options, *successor, *service, session.json);
      });
  add_service_options(*command, *service,
                      command->add_option("DIR", options->dir,
                                          "Only create this directory, with local addresses, and start nothing"));
  command->add_option("--trustee", options->trustee, "Name of the trustee in the agreement")->capture_default_str();
  command->add_option("--party", options->parties, "Also issue a client certificate for this party; may be repeated")
      ->allow_extra_args(false);
  command
      ->add_option("--invite", options->invited,
                   "Write an invitation for this party; implies --enrolment; may be repeated")
      ->allow_extra_args(false);
  command->add_flag(
      "--enrolment", options->enrolment,
      "Let the server issue certificates for invitations and renewals, and create the trustee's signing key");
  command->add_flag(
      "--passphrase", options->passphrase,
      "Encrypt the trustee's signing key with a passphrase, read from the terminal or $HOLDFAST_PASSPHRASE");
  command->add_option("--origin", options->origin, "Name of the evidence log (default: TRUSTEE.example/evidence)");
  command->add_option("--trust-domain", options->trust_domain, "Trust domain of the SPIFFE URIs in certificates")
      ->capture_default_str();
  command->add_option("--host", options->hosts, "Host name or IP address for the server certificate; may be repeated")
      ->allow_extra_args(false)
      ->capture_default_str();
  command->add_option("--listen", options->listen, "Listen address of the HTTPS server")->capture_default_str();
  command
      ->add_option("--evidence-listen", options->evidence_listen,
                   "Listen address for serving the evidence log over plain HTTP, or 'off'")
      ->capture_default_str();
  command->add_option(
      "--console-listen", options->console_listen,
      "Local listen address for web console sign-in, or 'off' (default: 127.0.0.1, evidence port + 10)");
  CLI::Option* const succeed = command->add_option(
      "--succeed", successor->in_force, "Agreement in force whose trustee you replace; drafts DIR/next.yaml from it");
  succeed->excludes("--origin");
  succeed->needs(command->add_option("--country", successor->country, "Your country, for that draft")->needs(succeed));
  command->add_option("--witness", successor->witnesses, "NAME=URL of a witness of that agreement; may be repeated")
      ->allow_extra_args(false)
      ->needs(succeed);
  add_rules_option(*command, successor->rules);
  add_token_options(*command, options->token);
}

}  // namespace holdfast::cli
