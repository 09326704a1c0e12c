// Writes a proposal as an agreement in YAML, with the reasons as comments.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/agreement.h"
#include "importer/draft/proposal.h"

namespace holdfast::importer::draft {

/// The flow that gives the depositor the recognised fields.
inline constexpr std::string_view kServiceFlow = "service";

struct DraftParty {
  std::string name;
  agreement::Role role = agreement::Role::recipient;
  std::string country{};  ///< empty: nobody has stated it
  std::string legal_name{}, contact{};
};

/// What the data cannot tell. Names, countries and `keep` are valid in an agreement.
struct Answers {
  std::string name, country, keep;
  std::vector<DraftParty> parties;  ///< the operator, the trustee, the overseer, and perhaps a recipient
  std::string depositor;
  std::optional<agreement::PackReference> rules{};
  bool has_mirror = false;
  bool allows_abroad = false;
  bool breaks_rules = false;                                     ///< `rules` is then only a comment
  std::map<std::string, std::vector<std::string>> prohibited{};  ///< categories, by country

  const DraftParty& party_with(agreement::Role role) const;
  bool is_abroad(const DraftParty& party) const;
  /// Who runs the depositor, and so sees what it reads. A signer runs itself.
  const DraftParty& app_host() const;
  /// True if the depositor gets no value back, because the value would go abroad.
  bool withholds_from_depositor() const;
};

/// Norway's code is a truth value to other YAML readers. A country that nobody has stated stays blank.
std::string country_code(const std::string& country);
bool is_in_eea(const std::string& country);

/// Only the section `collections`, with its comments.
std::string write_collections(const Source& source, const Proposal& proposal, const Answers& answers);
/// The parties' keys are empty; see signing_keys.h.
std::string write_document(const Source& source, const Proposal& proposal, const Answers& answers);

}  // namespace holdfast::importer::draft
