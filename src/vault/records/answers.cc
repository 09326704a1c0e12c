#include <algorithm>

#include "base/hash.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

using storage::Shelf;

Result<Bytes> plain_answer(const Remembered& remembered) {
  if (remembered.answer.size() > kAnswerBytesMax) {
    return fail(Code::invalid, "vault.answer.large", "", "a stored response must not exceed 64 KiB");
  }
  return Bytes(remembered.request.view()) + remembered.answer;
}

/// Where the vault's own locker keeps that a request's answer went with an erased subject; without an item's key, when
/// that was. Under a key of the vault's: both a subject's id and an idempotency key may be guessed.
Bytes erased_item(const Key256& key, const LockerId& erased, ByteView item_key = {}) {
  return answer_item(hmac_sha256(key.view(), Bytes(erased.view()).append(item_key)).view());
}

/// Where it keeps how many erasures there were when a key first came.
Bytes begun_item(std::string_view key) { return answer_item("begun\n" + Bytes(key)); }

/// The digest keeps the parts of an expired batch apart from those of a later batch that reuses its key.
Bytes parts_prefix(std::string_view key, const Hash& request) {
  return answer_item("parts\n" + Bytes(request.view()).append(key));
}

Bytes encode_count(std::uint64_t count) {
  Bytes out;
  put_u64(out, count);
  return out;
}

std::optional<std::uint64_t> decode_count(ByteView bytes) {
  ByteReader reader(bytes);
  const std::uint64_t count = reader.u64();
  return reader.done() ? std::optional(count) : std::nullopt;
}

std::unexpected<Error> malformed(ByteView item_key) {
  return fail(Code::corrupt, "vault.item.malformed", place(kBatchLocker, item_key),
              "a stored erasure count is truncated; restore a backup");
}

Result<std::optional<std::uint64_t>> unseal_count(const Key256& key, ByteView item_key, ByteView value) {
  HF_TRY(const Bytes plaintext, unseal_answer(key, kBatchLocker, item_key, value));
  const auto count = decode_count(plaintext);
  if (!count) return malformed(item_key);
  return count;
}

}  // namespace

Result<std::optional<Remembered>> Vault::Impl::recall(const Key256& key, const LockerId& locker,
                                                      std::string_view name) const {
  const Bytes item_key = answer_item(name);
  HF_TRY(const auto value, store.get(Shelf::records, locker, item_key));
  if (!value) return std::optional<Remembered>();
  HF_TRY(const Bytes plaintext, unseal_answer(key, locker, item_key, *value));
  const auto request = Hash::from(ByteView(plaintext).substr(0, Hash::kSize));
  if (!request) {
    return fail(Code::corrupt, "vault.item.malformed", place(locker, item_key), "a stored response is truncated");
  }
  return std::optional(Remembered{*request, plaintext.substr(Hash::kSize)});
}

Result<std::optional<Remembered>> Answers::recall(const Subject& subject, std::string_view key) const {
  return impl_->judged(subject, impl_->recall(subject.key_, subject.locker(), key));
}

Result<std::optional<Remembered>> Answers::recall_batch(std::string_view key) const {
  return impl_->recall(impl_->batch_key, kBatchLocker, key);
}

Result<void> Answers::remember(Draft& draft, std::string_view key, const Remembered& remembered) const {
  HF_TRY(const Bytes plaintext, plain_answer(remembered));
  const Subject& subject = draft.subject();
  Bytes item_key = answer_item(key);
  Bytes sealed = seal_answer(subject.key_, subject.locker(), item_key, impl_->clock.now(), plaintext);
  Vault::Impl::put(draft, std::move(item_key), std::move(sealed));
  return {};
}

Result<void> Answers::remember_batch(std::string_view key, const Remembered& remembered) {
  const std::pair one(std::string(key), remembered);
  return remember_batches({&one, 1});
}

