// holdfast escrow fetch|check|release
#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/file.h"
#include "base/plain.h"
#include "cli/commands/custody/download.h"
#include "cli/commands/custody/log_copy.h"
#include "cli/commands/groups.h"
#include "cli/commands/orders/order.h"
#include "cli/evidence/evidence_place.h"
#include "cli/evidence/evidence_source.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/progress.h"
#include "cli/frame/signing_key.h"
#include "escrow/copy.h"
#include "escrow/shares.h"
#include "evidence/formats/private_bundle.h"
#include "ledger/governance/lineage.h"
#include "log_copy/update.h"
#include "verify/auditor.h"

namespace holdfast::cli {
namespace {

namespace fs = std::filesystem;

struct EscrowOptions {
  std::string folder, key, out;
  std::vector<std::string> versions;
  bool is_log_only = false;
  ClientOptions client;
};

std::vector<evidence::TileId> bundles_of(std::uint64_t size) {
  std::vector<evidence::TileId> out = evidence::tiles_of(size);
  std::erase_if(out, [](const evidence::TileId& id) { return !id.entries; });
  return out;
}

/// The private parts come first, because the mirror's checkpoint promises them. Returns the log's size.
Result<std::uint64_t> fetch_escrow_log(const EscrowOptions& options, Client& client, std::uint64_t& bytes) {
  const fs::path folder = options.folder;
  HF_TRY(const fetch::HttpOptions http, find_credentials(options.client));
  const std::string url = client.server() + "/log";
  std::optional<VerifierKey> key;
  if (const auto present = read_escrow_manifest(folder)) {
    HF_TRY(key, log_copy::log_key_since(*present, url, http));
  }
  HF_TRY(auto source, verify::Source::open(url, http));
  HF_TRY(const Evidence log, Evidence::read(std::move(source), url, key));
  // Bundles beyond the mirror may be left from a server whose history was refused.
  const auto mirror = log_copy::open_log_copy(folder / escrow::kMirrorFolder, Key256(), std::nullopt);
  const std::uint64_t kept = mirror ? mirror->checkpoint.size : 0;
  std::error_code ignored;
  std::vector<std::string> missing;
  for (const evidence::TileId& id : bundles_of(log.checkpoint.size)) {
    std::string path = evidence::private_path(id);
    if (id.number * evidence::kTileWidth + id.width > kept || !fs::exists(folder / path, ignored))
      missing.push_back(std::move(path));
  }
  for (const std::string& path : missing) {
    HF_TRY(const auto response, client.call("GET", "/v1/escrow/" + path));
    HF_CHECK(escrow::write_copy_file(folder / path, response.body));
    bytes += response.body.size();
  }
  HF_TRY(const log_copy::Copied copied,
         log_copy::update_copy(log, folder / escrow::kMirrorFolder, show_progress("log export", "tiles")));
  for (const std::string& path : missing) fs::remove_all(folder / (path + ".p"), ignored);
  bytes += copied.bytes;
  return log.checkpoint.size;
}

Result<int> fetch_escrow(const EscrowOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const Descriptor lock, escrow::lock_copy(options.folder));
  escrow::CopyUpdate update(options.folder);
  DownloadedStore backup;
  if (!options.is_log_only) {
    const auto present = read_escrow_manifest(options.folder);
    HF_TRY(const Bytes known, update.begin(present ? std::optional(*present) : std::nullopt));
    const auto take = [&](const escrow::Frame& frame) { return update.take(frame); };
    HF_TRY(backup, download_store(client, "/v1/escrow/backups", known, take));
  }
  // A server whose log does not extend the mirror must not replace a good backup.
  HF_TRY(std::uint64_t entries, fetch_escrow_log(options, client, backup.bytes));
  boost::json::object out{{"directory", options.folder}};
  if (!options.is_log_only) {
    HF_CHECK(update.commit(backup.manifest, backup.signed_text));
    HF_CHECK(client.call("POST", fmt::format("/v1/escrow/backups/{}/stored", backup.manifest.entry)));
    // Otherwise the copy would always lack that entry, and every succession would need a gap.
    HF_TRY(entries, fetch_escrow_log(options, client, backup.bytes));
    out["backup"] = backup.manifest.entry;
  }
  out["entries"] = entries;
  out["bytes"] = backup.bytes;
  const std::string stored = options.is_log_only ? "" : fmt::format("backup {} and ", backup.manifest.entry);
  as_json ? print_json(out)
          : print_line(fmt::format("{}: has {}{}; {} transferred", options.folder, stored,
                                   counted(entries, "log entry", "log entries"), size_text(backup.bytes)));
  return exit_ok;
}

/// Checks the mirror against its checkpoint, and that it has the documents and the private bundles.
Result<std::uint64_t> check_escrow_log(const fs::path& folder, const escrow::Manifest& manifest) {
  constexpr std::uint64_t kEntriesAtOnce = 1U << 16;
  HF_TRY(const VerifierKey key, log_copy::log_key_since(manifest, folder));
  HF_TRY(const Evidence log, log_copy::open_log_copy(folder / escrow::kMirrorFolder, Key256(), key));
  HF_CHECK(log.require(manifest.entry));
  const std::uint64_t size = log.checkpoint.size;
  ledger::Ledger ledger(verify::documents_of(*log.source));
  Progress progress("log", "entries", size);
  Result<void> admitted;
  for (std::uint64_t next = 0; next < size;) {
    HF_TRY(const evidence::HashReader hashes, log.hashes());
    HF_CHECK(log.visit_entries(next, std::min(size, next + kEntriesAtOnce), hashes, [&](ByteView leaf, ByteView) {
      const auto entry = evidence::Entry::decode(leaf);
      if (admitted) admitted = entry ? ledger.admit(*entry) : tl::unexpected(entry.error());
      if (admitted) ledger.apply(next, *entry);
      ++next;
    }));
    HF_CHECK(of_file(admitted, log.place));
    progress.update(next, next);
  }
  std::string lineage;
  for (const std::string& path : ledger::lineage_paths(ledger)) lineage += path + "\n";
  const fs::path lineage_file = folder / escrow::kMirrorFolder / ledger::kLineagePath;
  if (!read_file(lineage_file).value_or("").starts_with(lineage)) return escrow::damaged(lineage_file);
  for (const evidence::TileId& id : bundles_of(size)) {
    const std::string path = evidence::private_path(id);
    const Bytes bytes = read_file(folder / path).value_or("");
    const auto frame = escrow::parse_frame(bytes);
    if (!frame || frame->id != escrow::digest_of(path)) return escrow::damaged(folder / path);
  }
  return size;
}

Result<int> check_escrow(const EscrowOptions& options, bool as_json) {
  HF_TRY(const escrow::Manifest manifest, read_escrow_manifest(options.folder));
  std::string holder;
  if (!options.key.empty()) {
    HF_TRY(const SigningKey key, load_key(options.key));
    HF_TRY(const escrow::OwnShare share, escrow::open_own_share(manifest, key));
    holder = share.holder;
  }
  std::uint64_t bytes = 0;
  {
    Progress progress("backup", std::string(kBytesUnit), std::nullopt);
    HF_CHECK(escrow::read_backup(options.folder, manifest, [&](const escrow::Frame& frame) {
      bytes += frame.encoded.size();
      progress.update(bytes, bytes);
      return Result<void>();
    }));
  }
  HF_TRY(const std::uint64_t entries, check_escrow_log(options.folder, manifest));
  if (as_json) {
    print_json(boost::json::object{{"backup", manifest.entry},
                                   {"at", to_rfc3339(manifest.at)},
                                   {"bytes", bytes},
                                   {"entries", entries},
                                   {"threshold", manifest.threshold},
                                   {"share_checked", !holder.empty()}});
    return exit_ok;
  }
  print_line(fmt::format("{}: intact. Backup {} from {} ({}), and {}. Any {} of {} keyholders can open it.",
                         options.folder, manifest.entry, to_rfc3339(manifest.at), size_text(bytes),
                         counted(entries, "log entry", "log entries"), manifest.threshold, manifest.shares.size()));
  print_line(holder.empty() ? "To check your share too, add --key with your signing key."
                            : fmt::format("The share of {} matches the manifest.", holder));
  return exit_ok;
}

Result<int> release_escrow_share(const EscrowOptions& options, bool as_json) {
  std::vector<std::string> inputs = options.versions;
  inputs.insert(inputs.end(), {options.key, options.folder, options.folder + "/manifest"});
  HF_CHECK(require_output(options.out, inputs));
  HF_TRY(const escrow::Manifest manifest, read_escrow_manifest(options.folder));
  std::vector<Note> versions;
  for (const std::string& path : options.versions) {
    HF_TRY(versions.emplace_back(), read_signed_note(path));
  }
  HF_TRY(const SigningKey key, load_key(options.key));
  HF_TRY(const escrow::ReleasedShare share, escrow::release_share(manifest, versions, key));
  HF_CHECK(write_output(options.out, share.text));
  const std::string& successor = share.version->parties[share.version->trustee()].name;
  as_json ? print_json(boost::json::object{{"file", options.out}, {"backup", manifest.entry}, {"to", successor}})
          : print_line(fmt::format("{}: your share of backup {} from {}. Only {}, the trustee of version {}, can open "
                                   "it. Send it only if version {} is the last one that was adopted.",
                                   options.out, manifest.entry, to_rfc3339(manifest.at), successor,
                                   share.version->version, share.version->version - 1));
  return exit_ok;
}

}  // namespace

