#include "agreement/sections/parents.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/span.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kAncestorsMax = 3;

/// False after a finding.
bool read_parent_field(const Node& node, CollectionIndex child, Parent& out, Draft& draft) {
  const Collection& collection = draft.plan.collections[child];
  if (!text_of(node, "a field or the key's name", draft.findings)) return false;
  out.field_name = node.text;
  if (node.text == collection.key) return true;
  const auto field = resolve_field(node.text, node.at, child, draft);
  if (!field) return false;
  out.field = field;
  const FieldType type = collection.fields[*field].type;
  if (is_text(type) || type == FieldType::integer) return true;
  draft.findings.add(
      "agreement.parent.field", node.at,
      fmt::format("'{}' is {}, but a parent's key needs text, raw text or integer", node.text, to_string(type)));
  return false;
}

std::optional<Parent> read_parent(const Node& node, CollectionIndex child, Draft& draft) {
  const Terms terms(node, "a parent", {"collection", "field", "same-subject"}, draft.findings);
  const Node* const name = terms.required("collection", "the collection of the parents, such as posts");
  const Node* const field = terms.required("field", "the field that has the parent's key");
  if (!name || !field || !text_of(*name, "a collection", draft.findings)) return std::nullopt;
  const auto index = resolve_collection(name->text, name->at, draft);
  Parent out;
  if (!read_parent_field(*field, child, out, draft) || !index) return std::nullopt;
  out.collection = *index;
  out.collection_name = name->text;
  out.line = node.at.line;
  const Node* const same = terms.optional("same-subject");
  out.has_same_subject = same && boolean_of(*same, "agreement.parent.field", draft.findings);
  const Collection &parents = draft.plan.collections[*index], &children = draft.plan.collections[child];
  if (!parents.key || !children.key) {
    draft.findings.add("agreement.parent.key", node.at,
                       fmt::format("parents and children need a 'key', and '{}' has none. To remove a record when "
                                   "another person is erased, use a field of type subject",
                                   parents.key ? children.name : parents.name));
    return std::nullopt;
  }
  if (!out.has_same_subject && *index != child && !find_key_index(parents)) {
    draft.findings.add("agreement.parent.key", name->at,
                       fmt::format("several people can have the same key in '{0}'. Add 'by-{1}: {{by: [{1}], unique: "
                                   "true}}' to its 'indexes', or write 'same-subject: true' here",
                                   parents.name, parents.key.value_or("")));
  }
  return out;
}

void check_ancestors(const Plan& plan, const Collection& collection, Findings& findings) {
  std::vector<std::string_view> chain{collection.name};
  std::optional<Parent> parent = collection.parent;
  const Position at{parent ? parent->line : 0, 1};
  while (parent) {
    const Collection& above = plan.collections[parent->collection];
    const bool is_cycle = std::ranges::count(chain, above.name) > 0;
    if (is_cycle && &above != &collection) return;  // The collections in the cycle report it.
    chain.emplace_back(above.name);
    if (is_cycle || chain.size() > kAncestorsMax + 1) {
      return findings.add(
          "agreement.parent.depth", at,
          fmt::format("a collection {}, but this is {}; make the topmost record the parent, as a post "
                      "is of all its replies",
                      is_cycle ? "cannot be its own ancestor" : "can have 3 levels of other collections above it",
                      fmt::join(chain, " → ")));
    }
    parent = above.parent;
  }
}

/// The parent, and the further ancestors that are certainly the same person's.
std::vector<Parent> shown_ancestors(const Plan& plan, const Collection& collection) {
  std::vector<Parent> out;
  for (auto parent = collection.parent; parent && out.size() < kAncestorsMax;
       parent = plan.collections[out.back().collection].parent) {
    if (!out.empty() && !(out.back().has_same_subject && parent->has_same_subject)) break;
    out.push_back(*parent);
  }
  return out;
}

}  // namespace

const Index* find_key_index(const Collection& collection) {
  const auto found = std::ranges::find_if(collection.indexes, [](const Index& index) {
    return index.unique && index.by.size() == 1 && index.by.front().kind == Index::Term::Kind::key;
  });
  return found == collection.indexes.end() ? nullptr : &*found;
}

std::string describe_parent(const Collection& collection) {
  const std::optional<Parent>& parent = collection.parent;
  const std::optional<LegalHold>& hold = collection.legal_hold;
  if (!parent) return {};
  return fmt::format("each record belongs to the {}record of '{}' whose key is in {}, and is {}",
                     parent->has_same_subject ? "same person's " : "", parent->collection_name, parent->field_name,
                     hold
                         ? fmt::format("kept under the legal hold for {} after that is gone", span_text(hold->duration))
                         : "deleted with it");
}

void list_parent_channels(const Plan& plan, std::vector<Channel>& out) {
  for (std::size_t number = 0; number < plan.collections.size(); ++number) {
    const auto child = static_cast<CollectionIndex>(number);
    for (const Parent& parent : shown_ancestors(plan, plan.collections[child])) {
      for (const PartyIndex depositor : plan.collections[child].depositors)
        out.push_back({Channel::Kind::missing_parent, depositor, {}, parent.collection, parent.line, {}, child});
      for (std::size_t index = 0; index < plan.flows.size(); ++index) {
        const Flow& flow = plan.flows[index];
        if (std::ranges::count(flow.gives, child, &GivenCollection::collection) > 0 ||
            std::ranges::count(flow.counts, child, &IndexGrant::collection) > 0) {
          out.push_back({Channel::Kind::parent_status,
                         flow.to,
                         static_cast<FlowIndex>(index),
                         parent.collection,
                         flow.line,
                         {},
                         child});
        }
      }
    }
  }
}

void read_parents(const Node& collections, Draft& draft) {
  for (const Node::Member& member : collections.members) {
    const auto child = draft.collections.find(member.key);
    const Node::Member* const term = member.value.find("parent");
    if (child && term) draft.plan.collections[*child].parent = read_parent(term->value, *child, draft);
  }
  for (const Collection& collection : draft.plan.collections) check_ancestors(draft.plan, collection, draft.findings);
}

void check_read_children(const Plan& plan, const Flow& flow, Findings& findings) {
  for (const Reads& reads : flow.reads) {
    if (!plan.collections[reads.collection].parent) continue;
    findings.add("agreement.parent.unsupported", {flow.line, 1},
                 fmt::format("flow '{}' reads '{}', which has a 'parent'. Modules and aggregates cannot read child "
                             "records; use 'gives', 'queries' or 'counts'",
                             flow.name, plan.collections[reads.collection].name));
  }
}

}  // namespace holdfast::agreement
