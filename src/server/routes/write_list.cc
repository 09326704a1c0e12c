#include "server/routes/write_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "base/json.h"
#include "server/http/fields.h"

namespace holdfast::server {
namespace {

/// In the order of Write::Op.
constexpr std::array<std::string_view, 5> kWriteOps{"put", "create", "merge", "remove", "increment"};
/// Only a line of a stream has the last one.
constexpr std::array<std::string_view, 6> kWriteTexts{"op",       "collection",    "key",
                                                      "if_match", "if_none_match", "subject"};

boost::json::value parse_json(std::string_view text, boost::json::storage_ptr memory = {}) {
  boost::json::parse_options options;
  options.max_depth = 128;  // The records' own parser applies the limit of a json field.
  boost::system::error_code wrong;
  return boost::json::parse(text, wrong, std::move(memory), options);
}

/// `text` is the JSON of `value`. A write without an `index` is a line of a stream.
Result<trustee::SubjectWrite> parse_write(const boost::json::value& value, std::string_view text,
                                          std::optional<std::size_t> index) {
  const auto malformed = [index](const std::string& what) {
    return fail(Code::invalid, "request.writes", index ? fmt::format("writes[{}]", *index) : "", what);
  };
  const boost::json::object* const object = value.if_object();
  const auto written = object ? json_member_values(text) : std::vector<std::string_view>();
  if (!object || written.size() != object->size()) return malformed("expected an object without duplicate members");
  trustee::SubjectWrite out;
  trustee::Write& write = out.write;
  const auto names = std::span(kWriteTexts).first(kWriteTexts.size() - (index ? 1 : 0));
  std::array<std::optional<std::string_view>, kWriteTexts.size()> texts;
  auto next = written.begin();
  for (const auto& [name, member] : *object) {
    const std::string_view member_text = *next++;
    const auto known = std::ranges::find(names, std::string_view(name));
    if (name == "fields" && member.is_object()) {
      write.json = member_text;
    } else if (known != names.end()) {
      if (!member.is_string()) return malformed(fmt::format("'{}' must be a string, so put it in quotes", *known));
      texts[static_cast<std::size_t>(known - names.begin())] = member.get_string();
    } else {
      return malformed(
          fmt::format("a write can have only the object 'fields' and the strings {}", fmt::join(names, ", ")));
    }
  }
  const auto& [op_name, collection, key, if_match, if_none_match, subject] = texts;
  if (!index) {
    if (!subject) return malformed("expected a 'subject'");
    out.subject = subject.value_or("");
    HF_CHECK(vault::check_subject_id(out.subject));
    out.erases = op_name == "erase";
    if (out.erases && object->size() > 2)
      return malformed("'erase' erases the whole person and takes only a 'subject'; use 'remove' for one record");
    if (out.erases) return out;
  }
  const auto* const op = std::ranges::find(kWriteOps, op_name.value_or(""));
  if (op == kWriteOps.end())
    return malformed(fmt::format("expected an 'op': {}{}", fmt::join(kWriteOps, ", "), index ? "" : ", erase"));
  write.op = static_cast<trustee::Write::Op>(op - kWriteOps.begin());
  write.collection = collection.value_or("");
  if (write.collection.empty()) return malformed("expected a 'collection'");
  if (write.json.empty() != (write.op == trustee::Write::Op::remove))
    return malformed("'remove' takes no 'fields', and every other write needs them");
  write.key = key;
  HF_TRY(write.precondition, parse_precondition(if_match, if_none_match));
  return out;
}

}  // namespace

Result<trustee::Precondition> parse_precondition(std::optional<std::string_view> if_match,
                                                 std::optional<std::string_view> if_none_match) {
  if (if_match && if_none_match)
    return fail(Code::invalid, "request.precondition", "If-Match", "send If-Match or If-None-Match, not both");
  if (if_none_match && if_none_match != "*")
    return fail(Code::invalid, "request.precondition", "If-None-Match", "only \"If-None-Match: *\" is supported");
  if (if_none_match) return trustee::Precondition{vault::Expect::absent()};
  if (!if_match) return trustee::Precondition{vault::Expect::anything()};
  if (if_match == "*") return trustee::Precondition{vault::Expect::present()};  // RFC 9110 §13.1.1
  std::vector<EntityTag> tags = parse_etag_list(*if_match);
  if (tags.empty()) {
    return fail(
        Code::invalid, "request.precondition", "If-Match",
        "expected an ETag as the server returned it, such as \"12\", a list of them, or * for any existing record");
  }
  trustee::Precondition out{vault::Expect::at(tags.front().version), std::move(tags.front().view)};
  for (EntityTag& tag : std::span(tags).subspan(1)) out.alternatives.push_back({tag.version, std::move(tag.view)});
  return out;
}

Result<std::vector<trustee::Write>> parse_writes(std::string_view body) {
  const boost::json::value parsed = parse_json(body);
  const boost::json::value* const list = parsed.is_object() ? parsed.get_object().if_contains("writes") : nullptr;
  const auto members = list ? json_member_values(body) : std::vector<std::string_view>();
  if (!list || !list->is_array() || members.size() != 1) {
    return fail(
        Code::invalid, "request.writes", "",
        R"(expected JSON such as {"writes": [{"op": "put", "collection": "posts", "key": "p-1", "fields": {…}}]})");
  }
  const std::vector<std::string_view> texts = json_item_values(members.front());
  std::vector<trustee::Write> out;
  for (std::size_t i = 0; i < texts.size() && i <= trustee::kWritesMax; ++i) {
    HF_TRY(trustee::SubjectWrite each, parse_write(list->get_array().at(i), texts[i], i));
    out.push_back(std::move(each.write));
  }
  return out;
}

Result<trustee::SubjectWrite> parse_subject_write(std::string_view line) {
  std::array<unsigned char, 2048> scratch;
  boost::json::monotonic_resource memory(scratch.data(), scratch.size());
  const boost::json::value parsed = parse_json(line, &memory);
  if (parsed.is_object()) return parse_write(parsed, line, std::nullopt);
  return fail(Code::invalid, "request.writes", "",
              R"(expected one JSON object per line, in UTF-8, such as )"
              R"({"subject": "u-1", "op": "put", "collection": "posts", "key": "p-1", "fields": {…}})");
}

}  // namespace holdfast::server
