// holdfast log export|entry|proof|check-receipt|tail
#include <fmt/format.h>
#include <malloc.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <fstream>
#include <memory>

#include "base/file.h"
#include "base/hash.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/groups.h"
#include "cli/evidence/auditor_options.h"
#include "cli/evidence/evidence_place.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "evidence/formats/checkpoint.h"
#include "evidence/formats/entry.h"
#include "evidence/formats/tile.h"
#include "evidence/formats/tree.h"
#include "audit/log_copy/update.h"
#include "audit/verify/lineage.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;
using evidence::HashReader;

constexpr std::size_t kSaltBytes = 16;

struct LogOptions {
  std::string directory, file, entry_file, payload, salt, out, agreement, rules;
  std::uint64_t index = 0, count = 10;
  bool follow = false;
  EvidenceOptions place;
};

void warn_unless_checked(const Evidence& log) {
  if (log.key) return;
  print_warning(log.place +
                "/checkpoint: its signature was not checked, because the log's key is not known; give --log-key KEY");
}

/// One line for each entry. For an auditor, the private members stand among the public ones.
Result<void> print_entries(const Evidence& log, std::uint64_t begin, std::uint64_t end) {
  HF_TRY(const HashReader hashes, log.hashes());
  return log.visit_entries(begin, end, hashes, [](ByteView leaf, ByteView part) {
    print_line(part.empty() ? Bytes(leaf) : fmt::format("{},{}", leaf.substr(0, leaf.size() - 1), part.substr(1)));
  });
}

Result<int> export_log(const LogOptions& options, bool as_json) {
  // glibc would return each bundle's buffers to the kernel, and fault them in again for the next one.
  constexpr int kKeptHeapBytes = 8 << 20;
  ::mallopt(M_TRIM_THRESHOLD, kKeptHeapBytes);
  ::mallopt(M_MMAP_THRESHOLD, kKeptHeapBytes / 2);
  HF_TRY(const Evidence log, open_evidence(options.place));
  HF_TRY(const log_copy::Copied done,
         log_copy::update_copy(log, options.directory, show_progress("log export", "tiles")));
  if (as_json) {
    print_json(json::object{{"directory", options.directory},
                            {"entries", log.checkpoint.size},
                            {"tiles", done.tiles},
                            {"fetched", done.fetched},
                            {"bytes", done.bytes},
                            {"signed_by", log.key ? json::value(log.key->text()) : json::value(nullptr)}});
  } else {
    print_line(fmt::format("{}: {}; {} of {} new ({})", options.directory,
                           counted(log.checkpoint.size, "entry", "entries"), with_commas(done.fetched),
                           counted(done.tiles, "tile was", "tiles were"), size_text(done.bytes)));
    if (std::error_code ignored; std::filesystem::exists(options.directory + "/private", ignored)) {
      print_warning(options.directory + "/private links each person's entries; do not publish that folder");
    }
    warn_unless_checked(log);
  }
  return exit_ok;
}

Result<int> show_entry(const LogOptions& options) {
  HF_TRY(const Evidence log, open_evidence(options.place));
  HF_CHECK(log.require(options.index));
  HF_CHECK(print_entries(log, options.index, options.index + 1));
  warn_unless_checked(log);
  return exit_ok;
}

Result<int> show_proof(const LogOptions& options, bool as_json) {
  HF_CHECK(require_output(options.out, {options.place.ca, options.place.log_key, options.place.log + "/checkpoint"}));
  HF_TRY(const Evidence log, open_evidence(options.place));
  HF_CHECK(log.require(options.index));
  const evidence::Checkpoint& tree = log.checkpoint;
  HF_TRY(const HashReader hashes, log.hashes());
  HF_TRY(auto path, evidence::inclusion_proof(options.index, tree.size, hashes));
  // No proof leaves that its reader would have to refuse.
  HF_TRY(const Hash leaf, hashes(0, options.index));
  HF_CHECK(evidence::check_inclusion(leaf, options.index, tree.size, tree.root, path));
  const std::string proof = evidence::TlogProof{options.index, std::move(path), log.note, {}}.encode();
  if (!options.out.empty()) HF_CHECK(write_output(options.out, proof));
  if (as_json) {
    print_json(json::object{{"index", options.index}, {"proof", proof}});
  } else if (options.out.empty()) {
    std::fwrite(proof.data(), 1, proof.size(), stdout);
  } else {
    print_line(fmt::format("{}: proves entry {} of {}", options.out, options.index, tree.origin));
  }
  if (!as_json) warn_unless_checked(log);
  return exit_ok;
}

/// The entry of a downloaded file commits to the file's hash. The file may be too large to be read at once.
Result<std::string> hash_in_hex(const std::string& path) {
  HF_CHECK(require_input(path));
  std::ifstream in(path, std::ios::binary);
  Sha256 hash;
  for (std::array<char, 65536> piece{}; in.read(piece.data(), piece.size()) || in.gcount() > 0;)
    hash.add({piece.data(), static_cast<std::size_t>(in.gcount())});
  if (!in.eof()) return fail(Code::invalid, "file.io", path, "cannot read this file");
  return to_hex(hash.finish().view());
}

