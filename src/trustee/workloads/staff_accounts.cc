// The log names an account only by its pseudonym, but the mirror needs its id. An empty blob therefore marks the locker
// of each account that a ticket names. The blob has neither the id nor the pseudonym, so an erasure leaves no link.
#include "trustee/workloads/staff_accounts.h"

#include <algorithm>
#include <boost/json.hpp>

#include "base/secret.h"
#include "ledger/governance/conditions.h"
#include "ledger/modules/workloads.h"
#include "trustee/impl.h"
#include "trustee/upkeep/mirror_reports.h"
#include "vault/records/records.h"

namespace holdfast::trustee {
namespace {

namespace json = boost::json;

constexpr std::string_view kAccountPrefix = "staff-account/";
constexpr std::size_t kHoldersMax = 1000, kAccountsPerPage = 256, kRoundBytes = 8;
/// A ticket is logged within this time after its account was looked up.
constexpr std::chrono::seconds kAccountKept{60};
/// The mirror reports every second, and a restart of its container takes less than this.
constexpr std::chrono::seconds kRightsReportsMissed{60};

/// Empty if no collection has a record of the subject.
Result<std::string> stored_id(const Trustee::Impl& self, const vault::Subject& subject) {
  HF_TRY(const auto active, self.active());
  for (const agreement::Collection& collection : active->plan->collections) {
    HF_TRY(std::string id, self.vault->records().id_in(subject, collection.tag));
    if (!id.empty()) return id;
  }
  return std::string();
}

bool means_no_account(const Error& error) {
  return vault::is_unknown(error) || vault::is_being_erased(error) || error.code == Code::invalid;
}

}  // namespace

bool has_running_instance(const ledger::Ledger& ledger, const std::string& workload) {
  return std::ranges::any_of(ledger.workloads().instances(), [&](const auto& each) {
    return each.second.workload == workload && each.second.stopped_by.empty();
  });
}

Result<std::optional<Pseudonym>> StaffAccounts::pseudonym_of(const std::string& id) const {
  const auto subject = self_.vault->open(id);
  if (!subject && !means_no_account(subject.error())) return std::unexpected<Error>(subject.error());
  if (!subject || subject->is_hold() || is_doubted(self_, subject->pseudonym())) return std::nullopt;
  return subject->pseudonym();
}

Result<Pseudonym> StaffAccounts::prepare_ticket(const agreement::Workload& workload, const std::string& id) {
  if (workload.staff && std::ranges::binary_search(workload.staff->except, id)) {
    return fail(Code::invalid, "ticket.account", workload.name,
                "the agreement lists this service account under 'except'; name the engineer's own account");
  }
  const auto subject = self_.vault->open(id);
  if (!subject && !means_no_account(subject.error())) return std::unexpected<Error>(subject.error());
  HF_TRY(const std::string stored, subject && !subject->is_hold() ? stored_id(self_, *subject) : std::string());
  if (stored.empty()) {
    return fail(Code::not_found, "ticket.account.unknown", workload.name,
                "the vault has no account with this id. Give the id that the app's table of people has, and not the "
                "user name; a new account is known once the mirror has copied it");
  }
  HF_CHECK(require_not_doubted(self_, subject->pseudonym()));
  const storage::Blob blob{std::string(kAccountPrefix) + to_hex(subject->locker().view()), ""};
  const std::lock_guard one_at_a_time(working_);
  HF_CHECK(self_.store.put_blobs({&blob, 1}));
  const std::lock_guard lock(mutex_);
  accounts_[subject->pseudonym()] = {id, blob.name, Steady::now()};
  return subject->pseudonym();
}

std::string StaffAccounts::id_of(const Pseudonym& account) const {
  const std::lock_guard lock(mutex_);
  const auto found = accounts_.find(account);
  return found == accounts_.end() ? "" : found->second.id;
}

Result<void> StaffAccounts::load_accounts() {
  for (std::string last; !has_loaded_;) {
    HF_TRY(const auto names, self_.store.list_blobs(kAccountPrefix, last, kAccountsPerPage));
    for (const std::string& name : names) {
      const auto locker = LockerId::from(from_hex(name.substr(kAccountPrefix.size())).value_or(""));
      const auto subject = self_.vault->open_locker(locker.value_or(LockerId()));
      if (!subject) {
        HF_CHECK(means_no_account(subject.error()) ? self_.store.delete_blobs({&name, 1})
                                                   : std::unexpected<Error>(subject.error()));
        continue;
      }
      HF_TRY(std::string id, stored_id(self_, *subject));
      const std::lock_guard lock(mutex_);
      accounts_.try_emplace(subject->pseudonym(), Account{std::move(id), name});
    }
    has_loaded_ = names.empty();
    if (!has_loaded_) last = names.back();
  }
  return {};
}

Result<RightsObservation> StaffAccounts::observe(const protocol::RightsReport& report) const {
  if (report.holders.size() > kHoldersMax)
    return fail(Code::invalid, "mirror.report", "holders", "expected at most 1,000 ids");
  RightsObservation out;
  for (const std::string& id : report.holders) {
    HF_TRY(out.holders[id], pseudonym_of(id));
  }
  if (!round_.empty() && report.round == round_ && !report.more) out.complete_after = round_at_;
  out.is_restored = report.restored;
  return out;
}

Result<protocol::RightsDemand> StaffAccounts::take_report(const std::string& party,
                                                          const protocol::RightsReport& report) {
  const std::lock_guard one_at_a_time(working_);
  HF_CHECK(self_.clock.known());
  HF_CHECK(load_accounts());
  HF_TRY(RightsObservation seen, observe(report));
  // If a version is adopted from here on, the log refuses the entries, since they would confirm what nobody checked.
  HF_TRY(const auto active, self_.active());
  UnixMillis now = self_.clock.now();
  bool is_enforced = false;
  RightsDecision decision = self_.state->ledger([&](const ledger::Ledger& ledger) {
    now = ledger.time(now);
    is_enforced = ledger.plan()->workload_with_rights() != nullptr;
    return decide_rights(*ledger.plan(), ledger.staff(), seen, memory_, now);
  });
  // Rights are revoked only after their entry is on disk, so that no crash hides them.
  std::vector<evidence::Entry> entries;
  entries.reserve(decision.entries.size());
  for (evidence::WorkloadRights& each : decision.entries)
    entries.push_back(self_.entry(*active, party, std::move(each)));
  for (const auto& appended : self_.append_entries(std::move(entries))) HF_CHECK(appended);
  const std::string& failing = report.failing;
  const bool has_read = failing != "when";
  if (has_read) HF_CHECK(log_condition(self_, self_.own_name(), ledger::conditions::kUnwatchedRights, false));
  std::vector<std::string> grant;
  for (const Pseudonym& account : decision.grant) {
    const std::string id = id_of(account);
    HF_TRY(const auto present, pseudonym_of(id));
    if (present == account) grant.emplace_back(id);
  }
  memory_ = std::move(decision.memory);
  round_ = to_hex(random_bytes(kRoundBytes));
  round_at_ = now;
  const std::lock_guard lock(mutex_);
  if (has_read || !last_) last_ = std::move(seen);
  if (has_read) heard_at_ = Steady::now();
  failing_ = !has_read || failing == "grant" || failing == "revoke" ? failing : "";
  return protocol::RightsDemand{round_, is_enforced, decision.needs_check, std::move(grant),
                                std::move(decision.revoke)};
}

Result<void> StaffAccounts::forget_unused() {
  HF_CHECK(load_accounts());
  std::map<Pseudonym, Account> kept = accounts_;
  if (kept.empty()) return {};
  const UnixMillis now = self_.clock.now();
  self_.state->ledger([&](const ledger::Ledger& ledger) {
    std::set<Pseudonym> named;
    for (const auto& each : ledger.tickets()) {
      if (each.account && (each.waits(now) || each.stands(now))) named.insert(*each.account);
    }
    std::erase_if(kept, [&](const auto& each) {
      const bool is_new = Steady::now() < each.second.named_at + kAccountKept;
      return ledger.erased(each.first) || (!is_new && !named.contains(each.first));
    });
  });
  // Somebody who has got an erased person's id has the same locker.
  std::set<std::string> unused;
  for (const auto& each : accounts_) unused.insert(each.second.blob);
  for (const auto& each : kept) unused.erase(each.second.blob);
  if (!unused.empty()) HF_CHECK(self_.store.delete_blobs(std::vector(unused.begin(), unused.end())));
  const std::lock_guard lock(mutex_);
  accounts_ = std::move(kept);
  return {};
}

void StaffAccounts::watch() {
  if (!self_.state->active()) return;
  const std::lock_guard one_at_a_time(working_);
  const bool is_expected = self_.state->ledger([](const ledger::Ledger& ledger) {
    const agreement::Workload* const workload = ledger.plan()->workload_with_rights();
    return workload && has_running_instance(ledger, workload->name);
  });
  // A failure is repeated at the next call. A restarted server keeps the finding until the mirror reports.
  if (!is_expected || Steady::now() > heard_at_ + kRightsReportsMissed)
    static_cast<void>(log_condition(self_, self_.own_name(), ledger::conditions::kUnwatchedRights, is_expected));
  if (!is_expected && !last_) {
    const std::lock_guard lock(mutex_);
    heard_at_ = Steady::now();
  }
  static_cast<void>(forget_unused());
}

void StaffAccounts::add_json(json::object& mirror) const {
  const auto active = self_.state->active();
  const std::lock_guard lock(mutex_);
  if (!last_ || !active) return;
  // A confined mirror must not choose text, so only the ids of the vault's subjects are shown.
  json::array known;
  for (const auto& [id, account] : last_->holders) {
    if (account) known.emplace_back(id);
  }
  const auto age = std::chrono::duration_cast<std::chrono::seconds>(Steady::now() - heard_at_);
  mirror["staff"] = json::object{{"enforced", active->plan->workload_with_rights() != nullptr},
                                 {"administrators", known},
                                 {"other_administrators", last_->holders.size() - known.size()},
                                 {"failing", failing_},
                                 {"age_seconds", age.count()}};
}

}  // namespace holdfast::trustee
