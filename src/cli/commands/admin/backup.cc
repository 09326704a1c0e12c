// holdfast backup, restore, repair
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <memory>
#include <vector>

#include "base/plain.h"
#include "cli/commands/admin/backup_place.h"
#include "cli/commands/admin/backup_rotate.h"
#include "cli/commands/admin/key_token.h"
#include "cli/commands/admin/services.h"
#include "cli/commands/admin/store_restored.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "workdir/config/config.h"
#include "storage/local/disk.h"
#include "storage/rocksdb/history.h"
#include "trustee/upkeep/whole.h"
#include "vault/files/files.h"
#include "vault/lifecycle/hold_copies.h"
#include "workdir/store/store.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct BackupOptions {
  std::string directory, keys, to;
  bool yes = false, rotate = false, only_if_due = false;
  ClientOptions client;
  PlaceOptions place;
  PlaceRestore restore;
};

std::string absolute(const std::string& path) { return std::filesystem::absolute(path).lexically_normal().string(); }

Result<int> set_backup_place(const BackupOptions& options, bool as_json) {
  const WorkDir dir(options.client.dir);
  HF_CHECK(server::load_config(dir.config()));
  Setup setup;
  HF_CHECK(add_backup_place(setup, dir, options.place));
  add_server_services(setup, dir, true);
  HF_CHECK(setup.apply(options.yes));
  as_json ? print_json(json::object{{"configured", dir.config()}})
          : print_line("The server backs up to the place from its next start on. 'holdfast backup' waits for a backup.");
  return exit_ok;
}

Result<int> backup(const BackupOptions& options, bool as_json) {
  if (!options.place.place.empty()) return set_backup_place(options, as_json);
  if (!options.rotate && options.directory.empty() && options.keys.empty())
    return back_up_to_place(options.client, as_json);
  if (options.rotate && options.directory.empty() && options.keys.empty())
    return rotate_backups(options.client, options.only_if_due, as_json);
  if (options.rotate)
    return fail(Code::invalid, "cli.usage", "--rotate", "set its folders under 'backups' in holdfast.yaml, and omit DIR and --keys");
  if (options.directory.empty() || options.keys.empty())
    return fail(Code::invalid, "cli.usage", "", "DIR and --keys are required together");
  const json::object places{{"directory", absolute(options.directory)}, {"keys_directory", absolute(options.keys)}};
  HF_CHECK(request_backup(options.client, places));
  if (as_json) {
    print_json(places);
    return exit_ok;
  }
  print_line(fmt::format("backed up and checked: records in {}, keys in {}, on the server's disk",
                         absolute(options.directory), absolute(options.keys)));
  print_line(
      "Store the two separately, and delete old key backups promptly: together they can recover people who are erased "
      "later. The root key file is in neither.");
  return exit_ok;
}

/// Reports what the restored records need and the backup did not have.
Result<void> check_restored(const std::string& data) {
  HF_TRY(const auto store, storage::open_rocksdb(data, {.read_only = true}));
  HF_TRY(const std::uint64_t holds, vault::count_holds_without_records(*store));
  if (holds > 0) {
    print_warning(fmt::format(
        "the keys are newer than the records, and the erased people's own records in {} cannot be restored. To keep "
        "them, restore the records that were backed up with these keys. See 'Legal holds' in operate/backup.md",
        counted(holds, "legal hold", "legal holds")));
  }
  return require_uploaded_files(*store, data, "The backup did not contain them. Everything else was restored.");
}

Result<int> restore(const BackupOptions& options, bool as_json) {
  if (options.keys.empty() && options.to.empty()) {
    PlaceRestore given = options.restore;
    given.from.place = options.directory;
    return restore_from_place(given, as_json);
  }
  std::error_code unknown;
  std::filesystem::path there = absolute(options.to);
  while (!std::filesystem::exists(there, unknown) && there.has_relative_path()) there = there.parent_path();
  HF_CHECK(require_owner(there, "holdfast restore …"));
  HF_CHECK(storage::restore_rocksdb(absolute(options.directory), absolute(options.keys), absolute(options.to)));
  const auto has_older_keys = storage::is_older_backup(options.keys + "/keys", options.directory + "/records");
  HF_TRY(const std::string log_state,
         mark_restored_backup(std::filesystem::weakly_canonical(options.to, unknown), has_older_keys == false));
  if (has_older_keys.value_or(false)) {
    print_warning(
        "the keys are older than the records, or come from another backup of unknown age. If they are older, the first "
        "start removes everyone who was added between the two backups, including their objections, and records them as "
        "erased. Legal holds placed in that period lose the erased people's own records. If newer keys exist, restore "
        "again with them");
  }
  HF_CHECK(check_restored(absolute(options.to)));
  const auto config = server::load_config(WorkDir(std::filesystem::path(absolute(options.to)).parent_path()).config());
  if (config && !config->backups.place.empty())
    print_warning("this store will replace the backup at the place, which may be newer. 'holdfast restore PLACE' uses that one");
  if (as_json) {
    print_json(json::object{{"restored", absolute(options.to)}, {"log", log_state}});
  } else {
    print_line(fmt::format(
        "{}: restored, and every block matches its checksum. Set this folder as data: in holdfast.yaml. {} "
        "See 'After a restore' in operate/backup.md. Then delete the former store, which erasures do not reach.",
        absolute(options.to), log_state));
  }
  return exit_ok;
}

