#include "trustee/write/merge.h"

#include <algorithm>

#include "trustee/held.h"
#include "vault/records/drafts.h"

namespace holdfast::trustee {

bool says_anything(const vault::Record& record) {
  return std::ranges::any_of(record.values, [](const vault::FieldValue& field) { return !field.value.empty(); });
}

bool says_anything(ByteView record) {
  vault::FieldReader fields(record);
  while (fields.next()) {
    if (!fields.value().empty()) return true;
  }
  return false;
}

bool removes_anything(ByteView change) {
  vault::FieldReader fields(change);
  while (fields.next()) {
    if (fields.value().empty()) return true;
  }
  return false;
}

Result<Bytes> without_removals(ByteView change) {
  vault::Record record;
  HF_CHECK(vault::decode_record(change, record));
  std::erase_if(record.values, [](const vault::FieldValue& field) { return field.value.empty(); });
  Bytes out;
  HF_CHECK(vault::encode_record(record, out));
  return out;
}

std::uint64_t merge(const vault::Record& change, vault::Record& held) {
  std::uint64_t emptied = 0;
  for (const vault::FieldValue& field : change.values) {
    if (field.value.empty() && held.find(field.tag) != nullptr) ++emptied;
    held.set(field.tag, field.value);
  }
  std::erase_if(held.values, [](const vault::FieldValue& field) { return field.value.empty(); });
  return emptied;
}

Result<std::optional<vault::Record>> held_record(const vault::Vault& vault, const vault::Draft& draft,
                                                 const agreement::Collection& collection) {
  auto held = vault.drafts().read(draft, retention_of(collection));
  if (held) return std::optional(std::move(held->record));
  if (vault::is_without_record(held.error())) return std::optional<vault::Record>();
  return std::unexpected<Error>(std::move(held).error());
}

}  // namespace holdfast::trustee
