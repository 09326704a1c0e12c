// Fetches and checks a keyholder's copy. Neither opens it.
#pragma once

#include "escrow/manifest.h"
#include "ledger/ledger.h"
#include "succession/reporter.h"
#include "workdir/client.h"

namespace holdfast::succession {

struct Fetched {
  std::optional<std::uint64_t> backup;
  std::uint64_t entries = 0, bytes = 0;
};
/// After the transfer key has changed, it replaces the copy's backup even if `is_log_only`.
Result<Fetched> fetch_copy(const std::string& folder, const ClientOptions& server, bool is_log_only,
                           const Reporter& reporter);

struct CheckedCopy {
  std::uint64_t bytes = 0, entries = 0;
  /// The keyholders whose shares are for the keys that they have in the log's newest version, and the others.
  std::vector<std::string> current_keys, former_keys;
};
Result<CheckedCopy> check_copy(const std::string& folder, const escrow::Manifest& manifest, const Reporter& reporter);

/// The public log in a keyholder's copy.
Result<log_copy::Evidence> open_public_log(const std::string& folder, const escrow::Manifest& manifest);
/// Checks that `log` is the backup's, and that its entries follow the rules. The result borrows `log`.
Result<ledger::Ledger> replay_log(const log_copy::Evidence& log, const escrow::Manifest& manifest,
                                  const Reporter& reporter);
/// The signed text of the last version that the copy's log has adopted.
Result<std::string> agreement_in_copy(const std::string& folder, const Reporter& reporter);
/// The id of the transfer key that encrypts the private parts of a copy's log.
Result<std::uint64_t> key_id_of_copy(const std::string& folder);

}  // namespace holdfast::succession
