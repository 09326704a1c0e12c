// The mirror's decisions that need no database.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <filesystem>

#include "base/process.h"
#include "mirror/erasure/erasures.h"
#include "mirror/postgres/slot.h"
#include "mirror/source/placeholders.h"
#include "mirror/status.h"
#include "mirror/sync/new_tables.h"

namespace holdfast::mirror {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

Result<Mapping> with_hook(const std::string& erase) {
  return parse_mapping(
      "mirror: 1\nsource: postgres:///shop\nerasures-per-hour: 2\ncollections:\n"
      "  orders: {table: orders, subject: t.buyer, key: t.id}\n"
      "  pupils: {table: public.pupils, subject: t.id, people: {erase: " +
          erase + "}}\n",
      "mirror.yaml");
}

TEST(MirrorMapping, AProgramKeepsItsArguments) {
  const Mapping mapping = with_hook(R"({program: [/bin/app, -v, -v, 7, "--user={name}"]})").value();
  ASSERT_EQ(mapping.people().size(), 1);
  EXPECT_THAT(mapping.people()[0].erase.program.words, ElementsAre("/bin/app", "-v", "-v", "7", "--user={name}"));
}

TEST(MirrorMapping, AnUnsafeHookIsRefusedWithItsLine) {
  for (const char* const erase :
       {"{sql: DELETE FROM pupils}", "{program: [/bin/app, purge]}", "{program: '/bin/app {id}'}",
        "{program: ['{name}', x]}", "{program: [/bin/app, {id}]}", "{url: 'http://{name}/erase'}", "{url: app/erase}",
        "{url: 'http://app/', sql: SELECT $1}", "{method: DELETE}"}) {
    const auto mapping = with_hook(erase);
    ASSERT_FALSE(mapping) << erase;
    EXPECT_THAT(mapping.error().what, HasSubstr("line 6: ")) << erase;
  }
}

TEST(Placeholders, ValuesStayText) {
  const PlaceholderValues values{{"id", "7"}, {"name", "a/{id}?é"}};
  EXPECT_EQ(fill_url("/{id}/{name}?who={id}", values).value(), "/7/a%2F%7Bid%7D%3F%C3%A9?who=7");
  EXPECT_EQ(fill_argument(R"({"n": {name}} {} {)", values).value(), R"({"n": a/{id}?é} {} {)");
}

TEST(Placeholders, AValueCannotChangeTheCall) {
  for (const char* const name : {"", ".", ".."}) EXPECT_FALSE(fill_url("/users/{name}", {{"name", name}}));
  EXPECT_FALSE(fill_argument("{name}", {{"name", "--all"}}));
  EXPECT_EQ(fill_argument("--user={name}", {{"name", "--all"}}).value(), "--user=--all");
  EXPECT_TRUE(has_placeholder_in_script({"/bin/sh", "-ec", "app delete {name}"}));
  EXPECT_TRUE(has_placeholder_in_script({"env", "su", "app", "--command=app delete {name}"}));
  EXPECT_FALSE(has_placeholder_in_script({"sh", "-c", "app delete \"$1\"", "sh", "{name}"}));
  EXPECT_FALSE(has_placeholder_in_script({"/usr/bin/app", "-c", "{name}"}));
}

TEST(NewTables, LinksAndIdentifiersSeemPersonal) {
  const Mapping mapping = with_hook("by hand").value();
  for (const char* const column : {"user_id", "authorId", "pupil_id", "buyer", "email", "phone_number", "last_name"})
    EXPECT_TRUE(seems_personal(mapping, column)) << column;
  for (const char* const column : {"id", "name", "title", "num_users", "product_id", "created_at"})
    EXPECT_FALSE(seems_personal(mapping, column)) << column;
}

TEST(Prerequisites, AManagedServiceGetsNoAlterSystem) {
  EXPECT_THAT(setting_advice(Hosting::self, "wal_level", "logical"),
              HasSubstr("ALTER SYSTEM SET wal_level = logical;"));
  EXPECT_THAT(setting_advice(Hosting::rds, "wal_level", "logical"), HasSubstr("-- Set rds.logical_replication to 1 "));
  EXPECT_THAT(setting_advice(Hosting::cloud_sql, "wal_level", "logical"), HasSubstr("cloudsql.logical_decoding to on"));
}

struct MirrorDecisions : ::testing::Test {
  workload::TemporaryFolder folder = workload::TemporaryFolder::create(std::filesystem::temp_directory_path()).value();
  State state = State::open(folder.path()).value();
  Mapping mapping = with_hook("{url: 'http://127.0.0.1/{id}'}").value();
  std::int64_t tag = agreement::tag_of("pupils");
  std::string erased;
  VaultClient vault{[this](const fetch::Request& request) {
    erased += request.body;
    return std::string(static_cast<std::size_t>(std::ranges::count(request.body, '\n')), '\n');
  }};

