#include "agreement/sections/indexes.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kIndexesMax = 16, kIndexTermsMax = 4;

std::optional<Index::Term> read_index_term(const Node& node, const Collection& collection, Findings& findings) {
  if (node.text == "subject") return Index::Term{Index::Term::Kind::subject, 0, node.text};
  if (node.text == collection.key) return Index::Term{Index::Term::Kind::key, 0, node.text};
  const auto field = std::ranges::find(collection.fields, node.text, &Field::name);
  if (field != collection.fields.end()) {
    return Index::Term{Index::Term::Kind::field, static_cast<FieldIndex>(field - collection.fields.begin()), node.text};
  }
  std::vector<std::string_view> known{"subject"};
  known.reserve(collection.fields.size() + 2);
  if (collection.key) known.emplace_back(*collection.key);
  for (const Field& each : collection.fields) known.emplace_back(each.name);
  findings.add_unknown("agreement.field.unknown", node.at, node.text,
                       fmt::format("is not a field of '{}'", collection.name), known);
  return std::nullopt;
}

void read_index_terms(const Node& node, const Collection& collection, Index& index, Findings& findings) {
  std::size_t lists = 0;
  each_text(node, "fields, the key's name or 'subject', such as [video]", true, findings, [&](const Node& item) {
    auto term = read_index_term(item, collection, findings);
    if (!term) return;
    const FieldType type =
        term->kind == Index::Term::Kind::field ? collection.fields[term->field].type : FieldType::text;
    if (type == FieldType::json || type == FieldType::float_ || type == FieldType::file) {
      findings.add("agreement.index.type", item.at,
                   fmt::format("'{}' is {}, whose values cannot be compared; index a field of another type", item.text,
                               to_string(type)));
    } else if (type == FieldType::text_list && ++lists > 1) {
      findings.add("agreement.index.type", item.at, "an index can include only one list");
    }
    index.by.push_back(*std::move(term));
  });
  if (index.by.size() > kIndexTermsMax) {
    findings.add("agreement.index.malformed", node.at,
                 fmt::format("an index can have at most {} fields", kIndexTermsMax));
  }
}

void read_index_sort(const Node& node, const Collection& collection, Index& index, Findings& findings) {
  if (!text_of(node, "the field that results are sorted by", findings)) return;
  const auto term = read_index_term(node, collection, findings);
  if (!term) return;
  const FieldType type = term->kind == Index::Term::Kind::field ? collection.fields[term->field].type : FieldType::text;
  if (type == FieldType::time || type == FieldType::date || type == FieldType::integer || type == FieldType::float_) {
    index.sort = term->field;
  } else {
    findings.add("agreement.index.type", node.at,
                 fmt::format("results cannot be sorted by '{}'; expected a time, date, integer or float", node.text));
  }
}

void read_index_search(const Terms& terms, const Collection& collection, Index& index, Findings& findings) {
  const Node *const words = terms.optional("words"), *const prefixes = terms.optional("prefixes");
  const Node* const node = prefixes ? prefixes : words;
  if (!node) return;
  index.search = prefixes ? Index::Search::prefixes : Index::Search::words;
  const auto has_type = [&](const Index::Term& term, FieldType type) {
    return term.kind == Index::Term::Kind::field && collection.fields[term.field].type == type;
  };
  const auto is_list = [&](const Index::Term& term) { return has_type(term, FieldType::text_list); };
  each_text(*node, "fields, such as [caption]", true, findings, [&](const Node& item) {
    const auto term = read_index_term(item, collection, findings);
    if (!term) return;
    if (is_list(*term) || has_type(*term, FieldType::text) || has_type(*term, FieldType::raw_text))
      return index.searched.push_back(term->field);
    findings.add("agreement.index.type", item.at,
                 fmt::format("'{}' cannot be searched; expected a field of text, raw text or list of text", item.text));
  });
  const auto refuse = [&](std::string why) { findings.add("agreement.index.malformed", node->at, std::move(why)); };
  if (words && prefixes) refuse("an index has either 'words' or 'prefixes'; declare two indexes");
  if (index.searched.size() > kIndexTermsMax)
    refuse(fmt::format("an index can search at most {} fields", kIndexTermsMax));
  if (index.unique) refuse("a search index cannot be unique; declare a second index with 'by'");
  if (std::ranges::any_of(index.by, is_list)) refuse("a search index cannot have a list in 'by'; search the list too");
}

