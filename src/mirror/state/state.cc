#include "mirror/state/state.h"

#include <sodium.h>

#include "base/hash.h"
#include "mirror/state/people.h"

namespace holdfast::mirror {
namespace {

/// A collection is named by its tag, and a row by its replica identity. A `hold` names the pause that something waits
/// for (status.h).
constexpr const char* kSchema = R"(
  CREATE TABLE IF NOT EXISTS settings (name TEXT PRIMARY KEY, value) WITHOUT ROWID;
  -- What each collection's last complete copy depended on, how it named rows, and the table's columns at the first one.
  -- `basis` is NULL while another copy is due.
  CREATE TABLE IF NOT EXISTS copies (collection INTEGER PRIMARY KEY, basis INT, identity TEXT, columns TEXT, last_basis INT);

  -- A row without a key has no record. The hash is of what was sent, or 0 if the vault may have something else.
  CREATE TABLE IF NOT EXISTS rows (collection INT, row TEXT, subject TEXT, key TEXT, hash INT,
    PRIMARY KEY (collection, row)) WITHOUT ROWID;
  CREATE UNIQUE INDEX IF NOT EXISTS records ON rows (subject, collection, key);
  -- The rows that a running poll has met.
  CREATE TABLE IF NOT EXISTS seen (row TEXT PRIMARY KEY) WITHOUT ROWID;
  -- What a poll of MySQL compares with (checksums.h). `name` is the hash of `row`.
  CREATE TABLE IF NOT EXISTS checksums (collection INT, bucket INT, name INT, hash INT, row TEXT,
    PRIMARY KEY (collection, bucket, name)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS distrusted_checksums ON checksums (collection) WHERE hash = -2;
  CREATE TABLE IF NOT EXISTS met_rows (bucket INT, name INT, PRIMARY KEY (bucket, name)) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS dropped_rows (collection INT, name INT, PRIMARY KEY (collection, name)) WITHOUT ROWID;
  -- The rows that a copy has yet to read, a line each. `people` numbers a range of people (table_copy.h).
  CREATE TABLE IF NOT EXISTS copy_queue (collection INT, people INT, ids TEXT);
  CREATE INDEX IF NOT EXISTS copy_order ON copy_queue (collection, people);
  -- A row depends on joined rows, on the people whom it references, and on its own person while they are unknown.
  CREATE TABLE IF NOT EXISTS links (collection INT, row TEXT, target INT, PRIMARY KEY (collection, row, target)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS dependents ON links (target);
  -- Rows to read again. Those with a code were rejected.
  CREATE TABLE IF NOT EXISTS retries (collection INT, row TEXT, due INT, attempts INT, code TEXT, detail TEXT,
    PRIMARY KEY (collection, row)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS due_retries ON retries (collection, due);
  CREATE INDEX IF NOT EXISTS rejections ON retries (code) WHERE code IS NOT NULL;
  -- Records without a row. `row` is set while the stream may still deliver the deletion that a scan has found.
  CREATE TABLE IF NOT EXISTS removals (subject TEXT, collection INT, key TEXT, row TEXT, hold TEXT,
    PRIMARY KEY (subject, collection, key)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS held_removals ON removals (hold, collection, row);

  -- The stage is NULL for a live person. The app has 'deleted' them, the mirror is 'erasing' them in the vault, or
  -- they 'requested' it there. An erasure proceeds once its hold is 'approved'. `since` is the time of its last step.
  CREATE TABLE IF NOT EXISTS people (subject TEXT PRIMARY KEY, collection INT, pseudonym TEXT, stage TEXT, hold TEXT,
    since INT, deadline INT, retry_at INT, problem TEXT) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS leaving ON people (stage, hold) WHERE stage IS NOT NULL;
  -- A restore can bring back an earlier pseudonym or notice, so these stay. The subject goes when an erasure is done.
  CREATE TABLE IF NOT EXISTS pseudonyms (pseudonym TEXT UNIQUE, subject TEXT);
  CREATE INDEX IF NOT EXISTS pseudonyms_by_subject ON pseudonyms (subject);
  -- The hashes of erased ids. Somebody whom the app deleted may return, unless the app's database was replaced.
  CREATE TABLE IF NOT EXISTS tombstones (hash INTEGER PRIMARY KEY, may_return INT);
  -- The pseudonym is NULL if the notice asks for nothing. The hold is 'reported' once the log has it as incomplete.
  CREATE TABLE IF NOT EXISTS notices (number INTEGER PRIMARY KEY, pseudonym TEXT, hold TEXT);
  -- The erasures of the last hour that nobody had to confirm.
  CREATE TABLE IF NOT EXISTS approvals (stage TEXT, at INT, count INT);

  -- Files' locations, and without a store values and names (traces.h). A file's `origin` is the hash of the mapping's definition.
  CREATE TABLE IF NOT EXISTS traces (position INTEGER PRIMARY KEY AUTOINCREMENT, subject TEXT, hash INT, origin INT, store TEXT,
    sealed TEXT, UNIQUE (subject, hash, origin));
  CREATE INDEX IF NOT EXISTS traces_by_origin ON traces (origin) WHERE store IS NOT NULL;
  -- The erasures that are not acknowledged, with the last inspection of each (checks.h). `remains` and `residue` are JSON.
  CREATE TABLE IF NOT EXISTS checks (subject TEXT PRIMARY KEY, collection INT, since INT, deadline INT, due INT DEFAULT 0,
    started INT, ended INT, deleted_at INT, is_incomplete INT DEFAULT 0, is_waived INT DEFAULT 0,
    outcome TEXT, failure TEXT, doubt TEXT, remains TEXT, residue TEXT) WITHOUT ROWID;
  -- Rows that were a person's through a join. Once the joined row is gone, the database no longer shows that.
  CREATE TABLE IF NOT EXISTS joined_rows (subject TEXT, collection INT, row TEXT, PRIMARY KEY (subject, collection, row)) WITHOUT ROWID;
  -- The rows that a person had when their erasure began, or that have left them lately (former_rows.h). `owner` is the hash
  -- of the next owner's id, and NULL while the row has not moved.
  CREATE TABLE IF NOT EXISTS former_rows (subject TEXT, collection INT, row TEXT, key TEXT, hash INT, owner INT, at INT,
    PRIMARY KEY (subject, collection, row)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS former_owners ON former_rows (collection, row);
  CREATE INDEX IF NOT EXISTS former_keys ON former_rows (collection, key) WHERE key IS NOT NULL;
  -- The rows that are new in the running poll.
  CREATE TABLE IF NOT EXISTS arrivals (collection INT, mark TEXT, row TEXT, owner INT, PRIMARY KEY (collection, mark, row)) WITHOUT ROWID;
  -- The records that stay out of the vault, because they have an erased person's content. All but `collection` are hashes.
  CREATE TABLE IF NOT EXISTS withheld (record INT, collection INT, row INT, owner INT, person INT,
    PRIMARY KEY (collection, row)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS withheld_records ON withheld (record);
  CREATE INDEX IF NOT EXISTS placeholder_users ON withheld (owner);
  -- New rows that may have somebody's content (unfollowed_rows.h). `person` is 0 if it may be anybody's. They are hashes.
  CREATE TABLE IF NOT EXISTS unfollowed (person INT, collection INT, row INT, owner INT, at INT,
    PRIMARY KEY (person, collection, row)) WITHOUT ROWID;
  -- Rows under the ids of people whose erasure has ended (leftovers.h).
  CREATE TABLE IF NOT EXISTS leftovers (collection INT, row TEXT, PRIMARY KEY (collection, row)) WITHOUT ROWID;
  -- How many ended checks each gap has lowered.
  CREATE TABLE IF NOT EXISTS gaps (reason TEXT PRIMARY KEY, count INT) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS outcomes (pseudonym TEXT PRIMARY KEY, outcome TEXT) WITHOUT ROWID;
  -- The ended checks by outcome, and their residue by table and column.
  CREATE TABLE IF NOT EXISTS tallies (name TEXT, part TEXT, count INT, PRIMARY KEY (name, part)) WITHOUT ROWID;
  -- `due` is NULL while the vault's copy is current (file_copies.h).
  CREATE TABLE IF NOT EXISTS file_copies (id INTEGER PRIMARY KEY AUTOINCREMENT, subject TEXT, collection INT, key TEXT, field TEXT,
    hash INT, sealed TEXT, tag TEXT, due INT DEFAULT 0, attempts INT DEFAULT 0, problem TEXT, UNIQUE (subject, collection, key, field));
  CREATE INDEX IF NOT EXISTS due_file_copies ON file_copies (due) WHERE due IS NOT NULL;
  CREATE INDEX IF NOT EXISTS failed_file_copies ON file_copies (problem) WHERE problem IS NOT NULL;

  -- Hashes by which a person's row is recognised (identities.h). `person` is the hash of their id.
  CREATE TABLE IF NOT EXISTS fingerprints (person INT, hash INT, until INT, PRIMARY KEY (person, hash)) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS shared_fingerprints ON fingerprints (hash);
  CREATE INDEX IF NOT EXISTS expiring_fingerprints ON fingerprints (until) WHERE until IS NOT NULL;
  CREATE TABLE IF NOT EXISTS recently_erased (person INTEGER PRIMARY KEY, collection INT, until INT);
  -- `row` has the id, but does not resemble the person. `is_same` is the administrator's confirmation.
  CREATE TABLE IF NOT EXISTS doubts (subject TEXT PRIMARY KEY, collection INT, row TEXT, is_same INT DEFAULT 0) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS contests ON doubts (collection, row) WHERE row IS NOT NULL;
  -- Those whom a restored state lacks, but whom another depositor may have created.
  CREATE TABLE IF NOT EXISTS unclaimed (person INTEGER PRIMARY KEY, collection INT);
  -- The ids of erased people that the vault has given to somebody else since a restored state was saved.
  CREATE TABLE IF NOT EXISTS successors (subject TEXT PRIMARY KEY, collection INT) WITHOUT ROWID;
  -- What a restoration does not wait for (restoration.h): the subjects of checks, and the hashes of returned people.
  CREATE TABLE IF NOT EXISTS excused (who PRIMARY KEY) WITHOUT ROWID;

  CREATE TEMP VIEW contested_people AS SELECT subject FROM doubts INDEXED BY contests CROSS JOIN people USING (subject)
    WHERE row IS NOT NULL AND NOT is_same AND NOT (stage IS 'deleted' AND hold IS 'approved');
  CREATE TEMP VIEW returned_people AS SELECT target AS hash FROM retries JOIN links USING (collection, row)
    WHERE code = 'mirror.subject.erased';
  CREATE TEMP VIEW awaited_checks AS
    SELECT subject, coalesce(problem, failure) IS NOT NULL OR is_incomplete OR
                    started <= ended AND outcome IS NULL AND deleted_at IS NULL AS is_stuck
    FROM checks LEFT JOIN people USING (subject) WHERE subject NOT IN excused;
)";

constexpr std::size_t kCachedPeopleMax = 131'072;
constexpr std::size_t kSealedHeaderBytes = crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES;

const unsigned char* unsigned_data(ByteView bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.empty() ? "" : bytes.data());
}

}  // namespace

std::int64_t keyed_hash(const Key256& key, std::string_view text) {
  Fixed<crypto_shorthash_BYTES, Person> out;
  crypto_shorthash(out.bytes.data(), unsigned_data(text), text.size(), unsigned_data(key.view()));
  return static_cast<std::int64_t>(ByteReader(out.view()).u64() | 1);
}

Key256 state_key(const Key256& key_from_server) { return derive_key(key_from_server, "mirror"); }

Result<State> State::open(const std::string& folder) {
  HF_TRY(Database database, Database::open(folder + "/state.db", kSchema));
  State out(std::move(database));
  out.folder_ = folder;
  if (out.setting("format").is_null) {
    out.set("format", kFormat);
    HF_CHECK(out.commit());
  }
  if (out.setting("format").number <= kFormat) return out;
  return fail(Code::invalid, "mirror.state.foreign", folder, "a newer release wrote this state; upgrade Holdfast");
}

Result<void> State::use_key(const Key256& key) {
  key_ = state_key(key);
  cipher_ = StateCipher(key);
  run("INSERT OR IGNORE INTO settings VALUES ('key', ?)", {hash("")});
  const bool is_same = setting("key").number == hash("");
  HF_CHECK(commit());
  if (is_same) return {};
  return fail(
      Code::invalid, "mirror.state.foreign", "",
      "this state belongs to another vault or party; check --server and --as, or name a new folder with --state");
}

StateCipher::StateCipher(const Key256& key_from_server) : key_(derive_key(key_from_server, "mirror traces")) {}

std::string StateCipher::encrypt(std::string_view text) const {
  Bytes out = random_bytes(crypto_secretbox_NONCEBYTES);
  out.resize(kSealedHeaderBytes + text.size());
  crypto_secretbox_easy(reinterpret_cast<unsigned char*>(&out[crypto_secretbox_NONCEBYTES]), unsigned_data(text),
                        text.size(), unsigned_data(out), unsigned_data(key_.view()));
  return to_base64(out);
}

std::string StateCipher::decrypt(std::string_view sealed) const {
  const Bytes raw = from_base64(sealed).value_or("");
  if (raw.size() < kSealedHeaderBytes) return "";
  const ByteView box = ByteView(raw).substr(crypto_secretbox_NONCEBYTES);
  std::string out(raw.size() - kSealedHeaderBytes, '\0');
  const int failed = crypto_secretbox_open_easy(reinterpret_cast<unsigned char*>(out.data()), unsigned_data(box),
                                                box.size(), unsigned_data(raw), unsigned_data(key_.view()));
  return failed == 0 ? out : "";
}

const Person& State::person(const std::string& id) {
  if (people_.size() >= kCachedPeopleMax) people_.clear();
  const auto [place, is_new] = people_.try_emplace(id);
  if (!is_new) return place->second;
  for (Row& row : rows("SELECT stage, p.collection, pseudonym, is_same, row FROM people p LEFT JOIN doubts USING "
                       "(subject) WHERE subject = ?",
                       {id})) {
    const auto leaving = row[0].text == "deleted" ? Person::Stage::deleted : Person::Stage::erased;
    place->second = {row[0].is_null ? Person::Stage::live : leaving, row[1].number, std::move(row[2].text)};
    if (!row[3].is_null) place->second.doubt = row[4].is_null ? Person::Doubt::unseen : Person::Doubt::contested;
  }
  return place->second;
}

void State::wake(std::string_view target) {
  run("INSERT INTO retries (collection, row, due, attempts) SELECT collection, row, 0, 0 FROM links WHERE target = ? "
      "ON CONFLICT DO UPDATE SET due = 0",
      {hash(target)});
}

void State::forget(const std::string& id) {
  run("INSERT OR IGNORE INTO links SELECT collection, row, ? FROM rows WHERE subject = ?", {hash(id), id});
  run("UPDATE rows SET subject = NULL, key = NULL, hash = 0 WHERE subject = ?", {id});
  // The vault has dropped the references to them, also if they return before these rows are read again.
  run("UPDATE rows SET hash = ? FROM links WHERE target = ? AND rows.collection = links.collection AND rows.row = "
      "links.row AND hash <> 0",
      {kStale, hash(id)});
  run("DELETE FROM removals WHERE subject = ?", {id});
  run("DELETE FROM file_copies WHERE subject = ?", {id});
  if (value("SELECT 1 FROM checks WHERE subject = ?", {id}).is_null) {
    run("UPDATE pseudonyms SET subject = NULL WHERE subject = ?", {id});
    run("DELETE FROM joined_rows WHERE subject = ?", {id});
    run("DELETE FROM former_rows WHERE subject = ?", {id});
    run("DELETE FROM traces WHERE subject = ?", {id});
  }
  run("UPDATE fingerprints SET until = ? WHERE person = ?", {now() + kFingerprintsKept, hash(id)});
  run("DELETE FROM doubts WHERE subject = ?", {id});
  run("DELETE FROM successors WHERE subject = ?", {id});
  People(*this).forget(id);
  wake(id);
}

void State::end_check(const std::string& id, std::string_view outcome) {
  run("REPLACE INTO recently_erased SELECT ?, collection, ? FROM checks WHERE subject = ?",
      {hash(id), now() + kFingerprintsKept, id});
  run("DELETE FROM excused WHERE who = ?", {id});
  if (run("DELETE FROM checks WHERE subject = ?", {id}) == 0) return;
  run("INSERT INTO tallies VALUES (?, '', 1) ON CONFLICT DO UPDATE SET count = count + 1", {outcome});
  run("REPLACE INTO outcomes SELECT pseudonym, ? FROM pseudonyms WHERE subject = ?", {outcome, id});
  run("UPDATE pseudonyms SET subject = NULL WHERE subject = ?", {id});
}

}  // namespace holdfast::mirror
