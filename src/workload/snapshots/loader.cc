#include "workload/snapshots/loader.h"

#include <fmt/format.h>

#include <thread>

#include "base/hash.h"
#include "base/of_file.h"
#include "base/pause.h"
#include "base/plain.h"
#include "base/size_text.h"
#include "workload/load/postgres_commands.h"
#include "workload/load/tar_input.h"
#include "workload/manifests/job_history.h"
#include "workload/snapshots/format.h"

namespace holdfast::workload {
namespace {

constexpr std::chrono::seconds kLoadProgressEvery{5}, kAcceptsLoadWithin{600};
constexpr std::size_t kLoadSaltBytes = 16, kLoadReplyBytesMax = 256;

/// $0 is the new volume's "USER:GROUP MODE". `docker cp` and `scp` give all files to whoever copies them, so a user
/// that the image names gets them unless it has some already. It prints the user if so.
constexpr const char* kAdoptFilesScript = R"sh(owner=${0% *} user=${0%%:*}
if [ -O . ]; then chown "$owner" .; chmod "${0#* }" .; fi
if [ "$user" != 0 ]; then
  if [ -z "$(find . -mindepth 1 -uid "$user" -print -quit)" ]; then chown -hR "$owner" .; echo "$user"; fi
  chown "$owner" .
fi)sh";
constexpr const char* kMysqlDatabaseScript = R"sh(file=${MARIADB_DATABASE_FILE:-${MYSQL_DATABASE_FILE-}}
if [ -n "$file" ]; then cat "$file"; else echo "${MARIADB_DATABASE:-${MYSQL_DATABASE-}}"; fi)sh";

/// It also reports while nothing is read, as when a database builds its indexes. `total` is 0 if it is unknown.
std::jthread report_reading(const SnapshotSetup& setup, std::string what, const ReadCount& count, std::uint64_t total) {
  return std::jthread([&setup, what = std::move(what), &count, total](const std::stop_token& stop) {
    while (holdfast::pause_for(kLoadProgressEvery, stop)) {
      setup.notify(total == 0 ? fmt::format("{}: {} so far", what, size_text(count))
                              : fmt::format("{}: {} % of {}", what, std::min<std::uint64_t>(99, 100 * count / total),
                                            size_text(total)));
    }
  });
}

/// Writes one plan into its volume.
class VolumeLoader {
 public:
  VolumeLoader(const SnapshotSetup& setup, const Runtime& runtime, VolumeCopier& copier, std::stop_token stop,
               const LoadPlan& plan)
      : setup_(setup), runtime_(runtime), copier_(copier), stop_(std::move(stop)), plan_(plan), volume_(plan.volume) {}

  Result<void> run() {
    const std::string what = fmt::format("loading volume '{}'", volume_.name);
    setup_.notify(
        fmt::format("{} from {}{} ({})", what, plan_.option.path,
                    plan_.folder == plan_.option.part || plan_.folder.empty() ? "" : ", without its top folder",
                    size_text(plan_.size_bytes)));
    const std::jthread reporter = report_reading(setup_, what, count_, plan_.size_bytes);
    Result<void> written = write();
    HF_CHECK(require_unchanged(plan_));
    return written;
  }

 private:
  using Form = LoadPlan::Form;

  Result<void> write() {
    if (plan_.form == Form::folder || plan_.form == Form::tar) return write_files();
    const Moment until = steady_now() + std::min(kAcceptsLoadWithin, std::chrono::seconds(volume_.timeout_s));
    if (plan_.form == Form::postgres_script || plan_.form == Form::postgres_archive) {
      HF_TRY(const PostgresOwner owner, copier_.await_postgres(volume_, until));
      return write_postgres(owner);
    }
    if (is_mysql(volume_)) {
      HF_TRY(const MysqlOwner owner, copier_.await_mysql(volume_, until));
      HF_CHECK(choose_mysql_database());
      HF_CHECK(choose_definers(owner));
      HF_CHECK(copier_.run_restore(volume_, mysql_load_command(owner, database_), source()));
      return copier_.sync(volume_);
    }
    if (!volume_.restore.empty()) HF_CHECK(copier_.repeat(volume_, "restore-when", volume_.restore_when, until));
    if (plan_.form == Form::mysql) HF_CHECK(choose_mysql_database());
    for (const std::string& each : plan_.mysql.definers)
      setup_.notify(fmt::format("warning: the dump's objects of the definer {} work only if that account exists",
                                to_plain(each)));
    return copier_.write(volume_, source());
  }

