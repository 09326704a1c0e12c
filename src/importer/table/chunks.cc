#include "importer/table/chunks.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "disclosure/unicode.h"
#include "importer/table/headers.h"
#include "importer/table/json_look.h"
#include "importer/table/json_mapper.h"
#include "importer/table/json_path.h"
#include "importer/table/json_rows.h"
#include "importer/table/previewed_text.h"

namespace holdfast::importer {
namespace {

/// Collects rows into chunks.
class Chunker {
 public:
  Chunker(Chunk::Format format, const std::function<bool(Chunk&&)>& take) : take_(take) { chunk_.format = format; }
  Chunk& chunk() { return chunk_; }
  /// Ends a row that is in the chunk's body, or that was rejected for these faults.
  void end_row(std::uint64_t row, const std::vector<Error>& faults) {
    if (faults.empty()) return chunk_.rows.push_back(row);
    ++chunk_.rejected;
    for (const Error& fault : faults)
      chunk_.problems.push_back({row, fault.where, std::string(fault.slug), fault.what});
  }
  /// False when the receiver wants no more.
  bool flush_if_full() {
    const bool full =
        chunk_.rows.size() >= rows_ || chunk_.body.size() >= kChunkBytes || chunk_.problems.size() >= kChunkRows;
    return !full || flush();
  }
  bool flush() {
    if (chunk_.rows.empty() && chunk_.problems.empty()) return true;
    Chunk next;
    next.format = chunk_.format;
    next.number = chunk_.number + 1;
    next.file_bytes = chunk_.file_bytes;
    std::swap(next, chunk_);
    rows_ = std::min(2 * rows_, kChunkRows);
    return take_(std::move(next));
  }

 private:
  const std::function<bool(Chunk&&)>& take_;
  Chunk chunk_;
  std::size_t rows_ = kFirstChunkRows;
};

/// The rows of a table with values in them, in the order of its header, which makes the mapper.
class TableRows {
 public:
  TableRows(const agreement::Collection& collection, const MappingOptions& options, std::uint64_t rows_above)
      : collection_(collection), options_(options), rows_above_(rows_above) {}

  /// Has this row any? Not once the table can't be read any further.
  bool take(TableRow& row) {
    if (failed_ || row.number <= rows_above_) return false;
    std::vector<std::string>& cells = row.cells;
    // Spreadsheets save rows that were once used, and tables that were put together have a header each.
    const bool empty =
        std::ranges::all_of(cells, [](const std::string& cell) { return disclosure::trimmed(cell).empty(); });
    if (empty) return false;
    if (!mapper_) {
      take_header(cells);
      return false;
    }
    // sqlcmd and Markdown draw a line below the names.
    if (std::exchange(below_header_, false) && is_line(cells)) return false;
    const Headers::Row kind = headers_->take(row);
    below_header_ = kind == Headers::Row::header;
    if (kind == Headers::Row::other) {
      failed_ = Error{Code::invalid, "cli.import.header", fmt::format("row {}", row.number),
                      "this row is a second header with different columns, so two tables were joined; import each from "
                      "a separate file"};
    }
    return kind == Headers::Row::values;
  }

  const std::optional<Error>& failed() const { return failed_; }
  std::optional<RowMapper>& mapper() { return mapper_; }
  /// Begins again, with what the rows showed of how they are written.
  void restart() {
    if (mapper_) settled_ = std::move(mapper_);
    if (settled_) settled_->settle();
    mapper_.reset();
    headers_.reset();
  }

 private:
  static bool is_line(const std::vector<std::string>& cells) {
    const auto is_drawn = [](const std::string& cell) {
      return disclosure::trimmed(cell).find_first_not_of("-=:") == std::string_view::npos;
    };
    const auto is_long = [](const std::string& cell) { return cell.find("--") != std::string::npos; };
    return std::ranges::all_of(cells, is_drawn) && std::ranges::any_of(cells, is_long);
  }

