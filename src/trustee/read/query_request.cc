#include "trustee/read/query_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "agreement/sections/indexes.h"
#include "base/json.h"
#include "disclosure/search.h"
#include "disclosure/value.h"
#include "trustee/write/record_schema.h"
#include "vault/names.h"

namespace holdfast::trustee {
namespace {

std::unexpected<Error> malformed_query(std::string_view where, std::string what) {
  return fail(Code::invalid, "query.malformed", std::string(where.substr(0, 64)), std::move(what));
}

Result<const agreement::IndexGrant*> granted_index(const agreement::Flow& flow, const boost::json::object& request,
                                                   bool is_count) {
  const auto* const name = request.if_contains("index");
  if (!name || !name->is_string())
    return malformed_query("index", "expected a collection and its index, such as \"comments.by-video\"");
  const auto& grants = is_count ? flow.counts : flow.queries;
  if (const auto* const grant = find_grant(grants, std::string_view(name->get_string()))) return grant;
  const std::string granted = grants.empty() ? "none" : fmt::format("{}", fmt::join(agreement::names_of(grants), ", "));
  return fail(Code::refused, "flow.index", flow.name,
              fmt::format("this index is not among the flow's '{}' in the agreement (it has: {})",
                          is_count ? "counts" : "queries", granted));
}

Result<Bytes> term_value(const agreement::Collection& collection, const agreement::Index::Term& term,
                         const boost::json::value& value) {
  const agreement::Field* const field =
      term.kind == agreement::Index::Term::Kind::field ? &collection.fields[term.field] : nullptr;
  if (!field || field->is_reference()) {
    if (!value.is_string() && !value.is_int64()) return malformed_query(term.name, "expected a text in quotes");
    std::string name = value.is_string() ? std::string(value.get_string()) : std::to_string(value.get_int64());
    HF_CHECK(term.kind == agreement::Index::Term::Kind::key ? vault::check_row_key(name)
                                                            : vault::check_subject_id(name));
    return name;
  }
  // A list is queried by one of its items.
  const agreement::Field item{
      field->name, field->type == agreement::FieldType::text_list ? agreement::FieldType::text : field->type, {}};
  HF_TRY(const Bytes stored,
         disclosure::value_from_json(item.type, value, value.is_double() ? boost::json::serialize(value) : ""));
  return index_values(item, stored).front();
}

Result<void> read_where(const agreement::Collection& collection, const agreement::Index& index,
                        const boost::json::value* where, std::size_t most, QueryRequest& out) {
  const boost::json::object none, *members = where ? where->if_object() : &none;
  const auto is_given = [&](const agreement::Index::Term& term) { return members->contains(term.name); };
  if (!members || members->size() != index.by.size() || !std::ranges::all_of(index.by, is_given)) {
    std::string terms;
    for (const agreement::Index::Term& term : index.by)
      terms += fmt::format("{}\"{}\": …", terms.empty() ? "" : ", ", term.name);
    return malformed_query("where",
                           fmt::format("this index needs exactly {{{}}}; an array matches any of its values", terms));
  }
  out.values.resize(1);
  for (const agreement::Index::Term& term : index.by) {
    const boost::json::value& given = members->at(term.name);
    const boost::json::array* const any = given.if_array();
    if (any && std::exchange(out.has_alternatives, true))
      return malformed_query("where", "only one of the values can be an array");
    if (any && any->size() > most) {
      return fail(Code::invalid, "query.large", term.name,
                  fmt::format("at most {} values can be selected at once; send several requests", most));
    }
    std::vector<std::vector<Bytes>> longer;
    for (const boost::json::value& each : any ? std::span(any->data(), any->size()) : std::span(&given, 1)) {
      auto value = term_value(collection, term, each);
      if (!value) return value.error().where = term.name, std::unexpected<Error>(value.error());
      if (!any) out.single_values.push_back(*value);
      for (const std::vector<Bytes>& parts : out.values) longer.emplace_back(parts).push_back(*value);
    }
    out.values = std::move(longer);
  }
  return {};
}

Result<void> read_range(const agreement::Collection& collection, const agreement::Index& index,
                        const boost::json::value& range, std::string_view written, QueryRequest& out) {
  if (range.is_null()) return {};
  if (!index.has_ranges || !index.sort)
    return malformed_query("range", "this index has no ranges; it needs 'sort' and 'ranges: true' in the agreement");
  const auto wrong = [] {
    return malformed_query("range", R"(expected an object with "gte" or "gt", and "lte" or "lt")");
  };
  if (!range.is_object()) return wrong();
  const agreement::Field& field = collection.fields[*index.sort];
  const vault::SortRange all;
  // The parser rounds a float differently from a deposit, so each bound is read from its text.
  const std::vector<std::string_view> texts = json_member_values(written);
  std::string sides;
  bool is_empty = false;
  for (const auto& [name, value] : range.get_object()) {
    const bool is_lower = name == "gte" || name == "gt", is_open = name.size() == 2;
    if ((!is_lower && name != "lte" && name != "lt") || sides.find(name.front()) != std::string::npos) return wrong();
    sides += name.front();
    auto stored = disclosure::value_from_json(field.type, value, texts[sides.size() - 1]);
    if (!stored) return stored.error().where = "range." + std::string(name), std::unexpected<Error>(stored.error());
    std::int64_t bound = sort_value(field, *stored);
    is_empty = is_empty || (is_open && bound == (is_lower ? all.high : all.low));
    if (is_open && !is_empty) bound += is_lower ? 1 : -1;
    (is_lower ? out.range.low : out.range.high) = bound;
    out.range.low = std::max(out.range.low, all.low + 1);  // The lowest value stands for a missing one.
  }
  if (is_empty) out.range = {all.high, all.low};
  return {};
}

Result<void> read_search(const agreement::Index& index, const boost::json::value* search, QueryRequest& out) {
  if (index.searched.empty() && (!search || search->is_null())) return {};
  if (index.searched.empty())
    return malformed_query("search", "this index cannot be searched; it needs 'words' or 'prefixes' in the agreement");
  if (!search || !search->is_string()) return malformed_query("search", "this index needs the text to search for");
  HF_TRY(out.words, disclosure::searched_terms(index.search, search->get_string()));
  if (out.words.size() * out.values.size() <= kQueryValuesMax) return {};
  return fail(Code::invalid, "query.large", "search",
              fmt::format("the number of words times the number of values can be at most {}", kQueryValuesMax));
}

Result<void> read_links(const agreement::Collection& collection, const boost::json::value* links, QueryRequest& out) {
  if (!links || links->is_null() || links->is_bool()) {
    out.links.all = links && *links == true;
    return {};
  }
  if (!links->is_array() || !std::ranges::all_of(links->get_array(), &boost::json::value::is_string))
    return malformed_query("links", R"(expected true, or fields such as ["posts.video"])");
  for (const boost::json::value& name : links->get_array()) {
    if (!name.get_string().starts_with(collection.name + ".")) {
      return malformed_query(
          "links", fmt::format(R"(expected file fields of the index's collection, as in "{}.FIELD")", collection.name));
    }
    out.links.fields.emplace(name.get_string());
  }
  return {};
}

Result<void> read_paging(const agreement::Index& index, const boost::json::object& request, QueryRequest& out) {
  if (const auto* const order = request.if_contains("order")) {
    if (*order != "newest" && *order != "oldest") return malformed_query("order", R"(expected "newest" or "oldest")");
    out.oldest_first = *order == "oldest";
    if (!(out.oldest_first ? index.oldest_first : index.newest_first)) {
      return malformed_query("order",
                             "the agreement declares this index in the other order only; it needs 'order: both'");
    }
  }
  if (const auto* const limit = request.if_contains("limit")) {
    const std::int64_t number = limit->is_int64() ? limit->get_int64() : 0;
    if (number < 1 || std::cmp_greater(number, kQueryPageMax))
      return malformed_query("limit", fmt::format("expected a whole number from 1 to {}", kQueryPageMax));
    out.limit = static_cast<std::size_t>(number);
  }
  if (const auto* const cursor = request.if_contains("cursor"); cursor && !cursor->is_null()) {
    if (!cursor->is_string()) return malformed_query("cursor", "expected the 'next' of the previous page");
    out.cursor = cursor->get_string();
  }
  return {};
}

}  // namespace

Result<QueryRequest> parse_query(const agreement::Plan& plan, const agreement::Flow& flow, std::string_view body,
                                 bool is_count) {
  boost::system::error_code wrong;
  const boost::json::value parsed = boost::json::parse(body, wrong);
  const boost::json::object* const request = parsed.if_object();
  if (!request)
    return malformed_query(
        "", R"(expected a JSON object such as {"index": "comments.by-video", "where": {"video": "v-1"}})");
  static constexpr std::string_view kMembers[] = {"index", "where", "range",  "search",
                                                  "order", "limit", "cursor", "links"};
  const auto known = std::span(kMembers).first(is_count ? 4 : std::size(kMembers));
  std::size_t members = request->size();
  for (const auto& [name, value] : *request) {
    if (value.is_object()) members += value.get_object().size();
    if (std::ranges::count(known, std::string_view(name)) > 0) continue;
    return malformed_query(name, fmt::format("this request takes only {}", fmt::join(known, ", ")));
  }
  QueryRequest out;
  HF_TRY(out.grant, granted_index(flow, *request, is_count));
  const agreement::Index& index = index_of(plan, *out.grant);
  out.oldest_first = !index.newest_first;
  HF_CHECK(read_where(plan.collections[out.grant->collection], index, request->if_contains("where"),
                      is_count ? kCountValuesMax : kQueryValuesMax, out));
  // One request spends at most one miss, so alternatives would multiply the guesses that the agreement allows.
  if (out.values.size() > 1 && !plan.collections[out.grant->collection].has_depositor(flow.to)) {
    return fail(Code::invalid, "query.large", "where",
                "only a party that may deposit into this collection can select several values at once; send one "
                "request for each value");
  }
  HF_CHECK(read_search(index, request->if_contains("search"), out));
  HF_CHECK(read_links(plan.collections[out.grant->collection], request->if_contains("links"), out));
  HF_CHECK(read_paging(index, *request, out));
  // `members` leaves out deeper objects, which read_range refuses.
  if (const std::size_t written = json_members(body);
      written != members && written != json_members(boost::json::serialize(parsed))) {
    return malformed_query(json_repeated_member(body), "a member is given twice");
  }
  if (const auto* const range = request->find("range"); range != request->end()) {
    const auto written = json_member_values(body)[static_cast<std::size_t>(range - request->begin())];
    HF_CHECK(read_range(plan.collections[out.grant->collection], index, range->value(), written, out));
  }
  return out;
}

}  // namespace holdfast::trustee
