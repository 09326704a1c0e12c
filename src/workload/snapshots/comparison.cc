#include "workload/snapshots/comparison.h"

#include <fmt/format.h>

#include "workload/databases/dump_readers.h"
#include "workload/databases/mysql.h"
#include "workload/snapshots/file_archive.h"
#include "workload/snapshots/format.h"
#include "workload/snapshots/volume_dump.h"

namespace holdfast::workload {
namespace {

/// tar compares the type, content, mode, owner, time and links of each member.
constexpr const char* kCompareScript = "tar --compare --file=- --blocking-factor=128 --numeric-owner";
constexpr std::chrono::seconds kComparedServerWithin{60};

std::string lack_of(const std::string& missing) {
  return missing.empty() ? "" : "the restored server lacks " + missing;
}

}  // namespace

Result<void> RestoreComparison::require_none(const sealed::VolumeSpec& volume, const std::string& difference) {
  if (difference.empty()) return {};
  copier_.record(volume, "compare", difference);
  return fail(Code::corrupt, "workload.snapshot.differs", volume.name,
              "the restored volume differs from what was to be saved; see the lines with [test] in the workload's "
              "output file");
}

Result<void> RestoreComparison::read(const sealed::VolumeSpec& volume, const std::function<void(ByteView)>& take) {
  return setup_.store.read(snapshot_, volume_part(volume.name), [&](ByteView bytes) {
    take(bytes);
    return sleep_unless_stopped(stop_, {});
  });
}

Result<void> RestoreComparison::dump_again(const sealed::VolumeSpec& volume, const std::vector<std::string>& words,
                                           const std::function<void(ByteView)>& take) {
  return copier_.run_save(volume, words, [&take](ByteView bytes) {
    take(bytes);
    return Result<void>();
  });
}

Result<void> RestoreComparison::compare(const sealed::VolumeSpec& volume) {
  const bool is_listed = inventory_ && inventory_->volumes.contains(volume.name);
  const Inventory::Volume listed = is_listed ? inventory_->volumes.at(volume.name) : Inventory::Volume();
  bool is_compared = false;
  if (form_of(volume) == "files") {
    HF_CHECK(compare_files(volume, listed));
    is_compared = !listed.listing.empty();
  } else if (!volume.restore_to.empty()) {
    HF_CHECK(compare_file(volume));
    is_compared = is_mirror(volume);
  } else if (is_postgres(volume)) {
    HF_CHECK(compare_postgres(volume, listed));
    is_compared = listed.server.has_value();
  } else if (is_mysql(volume)) {
    HF_CHECK(compare_mysql(volume, listed));
    is_compared = listed.server.has_value();
  } else if (listed.server && listed.server->engine == kMysqlWord) {
    HF_TRY(is_compared, compare_own_mysql_dump(volume, *listed.server));
  }
  if (is_compared) compared_.insert(volume.name);
  return {};
}

Result<void> RestoreComparison::compare_files(const sealed::VolumeSpec& volume, const Inventory::Volume& listed) {
  const ByteSource archive = [&](const ByteSink& sink) {
    return setup_.store.read(snapshot_, volume_part(volume.name), sink);
  };
  HF_TRY(const CommandEnd end, setup_.data.run_tool(volume.name, {"sh", "-ec", kCompareScript}, {archive, {}, stop_}));
  HF_CHECK(require_none(volume, end.exit_code == 0 ? "" : end.messages + "\nthe files differ from the archive"));
  if (listed.listing.empty()) return {};
  const auto record = [&](const std::string& text) { copier_.record(volume, "compare", text); };
  HF_TRY(const Listing restored, list_volume({setup_.data, volume.name, volume.name, stop_, record}));
  if (listing_digest(restored) == listed.listing) return {};
  return require_none(volume,
                      fmt::format("the names or sizes of the {} restored entries are not those of the {} listed",
                                  restored.entries.size(), listed.files));
}

Result<void> RestoreComparison::compare_file(const sealed::VolumeSpec& volume) {
  Sha256 saved;
  HF_CHECK(read(volume, [&saved](ByteView bytes) { saved.add(bytes); }));
  HF_TRY(const std::string restored, copier_.inspect(volume, R"sh(sha256sum <"./$0")sh"));
  return require_none(volume, restored.starts_with(to_hex(saved.finish().view())) ? "" : "the file has another digest");
}

Result<void> RestoreComparison::compare_postgres(const sealed::VolumeSpec& volume, const Inventory::Volume& listed) {
  HF_TRY(const PostgresOwner owner, copier_.await_postgres(volume, steady_now() + kComparedServerWithin));
  HF_TRY(const ListedServer restored, copier_.list_postgres(volume, owner, true));
  PostgresDumpReader dump(true), again(true);
  HF_CHECK(read(volume, [&dump](ByteView bytes) { dump.add(bytes); }));
  HF_CHECK(compare_tables(volume, listed, dump.counted_tables(), restored.server.tables));
  HF_CHECK(dump_again(volume, postgres_save_command(owner, {}), [&again](ByteView bytes) { again.add(bytes); }));
  // The inventory omits the tables of extensions, whose background workers may already have changed them.
  DumpedValues saved = dump.values();
  for (const auto& [database, tables] : common_tables(dump.tables(), again.tables())) {
    const auto found = restored.server.tables.find(database);
    for (const auto& each : tables) {
      if (found != restored.server.tables.end() && !found->second.contains(each.first))
        saved.erase(database + ": " + each.first);
    }
  }
  return compare_sums(volume, saved, again.values());
}

Result<void> RestoreComparison::compare_mysql(const sealed::VolumeSpec& volume, const Inventory::Volume& listed) {
  HF_TRY(const MysqlOwner owner, copier_.await_mysql(volume, steady_now() + kComparedServerWithin));
  HF_TRY(const ListedServer restored, copier_.list_mysql(volume, owner, true));
  SavedMysqlReader dump(true), again(true);
  HF_CHECK(read(volume, [&dump](ByteView bytes) { dump.add(bytes); }));
  HF_CHECK(compare_tables(volume, listed, dump.tables(), restored.server.tables));
  const std::vector<std::string> save = mysql_save_command(owner, !dump.has_one_transaction());
  HF_CHECK(dump_again(volume, save, [&again](ByteView bytes) { again.add(bytes); }));
  return compare_sums(volume, dump.values(), again.values());
}

Result<void> RestoreComparison::compare_sums(const sealed::VolumeSpec& volume, const DumpedValues& saved,
                                             const DumpedValues& restored) {
  const ValueComparison found = compare_values(saved, restored);
  if (!found.different.empty()) return require_none(volume, found.different + " has other values than its dump");
  if (found.uncompared.empty()) return {};
  copier_.record(volume, "compare", fmt::format("{} was not compared, because {}", found.uncompared, found.reason));
  uncompared_values_.push_back(
      fmt::format("some values of volume '{}' were not compared, because {}", volume.name, found.reason));
  return {};
}

Result<void> RestoreComparison::compare_tables(const sealed::VolumeSpec& volume, const Inventory::Volume& listed,
                                               const Tables& dumped, const Tables& restored) {
  if (listed.server) HF_CHECK(require_none(volume, lack_of(find_missing_table(listed.server->tables, restored))));
  return require_none(volume, find_other_count(dumped, restored));
}

/// The commands have the only account, so the rows are compared by dumping them again. A dump that differs proves
/// nothing, because the command may print more than the data.
Result<bool> RestoreComparison::compare_own_mysql_dump(const sealed::VolumeSpec& volume,
                                                       const ServerInventory& listed) {
  HF_TRY(const std::string printed, copier_.inspect(volume, kListMysqlScript));
  const MysqlFiles restored = parse_mysql_files(printed).value_or(MysqlFiles());
  HF_CHECK(require_none(volume, lack_of(find_missing_table(listed.tables, restored.server.tables))));
  MysqlDumpReader saved, again;
  HF_CHECK(read(volume, [&saved](ByteView bytes) { saved.add(bytes); }));
  HF_CHECK(dump_again(volume, volume.save, [&again](ByteView bytes) { again.add(bytes); }));
  return saved.has_begun() && !saved.has_float() && saved.digest() == again.digest();
}

std::vector<std::string> RestoreComparison::unknowns() const {
  if (!inventory_) return {"it has no inventory, because an earlier release took it"};
  std::vector<std::string> out = uncompared_values_;
  if (inventory_->gaps.contains(gaps::kInstant)) out.emplace_back("its parts are not of one instant");
  for (const auto& [name, volume] : inventory_->volumes) {
    if (inventory_->gaps.contains(gaps::kUnlisted + name)) {
      out.push_back(fmt::format("volume '{}' is not saved, because the release's 'volumes' omits it", name));
    } else if (volume.form != "none" && !compared_.contains(name)) {
      out.push_back(fmt::format("it is unknown whether volume '{}' is complete", name));
    }
  }
  return out;
}

}  // namespace holdfast::workload
