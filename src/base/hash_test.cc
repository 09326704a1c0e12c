#include "base/hash.h"

#include <gtest/gtest.h>

#include <string>

#include "base/bytes.h"
#include "base/secret.h"

namespace holdfast {
namespace {

/// The bytes from `first` to `last`, in ascending order.
Bytes byte_range(int first, int last) {
  Bytes out;
  for (int byte = first; byte <= last; ++byte) out += static_cast<char>(byte);
  return out;
}

std::string hmac_hex(ByteView key, ByteView data) { return to_hex(hmac_sha256(key, data).view()); }

TEST(Hmac, MeetsRfc4231) {
  // Sections 4.2 to 4.8, in that order.
  EXPECT_EQ(hmac_hex(Bytes(20, '\x0b'), "Hi There"),
            "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7");
  EXPECT_EQ(hmac_hex("Jefe", "what do ya want for nothing?"),
            "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
  EXPECT_EQ(hmac_hex(Bytes(20, '\xaa'), Bytes(50, '\xdd')),
            "773ea91e36800e46854db8ebd09181a72959098b3ef8c122d9635514ced565fe");
  EXPECT_EQ(hmac_hex(byte_range(0x01, 0x19), Bytes(50, '\xcd')),
            "82558a389a443c0ea4cc819899f2083a85f0faa3e578f8077a2e3ff46729665b");
  EXPECT_EQ(hmac_hex(Bytes(20, '\x0c'), "Test With Truncation").substr(0, 32), "a3b6167473100ee06e0c796c2955552b");
  EXPECT_EQ(hmac_hex(Bytes(131, '\xaa'), "Test Using Larger Than Block-Size Key - Hash Key First"),
            "60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54");
  EXPECT_EQ(hmac_hex(Bytes(131, '\xaa'),
                     "This is a test using a larger than block-size key and a larger than block-size data. "
                     "The key needs to be hashed before being used by the HMAC algorithm."),
            "9b09ffa71b942fcb27635fbcd5b0e944bfdc63644f0713938a7f51535c3a35e2");
}

/// HKDF-SHA-256 as RFC 5869 defines it in sections 2.2 and 2.3.
std::string reference_hkdf_hex(ByteView key, ByteView salt, ByteView info, std::size_t size) {
  const Hash extracted = hmac_sha256(salt, key);
  Bytes out;
  Bytes block;
  for (char counter = 1; out.size() < size; ++counter) {
    block.append(info).push_back(counter);
    block = Bytes(hmac_sha256(extracted.view(), block).view());
    out += block;
  }
  return to_hex(out.substr(0, size));
}

// `derive_key` takes only keys of 32 bytes, and no vector of the RFC has one. The vectors therefore check the
// reference, and the reference checks `derive_key`.
TEST(Hkdf, MeetsRfc5869) {
  // Appendices A.1 to A.3, in that order.
  ASSERT_EQ(reference_hkdf_hex(Bytes(22, '\x0b'), byte_range(0x00, 0x0c), byte_range(0xf0, 0xf9), 42),
            "3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf34007208d5b887185865");
  ASSERT_EQ(reference_hkdf_hex(byte_range(0x00, 0x4f), byte_range(0x60, 0xaf), byte_range(0xb0, 0xff), 82),
            "b11e398dc80327a1c8e7f78c596a49344f012eda2d4efad8a050cc4c19afa97c59045a99cac7827271cb41c65e590e09"
            "da3275600c2f09b8367793a9aca3db71cc30c58179ec3e87c14c01d5c1f3434f1d87");
  ASSERT_EQ(reference_hkdf_hex(Bytes(22, '\x0b'), "", "", 42),
            "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d9d201395faa4b61a96c8");

  for (const Bytes& key : {Bytes(Key256::kSize, '\0'), byte_range(0x70, 0x8f)}) {
    for (const Bytes& info : {Bytes(), Bytes("holdfast token v1"), byte_range(0x00, 0xff)}) {
      EXPECT_EQ(to_hex(derive_key(Key256::from(key).value(), info).view()),
                reference_hkdf_hex(key, "", info, Key256::kSize));
    }
  }
}

}  // namespace
}  // namespace holdfast
