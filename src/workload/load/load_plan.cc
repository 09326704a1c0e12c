#include "workload/load/load_plan.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "base/hash.h"
#include "base/plain.h"
#include "workload/databases/databases.h"
#include "workload/databases/mysql_commands.h"
#include "workload/databases/postgres.h"
#include "workload/load/tar_input.h"

namespace holdfast::workload {
namespace {

namespace fs = std::filesystem;
using Form = LoadPlan::Form;

constexpr std::size_t kRecognisedWithinBytes = 4096;

Result<void> discard_bytes(ByteView /*bytes*/) { return {}; }

struct PathSurvey {
  FileSurvey files;
  bool is_folder = false;
  std::uint64_t size_bytes = 0, fingerprint = 0;

  void add(const std::string& path, const struct stat& facts) {
    files.add(path);
    size_bytes += static_cast<std::uint64_t>(facts.st_size);
    // A gateway stores this, so it must be the same in each build.
    const Hash hash =
        sha256(fmt::format("{} {} {} {}", path, facts.st_size, facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec));
    fingerprint += ByteReader(hash.view()).u64();
  }
};

std::unexpected<Error> changed_input() {
  return wrong_input("this changed while it was read; stop the program that writes it, or load a copy");
}

Result<PathSurvey> survey_path(const std::string& path) {
  struct stat facts {};
  if (stat(path.c_str(), &facts) != 0)
    return wrong_input("this cannot be read: " + std::generic_category().message(errno));
  PathSurvey out;
  out.is_folder = S_ISDIR(facts.st_mode);
  if (!out.is_folder) {
    if (!S_ISREG(facts.st_mode)) return wrong_input("a pipe or a device cannot be read twice; save it as a file first");
    out.add(path, facts);
    return out;
  }
  std::error_code failed;
  for (fs::recursive_directory_iterator each(path, failed), end; !failed && each != end; each.increment(failed)) {
    if (lstat(each->path().c_str(), &facts) != 0) return changed_input();
    if (S_ISBLK(facts.st_mode) || S_ISCHR(facts.st_mode))
      return wrong_input("this folder has a device, which a volume cannot hold");
    out.add(each->path().lexically_relative(path), facts);
  }
  if (failed) return wrong_input("this folder cannot be read: " + failed.message());
  return out;
}

bool restores_with(const sealed::VolumeSpec& volume, std::initializer_list<std::string_view> words) {
  std::string command = fmt::format(" {} {} ", fmt::join(volume.restore, " "), volume.restore_to);
  std::ranges::replace_if(
      command, [](unsigned char c) { return std::isalnum(c) == 0 && c != '_'; }, ' ');
  return std::ranges::any_of(
      words, [&](std::string_view each) { return command.find(fmt::format(" {} ", each)) != std::string::npos; });
}

bool is_mysql_volume(const sealed::VolumeSpec& volume) {
  return is_mysql(volume) || restores_with(volume, {"mariadb", "mysql"});
}

/// Such a command expects what its `save` has packed.
bool unpacks_itself(const sealed::VolumeSpec& volume) {
  return restores_with(volume, {"tar", "gz", "gzip", "gunzip", "zcat", "xz", "unxz", "xzcat", "zstd", "unzstd",
                                "zstdcat", "bzip2", "bunzip2", "bzcat", "mbstream", "xbstream"});
}

bool expects_sql(const sealed::VolumeSpec& volume) {
  if (volume.engine != sealed::VolumeSpec::Engine::none) return true;
  return (is_mysql_volume(volume) || restores_with(volume, {"psql", "pg_restore"})) && !unpacks_itself(volume);
}

/// On Btrfs or without snapshots, a release does not say that a volume is a database's.
std::string find_server(const sealed::WorkloadSpec& spec, Database::Engine engine, const std::string& volume) {
  std::vector<Database> found = find_databases(spec);
  std::erase_if(found, [&](const auto& each) { return each.engine != engine || each.volume != volume; });
  return found.empty() ? "" : std::ranges::max_element(found, {}, &Database::evidence)->container;
}

/// A single top folder can also be one of the volume's own, such as 2024/ among uploads.
bool stands_for_volume(const sealed::WorkloadSpec& spec, const std::string& volume, const std::string& top) {
  const std::string last = fs::path(top).filename();
  for (const sealed::ContainerSpec& each : spec.containers) {
    for (const auto& [path, name] : each.volumes) {
      if (name == volume && fs::path(path).filename() == last) return true;
    }
  }
  return last == volume || last == "_data" || last == "data" || last == "volume";
}

/// Whether the files have a data folder where the volume's server looks for one; nothing if no server is known.
/// Otherwise a stock image would start an empty database beside them.
std::optional<bool> has_data_folder(const sealed::WorkloadSpec& spec, const FileSurvey& files, const LoadPlan& plan) {
  const std::string top = plan.option.part.empty() && !files.top.empty() ? files.top + "/" : "";
  for (const sealed::ContainerSpec& each : spec.containers) {
    const auto data = each.environment.find("PGDATA");
    for (const auto& [path, name] : each.volumes) {
      if (name != plan.volume.name || each.runs_once) continue;
      if (path == "/var/lib/mysql") return files.mysql_folders.contains(top);
      const std::string folder =
          fs::path(data == each.environment.end() ? "/var/lib/postgresql/data" : data->second) / "";
      if (!folder.starts_with(path + "/") ||
          (data == each.environment.end() && !path.starts_with("/var/lib/postgresql")))
        continue;
      return std::ranges::any_of(files.postgres_folders, [&, mount = path](const std::string& found) {
        const fs::path place = mount + "/" + found.substr(std::min(top.size(), found.size()));
        // Since version 18, the stock image uses /var/lib/postgresql/VERSION/docker.
        return place == folder || (data == each.environment.end() && found.ends_with("/docker/") &&
                                   place.parent_path().parent_path().parent_path() == "/var/lib/postgresql");
      });
    }
  }
  return {};
}

Result<void> plan_files(const sealed::WorkloadSpec& spec, const FileSurvey& files, LoadPlan& plan) {
  if (files.members == 0) return wrong_input("there are no files here; for an empty volume, leave out this --load");
  if (!has_data_folder(spec, files, plan).value_or(!expects_sql(plan.volume))) {
    return wrong_input(
        "this volume is a database's, but no data folder is where its server is known to look. Name a dump's file, or "
        "exactly the folder that was mounted. Convert pg_dump's directory format with: pg_restore -f dump.sql FOLDER");
  }
  plan.volume.engine = sealed::VolumeSpec::Engine::none;
  plan.volume.restore.clear();
  plan.volume.restore_to.clear();
  return {};
}

Result<void> plan_tar(const sealed::WorkloadSpec& spec, InputFile& in, LoadPlan& plan) {
  HF_TRY(const FileSurvey files, survey_tar(in, plan.option.part));
  plan.form = Form::tar;
  plan.folder = plan.option.part.empty() ? files.top : plan.option.part;
  if (plan.folder == plan.option.part || stands_for_volume(spec, plan.volume.name, files.top))
    return plan_files(spec, files, plan);
  return wrong_input(
      fmt::format("everything in this tar file is in the folder '{0}'. Append ':{0}' to the path to load that "
                  "folder's contents, or ':.' to keep the folder inside the volume",
                  to_plain(files.top)));
}

Result<void> plan_postgres(const sealed::WorkloadSpec& spec, InputFile& in, bool is_archive, LoadPlan& plan) {
  sealed::VolumeSpec& volume = plan.volume;
  const bool has_own_commands = volume.method == sealed::VolumeSpec::Method::command && !is_postgres(volume);
  if (volume.container.empty()) volume.container = find_server(spec, Database::Engine::postgres, volume.name);
  if (volume.container.empty() || is_mysql_volume(volume) ||
      (has_own_commands && expects_sql(volume) && !restores_with(volume, {is_archive ? "pg_restore" : "psql"}))) {
    return wrong_input(
        "this volume cannot take this dump of PostgreSQL; name the database's volume, and declare it as "
        "'postgresql' under 'volumes'");
  }
  HF_TRY(plan.postgres, is_archive ? survey_postgres_archive(in) : copy_postgres_script(in, false, discard_bytes));
  if (!plan.postgres.has_tables || !plan.postgres.has_rows) {
    return wrong_input(
        "this dump lacks tables or their rows; dump the app's database, without --data-only or "
        "--schema-only");
  }
  if (has_own_commands) {
    plan.form = is_archive ? Form::decompressed : Form::text;
    return {};
  }
  plan.form = is_archive ? Form::postgres_archive : Form::postgres_script;
  volume = volume.as_database(sealed::VolumeSpec::Engine::postgresql);
  return {};
}

Result<void> plan_mysql(const sealed::WorkloadSpec& spec, InputFile& in, LoadPlan& plan) {
  if (plan.volume.container.empty()) {
    plan.volume.container = find_server(spec, Database::Engine::mysql, plan.volume.name);
    if (!plan.volume.container.empty()) plan.volume = plan.volume.as_database(sealed::VolumeSpec::Engine::mysql);
  }
  if (!plan.volume.restores_by_command() || (expects_sql(plan.volume) && !is_mysql_volume(plan.volume))) {
    return wrong_input(
        "this is a dump of MariaDB or MySQL, but the volume has no 'restore' command for it; declare it as "
        "'mysql' under 'volumes', or load the stopped server's data folder");
  }
  plan.form = Form::mysql;
  HF_TRY(plan.mysql, copy_mysql_dump(in, "", discard_bytes));
  return {};
}

Result<void> plan_file(const sealed::WorkloadSpec& spec, ReadCount& count, LoadPlan& plan) {
  HF_TRY(auto in, InputFile::open(plan.option.path, count));
  HF_TRY(const ByteView peeked, in->peek(kRecognisedWithinBytes));
  const Bytes start(peeked);
  const bool takes_any = plan.volume.method == sealed::VolumeSpec::Method::command && !expects_sql(plan.volume);
  if (start.starts_with("\xff\xfe") || start.starts_with("\xfe\xff")) {
    return wrong_input(
        "this file is UTF-16, as PowerShell's '>' writes it, which can garble all but ASCII. Let the program write the "
        "file: pg_dump -f FILE, mariadb-dump -r FILE or tar -f FILE");
  }
  if (is_postgres_archive(start)) {
    HF_CHECK(plan_postgres(spec, *in, true, plan));
    HF_TRY(in, InputFile::open(plan.option.path, count));
    if (is_tar(start)) HF_CHECK(survey_tar(*in, ""));
  } else if (is_tar(start)) {
    if (!takes_any) return plan_tar(spec, *in, plan);
    plan.form = Form::decompressed;
    HF_CHECK(survey_tar(*in, ""));
  } else if (is_postgres_script(start)) {
    HF_CHECK(plan_postgres(spec, *in, false, plan));
  } else if (is_mysql_dump(start)) {
    HF_CHECK(plan_mysql(spec, *in, plan));
  } else if (takes_any) {
    plan.form = Form::decompressed;
    plan.is_known_complete = false;
    HF_CHECK(in->copy_to(discard_bytes));
  } else {
    return wrong_input(start.starts_with("PK") ? "this is a ZIP file; unpack it, and load what it holds"
                       : expects_sql(plan.volume)
                           ? "expected the unedited output of pg_dump, pg_dumpall, mariadb-dump or mysqldump, "
                             "without --compact"
                           : "expected a folder or a tar file; to load a single file, put it into a folder");
  }
  if (unpacks_itself(plan.volume)) plan.form = Form::stored;
  return {};
}

bool uses_part(const LoadPlan& plan) {
  if (plan.form == Form::postgres_script) return !plan.postgres.has_several_databases();
  if (plan.form == Form::mysql) return plan.mysql.databases.size() <= 1;
  return plan.form == Form::tar || plan.form == Form::postgres_archive;
}

}  // namespace

Result<std::vector<LoadOption>> parse_load_options(const std::vector<std::string>& texts) {
  std::vector<LoadOption> out;
  for (const std::string& text : texts) {
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos || equals == 0 || equals + 1 == text.size() || !is_plain_line(text))
      return fail(Code::invalid, "cli.usage", "--load", "expected VOLUME=PATH, such as database=dump.sql");
    std::error_code unknown;
    LoadOption option{text.substr(0, equals), fs::absolute(text.substr(equals + 1), unknown)};
    if (std::ranges::count(out, option.volume, &LoadOption::volume) > 0)
      return fail(Code::invalid, "cli.usage", "--load", "a volume takes only one file or folder: " + option.volume);
    // A file's name can have colons too, as in a time of day.
    const std::size_t colon = option.path.rfind(':');
    if (colon != std::string::npos && !fs::exists(option.path, unknown) &&
        fs::exists(option.path.substr(0, colon), unknown)) {
      option.part = option.path.substr(colon + 1);
      option.path.resize(colon);
    }
    out.push_back(std::move(option));
  }
  return out;
}

