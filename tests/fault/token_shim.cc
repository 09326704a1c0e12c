// A PKCS#11 module in front of SoftHSM that behaves like a real device: slow, removable, and with a PIN that locks.
// Files in the folder "shim" beside $SOFTHSM2_CONF control it, and it reads them at every call:
//
//   delay       milliseconds to add to each call
//   absent      the token is removed; sessions from before stay invalid after its return
//   hang        calls block until the file is gone
//   no-flags    the token does not report earlier wrong PINs
//   failures    a byte for each wrong PIN since the last right one; the third locks the token
//   calls       the shim appends the name of each call
#include <dlfcn.h>
#include <p11-kit/pkcs11.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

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

}  // namespace

#define PASS_ON(function)                                                             \
  shim.function = [](auto... arguments) -> CK_RV {                                    \
    return begin_call(#function) ? real->function(arguments...) : CKR_DEVICE_REMOVED; \
  }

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
  PASS_ON(C_OpenSession);
  PASS_ON(C_FindObjectsInit);
  PASS_ON(C_FindObjects);
  PASS_ON(C_FindObjectsFinal);
  PASS_ON(C_GetAttributeValue);
  PASS_ON(C_CreateObject);
  PASS_ON(C_GenerateKey);
  PASS_ON(C_GenerateKeyPair);
  PASS_ON(C_EncryptInit);
  PASS_ON(C_Encrypt);
  PASS_ON(C_DecryptInit);
  PASS_ON(C_Decrypt);
  PASS_ON(C_SignInit);
  PASS_ON(C_Sign);
  *out = &shim;
  return CKR_OK;
}
