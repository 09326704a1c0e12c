#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "agreement/sections/files.h"
#include "agreement/sections/indexes.h"
#include "agreement/sections/legal_holds.h"
#include "agreement/sections/parents.h"
#include "agreement/sections/references.h"
#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kFlowsMax = 5000;
constexpr std::string_view kViaSubject = "subject via ";
/// A desk mistypes now and then; who tries numbers in order gets through a few thousand a day.
constexpr std::string_view kMissesUnlessSaid = "100 misses per hour";
/// Of a recipient that holds the values already, since it deposits them: its users' typing errors are no guesses.
constexpr std::string_view kMissesOfDepositor = "10000 misses per hour";

/// Nothing if the recipient is not known; then nothing can be said about what reaches it either.
std::optional<PartyIndex> read_recipient(const Node& node, Flow& flow, Draft& draft) {
  const std::string* text = text_of(node, "a party, or 'subject via' a party", draft.findings);
  if (!text) return std::nullopt;
  std::string_view name = *text;
  if (name == "subject") {
    draft.findings.add("agreement.flow.recipient", node.at,
                       "a subject is reached through a party: expected 'subject via' and the party that passes it on");
    return std::nullopt;
  }
  flow.to_subject = name.starts_with(kViaSubject);
  if (flow.to_subject) name.remove_prefix(kViaSubject.size());
  const auto party = resolve(name, node.at, draft.parties, "agreement.party.unknown",
                             "is not a party of this agreement", draft.findings);
  if (party) flow.to = *party;
  return party;
}

/// How many lookups of `flow` may find nobody. One limit, since two would both be spent by each guess.
void add_misses(Limit limit, Flow& flow, Draft& draft) {
  limit.name = fmt::format("flow:{}:misses", flow.name);
  flow.misses = static_cast<LimitIndex>(draft.plan.limits.size());
  draft.plan.limits.push_back(std::move(limit));
}

void read_limit(const Node& node, Flow& flow, std::set<std::string>& seen, Draft& draft) {
  std::string kind = "release";
  if (const auto size = parse_release_size(node.text)) {
    if (!flow.size_max_bytes) flow.size_max_bytes = *size;
  } else if (auto limit = parse_limit(node.text); limit && limit->counts == Limit::Counts::misses) {
    kind = "misses";
    if (flow.finds.empty() && flow.queries.empty() && flow.counts.empty()) {
      draft.findings.add("agreement.limit.misses", node.at,
                         "a limit on misses applies to lookups, but this flow has no 'finds'");
    } else if (!flow.misses) {
      add_misses(*std::move(limit), flow, draft);
    }
  } else if (limit) {
    kind = fmt::format("{} per {}", to_string(limit->counts), to_string(limit->window));
    if (!seen.contains(kind)) {
      limit->name = flow.limits.empty() ? fmt::format("flow:{}", flow.name)
                                        : fmt::format("flow:{}:{}", flow.name, flow.limits.size() + 1);
      flow.limits.push_back(static_cast<LimitIndex>(draft.plan.limits.size()));
      draft.plan.limits.push_back(*std::move(limit));
    }
  } else {
    add_expected("agreement.limit.malformed", node,
                 "a limit such as '200 subjects per day', '1000 records per hour' or '64KiB per release'",
                 draft.findings);
    return;
  }
  if (!seen.insert(kind).second) {
    draft.findings.add("agreement.limit.repeated", node.at,
                       fmt::format("this flow already has a limit of {}; keep the lower one",
                                   kind == "release" ? "bytes per release" : kind));
  }
}

void read_given(const Node::Member& member, CollectionIndex collection, GivenCollection& out, Draft& draft) {
  const Collection& declared = draft.plan.collections[collection];
  const bool is_key = member.key == declared.key;
  const auto field = is_key ? std::optional<FieldIndex>(0) : resolve_field(member.key, member.at, collection, draft);
  const std::string* text = text_of(member.value, "a form such as clear, token or year", draft.findings);
  if (!text) return;
  const auto form = parse_form(*text);
  if (!form) {
    draft.findings.add_unknown("agreement.form.unknown", member.value.at, *text,
                               "is not a form; expected " + forms_from(Level::nothing), form_examples(Level::nothing));
    return;
  }
  if (!field) return;
  const FieldType type = is_key ? FieldType::text : declared.fields[*field].type;
  if (!fits(*form, type)) {
    draft.findings.add("agreement.form.type", member.value.at,
                       fmt::format("'{}' is {}, which cannot be released as '{}'; expected {}", member.key, to_string(type),
                                   *text, forms_of(type)));
    return;
  }
  if (!is_key) return out.fields.push_back({*field, *form, member.value.at.line});
  out.key = Given{0, *form, member.value.at.line};
  if (declared.key_category.empty()) {
    draft.findings.add(
        "agreement.key.uncategorised", member.at,
        fmt::format("a key that a flow gives needs a category; in '{}', write key: {{name: {}, category: …}}",
                    declared.name, member.key));
  }
}

