// A PKCS#11 module in front of SoftHSM that behaves like a real device: slow, removable, and with a PIN that locks.
// Files in the folder "shim" beside $SOFTHSM2_CONF control it, and it reads them at every call:
//
//   delay       milliseconds to add to each call
//   absent      the token is removed; sessions from before stay invalid after its return
//   hang        calls block until the file is gone
//   no-flags    the token does not report earlier wrong PINs
//   failures    a byte for each wrong PIN since the last right one; the third locks the token
//   calls       the shim appends the name of each call
//
// These make it follow a vendor's documents (docs/operate/hsm.md, "Devices"):
//
//   zeroed-iv   AES-GCM encryption needs 12 zero bytes as its IV, and overwrites them (AWS CloudHSM)
//   unfilled-iv with zeroed-iv: the zeros are used as they are, as by a faulty token
//   appended-iv AES-GCM encryption takes no IV, and appends 16 bytes of its own to the output (Luna in FIPS mode)
//   wrap-keys   secret keys are Yubico's wrap keys, for CKM_YUBICO_AES_CCM_WRAP; GCM stands in for CCM (YubiHSM 2)
//   curve-name  Ed25519 keys are created only with the curve as a string (YubiHSM 2)
//   no-import   private keys cannot be imported
//   no-gcm, no-cbc, no-eddsa   these mechanisms are not listed, and are refused
#include <dlfcn.h>
#include <p11-kit/pkcs11.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t kTriesMax = 3;

CK_FUNCTION_LIST* real = nullptr;
CK_FUNCTION_LIST shim;
std::atomic<bool> was_removed = false;

fs::path control(const char* name) {
  const char* const configuration = std::getenv("SOFTHSM2_CONF");
  return fs::path(configuration ? configuration : "/nonexistent/file").parent_path() / "shim" / name;
}

std::uintmax_t failures() { return fs::exists(control("failures")) ? fs::file_size(control("failures")) : 0; }

/// Returns whether the token is there.
bool begin_call(const char* name) {
  std::ofstream(control("calls"), std::ios::app) << std::string(name) + "\n";
  int delay_ms = 0;
  std::ifstream(control("delay")) >> delay_ms;
  std::this_thread::sleep_for(std::chrono::milliseconds(delay_ms));
  while (fs::exists(control("hang"))) std::this_thread::sleep_for(std::chrono::milliseconds(20));
  if (fs::exists(control("absent"))) was_removed = true;
  return !was_removed;
}

CK_RV initialize(void* arguments) {
  was_removed = false;
  begin_call("C_Initialize");
  return real->C_Initialize(arguments);
}

CK_RV get_slot_list(CK_BBOOL with_token, CK_SLOT_ID* slots, CK_ULONG* size) {
  if (begin_call("C_GetSlotList")) return real->C_GetSlotList(with_token, slots, size);
  *size = 0;
  return CKR_OK;
}

CK_RV get_token_info(CK_SLOT_ID slot, CK_TOKEN_INFO* info) {
  if (!begin_call("C_GetTokenInfo")) return CKR_TOKEN_NOT_PRESENT;
  const CK_RV result = real->C_GetTokenInfo(slot, info);
  info->flags &= ~CKF_USER_PIN_COUNT_LOW;
  if (fs::exists(control("no-flags"))) return result;
  if (failures() > 0) info->flags |= CKF_USER_PIN_COUNT_LOW;
  if (failures() == kTriesMax - 1) info->flags |= CKF_USER_PIN_FINAL_TRY;
  if (failures() >= kTriesMax) info->flags |= CKF_USER_PIN_LOCKED;
  return result;
}

CK_RV login(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_UTF8CHAR* pin, CK_ULONG size) {
  if (!begin_call("C_Login")) return CKR_DEVICE_REMOVED;
  if (failures() >= kTriesMax) return CKR_PIN_LOCKED;
  const CK_RV result = real->C_Login(session, user, pin, size);
  if (result == CKR_PIN_INCORRECT) std::ofstream(control("failures"), std::ios::app) << 'x';
  if (result == CKR_OK) fs::remove(control("failures"));
  return result;
}

// ---- Vendors' mechanisms

