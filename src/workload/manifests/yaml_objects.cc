#include "workload/manifests/yaml_objects.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <bit>
#include <boost/json.hpp>
#include <charconv>
#include <map>
#include <sstream>

#include "base/json_access.h"
#include "base/plain.h"
#include "workload/manifests/fields.h"

namespace holdfast::workload {
namespace {

namespace json = boost::json;

/// The schema in a CustomResourceDefinition is deep, and must be read before the object can be omitted.
constexpr std::size_t kYamlDepthMax = 128;

/// A leading zero means octal, as in `defaultMode: 0644`.
std::optional<json::value> parse_yaml_number(std::string text) {
  if (text.empty() || text.find_first_of("+-.0123456789") != 0) return std::nullopt;
  std::erase(text, '_');
  const int sign = text.starts_with('-') ? -1 : 1;
  if (text.find_first_of("+-") == 0) text.erase(0, 1);
  if (text.find_first_of(".0123456789") != 0) return std::nullopt;
  const char* const end = text.data() + text.size();
  const int base = text.starts_with("0x") ? 16 : text.starts_with("0b") ? 2 : text.starts_with('0') ? 8 : 10;
  const std::size_t prefix = base == 16 || base == 2 || text.starts_with("0o") ? 2 : 0;
  std::int64_t whole = 0;
  const auto as_whole = std::from_chars(text.data() + prefix, end, whole, base);
  if (as_whole.ec == std::errc() && as_whole.ptr == end && whole >= 0) return json::value(sign * whole);
  double real = 0;
  const auto as_real = std::from_chars(text.data(), end, real);
  if (as_real.ec == std::errc() && as_real.ptr == end) return json::value(sign * real);
  return std::nullopt;
}

json::value resolve_plain_scalar(const std::string& text) {
  if (is_among(text, "y Y yes Yes YES true True TRUE on On ON")) return true;
  if (is_among(text, "n N no No NO false False FALSE off Off OFF")) return false;
  return parse_yaml_number(text).value_or(json::value(json::string(text)));
}

/// yaml-cpp decodes the escapes \_ and \N to single bytes, which are not UTF-8.
json::value repaired_text(const std::string& text) {
  json::string out;
  int continuations = 0;
  for (const char byte : text) {
    if (continuations == 0 && (byte == '\xa0' || byte == '\x85')) out.push_back('\xc2');
    continuations = std::max({continuations - 1, std::countl_one(static_cast<unsigned char>(byte)) - 1, 0});
    out.push_back(byte);
  }
  return out;
}

/// A Secret's keys stay, because a chart renders an empty value as null unless it quotes it.
void drop_null_members(json::value& value, bool is_secret_data = false) {
  if (value.is_array()) {
    for (json::value& item : value.get_array()) drop_null_members(item);
  }
  if (!value.is_object()) return;
  const bool is_secret = json_string(value, "kind") == "Secret";
  json::object kept;
  for (auto& member : value.get_object()) {
    if (is_secret_data && member.value().is_null()) member.value() = "";
    drop_null_members(member.value(), is_secret && is_among(member.key(), "data stringData"));
    if (!member.value().is_null()) kept.emplace(member.key(), std::move(member.value()));
  }
  value = std::move(kept);
}

/// yaml-cpp stops only for an exception, so this class throws that library's own.
class JsonBuilder final : public YAML::EventHandler {
 public:
  std::vector<LocatedObject> take() { return std::move(objects_); }

  void OnDocumentStart(const YAML::Mark& mark) override {
    // yaml-cpp reports an endless series of empty documents at a token that it cannot use.
    if (std::exchange(document_at_, mark.pos) == mark.pos) throw YAML::ParserException(mark, "unexpected character");
    anchors_.clear();
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override { add(nullptr, mark, anchor); }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) throw YAML::ParserException(mark, "an alias refers to its own parent");
    charge(found->second.size(), mark);
    add(parse_checked(found->second, mark), mark, YAML::NullAnchor);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    if (!is_among(tag, "? ! tag:yaml.org,2002:str"))
      throw YAML::ParserException(mark, "the only supported tag is !!str");
    if (tag != "?") return add(repaired_text(text), mark, anchor);
    add(expects_key() ? json::value(json::string(text)) : resolve_plain_scalar(text), mark, anchor);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& /*tag*/, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value /*style*/) override {
    open(json::array(), mark, anchor);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& /*tag*/, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value /*style*/) override {
    open(json::object(), mark, anchor);
  }
  void OnSequenceEnd() override { close(); }
  void OnMapEnd() override { close(); }

 private:
  struct Parent {
    json::value value;
    YAML::Mark mark;
    YAML::anchor_t anchor;
    std::optional<std::string> key{};
  };

  bool expects_key() const { return !parents_.empty() && parents_.back().value.is_object() && !parents_.back().key; }

