#pragma once

#include "escrow/manifest.h"
#include "ledger/governance/rehearsal.h"
#include "succession/reporter.h"
#include "workdir/client.h"

namespace holdfast::succession {

/// Checks the order against the newest version in `log`. Errors: those of check_rehearsal_order; refused
/// "escrow.rehearsal.unlogged", "party.suspended".
Result<ledger::RehearsalOrder> check_logged_order(const Note& order, const log_copy::Evidence& log,
                                                  const escrow::Manifest& manifest, const Reporter& reporter);

struct RehearsalOptions {
  std::string copy;
  std::string scratch;  ///< the folder in which the temporary store is created
  std::vector<std::string> shares;
  Note order;
  ClientOptions server;
  Reporter reporter;
};

struct Rehearsal {
  std::uint64_t backup = 0, entries = 0;
  std::uint64_t people = 0, records = 0, files = 0, file_bytes = 0, snapshots = 0;  ///< that were decrypted
  std::uint64_t lost_files = 0;  ///< whose loss the trustee has accepted
  /// People with a logged deposit and no record. Removal, expiry and an earlier restore can explain that.
  std::uint64_t without_records = 0;
};

/// Restores the copy into a temporary store, checks it, deletes it, and logs the result. Once the shares have opened
/// the copy, any error is logged as a failed rehearsal. Call it before the process starts a thread.
Result<Rehearsal> rehearse(const RehearsalOptions& options, const SigningKey& key);

}  // namespace holdfast::succession
