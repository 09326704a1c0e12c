#include "escrow/shares.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/agreement.h"
#include "agreement/signing/succession.h"
#include "base/hash.h"
#include "escrow/titled_note.h"

namespace holdfast::escrow {
namespace {

constexpr std::string_view kShareTitle = "Holdfast share 1\n";

Hash commitment_to(ByteView share) { return sha256({kShareTitle, share}); }

/// A box holds a share, and the hash of the document that decides about it.
Result<Bytes> box_share(const Key256& share, const Hash& document, const VerifierKey& recipient) {
  Bytes plain = Bytes(document.view()).append(share.view());
  auto out = seal_to(recipient, plain);
  wipe(plain);
  return out;
}

/// Without `version`, any is accepted.
Result<Key256> unbox_share(const SigningKey& key, ByteView box, const Manifest::Share& listed, ByteView version = {}) {
  Bytes plain = open_sealed(key, box).value_or("");
  auto share = Key256::from(ByteView(plain).substr(std::min(plain.size(), Hash::kSize)));
  const bool is_right = share && plain.starts_with(version) && commitment_to(share->view()) == listed.commitment;
  wipe(plain);
  if (is_right) return share;
  return fail(Code::corrupt, "escrow.share.wrong", listed.holder,
              "this keyholder's share does not match the manifest; use another keyholder's share, or another backup");
}

}  // namespace

std::optional<VerifierKey> key_of_party(const agreement::Plan& plan, std::string_view name) {
  const auto party = plan.find_party(name);
  return party ? plan.parties[*party].key : std::nullopt;
}

Result<void> deal_shares(const agreement::Plan& plan, const agreement::Escrow& terms, const Key256& secret,
                         Manifest& manifest) {
  const auto shares = split_secret(secret, static_cast<unsigned>(terms.keyholders.size()), terms.threshold);
  manifest.threshold = terms.threshold;
  for (std::size_t i = 0; i < shares.size(); ++i) {
    HF_TRY(Bytes box, box_share(shares[i], plan.hash, plan.parties[terms.keyholders[i]].key.value_or(VerifierKey())));
    manifest.shares.push_back(
        {plan.parties[terms.keyholders[i]].name, commitment_to(shares[i].view()), std::move(box)});
  }
  return {};
}

Result<OwnShare> open_own_share(const Manifest& manifest, const SigningKey& key) {
  for (const Manifest::Share& listed : manifest.shares) {
    if (key_of_party(*manifest.plan, listed.holder) != key.verifier()) continue;
    HF_TRY(Key256 value, unbox_share(key, listed.sealed, listed, manifest.plan->hash.view()));
    return OwnShare{listed.holder, std::move(value)};
  }
  return fail(Code::invalid, "escrow.share.none", key.verifier().name(),
              "this backup has no share for this key; give the signing key that a keyholder had when it was made");
}

Result<ReleasedShare> release_share(const Manifest& manifest, std::span<const Note> versions, const SigningKey& key) {
  HF_ASSERT(!versions.empty());
  agreement::PlanPtr plan = manifest.plan;
  for (const Note& version : versions) {
    HF_TRY(agreement::PlanPtr next, agreement::compile_signing_terms(version.text));
    HF_CHECK(&version == &versions.back() ? agreement::check_succession(*plan, *next, version)
                                          : agreement::check_quorum(*plan, *next, version));
    plan = std::move(next);
  }
  const VerifierKey successor = plan->parties[plan->trustee()].key.value_or(VerifierKey());
  HF_TRY(std::string text, release_share_to(manifest, successor, plan->hash, key));
  return ReleasedShare{std::move(text), std::move(plan)};
}

Result<std::string> release_share_to(const Manifest& manifest, const VerifierKey& recipient, const Hash& document,
                                     const SigningKey& key) {
  HF_TRY(const OwnShare own, open_own_share(manifest, key));
  HF_TRY(const Bytes box, box_share(own.value, document, recipient));
  Note note = titled_note(
      kShareTitle,
      {{"holder", own.holder}, {"backup", manifest.entry}, {"to", recipient.text()}, {"sealed", to_base64(box)}});
  note.sign(key);
  return note.encode();
}

Result<void> ShareCollector::add(std::string_view text) {
  const Note note = Note::parse(text).value_or(Note{});
  const boost::json::value members = members_of(note, kShareTitle);
  const std::string holder = json_text(members, "holder");
  const auto listed = std::ranges::find(manifest_.shares, holder, &Manifest::Share::holder);
  if (listed == manifest_.shares.end() || !is_signed_by(note, key_of_party(*manifest_.plan, holder))) {
    return fail(Code::invalid, "escrow.share.damaged", holder,
                "this is not an intact share from a keyholder of this backup; ask for the file that 'holdfast escrow "
                "release' wrote, as an attachment");
  }
  if (const std::uint64_t backup = json_count(members, "backup"); backup != manifest_.entry) {
    return fail(Code::invalid, "escrow.share.stale", holder,
                fmt::format("this share opens backup {}, but the copy is backup {}; send the copy's manifest to this "
                            "keyholder, and ask for a new share",
                            backup, manifest_.entry));
  }
  if (json_string(members, "to") != successor_.verifier().text()) {
    return fail(Code::invalid, "escrow.share.recipient", holder,
                "this share was released to another party, whose key is " + json_text(members, "to"));
  }
  // Signing the version again to declare a gap must not need new shares.
  HF_TRY(Key256 share, unbox_share(successor_, json_bytes(members, "sealed"), *listed));
  if (shares_.emplace(listed - manifest_.shares.begin(), std::move(share)).second) return {};
  return fail(Code::invalid, "escrow.share.repeated", holder, "this keyholder's share was given twice");
}

Result<Key256> ShareCollector::finish() && {
  if (!shares_.empty() && shares_.size() >= manifest_.threshold) return join_secret(std::move(shares_));
  std::vector<std::string> missing;
  for (std::size_t i = 0; i < manifest_.shares.size(); ++i) {
    if (!shares_.contains(i)) missing.push_back(manifest_.shares[i].holder);
  }
  return fail(Code::refused, "escrow.shares.few", "",
              fmt::format("this backup needs {} shares, but got {}; add --share with a file from {}",
                          manifest_.threshold, shares_.size(), fmt::join(missing, " or ")));
}

}  // namespace holdfast::escrow
