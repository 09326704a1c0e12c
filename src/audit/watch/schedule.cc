#include "audit/watch/schedule.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "audit/verify/moved.h"
#include "audit/watch/message.h"
#include "base/plain.h"

namespace holdfast::watch {
namespace {

constexpr std::uint64_t kFailedRoundsMin = 3;
constexpr UnixMillis kClocksApartMax = 5 * kMinute, kRepairTime = 10 * kMinute;
constexpr UnixMillis kFirstRetry = 5 * kSecond, kLongestRetry = 5 * kMinute;
/// In multiples of Timing::gather: the pause that ends a burst, and the longest wait of a finding that is not critical.
constexpr UnixMillis kBurstPause = 3, kBurstLength = 30;
/// A restarted server lists a certificate only after its next use, which is no news. This exceeds any notice period.
constexpr UnixMillis kExpiryRemembered = 15 * kWeek;
constexpr std::ptrdiff_t kFindingsPerMessage = 500;

std::string cause_of(const verify::Finding& finding) {
  return fmt::format("{} [{}]", quote_untrusted(finding.text), finding.slug);
}

/// The name of a problem with an HTTPS port continues with a colon and the host's id.
std::string own_kind(const std::string& name) { return "watch." + name.substr(0, name.find(':')); }

bool is_proposal(const Finding& finding) { return finding.kind.starts_with("proposal."); }

bool is_for_channel(const Finding& finding, const std::string& channel) {
  const std::string party = reminded_party(channel);
  return party.empty() || (findings::is_renewal(finding) && std::ranges::count(finding.parties, party) > 0);
}

std::string reminder_of(const Finding& finding) {
  const auto found = finding.values.find(findings::kReminderValue);
  return found == finding.values.end() ? "" : found->second;
}

/// An emergency or a failed check can be over, and so less severe, before a round first sees it.
bool is_urgent(const Finding& finding) {
  return finding.severity == Severity::critical || finding.kind.starts_with("emergency.") ||
         finding.kind == "border.failed";
}

}  // namespace

Schedule::Schedule(State& state, Timing timing, const std::vector<std::string>& channels, UnixMillis now)
    : state_(state), timing_(timing), channels_(channels), now_(now) {
  if (state_.digest.since == 0) state_.digest.since = now;
  const auto is_removed = [&](const auto& each) { return std::ranges::count(channels, each.first) == 0; };
  std::erase_if(state_.outboxes,
                [&](const auto& each) { return is_removed(each) && !reminded_party(each.first).empty(); });
  Outbox inherited;
  for (const auto& each : state_.outboxes) {
    if (!is_removed(each)) continue;
    std::ranges::copy(each.second.messages, std::back_inserter(inherited.messages));
    for (const Finding& finding : each.second.gathered) gather(inherited, finding, Urgency::with_burst);
  }
  for (const Finding& finding : state_.open_findings()) gather(inherited, finding, Urgency::with_burst);
  bool has_heir = false;
  for (const std::string& channel : channels) {
    if (reminded_party(channel).empty()) {
      has_heir |= state_.outboxes.emplace(channel, inherited).second;
    } else if (state_.outboxes.try_emplace(channel).second) {
      for (const Finding& finding : state_.listed) {
        if (is_for_channel(finding, channel)) gather(state_.outboxes[channel], finding, Urgency::with_burst);
      }
    }
  }
  std::erase_if(state_.outboxes, [&](const auto& each) {
    return is_removed(each) && (has_heir || (each.second.messages.empty() && each.second.gathered.empty()));
  });
}

void Schedule::gather(Outbox& outbox, const Finding& finding, Urgency urgency) const {
  const UnixMillis wait = timing_.gather * (is_urgent(finding) ? 1 : kBurstLength);
  const UnixMillis due = urgency == Urgency::at_once ? now_ : now_ + wait;
  outbox.send_by = outbox.gathered.empty() ? due : std::min(outbox.send_by, due);
  outbox.last_added = now_;
  std::erase_if(outbox.gathered, [&](const Finding& each) { return each.id == finding.id; });
  outbox.gathered.push_back(finding);
}

void Schedule::report(const Finding& finding, Urgency urgency) {
  ++state_.findings_total[finding.kind];
  ++state_.digest.findings;
  for (const std::string& channel : channels_) {
    if (is_for_channel(finding, channel)) gather(state_.outboxes[channel], finding, urgency);
  }
}

void Schedule::report_if_news(const Finding& finding) {
  const auto [known, is_new] = state_.reported.emplace(finding.id, finding);
  const bool is_nearer = reminder_of(finding) != reminder_of(known->second);
  is_new || is_nearer || finding.severity > known->second.severity ? report(finding) : refresh(finding);
  known->second = finding;
}

/// A finding that still waits is sent with its newest counts.
void Schedule::refresh(const Finding& finding) {
  for (auto& [channel, outbox] : state_.outboxes) {
    const auto waiting = std::ranges::find(outbox.gathered, finding.id, &Finding::id);
    if (waiting != outbox.gathered.end() && waiting->severity <= finding.severity) *waiting = finding;
  }
}

void Schedule::raise(const std::string& name, Severity severity, std::string text, Urgency urgency) {
  Problem& problem = state_.problems[name];
  Finding& finding = problem.finding;
  if (problem.count++ == 0) {
    finding.kind = own_kind(name);
    finding.id = fmt::format("watch.{}:{}", name, now_);
    finding.since = now_;
  }
  const bool is_news = !problem.is_reported || severity > finding.severity;
  const bool lasts = problem.count >= kFailedRoundsMin && now_ - finding.since >= timing_.patience;
  problem.last_seen = now_;
  finding.severity = std::max(finding.severity, severity);
  finding.text = std::move(text);
  if (!is_news || (urgency == Urgency::if_lasting && !lasts)) return;
  problem.is_reported = true;
  report(finding, urgency);
}

void Schedule::clear(const std::string& name, const std::string& recovery) {
  const auto found = state_.problems.find(name);
  if (found == state_.problems.end()) return;
  if (const Problem& problem = found->second; problem.is_reported) {
    // A problem that comes and goes stays one problem.
    if (now_ - problem.last_seen < timing_.patience) return;
    const Finding& over = problem.finding;
    report({own_kind("recovered"),
            over.id + ":recovered",
            Severity::info,
            recovery,
            {},
            {},
            now_,
            {},
            {{"kind", over.kind}, {"id", over.id}}});
  }
  state_.problems.erase(found);
}

/// After this machine's clock was set back, nothing may wait for the former time.
void Schedule::set_clock(UnixMillis now) {
  now_ = now;
  const auto limit = [now](UnixMillis& time, UnixMillis ahead = 0) { time = std::min(time, now + ahead); };
  if (now >= std::exchange(state_.round_at, now)) return;
  limit(state_.digest.since);
  limit(state_.dated_at);
  limit(state_.damaged_since);
  for (auto* const group : {&state_.problems, &state_.violations}) {
    for (auto& [name, problem] : *group) {
      limit(problem.finding.since);
      limit(problem.last_seen);
    }
  }
  for (auto& [channel, outbox] : state_.outboxes) {
    limit(outbox.send_by, timing_.gather);
    limit(outbox.retry_at);
  }
}

bool Schedule::skips_damage(UnixMillis now) const {
  return state_.damaged_since != 0 && now - state_.damaged_since >= kRepairTime;
}

void Schedule::observe_history(const verify::Round& round, const std::string& proof_folder) {
  if (!round.inconsistency) {
    const std::string proof = " What it served before still needs an explanation from the trustee.";
    clear("forked", "The log continues the verified history again." + proof);
    clear("rolled-back", "The log has all verified entries again." + proof);
    clear("unverifiable", "The log's signatures and root are valid again." + proof);
    return;
  }
  const auto stop = [&](const std::string& name, std::string_view what) {
    raise(name, Severity::critical,
          fmt::format("{}: {}. No new entry is verified. {}.", what, cause_of(*round.inconsistency),
                      proof_folder.empty() ? "The proof could not be saved" : "The proof is in " + proof_folder),
          Urgency::at_once);
  };
  if (round.inconsistency->slug == "evidence.split-view") return stop("forked", "The log has signed two histories");
  if (round.inconsistency->slug == "evidence.rollback")
    return stop("rolled-back", "The log has lost verified entries, and the parties have declared no gap");
  stop("unverifiable", state_.verified_at == 0 ? "The log does not match the given keys or its signed root. Check "
                                                 "--log-key, and that each signer has a --party"
                                               : "The log does not match its keys or its signed root");
}

void Schedule::observe_violations(const std::string& code, const verify::Round::Violations& found) {
  Problem& problem = state_.violations[code];
  Finding& finding = problem.finding;
  // Violations of one rule are one finding, until they pause for an hour.
  const bool is_news = problem.count == 0 || now_ - problem.last_seen > kHour;
  if (is_news) {
    problem = {{own_kind("violation"), fmt::format("{}:{}", code, now_), Severity::critical, {}}, 0, 0, true};
    finding.since = now_;
    if (found.first.index) finding.entries = {*found.first.index};
  }
  problem.last_seen = now_;
  problem.count += found.count;
  state_.violations_total += found.count;
  if (found.last_index && !finding.entries.empty() && *found.last_index > finding.entries.back())
    finding.entries = {finding.entries.front(), *found.last_index};
  finding.text = fmt::format("The log has {} of this kind: {}.", counted(problem.count, "violation", "violations"),
                             cause_of(found.first));
  finding.values = {{"code", code}, {"count", std::to_string(problem.count)}};
  is_news ? report(finding) : refresh(finding);
}

void Schedule::observe_entries(const verify::Round& round) {
  if (round.damage) {
    if (state_.damaged_since == 0) state_.damaged_since = now_;
    raise("unreadable", Severity::critical,
          fmt::format("A part of the log is missing or altered: {}. {}.", cause_of(*round.damage),
                      round.reached ? "It was skipped, so findings may be missing" : "The watcher keeps trying it"),
          Urgency::with_burst);
  }
  if (!round.reached) return;
  if (!round.damage) state_.damaged_since = 0;
  state_.position = *round.reached;
  state_.log = round.checkpoint.origin;
  state_.verified_size = round.checkpoint.size;
  state_.has_skipped_damage = round.damage || (state_.has_skipped_damage && round.from > 0);
  if (!state_.has_skipped_damage) clear("unreadable", "Every entry of the log has now been read.");
  for (const auto& [code, found] : round.violations) observe_violations(code, found);
  if (round.gap_from) {
    // The log reuses the indices of lost entries, so a new finding can get the id of a lost one.
    std::erase_if(state_.reported, [from = *round.gap_from](const auto& each) {
      return !each.second.entries.empty() && each.second.entries.front() >= from;
    });
  }
  if (!round.lacks_cosignatures) return clear("unwitnessed", "The witnesses cosign the log again.");
  raise("unwitnessed", Severity::warning,
        "Too few witnesses have cosigned the checkpoint: they are unreachable, or they were shown another history.",
        Urgency::if_lasting);
}

void Schedule::observe_date(std::optional<UnixMillis> dated_at, UnixMillis asked_at) {
  const bool is_ahead = dated_at && *dated_at > now_ + kClocksApartMax;
  const bool is_stale = asked_at - std::max(state_.dated_at, dated_at.value_or(0)) > timing_.frozen_after;
  if (is_ahead) {
    return raise("clock", Severity::warning,
                 "The log's statement is dated in the future, so freshness is unknown. Check both machines' clocks.",
                 Urgency::with_burst);
  }
  clear("clock", "The log's statement has a plausible date again.");
  if (!dated_at && state_.dated_at == 0) {
    return raise(
        "undated", Severity::info,
        "The log offers no dated statement, so freshness is unknown: a frozen log would look like a quiet one.",
        Urgency::with_burst);
  }
  if (!dated_at) {
    return raise(
        "undated", is_stale ? Severity::critical : Severity::warning,
        fmt::format("The log has given no dated statement since {}, so it may be frozen.", time_text(state_.dated_at)),
        Urgency::if_lasting);
  }
  clear("undated", "The log now offers a dated statement.");
  state_.dated_at = std::max(state_.dated_at, *dated_at);
  state_.freshness = is_stale ? Freshness::frozen : Freshness::current;
  if (!is_stale) return clear("frozen", "The log is current again.");
  raise("frozen", Severity::critical,
        fmt::format("The log is frozen, or a clock is wrong: its newest statement is dated {}.",
                    time_text(state_.dated_at)),
        Urgency::with_burst);
}

void Schedule::observe_ledger(const Assessment& assessment) {
  state_.newest_entry_at = assessment.newest_entry_at;
  state_.is_partial = assessment.is_partial;
  const std::vector<Finding> before = std::exchange(state_.listed, assessment.listed);
  if (assessment.lacks_proposals) std::ranges::copy_if(before, std::back_inserter(state_.listed), is_proposal);
  std::ranges::copy_if(before, std::back_inserter(state_.listed), findings::is_certificate_expiry);
  std::set<std::string> ids;
  for (const auto* const list : {&std::as_const(state_.listed), &assessment.since_last_round, &assessment.missed}) {
    for (const Finding& finding : *list) {
      if (ids.insert(finding.id).second) report_if_news(finding);
    }
  }
  std::erase_if(state_.reported, [&](const auto& each) {
    const bool may_return =
        findings::is_certificate_expiry(each.second) && now_ - each.second.since < kExpiryRemembered;
    return !ids.contains(each.first) && !may_return;
  });
  for (auto& [channel, outbox] : state_.outboxes) {
    for (Finding& each : outbox.gathered) {
      const bool is_decided = each.kind.ends_with(".waiting") && !ids.contains(each.id);
      if (is_decided && each.severity != Severity::info) findings::resolve(each);
    }
  }
  if (assessment.newest_entry_at > now_ + kClocksApartMax) {
    raise("postdated", Severity::critical,
          fmt::format(
              "The log has an entry dated {}, in the future. Limits renew and suspensions end early by that date.",
              time_text(assessment.newest_entry_at)),
          Urgency::with_burst);
  } else {
    clear("postdated", "This machine's clock has reached the date of the log's newest entry.");
  }
}

void Schedule::observe_expiries(const std::vector<Finding>& found) {
  std::erase_if(state_.listed, findings::is_certificate_expiry);
  for (const Finding& finding : found) report_if_news(state_.listed.emplace_back(finding));
}

void Schedule::observe_move(const Observation& seen) {
  std::string news;
  if (seen.assessment && !seen.assessment->moved_to.empty()) {
    news = "The log continues at the successor, " + quote_untrusted(seen.assessment->moved_to);
  } else if (!seen.round && verify::has_moved(seen.round.error())) {
    // A retired server has no log, so a watcher that has missed the stop gets only this unsigned claim.
    news = "The server claims a handover: " + quote_untrusted(seen.round.error().what);
  } else {
    if (seen.assessment && seen.round) clear("moved", "The watcher follows the log at its present trustee.");
    return;
  }
  raise("moved", Severity::critical,
        news +
            ". If the watcher does not follow once the successor serves, move its profile with 'holdfast enrol FILE "
            "--successor', or restart it with that address, the successor's certificates and the same state.",
        Urgency::with_burst);
}

void Schedule::observe(const Observation& seen) {
  set_clock(seen.ended);
  ++state_.rounds;
  clear("stalled", "The watcher's rounds end in time again.");
  state_.freshness = Freshness::unknown;
  if (seen.round) {
    clear("unreachable", "The log can be read again.");
    state_.signed_size = seen.round->checkpoint.size;
    observe_history(*seen.round, seen.proof_folder);
    observe_entries(*seen.round);
  } else {
    const Error& error = seen.round.error();
    raise("unreachable", Severity::critical,
          fmt::format("The log cannot be read: {} [{}].", quote_untrusted(error.what), error.slug),
          Urgency::if_lasting);
  }
  if (seen.round && seen.round->reached) {
    state_.verified_at = seen.started;
    observe_date(seen.round->dated_at, seen.started);
    if (seen.assessment && seen.assessment->lacks_proposals) {
      raise("proposals", Severity::warning, "The proposals cannot be read. Check the watcher's certificate.",
            Urgency::if_lasting);
    } else {
      clear("proposals", "The proposals can be read again.");
    }
  } else {
    ++state_.failed_rounds;
  }
  if (seen.assessment) observe_ledger(*seen.assessment);
  observe_move(seen);
  std::erase_if(state_.violations, [&](const auto& each) { return now_ - each.second.last_seen > kWeek; });
  queue_digest_if_due();
}

void Schedule::observe_port(const PortObservation& host) {
  using https_check::Outcome;
  const https_check::HostResult& result = host.result;
  const auto name = [&result](const char* problem) { return fmt::format("https-{}:{}", problem, result.id); };
  const auto is_now = [&](Outcome outcome, const char* problem, Severity severity) {
    if (result.outcome == outcome) raise(name(problem), severity, result.text, Urgency::with_burst);
    return result.outcome == outcome;
  };
  if (result.outcome == Outcome::closed) {
    state_.problems.erase(name("unknown"));
    return;
  }
  // A restart of the gateway is no news, but a host that was never reached must not pass for a good one.
  if (result.outcome == Outcome::unknown)
    return raise(name("unknown"), Severity::warning, result.text,
                 host.has_responded ? Urgency::if_lasting : Urgency::with_burst);
  if (is_now(Outcome::bad_certificate, "certificate", Severity::critical)) return;
  clear(name("unknown"), result.text);
  clear(name("certificate"), result.text);
  if (is_now(Outcome::bad_headers, "headers", Severity::critical)) return;
  clear(name("headers"), result.text);
  if (!is_now(Outcome::report_only, "report-only", Severity::warning)) clear(name("report-only"), result.text);
}

void Schedule::observe_ports(const std::vector<PortObservation>& hosts) {
  std::set<std::string> ids;
  for (const PortObservation& host : hosts) {
    ids.insert(host.result.id);
    if (host.is_confirmed) observe_port(host);
  }
  std::erase_if(state_.problems, [&](const auto& each) {
    return each.first.starts_with("https-") && !ids.contains(each.first.substr(each.first.find(':') + 1));
  });
}

void Schedule::observe_delay(UnixMillis started, UnixMillis now, bool is_first_round) {
  if (now - started <= std::max(kMinute, is_first_round ? timing_.frozen_after : timing_.patience)) return;
  now_ = now;
  state_.freshness = Freshness::unknown;
  raise("stalled", Severity::critical,
        fmt::format("The watcher has been reading the log since {}, and reports no new entry until it is done.",
                    time_text(started)),
        Urgency::at_once);
  queue_digest_if_due();
}

void Schedule::queue_digest_if_due() {
  if (now_ - state_.digest.since < kWeek) return;
  const Message digest = digest_message(state_, now_);
  for (const std::string& channel : channels_) {
    if (reminded_party(channel).empty()) state_.outboxes[channel].messages.push_back(digest);
  }
  state_.digest = {now_};
}

std::optional<Message> Schedule::next(const std::string& channel, UnixMillis now, bool flushes) {
  Outbox& outbox = state_.outboxes[channel];
  std::vector<Finding>& gathered = outbox.gathered;
  const bool is_due = flushes || now >= std::min(outbox.send_by, outbox.last_added + timing_.gather * kBurstPause);
  const bool skips_queue = is_due && outbox.failures_in_a_row > 0 && std::ranges::any_of(gathered, is_urgent);
  const bool may_try = flushes || skips_queue || now >= outbox.retry_at;
  // While a channel fails, findings join the next message. Two an hour are made, in case only some are rejected.
  const auto is_recent = [now](const Message& each) { return each.type == "findings" && now - each.at < kHour; };
  const bool has_room = skips_queue || std::ranges::count_if(outbox.messages, is_recent) < 2;
  if (!gathered.empty() && is_due && may_try && has_room) {
    std::ranges::stable_sort(gathered, std::greater<>(), &Finding::severity);
    const auto end = gathered.begin() + std::min(std::ssize(gathered), kFindingsPerMessage);
    const auto to_message = reminded_party(channel).empty() ? findings_message : reminder_message;
    outbox.messages.insert(skips_queue ? outbox.messages.begin() : outbox.messages.end(),
                           to_message(state_, {gathered.begin(), end}, now));
    gathered.erase(gathered.begin(), end);
  }
  if (outbox.messages.empty() || !may_try) return std::nullopt;
  return outbox.messages.front();
}

void Schedule::record_attempt(const std::string& channel, bool is_delivered, UnixMillis now) {
  Outbox& outbox = state_.outboxes[channel];
  // A message that the channel always rejects must not hold up the others.
  std::ranges::rotate(outbox.messages, outbox.messages.begin() + 1);
  if (is_delivered) {
    outbox.messages.pop_back();
    ++outbox.delivered;
    outbox.failures_in_a_row = 0;
    outbox.retry_at = 0;
    return;
  }
  ++outbox.failures;
  outbox.retry_at =
      now + std::min(kLongestRetry, kFirstRetry << std::min<std::uint64_t>(outbox.failures_in_a_row++, 10));
}

}  // namespace holdfast::watch
