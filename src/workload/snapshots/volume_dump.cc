#include "workload/snapshots/volume_dump.h"

#include <fmt/format.h>

#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::seconds kAcceptsSaveWithin{60};
/// Each view takes one of the app's connections until the dump ends.
constexpr std::size_t kHeldViewsMax = 16;

}  // namespace

bool is_mirror(const sealed::VolumeSpec& volume) {
  return fmt::format("{}", fmt::join(volume.save, " ")).find("mirror save") != std::string::npos;
}

VolumeDump::VolumeDump(const SnapshotSetup& setup, const Runtime& runtime, const PodEvents& events,
                       sealed::VolumeSpec volume, SnapshotWriter& writer, const std::stop_token& stop)
    : setup_(setup),
      volume_(std::move(volume)),
      writer_(writer),
      on_stop_(stop, [this] { ended_.request_stop(); }),
      copier_(setup, runtime, events, ended_.get_token()) {}

Result<void> VolumeDump::prepare() {
  // A database that is still being initialised would give an empty dump.
  const Moment until = steady_now() + std::min(kAcceptsSaveWithin, std::chrono::seconds(volume_.timeout_s));
  if (is_postgres(volume_)) {
    HF_TRY(const PostgresOwner owner, copier_.await_postgres(volume_, until));
    HF_TRY(ListedServer listed, copier_.list_postgres(volume_, owner, false));
    postgres_ = owner;
    server_ = std::move(listed.server);
    shows_view_ = listed.used.size() <= kHeldViewsMax;
    if (shows_view_) held_ = std::move(listed.used);
    return {};
  }
  if (is_mysql(volume_)) {
    HF_TRY(const auto found, copier_.await_mysql(volume_, until));
    mysql_ = found;
    HF_TRY(files_, list_mysql_files());
    HF_TRY(ListedServer listed, copier_.list_mysql(volume_, found, false));
    server_ = std::move(listed.server);
    visible_tables_ = listed.visible_tables;
    shows_view_ = true;
    return {};
  }
  HF_CHECK(copier_.repeat(volume_, "restore-when", volume_.restore_when, until));
  if (!runs_mysql_dump(volume_)) return {};
  HF_TRY(files_, list_mysql_files());
  if (files_) {
    server_ = files_->server;
    const std::string save = fmt::format("{}", fmt::join(volume_.save, " "));
    // By default, each database's tables are locked only while that database is dumped.
    const auto is_named = [&save](const char* word) { return save.find(word) != std::string::npos; };
    const bool locks_all = is_named("--lock-all-tables"), has_transaction = is_named("--single-transaction");
    const bool is_compressed = std::ranges::any_of(std::array{"gzip", "pigz", "zstd", "xz", "bzip2", "lz4"}, is_named);
    shows_view_ = (has_transaction || locks_all) && !is_compressed;
    if (!has_transaction) files_->unversioned.clear();
  }
  return {};
}

Result<std::optional<MysqlFiles>> VolumeDump::list_mysql_files() {
  if (setup_.data.is_cluster()) return std::nullopt;
  HF_TRY(const std::string printed, copier_.inspect(volume_, kListMysqlScript));
  return parse_mysql_files(printed);
}

void VolumeDump::take(ByteView bytes) {
  if (postgres_) {
    postgres_dump_.add(bytes);
  } else if (mysql_) {
    saved_mysql_.add(bytes);
  } else if (server_) {
    mysql_dump_.add(bytes);
  }
  const std::lock_guard lock(mutex_);
  if (!has_view_ && (postgres_ || mysql_ || !shows_view_ || mysql_dump_.has_begun())) {
    has_view_ = true;
    changed_.notify_all();
  }
}

void VolumeDump::start() {
  thread_ = std::jthread([this] {
    const Moment began = steady_now();
    const std::vector<std::string> words = postgres_ ? postgres_save_command(*postgres_, held_)
                                           : mysql_  ? mysql_save_command(*mysql_)
                                                     : volume_.save;
    written_ = write_part(writer_, volume_part(volume_.name), [&](const ByteSink& sink) {
      return copier_.run_save(volume_, words, [&](ByteView bytes) {
        take(bytes);
        return sink(bytes);
      });
    });
    duration_ = steady_now() - began;
    const std::lock_guard lock(mutex_);
    has_ended_ = true;
    changed_.notify_all();
  });
}

bool VolumeDump::await(bool to_end, Moment until) {
  std::unique_lock lock(mutex_);
  return changed_.wait_until(lock, until, [&] { return has_ended_ || (has_view_ && !to_end); });
}

Result<void> VolumeDump::finish() {
  if (thread_.joinable()) thread_.join();
  if (!written_ && postgres_ && server_) {
    // pg_dump fails if its view has a table that was dropped before it could lock it.
    const Result<ListedServer> after = copier_.list_postgres(volume_, *postgres_, false);
    if (after && !find_missing_table(server_->tables, after->server.tables).empty()) {
      doubts_.failure = written_;
      return {};
    }
  }
  if (!written_ && mysql_ && server_) {
    // A transaction cannot read a table that was created, rebuilt or dropped after it began.
    const Result<ListedServer> after = copier_.list_mysql(volume_, *mysql_, false);
    if (after && after->server.tables != server_->tables) {
      doubts_.failure = written_;
      return {};
    }
  }
  HF_CHECK(written_);
  if (!server_) return {};
  if (postgres_) return check_postgres(*postgres_, *server_);
  return mysql_ ? check_mysql(*mysql_, *server_) : check_own_mysql_dump(*server_);
}

