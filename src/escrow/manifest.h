#pragma once

#include "agreement/plan.h"
#include "base/signer.h"
#include "escrow/crypto.h"

namespace holdfast::escrow {

/// What the secret of a transfer opens, besides the units of keys.
struct Secrets {
  Key256 transfer_key;
  std::vector<Key256> root_keys;  ///< oldest first

  Bytes seal(const Key256& secret) const;
  static Result<Secrets> open(const Key256& secret, ByteView sealed);
};

Key256 handover_secret(const Key256& transfer_key);

/// The trustee's signed description of one transfer.
struct Manifest {
  struct Share {
    std::string holder;
    Hash commitment;
    Bytes sealed;
  };

  std::uint64_t entry = 0;  ///< The snapshot was taken after this entry of the log.
  UnixMillis at = 0;
  Hash digest;
  std::uint64_t key_id = 0;      ///< of the transfer key
  std::uint64_t first_file = 0;  ///< how many units precede those of files; 0 in manifests of earlier releases
  bool is_final = false;         ///< The trustee had stopped writing.
  Bytes secrets;
  std::uint64_t threshold = 0;
  std::vector<Share> shares;
  std::string agreement;    ///< the signed version in force
  agreement::PlanPtr plan;  ///< its signing terms; set by open()

  Result<std::string> sign(const Signer& log_key) const;
  /// Checks the signature against the log key in the manifest's own agreement. invalid "escrow.manifest.malformed".
  static Result<Manifest> open(std::string_view text);
};

}  // namespace holdfast::escrow
