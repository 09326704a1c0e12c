// Stores the documents that entries name, before those entries.
#pragma once

#include "agreement/agreement.h"
#include "evidence/formats/entry.h"
#include "storage/store.h"

namespace holdfast::trustee {

/// Replaces a document with the same text, which an earlier attempt may have left with other signatures.
Result<void> store_document(storage::Store& store, const storage::Blob& document);
/// The same for a signed version and its rule packs, so that the log alone shows which rules applied.
Result<void> store_agreement(storage::Store& store, const agreement::Plan& plan, const std::string& signed_text,
                             const agreement::PackReader& packs);
Result<evidence::AgreementAdopted> adoption_of(const agreement::Plan& in_force, const agreement::Plan& next,
                                               const Note& note);

}  // namespace holdfast::trustee
