#include "workdir/store/store.h"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <utility>

#include "base/bytes.h"
#include "base/file.h"
#include "base/hash.h"
#include "evidence/names.h"
#include "storage/copy.h"
#include "storage/local/file_folder.h"
#include "storage/memory.h"
#include "storage/rados/library/rados.h"
#include "storage/rocksdb/foreign_backup.h"
#include "storage/shared.h"
#include "vault/files/completeness.h"
#include "workdir/workdir.h"

namespace holdfast {
namespace {

using RadosRole = storage::RadosOptions::Role;

/// Null if there is no such file.
Result<std::shared_ptr<const Key256>> read_cluster_key(const std::string& path) {
  if (std::error_code unknown; !std::filesystem::exists(path, unknown) && !unknown) return nullptr;
  HF_CHECK(require_private(path));
  HF_TRY(std::string text, read_file(path, 4096));
  auto raw = from_hex(std::string_view(text).substr(0, text.find_last_not_of(" \r\n") + 1));
  auto key = Key256::from(raw ? ByteView(*raw) : ByteView());
  wipe(text);
  if (raw) wipe(*raw);
  if (key) return std::make_shared<const Key256>(*std::move(key));
  return fail(Code::invalid, "cli.store.cluster_key", path,
              "this is not a cluster key; copy the file from another server");
}

/// Tells apart servers whose machines have one name and one machine id, as containers and clones do.
Result<Bytes> folder_nonce(storage::Store& here, bool may_make) {
  constexpr char kNonce[] = "server nonce";
  HF_TRY(const auto kept, here.get(storage::Shelf::records, {}, kNonce));
  if (kept || !may_make) return kept.value_or(Bytes());
  const storage::LockerChange change{
      storage::Shelf::records, {}, storage::kAnyVersion, {{kNonce, random_bytes(16)}}, {}};
  HF_CHECK(here.apply({&change, 1}).front());
  return change.puts.front().value;
}

Result<storage::RadosOptions> rados_options(const server::Config& config, RadosRole role, const Bytes& nonce = {}) {
  storage::RadosOptions options;
  options.pool = config.rados->pool;
  options.user = config.rados->user;
  options.keyring = config.rados->keyring;
  options.conf = config.rados->conf;
  options.name_space = config.rados->name_space;
  options.silence = std::chrono::duration_cast<std::chrono::milliseconds>(config.rados->takeover);
  options.role = role;
  HF_TRY(options.cluster_key, read_cluster_key(cluster_key_of(config)));
  if (role == RadosRole::observer) return options;
  // RocksDB lets one process at a time into the folder, so whoever had this id before is gone.
  options.server = server_name_of(config);
  const std::string machine = read_file("/etc/machine-id", 4096).value_or(std::string());
  options.server_id = to_hex(sha256(nonce + machine + options.server).view().substr(0, 6));
  options.write_backup = [name = config.origin](const storage::Store& snapshot, const auto& directory,
                                                const auto& keys) {
    return storage::write_foreign_backup(snapshot, {.name = name, .journals = {std::string(evidence::kJournal)}},
                                         directory, keys);
  };
  return options;
}

}  // namespace

Result<std::unique_ptr<storage::Store>> open_store(const server::Config& config, storage::RocksOptions how) {
  HF_TRY(auto store, open_unfinished_store(config, std::move(how)));
  if (auto whole = storage::require_whole(*store); !whole) {
    Error error = std::move(whole).error();
    if (error.where.empty()) error.where = config.data;
    return std::unexpected<Error>(std::move(error));
  }
  return store;
}

Result<std::unique_ptr<storage::Store>> open_unfinished_store(const server::Config& config, storage::RocksOptions how) {
  const bool read_only = how.read_only;
  if (!config.rados && config.cache_bytes != 0) how.cache_bytes = config.cache_bytes;
  if (!config.rados && config.write_buffer_bytes != 0) how.write_buffer_bytes = config.write_buffer_bytes;
  HF_TRY(auto here, storage::open_rocksdb(config.data, std::move(how)));
  if (!config.rados) return here;
  // On Ceph, what lies here is this server's own key.
  HF_TRY(const Bytes nonce, folder_nonce(*here, !read_only));
  HF_TRY(auto options, rados_options(config, RadosRole::owner, nonce));
  options.read_only = read_only;
  return storage::load_rados(options, std::move(here));
}

Result<std::unique_ptr<storage::Store>> join_store(const server::Config& config, storage::RocksOptions how) {
  HF_TRY(auto here, storage::open_rocksdb(config.data, std::move(how)));
  HF_TRY(const std::uint64_t entries, here->end(evidence::kJournal));
  if (entries > 0) {
    return fail(Code::invalid, "cli.store.place", config.data,
                "this folder contains a single-machine store, but the configuration names one on Ceph. Remove 'store: "
                "rados', then move the store with: holdfast store copy --to rados");
  }
  HF_TRY(const Bytes nonce, folder_nonce(*here, true));
  HF_TRY(const auto options, rados_options(config, RadosRole::follower, nonce));
  HF_TRY(auto store, storage::load_rados(options, std::move(here)));
  HF_CHECK(storage::require_whole(*store));
  if (options.cluster_key) return store;
  std::string text = to_hex(storage::shared(*store)->cluster_key());
  const auto written = write_file(cluster_key_of(config), text, 0600);
  wipe(text);
  HF_CHECK(written);
  return store;
}

Result<std::unique_ptr<storage::Store>> observe_store(const server::Config& config) {
  HF_TRY(const auto options, rados_options(config, RadosRole::observer));
  return storage::load_rados(options, storage::open_memory());
}

Result<void> require_uploaded_files(const storage::Store& store, const std::string& data,
                                    std::string_view consequence) {
  auto complete = vault::check_completeness(store, consequence);
  if (!complete && !data.empty()) complete.error().where = data + "/" + storage::kFilesFolder;
  return complete;
}

// The subfolders stay when their files are removed, so the loss of single files does not stop a start.
Result<void> require_files_disk(const storage::Store& store, const std::string& data) {
  std::error_code failed;
  for (std::filesystem::directory_iterator it(data + "/" + storage::kFilesFolder, failed), end; !failed && it != end;
       it.increment(failed)) {
    if (it->path().filename().string().find_first_not_of("0123456789abcdef") == std::string::npos) return {};
  }
  return require_uploaded_files(store, data,
                                "The folder is empty or absent, so the server does not start: new uploads would go "
                                "to the wrong disk.");
}

std::string server_name_of(const server::Config& config) {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  std::error_code ignored;
  return fmt::format("{}:{}", host, std::filesystem::weakly_canonical(config.data, ignored).string());
}

}  // namespace holdfast
