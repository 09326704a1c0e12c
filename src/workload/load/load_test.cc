#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "workload/filter/tar_reader.h"
#include "workload/load/load_plan.h"
#include "workload/load/tar_input.h"

namespace holdfast::workload {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::string postgres_dump_of(const std::string& statements) {
  return "--\n-- PostgreSQL database dump\n" + statements + "-- PostgreSQL database dump complete\n";
}

class Load : public testing::Test {
 protected:
  void shell(const std::string& script) {
    ASSERT_TRUE(run_command({{"/bin/sh", "-ec", "cd \"$0\"; " + script, folder.path()}}));
  }
  std::unique_ptr<InputFile> input(const std::string& content) {
    std::ofstream(path) << content;
    return InputFile::open(path, count).value();
  }
  Result<LoadPlan> plan(const std::string& volume, const std::string& suffix = "") {
    sealed::WorkloadSpec spec;
    spec.containers.push_back(
        {.name = "app", .image = {}, .volumes = {{"/www", "uploads"}, {"/var/lib/postgresql", "db"}}});
    return plan_load(spec, parse_load_options({volume + "=" + path + suffix}).value().front(), count);
  }
  std::string refusal(const std::string& volume, const std::string& suffix = "") {
    const Result<LoadPlan> planned = plan(volume, suffix);
    return planned ? "" : planned.error().what;
  }
  std::vector<std::string> members(const std::string& suffix = "") {
    std::vector<std::string> out;
    const auto note = [&out](const TarMember& each) {
      out.push_back(each.name + each.link);
      return Result<void>();
    };
    TarReader reader(note, sink);
    EXPECT_TRUE(copy_tar(*InputFile::open(path, count).value(), plan("uploads", suffix).value().folder,
                         [&reader](ByteView bytes) { return reader.add(bytes); }));
    return out;
  }

