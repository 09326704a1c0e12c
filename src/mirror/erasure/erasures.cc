#include "mirror/erasure/erasures.h"

#include <algorithm>

#include "mirror/erasure/erase_hook.h"
#include "mirror/sync/identities.h"
#include "mirror/sync/restoration.h"

namespace holdfast::mirror {

/// The new erasures of a stage proceed or wait together, so that no part of a burst slips through.
void Erasures::approve(Leaving leaving, std::string_view pause) {
  constexpr UnixMillis kHour = 3'600'000;
  const std::string_view stage = to_string(leaving);
  const std::int64_t count =
      state_.value("SELECT count(*) FROM people WHERE stage = ? AND hold IS NULL", {stage}).number;
  if (count == 0) return;
  state_.run("DELETE FROM approvals WHERE at < ?", {now() - kHour});
  const bool is_burst = count + state_.value("SELECT sum(count) FROM approvals WHERE stage = ?", {stage}).number >
                            mapping_.erasures_per_hour ||
                        (leaving == Leaving::deleted && People(state_).is_majority_deleted());
  People(state_).hold_new(leaving, is_burst ? pause : "approved");
  if (!is_burst) state_.run("INSERT INTO approvals VALUES (?, ?, ?)", {stage, now(), count});
}

/// The erasures since a snapshot arrive together, which is no sign of an accident.
void Erasures::approve_requests() {
  if (Restoration(state_).is_from_snapshot()) People(state_).hold_new(Leaving::requested, "approved");
  approve(Leaving::requested, "requests");
}

bool Erasures::has_deleted_people() {
  return !state_
              .value(
                  "SELECT 1 FROM people WHERE stage = 'deleted' AND hold IS NULL UNION ALL "
                  "SELECT 1 FROM people WHERE stage = 'deleted' AND hold = 'approved' LIMIT 1")
              .is_null;
}

/// True if a call to the app may have caused changes after `current_at`: it is running or has just ended, the person's
/// row has just gone, or a background job may be working towards that row.
bool Erasures::is_app_erasing(UnixMillis current_at) {
  static constexpr UnixMillis kBackgroundJob = 600'000;
  constexpr const char* kCalls = R"(
    SELECT 1 FROM people WHERE stage = 'requested' AND hold = 'approved' AND collection = ?1
      AND subject NOT IN (SELECT subject FROM doubts)
      AND (retry_at <= ?2 OR since >= ?3 OR problem IS NOT NULL AND ?4 >= ?3 OR
           since >= ?3 - ?5 AND EXISTS (SELECT 1 FROM rows WHERE rows.subject = people.subject AND collection = ?1)) LIMIT 1)";
  return std::ranges::any_of(mapping_.people(), [&](const CollectionMapping& people) {
    const std::int64_t tag = agreement::tag_of(people.name);
    return people.erase.calls_app() &&
           !state_.value(kCalls, {tag, now(), current_at, hook_ended_at_, kBackgroundJob}).is_null;
  });
}

Result<void> Erasures::erase_deleted(std::deque<TableSync>& tables, UnixMillis current_at,
                                     const std::function<Result<void>()>& check) {
  constexpr const char* kPage =
      "SELECT subject FROM people WHERE stage = 'deleted' AND hold IS ? AND subject > ? ORDER BY subject LIMIT 1000";
  std::map<std::int64_t, std::string> prefixes;
  for (const TableSync& table : tables) prefixes[table.source().tag()] = table.source().mapping().id_prefix;
  // Rows are read ahead of the stream, so a person may have moved to a row whose change has not arrived.
  const auto look_for = [&](const std::vector<std::string>& ids) -> Result<void> {
    for (TableSync& table : tables) {
      if (!table.source().mapping().is_people) continue;
      std::vector<std::string> own = ids;
      // Two tables with the same prefix share their ids, as a table and its archive do.
      std::erase_if(own, [&](const std::string& id) {
        return prefixes[state_.person(id).collection] != table.source().mapping().id_prefix;
      });
      if (!own.empty()) HF_CHECK(table.look_for(own));
    }
    return {};
  };
  for (auto ids = state_.texts(kPage, {{}, ""}); !ids.empty(); ids = state_.texts(kPage, {{}, ids.back()}))
    HF_CHECK(look_for(ids));
  HF_CHECK(check());
  if (is_app_erasing(current_at)) People(state_).hold_new(Leaving::deleted, "bystanders");
  approve(Leaving::deleted, "deletions");
  const auto approved = state_.texts(kPage, {"approved", ""});
  HF_CHECK(look_for(approved));
  for (const std::string& id : approved) People(state_).begin_erasing(id);
  return finish_erasing();
}