/// Does the entry stand for just this payload? The salt came with it, and only its recipient has both.
Result<void> check_payload(const LogOptions& options, ByteView salt, const Bytes& entry) {
  HF_TRY(const auto decoded, evidence::Entry::decode(entry));
  const auto* const released = std::get_if<evidence::Released>(&decoded.event);
  HF_TRY(const std::string payload,
         released && released->file ? hash_in_hex(options.payload) : read_input(options.payload));
  const Hash* digest = nullptr;
  if (released) digest = &released->digest;
  if (const auto* answered = std::get_if<evidence::QueryAnswered>(&decoded.event)) digest = &answered->digest;
  if (const auto* summed = std::get_if<evidence::AggregateReleased>(&decoded.event)) digest = &summed->digest;
  if (const auto* exported = std::get_if<evidence::SubjectExported>(&decoded.event)) digest = &exported->digest;
  if (!digest) {
    return fail(Code::invalid, "cli.receipt.payload", options.file,
                "this receipt's entry records no release or export, so it has no payload");
  }
  // A line feed that a shell or editor added at the end is not part of what was released.
  std::string_view exact = payload;
  if (exact.ends_with('\n')) exact.remove_suffix(1);
  if (sha256({salt, payload}) == *digest || sha256({salt, exact}) == *digest) return {};
  return fail(Code::corrupt, "cli.receipt.digest", options.payload, "this payload does not match the release that the "
                                                                    "entry records");
}

/// Who must have cosigned the receipt's checkpoint by an agreement that was in force when its entry was made, or came
/// before. Of an earlier entry nothing is asked: its receipt stays as good as it was.
Result<std::string> check_witnesses(const LogOptions& options, const std::string& checkpoint, const Bytes& entry) {
  if (options.agreement.empty()) return std::string();
  HF_TRY(const AgreementFile file, read_adopted(options.agreement, options.rules));
  if (!file.checked.plan) return std::unexpected<Error>(first_finding(file));
  HF_TRY(const auto decoded, evidence::Entry::decode(entry));
  const WitnessPolicy& policy = file.checked.plan->witnesses;
  if (policy.empty() || decoded.agreement < file.checked.plan->version) return std::string();
  HF_TRY(const Note note, Note::parse(checkpoint));
  const auto by = policy.cosigners(note);
  if (policy.is_met(by)) return ", cosigned by " + policy.text();
  return fail(Code::corrupt, "witness.quorum", options.file,
              "its checkpoint must be cosigned by " + policy.text() + ", and lacks " + policy.missing(by) +
                  "; get a new proof with 'holdfast log proof'");
}

/// The log may have changed its key since the receipt. `key` must have signed one of the two, and becomes the receipt's.
Result<Evidence> open_for_receipt(EvidenceOptions place, const evidence::TlogProof& proof, VerifierKey& key) {
  auto log = open_evidence(place);
  if (log) {
    for (const ledger::Lineage lineage = verify::read_lineage(*log->source); const auto& former : lineage.log_keys()) {
      const auto tree = evidence::open_checkpoint(proof.checkpoint, former);
      if (!tree || tree->size > log->checkpoint.size) continue;
      HF_TRY(const HashReader hashes, log->hashes());
      if (evidence::root_of(tree->size, hashes) == tree->root) key = former;
    }
  }
  if (log || log.error().slug != "evidence.key.changed") return log;
  place.log_key.clear();
  return open_evidence(place);
}

Result<int> check_receipt(const LogOptions& options, bool as_json) {
  HF_TRY(const std::string text, read_input(options.file, 1u << 20));
  HF_TRY(const auto proof, of_file(evidence::TlogProof::parse(text), options.file));
  HF_TRY(VerifierKey key, read_verifier_key(options.place.log_key));
  const auto salt = from_hex(options.salt);
  if (!options.payload.empty() && (!salt || salt->size() != kSaltBytes)) {
    return fail(Code::invalid, "cli.receipt.salt", "--salt",
                "expected 16 bytes, written as 32 hex digits; give the complete salt that came with the receipt");
  }
  Bytes entry;
  if (options.entry_file.empty()) {
    HF_TRY(const Evidence log, open_for_receipt(options.place, proof, key));
    HF_CHECK(log.require(proof.index));
    HF_TRY(const HashReader hashes, log.hashes());
    HF_TRY(entry, log.entry(proof.index, hashes));
  } else {
    HF_TRY(entry, read_input(options.entry_file, evidence::kEntryBytesMax + 1));
    if (entry.ends_with('\n')) entry.pop_back();
  }
  HF_TRY(const auto checkpoint, of_file(proof.check(entry, key), options.file));
  if (!options.payload.empty()) HF_CHECK(check_payload(options, *salt, entry));
  HF_TRY(const std::string witnessed, check_witnesses(options, proof.checkpoint, entry));
  if (as_json) {
    print_json(json::object{{"ok", true},
                            {"index", proof.index},
                            {"origin", checkpoint.origin},
                            {"size", checkpoint.size},
                            {"entry", json::parse(entry)}});
  } else {
    print_line(entry);
    print_line(fmt::format("holds: this is entry {} of {}, under a checkpoint of {}{}{}", proof.index,
                           checkpoint.origin, counted(checkpoint.size, "entry", "entries"), witnessed,
                           options.payload.empty() ? "" : ", and the released payload is " + options.payload));
  }
  return exit_ok;
}

