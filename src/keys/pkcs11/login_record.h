#pragma once

#include <string>
#include <utility>

#include "base/descriptor.h"
#include "base/result.h"

namespace holdfast::pkcs11 {

/// A file that remembers how the last login to one token ended, so that no restart, reconnect or other process repeats
/// a wrong PIN. It holds nothing about the PIN. Its lock admits one login at a time.
class LoginRecord {
 public:
  /// Creates the file if necessary, and waits for its lock. invalid "hsm.pin.record".
  static Result<LoginRecord> open(const std::string& path);

  /// True after a rejection, and after two logins in a row whose process died before it knew the result. One such login
  /// is tolerated, or a power cut at the wrong moment would keep a server with the right PIN from starting.
  bool forbids_login() const;

  /// Each is on disk on return.
  Result<void> note_attempt();
  Result<void> note_rejection();
  Result<void> note_success();
  /// The login failed before the token judged the PIN.
  Result<void> note_no_verdict() { return store(before_); }

 private:
  LoginRecord(std::string path, Descriptor file, std::string before)
      : path_(std::move(path)), file_(std::move(file)), before_(std::move(before)) {}
  Result<void> store(const std::string& text);

  std::string path_;
  Descriptor file_;
  std::string before_;
};

}  // namespace holdfast::pkcs11