  Result<void> read(const ByteSink& sink) {
    if (plan_.form == Form::stored) return copy_stored(plan_.option.path, count_, sink);
    if (plan_.form == Form::folder) {
      const ByteSink counted = [&](ByteView bytes) {
        count_ += bytes.size();
        return sink(bytes);
      };
      return archive_folder(plan_.option.path, counted, stop_);
    }
    HF_TRY(const auto in, InputFile::open(plan_.option.path, count_));
    if (plan_.form == Form::tar) return copy_tar(*in, plan_.folder, sink);
    if (plan_.form == Form::text) return for_each_dump_line(*in, [&sink](DumpLine line) { return sink(line.text); });
    if (plan_.form == Form::postgres_script) {
      HF_CHECK(sink(sql_before_dump(plan_.postgres)));
      HF_CHECK(copy_postgres_script(*in, plan_.postgres.has_several_databases(), sink));
      return sink(sql_after_dump(plan_.postgres));
    }
    if (plan_.form != Form::mysql) return in->copy_to(sink);
    HF_CHECK(copy_mysql_dump(*in, database_, sink, definers_));
    return {};
  }

  /// It gathers lines, because each write to a program costs two system calls.
  ByteSource source() {
    return [this](const ByteSink& sink) -> Result<void> {
      Bytes gathered;
      HF_CHECK(read([&](ByteView bytes) {
        return gathered.append(bytes).size() < InputFile::kChunkBytes ? Result<void>()
                                                                      : sink(std::exchange(gathered, {}));
      }));
      return sink(gathered);
    };
  }

  /// The first line that a command prints. It runs in the container if the volume is loaded there.
  Result<std::string> ask(const std::vector<std::string>& words) {
    std::string reply;
    const ByteSink keep = [&reply](ByteView bytes) {
      reply += bytes.substr(0, kLoadReplyBytesMax - reply.size());
      return Result<void>();
    };
    HF_CHECK(copier_.check(volume_, "restore",
                           !volume_.restores_by_command()
                               ? setup_.data.run_tool(volume_.name, words, {{}, keep, stop_})
                               : runtime_.execute(volume_.container, words, {{}, keep, stop_})));
    return reply.substr(0, reply.find('\n'));
  }

  Result<void> write_files() {
    HF_TRY(const std::string before, ask({"stat", "-c", "%u:%g %a", "."}));
    HF_CHECK(copier_.write(volume_, source()));
    HF_TRY(const std::string owner, ask({"sh", "-ec", std::string(kAdoptFilesScript) + "; sync -f .", before}));
    if (!owner.empty())
      setup_.notify(fmt::format("the files of volume '{}' now belong to its owner, user {}", volume_.name, owner));
    return {};
  }

  /// Otherwise the app would start on an empty database beside its data.
  Result<void> require_among(const std::set<std::string>& dumped) const {
    if (database_.empty() || database_ == "postgres" || dumped.contains(database_)) return {};
    return wrong_input(
        "this dump has several databases, but not the one that the container's variables name; dump only the app's");
  }

  Result<void> write_postgres(const PostgresOwner& owner) {
    HF_TRY(database_, ask(choose_postgres_database(owner, plan_.postgres, plan_.option.part)));
    if (database_.empty())
      return wrong_input("the container has several databases; append ':DATABASE' to the path to choose one");
    if (plan_.postgres.has_several_databases()) {
      HF_CHECK(require_among(plan_.postgres.databases));
      database_ = "postgres";
    } else {
      copier_.record(volume_, "restore", "loading into the database " + database_);
      if (database_ == "postgres" && plan_.option.part.empty())
        setup_.notify(
            "warning: the dump goes into the database 'postgres'. If the app uses another, load again with ':DATABASE' "
            "after the path");
    }
    const auto run_sql = [&](const ByteSource& input) {
      return copier_.run_restore(volume_, psql_command(owner, database_), with_search_path(input));
    };
    if (plan_.form == Form::postgres_script) {
      HF_CHECK(run_sql(source()));
      return copier_.sync(volume_);
    }
    // pg_restore would set an empty search path if it connected by itself.
    const ByteSource script = [&](const ByteSink& sink) {
      return copier_.check(volume_, "restore",
                           runtime_.execute(volume_.container, pg_restore_command(owner),
                                            {source(), sink, stop_, std::chrono::years(1)}));
    };
    HF_CHECK(run_sql([this](const ByteSink& to) { return to(sql_before_dump(plan_.postgres)); }));
    HF_CHECK(run_sql(script));
    HF_CHECK(run_sql([this](const ByteSink& to) { return to(sql_after_dump(plan_.postgres)); }));
    return copier_.sync(volume_);
  }