Result<void> Answers::remember_batches(std::span<const std::pair<std::string, Remembered>> answers) {
  if (answers.empty()) return {};
  storage::LockerChange change{Shelf::records, kBatchLocker, storage::kAnyVersion, {}, {}};
  for (const auto& [key, remembered] : answers) {
    HF_TRY(const Bytes plaintext, plain_answer(remembered));
    Bytes item_key = answer_item(key);
    Bytes sealed = seal_answer(impl_->batch_key, kBatchLocker, item_key, impl_->clock.now(), plaintext);
    change.puts.push_back({std::move(item_key), std::move(sealed)});
  }
  HF_CHECK(impl_->store.apply({&change, 1}).front());
  return {};
}

std::vector<Result<void>> Answers::commit_part(std::vector<Draft> drafts, std::string_view key, const Hash& request,
                                               std::span<const SubjectOutcomes> outcomes) {
  HF_ASSERT(outcomes.size() == drafts.size());
  if (!impl_->store.is_embedded()) {
    for (std::size_t i = 0; i < drafts.size(); ++i) {
      if (outcomes[i].outcomes.empty()) continue;
      const Result<void> added = remember(drafts[i], key, {{}, outcomes[i].outcomes});
      if (!added) return std::vector(drafts.size(), added);
    }
    return impl_->commit(std::move(drafts), nullptr);
  }
  const auto describe = [&](std::span<const std::size_t> applied) {
    Bytes plaintext;
    for (const std::size_t i : applied) {
      put_varint(plaintext, outcomes[i].first_line);
      put_sized(plaintext, outcomes[i].outcomes);
    }
    const Bytes item_key = parts_prefix(key, request) + random_bytes(8);
    return storage::Item{item_key,
                         seal_answer(impl_->batch_key, kBatchLocker, item_key, impl_->clock.now(), plaintext)};
  };
  const storage::Summary summary{kBatchLocker, describe};
  return impl_->commit(std::move(drafts), &summary);
}

Result<std::vector<SubjectOutcomes>> Answers::recall_parts(std::string_view key, const Hash& request) const {
  // These items never change, so the read has a limit and need not wait for a snapshot of the busy locker.
  storage::LockerRead read{kBatchLocker, std::nullopt, parts_prefix(key, request), 256};
  for (std::vector<SubjectOutcomes> out;;) {
    HF_TRY(const storage::LockerContent parts, std::move(impl_->store.fetch(Shelf::records, {&read, 1}).front()));
    for (const auto& [item_key, value] : parts.items) {
      HF_TRY(const Bytes plaintext, unseal_answer(impl_->batch_key, kBatchLocker, item_key, value));
      ByteReader in(plaintext);
      while (in.ok() && in.left() > 0) out.push_back({in.varint(), Bytes(in.sized())});
      if (!in.ok())
        return fail(Code::corrupt, "vault.item.malformed", place(kBatchLocker, item_key),
                    "a stored response is truncated");
    }
    if (parts.items.size() < read.limit) return out;
    read.after = parts.items.back().key;
  }
}

Result<std::uint64_t> Vault::Impl::erasures_so_far() const {
  HF_TRY(const auto value, store.get(Shelf::records, kBatchLocker, kErasuresItem));
  if (!value) return 0;
  const auto count = decode_count(*value);
  if (!count) return malformed(kErasuresItem);
  return *count;
}

Result<std::optional<std::uint64_t>> Vault::Impl::kept_count(ByteView item_key) const {
  HF_TRY(const auto value, store.get(Shelf::records, kBatchLocker, item_key));
  if (!value) return std::optional<std::uint64_t>();
  return unseal_count(batch_key, item_key, *value);
}

Result<std::optional<std::uint64_t>> Lifecycle::last_erasure(const LockerId& locker) const {
  return impl_->kept_count(erased_item(impl_->batch_key, locker));
}

