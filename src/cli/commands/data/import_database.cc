#include "cli/commands/data/import_database.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <future>

#include "base/plain.h"
#include "cli/frame/progress.h"
#include "cli/workdir/certificates.h"

namespace holdfast::cli {
namespace {

tl::unexpected<Error> unfit_sync_answer() {
  return fail(Code::corrupt, "cli.import.answer", "",
              "the server's response lacks what an import from a database needs; is it an older release?");
}

Result<importer::postgres::ServerBasis> fetch_basis(Client& client, const std::string& collection) {
  auto answer = client.call("GET", fmt::format("/v1/collections/{}/sync", percent_encode(collection)));
  if (!answer && answer.error().code == Code::not_found) return unfit_sync_answer();
  HF_CHECK(answer);
  try {
    const boost::json::value parsed = boost::json::parse(answer->body);
    const auto time = [&parsed](const char* name) { return from_rfc3339(parsed.at(name).as_string()).value(); };
    return importer::postgres::ServerBasis{Key256::from(from_base64(parsed.at("key").as_string()).value_or("")).value(),
                                           parsed.at("erasures").to_number<std::uint64_t>(), time("time"),
                                           time("remembered_since"),
                                           parsed.at("restored_at").is_null() ? 0 : time("restored_at")};
  } catch (const std::exception&) {
    return unfit_sync_answer();
  }
}

Result<std::uint64_t> count_with_progress(importer::postgres::Source& source) {
  Progress progress("counting the source's rows", "", std::nullopt);
  auto count = std::async(std::launch::async, [&source] { return source.count(); });
  while (count.wait_for(std::chrono::milliseconds(200)) != std::future_status::ready) progress.update(0, 0);
  return count.get();
}

struct Snapshot {
  importer::postgres::Source source;
  importer::postgres::RowConverter converter;
  std::uint64_t rows = 0;
};

/// A migration that was running has ended once the rows are counted, so another snapshot sees what it wrote.
Result<Snapshot> open_snapshot(const agreement::Collection& collection, const importer::MappingOptions& mapping,
                               const importer::postgres::SourceOptions& options) {
  constexpr int kSnapshotsMax = 5;
  for (int attempt = 1;; ++attempt) {
    HF_TRY(importer::postgres::Source source, importer::postgres::Source::open(options));
    HF_TRY(importer::postgres::RowConverter converter,
           importer::postgres::RowConverter::create(collection, source.columns(), mapping));
    const auto rows = count_with_progress(source);
    if (rows) return Snapshot{std::move(source), std::move(converter), *rows};
    if (!importer::postgres::is_rewritten(rows.error()) || attempt == kSnapshotsMax)
      return tl::unexpected<Error>(rows.error());
  }
}

/// Everything beside a row's line that decides what the server stores for it.
std::string stored_format(const agreement::Collection& collection, const importer::postgres::RowConverter& converter,
                          bool replace) {
  std::string format = replace ? "replace\n" : "merge\n";
  for (const std::string& field : converter.fields()) {
    const auto found = std::ranges::find(collection.fields, field, &agreement::Field::name);
    format += fmt::format("{} {}\n", field, found == collection.fields.end() ? "" : to_string(found->type));
  }
  return format;
}

}  // namespace

Result<DatabaseImport> DatabaseImport::open(Client& client, const agreement::Collection& collection,
                                            const importer::MappingOptions& mapping, const DatabaseOptions& options) {
  importer::postgres::ServerBasis basis{Key256::random()};
  if (!options.sync.folder.empty()) {
    HF_TRY(basis, fetch_basis(client, collection.name));
  }
  // The lock precedes the snapshot, so that an older snapshot never overwrites a newer one.
  const auto on_wait = [] { fmt::print(stderr, "note: waiting for another import that uses the same state\n"); };
  HF_TRY(importer::postgres::SyncState state, importer::postgres::SyncState::open(options.sync, basis, on_wait));
  HF_TRY(Snapshot snapshot, open_snapshot(collection, mapping, options.source));
  auto& [source, converter, rows] = snapshot;
  HF_CHECK(state.select_source(collection.name + "\n" + source.identity(),
                               stored_format(collection, converter, options.replace), rows, collection.append_only()));
  Sum::Database described{source.display(), rows};
  return DatabaseImport(std::make_unique<importer::postgres::Sync>(std::move(source), std::move(converter),
                                                                   std::move(state), collection.append_only()),
                        std::move(described));
}

Result<void> DatabaseImport::add_answer(const importer::Chunk& chunk, const std::string& answer, Sum& sum) {
  if (sum.dry_run) return {};
  std::vector<std::uint64_t> rejected, absent;
  try {
    const boost::json::value parsed = boost::json::parse(answer);
    rejected = boost::json::value_to<std::vector<std::uint64_t>>(parsed.at("rejected_lines"));
    absent = boost::json::value_to<std::vector<std::uint64_t>>(parsed.at("absent_lines"));
    // A row is remembered as stored only if the answer accounts for every row.
    const bool is_complete = parsed.at("rows").to_number<std::size_t>() == chunk.rows.size() &&
                             parsed.at("rejected").to_number<std::size_t>() == rejected.size() + absent.size();
    if (!is_complete) return unfit_sync_answer();
  } catch (const std::exception&) {
    return unfit_sync_answer();
  }
  HF_TRY(importer::postgres::AbsentRows rows, sync_->confirm(chunk, rejected, absent));
  sum.erased += rows.erased;
  sum.rejected -= rows.erased;
  for (importer::RowProblem& problem : rows.rejected) sum.add(std::move(problem));
  return {};
}

Result<void> DatabaseImport::finish(Sum& sum) {
  const std::uint64_t handled = sum.accepted + sum.unchanged + sum.without_values + sum.erased + sum.rejected;
  if (sum.rows != source_.rows || handled != source_.rows) {
    return fail(
        Code::conflict, "cli.import.count", source_.name,
        fmt::format("the source counts {}, but {} were read and {} accounted for. A query or view must return the "
                    "same rows each time it runs in one snapshot",
                    counted(source_.rows, "row", "rows"), with_commas(sum.rows), with_commas(handled)));
  }
  Sum::Database finished = source_;
  HF_TRY(finished.deleted, sync_->finish());
  finished.counts_match = true;
  sum.database = std::move(finished);
  return {};
}

}  // namespace holdfast::cli
