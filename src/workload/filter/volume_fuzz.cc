#include "workload/filter/settling.h"
#include "workload/filter/tar_reader.h"

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  const ByteView bytes(reinterpret_cast<const char*>(data), size);
  const auto accept = [](const auto& /*part*/) { return Result<void>(); };
  static_cast<void>(workload::TarReader(accept, accept).add(bytes).has_value());
  workload::Listing listing;
  listing.add(bytes);
  if (!listing.finish()) return 0;
  HF_ASSERT(listing.archive_order().size() == listing.entries.size() && listing.is_same(listing));
  HF_ASSERT(workload::Settling(listing).find_doubt(listing, listing).empty());
  HF_ASSERT(workload::find_moved_file({{listing, listing}}).empty());
  find_database(listing, [](const auto& /*entry*/) { return true; });
  return 0;
}
