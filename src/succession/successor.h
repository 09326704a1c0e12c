#pragma once

#include "escrow/manifest.h"
#include "succession/reporter.h"
#include "trustee/custody/offline_log.h"
#include "workdir/config/config.h"

namespace holdfast::succession {

/// Opens a key file, and asks for its passphrase if necessary.
using KeyLoader = std::function<Result<SigningKey>(const std::string& path)>;

/// The working directory of a trustee that takes over. No server can open its store until finish().
struct SuccessorDir {
  server::Config config;
  Note version;
  agreement::PlanPtr plan;  ///< of `version`
  VerifierKey log_key;
  std::string empty_checkpoint;  ///< signed with the log key, to ask witnesses whether they know it
  std::unique_ptr<storage::Store> store;
  std::unique_ptr<trustee::OfflineLog> log;

  /// Checks that the version names this directory's keys, and that its server could start.
  static Result<SuccessorDir> open(const std::string& dir, Note version, const SigningKey& key,
                                   const KeyLoader& load_key);
  /// Sets only `config`, `version` and `plan`, and writes nothing.
  static Result<SuccessorDir> read(const std::string& dir, Note version);
  /// The checks of open() that need no store.
  Result<void> check_keys(const SigningKey& key, const KeyLoader& load_key);
  bool has_adopted() const;
  /// Checks that the copied log leads to the version, and that the manifest belongs to that log.
  Result<void> check(const escrow::Manifest& manifest) const;
  /// Adds the predecessor's root keys before its own, as in an unfinished rotation.
  Result<void> add_root_keys(const escrow::Secrets& secrets) const;
  Result<void> finish() const;

  /// Warns of each witness that would refuse the new log key. conflict "takeover.witnesses" if the others are no
  /// quorum.
  Result<void> check_witnesses(const Reporter& reporter) const;
  /// Checks the files that the server needs for TLS.
  Result<void> check_tls() const;
  /// conflict "takeover.gap" if a witness has seen entries that the log lacks and the version does not declare.
  Result<void> require_gap_declared(const std::string& checkpoint) const;
};

}  // namespace holdfast::succession
