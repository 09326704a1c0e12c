#include "vault/keys/root_keys.h"

#include <sys/mman.h>

#include <algorithm>
#include <filesystem>
#include <mutex>

#include "base/hash.h"
#include "vault/keys/cipher.h"
#include "vault/keys/root_key_file.h"

namespace holdfast::vault {
namespace {

Bytes associated(const RootKeyId& id, ByteView context) {
  Bytes out("holdfast root wrap 1");
  out.append(id.view()).append(context);
  return out;
}

}  // namespace

Result<RootKeyId> RootKeys::wrapped_by(ByteView wrapped) {
  const auto id = RootKeyId::from(wrapped.substr(0, RootKeyId::kSize));
  if (!id) return fail(Code::corrupt, "vault.wrapped.damaged", "", "a wrapped key is too short");
  return *id;
}

RootKey RootKey::of(Key256 key) {
  const Hash mac = hmac_sha256(key.view(), "holdfast root key id");
  return {*RootKeyId::from(mac.view().substr(0, RootKeyId::kSize)), std::move(key)};
}

Result<void> FileRootKeys::save(std::vector<RootKey> keys) {
  RootKeyFile file;
  for (const RootKey& one : keys) file.lines.push_back({one.id, Bytes(one.key.view())});
  HF_CHECK(file.write(path_));
  replace_keys(std::move(keys));
  return {};
}

Result<std::unique_ptr<FileRootKeys>> FileRootKeys::create(std::string path) {
  std::error_code ignored;
  if (std::filesystem::exists(path, ignored)) {
    return fail(Code::conflict, "vault.root_key.exists", path,
                "the file already exists; it is not overwritten, because the keys that it wraps would be lost");
  }
  std::unique_ptr<FileRootKeys> out(new FileRootKeys(std::move(path)));
  HF_CHECK(out->add_new());
  return out;
}

Result<std::unique_ptr<FileRootKeys>> FileRootKeys::load(std::string path) {
  HF_TRY(const RootKeyFile file, RootKeyFile::read(path));
  if (!file.uri.empty()) {
    return fail(Code::invalid, "vault.root_key.malformed", path,
                "these root keys are wrapped by a PKCS#11 token, which this program does not open");
  }
  std::vector<RootKey> keys;
  keys.reserve(file.lines.size());
  for (const RootKeyFile::Line& line : file.lines) keys.push_back({line.id, *Key256::from(line.value)});
  std::unique_ptr<FileRootKeys> out(new FileRootKeys(std::move(path)));
  out->replace_keys(std::move(keys));
  return out;
}

std::vector<RootKey> LoadedRootKeys::copy_keys() const {
  const std::shared_lock lock(mutex_);
  std::vector<RootKey> out;
  out.reserve(keys_.size());
  for (const RootKey& one : keys_) out.push_back(one.copy());
  return out;
}

void LoadedRootKeys::replace_keys(std::vector<RootKey> keys) {
  HF_ASSERT(!keys.empty());
  // harden_process() warns if memory cannot be locked. The page stays locked, because other keys may share it.
  static_cast<void>(::mlock(keys.data(), keys.size() * sizeof(RootKey)));
  const std::unique_lock lock(mutex_);
  keys_ = std::move(keys);
}

void LoadedRootKeys::add_retired(RootKey key) {
  const std::unique_lock lock(mutex_);
  if (std::ranges::count(retired_, key.id, &RootKey::id) > 0) return;
  static_cast<void>(::mlock(&retired_.emplace_back(std::move(key)), sizeof(RootKey)));
}

void LoadedRootKeys::remove_retired(const RootKeyId& id) {
  const std::unique_lock lock(mutex_);
  retired_.remove_if([&id](const RootKey& each) { return each.id == id; });
}

std::vector<RootKeyId> LoadedRootKeys::retired_ids() const {
  const std::shared_lock lock(mutex_);
  std::vector<RootKeyId> out;
  out.reserve(retired_.size());
  for (const RootKey& one : retired_) out.push_back(one.id);
  return out;
}

std::vector<RootKeyId> LoadedRootKeys::ids() const {
  const std::shared_lock lock(mutex_);
  std::vector<RootKeyId> out;
  for (const RootKey& one : keys_) out.push_back(one.id);
  return out;
}

Result<Bytes> LoadedRootKeys::wrap(ByteView secret, ByteView context) const {
  const std::shared_lock lock(mutex_);
  const RootKey& newest = keys_.back();
  Bytes out(newest.id.view());
  seal(newest.key, associated(newest.id, context), secret, out);
  return out;
}

Result<Bytes> LoadedRootKeys::unwrap(ByteView wrapped, ByteView context) const {
  HF_TRY(const RootKeyId id, wrapped_by(wrapped));
  const std::shared_lock lock(mutex_);
  const auto find_in = [&id](const auto& keys) -> const RootKey* {
    const auto one = std::ranges::find(keys, id, &RootKey::id);
    return one == keys.end() ? nullptr : &*one;
  };
  const RootKey* found = find_in(keys_);
  if (found == nullptr) found = find_in(retired_);
  if (found == nullptr) {
    return fail(Code::corrupt, "vault.root_key.missing", "root key " + to_hex(id.view()),
                "a key is wrapped by root key " + to_hex(id.view()) +
                    ", which is not in the key file; restore the key file that belongs to this data");
  }
  Bytes out;
  if (!unseal(found->key, associated(id, context), wrapped.substr(RootKeyId::kSize), out)) {
    return fail(Code::corrupt, "vault.wrapped.damaged", "root key " + to_hex(id.view()),
                "a wrapped key is damaged or misplaced; restore the keys from a backup");
  }
  return out;
}

Result<void> FileRootKeys::add_new() {
  const std::lock_guard lock(change_mutex_);
  std::vector<RootKey> keys = copy_keys();
  keys.push_back(RootKey::of(Key256::random()));
  return save(std::move(keys));
}

Result<void> FileRootKeys::drop_old() {
  const std::lock_guard lock(change_mutex_);
  std::vector<RootKey> keys = copy_keys();
  keys.erase(keys.begin(), keys.end() - 1);
  return save(std::move(keys));
}

}  // namespace holdfast::vault
