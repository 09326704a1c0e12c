#include "mirror/sync/identities.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/plain.h"
#include "importer/ingest/rows.h"
#include "mirror/residue/residue.h"
#include "mirror/state/people.h"
#include "mirror/sync/restoration.h"

namespace holdfast::mirror {
namespace {

/// As the vault would list them. An invalid row has none.
std::optional<std::map<std::string, std::string>> digests_of_row(RowSource& source, SourceRow& row) {
  std::optional<std::map<std::string, std::string>> out;
  const auto on_row = [&](ingest::IncomingRow&& parsed) {
    auto& digests = out.emplace();
    for (const std::string& field : source.fields()) {
      if (const Bytes* const value = parsed.record.find(agreement::tag_of(field)))
        digests[field] = ingest::value_digest(*value);
    }
  };
  const auto parser = ingest::RowReader::csv(
      source.collection(), on_row, [](std::uint64_t, const Error&) {}, ingest::NoValue::left_out,
      ingest::QuotedEmpty::value);
  std::string line;
  if (!source.convert(row, line) || !parser->feed(source.header() + "-" + line)) return std::nullopt;
  return out;
}

}  // namespace

std::vector<std::int64_t> Identities::of_distinctive_values(const SourceRow& row) const {
  std::vector<std::int64_t> out;
  for (const Cell& value : row.distinctive) {
    if (is_distinctive(value.text)) out.push_back(state_.hash(fmt::format("value\n{}\n{}", row.subject, value.text)));
  }
  return out;
}

/// It leaves out the id, so that people with equal rows get equal fingerprints.
std::int64_t Identities::of_whole_row(const SourceRow& row) const {
  Bytes cells = "row\n";
  for (const Cell& cell : row.cells.subspan(1)) put_sized(cells, cell.text);
  return state_.hash(cells);
}

std::vector<std::int64_t> Identities::of_digests(const RowSource& people,
                                                 std::map<std::string, std::string> digests) const {
  std::vector<std::int64_t> out;
  std::string whole = "digests";
  for (const agreement::Field& field : people.collection().fields) {
    if (field.is_reference() || !digests.contains(field.name) || std::ranges::count(people.fields(), field.name) == 0)
      continue;
    const std::string text = fmt::format("\n{} {}", field.name, digests[field.name]);
    if (has_distinctive_category(field)) out.push_back(state_.hash(text));
    whole += text;
  }
  out.push_back(state_.hash(whole));
  return out;
}

void Identities::remember(const SourceRow& row) {
  constexpr const char* kKeep =
      "INSERT INTO fingerprints VALUES (?, ?, NULL) ON CONFLICT DO UPDATE SET until = NULL WHERE until IS NOT NULL";
  const std::int64_t person = state_.hash(row.subject);
  const auto distinctive = of_distinctive_values(row);
  for (const std::int64_t hash : distinctive) state_.run(kKeep, {person, hash});
  if (!distinctive.empty()) return;
  // A row can change with each sign-in, so its earlier versions are not kept for long.
  if (const std::int64_t hash = of_whole_row(row); state_.run(kKeep, {person, hash}) > 0) {
    state_.run("UPDATE fingerprints SET until = ? WHERE person = ? AND hash <> ? AND +until IS NULL",
               {now() + kFingerprintsKept, person, hash});
  }
}

void Identities::doubt_everybody() {
  state_.run("REPLACE INTO doubts (subject) SELECT subject FROM people");
  state_.people_changed();
  state_.set("identifying", 1);
}

void Identities::remember(const RowSource& people, const ListedRecord& record) {
  const std::int64_t person = state_.hash(record.subject);
  state_.run("DELETE FROM fingerprints WHERE person = ?", {person});
  for (const std::int64_t hash : of_digests(people, record.digests))
    state_.run("REPLACE INTO fingerprints VALUES (?, ?, NULL)", {person, hash});
}

void Identities::note_unclaimed(const RowSource& people, const ListedRecord& record) {
  remember(people, record);
  state_.run("REPLACE INTO unclaimed VALUES (?, ?)", {state_.hash(record.subject), people.tag()});
}

void Identities::note_successor(const RowSource& people, const std::string& id) {
  state_.run("REPLACE INTO successors VALUES (?, ?)", {id, people.tag()});
}

void Identities::forget_erased(const std::string& id) {
  const State::Value collection = state_.value("SELECT collection FROM successors WHERE subject = ?", {id});
  state_.forget(id);
  if (collection.is_null) return;
  // A row that resembles the erased person must not pass for the successor.
  state_.run("DELETE FROM fingerprints WHERE person = ?", {state_.hash(id)});
  state_.run("REPLACE INTO doubts (subject) VALUES (?)", {id});
  People(state_).add_missing(id, collection.number);
}

void Identities::claim(const std::string& id) {
  if (state_.person(id).stage != Person::Stage::unknown) return;
  const State::Value collection = state_.value("SELECT collection FROM unclaimed WHERE person = ?", {state_.hash(id)});
  if (collection.is_null) return;
  state_.run("DELETE FROM unclaimed WHERE person = ?", {state_.hash(id)});
  state_.run("REPLACE INTO doubts (subject) VALUES (?)", {id});
  People(state_).add_missing(id, collection.number);
}

void Identities::doubt(const RowSource& people, const ListedRecord& record) {
  remember(people, record);
  state_.run("REPLACE INTO doubts (subject) VALUES (?)", {record.subject});
  state_.person_changed(record.subject);
  state_.set("identifying", 1);
}

void Identities::doubt_missing(const RowSource& people) {
  if (people.tables().front()->is_view) return;  // It may only hide them.
  state_.run(R"(
    INSERT OR IGNORE INTO doubts (subject) SELECT subject FROM people p
    WHERE stage = 'deleted' AND hold = 'missing' AND collection = ?1
      AND NOT EXISTS (SELECT 1 FROM rows r WHERE r.subject = p.subject AND r.collection = ?1))",
             {people.tag()});
  state_.people_changed();
}

