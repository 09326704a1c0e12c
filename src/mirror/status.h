// How a running mirror and its administrator talk: through small files in the state's folder. That also works from
// outside a container, and the administrator never opens a database that the container could have written.
#pragma once

#include <boost/json/object.hpp>
#include <map>

#include "base/descriptor.h"
#include "mirror/source/mapping.h"
#include "mirror/state/state.h"
#include "protocol/mirror.h"

namespace holdfast::mirror {

/// What the state does not have.
struct Health {
  std::string activity = "starting";
  UnixMillis current_at = 0;  ///< the vault has every change that was committed before this time
  std::int64_t retained_bytes = 0;
  UnixMillis poll_ms = 0;              ///< as ChangeFeed::interval
  bool may_open_app = false;           ///< a restored app need not wait for the collections that are stopped
  std::vector<std::string> problems;   ///< each stops a collection, or the whole mirror
  std::vector<std::string> attention;  ///< each needs an administrator, but stops nothing
  std::vector<std::string> warnings;
  std::vector<std::string> undeclared;  ///< why no erasure can be "checked" (residue/account.h)
  /// Why the mapping cannot erase in the present schema; empty if it can.
  std::string erase_fault;
  std::int64_t failing_statement = 0;  ///< as check_hook counts; 0 if the fault is in no statement
  /// What the server has accepted in this session (server_report.h).
  struct Reported {
    std::string summary;
    std::int64_t doubts = 0;  ///< a hash of the ids
    UnixMillis at = 0;
  } reported;
  std::optional<protocol::ErasureQuestion> question;  ///< from the server's last reply (erasure/inquiries.h)
  std::optional<protocol::ErasureAnswer> answer;      ///< for the next report
};

/// What rights/rights_keeper.h has last seen. It has a file of its own, because it has a thread of its own.
struct RightsStatus {
  std::optional<bool> is_enforced;  ///< nothing until the server has responded
  std::vector<std::string> administrators, attention;
  UnixMillis tried_at = 0;    ///< the start of the last round, which may have failed
  UnixMillis settled_at = 0;  ///< At this time, nobody had rights that the server forbids.
  UnixMillis scan_ms = 0;
  bool is_slow = false;
};

// ---- for the mirror
/// Creates the folder. Errors: conflict "mirror.running"; unavailable "mirror.state".
Result<Descriptor> lock_folder(const std::string& folder);
/// Writes status.json and metrics.prom. Returns the description of each pause.
Result<std::vector<std::string>> write_status(const std::string& folder, State& state, const Mapping& mapping,
                                              const Health& health);
/// Null removes the file.
Result<void> write_rights_status(const std::string& folder, const RightsStatus* rights);
/// How many wait in each pause that has any.
std::map<std::string, std::int64_t> count_pauses(State& state);
/// Why erasures fail at present. The reasons name nobody.
std::vector<std::string> erasure_failures(State& state);
/// Leaves a confirmation for take_requests. It ignores an unknown pause.
Result<void> request_confirmation(const std::string& folder, const std::string& pause, std::int64_t count);
/// Applies the requests that wait in the folder. Returns true if there were any.
Result<bool> take_requests(const std::string& folder, State& state);
bool is_save_asked(const std::string& folder);
/// True if a save is asked, or the file `snapshot.request` announces one. That file expires after an hour.
bool is_snapshot_running(const std::string& folder);
/// Writes the copy that open_saved_state waits for, if it asked before `followed_at`. Up to that time, the state has
/// every change that the mirror can read without an administrator's help.
Result<void> save_state_if_asked(const std::string& folder, State& state, UnixMillis followed_at);

// ---- for the administrator
/// With the members `running`, `lag_seconds`, `current` and perhaps `staff`. Errors: not_found "mirror.status".
Result<boost::json::object> read_status(const std::string& folder);
/// Returns the status once the mirror has caught up with the present, or cannot. After `deadline`, it is not `current`.
Result<boost::json::object> await_status(const std::string& folder, UnixMillis deadline = INT64_MAX);
/// What an app on a restored database must still wait for, in sentences that name nobody.
Result<std::vector<std::string>> awaited_by_app(const std::string& folder, UnixMillis deadline);
/// The pauses that can keep a restored app closed, each with the command that decides it.
std::vector<std::string> awaited_decisions(const std::string& folder);
/// Empty for an unknown pause.
std::string_view describe_pause(std::string_view name);
/// Waits until the mirror has caught up as far as it can, and returns a copy of its state as a file without a name.
/// Errors: unavailable "mirror.save".
Result<Descriptor> open_saved_state(const std::string& folder, UnixMillis deadline);
enum class Verdict : std::uint8_t { well, needs_attention, failing };
Verdict verdict_of(const boost::json::object& status);
/// Lets a pause go ahead if it affects at most `count`. Errors: conflict "mirror.pause"; unavailable "mirror.stopped".
Result<void> confirm_pause(const std::string& folder, const std::string& pause, std::int64_t count);
/// Has the mirror send every row again, and remove what the database does not have.
Result<void> request_repair(const std::string& folder);

}  // namespace holdfast::mirror
