#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "base/note.h"

namespace holdfast {

/// Signs with an Ed25519 key that may be outside this process, so signing can block and fail. Thread-safe.
class Signer {
 public:
  using Sign = std::function<Result<Bytes>(ByteView message)>;

  Signer(VerifierKey verifier, Sign sign) : verifier_(std::move(verifier)), sign_(std::move(sign)) {}
  /// Implicit, because a key in memory is the usual signer.
  Signer(SigningKey key)
      : verifier_(key.verifier()),
        sign_([held = std::make_shared<const SigningKey>(std::move(key))](ByteView message) -> Result<Bytes> {
          return held->sign(message);
        }) {}

  const VerifierKey& verifier() const { return verifier_; }
  Result<Bytes> sign(ByteView message) const { return sign_(message); }

 private:
  VerifierKey verifier_;
  Sign sign_;
};

}  // namespace holdfast
