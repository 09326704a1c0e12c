#include "audit/report/custody_text.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "base/span.h"

namespace holdfast::report {
namespace {

std::string age_text(const boost::json::value& aged) {
  const auto age = static_cast<UnixMillis>(json_number(aged, "age-seconds") * 1000);
  return age < 120'000 ? "under 2 minutes" : rough_span(age);
}

std::string snapshot_proof_text(const boost::json::value& last) {
  const boost::json::value& proven = json_member(last, "proven");
  if (proven.is_null()) {
    return json_member(last, "test-overdue").is_null() ? "; the log says what is proven only under 'test-every'"
                                                       : "; none is proven";
  }
  return fmt::format("; the last proven one, snapshot {}, {}", json_number(proven, "snapshot"),
                     json_member(proven, "expired") == true   ? "has EXPIRED"
                     : json_member(proven, "lost") == true    ? "is no longer stored"
                     : json_member(proven, "saved").is_null() ? "is from before " + json_text(proven, "at")
                                                              : "is " + age_text(proven) + " old");
}

std::string snapshot_test_text(const boost::json::value& last) {
  const boost::json::value& test = json_member(last, "test");
  const std::string overdue = json_member(last, "test-overdue") == true ? "; a test is OVERDUE" : "";
  if (test.is_null()) return "; never tested" + overdue;
  std::vector<std::string> untested;
  for (const boost::json::value& each : json_items(test, "untested")) untested.push_back(to_plain(json_string(each)));
  return fmt::format("; the test of snapshot {} {} at {}{}{}{}", json_number(test, "snapshot"),
                     json_string(test, "result") == "passed" ? "passed" : "FAILED", json_text(test, "at"),
                     untested.empty() ? "" : fmt::format(" (not tested: {})", fmt::join(untested, ", ")),
                     snapshot_proof_text(last), overdue);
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

std::string snapshot_gaps_text(const boost::json::value& snapshot) {
  std::vector<std::string> out;
  for (const boost::json::value& each : json_items(snapshot, "gaps")) {
    const std::string gap = to_plain(json_string(each)), kind = gap.substr(0, gap.find('/'));
    const std::string volume = gap.substr(gap.find('/') + 1);
    out.push_back(kind == "instant"      ? "its parts are not of one instant"
                  : kind == "inventory"  ? "it has no inventory"
                  : kind == "uncompared" ? fmt::format("no test can compare volume '{}'", volume)
                  : kind == "omitted"    ? fmt::format("volume '{}' is declared as not saved", volume)
                  : kind == "unlisted"   ? fmt::format("volume '{}' is NOT SAVED, because 'volumes' omits it", volume)
                                         : gap);
  }
  return fmt::format("{}", fmt::join(out, "; "));
}

std::string snapshots_text(const boost::json::value& last) {
  const std::string saved = json_text(last, "saved"), failed = json_text(last, "failed");
  std::string out = fmt::format("workload {}: ", json_text(last, "workload"));
  out += saved.empty() ? "no snapshot yet"
                       : fmt::format("snapshot {} was saved at {}", json_number(last, "snapshot"), saved);
  if (json_member(last, "expired") == true) out += " and has EXPIRED";
  if (json_member(last, "lost") == true) out += ", but is LOST: the store does not have it";
  if (json_member(last, "in-doubt") == true)
    out += ", but may be lost: the store has been restored from a backup since";
  if (const std::string gaps = snapshot_gaps_text(last); !gaps.empty()) out += " (" + gaps + ")";
  if (json_member(last, "overdue") == true) out += "; the next is OVERDUE";
  if (const std::uint64_t age = json_number(last, "age-max-seconds"); age != 0)
    out += fmt::format("; saving takes too long for 'every', so the newest can be {} minutes old", (age + 59) / 60);
  if (!failed.empty())
    out += (json_member(last, "failing") == true ? "; the last attempt FAILED at " : "; an earlier one failed at ") +
           failed;
  out += snapshot_test_text(last);
  if (json_member(last, "restored").is_null()) return out;
  return fmt::format("{}; snapshot {} was restored at {}", out, json_number(last, "restored-snapshot"),
                     json_text(last, "restored"));
}

std::string keyholder_text(const boost::json::value& holder) {
  std::string out = json_text(holder, "party");
  out += json_member(holder, "copied").is_null() ? ": no copy" : ": its copy is " + age_text(holder) + " old";
  if (json_member(holder, "overdue") == true) out += ", OVERDUE";
  if (json_member(holder, "fetched").is_null()) return out;
  return fmt::format("{}; {} fetched in the period", out, counted(json_number(holder, "fetched"), "backup", "backups"));
}

}  // namespace holdfast::report
