#pragma once

#include "vault/files/files.h"

namespace holdfast::vault {

/// The one check that backups, `store copy`, escrow and handovers share. Errors: as require_complete.
inline Result<void> check_completeness(const storage::Store& store, std::string_view consequence) {
  HF_TRY(const FileSurvey survey, survey_files(store));
  return require_complete(survey, consequence);
}

/// True after accept_file_loss.
Result<bool> is_loss_accepted(const storage::Store& store, const StoredFileId& id);

}  // namespace holdfast::vault
