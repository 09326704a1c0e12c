#include "mirror/sync/former_rows.h"

#include <algorithm>

#include "mirror/state/withheld.h"
#include "mirror/sync/restoration.h"

namespace holdfast::mirror {
namespace {

bool has_open_check(State& state, const std::string& subject) {
  return !state.value("SELECT 1 FROM checks WHERE subject = ?", {subject}).is_null;
}

/// Two people can well have the same setting, but hardly the same sentence.
bool is_phrase(const Cell& cell) {
  return cell.text.size() >= (cell.text.find(' ') == std::string_view::npos ? 32 : 12);
}

}  // namespace

void wake_former_rows(State& state, const std::string& subject) {
  state.run(R"(
    INSERT INTO retries (collection, row, due, attempts) SELECT collection, row, 0, 0
    FROM former_rows JOIN copies USING (collection) WHERE subject = ?
    ON CONFLICT DO UPDATE SET due = 0)",
            {subject});
}

/// Nothing marks the start of an app's deletion. It is taken to include the moves to whoever got the person's last rows
/// of a collection. Before a request to the vault, only moves to a known placeholder count.
void follow_rows_of(State& state, const std::string& subject, UnixMillis erased) {
  wake_former_rows(state, subject);
  state.run(R"(
    DELETE FROM former_rows WHERE subject = ?1 AND owner IS NOT NULL AND at < ?3
      AND NOT EXISTS (SELECT 1 FROM withheld w WHERE w.owner = former_rows.owner)
      AND (?2 OR (collection, owner) NOT IN (
        SELECT collection, owner FROM (SELECT collection, owner, rank() OVER (PARTITION BY collection ORDER BY at DESC) AS place
                                       FROM former_rows WHERE subject = ?1 AND owner IS NOT NULL) WHERE place = 1)))",
            {subject, std::int64_t{state.person(subject).stage == Person::Stage::live}, erased});
  state.run("REPLACE INTO former_rows SELECT subject, collection, row, key, hash, NULL, 0 FROM rows WHERE subject = ?",
            {subject});
}

void expire_former_rows(State& state, UnixMillis current_at) {
  constexpr UnixMillis kWhileRowsRemain = 3'600'000, kAfterLastRow = 86'400'000;
  state.run(R"(
    DELETE FROM former_rows AS f WHERE at < ?1 AND subject NOT IN (SELECT subject FROM checks)
      AND subject NOT IN (SELECT subject FROM people WHERE stage IS NOT NULL)
      AND (at < ?2 OR EXISTS (SELECT 1 FROM rows r WHERE r.subject = f.subject AND r.collection = f.collection)))",
            {current_at - kWhileRowsRemain, current_at - kAfterLastRow});
  expire_unfollowed_rows(state, current_at - kAfterLastRow);
}

const Column* owner_column(const CollectionMapping& mapped, const Table& table) {
  const auto found =
      std::ranges::find_if(table.columns, [&](const Column& column) { return is_column(mapped.subject, column); });
  return mapped.is_people || found == table.columns.end() || found->is_generated ? nullptr : &*found;
}

FormerRows::FormerRows(State& state, const RowSource& source)
    : state_(state), source_(source), has_own_key_(has_own_key(source.mapping())), unfollowed_(state, source.tag()) {
  // The header has the fields that have a cell, in their order.
  const std::string names = source.header().substr(0, source.header().find('\n')) + ",";
  for (const agreement::Field& field : source.collection().fields) {
    if (field.name != source.collection().key && names.find("," + field.name + ",") != std::string::npos)
      values_.push_back({&field, {}});
  }
}

void FormerRows::begin(Read read) {
  const std::int64_t tag = source_.tag();
  was_copied_ = !state_.value("SELECT last_basis FROM copies WHERE collection = ?", {tag}).is_null;
  needs_arrivals_ = source_.is_polled() && was_copied_;
  unfollowed_.begin();
  // Without a key of its own, a polled row that moves and changes looks like a new one.
  if (source_.is_polled() && !has_own_key_) unfollowed_.note_one_step();
  read_ = read;
  begun_ = now();
  has_former_ = !state_.value("SELECT 1 FROM former_rows WHERE collection = ? LIMIT 1", {tag}).is_null;
  has_withheld_ = !state_.value("SELECT 1 FROM withheld WHERE collection = ? LIMIT 1", {tag}).is_null;
}

