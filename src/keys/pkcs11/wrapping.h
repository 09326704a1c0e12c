#pragma once

#include "base/bytes.h"
#include "base/secret.h"
#include "keys/pkcs11/session.h"

// The wrapping key, and the three mechanisms that tokens offer for it. README.md has the formats.
namespace holdfast::pkcs11 {

/// Fails unless the key has a type and size that one of the mechanisms takes.
Result<void> require_wrapping_type(Session& session, const Uri& uri, CK_OBJECT_HANDLE key);
/// Generates a key for the best mechanism that the token lists.
Result<void> generate_wrapping_key(Session& session, const Uri& uri);
Result<Bytes> wrap_key(Session& session, const Uri& uri, const Key256& key, ByteView context);
Result<Key256> unwrap_key(Session& session, const Uri& uri, ByteView wrapped, ByteView context);

}  // namespace holdfast::pkcs11