/// The form in which evidence says that a flow of this kind gives what it reads.
std::string_view form_of_read(Flow::Kind kind) {
  switch (kind) {
    case Flow::Kind::aggregate:
      return "aggregate";
    case Flow::Kind::run:    // what a module makes of it, nobody can tell
    case Flow::Kind::gives:  // reads nothing: each of its fields has a form of its own
      break;
  }
  return "read";
}

/// {"profile":{"email":"token"}} with sorted keys, as RFC 8785 wants it; names and forms need no escapes.
std::string canonical_gives(const Flow& flow, const Plan& plan) {
  std::map<std::string_view, std::map<std::string_view, std::string>> sorted;
  for (const auto& given : flow.gives) {
    const Collection& collection = plan.collections[given.collection];
    for (const auto& [field, form, line] : given.fields)
      sorted[collection.name][collection.fields[field].name] = form.text();
    if (given.key) sorted[collection.name][*collection.key] = given.key->form.text();
  }
  for (const auto& reads : flow.reads) {
    const Collection& collection = plan.collections[reads.collection];
    for (const FieldIndex field : reads.fields)
      sorted[collection.name][collection.fields[field].name] = form_of_read(flow.kind);
  }
  std::string out;
  for (const auto& [collection, fields] : sorted) {
    out += fmt::format("{}\"{}\":{{", out.empty() ? "{" : "},", collection);
    bool first = true;
    for (const auto& [field, form] : fields) {
      out += fmt::format("{}\"{}\":\"{}\"", first ? "" : ",", field, form);
      first = false;
    }
  }
  return out.empty() ? "{}" : out + "}}";
}

void read_gives(const Node& node, Flow& flow, Draft& draft) {
  each_named(node, "collection", 200, draft.findings, [&](const Node::Member& member) {
    const auto collection = resolve_collection(member.key, member.at, draft);
    if (!collection) return;
    GivenCollection given{*collection, {}};
    each_named(member.value, "field", 200, draft.findings,
               [&](const Node::Member& field) { read_given(field, *collection, given, draft); });
    flow.gives.push_back(std::move(given));
  });
  flow.gives_json = canonical_gives(flow, draft.plan);
}

void note_given_outlets(const Node& node, const Flow& flow, FlowIndex index, Draft& draft) {
  for (const auto& given : flow.gives) {
    const Collection& collection = draft.plan.collections[given.collection];
    const Node& fields = node.find(collection.name)->value;
    for (const auto& [field, form, line] : given.fields) {
      const std::string& name = collection.fields[field].name;
      draft.outlets.push_back({index, given.collection, field, level_of(form),
                               fmt::format("gives {}.{} as '{}'", collection.name, name, form.text()),
                               fields.find(name)->value.at});
    }
  }
  // Who finds a person by a value has both from then on, the value in the clear and what is given, as if the flow had
  // given the value: what it knew of anybody becomes what it knows of this one, and numbers can be tried in order.
  for (const Finds& finds : flow.finds) {
    const Collection& collection = draft.plan.collections[finds.collection];
    draft.outlets.push_back(
        {index,
         finds.collection,
         finds.field,
         Level::clear,
         fmt::format("finds people by {}.{}, and so confirms it", collection.name, collection.fields[finds.field].name),
         {finds.line, 1},
         false,
         true});
  }
  for (const IndexGrant& grant : flow.queries) {
    for (const Datum& datum : carried_by_query(draft.plan, grant)) {
      if (datum.kind != Datum::Kind::field) continue;
      std::string how = fmt::format("queries {}, and so confirms {}", grant.name, name_of(draft.plan, datum));
      draft.outlets.push_back(
          {index, datum.collection, datum.field, Level::clear, std::move(how), {grant.line, 1}, false, true});
    }
  }
}

