#include "keys/pkcs11/session.h"

#include <fmt/format.h>
#include <p11-kit/p11-kit.h>
#include <p11-kit/uri.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>

#include "base/file.h"
#include "base/hash.h"
#include "base/secret.h"
#include "keys/pkcs11/login_record.h"

namespace holdfast::pkcs11 {
namespace {

constexpr std::size_t kPinFileBytesMax = 1024;

struct FoundToken {
  CK_FUNCTION_LIST* functions;
  CK_SLOT_ID slot;
  CK_TOKEN_INFO info;
  bool matches;
};

/// A blank-padded field, with anything but printable ASCII replaced.
template <std::size_t N>
std::string field_text(const unsigned char (&field)[N]) {
  std::string out(reinterpret_cast<const char*>(field), p11_kit_space_strlen(field, N));
  for (char& c : out) c = c >= ' ' && c < 0x7f ? c : '?';
  return out;
}

std::string module_name(CK_FUNCTION_LIST* module) {
  const std::unique_ptr<char, decltype(&std::free)> name(p11_kit_module_get_name(module), std::free);
  return name ? name.get() : "";
}

/// Adds the module's initialised tokens. A module or slot that does not answer has none.
void add_tokens(CK_FUNCTION_LIST* module, const Uri& uri, std::vector<FoundToken>& out) {
  CK_INFO library{};
  CK_ULONG slot_count = 0;
  if (module->C_GetInfo(&library) != CKR_OK || module->C_GetSlotList(CK_TRUE, nullptr, &slot_count) != CKR_OK) return;
  std::vector<CK_SLOT_ID> slots(slot_count);
  if (slots.empty() || module->C_GetSlotList(CK_TRUE, slots.data(), &slot_count) != CKR_OK) return;
  slots.resize(slot_count);
  const CK_SLOT_ID wanted = p11_kit_uri_get_slot_id(uri.parsed());
  for (const CK_SLOT_ID slot : slots) {
    CK_SLOT_INFO place{};
    CK_TOKEN_INFO token{};
    if (module->C_GetSlotInfo(slot, &place) != CKR_OK || module->C_GetTokenInfo(slot, &token) != CKR_OK) continue;
    // p11-kit's trust store is a token too, but one without a user.
    if (!(token.flags & CKF_TOKEN_INITIALIZED) || !(token.flags & (CKF_USER_PIN_INITIALIZED | CKF_LOGIN_REQUIRED)))
      continue;
    const bool matches = (wanted == static_cast<CK_SLOT_ID>(-1) || wanted == slot) &&
                         p11_kit_uri_match_module_info(uri.parsed(), &library) &&
                         p11_kit_uri_match_slot_info(uri.parsed(), &place) &&
                         p11_kit_uri_match_token_info(uri.parsed(), &token);
    out.push_back({module, slot, token, matches});
  }
}

std::string list_tokens(const std::vector<FoundToken>& tokens) {
  std::string out;
  for (const FoundToken& each : tokens) {
    out += fmt::format("{}token={};serial={};slot-id={}", out.empty() ? "" : ", ", field_text(each.info.label),
                       field_text(each.info.serialNumber), each.slot);
  }
  return out.empty() ? "none" : out;
}

/// The caller wipes it.
Result<std::string> read_pin(const std::string& path, const CK_TOKEN_INFO& token) {
  const auto unusable = [&path](const std::string& what) { return fail(Code::invalid, "hsm.pin.file", path, what); };
  if (struct stat file{}; ::stat(path.c_str(), &file) == 0 && (file.st_mode & (S_IRWXO | S_IWGRP)) != 0) {
    return unusable("other users can read or change this PIN file; chmod it to 600 or 640");
  }
  auto pin = read_file(path, kPinFileBytesMax);
  if (!pin) return unusable("the PIN file cannot be read: " + pin.error().what);
  if (pin->starts_with("\xEF\xBB\xBF")) pin->erase(0, 3);  // a byte order mark would cost a login attempt
  while (pin->ends_with('\n') || pin->ends_with('\r')) pin->pop_back();
  const bool has_bounds = token.ulMaxPinLen != 0 && token.ulMinPinLen <= token.ulMaxPinLen;
  const bool fits = !has_bounds || (pin->size() >= token.ulMinPinLen && pin->size() <= token.ulMaxPinLen);
  if (fits && !pin->empty() && pin->find('\n') == std::string::npos) return pin;
  wipe(*pin);
  return unusable("the PIN was not tried: this file must hold one line, of a length that the token accepts");
}

/// The flags are those of CK_TOKEN_INFO (PKCS#11 2.40, section 3.2). They also count other machines' attempts.
Result<void> require_safe_login(const Uri& uri, CK_FLAGS flags, const LoginRecord& record, Session::Login login) {
  if (flags & CKF_USER_PIN_LOCKED) {
    return fail(
        Code::invalid, "hsm.pin.locked", uri.path(),
        "the token has locked its PIN. Have its security officer reset it, then run 'holdfast key token login'");
  }
  if (flags & CKF_USER_PIN_FINAL_TRY) {
    return fail(Code::invalid, "hsm.pin.last_try", uri.path(),
                "the PIN was not tried, because one more wrong PIN would lock the token. Log in once with the vendor's "
                "tool, then run 'holdfast key token login'");
  }
  if (login == Session::Login::requested || !(record.forbids_login() || (flags & CKF_USER_PIN_COUNT_LOW))) return {};
  return fail(
      Code::invalid, "hsm.pin.blocked", uri.path(),
      fmt::format(
          "the last login to this token failed, so the PIN is not tried again automatically. Check the "
          "PIN in {}, then run 'holdfast key token login --dir DIR', with --token URI after a failed init or move",
          uri.pin_file()));
}

/// Is it certain that the token did not count this attempt? Vendors report a wrong PIN with various codes.
bool is_without_verdict(CK_RV result) {
  return result == CKR_DEVICE_REMOVED || result == CKR_TOKEN_NOT_PRESENT || result == CKR_SESSION_CLOSED ||
         result == CKR_SESSION_HANDLE_INVALID || result == CKR_CRYPTOKI_NOT_INITIALIZED || result == CKR_HOST_MEMORY;
}

bool is_rejection(CK_RV result) {
  return result == CKR_PIN_INCORRECT || result == CKR_PIN_INVALID || result == CKR_PIN_LEN_RANGE ||
         result == CKR_PIN_EXPIRED || result == CKR_PIN_LOCKED;
}

}  // namespace

Result<void> check(CK_RV result, const char* function, const Uri& uri) {
  if (result == CKR_OK) return {};
  return fail(Code::unavailable, "hsm.failed", uri.path(),
              fmt::format("{} failed in the token with 0x{:x} ({}); check the token and its connection", function,
                          result, p11_kit_strerror(result)));
}

Result<std::unique_ptr<Session>> Session::open(const Uri& uri, const std::string& record_folder, Login login) {
  std::unique_ptr<Session> out(new Session);
  HF_CHECK(out->load_modules(uri));
  HF_CHECK(out->connect(uri));
  HF_CHECK(out->log_in(uri, record_folder, login));
  return out;
}

Session::~Session() {
  if (handle_ != CK_INVALID_HANDLE) functions_->C_CloseSession(handle_);
  for (CK_FUNCTION_LIST* module : initialised_) p11_kit_module_finalize(module);
  if (by_path_) p11_kit_module_release(by_path_);
  if (registered_) p11_kit_modules_release(registered_);
}

Result<bool> Session::has_mechanism(CK_MECHANISM_TYPE type, const Uri& uri) const {
  CK_ULONG count = 0;
  HF_CHECK(check(functions_->C_GetMechanismList(slot_, nullptr, &count), "C_GetMechanismList", uri));
  std::vector<CK_MECHANISM_TYPE> listed(count);
  if (listed.empty()) return false;
  HF_CHECK(check(functions_->C_GetMechanismList(slot_, listed.data(), &count), "C_GetMechanismList", uri));
  listed.resize(count);
  return std::ranges::find(listed, type) != listed.end();
}

Result<void> Session::load_modules(const Uri& uri) {
  p11_kit_be_quiet();  // its messages would land among the server's JSON lines
  const char* const path = p11_kit_uri_get_module_path(uri.parsed());
  const char* const name = p11_kit_uri_get_module_name(uri.parsed());
  std::vector<CK_FUNCTION_LIST*> wanted;
  if (path) {
    by_path_ = p11_kit_module_load(path, 0);
    if (by_path_) wanted.push_back(by_path_);
  } else {
    registered_ = p11_kit_modules_load(nullptr, 0);
    for (CK_FUNCTION_LIST** each = registered_; each && *each; ++each) {
      if (!name || module_name(*each) == name) wanted.push_back(*each);
    }
  }
  if (wanted.empty()) {
    const char* const why = path ? p11_kit_message() : nullptr;
    return fail(Code::invalid, "hsm.module", uri.path(),
                fmt::format("no PKCS#11 module could be loaded{}. Give the vendor's library as module-path, or a name "
                            "that 'p11-kit list-modules' shows as module-name",
                            why ? fmt::format(" ({})", why) : ""));
  }
  for (CK_FUNCTION_LIST* module : wanted) {
    const CK_RV result = p11_kit_module_initialize(module);
    if (result == CKR_OK) {
      initialised_.push_back(module);
    } else {
      module_failures_ += fmt::format(" The module {} did not start ({}); can this user read its configuration?",
                                      path ? path : module_name(module), p11_kit_strerror(result));
    }
  }
  return {};
}

Result<void> Session::connect(const Uri& uri) {
  std::vector<FoundToken> tokens;
  for (CK_FUNCTION_LIST* module : initialised_) add_tokens(module, uri, tokens);
  const std::string present = list_tokens(tokens);
  std::erase_if(tokens, [](const FoundToken& each) { return !each.matches; });
  if (tokens.empty()) {
    return fail(Code::unavailable, "hsm.token.absent", uri.path(),
                fmt::format("no token matches this URI; attach it, or correct the URI.{} Tokens present: {}",
                            module_failures_, present));
  }
  if (tokens.size() > 1) {
    return fail(
        Code::invalid, "hsm.token.ambiguous", uri.path(),
        fmt::format(
            "{} tokens match this URI, so the PIN was sent to none. Add the serial number of the correct one: {}",
            tokens.size(), list_tokens(tokens)));
  }
  functions_ = tokens.front().functions;
  slot_ = tokens.front().slot;
  token_ = tokens.front().info;
  const CK_FLAGS flags = CKF_SERIAL_SESSION | (token_.flags & CKF_WRITE_PROTECTED ? 0 : CKF_RW_SESSION);
  return check(functions_->C_OpenSession(slot_, flags, nullptr, nullptr, &handle_), "C_OpenSession", uri);
}

Result<void> Session::log_in(const Uri& uri, const std::string& record_folder, Login login) {
  const Hash identity = sha256({field_text(token_.label), "\n", field_text(token_.serialNumber)});
  HF_TRY(LoginRecord record, LoginRecord::open(record_folder + "/login-" + to_hex(identity.view().substr(0, 6))));
  HF_CHECK(require_safe_login(uri, token_.flags, record, login));
  HF_TRY(std::string pin, read_pin(uri.pin_file(), token_));
  Result<void> noted = record.note_attempt();
  const CK_RV result =
      noted ? functions_->C_Login(handle_, CKU_USER, reinterpret_cast<CK_UTF8CHAR*>(pin.data()), pin.size()) : CKR_OK;
  wipe(pin);
  HF_CHECK(std::move(noted));
  if (result == CKR_OK) return record.note_success();
  if (result == CKR_USER_ALREADY_LOGGED_IN) return record.note_no_verdict();
  if (is_without_verdict(result)) HF_CHECK(record.note_no_verdict());
  // Any other failure stays on record as an attempt with an unknown result.
  if (!is_rejection(result)) return check(result, "C_Login", uri);
  HF_CHECK(record.note_rejection());
  return fail(Code::invalid, "hsm.pin.wrong", uri.path(),
              fmt::format("the token rejected the PIN ({}), and it is not tried again automatically. Correct {}, then "
                          "run 'holdfast key token login --dir DIR', with --token URI after a failed init or move",
                          p11_kit_strerror(result), uri.pin_file()));
}

}  // namespace holdfast::pkcs11