std::set<std::string> volume_names(const sealed::WorkloadSpec& spec) {
  std::set<std::string> out;
  for (const sealed::VolumeSpec& each : spec.volumes) out.insert(each.name);
  for (const sealed::ContainerSpec& each : spec.containers) {
    for (const auto& mount : each.volumes) out.insert(mount.second);
  }
  return out;
}

Result<LoadPlan> plan_load(const sealed::WorkloadSpec& spec, const LoadOption& option, ReadCount& count) {
  if (const std::set<std::string> names = volume_names(spec); !names.contains(option.volume)) {
    return fail(Code::invalid, "workload.load.volume", option.volume,
                fmt::format("the release lists no such volume; it has {}",
                            names.empty() ? "none" : fmt::format("{}", fmt::join(names, ", "))));
  }
  const auto listed = std::ranges::find(spec.volumes, option.volume, &sealed::VolumeSpec::name);
  LoadPlan out{option, listed == spec.volumes.end() ? sealed::VolumeSpec{option.volume} : *listed};
  HF_TRY(const PathSurvey survey, survey_path(option.path));
  std::error_code unknown;
  if (fs::is_directory(option.path + "/_data", unknown) &&
      std::distance(fs::directory_iterator(option.path, unknown), fs::directory_iterator()) == 1)
    return wrong_input("Docker keeps this volume's files in the folder _data; append '/_data' to the path");
  out.size_bytes = survey.size_bytes;
  out.fingerprint = survey.fingerprint;
  HF_CHECK(survey.is_folder ? plan_files(spec, survey.files, out) : plan_file(spec, count, out));
  if (!option.part.empty() && !uses_part(out))
    return wrong_input("no folder or database can be chosen here; remove ':" + option.part + "'");
  return out;
}

Result<std::optional<std::uint64_t>> fingerprint_of(const LoadOption& option) {
  if (std::error_code unknown; !fs::exists(option.path, unknown)) return std::nullopt;
  HF_TRY(const PathSurvey survey, survey_path(option.path));
  // Deleting a folder's contents is as good as deleting it.
  return survey.is_folder && survey.fingerprint == 0 ? std::nullopt : std::optional(survey.fingerprint);
}

Result<void> require_unchanged(const LoadPlan& plan) {
  HF_TRY(const PathSurvey survey, survey_path(plan.option.path));
  if (survey.fingerprint != plan.fingerprint) return changed_input();
  return {};
}

}  // namespace holdfast::workload
