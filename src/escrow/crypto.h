#pragma once

#include <map>
#include <vector>

#include "base/note.h"
#include "base/secret.h"

namespace holdfast::escrow {

using Digest = Fixed<16, struct EscrowDigestTag>;
/// BLAKE2b, keyed unless `key` is empty.
Digest digest_of(ByteView data, ByteView key = {});

Bytes encrypt(const Key256& key, ByteView context, ByteView plain);
/// corrupt "escrow.undecryptable".
Result<Bytes> decrypt(const Key256& key, ByteView context, ByteView sealed);

/// For keys, under the secret of a transfer. The result is bound to the copy's format, so a release that would
/// misread the records cannot open it.
Bytes encrypt_keys(const Key256& secret, ByteView context, ByteView plain);
/// Opens keys of this format or an earlier one. corrupt "escrow.undecryptable".
Result<Bytes> decrypt_keys(const Key256& secret, ByteView context, ByteView sealed);

/// Encrypts to the holder of a signing key. invalid "escrow.key.unusable".
Result<Bytes> seal_to(const VerifierKey& recipient, ByteView plain);
/// Nothing if it is damaged or for another key. The caller wipes the result.
std::optional<Bytes> open_sealed(const SigningKey& key, ByteView sealed);

std::vector<Key256> split_secret(const Key256& secret, unsigned count, unsigned threshold);
/// `shares` are by their position in the result of split_secret. Too few give a wrong secret.
Key256 join_secret(std::map<std::size_t, Key256> shares);

}  // namespace holdfast::escrow
