#include "audit/watch/message.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/hash.h"
#include "base/plain.h"
#include "base/size_text.h"

namespace holdfast::watch {
namespace {

namespace json = boost::json;

constexpr std::size_t kUntrustedBytesMax = 400, kSubjectBytesMax = 100;
constexpr std::size_t kPseudonymLetters = (Pseudonym::kSize * 4 + 2) / 3;
constexpr std::string_view kBase64Url = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/// Agreed names are in lower case. Of pseudonyms in base64url, one in 100,000 is too, so those are told by their end.
bool may_be_pseudonym(std::string_view word) {
  if (word.size() < kPseudonymLetters) return false;
  return word.find_first_of(kBase64Url.substr(0, 26)) != std::string_view::npos || from_hex(word) ||
         (word.size() == kPseudonymLetters && (word.ends_with('g') || word.ends_with('w')));
}

std::string shorten(const std::string& text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return to_plain(text);
  return to_plain(text.substr(0, std::min(text.rfind(' ', bytes_max), bytes_max))) + " ...";
}

std::string paragraph_of(const Finding& finding) {
  std::string out = fmt::format("[{}] {}\n", findings::to_string(finding.severity), to_plain(finding.text));
  if (!finding.parties.empty()) out += fmt::format("  Who should act: {}\n", fmt::join(finding.parties, ", "));
  if (!finding.reported_by.empty())
    out += fmt::format("  Self-reported: this rests on the {}'s own word.\n", finding.reported_by);
  out += fmt::format("  {}, since {}", finding.kind, time_text(finding.since));
  if (!finding.entries.empty())
    out += fmt::format(", {} {}", finding.entries.size() == 1 ? "entry" : "entries", fmt::join(finding.entries, ", "));
  return out + "\n\n";
}

std::string subject_of(std::span<const Finding> found) {
  // The subject ends before any quotation, so that nobody else can choose its words.
  const std::string& first = found.front().text;
  std::string headline = first.substr(0, first.find('"'));
  headline.erase(headline.find_last_not_of(" ,:.") + 1);
  std::string subject =
      fmt::format("Holdfast {}: {}", findings::to_string(found.front().severity), shorten(headline, kSubjectBytesMax));
  if (found.size() > 1) subject += fmt::format(" (and {} more)", found.size() - 1);
  return subject;
}

/// How far the reader can rely on the absence of other findings.
std::string coverage_of(const State& state) {
  if (state.verified_at == 0) return "The watcher has not verified any entry yet.\n";
  std::string out = fmt::format("Log {}: {} verified as of {}.\nFreshness: {}", to_plain(state.log),
                                counted(state.verified_size, "entry", "entries"), time_text(state.verified_at),
                                to_string(state.freshness));
  out +=
      state.dated_at == 0 ? ".\n" : fmt::format(". The log's last statement is dated {}.\n", time_text(state.dated_at));
  if (state.is_partial)
    out += "Partly checked: limits, erasures and people's choices need the entries' private parts.\n";
  if (state.has_skipped_damage) out += "Partly checked: some entries could not be read.\n";
  if (!state.sees_proposals) out += "Proposals are not watched, because the watcher uses no certificate (--as).\n";
  if (state.violations_total > 0) out += fmt::format("Violations so far: {}.\n", with_commas(state.violations_total));
  return out;
}

json::object facts_of(const State& state, std::span<const Finding> found) {
  return {{"log", json::object{{"origin", state.log},
                               {"size", state.verified_size},
                               {"freshness", to_string(state.freshness)},
                               {"partly_checked", state.is_partial || state.has_skipped_damage}}},
          {"findings", findings::to_json(found)}};
}

Message compose(const std::string& type, UnixMillis now, const std::string& subject, const std::string& text,
                json::object facts) {
  const std::string id = to_hex(sha256({std::to_string(now), text}).view().substr(0, 16));
  facts.insert({{"id", id}, {"type", type}, {"at", to_rfc3339(now)}, {"subject", subject}, {"text", text}});
  return {id, type, now, subject, text, json::serialize(facts)};
}

std::string paragraph_of(const Transfer& transfer, const Amount& amount) {
  std::vector<std::string> figures;
  if (amount.times > 0) figures.push_back(counted(amount.times, "time", "times"));
  if (amount.is_withheld) {
    figures.emplace_back("amount unknown without the private parts");
  } else {
    if (amount.records > 0) figures.push_back(counted(amount.records, "record", "records"));
    if (amount.bytes > 0 || transfer.is_workload) figures.push_back(size_text(amount.bytes));
  }
  std::string out =
      fmt::format("To {} ({}), by {}: {}\n", transfer.to, transfer.countries, transfer.route, fmt::join(figures, ", "));
  if (transfer.is_workload)
    out += "  The gateway reports the bytes, and does not see their content. The workload holds:\n";
  const char* const if_none = transfer.is_workload && transfer.masked.empty() ? "unknown" : "nothing";
  out += fmt::format("  In the clear: {}\n", transfer.clear.empty() ? if_none : transfer.clear);
  if (!transfer.masked.empty()) out += fmt::format("  In other forms: {}\n", transfer.masked);
  return out + "\n";
}

std::string_view abroad_summary(const Digest& digest) {
  const auto has = [&](std::string_view label) {
    return std::ranges::any_of(digest.uncounted, [&](const std::string& line) { return line.starts_with(label); });
  };
  if (!digest.transfers.empty() || has(kHeldAbroad)) return "data went abroad";
  if (digest.unlisted > 0 || has(kPossibleTransfer)) return "data may have gone abroad";
  if (!digest.uncounted.empty()) return "no transfer abroad is logged, but access from abroad was possible";
  return "no transfer abroad in the verified entries";
}

json::object digest_json(const Digest& digest) {
  json::array abroad;
  for (const auto& [transfer, amount] : digest.transfers) {
    abroad.push_back(json::object{{"to", transfer.to},
                                  {"countries", transfer.countries},
                                  {"by", transfer.route},
                                  {"clear", transfer.clear},
                                  {"masked", transfer.masked},
                                  {"times", amount.times},
                                  {"records", amount.is_withheld ? json::value() : json::value(amount.records)},
                                  {"bytes", amount.is_withheld ? json::value() : json::value(amount.bytes)}});
  }
  return {{"since", to_rfc3339(digest.since)},
          {"entries", digest.entries},
          {"abroad", std::move(abroad)},
          {"not_listed", digest.unlisted},
          {"uncounted", json::value_from(digest.uncounted)}};
}

}  // namespace

std::string scrub(std::string_view text) {
  std::string out;
  while (!text.empty() && out.size() <= kUntrustedBytesMax) {
    const std::string_view word = text.substr(0, std::max<std::size_t>(1, text.find_first_not_of(kBase64Url)));
    out += may_be_pseudonym(word) ? "(withheld)" : word;
    text.remove_prefix(word.size());
  }
  return shorten(out, kUntrustedBytesMax);
}

std::string quote_untrusted(std::string_view text) {
  std::string inner = scrub(text);
  std::ranges::replace(inner, '"', '\'');
  return '"' + inner + '"';
}

std::string time_text(UnixMillis at) {
  const std::string full = to_rfc3339(at);
  return fmt::format("{} {} UTC", full.substr(0, 10), full.substr(11, 5));
}

std::string_view to_string(Freshness freshness) {
  switch (freshness) {
    case Freshness::current:
      return "current";
    case Freshness::frozen:
      return "frozen";
    case Freshness::unknown:
      break;
  }
  return "unknown";
}

Message findings_message(const State& state, std::span<const Finding> found, UnixMillis now) {
  std::string text;
  for (const Finding& finding : found) text += paragraph_of(finding);
  return compose("findings", now, subject_of(found), text + coverage_of(state), facts_of(state, found));
}

Message reminder_message(const State& state, std::span<const Finding> found, UnixMillis now) {
  std::string text;
  for (const Finding& finding : found) text += paragraph_of(finding);
  text += fmt::format("This reminder comes from a watcher of the log {}.\n", to_plain(state.log));
  return compose("findings", now, subject_of(found), text, {{"findings", findings::to_json(found)}});
}

Message digest_message(const State& state, UnixMillis now) {
  const Digest& digest = state.digest;
  std::vector<Finding> open = state.open_findings();
  std::erase_if(open, [](const Finding& each) { return each.severity == Severity::info; });
  const bool is_complete = state.freshness == Freshness::current && !state.has_skipped_damage;
  const std::string summary =
      fmt::format("{}, {}{}", abroad_summary(digest), counted(open.size(), "open finding", "open findings"),
                  is_complete ? "" : "; entries may be missing");
  std::string text =
      fmt::format("From {} to {}: {}.\nThe watcher is running. It verified {} and reported {}.\n\n",
                  time_text(digest.since), time_text(now), summary, counted(digest.entries, "new entry", "new entries"),
                  counted(digest.findings, "finding", "findings"));
  if (!digest.transfers.empty()) text += "WHAT WENT ABROAD\n\n";
  for (const auto& [transfer, amount] : digest.transfers) text += paragraph_of(transfer, amount);
  if (digest.unlisted > 0) text += fmt::format("{} more did not fit into this list.\n\n", with_commas(digest.unlisted));
  if (!digest.uncounted.empty())
    text += fmt::format("OTHER ACCESS FROM ABROAD, NOT LOGGED FOR EACH PERSON\n\n- {}\n\n",
                        fmt::join(digest.uncounted, "\n- "));
  if (!open.empty()) text += "OPEN FINDINGS\n\n";
  for (const Finding& finding : open) text += paragraph_of(finding);
  text += coverage_of(state);
  text +=
      fmt::format("The next digest is due at {}. If it does not arrive, check the watcher.\n", time_text(now + kWeek));
  json::object facts = facts_of(state, open);
  facts["digest"] = digest_json(digest);
  return compose("digest", now, "Holdfast weekly digest: " + summary, text, std::move(facts));
}

Message test_message(UnixMillis now) {
  return compose(
      "test", now, "Holdfast test message",
      "Findings and the weekly digest will arrive in the same way. This test did not read the log; --once does.\n",
      {{"findings", json::array()}});
}

}  // namespace holdfast::watch
