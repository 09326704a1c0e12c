#include "trustee/upkeep/recovery.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash.h"
#include "ledger/governance/custody.h"
#include "trustee/impl.h"
#include "trustee/upkeep/recovered_rights.h"
#include "vault/keys/key_maintenance.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

constexpr const char* kRestoreMark = "restore/pending";
constexpr const char* kLogUnconfirmed = "restore/log-unconfirmed";
constexpr const char* kLossAccepted = "restore/loss-accepted";
constexpr const char* kKeysAreCurrent = "restore/keys-are-current";
constexpr const char* kFirstReusedIndex = "restore/first-reused-index";
constexpr std::size_t kRecoveredTogether = 8192;

/// The name of the blob that says that a party has listed its notices since the last restore. Empty without a restore.
std::string listed_mark(const Trustee::Impl& self, std::string_view party) {
  const auto restored = self.vault->lifecycle().restored_at();
  return restored ? fmt::format("restore/listed/{}/{}", *restored, to_hex(sha256(party).view())) : "";
}

/// Keeps the index of an earlier restore, so that no job changes its number.
Result<void> note_reused_indices(Trustee::Impl& self) {
  HF_TRY(const auto earlier, first_reused_index(self.store));
  if (earlier) return {};
  Bytes index;
  put_varint(index, self.log().size());
  const storage::Blob mark{kFirstReusedIndex, std::move(index)};
  return self.store.put_blobs({&mark, 1});
}

/// A ticket or an emergency may have been refused, closed or spent after the backup. Returns how many were ended.
Result<std::size_t> end_temporary_access(Trustee::Impl& self) {
  std::vector<evidence::Event> endings;
  self.state->ledger([&](const ledger::Ledger& ledger) {
    const UnixMillis now = ledger.time(self.clock.now());
    for (const auto& ticket : ledger.tickets()) {
      if (ticket.stands(now) || ticket.waits(now)) endings.emplace_back(evidence::TicketEnded{ticket.number});
    }
    for (const auto& emergency : ledger.emergencies()) {
      if (!emergency.stands(now)) continue;
      endings.emplace_back(evidence::EmergencyEnded{emergency.opened.order, emergency.flow()});
    }
  });
  for (const evidence::Event& ending : endings) {
    const auto ended = self.append_now(self.own_name(), ending);
    // A ticket that expired a moment ago is no longer found.
    if (!ended && ended.error().code != Code::not_found) return std::unexpected<Error>(ended.error());
  }
  return endings.size();
}

/// Records the erasures, which causes the recipients' notices.
Result<void> record_erasures(Trustee::Impl& self, std::span<const Pseudonym> erased) {
  std::vector<Trustee::Impl::Said> entries;
  for (const Pseudonym& who : erased) entries.push_back({self.own_name(), evidence::ErasureAsked{who}});
  for (const Pseudonym& who : erased) entries.push_back(self.erasure_done(who, "restore"));
  for (auto& appended : self.append_all(entries)) HF_CHECK(std::move(appended));
  return {};
}

/// Keys that are newer than the records lack the subjects who were erased in between. Nobody can compute their
/// pseudonyms any more, so they are found by exclusion: released, not erased in the log, and without a key. Returns
/// how many subjects' records were removed.
Result<std::size_t> complete_lost_erasures(Trustee::Impl& self) {
  ledger::Numbers released;
  self.state->ledger([&](const ledger::Ledger& ledger) {
    ledger.notices().visit_received([&](const Pseudonym& who) {
      if (!ledger.erased(who)) released.add(who);
    });
  });
  std::vector<bool> is_intact(released.size(), false);
  HF_TRY(const auto orphans, self.vault->lifecycle().find_orphans([&](const Pseudonym& who) {
    if (const std::uint32_t number = released.find(who); number != ledger::Numbers::kNone) is_intact[number] = true;
  }));
  std::vector<Pseudonym> erased;
  for (std::uint32_t number = 0; number < released.size(); ++number) {
    if (!is_intact[number]) erased.push_back(released[number]);
  }
  for (std::size_t i = 0; i < erased.size(); i += kRecoveredTogether) {
    HF_CHECK(record_erasures(self, std::span(erased).subspan(i, std::min(kRecoveredTogether, erased.size() - i))));
  }
  // People whose keys were merely lost must be imported again, so they get no mark.
  HF_TRY(const auto were_erased, self.store.get_blob(kKeysAreCurrent));
  for (std::size_t i = 0; i < orphans.size(); i += kRecoveredTogether) {
    HF_CHECK(self.vault->lifecycle().finish_erasures(
        std::span(orphans).subspan(i, std::min(kRecoveredTogether, orphans.size() - i)),
        were_erased ? self.remember_erased() : std::chrono::seconds()));
  }
  self.maintain_records();
  return orphans.size();
}

}  // namespace

