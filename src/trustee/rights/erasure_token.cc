// A token is "e" and, in base64url, a nonce with the AES-GCM encryption of:
//   u64 index of erasure.done | the start of its pseudonym | u8 1 if a legal hold was placed | the mirror's party
// The nonce is a MAC of that plaintext, so equal erasures have equal tokens. A full stop joins several tokens.
#include "trustee/rights/erasure_token.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>

#include "agreement/checks/decisions.h"
#include "ledger/governance/conditions.h"
#include "ledger/governance/incidents.h"
#include "trustee/impl.h"
#include "trustee/rights/rights.h"
#include "trustee/workloads/snapshots.h"
#include "trustee/workloads/workloads.h"
#include "vault/keys/cipher.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

constexpr std::string_view kTokenPurpose = "erasure tokens";
constexpr std::size_t kPseudonymStartBytes = 8;
constexpr std::size_t kJoinedTokensMax = 32;

/// The bits of a token's flags. A token from before 0.8.0 belongs to an erasure that left no mark.
constexpr std::uint8_t kHasHold = 1, kHasMark = 2;

struct TokenContent {
  std::uint64_t done = 0;
  Bytes pseudonym_start;  ///< A restored log can have another erasure at the same index.
  std::uint8_t flags = 0;
  std::string mirror;  ///< at the time of the erasure
};

std::string seal_token(const vault::Vault& vault, const Erasure& erasure, const Pseudonym& subject,
                       std::string_view mirror) {
  Bytes plain;
  put_u64(plain, erasure.done);
  plain.append(subject.view().substr(0, kPseudonymStartBytes));
  plain += static_cast<char>(kHasMark | (erasure.kept.empty() ? 0 : kHasHold));
  plain += mirror;
  const Hash mac = hmac_sha256(vault.derive_secret("nonces of erasure tokens").view(), plain);
  Bytes sealed(mac.view().substr(0, vault::kNonceBytes));
  vault::Nonce nonce{};
  std::ranges::copy(sealed, nonce.begin());
  vault::encrypt(vault.derive_secret(kTokenPurpose), nonce, {}, plain, sealed);
  return "e" + to_base64url(sealed);
}

Result<std::vector<TokenContent>> open_tokens(const vault::Vault& vault, std::string_view joined) {
  std::vector<TokenContent> out;
  for (std::size_t start = 0; start <= joined.size();) {
    const std::string_view token = joined.substr(start, joined.find('.', start) - start);
    Bytes plain;
    if (out.size() == kJoinedTokensMax || !token.starts_with('e') ||
        !vault::unseal(vault.derive_secret(kTokenPurpose), {}, from_base64url(token.substr(1)).value_or(""), plain)) {
      return fail(Code::not_found, "erasure.token.unknown", "",
                  "this is not the token of an erasure on this server; check that it is complete");
    }
    ByteReader in(plain);
    out.push_back({in.u64(), Bytes(in.take(kPseudonymStartBytes)), in.u8(), Bytes(in.take(in.left()))});
    start += token.size() + 1;
  }
  return out;
}

Result<evidence::Entry> logged_erasure(const evidence::Log& log, std::uint64_t index, ByteView pseudonym_start) {
  if (index < log.size()) {
    HF_TRY(const Bytes record, log.record(index));
    HF_TRY(evidence::Entry entry, evidence::Entry::decode(record));
    if (std::holds_alternative<evidence::ErasureDone>(entry.event) && entry.subject() != nullptr &&
        entry.subject()->view().starts_with(pseudonym_start)) {
      return entry;
    }
  }
  return fail(Code::conflict, "erasure.token.restored", "",
              "the server was restored from a backup that lacks this erasure, and cannot confirm it; request the "
              "erasure again");
}

/// Of a party's notices about one person, the receipt shows the one with the most left to do.
int work_left(const ledger::NoticeProgress& progress) {
  if (!progress.outcome) return progress.due ? 4 : 2;
  switch (*progress.outcome) {
    case ledger::Outcome::checked:
      return 0;
    case ledger::Outcome::partly_checked:
      return 1;
    case ledger::Outcome::not_checked:
    case ledger::Outcome::kept:
      return 2;
    case ledger::Outcome::residue_found:
      return 3;
    case ledger::Outcome::incomplete:
      break;
  }
  return 5;
}