  void take_header(std::vector<std::string>& cells) {
    auto made = settled_ ? Result<RowMapper>(*std::move(settled_)) : RowMapper::create(collection_, cells, options_);
    if (made) {
      mapper_ = std::move(*made);
      below_header_ = true;
      headers_.emplace(std::move(cells), options_.subject, collection_);
    } else {
      failed_ = std::move(made).error();
    }
  }

  const agreement::Collection& collection_;
  const MappingOptions& options_;
  const std::uint64_t rows_above_;
  std::optional<RowMapper> mapper_, settled_;
  std::optional<Headers> headers_;
  std::optional<Error> failed_;
  bool below_header_ = false;
};

/// The row is the end of `body`, from `begin` on. It is removed again if it would overwrite an earlier row.
std::vector<Error> take_back_if_repeated(RepeatedIds& repeated, std::string_view id, std::uint64_t row,
                                         std::string& body, std::size_t begin) {
  const Result<void> added = repeated.add(id, std::string_view(body).substr(begin), row);
  if (added) return {};
  body.resize(begin);
  return {added.error()};
}

/// One pass over the values of a JSON file. `take` returns false to stop, and gets no text for a line that is too long.
Result<void> scan_json(PreviewedText& text, bool is_preview,
                       const std::function<bool(std::string_view, std::uint64_t)>& take) {
  bool stopped = false;
  const auto on_value = [&](std::string_view value, std::uint64_t place) { stopped = stopped || !take(value, place); };
  std::optional<JsonRows> values;
  if (JsonRows::is_one(text.head())) values.emplace(text.head(), on_value);
  JsonLines lines(on_value);
  Result<void> fed;
  const auto feed = [&](std::string_view piece) {
    if (values) {
      fed = values->feed(piece);
    } else {
      lines.feed(piece);
    }
    return fed && !stopped;
  };
  if (is_preview) {
    text.preview(feed);
  } else {
    HF_CHECK(text.read(feed));
  }
  if (!fed || stopped || (is_preview && !text.previews_all())) return fed;
  if (values) return values->finish();
  lines.finish();
  return {};
}

}  // namespace

std::optional<std::size_t> Chunk::index_of(std::uint64_t line) const {
  const std::uint64_t first = format == Format::csv ? 2 : 1;
  return line >= first && line - first < rows.size() ? std::optional(line - first) : std::nullopt;
}

std::uint64_t Chunk::row_of(std::uint64_t line) const {
  const auto index = index_of(line);
  return index ? rows[*index] : 0;
}

Result<ReadSummary> read_csv_chunks(const std::string& path, const agreement::Collection& collection,
                                    const MappingOptions& options, const std::function<bool(Chunk&&)>& take) {
  HF_TRY(const std::unique_ptr<Table> table, open_table(path, options, collection.name));
  MappingOptions written = options;
  written.writing.commas_between = table->has_commas_between();
  TableRows rows(collection, written, table->rows_above());
  HF_CHECK(table->preview([&rows](TableRow& row) {
    if (rows.take(row)) rows.mapper()->look(row);
    return !rows.failed();
  }));
  if (rows.failed()) return std::unexpected<Error>(*rows.failed());
  rows.restart();

  Chunker chunker(Chunk::Format::csv, take);
  ReadSummary summary;
  Ids ids;
  RepeatedIds repeated;
  const bool looks = !table->previews_all();
  auto read = table->read([&](TableRow& row) {
    if (!rows.take(row)) return !rows.failed();
    RowMapper& mapper = *rows.mapper();
    if (looks) mapper.look(row);
    Chunk& chunk = chunker.chunk();
    chunk.file_bytes = table->read_bytes();
    if (chunk.body.empty()) chunk.body = mapper.header();
    const std::size_t begin = chunk.body.size();
    std::vector<Error> faults = mapper.append(row, chunk.body);
    if (faults.empty() && !collection.key && !options.last_wins)
      faults = take_back_if_repeated(repeated, mapper.subject_of(row), row.number, chunk.body, begin);
    chunker.end_row(row.number, faults);
    if (faults.empty()) ids.add(mapper.subject_of(row), row.number);
    if (faults.empty() && looks) mapper.note_doubts(row);
    ++summary.rows;
    return chunker.flush_if_full();
  });
  if (!read) summary.broken = std::move(read).error();
  if (rows.failed()) summary.broken = rows.failed();  // only of what can't be read twice: the rows before it were sent
  if (!rows.mapper()) {
    if (summary.broken) return std::unexpected(*std::move(summary.broken));
    return fail(Code::invalid, "cli.import.header", path, "the file is empty; its first row must name the columns");
  }
  chunker.flush();
  const RowMapper& mapper = *rows.mapper();
  summary.rows_above = table->rows_above();
  summary.left_out = mapper.left_out();
  summary.oddities = mapper.oddities();
  summary.alike = ids.alike();
  summary.unlike = ids.unlike();
  summary.suspects = mapper.suspects();
  summary.remarks = table->remarks();
  for (std::string& note : mapper.notes()) summary.remarks.notes.push_back(std::move(note));
  ids.hidden().add_note(summary.remarks.notes);
  return summary;
}

Result<ReadSummary> read_ndjson_chunks(const std::string& path, const agreement::Collection& collection,
                                       const MappingOptions& options, const std::function<bool(Chunk&&)>& take) {
  HF_TRY(JsonMapper mapper, JsonMapper::create(collection, options));
  HF_TRY(InputFile file, InputFile::open(path));
  HF_TRY(PreviewedText text, PreviewedText::open(std::move(file), options.encoding));
  const auto look_at = [&mapper](std::string_view value, std::uint64_t place) {
    mapper.look(value, place);
    return true;
  };
  // The second pass reports a syntax error, after the rows before it.
  if (mapper.needs_preview()) static_cast<void>(scan_json(text, true, look_at).has_value());
  HF_CHECK(mapper.settle(text.previews_all()));

  Chunker chunker(Chunk::Format::ndjson, take);
  JsonLook look(collection);
  RepeatedIds repeated;
  ReadSummary summary;
  auto read = scan_json(text, false, [&](std::string_view value, std::uint64_t place) {
    ++summary.rows;
    if (!text.previews_all()) mapper.look(value, place);
    Chunk& chunk = chunker.chunk();
    chunk.file_bytes = text.read_bytes();
    const std::size_t begin = chunk.body.size();
    std::vector<Error> faults = value.empty() ? std::vector{row_too_large()} : mapper.append(value, chunk.body);
    const std::string id = faults.empty() ? look.look(std::string_view(chunk.body).substr(begin), place) : "";
    if (!id.empty() && !collection.key && !options.last_wins)
      faults = take_back_if_repeated(repeated, id, place, chunk.body, begin);
    chunker.end_row(place, faults);
    return chunker.flush_if_full();
  });
  if (!read) summary.broken = std::move(read).error();
  chunker.flush();
  summary.left_out = mapper.left_out();
  summary.oddities = look.oddities();
  summary.alike = look.alike();
  summary.suspects = mapper.suspects();
  summary.remarks = mapper.remarks();
  look.hidden().add_note(summary.remarks.notes);
  return summary;
}

std::string id_column_of(const std::string& path, const std::string& wanted) {
  if (is_named_as_table(path) || wanted == "subject") return wanted;
  auto file = InputFile::open(path);
  if (!file) return wanted;
  auto text = PreviewedText::open(*std::move(file), {});
  bool has_subject = false;
  const auto look_at_first = [&has_subject](std::string_view value, std::uint64_t) {
    has_subject = find_json_path(value, "subject").count > 0;
    return false;
  };
  return text && scan_json(*text, true, look_at_first) && has_subject ? "subject" : wanted;
}

}  // namespace holdfast::importer
