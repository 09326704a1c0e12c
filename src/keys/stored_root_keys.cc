#include "keys/stored_root_keys.h"

#include <fmt/format.h>

#include <filesystem>

#include "base/file.h"
#include "keys/key_history.h"

namespace holdfast::keys {
namespace {

Result<std::optional<KeyHistory>> read_history(storage::SharedStore& cluster) {
  HF_TRY(const std::optional<Bytes> published, cluster.root_key_exchange().published());
  if (!published) return std::optional<KeyHistory>();
  HF_TRY(KeyHistory history, KeyHistory::decode(*published));
  return std::optional(std::move(history));
}

std::string retired_file(const std::string& path, std::string_view id) {
  return fmt::format("{}.retired-{}", path, id);
}

}  // namespace

Result<std::unique_ptr<StoredRootKeys>> StoredRootKeys::load(std::string path, pkcs11::Tokens& tokens) {
  std::unique_ptr<StoredRootKeys> out(new StoredRootKeys(std::move(path), tokens));
  out->stamp_ = stamp_of(out->path_);
  HF_TRY(RootKeySet set, RootKeySet::load(out->path_, tokens));
  out->use(std::move(set));
  const std::filesystem::path prefix = std::filesystem::absolute(retired_file(out->path_, ""));
  std::error_code unknown;
  for (const auto& file : std::filesystem::directory_iterator(prefix.parent_path(), unknown)) {
    if (!file.path().string().starts_with(prefix.string())) continue;
    // The live data does not need it, so one that cannot be read must not stop the server.
    if (const auto retired = RootKeySet::load(file.path(), tokens)) out->add_retired(retired->keys.back().root.copy());
  }
  return out;
}

Result<void> StoredRootKeys::retire_all_but(const RootKeySet& next) {
  for (const RootKeySet::Key& key : set_.keys) {
    if (next.find(key.root.id) != nullptr) continue;
    RootKeySet alone = set_.copy();
    std::erase_if(alone.keys, [&key](const RootKeySet::Key& each) { return each.root.id != key.root.id; });
    HF_CHECK(alone.save(retired_file(path_, to_hex(key.root.id.view()))));
    add_retired(key.root.copy());
  }
  return {};
}

Result<void> StoredRootKeys::destroy_retired(const vault::RootKeyId& id) {
  const std::lock_guard lock(change_mutex_);
  const std::string file = retired_file(path_, to_hex(id.view()));
  if (std::error_code why; !std::filesystem::remove(file, why) && why)
    return fail(Code::unavailable, "file.io", file, "cannot delete this retired root key: " + why.message());
  remove_retired(id);
  return sync_folder_of(file);
}

void StoredRootKeys::use(RootKeySet set) {
  std::vector<vault::RootKey> keys;
  keys.reserve(set.keys.size());
  for (const RootKeySet::Key& key : set.keys) keys.push_back(key.root.copy());
  replace_keys(std::move(keys));
  const std::lock_guard lock(set_mutex_);
  set_ = std::move(set);
}

std::optional<pkcs11::Uri> StoredRootKeys::uri() const {
  const std::lock_guard lock(set_mutex_);
  return set_.uri;
}

ServerReport StoredRootKeys::report() const {
  const std::lock_guard lock(set_mutex_);
  ServerReport out;
  if (set_.uri) out.root_uri = set_.uri->path();
  out.has_former_file_key = set_.has_former_file_key();
  out.sample_id = set_.keys.back().root.id;
  out.sample = set_.keys.back().wrapped;
  return out;
}

// ---- Following the file and the leader

Result<void> StoredRootKeys::follow_file() {
  const std::lock_guard lock(change_mutex_);
  return adopt_file();
}

Result<void> StoredRootKeys::adopt_file() {
  const FileStamp stamp = stamp_of(path_);
  if (stamp == stamp_) return {};
  const auto file = vault::RootKeyFile::read(path_);
  if (file && !file->uri.empty() && (!set_.uri || set_.uri->text() != file->uri)) {
    HF_TRY(RootKeySet moved, RootKeySet::load(path_, tokens_));
    if (moved.ids() != set_.ids() || !moved.uri) {
      return fail(
          Code::conflict, "keys.file.other", path_,
          "this file now contains different root keys from those that the server uses; restore the correct file");
    }
    use(std::move(moved));
  } else if (file && file->uri.empty() && set_.uri) {
    // A move was undone. Otherwise the next rotation would make the store depend on a token that nobody backs up.
    auto restored = RootKeySet::load(path_, tokens_);
    if (restored && restored->ids() == set_.ids()) use(*std::move(restored));
  }
  stamp_ = stamp;
  return {};
}

void StoredRootKeys::share_with(storage::SharedStore* cluster) {
  const std::lock_guard lock(change_mutex_);
  cluster_ = cluster;
}

Result<void> StoredRootKeys::adopt_history() {
  if (!cluster_ || !cluster_->has_keys()) return {};
  HF_TRY(const std::optional<KeyHistory> history, read_history(*cluster_));
  if (!history) return {};
  HF_TRY(std::optional<RootKeySet> next, history->follow(set_, tokens_));
  if (!next) return {};
  use(*std::move(next));
  is_unsaved_ = true;
  return {};
}

Result<void> StoredRootKeys::follow_cluster() {
  const std::lock_guard lock(change_mutex_);
  // The file comes first, so that it is compared with the keys that it was made from.
  const Result<void> adopted = adopt_file();
  HF_CHECK(adopt_history());
  if (!is_unsaved_) return {};
  HF_CHECK(adopted);
  HF_TRY(const Descriptor file_lock, lock_root_key_file(path_));
  HF_CHECK(adopt_file());  // saving must not undo a move into a token
  HF_CHECK(set_.save(path_));
  is_unsaved_ = false;
  return {};
}

// ---- Rotating

Result<void> StoredRootKeys::require_servers_ready() const {
  HF_TRY(const auto reports, cluster_->root_key_exchange().reports());
  for (const storage::ServerInfo& server : cluster_->servers()) {
    if (server.id == cluster_->own_id()) continue;
    const auto found = reports.find(server.id);
    const auto report = found == reports.end() ? std::nullopt : ServerReport::decode(found->second);
    const auto refuse = [&server](std::string_view why) {
      return fail(Code::conflict, "vault.rotation.servers", server.name,
                  fmt::format("this server could not get the new root key: {}. If it is permanently out of service, "
                              "run 'holdfast store forget {}'",
                              why, server.id));
    };
    if (!report) return refuse("it has not run this release yet, so upgrade and start it");
    if (!set_.uri) continue;
    if (report->root_uri.empty()) return refuse("it has no token yet, so run 'holdfast key token move' there");
    const auto sample = tokens_.unwrap(*set_.uri, report->sample, wrap_context(report->sample_id));
    if (!sample && pkcs11::is_other_key(sample.error())) {
      return refuse(
          "its token holds another wrapping key, so replicate the leader's to it and run 'holdfast key token move' "
          "there again");
    }
    if (!sample) return std::unexpected(sample.error());
  }
  return {};
}

/// Publishes before it saves. After a crash between the two, every server gets the keys from the history.
Result<void> StoredRootKeys::commit(RootKeySet next) {
  if (cluster_) {
    HF_TRY(std::optional<KeyHistory> known, read_history(*cluster_));
    KeyHistory history = std::move(known).value_or(KeyHistory());
    history.record(set_, next);
    HF_CHECK(cluster_->root_key_exchange().publish(history.encode()));
  }
  HF_CHECK(next.save(path_));
  is_unsaved_ = false;
  use(std::move(next));
  return {};
}

Result<void> StoredRootKeys::add_new() {
  const std::lock_guard lock(change_mutex_);
  HF_TRY(const Descriptor file_lock, lock_root_key_file(path_));
  HF_CHECK(adopt_file());
  HF_CHECK(adopt_history());
  if (cluster_) {
    HF_CHECK(require_servers_ready());
    // A published key takes effect even if it cannot be saved, and backups would then need a key that is in no file.
    HF_CHECK(set_.save(path_));
  }
  RootKeySet next = set_.copy();
  HF_CHECK(next.add(vault::RootKey::of(Key256::random()), false, tokens_));
  HF_CHECK(write_file(uncopied_mark(path_), ""));
  return commit(std::move(next));
}

Result<void> StoredRootKeys::drop_old() {
  const std::lock_guard lock(change_mutex_);
  HF_TRY(const Descriptor file_lock, lock_root_key_file(path_));
  HF_CHECK(adopt_file());
  RootKeySet next = set_.copy();
  next.keys.erase(next.keys.begin(), next.keys.end() - 1);
  HF_CHECK(retire_all_but(next));
  return commit(std::move(next));
}

}  // namespace holdfast::keys
