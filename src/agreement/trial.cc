#include "agreement/trial.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "agreement/rules/other_packs.h"
#include "agreement/syntax/draft.h"

namespace holdfast::agreement {
namespace {

/// A text whose scalars are replaced where they stand.
class Rewriting {
 public:
  explicit Rewriting(std::string_view text) : text_(text) {
    for (std::size_t at = text.find('\n'); at != std::string_view::npos; at = text.find('\n', at + 1)) {
      lines_.push_back(at + 1);
    }
  }

  /// The value of `member`, if it is one that stands on a line; or where none is, behind the colon.
  void set(const Node::Member& member, std::string_view value) {
    const std::size_t at = offset(member.value.at);
    if (member.value.kind == Node::Kind::null) {
      const std::size_t colon = text_.find(':', offset(member.at) + member.key.size());
      if (colon != std::string_view::npos) edits_.push_back({colon + 1, 0, fmt::format(" {}", value)});
    } else if (const auto size = size_of_scalar(member.value, at)) {
      edits_.push_back({at, *size, std::string(value)});
    }
  }
  /// A member more in a mapping that has some, before the first of them.
  void add(const Node& map, std::string_view key, std::string_view value) {
    const std::size_t at = offset(map.at), first = offset(map.members.front().at);
    const bool flow = text_[at] == '{';
    const std::string indent(map.members.front().at.column - 1, ' ');
    edits_.push_back({first, 0, fmt::format("{}: {}{}", key, value, flow ? ", " : "\n" + indent)});
  }

  std::string result() {
    std::ranges::sort(edits_, {}, &Edit::at);
    std::string out;
    std::size_t done = 0;
    for (const Edit& edit : edits_) {
      out += text_.substr(done, edit.at - done);
      out += edit.text;
      done = edit.at + edit.size;
    }
    return out += text_.substr(done);
  }

 private:
  struct Edit {
    std::size_t at, size;
    std::string text;
  };

  std::size_t offset(Position at) const { return lines_[at.line - 1] + at.column - 1; }

  /// In the text, quotes included.
  std::optional<std::size_t> size_of_scalar(const Node& node, std::size_t at) const {
    if (node.kind != Node::Kind::scalar) return std::nullopt;
    const std::string_view rest = text_.substr(at);
    for (const std::string& spelt : {node.text, '"' + node.text + '"', '\'' + node.text + '\''}) {
      if (!node.text.empty() && rest.starts_with(spelt)) return spelt.size();
    }
    return node.text.empty() ? std::optional<std::size_t>(2) : std::nullopt;  // "" or ''
  }

  std::string_view text_;
  std::vector<std::size_t> lines_{0};  ///< where each begins
  std::vector<Edit> edits_;
};

std::vector<Node::Member> witnesses_in(const Node& root) {
  const Node::Member* witnesses = root.find("witnesses");
  const Node::Member* keys = witnesses ? witnesses->value.find("keys") : nullptr;
  return keys ? keys->value.members : std::vector<Node::Member>();
}

bool lists_keyholder(const Node& root, std::string_view name) {
  const Node::Member* escrow = root.find("escrow");
  const Node::Member* holders = escrow ? escrow->value.find("keyholders") : nullptr;
  return holders && (holders->value.text == name || std::ranges::count(holders->value.items, name, &Node::text) > 0);
}

bool needs_log_key(const Node& root) {
  const Node::Member* changes = root.find("changes");
  return root.find("escrow") || (changes && changes->value.find("trustee"));
}

}  // namespace

std::vector<std::string> parties_named(std::string_view document) {
  std::vector<std::string> out;
  Findings findings;
  const auto root = read_yaml(document, findings);
  const Node::Member* parties = root ? root->find("parties") : nullptr;
  if (!parties) return out;
  for (const Node::Member& party : parties->value.members) out.push_back(party.key);
  return out;
}

std::vector<std::string> witnesses_named(std::string_view document) {
  std::vector<std::string> out;
  Findings findings;
  const auto root = read_yaml(document, findings);
  if (!root) return out;
  for (const Node::Member& witness : witnesses_in(*root)) out.push_back(witness.key);
  return out;
}

Checked check_trial(std::string_view document, const PackReader& packs, const TrialKeys& keys) {
  return check_with(document, packs, {}, &keys);
}

std::string trial_copy(std::string_view document, const TrialKeys& keys, std::uint32_t version) {
  Findings findings;
  const auto root = read_yaml(document, findings);
  if (!root) return std::string(document);
  Rewriting copy(document);
  if (const auto* member = root->find("version")) copy.set(*member, std::to_string(version));
  const std::string log = fmt::format("\"{}\"", keys.log.text());
  if (const auto* member = root->find("log")) {
    copy.set(*member, log);
  } else if (needs_log_key(*root) && !keys.log.name().empty()) {
    copy.add(*root, "log", log);
  }
  const Node::Member* parties = root->find("parties");
  for (const Node::Member& party : parties ? parties->value.members : std::vector<Node::Member>()) {
    const auto key = keys.parties.find(party.key);
    if (key == keys.parties.end() || party.value.members.empty()) continue;
    const std::string text = fmt::format("\"{}\"", key->second.text());
    const Node::Member* role = party.value.find("role");
    if (const Node::Member* member = party.value.find("key")) {
      copy.set(*member, text);
    } else if ((role && role->value.text != to_string(Role::recipient)) || lists_keyholder(*root, party.key) ||
               lists_keyholder(*root, to_string(Role::recipient))) {
      copy.add(party.value, "key", text);
    }
  }
  for (const Node::Member& witness : witnesses_in(*root)) {
    const auto key = keys.witnesses.find(witness.key);
    if (key != keys.witnesses.end()) copy.set(witness, fmt::format("\"{}\"", key->second.text()));
  }
  return copy.result();
}

}  // namespace holdfast::agreement
