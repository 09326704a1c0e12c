#include "trustee/modules/submission.h"

#include <algorithm>
#include <boost/json.hpp>

#include "base/json.h"

namespace holdfast::trustee {

namespace json = boost::json;

namespace {

/// An envelope has texts, and lists and objects of them: nothing that could be spelt anew in another way. Other tools'
/// members are passed over (DSSE envelope.md, "Parsing rules").
json::value texts_of(const json::value& value) {
  const auto is_text = [](const json::value& each) { return each.is_string() || each.is_structured(); };
  if (const auto* object = value.if_object()) {
    json::object out;
    for (const auto& [name, each] : *object) {
      if (is_text(each)) out[name] = texts_of(each);
    }
    return out;
  }
  if (const auto* list = value.if_array()) {
    json::array out;
    for (const json::value& each : *list) {
      if (is_text(each)) out.push_back(texts_of(each));
    }
    return out;
  }
  return value;
}

}  // namespace

Result<ModuleSubmission> parse_submission(std::string_view body) {
  const auto wrong = [](std::string what) {
    return fail(Code::invalid, "request.json", "", "expected {\"envelope\": {…}, \"module\": \"<base64>\"}: " + what);
  };
  json::parse_options options;
  options.max_depth = 8;
  json::error_code error;
  const json::value value = json::parse({body.data(), body.size()}, error, {}, options);
  const json::object* object = error ? nullptr : value.if_object();
  if (!object || object->size() != 2) return wrong("the body is not a JSON object with exactly these two members");
  const json::value* envelope = object->if_contains("envelope");
  const json::value* module = object->if_contains("module");
  if (!envelope || !envelope->is_object())
    return wrong("the envelope must be the object that 'holdfast module sign' writes");
  if (!module || !module->is_string()) return wrong("the module must be a string");
  auto file = from_base64({module->get_string().data(), module->get_string().size()});
  if (!file) return wrong("the module is not in base64 (RFC 4648, padded)");
  if (json_members(body) != 2 + json_members(json::serialize(*envelope))) return wrong("a member is given twice");
  return ModuleSubmission{json::serialize(texts_of(*envelope)), std::move(*file)};
}

}  // namespace holdfast::trustee
