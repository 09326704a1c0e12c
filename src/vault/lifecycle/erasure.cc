#include <algorithm>

#include "vault/lifecycle/hold_copies.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {

using storage::LockerChange;
using storage::Shelf;

namespace {

/// So many lockers are held against writers while their records go.
constexpr std::size_t kRemovedTogether = 64;

}  // namespace

// The todo links a locker with a pseudonym, which an erasure must end as well: so it lies on the shelf that is
// shredded, and goes the same way once the last erasure under way is through.

Result<Erasure> Lifecycle::begin_erasure(const Subject& subject) {
  const Erasure erasure{subject.locker(), subject.pseudonym()};
  HF_CHECK(begin_erasures({&erasure, 1}).front());
  return erasure;
}

std::vector<Result<void>> Lifecycle::begin_erasures(std::span<const Erasure> erasures) {
  std::vector<Result<void>> out(erasures.size());
  LockerChange change{Shelf::keys, kTodoLocker, storage::kAnyVersion, {}, {}};
  std::vector<std::size_t> begun;
  const std::lock_guard lock(impl_->locks.todo);
  for (std::size_t i = 0; i < erasures.size(); ++i) {
    const Erasure& erasure = erasures[i];
    const auto now = impl_->open(erasure.locker);
    // An interrupted erasure may have deleted the key, and not yet made it unrecoverable.
    const bool is_resumed = !now && is_unknown(now.error()) && impl_->is_erasing(erasure.locker);
    if (!now && !is_resumed) {
      out[i] = std::unexpected<Error>(now.error());
    } else if (now && now->pseudonym() != erasure.pseudonym) {
      out[i] = fail(Code::not_found, "vault.subject.unknown", "", "this subject has already been erased");
    } else {
      begun.push_back(i);
      change.puts.push_back({Bytes(erasure.locker.view()), Bytes(erasure.pseudonym.view())});
    }
  }
  if (begun.empty()) return out;
  {
    // Before the write: one that fails may be on disk all the same, and then a restart finishes the erasure. Until it
    // does, nothing may be acknowledged that would go along with it.
    const std::lock_guard erasing_lock(impl_->erasing.mutex);
    for (const std::size_t i : begun) impl_->erasing.subjects.emplace(erasures[i].locker, erasures[i].pseudonym);
  }
  const auto applied = impl_->store.apply({&change, 1});
  if (applied.front()) return out;
  for (const std::size_t i : begun) out[i] = std::unexpected<Error>(applied.front().error());
  return out;
}

Result<void> Lifecycle::visit_keys(const std::function<bool(const Erasure&)>& visit) const {
  return impl_->wrapped_keys.visit([&](const LockerId& locker, ByteView wrapped) {
    // Not by open(), which would remember all of them in place of those who are asked for.
    auto raw = impl_->unwrap(locker, wrapped);
    if (!raw) raw = impl_->data_key(locker);  // a rotation may have ended since the key was read
    if (!raw) return true;
    const auto pseudonym = Pseudonym::from(ByteView(*raw).substr(Key256::kSize));
    wipe(*raw);
    return !pseudonym || visit({locker, *pseudonym});
  });
}

// Memory has more than the todo locker after a failure in writing or shredding that locker.
std::vector<Erasure> Lifecycle::unfinished_erasures() const {
  std::vector<Erasure> out;
  const std::lock_guard lock(impl_->erasing.mutex);
  out.reserve(impl_->erasing.subjects.size());
  for (const auto& [locker, pseudonym] : impl_->erasing.subjects) out.push_back({locker, pseudonym});
  return out;
}

Result<std::vector<Erasure>> Vault::Impl::stored_erasures() const {
  std::vector<Erasure> out;
  bool fine = true;
  HF_CHECK(store.scan(Shelf::keys, kTodoLocker, {}, {}, [&](ByteView locker, ByteView pseudonym) {
    const auto where = LockerId::from(locker);
    const auto who = Pseudonym::from(pseudonym);
    fine = where && who;
    if (fine) out.push_back({*where, *who});
    return fine;
  }));
  if (fine) return out;
  return fail(Code::corrupt, "vault.erasure.malformed", "locker " + to_hex(kTodoLocker.view()),
              "the list of unfinished erasures is damaged; restore the keys from a backup");
}

Result<void> Lifecycle::finish_erasures(std::span<const Erasure> erasures, std::chrono::seconds remember) {
  const std::lock_guard one_at_a_time(impl_->finished.mutex);
  if (erasures.empty()) {
    // A crash may have interrupted the last step.
    const std::lock_guard lock(impl_->locks.todo);
    HF_TRY(const auto left, impl_->stored_erasures());
    return left.empty() ? impl_->store.shred(Shelf::keys, std::span(&kTodoLocker, 1)) : Result<void>();
  }
  const std::uint64_t number = impl_->finished.erasures + 1;
  // Whoever comes from now on sees that these are being erased; those under way may still write, and are waited for.
  impl_->gate.drain();
  std::vector<LockerId> lockers;
  LockerChange done{Shelf::keys, kTodoLocker, storage::kAnyVersion, {}, {}};
  for (const Erasure& erasure : erasures) {
    lockers.push_back(erasure.locker);
    done.deletes.emplace_back(erasure.locker.view());
  }
  HF_CHECK(impl_->schedule_cleanup(lockers, number));
  HF_CHECK(impl_->wrapped_keys.shred(lockers));
  for (const LockerId& locker : lockers) impl_->keys.forget(locker);
  HF_CHECK(drop_hold_copies(impl_->store, lockers));
  HF_CHECK(impl_->keep_erased(lockers, number, impl_->marks_of(erasures, remember)));
  for (std::size_t i = 0; i < lockers.size(); i += kRemovedTogether) {
    HF_CHECK(impl_->store.remove(Shelf::records,
                                 std::span(lockers).subspan(i, std::min(kRemovedTogether, lockers.size() - i))));
  }
  HF_CHECK(impl_->unindex(lockers));
  HF_CHECK(impl_->delete_owned_entries(lockers));

  const std::lock_guard lock(impl_->locks.todo);
  HF_CHECK(impl_->store.apply({&done, 1}).front());
  HF_TRY(const auto left, impl_->stored_erasures());
  if (left.empty()) HF_CHECK(impl_->store.shred(Shelf::keys, std::span(&kTodoLocker, 1)));
  impl_->finished.erasures =
      number;  // before they may come back: who opened one of them earlier is asked to look again
  const std::lock_guard erasing_lock(impl_->erasing.mutex);
  for (const LockerId& locker : lockers) impl_->erasing.subjects.erase(locker);
  return {};
}

// An erasure is counted after its key was deleted, so the scrub covers all that are counted here.
Result<void> KeyMaintenance::scrub_keys(const std::function<bool()>& stop) {
  return impl_->wrapped_keys.scrub(impl_->finished.erasures, stop);
}

std::uint64_t Lifecycle::erasures() const { return impl_->finished.erasures; }

void Lifecycle::forget_keys(std::vector<Pseudonym> erased) {
  std::ranges::sort(erased);
  {
    const std::lock_guard lock(impl_->erasing.mutex);
    std::erase_if(impl_->erasing.subjects,
                  [&](const auto& each) { return std::ranges::binary_search(erased, each.second); });
  }
  impl_->wrapped_keys.forget();
  impl_->keys.forget(std::move(erased));
}

}  // namespace holdfast::vault
