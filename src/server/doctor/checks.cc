#include "server/doctor/checks.h"

#include <fmt/format.h>

#include <cstdlib>

#include "base/plain.h"
#include "base/size_text.h"
#include "base/span.h"

namespace holdfast::doctor {
namespace {

constexpr UnixMillis kExpiresSoonMs = UnixMillis{30} * 86'400'000;  ///< 30 days
constexpr std::uint64_t kDiskLowBytes = 2ull << 30, kDiskFullBytes = 200ull << 20;
constexpr double kLogAheadSeconds = 60, kWitnessBehindSeconds = 60;

void check_cluster(const std::string& metrics, std::vector<Check>& out) {
  const double all = statistic_in(metrics, "servers"), away = statistic_in(metrics, "servers_away");
  if (all == 0) return;
  if (away == 0)
    return out.push_back({"servers", Grade::good, fmt::format("{:.0f} on Ceph, none unreachable", all), ""});
  out.push_back(
      {"servers", Grade::warning,
       fmt::format("{:.0f} of {:.0f} unreachable, with keys that can undo later erasures", away, all),
       "'holdfast store servers' lists them; start each one, or wipe its disk and run 'holdfast store forget'"});
}

/// The server may be unable to reach a token that this command can.
void check_server_keys(const std::string& metrics, std::vector<Check>& out) {
  if (statistic_in(metrics, "keys_unavailable") + statistic_in(metrics, "servers_keys_unavailable") == 0) return;
  out.push_back({"server's keys", Grade::bad, "a running server cannot use its token or its key files",
                 "holdfast status --as TRUSTEE gives the cause; the server recovers without a restart"});
}

void check_server_clock(const std::string& metrics, std::vector<Check>& out) {
  if (statistic_in(metrics, "clock_doubted") > 0) {
    out.push_back(
        {"server's clock", Grade::bad,
         "it was changed while the server was running, or is far from the time when the server last ran",
         "correct it, or if it is already correct: holdfast clock confirm --as TRUSTEE. For details: holdfast status "
         "--as TRUSTEE"});
  }
  if (const double ahead = statistic_in(metrics, "log_ahead_seconds"); ahead >= kLogAheadSeconds) {
    out.push_back(
        {"evidence", Grade::warning,
         fmt::format("its newest entry is {} ahead of the clock, and limits count by that entry's time",
                     rough_span(static_cast<UnixMillis>(ahead * 1000))),
         "wait, if the gap is short; otherwise 'holdfast status --as TRUSTEE' explains how to free up the limits "
         "sooner"});
  }
}

void check_witnesses(const std::string& metrics, std::vector<Check>& out) {
  constexpr std::string_view kLine = "\nholdfast_witness_behind_seconds{witness=\"";
  std::size_t there = 0, behind = 0;
  for (std::size_t at = metrics.find(kLine); at != std::string::npos; at = metrics.find(kLine, at + 1), ++there) {
    const std::size_t name = at + kLine.size(), end = metrics.find("\"} ", name);
    if (end == std::string::npos) return;
    const double seconds = std::strtod(metrics.c_str() + end + 3, nullptr);
    if (seconds < kWitnessBehindSeconds) continue;
    ++behind;
    out.push_back(
        {"witness", Grade::warning,
         fmt::format("'{}' has cosigned nothing new for {}", metrics.substr(name, end - name),
                     rough_span(static_cast<UnixMillis>(seconds * 1000))),
         "'holdfast status --as TRUSTEE' gives the cause; 'witnessed' flows may be waiting for this witness"});
  }
  if (there > 0 && behind == 0)
    out.push_back({"witnesses", Grade::good, fmt::format("{} up to date with the evidence", there), ""});
}

}  // namespace

Check check_certificate(const std::string& name, const std::string& path, const CertificateFacts& facts, UnixMillis now,
                        const std::string& advice, const std::string& renewal) {
  const UnixMillis left = facts.not_after - now;
  const std::string day = to_rfc3339(facts.not_after).substr(0, 10);
  if (left <= 0) {
    // A certificate that is made while the clock is ahead shuts everybody out once it is right.
    return {name, Grade::bad, fmt::format("{} expired on {}", path, day),
            fmt::format("if today is not {}, only correct the clock. Otherwise: {}", to_rfc3339(now).substr(0, 10),
                        advice)};
  }
  if (facts.not_before > now) return {name, Grade::bad, path + " is not valid yet", "correct the clock"};
  if (left < kExpiresSoonMs)
    return {name, Grade::warning, fmt::format("{} expires on {}", path, day), renewal.empty() ? advice : renewal};
  return {name, Grade::good,
          fmt::format("{}, until {}{}{}", path, day, facts.names.empty() ? "" : ": ", fmt::join(facts.names, ", ")),
          ""};
}

Check check_renewable(const std::string& name, const std::string& path, const CertificateFacts& facts, UnixMillis now,
                      const std::string& advice, const std::string& renewal, std::string_view who) {
  if (now < facts.not_before || now >= facts.overdue_at())
    return check_certificate(name, path, facts, now, advice, renewal);
  return {name, Grade::good,
          fmt::format("{}, until {:.10}: {}; {}", path, to_rfc3339(facts.not_after), fmt::join(facts.names, ", "), who),
          ""};
}

Check check_free_space(std::uint64_t free_bytes) {
  const std::string found = size_text(free_bytes) + " free";
  if (free_bytes < kDiskFullBytes)
    return {"disk", Grade::bad, found, "free up space: a full disk stops every deposit and release"};
  if (free_bytes < kDiskLowBytes) return {"disk", Grade::warning, found, "free up space soon"};
  return {"disk", Grade::good, found, ""};
}

double statistic_in(const std::string& metrics, std::string_view name) {
  const std::string line = fmt::format("holdfast_statistic{{name=\"{}\"}} ", name);
  const std::size_t at = metrics.find(line);
  return at == std::string::npos ? 0.0 : std::strtod(metrics.c_str() + at + line.size(), nullptr);
}

std::vector<Check> check_metrics(const std::string& metrics, const std::string& data) {
  std::vector<Check> out;
  // The server has repaired this, but it happens again until somebody finds the cause.
  if (statistic_in(metrics, "files_put_back") > 0) {
    out.push_back(
        {"store", Grade::warning, "the running server restored files that had disappeared from the store",
         "find out who or what removes files in " + data + "; the server's log lists them (storage.file.back)"});
  }
  check_server_clock(metrics, out);
  check_witnesses(metrics, out);
  check_cluster(metrics, out);
  check_server_keys(metrics, out);
  if (statistic_in(metrics, "recovery_unsettled") > 0) {
    out.push_back(
        {"recovery", Grade::bad, "after a restore, the server withholds everybody, or those who are not in the backup",
         "repeat the lost requests, as 'holdfast status --as TRUSTEE' advises, then run 'holdfast store settle --as "
         "TRUSTEE'"});
  }
  if (const double missing = statistic_in(metrics, "uploaded_files_missing"); missing > 0)
    out.push_back({"uploaded files", Grade::bad, fmt::format("missing or truncated: {:.0f}", missing), kFilesMend});
  return out;
}

}  // namespace holdfast::doctor