constexpr CK_MECHANISM_TYPE kYubicoCcm = 0xd9554204;
constexpr CK_KEY_TYPE kYubicoWrapKey = 0xd955422a;
constexpr std::size_t kNonceBytes = 13;

using Buffer = std::vector<CK_BYTE>;

/// What an Init call leaves for the call after it. Holdfast runs one operation at a time.
struct Operation {
  CK_MECHANISM_TYPE mechanism = 0;
  CK_OBJECT_HANDLE key = CK_INVALID_HANDLE;
  Buffer own_iv;
  CK_BYTE* callers_iv = nullptr;
} operation;

bool is_on(const char* name) { return fs::exists(control(name)); }

bool is_hidden(CK_MECHANISM_TYPE type) {
  return (type == CKM_AES_GCM && is_on("no-gcm")) || (type == CKM_AES_CBC && is_on("no-cbc")) ||
         ((type == CKM_EDDSA || type == CKM_EC_EDWARDS_KEY_PAIR_GEN) && is_on("no-eddsa")) ||
         (type == kYubicoCcm && !is_on("wrap-keys"));
}

CK_RV get_mechanism_list(CK_SLOT_ID slot, CK_MECHANISM_TYPE* types, CK_ULONG* size) {
  CK_ULONG real_size = 512;
  std::vector<CK_MECHANISM_TYPE> listed(real_size);
  if (const CK_RV result = real->C_GetMechanismList(slot, listed.data(), &real_size); result != CKR_OK) return result;
  listed.resize(real_size);
  listed.push_back(kYubicoCcm);
  std::erase_if(listed, is_hidden);
  if (std::exchange(*size, listed.size()) < listed.size() && types) return CKR_BUFFER_TOO_SMALL;
  if (types) std::ranges::copy(listed, types);
  return CKR_OK;
}

CK_ATTRIBUTE* find_attribute(std::span<CK_ATTRIBUTE> attributes, CK_ATTRIBUTE_TYPE type) {
  const auto found = std::ranges::find(attributes, type, &CK_ATTRIBUTE::type);
  return found == attributes.end() ? nullptr : &*found;
}

bool has_number(const CK_ATTRIBUTE* attribute, CK_ULONG number) {
  return attribute && attribute->pValue && *static_cast<const CK_ULONG*>(attribute->pValue) == number;
}

bool refuses_curve(std::span<CK_ATTRIBUTE> attributes) {
  const CK_ATTRIBUTE* const curve = find_attribute(attributes, CKA_EC_PARAMS);
  return curve && is_on("curve-name") &&
         std::string_view(static_cast<const char*>(curve->pValue), curve->ulValueLen) != "\023\014edwards25519";
}

CK_RV create_object(CK_SESSION_HANDLE session, CK_ATTRIBUTE* attributes, CK_ULONG size, CK_OBJECT_HANDLE* key) {
  if (is_on("no-import")) return CKR_TEMPLATE_INCONSISTENT;
  if (refuses_curve({attributes, size})) return CKR_CURVE_NOT_SUPPORTED;
  return real->C_CreateObject(session, attributes, size, key);
}

CK_RV generate_key_pair(CK_SESSION_HANDLE session, CK_MECHANISM* how, CK_ATTRIBUTE* open, CK_ULONG open_size,
                        CK_ATTRIBUTE* secret, CK_ULONG secret_size, CK_OBJECT_HANDLE* public_key,
                        CK_OBJECT_HANDLE* key) {
  if (is_hidden(how->mechanism)) return CKR_MECHANISM_INVALID;
  if (refuses_curve({open, open_size})) return CKR_CURVE_NOT_SUPPORTED;
  return real->C_GenerateKeyPair(session, how, open, open_size, secret, secret_size, public_key, key);
}

