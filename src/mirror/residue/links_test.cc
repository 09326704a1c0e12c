#include "mirror/residue/links.h"

#include <gtest/gtest.h>

namespace holdfast::mirror {
namespace {

LinkKind kind_of(const char* column, const char* target = "") {
  return link_kind({"public.team_members", column, target}, "public.users",
                   {{"public.users", false}, {"public.employees", false}});
}

TEST(UnmappedLinks, OnlyAKeyOrTheTablesNameMakesALinkCertain) {
  for (const char* const column : {"user_id", "UserId", "as_user", "act_user_id", "user2_id"})
    EXPECT_EQ(kind_of(column), LinkKind::certain) << column;
  EXPECT_EQ(kind_of("who", "public.users"), LinkKind::certain);
  for (const char* const column :
       {"author_id", "post_author", "uid", "updated_by", "lastupdatedby", "owner", "member_id", "gitlab_user_id"})
    EXPECT_EQ(kind_of(column), LinkKind::possible) << column;
  for (const char* const column :
       {"id", "num_users", "max_users", "user_count", "price_per_user", "external_user_id", "employee_id", "order_id"})
    EXPECT_EQ(kind_of(column), LinkKind::none) << column;
  EXPECT_EQ(kind_of("owner_id", "public.teams"), LinkKind::none);
  EXPECT_EQ(link_kind({"public.audit", "ref", "", false, true}, "public.users", {}), LinkKind::certain);
  EXPECT_EQ(link_kind({"public.settings", "id", "", true, true}, "public.users", {}), LinkKind::possible);
  EXPECT_EQ(link_kind({"public.clients", "client_id", "", true}, "public.users", {}), LinkKind::none);
  EXPECT_EQ(link_kind({"public.audit", "who", "public.users"}, "public.active", {{"public.active", true}}),
            LinkKind::possible);
}

}  // namespace
}  // namespace holdfast::mirror
