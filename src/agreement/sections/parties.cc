#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "agreement/sections/party_identity.h"
#include "agreement/sections/transfers.h"
#include "agreement/signing/powers.h"
#include "agreement/syntax/spelling.h"
#include "agreement/syntax/terms.h"

namespace holdfast::agreement {
namespace {

constexpr std::size_t kPartiesMax = 200;
/// Words that stand for something else wherever a party's name may stand.
constexpr std::array<std::string_view, 6> kReserved{"operator", "trustee", "overseer", "recipient", "subject", "any"};

void read_key(const Node* node, const Terms& terms, Party& party, Draft& draft) {
  if (draft.trial && (node || party.role != Role::recipient)) {
    const auto key = draft.trial->parties.find(party.name);
    if (key != draft.trial->parties.end()) {
      party.key = key->second;
    } else if (auto own = VerifierKey::parse(node ? node->text : std::string())) {
      party.key = *std::move(own);  // a trial that has none for it goes by the document's, where that is one
    }
    return;
  }
  if (!node) {
    if (party.role != Role::recipient) {
      terms.required("key", fmt::format("the verifier key with which this {} signs, as printed by 'holdfast key new'. "
                                        "'holdfast agreement add-keys' adds those of enrolled parties",
                                        to_string(party.role)));
    }
    return;
  }
  const std::string* text = text_of(*node, "a verifier key: name+hash+base64", draft.findings);
  if (!text) return;
  auto key = VerifierKey::parse(*text);
  if (!key) {
    draft.findings.add("agreement.key.malformed", node->at, fmt::format("not a verifier key: {}", key.error().what));
    return;
  }
  for (const Party& other : draft.plan.parties) {
    if (!other.key || key_material(*other.key) != key_material(*key)) continue;
    draft.findings.add("agreement.key.repeated", node->at,
                       fmt::format("party '{}' already has this key; each party needs its own", other.name));
  }
  party.key = *std::move(key);
}

void read_countries(const Node* node, std::vector<std::string>& out, Draft& draft) {
  if (!node) return;
  each_text(*node, "country codes", true, draft.findings, [&](const Node& item) {
    if (const std::string* country = country_of(item, draft)) out.push_back(*country);
  });
}

void read_delegable(const Terms& terms, Party& party, Findings& findings) {
  const Node* const node = terms.optional("may-delegate");
  if (!node) return;
  party.delegable_line = node->at.line;
  each_text(*node, "powers, such as [read, suspend]", false, findings, [&](const Node& item) {
    if (add_power(item.text, party.delegable)) return;
    findings.add_unknown("agreement.delegation.power", item.at, item.text,
                         "cannot be delegated; expected " + one_of(kPowerNames), kPowerNames);
  });
  if (party.role == Role::recipient && !terms.optional("key"))
    findings.add("agreement.delegation.key", node->at, "a party signs its delegations, so give this one a 'key'");
}

/// ISO 3166-1 leaves this code to its users, and Unicode's CLDR reads it as "unknown region".
constexpr std::string_view kUnknownCountry = "ZZ";

/// Empty after a finding. A draft leaves a country blank, and `stand_in` then takes its place.
std::string read_own_country(const Node& node, std::string_view whose, std::string_view stand_in, Draft& draft) {
  if (!node.is_blank()) {
    const std::string* const country = country_of(node, draft);
    return country ? *country : "";
  }
  draft.plan.blanks.push_back({"agreement.undecided", node.at.line, 1,
                               fmt::format("the country of {} is blank; write its code, such as DE", whose)});
  return std::string(stand_in);
}

void read_party(const Node::Member& member, std::string_view stand_in_country, Draft& draft) {
  Findings& findings = draft.findings;
  Party party;
  party.name = member.key;
  party.line = member.at.line;
  if (std::find(kReserved.begin(), kReserved.end(), party.name) != kReserved.end()) {
    findings.add("agreement.name.reserved", member.at,
                 fmt::format("'{}' is a reserved word; rename the party", party.name));
  }
  const Terms terms(member.value, "a party",
                    {"role", "country", "key", "operated-by", "controlled-by", "viewed-from", "owners", "shares-with",
                     "safeguard", "legal-name", "contact", "may-delegate"},
                    findings);
  bool has_role = false;
  if (const Node* node = terms.required("role", "operator, trustee, overseer or recipient")) {
    if (const std::string* text = text_of(*node, "a role", findings)) {
      static constexpr std::array<std::string_view, 4> kRoles{"operator", "trustee", "overseer", "recipient"};
      const auto role = parse_role(*text);
      has_role = role.has_value();
      if (role) party.role = *role;
      if (!role) {
        findings.add_unknown("agreement.role.unknown", node->at, *text,
                             "is not a role; expected operator, trustee, overseer or recipient", kRoles);
      }
    }
  }
  if (const Node* node = terms.required("country", "the party's country code, such as US")) {
    party.country = read_own_country(*node, "party " + agreement::quoted(party.name), stand_in_country, draft);
  }
  read_countries(terms.optional("controlled-by"), party.controlled_by, draft);
  read_countries(terms.optional("viewed-from"), party.viewed_from, draft);
  if (const Node* node = terms.optional("safeguard")) read_safeguard(*node, party, findings);
  read_identity(terms, party, findings);
  read_delegable(terms, party, findings);
  const Node* key = terms.optional("key");
  if (key || has_role) read_key(key, terms, party, draft);
  draft.plan.parties.push_back(std::move(party));
}

/// True if following operated-by from `start` comes back to it.
bool loops(const std::vector<Party>& parties, PartyIndex start) {
  auto next = parties[start].operated_by;
  for (std::size_t steps = 0; next && steps <= parties.size(); ++steps) {
    if (*next == start) return true;
    next = parties[*next].operated_by;
  }
  return false;
}

void read_operated_by(const Node& node, Draft& draft) {
  std::vector<std::pair<PartyIndex, const Node*>> given;
  for (const auto& member : node.members) {
    const auto party = draft.parties.find(member.key);
    const auto* operated = member.value.find("operated-by");
    if (!party || !operated) continue;
    draft.plan.parties[*party].operated_by = resolve_party(operated->value, draft);
    given.emplace_back(*party, &operated->value);
  }
  for (const auto& [party, at] : given) {
    if (!loops(draft.plan.parties, party)) continue;
    draft.findings.add("agreement.party.loop", at->at,
                       fmt::format("'{}' would be operated by itself, directly or indirectly", draft.plan.parties[party].name));
    for (Party& each : draft.plan.parties) each.operated_by.reset();
    return;
  }
}

void read_mirrored_by(const Node& node, Draft& draft) {
  const Terms terms(node, "mirrored-by", {"party", "erase-within"}, draft.findings);
  const Node* const name = terms.required("party", "the party whose database the vault follows");
  const Node* const time = terms.required("erase-within", "the app's time to erase a person, such as 7d");
  if (!name || !time || !text_of(*time, "a duration such as 7d", draft.findings)) return;
  const auto party = resolve_party(*name, draft);
  const auto within = parse_duration(time->text);
  if (!within) add_expected("agreement.duration.malformed", *time, "a duration such as 48h or 7d", draft.findings);
  if (!party || !within) return;
  if (std::ranges::count(draft.plan.served_by, *party) == 0) {
    draft.findings.add("agreement.mirror.party", name->at,
                       "the mirror erases the people whom the app deletes, so add its party to 'served-by'");
  }
  draft.plan.mirrored_by = {*party, *within, node.at.line};
}

}  // namespace

void read_parties(const Node& node, const Node* subjects, Draft& draft) {
  const Node::Member* const home = subjects ? subjects->find("country") : nullptr;
  const std::string_view stand_in = home && is_country(home->value.text) ? home->value.text : kUnknownCountry;
  draft.parties.readable = node.kind == Node::Kind::map;
  each_named(node, "party", kPartiesMax, draft.findings, [&](const Node::Member& member) {
    draft.parties.add(member.key);
    read_party(member, stand_in, draft);
  });
  if (!draft.parties.readable) return;
  read_operated_by(node, draft);
  read_relations(node, draft);
  find_countries(draft.plan);
  const auto trustees = std::count_if(draft.plan.parties.begin(), draft.plan.parties.end(),
                                      [](const Party& p) { return p.role == Role::trustee; });
  if (trustees != 1) {
    draft.findings.add("agreement.party.trustee", node.at,
                       fmt::format("{} parties have the role trustee; expected exactly one, which holds the vault", trustees));
  }
}

void read_subjects(const Node& node, Draft& draft) {
  const Terms terms(node, "subjects",
                    {"country", "region", "served-by", "id-category", "mirrored-by", "mail-sign-in", "remember-erased"},
                    draft.findings);
  if (const Node* country = terms.required("country", "the subjects' country code, such as US")) {
    draft.plan.subjects_country = read_own_country(*country, "the subjects", kUnknownCountry, draft);
  }
  if (const Node* time = terms.optional("remember-erased"); time && text_of(*time, "a duration", draft.findings)) {
    const auto span = parse_duration(time->text);
    if (!span) add_expected("agreement.duration.malformed", *time, "a duration such as 90d or 2y", draft.findings);
    draft.plan.remember_erased = span.value_or(kRememberErased);
  }
  read_home(terms.optional("region"), draft);
  if (const Node* ids = terms.optional("id-category")) {
    if (const std::string* category = category_of(*ids, draft)) draft.plan.id_category = *category;
  }
  if (const Node* served_by = terms.optional("served-by")) {
    each_text(*served_by, "parties", false, draft.findings, [&](const Node& item) {
      if (const auto party = resolve_party(item, draft)) {
        draft.plan.served_by.push_back(*party);
        draft.served_by_at.push_back(item.at);
        draft.plan.served_by_lines.push_back(item.at.line);
      }
    });
  }
  if (const Node* mirror = terms.optional("mirrored-by")) read_mirrored_by(*mirror, draft);
}

void read_auditors(const Node& node, Draft& draft) {
  draft.plan.auditors_line = node.at.line;
  each_text(node, "the parties who read the log's private parts, such as [treasury]", false, draft.findings,
            [&](const Node& item) {
              const auto party = resolve_party(item, draft);
              if (party && !draft.plan.is_auditor(*party)) draft.plan.auditors.push_back(*party);
            });
}

}  // namespace holdfast::agreement