/// A check that looked at other rows proves nothing.
void FormerRows::reopen_check(const std::string& subject) {
  state_.run("UPDATE checks SET outcome = NULL, started = NULL, due = 0 WHERE subject = ?", {subject});
}

void FormerRows::add(const std::string& subject, const std::string& id, State::Argument key, State::Argument owner) {
  const Person& person = state_.person(subject);
  const bool is_live = person.stage == Person::Stage::live;
  // Without a restore, somebody whom a copy has not found was deleted during a gap in the stream.
  const bool is_unsure = person.doubt == Person::Doubt::contested ||
                         (person.doubt == Person::Doubt::unseen && Restoration(state_).is_running());
  if (subject.empty() || is_unsure || (is_live && read_ == Read::new_mapping)) return;
  if (person.stage == Person::Stage::unknown && !has_open_check(state_, subject)) return;
  has_former_ = true;
  unfollowed_.note_followed(id);
  const bool is_new = state_.run("INSERT OR IGNORE INTO former_rows VALUES (?, ?, ?, ?, NULL, ?, ?)",
                                 {subject, source_.tag(), id, key, owner, begun_}) > 0;
  if (is_new && !is_live) reopen_check(subject);
}

void FormerRows::note_changes(const Changes& changes) {
  const Table& table = *source_.tables().front();
  const Column* const owner = owner_column(source_.mapping(), table);
  if (changes.transactions.size() == 1) unfollowed_.note_one_step();
  std::vector<Cell> old_key;
  for (const Renaming& each : changes.renamed) {
    if (each.table != table.oid) continue;
    for (const std::string& subject : state_.texts(R"(
           SELECT subject FROM rows WHERE collection = ?1 AND row = ?2 UNION
           SELECT subject FROM former_rows WHERE collection = ?1 AND row = ?2)",
                                                   {source_.tag(), each.before}))
      add(subject, each.after);
    if (std::string id = each.before; owner && split_copy_line(id, old_key) && old_key.size() == table.key.size()) {
      for (std::size_t i = 0; i < old_key.size(); ++i) {
        if (table.key[i].number == owner->number) add(std::string(old_key[i].text), each.after);
      }
    }
    state_.run("UPDATE OR REPLACE withheld SET row = ? WHERE collection = ? AND row = ?",
               {state_.hash(each.after), source_.tag(), state_.hash(each.before)});
  }
  const auto versions = changes.versions.find(table.oid);
  if (!owner || versions == changes.versions.end()) return;
  const std::vector<Column>& columns = changes.columns->at(table.oid);
  const auto cell = [&](const importer::postgres::Row& version, const Column& column) {
    const auto place = std::ranges::find(columns, column.number, &Column::number) - columns.begin();
    return version.at(static_cast<std::size_t>(place)).value_or("");
  };
  for (const auto& version : versions->second) {
    std::string id;
    for (const Column& column : table.key) append_to_row_id(id, &column == &table.key.front(), cell(version, column));
    std::string subject = cell(version, *owner);
    if (const auto known = streamed_owners_.find(id); known == streamed_owners_.end() || known->second != subject)
      streamed_owners_.emplace(std::move(id), std::move(subject));
  }
}

/// What a polled row keeps when it moves. The hash covers the key and the fields.
std::string FormerRows::mark_of(const std::string& key, std::int64_t hash) const {
  return has_own_key_ ? key : std::to_string(hash);
}

void FormerRows::end_poll() { state_.run("DELETE FROM arrivals WHERE collection = ?", {source_.tag()}); }

