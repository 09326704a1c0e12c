#pragma once

#include <initializer_list>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "keys/pkcs11/key_facts.h"
#include "keys/pkcs11/session.h"

// Attribute templates, and the search for a key. For this library only.
namespace holdfast::pkcs11 {

inline constexpr CK_BBOOL kYes = CK_TRUE, kNo = CK_FALSE;
inline constexpr CK_OBJECT_CLASS kSecretClass = CKO_SECRET_KEY, kPrivateClass = CKO_PRIVATE_KEY,
                                 kPublicClass = CKO_PUBLIC_KEY;

/// PKCS#11 declares its inputs without const.
inline CK_BYTE* input(ByteView bytes) { return reinterpret_cast<CK_BYTE*>(const_cast<char*>(bytes.data())); }

/// Points at `held`, which must outlive the call that gets the attribute.
template <class T>
CK_ATTRIBUTE attribute(CK_ATTRIBUTE_TYPE type, const T& held) {
  return {type, const_cast<T*>(&held), sizeof held};
}

/// `attributes`, and the label and id that the URI gives.
std::vector<CK_ATTRIBUTE> named(const Uri& uri, std::initializer_list<CK_ATTRIBUTE> attributes);
/// The same for a key that stays in the token.
std::vector<CK_ATTRIBUTE> protected_key(const Uri& uri, std::initializer_list<CK_ATTRIBUTE> attributes);

/// invalid "hsm.key.unsuitable".
std::unexpected<Error> unsuitable(const Uri& uri, std::string what);
/// As check(), but a token that lacks the algorithm is no passing failure.
Result<void> check_mechanism(CK_RV result, const char* function, const char* algorithm, const Uri& uri);

/// Returns at most two of the objects that have these attributes.
Result<std::vector<CK_OBJECT_HANDLE>> search(Session& session, const Uri& uri, std::vector<CK_ATTRIBUTE> wanted);
/// The one object of this class that the URI names. Errors: invalid "hsm.key.missing", "hsm.key.unsuitable".
Result<CK_OBJECT_HANDLE> find_object(Session& session, const Uri& uri, CK_OBJECT_CLASS object_class);
Result<CK_OBJECT_HANDLE> find_key(Session& session, const Uri& uri, KeyKind kind);
/// An attribute that the token does not know keeps its value.
Result<void> read_attributes(Session& session, const Uri& uri, CK_OBJECT_HANDLE key, std::vector<CK_ATTRIBUTE> wanted);

}  // namespace holdfast::pkcs11
