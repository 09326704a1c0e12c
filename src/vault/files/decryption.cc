#include "vault/files/decryption.h"

#include "vault/files/completeness.h"
#include "vault/files/file_segments.h"
#include "vault/records/records.h"

namespace holdfast::vault {
namespace {

Result<void> decrypt_file(const storage::Store& store, StoredFile file, Decrypted& out) {
  const std::uint64_t size = file.size_bytes;
  FileReader reader(store.files(), std::move(file));
  for (std::uint64_t offset = 0; offset < size;) {
    const auto segments = reader.read(offset, size);
    if (!segments) {
      HF_TRY(const bool is_lost, is_loss_accepted(store, reader.file().id));
      if (!is_lost) HF_CHECK(segments);
      ++out.lost_files;
      return {};
    }
    for (const Bytes& segment : *segments) offset += segment.size();
  }
  ++out.files;
  out.file_bytes += size;
  return {};
}

/// Returns whether the subject has a record.
Result<bool> decrypt_subject(const storage::Store& store, const Vault& vault, const Subject& subject, Decrypted& out) {
  const std::uint64_t before = out.records;
  std::vector<StoredFile> files;
  const auto visit = [&](CollectionId, const auto& stored) {
    ++out.records;
    for (const FieldValue& field : stored.record.values) {
      if (auto file = StoredFile::decode(field.value)) files.push_back(*std::move(file));
    }
    return true;
  };
  HF_CHECK(vault.records().read_all(subject, visit, visit));
  for (StoredFile& file : files) HF_CHECK(decrypt_file(store, std::move(file), out));
  return out.records > before;
}

}  // namespace

Result<Decrypted> decrypt_records(const storage::Store& store, const Vault& vault,
                                  const std::function<Result<void>(const Subject&, bool has_records)>& on_subject) {
  constexpr std::size_t kDecryptedAtOnce = 256;
  Decrypted out;
  for (std::optional<LockerId> after;;) {
    HF_TRY(const std::vector<LockerId> lockers, vault.list(after, kDecryptedAtOnce));
    if (lockers.empty()) return out;
    after = lockers.back();
    for (const LockerId& locker : lockers) {
      const auto subject = vault.open_locker(locker);
      if (!subject && is_unknown(subject.error())) {
        out.keyless += is_hold_locker(locker) ? 0U : 1U;
        continue;
      }
      if (!subject) return std::unexpected(subject.error());
      HF_TRY(const bool has_records, decrypt_subject(store, vault, *subject, out));
      out.people += has_records && !subject->is_hold() ? 1U : 0U;
      HF_CHECK(on_subject(*subject, has_records));
    }
  }
}

}  // namespace holdfast::vault
