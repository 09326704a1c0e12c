#pragma once

#include "base/bytes.h"
#include "base/secret.h"
#include "keys/pkcs11/key_facts.h"
#include "keys/pkcs11/session.h"

// The PKCS#11 calls behind the methods of Tokens, which documents them.
namespace holdfast::pkcs11 {

Result<KeyFacts> describe_key(Session& session, const Uri& uri, KeyKind kind);
Result<bool> is_name_unused(Session& session, const Uri& uri, KeyKind kind);
Result<void> generate_key(Session& session, const Uri& uri, KeyKind kind);
Result<void> import_signing_key(Session& session, const Uri& uri, const Key256& seed);
Result<Bytes> read_public_key(Session& session, const Uri& uri);
Result<Bytes> sign_message(Session& session, const Uri& uri, ByteView message);

}  // namespace holdfast::pkcs11