/// What a start would find of the store, and what it would only find later. Answers the number of entries.
Result<std::uint64_t> examine(const server::Config& config, const VerifierKey& log_key,
                              storage::RocksOptions how = {}) {
  HF_CHECK(storage::verify_rocksdb(config.data, how));
  HF_TRY(const auto store, open_store(config, how));
  return trustee::examine_whole(*store, log_key);
}

std::string told(const std::vector<storage::Loss>& losses) {
  std::vector<std::string> out;
  for (const storage::Loss& loss : losses) out.push_back(loss.where + ": " + loss.what);
  return fmt::format("{}", fmt::join(out, "; "));
}

/// For a store whose databases are intact: lists the uploaded files that it has lost, and with --yes accepts the loss.
Result<int> repair_files(const server::Config& config, bool is_confirmed, bool as_json) {
  vault::FileSurvey survey;
  {
    HF_TRY(const auto store, open_store(config, {.read_only = true}));
    HF_TRY(survey, vault::survey_files(*store));
  }
  if (survey.missing.empty()) {
    as_json ? print_json(json::object{{"repaired", nullptr}})
            : print_line(config.data + ": the store opens and every block is intact; nothing was dropped");
    return exit_ok;
  }
  json::array ids;
  for (const StoredFileId& id : survey.missing) {
    ids.emplace_back(to_hex(id.view()));
    if (!as_json) print_line("missing or truncated: " + to_hex(id.view()));
  }
  const std::string files = counted(ids.size(), "uploaded file", "uploaded files");
  if (!is_confirmed) {
    return fail(Code::invalid, "cli.repair.yes", config.data,
                fmt::format("the store is missing {}. Mount their disk, or copy them back from a backup. If they are "
                            "permanently lost, use --yes to let starts, backups and copies continue without them",
                            files));
  }
  HF_TRY(const auto store, open_store(config));
  HF_CHECK(vault::accept_file_loss(*store, survey.missing));
  as_json ? print_json(json::object{{"repaired", config.data}, {"lost_files", std::move(ids)}})
          : print_line(fmt::format(
                "accepted the loss of {}. Their records remain, but downloads of the files will fail", files));
  return exit_ok;
}

/// The one way on without a backup when a write-ahead log or a journal is damaged before its end, or was overwritten.
Result<int> repair(const BackupOptions& options, bool as_json) {
  const WorkDir dir(options.client.dir);
  HF_TRY(const server::Config config, server::load_config(dir.config()));
  HF_CHECK(find_store(config));
  HF_CHECK(require_owner(config.data, "holdfast repair …"));
  HF_TRY(const VerifierKey log_key, load_public_part(config.log_key));
  // Looked at, and no more: only damage is a reason to drop anything.
  const auto present = examine(config, log_key, {.read_only = true});
  if (present) return repair_files(config, options.yes, as_json);
  const std::string where = present.error().where;
  if (!storage::is_mendable(present.error())) {
    if (!storage::is_damage(present.error())) return std::unexpected<Error>(present.error());
    return fail(Code::corrupt, "cli.repair.vain", where,
                "this file is damaged and cannot be repaired: repair can only drop the end of a write-ahead log or "
                "journal. Nothing was dropped; make a copy of the folder, check the disk, and restore a backup");
  }
  // What would be left, before anything goes: a log that a start refuses all the same is no reason to drop a thing.
  const auto left = examine(config, log_key, {.drop_damaged_tail = true, .read_only = true});
  if (!left) {
    return fail(Code::corrupt, "cli.repair.vain", where,
                "this file is damaged, and the store would still be unusable after dropping the damaged part: " +
                    left.error().text() +
                    ". Nothing was dropped; make a copy of the folder, check the disk, and restore a backup");
  }
  HF_TRY(const std::vector<storage::Loss> losses, storage::losses_of(config.data));
  const bool of_log = std::ranges::any_of(
      losses, [&](const storage::Loss& loss) { return loss.where.starts_with(config.data + "/log"); });
  const std::string kept = of_log ? counted(*left, "entry", "entries") + " of the evidence"
                                  : "all of the evidence, including the entries of the deposits that it drops";
  if (!options.yes) {
    return fail(Code::invalid, "cli.repair.yes", where,
                fmt::format("this file is damaged. A repair keeps {}. It permanently drops the following, which may "
                            "include acknowledged deposits: {}. Make a copy of the folder, then use 'holdfast restore' "
                            "with a recent backup, or --yes if there is none",
                            kept, told(losses)));
  }
  HF_CHECK(mark_store(open_store(config, {.drop_damaged_tail = true}), of_log));
  HF_TRY(const std::uint64_t entries, examine(config, log_key));
  if (as_json) {
    json::array dropped;
    for (const storage::Loss& loss : losses)
      dropped.push_back(json::object{{"where", loss.where}, {"what", loss.what}});
    print_json(json::object{{"repaired", config.data}, {"log_entries", entries}, {"dropped", std::move(dropped)}});
    return exit_ok;
  }
  for (const storage::Loss& loss : losses) print_line(loss.where + ": dropped " + loss.what);
  print_line(
      fmt::format("{}: the store opens again; the evidence has {}", config.data, counted(entries, "entry", "entries")));
  print_line(of_log ? "Everything written after the damage is lost. Anyone who has seen more entries than this will "
                      "correctly detect a rollback, so tell the parties. Import the lost deposits again, then repeat "
                      "erasures, restrictions and choices. The server releases nothing until 'holdfast store settle'."
                    : "Everything written after the damage is lost, but its evidence remains, so tell the parties. "
                      "Import all deposits since the last backup again, then repeat erasures.");
  return exit_ok;
}

}  // namespace

