#include "importer/table/mapping.h"

#include <csv.h>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>

#include "base/clock.h"
#include "disclosure/invisible.h"
#include "disclosure/unicode.h"
#include "disclosure/value.h"
#include "disclosure/written/durations.h"
#include "disclosure/written/lists.h"
#include "importer/table/cell_format.h"

namespace holdfast::importer {
namespace {

using agreement::FieldType;
using written::DateShape;
using written::has_thousands;
using written::is_day_of_spreadsheet;
using written::is_digit;
using written::is_formula_error;
using written::is_mark;
using written::is_misread_text;
using written::is_note;
using written::is_nothing;
using written::is_spreadsheet_damage;
using written::is_total;
using written::may_be_total;
using written::shape_of_date;

/// A column's name may have a comma in it, at which the option was taken apart: "name=Name, full". Puts `name` together
/// again with what follows `at`, which then is the last piece of it.
std::string joined_name(const std::vector<std::string>& header, const std::vector<std::string>& pieces, std::size_t& at,
                        std::string name) {
  if (name.find(',') != std::string::npos) return name;
  std::string longer = name;
  for (std::size_t next = at + 1; next < pieces.size(); ++next) {
    longer += "," + pieces[next];
    if (columns_named(header, longer).size() != 1) continue;
    at = next;
    return longer;
  }
  return name;
}

/// A field and the column that it comes from.
using Pairs = std::vector<std::pair<const agreement::Field*, std::size_t>>;

Result<Pairs> pairs_by_map(const agreement::Collection& collection, const std::vector<std::string>& header,
                           const MappingOptions& options, std::string& key_column) {
  Pairs pairs;
  for (std::size_t i = 0; i < options.maps.size(); ++i) {
    const auto [name, begin] = split_pair(options.maps[i]);
    const std::string column = joined_name(header, options.maps, i, begin);
    if (collection.key && name == *collection.key) {
      key_column = column;
      continue;
    }
    HF_TRY(const agreement::Field* field, find_field(collection, name));
    HF_TRY(const std::size_t at, find_column(header, column));
    pairs.emplace_back(field, at);
  }
  return pairs;
}

/// What to type so that the columns that fit are taken and the others are not.
std::string how_to_pass_over(const agreement::Collection& collection, const std::vector<std::string>& header) {
  std::vector<std::string> fitting;
  for (const std::string& column : header) {
    if (!column.empty() && find_field(collection, column)) fitting.push_back(column);
  }
  const std::string only = fitting.empty() ? "" : fmt::format("--only {} skips the others; ", fmt::join(fitting, ","));
  return only + "--map FIELD=COLUMN selects the columns to import";
}

Result<Pairs> pairs_by_name(const agreement::Collection& collection, const std::vector<std::string>& header,
                            const MappingOptions& options) {
  std::vector<std::string> only;
  for (std::size_t i = 0; i < options.only.size(); ++i) {
    only.push_back(joined_name(header, options.only, i, options.only[i]));
    HF_CHECK(find_column(header, only.back()));
  }
  Pairs pairs;
  for (std::size_t i = 0; i < header.size(); ++i) {
    const std::span one(&header[i], 1);
    // The column of ids may be a field's too, as where people are known by their e-mail address.
    const bool id_alone = has_column(one, options.subject) && !find_field(collection, header[i]);
    const bool reserved =
        id_alone || has_column(one, "subject") || (collection.key && has_column(one, *collection.key));
    const auto wanted = [one](const std::string& name) { return has_column(one, name); };
    const bool passed_over = !only.empty() && std::ranges::none_of(only, wanted);
    if (reserved || passed_over || disclosure::trimmed(header[i]).empty()) continue;
    auto field = find_field(collection, std::string(disclosure::trimmed(header[i])));
    if (!field) {
      add_advice(field.error(), how_to_pass_over(collection, header));
      return std::unexpected(std::move(field).error());
    }
    pairs.emplace_back(*field, i);
  }
  return pairs;
}

constexpr std::size_t kRecordBytesMax = 1u << 20;
constexpr std::size_t kVersionBytesMax = 4;  ///< "12.0" may be one

/// One more digit than a spreadsheet keeps is too often a zero by chance.
bool is_long_number(std::string_view text) {
  return text.size() > kSpreadsheetDigits + 1 && std::ranges::all_of(text, is_digit);
}

bool ends_in_rounded_digits(std::string_view number) {
  return number.find_first_not_of('0', kSpreadsheetDigits) == std::string_view::npos;
}

Error total() {
  return {Code::invalid, "cli.import.total", "",
          "this row looks like a table's total or a note; if it is a subject, import it from a separate file"};
}

/// As of a person, not of a key: letters alone.
bool is_word(std::string_view id) {
  return std::ranges::all_of(id, [](char c) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || static_cast<unsigned char>(c) >= 0x80;
    return letter || c == ' ';
  });
}

/// "Ann Total" below the rows of Ann, or "Total Ann".
bool is_subtotal_of(std::string_view last, std::string_view id) {
  if (last.empty() || id.size() < last.size() + 2) return false;
  const std::size_t rest = id.size() - last.size() - 1;
  const auto is_sum = [](std::string_view word) { return is_total(word) || may_be_total(word); };
  return (id.starts_with(last) && id[last.size()] == ' ' && is_sum(id.substr(last.size() + 1))) ||
         (id.ends_with(last) && id[rest] == ' ' && is_sum(id.substr(0, rest)));
}

/// Of a number as a deposit takes it; nothing when it has more places, or is too large.
std::optional<std::int64_t> millionths(std::string_view number) {
  const bool negative = number.starts_with('-');
  if (negative) number.remove_prefix(1);
  const std::size_t point = std::min(number.find('.'), number.size());
  std::string digits(number.substr(0, point));
  std::string places(number.substr(std::min(point + 1, number.size())));
  if (places.size() > 6) return std::nullopt;
  places.resize(6, '0');
  digits += places;
  std::int64_t out = 0;
  const auto [end, wrong] = std::from_chars(digits.data(), digits.data() + digits.size(), out);
  if (wrong != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  return negative ? -out : out;
}

bool is_fraction_id(std::string_view id) {
  return id.size() > 2 && id.ends_with(".0") && id.find_first_not_of("0123456789") == id.size() - 2;
}

}  // namespace

void append_csv_cell(std::string& out, std::string_view cell) {
  const auto plain = [](char c) { return c != ',' && c != '"' && c != '\r' && c != '\n' && c != ' ' && c != '\t'; };
  if (std::all_of(cell.begin(), cell.end(), plain)) {
    out += cell;
    return;
  }
  const std::size_t start = out.size(), most = 2 * cell.size() + 2;
  out.resize(start + most);
  out.resize(start + csv_write2(out.data() + start, most, cell.data(), cell.size(), '"'));
}

Error row_too_large() { return {Code::invalid, "record.large", "", "a row may have at most 1 MiB"}; }

bool is_birth(const agreement::Field& field) {
  return field.type == FieldType::date && field.category.starts_with("user.demographic.date_of_birth");
}

Result<RowMapper> RowMapper::create(const agreement::Collection& collection, const std::vector<std::string>& header,
                                    const MappingOptions& options) {
  RowMapper mapper;
  mapper.width_ = header.size();
  mapper.writing_ = options.writing;
  mapper.keep_apostrophes_ = options.keep_apostrophes;
  mapper.has_literal_ids_ = options.has_literal_ids;
  HF_TRY(const std::size_t subject, find_subject_column(collection, header, options.subject));
  mapper.targets_.push_back(
      {.column = subject, .reader = {"subject", FieldType::text, options.writing}, .required = true});
  std::string key_column = collection.key.value_or("");
  HF_TRY(const Pairs pairs, options.maps.empty() ? pairs_by_name(collection, header, options)
                                                 : pairs_by_map(collection, header, options, key_column));
  for (const auto& [field, column] : pairs) {
    const auto same = [name = field->name](const Target& each) { return each.reader.name() == name; };
    if (std::ranges::any_of(mapper.targets_, same)) {
      return fail(Code::invalid, "cli.import.field", field->name, "two columns are mapped to this field; choose one");
    }
    mapper.targets_.push_back(
        {.column = column,
         .reader = {field->name, field->type, options.writing},
         .birth = is_birth(*field),
         .zip = field->type == FieldType::text && field->category.starts_with("user.contact.address.postal_code")});
  }
  if (collection.key) {
    HF_TRY(const std::size_t at, find_column(header, key_column));
    mapper.targets_.push_back(
        {.column = at, .reader = {*collection.key, FieldType::text, options.writing}, .required = true});
  }
  std::vector<ColumnReader*> readers;
  for (Target& target : mapper.targets_) {
    readers.push_back(&target.reader);
    // Only a text can begin with an apostrophe of its own.
    const FieldType type = target.reader.type();
    if (!is_text(type) && type != FieldType::text_list && type != FieldType::subject) target.guards.remove_everywhere();
  }
  HF_CHECK(ColumnReader::set_formats(readers, options.formats));
  for (std::size_t i = 0; i < header.size(); ++i) {
    const auto taken = [i](const Target& target) { return target.column == i; };
    if (std::ranges::any_of(mapper.targets_, taken)) continue;
    mapper.left_out_.push_back(header[i].empty() ? fmt::format("column {}, which has no name", i + 1) : header[i]);
  }
  mapper.births_ = BirthDays::of_the_living();
  return mapper;
}

void RowMapper::look(const TableRow& row) {
  if (row.cells.size() < width_) return;
  for (Target& target : targets_) {
    target.guards.look(row.cells[target.column]);
    if (const std::string_view id = cell_of(target, row); target.required && is_long_number(id))
      target.has_exact_long_id = target.has_exact_long_id || !ends_in_rounded_digits(id);
    target.reader.look(cell_of(target, row), typed_of(target, row), row.number);
  }
}

void RowMapper::settle() {
  // An export that guards addresses or ids of letters guards every text. Others guard only numbers and formulas.
  const FormulaGuards& ids = targets_.front().guards;
  const bool guards_words =
      (ids.are_everywhere() && ids.precede_words()) ||
      std::ranges::any_of(targets_, [](const Target& target) { return target.guards.precede_addresses(); });
  for (Target& target : targets_) {
    target.reader.settle();
    FormulaGuards& guards = target.guards;
    if (guards.are_everywhere() && (guards_words || guards.are_certain() || target.required))
      guards.remove_everywhere();
  }
}

std::string_view RowMapper::cell_of(const Target& target, const TableRow& row) const {
  const std::string& cell = row.cells[target.column];
  return keep_apostrophes_ ? std::string_view(cell) : target.guards.without(cell);
}

const TypedCell& RowMapper::typed_of(const Target& target, const TableRow& row) {
  static const TypedCell kText;
  return row.typed.empty() ? kText : row.typed[target.column];
}

std::vector<MappedColumn> RowMapper::columns() const {
  std::vector<MappedColumn> out;
  out.reserve(targets_.size());
  for (const Target& target : targets_) out.push_back({target.column, target.reader, target.required});
  return out;
}

std::string RowMapper::header() const {
  std::string out;
  for (const Target& target : targets_) {
    if (!out.empty()) out.push_back(',');
    append_csv_cell(out, target.reader.name());
  }
  return out + "\n";
}

/// A word for a sum may be a name. It is none where the others are no words, nor where the row is the sum of those
/// above.
bool RowMapper::is_sum(const TableRow& row) const {
  const std::string_view id = disclosure::trimmed(subject_of(row));
  if (is_subtotal_of(last_id_, id)) return true;
  if (!any_row_ || std::ranges::any_of(id, is_digit) || !may_be_total(id)) return false;
  if (2 * words_ < ids_) return true;
  bool any = false;
  for (const Target& target : targets_) {
    if (!target.reader.is_number() || row.cells[target.column].empty()) continue;
    const auto value = read_cell(target, row);
    if (!value || !target.sum || millionths(*value) != target.sum) return false;
    any = any || *target.sum != 0;
  }
  return any && ids_ > 1;
}

std::vector<Error> RowMapper::append(const TableRow& row, std::string& out) {
  const std::span cells(row.cells);
  // Spreadsheets write separators for columns that were once used, also behind the header's last.
  const auto is_empty = [](const std::string& cell) { return cell.empty(); };
  if (cells.size() < width_ || !std::ranges::all_of(cells.subspan(width_), is_empty)) {
    return {{Code::invalid, "cli.import.width", "",
             fmt::format("the row has {} cells, but the header has {}; check for a missing quote or separator",
                         cells.size(), width_)}};
  }
  if (is_sum(row)) return {with_field(total(), "subject")};
  values_.resize(targets_.size());
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    auto value = read_cell(targets_[i], row);
    if (!value) return faults_of(row);
    values_[i] = *std::move(value);
    bytes += values_[i].size();
  }
  if (bytes > kRecordBytesMax) return {row_too_large()};
  // Only of a row that is handed on, since a warning tells of values that are taken.
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    Target& target = targets_[i];
    const std::string& value = values_[i];
    if (i > 0) out.push_back(',');
    note_oddity(target, value);
    note_cell(target, row);
    if (target.reader.is_number() && !value.empty() && target.sum) {
      const auto more = millionths(value);
      std::int64_t sum = 0;
      const bool fits = more && !__builtin_add_overflow(*target.sum, *more, &sum);
      target.sum = fits ? std::optional(sum) : std::nullopt;
    }
    append_csv_cell(out, value);
  }
  out.push_back('\n');
  any_row_ = true;
  ++ids_;
  last_id_ = disclosure::trimmed(subject_of(row));
  if (is_word(last_id_)) ++words_;
  return {};
}

