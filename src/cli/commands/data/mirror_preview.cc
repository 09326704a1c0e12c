#include "cli/commands/data/mirror_preview.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/plain.h"
#include "cli/frame/command.h"

namespace holdfast::cli {
namespace {

constexpr std::size_t kPreviewLinesPerTable = 10;

std::string rows_text(std::int64_t count) { return counted(static_cast<std::uint64_t>(count), "row", "rows"); }

boost::json::object preview_json(const mirror::Preview& preview) {
  boost::json::array rows;
  for (const mirror::PreviewedRows& each : preview.rows) {
    rows.push_back(boost::json::object{{"table", each.table},
                                       {"action", each.action},
                                       {"count", each.count},
                                       {"owner", each.owner ? boost::json::value(*each.owner) : nullptr},
                                       {"columns", each.columns},
                                       {"keys", each.keys}});
  }
  return {{"predicted", preview.is_predicted},
          {"obstacle", preview.obstacle},
          {"rows", std::move(rows)},
          {"remaining", boost::json::value_from(preview.remaining)}};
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

}  // namespace

void print_erasure_preview(const mirror::Preview& preview, const std::string& subject, bool as_json) {
  if (as_json) return print_json(preview_json(preview));
  std::int64_t all = 0, of_others = 0, unknown = 0;
  for (const mirror::PreviewedRows& each : preview.rows) {
    all += each.count;
    if (!each.owner) unknown += each.count;
    if (each.owner && !each.owner->empty() && *each.owner != subject) of_others += each.count;
  }
  if (!preview.is_predicted) {
    print_line(
        "The preview cannot predict an HTTP call, a program or an erasure by hand. Try it on a copy of the app.");
  } else if (!preview.obstacle.empty()) {
    print_line("The erasure would FAIL: " + preview.obstacle);
  } else {
    print_line(fmt::format("The erasure would affect {}, including {} of other people{}.", rows_text(all), of_others,
                           unknown > 0 ? fmt::format(" and {} whose owner is unknown", unknown) : ""));
  }
  print_previewed_rows(preview.rows, subject);
  if (unknown > 0) print_line("\nAn owner is known only in a mapped table that the role may read in full.");
  if (!preview.remaining.empty())
    print_line(preview.is_predicted ? "\nThese rows of the person would stay:" : "\nThe person has these mapped rows:");
  for (const auto& [table, count] : preview.remaining)
    print_line(fmt::format("  {}: {}", to_plain(table), rows_text(count)));
  print_line("\nNothing was changed.");
}

}  // namespace holdfast::cli
