#include "cli/commands/data/mirror_preview.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/plain.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

constexpr std::size_t kPreviewLinesPerTable = 10;

std::string rows_text(std::int64_t count) { return counted(static_cast<std::uint64_t>(count), "row", "rows"); }

std::size_t searched_names(const mirror::Preview& preview) {
  const mirror::Identifiers& all = preview.person.identifiers;
  return static_cast<std::size_t>(std::ranges::count_if(all.user_names, mirror::is_searchable_name) +
                                  std::ranges::count_if(all.names, mirror::is_searchable_name));
}

boost::json::object preview_json(const mirror::Preview& preview, const std::optional<mirror::Residue>& residue) {
  boost::json::array rows;
  for (const mirror::PreviewedRows& each : preview.rows) {
    rows.push_back(boost::json::object{{"table", each.table},
                                       {"action", each.action},
                                       {"count", each.count},
                                       {"owner", each.owner ? boost::json::value(*each.owner) : nullptr},
                                       {"columns", each.columns},
                                       {"keys", each.keys}});
  }
  using boost::json::value_from;
  boost::json::object files;
  for (const auto& [store, swept] : preview.files) {
    files[store] = {{"removed", value_from(swept.removable)},
                    {"reported", value_from(swept.reported)},
                    {"doubtful", value_from(swept.doubtful)},
                    {"needed", value_from(swept.needed)},
                    {"refusal", swept.refusal}};
  }
  boost::json::object out{{"files", std::move(files)},
                          {"predicted", preview.is_predicted},
                          {"obstacle", preview.obstacle},
                          {"rows", std::move(rows)},
                          {"moved", value_from(preview.moved)},
                          {"kept", value_from(preview.kept)},
                          {"remaining", value_from(preview.remaining)}};
  if (!residue) return out;
  out["searched_values"] = preview.person.identifiers.values.size();
  out["searched_names"] = searched_names(preview);
  out["unsearched"] = value_from(residue->unsearched);
  const mirror::Residue::OfPerson& found = residue->people.front();
  for (const auto& [name, list] :
       {std::pair{"residue", &found.matches}, {"possible_residue", &found.possible}, {"orphans", &residue->orphans}}) {
    boost::json::array& matches = out[name].emplace_array();
    for (const auto& [table, column, count] : *list)
      matches.push_back(boost::json::object{
          {"table", table}, {"column", column}, {"rows", count}, {"mapped", preview.mapped_tables.contains(table)}});
  }
  return out;
}

void print_previewed_files(const std::string& store, const mirror::SweptFiles& files) {
  print_line("\nfiles in " + store + " would be");
  const auto print = [](const std::set<std::string>& paths, std::string_view action, std::string_view reason) {
    if (paths.empty()) return;
    print_line(fmt::format("  {:<8} {}{}: {}{}", action, counted(paths.size(), "file", "files"), reason,
                           to_plain(*paths.begin()), paths.size() > 1 ? ", …" : ""));
  };
  print(files.removable, "removed", "");
  print(files.reported, "reported", "");
  print(files.doubtful, "kept", " that a row of nobody or a wider prefix names too");
  print(files.needed, "kept", " that another owner, a kept row or a legal hold needs");
  if (!files.refusal.empty())
    print_line("  UNKNOWN: " + files.refusal);
  else if (files.remaining() == 0 && files.needed.empty())
    print_line("  unchanged, because none was found");
}

void print_previewed_residue(const mirror::Preview& preview, const mirror::Residue& residue) {
  const std::size_t values = preview.person.identifiers.values.size(), names = searched_names(preview);
  if (values + names == 0)
    print_line("\nThe person has no distinctive value to search for; name one under 'distinctive' in the mapping.");
  print_line(fmt::format("\nThe search for the person's id, {} and {} found:",
                         counted(values, "distinctive value", "distinctive values"), counted(names, "name", "names")));
  const auto print = [&](const std::vector<mirror::ResidueMatch>& matches, std::string_view doubt) {
    for (const auto& [table, column, rows] : matches)
      print_line(
          to_plain(fmt::format("  {}, {}: {}{}{}", table, column, rows_text(rows),
                               preview.mapped_tables.contains(table) ? ", in a mapped table" : ", NOT MAPPED", doubt)));
  };
  const mirror::Residue::OfPerson& found = residue.people.front();
  print(found.matches, "");
  print(found.possible, " (possibly another word, person or id)");
  print(residue.orphans, " (of deleted rows, which may have been anybody's)");
  if (found.matches.empty() && found.possible.empty() && residue.orphans.empty()) print_line("  nothing");
  if (!residue.unsearched.empty())
    print_line(to_plain(fmt::format("The role cannot read: {}", fmt::join(residue.unsearched, ", "))));
}

