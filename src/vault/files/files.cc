// Keeps track of which uploaded files are still needed, in items of the index's locker:
//   'u' file           an upload: its owner's locker, its expiry, whether it has finished, and its 'o' item's prefix
//   'v' file           the upload's state, encrypted under its owner's key
//   'o' owner, file    an unfinished upload, under a keyed hash of its owner's pseudonym
//   'k' file, record   a record holds the file. It is an entry of the record index, and follows the record as those do.
//   'g' file           a 'u' or 'k' item of the file was deleted, in the same write
//   'l' file           the file is lost, and the trustee has accepted that (file_survey.cc)
// A 'u' item precedes the file's first byte. The collector frees a file that has a 'g' item and is no longer needed, so
// a crash at any point neither leaks a file nor loses one.
#include "vault/files/files.h"

#include <algorithm>

#include "storage/file_store.h"
#include "vault/index/index_items.h"
#include "vault/keys/cipher.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

constexpr std::string_view kUploadKeyPurpose = "state of uploads";
constexpr std::string_view kOwnersKeyPurpose = "owners of uploads";
constexpr std::size_t kFilesPerStep = 256;

Bytes file_item(char kind, const StoredFileId& id) { return kind + Bytes(id.view()); }

StoredFileId file_of(ByteView item_key) {
  return StoredFileId::from(item_key.substr(1, StoredFileId::kSize)).value_or(StoredFileId());
}

Result<UploadStatus> open_status(const Key256& key, const storage::Item& item) {
  HF_TRY(const Bytes plaintext, index_items::opened(key, item.key, item.value));
  ByteReader in(plaintext);
  UploadStatus out{file_of(item.key), {}};
  out.locker = LockerId::from(in.take(LockerId::kSize)).value_or(LockerId());
  out.expires = static_cast<UnixMillis>(in.u64());
  out.is_finished = in.u8() == 1;
  return out;
}

Bytes upload_owner_prefix(const Key256& owners_key, const Pseudonym& owner) {
  return "o" + index_items::mac(owners_key, 'U', {owner.view()});
}

/// Empty if the upload is gone, or was begun by an earlier release.
Result<Bytes> stored_owner_prefix(const storage::Store& store, const Key256& key, const StoredFileId& id) {
  constexpr std::size_t kStatusBytes = LockerId::kSize + sizeof(std::uint64_t) + 1;
  HF_TRY(const auto value, store.get(storage::Shelf::records, kIndexLocker, file_item('u', id)));
  const Bytes status = value ? index_items::opened(key, file_item('u', id), *value).value_or(Bytes()) : Bytes();
  return status.substr(std::min(status.size(), kStatusBytes));
}

}  // namespace

