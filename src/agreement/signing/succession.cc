#include "agreement/signing/succession.h"

#include <algorithm>
#include <array>
#include <set>

#include "agreement/agreement.h"
#include "agreement/syntax/yaml.h"
#include "base/hash.h"

namespace holdfast::agreement {
namespace {

constexpr std::array<std::string_view, 5> kReplaceableSections{"version", "log", "gap", "witnesses", "escrow"};
constexpr std::array<std::string_view, 11> kPartyTerms{"to",        "from",        "party",       "signed-by",
                                                       "seen-by",   "auditors",    "approved-by", "operated-by",
                                                       "served-by", "shares-with", "for"};
/// The authors choose the keys below these terms. A field 'to' and a trustee 'clear' must not change a form.
constexpr std::array<std::string_view, 5> kDataTerms{"gives", "reads", "fields", "withhold", "aggregate"};

/// The keys directly below these terms are names, so a flow may be called 'reads'.
constexpr std::array<std::string_view, 6> kNamingTerms{"parties",   "collections",  "flows",
                                                       "workloads", "destinations", "ports"};

/// The text with the trustee's role in place of its name.
std::string_view with_role(const std::string& text, std::string_view term, std::string_view trustee) {
  if (trustee.empty() || std::ranges::count(kPartyTerms, term) == 0) return text;
  if (text == trustee) return "trustee";
  if (term == "to" && text == "subject via " + std::string(trustee)) return "subject via trustee";
  return text;
}

/// `term` is the key under which the node stands, or empty if that is a name.
void encode_node(const Node& node, std::string_view term, std::string_view trustee, Bytes& out) {
  if (std::ranges::count(kDataTerms, term) > 0) trustee = {};
  const bool has_names = std::ranges::count(kNamingTerms, term) > 0;
  put_varint(out, static_cast<std::uint64_t>(node.kind));
  put_sized(out, with_role(node.text, term, trustee));
  put_varint(out, node.items.size() + node.members.size());
  for (const Node& item : node.items) encode_node(item, term, trustee, out);
  for (const Node::Member& member : node.members) {
    put_sized(out, member.key);
    encode_node(member.value, has_names ? std::string_view() : std::string_view(member.key), trustee, out);
  }
}

/// A successor that runs the mail relay itself names its own server.
Node without_own_relay(Node subjects, std::string_view trustee) {
  const auto term = std::ranges::find(subjects.members, "mail-sign-in", &Node::Member::key);
  if (term == subjects.members.end()) return subjects;
  std::erase_if(term->value.members, [&](const Node::Member& each) {
    const Node::Member* const party = each.value.find("party");
    return each.key == "relay" && party && party->value.text == trustee;
  });
  return subjects;
}

/// True if codes would still go to the former trustee's server, although the agreement names another party for it.
bool keeps_former_relay(const Plan& before, const Plan& next) {
  const auto &was = before.mail_sign_in, &now = next.mail_sign_in;
  if (!was || !now || was->relay != before.trustee() || was->host != now->host) return false;
  const bool is_local = now->host == "localhost" || now->host == "127.0.0.1" || now->host == "::1";
  return !is_local && before.parties[was->relay].name != next.parties[now->relay].name;
}

}  // namespace

bool changes_log_key(const Plan& before, const Plan& next) { return before.log && next.log && before.log != next.log; }

bool is_succession(const Plan& before, const Plan& next) {
  return changes_log_key(before, next) && before.parties[before.trustee()].key != next.parties[next.trustee()].key;
}

bool replaces_trustee(const Plan& before, const Plan& next) {
  return is_succession(before, next) || before.parties[before.trustee()].name != next.parties[next.trustee()].name;
}

std::optional<Gap> new_gap(const Plan& before, const Plan& next) {
  return next.gap == before.gap ? std::nullopt : next.gap;
}

std::vector<std::pair<std::string, Hash>> digest_sections(const Node& root, std::string_view trustee) {
  std::vector<std::pair<std::string, Hash>> out;
  for (const Node::Member& section : root.members) {
    if (std::ranges::count(kReplaceableSections, section.key) > 0) continue;
    Bytes encoded;
    if (section.key == "parties") {
      Node others = section.value;
      std::erase_if(others.members, [&](const Node::Member& party) { return party.key == trustee; });
      encode_node(others, section.key, trustee, encoded);
    } else if (section.key == "subjects") {
      encode_node(without_own_relay(section.value, trustee), section.key, trustee, encoded);
    } else {
      encode_node(section.value, section.key, trustee, encoded);
    }
    out.emplace_back(section.key, sha256(encoded));
  }
  std::ranges::sort(out);
  return out;
}

std::vector<std::string> changed_sections(const Plan& before, const Plan& next) {
  std::vector<std::pair<std::string, Hash>> different;
  std::ranges::set_symmetric_difference(before.section_digests, next.section_digests, std::back_inserter(different));
  std::set<std::string> names;
  for (const auto& [name, digest] : different) names.insert(name);
  // The digests omit the trustee's own terms, but a successor must not gain powers to delegate.
  if (!std::ranges::includes(before.parties[before.trustee()].delegable, next.parties[next.trustee()].delegable))
    names.insert("parties");
  return {names.begin(), names.end()};
}

Result<void> check_offline_adoption(const Plan& before, const Plan& next) {
  if (keeps_former_relay(before, next)) {
    return fail(Code::invalid, "agreement.succession.relay", "mail-sign-in",
                "sign-in codes would still go to the former trustee's mail server; name the successor's as 'host'");
  }
  if (std::ranges::count(changed_sections(before, next), "collections") == 0) return {};
  return fail(Code::invalid, "agreement.offline.collections", "collections",
              "this version is adopted while no server runs, so the stored records cannot be checked against it; "
              "change the collections in a later version");
}

Result<void> check_succession(const Plan& before, const Plan& next, const Note& note) {
  if (!is_succession(before, next)) {
    return fail(Code::invalid, "agreement.succession.none", "",
                "this version names no successor. It needs a trustee with a new key, and both versions must name their "
                "own log key under 'log'");
  }
  HF_CHECK(check_quorum(before, next, note));
  return check_offline_adoption(before, next);
}

}  // namespace holdfast::agreement
