#pragma once

#include <fstream>

#include "base/hash.h"
#include "base/result.h"

namespace holdfast {

/// The SHA-256 by which the log names the running program. It is read in pieces, because memory for all of it took half
/// of a start.
inline Result<Hash> own_program_digest() {
  constexpr const char* kProgram = "/proc/self/exe";
  std::ifstream program(kProgram, std::ios::binary);
  std::string piece(std::size_t{64} << 10, '\0');
  Sha256 digest;
  while (program) {
    program.read(piece.data(), std::ssize(piece));
    digest.add(ByteView(piece.data(), static_cast<std::size_t>(program.gcount())));
  }
  if (program.bad() || !program.eof()) {
    return fail(Code::unavailable, "file.io", kProgram,
                "the program cannot read itself; mount /proc, and let this user read the program's file");
  }
  return digest.finish();
}

}  // namespace holdfast
