#include "importer/draft/administrators.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/ascii.h"
#include "base/plain.h"
#include "importer/draft/import_query.h"
#include "importer/draft/links.h"
#include "importer/draft/nouns.h"
#include "importer/draft/sql_text.h"
#include "importer/draft/words.h"

namespace holdfast::importer::draft {
namespace {

/// The most powerful comes first.
constexpr std::array<std::string_view, 7> kPrivilegedRoles{"superadmin",    "superuser", "sysadmin", "admin",
                                                           "administrator", "staff",     "moderator"};
constexpr std::string_view kOrdinaryRoles = "user member customer regular normal standard basic default";
/// The words before or after a role that leave its meaning as it is.
constexpr std::string_view kFlagWords = "is has flag", kScopeWords = "user usr account site system global instance app";

bool is_privileged_role(std::string_view word) { return std::ranges::count(kPrivilegedRoles, word) > 0; }

enum class RoleName : std::uint8_t {
  none,
  flag,      ///< "is_admin", "usr_superuser"
  role,      ///< "role", "user_role"
  doubtful,  ///< "is_org_admin", "role_id", "access_level"
};

/// `words` end with a privileged role.
RoleName classify_flag(Words words) {
  if (any_listed(words, "by notify contact")) return RoleName::none;
  words.pop_back();
  if (!words.empty() && words.back() == "super") words.pop_back();
  // What stands before "is" is the table's prefix.
  if (words.size() > 1 && words[1] == "is" && !is_listed(words[0], "not no non")) words.erase(words.begin());
  const auto is_neutral = [](const std::string& word) {
    return is_listed(word, kFlagWords) || is_listed(word, kScopeWords);
  };
  return std::ranges::all_of(words, is_neutral) ? RoleName::flag : RoleName::doubtful;
}

RoleName classify_role_name(const SourceTable& table, std::size_t at) {
  const SourceColumn& column = table.columns[at];
  // A prefix that most columns share may be "is" or "admin".
  Words words = split_words(column.name);
  if (!words.empty() && !is_privileged_role(words.front())) words = bare_words(table, at);
  if (words.size() > 1 && words.back() == "flag") words.pop_back();
  if (words.size() > 1 && words.back() == "user" && words[words.size() - 2] == "super") {
    words.pop_back();
    words.back() = "superuser";
  }
  if (words.empty() || !is_plain_line(column.name)) return RoleName::none;
  // PostgreSQL folds an unquoted isAdmin.
  if (words.size() == 1 && words[0].starts_with("is") && is_privileged_role(words[0].substr(2)))
    words = {"is", words[0].substr(2)};
  const bool fits_flag = column.type == FieldType::boolean || column.type == FieldType::integer;
  if (is_privileged_role(words.back())) {
    const RoleName name = classify_flag(words);
    return fits_flag || name == RoleName::none ? name : RoleName::doubtful;
  }
  if (words.size() > 1 && is_listed(words.front(), kScopeWords)) words.erase(words.begin());
  const std::string name = joined(words);
  if (name == "role" && is_listed(column.sql_type, "text enum")) return RoleName::role;
  return is_listed(name,
                   "role roles roleid roleids permissions privileges capabilities accesslevel adminlevel "
                   "permissionlevel adminrole")
             ? RoleName::doubtful
             : RoleName::none;
}

/// A condition on `t`, and the assignments that make it true and false.
struct RoleColumn {
  std::string when, grant, revoke;
};

std::optional<RoleColumn> flag_column(const SourceTable& table, std::size_t at) {
  const SourceColumn& column = table.columns[at];
  const std::string name = sql_identifier(table.engine, column.name);
  // MySQL's boolean is a small number.
  if (column.type == FieldType::boolean && !table.is_mysql())
    return RoleColumn{"t." + name, name + " = true", name + " = false"};
  // A number may also be a level, or the id of the person's administrator.
  const std::vector<std::string> values = column.all_values.value_or(std::vector<std::string>());
  const bool is_key = std::ranges::count(table.foreign_keys, Columns{at}, &ForeignKey::columns) > 0;
  const bool is_flag = column.type == FieldType::boolean || any_listed(split_words(column.name), kFlagWords) ||
                       std::ranges::count(values, "0") > 0;
  if (is_key || !is_flag || (!column.all_values && column.type != FieldType::boolean) ||
      !std::ranges::all_of(values, [](const std::string& value) { return is_listed(value, "0 1"); })) {
    return std::nullopt;
  }
  return RoleColumn{fmt::format("t.{} <> 0", name), name + " = 1", name + " = 0"};
}

/// "superadmin" for ROLE_SUPER_ADMIN. It is empty unless the value is a known role, which needs no escaping in SQL.
std::string role_of_value(const std::string& value) {
  std::string out = ascii_lower(value);
  if (out.starts_with("role_")) out.erase(0, std::string_view("role_").size());
  std::erase_if(out, [](char c) { return c == '_' || c == '-' || c == ' '; });
  return is_privileged_role(out) || is_listed(out, kOrdinaryRoles) ? out : "";
}

std::optional<RoleColumn> role_column(const SourceTable& table, std::size_t at) {
  const SourceColumn& column = table.columns[at];
  std::vector<std::string> privileged, ordinary;
  for (const std::string& value : column.all_values.value_or(std::vector<std::string>())) {
    const std::string role = role_of_value(value);
    if (role.empty()) return std::nullopt;
    (is_privileged_role(role) ? privileged : ordinary).push_back(value);
  }
  if (privileged.empty() || ordinary.size() != 1) return std::nullopt;
  std::ranges::sort(privileged, {}, [](const std::string& value) {
    return std::pair(std::ranges::find(kPrivilegedRoles, role_of_value(value)), value);
  });
  const std::string name = sql_identifier(table.engine, column.name);
  return RoleColumn{fmt::format("t.{} IN ('{}')", name, fmt::join(privileged, "', '")),
                    fmt::format("{} = '{}'", name, privileged.front()),
                    fmt::format("{} = '{}'", name, ordinary.front())};
}

std::optional<RoleColumn> certain_column(const SourceTable& table, std::size_t at, RoleName name) {
  if (name == RoleName::flag) return flag_column(table, at);
  return name == RoleName::role ? role_column(table, at) : std::nullopt;
}

Remark doubtful_role(std::string where) {
  return {std::move(where), "may give rights over other people's data; if so, cover it with 'staff' in the mapping"};
}

void examine_people(const Source& source, const Proposal& proposal, std::size_t people, Administrators& out) {
  const SourceTable& table = source.tables[people];
  std::vector<std::string> labels, conditions, grants, revocations;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    const RoleName name = classify_role_name(table, at);
    if (name == RoleName::none) continue;
    const std::optional<RoleColumn> column = out.sql ? std::nullopt : certain_column(table, at, name);
    if (!column) {
      out.doubts.push_back(doubtful_role(table.label_of(at)));
      continue;
    }
    labels.push_back(table.label_of(at));
    conditions.push_back(column->when);
    grants.push_back(column->grant);
    revocations.push_back(column->revoke);
  }
  if (labels.empty()) return;
  const auto update = [&](const std::vector<std::string>& assignments) {
    return fmt::format("UPDATE {} t SET {} WHERE {}", sql_name(table), fmt::join(assignments, ", "),
                       person_condition(source, proposal, people, {}));
  };
  out.sql = StaffSql{people, fmt::to_string(fmt::join(labels, ", ")), fmt::to_string(fmt::join(conditions, " OR ")),
                     update(grants), update(revocations)};
}

std::optional<StaffSql> staff_of_role(const Source& source, const Proposal& proposal, const SeenRole& role) {
  const SourceTable& table = source.tables[role.table];
  const auto name = [&table](std::size_t at) { return sql_identifier(table.engine, table.columns[at].name); };
  const auto test = [&](const SeenRole::Value& each) {
    return sql_comparable(table, each.column, role.key ? "r" : "t") + " = " + each.privileged;
  };
  std::vector<std::string> labels, tests, grants, revocations, columns, values;
  std::string row;
  for (const SeenRole::Value& each : role.row) {
    if (each.privileged.empty()) return std::nullopt;
    row += " AND " + test(each);
    columns.push_back(name(each.column));
    values.push_back(each.privileged);
  }
  for (const SeenRole::Value& each : role.changes) {
    if (each.privileged.empty() || each.ordinary.empty()) return std::nullopt;
    labels.push_back(table.label_of(each.column));
    tests.push_back(test(each));
    grants.push_back(name(each.column) + " = " + each.privileged);
    revocations.push_back(name(each.column) + " = " + each.ordinary);
  }
  const std::string person = person_condition(source, proposal, role.people, {}),
                    people = sql_name(source.tables[role.people]);
  StaffSql out{role.people, labels.empty() ? table.label : fmt::to_string(fmt::join(labels, ", ")),
               fmt::to_string(fmt::join(tests, " OR ")), "", ""};
  std::string rows = fmt::format("{} t", people), where = person;
  if (role.key) {
    const std::string id = sql_column(source.tables[role.people], role.key->target_columns.front()),
                      link = sql_column(table, role.key->columns.front(), "r");
    out.when = fmt::format("EXISTS (SELECT 1 FROM {} r WHERE {} = {}{}{})", sql_name(table), link, id, row,
                           tests.empty() ? "" : " AND (" + out.when + ")");
    rows = sql_name(table) + " r";
    where = fmt::format("{} = (SELECT {} FROM {} t WHERE {}){}", link, id, people, person, row);
    columns.push_back(name(role.key->columns.front()));
    values.push_back(id);
  }
  if (tests.empty()) {
    out.grant = fmt::format("INSERT INTO {} ({}) SELECT {} FROM {} t WHERE {} AND NOT {}", sql_name(table),
                            fmt::join(columns, ", "), fmt::join(values, ", "), people, person, out.when);
    out.revoke = fmt::format("DELETE {}FROM {} WHERE {}", table.is_mysql() ? "r " : "", rows, where);
  } else {
    out.grant = fmt::format("UPDATE {} SET {} WHERE {}", rows, fmt::join(grants, ", "), where);
    out.revoke = fmt::format("UPDATE {} SET {} WHERE {}", rows, fmt::join(revocations, ", "), where);
  }
  return out;
}

/// The rules' SQL stays if it has the observed column, because it may know further roles.
void add_seen_role(const Source& source, const Proposal& proposal, Administrators& out) {
  for (const SeenRole& role : source.seen_roles) {
    const SourceTable& table = source.tables[role.table];
    const std::string label = role.changes.empty() ? table.label : table.label_of(role.changes.front().column);
    if (out.sql && out.sql->columns.find(label) != std::string::npos) continue;
    auto sql = source.seen_roles.size() == 1 ? staff_of_role(source, proposal, role) : std::nullopt;
    std::erase_if(out.doubts, [&label](const Remark& each) { return each.where == label; });
    if (!sql) {
      out.doubts.push_back({label,
                            "it changed when the test account became an administrator; cover it with 'staff' "
                            "in the mapping"});
      continue;
    }
    if (out.sql) out.doubts.push_back(doubtful_role(out.sql->columns));
    out.sql = std::move(sql);
  }
}

/// True for "user_roles" and "admin_users", but not for "admin_log".
bool lists_roles(const SourceTable& table, const Proposal& proposal, std::size_t at) {
  const Words words = table_words(table.name);
  if (words.empty() || !table.unusable.empty()) return false;
  if (std::ranges::count(proposal.people, at, &PersonTable::table) > 0)
    return any_listed(words, "admin admins administrator administrators");
  const auto leads_to_people = [&proposal](const ForeignKey& key) {
    return std::ranges::count(proposal.people, key.target, &PersonTable::table) > 0;
  };
  const bool is_membership =
      is_listed_noun(words.back(), "group") && words.size() > 1 && is_listed_noun(words[words.size() - 2], "user");
  return std::ranges::any_of(table.foreign_keys, leads_to_people) &&
         (is_membership || is_listed_noun(words.back(), "role permission privilege admin administrator"));
}

}  // namespace

Administrators find_administrators(const Source& source, const Proposal& proposal) {
  Administrators out;
  for (const ProposedCollection& each : proposal.collections) {
    if (each.rows.path.empty()) examine_people(source, proposal, each.rows.table, out);
  }
  for (std::size_t at = 0; at < source.tables.size(); ++at) {
    const SourceTable& table = source.tables[at];
    if (lists_roles(table, proposal, at)) out.doubts.push_back(doubtful_role(table.label));
    for (const SampledKey& key : table.sampled_keys) {
      const Words words = split_words(key.name);
      if (key.may_be_shown && !words.empty() && is_listed(words.back(), "role roles capabilities permissions"))
        out.doubts.push_back(doubtful_role(fmt::format("{}, key {}", table.label, key.name)));
    }
  }
  add_seen_role(source, proposal, out);
  return out;
}

bool needs_role_values(const SourceTable& table, std::size_t column) {
  const RoleName name = classify_role_name(table, column);
  return name == RoleName::role ||
         (name == RoleName::flag && (table.columns[column].type == FieldType::integer || table.is_mysql()));
}

}  // namespace holdfast::importer::draft