Result<std::vector<std::optional<std::uint64_t>>> Lifecycle::last_erasures(std::span<const LockerId> lockers) const {
  std::vector<Bytes> keys;
  keys.reserve(lockers.size());
  for (const LockerId& locker : lockers) keys.push_back(erased_item(impl_->batch_key, locker));
  const storage::LockerRead read{kBatchLocker, keys};
  auto found = impl_->store.fetch(Shelf::records, {&read, 1});
  HF_TRY(const storage::LockerContent content, std::move(found.front()));
  std::vector<std::optional<std::uint64_t>> out(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const auto item = std::ranges::lower_bound(content.items, keys[i], {}, &storage::Item::key);
    if (item == content.items.end() || item->key != keys[i]) continue;
    HF_TRY(out[i], unseal_count(impl_->batch_key, item->key, item->value));
  }
  return out;
}

Result<std::uint64_t> Answers::begin_batch(std::string_view key) {
  Bytes item_key = begun_item(key);
  HF_TRY(const auto begun, impl_->kept_count(item_key));
  if (begun) return *begun;
  const std::uint64_t now = impl_->finished.erasures;
  Bytes sealed = seal_answer(impl_->batch_key, kBatchLocker, item_key, impl_->clock.now(), encode_count(now));
  storage::LockerChange change{Shelf::records, kBatchLocker, storage::kAnyVersion, {}, {}};
  change.puts.push_back({std::move(item_key), std::move(sealed)});
  HF_CHECK(impl_->store.apply({&change, 1}).front());
  return now;
}

void Vault::Impl::add_erased(storage::LockerChange& change, const LockerId& erased, std::uint64_t number) const {
  Bytes last = erased_item(batch_key, erased);
  Bytes when = seal_answer(batch_key, kBatchLocker, last, clock.now(), encode_count(number));
  change.puts.push_back({std::move(last), std::move(when)});
}

Result<void> Lifecycle::note_erasures(std::span<const LockerId> lockers) {
  if (lockers.empty()) return {};
  const std::lock_guard one_at_a_time(impl_->finished.mutex);
  const std::uint64_t number = impl_->finished.erasures + 1;
  storage::LockerChange change{Shelf::records, kBatchLocker, storage::kAnyVersion, {}, {}};
  change.puts.push_back({Bytes(kErasuresItem), encode_count(number)});
  for (const LockerId& locker : lockers) impl_->add_erased(change, locker, number);
  HF_CHECK(impl_->store.apply({&change, 1}).front());
  impl_->finished.erasures = number;
  return {};
}

Result<void> Vault::Impl::keep_erased(std::span<const LockerId> lockers, std::uint64_t number,
                                      std::vector<storage::Item> marks) {
  HF_CHECK(raise_version_floor(lockers));
  storage::LockerChange change{Shelf::records, kBatchLocker, storage::kAnyVersion, std::move(marks), {}};
  change.puts.push_back({Bytes(kErasuresItem), encode_count(number)});
  std::vector<storage::LockerRead> reads;
  reads.reserve(lockers.size());
  for (const LockerId& erased : lockers) reads.push_back({erased, std::nullopt, "i"});
  auto answers = store.fetch(Shelf::records, reads);
  for (std::size_t i = 0; i < lockers.size(); ++i) {
    add_erased(change, lockers[i], number);
    HF_TRY(const storage::LockerContent content, std::move(answers[i]));
    for (const auto& [item_key, value] : content.items) {
      HF_TRY(const UnixMillis created, read_answer_created(lockers[i], item_key, value));
      Bytes item = erased_item(batch_key, lockers[i], item_key);
      // Sealed with the old time, so that it goes when it would have gone.
      Bytes sealed = seal_answer(batch_key, kBatchLocker, item, created, {});
      change.puts.push_back({std::move(item), std::move(sealed)});
    }
  }
  HF_CHECK(store.apply({&change, 1}).front());
  return {};
}

Result<bool> Answers::answer_erased(std::string_view subject_id, std::string_view key) const {
  const Bytes item = erased_item(impl_->batch_key, impl_->locker_of(subject_id), answer_item(key));
  HF_TRY(const auto value, impl_->store.get(Shelf::records, kBatchLocker, item));
  if (!value) return false;
  HF_CHECK(unseal_answer(impl_->batch_key, kBatchLocker, item, *value));
  return true;
}

}  // namespace holdfast::vault
