#include "base/result.h"
#include "importer/mysql/binlog_events.h"

/// The input is a piece of a binary log without checksums. Each event has its size in its header.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::importer::mysql;
  constexpr std::size_t kSizeOffset = 9;
  BinlogReader reader("shop", {{"notes", {1, 3, {{0, false, true}, {2, false, true}}}}}, false);
  std::vector<RowChange> changes;
  for (std::size_t at = 0; at + kSizeOffset < size;) {
    const std::size_t length = std::min(size - at, std::max<std::size_t>(data[at + kSizeOffset], 1));
    reader.read({reinterpret_cast<const char*>(data + at), length}, changes);
    at += length;
  }
  HF_ASSERT(changes.size() <= size);
  for (const RowChange& change : changes) HF_ASSERT(change.before.size() == 2 || change.after.size() == 2);
  return 0;
}
