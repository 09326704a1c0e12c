#include "storage/memory.h"
#include "trustee/files/file_set.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  const auto store = storage::open_memory();
  vault::FileWriter writer(store->files(), "application/zip", "set.zip");
  HF_ASSERT(store->files().create(writer.file().id, size));
  HF_ASSERT(writer.append({reinterpret_cast<const char*>(data), size}) && writer.finish());
  const auto set = trustee::FileSet::open(store->files(), writer.file());
  if (!set || !(*set)->select("a") || !(*set)->suspend()) return 0;
  (*set)->resume(store->files(), writer.file());
  HF_ASSERT((*set)->select("a"));
  const std::uint64_t end = (*set)->member().size_bytes;
  for (std::uint64_t offset = end / 2; offset < end;) {
    const auto parts = (*set)->read(offset, end);
    if (!parts) break;
    HF_ASSERT(!parts->front().empty() && parts->front().size() <= end - offset);
    offset += parts->front().size();
  }
  return 0;
}
