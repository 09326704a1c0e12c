#include "cli/commands/data/import_sum.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/frame/command.h"
#include "importer/ingest/rows.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

constexpr std::size_t kShownProblems = 20;
constexpr std::size_t kKeptProblems = 100'000;

std::string ctid_text(std::uint64_t ctid) { return fmt::format("({},{})", ctid >> 16, ctid & 0xffff); }

json::object to_json(const importer::RowProblem& problem) {
  json::object out{{"row", problem.row}, {"field", problem.field}, {"code", problem.code}, {"detail", problem.detail}};
  if (problem.ctid != 0) out["ctid"] = ctid_text(problem.ctid);
  return out;
}

std::vector<std::string> database_warnings(const Sum& sum, const Sum::Database& database) {
  std::vector<std::string> out = sum.read.remarks.warnings;
  if (sum.emptied > 0) {
    out.push_back(fmt::format("{} removed, because the source has {}",
                              counted(sum.emptied, "stored value was", "stored values were"),
                              sum.whole_records ? "NULL or no column there" : "NULL there"));
  }
  if (sum.erased > 0) {
    out.push_back(fmt::format(
        "{} left out, because Holdfast has erased their people, or all their records have expired. Delete erased "
        "people at the source too; --recreate would import them again",
        counted(sum.erased, "row was", "rows were")));
  }
  if (database.removed > 0 && sum.rejected > 0)
    out.emplace_back("run the import again, if a deleted row held a unique value that a rejected one needs");
  return out;
}

void print_source_count(const Sum& sum) {
  if (!sum.database) return;
  if (sum.database->removed > 0) print_line(counted(sum.database->removed, "deletion", "deletions") + " applied");
  const std::string outcome = sum.database->counts_match ? "all accounted for" : with_commas(sum.rows) + " handled";
  print_line(
      fmt::format("source: {} in {}, {}", counted(sum.database->rows, "row", "rows"), sum.database->name, outcome));
}

/// Of values that were handed on before the file showed that they are others.
std::string text_of(const importer::Suspects& suspects, const Sum& sum) {
  const bool both = suspects.option.empty();  // so that those above may be right
  const std::string begin =
      fmt::format("{}: {} above row {} {} wrong, because that row shows that the column is written in {} format{}",
                  suspects.field, counted(suspects.values, "value", "values"), suspects.row,
                  both                   ? "may be"
                  : suspects.values == 1 ? "is most likely"
                                         : "are most likely",
                  both ? "more than one" : "a different", both ? "" : " from the one assumed");
  const std::string again =
      both ? "fix the file, and import it again" : "import the whole file again with " + suspects.option;
  if (sum.dry_run) return fmt::format("{}; {}", begin, again);
  if (sum.append_only) {
    return fmt::format(
        "{}. They are already stored, and an import never changes records of this collection. To correct them, remove "
        "each with DELETE /v1/collections/…/subjects/…/records/KEY; then {}",
        begin, again);
  }
  return fmt::format("{}. They are already stored. To correct them, {}", begin, again);
}

void warn_of_ids(const importer::ReadSummary& read, std::vector<std::string>& out) {
  if (read.alike.ids > 0) {
    out.push_back(
        fmt::format("subject: {} ids differ from others only in letter case, first in rows {} and {}; they are "
                    "different subjects",
                    with_commas(read.alike.ids), read.alike.rows.first, read.alike.rows.second));
  }
  if (read.unlike.ids > 0) {
    out.push_back(fmt::format(
        "subject: {} with a space inside, first in row {}, while the others have none; check that this is an id and not a note",
        counted(read.unlike.ids, "id", "ids"), read.unlike.row));
  }
}