/// What leaves of a field that is read: `before`, its name, `after`.
void note_read_outlets(const Node& at, const Flow& flow, FlowIndex index, Level level, const std::string& before,
                       std::string_view after, Draft& draft) {
  for (const auto& reads : flow.reads) {
    const Collection& collection = draft.plan.collections[reads.collection];
    for (const FieldIndex field : reads.fields) {
      draft.outlets.push_back({index, reads.collection, field, level,
                               fmt::format("{}{}.{}{}", before, collection.name, collection.fields[field].name, after),
                               at.at});
    }
  }
}

/// `at` is what stands under the flow's kind.
void note_outlets(const Node& at, const Flow& flow, FlowIndex index, Draft& draft) {
  switch (flow.kind) {
    case Flow::Kind::gives:
      return note_given_outlets(at, flow, index, draft);
    case Flow::Kind::run:
      return note_read_outlets(at, flow, index, Level::clear, fmt::format("runs '{}', which reads ", flow.module),
                               " and so may output it in the clear", draft);
    case Flow::Kind::aggregate:
      return note_read_outlets(at, flow, index, Level::aggregate, "releases aggregates of ", "", draft);
  }
}

/// Which of gives, run and aggregate the flow is; exactly one.
const Node* read_kind(const Node::Member& member, const Terms& terms, Flow& flow, Draft& draft) {
  const Node* gives = terms.optional("gives");
  const Node* run = terms.optional("run");
  const Node* aggregate = terms.optional("aggregate");
  if ((gives != nullptr) + (run != nullptr) + (aggregate != nullptr) != 1) {
    draft.findings.add("agreement.flow.kind", member.at,
                       fmt::format("flow '{}' needs exactly one of gives, run and aggregate", member.key));
    return nullptr;
  }
  if (const auto* limit = aggregate ? member.value.find("limit") : nullptr) {
    draft.findings.add("agreement.flow.kind", limit->at,
                       "an aggregate flow is limited by its privacy budget; remove 'limit'");
  }
  for (const std::string_view term : {"reads", "output", "makes", "with"}) {
    const auto* misplaced = member.value.find(term);
    if (run || !misplaced) continue;
    draft.findings.add("agreement.flow.kind", misplaced->at,
                       fmt::format("'{}' is only valid in a flow that runs a sealed module", term));
  }
  if (const auto* find = gives ? nullptr : member.value.find("finds")) {
    draft.findings.add("agreement.flow.kind", find->at, "'finds' is only valid in a flow that gives fields of one person");
  }
  if (gives) {
    read_gives(*gives, flow, draft);
    if (const Node* find = terms.optional("finds")) read_finds(*find, flow, draft);
  }
  if (run) {
    flow.kind = Flow::Kind::run;
    read_run(*run, terms, flow, draft);
    flow.gives_json = canonical_gives(flow, draft.plan);
  }
  if (aggregate) {
    flow.kind = Flow::Kind::aggregate;
    read_aggregate(*aggregate, flow, draft);
    flow.gives_json = canonical_gives(flow, draft.plan);
  }
  return gives ? gives : run ? run : aggregate;
}

/// The flow of a job: its product stays with the trustee.
std::optional<PartyIndex> read_makes(const Node& node, const Terms& terms, Flow& flow, Draft& draft) {
  const std::string* product = text_of(node, "the name of a product", draft.findings);
  if (product && !is_name(*product)) {
    add_expected("agreement.name.malformed", node, "the name of a product", draft.findings);
  } else if (product && draft.plan.find_maker(*product)) {
    const Flow& other = draft.plan.flows[*draft.plan.find_maker(*product)];
    draft.findings.add("agreement.product.repeated", node.at,
                       fmt::format("'{}' is already made by flow '{}' (line {}); only one flow can make a product", *product,
                                   other.name, other.line));
  } else if (product) {
    flow.makes = *product;
  }
  for (const std::string_view term : {"to", "limit"}) {
    const Node* misplaced = terms.optional(term);
    if (!misplaced) continue;
    draft.findings.add("agreement.product.stays", misplaced->at,
                       fmt::format("flow '{}' makes a product, which stays in custody, so '{}' is not allowed; "
                                   "another flow may run its module 'with' the product",
                                   flow.name, term));
  }
  const auto& parties = draft.plan.parties;
  const auto trustee = std::ranges::find(parties, Role::trustee, &Party::role);
  if (trustee == parties.end()) return std::nullopt;  // which is reported
  flow.to = static_cast<PartyIndex>(trustee - parties.begin());
  return flow.to;
}

