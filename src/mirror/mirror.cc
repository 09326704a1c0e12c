#include "mirror/mirror.h"

#include "base/disk_space.h"
#include "base/plain.h"
#include "mirror/postgres/set_up.h"
#include "mirror/rights/rights_keeper.h"
#include "mirror/server_report.h"
#include "mirror/session.h"
#include "mirror/state/withheld.h"
#include "mirror/sync/generation.h"
#include "mirror/sync/restoration.h"

namespace holdfast::mirror {
namespace {

Result<void> run_session(Mirror& mirror, const RunOptions& options) {
  HF_CHECK(take_requests(mirror.folder, mirror.state));
  HF_TRY(Connection control, connect_to_source(mirror.mapping));
  if (options.sets_up) HF_CHECK(store_slot_settings(control));
  HF_TRY(Connection reader, connect_to_source(mirror.mapping));
  HF_CHECK(reader.set_read_only());
  HF_TRY(const auto watchdog, Watchdog::start(mirror.mapping, reader));
  Session session(mirror, std::move(control), std::move(reader), *watchdog);
  Result<void> ended = session.start();
  if (ended) ended = session.follow();
  return std::unexpected(watchdog->explain(std::move(ended).error()));
}

/// It first waits, because a database that starts, or an app that creates its tables, needs nobody's attention.
void report_lasting_failure(Mirror& mirror, const Error& error) {
  const auto time = std::chrono::steady_clock::now();
  if (mirror.last_failure.empty()) mirror.failing_since = time;
  const std::chrono::seconds patience(error.code == Code::unavailable ? 60 : 20);
  if (error.slug != "mirror.pause" && time >= mirror.failing_since + patience)
    static_cast<void>(mirror.vault.report({.pauses = {}, .stopped_by = std::string(error.slug)}));
}

/// An error that repeats, and is no outage, lasts until an administrator acts. It must not stop the app's snapshots.
void note_failure(Mirror& mirror, const Error& error) {
  mirror.outage = to_plain(error.text(), "\n");
  mirror.health.problems = {mirror.outage};
  // Every user of the machine can read the status, and other errors may name a row or a file.
  const Error shown =
      error.slug.starts_with("http.") || error.slug == "mirror.state" || importer::sql::is_unreachable(error)
          ? error
          : Error(error.code, error.slug, "",
                  is_out_of_space(error) ? "the disk is full" : "see 'holdfast mirror status'");
  mirror.waiting.set(shown, error.code == Code::unavailable ? "the end of an outage" : "an administrator");
  if (std::exchange(mirror.last_failure, error.slug) != error.slug || error.code == Code::unavailable) return;
  if (const Result<void> saved = save_state_if_asked(mirror.folder, mirror.state, now()); !saved)
    mirror.log("error: " + saved.error().text());
}

}  // namespace

Result<void> Mirror::report() {
  if (const UnixMillis begun = now(); begun >= publish_due) {
    HF_CHECK(publish_withheld(folder, state));
    if (const UnixMillis took = now() - begun; took > 250) publish_due = now() + 20 * took;
  }
  HF_TRY(std::vector<std::string> lines, write_status(folder, state, mapping, health));
  if (std::ranges::count(health.problems, outage) == 0)
    waiting.set(
        lines.empty() && health.problems.empty() ? "" : "waiting for an administrator: see 'holdfast mirror status'");
  for (const std::string& problem : health.problems) lines.push_back("error: " + problem);
  for (const std::string& why : erasure_failures(state))
    lines.push_back("error: an erasure has failed, and will be retried: " + to_plain(why));
  for (const std::string& text : health.attention) lines.push_back("attention: " + text);
  for (const std::string& warning : health.warnings) lines.push_back("warning: " + warning);
  for (const std::string& line : lines) {
    if (!logged.contains(line)) log(line);
  }
  logged = {lines.begin(), lines.end()};
  return {};
}

Result<agreement::PlanPtr> fetch_agreement(VaultClient& vault) {
  HF_TRY(agreement::PlanPtr plan, vault.agreement());
  if (plan->mirrored_by) return plan;
  return fail(Code::invalid, "mirror.agreement", "",
              "the agreement in force names no mirror; adopt a version with 'mirrored-by: {party: NAME, erase-within: "
              "7d}' under 'subjects'");
}

Result<void> run(const Mapping& mapping, const std::string& folder, VaultClient& vault, VaultClient& rights_vault,
                 const FileTransport& file_transport, const std::function<void(const std::string&)>& log,
                 const RunOptions& options) {
  constexpr std::chrono::milliseconds kDelayMin{100}, kDelayMax{10'000};
  HF_TRY(const Descriptor lock, lock_folder(folder));
  HF_TRY(State state, State::open(folder));
  Mirror mirror{mapping, folder, vault, file_transport, log, std::move(state)};
  mirror.health.current_at = mirror.state.setting("current at").number;
  const RightsStatus unchecked;
  HF_CHECK(write_rights_status(folder, mapping.has_staff() ? &unchecked : nullptr));
  HF_CHECK(mirror.report());
  Restoration restoration(mirror.state);
  const bool is_restored = restoration.is_saved_state() || restoration.is_from_snapshot() ||
                           (mapping.has_staff() && is_behind(mirror.state, vault, mapping.collections.front().name));
  const RightsSetup rights{mapping, folder, rights_vault, log, is_restored};
  std::jthread rights_thread;
  if (mapping.has_staff())
    rights_thread = std::jthread([&](const std::stop_token& stop) { keep_rights(rights, stop); });
  for (auto delay = kDelayMin;; delay = std::min(2 * delay, kDelayMax)) {
    const UnixMillis before = mirror.health.current_at;
    Result<void> ended = run_session(mirror, options);
    if (!options.psql.empty()) add_psql_command(ended.error(), mapping, options.psql);
    mirror.state.rollback();
    mirror.state.people_changed();
    const Error& error = ended.error();
    if (mirror.health.current_at != before || has_yielded(error)) delay = kDelayMin;
    mirror.health.activity = "reconnecting";
    mirror.health.may_open_app = false;
    mirror.health.reported = {};
    // No session starts during this pause, and the trustee must still be able to decide it.
    if (error.slug == "mirror.pause") static_cast<void>(report_to_server(folder, mirror.state, vault, mirror.health));
    if (has_yielded(error)) {
      log("gave way to a statement that waits for a lock, such as a migration");
    } else if (is_restart(error)) {
      log(error.what);
    } else {
      report_lasting_failure(mirror, error);
      note_failure(mirror, error);
      const bool is_hopeless = mirror.state.setting("position").is_null || error.slug == "mirror.state.foreign" ||
                               error.slug == "caller.mirror" || error.slug == "collection.party";
      if (is_hopeless && !options.keeps_trying && error.code != Code::unavailable) {
        HF_CHECK(write_status(folder, mirror.state, mapping, mirror.health));
        return ended;
      }
    }
    if (const Result<void> reported = mirror.report(); !reported) {
      const std::string line = "error: " + reported.error().text();
      if (mirror.logged.insert(line).second) log(line);
    }
    std::this_thread::sleep_for(delay);
  }
}

}  // namespace holdfast::mirror
