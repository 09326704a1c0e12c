// Encrypts any amount of data to the holder of a key, in constant memory. Format 1 is a heading, a random key in a
// sealed box, and libsodium's secretstream in messages of 64 KiB, of which the last is shorter and marked as final.
#pragma once

#include "base/note.h"
#include "base/stream.h"

namespace holdfast::escrow {

/// Errors: those of seal_to, `plain` and `sink`.
Result<void> seal_stream(const VerifierKey& recipient, const workload::ByteSource& plain,
                         const workload::ByteSink& sink);
/// After an error, `sink` has got an incomplete part. Errors: corrupt "workload.upload.damaged"; those of `sealed` and
/// `sink`.
Result<void> open_stream(const SigningKey& key, const workload::ByteSource& sealed, const workload::ByteSink& sink);

/// Passes on the data in pieces of exactly `size` bytes, and returns the shorter rest.
Result<Bytes> for_each_piece(const workload::ByteSource& source, std::size_t size, const workload::ByteSink& take);

}  // namespace holdfast::escrow
