#include "trustee/upkeep/backup_check.h"

#include "base/priority.h"
#include "trustee/backup/folder.h"
#include "trustee/impl.h"
#include "trustee/upkeep/whole.h"
#include "vault/files/completeness.h"
#include "vault/files/decryption.h"
#include "vault/files/snapshot_shelf.h"

namespace holdfast::trustee {

Result<CheckedBackup> check_backup(Trustee::Impl& self, const std::string& records, const std::string& keys,
                                   const std::function<Result<void>()>& may_continue) {
  HF_CHECK(may_continue());
  for (const std::string& folder : {records, keys}) backups::drop_cached(folder);
  HF_TRY(const auto store, self.options.backups.open(records, keys));
  CheckedBackup out;
  HF_TRY(out.entries, examine_whole(*store, self.log().key()));
  HF_CHECK(vault::check_completeness(*store, "The backup lacks them."));
  HF_TRY(const auto copy, vault::Vault::create(*store, self.roots, self.clock));
  // Records without a key are no fault: the keys are copied first, and people join in between.
  HF_TRY(const auto read,
         vault::decrypt_records(*store, *copy, [&](const vault::Subject&, bool) { return may_continue(); }));
  out.records = read.records;
  out.files = read.files;
  const vault::SnapshotShelf shelf(*store, *copy);
  HF_TRY(const auto snapshots, shelf.list());
  std::set<StoredFileId> pieces;
  for (const vault::SnapshotHeader& each : snapshots) {
    HF_CHECK(may_continue());
    HF_CHECK(shelf.check(each, pieces, yield_now_and_then));
    out.snapshots.insert(each.id);
  }
  return out;
}

}  // namespace holdfast::trustee
