#include "mirror/stores/s3_xml.h"

#include <expat.h>

#include <algorithm>
#include <charconv>
#include <map>

namespace holdfast::mirror::stores {
namespace {

/// A child of the root. Nothing below its own children is needed.
struct XmlElement {
  std::string name, text;
  std::map<std::string, std::string> children;
};

struct XmlDocument {
  std::string root;  ///< empty if the document is malformed
  std::vector<XmlElement> elements;
  std::vector<std::string> open_names;

  std::string text_of(std::string_view name) const {
    const auto found = std::ranges::find(elements, name, &XmlElement::name);
    return found == elements.end() ? "" : found->text;
  }
};

void on_start(void* user, const char* name, const char**) {
  auto& document = *static_cast<XmlDocument*>(user);
  if (document.open_names.empty()) document.root = name;
  if (document.open_names.size() == 1) document.elements.push_back({name, "", {}});
  document.open_names.emplace_back(name);
}

void on_end(void* user, const char*) { static_cast<XmlDocument*>(user)->open_names.pop_back(); }

void on_text(void* user, const char* text, int size) {
  auto& document = *static_cast<XmlDocument*>(user);
  const auto& names = document.open_names;
  if (names.size() == 2) document.elements.back().text.append(text, text + size);
  if (names.size() == 3) document.elements.back().children[names.back()].append(text, text + size);
}

XmlDocument parse_xml(std::string_view body) {
  // Only a document type can declare entities, and S3 sends none.
  if (body.find("<!DOCTYPE") != std::string_view::npos) return {};
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser(XML_ParserCreate("UTF-8"), XML_ParserFree);
  if (!parser) return {};
  XmlDocument out;
  XML_SetUserData(parser.get(), &out);
  XML_SetElementHandler(parser.get(), on_start, on_end);
  XML_SetCharacterDataHandler(parser.get(), on_text);
  if (XML_Parse(parser.get(), body.data(), static_cast<int>(body.size()), 1) != XML_STATUS_OK) return {};
  return out;
}

/// S3 writes a space as '+'.
std::string decode_key(std::string_view key) {
  std::string out;
  for (std::size_t i = 0; i < key.size(); ++i) {
    unsigned char byte = 0;
    const char* const digits = key.data() + i + 1;
    if (key[i] == '%' && i + 2 < key.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      out += static_cast<char>(byte);
      i += 2;
    } else {
      out += key[i] == '+' ? ' ' : key[i];
    }
  }
  return out;
}

std::string escape_xml(std::string_view text) {
  std::string out;
  for (const char c : text) out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  return out;
}

}  // namespace

std::optional<ListingPage> parse_listing(std::string_view body, std::string_view root) {
  XmlDocument document = parse_xml(body);
  const std::string truncated = document.text_of("IsTruncated");
  if (document.root != root || (truncated != "true" && truncated != "false")) return std::nullopt;
  // Some servers ignore the request to encode keys.
  const bool is_encoded = document.text_of("EncodingType") == "url";
  const auto decode = [&](const std::string& key) { return is_encoded ? decode_key(key) : key; };
  ListingPage out{document.text_of("Name"),
                  {},
                  truncated == "true",
                  decode(document.text_of("NextKeyMarker")),
                  document.text_of("NextVersionIdMarker"),
                  document.text_of("NextContinuationToken")};
  for (XmlElement& element : document.elements) {
    if (element.name != "Version" && element.name != "DeleteMarker" && element.name != "Contents") continue;
    if (element.children["Key"].empty()) return std::nullopt;
    out.objects.push_back({decode(element.children["Key"]), element.children["VersionId"]});
  }
  if (out.is_truncated && out.next_key.empty() && out.next_token.empty()) return std::nullopt;
  return out;
}

std::string parse_error_code(std::string_view body) {
  const std::string code = parse_xml(body).text_of("Code");
  return code.size() <= 64 && std::ranges::all_of(code, [](unsigned char c) { return std::isalnum(c) != 0; }) ? code
                                                                                                              : "";
}

bool fits_xml(std::string_view key) {
  // A server that trimmed the text would delete another key.
  return is_utf8(key) && !key.starts_with(' ') && !key.ends_with(' ') &&
         std::ranges::none_of(key, [](unsigned char c) { return c < ' '; });
}

std::string deletion_request(std::span<const StoredObject> objects) {
  std::string out = R"(<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Quiet>true</Quiet>)";
  for (const StoredObject& object : objects) {
    out += "<Object><Key>" + escape_xml(object.path) + "</Key>";
    if (!object.version.empty()) out += "<VersionId>" + escape_xml(object.version) + "</VersionId>";
    out += "</Object>";
  }
  return out + "</Delete>";
}

bool confirms_deletion(std::string_view body) {
  const XmlDocument document = parse_xml(body);
  return document.root == "DeleteResult" && std::ranges::count(document.elements, "Error", &XmlElement::name) == 0;
}

}  // namespace holdfast::mirror::stores
