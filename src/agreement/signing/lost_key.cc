// A party that has lost its key cannot sign the version that gives it a new one. The others may then sign alone, but
// only a version that changes nothing else. That is decided on the bytes, so that no future term can slip through.
#include "agreement/signing/lost_key.h"

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>

#include "agreement/syntax/yaml.h"
#include "base/hash.h"

namespace holdfast::agreement {
namespace {

/// `text` with another number as its version; nothing if `from` is not written there in plain digits.
std::optional<std::string> renumbered(std::string text, std::uint32_t from, std::uint32_t to) {
  Findings findings;
  const auto root = read_yaml(text, findings);
  const Node::Member* const version = root ? root->find("version") : nullptr;
  if (!version) return std::nullopt;
  std::size_t at = 0;
  for (std::uint32_t line = 1; line < version->value.at.line; ++line) at = text.find('\n', at) + 1;
  const std::string number = std::to_string(from);
  at = text.find_first_of("0123456789", at + version->value.at.column - 1);
  if (at == std::string::npos || text.compare(at, number.size(), number) != 0) return std::nullopt;
  return text.replace(at, number.size(), std::to_string(to));
}

}  // namespace

Result<std::string> with_new_key(const Plan& plan, std::string_view text, PartyIndex party, const VerifierKey& key) {
  const Party& whose = plan.parties[party];
  const auto refused = [&whose](std::string why) {
    return fail(Code::invalid, "agreement.key.replace", whose.name, std::move(why));
  };
  if (!whose.key) return refused("this party has no key in the agreement");
  if (text.find(key.text()) != text.npos) return refused("the agreement already contains this key; give the new one");
  if (whose.key->name() != key.name()) {
    return refused("the new key must have the same name as the old one; create it with: holdfast key new " + whose.key->name());
  }
  auto next = renumbered(std::string(text), plan.version, plan.version + 1);
  if (!next || text.find(whose.key->text()) == text.npos) {
    return refused("the key or the version is written with escapes; edit the agreement by hand and have the usual "
                   "quorum sign it");
  }
  boost::replace_all(*next, whose.key->text(), key.text());
  return *std::move(next);
}

std::optional<Quorum> quorum_without(const Plan& plan, PartyIndex party) {
  std::optional<Quorum> quorum = plan.change_lost_key;
  if (quorum) std::erase(quorum->all, party);
  return quorum && quorum->all.size() + quorum->any >= 2 ? quorum : std::nullopt;
}

std::optional<LostKey> lost_key(const Plan& in_force, const Plan& proposed, std::string_view text) {
  if (in_force.parties.size() != proposed.parties.size() || in_force.log != proposed.log) return std::nullopt;
  const auto [was, now] = std::ranges::mismatch(in_force.parties, proposed.parties, {}, &Party::key, &Party::key);
  // A key's name is free text. Only with the same name do the two differ in nothing that YAML gives a meaning to.
  if (was == in_force.parties.end() || !was->key || !now->key || was->key->name() != now->key->name()) {
    return std::nullopt;
  }
  const auto party = static_cast<PartyIndex>(was - in_force.parties.begin());
  const auto quorum = quorum_without(in_force, party);
  auto undone = quorum ? renumbered(std::string(text), proposed.version, in_force.version) : std::nullopt;
  if (!undone) return std::nullopt;
  boost::replace_all(*undone, now->key->text(), was->key->text());
  return sha256(*undone) == in_force.hash ? std::optional(LostKey{party, *quorum}) : std::nullopt;
}

}  // namespace holdfast::agreement
