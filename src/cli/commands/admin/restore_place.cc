// holdfast restore PLACE
#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>

#include "base/json_access.h"
#include "base/plain.h"
#include "base/process.h"
#include "cli/commands/admin/backup_rotate.h"
#include "cli/commands/admin/place_access.h"
#include "cli/commands/admin/services.h"
#include "cli/commands/admin/store_restored.h"
#include "cli/commands/custody/log_copy.h"
#include "cli/frame/progress.h"
#include "succession/place_restore.h"
#include "trustee/place/workdir_files.h"

namespace holdfast::cli {
namespace {

using succession::StoreState;

struct PlaceRestoration {
  const PlaceRestore& options;
  const WorkDir dir;
  const std::string place;
  const place::Address address;
  const place::RecoveryKey key;
  boost::json::object report{};

  bool has_settings() const {
    std::error_code unknown;
    return std::filesystem::exists(dir.config(), unknown);
  }

  Result<StoreState> examine() const {
    if (!has_settings()) return StoreState::absent;
    const auto own = place::BackupKey::load(dir.path() + "/" + place::kBackupKeyFile);
    if (!own || own->recipient != key.backup_key().recipient) {
      return fail(Code::conflict, "restore.installation.other", dir.path(),
                  "this is another installation than the recovery key's; move it away, or name another --dir");
    }
    HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
    HF_TRY(const server::Config config, server::load_config(dir.config()));
    return succession::examine_store_for_restore(config);
  }

  /// Calls `use` once all is downloaded into `folder`.
  Result<void> fetch(const std::string& folder, const std::function<Result<void>(const place::Reader&)>& use) {
    const place::Remote remote{address, folder + "/access", key.backup_key().folder()};
    std::error_code ignored;
    std::filesystem::remove_all(remote.access, ignored);
    HF_CHECK(workload::make_folder(folder));
    HF_CHECK(write_place_access(address, options.from, remote.access));
    place::Reader reader{remote, key, folder};
    Result<void> done = [&]() -> Result<void> {
      HF_CHECK(reader.open());
      for (const std::string& each : reader.warnings) print_warning(each);
      HF_CHECK(reader.download(show_progress("download", std::string(kBytesUnit))));
      report["taken"] = to_rfc3339(reader.backup.at);
      if (!options.only_checks) give_place_to_owner(remote, dir);
      return use(reader);
    }();
    // The next attempt continues the downloads, unless one of them is damaged.
    std::filesystem::remove_all(done || done.error().code == Code::corrupt ? folder : remote.access, ignored);
    return done;
  }

  Result<void> check() {
    std::error_code unknown;
    const char* const chosen = std::getenv("TMPDIR");
    HF_TRY(const auto scratch, workload::TemporaryFolder::create(chosen != nullptr ? chosen : "/var/tmp"));
    return fetch(std::filesystem::absolute(scratch.path(), unknown), [&](const place::Reader& reader) -> Result<void> {
      const auto ignore = [](const escrow::Digest&, place::Content, ByteView) { return Result<void>(); };
      HF_CHECK(reader.read_backup(ignore));
      for (const place::Object& each : reader.logs) HF_CHECK(reader.read_log(each, ignore));
      HF_CHECK(list_left_out(reader));
      return {};
    });
  }

  Result<std::vector<place::WorkdirFile>> list_left_out(const place::Reader& reader) {
    HF_TRY(auto files, place::decode_workdir(reader.backup.files));
    boost::json::object& left_out = report["left_out"].emplace_object();
    for (const place::WorkdirFile& each : files) {
      if (each.kind == place::WorkdirFile::Kind::left_out) left_out[each.name] = each.content;
    }
    return files;
  }

  Result<void> rebuild(const place::Reader& reader) {
    HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
    if (!has_settings()) {
      HF_TRY(auto files, list_left_out(reader));
      HF_CHECK(place::unpack_workdir(std::move(files), dir.path()));
    }
    HF_CHECK(write_place_setting(dir, place, reader.remote.access));
    HF_TRY(const server::Config config, server::load_config(dir.config()));
    // The settings may name a folder outside the working directory.
    HF_TRY(const StoreState state, succession::examine_store_for_restore(config));
    if (state != StoreState::absent)
      return fail(Code::conflict, "storage.restore.target", config.data, "a store is here already; move it away first");
    HF_CHECK(place::save_unit_list(dir.path(), key.backup_key(), reader.backup.units));
    HF_TRY(const boost::json::object restored, succession::restore_store(reader, config, terminal_reporter()));
    report.insert(restored.begin(), restored.end());
    return {};
  }

