#include "cli/commands/custody/log_copy.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "cli/frame/command.h"
#include "cli/frame/progress.h"
#include "succession/download.h"

namespace holdfast::cli {

void print_missing_writes(const boost::json::array& writes) {
  print_line(writes.empty() ? "The copied entries have no write that is newer than the records."
                            : "The records lack these writes, which their parties must repeat:");
  for (const boost::json::value& each : writes) {
    print_line(fmt::format("  {} by {}, since {} (entry {}): {} deposited, {} corrected, {} removed",
                           json_text(each, "collection"), json_text(each, "party"), json_text(each, "since"),
                           json_number(each, "first_entry"),
                           counted(json_number(each, "deposited"), "record", "records"), json_number(each, "corrected"),
                           json_number(each, "removed")));
  }
  print_line("Writes that were in progress at the moment of the backup can be missing too.");
  print_line("A workload's snapshots from after the backup are lost. 'holdfast status' shows whether the last one is.");
  print_line(
      "Repeat them. That recreates no erased person of the backup.\n"
      "If the log has rights of people who are not in the backup, flows withhold all such people. 'holdfast status' "
      "then lists the requests to repeat before 'holdfast store settle'.");
}

void warn_of_gap(const agreement::Gap& gap) {
  print_warning(
      fmt::format("the gap loses up to {}, with all their writes, erasures, restrictions and suspensions. "
                  "Keep callers away from the server until you have done 'After a restore' in operate/backup.md",
                  counted(gap.to - gap.from, "log entry", "log entries")));
}

succession::Reporter terminal_reporter() { return {print_warning, show_progress}; }

Result<Note> read_signed_note(const std::string& path) {
  HF_TRY(const std::string text, succession::read_note_text(path));
  auto note = of_file(Note::parse(text), path);
  if (!note) note.error().what = "this file has no readable signatures; give the file that the parties signed";
  return note;
}

}  // namespace holdfast::cli
