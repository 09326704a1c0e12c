#include "importer/draft/file_types.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "disclosure/unicode.h"
#include "disclosure/value.h"
#include "disclosure/written/lists.h"
#include "importer/draft/categories.h"
#include "importer/draft/nouns.h"
#include "importer/table/column_reader.h"

namespace holdfast::importer::draft {
namespace {

constexpr std::array<std::string_view, 13> kYesNoWords{"ja/nein", "j/n",     "wahr/falsch", "oui/non", "vrai/faux",
                                                       "sí/no",   "si/no",   "sì/no",       "sim/não", "ja/nee",
                                                       "ja/nej",  "tak/nie", "ano/ne"};

FieldType type_by_name(std::string_view column) {
  const Words words = split_words(column);
  if (words.empty() || identified_by(column)) return FieldType::text;
  const std::string &first = words.front(), &last = words.back();
  if (words.size() > 1 && is_listed(first, "is has can")) return FieldType::boolean;
  if ((words.size() > 1 && last == "at") || is_listed(last, "timestamp datetime")) return FieldType::time;
  const auto category = category_by_name(column, FieldType::date, false);
  const bool is_birth = category && category->name == "user.demographic.date_of_birth" && !any_listed(words, "year");
  if (is_birth || last == "date" || last.ends_with("datum") || is_listed(first, "date fecha")) return FieldType::date;
  if (is_listed(last, "count quantity qty anzahl menge quantite cantidad quantita aantal")) return FieldType::integer;
  const bool is_money = is_listed(last,
                                  "amount price total balance betrag preis summe montant prix importe precio importo "
                                  "prezzo bedrag prijs kwota cena");
  return is_money ? FieldType::decimal : FieldType::text;
}

/// The cells of one column.
class ColumnCells {
 public:
  ColumnCells(std::span<const TableRow> rows, std::size_t column, bool commas_between) : rows_(rows), column_(column) {
    writing_.commas_between = commas_between;
    for (const TableRow& row : rows) {
      const std::string_view value = disclosure::trimmed(row.cells[column]);
      if (!value.empty() && !written::is_nothing(value)) values_.push_back(value);
    }
  }

  bool empty() const { return values_.empty(); }
  template <class Test>
  bool all(const Test& test) const {
    return std::ranges::all_of(values_, test);
  }
  template <class Test>
  bool any(const Test& test) const {
    return std::ranges::any_of(values_, test);
  }

  /// True if the import would accept every cell, with the options that `as` names.
  bool are_read(const SourceColumn& as) const {
    Writing writing = writing_;
    writing.yes_no = as.yes_no;
    if (as.needs_zone) writing.zone = Zone::parse("+00:00").value_or(Zone());
    ColumnReader reader("value", as.type, std::move(writing));
    ColumnReader* const readers[] = {&reader};
    if (!as.date_format.empty() && !ColumnReader::set_formats(readers, {"value=" + as.date_format})) return false;
    for (const TableRow& row : rows_) reader.look(row.cells[column_], typed(row), row.number);
    reader.settle();
    return std::ranges::all_of(rows_, [&](const TableRow& row) {
      const auto value = reader.read(row.cells[column_], typed(row));
      return value && (value->empty() || disclosure::value_from_text(as.type, *value));
    });
  }

  std::string_view first() const { return values_.front(); }

 private:
  const TypedCell& typed(const TableRow& row) const {
    static const TypedCell plain_text;
    return row.typed.empty() ? plain_text : row.typed[column_];
  }

