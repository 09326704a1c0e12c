#include "vault/keys/cipher.h"

#include <openssl/evp.h>

#include <chrono>
#include <climits>
#include <cstring>
#include <memory>

namespace holdfast::vault {
namespace {

struct ContextFree {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};

/// One context a thread, and the cipher looked up once: both cost more than sealing a small record.
EVP_CIPHER_CTX* thread_context() {
  thread_local const std::unique_ptr<EVP_CIPHER_CTX, ContextFree> context(EVP_CIPHER_CTX_new());
  HF_ASSERT(context);
  return context.get();
}

const EVP_CIPHER* aes_256_gcm() {
  static const EVP_CIPHER* const cipher = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  HF_ASSERT(cipher != nullptr);
  return cipher;
}

/// Naming the cipher again would make OpenSSL free the context's state and allocate another.
const EVP_CIPHER* cipher_to_set(const EVP_CIPHER_CTX* context) {
  return EVP_CIPHER_CTX_get0_cipher(context) != nullptr ? nullptr : aes_256_gcm();
}

thread_local unsigned cipher_scopes = 0;

const unsigned char* in(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }
unsigned char* at(Bytes& bytes, std::size_t offset) { return reinterpret_cast<unsigned char*>(bytes.data()) + offset; }

int length(ByteView bytes) {
  HF_ASSERT(bytes.size() <= INT_MAX);
  return static_cast<int>(bytes.size());
}

}  // namespace

Nonce next_nonce() {
  Nonce out;
  random_bytes(out.data(), out.size());
  const std::int64_t now = std::chrono::system_clock::now().time_since_epoch().count();
  for (std::size_t i = 0; i < sizeof now; ++i) out[i] ^= static_cast<unsigned char>(now >> 8 * i);
  return out;
}

void encrypt(const Key256& key, const Nonce& nonce, ByteView aad, ByteView plaintext, Bytes& out) {
  EVP_CIPHER_CTX* const context = thread_context();
  const CipherScope scope;
  const std::size_t begin = out.size();
  out.resize(begin + plaintext.size() + kTagBytes);
  int done = 0;
  bool fine = EVP_EncryptInit_ex2(context, cipher_to_set(context), in(key.view()), nonce.data(), nullptr) == 1;
  if (!aad.empty()) fine = fine && EVP_EncryptUpdate(context, nullptr, &done, in(aad), length(aad)) == 1;
  if (!plaintext.empty()) {
    fine = fine && EVP_EncryptUpdate(context, at(out, begin), &done, in(plaintext), length(plaintext)) == 1;
  }
  unsigned char* const tag = at(out, begin + plaintext.size());
  fine = fine && EVP_EncryptFinal_ex(context, tag, &done) == 1 &&
         EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) == 1;
  HF_ASSERT(fine);
}

bool decrypt(const Key256& key, const Nonce& nonce, ByteView aad, ByteView sealed, Bytes& out) {
  out.clear();
  if (sealed.size() < kTagBytes) return false;
  const ByteView ciphertext = sealed.substr(0, sealed.size() - kTagBytes);
  std::array<unsigned char, kTagBytes> tag;
  std::memcpy(tag.data(), sealed.data() + ciphertext.size(), kTagBytes);

  EVP_CIPHER_CTX* const context = thread_context();
  const CipherScope scope;
  out.resize(ciphertext.size());
  int done = 0;
  bool fine = EVP_DecryptInit_ex2(context, cipher_to_set(context), in(key.view()), nonce.data(), nullptr) == 1;
  if (!aad.empty()) fine = fine && EVP_DecryptUpdate(context, nullptr, &done, in(aad), length(aad)) == 1;
  if (!ciphertext.empty()) {
    fine = fine && EVP_DecryptUpdate(context, at(out, 0), &done, in(ciphertext), length(ciphertext)) == 1;
  }
  unsigned char none;
  fine = fine && EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag.data()) == 1 &&
         EVP_DecryptFinal_ex(context, &none, &done) == 1;
  if (!fine) wipe(out);  // what was decrypted is not authentic
  return fine;
}

CipherScope::CipherScope() { ++cipher_scopes; }

CipherScope::~CipherScope() {
  if (--cipher_scopes == 0) EVP_CIPHER_CTX_reset(thread_context());
}

void seal(const Key256& key, ByteView aad, ByteView plaintext, Bytes& out) {
  const Nonce nonce = next_nonce();
  out.reserve(out.size() + plaintext.size() + kSealBytes);
  out.append(reinterpret_cast<const char*>(nonce.data()), nonce.size());
  encrypt(key, nonce, aad, plaintext, out);
}

bool unseal(const Key256& key, ByteView aad, ByteView sealed, Bytes& out) {
  out.clear();
  if (sealed.size() < kSealBytes) return false;
  Nonce nonce;
  std::memcpy(nonce.data(), sealed.data(), kNonceBytes);
  return decrypt(key, nonce, aad, sealed.substr(kNonceBytes), out);
}

}  // namespace holdfast::vault
