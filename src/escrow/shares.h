#pragma once

#include "escrow/manifest.h"

namespace holdfast::escrow {

std::optional<VerifierKey> key_of_party(const agreement::Plan& plan, std::string_view name);

/// Splits `secret` among the keyholders, and adds their shares to the manifest.
Result<void> deal_shares(const agreement::Plan& plan, const agreement::Escrow& terms, const Key256& secret,
                         Manifest& manifest);

struct OwnShare {
  std::string holder;
  Key256 value;
};
/// Errors: invalid "escrow.share.none"; corrupt "escrow.share.wrong".
Result<OwnShare> open_own_share(const Manifest& manifest, const SigningKey& key);

struct ReleasedShare {
  std::string text;
  agreement::PlanPtr version;  ///< Only its trustee can open the share.
};
/// `versions` are the signed versions after the manifest's, in order. The last must name a successor.
/// Errors: those of open_own_share, check_quorum and check_succession.
Result<ReleasedShare> release_share(const Manifest& manifest, std::span<const Note> versions, const SigningKey& key);
/// The caller has checked that the signed `document` allows this. Errors: those of open_own_share.
Result<std::string> release_share_to(const Manifest& manifest, const VerifierKey& recipient, const Hash& document,
                                     const SigningKey& key);

/// Collects released shares at the successor. Borrows both.
class ShareCollector {
 public:
  ShareCollector(const Manifest& manifest, const SigningKey& successor) : manifest_(manifest), successor_(successor) {}
  /// Errors: invalid "escrow.share.damaged", ".stale", ".recipient", ".repeated"; corrupt "escrow.share.wrong".
  Result<void> add(std::string_view text);
  /// refused "escrow.shares.few".
  Result<Key256> finish() &&;

 private:
  const Manifest& manifest_;
  const SigningKey& successor_;
  std::map<std::size_t, Key256> shares_;
};

}  // namespace holdfast::escrow