void VolumeDump::require_dumped(const Tables& listed, const Tables& dumped) {
  const std::string missing = find_missing_table(listed, dumped);
  if (missing.empty()) return;
  copier_.record(volume_, "save", "the dump lacks " + missing);
  doubts_.lasting = "has a database or a table that its dump lacks";
}

Result<void> VolumeDump::check_postgres(const PostgresOwner& owner, ServerInventory& server) {
  HF_TRY(const ListedServer after, copier_.list_postgres(volume_, owner, false));
  const Tables& dumped = postgres_dump_.tables();
  server.tables = common_tables(server.tables, after.server.tables);
  if (!server.closed.empty()) {
    copier_.record(volume_, "save",
                   fmt::format("these databases refuse connections: {}", fmt::join(server.closed, ", ")));
    doubts_.lasting =
        "has a database that refuses connections, so no dump can have it. Allow them with ALTER DATABASE "
        "... ALLOW_CONNECTIONS true, and keep the app out with CONNECTION LIMIT 0";
  } else {
    require_dumped(server.tables, dumped);
  }
  // A table that TRUNCATE or ALTER TABLE has rewritten looks empty to an older view (PostgreSQL's manual, 13.6).
  for (const auto& [database, tables] : common_tables(server.tables, dumped)) {
    for (const auto& [table, storage] : tables) {
      if (dumped.at(database).at(table) == 0 && after.server.tables.at(database).at(table) != storage)
        doubts_.rewritten.insert(fmt::format("{} {} {}", volume_.name, database, table));
    }
  }
  return {};
}

Result<MysqlFiles> VolumeDump::compare_mysql_files(bool is_unlocked) {
  HF_TRY(std::optional<MysqlFiles> listed, list_mysql_files());
  const MysqlFiles before = files_.value_or(MysqlFiles());
  MysqlFiles after = std::move(listed).value_or(MysqlFiles());
  doubts_.has_unversioned_changes =
      is_unlocked && !before.unversioned.empty() && before.unversioned != after.unversioned;
  after.server.tables = common_tables(before.server.tables, after.server.tables);
  return after;
}

Result<void> VolumeDump::check_mysql(const MysqlOwner& owner, ServerInventory& server) {
  HF_TRY(const MysqlFiles files, compare_mysql_files(saved_mysql_.is_unlocked()));
  HF_TRY(const ListedServer after, copier_.list_mysql(volume_, owner, false));
  server.tables = common_tables(server.tables, after.server.tables);
  require_dumped(server.tables, saved_mysql_.tables());
  const auto warn = [this](const char* what, const std::string& name) {
    copier_.record(volume_, "save", fmt::format("{}: {}", what, name));
    setup_.notify(fmt::format("warning: in volume '{}', {} (see the workload's output file)", volume_.name, what));
  };
  if (!saved_mysql_.broken().empty())
    warn("a broken view or table is not saved", fmt::to_string(fmt::join(saved_mysql_.broken(), ", ")));
  const DumpedValues& values = saved_mysql_.values();
  const auto rounded = std::ranges::find_if(values, [](const auto& each) { return each.second.is_rounded; });
  if (rounded != values.end()) warn("a table's FLOAT values are saved with six digits", rounded->first);
  std::uint64_t stored = 0;
  for (const auto& each : files.server.tables) stored += each.second.size();
  const std::string remedy = ". Give the container root's password as MARIADB_ROOT_PASSWORD or MYSQL_ROOT_PASSWORD";
  if (stored > visible_tables_.value_or(stored)) {
    doubts_.lasting = "has tables that the app's account cannot read" + remedy;
  } else if (!server.closed.empty()) {
    copier_.record(volume_, "save", fmt::format("these have another definer: {}", fmt::join(server.closed, ", ")));
    doubts_.lasting = "has a view, trigger, routine or event that the app's account could not restore" + remedy;
  } else if (saved_mysql_.is_unlocked() && files.unversioned.empty()) {
    doubts_.lasting =
        "has tables without transactions that could not be locked, and may have changed during the dump. Convert them "
        "with ALTER TABLE ... ENGINE=InnoDB";
  }
  return {};
}

Result<void> VolumeDump::check_own_mysql_dump(ServerInventory& server) {
  HF_TRY(const MysqlFiles files, compare_mysql_files(true));
  server.tables = files.server.tables;
  doubts_.has_several_views = mysql_dump_.is_of_several_runs();
  // The command may compress its output, and a file's name encodes other characters than letters and digits.
  std::size_t plain = 0, dumped = 0;
  for (const auto& [database, tables] : server.tables) {
    for (const auto& each : tables) {
      if (each.first.find('@') == std::string::npos) ++plain;
      dumped += mysql_dump_.tables().count(each.first);
    }
  }
  if (plain > 0 && dumped == 0 && mysql_dump_.has_begun())
    doubts_.lasting = "has none of its tables in its dump; check that 'save' reaches the server that uses this volume";
  return {};
}

void VolumeDump::add_to(Inventory& inventory) const {
  inventory.volumes[volume_.name] = {.form = form_of(volume_), .server = server_};
  if (!server_ && !is_mirror(volume_)) inventory.gaps.insert(gaps::kUncompared + volume_.name);
}

}  // namespace holdfast::workload
