#include "cli/commands/admin/backup_place.h"

#include <fmt/format.h>

#include <filesystem>

#include "base/file.h"
#include "base/plain.h"
#include "base/process.h"
#include "cli/commands/admin/place_access.h"
#include "cli/frame/command.h"
#include "trustee/backup/folder.h"

namespace holdfast::cli {
namespace {

bool is_within(const std::filesystem::path& inner, const std::filesystem::path& outer) {
  std::error_code unknown;
  const auto resolve = [&](const auto& path) { return weakly_canonical(absolute(path), unknown).string() + "/"; };
  return resolve(inner).starts_with(resolve(outer));
}

Result<void> check_place_folder(const std::string& folder, const WorkDir& dir, bool accepts_same_disk) {
  std::error_code unknown;
  if (!std::filesystem::is_directory(folder, unknown) || is_within(folder, dir.path())) {
    return fail(Code::invalid, "backup.place.address", folder,
                "expected a folder that exists, outside the working directory; mount its disk, or create it");
  }
  std::filesystem::path own = std::filesystem::absolute(dir.data());
  while (!std::filesystem::exists(own, unknown) && own.has_relative_path()) own = own.parent_path();
  if (accepts_same_disk || (!backups::share_a_disk(folder, own) && !backups::share_a_disk(folder, "/"))) return {};
  return fail(Code::invalid, "backup.place.same-disk", folder,
              "this folder is on the machine's own disk, and would be lost with it. Mount the other disk first, or "
              "give --same-disk for a trial");
}

Result<void> hand_out_recovery_key(const std::string& text, const place::BackupKey& key, const PlaceOptions& options) {
  if (!options.recovery_key.empty()) {
    HF_CHECK(write_file(options.recovery_key, text + "\n", 0600));
    print_warning(to_plain(options.recovery_key) +
                  " has the recovery key. Move it off this machine, and not to the place");
    return {};
  }
  fmt::print(
      stderr,
      "\nYour recovery key:  {}\n\nKeep it off this machine, and apart from the place, as in a password manager. "
      "Without it,\nnobody can read the backup. This machine keeps no copy.\n",
      text);
  for (;;) {
    HF_TRY(const auto typed, read_recovery_key(options, "Type it from where you have put it: "));
    if (typed.backup_key().recipient == key.recipient) return {};
    print_warning("this is another recovery key");
  }
}

/// The installation keeps its key if it has one. `fresh` is set to the text of a key that the trustee has yet to get.
Result<place::BackupKey> choose_backup_key(const std::string& path, const PlaceOptions& options, std::string& fresh) {
  std::error_code unknown;
  if (std::filesystem::exists(path, unknown)) {
    print_warning("the recovery key stays the same. For a new one, delete " + to_plain(path) + " first");
    return place::BackupKey::load(path);
  }
  if (!std::filesystem::is_regular_file(options.recovery_key, unknown)) fresh = place::RecoveryKey::generate();
  HF_TRY(const auto key, fresh.empty() ? read_recovery_key(options, "") : place::RecoveryKey::parse(fresh));
  return place::BackupKey{key.backup_key().recipient, key.backup_key().authentication.copy()};
}

Result<void> connect_place(const WorkDir& dir, const place::Address& address, const PlaceOptions& options) {
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  const std::string key_file = dir.path() + "/" + place::kBackupKeyFile, kept = dir.path() + "/" + place::kAccessFolder;
  std::error_code unknown;
  const bool had_key = std::filesystem::exists(key_file, unknown);
  std::string fresh;
  HF_TRY(const place::BackupKey key, choose_backup_key(key_file, options, fresh));
  const bool keeps_access = config.backups.place == options.place && options.credentials.empty() &&
                            std::filesystem::exists(kept, unknown) && options.host_key.empty() && !can_ask();
  place::Remote remote{address, kept, key.folder()};
  give_place_to_owner(remote, dir);
  const auto as_owner = [&](const Setup::Step& step) -> Result<void> {
    HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
    return step();
  };
  std::optional<workload::TemporaryFolder> asked;
  HF_CHECK(as_owner([&]() -> Result<void> {
    if (!keeps_access) {
      HF_TRY(asked, workload::TemporaryFolder::create(dir.path() + "/keys"));
      HF_CHECK(write_place_access(address, options, remote.access = std::filesystem::absolute(asked->path())));
    }
    HF_CHECK(remote.create());
    HF_TRY(const std::vector<place::Object> objects, remote.list());
    if (had_key || objects.empty()) return {};
    return fail(Code::conflict, "backup.place.taken", options.recovery_key,
                "the place has a backup under this recovery key. Restore it, or name a new file for a new key");
  }));
  if (!fresh.empty()) HF_CHECK(hand_out_recovery_key(fresh, key, options));
  wipe(fresh);
  if (!config.backups.place.empty() && (config.backups.place != options.place || !had_key)) {
    print_warning("once the new backup is complete, delete the former one at " + to_plain(config.backups.place) +
                  ", because its keys can undo erasures");
  }
  return as_owner([&]() -> Result<void> {
    HF_CHECK(key.save(key_file));
    return write_place_setting(dir, options.place, remote.access);
  });
}

}  // namespace

void add_place_access_options(CLI::App& command, PlaceOptions& options) {
  command.add_option("--recovery-key", options.recovery_key, "File with the recovery key, in place of the terminal")
      ->type_name("FILE");
  command.add_option("--credentials", options.credentials, "File with the place's SSH key, password or S3 keys")
      ->type_name("FILE");
  command.add_option("--host-key", options.host_key, "Fingerprint of the SFTP server's key, as SHA256:…");
}

CLI::Option* add_place_options(CLI::App& command, PlaceOptions& options, const std::string& name) {
  CLI::Option* const place =
      command
          .add_option(name, options.place, "Back up to this mounted folder, sftp://USER@HOST/PATH or s3://BUCKET/PATH")
          ->type_name("PLACE");
  add_place_access_options(command, options);
  command.add_flag("--same-disk", options.accepts_same_disk, "For a trial: accept a place on this machine's own disk");
  for (const char* const each : {"--recovery-key", "--credentials", "--host-key", "--same-disk"})
    command.get_option(each)->needs(place);
  return place;
}

Result<void> add_backup_place(Setup& setup, const WorkDir& dir, const PlaceOptions& options) {
  if (options.place.empty()) return {};
  PlaceOptions given = options;
  HF_TRY(given.place, normalise_place(options.place));
  HF_TRY(const place::Address address, place::Address::parse(given.place));
  const bool is_folder = address.kind == place::Address::Kind::folder;
  if (is_folder) HF_CHECK(check_place_folder(address.path, dir, options.accepts_same_disk));
  std::error_code unknown;
  const std::string& file = options.recovery_key;
  if (file.empty() ? !can_ask() && !std::filesystem::exists(dir.path() + "/" + place::kBackupKeyFile, unknown)
                   : is_within(file, dir.path()) || (is_folder && is_within(file, address.path))) {
    return fail(Code::invalid, "cli.usage", "--recovery-key",
                "the recovery key needs a terminal, or a file that is outside the working directory and the place");
  }
  require_place_tools(setup, address);
  HF_CHECK(add_place_drop_in(setup, dir, address));
  setup.add("back up to " + given.place + ", under a recovery key",
            [dir, address, given] { return connect_place(dir, address, given); });
  return {};
}

}  // namespace holdfast::cli
