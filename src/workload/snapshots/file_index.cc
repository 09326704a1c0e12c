#include "workload/snapshots/file_index.h"

namespace holdfast::workload {

void put_group(Bytes& index, const IndexedGroup& group) {
  index += group.stamp.view();
  put_varint(index, group.members);
  put_sized(index, group.digests);
}

Result<void> visit_groups(ByteView index, const std::function<Result<void>(const IndexedGroup&)>& visit) {
  for (ByteReader in(index); !in.done();) {
    const IndexedGroup group{GroupStamp::from(in.take(GroupStamp::kSize)).value_or(GroupStamp()), in.varint(),
                             in.sized()};
    if (!in.ok() || group.members == 0 || group.digests.empty() || group.digests.size() % Hash::kSize != 0)
      return fail(Code::corrupt, "workload.restore.damaged", "",
                  "a volume's index is malformed; choose another snapshot with --restore");
    HF_CHECK(visit(group));
  }
  return {};
}

Result<Bytes> read_index(SnapshotStore& store, std::uint64_t snapshot, const std::string& volume) {
  Bytes out;
  const Result<void> read = store.read(snapshot, index_part(volume), [&out](ByteView bytes) {
    out += bytes;
    return Result<void>();
  });
  if (!read && (read.error().slug != "workload.snapshot.unknown" || !out.empty())) HF_CHECK(read);
  return out;
}

}  // namespace holdfast::workload
