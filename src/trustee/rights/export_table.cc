#include "trustee/rights/export_table.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>

#include "base/json.h"

namespace holdfast::trustee {
namespace {

bool is_signed_number(std::string_view text) {
  if (!text.starts_with('+') && !text.starts_with('-')) return false;
  text.remove_prefix(std::min(text.find_first_not_of("0123456789 ().,/-", 1), text.size()));
  if (text.empty()) return true;
  if (text.front() != 'e' && text.front() != 'E') return false;
  text.remove_prefix(text.substr(1).starts_with('+') || text.substr(1).starts_with('-') ? 2 : 1);
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

bool starts_formula(std::string_view text) {
  constexpr std::string_view kSigns[] = {"=", "+", "-", "@", "\uff1d", "\uff0b", "\uff0d", "\uff20"};
  return std::ranges::any_of(kSigns, [text](std::string_view sign) { return text.starts_with(sign); });
}

/// The size of the first character, if a spreadsheet may skip it before a formula: a space, a control character, a
/// quote or a semicolon. Otherwise 0.
std::size_t skipped_size(std::string_view text) {
  const auto first = static_cast<unsigned char>(text.front());
  if (first < 0x80) return first <= ' ' || first == 0x7f || first == '"' || first == ';' ? 1 : 0;
  if (const std::string_view two = text.substr(0, 2); two >= "\u0080" && two <= "\u00a0") return 2;
  constexpr std::string_view kSpaces[] = {"\u1680", "\u2028", "\u2029", "\u202f", "\u205f", "\u3000", "\ufeff"};
  const std::string_view three = text.substr(0, 3);
  return (three >= "\u2000" && three <= "\u200a") || std::ranges::count(kSpaces, three) > 0 ? 3 : 0;
}

/// Puts an apostrophe before whatever a spreadsheet could run as a formula. That is not only the start of a value: a
/// program that splits at semicolons or tabs does not see the quotes around a value, so it also begins a cell after
/// each of those and after each line end.
void append_cell(std::string& out, std::string_view text) {
  const bool is_quoted = text.find_first_of("\",;\t\r\n") != std::string_view::npos;
  if (is_quoted) out += '"';
  for (bool begins_cell = !is_signed_number(text); !text.empty();) {
    const std::size_t skipped = skipped_size(text);
    const char first = text.front();
    if (skipped == 0 && std::exchange(begins_cell, false) && starts_formula(text)) out += '\'';
    if (first == ';' || first == '\t' || first == '\r' || first == '\n') begins_cell = true;
    if (first == '"') out += '"';
    const std::size_t size = std::clamp<std::size_t>(skipped, 1, text.size());
    out.append(text.substr(0, size));
    text.remove_prefix(size);
  }
  out += is_quoted ? "\"," : ",";
}

}  // namespace

std::string ExportTable::text_of(std::string_view json) {
  if (json == "null") return {};
  if (json.starts_with('"')) {
    boost::system::error_code wrong;
    const boost::json::value text = boost::json::parse(json, wrong);
    return std::string(wrong ? json : std::string_view(text.get_string()));
  }
  if (!json.starts_with('[')) return std::string(json);
  // Any array but one of texts is a `json` value, whose structure must stay visible.
  std::string out;
  for (const std::string_view item : json_item_values(json)) {
    if (!item.starts_with('"')) return std::string(json);
    out += text_of(item) + ", ";
  }
  return out.substr(0, out.size() - 2);
}

void ExportTable::add(const Row& row) {
  has_roles_ = has_roles_ || !row.roles.empty();
  has_keys_ = has_keys_ || !row.key.empty();
  has_missing_files_ = has_missing_files_ || !row.missing_files.empty();
  Bytes out;
  for (const std::string* text : {&row.subject, &row.roles, &row.key, &row.deposited, &row.missing_files})
    put_sized(out, *text);
  put_varint(out, row.fields.size());
  for (const auto& [name, text] : row.fields) {
    fields_.insert(name);
    put_sized(out, name);
    put_sized(out, text);
  }
  rows_.append(out);
}

Result<void> ExportTable::write(const std::vector<std::string>& declared, SpooledText& out) const {
  std::vector<ByteView> names(fields_.begin(), fields_.end());
  std::ranges::stable_sort(names, {}, [&declared](ByteView name) { return std::ranges::find(declared, name); });
  std::map<ByteView, std::size_t> column_of;
  for (const ByteView name : names) column_of.emplace(name, column_of.size());
  std::string line;
  const auto write_line = [&](ByteView subject, ByteView roles, ByteView key, ByteView deposited, ByteView missing,
                              const std::vector<ByteView>& fields) {
    line.clear();
    if (has_roles_) append_cell(line, subject);
    if (has_roles_) append_cell(line, roles);
    if (has_keys_) append_cell(line, key);
    append_cell(line, deposited);
    for (const ByteView field : fields) append_cell(line, field);
    if (has_missing_files_) append_cell(line, missing);
    line.back() = '\r';
    out.append(line += '\n');
  };
  out.append("\ufeff");
  write_line("subject", "as", "key", "deposited", "missing files", names);
  std::vector<ByteView> fields;
  return rows_.visit_blocks([&](ByteView block) {
    for (ByteReader in(block); in.left() > 0;) {
      const ByteView subject = in.sized(), roles = in.sized(), key = in.sized(), deposited = in.sized();
      const ByteView missing = in.sized();
      fields.assign(names.size(), {});
      for (std::uint64_t left = in.varint(); left > 0; --left) {
        const std::size_t column = column_of.at(in.sized());
        fields[column] = in.sized();
      }
      write_line(subject, roles, key, deposited, missing, fields);
    }
    return Result<void>();
  });
}

}  // namespace holdfast::trustee