CK_RV generate_key(CK_SESSION_HANDLE session, CK_MECHANISM* how, CK_ATTRIBUTE* given, CK_ULONG size,
                   CK_OBJECT_HANDLE* key) {
  if (!is_on("wrap-keys")) return real->C_GenerateKey(session, how, given, size, key);
  if (how->mechanism != CKM_GENERIC_SECRET_KEY_GEN) return CKR_MECHANISM_INVALID;
  std::vector<CK_ATTRIBUTE> attributes(given, given + size);
  if (!has_number(find_attribute(attributes, CKA_CLASS), CKO_SECRET_KEY) ||
      !has_number(find_attribute(attributes, CKA_KEY_TYPE), kYubicoWrapKey)) {
    return CKR_TEMPLATE_INCOMPLETE;
  }
  CK_ULONG key_bytes = 32;
  *find_attribute(attributes, CKA_KEY_TYPE) = {CKA_VALUE_LEN, &key_bytes, sizeof key_bytes};
  CK_MECHANISM aes{CKM_AES_KEY_GEN, nullptr, 0};
  return real->C_GenerateKey(session, &aes, attributes.data(), attributes.size(), key);
}

CK_RV get_attributes(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE key, CK_ATTRIBUTE* attributes, CK_ULONG size) {
  if (!is_on("wrap-keys")) return real->C_GetAttributeValue(session, key, attributes, size);
  if (find_attribute({attributes, size}, CKA_VALUE_LEN)) return CKR_ATTRIBUTE_TYPE_INVALID;
  const CK_RV result = real->C_GetAttributeValue(session, key, attributes, size);
  const CK_ATTRIBUTE* const type = find_attribute({attributes, size}, CKA_KEY_TYPE);
  if (has_number(type, CKK_AES)) *static_cast<CK_KEY_TYPE*>(type->pValue) = kYubicoWrapKey;
  return result;
}

/// `init` is C_EncryptInit or C_DecryptInit.
CK_RV begin_gcm(CK_C_EncryptInit init, CK_SESSION_HANDLE session, CK_GCM_PARAMS gcm) {
  gcm.pIv = operation.own_iv.data();
  gcm.ulIvLen = operation.own_iv.size();
  gcm.ulTagBits = 128;
  CK_MECHANISM how{CKM_AES_GCM, &gcm, sizeof gcm};
  return init(session, &how, operation.key);
}

CK_RV encrypt_init(CK_SESSION_HANDLE session, CK_MECHANISM* how, CK_OBJECT_HANDLE key) {
  if (is_hidden(how->mechanism)) return CKR_MECHANISM_INVALID;
  operation = {how->mechanism, key, {}, nullptr};
  const CK_GCM_PARAMS gcm =
      how->mechanism == CKM_AES_GCM ? *static_cast<CK_GCM_PARAMS*>(how->pParameter) : CK_GCM_PARAMS{};
  if (how->mechanism == kYubicoCcm) {
    operation.own_iv.resize(kNonceBytes);
  } else if (how->mechanism == CKM_AES_GCM && is_on("zeroed-iv")) {
    if (Buffer(gcm.pIv, gcm.pIv + gcm.ulIvLen) != Buffer(12)) return CKR_MECHANISM_PARAM_INVALID;
    if (is_on("unfilled-iv")) return real->C_EncryptInit(session, how, key);
    operation.own_iv.resize(12);
    operation.callers_iv = gcm.pIv;
  } else if (how->mechanism == CKM_AES_GCM && is_on("appended-iv")) {
    if (gcm.ulIvLen != 0) return CKR_MECHANISM_PARAM_INVALID;
    operation.own_iv.resize(16);
  } else {
    return real->C_EncryptInit(session, how, key);
  }
  const CK_RV result = real->C_GenerateRandom(session, operation.own_iv.data(), operation.own_iv.size());
  return result == CKR_OK ? begin_gcm(real->C_EncryptInit, session, gcm) : result;
}

CK_RV hand_out(const Buffer& bytes, CK_BYTE* out, CK_ULONG* size) {
  if (std::exchange(*size, bytes.size()) < bytes.size()) return CKR_BUFFER_TOO_SMALL;
  std::ranges::copy(bytes, out);
  return CKR_OK;
}

