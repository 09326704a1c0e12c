#include "succession/opened_copy.h"

#include "base/of_file.h"
#include "escrow/copy.h"
#include "escrow/receiver.h"
#include "escrow/shares.h"
#include "succession/download.h"
#include "succession/restore.h"

namespace holdfast::succession {

Result<OpenedCopy> OpenedCopy::open(const std::string& folder, std::span<const std::string> shares,
                                    const SigningKey& key) {
  OpenedCopy out;
  out.folder = folder;
  HF_TRY(out.manifest, read_manifest(folder));
  escrow::ShareCollector collector(out.manifest, key);
  for (const std::string& path : shares) {
    HF_TRY(const std::string text, read_note_text(path));
    HF_CHECK(of_file(collector.add(text), path));
  }
  HF_TRY(out.secret, std::move(collector).finish());
  HF_TRY(out.secrets, escrow::Secrets::open(out.secret, out.manifest.secrets));
  return out;
}

Result<log_copy::Evidence> OpenedCopy::import_log(const std::string& from, trustee::OfflineLog& log,
                                                  const Reporter& reporter) const {
  HF_TRY(const VerifierKey key, log_copy::log_key_since(manifest, from));
  HF_TRY(log_copy::Evidence copy, log_copy::open_log_copy(from, secrets.transfer_key, key));
  HF_CHECK(log_copy::append_missing(log, copy, reporter.progress("log", "entries")));
  return copy;
}

Result<std::uint64_t> OpenedCopy::restore(storage::Store& store, bool skips_damaged_files,
                                          const Reporter& reporter) const {
  escrow::Receiver receiver(store, secrets.transfer_key, secret);
  HF_CHECK(receiver.begin());
  const auto progress = reporter.progress("store", "bytes");
  std::uint64_t bytes = 0, units = 0;
  const auto take = [&](const escrow::Frame& frame) {
    ++units;
    progress(bytes += frame.encoded.size(), 0);
    return receiver.take(frame);
  };
  const auto on_damage = [&](const std::string& path) -> Result<void> {
    const bool is_file = receiver.has_reached_files() || (manifest.first_file > 0 && units >= manifest.first_file);
    if (is_file && skips_damaged_files) return receiver.skip_file_piece();
    auto error = escrow::damaged(path);
    if (is_file)
      error.error().what += ". It holds a piece of a file: takeover's --skip-damaged-files recovers the rest";
    return error;
  };
  HF_CHECK(escrow::read_backup(folder, manifest, take, on_damage));
  HF_CHECK(receiver.finish(manifest.digest));
  return bytes;
}

Result<void> require_log_of(const escrow::Manifest& manifest, const trustee::OfflineLog& log) {
  const auto& adoptions = log.ledger().adoptions();
  const bool has_version = std::ranges::count(adoptions, manifest.plan->hash, &ledger::Ledger::Adoption::document) > 0;
  if (has_version && manifest.entry < log.log().size()) return {};
  return fail(Code::conflict, "takeover.log", "",
              "the log is older than the backup, or belongs to another store; use one keyholder's whole copy");
}

}  // namespace holdfast::succession
