#include "importer/table/json_mapper.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/clock.h"
#include "base/json.h"
#include "base/near.h"
#include "disclosure/unicode.h"
#include "disclosure/written/dates.h"
#include "importer/table/column_names.h"
#include "importer/table/json_path.h"

namespace holdfast::importer {
namespace {

using agreement::FieldType;

bool is_json_object(std::string_view row) {
  boost::json::parse_options options;
  options.max_depth = 128;
  boost::system::error_code wrong;
  return boost::json::parse({row.data(), row.size()}, wrong, {}, options).is_object();
}

bool is_whole_json_number(std::string_view value) {
  return value.find_first_not_of("-0123456789") == std::string_view::npos;
}

std::string json_quoted(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  return out;
}

void append_member(std::string& object, std::string_view name, std::string_view value) {
  object += object.empty() ? '{' : ',';
  append_json_string(object, name);
  object.append(":").append(value);
}

/// True if an option says how the texts of such a field are written.
bool has_option_for(FieldType type, const Writing& writing) {
  const bool is_number = type == FieldType::integer || type == FieldType::decimal || type == FieldType::duration ||
                         type == FieldType::float_;
  return writing.nothing || (is_number && !writing.decimal.empty()) ||
         (type == FieldType::boolean && !writing.yes_no.empty()) ||
         (type == FieldType::text_list && !writing.list_separator.empty());
}

bool is_in_api_form(FieldType type, std::string_view text) {
  return type == FieldType::date ? days_from_date(text).has_value() : from_rfc3339(text).has_value();
}

}  // namespace

Result<JsonMapper> JsonMapper::create(const agreement::Collection& collection, const MappingOptions& options) {
  JsonMapper out;
  out.selects_ = !options.maps.empty() || !options.only.empty();
  out.maps_ = out.selects_ || options.subject != "subject";
  const auto add_id = [&](const std::string& name, const std::string& path, bool is_named) {
    out.targets_.push_back({normal_json_path(path), {name, FieldType::text, {}}, true, is_named});
  };
  add_id("subject", options.subject, out.maps_);
  if (collection.key) add_id(*collection.key, *collection.key, out.selects_);
  for (const std::string& given : options.maps.empty() ? options.only : options.maps) {
    const auto [name, path] = split_pair(given);
    if (name == collection.key) {
      out.targets_[1].path = normal_json_path(path);
      continue;
    }
    const auto field = find_field(collection, name);
    if (!field && options.maps.empty() && folded(name) == folded(options.subject)) continue;
    if (!field) return std::unexpected<Error>(field.error());
    HF_CHECK(out.add_field(**field, path, options));
  }
  if (!out.selects_) {
    for (const agreement::Field& field : collection.fields) HF_CHECK(out.add_field(field, field.name, options));
  }
  std::vector<ColumnReader*> readers;
  for (Target& target : out.targets_) readers.push_back(&target.reader);
  HF_CHECK(ColumnReader::set_formats(readers, options.formats));
  return out;
}

Result<void> JsonMapper::add_field(const agreement::Field& field, const std::string& path,
                                   const MappingOptions& options) {
  if (std::ranges::any_of(targets_, [&field](const Target& each) { return each.reader.name() == field.name; })) {
    return fail(Code::invalid, "cli.import.field", field.name, "two members are mapped to this field; choose one");
  }
  const bool converts = selects_ || has_option_for(field.type, options.writing);
  targets_.push_back({normal_json_path(path), {field.name, field.type, options.writing}, false, selects_, converts});
  return {};
}

bool JsonMapper::needs_preview() const {
  return maps_ || std::ranges::any_of(
                      targets_, [](const Target& each) { return each.converts || each.reader.is_date_or_time(); });
}

JsonMapper::Target* JsonMapper::target_named(std::string_view member) {
  const auto found = std::find_if(targets_.begin() + 1, targets_.end(),
                                  [member](const Target& each) { return each.reader.name() == member; });
  return found == targets_.end() ? nullptr : &*found;
}

std::vector<JsonMapper::Found> JsonMapper::find_values(std::string_view row, std::vector<Error>& faults) {
  std::vector<Found> out;
  const std::size_t by_path = selects_ ? targets_.size() : maps_ ? 1 : 0;
  for (Target& target : std::span(targets_).first(by_path)) {
    const JsonMatch match = find_json_path(row, target.path);
    const bool is_blocked = match.count == 0 && !match.obstacle.empty();
    target.is_seen = target.is_seen || is_blocked || (match.count > 0 && !match.is_null_parent);
    if (is_blocked) {
      faults.push_back({Code::invalid, "cli.import.json", target.reader.name(),
                        fmt::format("{} is {} in this row, so the path {} leads to no value; correct the row or the "
                                    "path. An element of an array is written as emails[0]",
                                    target.path.substr(0, target.path.size() - match.behind_obstacle), match.obstacle,
                                    target.path)});
    } else if (match.count > 1) {
      faults.push_back({Code::invalid, "cli.import.json", target.reader.name(), "the row has this member twice"});
    } else if (target.is_id && (match.count == 0 || match.value == "null")) {
      faults.push_back({Code::invalid, "cli.import.empty", target.reader.name(),
                        fmt::format("the row has no value for {}, which is required", target.path)});
    } else if (match.count == 1) {
      out.push_back({&target, match.value});
    }
  }
  if (selects_) return out;
  JsonMembers members(row);
  while (const auto member = members.next()) {
    if (Target* const target = target_named(member->name)) out.push_back({target, member->value});
  }
  return out;
}

/// True for a member that is no field and goes to the server all the same, which reports it.
bool JsonMapper::is_copied(std::string_view member) const {
  return !selects_ && (!maps_ || (member != "subject" && !json_path_begins_with(targets_.front().path, member)));
}

void JsonMapper::look(std::string_view row, std::uint64_t place) {
  if (maps_) note_members(row);
  std::vector<Error> ignored;
  for (const Found& found : find_values(row, ignored)) {
    ColumnReader& reader = found.target->reader;
    if (!found.target->converts && !reader.is_date_or_time()) continue;
    if (const auto text = json_text(found.value)) reader.look(*text, {}, place);
  }
}

void JsonMapper::note_members(std::string_view row) {
  constexpr std::size_t kMembersKept = 200;
  if (!disclosure::trimmed(row).starts_with('{')) return;
  has_rows_ = true;
  JsonMembers members(row);
  while (const auto member = members.next()) {
    const std::string& name = member->name;
    // The names of an object that is keyed by people are personal values.
    if (members_.size() == kMembersKept || std::ranges::find(members_, name) != members_.end()) continue;
    if (looks_like_value(name)) continue;
    members_.push_back(name);
    const auto takes_it = [&name](const Target& each) { return json_path_begins_with(each.path, name); };
    if (!is_copied(name) && std::ranges::none_of(targets_, takes_it)) left_out_.push_back(name);
  }
}

Error JsonMapper::no_such_member(const Target& target) const {
  const std::vector<std::string_view> names(members_.begin(), members_.end());
  return {Code::invalid, "cli.import.column", target.path,
          fmt::format("no row has such a member; the rows have {}. A nested member is written as address.zip or "
                      "emails[0]{}{}",
                      list_names(members_),
                      target.is_id ? ". If the rows are an array within an object, extract them first, for example "
                                     "with jq -c '.users[]'"
                                   : "",
                      did_you_mean(target.path, names))};
}

Result<void> JsonMapper::settle(bool previewed_all) {
  previewed_all_ = previewed_all;
  for (Target& target : targets_) {
    target.reader.settle();
    const bool is_missing = has_rows_ && target.is_named && !target.is_seen;
    if (is_missing && (previewed_all || target.is_id)) return std::unexpected(no_such_member(target));
  }
  return {};
}

/// Returns the value as the API takes it, or an empty text if it stays as it is written.
Result<std::string> JsonMapper::convert(const Target& target, std::string_view value) const {
  const ColumnReader& reader = target.reader;
  const FieldType type = reader.type();
  if (type == FieldType::json) return std::string();
  if (!target.converts && !target.is_id && !reader.is_date_or_time()) return std::string();
  std::optional<std::string> text = json_text(value);
  if (!text) {
    // An id may have more digits than a number of the API.
    const bool takes_digits = type == FieldType::subject || (type == FieldType::text && (target.is_id || selects_));
    if (takes_digits && is_whole_json_number(value)) return json_quoted(value);
    const bool is_number = value.find_first_not_of("-0123456789.") == std::string_view::npos;
    if (!is_number || !(reader.format() || type == FieldType::boolean)) return std::string();
    text = value;
  } else if (target.is_id) {
    return std::string();
  } else if (reader.is_date_or_time() && is_in_api_form(type, *text)) {
    if (!reader.format() || !reader.format()->convert(*text)) return std::string();
  }
  auto read = reader.read(*text);
  // The server reports a text that is no date at all, together with the row's other faults.
  const bool is_left_to_server = !target.converts && !reader.format() && (!read || read->empty()) &&
                                 !written::shape_of_date(*text).is_date && !written::infer_date(*text, {});
  if (is_left_to_server) return std::string();
  if (!read) return read;
  if (read->empty()) return std::string(is_text(type) && text->empty() ? "" : "null");
  return type == FieldType::boolean || type == FieldType::text_list ? *read : json_quoted(*read);
}

std::vector<Error> JsonMapper::append(std::string_view row, std::string& out) {
  if (maps_ && !is_json_object(row)) {
    return {{Code::invalid, "cli.import.json", "", "the row is not a well-formed JSON object"}};
  }
  std::vector<Error> faults;
  const std::vector<Found> values = needs_preview() ? find_values(row, faults) : std::vector<Found>();
  std::vector<std::string> converted;
  for (const Found& found : values) {
    auto value = convert(*found.target, found.value);
    if (!value) faults.push_back(with_field(value.error(), found.target->reader.name()));
    converted.push_back(std::move(value).value_or(std::string()));
  }
  const bool is_unchanged = !maps_ && faults.empty() && std::ranges::all_of(converted, &std::string::empty);
  // Rebuilding a malformed row could hide its fault from the server.
  if (is_unchanged || (!maps_ && !is_json_object(row))) {
    out.append(row).push_back('\n');
    return {};
  }
  if (!faults.empty()) return faults;
  std::string object;
  for (std::size_t i = 0; i < values.size(); ++i) {
    ColumnReader& reader = values[i].target->reader;
    append_member(object, reader.name(), converted[i].empty() ? values[i].value : std::string_view(converted[i]));
    const auto text = converted[i].empty() ? std::nullopt : json_text(values[i].value);
    if (text) reader.note_reading(*text);
    if (text && !previewed_all_) reader.note_doubts(*text);
  }
  JsonMembers members(row);
  while (const auto member = members.next()) {
    if (is_copied(member->name) && !target_named(member->name)) append_member(object, member->name, member->value);
  }
  out.append(object).append("}\n");
  return {};
}

std::vector<Suspects> JsonMapper::suspects() const {
  std::vector<Suspects> out;
  for (const Target& target : targets_) target.reader.add_suspects(out);
  return out;
}

TableRemarks JsonMapper::remarks() const {
  TableRemarks out;
  for (const Target& target : targets_) {
    target.reader.add_notes(out.notes);
    if (has_rows_ && target.is_named && !target.is_seen) {
      out.warnings.push_back(target.path + ": " + no_such_member(target).what);
    }
  }
  return out;
}

}  // namespace holdfast::importer
