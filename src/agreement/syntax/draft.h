#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/agreement.h"
#include "agreement/form.h"
#include "agreement/plan.h"
#include "agreement/rules/rule_pack.h"
#include "agreement/syntax/findings.h"
#include "agreement/syntax/yaml.h"
#include "agreement/taxonomy.h"
#include "agreement/trial.h"

namespace holdfast::agreement {

class Terms;

/// The names of one sort of thing, in the document's order, which is the order of their indices.
class Names {
 public:
  void add(std::string name);
  std::optional<std::uint16_t> find(std::string_view name) const;
  std::vector<std::string_view> all() const;
  /// False until the section was there to be read: then a name is not unknown, the section is missing.
  bool readable = false;

 private:
  std::map<std::string, std::uint16_t, std::less<>> index_;
};

/// Something that a flow lets out: one field (or what is computed from it) in one form.
struct Outlet {
  FlowIndex flow = 0;
  CollectionIndex collection = 0;
  FieldIndex field = 0;
  Level level = Level::nothing;
  std::string how;  ///< "gives profile.email as token"
  Position at;
  /// It comes by a product, which is made of all subjects: no limit on a number of subjects can count it.
  bool of_all = false;
  /// A lookup by it: whatever form the flow gives it in, who finds by a value has it in the clear.
  bool finds = false;
};

/// A pack that the agreement adopts, read.
struct AdoptedRules {
  RulePack pack;
  std::vector<PartyIndex> named;  ///< whom the agreement names as covered
  Position at;
};

/// An agreement being read. The parts fill it in order; a name that did not resolve leaves a finding and a gap,
/// never a guess.
struct Draft {
  Findings findings;
  Plan plan;
  Names parties, collections, flows;
  std::vector<Names> fields;  ///< of each collection
  Taxonomy categories{fideslang_categories()}, uses{fideslang_uses()};
  std::vector<Outlet> outlets;
  PackReader read_pack;
  std::span<const PackReference> instead;  ///< packs to read in place of those of their names that it adopts
  std::vector<AdoptedRules> adopted;
  const TrialKeys* trial = nullptr;    ///< keys to take in place of the document's
  std::vector<Position> served_by_at;  ///< as plan.served_by
  bool has_witnesses = false;          ///< the document names some, well or not
  bool has_emergency = false;          ///< it says who declares an emergency, well or not
  bool is_adopted = false;             ///< see check_adopted
  bool reads_only_signing_terms = false;
  std::optional<PartyIndex> rehearser;  ///< see check_rehearser
  /// By the revision of their checks, if `is_adopted`.
  std::map<std::uint32_t, Findings> objections;

  /// Where the checks of this revision put their findings. Those after the first must not change anything else of the
  /// plan.
  Findings& findings_of(std::uint32_t revision) { return is_adopted && revision > 1 ? objections[revision] : findings; }
};

// The parts of the language, a file each. `root` or `node` is what stands under the part's key.
void read_taxonomies(const Node& root, Draft& draft);
/// `subjects` is that section, if the document has it. Its country stands in for a party's blank one.
void read_parties(const Node& node, const Node* subjects, Draft& draft);
/// What parties have to do with each other, once all are known: `owners` and `shares-with`.
void read_relations(const Node& parties, Draft& draft);
/// Fills every party's `countries`.
void find_countries(Plan& plan);
void read_subjects(const Node& node, Draft& draft);
void read_auditors(const Node& node, Draft& draft);
void read_witnesses(const Node& node, Draft& draft);
void read_collections(const Node& node, Draft& draft);
/// The fields of `collection`, which is read so far, that people are found by.
void read_find_by(const Node& node, Collection& collection, Draft& draft);
void read_flows(const Node& node, Draft& draft);
/// The required term `use`; empty after a finding.
std::string read_use(const Terms& terms, Draft& draft);
/// Parties, auditors and flows must have been read.
void read_workloads(const Node& root, Draft& draft);
/// What becomes of the field's values of before, whose type is known.
void read_conversion(const Node& node, Field& field, Draft& draft);
/// Those that a flow lets its recipient find people by.
void read_finds(const Node& node, Flow& flow, Draft& draft);
/// Whether witnesses see its entries before anything leaves. Behind what kind of flow it is.
void read_witnessed(const Node& node, Flow& flow, Draft& draft);
/// The last day of an agreement or a flow.
std::optional<Until> read_until(const Node& node, Draft& draft);
/// What opens it, if it is not always open. Behind what kind of flow it is.
void read_by(const Terms& terms, Flow& flow, Draft& draft);
/// Reads `approved-by` and `for-at-most`.
Request read_approval(const Terms& terms, const std::vector<PartyIndex>& requesters, Draft& draft);
/// Reads the terms that a workload's `logs` and `staff` share. Its own findings get `code`.
void read_workload_tickets(const Terms& terms, Position at, const std::string& workload, std::string_view code,
                           LogAccess& out, Draft& draft);
/// Who approves a request and how much one may be for, of a flow that is `by: request`; `at` is where it says so.
void read_request(const Terms& terms, Position at, Flow& flow, Draft& draft);
/// The parties that a role or a name means; none after a finding.
std::vector<PartyIndex> parties_meant(const Node& node, Draft& draft);
/// What makes it lawful.
void read_basis(const Node& node, Flow& flow, Draft& draft);
void read_run(const Node& run, const Terms& flow_terms, Flow& flow, Draft& draft);
void read_aggregate(const Node& node, Flow& flow, Draft& draft);
/// Finds the maker of every product that a flow runs with, and what the product lets out there.
void resolve_products(const Node& flows, Draft& draft);
void read_under(const Node& node, Draft& draft);
void read_prohibitions(const Node& node, Draft& draft);
/// Everything that a waiver can name must have been read.
void read_waivers(const Node& node, Draft& draft);
void read_changes(const Node& node, Draft& draft);

/// Holds every prohibition against everything that the flows let out: what can be broken becomes a finding, bulk
/// prohibitions become Limits of the flows concerned.
void apply_prohibitions(Draft& draft);
/// The same with the rules of the packs adopted.
void apply_rules(Draft& draft);

}  // namespace holdfast::agreement
