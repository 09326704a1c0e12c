#include "workload/filter/chunker.h"

#include <gtest/gtest.h>

#include <random>
#include <set>
#include <sstream>

namespace holdfast::workload {
namespace {

Bytes noise(std::size_t size, unsigned seed) {
  std::mt19937_64 random(seed);
  Bytes out;
  while (out.size() < size) put_u64(out, random());
  return out;
}

std::set<Bytes> chunks_of(ByteView stream, std::size_t write_bytes) {
  std::set<Bytes> out;
  Bytes joined;
  Chunker chunker([&](Bytes chunk) {
    EXPECT_LE(chunk.size(), kChunkBytesMax);
    joined += chunk;
    out.insert(std::move(chunk));
    return Result<void>();
  });
  for (std::size_t at = 0; at < stream.size(); at += write_bytes)
    EXPECT_TRUE(chunker.write(stream.substr(at, write_bytes)));
  EXPECT_TRUE(chunker.finish());
  EXPECT_TRUE(joined == stream);
  return out;
}

std::size_t new_bytes(ByteView before, ByteView after) {
  const std::set<Bytes> known = chunks_of(before, 1000);
  std::size_t out = 0;
  for (const Bytes& chunk : chunks_of(after, 70'001)) out += known.contains(chunk) ? 0 : chunk.size();
  return out;
}

Bytes member(unsigned number, std::size_t size) {
  Bytes header = "file-" + std::to_string(number);
  header.resize(124);
  header += (std::ostringstream() << std::oct << size).str();
  header.resize(257);
  header.append("ustar").resize(512);
  return header + noise(size, number);
}

TEST(Chunker, AnInsertionInADumpChangesOneChunk) {
  const Bytes dump = noise(8U << 20, 1);
  EXPECT_LE(new_bytes(dump, "one more row" + dump), kChunkBytesMax);
}

TEST(Chunker, ANewFileChangesOnlyItsNeighbours) {
  Bytes first, rest;
  for (unsigned i = 0; i < 200; ++i) (i < 20 ? first : rest) += member(i, i == 19 ? 204'800 : 8192);
  EXPECT_LE(new_bytes(first + rest, first + member(999, 512) + rest), 100'000U);
}

TEST(Chunker, UniformAndEmptyStreamsStayWhole) {
  EXPECT_EQ(chunks_of(Bytes(2 * kChunkBytesMax + 7, '\0'), 4096).size(), 2U);
  EXPECT_TRUE(chunks_of("", 1).empty());
}

}  // namespace
}  // namespace holdfast::workload
