// The token on an erasure's receipt. It carries all that is needed to look up the erasure's progress, so the trustee
// stores nothing more about the person. It is encrypted, so it shows neither their pseudonym nor the entry.
#pragma once

#include <string>

#include "evidence/formats/entry.h"
#include "trustee/rights/erasure.h"
#include "trustee/trustee.h"

namespace holdfast::trustee {

/// For an erasure that has just been logged.
std::string issue_erasure_token(const Trustee::Impl& self, const Erasure& erasure, const Pseudonym& subject);
/// For a retry. It reads the log, and gives the first token again unless the agreement has changed since.
Result<std::string> reissue_erasure_token(const Trustee::Impl& self, const Erasure& erasure);
/// One token for a person who was erased under several spellings of their id. Either can be empty.
std::string join_erasure_tokens(const std::string& first, const std::string& second);

}  // namespace holdfast::trustee