/// The person's notices wait until the check of what the app still has of them ends.
void Erasures::begin_check(const std::string& id, UnixMillis erased) {
  constexpr const char* kBegin =
      "INSERT OR IGNORE INTO checks (subject, collection, since) SELECT subject, collection, ? FROM people WHERE "
      "subject = ?";
  if (state_.run(kBegin, {now(), id}) > 0) follow_rows_of(state_, id, erased);
  for (const CollectionMapping& mapped : mapping_.collections) {
    if (mapped.joins.empty()) continue;
    state_.run(
        "INSERT OR IGNORE INTO joined_rows SELECT subject, collection, row FROM rows WHERE subject = ? AND collection "
        "= ?",
        {id, std::int64_t{agreement::tag_of(mapped.name)}});
  }
}

Result<void> Erasures::finish_erasing() {
  while (true) {
    const auto ids = state_.texts("SELECT subject FROM people WHERE stage = 'erasing' LIMIT 1000");
    if (ids.empty()) return {};
    // The erasure causes a notice, which the mirror must recognise as its own.
    HF_CHECK(register_people(state_, vault_, mapping_.collections.front().name, ids));
    HF_CHECK(state_.commit());
    HF_CHECK(vault_.erase(ids));
    for (const std::string& id : ids) {
      state_.run("INSERT OR IGNORE INTO tombstones VALUES (?, 1)", {state_.hash(id)});
      if (state_.person(id).doubt == Person::Doubt::contested) {
        // What the app has under this id is another person's, who now gets a subject of their own.
        state_.run("REPLACE INTO tombstones VALUES (?, 1)", {state_.hash(id)});
        state_.end_check(id, "not-checked");
      } else {
        begin_check(id, now());
        // Their rows may have moved while their id was in doubt.
        if (state_.person(id).doubt != Person::Doubt::none) state_.set("rows known since", now());
      }
      state_.forget(id);
    }
    HF_CHECK(state_.purge());
  }
}

Result<void> Erasures::adopt_records(const RowSource& source, const std::function<Result<void>()>& between_pages) {
  const bool is_shared = source.collection().depositors.size() > 1;
  // After a restore of the app, the vault is the newer side, so nothing goes from it without confirmation.
  const bool is_vault_newer = Restoration(state_).is_from_snapshot();
  const bool was_copied =
      !Restoration(state_).is_running() &&
      !state_
           .value("SELECT last_basis FROM copies JOIN rows USING (collection) WHERE collection = ? LIMIT 1",
                  {source.tag()})
           .is_null;
  std::set<std::string> requested;
  const auto adopt = [&](const ListedRecord& record) -> Result<void> {
    const std::string& id = record.subject;
    const Person::Stage stage = state_.person(id).stage;
    if (stage == Person::Stage::erased && !is_vault_newer) requested.insert(id);
    if (stage == Person::Stage::erased && is_vault_newer && source.mapping().is_people)
      Identities(state_).note_successor(source, id);
    if (stage == Person::Stage::erased) return {};
    // The vault's record supplies the fingerprints that the state lacks.
    if (source.mapping().is_people && state_.person(id).doubt != Person::Doubt::none &&
        state_.value("SELECT 1 FROM fingerprints WHERE person = ?", {state_.hash(id)}).is_null)
      Identities(state_).doubt(source, record);
    if (stage == Person::Stage::unknown && source.mapping().is_people) {
      // In a shared collection, another depositor may have created them.
      const bool was_erased = !state_.value("SELECT 1 FROM tombstones WHERE hash = ?", {state_.hash(id)}).is_null;
      if (is_shared && !was_erased && is_vault_newer) Identities(state_).note_unclaimed(source, record);
      if (is_shared && !was_erased) return {};
      const bool erases = was_erased && !is_shared && !is_vault_newer;
      if (!erases) Identities(state_).doubt(source, record);
      erases ? People(state_).add_erasing(id, source.tag()) : People(state_).add_missing(id, source.tag());
      state_.wake(id);
    }
    if (is_shared) return {};
    Identities(state_).claim(id);
    state_.run(
        "INSERT OR IGNORE INTO removals SELECT ?1, ?2, ?3, NULL, ?4 WHERE NOT EXISTS "
        "(SELECT 1 FROM rows WHERE subject = ?1 AND collection = ?2 AND key = ?3)",
        {id, source.tag(), record.key, or_null(was_copied && stage == Person::Stage::live ? "" : "missing")});
    return {};
  };
  HF_CHECK(vault_.list(source.collection().name, true, adopt, between_pages));
  HF_CHECK(state_.commit());
  // An id whose erasure has ended meanwhile may belong to a new account.
  std::erase_if(requested, [this](const std::string& id) { return state_.person(id).has_records(); });
  HF_CHECK(vault_.erase(std::vector(requested.begin(), requested.end())));
  return finish_erasing();
}

