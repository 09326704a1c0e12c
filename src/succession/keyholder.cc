#include "succession/keyholder.h"

#include <fmt/format.h>

#include "audit/log_copy/update.h"
#include "audit/verify/auditor.h"
#include "audit/verify/lineage.h"
#include "base/file.h"
#include "base/file_batch.h"
#include "base/of_file.h"
#include "escrow/copy.h"
#include "escrow/shares.h"
#include "evidence/formats/private_bundle.h"
#include "ledger/governance/lineage.h"
#include "succession/download.h"
#include "succession/restore.h"

namespace holdfast::succession {
namespace {

namespace fs = std::filesystem;
using log_copy::Evidence;

constexpr int kFetchAttemptsMax = 3;

std::vector<evidence::TileId> bundles_of(std::uint64_t size) {
  std::vector<evidence::TileId> out = evidence::tiles_of(size);
  std::erase_if(out, [](const evidence::TileId& id) { return !id.entries; });
  return out;
}

std::optional<std::uint64_t> stored_key_id(const fs::path& folder, const std::string& path) {
  return escrow::key_id_of_bundle(path, read_file(folder / path).value_or(""));
}

Result<Evidence> open_mirror(const fs::path& folder, std::optional<VerifierKey> key) {
  return log_copy::open_log_copy(folder / escrow::kMirrorFolder, Key256(), std::move(key));
}

Result<bool> continues(const Evidence& log, const evidence::Checkpoint& earlier) {
  if (log.checkpoint.size < earlier.size) return false;
  HF_TRY(const evidence::HashReader hashes, log.hashes());
  HF_TRY(const Hash root, evidence::root_of(earlier.size, hashes));
  return root == earlier.root;
}

/// One attempt. It fails with "escrow.key.changed" if the backup could not open the log's newest entries.
struct Fetch {
  const fs::path folder;
  Client& client;
  const fetch::HttpOptions& http;
  const Reporter& reporter;
  Fetched& out;
  std::optional<escrow::Manifest> present{};

  Result<void> run(bool is_log_only) {
    if (auto manifest = read_manifest(folder / escrow::kManifestFile)) present = *std::move(manifest);
    if (present) HF_CHECK(escrow::finish_key_change(folder, present->key_id));
    if (is_log_only) return log(folder, present ? std::optional(present->key_id) : std::nullopt);
    escrow::CopyUpdate update(folder);
    HF_TRY(const Bytes known, update.begin(present));
    const auto take = [&](const escrow::Frame& frame) { return update.take(frame); };
    HF_TRY(const DownloadedStore backup, download_store(client, "/v1/escrow/backups", known, take, reporter));
    out.bytes += backup.bytes;
    const std::uint64_t key_id = backup.manifest.key_id;
    HF_TRY(const fs::path target,
           present && present->key_id != key_id ? escrow::begin_key_change(folder, key_id) : Result<fs::path>(folder));
    // A server whose log does not extend the mirror must not replace a good backup.
    HF_CHECK(log(target, key_id));
    HF_CHECK(update.commit(backup.manifest, backup.signed_text));
    HF_CHECK(escrow::finish_key_change(folder, key_id));
    out.backup = backup.manifest.entry;
    present = backup.manifest;
    HF_CHECK(client.call("POST", fmt::format("/v1/escrow/backups/{}/stored", backup.manifest.entry)));
    // Otherwise the copy would always lack that entry, and every succession would need a gap.
    return log(folder, key_id, log_copy::Check::new_files);
  }

  /// Without `key_id`, the server's response sets it.
  Result<void> bundle(FileBatch& files, const std::string& path, std::optional<std::uint64_t>& key_id) {
    HF_TRY(const auto response, client.call("GET", "/v1/escrow/" + path));
    out.bytes += response.body.size();
    const auto sent = escrow::key_id_of_bundle(path, response.body);
    if (!sent) return escrow::damaged(path);
    if (!key_id) key_id = sent;
    if (sent == key_id) return files.write(path, response.body, escrow::kCopyFileMode);
    return fail(Code::unavailable, "escrow.key.changed", folder,
                "the transfer key changed during the fetch; run the command again");
  }

