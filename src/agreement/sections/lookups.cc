// By which fields people are found (`find-by` of a collection), and by which flows (`finds`).
#include "agreement/sections/lookups.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::array<std::string_view, 4> kAs{"email", "name", "phone", "exact"};
constexpr std::string_view kComparisons = "how its value is compared: email, name, phone or exact";

std::optional<FindBy::As> as_of(const Node& node, Findings& findings) {
  const std::string* text = text_of(node, kComparisons, findings);
  if (!text) return std::nullopt;
  const auto found = std::ranges::find(kAs, *text);
  if (found != kAs.end()) return static_cast<FindBy::As>(found - kAs.begin());
  findings.add_unknown("agreement.find.as", node.at, *text, "is not a comparison method; known: " + one_of(kAs), kAs);
  return std::nullopt;
}

/// `email`, or `{as: email, unique: true}`.
std::optional<FindBy> read_how(const Node& node, Draft& draft) {
  FindBy out;
  out.line = node.at.line;
  if (node.kind != Node::Kind::map) {
    const auto as = as_of(node, draft.findings);
    if (!as) return std::nullopt;
    out.as = *as;
  } else {
    const Terms terms(node, "a lookup field", {"as", "unique", "country"}, draft.findings);
    const Node* written = terms.required("as", kComparisons);
    const auto as = written ? as_of(*written, draft.findings) : std::nullopt;
    if (!as) return std::nullopt;
    out.as = *as;
    if (const Node* unique = terms.optional("unique"))
      out.unique = boolean_of(*unique, "agreement.find.unique", draft.findings);
    if (const Node* country = terms.optional("country")) {
      if (out.as != FindBy::As::phone) {
        draft.findings.add("agreement.find.country", country->at, "only telephone numbers (as: phone) have a country");
      }
      if (const std::string* code = country_of(*country, draft)) out.country = *code;
    }
  }
  if (out.as == FindBy::As::phone && out.country.empty()) out.country = draft.plan.subjects_country;
  return out;
}

std::optional<Finds> read_found_by(const Node& node, Draft& draft) {
  const auto found = read_qualified_field(node, draft);
  if (!found) return std::nullopt;
  const Collection& collection = draft.plan.collections[found->collection];
  if (collection.fields[found->field].find_by) return found;
  draft.findings.add("agreement.find.field", node.at,
                     fmt::format("people cannot be found by {}: it is not in the 'find-by' of '{}' (line {})", node.text,
                                 collection.name, collection.line));
  return std::nullopt;
}

}  // namespace

std::optional<Finds> read_qualified_field(const Node& node, Draft& draft) {
  const std::string_view text = node.text;
  const std::size_t dot = text.find('.');
  if (dot == std::string_view::npos) {
    add_expected("agreement.find.field", node, "a collection and its field, such as profile.email", draft.findings);
    return std::nullopt;
  }
  const auto collection = resolve_collection(text.substr(0, dot), node.at, draft);
  if (!collection) return std::nullopt;
  const auto field = resolve_field(text.substr(dot + 1), node.at, *collection, draft);
  if (!field) return std::nullopt;
  return Finds{*collection, *field, node.at.line};
}

std::string_view to_string(FindBy::As as) { return kAs[static_cast<std::size_t>(as)]; }

std::string FindBy::text() const {
  return std::string(to_string(as)) + (as == As::phone ? " of " + country : "") + (unique ? ", unique" : "");
}

std::string name_of(const Plan& plan, const Finds& finds) {
  const Collection& collection = plan.collections[finds.collection];
  return collection.name + "." + collection.fields[finds.field].name;
}

std::vector<std::string> found_by(const Plan& plan, const Flow& flow) {
  std::vector<std::string> out;
  for (const Finds& finds : flow.finds) out.push_back(name_of(plan, finds));
  return out;
}

std::string describe_finds(const Plan& plan, const Flow& flow) {
  return fmt::format("finds people by {}{}", fmt::join(found_by(plan, flow), ", "),
                     flow.tells_id ? ", with their ids" : ", without their ids");
}

void read_find_by(const Node& node, Collection& collection, Draft& draft) {
  if (collection.append_only()) {
    draft.findings.add("agreement.find.rows", node.at,
                       fmt::format("'find-by' needs a collection with one record per subject, but '{}' holds many per "
                                   "subject",
                                   collection.name));
    return;
  }
  each_named(node, "field", collection.fields.size(), draft.findings, [&](const Node::Member& member) {
    const auto field = std::ranges::find(collection.fields, member.key, &Field::name);
    if (field == collection.fields.end()) {
      std::vector<std::string_view> known;
      for (const Field& each : collection.fields) known.push_back(each.name);
      draft.findings.add_unknown("agreement.field.unknown", member.at, member.key,
                                 fmt::format("is not a field of '{}'", collection.name), known);
      return;
    }
    if (field->type != FieldType::text) {
      draft.findings.add("agreement.find.type", member.at,
                         fmt::format("'{}' is {}; 'find-by' needs a text field", member.key, to_string(field->type)));
      return;
    }
    field->find_by = read_how(member.value, draft);
  });
}

void read_finds(const Node& node, Flow& flow, Draft& draft) {
  each_text(node, "fields that people are found by, such as [profile.email]", true, draft.findings,
            [&](const Node& item) {
              if (const auto finds = read_found_by(item, draft)) flow.finds.push_back(*finds);
            });
  flow.tells_id = !flow.finds.empty() && std::ranges::all_of(flow.finds, [&](const Finds& finds) {
    return std::ranges::count(draft.plan.collections[finds.collection].depositors, flow.to) > 0;
  });
}

}  // namespace holdfast::agreement
