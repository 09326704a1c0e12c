// holdfast key new|show|certificate
#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <memory>
#include <vector>

#include "base/file.h"
#include "base/hash.h"
#include "base/key_kind.h"
#include "base/note.h"
#include "base/secret.h"
#include "cli/commands/admin/init.h"
#include "cli/commands/admin/key_root.h"
#include "cli/commands/admin/key_token.h"
#include "cli/commands/admin/public_certificates.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/signing_key.h"
#include "workdir/certificates.h"
#include "workdir/config/config.h"
#include "workdir/pki/invitation.h"
#include "workdir/pki/signing_request.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct KeyOptions {
  std::string name, out, file;
  bool passphrase = false;
  std::string dir, party, gateway, subject, csr;
  bool server = false, is_public = false;
  std::vector<std::string> hosts;
  int days = 365;
  ClientOptions client;
};

Result<int> make_key(const KeyOptions& options, bool as_json) {
  // A log's name may hold slashes; a file's may not.
  std::string path = options.out;
  if (path.empty()) {
    path = options.name + ".key";
    for (char& c : path) c = c == '/' ? '_' : c;
  }
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) HF_CHECK(require_output(path));  // else save() refuses
  HF_TRY(const SigningKey key, create_signing_key(options.name, path, options.passphrase));
  if (as_json) {
    print_json(json::object{{"file", path}, {"verifier_key", key.verifier().text()}});
  } else {
    print_line(key.verifier().text());
    fmt::print(
        stderr,
        "{}: the private key, which only its owner may hold; the line above is the public key, for the {}\n",
        path, options.name.starts_with("staff@") ? "delegation" : "agreement");
  }
  return exit_ok;
}

/// Of a private key file its public part; a public key is one already, and may be read by anyone.
Result<VerifierKey> public_part(const std::string& path) {
  HF_TRY(std::string text, read_input(path, 4096));
  auto verifier = VerifierKey::parse(text);
  wipe(text);
  if (verifier) return verifier;
  return load_public_part(path);
}

Result<int> show_key(const KeyOptions& options, bool as_json) {
  HF_TRY(const VerifierKey verifier, public_part(options.file));
  if (as_json) {
    print_json(json::object{{"file", options.file},
                            {"name", verifier.name()},
                            {"id", fmt::format("{:08x}", verifier.id())},
                            {"fingerprint", pki::fingerprint(verifier)},
                            {"verifier_key", verifier.text()}});
  } else {
    print_line(verifier.text());
  }
  return exit_ok;
}

/// Writes BASE.crt for the key in the request at `path`. The certificate says what `wish` says, and nothing that the
/// request asks for.
Result<int> certify_request(const Authority& authority, const std::string& path, const CertificateWish& wish,
                            const std::string& base, bool as_json) {
  if (const auto wrong = wrong_key_kind(path, KeyKind::signing_request)) {
    return fail(Code::invalid, "certificate.request.malformed", path, *wrong);
  }
  HF_TRY(const std::string text, read_input(path == "-" ? "/dev/stdin" : path, pki::kSigningRequestBytesMax));
  HF_TRY(const Bytes key, of_file(pki::read_signing_request(text), path));
  const std::string file = base + ".crt";
  HF_CHECK(require_output(file, {path}));
  const auto present = read_certificate(read_file(file).value_or(""));
  if (present && present->public_key != key) {
    return fail(Code::conflict, "cli.file.exists", file,
                "this is a certificate for another key; move it and its key elsewhere, or use --output");
  }
  HF_TRY(const std::string certificate, authority.certify(key, wish));
  HF_CHECK(replace_files({{file, certificate}}));
  const std::string digest = to_hex(sha256(key).view());
  if (as_json) {
    print_json(json::object{{"certificate", file}, {"uri", wish.uri}, {"public_key_sha256", digest}});
    return exit_ok;
  }
  print_line(fmt::format("{}: {}, for {} days", file, wish.uri, wish.days));
  print_line(
      fmt::format("SHA-256 of the public key: {}\nBefore you send the certificate, have its owner compare that "
                  "with: openssl pkey -in KEY -pubout -outform DER | sha256sum",
                  digest));
  return exit_ok;
}