std::vector<std::string> warnings_of(const Sum& sum) {
  if (sum.database) return database_warnings(sum, *sum.database);
  const importer::ReadSummary& read = sum.read;
  std::vector<std::string> out = read.remarks.warnings;
  for (const importer::Suspects& suspects : read.suspects) out.push_back(text_of(suspects, sum));
  if (sum.emptied > 0) {
    out.push_back(fmt::format("{} removed, because {}", counted(sum.emptied, "stored value was", "stored values were"),
                              sum.whole_records
                                  ? "--replace replaces whole records, and the file lacks these values"
                                  : "the file has an empty cell there; use --only to skip a column"));
  }
  // Which rows the server rejected it tells of the first alone.
  const std::string stands = sum.refused > 0 ? "imported unchanged, unless its row was rejected" : "imported unchanged";
  const auto warn = [&out](const std::map<std::string, std::uint64_t>& fields, const std::string& what) {
    for (const auto& [field, count] : fields) out.push_back(fmt::format("{}: {} {}", field, with_commas(count), what));
  };
  warn(read.oddities.damaged, "in the form 5.5E+15, which is how a spreadsheet shortens a long number; " + stands);
  warn(read.oddities.words,
       "with a word such as NULL or NaN, read as text; " + stands + ". Use --null NULL,NaN to treat them as missing values");
  warn(read.oddities.spaced, "with spaces around the text; " + stands);
  warn(read.oddities.births, "in the future or more than 125 years ago, which is not a plausible date of birth; " + stands);
  warn(read.oddities.fractions, "in the form 1001.0, which is how pandas can write 1001; it is a different id from 1001");
  warn(read.oddities.days, "in the form 1-Jan, which is how a spreadsheet converts 1-1 or 1/1; " + stands +
                               ". Format the column as text in the spreadsheet");
  warn(read.oddities.thousands, "in the form 1,002, which is a different id from 1002; " + stands);
  warn(read.oddities.apostrophes, "with a leading apostrophe, which an export may have added; " + stands);
  warn(read.oddities.wrapped, "with a leading = or quote, which an export may have added; " + stands);
  warn(read.oddities.date_cells, "that the workbook stores as a date, perhaps converted from 1-1 or 1/1; read as YYYY-MM-DD");
  warn(read.oddities.formulas, "with a spreadsheet formula error, such as #REF!; " + stands);
  warn(read.oddities.misread, "with characters garbled by a wrong encoding, such as Ã¼ or \uFFFD for ü; " + stands +
                                  ". Export the table again from a correct source");
  for (const auto& [field, lists] : read.oddities.lists) {
    const std::string sign = lists.sign == '\n' ? "\\n" : std::string(1, lists.sign);
    out.push_back(
        fmt::format("{}: {} stored unsplit, despite containing {}; use --list-separator \"{}\" to split them", field,
                    counted(lists.count, "list is", "lists are"), sign, sign));
  }
  for (const auto& [field, numbers] : read.oddities.numbers) {
    if (numbers.are_rounded()) {
      out.push_back(fmt::format(
          "{}: all {} of over 16 digits have only zeros from the 16th digit on. A spreadsheet keeps 15 digits, so "
          "different numbers may have become equal; export the column again from the original source",
          field, counted(numbers.rounded, "number", "numbers")));
    }
    if (numbers.lack_zeros()) {
      out.push_back(fmt::format(
          "{}: {} of 4 digits among values of 5, and none begins with 0, which a spreadsheet drops; imported "
          "unchanged. If zeros are missing, format the column as text there, and import it again",
          field, counted(numbers.short_zips, "value", "values")));
    }
  }
  warn_of_ids(read, out);
  return out;
}

/// "3 accepted (2 new, 1 changed)"; of records that are never changed, without what became of them.
std::string accepted_text(const Sum& sum) {
  std::vector<std::string> parts;
  const auto add = [&parts](std::uint64_t count, std::string_view what) {
    if (count > 0) parts.push_back(fmt::format("{} {}", with_commas(count), what));
  };
  add(sum.created, "new");
  add(sum.changed, "changed");
  add(sum.replaced, "replaced by a later row");
  return fmt::format(
      "{} accepted{}", with_commas(sum.accepted),
      parts.empty() || (sum.append_only && !sum.database) ? "" : fmt::format(" ({})", fmt::join(parts, ", ")));
}

/// "line 3 has this already": of the chunk, which is nothing to whoever reads the file.
std::string by_rows(const importer::Chunk& chunk, std::string detail) {
  std::uint64_t line = 0;
  const char* const begin = detail.data() + ingest::kLineOfRival.size();
  if (!detail.starts_with(ingest::kLineOfRival)) return detail;
  const auto [end, wrong] = std::from_chars(begin, detail.data() + detail.size(), line);
  if (wrong != std::errc() || chunk.row_of(line) == 0) return detail;
  return fmt::format("row {}{}", chunk.row_of(line), std::string_view(end, detail.data() + detail.size()));
}

}  // namespace

void Sum::add(importer::RowProblem problem) {
  if (problems.size() < kKeptProblems) problems.push_back(std::move(problem));
}

Result<void> Sum::add_answer(const importer::Chunk& chunk, const std::string& body) {
  boost::system::error_code wrong;
  const json::value parsed = json::parse(body, wrong);
  const json::object* object = wrong ? nullptr : parsed.if_object();
  if (!object) {
    return fail(Code::corrupt, "cli.import.answer", "", "the server's response is not JSON; is this a Holdfast server?");
  }
  accepted += json_count(*object, "accepted");
  unchanged += json_count(*object, "unchanged");
  rejected += json_count(*object, "rejected");
  refused += json_count(*object, "rejected");
  created += json_count(*object, "created");
  changed += json_count(*object, "changed");
  replaced += json_count(*object, "replaced");
  emptied += json_count(*object, "emptied");
  without_values += json_count(*object, "without_values");
  const json::value* errors = object->if_contains("errors");
  if (!errors || !errors->is_array()) return {};
  for (const json::value& each : errors->get_array()) {
    const json::object* error = each.if_object();
    if (!error) continue;
    const std::uint64_t line = json_count(*error, "line");
    const auto index = chunk.ctids.empty() ? std::nullopt : chunk.index_of(line);
    add({chunk.row_of(line), json_string(*error, "field"), json_string(*error, "code"),
         by_rows(chunk, json_string(*error, "detail")), index ? chunk.ctids[*index] : 0});
  }
  return {};
}

