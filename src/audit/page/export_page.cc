#include "audit/page/export_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "agreement/span.h"
#include "base/clock.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "audit/page/template.h"
#include "audit/report/custody_text.h"

namespace holdfast::page {
namespace {

namespace json = boost::json;

/// "2026-12-21 03:35" of RFC 3339.
std::string minute(const json::value& at) {
  const std::string text(at.as_string());
  return text.size() < 16 ? text : text.substr(0, 10) + " " + text.substr(11, 5);
}

/// The export does not give a field's type, so a file is recognised by the members of its description.
bool describes_file(const json::value& value) {
  constexpr std::string_view kTexts[] = {"id", "name", "type", "sha256", "path"};
  const json::object* const members = value.if_object();
  if (!members || members->size() != std::size(kTexts) + 1) return false;
  const auto has_text = [members](std::string_view name) {
    const json::value* const member = members->if_contains(name);
    return member != nullptr && member->is_string();
  };
  const json::value* const size = members->if_contains("size");
  return size != nullptr && size->is_int64() && size->get_int64() >= 0 && std::ranges::all_of(kTexts, has_text);
}

std::string file_text(const json::value& file) {
  const auto text = [&file](std::string_view name) { return to_plain(std::string_view(file.at(name).as_string())); };
  const std::string name = text("name");
  return fmt::format("{} ({}, {}), in the ZIP archive at {}", name.empty() ? "a file without a name" : name,
                     counted(file.at("size").to_number<std::uint64_t>(), "byte", "bytes"), text("type"), text("path"));
}

/// A field's value as people write it, without JSON's signs.
std::string value_text(const json::value& value) {
  if (describes_file(value)) return file_text(value);
  if (value.is_string()) return std::string(value.get_string());
  if (value.is_bool()) return value.get_bool() ? "yes" : "no";
  if (value.is_double()) return fmt::format("{}", value.get_double());
  if (!value.is_array()) return json::serialize(value);
  std::string out;
  for (const json::value& each : value.get_array()) out += (out.empty() ? "" : ", ") + value_text(each);
  return out;
}

/// {"profile":{"email":"token"}} as "profile: email token"; of a sealed module or a sum, as it stands.
std::string gives_text(const json::value& gives) {
  const json::object* collections = gives.if_object();
  if (!collections) return value_text(gives);
  std::string out;
  for (const auto& [collection, fields] : *collections) {
    const json::object* forms = fields.if_object();
    out += fmt::format("{}{}: ", out.empty() ? "" : "; ", std::string_view(collection));
    if (!forms) {
      out += value_text(fields);
      continue;
    }
    std::string parts;
    for (const auto& [field, form] : *forms) {
      parts += fmt::format("{}{} {}", parts.empty() ? "" : ", ", std::string_view(field), value_text(form));
    }
    out += parts;
  }
  return out;
}

/// Where the template leaves room for lines of any number. Escaping replaces this character, so no value has it.
constexpr std::string_view kLinesGap = "\x01";
/// Writes the lines of one gap.
using GapWriter = std::function<Result<void>(const ExportPage::Sink&)>;

/// A record as ExportPage::add has spooled it. Its texts are escaped.
struct SpooledRecord {
  ByteView key, deposited;
  std::vector<std::pair<std::size_t, ByteView>> fields;
};

/// `append` adds the HTML of one record.
Result<void> write_records(const ExportPage::Records& records, const ExportPage::Sink& sink,
                           const std::function<void(const SpooledRecord&, std::string&)>& append) {
  constexpr std::size_t kPieceBytes = 64u << 10;
  SpooledRecord record;
  std::string html;
  HF_CHECK(records.rows.visit_blocks([&](ByteView block) -> Result<void> {
    for (ByteReader in(block); in.left() > 0;) {
      record.key = in.sized();
      record.deposited = in.sized();
      record.fields.resize(in.varint());
      for (auto& [number, text] : record.fields) {
        number = in.varint();
        text = in.sized();
      }
      append(record, html);
      if (html.size() < kPieceBytes) continue;
      HF_CHECK(sink(html));
      html.clear();
    }
    return {};
  }));
  return sink(html);
}

/// Of one record a line for each field; empty cells say nothing, so they are left out.
json::object one_record(const ExportPage::Records& records, const json::object& categories, const json::value* kept,
                        std::vector<GapWriter>& gaps) {
  std::vector<std::string> kinds;
  for (const std::string& name : records.fields) {
    const json::value* const category = categories.if_contains(name);
    kinds.push_back(category ? breakable(std::string_view(category->as_string())) : "");
  }
  gaps.emplace_back([&records, kinds = std::move(kinds)](const ExportPage::Sink& sink) {
    return write_records(records, sink, [&](const SpooledRecord& record, std::string& html) {
      for (const auto& [number, text] : record.fields) {
        html += fmt::format("<tr><td><b>{}</b></td><td class=\"long\">{}</td><td class=\"soft\">{}</td></tr>\n",
                            escaped(records.fields[number]), text, kinds[number]);
      }
    });
  });
  json::object out{{"deposited", minute(json::value(records.last_deposited))}};
  const auto at = from_rfc3339(records.last_deposited);
  if (kept && at) out["until"] = to_rfc3339(*at + kept->as_int64() * 1000).substr(0, 10);
  return out;
}

/// Of many a row for each, with a column for what any of them has.
json::object many_records(const ExportPage::Records& records, const json::object& categories, const json::value* kept,
                          std::vector<GapWriter>& gaps) {
  std::vector<std::string_view> names;
  for (const auto& field : categories) names.emplace_back(field.key());
  std::vector<std::size_t> column_of;
  for (const std::string& name : records.fields) {
    column_of.push_back(static_cast<std::size_t>(std::ranges::find(names, name) - names.begin()));
    if (column_of.back() == names.size()) names.emplace_back(name);
  }
  json::array columns;
  // A key can be all that a record says, as that of a like does.
  if (records.has_keys) columns.push_back(json::object{{"name", "Key"}});
  for (const std::string_view name : names) columns.push_back(json::object{{"name", name}});
  gaps.emplace_back([&records, column_of = std::move(column_of), count = names.size()](const ExportPage::Sink& sink) {
    std::vector<ByteView> cells;
    return write_records(records, sink, [&](const SpooledRecord& record, std::string& html) {
      cells.assign(count, {});
      for (const auto& [number, text] : record.fields) cells[column_of[number]] = text;
      html += "<tr>";
      if (records.has_keys) html.append("<td>").append(record.key).append("</td>");
      for (const ByteView cell : cells) html.append("<td>").append(cell).append("</td>");
      html.append("<td class=\"nowrap\">").append(record.deposited).append("</td></tr>\n");
    });
  });
  return {{"columns", std::move(columns)},
          {"kept", kept ? agreement::span_text(std::chrono::seconds(kept->as_int64())) : ""}};
}

/// Empty if the member is absent.
std::string member_text(const json::object& said, std::string_view name) {
  const json::value* const member = said.if_contains(name);
  return member ? value_text(*member) : "";
}

/// What a recipient got. A file's bytes leave apart from its record, by a download or by a link.
std::string received_text(const json::object& said) {
  const std::string file = member_text(said, "file");
  if (const std::string linked = member_text(said, "linked"); !linked.empty()) {
    return fmt::format("{}; and links to {}. Anybody who held a link could download its file, in any country",
                       gives_text(said.at("gives")), linked);
  }
  if (file.empty()) return gives_text(said.at("gives"));
  if (member_text(said, "channel") != "file-link") return fmt::format("downloaded the file {}", file);
  return fmt::format("got a link to the file {}. Anybody who held the link could download the file, in any country",
                     file);
}

json::array standing_rows(const json::object& held) {
  json::array out;
  const json::value* const channels = held.if_contains("channels");
  if (!channels) return out;
  for (const json::value& each : channels->as_array()) {
    const json::object& said = each.as_object();
    if (said.contains("rehearsal")) continue;  // The holders have it, with its times.
    out.push_back(json::object{{"to", member_text(said, "to")},
                               {"countries", member_text(said, "countries")},
                               {"does", said.at("does")},
                               {"in_force", said.at("in-force")}});
  }
  return out;
}

json::array export_holder_rows(const json::object& held) {
  json::array out;
  for (const json::value& each : json_items(held, "holders")) out.emplace_back(report::holder_text(each));
  return out;
}

json::array export_party_rows(const json::object& held) {
  json::array out;
  const json::value* const parties = held.if_contains("parties");
  if (!parties) return out;
  for (const json::value& each : parties->as_array()) {
    const json::object& said = each.as_object();
    out.push_back(json::object{{"name", said.at("name")},
                               {"role", said.at("role")},
                               {"legal_name", member_text(said, "legal-name")},
                               {"contact", member_text(said, "contact")},
                               {"countries", member_text(said, "countries")},
                               {"in_force", said.at("in-force")}});
  }
  return out;
}

json::array export_workload_rows(const json::object& held) {
  json::array out;
  const json::value* const workloads = held.if_contains("workloads");
  if (!workloads) return out;
  for (const json::value& workload : workloads->as_array()) {
    json::array destinations;
    for (const json::value& each : workload.at("destinations").as_array()) {
      const json::object& said = each.as_object();
      destinations.push_back(json::object{{"to", said.at("to")},
                                          {"is_logs", member_text(said, "channel") == "workload-logs"},
                                          {"is_staff", member_text(said, "channel") == "workload-staff"},
                                          {"is_open", member_text(said, "channel") == "administrators"},
                                          {"is_origin", member_text(said, "channel") == "browser-origin"},
                                          {"legal_name", member_text(said, "legal-name")},
                                          {"countries", member_text(said, "countries")},
                                          {"address", member_text(said, "address")},
                                          {"use", breakable(std::string_view(said.at("use").as_string()))},
                                          {"in_force", said.at("in-force")}});
    }
    out.push_back(json::object{{"name", workload.at("name")},
                               {"in_force", workload.at("in-force")},
                               {"erasure", workload.at("erasure")},
                               {"may_hold", value_text(workload.at("may-hold"))},
                               {"has_destinations", !destinations.empty()},
                               {"destinations", std::move(destinations)}});
  }
  return out;
}

std::string staff_access_text(const json::object& said) {
  const std::string by = member_text(said, "by"), first = member_text(said, "first-day"), last = member_text(said, "last-day");
  if (by == "unrecorded") {
    return fmt::format("{} read your data from any country, without approval or a record.",
                       last.empty() ? "The app's administrators can" : "Until " + last + ", the app's administrators could");
  }
  const std::string days = first == last ? "on " + first : fmt::format("from {} to {}", first, last);
  if (by == "unticketed")
    return fmt::format("An account was found with administrator's rights but no approval {}. It could see your data.", days);
  return fmt::format("Staff of {} ({}{}) could see your data {}.", member_text(said, "to"), member_text(said, "countries"),
                     json_member(said, "abroad") == true ? ", abroad" : "", days);
}

json::array staff_access_rows(const json::object& held) {
  json::array out;
  for (const json::value& each : json_items(held, "staff-access")) out.emplace_back(staff_access_text(each.as_object()));
  return out;
}

/// What the agreement withholds of a collection, and what it keeps after an erasure.
json::array collection_notes(const json::object& collection) {
  json::array out;
  if (const json::value* const withheld = collection.if_contains("withheld")) {
    for (const json::value& each : withheld->as_array()) {
      const std::string text =
          fmt::format("Not shown: {}. {}", value_text(each.at("fields")), value_text(each.at("reason")));
      out.push_back(json::object{{"text", text}});
    }
  }
  if (const json::value* const parent = collection.if_contains("parent")) {
    const std::string text = fmt::format("Each of these records belongs to a record in {}, and is removed {}.", value_text(*parent),
                                         collection.contains("legal-hold") ? "after it, once the time below has passed" : "with it");
    out.push_back(json::object{{"text", text}});
  }
  if (const json::value* const hold = collection.if_contains("legal-hold")) {
    const std::string text = fmt::format("After an erasure, these records are kept for up to {} (basis: {}). {}",
                                         agreement::span_text(std::chrono::seconds(hold->at("for-seconds").as_int64())),
                                         value_text(hold->at("basis")), value_text(hold->at("reason")));
    out.push_back(json::object{{"text", text}});
  }
  return out;
}

/// The person's own collections, or with `of_others` the records of other people that name the person.
void add_collections(json::array& out, const json::object& collections, bool of_others,
                     const std::deque<ExportPage::Records>& lists, std::vector<GapWriter>& gaps) {
  for (const auto& [name, collection] : collections) {
    const auto list = collection.at("records").at(0).to_number<std::size_t>();
    const json::object& categories = collection.at("categories").as_object();
    const json::value* kept = collection.as_object().if_contains("kept-for-seconds");
    if (list >= lists.size() || lists[list].count == 0) continue;
    const ExportPage::Records& records = lists[list];
    json::object one{{"name", name},
                     {"count", counted(records.count, "record", "records")},
                     {"of_others", of_others},
                     {"notes", collection_notes(collection.as_object())}};
    const bool single = !of_others && records.count == 1 && !records.has_keys;
    one[single ? "one" : "many"] =
        single ? one_record(records, categories, kept, gaps) : many_records(records, categories, kept, gaps);
    out.push_back(std::move(one));
  }
}

std::string missing_file_item(std::string_view collection, const std::string& key, const json::object& file) {
  const auto text = [&file](std::string_view name) { return escaped(member_text(file, name)); };
  return fmt::format("<li><bdi>{}</bdi> ({}.{}{}): {}</li>", text("name"), escaped(collection), text("field"),
                     key.empty() ? "" : ", record <bdi>" + key + "</bdi>", text("detail"));
}

std::string restore_text(const json::object& held) {
  const json::value* const restore = held.if_contains("restored");
  if (!restore) return "";
  const std::string countries = restore->at("links") == true ? "any country" : value_text(restore->at("countries"));
  return fmt::format("The service was restored from a backup on {}, so earlier releases may be missing here.{}",
                     minute(restore->at("at")),
                     countries.empty() ? "" : " Data may have gone abroad, to " + countries + ".");
}

json::object view_of(const json::object& held, json::array collections) {
  json::array recipients;
  for (const json::value& each : held.at("recipients").as_array()) {
    const json::object& said = each.as_object();
    const json::value *countries = said.if_contains("countries"), *use = said.if_contains("use");
    recipients.push_back(json::object{{"to", said.at("to")},
                                      {"legal_name", member_text(said, "legal-name")},
                                      {"countries", countries ? value_text(*countries) : ""},
                                      {"gives", received_text(said)},
                                      {"also", member_text(said, "also")},
                                      {"query", member_text(said, "query")},
                                      {"referenced_by", member_text(said, "referenced-by")},
                                      {"is_export", member_text(said, "channel") == "exports"},
                                      {"is_sign_in_mail", member_text(said, "channel") == "sign-in-mail"},
                                      {"is_link", member_text(said, "channel") == "link"},
                                      {"use", use ? breakable(std::string_view(use->as_string())) : ""},
                                      {"times", with_commas(said.at("times").to_number<std::uint64_t>())},
                                      {"first", minute(said.at("first"))},
                                      {"last", minute(said.at("last"))}});
  }
  json::array choices;
  for (const json::value& each : held.at("choices").as_array()) {
    const json::object& one = each.as_object();
    choices.push_back(json::object{{"use", breakable(std::string_view(one.at("use").as_string()))},
                                   {"choice", one.at("choice")},
                                   {"since", minute(one.at("since"))}});
  }
  return {{"subject", held.at("subject")},
          {"exported", minute(held.at("exported"))},
          {"agreement", held.at("agreement")},
          {"version", held.at("version")},
          {"restricted", held.at("restricted")},
          {"exceptions", member_text(held, "restriction-exceptions")},
          {"restore", restore_text(held)},
          {"waivers", held.contains("waivers") ? held.at("waivers") : json::array()},
          {"has_missing_files", held.contains("missing-file-count")},
          {"gap", kLinesGap},
          {"has_collections", !collections.empty()},
          {"collections", std::move(collections)},
          {"has_recipients", !recipients.empty()},
          {"has_choices", !choices.empty()},
          {"choices", std::move(choices)},
          {"recipients", std::move(recipients)},
          {"has_parties", held.contains("parties")},
          {"parties", export_party_rows(held)},
          {"has_holders", held.contains("holders")},
          {"holders", export_holder_rows(held)},
          {"has_channels", held.contains("channels")},
          {"channels", standing_rows(held)},
          {"workloads", export_workload_rows(held)},
          {"has_staff_access", held.contains("staff-access")},
          {"staff_access", staff_access_rows(held)},
          {"has_workloads", held.contains("workloads")}};
}

}  // namespace

void ExportPage::add(const ExportReader::List& list, const json::object& record) {
  while (lists_.size() <= list.number) {
    if (!lists_.empty()) lists_.back().rows.flush();
    lists_.push_back({SpooledText(spool_)});
  }
  Records& records = lists_[list.number];
  ++records.count;
  records.has_keys = records.has_keys || record.contains("key");
  const json::value* const deposited = record.if_contains("deposited");
  if (deposited) records.last_deposited = deposited->as_string();
  const std::string key = escaped(member_text(record, "key")), owner = member_text(record, "subject");
  const json::object& fields = record.at("fields").as_object();
  Bytes row;
  put_sized(row, key);
  put_sized(row, deposited ? escaped(minute(*deposited)) : "");
  put_varint(row, fields.size() + (owner.empty() ? 0 : 1));
  const auto add_field = [&](std::string_view name, std::string_view text) {
    auto known = records.number_of_field.find(name);
    if (known == records.number_of_field.end()) {
      known = records.number_of_field.emplace(name, records.fields.size()).first;
      records.fields.emplace_back(name);
    }
    put_varint(row, known->second);
    put_sized(row, escaped(text));
  };
  for (const auto& field : fields) add_field(field.key(), value_text(field.value()));
  if (!owner.empty()) add_field("whose record", owner);
  records.rows.append(row);
  if (const json::value* const missing = record.if_contains("missing-files")) {
    for (const json::value& file : missing->as_array())
      missing_files_.append(missing_file_item(list.collection, key, file.as_object()));
  }
}

Result<void> ExportPage::write(const json::object& outline, const Sink& sink) {
  HF_CHECK(spool_.health());
  std::vector<GapWriter> gaps;
  if (outline.contains("missing-file-count"))
    gaps.emplace_back([this](const Sink& to) { return missing_files_.visit_blocks(to); });
  std::string html;
  try {
    json::array collections;
    add_collections(collections, outline.at("collections").as_object(), false, lists_, gaps);
    if (const json::value* const others = outline.if_contains("referenced-in"))
      add_collections(collections, others->as_object(), true, lists_, gaps);
    html = page(std::string_view(outline.at("subject").as_string()), export_template(),
                view_of(outline, std::move(collections)));
  } catch (const std::exception&) {
    return not_an_export();
  }
  std::string_view rest = html;
  for (const GapWriter& write_gap : gaps) {
    const std::size_t gap = rest.find(kLinesGap);
    HF_ASSERT(gap != std::string_view::npos);
    HF_CHECK(sink(rest.substr(0, gap)));
    HF_CHECK(write_gap(sink));
    rest.remove_prefix(gap + kLinesGap.size());
  }
  return sink(rest);
}

}  // namespace holdfast::page