bool Identities::resembles(RowSource& people, SourceRow& row) {
  const std::int64_t person = state_.hash(row.subject);
  const auto is_known = [&](std::int64_t hash) {
    return !state_.value("SELECT 1 FROM fingerprints WHERE person = ? AND hash = ?", {person, hash}).is_null;
  };
  // Values that several people share prove nothing, unless the database was saved together with the state.
  const auto is_proof = [&](std::int64_t hash) {
    return is_known(hash) &&
           (Restoration(state_).is_from_snapshot() ||
            state_.value("SELECT 1 FROM fingerprints WHERE hash = ? AND person <> ? LIMIT 1", {hash, person}).is_null);
  };
  if (std::ranges::any_of(of_distinctive_values(row), is_known) || is_proof(of_whole_row(row))) return true;
  auto digests = digests_of_row(people, row);
  return digests && std::ranges::any_of(of_digests(people, *std::move(digests)), is_proof);
}

void Identities::end_doubt(const std::string& id) {
  state_.run("DELETE FROM doubts WHERE subject = ?", {id});
  state_.person_changed(id);
  const bool copies_all = !state_.setting("identifying").is_null &&
                          state_.value("SELECT 1 FROM copies WHERE basis IS NOT NULL LIMIT 1").is_null;
  if (!copies_all) state_.wake(id);
}

bool Identities::recognise(RowSource& people, SourceRow& row) {
  if (row.is_live) claim(row.subject);
  const Person person = state_.person(row.subject);
  if (person.doubt == Person::Doubt::none) return true;
  const bool is_erased = person.stage == Person::Stage::erased;
  // Erasing an account that the app has deleted harms nobody who uses it.
  if (row.is_live ? resembles(people, row) : is_erased && !row.is_filtered) {
    end_doubt(row.subject);
    // An erasure that was stuck after the account's deletion now has the account to delete again.
    if (is_erased && row.is_live)
      state_.run("DELETE FROM excused WHERE who = ?1 AND (SELECT hold FROM people WHERE subject = ?1) = 'approved'",
                 {row.subject});
    return true;
  }
  const bool is_contested = row.is_live || is_erased;
  state_.run("UPDATE doubts SET collection = ?, row = ? WHERE subject = ?",
             {people.tag(), is_contested ? State::Argument(row.id) : State::Argument(), row.subject});
  state_.person_changed(row.subject);
  return !is_contested;
}

void Identities::note_deleted_row(const RowSource& people, const std::string& row) {
  if (state_.run("UPDATE doubts SET row = NULL WHERE collection = ? AND row = ?", {people.tag(), row}) > 0)
    state_.people_changed();
}

void Identities::advance(const RowSource& people) {
  for (const std::string& id : state_.texts("SELECT subject FROM doubts WHERE row IS NOT NULL AND is_same"))
    end_doubt(id);
  // A view cannot show that the app lacks a person, so the administrator decides whether their erasure runs.
  constexpr const char* kContest = R"(
    UPDATE doubts SET collection = ?1, row = '' WHERE row IS NULL
      AND subject IN (SELECT subject FROM people WHERE stage = 'requested' AND collection = ?1))";
  if (people.tables().front()->is_view && state_.run(kContest, {people.tag()}) > 0) state_.people_changed();
  if (Restoration(state_).is_from_snapshot()) return;
  state_.run("DELETE FROM fingerprints WHERE until < ?", {now()});
  state_.run("DELETE FROM recently_erased WHERE until < ?", {now()});
}

std::string protect_doubted_ids(Connection& database, State& state, const RowSource& people) {
  const CollectionMapping& mapped = people.mapping();
  const Table& table = *people.tables().front();
  const auto column =
      std::ranges::find_if(table.columns, [&](const Column& each) { return is_column(mapped.subject, each); });
  const State::Value highest = state.value(
      "SELECT max(CAST(substr(subject, length(?) + 1) AS INT)) FROM doubts CROSS JOIN people p USING (subject) "
      "WHERE p.collection = ?",
      {mapped.id_prefix, people.tag()});
  if (highest.number <= 0 || column == table.columns.end()) return "";
  const std::string counter =
      engine_of(database).protect_ids(database, table, *column, highest.number, Restoration(state).is_from_snapshot());
  if (counter.empty()) return "";
  return to_plain(
      fmt::format("the vault has people whom {} lacks, and new accounts may get their ids. Unless you have done so, "
                  "move {} past the ids that 'holdfast mirror compare' lists",
                  table.name, counter));
}

}  // namespace holdfast::mirror
