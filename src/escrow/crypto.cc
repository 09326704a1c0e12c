#include "escrow/crypto.h"

#include <sodium.h>

#include <numeric>

#include "base/raw.h"

extern "C" {
#include <libgfshare.h>
}

namespace holdfast::escrow {
namespace {

constexpr std::size_t kNonceSize = crypto_aead_xchacha20poly1305_ietf_NPUBBYTES;
constexpr std::size_t kTagSize = crypto_aead_xchacha20poly1305_ietf_ABYTES;

using SharingContext = std::unique_ptr<gfshare_ctx, decltype(&gfshare_ctx_free)>;

/// libsodium picks its fastest code here, and libgfshare has no source of randomness by default.
void initialise() {
  static const bool is_ready = [] {
    gfshare_fill_rand = [](unsigned char* out, unsigned size) { random_bytes(out, size); };
    return sodium_init() >= 0;
  }();
  HF_ASSERT(is_ready);
}

unsigned char* writable(Bytes& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

/// Empty if the key is not on the curve.
Bytes encryption_key_of(const VerifierKey& key) {
  const std::string text = key.text();
  const Bytes typed = from_base64(text.substr(text.find('+', key.name().size() + 1) + 1)).value_or("");
  Bytes out(crypto_box_PUBLICKEYBYTES, '\0');
  return crypto_sign_ed25519_pk_to_curve25519(writable(out), raw_of(typed) + 1) == 0 ? out : Bytes();
}

Bytes bound_to_format(ByteView context) { return Bytes("escrow copy 2 ").append(context); }

}  // namespace

Digest digest_of(ByteView data, ByteView key) {
  initialise();
  Digest out;
  crypto_generichash(out.bytes.data(), Digest::kSize, raw_of(data), data.size(), raw_of(key), key.size());
  return out;
}

Bytes encrypt(const Key256& key, ByteView context, ByteView plain) {
  initialise();
  Bytes out(kNonceSize + plain.size() + kTagSize, '\0');
  random_bytes(out.data(), kNonceSize);
  crypto_aead_xchacha20poly1305_ietf_encrypt(writable(out) + kNonceSize, nullptr, raw_of(plain), plain.size(),
                                             raw_of(context), context.size(), nullptr, raw_of(out), raw_of(key.view()));
  return out;
}

Result<Bytes> decrypt(const Key256& key, ByteView context, ByteView sealed) {
  initialise();
  if (sealed.size() >= kNonceSize + kTagSize) {
    const ByteView body = sealed.substr(kNonceSize);
    Bytes out(body.size() - kTagSize, '\0');
    if (crypto_aead_xchacha20poly1305_ietf_decrypt(writable(out), nullptr, nullptr, raw_of(body), body.size(),
                                                   raw_of(context), context.size(), raw_of(sealed),
                                                   raw_of(key.view())) == 0) {
      return out;
    }
  }
  return fail(Code::corrupt, "escrow.undecryptable", "",
              "a part of the copy was altered, belongs to another store, or has a newer format; use the "
              "trustee's version of holdfast, or another keyholder's copy");
}

Bytes encrypt_keys(const Key256& secret, ByteView context, ByteView plain) {
  return encrypt(secret, bound_to_format(context), plain);
}

Result<Bytes> decrypt_keys(const Key256& secret, ByteView context, ByteView sealed) {
  if (auto plain = decrypt(secret, bound_to_format(context), sealed)) return plain;
  return decrypt(secret, context, sealed);
}

Result<Bytes> seal_to(const VerifierKey& recipient, ByteView plain) {
  initialise();
  const Bytes key = encryption_key_of(recipient);
  Bytes out(plain.size() + crypto_box_SEALBYTES, '\0');
  if (!key.empty() && crypto_box_seal(writable(out), raw_of(plain), plain.size(), raw_of(key)) == 0) return out;
  return fail(Code::invalid, "escrow.key.unusable", recipient.name(),
              "nothing can be encrypted to this key; replace it with one from 'holdfast key new'");
}

std::optional<Bytes> open_sealed(const SigningKey& key, ByteView sealed) {
  initialise();
  if (sealed.size() < crypto_box_SEALBYTES) return std::nullopt;
  Bytes signing_public(crypto_sign_PUBLICKEYBYTES, '\0'), signing_secret(crypto_sign_SECRETKEYBYTES, '\0');
  crypto_sign_seed_keypair(writable(signing_public), writable(signing_secret), raw_of(key.seed()));
  Key256 secret;
  crypto_sign_ed25519_sk_to_curve25519(secret.data(), raw_of(signing_secret));
  wipe(signing_secret);
  Bytes out(sealed.size() - crypto_box_SEALBYTES, '\0');
  const Bytes own = encryption_key_of(key.verifier());
  if (crypto_box_seal_open(writable(out), raw_of(sealed), sealed.size(), raw_of(own), secret.data()) != 0)
    return std::nullopt;
  return out;
}

std::vector<Key256> split_secret(const Key256& secret, unsigned count, unsigned threshold) {
  initialise();
  std::vector<unsigned char> numbers(count);
  std::iota(numbers.begin(), numbers.end(), static_cast<unsigned char>(1));  // Share 0 would be the secret itself.
  const SharingContext context(
      gfshare_ctx_init_enc(numbers.data(), count, static_cast<unsigned char>(threshold), Key256::kSize),
      gfshare_ctx_free);
  HF_ASSERT(context != nullptr);
  gfshare_ctx_enc_setsecret(context.get(), secret.copy().data());
  std::vector<Key256> out(count);
  for (unsigned i = 0; i < count; ++i)
    gfshare_ctx_enc_getshare(context.get(), static_cast<unsigned char>(i), out[i].data());
  return out;
}

Key256 join_secret(std::map<std::size_t, Key256> shares) {
  initialise();
  std::vector<unsigned char> numbers;
  numbers.reserve(shares.size());
  for (const auto& [position, share] : shares) numbers.push_back(static_cast<unsigned char>(position + 1));
  const SharingContext context(
      gfshare_ctx_init_dec(numbers.data(), static_cast<unsigned>(numbers.size()), Key256::kSize), gfshare_ctx_free);
  HF_ASSERT(context != nullptr);
  unsigned char next = 0;
  for (auto& [position, share] : shares) gfshare_ctx_dec_giveshare(context.get(), next++, share.data());
  Key256 out;
  gfshare_ctx_dec_extract(context.get(), out.data());
  return out;
}

}  // namespace holdfast::escrow
