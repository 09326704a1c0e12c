#include "mirror/status.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <array>
#include <boost/json.hpp>
#include <filesystem>
#include <thread>

#include "base/exposition.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "mirror/erasure/erasure_status.h"
#include "mirror/source/row_source.h"
#include "mirror/state/people.h"
#include "mirror/sync/restoration.h"

namespace holdfast::mirror {
namespace {

namespace json = boost::json;

/// Something that cannot be undone, and waits for a person.
struct Pause {
  std::string_view name, text;
  const char* count;
  void (*confirm)(State&);
};

constexpr std::array<Pause, 14> kPauses{{
    {"by-hand",
     "the mapping has 'erase: by hand', so somebody must delete these people in the app. 'holdfast mirror status "
     "--erasures' lists them. Confirming checks them again at once",
     "SELECT count(*) FROM people p JOIN checks USING (subject) JOIN settings ON name = 'by hand ' || p.collection "
     "WHERE stage = 'requested' AND hold = 'approved' AND deleted_at IS NULL AND value IS NOT NULL "
     "AND subject NOT IN (SELECT subject FROM doubts)",
     [](State& state) { state.run("UPDATE checks SET due = 0"); }},
    {"rolled-back",
     "this state was older than the vault, as after a rollback of its disk. Any erasures since then run "
     "again by themselves, but the app has lost its writes of that time. Confirming ends this notice",
     "SELECT count(*) FROM settings WHERE name = 'rolled back' AND value = 1",
     [](State& state) { state.set("rolled back", {}); }},
    {"deletions",
     "the app deleted more people than 'erasures-per-hour' allows, or most of a table's people at once. Confirming "
     "erases them in the vault",
     "SELECT count(*) FROM people WHERE stage = 'deleted' AND hold = 'deletions'",
     [](State& state) { People(state).approve(Leaving::deleted, "deletions"); }},
    {"bystanders",
     "people were deleted while the app erased somebody else, perhaps by a cascade. If they did not ask for it, put "
     "their rows back. Confirming erases them in the vault",
     "SELECT count(*) FROM people WHERE stage = 'deleted' AND hold = 'bystanders'",
     [](State& state) { People(state).approve(Leaving::deleted, "bystanders"); }},
    {"missing-people",
     "people are gone without a DELETE: from a polled table or view, after a TRUNCATE or a lost slot, or by the "
     "mapping's 'where'. Confirming erases them in the vault",
     "SELECT count(*) FROM people WHERE stage = 'deleted' AND hold = 'missing' AND subject NOT IN (SELECT subject FROM "
     "doubts WHERE row IS NOT NULL)",
     [](State& state) { People(state).approve_missing(); }},
    {"same-people",
     "rows do not resemble the people whom the vault has under their ids, as after a restore. If they are the same "
     "people, confirming mirrors them, and runs their pending erasures in the app",
     "SELECT count(*) FROM contested_people",
     [](State& state) { state.run("UPDATE doubts SET is_same = 1 WHERE subject IN contested_people"); }},
    {"other-people",
     "if those rows are other people's, confirming erases the former people in the vault, and gives the new ones "
     "subjects of their own",
     "SELECT count(*) FROM contested_people", [](State& state) { People(state).approve_contested(); }},
    {"unfinished",
     "the restored app stays closed, because erasures have not finished in it. Confirming lets it open while they stay "
     "pending",
     "SELECT count(*) FROM awaited_checks WHERE is_stuck AND (SELECT value FROM settings WHERE name = 'restoration') = "
     "'snapshot'",
     [](State& state) { state.run("REPLACE INTO excused SELECT subject FROM awaited_checks WHERE is_stuck"); }},
    {"missing-rows", "rows are gone from the database without a DELETE. Confirming removes their records",
     "SELECT count(*) FROM removals LEFT JOIN people USING (subject) WHERE removals.hold = 'missing' AND stage IS NULL",
     [](State& state) {
       state.run(
           "UPDATE removals SET hold = NULL WHERE hold = 'missing' AND subject NOT IN (SELECT subject FROM people "
           "WHERE "
           "stage = 'deleted')");
     }},
    {"requests",
     "more people were erased in the vault than 'erasures-per-hour' allows, or the database was replaced since. "
     "Confirming erases them in the app",
     "SELECT count(*) FROM people WHERE stage = 'requested' AND hold = 'requests'",
     [](State& state) { People(state).approve(Leaving::requested, "requests"); }},
    {"strangers",
     "the vault erased people whom this mirror has never stored. Make sure that the app does not have them. Confirming "
     "acknowledges their notices",
     "SELECT count(*) FROM notices WHERE hold = 'strangers'",
     [](State& state) { state.run("UPDATE notices SET hold = NULL WHERE hold = 'strangers'"); }},
    {"unchecked",
     "the mirror cannot decide about rows or files of erased people, for the reasons above. Confirming leaves them, "
     "and acknowledges the erasures as not checked",
     "SELECT count(*) FROM checks WHERE doubt IS NOT NULL AND NOT is_waived",
     [](State& state) { state.run("UPDATE checks SET is_waived = 1 WHERE doubt IS NOT NULL"); }},
    {"returned",
     "the database has erased people again. Delete their rows, unless they have signed up again. Confirming mirrors "
     "them",
     "SELECT count(*) FROM retries WHERE code = 'mirror.subject.erased'",
     [](State& state) {
       state.run("UPDATE tombstones SET may_return = 1 WHERE hash IN returned_people");
       state.run("UPDATE retries SET due = 0, code = NULL WHERE code = 'mirror.subject.erased'");
     }},
    {"first-copy",
     "the vault has erased people before, and this state is new. Make sure that the database does not have them. "
     "Confirming starts the copy",
     "SELECT count(*) FROM settings WHERE name = 'first copy' AND value = 'paused'",
     [](State& state) { state.run("UPDATE settings SET value = 'approved' WHERE name = 'first copy'"); }},
}};

constexpr std::chrono::milliseconds kStatusPoll{20};
/// A mirror that keeps up proves it at least every 10 s.
constexpr UnixMillis kCurrentLagMax = 15'000;

std::unexpected<Error> file_error(const std::string& path) {
  return fail(Code::unavailable, "mirror.state", path,
              "the mirror's state cannot be used: " + std::generic_category().message(errno) +
                  "; check --state, the disk and the permissions");
}

/// It follows no link and waits for no pipe, because a confined workload may own the folder.
Descriptor open_plain(const std::string& path, int flags) {
  return Descriptor(::open(path.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600));
}

std::string read_small_file(const Descriptor& file, std::size_t bytes_max) {
  std::string out(bytes_max, '\0');
  out.resize(static_cast<std::size_t>(std::max<ssize_t>(::read(file.get(), out.data(), out.size()), 0)));
  return out;
}

/// Without a sync, because these files are written again after a crash.
Result<void> replace_file(const std::string& path, std::string_view content, mode_t mode, bool is_shared = false) {
  const std::string beside = fmt::format("{}.{}.new", path, is_shared ? ::getpid() : 0);
  ::unlink(beside.c_str());
  const Descriptor file = open_plain(beside, O_WRONLY | O_CREAT | O_EXCL);
  if (file) errno = ENOSPC;  // A short write sets none.
  const bool is_written = file && ::fchmod(file.get(), mode) == 0 &&
                          ::write(file.get(), content.data(), content.size()) == static_cast<ssize_t>(content.size());
  return is_written && ::rename(beside.c_str(), path.c_str()) == 0 ? Result<void>() : file_error(path);
}

struct flock whole_file() {
  struct flock out {};
  out.l_type = F_WRLCK;
  return out;
}

bool is_running(const std::string& folder) {
  const Descriptor file = open_plain(folder + "/lock", O_RDONLY);
  struct flock lock = whole_file();
  return file && ::fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

std::string request_path(const std::string& folder, std::string_view name) {
  return fmt::format("{}/{}.request", folder, name);
}

/// The mirror checks once for this request, and a feed that polls may then rest for long. A caller accepts only a check
/// that is later than its own time, so that millisecond must be over.
Result<void> request_refresh(const std::string& folder) {
  std::this_thread::sleep_for(std::chrono::milliseconds(1));
  return replace_file(request_path(folder, "refresh"), "", 0644, true);
}

/// Removes the request, so that it cannot apply to a later pause.
std::optional<std::int64_t> take_request(const std::string& folder, std::string_view name) {
  const std::string path = request_path(folder, name);
  const Descriptor file = open_plain(path, O_RDONLY);
  if (!file || ::unlink(path.c_str()) != 0) return std::nullopt;
  return to_number(read_small_file(file, 32));
}

/// What else a confirmation destroys.
std::string clean_up_note(State& state, const Mapping& mapping, std::string_view pause) {
  const std::string_view hold = pause == "missing-people" ? "missing" : pause;
  const auto rows = state.rows(
      "SELECT count(*), count(store) FROM people LEFT JOIN traces USING (subject) "
      "WHERE stage IN ('deleted', 'requested') AND hold = ?",
      {hold});
  if (rows.empty() || rows[0][0].number == 0) return "";
  const bool cleans_up = std::ranges::any_of(mapping.people(), [](const auto& each) { return each.has_clean_up(); });
  const auto files = static_cast<std::uint64_t>(rows[0][1].number);
  return (cleans_up ? ", and runs 'clean-up' in the app" : "") +
         (files > 0 ? ". Their files at up to " + counted(files, "location", "locations") + " are then removed" : "");
}

std::int64_t number_in(const json::object& object, std::string_view name) {
  return static_cast<std::int64_t>(json_count(object, name));
}

std::int64_t paused_count(const json::object& status, const std::string& pause) {
  return number_in(json_object(json_object(status, "pauses"), pause), "count");
}

std::string saved_path(const std::string& folder) { return folder + "/state.saved"; }

/// A copy that nobody has taken must not keep the ids of people who are erased later.
void remove_abandoned_copy(const std::string& folder) {
  constexpr UnixMillis kTakenWithin = 60'000;
  struct stat copy {};
  const std::string path = saved_path(folder);
  if (::lstat(path.c_str(), &copy) == 0 && now() - copy.st_ctime * 1000 > kTakenWithin) ::unlink(path.c_str());
  for (const char* const ending : {".new", ".new-journal", ".new-wal"}) ::unlink((path + ending).c_str());
}

std::string why_behind(const json::object& status) {
  if (json_member(status, "running") != true) return "it is not running";
  const json::array& problems = json_items(status, "problems");
  if (!problems.empty() && problems.front().is_string()) return to_plain(problems.front().get_string());
  return "it is " + json_text(status, "activity");
}

/// The folder's path is of no use outside the mirror's container, so the line also names the way through the server.
std::string pause_line(const std::string& folder, std::string_view pause, std::int64_t count) {
  return fmt::format(
      "paused: {0}. To confirm, run 'holdfast mirror confirm {1} {2} --state {3}' here, or 'holdfast mirror confirm "
      "{1} {2} --as TRUSTEE' anywhere",
      describe_pause(pause), pause, count, folder);
}

void add_rights_status(const std::string& folder, json::object& status) {
  const Descriptor file = open_plain(folder + "/rights.json", O_RDONLY);
  boost::system::error_code wrong;
  const json::value rights = json::parse(file ? read_small_file(file, 1U << 20) : "", wrong);
  if (!rights.is_object()) return;
  for (const char* const list : {"attention", "warnings"}) {
    json::array all = json_items(status, list);
    all.insert(all.end(), json_items(rights, list).begin(), json_items(rights, list).end());
    status[list] = std::move(all);
  }
  status["staff"] = json_object(rights, "staff");
}

/// Rights are checked on a thread of their own, whose last fault may be from before the database was ready.
bool may_have_outdated_fault(const json::object& status, UnixMillis asked) {
  constexpr UnixMillis kPatience = 5000;
  return status.contains("staff") && !json_items(status, "attention").empty() &&
         number_in(json_object(status, "staff"), "tried_at_ms") <= asked && now() < asked + kPatience;
}

/// A collection that joins its own table, such as that of revisions, finds no owner for most rows. It does not count
/// if another collection has the whole table.
std::int64_t count_rows_without_person(State& state, const Mapping& mapping, json::array& tables) {
  constexpr std::int64_t kRowsMax = 100'000;
  const auto joins_itself = [](const CollectionMapping& each) {
    return std::ranges::count(each.joins, each.table, &Join::table) > 0;
  };
  std::int64_t total = 0;
  for (const CollectionMapping& each : mapping.collections) {
    const auto has_whole_table = [&](const CollectionMapping& other) {
      return other.table == each.table && other.where == "true" && !joins_itself(other);
    };
    if (joins_itself(each) && std::ranges::any_of(mapping.collections, has_whole_table)) continue;
    const std::int64_t count =
        state
            .value(
                "SELECT count(*) FROM (SELECT 1 FROM rows INDEXED BY records WHERE subject IS NULL AND collection = ? "
                "LIMIT ?)",
                {std::int64_t{agreement::tag_of(each.name)}, std::max<std::int64_t>(1, kRowsMax - total)})
            .number;
    if (count > 0) tables.emplace_back(each.table);
    total = std::min(kRowsMax, total + count);
  }
  return total;
}

}  // namespace

std::string_view describe_pause(std::string_view name) {
  const auto* const found = std::ranges::find(kPauses, name, &Pause::name);
  return found == kPauses.end() ? std::string_view() : found->text;
}

std::map<std::string, std::int64_t> count_pauses(State& state) {
  std::map<std::string, std::int64_t> out;
  // During a copy, a missing row may only not have been read yet.
  const bool is_copying = !state.setting("copying").is_null;
  for (const Pause& pause : kPauses) {
    const std::int64_t count = is_copying && pause.name.starts_with("missing") ? 0 : state.value(pause.count).number;
    if (count > 0) out.emplace(pause.name, count);
  }
  return out;
}

std::vector<std::string> erasure_failures(State& state) {
  // A hook's error no longer matters once the account is gone.
  return state.texts(R"(
    SELECT DISTINCT coalesce(iif(deleted_at IS NULL, problem, NULL), failure) AS why
    FROM checks LEFT JOIN people USING (subject) WHERE why IS NOT NULL ORDER BY why LIMIT 10)");
}

Result<void> request_confirmation(const std::string& folder, const std::string& pause, std::int64_t count) {
  if (describe_pause(pause).empty()) return {};
  HF_CHECK(replace_file(request_path(folder, pause), std::to_string(count), 0644, true));
  return request_refresh(folder);
}

Result<Descriptor> lock_folder(const std::string& folder) {
  // Others may pass through the folder, so that an exporter can read the metrics. All other files are private.
  ::umask(0066);
  std::error_code ignored;
  std::filesystem::create_directories(folder, ignored);
  Descriptor file = open_plain(folder + "/lock", O_RDWR | O_CREAT);
  if (!file) return file_error(folder);
  struct flock lock = whole_file();
  if (::fcntl(file.get(), F_OFD_SETLK, &lock) != 0)
    return fail(Code::conflict, "mirror.running", folder, "another mirror is using this state; stop it first");
  for (const Pause& pause : kPauses) take_request(folder, pause.name);
  ::unlink(request_path(folder, "snapshot").c_str());
  return file;
}

Result<std::vector<std::string>> write_status(const std::string& folder, State& state, const Mapping& mapping,
                                              const Health& health) {
  json::object pauses;
  std::vector<std::string> paused;
  const bool is_copying = !state.setting("copying").is_null;
  auto counts = count_pauses(state);
  for (const Pause& pause : kPauses) {
    const std::int64_t count = counts[std::string(pause.name)];
    if (count == 0) continue;
    pauses[pause.name] = {{"count", count},
                          {"text", std::string(pause.text) + clean_up_note(state, mapping, pause.name)}};
    paused.push_back(pause_line(folder, pause.name, count));
  }
  json::array without_person;
  const std::int64_t ownerless = count_rows_without_person(state, mapping, without_person);
  json::object status{{"retained_wal_bytes", health.retained_bytes},
                      {"rejected_rows", state.value("SELECT count(*) FROM retries WHERE code IS NOT NULL").number},
                      {"rows_without_person", ownerless}};
  for (const auto& count : erasure_counts(state)) status[count.key()] = count.value();
  Exposition metrics{"holdfast_mirror", metric_label("mirror", mapping.name)};
  const auto gauge = [&](std::string_view name, auto value) { metrics.single(name, "", value); };
  for (const auto& member : status) gauge(member.key(), member.value().as_int64());
  gauge("current_timestamp_seconds", health.current_at / 1000);
  gauge("attention", health.attention.size());
  gauge("pauses", pauses.size());
  json::array rejected;
  for (const auto& row :
       state.rows("SELECT collection, row, code, detail FROM retries WHERE code IS NOT NULL LIMIT 1000")) {
    rejected.push_back(json::object{{"table", table_of(mapping, row[0].number)},
                                    {"key", display_row_id(row[1].text.substr(0, 512))},
                                    {"code", row[2].text},
                                    {"detail", to_plain(row[3].text)}});
  }
  status.insert({{"activity", health.activity},
                 {"last_copy", state.setting("last copy").text},
                 {"updated_at_ms", now()},
                 {"current_at_ms", health.current_at},
                 {"poll_ms", health.poll_ms},
                 {"problems", json::value_from(health.problems)},
                 {"attention", json::value_from(health.attention)},
                 {"copying", is_copying},
                 {"restoring", Restoration(state).is_running()},
                 {"may_open_app", health.may_open_app},
                 {"restore_waits_for", json::value_from(Restoration(state).obstacles())},
                 {"warnings", json::value_from(health.warnings)},
                 {"undeclared", json::value_from(health.undeclared)},
                 {"last_notice", state.setting("last notice").number},
                 {"pauses", pauses},
                 {"rejected", rejected},
                 {"tables_without_person", without_person}});
  for (const auto& detail : erasure_details(state, mapping)) status[detail.key()] = detail.value();
  HF_CHECK(replace_file(folder + "/metrics.prom", metrics.text, 0644));
  HF_CHECK(replace_file(folder + "/status.json", json::serialize(status), 0600));
  return paused;
}

Result<void> write_rights_status(const std::string& folder, const RightsStatus* rights) {
  const std::string path = folder + "/rights.json";
  if (!rights) return ::unlink(path.c_str()) == 0 || errno == ENOENT ? Result<void>() : file_error(path);
  json::object staff{{"enforced", nullptr},
                     {"administrators", json::value_from(rights->administrators)},
                     {"tried_at_ms", rights->tried_at},
                     {"settled_at_ms", rights->settled_at},
                     {"scan_ms", rights->scan_ms}};
  if (rights->is_enforced) staff["enforced"] = *rights->is_enforced;
  json::array warnings;
  if (rights->is_slow)
    warnings.emplace_back(
        "reading the administrators is slow, so rights without a ticket can last for more than 5 s; create an index "
        "with the condition of 'when', as in CREATE INDEX ON users (id) WHERE is_admin");
  const json::object all{{"staff", std::move(staff)},
                         {"attention", json::value_from(rights->attention)},
                         {"warnings", std::move(warnings)}};
  return replace_file(path, json::serialize(all), 0600);
}

Result<bool> take_requests(const std::string& folder, State& state) {
  // Every request is followed by this one, so that the usual case costs one system call.
  if (!take_request(folder, "refresh")) return false;
  if (take_request(folder, "repair")) state.set("repair", "asked");
  for (const Pause& pause : kPauses) {
    const auto most = take_request(folder, pause.name);
    if (!most || state.value(pause.count).number > *most) continue;
    pause.confirm(state);
    state.people_changed();
  }
  HF_CHECK(state.commit());
  return true;
}

bool is_save_asked(const std::string& folder) { return ::access(request_path(folder, "save").c_str(), F_OK) == 0; }

bool is_snapshot_running(const std::string& folder) {
  constexpr UnixMillis kAnnouncedFor = 3'600'000;
  struct stat request {};
  return is_save_asked(folder) || (::lstat(request_path(folder, "snapshot").c_str(), &request) == 0 &&
                                   std::abs(now() - request.st_mtime * 1000) < kAnnouncedFor);
}

Result<void> save_state_if_asked(const std::string& folder, State& state, UnixMillis followed_at) {
  remove_abandoned_copy(folder);
  const Descriptor request = open_plain(request_path(folder, "save"), O_RDONLY);
  if (!request) return {};
  // A request is from the future if the clock was set back.
  if (const UnixMillis asked = to_number(read_small_file(request, 32)); followed_at <= asked && asked <= now())
    return {};
  const std::string path = saved_path(folder), beside = path + ".new";
  ::unlink(path.c_str());
  take_request(folder, "save");
  Result<void> saved = Restoration(state).save_state(beside);
  if (saved && ::rename(beside.c_str(), path.c_str()) != 0) saved = file_error(path);
  remove_abandoned_copy(folder);
  return saved;
}

Result<json::object> read_status(const std::string& folder) {
  const Descriptor file = open_plain(folder + "/status.json", O_RDONLY);
  if (!file && errno != ENOENT) return file_error(folder);
  boost::system::error_code wrong;
  json::value status = json::parse(read_small_file(file, 4u << 20), wrong);
  if (!status.is_object()) {
    return fail(
        Code::not_found, "mirror.status", folder,
        "no mirror has run with this folder; start 'holdfast mirror run', or name its folder with --state. For a "
        "mirror inside a workload, ask the server with --as PARTY");
  }
  json::object& out = status.get_object();
  const UnixMillis current_at = number_in(out, "current_at_ms");
  out["running"] = is_running(folder);
  out["lag_seconds"] =
      current_at == 0 ? json::value() : json::value(std::max<UnixMillis>(now() - current_at, 0) / 1000);
  const bool is_current = out["running"] == true && json_items(out, "problems").empty() &&
                          json_member(out, "copying") != true &&
                          now() - current_at <= kCurrentLagMax + number_in(out, "poll_ms");
  out["current"] = is_current;
  add_rights_status(folder, out);
  return std::move(out);
}

Result<json::object> await_status(const std::string& folder, UnixMillis deadline) {
  HF_CHECK(read_status(folder));
  const UnixMillis asked = now();
  HF_CHECK(request_refresh(folder));
  for (;; std::this_thread::sleep_for(kStatusPoll)) {
    const bool is_taken = ::access(request_path(folder, "refresh").c_str(), F_OK) != 0;
    HF_TRY(json::object status, read_status(folder));
    const bool is_stuck = number_in(status, "updated_at_ms") > asked && status["problems"] != json::array();
    if (status["running"] == false || is_stuck) return status;
    const bool has_caught_up = is_taken && number_in(status, "current_at_ms") > asked;
    if ((!has_caught_up || may_have_outdated_fault(status, asked)) && now() < deadline) continue;
    status["current"] = has_caught_up;  // The vault has what the caller waited for, however long that took.
    return status;
  }
}

Result<std::vector<std::string>> awaited_by_app(const std::string& folder, UnixMillis deadline) {
  const UnixMillis asked = now();
  const auto status = await_status(folder, deadline);
  if (!status && status.error().code == Code::not_found) return std::vector<std::string>{"the mirror to start"};
  HF_CHECK(status);
  std::vector<std::string> out;
  // A snapshot from the time of a ticket has that ticket's rights.
  for (json::object latest = *status; latest.contains("staff"); std::this_thread::sleep_for(kStatusPoll)) {
    const json::object& staff = json_object(latest, "staff");
    if (json_member(staff, "enforced") == false || number_in(staff, "settled_at_ms") > asked) break;
    if (now() >= deadline || json_member(latest, "running") != true) {
      out.emplace_back("the mirror to confirm that nobody is an administrator without a ticket");
      break;
    }
    HF_TRY(latest, read_status(folder));
  }
  if (json_member(*status, "running") == true && json_member(*status, "may_open_app") == true) return out;
  if (json_member(*status, "current") != true) out.push_back("the mirror to catch up: " + why_behind(*status));
  for (const json::value& each : json_items(*status, "restore_waits_for")) {
    if (each.is_string()) out.push_back(to_plain(each.get_string()));
  }
  if (out.empty() && json_member(*status, "restoring") == true) out.emplace_back("the mirror's last check");
  return out;
}

std::vector<std::string> awaited_decisions(const std::string& folder) {
  std::vector<std::string> out;
  const json::object status = read_status(folder).value_or(json::object());
  for (const char* const pause :
       {"first-copy", "returned", "requests", "same-people", "other-people", "unchecked", "unfinished"}) {
    if (const std::int64_t count = paused_count(status, pause)) out.push_back(pause_line(folder, pause, count));
  }
  return out;
}

Result<Descriptor> open_saved_state(const std::string& folder, UnixMillis deadline) {
  const auto not_saved = [&](const std::string& why) {
    return fail(Code::unavailable, "mirror.save", folder,
                "the mirror has not saved its state: " + why + "; see 'holdfast mirror status', or raise --timeout");
  };
  HF_CHECK(read_status(folder));
  const std::string path = saved_path(folder);
  HF_CHECK(replace_file(request_path(folder, "save"), std::to_string(now()), 0644, true));
  HF_CHECK(request_refresh(folder));
  for (;; std::this_thread::sleep_for(kStatusPoll)) {
    // While the request waits, a copy can only be an earlier one.
    if (Descriptor copy = is_save_asked(folder) ? Descriptor() : open_plain(path, O_RDONLY)) {
      ::unlink(path.c_str());
      return copy;
    }
    HF_TRY(json::object status, read_status(folder));
    if (status["running"] == false || now() >= deadline) {
      take_request(folder, "save");
      return not_saved(why_behind(status));
    }
  }
}

Verdict verdict_of(const json::object& status) {
  if (json_member(status, "running") != true || !json_items(status, "problems").empty()) return Verdict::failing;
  const std::uint64_t open = json_count(status, "rejected_rows") + json_count(status, "overdue_erasures") +
                             json_count(status, "failed_erasures") + json_count(status, "incomplete_erasures") +
                             json_count(status, "failed_files") + json_object(status, "pauses").size() +
                             json_items(status, "attention").size();
  return open == 0 && json_member(status, "current") == true ? Verdict::well : Verdict::needs_attention;
}

Result<void> confirm_pause(const std::string& folder, const std::string& pause, std::int64_t count) {
  HF_TRY(json::object status, read_status(folder));
  if (std::ranges::count(kPauses, pause, &Pause::name) == 0 || paused_count(status, pause) == 0)
    return fail(Code::conflict, "mirror.pause", to_plain(pause),
                "nothing waits under this name; 'holdfast mirror status' lists the pauses");
  const std::string path = request_path(folder, pause);
  if (paused_count(status, pause) <= count) {
    HF_CHECK(request_confirmation(folder, pause, count));
    for (UnixMillis pending_at = now(); number_in(status, "updated_at_ms") <= pending_at;
         std::this_thread::sleep_for(kStatusPoll)) {
      HF_TRY(status, read_status(folder));
      if (::access(path.c_str(), F_OK) == 0) pending_at = now() + kStatusPoll.count();
      if (status["running"] == false)
        return fail(Code::unavailable, "mirror.stopped", folder,
                    "the mirror is not running; start it, and confirm again");
    }
  }
  if (paused_count(status, pause) <= count) return {};
  return fail(Code::conflict, "mirror.pause", pause,
              fmt::format("{} wait, which is more than you confirmed; check 'holdfast mirror status' again",
                          paused_count(status, pause)));
}

Result<void> request_repair(const std::string& folder) {
  HF_CHECK(read_status(folder));
  HF_CHECK(replace_file(request_path(folder, "repair"), "", 0644, true));
  return request_refresh(folder);
}

}  // namespace holdfast::mirror
