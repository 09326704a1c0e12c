#include "analysis/typegen/typed_code.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::typegen {
namespace {

using agreement::FieldType;
using agreement::Flow;
using agreement::Form;
using agreement::Plan;

/// A type in both languages.
struct TypeNames {
  std::string_view typescript, python;
};
constexpr TypeNames kString{"string", "str"};
constexpr TypeNames kNumber{"number", "float"};

/// What a value looks like, where the type does not say it.
struct Notes {
  std::string typescript, python;
  Notes() = default;
  Notes(std::string both) : typescript(both), python(std::move(both)) {}
  Notes(std::string one, std::string other) : typescript(std::move(one)), python(std::move(other)) {}
};

/// One field of an object.
struct Member {
  std::string name;
  TypeNames type;
  Notes note;
};
using Members = std::vector<Member>;

/// As a value leaves: src/disclosure/value.h has the table.
std::pair<TypeNames, Notes> released(FieldType type) {
  switch (type) {
    case FieldType::text:
    case FieldType::raw_text:
      return {kString, {}};
    case FieldType::subject:
      return {kString, {"a subject's id"}};
    case FieldType::file:
      return {{"{ id: string; name: string; type: string; size: number; sha256: string }", "dict[str, object]"},
              {"describes a file, whose content is uploaded and downloaded separately from the record"}};
    case FieldType::json:
      return {{"unknown", "object"}, {"any JSON value"}};
    case FieldType::float_:
      return {kNumber, {}};
    case FieldType::integer:
      // The compiler stops `value + 1`, which would put a 1 behind the digits of a text.
      return {
          {"number | string", "int"},
          {"a string of digits beyond Number.MAX_SAFE_INTEGER; convert with Number(), or BigInt() for all digits", ""}};
    case FieldType::decimal:
      return {kString, {"exact, as \"12.5\""}};
    case FieldType::boolean:
      return {{"boolean", "bool"}, {}};
    case FieldType::date:
      return {kString, {"as \"1990-04-01\""}};
    case FieldType::time:
      return {kString, {"as \"2026-01-31T12:00:00.000Z\""}};
    case FieldType::duration:
      return {kNumber, {"seconds"}};
    case FieldType::bytes:
      return {kString, {"base64"}};
    case FieldType::text_list:
      break;
  }
  return {{"string[]", "List[str]"}, {}};
}

/// As a deposit takes it, from a client: what JSON lacks comes from the language.
std::pair<TypeNames, Notes> deposited(FieldType type) {
  switch (type) {
    case FieldType::integer:
      return {{"number | bigint | string", "Union[int, str]"},
              {"beyond Number.MAX_SAFE_INTEGER, pass a BigInt or a string of digits", ""}};
    case FieldType::decimal:
      return {
          {"number | string", "Union[float, str, _Decimal]"},
          {"as \"12.50\"; round computed values, e.g. with toFixed(2): 0.1 + 0.2 has 17 digits and is rejected",
           "as \"12.50\"; round computed values, e.g. with round(price, 2): 0.1 + 0.2 has 17 digits and is rejected"}};
    case FieldType::time:
      return {{"Date | string", "Union[str, _datetime]"},
              {"as \"2026-01-31T12:00:00Z\"", "with a time zone, or as \"2026-01-31T12:00:00Z\""}};
    case FieldType::date:
      return {{"string", "Union[str, _date]"}, {"as \"1990-04-01\""}};
    case FieldType::duration:
      return {{"number | string", "Union[float, str, _timedelta]"}, {"seconds, or as \"90s\" or \"250ms\""}};
    case FieldType::float_:
      return {{"number | string", "Union[float, str]"}, {"from 2^53 up to 2^63 as a text"}};
    case FieldType::text:
    case FieldType::boolean:
    case FieldType::bytes:
    case FieldType::text_list:
    case FieldType::json:
    case FieldType::raw_text:
    case FieldType::subject:
    case FieldType::file:
      break;
  }
  return released(type);
}

/// What a form makes is a text, whatever the field was.
Member given(const agreement::Field& field, const Form& form) {
  std::string_view example;
  switch (form.kind) {
    case Form::Kind::clear: {
      auto [type, note] = released(field.type);
      return {field.name, type, std::move(note)};
    }
    case Form::Kind::month:
      example = "1990-04";
      break;
    case Form::Kind::year:
      example = "1990";
      break;
    case Form::Kind::range:
      example = "10..14";
      break;
    case Form::Kind::age_band:
      example = "30..39";
      break;
    case Form::Kind::place:
      example = "37.8,-122.4";
      break;
    case Form::Kind::first:
    case Form::Kind::token:
    case Form::Kind::redacted:
      return {field.name, kString, {form.text()}};
  }
  const bool may_be_null = form.kind == Form::Kind::age_band || form.kind == Form::Kind::place;
  const TypeNames type = may_be_null ? TypeNames{"string | null", "Optional[str]"} : kString;
  return {field.name, type, {fmt::format("{}, as \"{}\"", form.text(), example)}};
}

Members members_of(const Plan& plan, const agreement::GivenCollection& collection) {
  Members out;
  if (collection.key && collection.key->form.kind != Form::Kind::redacted) {
    out.push_back(given({*plan.collections[collection.collection].key, FieldType::text, {}}, collection.key->form));
  }
  for (const agreement::Given& each : collection.fields) {
    if (each.form.kind == Form::Kind::redacted) continue;  // it is never there
    out.push_back(given(plan.collections[collection.collection].fields[each.field], each.form));
  }
  return out;
}

Members members_of(const agreement::Collection& collection) {
  Members out;
  for (const agreement::Field& field : collection.fields) {
    auto [type, note] = deposited(field.type);
    out.push_back({field.name, type, std::move(note)});
  }
  return out;
}

/// Of a group, what it has in common: null where the records have no value.
Members groups_by(const Plan& plan, const Flow& flow) {
  Members out;
  for (const agreement::FieldIndex field : flow.aggregate->by) {
    const agreement::Field& each = plan.collections[flow.reads.front().collection].fields[field];
    auto [type, note] = released(each.type);
    out.push_back({each.name, type, std::move(note)});
  }
  return out;
}

/// Of several collections one without a record is left out; lists are there, empty.
bool may_lack(const Plan& plan, const Flow& flow, const agreement::GivenCollection& collection) {
  return flow.gives.size() > 1 && !plan.collections[collection.collection].append_only();
}

std::string purpose(const Plan& plan, const Flow& flow) {
  return fmt::format("To {}{}, for {}.", flow.to_subject ? "the subject via " : "", plan.parties[flow.to].name,
                     flow.use);
}

std::string origin(const Plan& plan) {
  return fmt::format(
      "Written by 'holdfast agreement types' from agreement {}, version {}. Regenerate it when that changes.",
      plan.agreement, plan.version);
}

// ---- TypeScript

/// A name of the agreement needs quotes only for a hyphen.
std::string key_of(const std::string& name) {
  return name.find('-') == std::string::npos ? name : fmt::format("\"{}\"", name);
}

/// `null` also counts as no value on the way in.
std::string object_type(const Members& members, std::string_view indent, bool deposit) {
  if (members.empty()) return "Record<string, never>";
  std::string out = "{\n";
  for (const Member& member : members) {
    if (!member.note.typescript.empty()) out += fmt::format("{}  /** {} */\n", indent, member.note.typescript);
    out +=
        fmt::format("{}  {}?: {}{};\n", indent, key_of(member.name), member.type.typescript, deposit ? " | null" : "");
  }
  return out + std::string(indent) + "}";
}

std::string groups_type(const Plan& plan, const Flow& flow) {
  std::string out = "{\n    groups: {\n", noise;
  for (const Member& member : groups_by(plan, flow)) {
    out += fmt::format("      {}: {} | null;\n", key_of(member.name), member.type.typescript);
  }
  for (const agreement::Measure& measure : flow.aggregate->measures) {
    out += fmt::format("      {}: number;\n", key_of(measure.name));
    noise += fmt::format(" {}: number;", key_of(measure.name));
  }
  return out + "    }[];\n    hidden_below?: number;\n    noise: {" + noise + " };\n    privacy: string;\n  }";
}

std::string answer_type(const Plan& plan, const Flow& flow) {
  switch (flow.kind) {
    case Flow::Kind::run:
      return "Record<string, Record<string, unknown>[]>";
    case Flow::Kind::aggregate:
      return groups_type(plan, flow);
    case Flow::Kind::gives:
      break;
  }
  std::string out = "{\n";
  for (const auto& collection : flow.gives) {
    const agreement::Collection& from = plan.collections[collection.collection];
    out += fmt::format("    {}{}: {}{};\n", key_of(from.name), may_lack(plan, flow, collection) ? "?" : "",
                       object_type(members_of(plan, collection), "    ", false), from.append_only() ? "[]" : "");
  }
  return out + "  }";
}

// ---- Python

/// Words that are no names in Python (its reference, 2.3.1), as far as an agreement's names can be such.
bool is_python_name(std::string_view name) {
  static constexpr std::array<std::string_view, 32> kKeywords{
      "and",      "as",     "assert",  "async", "await", "break",  "class", "continue", "def",  "del",  "elif",
      "else",     "except", "finally", "for",   "from",  "global", "if",    "import",   "in",   "is",   "lambda",
      "nonlocal", "not",    "or",      "pass",  "raise", "return", "try",   "while",    "with", "yield"};
  return name.find('-') == std::string_view::npos && std::ranges::find(kKeywords, name) == kKeywords.end();
}

/// Python's own types beneath names that no class and no field has; "" when `code` has none of them.
std::string python_imports(std::string_view code) {
  std::vector<std::string> dates;
  for (const std::string_view each : {"date", "datetime", "timedelta"}) {
    if (code.find(fmt::format("_{}]", each)) != std::string_view::npos)
      dates.push_back(fmt::format("{0} as _{0}", each));
  }
  std::string out = dates.empty() ? "" : fmt::format("from datetime import {}\n", fmt::join(dates, ", "));
  if (code.find("_Decimal]") != std::string_view::npos) out += "from decimal import Decimal as _Decimal\n";
  return out;
}

/// Names of classes, each once.
class ClassNames {
 public:
  /// "weekly-report" and "views" make WeeklyReportViews.
  std::string make(std::initializer_list<std::string_view> words) {
    std::string out;
    for (const std::string_view word : words) {
      bool begins = true;
      for (const char c : word) {
        const bool gap = c == '-' || c == '_';
        if (!gap) out += begins && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
        begins = gap;
      }
    }
    while (!taken_.insert(out).second) out += '_';
    return out;
  }

