#include "report/custody_text.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "base/span.h"

namespace holdfast::report {

std::string gap_text(const boost::json::value& gap) {
  const std::uint64_t from = json_number(gap, "from");
  return fmt::format(
      "At {}, the parties declared the loss of up to {} after the first {}. The figures for that time may be too low, "
      "and erasures or restrictions of that time may have been undone.",
      json_text(gap, "at"), counted(json_number(gap, "to") - from, "entry", "entries"), with_commas(from));
}

std::string succession_text(const boost::json::value& change) {
  const std::string former = json_text(change, "former"), trustee = json_text(change, "trustee");
  const std::string key = json_text(change, "log-key");
  const bool is_handover = json_member(change, "handover") == true;
  std::string what;
  if (is_handover || former != trustee)
    what = fmt::format("{} replaced {} as the trustee, {} a handover", trustee, former, is_handover ? "by" : "without");
  if (!key.empty()) what += fmt::format("{}the log's key changed to {}", what.empty() ? "" : "; ", key);
  return fmt::format("{} (entry {}): {}", json_text(change, "at"), json_number(change, "entry"), what);
}

std::string keyholder_text(const boost::json::value& holder) {
  const auto age = static_cast<UnixMillis>(json_number(holder, "age-seconds") * 1000);
  std::string out = json_text(holder, "party");
  const std::string span = age < 120'000 ? "under 2 minutes" : rough_span(age);
  out += json_member(holder, "copied").is_null() ? ": no copy" : ": its copy is " + span + " old";
  if (json_member(holder, "overdue") == true) out += ", OVERDUE";
  if (json_member(holder, "fetched").is_null()) return out;
  return fmt::format("{}; {} fetched in the period", out, counted(json_number(holder, "fetched"), "backup", "backups"));
}

}  // namespace holdfast::report
