#include "vault/vault.h"

#include <algorithm>
#include <unordered_set>

#include "base/hash.h"
#include "vault/keys/cipher.h"
#include "vault/vault_impl.h"

namespace holdfast::vault {
namespace {

using storage::LockerChange;
using storage::Shelf;

constexpr std::size_t kSubjectKeyBytes = Key256::kSize + Pseudonym::kSize;

}  // namespace

Bytes key_context(const LockerId& locker) { return "key of locker " + Bytes(locker.view()); }

std::unexpected<Error> unknown_subject() {
  return fail(Code::not_found, "vault.subject.unknown", "", "no subject has this id: it was erased or never existed");
}

std::unexpected<Error> still_erasing(const storage::Store& store) {
  // An erasure whose write has failed may be undone when the store opens again, so its person is not gone yet.
  if (const Result<void> healthy = store.health(); !healthy) return std::unexpected<Error>(healthy.error());
  return fail(Code::unavailable, "vault.subject.erasing", "",
              "this subject is still being erased; try again when the erasure has finished", 1);
}

struct Vault::Facades {
  Impl& impl;
  Records records{impl};
  Drafts drafts{impl};
  Answers answers{impl};
  LookupIndex lookups{impl};
  Queries queries{impl};
  Files files{impl};
  Lifecycle lifecycle{impl};
  KeyMaintenance keys{impl};
};

Vault::Vault(std::unique_ptr<Impl> impl) : impl_(std::move(impl)), facades_(new Facades{*impl_}) {}
Vault::~Vault() = default;

Records& Vault::records() { return facades_->records; }
const Records& Vault::records() const { return facades_->records; }
Drafts& Vault::drafts() { return facades_->drafts; }
const Drafts& Vault::drafts() const { return facades_->drafts; }
Answers& Vault::answers() { return facades_->answers; }
const Answers& Vault::answers() const { return facades_->answers; }
LookupIndex& Vault::lookups() { return facades_->lookups; }
const LookupIndex& Vault::lookups() const { return facades_->lookups; }
Queries& Vault::queries() { return facades_->queries; }
const Queries& Vault::queries() const { return facades_->queries; }
Files& Vault::files() { return facades_->files; }
const Files& Vault::files() const { return facades_->files; }
Lifecycle& Vault::lifecycle() { return facades_->lifecycle; }
const Lifecycle& Vault::lifecycle() const { return facades_->lifecycle; }
KeyMaintenance& Vault::keys() { return facades_->keys; }
const KeyMaintenance& Vault::keys() const { return facades_->keys; }

Result<std::unique_ptr<Vault>> Vault::create(storage::Store& store, RootKeys& roots, const Clock& clock,
                                             const std::function<void(unsigned)>& on_migration) {
  auto impl = std::make_unique<Impl>(store, roots, clock);
  HF_CHECK(impl->start(on_migration));
  std::unique_ptr<Vault> vault(new Vault(std::move(impl)));
  HF_TRY(const auto unfinished, vault->impl_->stored_erasures());
  for (const Erasure& erasure : unfinished) vault->impl_->erasing.subjects.emplace(erasure.locker, erasure.pseudonym);
  return vault;
}

Result<void> Vault::check_keys(storage::Store& store, RootKeys& roots) {
  const SystemClock clock;
  HF_CHECK(std::make_unique<Impl>(store, roots, clock)->own_key());
  return KeyTree(store).check();
}

Result<void> Vault::Impl::start(const std::function<void(unsigned)>& on_migration) {
  HF_TRY(vault_key, own_key());
  HF_CHECK(wrapped_keys.open(on_migration));
  locator_key = derive_key(vault_key, "holdfast vault locator");
  batch_key = derive_key(vault_key, "holdfast vault batch answers");
  index_key = derive_key(vault_key, "holdfast vault index");
  HF_TRY(finished.erasures, erasures_so_far());
  HF_CHECK(load_newcomers());
  return load_version_floor();
}

/// From the key everything else of the vault is derived: so it is never made anew over records that exist.
Result<Key256> Vault::Impl::own_key() {
  HF_TRY(std::optional<Bytes> wrapped, store.get(Shelf::keys, kVaultLocker, kKeyItem));
  if (!wrapped) {
    HF_TRY(const auto records, store.list(Shelf::records, std::nullopt, 1));
    HF_TRY(const auto others, store.list(Shelf::keys, std::nullopt, 1));
    HF_TRY(const bool has_subject_keys, WrappedKeys::exist_in(store));
    if (!records.empty() || !others.empty() || has_subject_keys) {
      return fail(Code::corrupt, "vault.keys.missing", "",
                  "records exist, but the vault's own key is missing; restore the keys part of the backup too");
    }
    const Key256 fresh = Key256::random();
    HF_TRY(wrapped, roots.wrap(fresh.view(), key_context(kVaultLocker)));
    const LockerChange change{
        Shelf::keys, kVaultLocker, 0, {{Bytes(kKeyItem), *wrapped}, {Bytes(kMigratedItem), "1"}}, {}};
    HF_CHECK(store.apply({&change, 1}).front());
  }
  HF_TRY(Bytes raw, roots.unwrap(*wrapped, key_context(kVaultLocker)));
  auto key = Key256::from(raw);
  wipe(raw);
  return key;
}

Key256 Vault::Impl::derive_secret(std::string_view purpose) const {
  return derive_key(vault_key, "holdfast vault secret: " + std::string(purpose));
}

Key256 Vault::derive_secret(std::string_view purpose) const { return impl_->derive_secret(purpose); }

Key256 Subject::derive_secret(std::string_view purpose) const {
  return derive_key(key_, "holdfast subject secret: " + std::string(purpose));
}

LockerId Vault::locker_of(std::string_view subject_id) const { return impl_->locker_of(subject_id); }

bool Vault::Impl::is_erasing(const LockerId& locker) const {
  const std::lock_guard lock(erasing.mutex);
  return erasing.subjects.contains(locker);
}

Result<Bytes> Vault::Impl::unwrap(const LockerId& locker, ByteView wrapped) const {
  auto raw = roots.unwrap(wrapped, key_context(locker));
  if (!raw) {
    raw.error().where = place(locker, kKeyItem) + ", " + raw.error().where;
    return raw;
  }
  if (raw->size() == kSubjectKeyBytes || locker == kVaultLocker) return raw;
  wipe(*raw);
  return fail(Code::corrupt, "vault.wrapped.damaged", place(locker, kKeyItem),
              "a wrapped key has an unsupported format; restore the keys from a backup");
}

/// The unwrapped key of a subject; the caller wipes it.
Result<Bytes> Vault::Impl::data_key(const LockerId& locker) const {
  for (Bytes before;;) {
    HF_TRY(auto wrapped, wrapped_keys.find(locker));
    if (!wrapped) return unknown_subject();
    auto raw = unwrap(locker, *wrapped);
    // A rotation may end between the two: then the root key is gone, and another wrap is there to be read.
    if (raw || !is_missing_root_key(raw.error()) || *wrapped == before) return raw;
    before = std::move(*wrapped);
  }
}

std::optional<Subject> Vault::Impl::open_cached(const LockerId& locker) const {
  Subject subject;
  subject.erasures_ = finished.erasures;  // before the read: an erasure that ends between the two is noticed at commit
  subject.locker_ = locker;
  const bool kept = keys.find(locker, [&subject](const KeyCache::Key& key) {
    std::ranges::copy(key.key, subject.key_.data());
    subject.pseudonym_ = key.pseudonym;
  });
  if (!kept) return std::nullopt;
  return subject;
}

Subject Vault::Impl::open_with(const LockerId& locker, Bytes& raw, const BeforeRead& before) const {
  Subject subject;
  subject.erasures_ = before.erasures;
  subject.locker_ = locker;
  std::copy_n(raw.begin(), Key256::kSize, subject.key_.data());
  subject.pseudonym_ = *Pseudonym::from(ByteView(raw).substr(Key256::kSize));
  wipe(raw);
  KeyCache::Key key{locker, {}, subject.pseudonym_};
  std::copy_n(subject.key_.data(), Key256::kSize, key.key.data());
  keys.keep(key, before.cache_generation);
  wipe(&key, sizeof key);
  return subject;
}

Result<Subject> Vault::Impl::open(const LockerId& locker) const {
  if (auto cached = open_cached(locker)) return std::move(*cached);
  const BeforeRead before = before_read();
  HF_TRY(Bytes raw, data_key(locker));
  return open_with(locker, raw, before);
}

/// The pseudonym is keyed from the data key, and stored with it, wrapped, since a subject is opened far more often
/// than made.
Result<std::pair<Subject, Bytes>> Vault::Impl::make_subject(const LockerId& locker) const {
  Subject subject;
  subject.erasures_ = finished.erasures;
  subject.locker_ = locker;
  subject.key_ = Key256::random();
  const Key256 naming_key = derive_key(subject.key_, "holdfast vault pseudonym");
  const Hash name = hmac_sha256(naming_key.view(), locker.view());
  subject.pseudonym_ = *Pseudonym::from(name.view().substr(0, Pseudonym::kSize));
  if (!is_hold_locker(locker)) subject.pseudonym_ = marked(subject.pseudonym_).value_or(subject.pseudonym_);
  Bytes raw;
  raw.reserve(kSubjectKeyBytes);
  raw.append(subject.key_.view()).append(subject.pseudonym_.view());
  auto wrapped = roots.wrap(raw, key_context(locker));
  wipe(raw);
  if (!wrapped) return std::unexpected(std::move(wrapped).error());
  return std::pair(std::move(subject), std::move(*wrapped));
}

bool Vault::Impl::still_stands(const Subject& subject) const {
  if (subject.erasures_ == finished.erasures) return true;
  const auto now = open(subject.locker());
  return now && now->pseudonym() == subject.pseudonym();
}

Result<Subject> Vault::open(std::string_view subject_id) const {
  HF_CHECK(check_subject_id(subject_id));
  auto subject = impl_->open(locker_of(subject_id));
  if (subject) subject->id_ = subject_id;
  return subject;
}

Result<std::vector<LockerId>> Vault::list(std::optional<LockerId> after, std::size_t count) const {
  return impl_->list(after, count);
}

Result<std::vector<LockerId>> Vault::Impl::list(std::optional<LockerId> after, std::size_t count) const {
  for (;;) {
    HF_TRY(auto lockers, store.list(storage::Shelf::records, after, count));
    if (lockers.empty()) return lockers;
    after = lockers.back();
    std::erase_if(lockers, [](const LockerId& each) { return each == kBatchLocker || each == kIndexLocker; });
    if (!lockers.empty()) return lockers;
  }
}

Result<bool> Vault::has_records(const LockerId& locker) const {
  HF_TRY(const storage::Version version, impl_->store.version(Shelf::records, locker));
  return version != 0;
}

void Vault::wait_for_commits() { impl_->gate.drain(); }

Result<Subject> Vault::open_locker(const LockerId& locker) const { return impl_->open(locker); }

Result<Subject> Vault::open_or_create(std::string_view subject_id) {
  return std::move(open_or_create(std::span(&subject_id, 1)).front());
}

std::vector<Result<Subject>> Vault::Impl::open_or_create(std::span<const LockerId> lockers,
                                                         const MayCreate& may_create) {
  const BeforeRead before = before_read();
  const CipherScope ciphers;
  std::vector<std::optional<std::pair<Subject, Bytes>>> made(lockers.size());
  std::vector<bool> marks;
  std::uint64_t marks_as_of = 0;  // A vault that has erased nobody has no marks to read.
  const auto stored = wrapped_keys.find_or_add(lockers, [&](std::size_t i) -> Result<Bytes> {
    // This runs after the lookup, so a key that is absent because it was just shredded is not replaced.
    if (is_erasing(lockers[i])) return still_erasing(store);
    if (may_create && !may_create(i)) return unknown_subject();
    if (const std::uint64_t erasures = finished.erasures; erasures != marks_as_of) {
      HF_TRY(marks, are_marked(lockers));
      marks_as_of = erasures;
    }
    if (!marks.empty() && marks[i]) return marked_as_erased();
    HF_TRY(auto fresh, make_subject(lockers[i]));
    return made[i].emplace(std::move(fresh)).second;
  });
  const auto subject_of = [&](std::size_t i) -> Result<Subject> {
    HF_CHECK(stored[i]);
    if (auto& fresh = made[i]; fresh && fresh->second == *stored[i]) return std::move(fresh->first);
    auto raw = unwrap(lockers[i], *stored[i]);
    // A rotation may have ended since the lookup. open() handles that.
    return raw ? open_with(lockers[i], *raw, before) : open(lockers[i]);
  };
  std::vector<Result<Subject>> out;
  out.reserve(lockers.size());
  for (std::size_t i = 0; i < lockers.size(); ++i) out.push_back(subject_of(i));
  return out;
}

std::vector<Result<Subject>> Vault::open_or_create(std::span<const std::string_view> subject_ids) {
  return impl_->open_all(subject_ids, [](std::size_t) { return true; });
}

std::vector<Result<Subject>> Vault::Impl::open_all(std::span<const std::string_view> subject_ids,
                                                   const MayCreate& may_create) {
  std::vector<Result<Subject>> out;
  out.reserve(subject_ids.size());
  std::vector<LockerId> uncached;
  std::vector<std::size_t> positions, repeated;  // in `out`: of each uncached locker, and of ids that came before
  std::unordered_set<LockerId, FixedHasher> seen;
  const Gate::Pass pass(gate);

  for (const std::string_view id : subject_ids) {
    if (auto valid = check_subject_id(id); !valid) {
      out.emplace_back(std::unexpected(std::move(valid).error()));
      continue;
    }
    if (is_hold_id(id) && may_create(out.size())) {
      out.emplace_back(hold_closed());
      continue;
    }
    const LockerId locker = locker_of(id);
    if (auto cached = open_cached(locker)) {
      out.emplace_back(std::move(*cached));
      continue;
    }
    const bool is_first = seen.insert(locker).second;
    if (is_first) uncached.push_back(locker);
    (is_first ? positions : repeated).push_back(out.size());
    out.emplace_back(Subject());
  }
  if (!uncached.empty()) {
    auto opened = open_or_create(uncached, [&](std::size_t n) { return may_create(positions[n]); });
    for (std::size_t n = 0; n < opened.size(); ++n) out[positions[n]] = std::move(opened[n]);
  }
  for (const std::size_t i : repeated) {
    const LockerId locker = locker_of(subject_ids[i]);
    out[i] = std::move(open_or_create({&locker, 1}, [&](std::size_t) { return may_create(i); }).front());
  }
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (!out[i]) continue;
    out[i]->id_ = subject_ids[i];
    if (is_erasing(out[i]->locker())) out[i] = still_erasing(store);
  }
  return out;
}

}  // namespace holdfast::vault