  Result<void> choose_mysql_database() {
    database_ = plan_.option.part;
    if (database_.empty()) {
      HF_TRY(database_, ask({"sh", "-ec", kMysqlDatabaseScript}));
    }
    const std::set<std::string>& dumped = plan_.mysql.databases;
    if (database_.empty() && dumped.empty()) database_ = plan_.mysql.source;
    if (dumped.size() > 1) {
      HF_CHECK(require_among(dumped));
      database_.clear();
    }
    const std::string& former = dumped.empty() ? plan_.mysql.source : *dumped.begin();
    if (plan_.mysql.names_database && !database_.empty() && database_ != former) {
      setup_.notify(
          fmt::format("warning: a trigger, routine or event seems to name the former database '{}', and "
                      "would then fail. Correct it, or give the container's database that name",
                      to_plain(former)));
    }
    return check_mysql_name(database_);
  }

  /// A server accepts a trigger whose definer is missing, and then refuses each write to its table.
  Result<void> choose_definers(const MysqlOwner& owner) {
    for (const std::string& each : plan_.mysql.definers) {
      HF_TRY(definers_[each], ask(mysql_definer_command(owner, each, database_)));
      if (definers_[each] == each) continue;
      copier_.record(volume_, "restore",
                     fmt::format("the definer {} becomes {}", to_plain(each), to_plain(definers_[each])));
      setup_.notify(
          fmt::format("the objects of the dump's definer {} go to an account of the container", to_plain(each)));
    }
    return {};
  }

  const SnapshotSetup& setup_;
  const Runtime& runtime_;
  VolumeCopier& copier_;
  std::stop_token stop_;
  const LoadPlan& plan_;
  const sealed::VolumeSpec& volume_;
  ReadCount count_ = 0;
  std::string database_;
  std::map<std::string, std::string> definers_;
};

/// A unit that still has --load must not bring back the first day's data on a new machine.
Result<void> require_no_snapshots(const SnapshotSetup& setup) {
  const auto listed = setup.store.list();
  if (!listed && listed.error().slug != "workload.snapshot.expired") HF_CHECK(listed);
  if (listed && std::ranges::all_of(*listed, [](const auto& each) { return volumes_in(each).empty(); })) return {};
  return fail(Code::conflict, "workload.load.snapshots", "",
              "this workload has taken snapshots, which may be newer than these files. Remove --load to restore one, "
              "or add --restore none to load regardless");
}

Result<void> require_new_volumes(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec, const VolumeState& state,
                                 const std::set<std::string>& existing, const VolumeState& next) {
  const bool is_repeated = state.phase == VolumeState::Phase::loading;
  HF_TRY(const std::set<std::string> provided, setup.data.provided_volumes(spec));
  for (const std::string& name : existing) {
    const auto is_saved = [&name](const auto& each) { return each.name == name && form_of(each) != "none"; };
    // A claim is checked for files just before it is written.
    if (is_repeated && (spec.cluster || state.volumes.contains(name))) continue;
    if (!next.loaded.contains(name) && (is_repeated || std::ranges::none_of(spec.volumes, is_saved))) continue;
    if (!provided.contains(name)) {
      return fail(
          Code::conflict, "workload.load.exists", name,
          fmt::format("this volume exists, and a load overwrites none. Remove --load to keep the data, or first {}",
                      spec.cluster ? "delete the workload's Deployments, StatefulSets and claims"
                                   : "move workloads/" + setup.workload + "/volumes out of the state folder"));
    }
    if (!next.loaded.contains(name)) continue;
    const Result<void> unused = setup.data.require_unused(name, {});
    setup.data.detach();
    HF_CHECK(unused);
  }
  for (const std::string& name : provided) {
    if (existing.contains(name) || !next.loaded.contains(name)) continue;
    return fail(Code::not_found, "workload.restore.claim", name,
                "the release only mounts this claim; create it empty, and run this again");
  }
  return {};
}

Result<void> add_load_plan(SnapshotSetup& setup, const sealed::WorkloadSpec& spec, const LoadOption& option) {
  ReadCount count = 0;
  const std::jthread reporter = report_reading(setup, "checking " + option.path, count, 0);
  Result<LoadPlan> plan = plan_load(spec, option, count);
  if (!plan && plan.error().where.empty()) plan.error().where = option.path;
  HF_CHECK(plan);
  if (!plan->is_known_complete)
    setup.notify(option.path + " has an unknown format, so only the volume's own commands can notice if it is cut");
  setup.loads.push_back(std::make_shared<const LoadPlan>(*std::move(plan)));
  return {};
}

/// After a trial, the site must not open on the trial's data while the user believes that the newer files are loaded.
/// `loaded` has the option's text, and from 0.8.0 on a second line with the input's fingerprint.
Result<void> require_as_loaded(const LoadOption& option, const std::string& loaded) {
  HF_TRY(const std::optional<std::uint64_t> now, of_file(fingerprint_of(option), option.path));
  if (!now || loaded == option.text() || loaded == fmt::format("{}\n{}", option.text(), *now)) return {};
  return fail(
      Code::conflict, "workload.load.input", option.path,
      fmt::format("this has changed since it was loaded into volume '{}'. To load it again, move the workload's "
                  "volumes away. To keep their present data, omit --load",
                  option.volume));
}

}  // namespace

