#pragma once

#include "agreement/agreement.h"
#include "base/note.h"
#include "ledger/ledger.h"

namespace holdfast::ledger {

/// The signed note of an agreement, as `documents` has it, held up to the hash of its text.
struct Document {
  Note note;
  agreement::PlanPtr plan;
};
Result<Document> read_document(const DocumentReader& documents, const Hash& hash);
/// The note alone.
Result<Note> read_version(const DocumentReader& documents, const Hash& hash);
/// Reads the rule packs beside the log. A pack that cannot be read now is no finding, so its error goes to `outage`.
/// The result borrows both arguments.
agreement::PackReader stored_packs(const DocumentReader& documents, std::optional<Error>& outage);

}  // namespace holdfast::ledger
