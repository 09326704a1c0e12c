#include "evidence/formats/add_lineage.h"

#include <sstream>

namespace holdfast::evidence {
namespace {

/// A key's name has no spaces, so no checkpoint of this log begins like this.
constexpr std::string_view kLineageTitle = "Holdfast lineage 1";

}  // namespace

Result<std::string> AddLineage::sign(const Signer& log_key) const {
  std::string text = std::string(kLineageTitle) + "\n" + origin + "\n";
  for (const std::string& document : documents) text += to_base64(document) + "\n";
  HF_TRY(Bytes signature, log_key.sign(text));
  return Note{std::move(text), {{log_key.verifier().name(), log_key.verifier().id(), std::move(signature)}}}.encode();
}

Result<AddLineage> AddLineage::parse(std::string_view text) {
  std::istringstream lines{std::string(text)};
  AddLineage out;
  std::string line;
  if (!std::getline(lines, line) || line != kLineageTitle || !std::getline(lines, out.origin))
    return fail(Code::invalid, "witness.request.malformed", "", "expected a lineage's title and the log's origin");
  while (std::getline(lines, line)) out.documents.push_back(from_base64(line).value_or(""));
  return out;
}

}  // namespace holdfast::evidence
