// Compares the database with the vault. Both give their records in different orders, so a temporary file holds the
// names of the database's, with hashes of the values under a key that is never saved.
#include <fmt/format.h>

#include <algorithm>

#include "importer/ingest/rows.h"
#include "mirror/mirror.h"
#include "mirror/source/row_source.h"
#include "mirror/source/watchdog.h"
#include "mirror/state/withheld.h"

namespace holdfast::mirror {
namespace {

/// `hashes` is NULL if the vault may have anything, and empty if the row has an invalid value.
constexpr const char* kComparisonSchema = R"(
  CREATE TABLE people (subject TEXT PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE expected (subject TEXT, key TEXT, hashes TEXT, PRIMARY KEY (subject, key)) WITHOUT ROWID;
)";
constexpr std::size_t kHashDigits = 16;

struct Comparison {
  Connection& database;
  VaultClient& vault;
  const std::function<void(Difference)>& report;
  const std::function<void(std::uint64_t)>& progress;
  Database scratch;
  Key256 key = Key256::random();
  std::uint64_t rows = 0;
  std::vector<std::int64_t> withheld{};
  Key256 withheld_key{};

  bool is_withheld(const RowSource& source, const SourceRow& row) const {
    return !withheld.empty() && source.mapping().after_erasure != AfterErasure::handed_over && !row.is_anonymised &&
           std::ranges::binary_search(withheld,
                                      keyed_hash(withheld_key, withheld_name(source.tag(), row.subject, row.key)));
  }

  std::string hash_fields(const RowSource& source,
                          const std::function<std::string(const std::string&)>& digest_of) const {
    std::string out;
    for (const std::string& field : source.fields())
      out += fmt::format("{:016x}", static_cast<std::uint64_t>(keyed_hash(key, digest_of(field))));
    return out;
  }

  Result<void> read_people(const RowSource& source) {
    return source.read(database, {.failure = "only the subject is needed"}, [this](SourceRow& row) {
      if (row.is_live && !row.subject.empty()) scratch.run("INSERT OR IGNORE INTO people VALUES (?)", {row.subject});
      return Result<void>();
    });
  }

  /// The server's own parser turns each row into what it would store.
  Result<void> read_rows(RowSource& source, const Selection& selection) {
    std::string hashes, line;
    bool has_values = true;
    const auto on_row = [&](ingest::IncomingRow&& row) {
      has_values = !row.record.values.empty();
      hashes = hash_fields(source, [&](const std::string& field) {
        const Bytes* const value = row.record.find(agreement::tag_of(field));
        return value ? ingest::value_digest(*value) : "";
      });
    };
    const auto parser = ingest::RowReader::csv(
        source.collection(), on_row, [](std::uint64_t, const Error&) {}, ingest::NoValue::left_out,
        ingest::QuotedEmpty::value);
    HF_CHECK(parser->feed(source.header()));
    const auto is_person = [this](const std::string& id) {
      return !scratch.value("SELECT 1 FROM people WHERE subject = ?", {id}).is_null;
    };
    return source.read(database, selection, [&](SourceRow& row) -> Result<void> {
      progress(++rows);
      const auto fate =
          row.is_live && is_person(row.subject) ? source.resolve_references(row, is_person) : RowSource::Fate::removed;
      if (fate == RowSource::Fate::removed || is_withheld(source, row)) return {};
      hashes.clear();
      has_values = true;
      if (source.convert_leniently(row, line, false)) HF_CHECK(parser->feed("-" + line));
      if (!has_values && !source.collection().key) return {};
      if (scratch.run("INSERT OR IGNORE INTO expected VALUES (?, ?, ?)",
                      {row.subject, row.key, fate == RowSource::Fate::frozen ? Database::Argument() : hashes}) == 0) {
        HF_CHECK(scratch.commit());
        report({Difference::Kind::only_in_database, source.mapping().name, {row.subject, row.key}});
      }
      return {};
    });
  }

