#pragma once

#include "agreement/plan.h"
#include "base/note.h"
#include "ledger/ledger.h"

namespace holdfast::ledger {

/// The signed note of an agreement, as `documents` has it, held up to the hash of its text.
struct Document {
  Note note;
  agreement::PlanPtr plan;
};
Result<Document> read_document(const DocumentReader& documents, const Hash& hash);

}  // namespace holdfast::ledger
