#include "mirror/server_report.h"

#include <boost/json.hpp>

#include "mirror/erasure/erasure_status.h"

namespace holdfast::mirror {
namespace {

namespace json = boost::json;

/// The trustee can then tell a quiet mirror from a stopped one.
constexpr UnixMillis kReportInterval = 60'000;

json::object health_counts(State& state, const Health& health) {
  json::object out = erasure_counts(state);
  out.erase("pending_files");  // It changes with each upload, and is no fault.
  out["rejected_rows"] = state.value("SELECT count(*) FROM retries WHERE code IS NOT NULL").number;
  out["problems"] = health.problems.size();
  out["attention"] = health.attention.size();
  out["can_erase"] = health.erase_fault.empty();
  out["failing_statement"] = health.failing_statement;
  return out;
}

/// The next ids in doubt, as many as fit into a request.
std::vector<std::string> doubted_after(State& state, const std::string& last) {
  constexpr std::size_t kPageBytes = 64u << 10;
  auto ids = state.texts(
      "SELECT subject FROM doubts WHERE subject > ?1 UNION SELECT subject FROM successors WHERE subject > ?1 ORDER BY "
      "1 LIMIT 2048",
      {last});
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < ids.size() && bytes < kPageBytes; ++count) bytes += ids[count].size();
  ids.resize(count);
  return ids;
}

/// It is never 0.
std::int64_t hash_of_doubts(State& state, bool is_partial) {
  std::int64_t out = is_partial ? 1 : 3;
  for (auto ids = doubted_after(state, ""); !ids.empty(); ids = doubted_after(state, ids.back())) {
    Bytes page = std::to_string(out);
    for (const std::string& id : ids) put_sized(page, id);
    out = state.hash(page);
  }
  return out;
}

Result<void> send_report(const std::string& folder, State& state, VaultClient& vault, const json::object& report) {
  HF_CHECK(state.commit());  // A state that has failed reads as empty, which would end every withholding.
  auto confirmed = vault.report(json::serialize(report));
  // An older server cannot withhold anybody, which matters only while somebody is in doubt.
  if (!confirmed && confirmed.error().code == Code::not_found) {
    if (!report.contains("withheld") || doubted_after(state, "").empty()) return {};
    return fail(Code::unavailable, "mirror.report", "",
                "the server cannot withhold the people whose ids are in doubt; upgrade it");
  }
  HF_CHECK(confirmed);
  for (const auto& [pause, count] : *confirmed) HF_CHECK(request_confirmation(folder, pause, count));
  return {};
}

Result<void> send_doubts(const std::string& folder, State& state, VaultClient& vault, json::object& report,
                         bool is_partial) {
  std::size_t offset = 0;
  std::vector<std::string> ids = doubted_after(state, "");
  do {
    std::vector<std::string> next = ids.empty() ? ids : doubted_after(state, ids.back());
    report["withheld"] = json::object{
        {"ids", json::value_from(ids)}, {"offset", offset}, {"more", !next.empty()}, {"partial", is_partial}};
    HF_CHECK(send_report(folder, state, vault, report));
    offset += std::exchange(ids, std::move(next)).size();
  } while (!ids.empty());
  return {};
}

}  // namespace

Result<void> report_to_server(const std::string& folder, State& state, VaultClient& vault, Health& health) {
  const auto pauses = count_pauses(state);
  const bool is_copying = !state.setting("copying").is_null;
  json::object report{
      {"pauses", json::value_from(pauses)}, {"failing", !erasure_failures(state).empty()}, {"copying", is_copying}};
  report["health"] = health_counts(state, health);
  std::string summary = json::serialize(report);
  // Everybody is in doubt until the tables of people have been read, and a new state knows nobody.
  const bool knows_doubts = state.setting("identifying").is_null && !state.setting("position").is_null;
  // A restored state lacks some of the vault's people until it has listed them.
  const bool is_partial = !state.setting("repair").is_null && is_copying;
  const std::int64_t doubts = knows_doubts ? hash_of_doubts(state, is_partial) : health.reported.doubts;
  if (doubts != health.reported.doubts) {
    HF_CHECK(send_doubts(folder, state, vault, report, is_partial));
  } else if (!pauses.empty() || summary != health.reported.summary || now() - health.reported.at >= kReportInterval) {
    HF_CHECK(send_report(folder, state, vault, report));
  } else {
    return {};
  }
  health.reported = {std::move(summary), doubts, now()};
  return {};
}

}  // namespace holdfast::mirror
