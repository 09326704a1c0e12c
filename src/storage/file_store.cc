#include "storage/file_store.h"

#include <algorithm>

namespace holdfast::storage {

Result<void> FileStore::sync_all(std::span<const StoredFileId> ids) {
  for (const StoredFileId& id : ids) HF_CHECK(sync(id));
  return {};
}

std::unexpected<Error> no_room_for_file() {
  return fail(Code::unavailable, "storage.files.full", "",
              "the server has no space for this file. An upload that has begun can be resumed once the trustee has "
              "added disk space",
              60);
}

Result<void> check_room_for_file(std::uint64_t bytes, std::uint64_t available, std::uint64_t capacity) {
  constexpr std::uint64_t kReservedBytes = std::uint64_t{1} << 30;
  return available >= bytes + std::min(kReservedBytes, capacity / 20) ? Result<void>() : no_room_for_file();
}

}  // namespace holdfast::storage
