#include "mirror/server_report.h"

#include <boost/json.hpp>

#include "base/json_access.h"
#include "mirror/erasure/erasure_status.h"
#include "protocol/message.h"

namespace holdfast::mirror {
namespace {

/// The trustee can then tell a quiet mirror from a stopped one.
constexpr UnixMillis kReportInterval = 60'000;

protocol::MirrorHealth health_counts(State& state, const Health& health) {
  const boost::json::object counts = erasure_counts(state);
  const auto rejected = state.value("SELECT count(*) FROM retries WHERE code IS NOT NULL").number;
  return {.pending_erasures = json_count(counts, "pending_erasures"),
          .incomplete_erasures = json_count(counts, "incomplete_erasures"),
          .failed_erasures = json_count(counts, "failed_erasures"),
          .overdue_erasures = json_count(counts, "overdue_erasures"),
          .failed_files = json_count(counts, "failed_files"),
          .rejected_rows = static_cast<std::uint64_t>(rejected),
          .problems = health.problems.size(),
          .attention = health.attention.size()};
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

Result<void> send_report(const std::string& folder, State& state, VaultClient& vault, Health& health,
                         protocol::MirrorReport report) {
  report.answer = std::exchange(health.answer, {});
  HF_CHECK(state.commit());  // A state that has failed reads as empty, which would end every withholding.
  HF_TRY(const protocol::MirrorReply reply, vault.report(report));
  if (reply.question) health.question = reply.question;
  for (const auto& [pause, count] : reply.confirmed) HF_CHECK(request_confirmation(folder, pause, count));
  return {};
}

Result<void> send_doubts(const std::string& folder, State& state, VaultClient& vault, Health& health,
                         protocol::MirrorReport report, bool is_partial) {
  std::size_t offset = 0;
  std::vector<std::string> ids = doubted_after(state, "");
  do {
    std::vector<std::string> next = ids.empty() ? ids : doubted_after(state, ids.back());
    report.withheld = {ids, offset, !next.empty(), is_partial};
    HF_CHECK(send_report(folder, state, vault, health, report));
    offset += std::exchange(ids, std::move(next)).size();
  } while (!ids.empty());
  return {};
}

}  // namespace

Result<void> report_to_server(const std::string& folder, State& state, VaultClient& vault, Health& health) {
  const auto pauses = count_pauses(state);
  const bool is_copying = !state.setting("copying").is_null;
  const protocol::MirrorReport report{.pauses = pauses,
                                      .failing = !erasure_failures(state).empty(),
                                      .copying = is_copying,
                                      .can_erase = health.erase_fault.empty(),
                                      .failing_statement = static_cast<std::uint64_t>(health.failing_statement),
                                      .health = health_counts(state, health)};
  std::string summary = protocol::encode(report);
  // Everybody is in doubt until the tables of people have been read, and a new state knows nobody.
  const bool knows_doubts = state.setting("identifying").is_null && !state.setting("position").is_null;
  // A restored state lacks some of the vault's people until it has listed them.
  const bool is_partial = !state.setting("repair").is_null && is_copying;
  const std::int64_t doubts = knows_doubts ? hash_of_doubts(state, is_partial) : health.reported.doubts;
  const bool may_be_asked = !pauses.empty() || report.health.pending_erasures > 0 || health.answer;
  if (doubts != health.reported.doubts) {
    HF_CHECK(send_doubts(folder, state, vault, health, report, is_partial));
  } else if (may_be_asked || summary != health.reported.summary || now() - health.reported.at >= kReportInterval) {
    HF_CHECK(send_report(folder, state, vault, health, report));
  } else {
    return {};
  }
  health.reported = {std::move(summary), doubts, now()};
  return {};
}

}  // namespace holdfast::mirror