  std::span<const TableRow> rows_;
  std::size_t column_;
  Writing writing_;
  std::vector<std::string_view> values_;
};

bool is_digits(std::string_view value) {
  if (value.starts_with('-')) value.remove_prefix(1);
  return std::ranges::all_of(value, written::is_digit);
}

/// A number would lose the zero of "0171" and the plus of "+49".
bool is_code(std::string_view value) {
  return value.starts_with('+') || (value.size() > 1 && value.front() == '0' && written::is_digit(value[1])) ||
         (value.size() > 15 && is_digits(value));
}

/// The readings to try, the narrowest first. `yes_no` are the words that another column of the file uses.
std::vector<SourceColumn> readings_of(const std::string& name, const ColumnCells& cells, const std::string& yes_no) {
  std::vector<SourceColumn> out;
  const auto add = [&](FieldType type, std::string_view what) -> SourceColumn& {
    return out.emplace_back(
        SourceColumn{.name = name, .type = type, .type_reason = fmt::format("the values are {}", what)});
  };
  const FieldType by_name = type_by_name(name);
  const auto category = category_by_name(name, FieldType::text, true);
  const bool is_label =
      identified_by(name) || may_name_person(name) || person_noun(joined(split_words(name))) != PersonNoun::none ||
      (category && !category_by_name(name, FieldType::decimal, true) && category->name != "user.demographic.age_range");
  const bool only_digits = cells.all(is_digits);
  // The "f" of a gender and the "NO" of a country are no truth values.
  if (by_name == FieldType::boolean ||
      (!only_digits && !(is_label && cells.all([](std::string_view value) { return value.size() < 3; })))) {
    add(FieldType::boolean, "yes or no");
    for (const std::string_view words : kYesNoWords) {
      if (yes_no.empty() || yes_no == words) add(FieldType::boolean, "yes or no").yes_no = words;
    }
  }
  if (!identified_by(name) &&
      (by_name == FieldType::date || (!only_digits && (!is_label || by_name == FieldType::time)))) {
    add(FieldType::date, "dates");
    // No country writes the month first with dots.
    add(FieldType::date, "dates").date_format = "D.M.YYYY";
    add(FieldType::time, "times");
    add(FieldType::time, "times without a zone").needs_zone = true;
    SourceColumn& dotted = add(FieldType::time, "times without a zone");
    dotted.needs_zone = true;
    dotted.date_format = written::format_of(cells.first(), written::First::day);
    if (!dotted.date_format.starts_with("D.")) out.pop_back();
  }
  if (!is_label && !cells.any(is_code)) {
    if (only_digits && by_name != FieldType::decimal) add(FieldType::integer, "whole numbers");
    // 1.200 has two readings, unless another value of the column decides.
    if (!cells.all([](std::string_view value) { return is_digits(value) || written::is_two_numbers(value); }) ||
        only_digits)
      add(FieldType::decimal, "numbers");
  }
  if (cells.all([](std::string_view value) { return value.starts_with('{') || value.starts_with('['); })) {
    if (!cells.any([](std::string_view value) {
          return value.starts_with("{\"") && value.find("\":") != std::string_view::npos;
        }) &&
        !cells.all([](std::string_view value) { return value == "{}"; }))
      add(FieldType::text_list, "lists");
    add(FieldType::json, "JSON");
  }
  return out;
}

void keep_as_text(SourceColumn& column, const ColumnCells& cells) {
  const auto has_control = [](std::string_view value) {
    return std::ranges::any_of(
        value, [](char c) { return (c >= 0 && c < ' ' && c != '\t' && c != '\n' && c != '\r') || c == '\x7f'; });
  };
  if (cells.any(has_control)) {
    column.type = FieldType::raw_text;
    column.type_reason = "it has control characters";
  } else if (!identified_by(column.name) && type_by_name(column.name) != FieldType::text) {
    column.type_doubt = fmt::format(
        "it stays text, because some values are ambiguous or not of type {}. For another type, the import may need "
        "--date-format or --decimal",
        agreement::to_string(type_by_name(column.name)));
  }
}

}  // namespace

void infer_types(SourceTable& table, std::span<const TableRow> rows, bool commas_between) {
  std::string yes_no;
  for (std::size_t at = 0; at < table.columns.size(); ++at) {
    SourceColumn& column = table.columns[at];
    const ColumnCells cells(rows, at, commas_between);
    if (cells.empty()) {
      column.type = type_by_name(column.name);
      column.needs_zone = column.type == FieldType::time;
      if (column.type != FieldType::text) column.type_reason = "the type follows the name";
    } else {
      std::vector<SourceColumn> readings = readings_of(column.name, cells, yes_no);
      const auto fitting =
          std::ranges::find_if(readings, [&](const SourceColumn& each) { return cells.are_read(each); });
      if (fitting == readings.end()) {
        keep_as_text(column, cells);
      } else {
        fitting->unusable = column.unusable;
        column = std::move(*fitting);
        if (!column.yes_no.empty()) yes_no = column.yes_no;
      }
    }
    for (const TableRow& row : rows)
      column.sample.push_back(written::is_nothing(disclosure::trimmed(row.cells[at])) ? "" : row.cells[at]);
    column.required = std::ranges::none_of(column.sample,
                                           [](const std::string& value) { return disclosure::trimmed(value).empty(); });
  }
}

}  // namespace holdfast::importer::draft
