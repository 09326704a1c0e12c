#pragma once

#include <p11-kit/pkcs11.h>

#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "keys/pkcs11/uri.h"

namespace holdfast::pkcs11 {

/// unavailable "hsm.failed", with the function's name and the token's answer.
Result<void> check(CK_RV result, const char* function, const Uri& uri);

/// A logged-in session with the one token that a URI matches. Closing the last session of a module finalises it, so the
/// next session sees tokens that were attached meanwhile. Not thread-safe.
class Session {
 public:
  enum class Login : bool {
    unattended,  ///< only if no wrong PIN was given since the last successful login
    requested,   ///< by a person, who knows of the earlier failure
  };

  /// `record_folder` holds the LoginRecord. Errors: unavailable "hsm.token.absent", "hsm.failed"; invalid "hsm.module",
  /// "hsm.token.ambiguous", "hsm.pin.…".
  static Result<std::unique_ptr<Session>> open(const Uri& uri, const std::string& record_folder, Login login);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  CK_FUNCTION_LIST& functions() const { return *functions_; }
  CK_SESSION_HANDLE handle() const { return handle_; }
  /// Whether the token lists this mechanism. `uri` is for the error.
  Result<bool> has_mechanism(CK_MECHANISM_TYPE type, const Uri& uri) const;

 private:
  Session() = default;
  Result<void> load_modules(const Uri& uri);
  Result<void> connect(const Uri& uri);
  Result<void> log_in(const Uri& uri, const std::string& record_folder, Login login);

  CK_FUNCTION_LIST** registered_ = nullptr;  ///< p11-kit's configured modules, unless the URI has module-path
  CK_FUNCTION_LIST* by_path_ = nullptr;
  std::vector<CK_FUNCTION_LIST*> initialised_;
  std::string module_failures_;
  CK_FUNCTION_LIST* functions_ = nullptr;
  CK_SLOT_ID slot_ = 0;
  CK_TOKEN_INFO token_{};
  CK_SESSION_HANDLE handle_ = CK_INVALID_HANDLE;
};

}  // namespace holdfast::pkcs11