Result<void> write_rejects(const std::string& path, const Sum& sum) {
  std::string out;
  for (const importer::RowProblem& problem : sum.problems) out += json::serialize(to_json(problem)) + "\n";
  auto written = write_output(path, out);
  if (written) return written;
  Error error = std::move(written).error();
  error.what +=
      "; to get all reasons, import the file again with another --rejects file. Rows that are already stored do not change";
  return std::unexpected(std::move(error));
}

void tell(const Sum& sum, const std::string& collection, bool keeps_rejects, double seconds) {
  for (std::size_t i = 0; i < std::min(kShownProblems, sum.problems.size()); ++i) {
    const importer::RowProblem& problem = sum.problems[i];
    fmt::print(stderr, "row {}{}: {}{}{} [{}]\n", problem.row,
               problem.ctid == 0 ? "" : ", ctid " + ctid_text(problem.ctid), problem.field,
               problem.field.empty() ? "" : ": ", problem.detail, problem.code);
  }
  if (sum.problems.size() > kShownProblems || sum.rejected > kShownProblems) {
    const auto more = std::max<std::uint64_t>(sum.problems.size(), sum.rejected) - kShownProblems;
    fmt::print(stderr, "… and {} more{}\n", with_commas(more),
               keeps_rejects ? "" : "; use --rejects FILE to save them");
  }
  for (const std::string& warning : warnings_of(sum)) print_warning(warning);
  for (const std::string& note : sum.read.remarks.notes) fmt::print(stderr, "note: {}\n", to_plain(note));
  if (!sum.read.left_out.empty()) {
    fmt::print(stderr, "columns left out: {}\n", to_plain(importer::list_names(sum.read.left_out)));
  }
  if (sum.read.rows_above > 0) {
    fmt::print(stderr, "above the header: {} skipped\n", counted(sum.read.rows_above, "row", "rows"));
  }
  if (sum.dry_run) {
    print_line(fmt::format("{}: {}: {} would be accepted, {} rejected; nothing was deposited", collection,
                           counted(sum.rows, "row", "rows"), with_commas(sum.accepted), with_commas(sum.rejected)));
    print_source_count(sum);
    return;
  }
  print_line(fmt::format(
      "{}: {} in {:.1f} s ({}/s): {}, {} {}, {}{}{} rejected", collection, counted(sum.rows, "row", "rows"), seconds,
      with_commas(static_cast<std::uint64_t>(static_cast<double>(sum.rows) / std::max(seconds, 0.001))),
      accepted_text(sum), with_commas(sum.unchanged), sum.database ? "unchanged" : "already stored",
      sum.erased > 0 ? with_commas(sum.erased) + " of erased people, " : "",
      sum.without_values > 0 ? with_commas(sum.without_values) + " without a value, " : "", with_commas(sum.rejected)));
  print_source_count(sum);
}

void tell_json(const Sum& sum, double seconds) {
  json::array problems;
  for (std::size_t i = 0; i < std::min(kShownProblems, sum.problems.size()); ++i) {
    problems.push_back(to_json(sum.problems[i]));
  }
  json::object out{{"dry_run", sum.dry_run},
                   {"rows", sum.rows},
                   {"accepted", sum.accepted},
                   {"unchanged", sum.unchanged},
                   {"rejected", sum.rejected},
                   {"created", sum.created},
                   {"changed", sum.changed},
                   {"replaced", sum.replaced},
                   {"emptied", sum.emptied},
                   {"without_values", sum.without_values},
                   {"seconds", seconds},
                   {"warnings", json::value_from(warnings_of(sum))},
                   {"notes", json::value_from(sum.read.remarks.notes)},
                   {"damaged", json::value_from(sum.read.oddities.damaged)},
                   {"columns_left_out", json::value_from(sum.read.left_out)},
                   {"errors", std::move(problems)}};
  if (sum.database) {
    out["erased"] = sum.erased;
    out["source"] = {{"name", sum.database->name},
                     {"rows", sum.database->rows},
                     {"skipped", sum.skipped},
                     {"deleted", sum.database->deleted},
                     {"stale", json::value_from(sum.database->stale)},
                     {"removed", sum.database->removed},
                     {"counts_match", sum.database->counts_match}};
  }
  print_json(out);
}

}  // namespace holdfast::cli
