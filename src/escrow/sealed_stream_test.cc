#include "escrow/sealed_stream.h"

#include <gtest/gtest.h>

#include "base/secret.h"

namespace holdfast::escrow {
namespace {

constexpr std::size_t kMessage = 64U << 10, kSealedMessage = kMessage + 17;

/// It passes on the data in pieces that fit no boundary.
workload::ByteSource source_of(const Bytes& data) {
  return [&data](const workload::ByteSink& sink) -> Result<void> {
    for (std::size_t at = 0; at < data.size(); at += 61) HF_CHECK(sink(ByteView(data).substr(at, 61)));
    return {};
  };
}

workload::ByteSink appending_to(Bytes& out) {
  return [&out](ByteView bytes) {
    out += bytes;
    return Result<void>();
  };
}

class SealedStreamTest : public testing::Test {
 protected:
  Bytes seal(const Bytes& plain) const {
    Bytes out;
    EXPECT_TRUE(seal_stream(key.verifier(), source_of(plain), appending_to(out)));
    return out;
  }
  static Result<Bytes> open(const SigningKey& with, const Bytes& sealed) {
    Bytes out;
    HF_CHECK(open_stream(with, source_of(sealed), appending_to(out)));
    return out;
  }

  SigningKey key = SigningKey::generate("gateway").value();
};

TEST_F(SealedStreamTest, OpensEachLengthOnlyWithItsKey) {
  for (const std::size_t size : {std::size_t{0}, std::size_t{1}, kMessage - 1, kMessage, 2 * kMessage + 1}) {
    const Bytes plain = random_bytes(size), sealed = seal(plain);
    EXPECT_EQ(open(key, sealed).value_or("failed"), plain) << size;
    EXPECT_FALSE(open(SigningKey::generate("gateway").value(), sealed)) << size;
  }
}

TEST_F(SealedStreamTest, RefusesWhatIsCutExtendedOrChanged) {
  const Bytes sealed = seal(Bytes(2 * kMessage, 'x'));
  const std::size_t start = sealed.size() - 2 * kSealedMessage - 17;
  for (const std::size_t size :
       {std::size_t{0}, start - 1, start, start + kSealedMessage, sealed.size() - 17, sealed.size() - 1})
    EXPECT_FALSE(open(key, sealed.substr(0, size))) << size;
  EXPECT_FALSE(open(key, sealed + "x"));
  for (const std::size_t at : {std::size_t{0}, std::size_t{40}, start - 1, start, sealed.size() - 1}) {
    Bytes changed = sealed;
    changed[at] ^= 1;
    EXPECT_FALSE(open(key, changed)) << at;
  }
}

}  // namespace
}  // namespace holdfast::escrow
