#include "dev/dev_data.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <optional>
#include <vector>

#include "base/near.h"
#include "base/of_file.h"
#include "workdir/named_file.h"
#include "disclosure/unicode.h"
#include "importer/table/chunks.h"
#include "importer/table/column_names.h"
#include "importer/table/csv_parser.h"

namespace holdfast::dev {
namespace {

namespace json = boost::json;

constexpr std::size_t kRowBytes = 1u << 20;  ///< of the longest row that is taken

/// Of what an import takes.
FirstRow first_row_of_table(std::string_view body) {
  std::vector<std::string> header;
  FirstRow out;
  importer::CsvParser parser(',', false, [&](std::vector<std::string>& cells) {
    if (header.empty()) {
      header = std::move(cells);
    } else if (out.empty()) {
      for (std::size_t i = 0; i < std::min(header.size(), cells.size()); ++i) out[header[i]] = std::move(cells[i]);
    }
  });
  static_cast<void>(parser.feed(body.substr(0, kRowBytes)));
  return out;
}

/// What an import says of columns that do not fit, without the options that only it has.
Error without_options(Error error) {
  const std::size_t hint = std::min(error.what.find("; --only"), error.what.find("; --map"));
  if (hint == std::string::npos) return error;
  error.what.erase(hint, error.what.find("; did you mean ", hint) - hint);
  importer::add_advice(error, "remove the column, or skip it with 'holdfast import' and --only");
  return error;
}

/// Do the rows of the file fit the collection? Then the first one.
Result<FirstRow> try_table(const std::string& path, const agreement::Collection& collection,
                           const std::string& id_column, const std::vector<std::string>& maps = {}) {
  importer::MappingOptions mapping;
  mapping.subject = id_column;
  mapping.maps = maps;
  FirstRow first;
  const auto take = [&](importer::Chunk&& chunk) {
    if (first.empty() && !chunk.rows.empty()) first = first_row_of_table(chunk.body);
    return false;
  };
  auto read = importer::read_csv_chunks(path, collection, mapping, take);
  if (!read) return std::unexpected(without_options(std::move(read).error()));
  return first;
}

Result<FirstRow> try_rows(const std::string& path, const agreement::Collection& collection,
                          const std::string& id_column) {
  importer::MappingOptions mapping;
  mapping.subject = importer::id_column_of(path, id_column);
  std::string first;
  const auto take = [&](importer::Chunk&& chunk) {
    if (first.empty()) first = chunk.body.substr(0, chunk.body.find('\n'));
    return false;
  };
  HF_CHECK(importer::read_ndjson_chunks(path, collection, mapping, take));
  boost::system::error_code wrong;
  const json::value row = json::parse(first, wrong);
  FirstRow out;
  if (wrong || !row.is_object()) return out;  // the import says what is wrong with it
  for (const auto& [name, value] : row.get_object()) {
    const auto is_this = [&, &key = name](const agreement::Field& field) { return field.name == key; };
    if (value.is_string()) out[name] = std::string(value.get_string());
    if (name != "subject" && name != collection.key.value_or("subject") &&
        std::ranges::none_of(collection.fields, is_this)) {
      return fail(Code::invalid, "cli.dev.data", path,
                  fmt::format("collection {} has no field {}", collection.name, std::string_view(name)));
    }
  }
  return out;
}

Result<FirstRow> try_file(const std::string& path, const agreement::Collection& collection,
                          const std::string& id_column) {
  return importer::is_named_as_table(path) ? try_table(path, collection, id_column) : try_rows(path, collection, id_column);
}

Result<DataFile> of_collection(const agreement::Plan& plan, const std::string& name, const std::string& path,
                               const std::string& id_column) {
  HF_CHECK(require_input(path));
  if (const auto index = plan.find_collection(name)) {
    HF_TRY(FirstRow first, of_file(try_file(path, plan.collections[*index], id_column), path));
    return DataFile{path, *index, std::move(first)};
  }
  std::vector<std::string_view> names;
  for (const auto& each : plan.collections) names.push_back(each.name);
  return fail(Code::invalid, "cli.dev.data", name,
              fmt::format("the agreement has no such collection; it has {}{}", fmt::join(names, ", "),
                          did_you_mean(name, names)));
}

/// "profile=people.csv" taken apart; no collection where there is none, or where the whole is a file's name.
std::pair<std::string, std::string> split_given(const std::string& given) {
  std::error_code ignored;
  const std::size_t equals = given.find('=');
  if (equals == std::string::npos || std::filesystem::exists(given, ignored)) return {"", given};
  return {given.substr(0, equals), given.substr(equals + 1)};
}

/// Of the collections that the columns may be meant for, the one that takes most of them, or has the file's name.
std::optional<std::pair<agreement::CollectionIndex, importer::ColumnGuess>> guess_collection(
    const agreement::Plan& plan, const std::vector<std::string>& header, const std::string& name,
    const std::string& stem, const std::string& id_column) {
  std::optional<std::pair<agreement::CollectionIndex, importer::ColumnGuess>> best;
  bool tied = false;
  for (std::size_t i = 0; i < plan.collections.size(); ++i) {
    const agreement::Collection& collection = plan.collections[i];
    if (!name.empty() && collection.name != name) continue;
    importer::ColumnGuess guess = importer::guess_columns(collection, header, id_column);
    const auto index = static_cast<agreement::CollectionIndex>(i);
    if (disclosure::fold_case(collection.name) == stem) return std::pair(index, std::move(guess));
    if (best && guess.maps.size() <= best->second.maps.size()) {
      tied = tied || guess.maps.size() == best->second.maps.size();
      continue;
    }
    tied = false;
    best.emplace(index, std::move(guess));
  }
  return tied ? std::nullopt : best;
}

/// For a file that match_files could not place, or that the import reads without options.
Result<TrialData> place_by_header(const agreement::Plan& plan, const std::string& given, const std::string& id_column) {
  auto placed = place_data(plan, given, id_column);
  if (placed) return TrialData{*std::move(placed), {}, {}};
  const auto [name, path] = split_given(given);
  HF_CHECK(require_input(path));
  if (!name.empty() && !plan.find_collection(name)) return std::unexpected<Error>(std::move(placed).error());
  TrialData out{{path, 0, {}}, {}, placed.error()};
  if (!importer::is_named_as_table(path)) return out;
  const auto header = importer::read_header(path, {});
  const std::string stem = importer::folded_stem(path);
  auto guessed = header ? guess_collection(plan, *header, name, stem, id_column) : std::nullopt;
  if (!guessed) return out;
  out.file.collection = guessed->first;
  out.guess = std::move(guessed->second);
  if (!out.guess->is_whole()) return out;
  auto first = try_table(path, plan.collections[out.file.collection], out.guess->subject, out.guess->maps);
  if (!first) {
    out.why_not = std::move(first).error();
    return out;
  }
  out.file.first = *std::move(first);
  out.why_not.reset();
  return out;
}

/// True if the import needs neither a mapping nor a format for this table.
bool needs_no_options(const importer::draft::MatchedTable& table, const std::string& id_column) {
  const auto is_by_name = [](const std::string& map) {
    const auto [field, column] = importer::split_pair(map);
    return field == importer::folded(column);
  };
  const importer::ColumnGuess& columns = table.columns;
  const bool id_is_field = table.first_row.contains(importer::folded(id_column)) && id_column != "subject";
  return columns.subject == id_column && !id_is_field && columns.left_out.empty() && table.format_options.empty() &&
         std::ranges::all_of(columns.maps, is_by_name);
}

}  // namespace

Result<std::vector<TrialData>> place_trial_data(const agreement::Plan& plan, const std::vector<std::string>& given,
                                                const importer::draft::MatchOptions& options, const std::string& only) {
  std::vector<importer::draft::FileToMatch> files;
  for (const std::string& each : given) {
    auto [name, path] = split_given(each);
    files.push_back({std::move(path), std::move(name)});
  }
  auto matched = importer::draft::match_files(plan, files, options);
  std::vector<TrialData> out;
  for (std::size_t i = 0; i < given.size(); ++i) {
    if (!only.empty() && given[i] != only) continue;
    if (matched[i].empty() || needs_no_options(matched[i].front(), options.subject)) {
      HF_TRY(TrialData data, place_by_header(plan, given[i], options.subject));
      out.push_back(std::move(data));
      continue;
    }
    for (importer::draft::MatchedTable& table : matched[i]) {
      out.push_back({{files[i].path, table.collection, std::move(table.first_row)},
                     std::move(table.columns),
                     std::nullopt,
                     std::move(table.format_options)});
    }
  }
  std::ranges::stable_sort(out, {}, [&plan](const TrialData& data) {
    if (data.why_not) return 0;
    const agreement::Collection& collection = plan.collections[data.file.collection];
    return (collection.key ? 2 : 0) + (collection.has_references() ? 1 : 0);
  });
  return out;
}

std::vector<std::string> column_words(const TrialData& data, const std::string& id_column) {
  if (!data.guess) return {"--subject", importer::id_column_of(data.file.path, id_column)};
  std::vector<std::string> out{"--subject", data.guess->subject.empty() ? "COLUMN" : data.guess->subject};
  std::vector<std::string> maps = data.guess->maps;
  if (data.why_not) {
    for (const std::string& field : data.guess->without) maps.push_back(field + "=COLUMN");
  }
  out.emplace_back("--map");
  out.push_back(fmt::format("{}", fmt::join(maps, ",")));
  out.insert(out.end(), data.format_options.begin(), data.format_options.end());
  return out;
}

Result<DataFile> place_data(const agreement::Plan& plan, const std::string& given, const std::string& id_column) {
  const auto [name, path] = split_given(given);
  if (!name.empty()) return of_collection(plan, name, path, id_column);
  if (plan.collections.size() == 1) return of_collection(plan, plan.collections.front().name, given, id_column);
  HF_CHECK(require_input(given));
  const std::string stem = importer::folded_stem(given);
  std::vector<DataFile> fitting;
  std::optional<Error> first_fault;
  for (std::size_t i = 0; i < plan.collections.size(); ++i) {
    const agreement::Collection& collection = plan.collections[i];
    auto first = try_file(given, collection, id_column);
    const bool has_name = disclosure::fold_case(collection.name) == stem;
    if (!first && (has_name || !first_fault)) first_fault = first.error();
    if (!first) continue;
    fitting.push_back({given, static_cast<agreement::CollectionIndex>(i), *std::move(first)});
    if (has_name) return fitting.back();
  }
  if (fitting.size() == 1) return fitting.front();
  if (fitting.empty()) {
    return fail(
        Code::invalid, "cli.dev.data", given,
        fmt::format("its rows fit no collection of the agreement ({}); choose one with --data COLLECTION={}",
                    first_fault ? first_fault->where + ": " + first_fault->what : "there is none", given));
  }
  std::vector<std::string> names;
  for (const DataFile& each : fitting) names.push_back(plan.collections[each.collection].name);
  return fail(Code::invalid, "cli.dev.data", given,
              fmt::format("its rows fit the collections {}; choose one, as in --data {}={}",
                          fmt::join(names, " and "), names.front(), given));
}

}  // namespace holdfast::dev
