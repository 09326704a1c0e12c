#pragma once

#include "config/config.h"
#include "escrow/manifest.h"
#include "trustee/custody/offline_log.h"

namespace holdfast::cli {

/// The working directory of a trustee that takes over. No server can open its store until finish().
struct SuccessorDir {
  server::Config config;
  Note version;
  agreement::PlanPtr plan;  ///< of `version`
  VerifierKey log_key;
  std::unique_ptr<storage::Store> store;
  std::unique_ptr<trustee::OfflineLog> log;

  /// Checks that the version names this directory's keys, and that its server could start.
  static Result<SuccessorDir> open(const std::string& dir, const std::string& version_path, const SigningKey& key);
  bool has_adopted() const;
  /// Checks that the copied log leads to the version, and that the manifest belongs to that log.
  Result<void> check(const escrow::Manifest& manifest) const;
  /// Adds the predecessor's root keys before its own, as in an unfinished rotation.
  Result<void> add_root_keys(const escrow::Secrets& secrets) const;
  Result<void> finish() const;

  /// Warns of each witness that will not learn the new key by itself.
  void warn_of_witnesses() const;
  /// conflict "takeover.gap" if a witness has seen entries that the log lacks and the version does not declare.
  Result<void> require_gap_declared(const std::string& checkpoint) const;
};

}  // namespace holdfast::cli
