// The records in a subject's export: their own, and other people's that reference them.
#pragma once

#include <functional>
#include <string>

#include "trustee/files/held_file.h"
#include "trustee/governance/declared.h"
#include "trustee/rights/export.h"
#include "trustee/rights/export_lists.h"
#include "vault/vault.h"

namespace holdfast::trustee {

/// Who gets what the records contain. Each member is optional.
struct RecordsExport {
  std::function<void(const ExportedFile&)> on_file{};
  /// Gets a line for each file that the app has and the vault lacks.
  std::function<void(std::string_view)> on_missing_file{};
  /// Gets the other people whose erasure removes or changes a record, some of them more than once.
  std::function<void(const Pseudonym&)> on_person{};
  /// Gets the JSON member "collections", and "referenced-in" if anybody references the subject. It needs `lists`.
  SpooledText* text = nullptr;
  ExportLists* lists = nullptr;
  /// In place of `lists`: `text` gets this table, whose rows wait in `spool`.
  const ExportWanted* table = nullptr;
  /// Reading ends when it fails.
  Spool* spool = nullptr;
};

Result<void> export_records(const vault::Vault& vault, const Declared& declared, const vault::Subject& subject,
                            const RecordsExport& to);

}  // namespace holdfast::trustee
