#include "mirror/source/mapping.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "base/file.h"
#include "mirror/source/content.h"
#include "mirror/source/mapping_files.h"
#include "mirror/source/placeholders.h"

namespace holdfast::mirror {
namespace {

using agreement::Findings;
using agreement::Node;
using agreement::Terms;

std::vector<std::string> read_statements(const Node& node, Findings& findings) {
  std::vector<std::string> out;
  each_text(node, "SQL statements", true, findings, [&](const Node& item) {
    if (out.emplace_back(item.text).find("$1") == std::string::npos)
      findings.add(kMappingError, item.at, "the statement would affect everybody; use $1 for the person's id");
  });
  return out;
}

bool is_sql_name(std::string_view name) {
  return !name.empty() && name.size() < 64 && name.front() > '9' &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string_view::npos;
}

Program read_program(const Node& node, const Node* container, Findings& findings) {
  Program out;
  read_text(container, out.container, findings);
  for (const Node& item : node.items) {
    if (const std::string* const text = text_of(item, "an argument, in quotes if it has braces", findings))
      out.words.push_back(*text);
  }
  if (out.empty() || !placeholders_in(out.words.front()).empty()) {
    findings.add(kMappingError, node.at,
                 "expected a list of a program's path and its arguments, as in [/usr/bin/app, delete-user, \"{id}\"]");
  }
  if (has_placeholder_in_script(out.words)) {
    findings.add(kMappingError, node.at,
                 "a shell would run the person's values; pass them after the script, as in "
                 "[sh, -c, 'app delete \"$1\"', sh, \"{id}\"]");
  }
  return out;
}

std::set<std::string> placeholders_of(const Program& program) {
  return placeholders_in(fmt::to_string(fmt::join(program.words, " ")));
}

void read_clean_up(const Node& node, CollectionMapping& out, Findings& findings) {
  const std::span<const Node> steps = node.kind == Node::Kind::list ? std::span(node.items) : std::span(&node, 1);
  for (const Node& step : steps) {
    if (step.members.empty()) {
      std::ranges::move(read_statements(step, findings), std::back_inserter(out.clean_up));
      continue;
    }
    const Terms terms(step, "a step of 'clean-up'", {"program", "container"}, findings);
    const Node* const words = terms.required("program", "a program's path and its arguments");
    if (!words) continue;
    auto names = placeholders_of(
        out.clean_up_programs.emplace_back(read_program(*words, terms.optional("container"), findings)));
    names.erase("id");
    if (!names.empty())
      findings.add(kMappingError, words->at, "the person's row is gone by then, so only {id} is known");
  }
}

/// A name, which a colon and a scheme may follow.
bool is_token_header(std::string_view text) {
  const std::string_view name = text.substr(0, text.find(':'));
  return !name.empty() &&
         std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; }) &&
         std::ranges::all_of(text, [](char c) { return c >= ' ' && c < '{'; });
}

EraseHook read_hook(const Node& node, Findings& findings) {
  EraseHook out;
  if (node.text == "by hand") return out;
  const Terms terms(node, "erase",
                    {"sql", "url", "method", "token-file", "token-header", "program", "container", "before"}, findings);
  if (const Node* const sql = terms.optional("before")) out.before = read_statements(*sql, findings);
  if (const Node* const sql = terms.optional("sql")) out.statements = read_statements(*sql, findings);
  read_text(terms.optional("url"), out.url, findings);
  read_text(terms.optional("method"), out.method, findings);
  read_text(terms.optional("token-file"), out.token_file, findings);
  if (const Node* const header = terms.optional("token-header")) {
    read_text(header, out.token_header, findings);
    if (out.token_file.empty() || !is_token_header(out.token_header))
      findings.add(
          kMappingError, header->at,
          "expected a header's name, such as X-Api-Key or \"Authorization: Token\", and the token in 'token-file'");
  }
  const bool has_url = out.url.starts_with("http://") || out.url.starts_with("https://");
  const Node* const program = terms.optional("program");
  if (program) out.program = read_program(*program, terms.optional("container"), findings);
  if (program && placeholders_of(out.program).empty())
    findings.add(kMappingError, program->at, "one argument must name the person, as in \"{id}\"");
  if (!program && terms.optional("container"))
    findings.add(kMappingError, node.at, "'container' needs a 'program'; a 'url' has the container as its host");
  if (has_url == out.url.empty() || int{has_url} + int{!out.statements.empty()} + int{program != nullptr} != 1)
    findings.add(kMappingError, node.at,
                 "expected one of 'sql', an http(s) 'url' and 'program', or the words 'by hand'");
  if (!out.statements.empty()) {
    out.statements.insert(out.statements.begin(), out.before.begin(), out.before.end());
    out.before.clear();
  }
  // People choose their own names, and must not choose who gets the token.
  for (const std::string& name : placeholders_in(out.url.substr(0, out.url.find_first_of("/?", 8)))) {
    if (name != "id") findings.add(kMappingError, node.at, "a column can stand only in the URL's path or query");
  }
  return out;
}

