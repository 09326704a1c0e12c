#include <cstdlib>

#include "vault/keys/key_node.h"

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using holdfast::vault::KeyNode;
  const holdfast::ByteView input(reinterpret_cast<const char*>(data), size);
  // A valid node has more than 8 KiB, so the input also replaces the beginning of one.
  static const holdfast::Bytes valid = KeyNode::random().encode();
  for (const holdfast::Bytes& plain : {holdfast::Bytes(input), holdfast::Bytes(valid).replace(0, size, input)}) {
    const auto node = KeyNode::decode(plain);
    if (!node) continue;
    const auto again = KeyNode::decode(node->encode());
    if (!again || again->encode() != node->encode()) std::abort();
  }
  return 0;
}