void print_previewed_rows(const std::vector<mirror::PreviewedRows>& rows, const std::string& subject) {
  std::map<std::string, std::size_t> lines;
  for (const mirror::PreviewedRows& each : rows) {
    const std::size_t line = lines[each.table]++;
    if (line == 0) print_line("\n" + to_plain(each.table));
    if (line == kPreviewLinesPerTable) print_line("  --json lists the rest");
    if (line >= kPreviewLinesPerTable) continue;
    const std::string owner = !each.owner              ? "an unknown owner"
                              : each.owner->empty()    ? "nobody"
                              : *each.owner == subject ? "this person"
                                                       : "ANOTHER PERSON (" + *each.owner + ")";
    print_line(to_plain(fmt::format("  {:<8} {} of {}{}{}{}", each.action, rows_text(each.count), owner,
                                    each.columns.empty() ? "" : ", in " + each.columns,
                                    each.keys.empty() ? "" : (each.count == 1 ? "; key " : "; keys ") + each.keys,
                                    each.count > 10 && !each.keys.empty() ? ", …" : "")));
  }
}

void print_table_counts(const std::string& title, const std::map<std::string, std::int64_t>& counts) {
  if (!counts.empty()) print_line("\n" + title);
  for (const auto& [table, count] : counts) print_line(fmt::format("  {}: {}", to_plain(table), rows_text(count)));
}

}  // namespace

void print_erasure_preview(const mirror::Preview& preview, const std::optional<mirror::Residue>& residue,
                           const std::string& subject, bool as_json) {
  if (as_json) return print_json(preview_json(preview, residue));
  std::int64_t all = 0, of_others = 0, unknown = 0;
  for (const mirror::PreviewedRows& each : preview.rows) {
    all += each.count;
    if (!each.owner) unknown += each.count;
    if (each.owner && !each.owner->empty() && *each.owner != subject) of_others += each.count;
  }
  if (!preview.is_predicted) {
    print_line(
        "The preview cannot predict an HTTP call, a program or an erasure by hand. Try it on a copy of the app.");
    if (!preview.obstacle.empty()) print_line("Without it, the mapping's SQL would FAIL: " + preview.obstacle);
    if (!preview.rows.empty()) print_line("By itself, the mapping's SQL would affect these rows:");
  } else if (!preview.obstacle.empty()) {
    print_line("The erasure would FAIL: " + preview.obstacle);
  } else {
    print_line(fmt::format("The erasure would affect {}, including {} of other people{}.", rows_text(all), of_others,
                           unknown > 0 ? fmt::format(" and {} whose owner is unknown", unknown) : ""));
  }
  print_previewed_rows(preview.rows, subject);
  if (unknown > 0) print_line("\nAn owner is known only in a mapped table that the role may read in full.");
  print_table_counts(
      preview.is_predicted ? "These rows of the person would stay:" : "The app must delete these mapped rows:",
      preview.remaining);
  print_table_counts("These rows would keep their content under another owner or none, and count as RESIDUE:",
                     preview.moved);
  print_table_counts("These rows would stay by design:", preview.kept);
  for (const auto& [store, files] : preview.files) print_previewed_files(store, files);
  if (!preview.files.empty()) print_line("The erasure also covers files that the person's rows named earlier.");
  if (!preview.is_predicted)
    print_line(
        "Rows that the app gives to another user stay, with their files. They count as residue, unless 'before' "
        "deletes or blanks them.");
  if (residue) print_previewed_residue(preview, *residue);
  print_line("\nNothing was changed.");
}

}  // namespace holdfast::cli
