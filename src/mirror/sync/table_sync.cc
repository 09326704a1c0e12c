#include "mirror/sync/table_sync.h"

#include <algorithm>
#include <unordered_set>

#include "mirror/state/checksums.h"
#include "mirror/state/people.h"
#include "mirror/state/traces.h"
#include "mirror/sync/file_copies.h"
#include "mirror/sync/generation.h"
#include "mirror/sync/identities.h"
#include "mirror/sync/leftovers.h"
#include "mirror/sync/restoration.h"
#include "mirror/sync/table_copy.h"

namespace holdfast::mirror {
namespace {

/// The server has lower limits, and names them. This one keeps a single row from failing a whole request.
constexpr std::size_t kIdBytesMax = 4096;

Rejection as_rejection(const Error& error) { return {std::string(error.slug), error.where, error.what}; }

Rejection duplicate() {
  return as_rejection(
      {Code::conflict, "mirror.row.duplicate", "",
       "another row has the same subject and key, or a join repeats this one; make them unique in the mapping"});
}

/// In order, so that neighbours in the state are read together.
std::vector<std::string> ids_of(const ChangedRows& rows) {
  std::vector<std::string> out;
  out.reserve(rows.size());
  for (const auto& [id, is_deleted] : rows) out.push_back(id);
  std::ranges::sort(out);
  return out;
}

}  // namespace

void TableSync::begin(Cause cause) {
  cause_ = cause;
  using Read = FormerRows::Read;
  has_new_rules_ =
      cause == Cause::new_copy && state_.setting("rules " + std::to_string(source_.tag())).number != rules();
  former_.begin(has_new_rules_ ? Read::new_mapping : cause >= Cause::copy ? Read::after_gap : Read::continuous);
  reads_snapshot_ = Restoration(state_).is_from_snapshot() && !state_.setting("copying").is_null;
  has_retries_ = !state_.value("SELECT 1 FROM retries WHERE collection = ? LIMIT 1", {source_.tag()}).is_null;
  has_removals_ = !state_.value("SELECT 1 FROM removals LIMIT 1").is_null;
}

TableSync::Stored TableSync::find(const std::string& id) {
  for (State::Row& row :
       state_.rows("SELECT subject, key, hash FROM rows WHERE collection = ? AND row = ?", {source_.tag(), id}))
    return {true, !row[1].is_null, {std::move(row[0].text), std::move(row[1].text)}, row[2].number};
  return {};
}

std::int64_t TableSync::take_attempts(const std::string& id) {
  if (!has_retries_) return 0;
  const State::Value attempts =
      state_.value("SELECT attempts FROM retries WHERE collection = ? AND row = ?", {source_.tag(), id});
  if (!attempts.is_null) state_.run("DELETE FROM retries WHERE collection = ? AND row = ?", {source_.tag(), id});
  return cause_ == Cause::change ? 0 : attempts.number;
}

void TableSync::read_later(const std::string& id) {
  state_.run("INSERT INTO retries VALUES (?, ?, 0, 0, NULL, NULL) ON CONFLICT DO UPDATE SET due = 0",
             {source_.tag(), id});
}

void TableSync::release(const std::string& id, const Stored& stored, Loss loss) {
  const bool is_people = source_.mapping().is_people, is_new = has_new_rules_;
  // A poll cannot tell a deleted person from one whom a view now hides, unless it has seen the row as not live.
  const bool has_vanished = cause_ == Cause::poll && is_people && loss == Loss::missing &&
                            state_.value("SELECT 1 FROM seen WHERE row = ?", {id + '\t'}).is_null;
  // What happens to a row says nothing about a person whose id is in doubt.
  const bool is_doubted = state_.person(stored.record.subject).doubt != Person::Doubt::none;
  const bool is_held =
      has_vanished || is_doubted ||
      (cause_ >= Cause::copy && (is_people || loss == Loss::missing || (is_new && loss == Loss::excluded)));
  const State::Argument hold = or_null(is_held ? "missing" : "");
  const std::string& subject = stored.record.subject;
  if (stored.has_record) {
    // An ordinary update of a row must not vouch for what a wrong mapping has done to it.
    const State::Argument row = or_null(is_doubted || (is_new && loss != Loss::missing) ? "" : std::string_view(id));
    state_.run("REPLACE INTO removals VALUES (?, ?, ?, ?, ?)", {subject, source_.tag(), stored.record.key, row, hold});
    has_removals_ = true;
  }
  if (source_.tables().size() > 1 && !is_doubted &&
      (loss == Loss::excluded || (source_.is_polled() && state_.person(subject).stage == Person::Stage::deleted)))
    state_.run("INSERT OR IGNORE INTO joined_rows VALUES (?, ?, ?)", {subject, source_.tag(), id});
  if (!is_people) return;
  if (loss == Loss::missing || cause_ == Cause::change) {
    People(state_).note_progress(subject);
    state_.run("UPDATE checks SET due = 0 WHERE subject = ?", {subject});
  }
  People(state_).note_deleted(subject, source_.tag(), id, is_held);
}

/// A copy runs ahead of the stream, so it also finds ordinary deletions. They need no confirmation once they arrive.
void TableSync::vouch_for(const std::string& id) {
  if (cause_ != Cause::change || !has_removals_) return;
  for (const std::string& subject : state_.texts(
           "SELECT subject FROM removals WHERE hold = 'missing' AND collection = ? AND row = ?", {source_.tag(), id})) {
    state_.run("UPDATE removals SET hold = NULL WHERE hold = 'missing' AND collection = ? AND row = ?",
               {source_.tag(), id});
    People(state_).vouch_for_deletion(subject, source_.tag());
  }
}

void TableSync::drop(const std::string& id) {
  vouch_for(id);
  take_attempts(id);
  const Stored stored = find(id);
  former_.note_dropped(id);
  if (stored.exists) release(id, stored, Loss::missing);
  if (source_.mapping().is_people) Identities(state_).note_deleted_row(source_, id);
  state_.run("DELETE FROM rows WHERE collection = ? AND row = ?", {source_.tag(), id});
  state_.run("DELETE FROM links WHERE collection = ? AND row = ?", {source_.tag(), id});
}

void TableSync::drop_missing(const std::string& id) {
  if (source_.has_checksums()) Checksums(state_, source_.tag()).note_dropped(id);
  drop(id);
}

std::optional<Rejection> TableSync::take_person(SourceRow& row) {
  if (!Identities(state_).recognise(source_, row)) {
    return as_rejection({Code::conflict, "mirror.subject.reused", "",
                         "the vault may have another person under this id; confirm 'same-people' or 'other-people'"});
  }
  if (!row.is_live) return std::nullopt;
  auto rejection = admit_person(row.subject);
  if (!rejection) Identities(state_).remember(row);
  return rejection;
}

/// Only a live row in a table of people creates a person.
std::optional<Rejection> TableSync::admit_person(const std::string& id) {
  const Person person = state_.person(id);
  if (person.stage != Person::Stage::unknown && person.collection == 0)
    People(state_).set_collection(id, source_.tag());
  if (person.stage == Person::Stage::erased) return std::nullopt;
  if (person.stage == Person::Stage::live && person.collection != 0)
    return person.collection == source_.tag() ? std::nullopt : std::optional(duplicate());
  if (person.stage == Person::Stage::unknown) {
    // The table may have been loaded from an old dump.
    if (cause_ == Cause::new_copy) state_.run("UPDATE tombstones SET may_return = 0 WHERE hash = ?", {state_.hash(id)});
    if (!state_.value("SELECT 1 FROM tombstones WHERE hash = ? AND NOT may_return", {state_.hash(id)}).is_null) {
      return as_rejection(
          {Code::conflict, "mirror.subject.erased", "",
           "a person with this id was erased. Delete the row, or confirm 'returned' if they have signed up again"});
    }
    if (!state_.value("SELECT 1 FROM tombstones WHERE hash = ?", {state_.hash(id)}).is_null) {
      state_.end_check(id, "not-checked");  // What the app has of them is a living person's again.
      state_.run("DELETE FROM fingerprints WHERE person = ?", {state_.hash(id)});
      state_.run("DELETE FROM former_rows WHERE subject = ?", {id});
    }
    People(state_).admit(id, source_.tag());
    state_.wake(id);
  } else {
    People(state_).revive(id, source_.tag());
    state_.run("UPDATE removals SET hold = NULL WHERE subject = ? AND +hold = 'person'", {id});
    wake_former_rows(state_, id);
  }
  return std::nullopt;
}

/// Returns false if another row has the record. `after` then has none.
bool TableSync::save(const std::string& id, const Stored& before, Stored& after) {
  const RecordName& record = after.record;
  if (before.exists && before.has_record == after.has_record && before.record.subject == record.subject &&
      (!after.has_record || before.record.key == record.key)) {
    if (before.hash != after.hash)
      state_.run("UPDATE rows SET hash = ? WHERE collection = ? AND row = ?", {after.hash, source_.tag(), id});
    return true;
  }
  if (before.has_record) release(id, before, after.has_record ? Loss::renamed : Loss::excluded);
  if (before.exists) state_.run("DELETE FROM rows WHERE collection = ? AND row = ?", {source_.tag(), id});
  if (after.has_record && state_.run("INSERT OR IGNORE INTO rows VALUES (?, ?, ?, ?, ?)",
                                     {source_.tag(), id, record.subject, record.key, after.hash}) > 0) {
    if (has_removals_)
      state_.run("DELETE FROM removals WHERE subject = ? AND collection = ? AND key = ?",
                 {record.subject, source_.tag(), record.key});
    return true;
  }
  state_.run("INSERT OR IGNORE INTO rows VALUES (?, ?, ?, NULL, 0)", {source_.tag(), id, or_null(record.subject)});
  return !std::exchange(after.has_record, false);
}

void TableSync::remember_traces(const SourceRow& row) {
  if (!source_.mapping().is_people && state_.person(row.subject).stage == Person::Stage::unknown)
    note_row_without_person(state_, source_, row);
  Traces traces(state_);
  for (std::size_t i = 0; i < row.files.size(); ++i) {
    const FileMapping& file = source_.mapping().files[i];
    if (row.files[i].is_null || traces.add_files(row.subject, file, row.files[i].text)) continue;
    Rejection why = as_rejection(check_location({std::string(kOverlongList)}).error());
    why.field = "files in " + file.store;
    note_omission(state_, source_.tag(), row.id, why);
  }
  for (const Cell& value : row.distinctive) traces.add_value(row.subject, value.text);
  for (std::size_t i = 0; row.is_live && i < row.names.size(); ++i)
    traces.add_name(row.subject, row.names[i].text, source_.names()[i].is_user_name);
  if (const std::string& id = source_.is_polled() ? row.key : row.id; is_intermediate_ && row.is_live && !id.empty())
    traces.add_intermediate(row.subject, source_.tables().front()->name, id);
}

bool TableSync::queue_files(const SourceRow& row, const Stored& before, const Stored& after, std::string& line) {
  if (row.files.empty()) return false;
  bool has_note = false;
  const bool is_stored =
      before.hash != 0 && before.hash != kStale && before.record.subject == row.subject && before.record.key == row.key;
  const RowChange change = !is_stored                                           ? RowChange::new_record
                           : cause_ == Cause::poll && before.hash == after.hash ? RowChange::none
                                                                                : RowChange::updated;
  for (std::size_t i = 0; i < row.files.size(); ++i) {
    const FileMapping& file = source_.mapping().files[i];
    if (source_.copies(file))
      has_note |= queue_file_copy(state_, source_.mapping(), file, after.record, row.files[i].text,
                                  row.file_names[i].text, change, line);
  }
  return has_note;
}

bool TableSync::is_withheld(SourceRow& row, const Stored& before) {
  if (std::string line; !before.exists && former_.needs_arrivals())
    former_.note_arrival(row, source_.convert(row, line) ? hash_of(line) : 1);
  if (former_.withholds(row, before.record.subject)) return true;
  if (!before.exists) former_.note_new(row);
  return false;
}

void TableSync::note_checksum(const SourceRow& row, bool keeps_id) {
  if (!row.checksum.empty()) Checksums(state_, source_.tag()).note(row.id, checksum_of(row.checksum), keeps_id);
}

bool TableSync::reject_if_too_long(const SourceRow& row, std::int64_t attempts) {
  if (row.subject.size() <= kIdBytesMax && row.key.size() <= kIdBytesMax) return false;
  drop(row.id);
  reject_row(state_, source_.tag(), row.id, attempts, {"record.large", "", "the subject id or the key is too long"});
  return true;
}

Result<void> TableSync::take(SourceRow& row) {
  note_checksum(row, true);
  vouch_for(row.id);
  const Stored before = find(row.id);
  OutgoingRow out{row.id, {row.subject, row.key}, {}, {}, take_attempts(row.id)};
  if (reject_if_too_long(row, out.attempts)) return {};
  std::optional<Rejection> rejection;
  const bool is_people = source_.mapping().is_people;
  // A person's row has no record while it references somebody who is gone.
  if (is_people && before.exists && !before.has_record && (!row.is_live || before.record.subject != row.subject))
    release(row.id, before, Loss::excluded);
  // Only a deletion erases without confirmation. Each deleted person is looked up before that, and so comes here.
  if (is_people && row.is_filtered) People(state_).hold_as_missing(row.subject);
  if (reads_snapshot_) Restoration(state_).erase_again(source_, row);
  if (is_people && !row.subject.empty()) rejection = take_person(row);
  const bool may_store = !is_withheld(row, before) && !rejection && row.is_live;
  remember_traces(row);
  const Person& person = state_.person(row.subject);
  const Person::Stage stage = person.stage_of_rows();
  out.has_pseudonym = !person.pseudonym.empty();
  if (is_people && !row.is_live && person.stage == Person::Stage::unknown && !before.has_record) {
    drop(row.id);  // Its id is usually the person's, which must not stay.
    note_checksum(row, false);
    return {};
  }
  Stored after{true, may_store && (stage == Person::Stage::live || stage == Person::Stage::deleted), out.record};
  const bool is_settled =
      stage == Person::Stage::erased && (row.is_anonymised || (source_.collection().legal_hold && !is_people));
  std::vector<std::string>& links = row.joined;
  if (stage == Person::Stage::unknown || is_settled) links.push_back(std::exchange(after.record.subject, {}));

  bool references_erased = false;
  const auto has_records = [&](const std::string& id) {
    references_erased = references_erased || state_.person(id).stage_of_rows() == Person::Stage::erased;
    links.push_back(id);
    return state_.person(id).has_records() && (out.referenced.push_back(id), true);
  };
  const auto fate = after.has_record ? source_.resolve_references(row, has_records) : RowSource::Fate::removed;
  after.has_record = fate != RowSource::Fate::removed;
  if (fate == RowSource::Fate::stored) {
    // One odd value must not keep a person from their export and their erasure.
    const auto omitted = source_.convert_leniently(row, out.line, out.attempts > 0);
    if (!omitted) rejection = as_rejection(omitted.error());
    if (omitted && !omitted->empty()) note_omission(state_, source_.tag(), row.id, as_rejection(omitted->front()));
    after.hash = hash_of(out.line);
  }
  if (fate == RowSource::Fate::frozen) {
    // The vault keeps the stored record under its legal hold, and takes no new one.
    after.hash = before.hash != 0 && before.record.subject == row.subject && before.record.key == row.key ? kStale : 0;
    if (after.hash == 0)
      rejection = {"vault.reference.unknown", "", "the row references somebody who is unknown or erased"};
  }
  if (!save(row.id, before, after)) rejection = duplicate();
  // The vault has removed this record with the person whom it references, so there is nothing to confirm.
  if (references_erased && fate == RowSource::Fate::removed) {
    state_.run("UPDATE removals SET hold = NULL WHERE subject = ? AND collection = ? AND key = ?",
               {row.subject, source_.tag(), row.key});
  }

  if (before.exists && (source_.has_links() || before.record.subject.empty()))
    state_.run("DELETE FROM links WHERE collection = ? AND row = ?", {source_.tag(), row.id});
  for (const std::string& target : links)
    state_.run("INSERT OR IGNORE INTO links VALUES (?, ?, ?)", {source_.tag(), row.id, state_.hash(target)});
  if (rejection) reject_row(state_, source_.tag(), row.id, out.attempts, *rejection);
  const bool has_note = !rejection && fate == RowSource::Fate::stored && queue_files(row, before, after, out.line);
  const bool is_unchanged = !has_note && before.hash == after.hash && before.record.subject == row.subject;
  return rejection || fate != RowSource::Fate::stored || is_unchanged ? Result<void>()
                                                                      : outbox_.add(source_, std::move(out));
}

Result<void> TableSync::read(const Selection& selection, const OnSeen& on_seen, Connection* connection) {
  Result<void> outcome =
      source_.read(connection ? *connection : reader_, selection, [&](SourceRow& row) -> Result<void> {
        // A polled row that is filtered out can share its name with a live one.
        if (source_.is_polled() && !row.is_live) row.id += '\t';
        HF_TRY(const bool is_new, on_seen(row.id));
        if (is_new) return take(row);
        if (row.is_live) reject_row(state_, source_.tag(), row.id, 10, duplicate());
        return {};
      });
  if (outcome && cause_ == Cause::change) return outbox_.flush();
  if (outcome && cause_ >= Cause::copy) return {};
  if (outcome || is_bad_value(outcome) || is_interrupted(outcome)) HF_CHECK(outbox_.finish());
  return outcome;
}

/// A missing row counts as deleted only if the stream says so. Otherwise a later event explains it, perhaps a TRUNCATE.
Result<void> TableSync::read_rows(std::span<const std::string> ids, const ChangedRows* changed) {
  if (source_.are_too_many(ids)) {
    HF_CHECK(read_rows(ids.first(ids.size() / 2), changed));
    return read_rows(ids.subspan(ids.size() / 2), changed);
  }
  if (is_copy_due_ && cause_ < Cause::copy) HF_CHECK(TableCopy(*this).run_ahead(ids));
  std::unordered_set<std::string> seen;
  const OnSeen on_seen = [&](const std::string& id) { return seen.insert(id).second; };
  Selection selection = source_.by_rows(0, ids);
  Result<void> outcome = read(selection, on_seen);
  if (is_bad_value(outcome) && ids.size() == 1) {
    // An erasure must wait for this row too, so the state needs its subject.
    selection.failure = outcome.error().what;
    outcome = read(selection, on_seen);
  }
  if (is_bad_value(outcome)) {
    has_retries_ = true;
    if (ids.size() > 1) {
      HF_CHECK(read_rows(ids.first(ids.size() / 2), changed));
      return read_rows(ids.subspan(ids.size() / 2), changed);
    }
    reject_row(state_, source_.tag(), ids.front(), take_attempts(ids.front()),
               {std::string(outcome.error().slug), "", outcome.error().what});
    return {};
  }
  HF_CHECK(outcome);
  for (const std::string& id : ids) {
    if (seen.contains(id)) continue;
    if (changed && changed->at(id)) {
      drop_missing(id);
    } else {
      take_attempts(id);
    }
  }
  return {};
}

/// Finds the rows that joined these before, and those that join them now.
Result<void> TableSync::read_joined(std::size_t table, std::span<const std::string> ids) {
  if (source_.are_too_many(ids)) {
    HF_CHECK(read_joined(table, ids.first(ids.size() / 2)));
    return read_joined(table, ids.subspan(ids.size() / 2));
  }
  for (const std::string& id : ids) state_.wake(source_.link_to(table, id));
  const auto note = [this](const std::string& id) { read_later(id); };
  const Result<void> outcome = source_.read_ids(reader_, source_.by_rows(table, ids), note);
  return is_bad_value(outcome) ? source_.read_ids(reader_, {}, note) : outcome;
}

Result<void> TableSync::apply(const Changes& changes) {
  for (std::size_t table = source_.tables().size(); table-- > 0 && !source_.is_polled();) {
    const auto found = changes.rows.find(source_.tables()[table]->oid);
    if (found == changes.rows.end()) continue;
    begin(Cause::change);
    if (table == 0) former_.note_changes(changes);
    const std::vector<std::string> ids = ids_of(found->second);
    HF_CHECK(table == 0 ? read_rows(ids, &found->second) : read_joined(table, ids));
    former_.end_changes();
  }
  return {};
}

Result<bool> TableSync::retry() {
  if (source_.is_polled()) return false;
  const auto ids = state_.texts("SELECT row FROM retries WHERE collection = ? AND due <= ? ORDER BY due LIMIT 8192",
                                {source_.tag(), now()});
  if (ids.empty()) return false;
  begin(Cause::retry);
  HF_CHECK(read_rows(ids, nullptr));
  return true;
}

Result<void> TableSync::look_for(std::span<const std::string> subjects) {
  begin(Cause::retry);
  std::unordered_set<std::string> seen;
  Result<void> outcome =
      read(source_.by_subjects(subjects), [&](const std::string& id) { return seen.insert(id).second; });
  if (!is_bad_value(outcome)) return outcome;
  if (subjects.size() > 1) {
    HF_CHECK(look_for(subjects.first(subjects.size() / 2)));
    return look_for(subjects.subspan(subjects.size() / 2));
  }
  // Either the id cannot occur in this table, or its row cannot be read. Somebody must decide which.
  People(state_).hold_as_missing(subjects.front());
  return {};
}

Result<bool> TableSync::send_removals() {
  const auto found = state_.rows("SELECT subject, key FROM removals WHERE hold IS NULL AND collection = ? LIMIT 32768",
                                 {source_.tag()});
  if (found.empty()) return false;
  std::vector<RecordName> records;
  for (const State::Row& row : found) {
    // A legal hold keeps what a person has at their erasure, so their records wait for it.
    if (state_.person(row[0].text).stage == Person::Stage::deleted) {
      state_.run("UPDATE removals SET hold = 'person' WHERE subject = ? AND collection = ? AND key = ?",
                 {row[0].text, source_.tag(), row[1].text});
    } else {
      records.push_back({row[0].text, row[1].text});
    }
  }
  // The server rewrites a person's records once for all their removals in one request.
  std::ranges::sort(records, {}, &RecordName::subject);
  HF_TRY(const std::int64_t generation, advance_generation(state_));
  HF_CHECK(check_generation(generation, vault_, source_.collection().name));
  HF_CHECK(vault_.remove(source_.collection(), records,
                         source_.collection().key ? std::vector<std::string>() : source_.stored_fields()));
  for (const RecordName& record : records) {
    for (const char* const statement : {"DELETE FROM removals WHERE subject = ? AND collection = ? AND key = ?",
                                        "DELETE FROM file_copies WHERE subject = ? AND collection = ? AND key = ?"})
      state_.run(statement, {record.subject, source_.tag(), record.key});
  }
  return true;
}

}  // namespace holdfast::mirror
