#include "workload/databases/dump_readers.h"

#include <algorithm>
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

/// The dump programs print six digits of a FLOAT, but all decimals of a FLOAT(M,D).
bool defines_float(ByteView line) {
  if (!line.starts_with("  `")) return false;
  const ByteView type = line.substr(std::min(line.find("` "), line.size()));
  return type.starts_with("` float") && !type.starts_with("` float(");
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
    if (!rows_) {
      // The statement has no line feed, so that psql's line numbers stay true.
      if (is_start && take_statement(part) && adapted) *adapted += kSetSearchPath;
    } else if (is_start && part == "\\.\n") {
      rows_ = nullptr;
      table_.clear();
    } else {
      if (is_start) ++*rows_;
      if (!summed_) return;
      summed_->add_to_row(part);
      if (part.back() == '\n') summed_->end_row();
    }
  });
}

bool PostgresDumpReader::take_statement(ByteView line) {
  if (line == "SELECT pg_catalog.set_config('search_path', '', false);\n") lacks_search_path_ = true;
  if (line.starts_with("-- Holdfast: ")) settings_ = line;
  if (line.starts_with("-- Dumped from database version ")) version_ = line;
  if (!table_.empty() && line.starts_with("-- load via partition root ")) {
    redistributed_.emplace(database_, table_);
    root_ = to_plain(text_between(line, " root ", "\n").value_or(""));
  }
  if (!table_.empty() && !line.starts_with("--") && line.ends_with(" FROM stdin;\n")) {
    rows_ = &tables_[database_][table_];
    if (sums_values_) {
      summed_ = &values_[database_ + ": " + (root_.empty() ? table_ : std::exchange(root_, {}))];
      // A restore can change the order of inherited columns.
      summed_->notation = settings_ + version_ + std::string(line);
    }
  }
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
    if (is_start && defines_float(part)) has_float_ = true;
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
  if (line.starts_with("-- Holdfast: broken ")) {
    broken_.insert(to_plain(text_between(line, "broken ", "\n").value_or("")));
  } else if (line.starts_with("-- Holdfast: ") && line.ends_with(" unlocked\n")) {
    is_unlocked_ = true;
  }
  if (line == "-- Holdfast: one transaction\n") has_one_transaction_ = true;
  if (line.starts_with("-- Server version")) version_ = line;
  if (line.starts_with("USE `")) tables_[database_ = name_in_backticks(line)];
  if (line.starts_with("CREATE TABLE ")) choose_table(line, "dump program");
  if (line.starts_with("-- Holdfast: exact rows of ")) choose_table(line, "exact");
  if (rows_ == nullptr) return;
  if (defines_float(line)) has_float_ = true;
  if (line.starts_with("  `") && line.find(" GENERATED ALWAYS AS ") != ByteView::npos) summed_->is_computed = true;
  if (!line.starts_with("INSERT INTO `")) return;
  summed_->is_rounded = has_float_;
  is_in_insert_ = counts_rows_;
}

void SavedMysqlReader::choose_table(ByteView line, const char* writer) {
  const std::string table = name_in_backticks(line);
  rows_ = &tables_[database_][table];
  summed_ = &values_[database_ + ": " + table];
  summed_->notation = version_ + writer;
  has_float_ = false;
}

/// A row follows VALUES or a comma. The list of columns follows the table's name.
void SavedMysqlReader::count_rows(ByteView part) {
  const char* row = part.data();
  const char* const end = row + part.size();
  for (const char* at = row; at != end; ++at) {
    const char each = *at;
    if (is_escaped_) {
      is_escaped_ = false;
    } else if (quote_ != 0) {
      is_escaped_ = each == '\\' && quote_ != '`';
      if (each == quote_) quote_ = 0;
    } else if (each != ' ' && each != '\n') {
      if (each == '\'' || each == '`') quote_ = each;
      if (each == '(' && (last_ == 'S' || last_ == ',')) {
        ++*rows_;
        row = at;
        is_in_row_ = true;
      }
      if (each == ')' && std::exchange(is_in_row_, false)) {
        summed_->add_to_row({row, at});
        summed_->end_row();
      }
      if (each == ';') is_in_insert_ = false;
      last_ = each;
    }
  }
  if (is_in_row_) summed_->add_to_row({row, end});
}

}  // namespace holdfast::workload
