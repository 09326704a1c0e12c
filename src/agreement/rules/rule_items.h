// The data of an agreement as the rules of one pack classify it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "agreement/checks/channels.h"
#include "agreement/syntax/draft.h"

namespace holdfast::agreement {

/// A field, a record key, a subject id or a time.
struct RuleItem {
  std::tuple<Datum::Kind, CollectionIndex, FieldIndex> id;
  std::string_view category;    ///< as declared; empty: uncategorised, and no rule applies
  std::string_view counted_as;  ///< `category`, or the ancestor that it counts as if the pack does not list it
  FieldType type = FieldType::text;
  const std::vector<Form>* given_as = nullptr;  ///< the forms in which any flow gives it; null: none does

  /// True if `rule` is about this item.
  bool is_under(const RulePack::Rule& rule) const;
  /// The category for messages, with what it counts as.
  std::string text() const;
};

/// Items point into this object and into the plan.
class RuleItems {
 public:
  RuleItems(const RulePack& pack, const Plan& plan);
  RuleItem of_field(CollectionIndex collection, FieldIndex field) const;
  RuleItem of(const Datum& datum) const;

 private:
  std::string_view nearest_listed(std::string_view category) const;

  const RulePack& pack_;
  const Plan& plan_;
  Taxonomy listed_;
  std::map<std::pair<CollectionIndex, FieldIndex>, std::vector<Form>> given_as_;
};

}  // namespace holdfast::agreement