/// Also of those cells that the deposit would refuse, so that a row is mended in one go.
std::vector<Error> RowMapper::faults_of(const TableRow& row) const {
  std::vector<Error> faults;
  for (const Target& target : targets_) {
    const auto value = read_cell(target, row);
    if (!value) {
      faults.push_back(with_field(value.error(), target.reader.name()));
    } else if (!target.required && !value->empty()) {
      const auto deposited = disclosure::value_from_text(target.reader.type(), *value);
      if (!deposited) faults.push_back(with_field(deposited.error(), target.reader.name()));
    }
  }
  return faults;
}

Result<std::string> RowMapper::read_cell(const Target& target, const TableRow& row) const {
  const std::string_view cell = cell_of(target, row);
  if (!target.required) return target.reader.read(cell, typed_of(target, row));
  HF_CHECK(target.reader.check_intact(cell, typed_of(target, row)));
  return read_name(target, cell);
}

/// Of a subject or a key: what is no name must not become one.
Result<std::string> RowMapper::read_name(const Target& target, std::string_view cell) const {
  const std::string shown = disclosure::visible_id(cell);
  const auto& nothing = writing_.nothing;
  if (shown.empty() || (nothing && std::ranges::find(*nothing, shown) != nothing->end())) {
    return fail(Code::invalid, "cli.import.empty", "", "the cell is empty, but a value is required");
  }
  if (!nothing && (is_nothing(shown) || is_mark(shown))) {
    return fail(Code::invalid, "cli.import.empty", "",
                "a value is required, but the cell holds a null placeholder; if it is a real id or key, use "
                "--null to list only the words that mean null");
  }
  if (is_spreadsheet_damage(shown)) {
    return fail(Code::invalid, "cli.import.rounded", "",
                "a spreadsheet rounded this number, so different ids or keys may have become equal; take it from the "
                "table's original source");
  }
  const bool may_be_version = &target != &targets_.front() && shown.size() <= kVersionBytesMax;
  const char* const damage =
      (is_fraction_id(shown) && !may_be_version) || (has_thousands(shown) && shown.find(',') != std::string::npos)
          ? "this id or key is formatted as a number, as in 1001.0 or 1,001, so it would differ from the app's 1001"
      : is_long_number(shown) && !target.has_exact_long_id && ends_in_rounded_digits(shown)
          ? "every long id or key has only zeros after its 15th digit, so a spreadsheet may have made different ones "
            "equal"
          : nullptr;
  if (damage != nullptr && !has_literal_ids_) {
    return fail(Code::invalid, "cli.import.rounded", "",
                fmt::format("{}. Export the column again as text, or use --literal-ids if it is meant so", damage));
  }
  if (is_formula_error(shown) || shown == "undefined" || shown == "[object Object]") {
    return fail(Code::invalid, "cli.import.formula", "",
                "the cell holds an error value from a formula or a program, not an id or key; many rows could have the "
                "same value");
  }
  if (&target == &targets_.front() && any_row_ && (is_total(shown) || is_note(shown))) return std::unexpected(total());
  return std::string(cell);
}

