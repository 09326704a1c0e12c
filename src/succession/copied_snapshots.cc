#include "succession/copied_snapshots.h"

#include <fmt/format.h>

#include "base/plain.h"
#include "storage/file_store.h"
#include "workload/host/snapshot_store.h"

namespace holdfast::succession {

Result<void> check_copied_snapshots(const TakeoverOptions& options, storage::Store& store,
                                    const vault::SnapshotShelf& shelf, std::set<StoredFileId>& checked) {
  HF_TRY(const std::vector<vault::SnapshotHeader> all, shelf.list());
  const log_copy::OnProgress progress = options.reporter.progress("check snapshots", "pieces");
  std::set<std::pair<std::string, std::string>> machines;
  for (const vault::SnapshotHeader& each : all) {
    // Another machine continues from a restored snapshot, and has saved since.
    const bool is_replaced = each.restored_at != 0 && std::ranges::any_of(machines, [&](const auto& newer) {
                               return newer.first == each.workload;
                             });
    const bool is_needed = !each.is_marked && machines.emplace(each.workload, each.machine).second && !is_replaced;
    const Result<void> intact = shelf.check(each, checked, [&] { progress(checked.size(), 0); });
    if (intact) continue;
    if (intact.error().code != Code::corrupt) HF_CHECK(intact);
    const std::string& file = intact.error().where;
    const std::string damage =
        to_plain(fmt::format("snapshot {} of '{}' is damaged ({})", each.id, each.workload, file));
    if (!is_needed || options.skips_damaged_files) {
      options.reporter.warn(damage + ", and cannot be restored");
      continue;
    }
    // The next run then fetches the file again.
    if (const auto id = StoredFileId::from(from_hex(file.substr(file.find(' ') + 1)).value_or("")))
      HF_CHECK(store.files().remove(*id));
    return fail(
        Code::corrupt, "takeover.snapshot", "",
        fmt::format("{}. Ask the old trustee to run 'holdfast workload snapshot --check-pieces', and run this again. "
                    "--skip-damaged-files takes over without that snapshot",
                    damage));
  }
  return {};
}

Result<void> write_volumes_ahead(const TakeoverOptions& options, const SuccessorDir& own,
                                 const vault::SnapshotShelf& shelf) {
  HF_TRY(const std::vector<vault::SnapshotHeader> all, shelf.list());
  const std::string prefix = workload::index_part("");
  const auto is_index = [&](const std::string& part) { return part.starts_with(prefix); };
  const auto newest = std::ranges::find_if(
      all, [&](const auto& each) { return each.workload == options.restores_ahead && !each.is_marked; });
  if (newest == all.end() || std::ranges::none_of(newest->parts, is_index)) {
    return fail(Code::not_found, "workload.snapshot.unknown", to_plain(options.restores_ahead),
                "the copy has no good snapshot of this workload with 'files' volumes from 0.6.0 or later; check the "
                "name, or ask the old trustee to take one");
  }
  UnixMillis until = newest->until;
  for (const agreement::PlanPtr& plan : {own.log->ledger().plan(), own.plan}) {
    const agreement::Workload* declared = plan->find_workload(newest->workload);
    until = std::min(until, newest->at + (declared && declared->snapshots
                                              ? std::chrono::milliseconds(declared->snapshots->keep).count()
                                              : 0));
  }
  const auto write_frame = [&](ByteView bytes) {
    Bytes frame;
    put_u32(frame, static_cast<std::uint32_t>(bytes.size()));
    return options.write_ahead(frame.append(bytes));
  };
  HF_TRY(vault::SnapshotContents parts, shelf.contents(*newest));
  Bytes bytes;
  put_u64(bytes, static_cast<std::uint64_t>(until));
  HF_CHECK(write_frame(workload::kAheadTitle + newest->workload));
  HF_CHECK(write_frame(bytes));
  for (const std::string& index : newest->parts) {
    if (!is_index(index)) continue;
    const std::string volume = index.substr(prefix.size());
    HF_CHECK(write_frame(volume));
    for (const std::string& part : {index, workload::volume_part(volume)}) {
      for (const vault::SnapshotPiece& piece : parts[part]) {
        bytes.clear();
        HF_CHECK(shelf.read_piece(piece, bytes));
        HF_CHECK(write_frame(bytes));
      }
      HF_CHECK(write_frame({}));
    }
  }
  return write_frame({});
}

}  // namespace holdfast::succession
