#include "pkcs11/operations.h"

#include <p11-kit/uri.h>

#include <array>
#include <initializer_list>

namespace holdfast::pkcs11 {
namespace {

constexpr std::size_t kIvBytes = 12, kTagBytes = 16, kPublicKeyBytes = 32, kSignatureBytes = 64;
constexpr std::size_t kWrappedBytes = kIvBytes + Key256::kSize + kTagBytes;
/// id-Ed25519 (RFC 8410, section 3) in DER.
constexpr std::array<unsigned char, 5> kEd25519Oid{0x06, 0x03, 0x2b, 0x65, 0x70};
constexpr CK_BBOOL kYes = CK_TRUE, kNo = CK_FALSE;
constexpr CK_OBJECT_CLASS kSecretClass = CKO_SECRET_KEY, kPrivateClass = CKO_PRIVATE_KEY, kPublicClass = CKO_PUBLIC_KEY;
constexpr CK_KEY_TYPE kAes = CKK_AES, kEdwards = CKK_EC_EDWARDS;
constexpr CK_ULONG kAesBytes = Key256::kSize;
/// CKR_AEAD_DECRYPT_FAILED of PKCS#11 3.0, which p11-kit 0.24 does not define.
constexpr CK_RV kAeadDecryptFailed = 0x35;

// PKCS#11 declares its inputs without const.
CK_BYTE* input(ByteView bytes) { return reinterpret_cast<CK_BYTE*>(const_cast<char*>(bytes.data())); }

/// Points at `held`, which must outlive the call that gets the attribute.
template <class T>
CK_ATTRIBUTE attribute(CK_ATTRIBUTE_TYPE type, const T& held) {
  return {type, const_cast<T*>(&held), sizeof held};
}

/// `attributes`, and the label and id that the URI gives.
std::vector<CK_ATTRIBUTE> named(const Uri& uri, std::initializer_list<CK_ATTRIBUTE> attributes) {
  std::vector<CK_ATTRIBUTE> out(attributes);
  for (const CK_ATTRIBUTE_TYPE type : {CKA_LABEL, CKA_ID}) {
    if (const CK_ATTRIBUTE* given = p11_kit_uri_get_attribute(uri.parsed(), type)) out.push_back(*given);
  }
  return out;
}

/// For a key that stays in the token.
std::vector<CK_ATTRIBUTE> protected_key(const Uri& uri, std::initializer_list<CK_ATTRIBUTE> attributes) {
  std::vector<CK_ATTRIBUTE> out = named(uri, attributes);
  out.insert(out.end(), {attribute(CKA_TOKEN, kYes), attribute(CKA_PRIVATE, kYes), attribute(CKA_SENSITIVE, kYes),
                         attribute(CKA_EXTRACTABLE, kNo)});
  return out;
}

tl::unexpected<Error> unsuitable(const Uri& uri, std::string what) {
  return fail(Code::invalid, "hsm.key.unsuitable", uri.path(), std::move(what));
}

/// As check(), but a token that lacks the algorithm is no passing failure.
Result<void> check_mechanism(CK_RV result, const char* function, const char* algorithm, const Uri& uri) {
  if (result != CKR_MECHANISM_INVALID && result != CKR_KEY_FUNCTION_NOT_PERMITTED) return check(result, function, uri);
  return unsuitable(uri,
                    std::string("the token does not allow ") + algorithm + " with this key; use another key or token");
}

Result<CK_OBJECT_HANDLE> find_object(Session& session, const Uri& uri, CK_OBJECT_CLASS object_class) {
  if (!uri.names_key()) return unsuitable(uri, "this URI names no key; add object=LABEL");
  std::vector<CK_ATTRIBUTE> wanted = named(uri, {attribute(CKA_CLASS, object_class)});
  CK_FUNCTION_LIST& token = session.functions();
  HF_CHECK(check(token.C_FindObjectsInit(session.handle(), wanted.data(), wanted.size()), "C_FindObjectsInit", uri));
  std::array<CK_OBJECT_HANDLE, 2> found{};
  CK_ULONG found_count = 0;
  const CK_RV result = token.C_FindObjects(session.handle(), found.data(), found.size(), &found_count);
  const CK_RV ended = token.C_FindObjectsFinal(session.handle());
  HF_CHECK(check(result == CKR_OK ? ended : result, "C_FindObjects", uri));
  if (found_count == 1) return found.front();
  if (found_count > 1) return unsuitable(uri, "several keys in the token match this URI; add the right one's id");
  return fail(
      Code::invalid, "hsm.key.missing", uri.path(),
      "the token has no such key; check that it is the right token, or restore the key from the token's backup");
}

Result<CK_OBJECT_HANDLE> find_key(Session& session, const Uri& uri, KeyKind kind) {
  const CK_OBJECT_CLASS object_class = kind == KeyKind::wrapping ? kSecretClass : kPrivateClass;
  const CK_ATTRIBUTE* const given = p11_kit_uri_get_attribute(uri.parsed(), CKA_CLASS);
  if (given && *static_cast<const CK_OBJECT_CLASS*>(given->pValue) != object_class) {
    return unsuitable(uri, "the root keys need type=secret-key and the log needs type=private; or leave type out");
  }
  return find_object(session, uri, object_class);
}

}  // namespace

Result<KeyFacts> describe_key(Session& session, const Uri& uri, KeyKind kind) {
  HF_TRY(const CK_OBJECT_HANDLE key, find_key(session, uri, kind));
  CK_KEY_TYPE type = 0;
  CK_BBOOL sensitive = CK_FALSE, extractable = CK_TRUE, local = CK_FALSE, never_extractable = CK_FALSE;
  CK_ULONG size = 0;
  std::vector<CK_ATTRIBUTE> wanted{attribute(CKA_KEY_TYPE, type), attribute(CKA_SENSITIVE, sensitive),
                                   attribute(CKA_EXTRACTABLE, extractable), attribute(CKA_LOCAL, local),
                                   attribute(CKA_NEVER_EXTRACTABLE, never_extractable)};
  if (kind == KeyKind::wrapping) wanted.push_back(attribute(CKA_VALUE_LEN, size));
  const CK_RV result = session.functions().C_GetAttributeValue(session.handle(), key, wanted.data(), wanted.size());
  // After this result the token has still filled in the attributes that it knows (PKCS#11 2.40, section 5.7).
  if (result != CKR_ATTRIBUTE_TYPE_INVALID) HF_CHECK(check(result, "C_GetAttributeValue", uri));
  if (kind == KeyKind::wrapping && (type != kAes || size != kAesBytes)) {
    return unsuitable(uri, "this is not an AES-256 key; name another, or a new label to have one generated");
  }
  if (kind == KeyKind::signing && type != kEdwards) {
    return unsuitable(uri, "this is not an Ed25519 key; name another, or a new label");
  }
  if (!sensitive && extractable) {
    return unsuitable(uri, "anyone with the PIN can read this key out of the token; use a key with CKA_SENSITIVE");
  }
  return KeyFacts{local && never_extractable};
}

Result<void> generate_key(Session& session, const Uri& uri, KeyKind kind) {
  CK_OBJECT_HANDLE key = CK_INVALID_HANDLE, public_key = CK_INVALID_HANDLE;
  if (kind == KeyKind::wrapping) {
    CK_MECHANISM how{CKM_AES_KEY_GEN, nullptr, 0};
    auto wanted =
        protected_key(uri, {attribute(CKA_VALUE_LEN, kAesBytes), attribute(CKA_ENCRYPT, kYes),
                            attribute(CKA_DECRYPT, kYes), attribute(CKA_WRAP, kNo), attribute(CKA_UNWRAP, kNo)});
    return check_mechanism(
        session.functions().C_GenerateKey(session.handle(), &how, wanted.data(), wanted.size(), &key), "C_GenerateKey",
        "AES-256", uri);
  }
  CK_MECHANISM how{CKM_EC_EDWARDS_KEY_PAIR_GEN, nullptr, 0};
  auto open =
      named(uri, {attribute(CKA_TOKEN, kYes), attribute(CKA_VERIFY, kYes), attribute(CKA_EC_PARAMS, kEd25519Oid)});
  auto secret = protected_key(uri, {attribute(CKA_SIGN, kYes)});
  return check_mechanism(session.functions().C_GenerateKeyPair(session.handle(), &how, open.data(), open.size(),
                                                               secret.data(), secret.size(), &public_key, &key),
                         "C_GenerateKeyPair", "Ed25519", uri);
}

Result<void> import_signing_key(Session& session, const Uri& uri, const Key256& seed) {
  auto wanted = protected_key(uri, {attribute(CKA_CLASS, kPrivateClass),
                                    attribute(CKA_KEY_TYPE, kEdwards),
                                    attribute(CKA_SIGN, kYes),
                                    attribute(CKA_EC_PARAMS, kEd25519Oid),
                                    {CKA_VALUE, input(seed.view()), Key256::kSize}});
  CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
  auto created = check(session.functions().C_CreateObject(session.handle(), wanted.data(), wanted.size(), &key),
                       "C_CreateObject", uri);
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
    return unsuitable(uri, "this is not an Ed25519 key; name another, or a new label");
  return point;
}

Result<Bytes> wrap_key(Session& session, const Uri& uri, const Key256& key, ByteView context) {
  HF_TRY(const CK_OBJECT_HANDLE wrapping, find_key(session, uri, KeyKind::wrapping));
  // The IV is in place at the start of the result, because some tokens overwrite it with one of their own.
  Bytes out = random_bytes(kIvBytes);
  out.resize(kWrappedBytes);
  CK_GCM_PARAMS gcm{input(out), kIvBytes, 8 * kIvBytes, input(context), context.size(), 8 * kTagBytes};
  CK_MECHANISM how{CKM_AES_GCM, &gcm, sizeof gcm};
  CK_FUNCTION_LIST& token = session.functions();
  HF_CHECK(check_mechanism(token.C_EncryptInit(session.handle(), &how, wrapping), "C_EncryptInit", "AES-GCM", uri));
  CK_ULONG size = kWrappedBytes - kIvBytes;
  HF_CHECK(check(token.C_Encrypt(session.handle(), input(key.view()), Key256::kSize, input(out) + kIvBytes, &size),
                 "C_Encrypt", uri));
  // A root key that could not be unwrapped again would lose the store.
  HF_TRY(const Key256 again, unwrap_key(session, uri, out, context));
  if (equal_in_constant_time(again.view(), key.view())) return out;
  return unsuitable(uri, "the token does not decrypt what it encrypted with AES-GCM; use another token");
}

Result<Key256> unwrap_key(Session& session, const Uri& uri, ByteView wrapped, ByteView context) {
  const auto other_key = [&uri] {
    return fail(Code::invalid, "hsm.key.other", uri.path(),
                "this key does not unwrap the root keys: it is another key of the same name, or the root key file is "
                "damaged. Attach the original token or a restored copy of it");
  };
  if (wrapped.size() != kWrappedBytes) return other_key();
  HF_TRY(const CK_OBJECT_HANDLE wrapping, find_key(session, uri, KeyKind::wrapping));
  Bytes iv(wrapped.substr(0, kIvBytes));
  wrapped.remove_prefix(kIvBytes);
  CK_GCM_PARAMS gcm{input(iv), kIvBytes, 8 * kIvBytes, input(context), context.size(), 8 * kTagBytes};
  CK_MECHANISM how{CKM_AES_GCM, &gcm, sizeof gcm};
  CK_FUNCTION_LIST& token = session.functions();
  HF_CHECK(check_mechanism(token.C_DecryptInit(session.handle(), &how, wrapping), "C_DecryptInit", "AES-GCM", uri));
  Bytes plain(wrapped.size(), '\0');
  CK_ULONG size = plain.size();
  const CK_RV result = token.C_Decrypt(session.handle(), input(wrapped), wrapped.size(), input(plain), &size);
  auto key = Key256::from(ByteView(plain).substr(0, size));
  wipe(plain);
  // SoftHSM 2.6 reports a wrong tag as a general error.
  if (result == CKR_ENCRYPTED_DATA_INVALID || result == kAeadDecryptFailed || result == CKR_GENERAL_ERROR) {
    return other_key();
  }
  HF_CHECK(check(result, "C_Decrypt", uri));
  if (!key) return other_key();
  return key;
}

Result<Bytes> sign_message(Session& session, const Uri& uri, ByteView message) {
  HF_TRY(const CK_OBJECT_HANDLE key, find_key(session, uri, KeyKind::signing));
  CK_MECHANISM how{CKM_EDDSA, nullptr, 0};  // without parameters it is pure Ed25519
  CK_FUNCTION_LIST& token = session.functions();
  HF_CHECK(check_mechanism(token.C_SignInit(session.handle(), &how, key), "C_SignInit", "Ed25519", uri));
  Bytes signature(kSignatureBytes, '\0');
  CK_ULONG size = signature.size();
  HF_CHECK(
      check(token.C_Sign(session.handle(), input(message), message.size(), input(signature), &size), "C_Sign", uri));
  return signature;
}

}  // namespace holdfast::pkcs11