void FormerRows::note_arrival(const SourceRow& row, std::int64_t hash) {
  bool is_distinctive = std::ranges::any_of(row.distinctive, [](const Cell& cell) { return !cell.text.empty(); });
  for (std::size_t i = 0; i < values_.size(); ++i)
    is_distinctive = is_distinctive || (is_text(values_[i].field->type) && is_phrase(row.cells[i + 1]));
  if (!has_own_key_ && !is_distinctive) return;
  state_.run("REPLACE INTO arrivals VALUES (?, ?, ?, ?)",
             {source_.tag(), mark_of(row.key, hash), row.id, state_.hash(row.subject)});
  for (const std::string& subject : state_.texts("SELECT subject FROM former_rows INDEXED BY former_keys WHERE "
                                                 "collection = ? AND key = ? AND (? OR hash = ?)",
                                                 {source_.tag(), row.key, std::int64_t{has_own_key_}, hash}))
    add(subject, row.id, row.key);
}

void FormerRows::note_dropped(const std::string& id) {
  const std::int64_t tag = source_.tag();
  if (!source_.is_polled()) {
    unfollowed_.note_dropped(id);
    // The app may give the id to a new row. If the row itself returns, its record's name still finds it.
    if (read_ != Read::continuous && has_withheld_)
      state_.run("UPDATE OR REPLACE withheld SET row = record WHERE collection = ? AND row = ?",
                 {tag, state_.hash(id)});
    if (read_ != Read::continuous || source_.mapping().is_people) return;
    if (has_former_) state_.run("DELETE FROM former_rows WHERE collection = ? AND row = ?", {tag, id});
    if (has_withheld_) release(state_.hash(id));
    return;
  }
  if (!needs_arrivals_) return;
  for (const auto& old : state_.rows(
           "SELECT subject, key, hash FROM rows WHERE collection = ? AND row = ? AND key IS NOT NULL", {tag, id})) {
    const auto arrivals = state_.rows("SELECT row, owner FROM arrivals WHERE collection = ? AND mark = ?",
                                      {tag, mark_of(old[1].text, old[2].number)});
    for (const auto& arrival : arrivals) add(old[0].text, arrival[0].text, old[1].text, arrival[1].number);
    if (arrivals.empty()) unfollowed_.note_dropped(id);
    // A poll does not read the rows of nobody, so the check must look for this key.
    if (arrivals.empty() && has_own_key_) add(old[0].text, id, old[1].text, state_.hash(""));
  }
}

/// True if the app has only changed the person's id, so that their own row has moved too.
bool FormerRows::is_same_person(const std::string& subject, const std::string& owner) {
  constexpr const char* kMoved = "SELECT 1 FROM former_rows WHERE subject = ? AND collection = ? AND owner = ?";
  const Person& person = state_.person(owner);
  return person.has_records() && !state_.value(kMoved, {subject, person.collection, state_.hash(owner)}).is_null;
}

/// Updates the row's moves. Returns a former owner who is deleted or erased; empty if there is none.
std::string FormerRows::find_leaving_owner(const SourceRow& row) {
  const std::int64_t tag = source_.tag();
  std::string out;
  for (const std::string& subject :
       state_.texts("SELECT subject FROM former_rows WHERE collection = ? AND row = ?", {tag, row.id})) {
    const Person person = state_.person(subject);
    const bool is_live = person.stage == Person::Stage::live;
    if (subject == row.subject) {
      if (is_live)
        state_.run("DELETE FROM former_rows WHERE subject = ? AND collection = ? AND row = ?", {subject, tag, row.id});
      continue;
    }
    state_.run("UPDATE former_rows SET owner = ? WHERE subject = ? AND collection = ? AND row = ?",
               {state_.hash(row.subject), subject, tag, row.id});
    if (is_live || person.doubt != Person::Doubt::none || source_.mapping().is_people) continue;
    if (!is_same_person(subject, row.subject)) {
      if (out.empty() || has_open_check(state_, subject)) out = subject;
      continue;
    }
    state_.run("DELETE FROM former_rows WHERE subject = ? AND collection = ? AND row = ?", {subject, tag, row.id});
    state_.run("DELETE FROM former_rows INDEXED BY former_keys WHERE subject = ? AND collection = ? AND key = ?",
               {subject, tag, row.key});
    if (state_.run("DELETE FROM withheld WHERE collection = ? AND row = ? AND person = ?",
                   {tag, state_.hash(row.id), state_.hash(subject)}) > 0)
      state_.set("withheld", "changed");
    reopen_check(subject);
  }
  return out;
}

