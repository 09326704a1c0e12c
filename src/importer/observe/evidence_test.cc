#include "importer/observe/evidence.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "importer/draft/sql_text.h"

namespace holdfast::importer::observe {
namespace {

using draft::Use;

/// The tables are t0, t1 and so on. Their first column is a key, whose range begins at 10000, 11000 and so on.
struct Observed : ::testing::Test {
  Source source{"test", "postgres://db/test", {}};
  Recording recording{{{"anna1234", "anna1234@example.org"}, {"Bruno1234", "bruno1234@example.org"}}, {}, {}};

  Observed() {
    recording.states.resize(kAfterPromotion + 1);
    table({"c1"});
    add(1, 0, {"10000", "anna1234"});
    add(2, 0, {"10001", "Bruno1234"});
  }
  void table(const std::vector<std::string>& columns) {
    const std::string name = "t" + std::to_string(source.tables.size());
    SourceTable made{.name = name, .schema = "s", .label = name, .columns = {{.name = "c0", .sql_type = "integer"}}};
    made.primary_key = {0};
    for (const std::string& column : columns) made.columns.push_back({.name = column, .sql_type = "text"});
    recording.counters.push_back({draft::sql_name(made), "c0", 10000 + 1000 * std::ssize(source.tables)});
    for (State& state : recording.states) {
      for (const draft::SourceColumn& column : made.columns) state.tables["s." + name].columns.push_back(column.name);
    }
    source.tables.push_back(std::move(made));
  }
  void rename(std::size_t table, const std::string& name) {
    const std::string old = draft::sql_name(source.tables[table]);
    source.tables[table].name = name;
    recording.counters[table].table = draft::sql_name(source.tables[table]);
    for (State& state : recording.states) state.tables[recording.counters[table].table] = state.tables[old];
  }
  void add(std::size_t turn, std::size_t table, const Row& row) {
    for (State& state : std::span(recording.states).subspan(turn))
      state.tables[draft::sql_name(source.tables[table])].rows.push_back(row);
  }
  void upload(std::size_t turn, const std::string& path) {
    for (State& state : std::span(recording.states).subspan(turn)) {
      state.files.push_back("/volumes/v/" + path);
      std::ranges::sort(state.files);
    }
  }
  const SourceTable& result(std::size_t at) {
    if (source.tables.front().use == Use::unobserved) {
      EXPECT_TRUE(apply_recording(source, recording));
    }
    return source.tables[at];
  }
};

TEST_F(Observed, AValueInARangeIsNoLinkUnlessItWasIssued) {
  table({"c1", "c2"});
  add(1, 1, {"11000", "10000", "10001"});
  add(2, 1, {"11001", "10001", "10007"});
  ASSERT_EQ(result(1).foreign_keys.size(), 1);
  EXPECT_EQ(result(1).seen_owners.at(0).columns, Columns{1});
  EXPECT_EQ(result(1).use, Use::owned);
}

TEST_F(Observed, SharingGivesNobodyTheOthersRows) {
  table({"c1"});
  table({"c1", "c2"});
  add(1, 1, {"11000", "10000"});
  add(2, 1, {"11001", "10001"});
  add(2, 2, {"12000", "11000", "10001"});
  add(3, 2, {"12001", "11001", "10000"});
  EXPECT_EQ(result(1).use, Use::shared);
  EXPECT_EQ(result(2).seen_owners.at(0).target, 0);
  EXPECT_EQ(result(2).foreign_keys.at(0).seen, draft::Seen::mention);
}

TEST_F(Observed, ALinkToTheActorsAccountBeatsOneToTheirThing) {
  table({"c1"});
  table({"c1"});
  table({"c1", "c2"});
  source.tables[0].columns.push_back({.name = "c2", .sql_type = "integer"});
  source.tables[0].unique_keys = {{1}, {2}};
  source.tables[1].unique_keys = {{1}};
  source.tables[0].is_of_people = true;
  rename(1, "user");
  for (State& state : recording.states) {
    state.tables["s.t0"].columns.emplace_back("c2");
    for (Row& row : state.tables["s.t0"].rows) row.emplace_back(row[0] == "10000" ? "11000" : "11001");
  }
  for (const std::size_t turn : {1, 2}) {
    const std::string end = std::to_string(turn - 1);
    add(turn, 1, {"1100" + end, recording.accounts[turn - 1].name});
    add(turn, 2, {"1200" + end, "1000" + end});
    add(turn, 3, {"1300" + end, "1200" + end, "1100" + end});
  }
  EXPECT_EQ(result(3).seen_owners.at(0).target, 1);
  EXPECT_TRUE(result(1).seen_owners.at(0).is_reversed);
}

TEST_F(Observed, AnEqualTitleMakesNoRowSomebodys) {
  table({"img_name", "c2"});
  table({"page_title"});
  table({"image_name"});
  rename(1, "image");
  source.tables[1].primary_key = {1};
  for (const std::size_t turn : {1, 2}) {
    const std::string end = std::to_string(turn - 1), name = "Picture" + end + ".png";
    add(turn, 1, {"1100" + end, name, "1000" + end});
    add(turn, 2, {"1200" + end, name});
    add(turn, 3, {"1300" + end, name});
  }
  EXPECT_THAT(result(2).foreign_keys, ::testing::IsEmpty());
  EXPECT_EQ(result(3).seen_owners.at(0).target, 1);
}

TEST_F(Observed, OneAccountsRowsProveNoOwner) {
  table({"c1"});
  table({"c1"});
  add(1, 1, {"11000", "10000"});
  EXPECT_EQ(result(1).use, Use::shared);
  EXPECT_EQ(result(2).use, Use::not_exercised);
}

TEST_F(Observed, APolymorphicLinkKeepsItsKindEvenIfOnlyOneWasSeen) {
  table({"thing_id", "thing_type"});
  add(1, 1, {"11000", "10000", "P"});
  add(2, 1, {"11001", "10001", "P"});
  EXPECT_EQ(result(1).seen_owners.at(0).kind, (draft::ColumnValue{2, "P"}));
}

TEST_F(Observed, APathMustNotDependOnTheDayOrOnAPartOfTheId) {
  table({"c1", "c2"});
  add(1, 1, {"11000", "10000", "a1b2c3d4.png"});
  add(2, 1, {"11001", "10001", "e5f6a7b8.png"});
  for (const char* const folder : {"2027/01/", "110/", "small/"}) {
    upload(1, folder + std::string("a1b2c3d4.png"));
    upload(2, folder + std::string("e5f6a7b8.png"));
  }
  ASSERT_EQ(result(1).seen_uploads.size(), 1);
  EXPECT_EQ(result(1).seen_uploads.front().folder, "/volumes/v/small");
}

TEST_F(Observed, AFileThatBothAccountsHaveIsNobodys) {
  table({"c1", "c2"});
  add(1, 1, {"11000", "10000", "default1.png"});
  add(2, 1, {"11001", "10001", "default1.png"});
  upload(1, "default1.png");
  EXPECT_THAT(result(1).seen_uploads, ::testing::IsEmpty());
}

TEST_F(Observed, AccountsThatAreInNoTableAreAnError) {
  recording.accounts.front().name = "nobody1234";
  EXPECT_THAT(apply_recording(source, recording).error().what, ::testing::HasSubstr("--people"));
}

}  // namespace
}  // namespace holdfast::importer::observe