StaffMapping read_staff(const Node& node, Findings& findings) {
  if (const Node::Member* const except = node.find("except")) {
    findings.add(kMappingError, except->at,
                 "the parties agree on service accounts; move 'except' to the agreement's 'staff'");
    return {};
  }
  const Terms terms(node, "staff", {"when", "grant", "revoke"}, findings);
  StaffMapping out;
  read_text(terms.required("when", "SQL that is true for an administrator, such as t.is_admin"), out.when, findings);
  if (const Node* const sql = terms.required("grant", "SQL that makes the account $1 an administrator"))
    out.grant = read_statements(*sql, findings);
  if (const Node* const sql = terms.required("revoke", "SQL that takes all those rights from the account $1"))
    out.revoke = read_statements(*sql, findings);
  return out;
}

void read_people(const Node& node, CollectionMapping& out, Findings& findings) {
  const Terms terms(node, "people", {"erase", "clean-up", "deleted-when", "id-prefix", "staff"}, findings);
  out.is_people = true;
  read_text(terms.optional("deleted-when"), out.deleted_when, findings);
  read_text(terms.optional("id-prefix"), out.id_prefix, findings);
  if (const Node* const erase =
          terms.required("erase", "how the app erases a person: {url: …}, {program: …}, {sql: …} or 'by hand'"))
    out.erase = read_hook(*erase, findings);
  if (const Node* const steps = terms.optional("clean-up")) read_clean_up(*steps, out, findings);
  if (const Node* const staff = terms.optional("staff")) out.staff = read_staff(*staff, findings);
  if (!out.key.empty())
    findings.add(kMappingError, node.at, "a table of people has one row for each, so it has no key");
}

Join read_join(const Node::Member& member, Findings& findings) {
  const Terms terms(member.value, "a join", {"table", "on"}, findings);
  Join out{member.key, "", ""};
  read_text(terms.required("table", "a table, such as public.orders"), out.table, findings);
  read_text(terms.required("on", "a condition, such as o.id = t.order_id"), out.on, findings);
  return out;
}

CollectionMapping read_collection(const Node::Member& member, const Mapping& mapping, Findings& findings) {
  const Terms terms(member.value, "a collection",
                    {"table", "joins", "where", "subject", "key", "fields", "people", "anonymised-when",
                     "after-erasure", "files", "distinctive"},
                    findings);
  CollectionMapping out;
  out.engine = mapping.engine();
  out.name = member.key;
  read_text(terms.required("table", "a table or view, such as public.users"), out.table, findings);
  read_text(terms.required("subject", "the person's id, such as t.user_id"), out.subject, findings);
  read_text(terms.optional("key"), out.key, findings);
  read_text(terms.optional("where"), out.where, findings);
  read_text(terms.optional("anonymised-when"), out.anonymised_when, findings);
  if (const Node* const joins = terms.optional("joins")) {
    each_named(*joins, "joins", 64, findings,
               [&](const Node::Member& join) { out.joins.push_back(read_join(join, findings)); });
  }
  if (const Node* const fields = terms.optional("fields")) {
    each_named(*fields, "fields", 1024, findings, [&](const Node::Member& field) {
      std::string& sql = out.fields.emplace_back(field.key, "").second;
      if (field.value.kind != Node::Kind::null) read_text(&field.value, sql, findings);
    });
  }
  if (const Node* const files = terms.optional("files")) out.files = read_files(*files, out, mapping.stores, findings);
  if (const Node* const values = terms.optional("distinctive")) {
    std::vector<std::string>& list = out.distinctive.emplace();
    each_text(*values, "SQL expressions", true, findings, [&](const Node& item) { list.push_back(item.text); });
  }
  if (const Node* const people = terms.optional("people")) read_people(*people, out, findings);
  if (const Node* const fate = terms.optional("after-erasure"); fate && fate->text != "removed") {
    out.after_erasure = fate->text == "kept" ? AfterErasure::kept : AfterErasure::handed_over;
    if (fate->text != "kept" && fate->text != "handed-over")
      findings.add(kMappingError, fate->at,
                   "decide what an erasure does with these rows: 'removed', 'kept' or 'handed-over'");
    if (out.is_people) findings.add(kMappingError, fate->at, "a person's own row cannot stay; see 'anonymised-when'");
  }
  return out;
}

void collect_fillers(Mapping& mapping) {
  std::vector<std::string> fillers;
  for (const CollectionMapping& mapped : mapping.collections) {
    for (const auto* const statements : {&mapped.erase.before, &mapped.erase.statements, &mapped.clean_up}) {
      for (const std::string& sql : *statements) std::ranges::move(assigned_texts(sql), std::back_inserter(fillers));
    }
  }
  for (CollectionMapping& mapped : mapping.collections) mapped.fillers = fillers;
}

