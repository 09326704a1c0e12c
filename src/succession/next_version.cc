#include "succession/next_version.h"

#include <fmt/format.h>

#include <map>

#include "agreement/signing/succession.h"
#include "agreement/syntax/yaml.h"

namespace holdfast::succession {
namespace {

using agreement::Node;

const Node* find_mail_relay(const Node& root) {
  const Node* node = &root;
  for (const char* term : {"subjects", "mail-sign-in", "relay"}) {
    const Node::Member* const member = node->find(term);
    if (!member) return nullptr;
    node = &member->value;
  }
  return node;
}

/// Collects replacements by their position in the original text.
class VersionEditor {
 public:
  VersionEditor(const std::string& text, Node& root, const std::string& former)
      : text_(text),
        root_(root),
        former_(former),
        digests_(agreement::digest_sections(root, former)),
        relay_(find_mail_relay(root)) {}

  void replace_value(std::string_view term, const std::string& value) {
    if (const Node::Member* const member = root_.find(term)) replace(member->value, 0, value);
  }

  /// A scalar names the trustee if the role means the same in its place. A field or a form may be spelt alike.
  void rename(Node& section, const std::string& name) {
    for (std::vector<Node*> open{&section}; !open.empty();) {
      Node& node = *open.back();
      open.pop_back();
      if (&node == relay_) {
        if (const Node::Member* const party = node.find("party"); party && party->value.text == former_)
          replace(party->value, 0, name);
        continue;
      }
      for (Node& item : node.items) open.push_back(&item);
      for (Node::Member& member : node.members) open.push_back(&member.value);
      if (node.text == "subject via " + former_) replace(node, node.text.size() - former_.size(), name);
      if (node.text != former_) continue;
      node.text = "trustee";
      const bool is_party = agreement::digest_sections(root_, former_) == digests_;
      node.text = former_;
      if (is_party) replace(node, 0, name);
    }
  }

  /// An entry ends before the next line that is not indented further. Comments and empty lines do not end it.
  void replace_entry(const Node::Member& entry, const std::string& with) {
    const std::size_t begin = offset_of(entry.at);
    std::size_t end = text_.find('\n', begin);
    for (std::size_t line = end + 1; line < text_.size(); line = text_.find('\n', line) + 1) {
      const std::size_t first = text_.find_first_not_of(' ', line);
      if (text_[first] == '\n' || text_[first] == '#') continue;
      if (first - line < entry.at.column && text_[first] != '}') break;
      end = text_.find('\n', line);
    }
    edits_.erase(edits_.lower_bound(end), edits_.upper_bound(begin));
    edits_[begin] = {end - begin, with};
  }

  std::string finish() const {
    std::string out = text_;
    for (const auto& [at, edit] : edits_) out.replace(at, edit.first, edit.second);
    return out;
  }

 private:
  std::size_t offset_of(const agreement::Position& at) const {
    std::size_t out = 0;
    for (std::uint32_t line = 1; line < at.line; ++line) out = text_.find('\n', out) + 1;
    return out + at.column - 1;
  }

  /// Replaces a scalar from its byte `kept` on, unless it is written with escapes.
  void replace(const Node& node, std::size_t kept, const std::string& with) {
    const std::size_t start = offset_of(node.at), at = text_.find(node.text, start);
    if (at <= start + 1) edits_[at + kept] = {node.text.size() - kept, with};
  }

  const std::string& text_;
  Node& root_;
  const std::string& former_;
  const std::vector<std::pair<std::string, Hash>> digests_;
  const Node* const relay_;  ///< The digests omit the trustee's own relay, so they cannot tell what it names.
  std::map<std::size_t, std::pair<std::size_t, std::string>, std::greater<>> edits_;
};

}  // namespace

std::string draft_next_version(const agreement::Plan& in_force, const std::string& text, const NewTrustee& trustee) {
  agreement::Findings findings;
  Node root = agreement::read_yaml(text, findings).value_or(Node{});
  const std::string& former = in_force.parties[in_force.trustee()].name;
  const Node::Member* const parties = root.find("parties");
  const Node::Member* const entry = parties ? parties->value.find(former) : nullptr;
  if (!entry || !text.ends_with('\n')) return text;
  VersionEditor editor(text, root, former);
  editor.replace_value("version", std::to_string(in_force.version + 1));
  editor.replace_value("log", trustee.log_key.text());
  for (Node::Member& section : root.members) {
    if (section.key != "witnesses") editor.rename(section.value, trustee.name);
  }
  editor.replace_entry(*entry, fmt::format(R"({}: {{role: trustee, country: "{}", key: "{}"}})", trustee.name,
                                           trustee.country, trustee.key.text()));
  return editor.finish();
}

}  // namespace holdfast::succession
