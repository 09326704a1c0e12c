#include "audit/log_copy/update.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <set>
#include <vector>

#include "agreement/agreement.h"
#include "base/file.h"
#include "base/file_batch.h"
#include "base/hash.h"
#include "base/of_file.h"
#include "evidence/formats/entry.h"
#include "evidence/formats/private_bundle.h"
#include "evidence/formats/tile.h"
#include "ledger/ledger.h"
#include "audit/verify/bundle.h"
#include "audit/verify/lineage.h"

namespace holdfast::log_copy {
namespace {

namespace fs = std::filesystem;
using evidence::HashReader;
using evidence::kTileWidth;
using evidence::TileId;
using ledger::DocumentKind;

/// Writes a file of the copy, its folders made.
Result<void> write_tile(const fs::path& path, const Bytes& bytes) {
  std::error_code wrong;
  fs::create_directories(path.parent_path(), wrong);
  if (wrong)
    return fail(Code::unavailable, "cli.log.directory", path.parent_path(), "cannot create this folder: " + wrong.message());
  return write_file(path, bytes);
}

/// Is it the document that an entry names? An agreement and an order by their text, the others as a whole.
bool is_document(const Bytes& document, DocumentKind kind, const Hash& hash) {
  if (sha256(document) == hash) return true;
  if (kind == DocumentKind::statement) return false;
  const auto note = Note::parse(document);
  return note && sha256(note->text) == hash;
}

/// A folder that the export may fill: a new or an empty one, a copy, or what an export that was broken off left.
Result<void> require_copy(const fs::path& to) {
  std::error_code wrong;
  if (!fs::exists(to, wrong) && !wrong) return {};
  if (fs::exists(to / "checkpoint", wrong)) return {};
  static const std::set<std::string> kOfCopy{"tile", "agreement", "statement", "order", "private", "lineage"};
  for (fs::directory_iterator at(to, wrong), end; !wrong && at != end; at.increment(wrong)) {
    const std::string name = at->path().filename().string();
    if (kOfCopy.contains(name) || name.starts_with("checkpoint.new.")) continue;
    return fail(
        Code::invalid, "cli.log.mirror.other", to.string(),
        fmt::format("this folder is neither empty nor a copy of a log: it contains '{}'; choose another folder", name));
  }
  if (!wrong) return {};
  return fail(Code::invalid, "cli.log.directory", to.string(), "cannot list this folder: " + wrong.message());
}

/// What a copy has is proof of what the log was: it is never replaced by what does not go on from there.
/// Returns the size of the copy's checkpoint.
Result<std::uint64_t> require_continuation(const Evidence& log, verify::Source& copy, const std::string& path,
                                           const HashReader& hashes) {
  const auto kept = read_file(path);
  if (!kept && kept.error().code == Code::not_found) return 0;
  HF_TRY(const std::string text, kept);
  const auto note = Note::parse(text);
  const auto old = note ? evidence::Checkpoint::parse(note->text) : std::unexpected<Error>(note.error());
  const evidence::Checkpoint& now = log.checkpoint;
  // A key that the served log says of itself may not judge the copy, nor may that of a log with another name: the
  // copy's own has to.
  const ledger::Lineage lineage = verify::read_lineage(*log.source);
  const bool has_former_keys = lineage.log_keys().size() > 1;
  const bool by_its_own = old && (log.pinned || has_former_keys || old->origin != log.key->name());
  const auto key = by_its_own ? pinned_key(copy, *old) : log.key;
  const bool sound = old && (!key || evidence::open_checkpoint(text, *key) ||
                             (has_former_keys && evidence::open_checkpoint(text, *log.key)));
  if (!sound) {
    return fail(
        Code::corrupt, "cli.log.mirror.altered", path,
        fmt::format("this checkpoint is not signed by the log's key{}, so the local copy was altered or damaged; this "
                    "is not evidence against the log. Nothing was changed. Export into another folder, or move this "
                    "file away and export here again, which checks all other files and replaces those that are wrong",
                    key ? " " + key->text() : ""));
  }
  const bool is_in_gap = std::ranges::any_of(lineage.gaps(), [&](const auto& gap) { return gap.covers(old->size); });
  const char* const of_gap = ". The log claims a declared gap there. If 'holdfast verify' confirms it, continue in a new "
                             "folder, and delete everything except 'log' from an old escrow copy";
  const auto other = [&](std::string_view slug, const std::string& what) {
    return fail(
        Code::corrupt, slug, path,
        fmt::format(
            "this copy is of '{}' at {} entries, root {}; the served log is '{}' at {}, root {}: {}. Nothing "
            "was changed; keep this copy: {}{}",
            old->origin, old->size, to_base64(old->root.view()), now.origin, now.size, to_base64(now.root.view()), what,
            key ? "it is proof" : "it is proof if its signature is valid, which you can check with --log-key KEY",
            is_in_gap ? of_gap : ""));
  };
  if (old->origin != now.origin) return other("evidence.log.other", "it is a different log");
  if (old->size > now.size)
    return other("evidence.rollback", "the later entries were rolled back, or this server is behind");
  if (old->size == now.size && old->root != now.root) return other("evidence.split-view", "it has a different history");
  if (old->size == 0 || old->size == now.size) return old->size;
  HF_TRY(const auto proof, evidence::consistency_proof(old->size, now.size, hashes));
  if (evidence::check_consistency(old->size, old->root, now.size, now.root, proof)) return old->size;
  return other("evidence.split-view", "it does not extend the copied log");
}

/// Brings a copy up to date. Nothing is written that does not lead to the checkpoint's root, and what is there and
/// does not is fetched again.
class Copying {
 public:
  Copying(const Evidence& log, verify::Source& copy, fs::path to, std::uint64_t old_size, Check check,
          const OnProgress& progress)
      : log_(log), copy_(copy), to_(std::move(to)), old_size_(old_size), check_(check), progress_(progress) {}