Result<bool> has_upload(const Vault& vault, const storage::Store& store, const Pseudonym& owner) {
  const storage::LockerRead read{kIndexLocker, std::nullopt,
                                 upload_owner_prefix(vault.derive_secret(kOwnersKeyPurpose), owner), 1};
  HF_TRY(const storage::LockerContent content, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
  return !content.items.empty();
}

Result<std::optional<UploadStatus>> Vault::Impl::upload_status(const StoredFileId& id) const {
  HF_TRY(auto value, store.get(storage::Shelf::records, kIndexLocker, file_item('u', id)));
  if (!value) return std::optional<UploadStatus>();
  HF_TRY(const UploadStatus status, open_status(index_key, {file_item('u', id), *std::move(value)}));
  return std::optional(status);
}

Result<void> Files::save_upload(const Subject& owner, const StoredFileId& id, UnixMillis expires, bool is_finished,
                                ByteView state) {
  Bytes status(owner.locker().view()), sealed;
  put_u64(status, static_cast<std::uint64_t>(expires));
  status.push_back(is_finished ? '\1' : '\0');
  const Bytes owner_prefix = upload_owner_prefix(impl_->derive_secret(kOwnersKeyPurpose), owner.pseudonym());
  status += owner_prefix;
  seal(owner.derive_secret(kUploadKeyPurpose), file_item('v', id), state, sealed);
  storage::LockerChange change = index_items::index_change();
  change.puts.push_back(
      {file_item('u', id), record_entries::sealed_item(impl_->index_key, file_item('u', id), status)});
  change.puts.push_back({file_item('v', id), std::move(sealed)});
  // The record may have lost the file already, while the unfinished upload kept it from being freed.
  std::optional<NamedLocks::Guard> lock;
  if (is_finished) {
    lock.emplace(impl_->entry_state.locks, NamedLocks::Names());
    change.puts.push_back({file_item('g', id), {}});
    change.deletes.push_back(owner_prefix + Bytes(id.view()));
  } else {
    change.puts.push_back({owner_prefix + Bytes(id.view()), {}});
  }
  return index_items::write_entries(impl_->store, std::move(change));
}

Result<std::optional<StoredUpload>> Files::load_upload(const StoredFileId& id) const {
  HF_TRY(const auto status, impl_->upload_status(id));
  if (!status || status->expires <= impl_->clock.now()) return std::optional<StoredUpload>();
  auto owner = impl_->open(status->locker);
  if (!owner && !is_unknown(owner.error())) return std::unexpected<Error>(owner.error());
  HF_TRY(const auto sealed, impl_->store.get(storage::Shelf::records, kIndexLocker, file_item('v', id)));
  if (!owner || !sealed || impl_->is_erasing(status->locker)) return std::optional<StoredUpload>();
  const Key256 key = owner->derive_secret(kUploadKeyPurpose);
  StoredUpload out{*std::move(owner), status->expires, {}};
  // It does not open if its owner was erased, and somebody has the same id again.
  return unseal(key, file_item('v', id), *sealed, out.state) ? std::optional(std::move(out)) : std::nullopt;
}

Result<void> Files::drop_uploads(std::span<const StoredFileId> ids) {
  storage::LockerChange change = index_items::index_change();
  for (const StoredFileId& id : ids) {
    HF_TRY(const Bytes owner_prefix, stored_owner_prefix(impl_->store, impl_->index_key, id));
    if (!owner_prefix.empty()) change.deletes.push_back(owner_prefix + Bytes(id.view()));
    change.deletes.push_back(file_item('u', id));
    change.deletes.push_back(file_item('v', id));
    change.puts.push_back({file_item('g', id), {}});
  }
  const NamedLocks::Guard lock(impl_->entry_state.locks, NamedLocks::Names());
  return index_items::write_entries(impl_->store, std::move(change));
}

Result<void> Files::visit_uploads(const std::function<Result<void>(const UploadStatus&)>& visit) const {
  return impl_->visit_index_items("u", [&](const storage::Item& item) -> Result<bool> {
    HF_TRY(const UploadStatus status, open_status(impl_->index_key, item));
    HF_CHECK(visit(status));
    return true;
  });
}

Result<bool> Vault::Impl::is_file_needed(const StoredFileId& id) const {
  HF_TRY(const auto upload, upload_status(id));
  return upload && !upload->is_finished ? true : has_index_item(file_item('k', id));
}

Result<std::vector<StoredFileId>> Vault::Impl::find_unneeded_files(bool& has_more) {
  const storage::LockerRead read{kIndexLocker, std::nullopt, "g", kFilesPerStep};
  HF_TRY(const storage::LockerContent doubtful, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
  has_more = doubtful.items.size() == kFilesPerStep;
  std::vector<StoredFileId> out;
  if (doubtful.items.empty()) return out;
  // No commit is under way while the lock is held, so no 'g' item is deleted that a commit has just written again.
  const NamedLocks::Guard lock(entry_state.locks);
  storage::LockerChange needed = index_items::index_change();
  for (const storage::Item& item : doubtful.items) {
    HF_TRY(const bool is_needed, is_file_needed(file_of(item.key)));
    if (is_needed) needed.deletes.push_back(item.key);
    if (!is_needed) out.push_back(file_of(item.key));
  }
  HF_CHECK(index_items::write_entries(store, std::move(needed)));
  return out;
}

Result<void> Files::free_files(const std::function<bool()>& stop) {
  Result<void> outcome;  // A file that cannot be removed does not hold up the others of its step.
  for (bool has_more = true; has_more && outcome && !stop();) {
    HF_TRY(const std::vector<StoredFileId> unneeded, impl_->find_unneeded_files(has_more));
    storage::LockerChange freed = index_items::index_change();
    for (const StoredFileId& id : unneeded) {
      if (stop()) break;
      auto removed = impl_->store.files().remove(id);
      if (removed) freed.deletes.insert(freed.deletes.end(), {file_item('g', id), file_item('l', id)});
      if (!removed) outcome = std::move(removed);
    }
    HF_CHECK(index_items::write_entries(impl_->store, std::move(freed)));
  }
  return outcome;
}

Result<bool> Files::has_files() const {
  for (const std::string_view prefix : {"k", "u", "g"}) {
    HF_TRY(const bool has_item, impl_->has_index_item(prefix));
    if (has_item) return true;
  }
  return false;
}

Result<void> Vault::Impl::doubt_unknown_files() {
  for (std::optional<StoredFileId> after;;) {
    HF_TRY(const auto listed, store.files().list(after, 16 * kFilesPerStep));
    if (listed.empty()) return {};
    after = listed.back().id;
    storage::LockerChange change = index_items::index_change();
    for (const storage::ListedFile& each : listed) {
      HF_TRY(const bool is_needed, is_file_needed(each.id));
      if (!is_needed) change.puts.push_back({file_item('g', each.id), {}});
    }
    HF_CHECK(index_items::write_entries(store, std::move(change)));
  }
}

}  // namespace holdfast::vault