  void check(const RowSource& source, const std::vector<std::string>& unfilled, const ListedRecord& record) {
    const auto expected =
        scratch.rows("SELECT hashes FROM expected WHERE subject = ? AND key = ?", {record.subject, record.key});
    scratch.run("DELETE FROM expected WHERE subject = ? AND key = ?", {record.subject, record.key});
    bool has_values = source.collection().key.has_value();
    const std::string stored = hash_fields(source, [&](const std::string& field) {
      const auto found = record.digests.find(field);
      has_values = has_values || found != record.digests.end();
      return found == record.digests.end() ? "" : found->second;
    });
    Difference difference{expected.empty() ? Difference::Kind::only_in_vault : Difference::Kind::values,
                          source.mapping().name,
                          {record.subject, record.key}};
    // The vault still has the values of a column that was renamed or dropped.
    for (const std::string& field : unfilled) {
      if (record.digests.contains(field)) difference.fields.push_back(field);
    }
    if (difference.fields.empty() &&
        (expected.empty() ? !has_values : expected[0][0].is_null || expected[0][0].text == stored))
      return;
    const std::string hashes = expected.empty() ? "" : expected[0][0].text;
    for (std::size_t at = 0; at < hashes.size(); at += kHashDigits) {
      if (hashes.compare(at, kHashDigits, stored, at, kHashDigits) != 0)
        difference.fields.push_back(source.fields()[at / kHashDigits]);
    }
    report(std::move(difference));
  }

  Result<void> read_table(RowSource& source) {
    const std::uint64_t rows_before = rows;
    if (Result<void> read = read_rows(source, {}); !is_bad_value(read)) return read;
    rows = rows_before;
    scratch.run("DELETE FROM expected");
    FailingRows failing;
    HF_CHECK(source.find_failing(database, failing));
    for (const Selection& part : source.all_rows(failing)) HF_CHECK(read_rows(source, part));
    return {};
  }

  Result<void> run(RowSource& source) {
    Result<void> read = read_table(source);
    if (is_bad_value(read)) read.error().where = source.mapping().name;
    HF_CHECK(std::move(read));
    HF_CHECK(scratch.commit());
    const bool is_shared = source.collection().depositors.size() > 1;
    const auto unfilled = is_shared ? std::vector<std::string>() : source.unfilled_fields();
    HF_CHECK(vault.list(source.mapping().name, true, [&](const ListedRecord& record) {
      return progress(rows), check(source, unfilled, record), Result<void>();
    }));
    constexpr const char* kLeft = "SELECT subject, key, hashes FROM expected LIMIT 1000";
    for (auto left = scratch.rows(kLeft); !left.empty(); left = scratch.rows(kLeft)) {
      for (const Database::Row& row : left) {
        scratch.run("DELETE FROM expected WHERE subject = ? AND key = ?", {row[0].text, row[1].text});
        if (!row[2].is_null)
          report({Difference::Kind::only_in_database, source.mapping().name, {row[0].text, row[1].text}});
      }
    }
    return scratch.commit();
  }

  Result<void> run_all(std::vector<RowSource>& sources) {
    for (const RowSource& source : sources) {
      if (source.mapping().is_people) HF_CHECK(read_people(source));
    }
    for (RowSource& source : sources) HF_CHECK(run(source));
    return {};
  }
};

}  // namespace

Result<std::uint64_t> compare(const Mapping& mapping, const std::string& folder, VaultClient& vault,
                              const std::function<void(Difference)>& report,
                              const std::function<void(std::uint64_t)>& progress) {
  HF_TRY(const agreement::PlanPtr plan, fetch_agreement(vault));
  HF_TRY(Connection database, connect_to_source(mapping));
  HF_CHECK(database.set_read_only());
  HF_TRY(const Catalogue catalogue, read_catalogue(database, mapping));
  HF_TRY(Database scratch, Database::open("", kComparisonSchema));
  Comparison comparison{database, vault, report, progress, std::move(scratch)};
  HF_TRY(comparison.withheld, read_withheld(folder));
  if (!comparison.withheld.empty()) {
    HF_TRY(const auto basis, vault.basis(mapping.collections.front().name));
    comparison.withheld_key = state_key(basis.key);
  }
  std::vector<RowSource> sources;
  for (const CollectionMapping& mapped : mapping.collections) {
    HF_TRY(const auto* const collection, find_collection(*plan, mapped));
    HF_TRY(RowSource source, RowSource::create(database, catalogue, mapping, mapped, *collection));
    sources.push_back(std::move(source));
  }
  HF_TRY(const auto watchdog, Watchdog::start(mapping, database));
  if (auto compared = comparison.run_all(sources); !compared)
    return std::unexpected(watchdog->explain(compared.error()));
  return comparison.rows;
}

}  // namespace holdfast::mirror