/// Waits for what the log may have next. False when nobody is left to read it.
bool wait_with_reader() {
  pollfd out{STDOUT_FILENO, 0, 0};
  constexpr int kPauseMs = 1000;
  return ::poll(&out, 1, kPauseMs) <= 0;  // without events asked for, only the reader's end is told
}

Result<int> tail(const LogOptions& options) {
  EvidenceOptions place = options.place;
  std::uint64_t next = 0;
  for (bool first = true;; first = false) {
    HF_TRY(const Evidence log, open_evidence(place));
    if (first) {
      next = log.checkpoint.size - std::min(log.checkpoint.size, options.count);
      warn_unless_checked(log);
      if (log.key) place.log_key = log.key->text();  // not looked for again
    }
    if (next < log.checkpoint.size) {
      HF_CHECK(print_entries(log, next, log.checkpoint.size));
      next = log.checkpoint.size;
    }
    if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) return output_lost();
    if (!options.follow || !wait_with_reader()) return exit_ok;
  }
}

}  // namespace

void add_log(CLI::App& program, Session& session) {
  const auto options = std::make_shared<LogOptions>();
  CLI::App* group = add_group(program, "log", "Read the evidence log: copy it, show entries and prove inclusion");

  CLI::App* exporting = add_command(*group, session, "export", "Copy the log as plain files (C2SP tlog-tiles)",
                                    "  holdfast log export ./log-copy --log https://hf.example/log\n"
                                    "  holdfast log export /var/www/log --dir /srv/holdfast",
                                    [&session, options] { return export_log(*options, session.json); });
  exporting->add_option("DIR", options->directory, "Directory of the copy; an existing copy is updated")->required();
  add_evidence_options(*exporting, options->place);
  add_log_key_option(*exporting, options->place);
  add_auditor_options(*exporting, options->place.auditor);

  CLI::App* entry =
      add_command(*group, session, "entry", "Print one log entry; for an auditor, merged with its private part",
                  "  holdfast log entry 0 --dir /srv/holdfast | jq .\n"
                  "  holdfast log entry 1207 --log ./log-copy",
                  [options] { return show_entry(*options); });
  entry->add_option("N", options->index, "Index of the entry, starting at 0")->required()->check(whole_number());
  add_evidence_options(*entry, options->place);
  add_log_key_option(*entry, options->place);
  add_auditor_options(*entry, options->place.auditor);

  CLI::App* proof = add_command(*group, session, "proof", "Write an inclusion proof for an entry (C2SP tlog-proof)",
                                "  holdfast log proof 1207 -o 1207.tlog-proof\n"
                                "  holdfast log proof 0 --log ./log-copy",
                                [&session, options] { return show_proof(*options, session.json); });
  proof->add_option("N", options->index, "Index of the entry, starting at 0")->required()->check(whole_number());
  proof->add_option("--output,-o", options->out, "Write the proof to this file");
  add_evidence_options(*proof, options->place);
  add_log_key_option(*proof, options->place);

  CLI::App* checking =
      add_command(*group, session, "check-receipt", "Check that a receipt's entry is in the log and matches a payload",
                  "  holdfast log check-receipt 1207.tlog-proof --log-key log.vkey --log ./log-copy\n"
                  "  holdfast log check-receipt 1207.tlog-proof --log-key log.vkey --payload answer.json --salt 9f0c…",
                  [&session, options] { return check_receipt(*options, session.json); });
  checking->add_option("FILE", options->file, "Receipt file (.tlog-proof)")->required();
  checking->add_option("--log-key", options->place.log_key, "Public key of the log, as a file or a literal key")
      ->required();
  checking->add_option("--entry", options->entry_file,
                       "File containing the entry's bytes (default: read from the log)");
  auto* payload =
      checking->add_option("--payload", options->payload, "File containing the released payload, exactly as received");
  auto* salt = checking->add_option("--salt", options->salt, "Salt received with the payload, in hexadecimal");
  payload->needs(salt);
  checking->add_option("--agreement", options->agreement,
                       "Also check the receipt against the witnesses named in this agreement");
  add_rules_option(*checking, options->rules);
  add_evidence_options(*checking, options->place);

  CLI::App* tailing = add_command(*group, session, "tail", "Print the latest entries, one JSON object per line",
                                  "  holdfast log tail --dir /srv/holdfast\n"
                                  "  holdfast log tail -n 0 --follow --log https://hf.example/log | jq .kind",
                                  [options] { return tail(*options); });
  tailing->add_option("--count,-n", options->count, "Number of entries to print")
      ->check(whole_number())
      ->capture_default_str();
  tailing->add_flag("--follow,-f", options->follow, "Keep printing entries as they are appended");
  add_evidence_options(*tailing, options->place);
  add_log_key_option(*tailing, options->place);
  add_auditor_options(*tailing, options->place.auditor);
}

}  // namespace holdfast::cli
