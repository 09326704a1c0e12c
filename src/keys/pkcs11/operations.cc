#include "keys/pkcs11/operations.h"

#include <algorithm>
#include <string_view>

#include "keys/pkcs11/objects.h"
#include "keys/pkcs11/wrapping.h"

namespace holdfast::pkcs11 {
namespace {

constexpr std::size_t kPublicKeyBytes = 32;
constexpr std::size_t kSignatureBytesMax = 114;  // Ed448 keys have the same key type
constexpr CK_KEY_TYPE kEdwards = CKK_EC_EDWARDS;
/// CKA_EC_PARAMS names the curve in DER, by id-Ed25519 (RFC 8410, section 3) or by a PrintableString. A YubiHSM takes
/// only the string.
constexpr std::string_view kCurveOid = "\006\003\053\145\160", kCurveName = "\023\014edwards25519";

/// True if the token rejected the attributes, and so has created nothing.
bool is_template_refusal(CK_RV result) {
  return result == CKR_CURVE_NOT_SUPPORTED || result == CKR_DOMAIN_PARAMS_INVALID ||
         result == CKR_ATTRIBUTE_VALUE_INVALID || result == CKR_TEMPLATE_INCONSISTENT ||
         result == CKR_TEMPLATE_INCOMPLETE || result == CKR_ARGUMENTS_BAD;
}

/// Calls `create` with each spelling of the curve, until the token accepts one.
template <class Create>
CK_RV create_with_curve(const Create& create) {
  const CK_RV result = create(CK_ATTRIBUTE{CKA_EC_PARAMS, input(kCurveOid), kCurveOid.size()});
  return is_template_refusal(result) ? create(CK_ATTRIBUTE{CKA_EC_PARAMS, input(kCurveName), kCurveName.size()})
                                     : result;
}

Result<void> require_ed25519(Session& session, const Uri& uri, CK_MECHANISM_TYPE mechanism) {
  HF_TRY(const bool is_listed, session.has_mechanism(mechanism, uri));
  if (is_listed) return {};
  return unsuitable(uri, "the token does not offer Ed25519, so it cannot hold the log key");
}

Result<void> generate_signing_key(Session& session, const Uri& uri) {
  HF_CHECK(require_ed25519(session, uri, CKM_EDDSA));
  HF_CHECK(require_ed25519(session, uri, CKM_EC_EDWARDS_KEY_PAIR_GEN));
  const CK_RV result = create_with_curve([&](CK_ATTRIBUTE curve) {
    CK_MECHANISM how{CKM_EC_EDWARDS_KEY_PAIR_GEN, nullptr, 0};
    auto open = named(uri, {attribute(CKA_TOKEN, kYes), attribute(CKA_VERIFY, kYes), curve});
    auto secret = protected_key(uri, {attribute(CKA_SIGN, kYes)});
    CK_OBJECT_HANDLE key = CK_INVALID_HANDLE, public_key = CK_INVALID_HANDLE;
    return session.functions().C_GenerateKeyPair(session.handle(), &how, open.data(), open.size(), secret.data(),
                                                 secret.size(), &public_key, &key);
  });
  if (is_template_refusal(result)) return unsuitable(uri, "the token refused to generate an Ed25519 key");
  return check_mechanism(result, "C_GenerateKeyPair", "Ed25519", uri);
}

}  // namespace

Result<KeyFacts> describe_key(Session& session, const Uri& uri, KeyKind kind) {
  HF_TRY(const CK_OBJECT_HANDLE key, find_key(session, uri, kind));
  CK_KEY_TYPE type = 0;
  CK_BBOOL sensitive = CK_FALSE, extractable = CK_TRUE, local = CK_FALSE, never_extractable = CK_FALSE;
  HF_CHECK(read_attributes(
      session, uri, key,
      {attribute(CKA_KEY_TYPE, type), attribute(CKA_SENSITIVE, sensitive), attribute(CKA_EXTRACTABLE, extractable),
       attribute(CKA_LOCAL, local), attribute(CKA_NEVER_EXTRACTABLE, never_extractable)}));
  if (kind == KeyKind::wrapping) HF_CHECK(require_wrapping_type(session, uri, key));
  if (kind == KeyKind::signing && type != kEdwards) {
    return unsuitable(uri, "this is not an Ed25519 key; name another key, or a new label");
  }
  if (!sensitive && extractable) {
    return unsuitable(uri, "anyone with the PIN can read this key out of the token; use a key with CKA_SENSITIVE");
  }
  return KeyFacts{local && never_extractable};
}

Result<bool> is_name_unused(Session& session, const Uri& uri, KeyKind kind) {
  const auto found = describe_key(session, uri, kind);
  if (found) return false;
  if (!is_missing_key(found.error())) return std::unexpected(found.error());
  HF_TRY(const auto others, search(session, uri, named(uri, {})));
  if (others.empty()) return true;
  return unsuitable(uri, std::string("this name belongs to another kind of object in the token, not to an ") +
                             (kind == KeyKind::wrapping ? "AES-256 key" : "Ed25519 private key") +
                             "; name another key, or a new label");
}

Result<void> generate_key(Session& session, const Uri& uri, KeyKind kind) {
  return kind == KeyKind::wrapping ? generate_wrapping_key(session, uri) : generate_signing_key(session, uri);
}

Result<void> import_signing_key(Session& session, const Uri& uri, const Key256& seed) {
  HF_CHECK(require_ed25519(session, uri, CKM_EDDSA));
  const CK_RV result = create_with_curve([&](CK_ATTRIBUTE curve) {
    const CK_ATTRIBUTE value{CKA_VALUE, input(seed.view()), Key256::kSize};
    auto wanted = protected_key(uri, {attribute(CKA_CLASS, kPrivateClass), attribute(CKA_KEY_TYPE, kEdwards),
                                      attribute(CKA_SIGN, kYes), curve, value});
    CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
    return session.functions().C_CreateObject(session.handle(), wanted.data(), wanted.size(), &key);
  });
  if (is_template_refusal(result) || result == CKR_ACTION_PROHIBITED || result == CKR_FUNCTION_NOT_SUPPORTED) {
    return unsuitable(uri, "the token refused to import an Ed25519 private key, so it cannot hold this log's key");
  }
  auto created = check(result, "C_CreateObject", uri);
  if (!created) {
    created.error().what += ". If its policy forbids importing private keys, move only the root keys with --root-key";
  }
  return created;
}

Result<Bytes> read_public_key(Session& session, const Uri& uri) {
  HF_TRY(const CK_OBJECT_HANDLE key, find_object(session, uri, kPublicClass));
  Bytes point(128, '\0');
  CK_ATTRIBUTE wanted{CKA_EC_POINT, point.data(), point.size()};
  HF_CHECK(
      check(session.functions().C_GetAttributeValue(session.handle(), key, &wanted, 1), "C_GetAttributeValue", uri));
  point.resize(std::min<std::size_t>(wanted.ulValueLen, point.size()));
  // Tokens return either the bare key or a DER OCTET STRING around it.
  if (point.size() == kPublicKeyBytes + 2 && point.starts_with("\x04\x20")) point.erase(0, 2);
  if (point.size() != kPublicKeyBytes)
    return unsuitable(uri, "this is not an Ed25519 key; name another key, or a new label");
  return point;
}

Result<Bytes> sign_message(Session& session, const Uri& uri, ByteView message) {
  HF_TRY(const CK_OBJECT_HANDLE key, find_key(session, uri, KeyKind::signing));
  CK_MECHANISM how{CKM_EDDSA, nullptr, 0};  // without parameters it is pure Ed25519
  CK_FUNCTION_LIST& token = session.functions();
  HF_CHECK(check_mechanism(token.C_SignInit(session.handle(), &how, key), "C_SignInit", "Ed25519", uri));
  Bytes signature(kSignatureBytesMax, '\0');
  CK_ULONG size = signature.size();
  HF_CHECK(
      check(token.C_Sign(session.handle(), input(message), message.size(), input(signature), &size), "C_Sign", uri));
  return signature.substr(0, size);
}

}  // namespace holdfast::pkcs11
