#include "cli/evidence/evidence_place.h"

#include <filesystem>

#include "base/file.h"
#include "base/key_kind.h"
#include "cli/evidence/auditor_options.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "workdir/profile.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

Result<std::string> find_log(const EvidenceOptions& options) {
  if (!options.log.empty()) return options.log;
  const WorkDir dir(options.dir);
  const auto ready = read_ready(dir.ready_file());
  if (ready && !ready->evidence_url.empty()) return ready->evidence_url;
  ClientOptions client;
  client.dir = options.dir;
  HF_TRY(const std::string server, find_server(client));
  return server + "/log";
}

/// Which key is to have signed the log: the one that was given, or the working directory's for its own log.
Result<std::optional<VerifierKey>> known_key(const EvidenceOptions& options) {
  const std::string own = WorkDir(options.dir).log_verifier_key();
  std::error_code ignored;
  if (options.log_key.empty() && (!options.log.empty() || !std::filesystem::exists(own, ignored))) return std::nullopt;
  HF_TRY(VerifierKey key, read_verifier_key(options.log_key.empty() ? own : options.log_key));
  return key;
}

}  // namespace

Result<VerifierKey> read_verifier_key(const std::string& text_or_path) {
  std::error_code ignored;  // a key is no path, and may be longer than one
  if (!std::filesystem::exists(text_or_path, ignored)) {
    if (auto key = VerifierKey::parse(text_or_path)) return key;
    return fail(Code::invalid, "cli.key.public", text_or_path,
                "this is neither a file nor a public key (name+hash+base64); 'holdfast key show FILE' prints one");
  }
  if (const auto wrong = wrong_key_kind(text_or_path, KeyKind::verifier_key)) {
    return fail(Code::invalid, "note.key.malformed", text_or_path, *wrong + "; 'holdfast key show FILE' prints one");
  }
  auto text = read_input(text_or_path, 4096);
  if (!text) {
    text.error().what += "; expected a file with a public key, as 'holdfast key show FILE' prints it";
    return std::unexpected(text.error());
  }
  if (text->starts_with("\xef\xbb\xbf")) text->erase(0, 3);  // Some editors add a byte order mark.
  auto key = of_file(VerifierKey::parse(*text), text_or_path);
  if (!key) key.error().what += "; 'holdfast key show FILE' prints one";
  return key;
}

void add_evidence_options(CLI::App& command, EvidenceOptions& options) {
  command.add_option("--log", options.log,
                     "Log URL, or the directory of a copy (default: the working directory's log)");
  command.add_option("--dir", options.dir, "Working directory (default: $HOLDFAST_DIR, or .)");
  command.add_option("--ca", options.ca, "CA certificate for verifying the server, in PEM format");
}

void add_log_key_option(CLI::App& command, EvidenceOptions& options) {
  command.add_option("--log-key", options.log_key,
                     "Public key of the log, as a file or a literal key (default: the working directory's key for its "
                     "own log, otherwise the key pinned in the agreement)");
}

Result<Evidence> open_evidence(const EvidenceOptions& options) {
  HF_TRY(const std::string place, find_log(options));
  fetch::HttpOptions http;
  http.ca_file = options.ca;
  const WorkDir dir(options.dir);
  if (http.ca_file.empty()) http.ca_file = default_authority(dir, place);
  ClientOptions caller = options.auditor;
  caller.dir = options.dir;
  caller.ca = options.ca;
  HF_TRY(const auto auditor, find_auditor(caller, place));
  HF_TRY(auto source, verify::Source::open(place, http, auditor));
  HF_TRY(auto key, known_key(options));
  return Evidence::read(std::move(source), place, std::move(key));
}

}  // namespace holdfast::cli
