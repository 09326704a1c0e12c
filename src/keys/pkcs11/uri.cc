#include "keys/pkcs11/uri.h"

#include <p11-kit/uri.h>

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <vector>

namespace holdfast::pkcs11 {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kScheme = "pkcs11:";
constexpr std::size_t kUriBytesMax = 2048;

// RFC 7512, section 2.3. p11-kit accepts repeated attributes and unknown ones in the query, so they are checked here.
constexpr std::array kKeyAttributes{"object"sv, "id"sv, "type"sv};
constexpr std::array kPathAttributes{"object"sv,
                                     "id"sv,
                                     "type"sv,
                                     "token"sv,
                                     "manufacturer"sv,
                                     "serial"sv,
                                     "model"sv,
                                     "slot-id"sv,
                                     "slot-description"sv,
                                     "slot-manufacturer"sv,
                                     "library-version"sv,
                                     "library-description"sv,
                                     "library-manufacturer"sv};
constexpr std::array kQueryAttributes{"pin-source"sv, "module-name"sv, "module-path"sv};

std::unexpected<Error> bad_uri(const std::string& what) {
  return fail(Code::invalid, "hsm.uri", "",
              what + "; for example 'pkcs11:token=LABEL?pin-source=file:/etc/holdfast/pin'");
}

std::vector<std::string_view> split_attributes(std::string_view text, char separator) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(separator), text.size());
    out.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

std::vector<std::string_view> path_attributes(std::string_view uri) {
  return split_attributes(uri.substr(0, uri.find('?')).substr(kScheme.size()), ';');
}

std::string_view name_of(std::string_view attribute) { return attribute.substr(0, attribute.find('=')); }

bool is_among(std::span<const std::string_view> names, std::string_view attribute) {
  return std::ranges::find(names, name_of(attribute)) != names.end();
}

Result<void> require_known(const std::vector<std::string_view>& attributes, std::span<const std::string_view> known,
                           const std::string& part) {
  std::set<std::string_view> seen;
  for (const std::string_view attribute : attributes) {
    const std::string which = "attribute " + std::to_string(seen.size() + 1) + " " + part;
    if (!is_among(known, attribute)) {
      std::string names;
      for (const std::string_view name : known) names.append(names.empty() ? "" : ", ").append(name);
      return bad_uri(std::string(which).append(" is not one of ").append(names));
    }
    if (name_of(attribute).size() + 1 >= attribute.size()) return bad_uri(which + " has no value");
    if (!seen.insert(name_of(attribute)).second) return bad_uri(which + " is given twice");
  }
  return {};
}

Result<void> check_spelling(std::string_view text) {
  if (text.find("pin-value") != std::string_view::npos) {
    return bad_uri("pin-value would show the PIN in the process list and the key files. Put it in a file instead");
  }
  if (!text.starts_with(kScheme) || text.size() > kUriBytesMax) {
    return bad_uri("expected a PKCS#11 URI (RFC 7512) of at most 2048 bytes");
  }
  if (!std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; })) {
    return bad_uri("spaces and characters outside ASCII must be percent-encoded, such as %20");
  }
  if (text.find("%00", text.find('?')) != std::string_view::npos) {
    return bad_uri("a file name cannot contain %00");
  }
  const std::size_t query = std::min(text.find('?'), text.size() - 1) + 1;
  HF_CHECK(require_known(path_attributes(text), kPathAttributes, "before the '?'"));
  return require_known(split_attributes(text.substr(query), '&'), kQueryAttributes, "after the '?'");
}

/// RFC 7512, section 2.4, leaves the form of pin-source to the application. A command ("|…") is not accepted.
Result<std::string> pin_file_of(const p11_kit_uri* uri) {
  const char* const given = p11_kit_uri_get_pin_source(uri);
  std::string_view source = given ? given : "";
  if (source.starts_with("file:")) source.remove_prefix(source.starts_with("file:///") ? 7 : 5);
  if (!source.starts_with('/') || source.starts_with("//")) {
    return bad_uri("pin-source must give the absolute path of a file that holds the PIN");
  }
  return std::string(source);
}

}  // namespace

Result<Uri> Uri::parse(std::string_view text) {
  HF_CHECK(check_spelling(text));
  Uri out;
  out.text_ = text;
  out.parsed_.reset(p11_kit_uri_new(), p11_kit_uri_free);
  if (const int code = p11_kit_uri_parse(out.text_.c_str(), P11_KIT_URI_FOR_ANY, out.parsed()); code != 0) {
    return bad_uri(p11_kit_uri_message(code));
  }
  if (p11_kit_uri_any_unrecognized(out.parsed())) return bad_uri("a value is too long, or not valid for its attribute");
  if (const char* const module = p11_kit_uri_get_module_path(out.parsed()); module && *module != '/') {
    return bad_uri("module-path must be an absolute path");
  }
  HF_TRY(out.pin_file_, pin_file_of(out.parsed()));
  return out;
}

bool Uri::names_key() const {
  return p11_kit_uri_get_attribute(parsed(), CKA_LABEL) || p11_kit_uri_get_attribute(parsed(), CKA_ID);
}

std::string Uri::with_key_attributes(std::string_view attributes) const {
  std::string path;
  for (const std::string_view attribute : path_attributes(text_)) {
    if (!is_among(kKeyAttributes, attribute)) path.append(";").append(attribute);
  }
  path.append(attributes);
  return std::string(kScheme) + path.erase(0, 1) + text_.substr(text_.find('?'));
}

Result<Uri> Uri::with_label(std::string_view label) const {
  return parse(with_key_attributes(";object=" + std::string(label)));
}

Result<Uri> Uri::with_key_of(const Uri& other) const {
  std::string attributes;
  for (const std::string_view attribute : path_attributes(other.text_)) {
    if (is_among(kKeyAttributes, attribute)) attributes.append(";").append(attribute);
  }
  return parse(with_key_attributes(attributes));
}

}  // namespace holdfast::pkcs11
