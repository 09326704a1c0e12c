#include "importer/draft/administrators.h"

#include <gtest/gtest.h>

namespace holdfast::importer::draft {
namespace {

using Values = std::vector<std::string>;

SourceColumn boolean_column(const std::string& name) { return {.name = name, .type = FieldType::boolean}; }
SourceColumn number_column(const std::string& name, std::optional<Values> values) {
  return {.name = name, .type = FieldType::integer, .sql_type = "integer", .all_values = std::move(values)};
}
SourceColumn text_column(const std::string& name, std::optional<Values> values) {
  return {.name = name, .sql_type = "text", .all_values = std::move(values)};
}

/// `others` are tables that reference the users.
Administrators administrators_with(std::vector<SourceColumn> columns, const Values& others = {}) {
  columns.insert(columns.begin(), {number_column("id", {}), text_column("email", {}), text_column("name", {})});
  Source source{"test", "postgres:///test", {}};
  source.tables.push_back(
      {.name = "user", .schema = "public", .label = "user", .columns = columns, .primary_key = {0}});
  for (const std::string& name : others) {
    source.tables.push_back({.name = name,
                             .schema = "public",
                             .label = name,
                             .columns = {number_column("id", {}), number_column("user_id", {})},
                             .primary_key = {0},
                             .foreign_keys = {{{1}, 0, {0}}}});
  }
  return find_administrators(source, propose(source).value());
}

/// The condition, "listed" or "ignored".
std::string verdict_on(const SourceColumn& column) {
  const Administrators found = administrators_with({column});
  return found.sql ? found.sql->when : found.doubts.empty() ? "ignored" : "listed";
}

TEST(DraftAdministrators, CoversBothOfDjangosFlagsAndListsItsGroups) {
  const Administrators found =
      administrators_with({boolean_column("is_superuser"), boolean_column("is_staff"), boolean_column("is_active")},
                          {"auth_user_groups", "auth_user_user_permissions", "django_admin_log", "chat_groups"});
  const StaffSql sql = found.sql.value_or(StaffSql());
  EXPECT_EQ(sql.when, "t.is_superuser OR t.is_staff");
  EXPECT_EQ(sql.grant, R"(UPDATE public."user" t SET is_superuser = true, is_staff = true WHERE t.id = $1)");
  EXPECT_EQ(sql.revoke, R"(UPDATE public."user" t SET is_superuser = false, is_staff = false WHERE t.id = $1)");
  Values listed;
  for (const Remark& each : found.doubts) listed.push_back(each.where);
  EXPECT_EQ(listed, (Values{"auth_user_groups", "auth_user_user_permissions"}));
}

TEST(DraftAdministrators, TellsFlagsByTheirNames) {
  for (const std::string name : {"admin", "moderator", "usr_admin", "xf_is_admin", "is_site_admin", "is_super_user",
                                 "super_admin", "admin_flag", "isadmin"})
    EXPECT_EQ(verdict_on(boolean_column(name)), "t." + name);
  EXPECT_EQ(verdict_on(boolean_column("is\"Admin")), R"(t."is""Admin")");
  for (const char* const name : {"is_org_admin", "is_not_admin", "was_admin", "not_is_admin"})
    EXPECT_EQ(verdict_on(boolean_column(name)), "listed") << name;
  for (const char* const name : {"created_by_admin", "notify_admin", "repo_admin_change_team_access", "is\nadmin"})
    EXPECT_EQ(verdict_on(boolean_column(name)), "ignored") << name;
}

TEST(DraftAdministrators, TakesANumberOnlyIfItIsAFlag) {
  EXPECT_EQ(verdict_on(number_column("admin", Values{"0", "1"})), "t.admin <> 0");
  EXPECT_EQ(verdict_on(number_column("is_admin", Values{})), "t.is_admin <> 0");
  EXPECT_EQ(verdict_on(number_column("admin", Values{"1"})), "listed");
  EXPECT_EQ(verdict_on(number_column("is_admin", Values{"0", "2"})), "listed");
  EXPECT_EQ(verdict_on(number_column("is_admin", std::nullopt)), "listed");
  EXPECT_EQ(verdict_on(number_column("role_id", Values{"0", "1"})), "listed");
}

TEST(DraftAdministrators, TakesARoleOnlyIfItKnowsEveryValue) {
  const StaffSql sql = administrators_with({text_column("role", Values{"ROLE_MODERATOR", "ROLE_USER", "ROLE_ADMIN"})})
                           .sql.value_or(StaffSql());
  EXPECT_EQ(sql.when, "t.role IN ('ROLE_ADMIN', 'ROLE_MODERATOR')");
  EXPECT_EQ(sql.grant, R"(UPDATE public."user" t SET role = 'ROLE_ADMIN' WHERE t.id = $1)");
  EXPECT_EQ(sql.revoke, R"(UPDATE public."user" t SET role = 'ROLE_USER' WHERE t.id = $1)");
  for (const Values& values : {Values{"admin"}, Values{"user"}, Values{"admin", "user", "member"},
                               Values{"admin", "user", "owner"}, Values{"admin'", "user"}, Values{"admin", ""}})
    EXPECT_EQ(verdict_on(text_column("role", values)), "listed") << values.back();
}

}  // namespace
}  // namespace holdfast::importer::draft