void add_backup(CLI::App& program, Session& session) {
  const auto options = std::make_shared<BackupOptions>();
  CLI::App* backing = add_command(program, session, "backup", "Back up a running server to its place or to two folders",
                                  "  holdfast backup --place sftp://holdfast@backup.example/~/shop\n"
                                  "  holdfast backup /backup/2026-11-23 --keys /vault/2026-11-23 --as oracle --json",
                                  [&session, options] { return backup(*options, session.json); });
  backing->add_option("DIR", options->directory, "New directory for the records, on the server's machine");
  backing->add_option("--keys", options->keys, "Directory for the keys, preferably on another disk");
  CLI::Option* const rotate = backing->add_flag(
      "--rotate", options->rotate, "Back up to the timer's folders, check the backup, then delete the expired ones there");
  backing->add_flag("--if-due", options->only_if_due, "Take no backup while the last one is recent")->needs(rotate);
  CLI::Option* const place = add_place_options(*backing, options->place, "--place");
  place->excludes(rotate, backing->get_option("DIR"), backing->get_option("--keys"));
  add_setup_flag(*backing, options->yes)->needs(place);
  add_client_options(*backing, options->client);

  CLI::App* restoring =
      add_command(program, session, "restore", "Restore a machine from its backup place, or a store from two folders",
                  "  holdfast restore sftp://holdfast@backup.example/~/shop\n"
                  "  holdfast restore ./b --keys ./k --to ./data-restored --json",
                  [&session, options] { return restore(*options, session.json); });
  restoring->add_option("BACKUP", options->directory, "The place, or with --keys the directory of the records")->required();
  CLI::Option* const keys = restoring->add_option("--keys", options->keys, "Directory containing the backed-up keys");
  keys->needs(restoring->add_option("--to", options->to, "Data directory to create; must be absent or empty")->needs(keys));
  PlaceRestore& machine = options->restore;
  add_place_access_options(*restoring, machine.from);
  restoring->add_option("--dir", machine.dir, "Working directory to restore (default: $HOLDFAST_DIR, or /var/lib/holdfast)");
  restoring->add_option("--log", machine.log, "Auditor's or keyholder's copy of the log, which confirms its end");
  restoring->add_flag("--accept-loss", machine.accepts_loss, "Release data although the log may lack its last minute");
  restoring->add_flag("--check", machine.only_checks, "Restore nothing: download the backup, and decrypt all of it");
  add_setup_flag(*restoring, machine.is_confirmed);
  for (const char* const each : {"--recovery-key", "--credentials", "--host-key", "--dir", "--log", "--accept-loss", "--check"})
    keys->excludes(each);

  CLI::App* repairing =
      add_command(program, session, "repair",
                  "Recover a store that fails to open, keeping the data before the damage; stop the server first",
                  "  holdfast repair --dir /srv/holdfast        # dry run: report what would remain\n"
                  "  runuser -u holdfast -- holdfast repair --dir /var/lib/holdfast --yes --json",
                  [&session, options] { return repair(*options, session.json); });
  repairing->add_option("--dir", options->client.dir, "Working directory (default: $HOLDFAST_DIR, or .)");
  repairing->add_flag("--yes", options->yes,
                      "Discard everything written after the damage, or accept the loss of uploaded files");
}

}  // namespace holdfast::cli
