#include "keys/pkcs11/wrapping.h"

#include <cstdint>
#include <optional>

#include "base/hash.h"
#include "keys/pkcs11/objects.h"

namespace holdfast::pkcs11 {
namespace {

constexpr CK_KEY_TYPE kAes = CKK_AES;
constexpr CK_ULONG kAesBytes = Key256::kSize;
/// CKM_YUBICO_AES_CCM_WRAP and CKK_YUBICO_AES256_CCM_WRAP, from pkcs11y.h of yubihsm-shell.
constexpr CK_MECHANISM_TYPE kYubicoCcm = 0xd9554204;
constexpr CK_KEY_TYPE kYubicoWrapKey = 0xd955422a;
/// CKR_AEAD_DECRYPT_FAILED of PKCS#11 3.0, which p11-kit 0.24 does not define.
constexpr CK_RV kAeadDecryptFailed = 0x35;

constexpr std::size_t kIvBytes = 12, kLongIvBytes = 16, kTagBytes = 16, kCheckBytes = 32;
constexpr std::size_t kGcmBytes = Key256::kSize + kTagBytes;
/// The YubiHSM's WRAP DATA command returns a nonce, one extra byte, the ciphertext and a tag.
constexpr std::size_t kCcmBytes = 13 + 1 + Key256::kSize + kTagBytes;
/// Enough for every mechanism. A buffer that is too small would leave the operation active.
constexpr std::size_t kOutputBytesMax = 256;

enum class Cipher : std::uint8_t { gcm, yubico_ccm, cbc };

/// What Holdfast passes as the GCM IV. The mechanism list does not say which of these a token accepts.
enum class IvOffer : std::uint8_t {
  random,
  zeroed,  ///< AWS CloudHSM writes its own IV into the buffer
  none,    ///< Luna in FIPS mode appends its own IV to the output
};

struct WrappingKey {
  Session& session;
  const Uri& uri;
  CK_OBJECT_HANDLE handle;
};

std::unexpected<Error> other_key(const Uri& uri) {
  return fail(Code::invalid, "hsm.key.other", uri.path(),
              "this key does not unwrap the root keys: it is a different key with the same name, or the root key file "
              "is damaged. Attach the original token or a restored copy of it");
}

/// Returns the first of `ciphers` that the token lists.
Result<Cipher> choose_cipher(Session& session, const Uri& uri, std::initializer_list<Cipher> ciphers) {
  for (const Cipher cipher : ciphers) {
    const CK_MECHANISM_TYPE type = cipher == Cipher::gcm   ? CKM_AES_GCM
                                   : cipher == Cipher::cbc ? CKM_AES_CBC
                                                           : kYubicoCcm;
    HF_TRY(const bool is_listed, session.has_mechanism(type, uri));
    if (is_listed) return cipher;
  }
  return unsuitable(uri, "the token offers neither AES-GCM nor AES-CBC, so it cannot wrap the root keys");
}

Result<Bytes> encrypt_key(const WrappingKey& with, CK_MECHANISM how, const char* algorithm, const Key256& key) {
  CK_FUNCTION_LIST& token = with.session.functions();
  const CK_SESSION_HANDLE session = with.session.handle();
  HF_CHECK(check_mechanism(token.C_EncryptInit(session, &how, with.handle), "C_EncryptInit", algorithm, with.uri));
  Bytes out(kOutputBytesMax, '\0');
  CK_ULONG size = out.size();
  HF_CHECK(check(token.C_Encrypt(session, input(key.view()), Key256::kSize, input(out), &size), "C_Encrypt", with.uri));
  return out.substr(0, size);
}

Result<Key256> decrypt_key(const WrappingKey& with, CK_MECHANISM how, const char* algorithm, ByteView encrypted) {
  CK_FUNCTION_LIST& token = with.session.functions();
  const CK_SESSION_HANDLE session = with.session.handle();
  const CK_RV begun = token.C_DecryptInit(session, &how, with.handle);
  if (begun == CKR_KEY_TYPE_INCONSISTENT) return other_key(with.uri);
  HF_CHECK(check_mechanism(begun, "C_DecryptInit", algorithm, with.uri));
  Bytes plain(kOutputBytesMax, '\0');
  CK_ULONG size = plain.size();
  const CK_RV result = token.C_Decrypt(session, input(encrypted), encrypted.size(), input(plain), &size);
  auto key = Key256::from(ByteView(plain).substr(0, size));
  wipe(plain);
  // Tokens report a wrong tag with various codes. SoftHSM 2.6 calls it a general error.
  if (result == CKR_ENCRYPTED_DATA_INVALID || result == kAeadDecryptFailed || result == CKR_DATA_INVALID ||
      result == CKR_GENERAL_ERROR) {
    return other_key(with.uri);
  }
  HF_CHECK(check(result, "C_Decrypt", with.uri));
  if (!key) return other_key(with.uri);
  return key;
}

CK_GCM_PARAMS gcm_parameters(Bytes& iv, ByteView context) {
  return {iv.empty() ? nullptr : input(iv), iv.size(), 8 * iv.size(), input(context), context.size(), 8 * kTagBytes};
}

/// Authenticates a key and its context for the mechanisms that take no associated data.
Bytes check_value(const Key256& key, ByteView context) {
  return Bytes(hmac_sha256(derive_key(key, "holdfast wrapped key check 1").view(), context).view());
}

/// The length of `wrapped` identifies the mechanism.
Result<Key256> unwrap_with(const WrappingKey& with, ByteView wrapped, ByteView context) {
  if (wrapped.size() == kIvBytes + kGcmBytes || wrapped.size() == kLongIvBytes + kGcmBytes) {
    Bytes iv(wrapped.substr(0, wrapped.size() - kGcmBytes));
    CK_GCM_PARAMS gcm = gcm_parameters(iv, context);
    return decrypt_key(with, {CKM_AES_GCM, &gcm, sizeof gcm}, "AES-GCM", wrapped.substr(iv.size()));
  }
  const bool is_ccm = wrapped.size() == kCcmBytes + kCheckBytes;
  if (!is_ccm && wrapped.size() != kLongIvBytes + Key256::kSize + kCheckBytes) return other_key(with.uri);
  Bytes iv(wrapped.substr(0, kLongIvBytes));
  auto key = is_ccm ? decrypt_key(with, {kYubicoCcm, nullptr, 0}, "AES-CCM", wrapped.substr(0, kCcmBytes))
                    : decrypt_key(with, {CKM_AES_CBC, iv.data(), iv.size()}, "AES-CBC",
                                  wrapped.substr(kLongIvBytes, Key256::kSize));
  if (!key || equal_in_constant_time(check_value(*key, context), wrapped.substr(wrapped.size() - kCheckBytes))) {
    return key;
  }
  return other_key(with.uri);
}

/// A root key that could not be unwrapped again would lose the store.
Result<Bytes> require_round_trip(const WrappingKey& with, Bytes wrapped, const Key256& key, ByteView context) {
  const auto again = unwrap_with(with, wrapped, context);
  if (again && equal_in_constant_time(again->view(), key.view())) return wrapped;
  if (!again && !is_other_key(again.error())) return std::unexpected(again.error());
  return unsuitable(with.uri, "the token cannot decrypt what it encrypted; use another token");
}

Result<Bytes> wrap_with_iv(const WrappingKey& with, IvOffer offer, const Key256& key, ByteView context) {
  Bytes iv = offer == IvOffer::random ? random_bytes(kIvBytes) : Bytes(offer == IvOffer::zeroed ? kIvBytes : 0, '\0');
  CK_GCM_PARAMS gcm = gcm_parameters(iv, context);
  HF_TRY(Bytes encrypted, encrypt_key(with, {CKM_AES_GCM, &gcm, sizeof gcm}, "AES-GCM", key));
  if (encrypted.size() > kGcmBytes) iv = encrypted.substr(kGcmBytes);
  // Two keys that are stored under the same IV would reveal each other.
  if (iv.find_first_not_of('\0') == Bytes::npos) {
    wipe(encrypted);
    return unsuitable(with.uri, "the token neither accepts an IV for AES-GCM nor generates one; use another token");
  }
  return require_round_trip(with, iv + encrypted.substr(0, kGcmBytes), key, context);
}

Result<Bytes> wrap_with_gcm(const WrappingKey& with, const Key256& key, ByteView context) {
  auto standard = wrap_with_iv(with, IvOffer::random, key, context);
  if (standard) return standard;
  for (const IvOffer offer : {IvOffer::zeroed, IvOffer::none}) {
    if (auto wrapped = wrap_with_iv(with, offer, key, context)) return wrapped;
  }
  return standard;
}

}  // namespace

Result<void> require_wrapping_type(Session& session, const Uri& uri, CK_OBJECT_HANDLE key) {
  CK_KEY_TYPE type = 0;
  CK_ULONG size = 0;
  HF_CHECK(read_attributes(session, uri, key, {attribute(CKA_KEY_TYPE, type)}));
  if (type == kAes) HF_CHECK(read_attributes(session, uri, key, {attribute(CKA_VALUE_LEN, size)}));
  if (type == kYubicoWrapKey || size == kAesBytes) return {};
  return unsuitable(uri, "this is not an AES-256 key; name another key, or a new label to have one generated");
}

Result<void> generate_wrapping_key(Session& session, const Uri& uri) {
  HF_TRY(const Cipher cipher, choose_cipher(session, uri, {Cipher::gcm, Cipher::yubico_ccm, Cipher::cbc}));
  const bool is_yubico = cipher == Cipher::yubico_ccm;
  CK_MECHANISM how{is_yubico ? CKM_GENERIC_SECRET_KEY_GEN : CKM_AES_KEY_GEN, nullptr, 0};
  // A YubiHSM's wrap keys are always private and sensitive, and its older modules refuse those attributes.
  auto wanted = is_yubico ? named(uri, {attribute(CKA_KEY_TYPE, kYubicoWrapKey), attribute(CKA_TOKEN, kYes),
                                        attribute(CKA_EXTRACTABLE, kNo)})
                          : protected_key(uri, {attribute(CKA_KEY_TYPE, kAes), attribute(CKA_VALUE_LEN, kAesBytes)});
  wanted.insert(wanted.end(), {attribute(CKA_CLASS, kSecretClass), attribute(CKA_ENCRYPT, kYes),
                               attribute(CKA_DECRYPT, kYes), attribute(CKA_WRAP, kNo), attribute(CKA_UNWRAP, kNo)});
  CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
  return check_mechanism(session.functions().C_GenerateKey(session.handle(), &how, wanted.data(), wanted.size(), &key),
                         "C_GenerateKey", "AES-256", uri);
}

Result<Bytes> wrap_key(Session& session, const Uri& uri, const Key256& key, ByteView context) {
  HF_TRY(const CK_OBJECT_HANDLE handle, find_key(session, uri, KeyKind::wrapping));
  const WrappingKey with{session, uri, handle};
  CK_KEY_TYPE type = 0;
  HF_CHECK(read_attributes(session, uri, handle, {attribute(CKA_KEY_TYPE, type)}));
  if (type == kYubicoWrapKey) {
    HF_TRY(const Bytes encrypted, encrypt_key(with, {kYubicoCcm, nullptr, 0}, "AES-CCM", key));
    return require_round_trip(with, encrypted + check_value(key, context), key, context);
  }
  HF_TRY(const Cipher cipher, choose_cipher(session, uri, {Cipher::gcm, Cipher::cbc}));
  if (cipher == Cipher::gcm) return wrap_with_gcm(with, key, context);
  Bytes iv = random_bytes(kLongIvBytes);
  HF_TRY(const Bytes encrypted, encrypt_key(with, {CKM_AES_CBC, iv.data(), iv.size()}, "AES-CBC", key));
  return require_round_trip(with, iv + encrypted + check_value(key, context), key, context);
}

Result<Key256> unwrap_key(Session& session, const Uri& uri, ByteView wrapped, ByteView context) {
  HF_TRY(const CK_OBJECT_HANDLE handle, find_key(session, uri, KeyKind::wrapping));
  return unwrap_with({session, uri, handle}, wrapped, context);
}

}  // namespace holdfast::pkcs11
