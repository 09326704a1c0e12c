#include "server/lifecycle/retirement.h"

#include <fcntl.h>

#include <cstring>
#include <filesystem>
#include <fstream>

#include "base/descriptor.h"
#include "base/file.h"
#include "escrow/receiver.h"
#include "trustee/custody/succession.h"
#include "trustee/place/remote.h"
#include "workdir/workdir.h"

namespace holdfast::cli {

Result<bool> retire_if_confirmed(const server::Config& config, storage::Store& store) {
  HF_TRY(const auto address, trustee::confirmed_successor(store));
  if (!address) return false;
  HF_CHECK(escrow::shred_keys(store));
  HF_CHECK(write_file(retirement_mark(config), *address));
  return true;
}

std::string successor_party(const server::Config& config) {
  std::ifstream mark(retirement_mark(config));
  std::string address, party;
  std::getline(mark, address) >> party;
  return party;
}

Result<void> empty_backup_place(const server::Config& config) {
  if (config.backups.place.empty()) return {};
  HF_TRY(place::Address address, place::Address::parse(config.backups.place));
  HF_TRY(const place::BackupKey key, place::BackupKey::load(config.folder + "/" + place::kBackupKeyFile));
  const place::Remote remote{std::move(address), config.folder + "/" + place::kAccessFolder, key.folder()};
  HF_TRY(const std::vector<place::Object> objects, remote.list());
  return objects.empty() ? Result<void>() : remote.remove(objects);
}

Result<void> destroy_key_files(const server::Config& config) {
  for (const std::string& path : {behind_links(config.root_keys), behind_links(config.log_key)}) {
    std::error_code absent;
    const std::uintmax_t size = std::filesystem::file_size(path, absent);
    if (absent == std::errc::no_such_file_or_directory) continue;
    const Bytes zeros(absent ? 0 : size, '\0');
    std::filesystem::permissions(path, std::filesystem::perms::owner_write, absent);
    const Descriptor file(::open(path.c_str(), O_WRONLY | O_SYNC | O_CLOEXEC));
    if (!file || ::write(file.get(), zeros.data(), zeros.size()) < 0 || ::unlink(path.c_str()) != 0) {
      return fail(Code::unavailable, "file.io", path,
                  std::string("this key must be destroyed after the handover; delete it: ") + std::strerror(errno));
    }
    HF_CHECK(sync_folder_of(path));
  }
  return {};
}

TemporaryRootKeys::TemporaryRootKeys() {
  std::vector<vault::RootKey> keys;
  keys.push_back(vault::RootKey::of(Key256::random()));
  replace_keys(std::move(keys));
}

}  // namespace holdfast::cli