  /// `hashes` of the log. All files are on disk on return.
  Result<void> run(const HashReader& hashes);
  Copied done() const { return {tiles(), fetched_, bytes_}; }

 private:
  std::uint64_t tiles() const;
  bool is_in_old_checkpoint(const TileId& id) const {
    return id.number * kTileWidth + id.width <= old_size_ >> (8U * id.level);
  }
  Result<void> take(const TileId& id, const std::vector<Hash>& proven);
  Result<std::vector<Hash>> full_tile(const TileId& id, const Hash& root);
  Result<void> take_bundle(const TileId& id, const std::vector<Hash>& leaves);
  Result<void> take_private_parts(const Bytes& bundle, const TileId& id);
  Result<void> take_document(DocumentKind kind, const Hash& hash);
  Result<void> take_documents(const Bytes& bundle, const TileId& id);
  Result<void> keep(const TileId& id, const Bytes& content, bool is_there);
  Result<void> store(const TileId& id, const std::string& path, std::optional<ByteView> content);

  const Evidence& log_;
  verify::Source& copy_;
  const fs::path to_;
  const std::uint64_t old_size_;
  const Check check_;
  FileBatch files_{to_};
  std::vector<fs::path> superseded_;  ///< folders of partial tiles whose full tile is in `files_`
  std::uint64_t seen_ = 0, fetched_ = 0, bytes_ = 0;
  const OnProgress& progress_;
};

/// As tiles_of counts them, without a list that a forged size could make long.
std::uint64_t Copying::tiles() const {
  const auto rows = [](std::uint64_t hashes) { return hashes / kTileWidth + (hashes % kTileWidth != 0 ? 1 : 0); };
  std::uint64_t out = rows(log_.checkpoint.size);
  for (std::uint64_t hashes = log_.checkpoint.size; hashes > 0; hashes /= kTileWidth) out += rows(hashes);
  return out;
}

/// Each full tile lies under one hash of an unfinished one, or of a full tile that does.
Result<void> Copying::run(const HashReader& hashes) {
  std::uint64_t row = log_.checkpoint.size;
  for (std::uint8_t level = 0; row > 0; ++level, row /= kTileWidth) {
    const TileId id{.level = level, .number = row / kTileWidth, .width = static_cast<std::uint16_t>(row % kTileWidth)};
    std::vector<Hash> edge;
    for (std::uint64_t i = row - id.width; i < row; ++i) {
      HF_TRY(const Hash hash, hashes(8u * level, i));
      edge.push_back(hash);
    }
    if (!edge.empty()) HF_CHECK(take(id, edge));
  }
  HF_CHECK(files_.sync());
  // The old checkpoint needs these until the full tiles are on disk.
  for (std::error_code ignored; const fs::path& partial : superseded_) fs::remove_all(partial, ignored);
  return {};
}

/// What lies beneath comes first, as a tile promises it.
Result<void> Copying::take(const TileId& id, const std::vector<Hash>& proven) {
  if (id.level == 0) HF_CHECK(take_bundle(id, proven));
  for (std::size_t i = 0; id.level > 0 && i < proven.size(); ++i) {
    const TileId below{.level = static_cast<std::uint8_t>(id.level - 1), .number = id.number * kTileWidth + i};
    if (check_ == Check::new_files && is_in_old_checkpoint(below)) continue;
    HF_TRY(const auto tile, full_tile(below, proven[i]));
    HF_CHECK(take(below, tile));
  }
  Bytes content;
  for (const Hash& hash : proven) content += hash.view();
  const auto kept = copy_.get(id.path(), content.size());
  return keep(id, content, kept && *kept == content);
}

Result<std::vector<Hash>> Copying::full_tile(const TileId& id, const Hash& root) {
  auto kept = verify::fetch_tile(copy_, id);
  if (kept && evidence::complete_root(*kept) == root) return kept;
  auto served = verify::fetch_tile(*log_.source, id);
  if (!served && served.error().code != Code::corrupt) return served;
  if (!served || evidence::complete_root(*served) != root) return log_.forged(id.path());
  return served;
}

Result<void> Copying::take_bundle(const TileId& id, const std::vector<Hash>& leaves) {
  TileId bundle_id = id;
  bundle_id.entries = true;
  const auto holds = [&leaves](const Bytes& bundle) {
    const auto entries = evidence::split_bundle(bundle, leaves.size());
    return entries && std::ranges::equal(*entries, leaves, {}, evidence::leaf_hash);
  };
  auto content = copy_.get(bundle_id.path(), evidence::kBundleBytesMax);
  const bool is_there = content && holds(*content);
  if (!is_there) {
    content = verify::fetch_entries(*log_.source, bundle_id);
    if (content && !holds(*content)) return log_.forged(bundle_id.path());
    HF_CHECK(content);
  }
  HF_CHECK(take_documents(*content, bundle_id));
  if (log_.source->has_private_parts()) HF_CHECK(take_private_parts(*content, bundle_id));
  return keep(bundle_id, *content, is_there);
}

/// Only the owner of the copy can read them, in case the rest of it is published.
Result<void> Copying::take_private_parts(const Bytes& bundle, const TileId& id) {
  HF_TRY(const auto leaves, evidence::split_bundle(bundle, id.width));
  std::vector<std::pair<std::size_t, evidence::Entry>> withheld;
  for (std::size_t i = 0; i < leaves.size(); ++i) {
    auto entry = evidence::Entry::decode(leaves[i]);
    if (entry && entry->is_withheld()) withheld.emplace_back(i, *std::move(entry));
  }
  const auto check = [&](const std::vector<Bytes>& parts) -> Result<void> {
    for (auto [i, entry] : withheld) {
      HF_CHECK(of_file(verify::reveal(entry, parts[i]), "entry " + std::to_string(id.number * kTileWidth + i)));
    }
    return {};
  };
  const std::string path = evidence::private_path(id);
  if (const auto kept = verify::fetch_private_parts(copy_, id); kept && check(*kept)) {
    if (withheld.empty() || is_in_old_checkpoint(id)) return {};
    // The parts may have come from the full bundle, in place of this partial one.
    if (std::error_code ignored; fs::exists(to_ / path, ignored)) return store(id, path, std::nullopt);
  }
  HF_TRY(const auto parts, verify::fetch_private_parts(*log_.source, id));
  HF_CHECK(check(parts));
  std::error_code ignored;  // A folder that cannot be made fails the write below.
  fs::create_directories(to_ / evidence::kPrivateFolder, ignored);
  fs::permissions(to_ / evidence::kPrivateFolder, fs::perms::owner_all, ignored);
  Bytes content;
  for (const Bytes& part : parts) {
    put_u16(content, static_cast<std::uint16_t>(part.size()));
    content += part;
  }
  return store(id, path, content);
}

/// A document that lies beside the log, and in the copy already or not.
Result<void> Copying::take_document(DocumentKind kind, const Hash& hash) {
  const std::string path = ledger::document_path(kind, hash);
  if (const auto kept = copy_.get(path, kNoteBytesMax); kept && is_document(*kept, kind, hash)) return {};
  HF_TRY(const Bytes document, log_.source->get(path, kNoteBytesMax));
  if (!is_document(document, kind, hash)) return log_.forged(path);
  if (const auto note = Note::parse(document); note && kind == DocumentKind::agreement) {
    for (const agreement::PackReference& pack : agreement::packs_of(note->text)) {
      if (pack.hash) HF_CHECK(take_document(kind, *pack.hash));
    }
  }
  return write_tile(to_ / path, document);  // last: it promises its rule packs
}

/// The agreements, statements and orders that the entries of a bundle name lie beside the log; they go along.
Result<void> Copying::take_documents(const Bytes& bundle, const TileId& id) {
  // std::string::find stops at every occurrence of the first character, and is several times slower here.
  const auto names = [&bundle](std::string_view what) {
    return ::memmem(bundle.data(), bundle.size(), what.data(), what.size()) != nullptr;
  };
  if (!names("agreement.adopted") && !names("\"statement\":") && !names("order.given") && !names("handover.started")) return {};
  HF_TRY(const auto entries, evidence::split_bundle(bundle, id.width));
  for (const ByteView raw : entries) {
    const auto entry = evidence::Entry::decode(raw);
    if (!entry) continue;
    if (const auto* adopted = std::get_if<evidence::AgreementAdopted>(&entry->event)) {
      HF_CHECK(take_document(DocumentKind::agreement, adopted->document));
    } else if (const auto* submitted = std::get_if<evidence::ModuleSubmitted>(&entry->event)) {
      HF_CHECK(take_document(DocumentKind::statement, submitted->statement));
    } else if (const auto* released = std::get_if<evidence::ModuleReleased>(&entry->event)) {
      HF_CHECK(take_document(DocumentKind::statement, released->statement));
    } else if (const auto* given = std::get_if<evidence::OrderGiven>(&entry->event)) {
      HF_CHECK(take_document(DocumentKind::order, given->document));
    } else if (const auto* started = std::get_if<evidence::HandoverStarted>(&entry->event)) {
      HF_CHECK(take_document(DocumentKind::agreement, started->successor.document));
    }
  }
  return {};
}

Result<void> Copying::keep(const TileId& id, const Bytes& content, bool is_there) {
  progress_(seen_, tiles());
  ++seen_;
  if (is_there) return store(id, id.path(), std::nullopt);
  ++fetched_;
  bytes_ += content.size();
  return store(id, id.path(), content);
}

/// Without `content`, the copy has the right file. It may be from an update that was killed before its sync.
Result<void> Copying::store(const TileId& id, const std::string& path, std::optional<ByteView> content) {
  if (!content && is_in_old_checkpoint(id)) return {};
  HF_CHECK(content ? files_.write(path, *content) : files_.add(path));
  if (std::error_code ignored; id.width == kTileWidth && fs::exists(to_ / (path + ".p"), ignored))
    superseded_.push_back(to_ / (path + ".p"));
  // A later update would take a repaired file to be on disk.
  return is_in_old_checkpoint(id) ? files_.sync() : Result<void>();
}

}  // namespace

Result<Copied> update_copy(const Evidence& log, const fs::path& to, const OnProgress& progress, Check check) {
  HF_CHECK(require_copy(to));
  HF_TRY(const HashReader hashes, log.hashes());
  std::error_code wrong;
  fs::create_directories(to, wrong);
  if (wrong) return fail(Code::unavailable, "cli.log.directory", to, "cannot create this folder: " + wrong.message());
  HF_TRY(const auto copy, verify::Source::open(to, {}));
  HF_TRY(const std::uint64_t old_size, require_continuation(log, *copy, (to / "checkpoint").string(), hashes));
  if (copy->has_private_parts() && !log.source->has_private_parts()) {
    return fail(Code::invalid, "cli.log.mirror.private", to.string(),
                "this copy contains private parts, and this export would omit the new ones; update it as an auditor, "
                "with --as or --cert and --key");
  }
  Copying copying(log, *copy, to, old_size, check, progress);
  HF_CHECK(copying.run(hashes));
  const auto lineage = log.source->get(ledger::kLineagePath, verify::kLineageBytesMax);
  HF_CHECK(write_tile(to / "checkpoint", log.note));  // last: it promises all the rest
  if (lineage) HF_CHECK(write_tile(to / ledger::kLineagePath, *lineage));
  return copying.done();
}

}  // namespace holdfast::log_copy