Mapping read_root(const Node& root, Findings& findings) {
  const Terms terms(root, "a mapping file",
                    {"mirror", "source", "name", "timezone", "erasures-per-hour", "poll-seconds", "ignore-tables",
                     "ignore-volumes", "stores", "collections"},
                    findings);
  const auto number = [&](std::string_view term, std::int64_t usual) {
    const Node* const node = terms.optional(term);
    return node ? static_cast<std::int64_t>(number_of(*node, "a whole number", 1'000'000'000, findings).value_or(0))
                : usual;
  };
  Mapping out;
  if (const Node* const format = terms.required("mirror", "the format, 1"); format && format->text != "1")
    findings.add(kMappingError, format->at, "this release reads format 1");
  const Node* const source = terms.required("source", "a postgres:// URL, or a mysql:// one");
  read_text(source, out.source, findings);
  if (source && !importer::sql::engine_of_url(out.source))
    findings.add(kMappingError, source->at, "expected a postgres:// URL, or a mysql:// one");
  read_text(terms.optional("name"), out.name, findings);
  if (!is_sql_name(out.name))
    findings.add(kMappingError, terms.optional("name")->at,
                 "expected up to 63 lower-case letters, digits and underscores");
  read_text(terms.optional("timezone"), out.timezone, findings);
  out.erasures_per_hour = number("erasures-per-hour", out.erasures_per_hour);
  out.poll = std::chrono::seconds(std::max<std::int64_t>(1, number("poll-seconds", out.poll.count())));
  if (const Node* const ignored = terms.optional("ignore-tables"))
    each_text(*ignored, "tables", true, findings, [&](const Node& item) {
      std::string name = item.text;
      std::erase_if(name, [](char c) { return c == '"' || c == '`'; });
      out.ignored_tables.insert(std::move(name));
    });
  if (const Node* const ignored = terms.optional("ignore-volumes"))
    each_text(*ignored, "volumes", true, findings, [&](const Node& item) { out.ignored_volumes.push_back(item.text); });
  if (const Node* const stores = terms.optional("stores")) out.stores = read_stores(*stores, findings);
  const Node* const collections = terms.required("collections", "the table of each collection");
  if (!collections) return out;
  each_named(*collections, "collections", 1000, findings,
             [&](const Node::Member& member) { out.collections.push_back(read_collection(member, out, findings)); });
  collect_fillers(out);
  if (std::ranges::stable_partition(out.collections, &CollectionMapping::is_people).size() == out.collections.size())
    findings.add(kMappingError, collections->at,
                 "no collection has 'people'; add it to the table that lists the people");
  return out;
}

}  // namespace

std::vector<std::string> CollectionMapping::tables() const {
  std::vector<std::string> out{table};
  for (const Join& join : joins) out.push_back(join.table);
  return out;
}

std::span<const CollectionMapping> Mapping::people() const {
  return {collections.begin(), std::ranges::partition_point(collections, &CollectionMapping::is_people)};
}

bool Mapping::has_staff() const {
  return std::ranges::any_of(people(), [](const CollectionMapping& each) { return each.staff.has_value(); });
}

bool Mapping::ignores(std::string table) const {
  std::erase(table, '"');
  const std::string schema = engine() == Engine::mysql ? table.substr(0, table.find('.') + 1) : "public.";
  return ignored_tables.contains(table) ||
         (table.starts_with(schema) && ignored_tables.contains(table.substr(schema.size())));
}

Result<Mapping> read_mapping(const std::string& path) {
  HF_TRY(std::string text, read_file(path, agreement::kDocumentBytesMax));
  return parse_mapping(std::move(text), path);
}

Result<Mapping> parse_mapping_without_zone(std::string text, const std::string& path) {
  agreement::normalise_saved_text(text);
  Findings findings;
  const auto root = agreement::read_yaml(text, findings);
  if (root && root->find("holdfast"))
    return fail(Code::invalid, "mirror.mapping", path,
                "this is an agreement; name the mapping file, such as mirror.yaml");
  Mapping out = root ? read_root(*root, findings) : Mapping();
  if (!findings.empty()) {
    std::vector<std::string> lines;
    for (const agreement::Finding& each : findings.take(text)) {
      // A misplaced URL would be quoted with its password.
      const bool has_password =
          each.message.find("://") != std::string::npos && each.message.find("a postgres:// URL") == std::string::npos;
      lines.push_back(
          fmt::format("line {}: {}", each.line, has_password ? "a URL is not expected here" : each.message));
    }
    return fail(Code::invalid, "mirror.mapping", path, fmt::format("{}", fmt::join(lines, "\n")));
  }
  return out;
}

Result<Mapping> parse_mapping(std::string text, const std::string& path) {
  HF_TRY(Mapping out, parse_mapping_without_zone(std::move(text), path));
  if (!out.timezone.empty()) {
    HF_TRY(out.zone, importer::Zone::parse(out.timezone));
  }
  return out;
}

}  // namespace holdfast::mirror