  void print_losses() const {
    if (report.contains("entries")) {
      print_line(fmt::format("Restored the backup of {}, and the log until {} ({}). Anything later is lost.",
                             json_text(report, "taken"), json_text(report, "log_until"),
                             counted(json_number(report, "entries"), "entry", "entries")));
    }
    if (!json_items(report, "missing_writes").empty()) print_missing_writes(json_items(report, "missing_writes"));
    for (const boost::json::value& each : json_items(report, "snapshots")) {
      print_line(
          fmt::format(json_member(each, "lost") == true
                          ? fmt::runtime("{}: the snapshot of {} is lost, so the app goes back to an earlier one.")
                          : fmt::runtime("{}: what the app wrote after its snapshot of {} is lost."),
                      json_text(each, "workload"), json_text(each, "saved")));
    }
    for (const auto& each : json_object(report, "left_out"))
      print_line(
          to_plain(fmt::format("Not in the backup: {}: {}", std::string(each.key()), json_string(each.value()))));
  }

  bool accepts_loss() const {
    if (options.accepts_loss) return true;
    print_warning(
        "the log may lack its last minute, with erasures and orders. If an auditor has a newer copy, answer "
        "no, and repeat this command with --log COPY");
    return ask("Accept that loss, and release data again? Type yes or no") == "yes";
  }

  Result<void> restore(bool as_json) {
    HF_TRY(const StoreState state, examine());
    if (state == StoreState::absent) {
      if (std::error_code unknown; !std::filesystem::exists(dir.path(), unknown))
        HF_CHECK(workload::make_folder(dir.path()));
      HF_CHECK(fetch(dir.path() + "/" + place::kRestoringFolder, [&](const auto& reader) { return rebuild(reader); }));
      if (!as_json) print_losses();
    }
    if (state == StoreState::in_use) {
      if (!options.log.empty()) print_warning("--log is ignored, because no copy can be appended after a start");
      print_warning("a server has run on the store in " + to_plain(dir.path()) +
                    ", so it stays. To replace it, move it away");
      return {};
    }
    HF_TRY(const ActingAsOwner acting, ActingAsOwner::of(dir.path()));
    HF_TRY(const boost::json::object log,
           confirm_restored_log(dir.path(), options.log, [&] { return accepts_loss(); }));
    report["log"] = log;
    if (!as_json && !json_items(log, "missing_writes").empty()) print_missing_writes(json_items(log, "missing_writes"));
    return {};
  }
};

}  // namespace

Result<int> restore_from_place(const PlaceRestore& options, bool as_json) {
  HF_TRY(const std::string place, normalise_place(options.from.place));
  HF_TRY(const place::Address address, place::Address::parse(place));
  const char* const usual = std::getenv("HOLDFAST_DIR");
  const WorkDir dir(std::filesystem::absolute(!options.dir.empty() ? options.dir
                                              : usual != nullptr   ? usual
                                                                   : kServiceDirectory));
  HF_TRY(place::RecoveryKey key, read_recovery_key(options.from, "Recovery key: "));
  PlaceRestoration restoration{options, dir, place, address, std::move(key)};
  Setup setup;
  require_place_tools(setup, address);
  if (options.only_checks) {
    HF_CHECK(setup.apply(options.is_confirmed));
    HF_CHECK(restoration.check());
    if (!as_json)
      print_line("The backup of " + json_text(restoration.report, "taken") + " is whole, and this key opens it.");
    as_json ? print_json(restoration.report) : restoration.print_losses();
    return exit_ok;
  }
  HF_CHECK(add_place_drop_in(setup, dir, address));
  setup.add(fmt::format("restore {} from {}", dir.path(), place), [&] { return restoration.restore(as_json); });
  HF_CHECK(setup.apply(options.is_confirmed));
  const bool is_unconfirmed = json_string(json_member(restoration.report, "log"), "end") == "unconfirmed";
  if (is_unconfirmed) {
    print_warning(
        "the server was not started, because no copy of the log can be appended after that. Repeat this command with "
        "--log COPY or --accept-loss. To repeat lost requests first, start the server, and repeat it without either");
  } else {
    add_server_services(setup, dir);
    add_workload_services(setup, dir);
  }
  for (const boost::json::value& each : json_items(restoration.report, "snapshots")) {
    if (const std::string name = json_text(each, "workload"); !std::ranges::contains(saved_gateways(dir), name))
      setup.leave("sudo holdfast workload run " + shell_word(name) + " --service  # if it ran on the lost machine");
  }
  HF_CHECK(setup.apply(options.is_confirmed));
  // A running server also knows of rights that match nobody.
  const bool is_withheld = is_recovery_unsettled(dir).value_or(is_unconfirmed);
  restoration.report["unsettled"] = is_withheld;
  if (as_json) {
    print_json(restoration.report);
    return exit_ok;
  }
  print_line("Point the host names at this machine. The trustee's signing key is in no backup, so put your copy back.");
  if (is_withheld) {
    print_line(
        "The server withholds data, and the app may stay closed. Repeat the requests that may be lost, as "
        "'holdfast status' advises, and then run: holdfast store settle");
  }
  return exit_ok;
}

}  // namespace holdfast::cli