bool FormerRows::keeps_content(const SourceRow& row) {
  if (row.is_anonymised) return false;
  if (!row.is_live || !row.failure.empty()) return true;  // Its fields were not read.
  for (std::size_t i = 0; i < row.files.size(); ++i) {
    if (!row.files[i].is_null && source_.copies(source_.mapping().files[i])) return true;
  }
  for (std::size_t i = 0; i < values_.size(); ++i)
    values_[i].text = row.cells[i + 1].is_null ? "" : row.cells[i + 1].text;
  return has_content(source_.mapping(), row.key, values_);
}

void FormerRows::note_new(const SourceRow& row) {
  const CollectionMapping& mapped = source_.mapping();
  if (!was_copied_ || read_ == Read::new_mapping || mapped.is_people || mapped.after_erasure != AfterErasure::removed ||
      !row.is_live || !unfollowed_.watches(row.subject) || !keeps_content(row))
    return;
  if (!has_former_ ||
      state_.value("SELECT 1 FROM former_rows WHERE collection = ? AND row = ?", {source_.tag(), row.id}).is_null)
    unfollowed_.note_new(row.id, row.subject);
}

void FormerRows::release(std::int64_t row) {
  if (state_.run("DELETE FROM withheld WHERE collection = ? AND row = ?", {source_.tag(), row}) > 0)
    state_.set("withheld", "changed");
}

bool FormerRows::withholds(const SourceRow& row, const std::string& last_owner) {
  if (!last_owner.empty() && last_owner != row.subject) add(last_owner, row.id);
  for (auto [each, end] = streamed_owners_.equal_range(row.id); each != end; ++each) {
    if (each->second != row.subject) add(each->second, row.id);
  }
  if (!source_.mapping().is_people && !state_.person(row.subject).has_records()) add(row.subject, row.id, row.key);
  const std::string leaving = has_former_ ? find_leaving_owner(row) : "";
  if (leaving.empty() && !has_withheld_) return false;

  // A polled row's own key stays the same under every owner.
  const std::int64_t tag = source_.tag(), id = state_.hash(source_.is_polled() && has_own_key_ ? row.key : row.id);
  const std::int64_t record = state_.hash(withheld_name(tag, row.subject, row.key));
  const auto known = state_.rows(R"(
    SELECT row, record, person FROM withheld WHERE collection = ?1 AND row = ?2 UNION ALL
    SELECT row, record, person FROM withheld WHERE record = ?3 AND (?4 OR row = record) LIMIT 1)",
                                 {tag, id, record, std::int64_t{read_ != Read::continuous}});
  if (leaving.empty() && known.empty()) return false;
  const std::int64_t owner = state_.hash(row.subject),
                     person = known.empty() ? state_.hash(leaving) : known[0][2].number;
  // A dump has brought the erased person back, and the app may hand the row over again.
  if (!known.empty() && person == owner && !state_.person(row.subject).has_records()) return true;
  const bool is_other_row = leaving.empty() && read_ != Read::continuous && known[0][1].number != record;
  const bool is_withheld = source_.mapping().after_erasure != AfterErasure::handed_over && !is_other_row &&
                           person != owner && keeps_content(row);
  if (!known.empty()) {
    if (is_withheld && known[0][0].number == id && known[0][1].number == record) return true;
    release(known[0][0].number);
  }
  // A deletion that waits for confirmation can still be undone.
  if (!is_withheld || (known.empty() && !has_open_check(state_, leaving))) return is_withheld;
  state_.run("REPLACE INTO withheld VALUES (?, ?, ?, ?, ?)",
             {record, tag, id, row.subject.empty() ? State::Argument() : owner, person});
  state_.set("withheld", "changed");
  return has_withheld_ = true;
}

}  // namespace holdfast::mirror
