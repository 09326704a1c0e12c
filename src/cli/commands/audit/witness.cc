// holdfast witness
#include "audit/witness/witness.h"

#include <fmt/format.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>
#include <memory>

#include "base/file.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/groups.h"
#include "cli/evidence/evidence_place.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "workdir/config/config.h"
#include "server/signals.h"
#include "audit/witness/service.h"

namespace holdfast::cli {
namespace {

struct WitnessOptions {
  std::string dir = "witness", name, listen = "127.0.0.1:8470";
  std::vector<std::string> logs, agreements;
};

constexpr std::size_t kLogsBytesMax = 1u << 20;

/// That of the folder, or a new one.
Result<SigningKey> key_of(const WitnessOptions& options) {
  const std::string path = options.dir + "/witness.key";
  std::error_code ignored;
  if (std::filesystem::exists(path, ignored)) {
    HF_TRY(SigningKey key, load_key(path));
    if (options.name.empty() || key.verifier().name() == options.name) return key;
    return fail(Code::invalid, "cli.witness.name", path,
                fmt::format("this key belongs to the witness '{}'; use a separate folder for each witness",
                            key.verifier().name()));
  }
  if (options.name.empty()) {
    return fail(Code::invalid, "cli.witness.name", path,
                "there is no key yet; to create one, name the witness, as in --name treasury.example/witness");
  }
  HF_TRY(SigningKey key, SigningKey::generate(options.name));
  HF_CHECK(key.save(path));
  return key;
}

/// "KEY", or "KEY ORIGIN" if the log's origin is not its key's name. An origin may hold spaces; a key cannot.
Result<witness::LogKey> parse_log(std::string_view line) {
  constexpr std::string_view kBlanks = " \t\r\n";
  line = line.substr(0, line.find_last_not_of(kBlanks) + 1);
  line.remove_prefix(std::min(line.find_first_not_of(kBlanks), line.size()));
  const std::size_t gap = line.find_first_of(kBlanks);
  HF_TRY(const VerifierKey key, VerifierKey::parse(line.substr(0, gap)));
  if (gap == std::string_view::npos) return witness::LogKey{key};
  const std::string origin(line.substr(line.find_first_not_of(kBlanks, gap)));
  if (origin.starts_with('#') || VerifierKey::parse(origin)) {
    return fail(Code::invalid, "cli.witness.logs", "",
                "only the log's origin may follow its key; put a comment or another key on a line of its own");
  }
  return witness::LogKey{key, origin};
}

/// Of every line that is neither empty nor a comment.
Result<void> read_logs(const std::string& path, std::vector<witness::LogKey>& out) {
  HF_TRY(const std::string text, read_input(path, kLogsBytesMax));
  std::size_t number = 0;
  for (std::size_t at = 0; at < text.size(); ++number) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    const std::string line = text.substr(at, end - at);
    at = end + 1;
    if (line.find_first_not_of(" \r") == std::string::npos || line.starts_with('#')) continue;
    HF_TRY(witness::LogKey key, of_file(parse_log(line), fmt::format("{}:{}", path, number + 1)));
    out.push_back(std::move(key));
  }
  return {};
}

Result<std::vector<witness::LogKey>> logs_of(const WitnessOptions& options) {
  std::vector<witness::LogKey> out;
  std::error_code ignored;
  const std::string own = options.dir + "/logs";
  if (std::filesystem::exists(own, ignored)) HF_CHECK(read_logs(own, out));
  for (const std::string& log : options.logs) {
    if (std::filesystem::exists(log, ignored)) {
      HF_CHECK(read_logs(log, out));
      continue;
    }
    HF_CHECK(read_verifier_key(log.substr(0, log.find_first_of(" \t", log.find('+')))));  // explains a wrong path too
    HF_TRY(witness::LogKey key, parse_log(log));
    out.push_back(std::move(key));
  }
  if (!out.empty()) return out;
  return fail(Code::invalid, "cli.witness.logs", own,
              "this witness has no logs yet; give each log's verifier key with --log or as a line of this file. A "
              "Holdfast server publishes its key at /log/log.vkey");
}

Result<int> run_witness(const WitnessOptions& options, bool as_json) {
  server::Signals::block();
  server::Signals signals;
  HF_TRY(const server::Endpoint listen, server::Endpoint::parse(options.listen));
  std::error_code error;
  std::filesystem::create_directories(options.dir, error);
  if (error == std::errc::no_space_on_device) return fail(Code::unavailable, "file.io", options.dir, error.message());
  if (error) return fail(Code::invalid, "file.io", options.dir, "cannot create this folder: " + error.message());
  HF_TRY(const auto logs, logs_of(options));
  HF_TRY(SigningKey key, key_of(options));
  const SystemClock clock;
  HF_TRY(const auto witness, witness::Witness::open(options.dir, std::move(key), logs, clock,
                                                    [](const std::string& what) { print_warning(what); }));
  std::vector<std::string> agreements = options.agreements;
  const std::string own_agreement = options.dir + "/agreement.signed";
  if (agreements.empty() && std::filesystem::exists(own_agreement, error)) agreements.push_back(own_agreement);
  for (const std::string& path : agreements) {
    HF_TRY(const std::string document, read_agreement_text(path));
    HF_CHECK(of_file(witness->trust_agreement(document), path));
  }
  HF_TRY(const auto service, witness::Service::create(*witness, listen.host, listen.port));
  const std::string url = "http://" + server::authority_of({listen.host, service->port()});
  if (as_json) {
    print_json(boost::json::object{
        {"url", url}, {"witness_key", witness->key().text()}, {"logs", logs.size()}, {"pid", ::getpid()}});
  } else {
    print_line(fmt::format("witness at {}, for {} log{}; its key, for agreements and the logs' servers:", url,
                           logs.size(), logs.size() == 1 ? "" : "s"));
    print_line(witness->key().text());
  }
  std::fflush(stdout);
  signals.defer_stop();
  const std::stop_callback on_stop(signals.stop_token(), [&service] { service->stop(); });
  ::sd_notify(0, "READY=1");
  service->run();
  return exit_ok;
}

}  // namespace

void add_witness(CLI::App& program, Session& session) {
  const auto options = std::make_shared<WitnessOptions>();
  CLI::App* command =
      add_command(program, session, "witness",
                  "Run a witness that cosigns checkpoints of other logs if they are consistent with all earlier ones",
                  "  holdfast witness --name treasury.example/witness --log log.vkey\n"
                  "  holdfast witness --dir /var/lib/holdfast-witness --listen 0.0.0.0:8470",
                  [&session, options] { return run_witness(*options, session.json); });
  command
      ->add_option("--dir", options->dir,
                   "Directory of this witness, containing its key and the last checkpoints it signed")
      ->capture_default_str();
  command->add_option("--name", options->name,
                      "Name for the key generated on first start, such as treasury.example/witness");
  command->add_option("--log", options->logs,
                      "Verifier key of a log, followed by its origin if that differs from the key name, or a file with "
                      "one log per line; adds to the 'logs' file in the witness directory");
  command->add_option("--agreement", options->agreements,
                      "Signed agreement that you trust, one per log; the witness follows its later versions to a new "
                      "log key or a declared gap (default: agreement.signed in the witness directory)");
  command->add_option("--listen", options->listen, "Listen address for checkpoints from the logs")
      ->capture_default_str();
}

}  // namespace holdfast::cli
