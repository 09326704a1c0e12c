#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agreement/plan.h"
#include "base/result.h"

namespace holdfast::importer {

/// Splits "field=Column". Without an equals sign, both parts are the whole text.
std::pair<std::string, std::string> split_pair(const std::string& text);
/// Names are the same but for spaces around them and the case of letters.
std::string folded(std::string_view name);

/// Those called just so, or, when there are none, those whose folded names match.
std::vector<std::size_t> columns_named(std::span<const std::string> header, std::string_view name);
bool has_column(std::span<const std::string> header, std::string_view name);

/// invalid "cli.import.column". The message lists the header.
Result<std::size_t> find_column(const std::vector<std::string>& header, const std::string& column);
/// The same for a row that may be no header at all. The message lists it only if it clearly is one.
Result<std::size_t> find_subject_column(const agreement::Collection& collection, const std::vector<std::string>& row,
                                        const std::string& column);
/// invalid "cli.import.field".
Result<const agreement::Field*> find_field(const agreement::Collection& collection, const std::string& name);
/// Adds a clause to one of these errors. A suggestion stays at the end, because it is a question.
void add_advice(Error& error, std::string_view advice);

/// True for an e-mail address, a number, a date or \N, which hardly ever name a column.
bool looks_like_value(std::string_view cell);
/// Names for a message. A long list and long names are cut short.
std::string list_names(std::span<const std::string> names);

}  // namespace holdfast::importer