void add_escrow(CLI::App& program, Session& session) {
  const auto options = std::make_shared<EscrowOptions>();
  CLI::App* group = add_group(program, "escrow", "Keep encrypted backups as a keyholder, and release your share");
  CLI::App* fetching = add_command(*group, session, "fetch", "Update your encrypted copy of the store and the log",
                                   "  holdfast escrow fetch /srv/escrow --as treasury\n"
                                   "  holdfast escrow fetch /srv/escrow --as treasury --log-only",
                                   [&session, options] { return fetch_escrow(*options, session.json); });
  fetching->add_option("COPY", options->folder, "Directory of the copy")->required();
  fetching->add_flag("--log-only", options->is_log_only, "Fetch only the new log entries");
  add_client_options(*fetching, options->client);

  CLI::App* checking = add_command(*group, session, "check", "Check that a copy is intact, without opening it",
                                   "  holdfast escrow check /srv/escrow --key treasury.key\n"
                                   "  holdfast escrow check /srv/escrow --json",
                                   [&session, options] { return check_escrow(*options, session.json); });
  checking->add_option("COPY", options->folder, "Directory of the copy")->required();
  checking->add_option("--key,-k", options->key, "Your private signing key, to check your share too");

  add_rehearsal_order(*group, session);

  CLI::App* releasing = add_command(
      *group, session, "release", "Encrypt your share of a backup to the successor that a signed version names",
      "  holdfast escrow release /srv/escrow --agreement next.signed --key treasury.key -o treasury.share\n"
      "  holdfast escrow release manifest --agreement v4.signed --agreement v5.signed -k agent.key -o agent.share",
      [&session, options] { return release_escrow_share(*options, session.json); });
  releasing->add_option("MANIFEST", options->folder, "The copy that the successor uses, or its manifest")->required();
  releasing
      ->add_option("--agreement", options->versions, "Signed version; repeat for each one since the backup, in order")
      ->required()
      ->allow_extra_args(false);
  releasing->add_option("--output,-o", options->out, "File for the encrypted share")->required();
  add_signing_key_option(*releasing, "--key,-k", options->key);
}

}  // namespace holdfast::cli
