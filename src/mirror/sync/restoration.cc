#include "mirror/sync/restoration.h"

#include "base/plain.h"
#include "mirror/state/people.h"
#include "mirror/sync/identities.h"

namespace holdfast::mirror {

Result<void> Restoration::save_state(const std::string& path) {
  HF_CHECK(state_.copy_to(path));
  // A mirror that has never started knows nobody. It is restored as a new one, which asks about past erasures.
  const char* const mark = state_.setting("position").is_null ? "DELETE FROM settings WHERE name = 'first copy'"
                                                              : "REPLACE INTO settings VALUES ('restoration', 'saved')";
  HF_TRY(Database copy, Database::open(path, mark));
  return copy.purge();
}

void Restoration::begin() {
  const bool is_saved = is_saved_state();
  // What waited for the administrator before does not keep the app closed.
  if (state_.run("INSERT OR IGNORE INTO settings VALUES ('has excused', 1)") > 0) {
    state_.run(R"(
      INSERT OR IGNORE INTO excused SELECT hash FROM returned_people UNION ALL
      SELECT subject FROM checks LEFT JOIN people USING (subject)
      WHERE is_incomplete OR doubt IS NOT NULL OR hold = 'requests' OR subject IN contested_people)");
  }
  Identities(state_).doubt_everybody();
  // A physical backup also brings back those whom the app has deleted.
  state_.run("UPDATE tombstones SET may_return = 0");
  state_.require_all_copies();
  if (state_.setting("repair").is_null) state_.set("repair", "listing");
  if (!is_running()) state_.set("restoration", "database");
  if (!is_saved) return;
  // The vault has moved on since, and another mirror may have acknowledged notices.
  state_.set("restoration", "snapshot");
  state_.set("repair", "asked");
  state_.set("system", "");
  state_.run("DELETE FROM notices");
  for (const auto& check : state_.rows("SELECT subject, collection FROM checks"))
    state_.run("REPLACE INTO recently_erased VALUES (?, ?, 0)", {state_.hash(check[0].text), check[1].number});
  People(state_).forget_hook_failures();
}

void Restoration::erase_again(RowSource& source, SourceRow& row) {
  if (row.is_filtered || row.is_anonymised || state_.person(row.subject).stage != Person::Stage::unknown) return;
  const std::int64_t person = state_.hash(row.subject);
  const State::Value collection =
      state_.value("SELECT collection FROM recently_erased WHERE person = ?1 AND ?1 NOT IN excused", {person});
  const bool is_account = source.mapping().is_people && row.is_live;
  if (collection.is_null) return;
  state_.run("DELETE FROM recently_erased WHERE person = ?", {person});
  if (is_account && !Identities(state_).resembles(source, row)) return;
  state_.run("INSERT OR IGNORE INTO checks (subject, collection, since) VALUES (?, ?, ?)",
             {row.subject, collection.number, now()});
  if (!is_account) return;
  state_.run("DELETE FROM excused WHERE who = ?", {row.subject});
  People(state_).add_approved_request(row.subject, source.tag());
}

std::vector<std::string> Restoration::obstacles() {
  if (!is_running()) return {};
  if (is_saved_state() || !state_.setting("repair").is_null || !state_.setting("copying").is_null)
    return {"the comparison of the restored database with the vault"};
  return awaited_erasures();
}

bool Restoration::open_early() {
  if (!is_running() || !awaited_erasures().empty()) return false;
  if (is_from_snapshot()) state_.set("restoration", "database");
  return true;
}

std::vector<std::string> Restoration::awaited_erasures() {
  std::vector<std::string> out;
  if (const auto count = static_cast<std::uint64_t>(state_.value("SELECT count(*) FROM awaited_checks").number))
    out.push_back(counted(count, "erasure", "erasures") + " to finish in the app");
  if (!state_.value("SELECT 1 FROM returned_people WHERE hash NOT IN excused").is_null)
    out.emplace_back("a decision about rows with erased people's ids (the pause 'returned')");
  return out;
}

void Restoration::end_if_done() {
  if (!is_running() || !obstacles().empty()) return;
  state_.run("DELETE FROM settings WHERE name IN ('restoration', 'has excused')");
  state_.run("DELETE FROM excused");
}

}  // namespace holdfast::mirror
