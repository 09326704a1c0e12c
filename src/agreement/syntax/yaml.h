#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agreement/syntax/findings.h"

namespace holdfast::agreement {

/// The part of YAML that an agreement may use, as a tree with positions: mappings, lists, scalars. Nothing that lets
/// the text mean something else than it shows: no anchors, aliases, tags, directives, repeated keys, several
/// documents, control or direction-changing characters.
struct Node {
  enum class Kind { null, scalar, list, map };
  struct Member;

  Kind kind = Kind::null;
  Position at;                  ///< column in bytes; Findings::take turns it into characters
  std::string text;             ///< of a scalar
  bool in_quotes = false;       ///< scalar written in quotes or as a block: never a number
  std::vector<Node> items;      ///< of a list
  std::vector<Member> members;  ///< of a map, in the document's order, keys distinct

  /// Null when there is no such key.
  const Member* find(std::string_view key) const;
  /// True for "" and for no value, as a draft writes what only a person knows.
  bool is_blank() const { return kind == Kind::null || (kind == Kind::scalar && text.empty()); }
};

struct Node::Member {
  std::string key;
  Position at;
  Node value;
};

inline constexpr std::size_t kDocumentBytesMax = 1u << 20;
inline constexpr std::size_t kDepthMax = 16;
inline constexpr std::size_t kNodesMax = 200'000;

/// Nothing when the document cannot be read on at all; repeated keys and the like are findings, and the rest is read.
/// Takes any bytes.
std::optional<Node> read_yaml(std::string_view document, Findings& findings);
/// `text` as a scalar that reads the same in any place. It is quoted unless it has only lower-case words.
std::string yaml_text(const std::string& text);
std::string yaml_quoted(const std::string& text);
/// Drops a byte order mark, converts CRLF and ends the last line, as read_yaml demands. Not for a signed document.
void normalise_saved_text(std::string& document);

}  // namespace holdfast::agreement
