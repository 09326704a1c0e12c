#include "importer/table/mapping.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <numeric>
#include <thread>

#include "base/file.h"
#include "importer/table/chunks.h"
#include "importer/table/json_mapper.h"

namespace holdfast::importer {
namespace {

using agreement::FieldType;
using written::is_spreadsheet_damage;

agreement::Collection profile() {
  agreement::Collection out;
  out.name = "profile";
  const auto add = [&out](const char* name, FieldType type) {
    agreement::Field field;
    field.name = name;
    field.type = type;
    out.fields.push_back(std::move(field));
  };
  add("email", FieldType::text);
  add("birthdate", FieldType::date);
  add("active", FieldType::boolean);
  add("tags", FieldType::text_list);
  add("watched", FieldType::duration);
  add("at", FieldType::time);
  add("spent", FieldType::decimal);
  return out;
}

TableRow row_of(std::vector<std::string> cells) { return {0, std::move(cells), {}}; }

MappingOptions with_literal_ids() {
  MappingOptions out;
  out.has_literal_ids = true;
  return out;
}

std::string mapped(const std::vector<std::string>& header, const std::vector<std::string>& cells,
                   const MappingOptions& options) {
  auto mapper = RowMapper::create(profile(), header, options);
  if (!mapper) return mapper.error().text();
  std::string out;
  const std::vector<Error> faults = mapper->append(row_of(cells), out);
  for (const Error& fault : faults) out += fault.text() + "\n";
  return faults.empty() ? mapper->header() + out : out;
}

TEST(RowMapper, takes_mapped_columns_and_leaves_the_rest) {
  MappingOptions options;
  options.subject = "Number";
  options.maps = {"email=EmailAddress", "birthdate=Birthday"};
  options.formats = {"birthdate=M/D/YYYY"};
  const std::vector<std::string> header{"Number", "EmailAddress", "Birthday", "CCNumber"};
  EXPECT_EQ(mapped(header, {"1", "a\"b@example.org", "3/29/1982", "5.5E+15"}, options),
            "subject,email,birthdate\n1,\"a\"\"b@example.org\",1982-03-29\n");
  EXPECT_EQ(mapped(header, {"1", "", "", ""}, options), "subject,email,birthdate\n1,,\n");
  EXPECT_NE(mapped(header, {"", "x", "", ""}, options).find("[cli.import.empty]"), std::string::npos);
  EXPECT_NE(mapped(header, {"1", "x", "29/3/1982", ""}, options).find("[cli.import.format]"), std::string::npos);
  EXPECT_NE(mapped(header, {"1", "x"}, options).find("[cli.import.width]"), std::string::npos);
  const auto mapper = RowMapper::create(profile(), header, options);
  EXPECT_EQ(mapper->left_out(), std::vector<std::string>{"CCNumber"});
}

TEST(RowMapper, types_are_spelled_as_the_deposit_takes_them) {
  const std::vector<std::string> header{"subject", "active", "tags", "watched", "at"};
  EXPECT_EQ(mapped(header, {"1", "TRUE", "[\"a\", \"b\"]", "12.5", "2026-01-01T00:00:00Z"}, {}),
            "subject,active,tags,watched,at\n1,true,\"[\"\"a\"\",\"\"b\"\"]\",12.5,2026-01-01T00:00:00Z\n");
  for (const char* cell : {" a", "a ", "\ta", "a,b", "a\nb", "a\rb"}) {  // a space around a cell belongs to it
    EXPECT_EQ(mapped({"subject", "email"}, {"1", cell}, {}), std::string("subject,email\n1,\"") + cell + "\"\n");
  }
  EXPECT_NE(mapped(header, {"1", "ja", "", "", ""}, {}).find("[cli.import.boolean]"), std::string::npos);
  EXPECT_NE(mapped(header, {"1", "", "a,b", "", ""}, {}).find("[cli.import.list]"), std::string::npos);
}

TEST(RowMapper, a_wrong_mapping_is_told_before_any_row) {
  EXPECT_NE(mapped({"subject", "emial"}, {}, {}).find("did you mean 'email'?"), std::string::npos);
  MappingOptions options;
  options.maps = {"email=EmailAdress"};
  EXPECT_NE(mapped({"subject", "EmailAddress"}, {}, options).find("did you mean 'EmailAddress'?"), std::string::npos);
  EXPECT_NE(mapped({"email"}, {}, {}).find("[cli.import.column]"), std::string::npos);  // no subject
  EXPECT_NE(mapped({"subject", "email", "email"}, {}, {}).find("two columns"), std::string::npos);
  options.maps = {"email=a", "email=b"};
  EXPECT_NE(mapped({"subject", "a", "b"}, {}, options).find("[cli.import.field]"), std::string::npos);
  options.maps = {"email"};
  options.formats = {"email=M/D/YYYY"};
  EXPECT_NE(mapped({"subject", "email"}, {}, options).find("[cli.import.format]"), std::string::npos);
}

TEST(RowMapper, an_append_only_collection_needs_its_key) {
  auto collection = profile();
  collection.key = "event";
  EXPECT_FALSE(RowMapper::create(collection, {"subject", "email"}, {}));
  MappingOptions options;
  options.maps = {"event=id", "email=email"};
  auto mapper = RowMapper::create(collection, {"subject", "id", "email"}, options);
  ASSERT_TRUE(mapper) << mapper.error().text();
  std::string out;
  ASSERT_TRUE(mapper->append(row_of({"s", "e1", "x"}), out).empty());
  EXPECT_EQ(mapper->header() + out, "subject,email,event\ns,x,e1\n");
}

TEST(RowMapper, what_is_most_likely_wrong_is_counted_and_not_mended) {
  for (const char* yes : {"5.54563E+15", "5E+15", "1,5E+10"}) EXPECT_TRUE(is_spreadsheet_damage(yes)) << yes;
  for (const char* no : {"", "E+15", "GE+12", "5.5E+1", "123456789", "5.5E15", "5.5E+15x"}) {
    EXPECT_FALSE(is_spreadsheet_damage(no)) << no;
  }
  auto collection = profile();
  collection.fields[1].category = "user.demographic.date_of_birth";
  auto mapper = RowMapper::create(collection, {"subject", "email", "birthdate"}, with_literal_ids());
  std::string out;
  const auto append = [&](std::vector<std::string> cells) { EXPECT_TRUE(mapper->append(row_of(cells), out).empty()); };
  append({"1.0", "5.54563E+15", "2999-01-01"});
  append({"2", "NULL", "0190-04-01"});
  append({"3", "Null", "1990-04-01"});
  append({"4", "", "0000-00-00"});  // which the deposit refuses
  EXPECT_EQ(out, "1.0,5.54563E+15,2999-01-01\n2,NULL,0190-04-01\n3,Null,1990-04-01\n4,,0000-00-00\n");
  EXPECT_EQ(mapper->oddities().damaged.at("email"), 1u);
  EXPECT_EQ(mapper->oddities().words.at("email"), 1u);
  EXPECT_EQ(mapper->oddities().births.at("birthdate"), 2u);
  EXPECT_EQ(mapper->oddities().fractions.at("subject"), 1u);
}

TEST(RowMapper, numbers_that_a_spreadsheet_damaged_are_told_by_their_column) {
  auto collection = profile();
  collection.fields[0].category = "user.contact.address.postal_code";
  const auto forms = [&](const std::vector<std::array<std::string, 2>>& rows, const char* column) {
    auto mapper = RowMapper::create(collection, {"subject", "email"}, with_literal_ids());
    std::string out;
    for (const auto& row : rows) EXPECT_TRUE(mapper->append(row_of({row[0], row[1]}), out).empty());
    return mapper->oddities().numbers.at(column);
  };
  EXPECT_TRUE(forms({{"7234567890123450000", "a"}, {"7234567890123460000", "b"}}, "subject").are_rounded());
  EXPECT_FALSE(forms({{"7234567890123450000", "a"}, {"7234567890123456789", "b"}}, "subject").are_rounded());
  EXPECT_TRUE(forms({{"1", "2138"}, {"2", "94105"}}, "email").lack_zeros());
  EXPECT_FALSE(forms({{"1", "2138"}, {"2", "94105"}, {"3", "01067"}}, "email").lack_zeros());
  EXPECT_FALSE(forms({{"1", "1010"}, {"2", "8010"}}, "email").lack_zeros()) << "codes of four digits";
}

TEST(RowMapper, what_is_no_name_becomes_none) {
  const auto told = [](const char* id, MappingOptions options = {}) {
    auto mapper = RowMapper::create(profile(), {"subject", "email"}, options);
    std::string out;
    EXPECT_TRUE(mapper->append(row_of({"1", "x"}), out).empty());
    const auto faults = mapper->append(row_of({id, "x"}), out);
    return faults.empty() ? std::string("taken") : std::string(faults.front().slug);
  };
  for (const char* id : {"", " ", "\u00A0", "NULL", "NaN", "None"}) EXPECT_EQ(told(id), "cli.import.empty") << id;
  for (const char* id : {"5.54563E+15", "1,2E+12"}) EXPECT_EQ(told(id), "cli.import.rounded") << id;
  for (const char* id : {"#REF!", "#NAME?", "undefined"}) EXPECT_EQ(told(id), "cli.import.formula") << id;
  for (const char* id : {"Total", "TOTAL:", "Summe", "Итого", "Gesamtergebnis", "Total général", "总计"})
    EXPECT_EQ(told(id), "cli.import.total") << id;
  for (const char* id : {"2", "Totalitas", "nullius"}) EXPECT_EQ(told(id), "taken") << id;
  MappingOptions options;
  options.writing.nothing = {"-"};
  EXPECT_EQ(told("None", options), "taken");
  EXPECT_EQ(told("-", options), "cli.import.empty");
  EXPECT_EQ(mapped({"subject", "email"}, {"Total", "x"}, {}), "subject,email\nTotal,x\n") << "it may be a name, alone";
}

TEST(RowMapper, all_faults_of_a_row_are_told_at_once) {
  const std::string told = mapped({"subject", "birthdate", "active", "watched", "email"},
                                  {"1", "01.12.1990", "perhaps", "an hour", "a@example.org"}, {});
  EXPECT_NE(told.find("birthdate: expected a date written YYYY-MM-DD; --date-format birthdate="), std::string::npos)
      << told;
  EXPECT_NE(told.find("active: "), std::string::npos) << told;
  EXPECT_NE(told.find("watched: "), std::string::npos) << "also what the deposit would refuse: " << told;
  EXPECT_EQ(std::count(told.begin(), told.end(), '\n'), 3) << told;
}

TEST(RowMapper, names_of_columns_are_read_as_people_write_them) {
  EXPECT_EQ(mapped({"Subject", " EMAIL ", ""}, {"1", "x", "9"}, {}), "subject,email\n1,x\n");
  EXPECT_EQ(mapped({"subject", "email"}, {"1", "x", "", ""}, {}), "subject,email\n1,x\n");
  EXPECT_NE(mapped({"subject", "email"}, {"1", "x", "", "y"}, {}).find("[cli.import.width]"), std::string::npos);
  EXPECT_NE(mapped({"subject", "Email", "email"}, {"1", "x", "y"}, {}).find("[cli.import.field]"), std::string::npos);
  const std::string told = mapped({"subject", "email", "phone", "active"}, {"1", "x", "y", "1"}, {});
  EXPECT_NE(told.find("--only email,active skips the others"), std::string::npos) << told;
  const std::string misspelt = mapped({"subject", "emial"}, {"1", "x"}, {});
  EXPECT_NE(misspelt.find("selects the columns to import; did you mean 'email'? ["), std::string::npos) << misspelt;
  MappingOptions options;
  options.only = {"email", "active"};
  EXPECT_EQ(mapped({"subject", "email", "phone", "active"}, {"1", "x", "y", "1"}, options),
            "subject,email,active\n1,x,true\n");
  options.only = {"emial"};
  EXPECT_NE(mapped({"subject", "email"}, {"1", "x"}, options).find("did you mean 'email'?"), std::string::npos);
}

class Chunks : public testing::Test {
 protected:
  void SetUp() override {
    std::string path = testing::TempDir() + "holdfast-cli-XXXXXX";
    folder_ = mkdtemp(path.data());
    path_ = folder_ + "/rows.csv";
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }
  Result<ReadSummary> read(std::string_view content, const MappingOptions& options = {}) {
    EXPECT_TRUE(write_file(path_, content));
    chunks_.clear();
    return read_csv_chunks(path_, profile(), options, taking());
  }
  std::function<bool(Chunk&&)> taking() {
    return [this](Chunk&& chunk) {
      chunks_.push_back(std::move(chunk));
      return true;
    };
  }
  /// What an import is sent of the file, or why nothing is.
  std::string sent(std::string_view content, const MappingOptions& options = {}) {
    const auto read_all = read(content, options);
    if (!read_all) return read_all.error().text();
    return chunks_.empty() ? "" : chunks_[0].body;
  }
  std::string folder_, path_;
  std::vector<Chunk> chunks_;
};

TEST_F(Chunks, a_mark_crlf_quotes_and_bad_rows) {
  const auto read_all = read("\xEF\xBB\xBFsubject,email\r\n1,\"a,\"\"b\"\"\nc\"\r\n2\r\n\r\n3,x\r\n");
  ASSERT_TRUE(read_all) << read_all.error().text();
  ASSERT_EQ(chunks_.size(), 1u);
  EXPECT_EQ(chunks_[0].body, "subject,email\n1,\"a,\"\"b\"\"\nc\"\n3,x\n");
  EXPECT_EQ(chunks_[0].rows, (std::vector<std::uint64_t>{2, 5})) << "spreadsheets count the empty row too";
  EXPECT_EQ(chunks_[0].row_of(3), 5u) << "the server's line 1 is the header";
  for (const std::uint64_t none : {0u, 1u, 4u}) EXPECT_EQ(chunks_[0].row_of(none), 0u) << none;
  ASSERT_EQ(chunks_[0].problems.size(), 1u);
  EXPECT_EQ(chunks_[0].problems[0].row, 3u);
  EXPECT_EQ(chunks_[0].problems[0].code, "cli.import.width");
  EXPECT_EQ(read_all->rows, 3u);
}

TEST_F(Chunks, what_is_no_table_is_refused) {
  EXPECT_EQ(read("").error().slug, "cli.import.header");
  EXPECT_EQ(read("PK\x03\x04zip").error().slug, "cli.import.zipped");
  EXPECT_EQ(read("subject,\"email\n").error().slug, "cli.import.csv");
  EXPECT_EQ(read("subject,nothing\n1,a\n").error().slug, "cli.import.field");
  for (const char* json : {"{\"subject\": \"1\"}\n", "{ \"subject\": \"1\"}\n", "[\n {\"subject\": \"1\"}]\n"}) {
    const auto refused = read(json);
    EXPECT_EQ(refused.error().slug, "cli.import.csv");
    EXPECT_NE(refused.error().what.find("--format ndjson"), std::string::npos) << refused.error().what;
  }
  EXPECT_EQ(read("{subject}\n").error().slug, "cli.import.column");
}

TEST_F(Chunks, what_separates_columns_shows_in_the_header) {
  const std::string clean = "subject,email,active\n1,\"a, b\",true\n";
  for (const char* written :
       {"subject;email;active\r\n1;a, b;TRUE\r\n", "subject\temail\tactive\n1\ta, b\t1\n",
        "subject|email|active\n1|a, b|yes\n", "subject:email:active\n1:a, b:yes\n",
        "sep=;\r\nsubject;email;active\r\n1;a, b;y\r\n", "sep=,\nsubject,email,active\n1,\"a, b\",t\n",
        "subject,email,active,\n1,\"a, b\",True,\n,,,\n \n", "subject, email, active\n1, \"a, b\", true\n"}) {
    EXPECT_EQ(sent(written), clean) << written;
  }
  EXPECT_EQ(chunks_[0].rows, std::vector<std::uint64_t>{2});
  MappingOptions options;
  options.separator = ":";
  EXPECT_EQ(sent("subject:email:active\n1:a, b:on\n", options), clean);
  options.separator = ";;";
  EXPECT_NE(sent("subject;email\n1;a\n", options).find("[cli.import.separator]"), std::string::npos);
}

TEST_F(Chunks, a_whole_line_becomes_no_id) {
  MappingOptions options;
  options.subject = "subject;email";
  EXPECT_NE(sent("subject;email\n1;a\n", options).find("[cli.import.separator]"), std::string::npos);
  options.subject = "subject:email";
  EXPECT_NE(sent("subject:email\n1:a\n", options).find("[cli.import.separator]"), std::string::npos);
  for (const char* unusual : {"subject~email~at\n1~a~b\n", "subject email zip\n1 a b\n2 c d\n"}) {
    options.subject = std::string(unusual).substr(0, std::string(unusual).find('\n'));
    EXPECT_NE(sent(unusual, options).find("[cli.import.separator]"), std::string::npos) << unusual;
  }
  options.separator = ",";
  options.subject = "subject;email";
  EXPECT_NE(sent("subject;email\n1;a\n", options).find("[cli.import.separator]"), std::string::npos);
  const std::string told = sent("id;email\n1;a\n");
  EXPECT_NE(told.find("it has id, email"), std::string::npos) << told;
}

TEST_F(Chunks, titles_above_and_totals_below_a_table_are_no_rows) {
  const auto read_all =
      read("Our members,,\n,,\nsubject,email,active\n1,a,1\n,,\nTotal,,1\nsubject,email,active\n2,b,0\n");
  ASSERT_TRUE(read_all) << read_all.error().text();
  EXPECT_EQ(chunks_[0].body, "subject,email,active\n1,a,true\n2,b,false\n");
  EXPECT_EQ(chunks_[0].rows, (std::vector<std::uint64_t>{4, 8}));
  ASSERT_EQ(chunks_[0].problems.size(), 1u);
  EXPECT_EQ(chunks_[0].problems[0].row, 6u);
  EXPECT_EQ(chunks_[0].problems[0].code, "cli.import.total");
  EXPECT_EQ(read_all->rows_above, 2u);
}

TEST_F(Chunks, joined_tables_keep_their_columns) {
  const std::string clean = "subject,email,active\n1,a,true\n2,b,false\n";
  for (const char* joined : {"subject,email,active\n1,a,1\nactive,Subject,email\n0,2,b\n",
                             "subject,email,active\n1,a,1\n\xEF\xBB\xBFsubject,active,email\n2,0,b\n",
                             "subject,email,active\n1,a,1\n\xEF\xBB\xBF\"subject\",active,email\n2,0,b\n",
                             "subject,active,email\n1,1,asubject,email,active\n2,b,0\n",
                             "subject,active,email\n1,1,a\xEF\xBB\xBFsubject,email,active\n2,b,0\n"}) {
    std::string told = sent(joined);
    if (told.starts_with("subject,active,email"))
      EXPECT_EQ(told, "subject,active,email\n1,true,a\n2,false,b\n") << joined;
    else
      EXPECT_EQ(told, clean) << joined;
  }
  const std::string refused = sent("subject,email,active\n1,a,1\nsubject,email,birthdate\n2,b,1990-01-01\n");
  EXPECT_NE(refused.find("[cli.import.header]"), std::string::npos) << refused;
  EXPECT_NE(refused.find("row 3"), std::string::npos) << refused;
  EXPECT_TRUE(chunks_.empty());
  EXPECT_EQ(sent("subject,email\n1,subject\n2,email\n"), "subject,email\n1,subject\n2,email\n") << "values";
}

TEST_F(Chunks, a_formula_that_keeps_zeros_is_none_of_the_cell) {
  const std::string clean = "subject,email\n00123,01067\n";
  EXPECT_EQ(sent("subject,email\n=\"00123\",=\"01067\"\n"), clean);
  EXPECT_EQ(sent("subject,email\n\"=\"\"00123\"\"\",\"=\"\"01067\"\"\"\n"), clean);
  EXPECT_EQ(sent("subject,email\n1,a=\n2,=\n3,=b\n"), "subject,email\n1,a=\n2,=\n3,=b\n");
  EXPECT_EQ(sent("subject,email\n1,\"=\"\"a\"\"&\"\"b\"\"\"\n"), "subject,email\n1,\"=\"\"a\"\"&\"\"b\"\"\"\n");
}

TEST_F(Chunks, a_column_settles_what_one_cell_leaves_open) {
  EXPECT_EQ(sent("subject,spent\n1,1.200\n2,\"1.234,50\"\n"), "subject,spent\n1,1200\n2,1234.50\n");
  EXPECT_EQ(sent("subject,spent\n1,1.200\n2,0.5\n"), "subject,spent\n1,1.200\n2,0.5\n");
  ASSERT_TRUE(read("subject,spent\n1,1.500\n2,1.5\n3,\"1,5\"\n"));
  ASSERT_EQ(chunks_[0].problems.size(), 1u) << "both signs stand before decimals";
  EXPECT_EQ(chunks_[0].problems[0].code, "cli.import.number");
  ASSERT_TRUE(read("subject,spent\n1,1.500\n2,12.000\n"));
  EXPECT_EQ(chunks_[0].problems.size(), 2u) << "these may be thousands";
  MappingOptions options;
  options.writing.decimal = ".";
  EXPECT_EQ(sent("subject,spent\n1,1.500\n2,12.000\n", options), "subject,spent\n1,1.500\n2,12.000\n");
}

TEST_F(Chunks, no_date_of_a_column_is_taken_in_a_format_that_another_contradicts) {
  MappingOptions options;
  options.formats = {"birthdate=M/D/YYYY"};
  ASSERT_TRUE(read("subject,birthdate\n1,02/03/1990\n2,28/02/1990\n3,\n", options));
  EXPECT_EQ(chunks_[0].body, "subject,birthdate\n3,\n");
  ASSERT_EQ(chunks_[0].problems.size(), 2u);
  EXPECT_NE(chunks_[0].problems[0].detail.find("row 3"), std::string::npos) << chunks_[0].problems[0].detail;
  EXPECT_NE(chunks_[0].problems[1].detail.find("birthdate=D/M/YYYY"), std::string::npos)
      << chunks_[0].problems[1].detail;
  options.formats = {"birthdate=D/M/YYYY"};
  EXPECT_EQ(sent("subject,birthdate\n1,02/03/1990 0:00\n2,28/02/1990 0:00\n", options),
            "subject,birthdate\n1,1990-03-02\n2,1990-02-28\n");
}

TEST_F(Chunks, seconds_are_no_milliseconds) {
  MappingOptions options;
  options.formats = {"at=unix-ms"};
  ASSERT_TRUE(read("subject,at\n1,1764583200\n", options));
  ASSERT_EQ(chunks_[0].problems.size(), 1u);
  EXPECT_NE(chunks_[0].problems[0].detail.find("at=unix to read"), std::string::npos) << chunks_[0].problems[0].detail;
  EXPECT_EQ(sent("subject,at\n1,1764583200\n2,1764583200000\n", options), "subject,at\n2,2025-12-01T10:00:00.000Z\n")
      << "also where others of the column are milliseconds";
  options.formats = {"at=unix"};
  ASSERT_TRUE(read("subject,at\n1,1764583200000\n", options));
  EXPECT_NE(chunks_[0].problems[0].detail.find("at=unix-ms to read"), std::string::npos)
      << chunks_[0].problems[0].detail;
}

TEST_F(Chunks, what_databases_write_with_tabs_is_read_with_its_backslashes) {
  EXPECT_EQ(sent("subject\temail\tactive\n1\ta\\nb\\\\c\t\\N\n2\t\\N\tt\n"),
            "subject,email,active\n1,\"a\nb\\c\",\n2,,true\n");
  EXPECT_EQ(sent("subject\temail\tactive\n1\ta\\\nb\\\tc\t\\N\n"), "subject,email,active\n1,\"a\nb\tc\",\n") << "MySQL";
  auto doubtful = read("subject\temail\n1\tc:\\new\n");
  ASSERT_TRUE(doubtful);
  EXPECT_EQ(doubtful->remarks.escapes, 1u);
  EXPECT_EQ(chunks_[0].body, "subject,email\n1,c:\\new\n");
  doubtful = read("subject\temail\n1\tc:\\Users\n2\t\\N\n");
  ASSERT_TRUE(doubtful);
  EXPECT_EQ(doubtful->remarks.escapes, 0u) << "no database writes \\U";
  EXPECT_EQ(chunks_[0].body, "subject,email\n1,c:\\Users\n2,\\N\n");
}

TEST_F(Chunks, the_end_marker_of_copy_is_no_row) {
  for (const std::string end : {"\\.", "\\.\n\n", "\\.\r\n"}) {
    EXPECT_EQ(sent("subject\temail\n1\ta\\nb\n2\t\\N\n" + end), "subject,email\n1,\"a\nb\"\n2,\n");
    EXPECT_TRUE(chunks_.at(0).problems.empty());
  }
  EXPECT_EQ(sent("subject\temail\n1\ta\\nb\n\\.\n"), "subject,email\n1,\"a\nb\"\n") << "the marker shows the format";
  EXPECT_EQ(sent("subject\temail\n1\t\\.\n2\t\\N\n"), "subject,email\n1,\\.\n2,\\N\n") << "a cell is no marker";
}

TEST_F(Chunks, the_column_settles_the_decimal_sign_of_durations) {
  EXPECT_EQ(sent("subject;watched\n1;1.500\n2;1,5\n"), "subject,watched\n1,1500\n2,1.5\n");
  ASSERT_TRUE(read("subject,watched\n1,1.500\n2,00:00:01.500\n"));
  EXPECT_EQ(chunks_[0].problems.size(), 1u) << "only the clock's decimals are certain";
}

TEST_F(Chunks, a_repeated_id_with_other_values_needs_last_wins) {
  const std::string file = "subject,email\n1,a\n1,a\n1,b\n2,c\n";
  ASSERT_TRUE(read(file));
  EXPECT_EQ(chunks_[0].body, "subject,email\n1,a\n1,a\n2,c\n");
  ASSERT_EQ(chunks_[0].problems.size(), 1u);
  EXPECT_EQ(chunks_[0].problems[0].code, "cli.import.repeated");
  MappingOptions options;
  options.last_wins = true;
  EXPECT_EQ(sent(file, options), "subject,email\n1,a\n1,a\n1,b\n2,c\n");
}

TEST_F(Chunks, an_id_that_a_program_has_damaged_needs_literal_ids) {
  for (const std::string id : {"1001.0", "\"1,001\"", "123456789012345000"}) {
    const std::string file = "subject,email\n" + id + ",a\n";
    ASSERT_TRUE(read(file));
    ASSERT_EQ(chunks_[0].problems.size(), 1u) << id;
    EXPECT_EQ(chunks_[0].problems[0].code, "cli.import.rounded");
    EXPECT_EQ(sent(file, with_literal_ids()), file);
  }
  const std::string exact = "subject,email\n123456789012345000,a\n123456789012345678,b\n";
  EXPECT_EQ(sent(exact), exact) << "one exact number shows that the column was not rounded";
}

TEST_F(Chunks, a_json_path_through_another_shape_is_a_fault_of_its_row) {
  const auto fault = [this](const std::string& path, const std::string& value) {
    MappingOptions options;
    options.subject = "id";
    options.maps = {"email=" + path};
    chunks_.clear();
    EXPECT_TRUE(write_file(path_, R"({"id":"1","a":)" + value + "}\n" + R"({"id":"2",")" + path + R"(":"x"})"));
    EXPECT_TRUE(read_ndjson_chunks(path_, profile(), options, taking()));
    const auto& problems = chunks_.at(0).problems;
    if (problems.empty()) return std::string("none");
    const std::string& what = problems.front().detail;
    return what.substr(0, what.find(" in this row"));
  };
  EXPECT_EQ(fault("a.z", R"([{"z":"new"}])"), "a is an array");
  EXPECT_EQ(fault("a.z", R"("new")"), "a is a text");
  EXPECT_EQ(fault("a.b.z", R"({"b":7})"), "a.b is a number");
  EXPECT_EQ(fault("a.0.z", R"({"z":"new"})"), "a is an object");
  for (const char* lacking : {"{}", "[]", "null", R"({"y":1})"}) EXPECT_EQ(fault("a.z", lacking), "none") << lacking;
  for (const char* lacking : {"[1]", R"({"2":1})"}) EXPECT_EQ(fault("a.1", lacking), "none") << lacking;
}

TEST(ColumnReader, a_date_cell_in_a_number_column_is_named) {
  const ColumnReader reader("spent", FieldType::decimal, {});
  const auto value = reader.read("2026-05-01", {TypedCell::Kind::date, "2026-05-01 00:00:00"});
  ASSERT_FALSE(value);
  EXPECT_NE(value.error().what.find("holds a date"), std::string::npos);
}

TEST_F(Chunks, a_quote_between_tabs_means_what_the_file_shows) {
  const auto email = [this](const std::string& rows, const char* quotes = "") {
    MappingOptions options;
    options.quotes = quotes;
    const auto told = read("subject\temail\n" + rows, options);
    return told ? chunks_[0].body.substr(14) : std::string(told.error().slug);
  };
  const std::string unquoted = "1,\"\"\"a\"\n2,\"b\"\"\"\n";
  EXPECT_EQ(email("1\t\"a\n2\tb\"\n3\t\\N\n"), unquoted + "3,\n");
  EXPECT_EQ(email("1\t\"a\n2\tb\"\n"), "cli.import.quotes");
  EXPECT_EQ(email("1\t\"a\n2\tb\"\n(2 rows)\n"), "cli.import.quotes");
  EXPECT_EQ(email("1\t\"a\r\n2\tb\"\r\n", "literal"), unquoted);
  EXPECT_EQ(email("1\t\"a\n2\tb\"\n", "csv"), "1,\"a\n2\tb\"\n");
  EXPECT_EQ(email("1\t\"a\n2\tb\n"), "1,\"\"\"a\"\n2,b\n");
  EXPECT_EQ(email("1\t27\"\n2\t=\"01\"\n", "literal"), "1,\"27\"\"\"\n2,01\n");
  EXPECT_EQ(email("1\t\"Bo\" Lind\n"), "1,\"\"\"Bo\"\" Lind\"\n");
  EXPECT_EQ(email("1\t\"a\"\n2\t\\N\n"), "cli.import.quotes") << "PostgreSQL's text, or MySQL's ENCLOSED BY";
  EXPECT_EQ(email("1\t\"a\nb\"\n2\t\"c \"\"d\"\"\"\n"), "1,\"a\nb\"\n2,\"c \"\"d\"\"\"\n") << "as Excel writes it";
  EXPECT_EQ(read("subject\tat\temail\n1\t\t\"a\n2\tb\"\t\n").error().slug, "cli.import.quotes") << "in two columns";
  EXPECT_EQ(read("subject|email\n1|\"a\n2|b\"\n").error().slug, "cli.import.quotes");
  EXPECT_EQ(read("subject,email\n1,\"a\n2,b\"\n")->remarks.warnings.size(), 1u);
  EXPECT_TRUE(read("subject,email\n1,\"a, b\nc, d\"\n")->remarks.warnings.empty());
}

TEST_F(Chunks, guards_against_formulas_are_removed_and_names_stay) {
  EXPECT_EQ(sent("subject,email,spent\n'007,'+49,'-1.5\n`8,\t=a,\n9,'90s,\n"),
            "subject,email,spent\n007,+49,-1.5\n8,=a,\n9,'90s,\n");
  EXPECT_EQ(sent("subject,email\n'idp|1,'Ida\n'idp|2,''Ofa\n"), "subject,email\nidp|1,Ida\nidp|2,'Ofa\n");
  EXPECT_EQ(sent("subject,email\n'idp|1,'s-Gravenhage\n"), "subject,email\nidp|1,'s-Gravenhage\n");
  const auto told = read("subject,email\n'1,'Ofa\n");
  EXPECT_EQ(chunks_[0].body, "subject,email\n1,'Ofa\n");
  EXPECT_EQ(told->oddities.apostrophes.at("email"), 1u);
  EXPECT_EQ(read("subject,email\n'a',x\nb,x\n'c,x\n")->oddities.apostrophes.at("subject"), 2u);
}

TEST_F(Chunks, a_row_is_bounded) {
  for (const std::string& rest :
       {std::string(kFileRowCellsMax, ','), "," + std::string(kFileRowBytesMax + 65'536, 'x')}) {
    for (const char* quotes : {"csv", "literal"}) {
      MappingOptions options;
      options.quotes = quotes;
      const auto told = read("subject,email\n1,a\n2" + rest + "\n3,c\n", options);
      ASSERT_TRUE(told && told->broken);
      EXPECT_EQ(told->broken->slug, "cli.import.large");
      EXPECT_EQ(told->broken->where, path_ + ":row 3");
      EXPECT_EQ(told->rows, 1u);
    }
  }
  ASSERT_TRUE(read("subject,email\n1," + std::string(2u << 20, 'x') + "\n2,b\n"));
  EXPECT_EQ(chunks_[0].problems.at(0).code, "record.large");
  ASSERT_TRUE(write_file(path_, std::string(kFileRowBytesMax + 1, 'x') + "\n{}\n"));
  chunks_.clear();
  ASSERT_TRUE(read_ndjson_chunks(path_, profile(), {}, taking()));
  EXPECT_EQ(chunks_[0].problems.at(0).code, "record.large");
  EXPECT_EQ(chunks_[0].body, "{}\n");
}

TEST_F(Chunks, mapped_json_keeps_the_digits_of_its_numbers) {
  MappingOptions options;
  options.subject = "user.id";
  options.maps = {"spent=a.b", "active=on", "tags=t", "at=seen"};
  ASSERT_TRUE(write_file(path_, R"({"user":{"id":7},"a.b":12345678901234.5670,"on":"yes","t":["x"],"seen":""})"));
  ASSERT_TRUE(read_ndjson_chunks(path_, profile(), options, taking()));
  EXPECT_EQ(chunks_[0].body, R"({"subject":"7","spent":12345678901234.5670,"active":true,"tags":["x"],"at":null})"
                             "\n");
}

TEST_F(Chunks, totals_in_other_languages_are_known_by_those_above) {
  const auto last_is_total = [this](std::string_view rows) {
    EXPECT_TRUE(read("subject,spent\n" + std::string(rows)));
    return !chunks_[0].problems.empty() && chunks_[0].problems.back().code == "cli.import.total";
  };
  for (const char* word :
       {"Ergebnis", "Итог", "総計", "汇总", "총합계", "Summa", "Toplam", "Celkem", "Összesen", "Łącznie:"}) {
    EXPECT_TRUE(last_is_total("a-1,5\na-2,2\n" + std::string(word) + ",7\n")) << word;
  }
  EXPECT_TRUE(last_is_total("ann,5.5\nbob,2\nSumma,7.5\n"));
  EXPECT_FALSE(last_is_total("ann,5.5\nbob,2\nSumma,3\n")) << "it is a name";
  for (const char* word : {"ann Total", "ann Ergebnis", "Total ann"}) {
    EXPECT_TRUE(last_is_total("ann,5.5\nann,2\n" + std::string(word) + ",7.5\n")) << word;
    EXPECT_FALSE(last_is_total("bob,5.5\n" + std::string(word) + ",7.5\n")) << word;
  }
}

TEST_F(Chunks, numbers_with_a_fraction_in_a_text_are_told) {
  EXPECT_EQ(read("subject,email\n1,10001.0\n2,\n3,12.0\n")->oddities.fractions.at("email"), 1u);
}

TEST_F(Chunks, ids_that_differ_by_case_alone_are_found) {
  const auto alike = [this](std::string_view rows) { return read("subject,email\n" + std::string(rows))->alike; };
  const Ids::Alike found = alike("Ann,a\nbob,b\nann,c\nBob,d\nbob ,e\n");
  EXPECT_EQ(found.ids, 4u);
  EXPECT_TRUE(found.rows == std::pair(std::uint64_t{2}, std::uint64_t{4}) ||
              found.rows == std::pair(std::uint64_t{3}, std::uint64_t{5}));
  EXPECT_EQ(alike("ann,a\nann ,b\nZo\u00EB,c\nZoe\u0308,d\n").ids, 0u) << "one subject each";
}

TEST_F(Chunks, texts_are_read_in_the_encoding_that_they_show) {
  const std::string clean = "subject,email\n1,Zo\u00EB\n";
  const std::string wide("s\0u\0b\0j\0e\0c\0t\0,\0e\0m\0a\0i\0l\0\n\0001\0,\0Z\0o\0\xEB\0\n\0", 40);
  EXPECT_EQ(sent("\xFF\xFE" + wide), clean);
  EXPECT_NE(sent(wide).find("--encoding utf-16le"), std::string::npos);
  std::string turned = wide;
  for (std::size_t i = 0; i + 1 < turned.size(); i += 2) std::swap(turned[i], turned[i + 1]);
  EXPECT_EQ(sent("\xFE\xFF" + turned), clean);
  MappingOptions options;
  options.encoding = "utf-16be";
  EXPECT_EQ(sent(turned, options), clean);
  options.encoding = "windows-1252";
  EXPECT_EQ(sent("subject,email\n1,Zo\xEB\n", options), clean);
  EXPECT_EQ(sent("\xEF\xBB\xBF" + clean, options), clean) << "a mark says what the file is";
  options.encoding = "nonsense";
  EXPECT_NE(sent(clean, options).find("[cli.import.encoding]"), std::string::npos);
}

TEST_F(Chunks, a_file_in_another_encoding_is_refused_whole) {
  const std::string rows(600'000, 'x');  // so that the odd byte comes pieces later
  for (const auto& [odd, line] : {std::pair("2,Zo\xEB\n", 3), {"2,\u00EB\n3,Zo\xEB\n", 4}, {"2,Zo\xC3", 3}}) {
    const Error refused = read("subject,email\n1," + rows + "\n" + odd).error();
    EXPECT_EQ(refused.where, path_ + ":line " + std::to_string(line));
    EXPECT_NE(refused.what.find("--encoding windows-1252"), std::string::npos) << refused.what;
    EXPECT_TRUE(chunks_.empty());
  }
  std::string letters = "subject,email\n1,";
  while (letters.size() < rows.size()) letters += "\U0001F600\u20AC";
  EXPECT_EQ(sent(letters + "\n"), letters + "\n") << "pieces end within characters";
}

TEST_F(Chunks, json_over_several_lines_becomes_a_value_a_line) {
  const auto read_json = [this](std::string_view content) {
    EXPECT_TRUE(write_file(path_, content));
    chunks_.clear();
    return read_ndjson_chunks(path_, profile(), {}, taking());
  };
  const std::string clean = "{\"subject\": \"1\", \"tags\": [\"]}\\\"\"]}\n{\"subject\": \"2\"}\n";
  std::string array = "[\n" + clean + "]\n";
  array.replace(array.find("}\n{"), 3, "},\n{");
  for (const std::string& written : {clean, array, "\xEF\xBB\xBF" + array}) {
    ASSERT_TRUE(read_json(written)) << written;
    EXPECT_EQ(chunks_[0].body, clean) << written;
  }
  EXPECT_EQ(chunks_[0].rows, (std::vector<std::uint64_t>{2, 3}));
  ASSERT_TRUE(read_json("{\n  \"subject\": \"1\",\n  \"tags\": []\n}\n{\n  \"subject\": \"2\"\n}"));
  EXPECT_EQ(chunks_[0].body, "{   \"subject\": \"1\",   \"tags\": [] }\n{   \"subject\": \"2\" }\n");
  EXPECT_EQ(chunks_[0].rows, (std::vector<std::uint64_t>{1, 5}));
  for (const char* cut : {"[{\"subject\": \"1\"}", "[{\"subject\": \"1\"}, {\"sub", "[{\"subject\": \"1\"}] x"}) {
    const auto broken = read_json(cut);
    ASSERT_TRUE(broken && broken->broken) << cut;
    EXPECT_EQ(broken->broken->slug, "cli.import.json");
    EXPECT_EQ(broken->rows, 1u) << cut;
  }
  ASSERT_TRUE(read_json("{\"subject\": \"1\"\n{\"subject\": \"2\"}\n"));
  EXPECT_EQ(chunks_[0].rows.size(), 2u) << "a line that is cut short spoils no other";
}

TEST_F(Chunks, json_is_looked_at_as_a_table_is) {
  ASSERT_TRUE(write_file(path_,
                         "{\"subject\": \"Ann\", \"birthdate\": \"2999-01-01\"}\n{\"subject\": \"ann\", "
                         "\"birthdate\": \"1990-01-01\"}\n"));
  agreement::Collection collection = profile();
  collection.fields[1].category = "user.demographic.date_of_birth";
  const auto told = read_ndjson_chunks(path_, collection, {}, taking());
  ASSERT_TRUE(told);
  EXPECT_EQ(told->oddities.births.at("birthdate"), 1u);
  EXPECT_EQ(told->alike.ids, 2u);
}

TEST_F(Chunks, elements_that_share_a_line_are_counted) {
  const auto rows = [this](std::string_view content) {
    EXPECT_TRUE(write_file(path_, content));
    chunks_.clear();
    EXPECT_TRUE(read_ndjson_chunks(path_, profile(), {}, taking()));
    return chunks_[0].rows;
  };
  using Rows = std::vector<std::uint64_t>;
  EXPECT_EQ(rows("[{\"subject\": \"1\"}, {\"subject\": \"2\"}, {\"subject\": \"3\"}]"), (Rows{1, 2, 3}));
  EXPECT_EQ(rows("\n[\n{\"subject\": \"1\"}, {\"subject\": \"2\"}]"), (Rows{1, 2}));
  EXPECT_EQ(rows("[{\"subject\": \"1\"},\n{\"subject\": \"2\"}]"), (Rows{1, 2}));
  EXPECT_EQ(rows("[\n{\"subject\": \"1\"},\n{\"subject\": \"2\"}]"), (Rows{2, 3}));
}

TEST_F(Chunks, dates_that_pandas_counts_in_json_are_read) {
  const auto collection = profile();
  const auto converted = [&](const char* object, const std::vector<std::string>& formats) {
    MappingOptions options;
    options.formats = formats;
    auto mapper = JsonMapper::create(collection, options);
    if (!mapper) return mapper.error().text();
    std::string row;
    const std::vector<Error> faults = mapper->append(object, row);
    return faults.empty() ? row.substr(0, row.size() - 1) : faults.front().text();
  };
  const std::vector<std::string> formats{"birthdate=unix-ms", "at=unix-ms"};
  EXPECT_EQ(
      converted(
          R"({"email":"a\"birthdate\":5", "birthdate" : 638928000000 ,"spent":12345678901234567,"at":1797847200000})",
          formats),
      R"({"email":"a\"birthdate\":5","birthdate":"1990-04-01","spent":12345678901234567,"at":"2026-12-21T10:00:00.000Z"})");
  for (const char* as_it_is : {R"({"birthdate":null})", R"({"birthdate":"1990-04-01"})", R"({"tags":["birthdate",5]})",
                               "{", R"({"birthdate")", R"({"birthdate":)", R"({"birthdate":]})", "", "7", R"({"a\)"})
    EXPECT_EQ(converted(as_it_is, formats), as_it_is);
  EXPECT_NE(converted(R"({"at":1797847200})", formats).find("at=unix to read"), std::string::npos);
  EXPECT_EQ(converted(R"({"birthdate":"1.4.1990"})", {"birthdate=D.M.YYYY"}), R"({"birthdate":"1990-04-01"})");
  EXPECT_NE(converted("{}", {"email=unix"}).find("[cli.import.format]"), std::string::npos);
  ASSERT_TRUE(write_file(path_, "{\"subject\":\"1\",\"at\":5000000000}\n{\"subject\":\"2\",\"at\":1797847200000}\n"));
  MappingOptions options;
  options.formats = formats;
  ASSERT_TRUE(read_ndjson_chunks(path_, collection, options, taking()));
  EXPECT_EQ(chunks_[0].rejected, 1u);
  EXPECT_EQ(chunks_[0].problems.at(0).row, 1u);
  EXPECT_EQ(chunks_[0].rows, std::vector<std::uint64_t>{2});
}

TEST_F(Chunks, what_a_pipe_showed_too_late_is_told) {
  const auto piped = [this](std::string_view content, const MappingOptions& options = {}) {
    int ends[2];
    EXPECT_EQ(::pipe(ends), 0);
    std::jthread writer([&, into = ends[1]] {
      for (std::string_view rest = content; !rest.empty();) {
        rest.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(::write(into, rest.data(), rest.size()), 0)));
      }
      ::close(into);
    });
    chunks_.clear();
    auto read_all = read_csv_chunks("/dev/fd/" + std::to_string(ends[0]), profile(), options, taking());
    ::close(ends[0]);
    EXPECT_TRUE(read_all) << read_all.error().text();
    return read_all->suspects;
  };
  const auto table = [](std::string_view column, std::string_view cell, std::string_view last) {
    std::string out = "subject,email," + std::string(column) + "\n";
    for (int i = 0; i < 400; ++i)
      out += std::to_string(i) + "," + std::string(12'000, 'x') + "," + std::string(cell) + "\n";
    return out + "last,x," + std::string(last) + "\n";
  };
  MappingOptions options;
  options.formats = {"birthdate=M/D/YYYY"};
  auto suspects = piped(table("birthdate", "03/04/1990", "25/04/1990"), options);
  ASSERT_EQ(suspects.size(), 1u);
  EXPECT_EQ(suspects[0].values, 400u);
  EXPECT_EQ(suspects[0].row, 402u);
  EXPECT_EQ(suspects[0].option, "--date-format birthdate=D/M/YYYY");
  EXPECT_TRUE(piped(table("birthdate", "03/04/1990", "04/25/1990"), options).empty());
  EXPECT_TRUE(piped("subject,birthdate\n1,03/04/1990\n2,25/04/1990\n", options).empty());
  EXPECT_EQ(chunks_[0].rejected, 2u) << "the begin is looked through first";
  suspects = piped(table("birthdate", "1990-05-04", "1990-13-04"));
  ASSERT_EQ(suspects.size(), 1u);
  EXPECT_EQ(suspects[0].option, "--date-format birthdate=YYYY-D-M");
  EXPECT_TRUE(piped(table("spent", "1.200", "\"1.234,50\"")).empty());
  EXPECT_GT(chunks_[0].rejected, 0u) << "nothing had shown the sign";
  suspects = piped(table("birthdate", "03/04/1990", "04/25/1990").insert(24, "a,x,25/04/1990\n"));
  EXPECT_EQ(suspects.at(0).values, 400u) << "the order that the begin showed is contradicted";
  options.formats.clear();
  options.writing.decimal = ".";
  suspects = piped(table("spent", "1.200", "\"1.234,50\""), options);
  ASSERT_EQ(suspects.size(), 1u);
  EXPECT_EQ(suspects[0].option, "--decimal ,");
}

TEST_F(Chunks, lines_and_notes_of_a_printed_table_are_no_rows) {
  const std::string clean = "subject,email\n1,a\n";
  for (const char* written : {"subject,email\n-------,-----\n1,a\n", "|subject|email|\n|---|:--|\n|1|a|\n",
                              "| subject | email |\n|---|:--|\n| 1 | a |\n"})
    EXPECT_EQ(sent(written), clean) << written;
  for (const char* below : {"End of report", "(1 row affected)", "Insgesamt", "Total: 1", "-", "---"}) {
    EXPECT_EQ(sent("subject,email\n1,a\n" + std::string(below) + ",x\n"), clean) << below;
    EXPECT_EQ(chunks_[0].rejected, 1u) << below;
  }
  std::string many = "subject,email\n";
  for (int i = 0; i < 50; ++i) many += std::to_string(i) + ",a\n";
  EXPECT_EQ(read(many + "Stand vom Montag,x\n")->unlike.row, 52u);
  EXPECT_EQ(read("subject,email\nAnn Lee,a\nBob Ray,b\n")->unlike.ids, 0u);
}

TEST_F(Chunks, warnings_are_of_rows_that_are_handed_on) {
  const auto told = read("subject,email,active\n1,5.5E+15,perhaps\n1-Jan,a,\n\"1,002\",M\uFFFDller,\nM\uFFFD,b,\n",
                         with_literal_ids());
  ASSERT_TRUE(told);
  EXPECT_TRUE(told->oddities.damaged.empty());
  EXPECT_EQ(told->oddities.days.at("subject"), 1u);
  EXPECT_EQ(told->oddities.thousands.at("subject"), 1u);
  EXPECT_EQ(told->oddities.misread.at("email"), 1u);
  EXPECT_EQ(told->oddities.misread.at("subject"), 1u);
}

TEST_F(Chunks, a_list_with_another_separator_is_told) {
  MappingOptions options;
  options.writing.list_separator = ",";
  auto told = read("subject,tags\n1,a|b\n2,c\n", options);
  EXPECT_EQ(told->oddities.lists.at("tags").sign, '|');
  options.writing.list_separator = "|";
  told = read("subject,tags\n1,a|b\n2,\"Lee, Ann\"\n", options);
  EXPECT_TRUE(told->oddities.lists.empty()) << "a comma may belong to a text";
}

TEST(RowMapper, a_format_that_lacks_a_part_is_told_with_it) {
  MappingOptions options;
  options.formats = {"at=M/D/YYYY h:mm"};
  const std::string told = mapped({"subject", "at"}, {"1", "12/21/2026 10:05 PM"}, options);
  EXPECT_NE(told.find("--date-format \"at=M/D/YYYY h:mm a\" reads this format"), std::string::npos) << told;
  options.formats = {"birthdate=D/M/YYYY"};
  const std::string other = mapped({"subject", "birthdate"}, {"1", "1990-04-01"}, options);
  EXPECT_EQ(other.find("--date-format"), std::string::npos) << "no one format reads such a column: " << other;
}

TEST(RowMapper, names_and_formats_may_have_a_comma) {
  MappingOptions options;
  options.maps = {"email=Name", " full", "at=Seen"};  // as an option is taken apart
  options.formats = {"at=M/D/YYYY", " h:mm:ss a"};
  options.writing.zone = *Zone::parse("UTC");
  EXPECT_EQ(mapped({"subject", "Name, full", "Seen"}, {"1", "x", "12/21/2026, 10:05:00 PM"}, options),
            "subject,email,at\n1,x,2026-12-21T22:05:00Z\n");
  options = {};
  options.only = {"email", "no", "x"};
  EXPECT_NE(mapped({"subject", "email", "no,x"}, {"1", "x", ""}, options).find("[cli.import.field]"),
            std::string::npos);
}

TEST_F(Chunks, rows_before_a_break_are_handed_on_and_the_break_is_told) {
  for (const char* rest : {"3,a\"b\n4,x\n", "3,\"open\n4,x\n"}) {
    const auto broken = read(std::string("subject,email\n1,x\n2\n") + rest);
    ASSERT_TRUE(broken) << broken.error().text();
    ASSERT_TRUE(broken->broken) << rest;
    EXPECT_EQ(broken->broken->slug, "cli.import.csv");
    EXPECT_EQ(broken->broken->where, path_ + ":row 4");
    EXPECT_EQ(broken->rows, 2u);
    ASSERT_EQ(chunks_.size(), 1u);
    EXPECT_EQ(chunks_[0].body, "subject,email\n1,x\n");
    EXPECT_EQ(chunks_[0].problems.size(), 1u);
  }
  const auto whole = read("subject,email\n1,x\n");
  ASSERT_TRUE(whole);
  EXPECT_FALSE(whole->broken);
}

TEST_F(Chunks, a_long_file_is_cut_into_numbered_chunks) {
  std::string content = "subject,email\n";
  const std::vector<std::size_t> sizes{
      kFirstChunkRows, 2 * kFirstChunkRows, 4 * kFirstChunkRows, 8 * kFirstChunkRows, kChunkRows, kChunkRows, 10};
  for (std::size_t i = 0; i < std::accumulate(sizes.begin(), sizes.end(), std::size_t{0}); ++i) {
    content += std::to_string(i) + ",x\n";
  }
  ASSERT_TRUE(read(content));
  ASSERT_EQ(chunks_.size(), sizes.size());
  for (std::size_t i = 0, row = 2; i < sizes.size(); row += sizes[i++]) {  // the header is row 1
    EXPECT_EQ(chunks_[i].number, i);
    EXPECT_EQ(chunks_[i].rows.size(), sizes[i]);
    EXPECT_EQ(chunks_[i].rows.front(), row);
  }
  EXPECT_EQ(chunks_.back().file_bytes, content.size());
}

}  // namespace
}  // namespace holdfast::importer