void Erasures::note_request(const std::string& id, UnixMillis erased, UnixMillis due) {
  begin_check(id, erased);
  state_.run("UPDATE checks SET deadline = ? WHERE subject = ?", {due, id});
  if (state_.person(id).stage == Person::Stage::unknown) return;  // The mirror has erased them itself.
  state_.run("DELETE FROM file_copies WHERE subject = ?", {id});
  People(state_).note_request(id, due);
  state_.run("REPLACE INTO tombstones VALUES (?, 0)", {state_.hash(id)});
  state_.run("DELETE FROM removals WHERE subject = ?", {id});
  state_.run("UPDATE rows SET key = NULL, hash = 0 WHERE subject = ?", {id});
  state_.run("REPLACE INTO retries SELECT collection, row, 0, 0, NULL, NULL FROM rows WHERE subject = ?", {id});
  state_.wake(id);
}

Result<void> Erasures::receive_notices(const std::function<Result<void>()>& check) {
  while (true) {
    auto notices = vault_.notices(state_.value("SELECT max(number) FROM notices").number);
    HF_CHECK(check());
    if (!notices) return std::unexpected<Error>(std::move(notices).error());
    if (notices->empty()) break;
    for (const Notice& notice : *notices) {
      const auto known = state_.texts("SELECT subject FROM pseudonyms WHERE pseudonym = ?", {notice.pseudonym});
      const bool is_unknown = known.empty() && !notice.pseudonym.empty();
      state_.run("INSERT INTO notices VALUES (?, ?, ?)",
                 {notice.number, or_null(notice.pseudonym), or_null(is_unknown ? "strangers" : "")});
      if (notice.number > state_.setting("last notice").number) state_.set("last notice", notice.number);
      if (!known.empty() && !known.front().empty()) note_request(known.front(), notice.erased, notice.due);
    }
    HF_CHECK(state_.commit());
  }
  approve_requests();
  return {};
}

Result<void> Erasures::find_past_requests(std::chrono::milliseconds erase_within) {
  constexpr const char* kPage = R"(
    SELECT pseudonym FROM pseudonyms WHERE pseudonym > ? AND +subject IS NOT NULL
      AND pseudonym NOT IN (SELECT pseudonym FROM notices WHERE pseudonym IS NOT NULL) ORDER BY pseudonym LIMIT 8192)";
  for (auto page = state_.texts(kPage, {""}); !page.empty(); page = state_.texts(kPage, {page.back()})) {
    HF_TRY(const auto erased, vault_.erased_among(mapping_.collections.front().name, page));
    for (const auto& [pseudonym, at] : erased) {
      const std::string id = state_.value("SELECT subject FROM pseudonyms WHERE pseudonym = ?", {pseudonym}).text;
      note_request(id, at, at + erase_within.count());
      if (!Restoration(state_).is_from_snapshot()) continue;
      // The notice is acknowledged, so whatever held this erasure up has been decided.
      state_.run("DELETE FROM excused WHERE who = ?", {id});
      People(state_).release_hold(id);
    }
  }
  approve_requests();
  return state_.commit();
}

Result<void> Erasures::run_hooks(UnixMillis files_known_at) {
  if (hook_.valid()) {
    if (hook_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return {};
    const std::vector<Result<void>> results = hook_.get();
    hook_ended_at_ = now();
    for (std::size_t i = 0; i < results.size(); ++i) {
      People(state_).note_hook_result(in_hook_[i], results[i]);
      state_.run("UPDATE checks SET due = 0 WHERE subject = ?", {in_hook_[i]});
    }
    in_hook_.clear();
    HF_CHECK(state_.commit());
  }
  for (const CollectionMapping& people : mapping_.people()) {
    // If the mapping's prefix has changed, the rest of an old id may be somebody else's.
    std::vector<std::string> ids = state_.texts(
        "SELECT subject FROM people WHERE stage = 'requested' AND hold = 'approved' AND collection = ? "
        "AND retry_at <= ? AND instr(subject, ?) = 1 AND since < ? AND subject NOT IN (SELECT subject FROM doubts) "
        "ORDER BY retry_at, subject LIMIT 1000",
        {std::int64_t{agreement::tag_of(people.name)}, now(), people.id_prefix, files_known_at});
    if (ids.empty()) continue;
    HF_CHECK(state_.commit());
    in_hook_ = ids;
    for (std::string& id : ids) id.erase(0, people.id_prefix.size());
    hook_ = std::async(std::launch::async, run_hook, std::cref(mapping_), std::cref(people), std::move(ids));
    break;
  }
  return {};
}

std::vector<std::string> Erasures::requests_since(UnixMillis time) {
  return state_.texts("SELECT subject FROM people WHERE stage = 'requested' AND retry_at = 0 AND since >= ?", {time});
}

}  // namespace holdfast::mirror