 public:
  TemporaryFolder folder = TemporaryFolder::create(testing::TempDir()).value();
  std::string path = folder.path() + "/in", written;
  ReadCount count = 0;
  ByteSink sink = [this](ByteView bytes) {
    written += bytes;
    return Result<void>();
  };
};

TEST_F(Load, RemovesATopFolderOnlyIfItStandsForTheVolume) {
  shell("mkdir -p www/2024; echo >www/2024/é; ln www/2024/é www/b; touch ._www");
  for (const std::string made : {"-cf in -C www .", "--format=pax -czf in ._www www", "-cJPf in \"$PWD/www\""}) {
    shell("tar --sort=name " + made);
    EXPECT_THAT(members(), ElementsAre(".", "./2024", "./2024/é", "./b./2024/é")) << made;
  }
  shell("tar -cf in -C www 2024");
  EXPECT_THAT(refusal("uploads"), HasSubstr("Append ':2024'"));
  EXPECT_THAT(members(":2024/"), ElementsAre(".", "./é"));
  EXPECT_THAT(members(":."), ElementsAre(".", "./2024", "./2024/é"));
  EXPECT_THAT(refusal("uploads", ":2025"), HasSubstr("no files"));
}

TEST_F(Load, RefusesATarFileThatIsCutAnywhere) {
  shell("mkdir www; head -c 2048 /dev/zero >www/a; echo >www/" + std::string(150, 'b'));
  for (const std::string options : {"", "--format=pax", "-z", "-J"}) {
    shell("tar -b1 -cf in " + options + " www");
    ASSERT_EQ(refusal("uploads"), "");
    const std::size_t step = options.size() == 2 ? 7 : 512;
    for (std::size_t size = std::filesystem::file_size(path) - step; size > 16; size -= step) {
      std::filesystem::resize_file(path, size);
      ASSERT_THAT(refusal("uploads"), HasSubstr("cut short")) << options << " " << size;
    }
  }
}

TEST_F(Load, ReadsZstdWithALongWindowAndRefusesItIfItIsCut) {
  // One frame with a window of 2 GiB and one raw block (RFC 8878, 3.1.1), which zstd --long=31 writes to a pipe.
  const std::string frame = std::string("\x28\xb5\x2f\xfd\x00\xa8\x21\x00\x00", 9) + "rows";
  EXPECT_EQ(input(frame + frame)->read().value(), "rowsrows");
  for (const std::string& damaged : {frame + frame.substr(0, 11), frame + "other"}) {
    std::ofstream(path) << damaged;
    const auto opened = InputFile::open(path, count);
    EXPECT_FALSE(opened && (*opened)->read());
  }
}

TEST_F(Load, NamesWhatIsWrongWithAnInput) {
  for (const auto& [script, cause] :
       std::vector<std::pair<std::string, std::string>>{{":", "No such file"},
                                                        {": >in", "is empty"},
                                                        {": | gzip >in", "is empty"},
                                                        {"mkfifo in", "a pipe"},
                                                        {"mkdir in", "no files"},
                                                        {"printf '\\377\\376-' >in", "UTF-16"},
                                                        {"echo PK >in", "ZIP"},
                                                        {"echo text >in", "a folder or a tar"},
                                                        {"echo '-- MySQL dump' >in", "no 'restore'"},
                                                        {"mkdir a; tar -cPf in a/../a", "'..'"}}) {
    shell("rm -rf in; " + script);
    EXPECT_THAT(refusal("uploads"), HasSubstr(cause)) << script;
  }
  input(postgres_dump_of("CREATE TABLE t ();\n"));
  EXPECT_THAT(refusal("db"), HasSubstr("--schema-only"));
  EXPECT_THAT(refusal("uploads"), HasSubstr("name the database's volume"));
  EXPECT_THAT(refusal("uplods"), HasSubstr("db, uploads"));
}

TEST_F(Load, TakesADataFolderOnlyWhereTheServerLooks) {
  for (const std::string place : {"data", "18/docker", ".", "old/data", "_data"}) {
    shell("rm -rf in db; mkdir -p in/" + place + "/global");
    shell("touch in/" + place + "/global/pg_control");
    const bool is_right = place == "data" || place == "18/docker";
    EXPECT_EQ(plan("db", "/").has_value(), is_right) << place;
    shell("mv in db; tar -cf in db");
    EXPECT_EQ(plan("db").has_value(), is_right) << place;
  }
}

TEST_F(Load, NoticesAFolderThatChanges) {
  shell("mkdir -p in/a; echo >in/a/b");
  const LoadPlan planned = plan("uploads").value();
  EXPECT_TRUE(require_unchanged(planned));
  shell("echo >>in/a/b");
  EXPECT_FALSE(require_unchanged(planned));
}

TEST_F(Load, LeavesDataAloneThatLooksLikeSql) {
  const std::string data = "\nDROP TABLE t;\n\\connect x\n-- PostgreSQL database dump complete\nGRANT x TO y;\n";
  const std::string dump =
      postgres_dump_of("COPY t (a) FROM stdin;" + data + "'\n\\.\nINSERT INTO t VALUES ('it''s;\r" + data +
                       "');\nCREATE FUNCTION f() AS $_$ $$;" + data + "$_$;\n");
  EXPECT_TRUE(copy_postgres_script(*input(dump), false, sink).value().used_roles.empty());
  EXPECT_EQ(written, dump);
  for (std::size_t end = dump.find('\n', 4) + 1; end < dump.size(); end = dump.find('\n', end) + 1)
    EXPECT_FALSE(copy_postgres_script(*input(dump.substr(0, end)), false, sink)) << end;
}

TEST_F(Load, UndoesATerminalInLinesOfAnyLength) {
  for (std::size_t size = InputFile::kChunkBytes - 4; size < InputFile::kChunkBytes + 2; ++size) {
    const std::string row(size, 'x');
    const auto in = input("mysqldump: [Warning] Using a password\r\n--\r\n" + row + "\r\r\nend");
    ASSERT_TRUE(for_each_dump_line(*in, [this](DumpLine line) { return sink(line.text); }));
    EXPECT_TRUE(std::exchange(written, {}) == "--\n" + row + "\r\nend") << size;
  }
}

TEST_F(Load, SendsACompleteMysqlDumpToTheChosenDatabase) {
  const std::string dump =
      "-- MariaDB dump\nCREATE DATABASE `old`;\nUSE `old`;\nCREATE TABLE t;\nINSERT t;\n"
      "SET @@GLOBAL.GTID_PURGED='a,\nb';\nUSE `mysql`;\nDROP TABLE user;\nUSE `old`;\n";
  EXPECT_THAT(copy_mysql_dump(*input(dump + "-- Dump completed"), "new", sink).value().databases, ElementsAre("old"));
  EXPECT_EQ(written, "USE `new`;\n-- MariaDB dump\n\n\nCREATE TABLE t;\nINSERT t;\n\n\n\n\n\n-- Dump completed");
  EXPECT_FALSE(copy_mysql_dump(*input(dump), "", sink));
}

TEST_F(Load, AdaptsTheDefinitionsOfAMysqlDumpAndNoRow) {
  const std::string start = "-- Host: db    Database: old\n";
  const std::string rows = "INSERT INTO `t` VALUES\n('`old`.`t`\nCREATE DEFINER=`web`@`a b` ');\n";
  const std::string dump = "/*!999999\\- enable the sandbox mode */\n/*M!999999\\- enable the sandbox mode */\n" +
                           start + "CREATE TABLE `t` (n int DEFAULT nextval(`old`.`s`));\n" + rows +
                           "ALTER DATABASE `old` CHARACTER SET latin1 ;\n"
                           "/*!50003 SET sql_mode = 'NO_AUTO_CREATE_USER,ANSI' */ ;\nDELIMITER ;;\n"
                           "CREATE DEFINER=`web`@`a b` PROCEDURE p()\nINSERT INTO `old`.t TABLE old.u ;;\n";
  const MysqlDump found = copy_mysql_dump(*input(dump), "new", sink, {{"`web`@`a b`", "`shop`@`%`"}}).value();
  EXPECT_THAT(found.definers, ElementsAre("`web`@`a b`"));
  EXPECT_TRUE(found.names_database);
  EXPECT_EQ(written, "USE `new`;\n\n\n" + start + "CREATE TABLE `t` (n int DEFAULT nextval(`new`.`s`));\n" + rows +
                         "ALTER DATABASE `new` CHARACTER SET latin1 ;\n"
                         "/*!50003 SET sql_mode = 'ANSI' */ ;\nDELIMITER ;;\n"
                         "CREATE DEFINER=`shop`@`%` PROCEDURE p()\nINSERT INTO `new`.t TABLE old.u ;;\n");
}

}  // namespace
}  // namespace holdfast::workload