CK_RV encrypt_data(CK_SESSION_HANDLE session, CK_BYTE* data, CK_ULONG data_size, CK_BYTE* out, CK_ULONG* size) {
  const Buffer& iv = operation.own_iv;
  const bool is_ccm = operation.mechanism == kYubicoCcm;
  Buffer plain(is_ccm ? data_size + 1 : data_size), encrypted(data_size + 64);  // a YubiHSM prepends a zero byte
  std::copy_backward(data, data + data_size, plain.end());
  CK_ULONG encrypted_size = encrypted.size();
  const CK_RV result = real->C_Encrypt(session, plain.data(), plain.size(), encrypted.data(), &encrypted_size);
  if (result != CKR_OK) return result;
  encrypted.resize(encrypted_size);
  if (operation.callers_iv) {
    std::ranges::copy(iv, operation.callers_iv);
  } else {
    encrypted.insert(is_ccm ? encrypted.begin() : encrypted.end(), iv.begin(), iv.end());
  }
  return hand_out(encrypted, out, size);
}

CK_RV decrypt_init(CK_SESSION_HANDLE session, CK_MECHANISM* how, CK_OBJECT_HANDLE key) {
  if (is_hidden(how->mechanism)) return CKR_MECHANISM_INVALID;
  operation = {how->mechanism, key, {}, nullptr};
  return how->mechanism == kYubicoCcm ? CKR_OK : real->C_DecryptInit(session, how, key);
}

CK_RV decrypt_data(CK_SESSION_HANDLE session, CK_BYTE* data, CK_ULONG data_size, CK_BYTE* out, CK_ULONG* size) {
  if (operation.mechanism != kYubicoCcm) return real->C_Decrypt(session, data, data_size, out, size);
  if (data_size <= kNonceBytes + 1 + 16) return CKR_ENCRYPTED_DATA_LEN_RANGE;
  operation.own_iv.assign(data, data + kNonceBytes);
  Buffer plain(data_size);
  CK_ULONG plain_size = plain.size();
  CK_RV result = begin_gcm(real->C_DecryptInit, session, {});
  if (result == CKR_OK)
    result = real->C_Decrypt(session, data + kNonceBytes, data_size - kNonceBytes, plain.data(), &plain_size);
  return result == CKR_OK ? hand_out(Buffer(plain.data() + 1, plain.data() + plain_size), out, size) : result;
}

CK_RV sign_init(CK_SESSION_HANDLE session, CK_MECHANISM* how, CK_OBJECT_HANDLE key) {
  return is_hidden(how->mechanism) ? CKR_MECHANISM_INVALID : real->C_SignInit(session, how, key);
}

}  // namespace

#define HANDLE(function, handler)                                                \
  shim.function = [](auto... arguments) -> CK_RV {                               \
    return begin_call(#function) ? (handler)(arguments...) : CKR_DEVICE_REMOVED; \
  }
#define PASS_ON(function) HANDLE(function, real->function)

// NOLINTNEXTLINE(readability-identifier-naming): PKCS#11 prescribes the name.
extern "C" __attribute__((visibility("default"))) CK_RV C_GetFunctionList(CK_FUNCTION_LIST** out) {
  void* const library = ::dlopen("/usr/lib/softhsm/libsofthsm2.so", RTLD_NOW | RTLD_LOCAL);
  const auto get = library ? reinterpret_cast<CK_C_GetFunctionList>(::dlsym(library, "C_GetFunctionList")) : nullptr;
  if (!get || get(&real) != CKR_OK) return CKR_GENERAL_ERROR;
  shim = *real;
  shim.C_Initialize = initialize;
  shim.C_GetSlotList = get_slot_list;
  shim.C_GetTokenInfo = get_token_info;
  shim.C_Login = login;
  PASS_ON(C_GetSlotInfo);
  HANDLE(C_GetMechanismList, get_mechanism_list);
  PASS_ON(C_OpenSession);
  PASS_ON(C_FindObjectsInit);
  PASS_ON(C_FindObjects);
  PASS_ON(C_FindObjectsFinal);
  HANDLE(C_GetAttributeValue, get_attributes);
  HANDLE(C_CreateObject, create_object);
  HANDLE(C_GenerateKey, generate_key);
  HANDLE(C_GenerateKeyPair, generate_key_pair);
  HANDLE(C_EncryptInit, encrypt_init);
  HANDLE(C_Encrypt, encrypt_data);
  HANDLE(C_DecryptInit, decrypt_init);
  HANDLE(C_Decrypt, decrypt_data);
  HANDLE(C_SignInit, sign_init);
  PASS_ON(C_Sign);
  *out = &shim;
  return CKR_OK;
}
