// `witnesses`: who must have seen the evidence, and `witnessed` flows. C2SP tlog-policy in this language.
#include <fmt/format.h>

#include <algorithm>

#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

/// "It is strongly recommended that an implementation supports at least up to 32 logs, 32 witnesses, and 32 groups."
constexpr std::size_t kWitnessesMax = 32, kGroupsMax = 32;
constexpr std::string_view kNeed = "all, any or a number of members";

/// The key that a trial takes in place of the document's: its own, or an empty one where a draft names none yet.
std::optional<WitnessKey> witness_on_trial(const Node::Member& member, const TrialKeys& trial) {
  if (const auto key = trial.witnesses.find(member.key); key != trial.witnesses.end()) return key->second;
  return WitnessKey::parse(member.value.text) ? std::nullopt : std::optional(WitnessKey());
}

void read_witness(const Node::Member& member, Names& names, Draft& draft) {
  names.add(member.key);
  const bool replaceable = member.value.kind == Node::Kind::scalar || member.value.kind == Node::Kind::null;
  if (auto key = draft.trial && replaceable ? witness_on_trial(member, *draft.trial) : std::nullopt) {
    draft.plan.witnesses.witnesses.push_back({member.key, *std::move(key)});
    return;
  }
  const std::string* text = text_of(member.value, "a witness's verifier key: name+hash+base64", draft.findings);
  WitnessPolicy::Witness witness{member.key, {}};
  auto key = text ? WitnessKey::parse(*text) : Result<WitnessKey>();
  if (!key) {
    draft.findings.add("agreement.key.malformed", member.value.at, key.error().what);
  } else if (text) {
    for (const auto& other : draft.plan.witnesses.witnesses) {
      if (other.key.material() != key->material()) continue;
      draft.findings.add("agreement.key.repeated", member.value.at,
                         fmt::format("witness '{}' already has this key; each witness needs its own", other.name));
    }
    witness.key = *std::move(key);
  }
  draft.plan.witnesses.witnesses.push_back(std::move(witness));
}

/// "Each defined name can be listed as a group member at most once." Otherwise one cosignature counts for two sides.
void check_single_membership(const Node& item, std::uint16_t member, Draft& draft) {
  for (const WitnessPolicy::Group& other : draft.plan.witnesses.groups) {
    if (std::ranges::count(other.members, member) == 0) continue;
    draft.findings_of(2).add(
        "agreement.witness.repeated", item.at,
        fmt::format("{} is already a member of group '{}'; list each witness or group once, so that "
                    "one cosignature cannot count twice",
                    quoted(item.text), other.name));
    return;
  }
}

/// {need: all, of: [a, b]}. Its members stand before it, so no group is its own member.
void read_group(const Node& node, std::string name, const Names& names, Draft& draft) {
  Findings& findings = draft.findings;
  const Terms terms(node, "a group of witnesses", {"need", "of"}, findings);
  WitnessPolicy::Group group{std::move(name), 1, {}};
  if (const Node* of = terms.required("of", "its members, which are witnesses or groups")) {
    each_text(*of, "names of witnesses", false, findings, [&](const Node& item) {
      const auto member = resolve(item.text, item.at, names, "agreement.witness.unknown",
                                  "is neither a witness nor a group defined before this one", findings);
      if (!member) return;
      check_single_membership(item, *member, draft);
      group.members.push_back(*member);
    });
  }
  const Node* need = terms.required("need", kNeed);
  if (const std::string* text = need ? text_of(*need, kNeed, findings) : nullptr) {
    const auto count = *text == "all"   ? std::optional<std::uint64_t>(std::max<std::size_t>(group.members.size(), 1))
                       : *text == "any" ? std::optional<std::uint64_t>(1)
                                        : parse_count(*text);
    if (!count || (*count > group.members.size() && !group.members.empty())) {
      add_expected("agreement.witness.need", *need, fmt::format("{}: 1 to {}", kNeed, group.members.size()), findings);
    } else {
      group.need = static_cast<std::uint32_t>(*count);
    }
  }
  draft.plan.witnesses.groups.push_back(std::move(group));
}

}  // namespace

void read_witnesses(const Node& node, Draft& draft) {
  Names names;
  names.readable = true;
  const Terms terms(node, "witnesses", {"keys", "groups", "quorum"}, draft.findings);
  if (const Node* keys = terms.required("keys", "a name and a verifier key for each witness")) {
    each_named(*keys, "witness", kWitnessesMax, draft.findings,
               [&](const Node::Member& member) { read_witness(member, names, draft); });
  }
  if (const Node* groups = terms.optional("groups")) {
    each_named(*groups, "group", kGroupsMax, draft.findings, [&](const Node::Member& member) {
      if (names.find(member.key)) {
        draft.findings.add("agreement.witness.repeated", member.at,
                           fmt::format("'{}' is already the name of a witness; rename the group", member.key));
        return;
      }
      read_group(member.value, member.key, names, draft);
      names.add(member.key);
    });
  }
  if (const Node* quorum = terms.required("quorum", "{need: all, of: […]}")) read_group(*quorum, {}, names, draft);
}

void read_witnessed(const Node& node, Flow& flow, Draft& draft) {
  const std::string* text = text_of(node, "true or false", draft.findings);
  if (!text) return;
  flow.witnessed = *text == "true" && !node.in_quotes;
  if (*text != "false" && !flow.witnessed) {
    add_expected("agreement.witness.flow", node, "true or false", draft.findings);
  } else if (flow.witnessed && !draft.has_witnesses) {
    draft.findings.add("agreement.witness.none", node.at,
                       "the flow cannot be witnessed: the agreement has no 'witnesses'; add them, with their keys and quorum");
  } else if (flow.witnessed && flow.makes) {
    draft.findings.add("agreement.product.stays", node.at,
                       "this flow releases nothing, so it has no need to wait for witnesses");
  }
}

}  // namespace holdfast::agreement