/// An exact time would identify the erasure's entry, and so the pseudonym in a public log.
std::string receipt_day(UnixMillis at) { return to_rfc3339(at).substr(0, 10); }

json::object recipient_progress_json(const ledger::NoticeProgress& progress, std::string_view mirror, UnixMillis now,
                                     bool is_by_hand) {
  json::object out{{"party", progress.party}, {"app", progress.party == mirror}, {"finished", !progress.due}};
  if (progress.due) {
    out["due"] = receipt_day(*progress.due);
    out["overdue"] = *progress.due <= now;
    if (is_by_hand && progress.party == mirror) out["by_hand"] = true;
  }
  if (progress.outcome) {
    out["outcome"] = ledger::kOutcomeWords[ledger::index_of(*progress.outcome)];
    out["caveat"] = ledger::outcome_caveat();
  }
  return out;
}

/// Adds the parties that received the person through a flow without `erase-within`.
Result<void> add_recipients_without_notice(const Trustee::Impl& self, const Declared& declared, const Pseudonym& who,
                                           std::set<std::string>& out) {
  std::set<std::pair<std::uint32_t, std::string>> flows;
  for (const auto& [version, plan] : declared.plans) {
    for (auto& each : list_unprotected(*plan, agreement::Waiver::Of::erase_within))
      flows.emplace(version, std::move(each.target));
  }
  if (flows.empty()) return {};
  return self.role.leader().subject_index->search(who, [&](std::uint64_t, ByteView record) {
    const auto entry = evidence::Entry::decode(record);
    const auto* const release = entry ? std::get_if<evidence::Released>(&entry->event) : nullptr;
    if (release && release->subject == who && flows.contains({entry->agreement, release->flow}))
      out.insert(release->to);
  });
}

/// When a party that has finished the erasure.done `done` did so. If that is far down the log, it is now at the latest.
Result<UnixMillis> finished_at(const Trustee::Impl& self, const std::string& party, std::uint64_t done) {
  constexpr std::uint64_t kSearchedEntriesMax = 1'000'000;
  UnixMillis out = self.clock.now();
  const auto visit = [&](std::uint64_t index, ByteView bytes) -> Result<bool> {
    if (bytes.find("\"notices.") == ByteView::npos) return true;
    HF_TRY(const Bytes record, self.log().record(index));
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(record));
    const auto* const all = std::get_if<evidence::NoticesAcknowledged>(&entry.event);
    const auto* const some = std::get_if<evidence::NoticesReported>(&entry.event);
    const bool ends_it = (all && all->through >= done) ||
                         (some && std::ranges::binary_search(some->erasures, done) &&
                          some->outcome != ledger::kOutcomeWords[ledger::index_of(ledger::Outcome::incomplete)]);
    if (entry.party != party || !ends_it) return true;
    out = entry.at;
    return false;
  };
  HF_CHECK(self.log().entries(done, std::min(self.log().size(), done + kSearchedEntriesMax), visit));
  return out;
}

/// New snapshots have the person for as long as the workload does, so the end is known only after it has finished.
Result<json::array> snapshot_ends_json(const Trustee::Impl& self, Snapshots& snapshots, std::uint64_t done,
                                       const std::map<std::string, ledger::NoticeProgress>& by_party) {
  json::array out;
  HF_TRY(const auto active, self.active());
  for (const agreement::Workload& workload : active->plan->workloads) {
    if (!workload.snapshots) continue;
    json::object& row = out.emplace_back(json::object{{"workload", workload.name}}).as_object();
    const auto app = by_party.find(active->plan->parties[workload.party].name);
    if (app == by_party.end() || app->second.due || app->second.outcome == ledger::Outcome::kept ||
        app->second.outcome == ledger::Outcome::residue_found)
      continue;
    HF_TRY(const UnixMillis finished, finished_at(self, app->first, done));
    HF_TRY(const std::optional<UnixMillis> end, snapshots.end_of_those_before(workload, finished));
    if (end) row["until"] = receipt_day(*end);
  }
  return out;
}