Result<void> mark_restored(storage::Store& store, std::optional<std::uint64_t> first_newer_entry) {
  if (first_newer_entry) HF_CHECK(note_newer_entries(store, *first_newer_entry));
  const storage::Blob mark{kRestoreMark, "1"};
  return store.put_blobs({&mark, 1});
}

Result<void> set_log_unconfirmed(storage::Store& store, bool is_unconfirmed) {
  const storage::Blob mark{kLogUnconfirmed, "1"};
  return is_unconfirmed ? store.put_blobs({&mark, 1}) : store.delete_blobs({&mark.name, 1});
}

Result<bool> is_log_unconfirmed(const storage::Store& store) {
  HF_TRY(const auto mark, store.get_blob(kLogUnconfirmed));
  return mark.has_value();
}

Result<void> accept_log_loss(storage::Store& store) {
  const storage::Blob mark{kLossAccepted, "1"};
  HF_CHECK(store.put_blobs({&mark, 1}));
  return set_log_unconfirmed(store, false);
}

Result<void> log_accepted_loss(Trustee::Impl& self) {
  const std::string name = kLossAccepted;
  HF_TRY(const auto mark, self.store.get_blob(name));
  if (!mark) return {};
  // The trustee has not seen the rights that match nobody. `store settle` accepts those, and logs the entry.
  if (!is_recovery_unsettled(self)) HF_CHECK(self.append_now(self.own_name(), evidence::RecoverySettled{}));
  return self.store.delete_blobs({&name, 1});
}

Result<void> load_log_confirmation(Trustee::Impl& self) {
  HF_TRY(const bool is_unconfirmed, is_log_unconfirmed(self.store));
  if (!is_unconfirmed) return {};
  if (!self.state->active() || self.state->ledger([](const ledger::Ledger& l) { return l.custody().checks_rollback; }))
    return set_log_unconfirmed(self.store, false);
  self.is_log_unconfirmed = true;
  if (self.options.notice) self.options.notice({"recovery.unsettled", require_log_confirmed(self).error().what, true});
  return {};
}

Result<void> require_log_confirmed(const Trustee::Impl& self) {
  if (!self.is_log_unconfirmed) return {};
  return fail(Code::refused, "recovery.unsettled", "",
              "the server was restored from a backup, and releases nothing, because it may have forgotten erasures, "
              "restrictions and suspensions. The trustee must repeat those, and then run 'holdfast store settle'");
}

Result<void> note_keys_are_current(storage::Store& store) {
  const storage::Blob mark{kKeysAreCurrent, "1"};
  return store.put_blobs({&mark, 1});
}

Result<bool> is_restored(const storage::Store& store) {
  HF_TRY(const auto mark, store.get_blob(kRestoreMark));
  return mark.has_value();
}

Result<void> recover_from_restore(Trustee::Impl& self) {
  HF_TRY(const bool is_marked, is_restored(self.store));
  if (!is_marked) return {};
  HF_CHECK(note_reused_indices(self));
  if (self.state->active()) {
    HF_CHECK(self.vault->keys().rewrap_retired());
    HF_CHECK(self.vault->lifecycle().note_restore());
    HF_TRY(const std::size_t ended, end_temporary_access(self));
    HF_TRY(const std::size_t removed, complete_lost_erasures(self));
    if (self.options.notice) {
      self.options.notice(
          {"store.restored",
           fmt::format("first start after a restore. Tickets and emergencies ended: {}. Subjects removed "
                       "because their key is gone: {}. Continue with 'After a restore' in operate/backup.md",
                       ended, removed)});
    }
  }
  const std::vector<std::string> marks{kKeysAreCurrent, kRestoreMark};
  return self.store.delete_blobs(marks);
}

Result<std::optional<std::uint64_t>> first_reused_index(const storage::Store& store) {
  HF_TRY(const auto stored, store.get_blob(kFirstReusedIndex));
  if (!stored) return std::optional<std::uint64_t>();
  ByteReader reader(*stored);
  return std::optional(reader.varint());
}

Result<void> require_notices_listed(const Trustee::Impl& self, std::string_view party) {
  const std::string mark = listed_mark(self, party);
  if (mark.empty()) return {};
  HF_TRY(const auto is_listed, self.store.get_blob(mark));
  if (is_listed) return {};
  return fail(Code::conflict, "notice.stale", "",
              "the server was restored from a backup, so an earlier number may now identify a different notice; list "
              "the notices again, then acknowledge them");
}

Result<void> note_notices_listed(Trustee::Impl& self, std::string_view party) {
  if (require_notices_listed(self, party)) return {};
  const storage::Blob mark{listed_mark(self, party), "1"};
  return self.store.put_blobs({&mark, 1});
}

}  // namespace holdfast::trustee
