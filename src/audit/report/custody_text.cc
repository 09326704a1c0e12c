#include "audit/report/custody_text.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "base/span.h"

namespace holdfast::report {
namespace {

std::string snapshot_test_text(const boost::json::value& test) {
  if (test.is_null()) return "";
  std::vector<std::string> untested;
  for (const boost::json::value& each : json_items(test, "untested")) untested.push_back(to_plain(json_string(each)));
  return fmt::format("; the test of snapshot {} {} at {}{}", json_number(test, "snapshot"),
                     json_string(test, "result") == "passed" ? "passed" : "FAILED", json_text(test, "at"),
                     untested.empty() ? "" : fmt::format(" (not tested: {})", fmt::join(untested, ", ")));
}

}  // namespace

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
  if (json_member(change, "new-trustee") == true)
    what = fmt::format("{} replaced {} as the trustee, {} a handover", trustee,
                       former == trustee ? "another party of that name" : former, is_handover ? "by" : "without");
  if (!key.empty()) what += fmt::format("{}the log's key changed to {}", what.empty() ? "" : "; ", key);
  return fmt::format("{} (entry {}): {}", json_text(change, "at"), json_number(change, "entry"), what);
}

std::string holder_text(const boost::json::value& holder) {
  std::vector<std::string> details;
  if (std::string name = json_text(holder, "legal-name"); !name.empty()) details.push_back(std::move(name));
  for (const boost::json::value& each : json_items(holder, "countries")) details.push_back(to_plain(json_string(each)));
  if (json_member(holder, "abroad") == true) details.emplace_back("abroad");
  const std::string who = fmt::format("{} ({})", json_text(holder, "party"), fmt::join(details, ", "));
  const std::string role = json_string(holder, "role");
  const std::string since = json_text(holder, "since"), until = json_text(holder, "until");
  const std::string span = fmt::format("from {} until {}", since, until);
  constexpr std::string_view kCaveat = "nothing proves that it kept no copy";
  if (role == "trustee") {
    if (until.empty()) return fmt::format("{} has held all data as the trustee since {}", who, since);
    return fmt::format("{} held all data as the trustee {}; {}", who, span, kCaveat);
  }
  if (role == "successor") {
    if (until.empty()) return fmt::format("{} may copy all data and keys as the successor, since {}", who, since);
    const std::string copied = fmt::format("{} could copy all data and keys as the successor {}", who, span);
    if (json_member(holder, "took-over") == true) return copied + ", and then took over";
    return fmt::format("{}; that handover was abandoned, and {}", copied, kCaveat);
  }
  const std::string allowed = fmt::format("{} was allowed to open a backup of all data for a rehearsal {}", who, span);
  if (json_member(holder, "result").is_null())
    return fmt::format("{}; it has reported no result, and {}", allowed, kCaveat);
  return fmt::format("{}; at {} it reported that backup {} {}; the deletion of what it restored is only its claim",
                     allowed, json_text(holder, "reported"), json_number(holder, "backup"),
                     json_string(holder, "result") == "passed" ? "passed" : "FAILED");
}

std::string snapshots_text(const boost::json::value& last) {
  const std::string saved = json_text(last, "saved"), failed = json_text(last, "failed");
  std::string out = fmt::format("workload {}: ", json_text(last, "workload"));
  out += saved.empty() ? "no snapshot yet"
                       : fmt::format("snapshot {} was saved at {}", json_number(last, "snapshot"), saved);
  if (json_member(last, "expired") == true) out += " and has EXPIRED";
  if (json_member(last, "lost") == true) out += ", but is LOST: the restored store does not have it";
  if (json_member(last, "overdue") == true) out += "; the next is OVERDUE";
  if (!failed.empty())
    out += (json_member(last, "failing") == true ? "; the last attempt FAILED at " : "; an earlier one failed at ") +
           failed;
  out += snapshot_test_text(json_member(last, "test"));
  if (json_member(last, "restored").is_null()) return out;
  return fmt::format("{}; snapshot {} was restored at {}", out, json_number(last, "restored-snapshot"),
                     json_text(last, "restored"));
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