Result<std::string> erasure_progress_json(const Trustee::Impl& self, Snapshots& snapshots,
                                          const std::vector<TokenContent>& tokens) {
  const auto declared = self.declared();
  if (declared->unread) return std::unexpected<Error>(*declared->unread);
  std::set<std::string> unnotified;
  UnixMillis refused_until = 0;
  std::map<std::string, ledger::NoticeProgress> by_party;
  UnixMillis erased = 0;
  for (const TokenContent& token : tokens) {
    HF_TRY(const evidence::Entry entry, logged_erasure(self.log(), token.done, token.pseudonym_start));
    erased = std::max(erased, entry.at);
    if (const auto plan = declared->plans.find(entry.agreement);
        (token.flags & kHasMark) != 0 && plan != declared->plans.end())
      refused_until = std::max(refused_until, vault::end_of_mark(entry.at, plan->second->remember_erased) - 1);
    HF_CHECK(add_recipients_without_notice(self, *declared, *entry.subject(), unnotified));
    const auto notified = self.state->ledger([&](const ledger::Ledger& ledger) {
      return ledger.notices().progress(token.done, *entry.subject(), token.mirror);
    });
    for (const ledger::NoticeProgress& each : notified) {
      ledger::NoticeProgress& shown = by_party.try_emplace(each.party, each).first->second;
      if (work_left(each) > work_left(shown)) shown = each;
    }
  }
  const bool is_by_hand = self.state->ledger([](const ledger::Ledger& ledger) {
    const auto* const last =
        ledger.incidents().newest(ledger::Incident::Kind::condition, ledger::conditions::kErasureByHand);
    return last && last->is_open;
  });
  json::array recipients;
  for (const auto& [party, each] : by_party)
    recipients.push_back(recipient_progress_json(each, tokens.front().mirror, self.clock.now(), is_by_hand));
  const auto has_hold = [](const TokenContent& token) { return (token.flags & kHasHold) != 0; };
  json::object out{{"erased", receipt_day(erased)},
                   {"legal_hold", std::ranges::any_of(tokens, has_hold)},
                   {"recipients", std::move(recipients)}};
  std::erase_if(unnotified, [&](const std::string& party) { return by_party.contains(party); });
  if (!unnotified.empty()) out["unnotified"] = json::value_from(unnotified);
  if (refused_until != 0) out["id_refused_until"] = receipt_day(refused_until);
  const std::uint64_t done = std::ranges::max(tokens, {}, &TokenContent::done).done;
  HF_TRY(json::array ends, snapshot_ends_json(self, snapshots, done, by_party));
  if (!ends.empty()) out["snapshots"] = std::move(ends);
  return json::serialize(out);
}

}  // namespace

std::string issue_erasure_token(const Trustee::Impl& self, const Erasure& erasure, const Pseudonym& subject) {
  const std::string mirror = self.state->ledger([](const ledger::Ledger& ledger) { return ledger.mirror(); });
  return seal_token(*self.vault, erasure, subject, mirror);
}

Result<std::string> reissue_erasure_token(const Trustee::Impl& self, const Erasure& erasure) {
  if (erasure.done == 0) return std::string();
  HF_TRY(const evidence::Entry entry, logged_erasure(self.log(), erasure.done, {}));
  // A later version's mirror may never have been told to erase its database, so the token does not call it the app.
  const std::string mirror = self.state->ledger(
      [&](const ledger::Ledger& ledger) { return ledger.plan()->version == entry.agreement ? ledger.mirror() : ""; });
  return seal_token(*self.vault, erasure, *entry.subject(), mirror);
}

std::string join_erasure_tokens(const std::string& first, const std::string& second) {
  if (first.empty() || second.empty()) return first + second;
  return std::min(first, second) + "." + std::max(first, second);
}

Task<std::string> Rights::erasure_progress(std::string token) {
  HF_CO_TRY(const std::vector<TokenContent> tokens, open_tokens(*impl_->vault, token));
  co_return co_await await_job(impl_->jobs, [&]() -> Result<std::string> {
    HF_CHECK(trustee_.ready());  // after a failed write the ledger knows an acknowledgement that is not on disk
    return erasure_progress_json(*impl_, trustee_.workloads().snapshots(), tokens);
  });
}

}  // namespace holdfast::trustee
