#include "agreement/sections/withholding.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kWithholdingsMax = 32;

std::vector<std::string> read_known_names(const Node& node, std::span<const std::string_view> known,
                                          const std::string& statement, Findings& findings) {
  std::vector<std::string> out;
  each_text(node, "names, such as [reporter]", true, findings, [&](const Node& item) {
    if (std::ranges::count(known, item.text) > 0) return out.push_back(item.text);
    findings.add_unknown("agreement.field.unknown", item.at, item.text, statement, known);
  });
  return out;
}

Withholding read_withholding(const Node& node, const Collection& collection, Findings& findings) {
  std::vector<std::string_view> names{"subject"}, roles{"subject"};
  if (collection.key) names.emplace_back(*collection.key);
  for (const Field& field : collection.fields) {
    names.emplace_back(field.name);
    if (field.is_reference()) roles.emplace_back(field.name);
  }
  const Terms terms(node, "a 'withhold' entry", {"fields", "from", "reason"}, findings);
  Withholding out;
  out.line = node.at.line;
  if (const Node* fields = terms.required("fields", "the fields that exports omit, such as [password]")) {
    out.names = read_known_names(*fields, names, fmt::format("is not a field of '{}'", collection.name), findings);
  }
  if (const Node* from = terms.optional("from")) {
    out.from = read_known_names(*from, roles, "is neither 'subject' nor a field of type subject", findings);
  }
  out.reason = reason_of(terms, findings);
  return out;
}

}  // namespace

bool applies_to(const Withholding& withholding, std::string_view role) {
  return withholding.from.empty() || std::ranges::count(withholding.from, role) > 0;
}

bool is_withheld(const Collection& collection, std::string_view name, std::string_view role) {
  return std::ranges::any_of(collection.withholdings, [&](const Withholding& each) {
    return applies_to(each, role) && std::ranges::count(each.names, name) > 0;
  });
}

std::string describe(const Withholding& withholding) {
  const std::string whose = withholding.from.empty()
                                ? "all exports"
                                : fmt::format("the exports of the person in {}", fmt::join(withholding.from, " or "));
  return fmt::format("{} withheld from {}: {}", fmt::join(withholding.names, ", "), whose, withholding.reason);
}

void read_withholdings(const Node& node, Collection& collection, Findings& findings) {
  if (node.kind == Node::Kind::map)
    return collection.withholdings.push_back(read_withholding(node, collection, findings));
  if (node.kind != Node::Kind::list || node.items.size() > kWithholdingsMax) {
    return findings.add(
        "agreement.term.type", node.at,
        fmt::format("expected a list of at most {} entries, each {{fields: […], reason: …}}", kWithholdingsMax));
  }
  for (const Node& item : node.items) collection.withholdings.push_back(read_withholding(item, collection, findings));
}

}  // namespace holdfast::agreement
