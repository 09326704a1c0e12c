#include "workload/databases/dump_readers.h"

#include <optional>
#include <utility>

#include "base/plain.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kDumpLineBytesMax = 256U << 10;

/// The text between two marks; nothing if one is missing.
std::optional<ByteView> text_between(ByteView line, ByteView before, ByteView after) {
  const std::size_t start = line.find(before);
  const std::size_t end = start == ByteView::npos ? start : line.find(after, start + before.size());
  if (end == ByteView::npos) return {};
  return line.substr(start + before.size(), end - start - before.size());
}

/// The name in the first backticks of a line. A backtick within it is doubled.
std::string name_in_backticks(ByteView line) {
  std::string out;
  for (std::size_t at = line.find('`') + 1; at < line.size(); ++at) {
    if (line[at] == '`' && !line.substr(at).starts_with("``")) break;
    if (line[at] == '`') ++at;
    out += line[at];
  }
  return to_plain(out);
}

}  // namespace

void LineSplitter::add(ByteView bytes, const OnPart& on_part) {
  while (!bytes.empty()) {
    const std::size_t end = bytes.find('\n');
    const bool ends_line = end != ByteView::npos;
    ByteView part = ends_line ? bytes.substr(0, end + 1) : bytes;
    bytes.remove_prefix(part.size());
    if (!ends_line || !pending_.empty()) part = pending_.append(part);
    if (!ends_line && part.size() < kDumpLineBytesMax) return;
    on_part(part, is_start_);
    is_start_ = ends_line;
    pending_.clear();
  }
}

void PostgresDumpReader::add(ByteView bytes, Bytes* adapted) {
  lines_.add(bytes, [this, adapted](ByteView part, bool is_start) {
    if (adapted) *adapted += part;
    if (!is_start) return;
    if (!rows_) {
      // The statement has no line feed, so that psql's line numbers stay true.
      if (take_statement(part) && adapted) *adapted += kSetSearchPath;
    } else if (part == "\\.\n") {
      rows_ = nullptr;
      table_.clear();
    } else {
      ++*rows_;
    }
  });
}

bool PostgresDumpReader::take_statement(ByteView line) {
  if (line == "SELECT pg_catalog.set_config('search_path', '', false);\n") lacks_search_path_ = true;
  if (!table_.empty() && line.starts_with("-- load via partition root ")) redistributed_.emplace(database_, table_);
  if (!table_.empty() && !line.starts_with("--") && line.ends_with(" FROM stdin;\n"))
    rows_ = &tables_[database_][table_];
  if (!line.starts_with("-- Name: ") && !line.starts_with("-- Data for Name: ")) return false;
  const auto name = text_between(line, "Name: ", "; Type: "), type = text_between(line, "; Type: ", "; Schema: ");
  const auto schema = text_between(line, "; Schema: ", "; Owner: ");
  if (!name || !type || !schema) return false;
  if (type == "DATABASE") tables_[database_ = to_plain(*name)];
  table_ = type == "TABLE DATA" ? to_plain(*schema) + "." + to_plain(*name) : "";
  // The schemas come first, and must exist by then.
  const bool is_of_schema = type == "SCHEMA" || type == "COMMENT" || type == "SECURITY LABEL" || type == "ACL";
  return !is_of_schema && std::exchange(lacks_search_path_, false);
}

Tables PostgresDumpReader::counted_tables() const {
  Tables out = tables_;
  for (const auto& [database, table] : redistributed_) out[database].erase(table);
  return out;
}

void MysqlDumpReader::add(ByteView bytes) {
  lines_.add(bytes, [this](ByteView part, bool is_start) {
    if (is_start) is_comment_ = part.starts_with("--");
    if (!is_comment_) digest_.add(part);
    if (is_start && part.starts_with("/*!40101 SET @OLD_CHARACTER_SET_CLIENT=")) ++headers_;
    if (!is_start || !part.starts_with("CREATE ")) return;
    has_begun_ = true;
    if (const auto name = text_between(part, "`", "`"); name && part.starts_with("CREATE TABLE "))
      tables_.emplace(*name);
  });
}

void SavedMysqlReader::add(ByteView bytes) {
  lines_.add(bytes, [this](ByteView part, bool is_start) {
    if (is_start && !is_in_insert_) take_statement(part);
    if (is_in_insert_) count_rows(part);
  });
}

void SavedMysqlReader::take_statement(ByteView line) {
  if (line.starts_with("DELIMITER ;")) is_in_routine_ = line.starts_with("DELIMITER ;;");
  if (is_in_routine_) return;
  if (line == "-- Holdfast: MySQL 1 unlocked\n") is_unlocked_ = true;
  if (line.starts_with("USE `")) tables_[database_ = name_in_backticks(line)];
  if (line.starts_with("CREATE TABLE ")) rows_ = &tables_[database_][name_in_backticks(line)];
  is_in_insert_ = counts_rows_ && rows_ != nullptr && line.starts_with("INSERT INTO `");
}

/// A row follows VALUES or a comma. The list of columns follows the table's name.
void SavedMysqlReader::count_rows(ByteView part) {
  for (const char each : part) {
    if (std::exchange(is_escaped_, false)) continue;
    if (quote_ != 0) {
      is_escaped_ = each == '\\' && quote_ != '`';
      if (each == quote_) quote_ = 0;
    } else if (each != ' ' && each != '\n') {
      if (each == '\'' || each == '`') quote_ = each;
      if (each == '(' && (last_ == 'S' || last_ == ',')) ++*rows_;
      if (each == ';') is_in_insert_ = false;
      last_ = each;
    }
  }
}

}  // namespace holdfast::workload
