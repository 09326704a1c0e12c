#include "cli/evidence/evidence_source.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <sstream>
#include <thread>

#include "base/file.h"
#include "base/service_status.h"
#include "cli/evidence/auditor_options.h"
#include "cli/evidence/evidence_place.h"
#include "workdir/profile.h"

namespace holdfast::cli {
namespace {

/// Without LOG, a profile supplies its own server's log, and what it knows about that.
Result<void> complete_from_profile(EvidenceSource& source) {
  const WorkDir dir(source.auditor.dir);
  HF_TRY(const auto profile, read_profile(dir));
  if (!profile) return {};
  HF_TRY(const std::string server, find_server(source.auditor));
  source.log = server + "/log";
  if (source.ca.empty()) source.ca = dir.authority_certificate();
  if (source.log_key.empty()) source.log_key = dir.log_verifier_key();
  if (!source.parties.empty()) return {};
  // `enrol` starts the watcher's unit before its party has signed.
  for (WaitStatus waiting; has_service_manager() && !read_file(dir.first_signers());
       std::this_thread::sleep_for(std::chrono::seconds(1)))
    waiting.set("waiting for this party's signature of the first agreement, or for --party");
  std::istringstream keys(read_file(dir.first_signers()).value_or(""));
  for (std::string key; std::getline(keys, key);) source.parties.push_back(key);
  if (!source.parties.empty()) return {};
  return fail(Code::invalid, "verify.parties.none", "",
              "this profile did not sign the first agreement through the server, so it does not have the signers' "
              "keys; give each key with --party");
}

/// A copy of the log, or a rehearsal's server, is expected to lag behind what the profile has seen.
bool is_log_of_profile(const EvidenceSource& source) {
  const auto profile = read_profile(WorkDir(source.auditor.dir));
  if (!profile || !*profile) return false;
  const auto server = find_server(source.auditor);
  return server && (source.log == *server + "/log" || source.log == *server + "/log/");
}

}  // namespace

void add_evidence_source(CLI::App& command, EvidenceSource& source) {
  command.add_option("LOG", source.log,
                     "Log URL, or a directory written by 'holdfast log export' (default: the profile's server, checked "
                     "with the keys of the first agreement that you signed)");
  add_evidence_keys(command, source);
  add_evidence_auditor(command, source);
  command.add_flag(
      "--keep-state", source.keeps_state,
      "Check the log against what was verified before, but do not remember it, as for a restore rehearsal");
  command.parse_complete_callback([&source] {
    if (const auto done = source.log.empty() ? complete_from_profile(source) : Result<void>(); !done) {
      throw CLI::ValidationError(done.error().text());
    }
    if (source.log.empty()) throw CLI::RequiredError("LOG");
    if (source.parties.empty()) throw CLI::RequiredError("--party");
  });
}

void add_evidence_auditor(CLI::App& command, EvidenceSource& source) {
  add_auditor_options(command, source.auditor);
  command.add_option("--dir", source.auditor.dir, "Working directory for --as (default: $HOLDFAST_DIR, or .)");
}

void add_evidence_keys(CLI::App& command, EvidenceSource& source) {
  command
      .add_option(
          "--party", source.parties,
          "Public key of a party, as a file or a literal key; repeat for each required signer of the first agreement")
      ->allow_extra_args(false);
  command.add_option("--log-key", source.log_key,
                     "Public key of the log, as a file or a literal key (default: the key pinned in the agreement)");
  command.add_option("--ca", source.ca, "CA certificate for verifying the server (default: the system trust store)");
  command.add_option("--threads", source.threads, "Number of threads (default: chosen to suit the log source)")
      ->check(CLI::Range(1u, 256u));
}

Result<verify::Options> to_verify(const EvidenceSource& source) {
  verify::Options wanted;
  wanted.log = source.log;
  for (const std::string& party : source.parties) {
    HF_TRY(VerifierKey key, read_verifier_key(party));
    wanted.parties.push_back(std::move(key));
  }
  if (!source.log_key.empty()) {
    HF_TRY(VerifierKey key, read_verifier_key(source.log_key));
    wanted.log_key = std::move(key);
  }
  wanted.threads = source.threads;
  wanted.keep_state = source.keeps_state;
  if (is_log_of_profile(source)) {
    wanted.state_file = WorkDir(source.auditor.dir).verified_state();
    wanted.resumes = false;
  }
  wanted.http.ca_file = source.ca;
  ClientOptions auditor = source.auditor;
  auditor.ca = source.ca;
  HF_TRY(wanted.auditor, find_auditor(auditor, source.log));
  if (wanted.auditor && wanted.auditor->log == source.log) wanted.http.ca_file = wanted.auditor->http.ca_file;
  return wanted;
}

std::function<void(const verify::Progress&)> showing(std::unique_ptr<Progress>& bar, std::string what) {
  return [&bar, what = std::move(what)](const verify::Progress& at) {
    if (!bar) bar = std::make_unique<Progress>(what, "entries", at.total);
    bar->update(at.done, at.done);
  };
}

std::string gives_text(const std::string& gives) {
  boost::system::error_code wrong;
  const boost::json::value parsed = boost::json::parse(gives, wrong);
  const boost::json::object* collections = wrong ? nullptr : parsed.if_object();
  if (!collections) return gives;
  std::vector<std::string> parts;
  for (const auto& [collection, fields] : *collections) {
    std::vector<std::string> forms;
    if (const boost::json::object* named = fields.if_object()) {
      for (const auto& [field, form] : *named) {
        forms.push_back(fmt::format("{} {}", std::string_view(field),
                                    form.is_string() ? std::string_view(form.get_string()) : std::string_view("?")));
      }
    }
    parts.push_back(fmt::format("{}: {}", std::string_view(collection), fmt::join(forms, ", ")));
  }
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::string restore_caveat(std::uint64_t entry, UnixMillis at) {
  return "RESTORED  entry " + std::to_string(entry) + ": the server started from a backup at " + to_rfc3339(at) +
         "; entries after the backup are missing unless a copy of the log supplied them";
}

}  // namespace holdfast::cli
