#include "trustee/upkeep/recovered_rights.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <set>
#include <unordered_map>

#include "base/hash.h"
#include "base/plain.h"
#include "trustee/impl.h"
#include "trustee/upkeep/recovery.h"
#include "trustee/upkeep/upkeep.h"
#include "vault/lifecycle/lifecycle.h"
#include "vault/records/answers.h"

namespace holdfast::trustee {
namespace {

constexpr const char* kFirstNewerEntry = "restore/first-newer-entry";

/// The entries of one person's rights that still stand.
struct LoggedRights {
  std::optional<std::uint64_t> restriction, erasure;
  std::map<std::string, std::uint64_t> objections;  ///< by use
  bool is_hold = false;
};

struct NewerEntries {
  std::unordered_map<Pseudonym, LoggedRights, FixedHasher> people;
  bool has_settlement = false;

  void take(std::uint64_t index, const evidence::Event& event) {
    if (const auto* restricted = std::get_if<evidence::SubjectRestricted>(&event))
      people[restricted->subject].restriction = index;
    if (const auto* lifted = std::get_if<evidence::SubjectUnrestricted>(&event))
      people[lifted->subject].restriction.reset();
    if (const auto* objected = std::get_if<evidence::SubjectObjected>(&event))
      people[objected->subject].objections[objected->use] = index;
    if (const auto* consented = std::get_if<evidence::SubjectConsented>(&event))
      people[consented->subject].objections.erase(consented->use);
    if (const auto* withdrawn = std::get_if<evidence::ChoiceWithdrawn>(&event))
      people[withdrawn->subject].objections.erase(withdrawn->use);
    if (const auto* hold = std::get_if<evidence::HoldPlaced>(&event)) people[hold->subject].is_hold = true;
    if (const auto* asked = std::get_if<evidence::ErasureAsked>(&event)) people[asked->subject].erasure = index;
    if (const auto* done = std::get_if<evidence::ErasureDone>(&event); done && done->cause)
      people[done->subject].erasure.reset();
    has_settlement = has_settlement || std::holds_alternative<evidence::RecoverySettled>(event);
  }
};

/// The entries that match nobody. It is stored as the vault's note on its newcomers.
struct UnmatchedEntries {
  static constexpr std::size_t kListedMax = 1000;
  std::uint64_t count = 0;
  std::set<std::uint64_t> oldest;

  void add(std::uint64_t index) {
    if (oldest.insert(index).second) ++count;
    if (oldest.size() > kListedMax) oldest.erase(std::prev(oldest.end()));
  }
  void add(const LoggedRights& rights) {
    if (rights.is_hold) return;
    if (rights.erasure) return add(*rights.erasure);
    if (rights.restriction) add(*rights.restriction);
    for (const auto& [use, index] : rights.objections) add(index);
  }
  Bytes encode() const {
    Bytes out;
    put_varint(out, count);
    for (const std::uint64_t index : oldest) put_varint(out, index);
    return out;
  }
  static UnmatchedEntries of(const Trustee::Impl& self) {
    const Bytes note = self.vault->lifecycle().newcomers_note().value_or("");
    UnmatchedEntries out;
    ByteReader in(note);
    if (!note.empty()) out.count = in.varint();
    while (in.ok() && in.left() > 0) out.oldest.insert(in.varint());
    return out;
  }
  std::string advice() const {
    return fmt::format(
        "the recovered log has {} of people who are not in the backup, so flows withhold all such people. Have the "
        "missing writes repeated, repeat these requests, and then run 'holdfast store settle'",
        counted(count, "restriction, objection or erasure", "restrictions, objections or erasures"));
  }
};

/// It is stored like an idempotency key, and expires as one does. It does not contain the pseudonym.
std::string erased_mark(const Trustee::Impl& self, const LockerId& locker) {
  return "recovery\n" +
         to_hex(hmac_sha256(self.vault->derive_secret("erased in a recovery").view(), locker.view()).view());
}

/// Removes from `newer` those whose rights apply to a stored subject, and returns the erased ones among them.
Result<std::vector<vault::Erasure>> take_matched(Trustee::Impl& self, NewerEntries& newer) {
  std::vector<vault::Erasure> keys = self.vault->lifecycle().unfinished_erasures(), erased;
  if (newer.people.empty()) return erased;
  HF_CHECK(self.vault->lifecycle().visit_keys([&](const vault::Erasure& key) {
    if (newer.people.contains(key.pseudonym)) keys.push_back(key);
    return true;
  }));
  for (const vault::Erasure& key : keys) {
    const auto found = newer.people.find(key.pseudonym);
    if (found == newer.people.end()) continue;
    HF_TRY(const bool has_records, self.vault->has_records(key.locker));
    // The recovery erases a released subject whose records are lost, and that ends their restriction.
    const bool is_lost = !has_records && self.state->ledger([&](const ledger::Ledger& ledger) {
      return !ledger.notices().progress(0, key.pseudonym, "").empty();
    });
    if (found->second.erasure) erased.push_back(key);
    if (found->second.erasure || !is_lost) newer.people.erase(found);
  }
  return erased;
}

Result<void> keep_erased(Trustee::Impl& self, std::span<const vault::Erasure> erased) {
  std::vector<std::pair<std::string, vault::Remembered>> marks;
  std::vector<vault::Erasure> unfinished;
  for (const vault::Erasure& each : erased) {
    marks.emplace_back(erased_mark(self, each.locker), vault::Remembered{});
    if (self.state->ledger([&](const ledger::Ledger& ledger) { return ledger.erasing(each.pseudonym); }))
      unfinished.push_back(each);
  }
  // The log's copy may end within an erasure. Unless the vault knows it, it would finish as one that nobody requested.
  for (const Result<void>& begun : self.vault->lifecycle().begin_erasures(unfinished)) HF_CHECK(begun);
  return self.vault->answers().remember_batches(marks);
}

}  // namespace

Result<void> note_newer_entries(storage::Store& store, std::uint64_t first) {
  HF_TRY(const auto earlier, store.get_blob(kFirstNewerEntry));
  Bytes index;
  put_varint(index, earlier ? std::min(first, ByteReader(*earlier).varint()) : first);
  const storage::Blob mark{kFirstNewerEntry, std::move(index)};
  return store.put_blobs({&mark, 1});
}

Result<void> match_recovered_rights(Trustee::Impl& self) {
  const std::string mark = kFirstNewerEntry;
  HF_TRY(const auto first, self.store.get_blob(mark));
  if (!first) return {};
  NewerEntries newer;
  const std::uint64_t end = self.log().size(), begin = std::min(end, ByteReader(*first).varint());
  HF_CHECK(self.log().entries(begin, end, [&](std::uint64_t index, ByteView record) -> Result<bool> {
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(record));
    newer.take(index, entry.event);
    return true;
  }));
  if (newer.has_settlement) HF_CHECK(self.vault->lifecycle().accept_newcomers());
  HF_TRY(const auto erased, take_matched(self, newer));
  UnmatchedEntries unmatched = UnmatchedEntries::of(self);
  for (const auto& [who, rights] : newer.people) unmatched.add(rights);
  if (unmatched.count > 0) {
    HF_CHECK(self.vault->lifecycle().mark_newcomers(unmatched.encode()));
    if (self.options.notice) self.options.notice({"recovery.unsettled", unmatched.advice(), true});
  }
  HF_CHECK(keep_erased(self, erased));
  return self.store.delete_blobs({&mark, 1});
}