  /// The private parts come first, because the mirror's checkpoint promises them.
  Result<void> log(const fs::path& target, std::optional<std::uint64_t> key_id,
                   log_copy::Check check = log_copy::Check::all_files) {
    const std::string url = client.server() + "/log";
    std::optional<VerifierKey> key;
    if (present) {
      HF_TRY(key, log_copy::log_key_since(*present, url, http));
    }
    HF_TRY(auto source, verify::Source::open(url, http));
    HF_TRY(const Evidence served, Evidence::read(std::move(source), url, key));
    // Bundles beyond the mirror may be left from a server whose history was refused.
    const auto mirror = open_mirror(target, std::nullopt);
    const std::uint64_t kept = mirror ? mirror->checkpoint.size : 0;
    std::vector<evidence::TileId> bundles = bundles_of(served.checkpoint.size);
    std::ranges::reverse(bundles);  // The newest shows the key in force.
    // update_copy refuses another history, which must not replace any bundle before that.
    HF_TRY(const bool is_continued, mirror ? continues(served, mirror->checkpoint) : Result<bool>(true));
    if (!is_continued) bundles.clear();
    std::vector<std::string> fetched;
    FileBatch files(target);
    for (const evidence::TileId& id : bundles) {
      const std::string path = evidence::private_path(id);
      const bool is_kept = id.number * evidence::kTileWidth + id.width <= kept;
      if (is_kept && check == log_copy::Check::new_files) continue;
      // The present backup does not use the folder of a key change, so an interrupted fetch may have left it unsynced.
      const bool is_in_use = is_kept && target == folder;
      if (is_kept && key_id && stored_key_id(target, path) == key_id) {
        if (!is_in_use) HF_CHECK(files.add(path));
        continue;
      }
      HF_CHECK(bundle(files, fetched.emplace_back(path), key_id));
      if (is_in_use) HF_CHECK(files.sync());
    }
    HF_CHECK(files.sync());
    HF_TRY(const log_copy::Copied copied, log_copy::update_copy(served, target / escrow::kMirrorFolder,
                                                                reporter.progress("log export", "tiles"), check));
    std::error_code ignored;
    for (const std::string& path : fetched) fs::remove_all(target / (path + ".p"), ignored);
    out.bytes += copied.bytes;
    out.entries = served.checkpoint.size;
    return {};
  }
};

}  // namespace

Result<Fetched> fetch_copy(const std::string& folder, const ClientOptions& server, bool is_log_only,
                           const Reporter& reporter) {
  HF_TRY(Client client, Client::create(server));
  HF_TRY(const fetch::HttpOptions http, find_credentials(server));
  HF_TRY(const Descriptor lock, escrow::lock_copy(folder));
  Fetched out;
  for (int attempt = 1;; ++attempt) {
    Fetch next{folder, client, http, reporter, out};
    const Result<void> done = next.run(is_log_only);
    if (done) return out;
    if (done.error().slug != "escrow.key.changed" || attempt == kFetchAttemptsMax) HF_CHECK(done);
    if (next.present && std::exchange(is_log_only, false))
      reporter.warn("the transfer key has changed, so the log needs a new backup; fetching that too");
  }
}

Result<Evidence> open_public_log(const std::string& folder, const escrow::Manifest& manifest) {
  HF_TRY(const VerifierKey key, log_copy::log_key_since(manifest, folder));
  return open_mirror(folder, key);
}

Result<ledger::Ledger> replay_log(const Evidence& log, const escrow::Manifest& manifest, const Reporter& reporter) {
  constexpr std::uint64_t kEntriesAtOnce = 1U << 16;
  const VerifierKey key = verify::read_lineage(*log.source, manifest.agreement).log_keys().back();
  HF_CHECK(of_file(evidence::open_checkpoint(log.note, key), log.place));
  HF_CHECK(log.require(manifest.entry));
  const std::uint64_t size = log.checkpoint.size;
  ledger::Ledger ledger(verify::documents_of(*log.source));
  const auto progress = reporter.progress("log", "entries");
  Result<void> admitted;
  for (std::uint64_t next = 0; next < size; progress(next, size)) {
    HF_TRY(const evidence::HashReader hashes, log.hashes());
    HF_CHECK(log.visit_entries(next, std::min(size, next + kEntriesAtOnce), hashes, [&](ByteView leaf, ByteView) {
      const auto entry = evidence::Entry::decode(leaf);
      if (admitted) admitted = entry ? ledger.admit(*entry) : std::unexpected(entry.error());
      if (admitted) ledger.apply(next, *entry);
      ++next;
    }));
    HF_CHECK(of_file(admitted, log.place));
  }
  return ledger;
}

Result<CheckedCopy> check_copy(const std::string& folder, const escrow::Manifest& manifest, const Reporter& reporter) {
  CheckedCopy out;
  HF_CHECK(escrow::read_backup(folder, manifest,
                               [&out, progress = reporter.progress("backup", "bytes")](const escrow::Frame& frame) {
                                 progress(out.bytes += frame.encoded.size(), 0);
                                 return Result<void>();
                               }));
  HF_TRY(const Evidence log, open_public_log(folder, manifest));
  HF_TRY(const ledger::Ledger ledger, replay_log(log, manifest, reporter));
  out.entries = log.checkpoint.size;
  std::string lineage;
  for (const std::string& path : ledger::lineage_paths(ledger)) lineage += path + "\n";
  const fs::path lineage_file = fs::path(folder) / escrow::kMirrorFolder / ledger::kLineagePath;
  if (!read_file(lineage_file).value_or("").starts_with(lineage)) return escrow::damaged(lineage_file);
  for (const evidence::TileId& id : bundles_of(out.entries)) {
    const std::string path = evidence::private_path(id);
    if (stored_key_id(folder, path) != manifest.key_id) return escrow::damaged(fs::path(folder) / path);
  }
  for (const escrow::Manifest::Share& share : manifest.shares) {
    const bool is_current =
        escrow::key_of_party(*ledger.plan(), share.holder) == escrow::key_of_party(*manifest.plan, share.holder);
    (is_current ? out.current_keys : out.former_keys).push_back(share.holder);
  }
  return out;
}

Result<std::string> agreement_in_copy(const std::string& folder, const Reporter& reporter) {
  HF_TRY(const escrow::Manifest manifest, read_manifest(folder));
  HF_TRY(const Evidence log, open_public_log(folder, manifest));
  HF_TRY(const ledger::Ledger replayed, replay_log(log, manifest, reporter));
  if (replayed.adoptions().empty()) return escrow::damaged(log.place);
  return verify::documents_of(*log.source)(ledger::DocumentKind::agreement, replayed.adoptions().back().document);
}

Result<std::uint64_t> key_id_of_copy(const std::string& folder) {
  HF_TRY(const Evidence log, open_mirror(folder, std::nullopt));
  HF_CHECK(log.require(0));
  // A log without private parts can be used although its bundles are damaged.
  return stored_key_id(folder, evidence::private_path(bundles_of(log.checkpoint.size).back())).value_or(0);
}

}  // namespace holdfast::succession
