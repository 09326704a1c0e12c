#include "mirror/state/people.h"

#include <algorithm>

namespace holdfast::mirror {

std::string_view to_string(Leaving leaving) { return leaving == Leaving::deleted ? "deleted" : "requested"; }

void People::admit(const std::string& id, std::int64_t collection) {
  state_.run("INSERT INTO people (subject, collection) VALUES (?, ?)", {id, collection});
  state_.person_changed(id);
}

void People::revive(const std::string& id, std::int64_t collection) {
  state_.run("UPDATE people SET stage = NULL, hold = NULL, collection = ? WHERE subject = ?", {collection, id});
  state_.person_changed(id);
}

void People::set_collection(const std::string& id, std::int64_t collection) {
  state_.run("UPDATE people SET collection = ? WHERE subject = ?", {collection, id});
  state_.person_changed(id);
}

void People::leave_collection(std::int64_t collection) {
  state_.run("UPDATE people SET collection = 0 WHERE collection = ?", {collection});
  state_.people_changed();
}

void People::set_pseudonym(const std::string& id, std::string_view pseudonym) {
  state_.run("UPDATE people SET pseudonym = ? WHERE subject = ?", {or_null(pseudonym), id});
  state_.person_changed(id);
}

void People::forget_pseudonyms() {
  state_.run("UPDATE people SET pseudonym = NULL");
  state_.people_changed();
}

void People::note_deleted(const std::string& id, std::int64_t collection, const std::string& row, bool is_missing) {
  state_.run(R"(
    UPDATE people SET stage = 'deleted', hold = ?1 WHERE subject = ?2 AND collection = ?3 AND stage IS NULL
      AND NOT EXISTS (SELECT 1 FROM rows WHERE subject = ?2 AND collection = ?3 AND key = '' AND row <> ?4))",
             {or_null(is_missing ? "missing" : ""), id, collection, row});
  state_.person_changed(id);
}

void People::add_missing(const std::string& id, std::int64_t collection) {
  state_.run("INSERT INTO people (subject, collection, stage, hold) VALUES (?, ?, 'deleted', 'missing')",
             {id, collection});
  state_.person_changed(id);
}

void People::add_erasing(const std::string& id, std::int64_t collection) {
  state_.run("INSERT INTO people (subject, collection, stage, hold) VALUES (?, ?, 'erasing', 'missing')",
             {id, collection});
  state_.person_changed(id);
}

void People::hold_as_missing(const std::string& id) {
  state_.run("UPDATE people SET hold = 'missing' WHERE subject = ? AND stage = 'deleted' AND hold IS NULL", {id});
}

void People::hold_all_as_missing(std::int64_t collection) {
  state_.run(R"(
    UPDATE removals SET hold = 'missing' WHERE (hold IS NULL OR hold = 'person') AND collection = ?1
      AND subject IN (SELECT subject FROM people WHERE stage = 'deleted' AND hold IS NULL AND collection = ?1))",
             {collection});
  state_.run("UPDATE people SET hold = 'missing' WHERE stage = 'deleted' AND hold IS NULL AND collection = ?",
             {collection});
}

void People::vouch_for_deletion(const std::string& id, std::int64_t collection) {
  state_.run("UPDATE people SET hold = NULL WHERE subject = ? AND collection = ? AND hold = 'missing'",
             {id, collection});
}

void People::begin_erasing(const std::string& id) {
  state_.run("UPDATE people SET stage = 'erasing' WHERE subject = ? AND stage = 'deleted' AND hold = 'approved'", {id});
  state_.person_changed(id);
}

void People::note_request(const std::string& id, UnixMillis deadline) {
  state_.run(R"(
    UPDATE people SET stage = 'requested', hold = NULL, since = ?, deadline = ?, retry_at = 0
    WHERE subject = ? AND stage IS NOT 'requested')",
             {now(), deadline, id});
  state_.person_changed(id);
}

void People::add_approved_request(const std::string& id, std::int64_t collection) {
  state_.run(R"(
    INSERT INTO people (subject, collection, stage, hold, since, retry_at) VALUES (?, ?, 'requested', 'approved', ?, 0))",
             {id, collection, now()});
  state_.person_changed(id);
}

void People::release_hold(const std::string& id) {
  state_.run("UPDATE people SET hold = NULL WHERE subject = ?", {id});
}

void People::note_progress(const std::string& id) {
  state_.run("UPDATE people SET since = ? WHERE subject = ? AND stage = 'requested'", {now(), id});
}

void People::note_hook_result(const std::string& id, const Result<void>& result) {
  state_.run(R"(
    UPDATE people SET problem = ?1, retry_at = iif(?1 IS NULL, NULL, ?2 + min(600000, 1000 + ?2 - since)),
      since = iif(?1 IS NULL, ?2, since) WHERE subject = ?3)",
             {result ? State::Argument() : result.error().what, now(), id});
}

void People::retry_hooks() { state_.run("UPDATE people SET retry_at = 0 WHERE stage = 'requested'"); }

void People::retry_hook(const std::string& id) {
  state_.run("UPDATE people SET retry_at = 0 WHERE stage = 'requested' AND subject = ?", {id});
  state_.run("UPDATE checks SET due = 0 WHERE subject = ?", {id});
}

void People::forget_hook_failures() { state_.run("UPDATE people SET problem = NULL WHERE stage = 'requested'"); }

void People::pause_requests() { state_.run("UPDATE people SET hold = 'requests' WHERE stage = 'requested'"); }

bool People::is_majority_deleted() {
  constexpr const char* kDeleted =
      "SELECT count(*) FROM people WHERE stage = 'deleted' AND hold IS NULL AND collection = ?";
  constexpr const char* kLiving =
      "SELECT count(*) FROM (SELECT 1 FROM people WHERE stage IS NULL AND collection = ? LIMIT ?)";
  const auto tables = state_.rows("SELECT DISTINCT collection FROM people WHERE stage = 'deleted' AND hold IS NULL");
  return std::ranges::any_of(tables, [this](const auto& table) {
    const std::int64_t collection = table[0].number, deleted = state_.value(kDeleted, {collection}).number;
    return deleted >= 3 && deleted > state_.value(kLiving, {collection, deleted}).number;
  });
}

void People::hold_new(Leaving leaving, std::string_view hold) {
  state_.run("UPDATE people SET hold = ? WHERE stage = ? AND hold IS NULL", {hold, to_string(leaving)});
}

void People::approve(Leaving leaving, std::string_view pause) {
  state_.run("UPDATE people SET hold = 'approved' WHERE stage = ? AND hold = ?", {to_string(leaving), pause});
}

void People::approve_missing() {
  state_.run(R"(
    UPDATE people SET hold = 'approved' WHERE stage = 'deleted' AND hold = 'missing'
      AND subject NOT IN (SELECT subject FROM doubts WHERE row IS NOT NULL))");
}

void People::approve_contested() {
  state_.run("UPDATE people SET stage = 'deleted', hold = 'approved' WHERE subject IN contested_people");
  state_.people_changed();
}

void People::forget(const std::string& id) {
  state_.run("DELETE FROM people WHERE subject = ?", {id});
  state_.person_changed(id);
}

}  // namespace holdfast::mirror