// A follower does not see the settlement. It needs no check, because the leader takes none of its entries until then.
bool is_withheld(const Trustee::Impl& self, const Pseudonym& subject) {
  return self.role.is_leader() && (self.vault->lifecycle().is_newcomer(subject) || is_doubted(self, subject));
}

Result<void> require_not_withheld(const Trustee::Impl& self, const Pseudonym& subject) {
  if (!is_withheld(self, subject)) return {};
  HF_CHECK(require_not_doubted(self, subject));
  return fail(Code::refused, "recovery.unsettled", "",
              "the server was recovered from a backup, and withholds everybody who is not in it, because the log has "
              "rights that it cannot match to people; the trustee must repeat those and run 'holdfast store settle'");
}

bool is_recovery_unsettled(const Trustee::Impl& self) {
  return self.is_log_unconfirmed || self.vault->lifecycle().newcomers_note().has_value();
}

void add_recovery_json(boost::json::object& status, const Trustee::Impl& self, bool is_for_trustee) {
  const UnmatchedEntries unmatched = UnmatchedEntries::of(self);
  const Result<void> confirmed = require_log_confirmed(self);
  if (unmatched.count == 0 && confirmed) return;
  boost::json::object out{{"unmatched", unmatched.count},
                          {"advice", confirmed ? unmatched.advice() : confirmed.error().what}};
  if (is_for_trustee) out["entries"] = boost::json::value_from(unmatched.oldest);
  status["recovery"] = std::move(out);
}

bool expects_repeated_writes(const Trustee::Impl& self) {
  const auto restored = self.vault->lifecycle().restored_at();
  return restored && std::chrono::milliseconds(self.clock.now() - *restored) < vault::kIdempotencyKept;
}

Result<void> refuse_erased_in_recovery(const Trustee::Impl& self, const LockerId& locker) {
  if (!expects_repeated_writes(self)) return {};
  HF_TRY(const auto mark, self.vault->answers().recall_batch(erased_mark(self, locker)));
  if (!mark) return {};
  HF_TRY(const bool has_returned, self.vault->has_records(locker));
  if (has_returned) return {};
  return fail(Code::conflict, "subject.erased", "subject",
              "this subject was erased after the backup from which the server was recovered, and a repeated write does "
              "not recreate them; if they have signed up again, first deposit one record without an idempotency key");
}

Task<std::optional<std::uint64_t>> Upkeep::settle_recovery(Caller caller) {
  co_return co_await await_job(impl_->role.leader().giving_orders, [&]() -> Result<std::optional<std::uint64_t>> {
    HF_CHECK(impl_->require_trustee(caller, "settle"));
    if (!is_recovery_unsettled(*impl_)) return std::optional<std::uint64_t>();
    HF_TRY(const auto appended, impl_->append_now(caller.name, evidence::RecoverySettled{}));
    HF_CHECK(impl_->vault->lifecycle().accept_newcomers());
    HF_CHECK(set_log_unconfirmed(impl_->store, false));
    impl_->is_log_unconfirmed = false;
    impl_->changes.invalidate();  // Followers of changes were not told about the withheld people.
    return std::optional(appended.index);
  });
}

}  // namespace holdfast::trustee
