#include "cli/commands/data/mirror_status.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "base/size_text.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

/// A confined workload may have written the status.
std::string plain_item(const boost::json::value& item) {
  return item.is_string() ? to_plain(item.get_string(), "\n") : "";
}

std::string in_tables(JsonObjectRef object, std::string_view name) {
  std::string out;
  for (const auto& table : json_items(object, name)) out += (out.empty() ? ", in " : ", ") + plain_item(table);
  return out;
}

void status_line(std::string_view name, const std::string& text) { print_line(fmt::format("{:<18}{}", name, text)); }

void print_residue(JsonObjectRef object) {
  for (const auto& match : json_items(object, "residue")) {
    print_line(fmt::format("    residue in {}, {}: {}", json_text(match, "table"), json_text(match, "column"),
                           with_commas(json_count(match, "rows"))));
  }
}

void print_mirror_files(const boost::json::object& status) {
  if (const std::uint64_t files = json_count(status, "pending_files"))
    status_line("files to copy", fmt::format("{}, of which {} failed", with_commas(files),
                                             with_commas(json_count(status, "failed_files"))));
  for (const auto& file : json_items(status, "files")) {
    print_line(fmt::format("  {} ({}), {}: {}", json_text(file, "table"), json_text(file, "key"),
                           json_text(file, "field"), json_text(file, "detail")));
  }
}

void print_mirror_erasures(const boost::json::object& status) {
  const std::uint64_t overdue = json_count(status, "overdue_erasures");
  status_line("pending erasures", with_commas(json_count(status, "pending_erasures")) + " to finish in the app" +
                                      (overdue > 0 ? ", " + with_commas(overdue) + " OVERDUE" : ""));
  for (const auto& erasure : json_items(status, "erasures")) {
    const auto &rows = json_object(erasure, "rows"), &files = json_object(erasure, "files");
    print_line(fmt::format("  {}: due {:.16} UTC{}: {}", json_text(erasure, "subject"), json_text(erasure, "due"),
                           rows.empty() ? in_tables(erasure, "tables") : "", json_text(erasure, "detail")));
    for (const auto& table : rows)
      print_line(fmt::format("    {} still in {}", counted(json_count(rows, table.key()), "row", "rows"),
                             to_plain(table.key())));
    for (const auto& store : files)
      print_line(fmt::format("    {} still in the store {}", counted(json_count(files, store.key()), "file", "files"),
                             to_plain(store.key())));
    for (const auto& file : json_items(erasure, "paths"))
      print_line(fmt::format("      {}: {}", json_text(file, "store"), json_text(file, "path")));
    print_residue(erasure);
  }
  const auto& outcomes = json_object(status, "outcomes");
  std::string ended;
  for (const auto& outcome : outcomes)
    ended += fmt::format("{}{} {}", ended.empty() ? "" : ", ", with_commas(json_count(outcomes, outcome.key())),
                         to_plain(outcome.key()));
  if (!ended.empty()) status_line("ended erasures", ended);
  print_residue(status);
  const auto& gaps = json_object(status, "gaps");
  for (const auto& gap : gaps)
    print_line(fmt::format("    {} partly checked, because {}", with_commas(json_count(gaps, gap.key())),
                           to_plain(gap.key())));
  if (const auto& unsearched = json_items(status, "unsearched"); !unsearched.empty()) {
    status_line("not searched", fmt::format("{} that the role cannot read, such as {}",
                                            counted(unsearched.size(), "table or column", "tables or columns"),
                                            plain_item(unsearched.front())));
  }
}

}  // namespace

void print_administrators(const boost::json::object& staff) {
  if (staff.empty()) return;
  std::vector<std::string> names;
  for (const auto& id : json_items(staff, "administrators")) names.push_back(plain_item(id));
  if (const std::uint64_t others = json_count(staff, "other_administrators"))
    names.push_back(fmt::format("{} that the vault does not have", counted(others, "account", "accounts")));
  status_line("administrators", names.empty() ? "none" : fmt::format("{}", fmt::join(names, ", ")));
  if (json_member(staff, "enforced") == false && !names.empty())
    print_line("  They lose their rights when a version with 'rights: mirror' is adopted, unless 'except' lists them.");
}

void print_mirror_status(const boost::json::object& status, const std::string& folder) {
  const auto count = [&](std::string_view name) { return with_commas(json_count(status, name)); };
  status_line("mirror", json_member(status, "running") == true ? json_text(status, "activity")
                                                               : "NOT RUNNING; the figures are from when it stopped");
  status_line("lag", json_member(status, "lag_seconds").is_null()
                         ? "the first copy is not complete"
                         : count("lag_seconds") +
                               (json_member(status, "current") == true ? " s" : " s; the vault is NOT CURRENT"));
  if (const std::uint64_t poll_ms = json_count(status, "poll_ms"); poll_ms > 0) {
    status_line("polled", fmt::format("about every {} s", (poll_ms + 500) / 1000));
  } else {
    status_line("retained WAL", size_text(json_count(status, "retained_wal_bytes")));
  }
  status_line("rejected rows", count("rejected_rows"));
  std::size_t shown = 0;
  for (const auto& row : json_items(status, "rejected")) {
    if (++shown > kMirrorLinesShown) break;
    print_line(fmt::format("  {} ({}): {} [{}]", json_text(row, "table"), json_text(row, "key"),
                           json_text(row, "detail"), json_text(row, "code")));
  }
  if (shown > kMirrorLinesShown) print_line("  --json lists up to 1,000");
  if (const std::uint64_t rows = json_count(status, "rows_without_person"))
    status_line("not mirrored", counted(rows, "row", "rows") + (rows < 100'000 ? "" : " or more") +
                                    " without a living person" + in_tables(status, "tables_without_person"));
  print_mirror_files(status);
  print_mirror_erasures(status);
  print_administrators(json_object(status, "staff"));
  if (const std::string copy = json_text(status, "last_copy"); !copy.empty()) status_line("last change", copy);
  for (const auto& each : json_items(status, "restore_waits_for")) status_line("restore waits for", plain_item(each));
  for (const auto& pause : json_object(status, "pauses")) {
    print_line(fmt::format("\nPAUSED ({0}): {1}:\n  holdfast mirror confirm {2} {0} --state {3}",
                           json_count(pause.value(), "count"), json_text(pause.value(), "text"),
                           shell_word(to_plain(pause.key())), shell_word(folder)));
  }
  for (const auto& problem : json_items(status, "problems")) print_line("\nERROR: " + plain_item(problem));
  for (const auto& text : json_items(status, "attention")) print_line("\nATTENTION: " + plain_item(text));
  for (const auto& text : json_items(status, "undeclared"))
    print_line("\nErasures are only partly checked, because " + plain_item(text));
  for (const auto& warning : json_items(status, "warnings")) print_line("\nwarning: " + plain_item(warning));
}

}  // namespace holdfast::cli