 private:
  std::set<std::string, std::less<>> taken_{"Any",   "Dict", "List", "Optional", "TypedDict",
                                            "Union", "None", "True", "False"};
};

struct PythonKey {
  std::string name, type, note;
};

/// A class, or a call where a key is no name.
std::string typed_dict(const std::string& name, const std::vector<PythonKey>& keys, bool total,
                       std::string_view about) {
  std::string out = "\n\n";
  if (!about.empty()) out += fmt::format("# {}\n", about);
  const bool plain = std::ranges::all_of(keys, [](const PythonKey& key) { return is_python_name(key.name); });
  out += plain ? fmt::format("class {}(TypedDict{}):\n", name, total ? "" : ", total=False")
               : fmt::format("{0} = TypedDict(\"{0}\", {{\n", name);
  for (const PythonKey& key : keys) {
    const std::string note = key.note.empty() ? "" : "  # " + key.note;
    out += plain ? fmt::format("    {}: {}{}\n", key.name, key.type, note)
                 : fmt::format("    \"{}\": {},{}\n", key.name, key.type, note);
  }
  if (keys.empty()) out += plain ? "    pass\n" : "";
  return plain ? out : out + fmt::format("}}{})\n", total ? "" : ", total=False");
}

std::vector<PythonKey> python_keys(const Members& members, bool or_none) {
  std::vector<PythonKey> out;
  for (const Member& member : members) {
    out.push_back({member.name,
                   or_none ? fmt::format("Optional[{}]", member.type.python) : std::string(member.type.python),
                   member.note.python});
  }
  return out;
}

std::string python_groups(const Plan& plan, const Flow& flow, ClassNames& names) {
  const std::string group = names.make({flow.name, "group"}), answer = names.make({flow.name});
  std::vector<PythonKey> keys = python_keys(groups_by(plan, flow), true);
  for (const agreement::Measure& measure : flow.aggregate->measures) keys.push_back({measure.name, "float", ""});
  std::vector<PythonKey> whole{
      {"groups", fmt::format("List[{}]", group), ""}, {"noise", "Dict[str, float]", ""}, {"privacy", "str", ""}};
  if (!flow.aggregate->by.empty()) whole.push_back({"hidden_below", "int", ""});
  return typed_dict(group, keys, true, "") + typed_dict(answer, whole, true, purpose(plan, flow));
}

std::string python_flow(const Plan& plan, const Flow& flow, ClassNames& names) {
  switch (flow.kind) {
    case Flow::Kind::run:
      return fmt::format("\n\n# {}\n{} = Dict[str, List[Dict[str, Any]]]\n", purpose(plan, flow),
                         names.make({flow.name}));
    case Flow::Kind::aggregate:
      return python_groups(plan, flow, names);
    case Flow::Kind::gives:
      break;
  }
  std::string out;
  std::vector<PythonKey> keys;
  bool total = true;
  for (const auto& collection : flow.gives) {
    const agreement::Collection& from = plan.collections[collection.collection];
    const std::string name = names.make({flow.name, from.name});
    out += typed_dict(name, python_keys(members_of(plan, collection), false), false, "");
    keys.push_back({from.name, from.append_only() ? fmt::format("List[{}]", name) : name, ""});
    total = total && !may_lack(plan, flow, collection);
  }
  return out + typed_dict(names.make({flow.name}), keys, total, purpose(plan, flow));
}

}  // namespace

