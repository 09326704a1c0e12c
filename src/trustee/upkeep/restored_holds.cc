#include "trustee/upkeep/restored_holds.h"

#include <fmt/format.h>

#include <algorithm>

#include "trustee/impl.h"
#include "vault/lifecycle/hold_copies.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

/// The ledger counts each hold that it knows as restricted, until the hold is erased. A hold whose entry came from
/// another copy of the log is known, but has no records.
Result<std::vector<vault::Erasure>> find_unlogged_holds(const Trustee::Impl& self) {
  std::vector<vault::Erasure> out;
  HF_CHECK(self.vault->lifecycle().visit_keys([&](const vault::Erasure& key) {
    if (!vault::is_hold_locker(key.locker)) return true;
    const bool stands = self.state->ledger([&](const ledger::Ledger& ledger) {
      return ledger.restricted(key.pseudonym) && !ledger.erasing(key.pseudonym);
    });
    if (self.readable(key.pseudonym) || (stands && self.vault->has_records(key.locker) == false)) out.push_back(key);
    return true;
  }));
  return out;
}

/// False if the hold is empty or over, or if the restored agreement does not allow it.
Result<bool> log_restored_hold(Trustee::Impl& self, const LockerId& locker) {
  HF_TRY(const vault::Subject subject, self.vault->open_locker(locker));
  const auto hold = self.vault->lifecycle().read_hold(subject);
  if (!hold) return vault::is_unknown(hold.error()) ? Result<bool>(false) : std::unexpected<Error>(hold.error());
  if (!self.readable(hold->pseudonym)) return true;
  HF_TRY(const auto active, self.active());
  const auto& collections = active->plan->collections;
  const auto collection = std::ranges::find(collections, hold->collection, &agreement::Collection::tag);
  if (collection == collections.end()) return false;
  const auto logged = self.append_now(
      self.own_name(), evidence::HoldPlaced{collection->name, hold->pseudonym, hold->records, hold->until});
  if (!logged && logged.error().code != Code::refused) return std::unexpected<Error>(logged.error());
  return logged.has_value();
}

}  // namespace

Result<void> restore_holds(Trustee::Impl& self) {
  HF_TRY(const auto unlogged, find_unlogged_holds(self));
  std::vector<vault::Erasure> unusable;
  std::size_t incomplete = 0;
  for (const vault::Erasure& hold : unlogged) {
    HF_TRY(const auto copy, vault::load_hold_copy(self.store, hold.locker));
    HF_TRY(const bool has_records, self.vault->has_records(hold.locker));
    if (!has_records && copy && !copy->item.empty()) HF_CHECK(vault::restore_hold(self.store, hold.locker, *copy));
    HF_TRY(const bool is_placed, log_restored_hold(self, hold.locker));
    if (!is_placed) unusable.push_back(hold);
    if (!is_placed || !copy || copy->has_own_records) ++incomplete;
  }
  if (incomplete > 0 && self.options.notice) {
    self.options.notice(
        {"store.holds.lost",
         fmt::format("legal holds that were placed after the backup of the records have lost records: {} of {}. A "
                     "hold has an erased person's own records only in later backups. To keep them, restore the "
                     "records that were backed up with these keys. See 'Legal holds' in operate/backup.md",
                     incomplete, unlogged.size()),
         true});
  }
  return unusable.empty() ? Result<void>() : self.vault->lifecycle().finish_erasures(unusable);
}

}  // namespace holdfast::trustee
