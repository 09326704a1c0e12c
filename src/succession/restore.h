// Continues a store's log from another copy of it.
#pragma once

#include <boost/json/fwd.hpp>

#include "audit/log_copy/evidence.h"
#include "base/secret.h"
#include "escrow/manifest.h"
#include "trustee/custody/offline_log.h"
#include "workdir/client.h"

namespace holdfast::log_copy {

bool is_escrow_copy(const std::string& folder);
/// Opens an auditor's or a keyholder's copy. It borrows `transfer_key`, which only the latter needs.
Result<Evidence> open_log_copy(const std::string& folder, const Key256& transfer_key, std::optional<VerifierKey> key);
/// The log's key as the signed versions since this backup name it. `place` is a copy's folder, or a log's URL.
Result<VerifierKey> log_key_since(const escrow::Manifest& backup, const std::string& place,
                                  const fetch::HttpOptions& http = {});
/// As open_log_copy, for the log of the server that hands over.
Result<Evidence> open_served_log(const ClientOptions& server, const Key256& transfer_key, const VerifierKey& key);

/// Appends the entries that `log` lacks. Errors: conflict "evidence.copy.other"; invalid "evidence.copy.public".
Result<void> append_missing(trustee::OfflineLog& log, const Evidence& copy, const OnProgress& progress);

/// Counts the writes in the entries from `first` on, by collection and party.
Result<boost::json::array> writes_since(const evidence::Log& log, std::uint64_t first);

}  // namespace holdfast::log_copy