  /// Aliases can multiply a small file.
  void charge(std::size_t bytes, const YAML::Mark& mark) {
    copied_bytes_ += bytes;
    if (copied_bytes_ > kManifestBytesMax)
      throw YAML::ParserException(mark, "anchors and aliases expand to more than 4 MiB");
  }

  static json::value parse_checked(const std::string& text, const YAML::Mark& mark) {
    boost::system::error_code error;
    json::parse_options options;
    options.max_depth = kYamlDepthMax;
    json::value out = json::parse(text, error, {}, options);
    if (error) throw YAML::ParserException(mark, "this part is not UTF-8, or is nested too deeply");
    return out;
  }

  void open(json::value empty, const YAML::Mark& mark, YAML::anchor_t anchor) {
    if (parents_.size() == kYamlDepthMax) throw YAML::ParserException(mark, "this part is nested too deeply");
    parents_.push_back({std::move(empty), mark, anchor});
  }

  /// A mapping's own members, and then earlier sources, take precedence (yaml.org/type/merge.html).
  static json::object merged(json::object own, const YAML::Mark& mark) {
    const json::value sources = json_member(own, "<<");
    for (const json::value& source :
         sources.is_array() ? sources.get_array() : json::array(sources.is_null() ? 0 : 1, sources)) {
      if (!source.is_object()) throw YAML::ParserException(mark, "'<<' needs a mapping");
      for (const auto& member : source.get_object()) own.emplace(member.key(), member.value());
    }
    json::object out;
    for (auto& member : own) {
      if (member.key() != "<<") out.emplace(member.key(), std::move(member.value()));
    }
    return out;
  }

  void close() {
    Parent done = std::move(parents_.back());
    parents_.pop_back();
    if (done.value.is_object()) done.value = merged(std::move(done.value.get_object()), done.mark);
    add(std::move(done.value), done.mark, done.anchor);
  }

  void add_document(json::value value, const YAML::Mark& mark) {
    if (value.is_null()) return;
    parse_checked(json::serialize(value), mark);
    drop_null_members(value);
    if (json_string(value, "kind") != "List") return objects_.push_back({std::move(value), mark.line + 1});
    for (const json::value& item : json_items(value, "items")) objects_.push_back({item, mark.line + 1});
  }

  void add(json::value value, const YAML::Mark& mark, YAML::anchor_t anchor) {
    if (anchor != YAML::NullAnchor) charge((anchors_[anchor] = json::serialize(value)).size(), mark);
    if (parents_.empty()) return add_document(std::move(value), mark);
    Parent& parent = parents_.back();
    if (parent.value.is_array()) return parent.value.get_array().push_back(std::move(value));
    if (!parent.key) {
      if (!value.is_string()) throw YAML::ParserException(mark, "a key must be text");
      parent.key = json_string(value);
      return;
    }
    // Charts often repeat a label with the same value.
    json::value& place = parent.value.get_object()[*parent.key];
    if (!place.is_null() && place != value)
      throw YAML::ParserException(mark, "'" + parent.key->substr(0, 100) + "' has two different values");
    place = std::move(value);
    parent.key.reset();
  }

  std::vector<Parent> parents_;
  std::map<YAML::anchor_t, std::string> anchors_;  ///< as JSON
  std::vector<LocatedObject> objects_;
  std::size_t copied_bytes_ = 0;
  int document_at_ = -1;
};

}  // namespace

Result<std::vector<LocatedObject>> read_yaml_objects(const std::string& text) {
  try {
    // yaml-cpp refuses JSON's surrogate pairs, which serialising turns into UTF-8.
    boost::system::error_code not_json;
    const bool has_pairs = text.find("\\ud") != std::string::npos || text.find("\\uD") != std::string::npos;
    const json::value parsed = has_pairs ? json::parse(text, not_json) : json::value();
    // yaml-cpp accepts a file that ends inside quotes, unless another document follows. UTF-16 has zero bytes.
    const char* const end = text.find('\0') != std::string::npos ? "" : text.ends_with('\n') ? "---\n" : "\n---\n";
    std::istringstream in(parsed.is_object() ? json::serialize(parsed) : text + end);
    YAML::Parser parser(in);
    JsonBuilder builder;
    while (parser.HandleNextDocument(builder)) continue;
    return builder.take();
  } catch (const YAML::Exception& error) {
    const std::string cause =
        error.msg == YAML::ErrorMsg::DOC_IN_SCALAR ? "a closing quote is missing" : to_plain(error.msg);
    const char* const hint =
        text.find("{{") == std::string::npos ? "" : ". If this is a template, render it first with 'helm template'";
    return fail(Code::invalid, "workload.manifest", std::to_string(error.mark.line + 1),
                "the YAML cannot be read: " + cause + hint);
  }
}

}  // namespace holdfast::workload
