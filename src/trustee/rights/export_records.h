// The records in a subject's export: their own, and other people's that reference them.
#pragma once

#include <string>

#include "trustee/files/held_file.h"
#include "trustee/governance/declared.h"
#include "vault/vault.h"

namespace holdfast::trustee {

/// The JSON member "collections", and "referenced-in" if anybody references the subject. Adds the files that they
/// show to `files`.
Result<std::string> export_records(const vault::Vault& vault, const Declared& declared, const vault::Subject& subject,
                                   ExportedFiles& files);

}  // namespace holdfast::trustee
