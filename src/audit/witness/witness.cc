#include "audit/witness/witness.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/descriptor.h"
#include "base/file.h"
#include "base/hash.h"
#include "evidence/formats/add_checkpoint.h"
#include "evidence/formats/checkpoint.h"
#include "evidence/formats/tree.h"

namespace holdfast::witness {
namespace {

using evidence::Checkpoint;

Answer refusal(unsigned status, std::string why) { return {status, std::move(why) + "\n"}; }

/// "The response body MUST consist of the tree size of the latest cosigned checkpoint", so that the log can go on from
/// there.
Answer conflict(std::uint64_t size) { return {409, std::to_string(size) + "\n", "text/x.tlog.size"}; }

std::string line_of(NoteSignature signature) {
  Note lines;
  lines.signatures.push_back(std::move(signature));
  return lines.encode().substr(1);  // without the empty line that would follow a text
}

/// Anybody can add lines to a note, and the witness must not publish those.
Note with_signatures_of(Note note, const std::vector<VerifierKey>& keys) {
  std::erase_if(note.signatures, [&](const NoteSignature& signature) {
    return std::ranges::none_of(keys, [&](const VerifierKey& key) {
      return key.id() == signature.key_id && key.name() == signature.name &&
             key.verifies(note.text, signature.signature);
    });
  });
  return note;
}

}  // namespace

Result<std::unique_ptr<Witness>> Witness::open(const std::string& folder, SigningKey key,
                                               const std::vector<LogKey>& logs, const Clock& clock, Notice notice) {
  const std::string path = folder + "/lock";
  const int lock = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock < 0) return fail(Code::unavailable, "file.io", path, std::string("cannot open: ") + std::strerror(errno));
  std::unique_ptr<Witness> out(new Witness(lock, std::move(key), clock, std::move(notice)));
  // Two that did not know of each other would sign two histories.
  if (!lock_exclusively(lock, IfLocked::fail)) {
    return fail(Code::conflict, "witness.running", folder,
                "another witness is running in this folder; each witness needs its own folder and its own key");
  }
  for (const LogKey& log : logs) out->logs_[log.origin].keys.push_back(log.key);
  for (auto& [origin, log] : out->logs_) {
    const std::string hash = to_hex(sha256(origin).view());
    log.file = folder + "/" + hash + ".checkpoint";
    out->by_hash_[hash] = &log;
    HF_CHECK(out->load(origin, log));
    HF_TRY(log.followed, Followed::load(log.file + ".lineage"));
    apply_followed(log);
  }
  return out;
}

Witness::~Witness() { ::close(lock_); }

std::string Witness::cosignature_line(const std::string& text) const {
  return line_of(cosign(key_, text, static_cast<std::uint64_t>(clock_.now() / 1000)));
}

Result<void> Witness::load(const std::string& origin, Log& log) const {
  log.last.root = evidence::empty_root();
  auto note = read_file(log.file);
  if (!note && note.error().code == Code::not_found) return {};
  HF_CHECK(note);
  auto parsed = Note::parse(*note);
  const auto tree = parsed ? Checkpoint::parse(parsed->text) : Result<Checkpoint>(std::unexpected(parsed.error()));
  if (!tree || tree->origin != origin) {
    return fail(Code::corrupt, "witness.state", log.file,
                "this is not the checkpoint that was signed last; restore its newest copy, because a witness that "
                "loses its state can be shown a different history");
  }
  // The last line is our cosignature. Files of earlier releases have none.
  const bool is_cosigned = parsed->signatures.size() > 1 && key().verifies(parsed->text, parsed->signatures.back());
  std::string cosignature = is_cosigned ? line_of(parsed->signatures.back()) : cosignature_line(parsed->text);
  if (is_cosigned) parsed->signatures.pop_back();
  log.last = {tree->size, tree->root, parsed->encode(), std::move(cosignature)};
  return {};
}

Answer Witness::add_checkpoint(std::string_view body) {
  const auto request = evidence::AddCheckpoint::parse(body);
  if (!request) return refusal(400, request.error().what);
  const auto note = Note::parse(request->checkpoint);
  if (!note) return refusal(400, note.error().what);
  const auto tree = Checkpoint::parse(note->text);
  if (!tree) return refusal(400, tree.error().what);

  const auto known = logs_.find(tree->origin);
  if (known == logs_.end()) return refusal(404, "this witness does not know a log with this origin");
  Log& log = known->second;
  // Signatures of unknown keys are passed over; one of a known key that does not hold makes the note malformed.
  const auto signed_by = note->verify(log.keys);
  if (!signed_by || signed_by->empty())
    return refusal(403, "the checkpoint is not signed with a key that this witness knows for the log");

  if (request->old_size > tree->size) return refusal(400, "the old size is larger than the checkpoint's size");
  if (request->old_size != log.last.size) return conflict(log.last.size);
  if (tree->size == log.last.size && tree->root != log.last.root) {
    keep_proof(log, request->checkpoint);
    return refusal(422, "the root differs from the one that this witness knows for this size");
  }
  const auto joins = evidence::check_consistency(log.last.size, log.last.root, tree->size, tree->root, request->proof);
  if (!joins) {
    notice_(tree->origin + ": a checkpoint of " + std::to_string(tree->size) + " entries does not extend the one of " +
            std::to_string(log.last.size) + " that was signed last, according to its proof: " + joins.error().what);
    return refusal(422, joins.error().what);
  }

  Seen seen{tree->size, tree->root, with_signatures_of(*note, log.keys).encode(), cosignature_line(note->text)};
  if (tree->size != log.last.size || log.last.note.empty()) {
    // On disk before the signature leaves: what a crash forgets would let the log go back.
    if (const auto kept = write_file(log.file, seen.note + seen.cosignature, 0644); !kept) {
      if (waiting_.set(kept.error(), "a writable folder"))
        notice_("the checkpoint was not cosigned: " + kept.error().text());
      return refusal(500, "the witness cannot store the checkpoint");
    }
    if (waiting_.clear()) notice_("checkpoints are stored and cosigned again");
  }
  log.last = std::move(seen);
  return {200, log.last.cosignature};
}

/// Two checkpoints of one size with two roots, both signed by the log: whoever has both can prove that it shows two
/// histories. The first pair says it all.
void Witness::keep_proof(const Log& log, const std::string& other) const {
  const std::string path = log.file + ".two-histories";
  if (log.last.note.empty() || ::access(path.c_str(), F_OK) == 0) return;
  const auto kept = write_file(path, log.last.note + "\n" + other, 0644);
  notice_("THIS LOG SHOWS TWO HISTORIES. It signed two conflicting checkpoints of the same size. They are kept in " +
          path + (kept ? "" : "; however, the file could not be written: " + kept.error().text()));
}

Answer Witness::checkpoint(std::string_view origin_or_hash) const {
  if (const auto hashed = by_hash_.find(origin_or_hash); hashed != by_hash_.end()) {
    const Seen& last = hashed->second->last;
    if (!last.note.empty()) return {200, last.note + last.cosignature};
  }
  const auto known = logs_.find(origin_or_hash);
  if (known == logs_.end() || known->second.last.note.empty()) {
    return refusal(404, "this witness has signed no checkpoint of a log with this origin");
  }
  return {200, known->second.last.note};
}

}  // namespace holdfast::witness
