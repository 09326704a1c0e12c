#include "importer/draft/amendment.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "agreement/syntax/yaml.h"

namespace holdfast::importer::draft {
namespace {

class DocumentEditor {
 public:
  using Node = agreement::Node;
  explicit DocumentEditor(std::string text) : text_(std::move(text)) { insert(0, ""); }

  Result<std::string> amend(const Amendment& amendment) {
    const Node& collections = section("collections");
    if (is_in_brackets(root_) || root_.at.column != 1 ||
        (!collections.members.empty() && is_in_brackets(collections))) {
      return fail(Code::invalid, "cli.draft.into", "",
                  "write the document and its 'collections' without braces, with one key on each line");
    }
    // An unmodified app hands out no links to My data, so the trustee must be able to.
    add_to_subjects("served-by", "[" + amendment.trustee + "]");
    add_first_item({"subjects", "served-by"}, amendment.app);
    add_to_subjects("mirrored-by", fmt::format("{{party: {}, erase-within: 7d}}", amendment.app));
    if (!amendment.id_category.empty()) add_to_subjects("id-category", amendment.id_category);
    if (!amendment.mail_sign_in.empty()) add_to_subjects("mail-sign-in", amendment.mail_sign_in);
    add_collections(amendment.collections);
    return text_;
  }

  std::string add_staff_term(const std::string& name, const std::string& value) {
    const Node::Member* const workload = section("workloads").find(name);
    if (!workload || workload->value.members.empty()) return text_;
    if (const Node::Member* const blank = workload->value.find("staff")) {
      const std::size_t after_colon = text_.find(':', offset_of(blank->at)) + 1;
      const std::size_t end = blank->value.in_quotes ? offset_of(blank->value.at) + 2 : after_colon;
      return text_.replace(after_colon, end - after_colon, " " + value);
    }
    const agreement::Position first = workload->value.members.front().at;
    const std::string end = is_in_brackets(workload->value) ? ", " : "\n" + std::string(first.column - 1, ' ');
    return text_.insert(offset_of(first), "staff: " + value + end);
  }

  std::string add_first_item(std::initializer_list<std::string_view> path, const std::string& item) {
    const Node* node = &root_;
    for (const std::string_view key : path) {
      const Node::Member* const member = node->find(key);
      if (!member) return text_;
      node = &member->value;
    }
    const Node& list = *node;
    if (list.text == item || std::ranges::count(list.items, item, &Node::text) > 0) return text_;
    const std::size_t at = offset_of(list.at);
    if (list.kind == Node::Kind::scalar) {
      text_.insert(at + list.text.size() + (list.in_quotes ? 2 : 0), "]");
      insert(at, "[" + item + ", ");
    } else if (is_in_brackets(list)) {
      insert(at + 1, list.items.empty() ? item : item + ", ");
    } else {
      insert(at, fmt::format("- {}\n{}", item, std::string(list.at.column - 1, ' ')));
    }
    return text_;
  }

 private:
  /// This invalidates all nodes.
  void insert(std::size_t at, const std::string& added) {
    text_.insert(at, added);
    agreement::Findings ignored;
    root_ = agreement::read_yaml(text_, ignored).value_or(Node());
  }

  const Node& section(std::string_view name) const {
    const Node::Member* const found = root_.find(name);
    return found ? found->value : absent_;
  }

  std::size_t offset_of(agreement::Position place) const {
    std::size_t at = 0;
    for (std::uint32_t line = 1; line < place.line; ++line) at = text_.find('\n', at) + 1;
    return std::min(at + place.column - 1, text_.size());
  }

  bool is_in_brackets(const Node& node) const {
    return text_.find_first_of("{[", offset_of(node.at)) == offset_of(node.at);
  }

  /// The position after the section's last indented line. Later comments belong to the next section.
  std::size_t end_of(const Node& block) const {
    std::size_t end = text_.find('\n', offset_of(block.at)) + 1;
    for (std::size_t at = end; at < text_.size() && text_.find_first_of(" #\n", at) == at;) {
      const bool is_indented = text_[at] == ' ';
      at = text_.find('\n', at) + 1;
      if (is_indented) end = at;
    }
    return end;
  }

  void add_to_subjects(std::string_view key, const std::string& value) {
    const Node& subjects = section("subjects");
    if (subjects.members.empty() || subjects.find(key)) return;
    const agreement::Position first = subjects.members.front().at;
    if (is_in_brackets(subjects)) return insert(offset_of(first), fmt::format("{}: {}, ", key, value));
    insert(end_of(subjects), fmt::format("{}{}: {}\n", std::string(first.column - 1, ' '), key, value));
  }

  void add_collections(const std::string& drafted) {
    constexpr std::string_view kHeading = "\ncollections:";
    if (drafted.ends_with(kHeading)) return;
    if (!root_.find("collections")) return insert(text_.size(), drafted);
    const Node& present = section("collections");
    const std::size_t indent = present.members.empty() ? 2 : present.members.front().at.column - 1;
    std::string added;
    std::istringstream lines(drafted.substr(drafted.find(kHeading) + kHeading.size()));
    for (std::string line; std::getline(lines, line);)
      added += line.empty() ? "\n" : line.replace(0, 2, indent, ' ') + "\n";
    if (const std::size_t at = offset_of(present.at); is_in_brackets(present))
      text_.erase(at, text_.find('}', at) + 1 - at);
    insert(end_of(present), added);
  }

  std::string text_;
  Node root_, absent_;
};

}  // namespace

Result<std::string> amend_document(std::string document, const Amendment& amendment) {
  return DocumentEditor(std::move(document)).amend(amendment);
}

std::string with_staff_term(std::string document, const std::string& workload, const std::string& value) {
  return DocumentEditor(std::move(document)).add_staff_term(workload, value);
}

std::string with_first_host(std::string document, const std::string& workload, const std::string& port,
                            const std::string& host) {
  return DocumentEditor(std::move(document))
      .add_first_item({"workloads", workload, "ports", port, "https", "hosts"}, host);
}

}  // namespace holdfast::importer::draft
