#include "agreement/rules/rule_items.h"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::agreement {
namespace {

/// Plain `user.behavior` would count a timestamp as everything beneath it, such as a purchase history.
constexpr std::string_view kTimesCategory = "user.behavior.activity_times";

}  // namespace

bool RuleItem::is_under(const RulePack::Rule& rule) const {
  if (category.empty()) return false;
  // Opaque JSON can hold a value of any type.
  const bool has_type = std::get<Datum::Kind>(id) != Datum::Kind::collected && type != FieldType::json;
  if (has_type && !rule.types.empty() && std::ranges::count(rule.types, type) == 0) return false;
  if (given_as && std::ranges::find_first_of(*given_as, rule.revealed_by) != given_as->end()) return true;
  // An item of a broader category than the rule's may hold what the rule is about, so it counts as holding it.
  return std::ranges::any_of(
      rule.categories, [&](const std::string& each) { return covers(each, counted_as) || covers(counted_as, each); });
}

std::string RuleItem::text() const {
  if (category == counted_as) return std::string(category);
  return fmt::format("{} (which the pack does not list, so it counts as {})", category, counted_as);
}

RuleItems::RuleItems(const RulePack& pack, const Plan& plan)
    : pack_(pack), plan_(plan), listed_(fideslang_categories()) {
  for (const std::string& category : pack.categories) listed_.add(category, "");
  for (const Flow& flow : plan.flows) {
    for (const GivenCollection& given : flow.gives) {
      for (const Given& each : given.fields) {
        std::vector<Form>& forms = given_as_[{given.collection, each.field}];
        if (std::ranges::count(forms, each.form) == 0) forms.push_back(each.form);
      }
    }
  }
}

RuleItem RuleItems::of_field(CollectionIndex collection, FieldIndex field) const {
  const Field& declared = plan_.collections[collection].fields[field];
  const auto forms = given_as_.find({collection, field});
  return {{Datum::Kind::field, collection, field},
          declared.category,
          nearest_listed(declared.category),
          declared.type,
          forms == given_as_.end() ? nullptr : &forms->second};
}

RuleItem RuleItems::of(const Datum& datum) const {
  switch (datum.kind) {
    case Datum::Kind::field:
      return of_field(datum.collection, datum.field);
    case Datum::Kind::deposit_time:
    case Datum::Kind::activity:
      return {{datum.kind, datum.collection, 0}, kTimesCategory, kTimesCategory, FieldType::time};
    case Datum::Kind::key:
    case Datum::Kind::subject_id:
    case Datum::Kind::status:
    case Datum::Kind::collected:
      break;
  }
  const std::string_view category = category_of(plan_, datum);
  // A subject id is the same item in every collection.
  const CollectionIndex collection = datum.kind == Datum::Kind::key ? datum.collection : 0;
  return {{datum.kind, collection, datum.field}, category, nearest_listed(category)};
}

std::string_view RuleItems::nearest_listed(std::string_view category) const {
  while (pack_.covers_unlisted && !listed_.has(category)) {
    const auto dot = category.rfind('.');
    if (dot == std::string_view::npos) break;
    category = category.substr(0, dot);
  }
  return category;
}

}  // namespace holdfast::agreement
