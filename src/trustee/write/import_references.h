#pragma once

#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "agreement/plan.h"
#include "trustee/trustee.h"
#include "vault/records/record.h"
#include "vault/vault.h"

namespace holdfast::trustee {

/// Replaces each reference with the id that find_spelling gives for it. An error names the field.
Result<void> respell_references(const vault::Vault& vault, const agreement::Collection& collection,
                                vault::Record& record);

/// What a record would take that no other subject may have: its unique lookup values, each as "TAG=VALUE", and in a
/// collection without a key its values in unique indexes.
std::vector<std::string> unique_claims(const agreement::Collection& collection, const vault::Record& record);

/// Tells a depositor which of its rows create their subject, and on which missing people they depend (ReferenceStep).
class ReferenceReport {
 public:
  struct Row {
    std::string_view subject;
    ByteView record;  ///< encoded
  };

  /// With `merge`, a row without values creates nobody. All arguments must outlive the report.
  ReferenceReport(Trustee::Impl& self, const agreement::Collection& collection, const std::string& party, bool merge)
      : self_(self), collection_(collection), party_(party), merge_(merge) {}

  /// True if a row references somebody who has no records.
  Result<bool> lacks_people(std::span<const Row> rows);
  /// Leaves out rows that concern no other row, and new subjects' rows whose unique value is taken.
  /// invalid "import.references.large".
  Result<void> add(std::span<const Row> rows);
  /// The member `deferred` of ImportSummary in docs/openapi.yaml.
  std::string json() const { return "[" + json_ + "]"; }

 private:
  bool is_missing(std::string_view id);
  /// Moves the references to missing people out of `record`.
  std::vector<std::string> take_missing(std::string_view subject, vault::Record& record);
  Result<bool> is_value_taken(std::string_view subject, const vault::Record& record);
  void create_keys(std::span<const Row> rows);

  Trustee::Impl& self_;
  const agreement::Collection& collection_;
  const std::string& party_;
  const bool merge_;
  std::unordered_map<std::string, bool> missing_;  ///< by id, within one call
  std::string json_;
};

}  // namespace holdfast::trustee