Result<int> certify_caller(const KeyOptions& options, const WorkDir& dir, const std::string& trust_domain,
                           bool as_json) {
  const bool of_gateway = !options.gateway.empty(), of_party = of_gateway || !options.party.empty();
  const std::string& name = of_gateway ? options.gateway : of_party ? options.party : options.subject;
  HF_CHECK(of_party ? check_party(name) : check_subject(name));
  HF_TRY(const Authority authority, open_authority(dir));
  using Kind = Caller::Kind;
  const CertificateWish wish =
      wish_of({of_party ? Kind::party : Kind::subject, name, of_gateway}, trust_domain, options.days);
  const std::string profile = of_gateway ? "gateway-" + name : of_party ? name : subject_profile(name);
  const std::string base = options.out.empty() ? dir.path() + "/clients/" + profile : options.out;
  std::error_code ignored;
  const auto parent = std::filesystem::path(base).parent_path();
  if (!parent.empty()) std::filesystem::create_directories(parent, ignored);
  if (!options.csr.empty()) return certify_request(authority, options.csr, wish, base, as_json);
  HF_TRY(const PemPair pair, authority.issue(wish));
  HF_CHECK(require_output(base + ".crt"));
  HF_CHECK(write_pair(base + ".crt", base + ".key", pair));
  if (as_json) {
    print_json(json::object{{"certificate", base + ".crt"}, {"key", base + ".key"}, {"uri", wish.uri}});
  } else {
    print_line(fmt::format("{}.crt and {}.key: {}, for {} days", base, base, wish.uri, wish.days));
    if (options.out.empty()) print_line("Use it with: --as " + profile);
  }
  return exit_ok;
}

/// The names that the server's new certificate is to have: as asked, else those of the one that it replaces, `present`
/// at `path`. `authorities`: PEM.
Result<std::vector<std::string>> server_hosts(const KeyOptions& options, const std::string& authorities,
                                              const Result<std::string>& present, const std::string& path) {
  if (present && !is_issued_by(*present, authorities)) {
    return fail(Code::conflict, "certificate.foreign", path,
                "this certificate was not issued by this directory's authority; renew it where it was issued, or move "
                "it elsewhere");
  }
  if (!options.hosts.empty()) return with_local_hosts(options.hosts);
  if (!present) {
    return fail(Code::invalid, "certificate.hosts", path,
                "there is no certificate to copy the host names from; give each name with --host");
  }
  HF_TRY(CertificateFacts facts, read_certificate(*present));
  return std::move(facts.names);
}

Result<int> certify_server(const KeyOptions& options, const WorkDir& dir, const server::Config& config, bool as_json) {
  HF_TRY(const Authority authority, open_authority(dir));
  HF_TRY(const std::string authorities, read_file(dir.authority_certificate()));
  const auto present = read_file(config.tls.certificate);
  HF_TRY(const auto hosts, server_hosts(options, authorities, present, config.tls.certificate));
  HF_TRY(PemPair pair, authority.issue({hosts.front(), "", hosts, options.days}));
  if (present) pair.certificate += others_in_force(*present);  // by which callers of an earlier authority know it
  if (options.out.empty()) {
    HF_CHECK(replace_pair(config.tls.certificate, config.tls.key, pair));
  } else {
    HF_CHECK(require_output(options.out + ".crt"));
    HF_CHECK(write_pair(options.out + ".crt", options.out + ".key", pair));
  }
  const std::string certificate = options.out.empty() ? config.tls.certificate : options.out + ".crt";
  const std::string key = options.out.empty() ? config.tls.key : options.out + ".key";
  if (as_json) {
    print_json(json::object{{"certificate", certificate}, {"key", key}, {"hosts", json::value_from(hosts)}});
    return exit_ok;
  }
  print_line(fmt::format("{} and {}: {}, for {} days", certificate, key, fmt::join(hosts, ", "), options.days));
  if (const auto ready = read_ready(dir.ready_file()); ready && options.out.empty()) {
    print_line(fmt::format("The running server loads it within a second, or at once with: kill -HUP {}", ready->pid));
  }
  return exit_ok;
}