void read_erase_within(const Node& node, Flow& flow, Draft& draft) {
  const std::string* text = text_of(node, "a duration such as 14d", draft.findings);
  if (!text) return;
  flow.erase_within = parse_duration(*text);
  if (!flow.erase_within) {
    add_expected("agreement.duration.malformed", node, "a duration such as 48h or 14d", draft.findings);
  } else if (flow.makes || flow.kind == Flow::Kind::aggregate) {
    draft.findings.add("agreement.erase.needless", node.at,
                       "this flow releases no data about individuals, so there is no copy to erase; remove the term");
  }
}

void read_flow(const Node::Member& member, Draft& draft) {
  Findings& findings = draft.findings;
  Flow flow;
  flow.name = member.key;
  flow.line = member.at.line;
  const Terms terms(member.value, "a flow",
                    {"to",
                     "use",
                     "basis",
                     "gives",
                     "finds",
                     "run",
                     "reads",
                     "with",
                     "makes",
                     "output",
                     "aggregate",
                     "limit",
                     "witnessed",
                     "by",
                     "approved-by",
                     "for-at-most",
                     "subjects-at-most",
                     "until",
                     "erase-within",
                     "queries",
                     "counts",
                     "legal-hold",
                     "links", "link-cache"},
                    findings);
  const auto index = static_cast<FlowIndex>(draft.plan.flows.size());
  std::optional<PartyIndex> to;
  const Node* makes = terms.optional("run") ? terms.optional("makes") : nullptr;
  if (makes) {
    to = read_makes(*makes, terms, flow, draft);
  } else if (const Node* node = terms.required("to", "the recipient: a party, or 'subject via' a party")) {
    to = read_recipient(*node, flow, draft);
  }
  flow.use = read_use(terms, draft);
  if (const Node* node = terms.optional("basis")) read_basis(*node, flow, draft);
  if (terms.is_map()) {
    const Node* kind = read_kind(member, terms, flow, draft);
    read_index_grants(terms, flow, draft);
    read_hold_access(terms, draft.plan, flow, findings);
    check_read_references(draft.plan, flow, findings);
    check_read_children(draft.plan, flow, findings);
    read_file_access(terms, flow, draft);
    if (kind && to && !makes) note_outlets(*kind, flow, index, draft);  // a product stays in custody
  }
  if (const Node* node = terms.optional("witnessed")) read_witnessed(*node, flow, draft);
  read_by(terms, flow, draft);
  if (const Node* node = terms.optional("until")) flow.until = read_until(*node, draft);
  if (const Node* node = terms.optional("erase-within")) read_erase_within(*node, flow, draft);
  if (const Node* node = makes ? nullptr : terms.optional("limit")) {
    std::set<std::string> seen;
    if (flow.size_max_bytes) seen.insert("release");
    each_text(*node, "limits such as '200 subjects per day'", true, findings,
              [&](const Node& item) { read_limit(item, flow, seen, draft); });
  }
  if (!flow.finds.empty() && !flow.misses) {
    add_misses(*parse_limit(flow.tells_id ? kMissesOfDepositor : kMissesUnlessSaid), flow, draft);
  }
  // A recipient that did not supply the values could otherwise guess them without a limit.
  const auto guesses = [&](const IndexGrant& grant) {
    return !draft.plan.collections[grant.collection].has_depositor(flow.to);
  };
  if (!flow.misses && (std::ranges::any_of(flow.queries, guesses) || std::ranges::any_of(flow.counts, guesses))) {
    add_misses(*parse_limit(kMissesUnlessSaid), flow, draft);
  }
  draft.plan.flows.push_back(std::move(flow));
}

}  // namespace

std::string read_use(const Terms& terms, Draft& draft) {
  const Node* node = terms.required("use", "a use such as essential.service");
  const std::string* use = node ? text_of(*node, "a use such as essential.service", draft.findings) : nullptr;
  if (use && !draft.uses.has(*use)) {
    draft.findings.add_unknown("agreement.use.unknown", node->at, *use,
                               "is neither a Fideslang use nor a use that this agreement defines", draft.uses.keys());
  }
  return use ? *use : "";
}

void read_flows(const Node& node, Draft& draft) {
  draft.flows.readable = node.kind == Node::Kind::map;
  each_named(node, "flow", kFlowsMax, draft.findings, [&](const Node::Member& member) {
    draft.flows.add(member.key);
    read_flow(member, draft);
  });
  resolve_products(node, draft);
}

}  // namespace holdfast::agreement
