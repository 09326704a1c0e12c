#pragma once

#include <vector>

#include "base/signer.h"

namespace holdfast::evidence {

/// Holdfast's addition to C2SP tlog-witness: the signed versions and gap orders that a log has recorded. The log signs
/// the request, so that a witness follows no version that was signed but never adopted.
struct AddLineage {
  std::string origin;
  std::vector<std::string> documents;

  Result<std::string> sign(const Signer& log_key) const;
  /// Of a note's text. invalid "witness.request.malformed".
  static Result<AddLineage> parse(std::string_view text);
};

}  // namespace holdfast::evidence
