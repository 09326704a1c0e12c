#include "agreement/sections/references.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/sections/indexes.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::array<std::string_view, 3> kOnErasure{"remove", "blank", "keep"};
constexpr std::ptrdiff_t kReferencesMax = 8;

}  // namespace

std::string_view to_string(OnErasure on_erasure) { return kOnErasure.at(static_cast<std::size_t>(on_erasure)); }

std::string_view describe(OnErasure on_erasure) {
  constexpr std::array<std::string_view, 3> kEffects{"removes the record", "blanks the reference",
                                                     "keeps the record under its legal hold"};
  return kEffects.at(static_cast<std::size_t>(on_erasure));
}

const Field* find_reference(const Plan& plan, const Flow& flow, std::string_view name) {
  const std::size_t dot = name.find('.');
  if (dot == std::string_view::npos) return nullptr;
  for (const GivenCollection& given : flow.gives) {
    const Collection& collection = plan.collections[given.collection];
    if (collection.name != name.substr(0, dot)) continue;
    const auto field = std::ranges::find(collection.fields, name.substr(dot + 1), &Field::name);
    if (field != collection.fields.end() && field->is_reference()) return &*field;
  }
  return nullptr;
}

Form given_form(const Plan& plan, const Flow& flow, const Field& field) {
  for (const GivenCollection& given : flow.gives) {
    for (const Given& each : given.fields) {
      if (&plan.collections[given.collection].fields[each.field] == &field) return each.form;
    }
  }
  return {};
}

bool logs_reference(const Plan& plan, const Flow& flow, CollectionIndex collection, FieldIndex field) {
  if (std::ranges::count(flow.gives, collection, &GivenCollection::collection) == 0) return false;
  const Field& declared = plan.collections[collection].fields[field];
  const auto finds_by_it = [&](const IndexGrant& grant) {
    return grant.collection == collection &&
           std::ranges::count(index_of(plan, grant).by, declared.name, &Index::Term::name) > 0;
  };
  return declared.on_erasure != OnErasure::blank || given_form(plan, flow, declared).kind != Form::Kind::redacted ||
         std::ranges::any_of(flow.queries, finds_by_it);
}

std::vector<FieldIndex> hidden_references(const Plan& plan, const Flow& flow, CollectionIndex collection) {
  std::vector<FieldIndex> out;
  if (std::ranges::count(flow.gives, collection, &GivenCollection::collection) == 0 &&
      std::ranges::count(flow.counts, collection, &IndexGrant::collection) == 0) {
    return out;
  }
  const std::vector<Field>& fields = plan.collections[collection].fields;
  for (std::size_t field = 0; field < fields.size(); ++field) {
    if (fields[field].is_reference() && fields[field].on_erasure != OnErasure::blank &&
        given_form(plan, flow, fields[field]).kind == Form::Kind::redacted) {
      out.push_back(static_cast<FieldIndex>(field));
    }
  }
  return out;
}

void read_on_erasure(const Terms& terms, Field& field, Findings& findings) {
  if (const Node* const sees = terms.optional("sees")) {
    field.sees_all = field.is_reference() && sees->text == "all";
    if (!field.sees_all) {
      findings.add("agreement.term.type", sees->at,
                   "only a field of type subject can have 'sees: all'; to show its person less, use 'withhold'");
    }
  }
  if (!field.is_reference()) {
    if (const Node* misplaced = terms.optional("on-erasure")) {
      findings.add("agreement.reference.erasure", misplaced->at,
                   "'on-erasure' is only valid in a field of type subject");
    }
    return;
  }
  constexpr std::string_view kExpected = "what the referenced person's erasure does: remove, blank or keep";
  const Node* node = terms.required("on-erasure", kExpected);
  const std::string* text = node ? text_of(*node, kExpected, findings) : nullptr;
  if (!text) return;
  const auto found = std::ranges::find(kOnErasure, *text);
  if (found == kOnErasure.end()) return add_expected("agreement.reference.erasure", *node, kExpected, findings);
  field.on_erasure = static_cast<OnErasure>(found - kOnErasure.begin());
}

void check_references(const Collection& collection, Findings& findings) {
  if (std::ranges::count_if(collection.fields, &Field::is_reference) > kReferencesMax) {
    findings.add("agreement.reference.many", {collection.line, 1},
                 fmt::format("'{}' has more than {} fields of type subject; store one record for each person instead",
                             collection.name, kReferencesMax));
  }
  const bool finds =
      std::ranges::any_of(collection.fields, [](const Field& field) { return field.find_by.has_value(); });
  for (const Field& field : collection.fields) {
    if (!field.is_reference()) continue;
    if (field.on_erasure == OnErasure::keep && !collection.legal_hold) {
      findings.add("agreement.reference.erasure", {field.line, 1},
                   fmt::format("'{}' is kept after an erasure, so '{}' needs a 'legal-hold' that states the basis",
                               field.name, collection.name));
    } else if (field.on_erasure != OnErasure::blank && finds) {
      findings.add("agreement.reference.erasure", {field.line, 1},
                   fmt::format("people are found by '{}', so another person's erasure cannot remove its records; write "
                               "'on-erasure: blank', or move '{}' to another collection",
                               collection.name, field.name));
    }
  }
}

void check_read_references(const Plan& plan, const Flow& flow, Findings& findings) {
  for (const Reads& reads : flow.reads) {
    const Collection& collection = plan.collections[reads.collection];
    for (std::size_t index = 0; index < collection.fields.size(); ++index) {
      const Field& field = collection.fields[index];
      if (!field.is_reference()) continue;
      if (field.on_erasure == OnErasure::blank && std::ranges::count(reads.fields, index) == 0) continue;
      findings.add("agreement.reference.unsupported", {flow.line, 1},
                   fmt::format("flow '{}' reads '{}', whose records are also about the person in '{}'. Modules and "
                               "aggregates protect only a record's own subject; use 'gives', 'queries' or 'counts'",
                               flow.name, collection.name, field.name));
      break;
    }
  }
}

}  // namespace holdfast::agreement