/// Of a number that is kept as a text.
void RowMapper::note_number(const Target& target, std::string_view value) {
  const bool is_zip = target.zip && (value.size() == 4 || value.size() == 5) && std::ranges::all_of(value, is_digit);
  if (!is_zip && !is_long_number(value)) return;
  NumberForms& forms = oddities_.numbers[target.reader.name()];
  if (!is_zip) {
    ++(ends_in_rounded_digits(value) ? forms.rounded : forms.exact);
  } else if (value.size() == 4) {
    ++forms.short_zips;
  } else {
    ++forms.zips;
    if (value.front() == '0') ++forms.zero_zips;
  }
}

void RowMapper::note_name(const Target& target, std::string_view value) {
  if (is_fraction_id(value)) ++oddities_.fractions[target.reader.name()];
  if (is_misread_text(value)) ++oddities_.misread[target.reader.name()];
  const DateShape shape = shape_of_date(value);
  const bool is_day = &target == &targets_.front() && shape.sign != '\0' && !shape.year_first;
  if (is_day || is_day_of_spreadsheet(value)) ++oddities_.days[target.reader.name()];
  if (has_thousands(value)) ++oddities_.thousands[target.reader.name()];
}

void RowMapper::note_list(const Target& target, std::string_view cell) {
  const std::string& separator = target.reader.writing().list_separator;
  if (separator.empty() || cell.empty() || cell.find(separator) != std::string_view::npos) return;
  if (written::is_list_literal(cell)) return;
  // Where others have the separator, a comma belongs to a text, as in "Lee, Ann".
  const std::size_t own = written::kListSigns.find(separator);
  const bool is_used = own == std::string_view::npos || target.reader.writing().column.in_lists[own] > 0;
  const std::size_t sign = cell.find_first_of(is_used ? "|;\n" : "|;\n,");
  if (sign == std::string_view::npos) return;
  Oddities::Lists& lists = oddities_.lists[target.reader.name()];
  ++lists.count;
  lists.sign = cell[sign];
}

