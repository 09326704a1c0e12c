#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "base/bytes.h"
#include "base/result.h"
#include "base/secret.h"
#include "keys/pkcs11/key_facts.h"
#include "keys/pkcs11/uri.h"

namespace holdfast::pkcs11 {

/// This process's connections to PKCS#11 tokens. It connects on first use, and again after a failure. All calls run on
/// one thread of its own, so that a token that hangs holds a caller for ten seconds at most. Thread-safe.
///
/// Errors: unavailable "hsm.token.absent", "hsm.failed", "hsm.timeout"; invalid "hsm.module", "hsm.token.ambiguous",
/// "hsm.pin.…", "hsm.key.…". None contains the PIN.
class Tokens {
 public:
  /// `record_folder` keeps the outcome of the last login to each token (login_record.h).
  explicit Tokens(std::string record_folder);
  ~Tokens();
  Tokens(const Tokens&) = delete;
  Tokens& operator=(const Tokens&) = delete;

  /// Tries the PIN once, even after a rejection. Success allows unattended logins again.
  Result<void> log_in(const Uri& uri);

  /// Fails unless exactly one key matches, is of this kind, and cannot be read out.
  Result<KeyFacts> describe(const Uri& uri, KeyKind kind);
  /// False if describe() accepts the key, and true if no object has its name. Any other object of that name is an
  /// error.
  Result<bool> is_unused(const Uri& uri, KeyKind kind);
  /// The new key cannot be extracted. The caller checks is_unused() first. Both return invalid "hsm.key.unsuitable" if
  /// the token cannot hold such a key.
  Result<void> generate(const Uri& uri, KeyKind kind);
  Result<void> import_signing_key(const Uri& uri, const Key256& seed);
  /// The 32 bytes of the public key object with the same label and id.
  Result<Bytes> public_key(const Uri& uri);

  /// Encrypts with the best mechanism that the token has for this key, and binds the result to `context`.
  Result<Bytes> wrap(const Uri& uri, const Key256& key, ByteView context);
  /// invalid "hsm.key.other" if the key or the context is another one.
  Result<Key256> unwrap(const Uri& uri, ByteView wrapped, ByteView context);
  /// Ed25519.
  Result<Bytes> sign(const Uri& uri, ByteView message);

 private:
  struct Worker;
  /// `work` may outlive the call, so it must own what it uses.
  template <class T>
  Result<T> run(const Uri& uri, std::function<Result<T>(Worker&)> work);

  std::shared_ptr<Worker> worker_;
  std::thread thread_;
};

}  // namespace holdfast::pkcs11
