#include "server/routes/write_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <map>

#include "base/json.h"
#include "server/http/fields.h"

namespace holdfast::server {
namespace {

/// In the order of Write::Op.
constexpr std::array<std::string_view, 5> kWriteOps{"put", "create", "merge", "remove", "increment"};
constexpr std::array<std::string_view, 5> kWriteTexts{"op", "collection", "key", "if_match", "if_none_match"};

/// `text` is the JSON of `value`.
Result<trustee::Write> parse_write(const boost::json::value& value, std::string_view text, std::size_t index) {
  const auto malformed = [index](const std::string& what) {
    return fail(Code::invalid, "request.writes", fmt::format("writes[{}]", index), what);
  };
  const boost::json::object* const object = value.if_object();
  const auto written = object ? json_member_values(text) : std::vector<std::string_view>();
  if (!object || written.size() != object->size()) return malformed("expected an object without duplicate members");
  trustee::Write out;
  std::map<std::string_view, std::string_view> texts;
  auto next = written.begin();
  for (const auto& [name, member] : *object) {
    const std::string_view member_text = *next++;
    if (name == "fields" && member.is_object()) {
      out.json = member_text;
    } else if (member.is_string() && std::ranges::count(kWriteTexts, std::string_view(name)) > 0) {
      texts[name] = member.get_string();
    } else {
      return malformed(
          fmt::format("a write can have only the object 'fields' and the strings {}", fmt::join(kWriteTexts, ", ")));
    }
  }
  const auto find = [&texts](std::string_view name) {
    return texts.contains(name) ? std::optional(texts[name]) : std::nullopt;
  };
  const auto* const op = std::ranges::find(kWriteOps, find("op").value_or(""));
  if (op == kWriteOps.end()) return malformed(fmt::format("expected an 'op': {}", fmt::join(kWriteOps, ", ")));
  out.op = static_cast<trustee::Write::Op>(op - kWriteOps.begin());
  out.collection = find("collection").value_or("");
  if (out.collection.empty()) return malformed("expected a 'collection'");
  if (out.json.empty() != (out.op == trustee::Write::Op::remove))
    return malformed("'remove' takes no 'fields', and every other write needs them");
  out.key = find("key");
  HF_TRY(out.precondition, parse_precondition(find("if_match"), find("if_none_match")));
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
  boost::json::parse_options options;
  options.max_depth = 128;  // The records' own parser applies the limit of a json field.
  boost::system::error_code wrong;
  const boost::json::value parsed = boost::json::parse(body, wrong, {}, options);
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
    HF_TRY(out.emplace_back(), parse_write(list->get_array().at(i), texts[i], i));
  }
  return out;
}

}  // namespace holdfast::server