void RowMapper::note_doubts(const TableRow& row) {
  for (Target& target : targets_) target.reader.note_doubts(cell_of(target, row));
}

std::vector<Suspects> RowMapper::suspects() const {
  std::vector<Suspects> out;
  for (const Target& target : targets_) target.reader.add_suspects(out);
  return out;
}

std::vector<std::string> RowMapper::notes() const {
  std::vector<std::string> out;
  for (const Target& target : targets_) {
    target.reader.add_notes(out);
    if (target.unguarded == 0) continue;
    out.push_back(
        fmt::format("{}: the apostrophe or similar sign that exports put before a value was removed from {} "
                    "{}; --keep-apostrophes keeps it",
                    target.reader.name(), target.unguarded, target.unguarded == 1 ? "cell" : "cells"));
  }
  return out;
}

/// Records what the cell of a row that is handed on shows beyond its value.
void RowMapper::note_cell(Target& target, const TableRow& row) {
  const std::string_view cell = cell_of(target, row);
  const TypedCell::Kind kind = typed_of(target, row).kind;
  const std::string& name = target.reader.name();
  if (kind != TypedCell::Kind::date) target.reader.note_reading(cell);
  if (cell.size() != row.cells[target.column].size()) {
    ++target.unguarded;
  } else if (!keep_apostrophes_ && FormulaGuards::is_doubtful(cell)) {
    ++oddities_.apostrophes[name];
  }
  if (target.required && (cell.starts_with('=') || cell.starts_with('"'))) ++oddities_.wrapped[name];
  if (kind == TypedCell::Kind::date && target.reader.type() == FieldType::text) ++oddities_.date_cells[name];
  if (target.reader.type() == FieldType::text_list) note_list(target, cell);
}

void RowMapper::note_oddity(const Target& target, std::string_view value) {
  if (value.empty()) return;
  if (target.required || target.reader.type() == FieldType::text) note_number(target, value);
  if (target.required || target.reader.type() == FieldType::subject) {
    note_name(target, value);
  } else if (target.reader.type() == FieldType::text) {
    if (is_spreadsheet_damage(value)) ++oddities_.damaged[target.reader.name()];
    if (disclosure::trimmed(value).size() != value.size()) ++oddities_.spaced[target.reader.name()];
    if (!writing_.nothing && is_nothing(value)) ++oddities_.words[target.reader.name()];
    if (is_formula_error(value)) ++oddities_.formulas[target.reader.name()];
    if (is_misread_text(value)) ++oddities_.misread[target.reader.name()];
    if (is_day_of_spreadsheet(value)) ++oddities_.days[target.reader.name()];
    if (is_fraction_id(value) && value.size() > kVersionBytesMax) ++oddities_.fractions[target.reader.name()];
  } else if (target.birth && days_from_date(value) && !births_.have(value)) {  // what is no day is refused
    ++oddities_.births[target.reader.name()];
  }
}

}  // namespace holdfast::importer
