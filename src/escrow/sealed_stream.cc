#include "escrow/sealed_stream.h"

#include <sodium.h>

#include "base/raw.h"
#include "escrow/crypto.h"

namespace holdfast::escrow {
namespace {

constexpr std::string_view kStreamHeading = "holdfast upload 1\n";
constexpr std::size_t kMessageBytes = 64U << 10, kAddedBytes = crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr std::size_t kBoxBytes = Key256::kSize + crypto_box_SEALBYTES;
constexpr std::size_t kStartBytes =
    kStreamHeading.size() + kBoxBytes + crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr unsigned char kFinal = crypto_secretstream_xchacha20poly1305_TAG_FINAL;

struct StreamState : crypto_secretstream_xchacha20poly1305_state {
  ~StreamState() { wipe(this, sizeof *this); }
};

unsigned char* output_of(Bytes& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

std::unexpected<Error> damaged_stream() {
  return fail(Code::corrupt, "workload.upload.damaged", "",
              "this upload is damaged, or was encrypted to another gateway key; the operator must send it again");
}

}  // namespace

Result<Bytes> for_each_piece(const workload::ByteSource& source, std::size_t size, const workload::ByteSink& take) {
  Bytes piece;
  HF_CHECK(source([&](ByteView bytes) -> Result<void> {
    while (!bytes.empty()) {
      const ByteView part = bytes.substr(0, size - piece.size());
      bytes.remove_prefix(part.size());
      if (piece.append(part).size() < size) break;
      HF_CHECK(take(piece));
      piece.clear();
    }
    return {};
  }));
  return piece;
}

Result<void> seal_stream(const VerifierKey& recipient, const workload::ByteSource& plain,
                         const workload::ByteSink& sink) {
  const Key256 key = Key256::random();
  HF_TRY(const Bytes box, seal_to(recipient, key.view()));
  StreamState state{};
  Bytes out(crypto_secretstream_xchacha20poly1305_HEADERBYTES, '\0');
  crypto_secretstream_xchacha20poly1305_init_push(&state, output_of(out), raw_of(key.view()));
  HF_CHECK(sink(Bytes(kStreamHeading) + box + out));
  const auto push = [&](ByteView message) {
    out.resize(message.size() + kAddedBytes);
    crypto_secretstream_xchacha20poly1305_push(&state, output_of(out), nullptr, raw_of(message), message.size(),
                                               nullptr, 0, message.size() < kMessageBytes ? kFinal : 0);
    return sink(out);
  };
  HF_TRY(const Bytes rest, for_each_piece(plain, kMessageBytes, push));
  return push(rest);
}

Result<void> open_stream(const SigningKey& key, const workload::ByteSource& sealed, const workload::ByteSink& sink) {
  StreamState state{};
  Bytes start, out;
  const auto after_start = [&](const workload::ByteSink& to) {
    return sealed([&](ByteView bytes) -> Result<void> {
      const ByteView part = bytes.substr(0, kStartBytes - start.size());
      if (!part.empty() && start.append(part).size() == kStartBytes) {
        std::optional<Bytes> secret = open_sealed(key, ByteView(start).substr(kStreamHeading.size(), kBoxBytes));
        if (!secret || !start.starts_with(kStreamHeading)) return damaged_stream();
        crypto_secretstream_xchacha20poly1305_init_pull(&state, raw_of(start) + kStreamHeading.size() + kBoxBytes,
                                                        raw_of(*secret));
        wipe(*secret);
      }
      return to(bytes.substr(part.size()));
    });
  };
  const auto pull = [&](ByteView message) -> Result<void> {
    if (message.size() < kAddedBytes) return damaged_stream();
    out.resize(message.size() - kAddedBytes);
    unsigned char tag = 0;
    const int status = crypto_secretstream_xchacha20poly1305_pull(&state, output_of(out), nullptr, &tag,
                                                                  raw_of(message), message.size(), nullptr, 0);
    if (status != 0 || (tag == kFinal) != (out.size() < kMessageBytes)) return damaged_stream();
    return sink(out);
  };
  HF_TRY(const Bytes rest, for_each_piece(after_start, kMessageBytes + kAddedBytes, pull));
  return pull(rest);
}

}  // namespace holdfast::escrow
