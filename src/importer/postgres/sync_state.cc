#include "importer/postgres/sync_state.h"

#include <endian.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sodium.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "base/file.h"
#include "base/hash.h"
#include "disclosure/invisible.h"
#include "disclosure/unicode.h"

namespace holdfast::importer::postgres {
namespace {

constexpr int kErasureBits = 20;
constexpr std::uint64_t kErasureMask = (std::uint64_t{1} << kErasureBits) - 1;

/// SipHash-2-4 with 128 bits of output, a pseudorandom function of the first 16 bytes of `key`.
MarkId keyed_hash(const Key256& key, std::string_view text) {
  MarkId id{};
  static_assert(sizeof id == crypto_shorthash_siphashx24_BYTES);
  crypto_shorthash_siphashx24(reinterpret_cast<unsigned char*>(id.data()),
                              reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                              reinterpret_cast<const unsigned char*>(key.view().data()));
  return {le64toh(id[0]), le64toh(id[1])};
}

bool is_deleted(const Mark& row) { return row.state != Mark::State::none && !row.is_of_this_run; }

std::string hashed_name(const Key256& key, std::string_view what) {
  return to_hex(hmac_sha256(derive_key(key, "file names").view(), what).view().substr(0, 8));
}

/// Without a state, nothing tells an erased person from a new one.
Result<void> require_history(const SyncOptions& options, const ServerBasis& basis) {
  const std::string started = options.folder + "/started";
  if (options.if_exists || ::access(started.c_str(), F_OK) == 0) return {};
  if (basis.erasures == 0 || options.first_run || options.recreate) return write_file(started, "", 0600);
  return fail(Code::invalid, "cli.import.state.missing", std::filesystem::path(options.folder).parent_path().string(),
              "this folder has no state of an earlier import, and the server has erased people, whom the source could "
              "bring back. Nothing was imported. Name the earlier import's folder with --state, or pass --if-exists to "
              "create no subjects, or pass --first-run if the source contains none of the erased people");
}

Result<Descriptor> lock_folder(const std::string& folder, const std::function<void()>& on_wait) {
  std::error_code failed;
  std::filesystem::create_directories(std::filesystem::path(folder).parent_path(), failed);
  if (failed) return state_error(folder, failed.value());
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) return state_error(folder, errno);
  HF_CHECK(sync_folder_of(folder));
  Descriptor lock(::open((folder + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock) return state_error(folder, errno);
  if (lock_exclusively(lock.get(), IfLocked::fail)) return lock;
  if (errno == EWOULDBLOCK) on_wait();
  if (!lock_exclusively(lock.get(), IfLocked::wait)) return state_error(folder, errno);
  return lock;
}

}  // namespace

SyncState::SyncState(SyncOptions options, const ServerBasis& basis, Descriptor lock, MarkFile subjects, MarkFile rows)
    : options_(std::move(options)),
      basis_{basis.key.copy(), basis.erasures, basis.now, basis.remembered_since, basis.restored_at},
      subject_key_(derive_key(basis.key, "subjects")),
      lock_(std::move(lock)),
      subjects_(std::move(subjects)),
      rows_(std::move(rows)) {}

Result<SyncState> SyncState::open(const SyncOptions& options, const ServerBasis& basis,
                                  const std::function<void()>& on_wait) {
  SyncOptions own = options;
  Descriptor lock;
  if (!options.folder.empty()) {
    own.folder += "/" + hashed_name(basis.key, "folder");  // one for each store and party
    HF_TRY(lock, lock_folder(own.folder, on_wait));
    // The marker must not outlive the subjects that it vouches for.
    if (::access((own.folder + "/subjects").c_str(), F_OK) != 0) ::unlink((own.folder + "/started").c_str());
  }
  HF_TRY(MarkFile subjects, MarkFile::open(own.folder.empty() ? "" : own.folder + "/subjects"));
  if (!own.folder.empty()) HF_CHECK(require_history(own, basis));
  HF_TRY(MarkFile rows, MarkFile::open(""));
  return SyncState(std::move(own), basis, std::move(lock), std::move(subjects), std::move(rows));
}

Result<void> SyncState::select_source(std::string_view source, std::string_view format, std::uint64_t rows,
                                      bool is_keyed) {
  const std::string name = hashed_name(basis_.key, fmt::format("rows\n{}", source));
  row_key_ = derive_key(basis_.key, "rows " + name);
  // After a restore no hash matches, so the rows that it lost are sent again.
  const Hash content = sha256(fmt::format("{}\n{}\n{}", name, basis_.restored_at, format));
  content_key_ = derive_key(basis_.key, "content " + to_hex(content.view()));
  if (!options_.folder.empty()) {
    HF_TRY(rows_, MarkFile::open(options_.folder + "/rows-" + name));
  }
  if (!is_keyed) HF_CHECK(subjects_.reserve(rows));
  return rows_.reserve(rows);
}

/// The server takes ids that look the same for one subject. An older state knows a person by their id with its
/// invisible characters, and must go on keeping them out after their erasure.
Result<MarkId> SyncState::subject_id(std::string_view written) {
  if (disclosure::has_hidden_characters(written)) {
    const MarkId exact = keyed_hash(subject_key_, disclosure::to_nfc(disclosure::trimmed(written)));
    HF_TRY(const Mark* const mark, subjects_.at(exact));
    if (mark->state != Mark::State::none) return exact;
  }
  return keyed_hash(subject_key_, disclosure::visible_id(written));
}

MarkId SyncState::row_id(const MarkId& subject, std::string_view key) {
  scratch_.clear();
  put_u64(scratch_, subject[0]);
  put_u64(scratch_, subject[1]);
  return keyed_hash(row_key_, scratch_.append(key));
}

Absence SyncState::absence_of(const Mark& subject) const {
  if (options_.recreate) return Absence::creatable;
  const Absence of_stranger = options_.if_exists ? Absence::unknown : Absence::creatable;
  const auto marked_at = static_cast<UnixMillis>(subject.value >> kErasureBits);
  switch (subject.state) {
    case Mark::State::none:
      return of_stranger;
    case Mark::State::sent: {
      // An interrupted import may have stored them. That is harmless while the server knows every erasure since then.
      const bool none_erased = (subject.value & kErasureMask) == (basis_.erasures & kErasureMask);
      const bool is_covered = marked_at >= basis_.restored_at && (none_erased || marked_at > basis_.remembered_since);
      return is_covered ? of_stranger : Absence::doubtful;
    }
    case Mark::State::stored:
      if (subject.is_of_this_run) return of_stranger;
      return marked_at < basis_.restored_at ? Absence::doubtful : Absence::erased;
    case Mark::State::erased:
      break;
  }
  return Absence::erased;
}

Result<SyncState::Verdict> SyncState::judge(std::string_view subject, std::string_view key, std::string_view line,
                                            SentRow& sent) {
  HF_TRY(sent.subject, subject_id(subject));
  sent.row = row_id(sent.subject, key);
  const std::uint64_t content = keyed_hash(content_key_, line)[0];
  HF_TRY(Mark* const row, rows_.at(sent.row));
  if (std::exchange(row->is_of_this_run, true)) return Verdict::duplicate;
  const bool was_stored = row->state == Mark::State::stored;
  if (was_stored && row->value == content && !options_.full && !options_.recreate) {
    row->is_skipped = sent.has_values;
    return Verdict::unchanged;
  }
  row->had_record = row->state != Mark::State::none;
  row->state = Mark::State::sent;
  row->value = content;
  if (was_stored) rows_.save(*row);  // the old hash would hide a change back to the old values

  HF_TRY(Mark* const person, subjects_.at(sent.subject));
  sent.absence = absence_of(*person);
  if (person->state == Mark::State::none && sent.absence == Absence::creatable) {
    person->is_of_this_run = true;
    HF_CHECK(set_subject(sent.subject, Mark::State::sent));
  }
  return Verdict::send;
}

Result<void> SyncState::note_invalid(std::string_view subject, std::string_view key) {
  HF_TRY(const MarkId person, subject_id(subject));
  HF_TRY(Mark* const row, rows_.at(row_id(person, key)));
  row->had_record = row->state != Mark::State::none && (row->had_record || !row->is_of_this_run);
  row->is_of_this_run = true;
  return {};
}

Result<void> SyncState::set_subject(const MarkId& id, Mark::State state) {
  HF_TRY(Mark* const mark, subjects_.at(id));
  const bool is_current = static_cast<UnixMillis>(mark->value >> kErasureBits) >= basis_.restored_at;
  if (mark->state == state && is_current) return {};
  mark->state = state;
  mark->value = static_cast<std::uint64_t>(basis_.now) << kErasureBits | (basis_.erasures & kErasureMask);
  subjects_.save(*mark);
  return {};
}

Result<void> SyncState::write_ahead() {
  HF_CHECK(subjects_.write(true));
  return rows_.write(true);
}

Result<void> SyncState::confirm_stored(const SentRow& sent) {
  // A row without values creates nobody.
  if (sent.has_values || sent.absence != Absence::creatable) HF_CHECK(set_subject(sent.subject, Mark::State::stored));
  HF_TRY(Mark* const row, rows_.at(sent.row));
  row->state = Mark::State::stored;
  rows_.save(*row);
  return {};
}

Result<void> SyncState::confirm_erased(const SentRow& sent) { return set_subject(sent.subject, Mark::State::erased); }

Result<void> SyncState::write_confirmations() {
  HF_CHECK(subjects_.write(false));
  return rows_.write(false);
}

Result<bool> SyncState::may_be_erased(std::string_view subject) {
  if (basis_.erasures == 0) return false;
  HF_TRY(const MarkId id, subject_id(subject));
  HF_TRY(const Mark* const person, subjects_.at(id));
  return absence_of(*person) == Absence::erased;
}

std::uint64_t SyncState::deleted_rows(bool only_new) const {
  return rows_.count([only_new](const Mark& row) { return is_deleted(row) && !(only_new && row.value == 0); });
}

std::uint64_t SyncState::unlisted_rows() const {
  return basis_.erasures == 0 ? 0 : rows_.count([](const Mark& mark) { return mark.is_skipped; });
}

Result<bool> SyncState::note_listed(std::string_view subject, std::string_view key) {
  HF_TRY(const MarkId person, subject_id(subject));
  HF_TRY(Mark* const row, rows_.at(row_id(person, key)));
  row->is_skipped = false;
  row->is_stale = is_deleted(*row);
  // Without its hash, the row is sent again if it returns.
  if (row->is_stale && std::exchange(row->value, 0) != 0) rows_.save(*row);
  return row->is_stale;
}

Result<void> SyncState::finish(Keep keep) {
  // Every row was answered, so whoever this run sent without a confirmation was not stored.
  HF_CHECK(subjects_.compact([](const Mark& mark) {
    return mark.state != Mark::State::none && !(mark.state == Mark::State::sent && mark.is_of_this_run);
  }));
  return rows_.compact([keep](const Mark& mark) {
    // A row whose change was rejected still has its old record, so its deletion must be noticed.
    if (mark.is_of_this_run) return mark.state == Mark::State::stored || mark.had_record;
    return is_deleted(mark) && (keep == Keep::all || (keep == Keep::listed && mark.is_stale));
  });
}

}  // namespace holdfast::importer::postgres
