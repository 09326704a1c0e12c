// Finds the uploaded files that the store has lost.
#include <algorithm>
#include <map>

#include "vault/files/completeness.h"
#include "vault/files/file_segments.h"
#include "vault/files/files.h"
#include "vault/index/index_items.h"
#include "vault/keys/cipher.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

constexpr std::size_t kSurveyedPerPage = 4096, kListedPerPage = 512;

/// The size that each file must have in the store.
using ExpectedSizes = std::map<StoredFileId, std::uint64_t>;

/// An entry of an earlier release has no size, so any size fits it.
std::uint64_t expected_size(ByteView entry_value) {
  if (entry_value.size() != sizeof(std::uint64_t)) return 0;
  const std::uint64_t size_bytes = ByteReader(entry_value).u64();
  return size_bytes + (size_bytes + kSegmentBytes - 1) / kSegmentBytes * kSealBytes;
}

Result<ExpectedSizes> next_held_files(const storage::Store& store, const std::optional<StoredFileId>& after) {
  storage::LockerRead read{kIndexLocker, std::nullopt, "k", kSurveyedPerPage};
  // The id is followed by a hash of the record, which is shorter than this padding.
  if (after) read.after = "k" + Bytes(after->view()) + Bytes(Hash::kSize, '\xff');
  HF_TRY(const storage::LockerContent page, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
  ExpectedSizes out;
  for (const storage::Item& item : page.items) {
    if (const auto id = StoredFileId::from(ByteView(item.key).substr(1, StoredFileId::kSize)))
      out[*id] = std::max(out[*id], expected_size(item.value));
  }
  return out;
}

/// All of `files` come after `after`.
Result<void> drop_complete_files(const storage::Store& store, std::optional<StoredFileId> after, ExpectedSizes& files) {
  const StoredFileId last = files.rbegin()->first;
  while (!after || *after < last) {
    HF_TRY(const auto listed, store.files().list(after, kListedPerPage));
    if (listed.empty()) break;
    after = listed.back().id;
    for (const storage::ListedFile& each : listed) {
      const auto expected = files.find(each.id);
      if (expected != files.end() && each.size_bytes >= expected->second) files.erase(expected);
    }
  }
  return {};
}

/// The record may have given up the file since its entry was read. The file was then freed, and is not lost.
Result<bool> counts_as_missing(const storage::Store& store, const StoredFileId& id) {
  HF_TRY(const bool accepted, is_loss_accepted(store, id));
  if (accepted) return false;
  const storage::LockerRead read{kIndexLocker, std::nullopt, "k" + Bytes(id.view()), 1};
  HF_TRY(const storage::LockerContent entries, std::move(store.fetch(storage::Shelf::records, {&read, 1}).front()));
  return !entries.items.empty();
}

}  // namespace

Result<FileSurvey> survey_files(const storage::Store& store, const std::function<bool()>& stop) {
  FileSurvey out;
  for (std::optional<StoredFileId> after; !stop || !stop();) {
    // The entries are read before the listing, because a file is complete before its entry is written.
    HF_TRY(ExpectedSizes files, next_held_files(store, after));
    if (files.empty()) break;
    out.held += files.size();
    HF_CHECK(drop_complete_files(store, std::exchange(after, files.rbegin()->first), files));
    for (const auto& each : files) {
      HF_TRY(const bool is_missing, counts_as_missing(store, each.first));
      if (is_missing) out.missing.push_back(each.first);
    }
  }
  return out;
}

Result<void> require_complete(const FileSurvey& survey, std::string_view consequence) {
  if (survey.missing.empty()) return {};
  return fail(Code::corrupt, "vault.files.missing", "",
              "uploaded files are missing or truncated: " + std::to_string(survey.missing.size()) + " of " +
                  std::to_string(survey.held) + ", such as " + to_hex(survey.missing.front().view()) + ". " +
                  std::string(consequence) +
                  " Mount their disk, or copy them back from a backup. If they are lost for good, run 'holdfast "
                  "repair'. See 'Missing files' in operate/backup.md");
}

Result<bool> is_loss_accepted(const storage::Store& store, const StoredFileId& id) {
  HF_TRY(const auto mark, store.get(storage::Shelf::records, kIndexLocker, "l" + Bytes(id.view())));
  return mark.has_value();
}

Result<void> accept_file_loss(storage::Store& store, std::span<const StoredFileId> ids) {
  storage::LockerChange change = index_items::index_change();
  for (const StoredFileId& id : ids) {
    change.puts.push_back({"l" + Bytes(id.view()), {}});
    if (change.puts.size() == record_entries::kItemsPerWrite)
      HF_CHECK(index_items::write_entries(store, std::exchange(change, index_items::index_change())));
  }
  return index_items::write_entries(store, std::move(change));
}

}  // namespace holdfast::vault