Index read_index(const Node::Member& member, const Collection& collection, Findings& findings) {
  Index index;
  index.name = member.key;
  index.line = member.at.line;
  const Terms terms(member.value, "an index", {"by", "sort", "order", "unique", "ranges", "words", "prefixes"},
                    findings);
  const Node* by = terms.optional("by");
  if (by && !(by->kind == Node::Kind::list && by->items.empty())) read_index_terms(*by, collection, index, findings);
  if (const Node* node = terms.optional("sort")) read_index_sort(*node, collection, index, findings);
  if (const Node* node = terms.optional("order")) {
    const std::string* order = text_of(*node, "newest, oldest or both", findings);
    index.newest_first = order && (*order == "newest" || *order == "both");
    index.oldest_first = order && (*order == "oldest" || *order == "both");
    if (order && !index.newest_first && !index.oldest_first) {
      add_expected("agreement.index.malformed", *node, "newest, oldest or both", findings);
    }
  }
  if (const Node* node = terms.optional("unique")) {
    index.unique = boolean_of(*node, "agreement.index.malformed", findings);
    if (index.unique && (!by || (by->kind == Node::Kind::list && by->items.empty()))) {
      findings.add("agreement.index.malformed", node->at, "a unique index needs 'by': the fields that are unique");
    }
  }
  if (const Node* node = terms.optional("ranges")) {
    index.has_ranges = boolean_of(*node, "agreement.index.malformed", findings);
    if (index.has_ranges && !terms.optional("sort"))
      findings.add("agreement.index.malformed", node->at, "'ranges' needs 'sort': the field that requests can bound");
  }
  read_index_search(terms, collection, index, findings);
  return index;
}

std::optional<IndexGrant> read_grant(const Node& node, Draft& draft) {
  const std::string_view text = node.text;
  const std::size_t dot = text.find('.');
  if (dot == std::string_view::npos) {
    add_expected("agreement.index.unknown", node, "a collection and its index, such as comments.by-video",
                 draft.findings);
    return std::nullopt;
  }
  const auto number = resolve_collection(text.substr(0, dot), node.at, draft);
  if (!number) return std::nullopt;
  const Collection& collection = draft.plan.collections[*number];
  const auto index = std::ranges::find(collection.indexes, text.substr(dot + 1), &Index::name);
  if (index != collection.indexes.end()) {
    return IndexGrant{*number, static_cast<std::uint16_t>(index - collection.indexes.begin()), node.text, node.at.line};
  }
  std::vector<std::string_view> known;
  known.reserve(collection.indexes.size());
  for (const Index& each : collection.indexes) known.emplace_back(each.name);
  draft.findings.add_unknown("agreement.index.unknown", node.at, text.substr(dot + 1),
                             fmt::format("is not among the 'indexes' of '{}'", collection.name), known);
  return std::nullopt;
}

std::vector<IndexGrant> read_grants(const Node* node, const Flow& flow, Draft& draft) {
  std::vector<IndexGrant> out;
  if (!node) return out;
  if (flow.kind != Flow::Kind::gives) {
    draft.findings.add("agreement.flow.kind", node->at,
                       "'queries' and 'counts' are only valid in a flow that gives fields");
  } else if (flow.to_subject) {
    draft.findings.add("agreement.index.flow", node->at,
                       "an index finds the records of many people, and this flow shows people only their own data; "
                       "use a flow to the party itself");
  } else if (!flow.finds.empty()) {
    draft.findings.add("agreement.index.flow", node->at,
                       "empty results would use up the misses of this flow's lookups; use a flow without 'finds'");
  }
  each_text(*node, "indexes, such as [comments.by-video]", true, draft.findings, [&](const Node& item) {
    if (auto grant = read_grant(item, draft)) out.push_back(*std::move(grant));
  });
  return out;
}

void add_indexed(Datum::Kind kind, CollectionIndex collection, FieldIndex field, std::uint32_t line,
                 std::vector<Datum>& out) {
  if (std::ranges::any_of(out, [&](const Datum& known) { return known.kind == kind && known.field == field; })) return;
  out.emplace_back(Datum{kind, collection, field}).line = line;
}

}  // namespace