  void delete_in_app(std::initializer_list<std::string_view> ids, UnixMillis current_at) {
    for (const std::string_view id : ids)
      state.run("INSERT INTO people (subject, collection, pseudonym, stage) VALUES (?1, ?2, ?1, 'deleted')", {id, tag});
    std::deque<TableSync> tables;
    Erasures(state, vault, mapping).erase_deleted(tables, current_at, [] { return Result<void>(); }).value();
  }
  std::vector<std::string> held() {
    return state.texts("SELECT subject || ' ' || hold FROM people WHERE stage = 'deleted'");
  }
  Verdict verdict(const Health& health) {
    write_status(folder.path(), state, mapping, health).value();
    return verdict_of(read_status(folder.path()).value());
  }
};

TEST_F(MirrorDecisions, NoPartOfABurstIsErased) {
  delete_in_app({"a"}, now());
  delete_in_app({"b", "c"}, now());
  EXPECT_EQ(erased, "{\"op\":\"erase\",\"subject\":\"a\"}\n");
  EXPECT_THAT(held(), ElementsAre("b deletions", "c deletions"));
}

TEST_F(MirrorDecisions, AMajorityOfThePeopleWaitsEvenBelowTheRate) {
  mapping.erasures_per_hour = 100;
  for (const std::string_view id : {"x", "y", "z"})
    state.run("INSERT INTO people (subject, collection, pseudonym) VALUES (?1, ?2, ?1)", {id, tag});
  delete_in_app({"a", "b", "c"}, now());
  EXPECT_THAT(held(), ElementsAre()) << "exactly half is no majority";
  delete_in_app({"d", "e", "f", "g"}, now());
  EXPECT_THAT(held(), ElementsAre("d deletions", "e deletions", "f deletions", "g deletions"));
}

TEST_F(MirrorDecisions, DeletionsWaitUntilTheMirrorHasPassedACall) {
  state.run(
      "INSERT INTO people (subject, collection, stage, hold, since) VALUES ('owner', ?, 'requested', 'approved', 1000)",
      {tag});
  delete_in_app({"colleague"}, 999);
  delete_in_app({"leaver"}, 1001);
  EXPECT_THAT(held(), ElementsAre("colleague bystanders"));
  EXPECT_THAT(erased, HasSubstr("leaver"));
}

TEST_F(MirrorDecisions, AllIsWellOnlyWhileTheVaultIsCurrent) {
  Health health;
  EXPECT_EQ(verdict(health), Verdict::failing);
  const Descriptor lock = lock_folder(folder.path()).value();
  EXPECT_EQ(verdict(health), Verdict::needs_attention);
  health.current_at = now() - 16'000;
  EXPECT_EQ(verdict(health), Verdict::needs_attention);
  health.current_at = now();
  EXPECT_EQ(verdict(health), Verdict::well);
  state.set("copying", 1);
  EXPECT_EQ(verdict(health), Verdict::needs_attention);
}

}  // namespace
}  // namespace holdfast::mirror
