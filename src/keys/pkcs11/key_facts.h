#pragma once

#include "base/result.h"

namespace holdfast::pkcs11 {

enum class KeyKind : bool {
  wrapping,  ///< AES-256
  signing,   ///< Ed25519, used with CKM_EDDSA
};

/// What the token says of a key.
struct KeyFacts {
  bool was_generated_inside = false;  ///< CKA_LOCAL and CKA_NEVER_EXTRACTABLE
};

inline bool is_missing_key(const Error& error) { return error.slug == "hsm.key.missing"; }
inline bool is_other_key(const Error& error) { return error.slug == "hsm.key.other"; }
inline bool is_unsuitable(const Error& error) { return error.slug == "hsm.key.unsuitable"; }
inline bool is_token_error(const Error& error) { return error.slug.starts_with("hsm."); }

}  // namespace holdfast::pkcs11
