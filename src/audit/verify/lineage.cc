#include "audit/verify/lineage.h"

#include <sstream>

#include "ledger/ledger.h"

namespace holdfast::verify {

ledger::Lineage read_lineage(Source& source, std::string_view trusted) {
  using ledger::DocumentKind;
  ledger::Lineage out;
  if (!trusted.empty() && !out.follow(trusted)) return out;
  std::istringstream paths(source.get(ledger::kLineagePath, kLineageBytesMax).value_or(""));
  for (std::string path; std::getline(paths, path);) {
    const auto hash = Hash::from(from_hex(path.substr(path.find('/') + 1)).value_or(""));
    if (!hash) break;
    const DocumentKind kind = path.starts_with("order/") ? DocumentKind::order : DocumentKind::agreement;
    const auto document = source.get(ledger::document_path(kind, *hash), kNoteBytesMax);
    // An order from before the trusted version may have had other signers.
    if (!document || (!out.follow(*document) && kind != DocumentKind::order)) break;
  }
  return out;
}

Result<evidence::Checkpoint> open_with_any(std::string_view note, std::span<const VerifierKey> keys) {
  for (const VerifierKey& key : keys.first(keys.size() - 1)) {
    if (auto opened = evidence::open_checkpoint(note, key)) return opened;
  }
  return evidence::open_checkpoint(note, keys.back());
}

}  // namespace holdfast::verify
