#include "escrow/manifest.h"

#include "agreement/signing/succession.h"
#include "base/hash.h"
#include "escrow/titled_note.h"

namespace holdfast::escrow {
namespace {

constexpr std::string_view kManifestTitle = "Holdfast backup 1\n", kSecretsContext = "secrets";
constexpr std::size_t kSharesMax = 255;

std::unexpected<Error> malformed_manifest() {
  return fail(Code::invalid, "escrow.manifest.malformed", "",
              "this is not an intact manifest of a backup; use the file 'manifest' from a keyholder's copy");
}

}  // namespace

Bytes Secrets::seal(const Key256& secret) const {
  Bytes plain;
  plain.reserve((1 + root_keys.size()) * Key256::kSize);
  plain += transfer_key.view();
  for (const Key256& key : root_keys) plain += key.view();
  Bytes out = encrypt_keys(secret, kSecretsContext, plain);
  wipe(plain);
  return out;
}

Result<Secrets> Secrets::open(const Key256& secret, ByteView sealed) {
  HF_TRY(Bytes plain, decrypt_keys(secret, kSecretsContext, sealed));
  Secrets out;
  for (std::size_t at = 0; at + Key256::kSize <= plain.size(); at += Key256::kSize)
    std::copy_n(plain.data() + at, Key256::kSize, (at == 0 ? out.transfer_key : out.root_keys.emplace_back()).data());
  wipe(plain);
  return out;
}

Key256 handover_secret(const Key256& transfer_key) { return derive_key(transfer_key, "holdfast escrow handover"); }

Result<std::string> Manifest::sign(const Signer& log_key) const {
  boost::json::array listed;
  for (const Share& share : shares) {
    listed.push_back(boost::json::object{{"holder", share.holder},
                                         {"commitment", to_base64(share.commitment.view())},
                                         {"sealed", to_base64(share.sealed)}});
  }
  Note note = titled_note(kManifestTitle, {{"entry", entry},
                                           {"at", to_rfc3339(at)},
                                           {"digest", to_base64(digest.view())},
                                           {"key", key_id},
                                           {"first-file", first_file},
                                           {"final", is_final},
                                           {"secrets", to_base64(secrets)},
                                           {"threshold", threshold},
                                           {"shares", std::move(listed)},
                                           {"agreement", agreement}});
  HF_TRY(Bytes signature, log_key.sign(note.text));
  note.signatures.push_back({log_key.verifier().name(), log_key.verifier().id(), std::move(signature)});
  return note.encode();
}

Result<Manifest> Manifest::open(std::string_view text) {
  const Note note = Note::parse(text).value_or(Note{});
  const boost::json::value members = members_of(note, kManifestTitle);
  Manifest out;
  out.agreement = json_string(members, "agreement");
  out.plan = agreement::compile_signing_terms(Note::parse(out.agreement).value_or(Note{}).text).value_or(nullptr);
  if (!out.plan || !is_signed_by(note, out.plan->log)) return malformed_manifest();
  out.entry = json_count(members, "entry");
  out.at = from_rfc3339(json_string(members, "at")).value_or(0);
  out.digest = Hash::from(json_bytes(members, "digest")).value_or(Hash{});
  out.key_id = json_count(members, "key");
  out.first_file = json_count(members, "first-file");
  out.is_final = json_member(members, "final") == true;
  out.secrets = json_bytes(members, "secrets");
  out.threshold = json_count(members, "threshold");
  for (const boost::json::value& each : json_items(members, "shares")) {
    out.shares.push_back({json_text(each, "holder"), Hash::from(json_bytes(each, "commitment")).value_or(Hash{}),
                          json_bytes(each, "sealed")});
  }
  if (out.shares.size() > kSharesMax) return malformed_manifest();
  return out;
}

}  // namespace holdfast::escrow