const IndexGrant* find_grant(std::span<const IndexGrant> grants, std::string_view name) {
  const auto found = std::ranges::find(grants, name, &IndexGrant::name);
  return found == grants.end() ? nullptr : &*found;
}

std::vector<std::string> names_of(std::span<const IndexGrant> grants) {
  std::vector<std::string> out;
  out.reserve(grants.size());
  for (const IndexGrant& grant : grants) out.push_back(grant.name);
  return out;
}

std::string describe(const Collection& collection, const Index& index) {
  std::string by;
  for (const Index::Term& term : index.by) by += (by.empty() ? "by " : " and ") + term.name;
  for (const FieldIndex field : index.searched) {
    by += fmt::format("{} the {} of {}", by.empty() ? "by" : " and",
                      index.search == Index::Search::words ? "words" : "prefixes", collection.fields[field].name);
  }
  const std::string_view order = !index.oldest_first ? "newest" : index.newest_first ? "newest or oldest" : "oldest";
  return fmt::format("{}, {} first{}{}{}", by.empty() ? "of all records" : by, order,
                     index.sort ? " by " + collection.fields[*index.sort].name : "",
                     index.has_ranges ? ", with ranges" : "", index.unique ? ", unique" : "");
}

std::vector<Datum> indexed_data(CollectionIndex collection, const Index& index, std::uint32_t line) {
  std::vector<Datum> out;
  for (const Index::Term& term : index.by) {
    if (term.kind == Index::Term::Kind::subject) continue;
    const auto kind = term.kind == Index::Term::Kind::key ? Datum::Kind::key : Datum::Kind::field;
    add_indexed(kind, collection, term.field, line, out);
  }
  for (const FieldIndex field : index.searched) add_indexed(Datum::Kind::field, collection, field, line, out);
  return out;
}

std::vector<Datum> carried_by_query(const Plan& plan, const IndexGrant& grant) {
  const Index& index = index_of(plan, grant);
  std::vector<Datum> out = indexed_data(grant.collection, index, grant.line);
  if (index.sort) add_indexed(Datum::Kind::field, grant.collection, *index.sort, grant.line, out);
  return out;
}

std::vector<Datum> carried_by_count(const Plan& plan, const IndexGrant& grant) {
  const Collection& collection = plan.collections[grant.collection];
  const Index& index = index_of(plan, grant);
  std::vector<Datum> out =
      index.has_ranges ? carried_by_query(plan, grant) : indexed_data(grant.collection, index, grant.line);
  const auto names_person = [&](const Index::Term& term) {
    return term.kind == Index::Term::Kind::subject ||
           (term.kind == Index::Term::Kind::field && collection.fields[term.field].is_reference());
  };
  // The count of all records changes with one person's deposit, too.
  if ((!index.by.empty() || !index.searched.empty()) && std::ranges::none_of(index.by, names_person)) return out;
  std::erase_if(out, [](const Datum& datum) { return datum.kind == Datum::Kind::field; });
  for (std::size_t field = 0; field < collection.fields.size(); ++field) {
    add_indexed(Datum::Kind::field, grant.collection, static_cast<FieldIndex>(field), grant.line, out);
  }
  return out;
}

void read_indexes(const Node& node, Collection& collection, Findings& findings) {
  each_named(node, "index", kIndexesMax, findings, [&](const Node::Member& member) {
    collection.indexes.push_back(read_index(member, collection, findings));
  });
}

void read_index_grants(const Terms& terms, Flow& flow, Draft& draft) {
  flow.queries = read_grants(terms.optional("queries"), flow, draft);
  flow.counts = read_grants(terms.optional("counts"), flow, draft);
  for (const IndexGrant& grant : flow.queries) {
    if (flow.kind != Flow::Kind::gives ||
        std::ranges::count(flow.gives, grant.collection, &GivenCollection::collection) > 0)
      continue;
    draft.findings.add("agreement.index.flow", {grant.line, 1},
                       fmt::format("a query of {} returns what the flow gives of '{}'; add that collection to 'gives'",
                                   grant.name, draft.plan.collections[grant.collection].name));
  }
}

}  // namespace holdfast::agreement
