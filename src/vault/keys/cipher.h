#pragma once

#include <array>

#include "base/bytes.h"
#include "base/secret.h"

namespace holdfast::vault {

inline constexpr std::size_t kNonceBytes = 12;
inline constexpr std::size_t kTagBytes = 16;
/// What sealing adds to a plaintext.
inline constexpr std::size_t kSealBytes = kNonceBytes + kTagBytes;
using Nonce = std::array<unsigned char, kNonceBytes>;

/// 96 bits drawn from the kernel for this one call (NIST SP 800-38D, 8.2.2). Nothing of it is kept in memory, where a
/// machine that goes back to a snapshot would find it again and use it for other data. The kernel draws anew after such
/// a step as soon as the hypervisor tells of it (VM Generation ID), else within a minute; for that minute the clock, in
/// nanoseconds, is mixed in. Under one key the odds of a repeat are below 2^-32 for up to 2^32 seals (8.3).
Nonce next_nonce();

/// While one exists, the thread reuses its cipher context, which saves a third of a small seal. The last key schedule
/// is wiped when the outermost one ends.
class CipherScope {
 public:
  CipherScope();
  CipherScope(const CipherScope&) = delete;
  CipherScope& operator=(const CipherScope&) = delete;
  ~CipherScope();
};

/// AES-256-GCM (NIST SP 800-38D) under a fresh nonce. Appends nonce, ciphertext and tag to `out`. Thread-safe, as
/// all here; the key schedule is wiped before return, except within a CipherScope.
void seal(const Key256& key, ByteView aad, ByteView plaintext, Bytes& out);
/// Replaces `out` by the plaintext; false, and nothing in `out`, unless key, aad and bytes are those of a seal.
[[nodiscard]] bool unseal(const Key256& key, ByteView aad, ByteView sealed, Bytes& out);

/// The two halves with a nonce of the caller's; for published vectors. `sealed` is ciphertext and tag.
void encrypt(const Key256& key, const Nonce& nonce, ByteView aad, ByteView plaintext, Bytes& out);
[[nodiscard]] bool decrypt(const Key256& key, const Nonce& nonce, ByteView aad, ByteView sealed, Bytes& out);

}  // namespace holdfast::vault
