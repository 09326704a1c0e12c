#include "audit/watch/metrics.h"

#include <algorithm>

#include "audit/watch/message.h"
#include "base/exposition.h"

namespace holdfast::watch {

std::string metrics_text(const State& state, double round_seconds) {
  Exposition out{"holdfast_watch", metric_label("log", state.log)};
  out.single("round_timestamp_seconds", "When the last round ended.", state.round_at / kSecond);
  out.single("round_seconds", "How long the last round took.", round_seconds);
  out.single("verified_timestamp_seconds", "When the last verified checkpoint was fetched.",
             state.verified_at / kSecond);
  out.single("dated_timestamp_seconds", "The date of the log's newest statement, or 0.", state.dated_at / kSecond);
  out.single("verified_entries", "The size of the last verified checkpoint.", state.verified_size);
  out.single("signed_entries", "The size of the last checkpoint that was served.", state.signed_size);
  out.single("partly_checked", "1 if private parts or entries are missing.",
             state.is_partial || state.has_skipped_damage ? 1 : 0);
  out.single("rounds_total", "Rounds.", state.rounds);
  out.single("failed_rounds_total", "Rounds that verified no checkpoint.", state.failed_rounds);
  out.single("violations_total", "Violations in the log.", state.violations_total);
  out.family("freshness", "1 for the log's present state.");
  for (const Freshness each : {Freshness::current, Freshness::frozen, Freshness::unknown})
    out.sample(each == state.freshness ? 1 : 0, metric_label("state", to_string(each)));
  out.family("open_findings", "Conditions that hold, and the events of the last week.");
  const std::vector<Finding> open = state.open_findings();
  for (const Severity each : {Severity::critical, Severity::warning, Severity::info})
    out.sample(std::ranges::count(open, each, &Finding::severity), metric_label("severity", findings::to_string(each)));
  out.family("open_staff_findings", "Open findings about the administrators of confined apps.");
  for (const std::string_view kind : {"staff.admitted", "staff.unticketed", "staff.unconfirmed", "staff.unwatched"}) {
    const auto is_open = [kind](const Finding& each) { return each.kind == kind && !each.values.contains("resolved"); };
    out.sample(std::ranges::count_if(open, is_open), metric_label("kind", kind));
  }
  out.family("findings_total", "Findings that were reported.");
  for (const auto& [kind, count] : state.findings_total) out.sample(count, metric_label("kind", kind));
  out.family("waiting_messages", "Messages that the channel has not accepted yet.");
  for (const auto& [channel, outbox] : state.outboxes)
    out.sample(outbox.messages.size(), metric_label("channel", channel));
  out.family("deliveries_total", "Messages that the channel accepted.");
  for (const auto& [channel, outbox] : state.outboxes) out.sample(outbox.delivered, metric_label("channel", channel));
  out.family("failed_deliveries_total", "Attempts that failed.");
  for (const auto& [channel, outbox] : state.outboxes) out.sample(outbox.failures, metric_label("channel", channel));
  return out.text;
}

}  // namespace holdfast::watch
