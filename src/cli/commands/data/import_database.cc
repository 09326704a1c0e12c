#include "cli/commands/data/import_database.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <future>

#include "base/plain.h"
#include "cli/frame/progress.h"

namespace holdfast::cli {
namespace {

std::string list_record_names(std::span<const mirror::RecordName> records, std::uint64_t count) {
  constexpr std::size_t kNamed = 10;
  std::string out;
  for (const auto& [subject, key] : records.first(std::min(records.size(), kNamed)))
    out += fmt::format("{}{}{}{}", out.empty() ? "" : ", ", key, key.empty() ? "" : " of ", subject);
  return to_plain(count > kNamed ? out + ", …" : out);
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
      return std::unexpected<Error>(rows.error());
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

mirror::VaultClient vault_client_of(Client& client) {
  return mirror::VaultClient([&client](fetch::Request request) -> Result<std::string> {
    HF_TRY(fetch::Response response,
           client.call(request.method, request.url, std::move(request.body), std::move(request.headers)));
    return std::move(response.body);
  });
}

Result<DatabaseImport> DatabaseImport::open(Client& client, const agreement::Collection& collection,
                                            const importer::MappingOptions& mapping, const DatabaseOptions& options) {
  if (options.is_people && collection.key)
    return fail(Code::invalid, "cli.import.source", "--people",
                "a person can have many rows in this collection, so deleting one must not erase them");
  importer::postgres::ServerBasis basis{Key256::random()};
  if (!options.sync.folder.empty()) {
    HF_TRY(basis, vault_client_of(client).basis(collection.name));
  }
  // The lock precedes the snapshot, so that an older snapshot never overwrites a newer one.
  const auto on_wait = [] { fmt::print(stderr, "note: waiting for another import that uses the same state\n"); };
  HF_TRY(importer::postgres::SyncState state, importer::postgres::SyncState::open(options.sync, basis, on_wait));
  HF_TRY(Snapshot snapshot, open_snapshot(collection, mapping, options.source));
  auto& [source, converter, rows] = snapshot;
  HF_CHECK(state.select_source(collection.name + "\n" + source.identity(),
                               stored_format(collection, converter, options.replace), rows, collection.append_only()));
  Sum::Database described{source.display(), rows};
  std::vector<std::string> fields = converter.fields();
  fields.erase(fields.begin());  // the subject
  return DatabaseImport(std::make_unique<importer::postgres::Sync>(std::move(source), std::move(converter),
                                                                   std::move(state), collection.append_only()),
                        std::move(described), std::move(fields));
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
    if (!is_complete) return mirror::unfit_response();
  } catch (const std::exception&) {
    return mirror::unfit_response();
  }
  HF_TRY(importer::postgres::AbsentRows rows, sync_->confirm(chunk, rejected, absent));
  sum.erased += rows.erased;
  sum.rejected -= rows.erased;
  for (importer::RowProblem& problem : rows.rejected) sum.add(std::move(problem));
  return {};
}

/// The state has only hashes, so the names come from the server's listing.
Result<void> DatabaseImport::settle_deletions(mirror::VaultClient vault, const agreement::Collection& collection,
                                              const DatabaseOptions& options, Sum::Database& summary,
                                              std::vector<std::string>& warnings) {
  using Keep = importer::postgres::SyncState::Keep;
  constexpr std::uint64_t kNamesKept = 1000;
  importer::postgres::SyncState& state = sync_->state();
  const std::uint64_t deleted = state.deleted_rows();
  summary.deleted = state.deleted_rows(true);
  if (deleted == 0 && (collection.key || state.unlisted_rows() == 0)) return state.finish(Keep::none);
  std::vector<mirror::RecordName> stale;
  std::uint64_t count = 0;
  auto listed =
      vault.list(collection.name, collection.key.has_value(), [&](const mirror::ListedRecord& record) -> Result<void> {
        HF_TRY(const bool is_stale, state.note_listed(record.subject, record.key));
        if (is_stale && count++ < std::max(kNamesKept, options.delete_max))
          stale.push_back({record.subject, record.key});
        return {};
      });
  const auto rows = [](std::uint64_t number) {
    return counted(number, "row of an earlier import is", "rows of earlier imports are") + " no longer in the source";
  };
  if (!listed) {
    if (deleted > 0)
      warnings.push_back(rows(deleted) + ". The server does not list their records: " + listed.error().what);
    HF_CHECK(state.finish(Keep::all));
    return deleted > 0 ? listed : Result<void>();
  }
  if (const std::uint64_t unlisted = collection.key ? 0 : state.unlisted_rows()) {
    warnings.push_back(counted(unlisted, "unchanged row is", "unchanged rows are") +
                       " of people whom Holdfast has erased or restricted, or whose record has expired. Delete erased "
                       "people at the source too");
  }
  if (count < deleted)
    warnings.push_back(
        rows(deleted - count) +
        ", and not listed in Holdfast either. If such a person is only restricted, use 'holdfast erase'");
  for (const mirror::RecordName& record : stale) summary.stale.emplace_back(record.subject, record.key);
  if (count > options.delete_max) {
    warnings.push_back(fmt::format("{}, but still in Holdfast: {}. --delete {} {}", rows(count),
                                   list_record_names(stale, count), count,
                                   options.is_people ? "erases these people"
                                   : collection.key  ? "removes their records"
                                                     : "clears their values, or with --people erases these people"));
    HF_CHECK(state.finish(Keep::listed));
    return fail(
        Code::conflict, "cli.import.deletions", "--delete",
        options.delete_max == 0
            ? "flows still give records that the source has deleted; check the source, and use this option"
            : "the source lacks more rows than this option allows, so nothing was deleted; check the source, or "
              "raise the number");
  }
  HF_CHECK(state.write_ahead());
  std::vector<std::string> people;
  people.reserve(stale.size());
  for (const mirror::RecordName& record : stale) people.push_back(record.subject);
  HF_CHECK(options.is_people ? vault.erase(people)
                             : vault.remove(collection, stale, collection.key ? std::vector<std::string>() : fields_));
  summary.removed = count;
  return state.finish(Keep::none);
}

Result<void> DatabaseImport::finish(Client& client, const agreement::Collection& collection,
                                    const DatabaseOptions& options, Sum& sum) {
  const std::uint64_t handled = sum.accepted + sum.unchanged + sum.without_values + sum.erased + sum.rejected;
  if (sum.rows != source_.rows || handled != source_.rows) {
    return fail(
        Code::conflict, "cli.import.count", source_.name,
        fmt::format("the source counts {}, but {} were read and {} accounted for. A query or view must return the "
                    "same rows each time it runs in one snapshot",
                    counted(source_.rows, "row", "rows"), with_commas(sum.rows), with_commas(handled)));
  }
  Sum::Database& finished = sum.database.emplace(source_);
  finished.counts_match = true;
  return settle_deletions(vault_client_of(client), collection, options, finished, sum.read.remarks.warnings);
}

}  // namespace holdfast::cli