bool has_data_already(const Error& error) {
  return error.slug == "workload.load.exists" || error.slug == "workload.load.snapshots";
}

Result<void> check_loadable(const SnapshotSetup& setup, const sealed::WorkloadSpec& spec, const RestoreRequest& request,
                            const std::vector<LoadOption>& options) {
  HF_TRY(const VolumeState state, setup.data.read_state());
  HF_TRY(const std::set<std::string> existing, setup.data.volumes());
  VolumeState next;
  for (const LoadOption& each : options) next.loaded[each.volume] = each.text();
  HF_CHECK(require_new_volumes(setup, spec, state, existing, next));
  return request.is_declined ? Result<void>() : require_no_snapshots(setup);
}

Result<VolumeState> prepare_load(SnapshotSetup& setup, const sealed::WorkloadSpec& spec, const RestoreRequest& request,
                                 const std::vector<LoadOption>& options) {
  using Phase = VolumeState::Phase;
  if (options.empty()) return prepare_volumes(setup, spec, request);
  HF_TRY(VolumeState state, setup.data.read_state());
  HF_TRY(std::set<std::string> existing, setup.data.volumes());
  const auto is_loaded = [&](const LoadOption& each) {
    const auto found = state.loaded.find(each.volume);
    return existing.contains(each.volume) && found != state.loaded.end() &&
           found->second.substr(0, found->second.find('\n')) == each.text();
  };
  if (state.phase != Phase::loading && std::ranges::all_of(options, is_loaded)) {
    for (const LoadOption& each : options) HF_CHECK(require_as_loaded(each, state.loaded.at(each.volume)));
    setup.notify("ignoring --load, because these volumes were loaded earlier; they keep their present data");
    if (state.phase == Phase::checking) return state;
    return prepare_volumes(setup, spec, request);
  }
  HF_CHECK(check_loadable(setup, spec, request, options));
  VolumeState next{Phase::loading};
  for (const LoadOption& each : options) {
    HF_CHECK(add_load_plan(setup, spec, each));
    next.loaded[each.volume] = fmt::format("{}\n{}", each.text(), setup.loads.back()->fingerprint);
  }
  HF_TRY(next.confirmed, setup.store.replaced_at(setup.machine));
  if (state.phase == Phase::loading) {
    HF_CHECK(discard_unfinished(setup, state));
    HF_TRY(existing, setup.data.volumes());
  }
  if (spec.cluster) {
    // An install hook would empty the loaded data.
    JobHistory history;
    history.assume_installed();
    next.finished_jobs = std::move(history.marks);
  } else {
    std::ranges::set_difference(volume_names(spec), existing, std::inserter(next.volumes, next.volumes.end()));
  }
  return next;
}

Result<void> load_existing_data(const Launch& launch, const Runtime& runtime, const std::stop_token& stop,
                                const VolumeCopier::BeforeWriting& before_writing,
                                const VolumeCopier::RunOnly& run_only) {
  const SnapshotSetup& setup = *launch.snapshots;
  std::vector<sealed::VolumeSpec> volumes;
  Bytes details;
  for (const auto& each : setup.loads) {
    volumes.push_back(each->volume);
    details += each->option.text() + '\0';
  }
  std::ranges::stable_sort(volumes, {}, [&launch](const sealed::VolumeSpec& each) {
    return std::ranges::find(launch.spec.volumes, each.name, &sealed::VolumeSpec::name);
  });
  const Bytes salt = random_bytes(kLoadSaltBytes);
  HF_TRY(const std::uint64_t entry, setup.store.log_load(setup.machine, sha256({salt, details})));
  setup.notify(fmt::format("this load is log entry {}, with the salt {}", entry, to_hex(salt)));
  VolumeCopier copier(setup, runtime, launch.events, stop);
  const auto write = [&](const sealed::VolumeSpec& volume) {
    const LoadPlan& plan =
        **std::ranges::find(setup.loads, volume.name, [](const auto& each) { return each->volume.name; });
    Result<void> done = VolumeLoader(setup, runtime, copier, stop, plan).run();
    if (done) return done;
    if (done.error().slug == "workload.load.input") done.error().where = plan.option.path;
    if (done.error().slug == "workload.command.failed")
      done.error().what += " (" + launch.output_folder + "/output.log)";
    done.error().what += ". Nothing was served, and the next --load starts over";
    return done;
  };
  return copier.fill(std::move(volumes), write, before_writing, run_only);
}

}  // namespace holdfast::workload