std::string typescript_types(const Plan& plan) {
  std::string out = fmt::format("// {}\n\n/** What each flow gives. */\nexport interface Flows {{\n", origin(plan));
  for (const Flow& flow : plan.flows) {
    if (flow.makes) continue;  // it gives nobody anything
    out += fmt::format("  /** {} */\n  {}: {};\n", purpose(plan, flow), key_of(flow.name), answer_type(plan, flow));
  }
  out += "}\n\n/** What each collection takes. */\nexport interface Collections {\n";
  for (const agreement::Collection& collection : plan.collections) {
    out += fmt::format("  {}: {};\n", key_of(collection.name), object_type(members_of(collection), "  ", true));
  }
  return out + "}\n";
}

std::string python_types(const Plan& plan) {
  ClassNames names;
  std::string classes;
  for (const Flow& flow : plan.flows) {
    if (!flow.makes) classes += python_flow(plan, flow, names);
  }
  for (const agreement::Collection& collection : plan.collections) {
    classes += typed_dict(names.make({collection.name, "record"}), python_keys(members_of(collection), true), false,
                          fmt::format("What collection {} takes.", collection.name));
  }
  std::vector<std::string_view> imports;
  for (const std::string_view each : {"Any", "Dict", "List", "Optional", "TypedDict", "Union"}) {
    const std::string call = fmt::format("{}[", each);
    const bool used = each == "Any" ? classes.find("Any]") != std::string::npos
                                    : each == "TypedDict" || classes.find(call) != std::string::npos;
    if (used) imports.push_back(each);
  }
  return fmt::format("\"\"\"{}\"\"\"\n{}from typing import {}\n{}", origin(plan), python_imports(classes),
                     fmt::join(imports, ", "), classes);
}

}  // namespace holdfast::typegen