Result<int> make_certificate(const KeyOptions& options, bool as_json) {
  const WorkDir dir(options.dir);
  if (options.is_public) return renew_public_certificates(dir, as_json);
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  // The server's user must be able to read its own folder, also for a backup.
  HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(options.out.empty() ? dir.path() : "/"));
  return options.server ? certify_server(options, dir, config, as_json)
                        : certify_caller(options, dir, config.trust_domain, as_json);
}

void add_certificate(CLI::App& group, Session& session, const std::shared_ptr<KeyOptions>& options) {
  CLI::App* command =
      add_command(group, session, "certificate",
                  "Issue a client or server certificate from the working directory's certificate authority",
                  "  holdfast key certificate --party app-us --dir /srv/holdfast\n"
                  "  holdfast key certificate --server --dir /srv/holdfast",
                  [&session, options] { return make_certificate(*options, session.json); });
  auto* party =
      command->add_option("--party", options->party, "Issue a client certificate for this party to the agreement");
  auto* subject =
      command->add_option("--subject", options->subject, "Issue a client certificate for the subject with this id");
  auto* server = command->add_flag("--server", options->server,
                                   "Replace the server's key and certificate; a running server loads them");
  command
      ->add_option("--gateway", options->gateway,
                   "Issue the certificate for the gateway of the workload that runs as this party")
      ->excludes(party)
      ->excludes(subject)
      ->excludes(server);
  command
      ->add_flag("--public", options->is_public,
                 "Get or renew the certificates for browsers through certbot, as the package's timer does")
      ->excludes(party, subject, server, "--gateway");
  party->excludes(subject)->excludes(server);
  subject->excludes(server);
  command
      ->add_option(
          "--host", options->hosts,
          "With --server: host name or IP address; may be repeated (default: those in the current certificate)")
      ->allow_extra_args(false)
      ->needs(server);
  command
      ->add_option("--csr", options->csr,
                   "Certify the key in this signing request (PEM or DER; - for standard input) instead of a new key")
      ->excludes(server);
  command->add_option("--dir", options->dir, "Working directory (default: $HOLDFAST_DIR, or .)");
  command->add_option("--output,-o", options->out,
                      "Write OUTPUT.crt and OUTPUT.key (default: clients/NAME, or the server's files with --server)");
  command->add_option("--days", options->days, "Validity period in days")
      ->check(CLI::Range(1, 3650))
      ->capture_default_str();
  command->parse_complete_callback([options] {
    if (!options->server && !options->is_public && options->gateway.empty() && options->party.empty() == options->subject.empty()) {
      throw CLI::ValidationError("give --party NAME, --subject ID or --server; for a workload, --gateway PARTY");
    }
  });
}

}  // namespace

void add_key(CLI::App& program, Session& session) {
  const auto options = std::make_shared<KeyOptions>();
  CLI::App* group = add_group(program, "key", "Manage keys and certificates");

  CLI::App* making = add_command(*group, session, "new", "Generate an Ed25519 signing key for a party or a log",
                                 "  holdfast key new treasury -o treasury.key\n"
                                 "  holdfast key new oracle --passphrase",
                                 [&session, options] { return make_key(*options, session.json); });
  making->add_option("NAME", options->name, "Key name: a party's name or a log's origin")->required();
  making->add_option("--output,-o", options->out, "Private key file to write, mode 0600 (default: NAME.key)");
  making->add_flag("--passphrase", options->passphrase,
                   "Encrypt the file with a passphrase, read from the terminal or $HOLDFAST_PASSPHRASE");

  CLI::App* showing = add_command(*group, session, "show", "Print the public key of a key file",
                                  "  holdfast key show treasury.key > treasury.vkey\n"
                                  "  holdfast key show treasury.key --json | jq -r .id",
                                  [&session, options] { return show_key(*options, session.json); });
  showing->add_option("FILE", options->file, "Private or public key file")->required();

  add_certificate(*group, session, options);
  add_key_renew(*group, session);
  add_key_authority(*group, session);
  add_key_token(*group, session);
  add_key_rotate_root(*group, session);
}

}  // namespace holdfast::cli
