#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/secret.h"
#include "importer/postgres/mark_file.h"

namespace holdfast::importer::postgres {

/// The response of GET /v1/collections/…/sync.
struct ServerBasis {
  Key256 key;
  std::uint64_t erasures = 0;
  UnixMillis now = 0, remembered_since = 0;
  UnixMillis restored_at = 0;     ///< 0: never
  std::uint32_t agreement = 0;    ///< the version in force
  std::int64_t acknowledged = 0;  ///< the caller's highest notice that no longer waits
};

struct SyncOptions {
  std::string folder;      ///< empty: nothing is read or saved
  bool full = false;       ///< also send unchanged rows
  bool first_run = false;  ///< start a new state although the server has erased people
  bool recreate = false;   ///< also create erased people
  bool if_exists = false;  ///< create nobody
};

/// Why a row's subject would be missing on the server. Only `creatable` rows may create theirs.
enum class Absence : std::uint8_t {
  creatable,  ///< no import has stored them yet
  erased,     ///< an import stored them, so they were erased or have expired
  doubtful,   ///< they were erased, or else lost by a restore or an interrupted import
  unknown,    ///< with --if-exists
};

/// A row on its way to the server.
struct SentRow {
  MarkId row{}, subject{};
  Absence absence = Absence::creatable;
  bool has_values = false;
};

/// What one party's imports into one store remember between runs: the rows of each source that are stored, and all
/// subjects that any import has stored. The server forgets an erasure after a day, so the second keeps erased people
/// from returning. Both hold only hashes under the server's key, which is never saved. Not thread-safe.
class SyncState {
 public:
  /// Calls `on_wait` before it waits for another import that uses the folder.
  /// Errors: those of MarkFile; invalid "cli.import.state.missing".
  static Result<SyncState> open(const SyncOptions& options, const ServerBasis& basis,
                                const std::function<void()>& on_wait);
  /// Call it once, before the first row. `source` names the rows, and `format` everything else that decides what is
  /// stored for a row.
  Result<void> select_source(std::string_view source, std::string_view format, std::uint64_t rows, bool is_keyed);

  enum class Verdict : std::uint8_t { send, unchanged, duplicate };
  /// Judges a row by its CSV line. For `send`, it fills `sent`.
  Result<Verdict> judge(std::string_view subject, std::string_view key, std::string_view line, SentRow& sent);
  /// Notes a row that is in the source but cannot be sent.
  Result<void> note_invalid(std::string_view subject, std::string_view key);
  /// Must succeed before the rows judged so far are sent, so that a crash leaves them marked as uncertain.
  Result<void> write_ahead();

  Result<void> confirm_stored(const SentRow& sent);
  Result<void> confirm_erased(const SentRow& sent);
  /// Saves the confirmations so far.
  Result<void> write_confirmations();
  /// True if an earlier run stored this person and the server has erased anybody, so that their absence is an erasure.
  Result<bool> may_be_erased(std::string_view subject);

  // After every row was judged and answered:
  /// The stored rows that the source no longer has. With `only_new`, those that no earlier run has reported.
  std::uint64_t deleted_rows(bool only_new = false) const;
  /// The unchanged rows that note_listed() has not met. It is 0 if the server has never erased anybody.
  std::uint64_t unlisted_rows() const;
  /// Notes a record that the server has. Returns true if the source has deleted its row.
  Result<bool> note_listed(std::string_view subject, std::string_view key);
  /// Which of the deleted rows the next run reports again.
  enum class Keep : std::uint8_t { none, listed, all };
  Result<void> finish(Keep keep);

 private:
  SyncState(SyncOptions options, const ServerBasis& basis, Descriptor lock, MarkFile subjects, MarkFile rows);
  Result<MarkId> subject_id(std::string_view written);
  MarkId row_id(const MarkId& subject, std::string_view key);
  Absence absence_of(const Mark& subject) const;
  Result<void> set_subject(const MarkId& id, Mark::State state);

  SyncOptions options_;
  ServerBasis basis_;
  Key256 subject_key_, row_key_, content_key_;
  Descriptor lock_;
  /// A subject's value is the time of its mark, then the low bits of the server's count of erasures. A row's value is
  /// the hash of its content.
  MarkFile subjects_, rows_;
  std::string scratch_;
};

}  // namespace holdfast::importer::postgres
