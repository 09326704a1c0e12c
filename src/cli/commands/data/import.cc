// holdfast import
#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <mutex>
#include <span>
#include <thread>

#include "agreement/agreement.h"
#include "agreement/sections/deposits.h"
#include "base/near.h"
#include "base/plain.h"
#include "cli/commands/data/import_database.h"
#include "importer/mysql/url.h"
#include "importer/deferred/import_deferred.h"
#include "cli/commands/data/import_dry_run.h"
#include "cli/commands/data/import_sum.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "cli/frame/interruption.h"
#include "cli/frame/progress.h"
#include "importer/table/chunks.h"
#include "importer/upload/uploader.h"
#include "server/http/problem.h"
#include "workdir/certificates.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

using importer::Turns;

struct ImportOptions {
  std::string collection, file, format, rejects, timezone;
  bool replace = false, if_exists = false, dry_run = false;
  importer::MappingOptions mapping;
  ClientOptions client;
  DatabaseOptions database;
  bool row_security = false;

  bool from_database() const { return importer::postgres::is_url(file); }
};

Result<agreement::Collection> find_collection(Client& client, const ImportOptions& options) {
  const std::string& name = options.collection;
  HF_TRY(const agreement::PlanPtr plan, vault_client_of(client).agreement());
  if (const auto index = plan->find_collection(name)) {
    // A dry run sends no rows, so the server cannot refuse the party. A profile is named after its party.
    const auto party = plan->find_party(options.client.as);
    if (options.dry_run && party) HF_CHECK(require_depositor(*plan, plan->collections[*index], *party));
    return plan->collections[*index];
  }
  std::vector<std::string_view> names;
  for (const auto& each : plan->collections) names.push_back(each.name);
  return fail(Code::not_found, "cli.import.collection", name,
              fmt::format("the agreement in force has no such collection; it has {}{}", fmt::join(names, ", "),
                          did_you_mean(name, names)));
}

/// Whether a file is a table or JSON, by --format or its name.
bool is_table(const ImportOptions& options) {
  return options.format.empty() ? importer::is_named_as_table(options.file) : options.format != "ndjson";
}

/// Hands a chunk over when its turn has come, and answers what came of it.
using Send =
    std::function<Result<std::string>(Client& client, const importer::Chunk& chunk, Turns& turns, std::string_view references)>;

/// `sum` tells also of an error how far it came. `database` is null for a file.
Result<void> transfer(const ImportOptions& options, const agreement::Collection& collection,
                      std::span<Client, 2> clients, const Send& send, DatabaseImport* database, Sum& sum) {
  importer::ChunkQueue queue;
  Result<importer::ReadSummary> read;
  std::jthread reader([&] {
    const auto take = [&](importer::Chunk&& chunk) { return queue.put(std::move(chunk)); };
    read = database            ? database->read(take)
           : is_table(options) ? importer::read_csv_chunks(options.file, collection, options.mapping, take)
                               : importer::read_ndjson_chunks(options.file, collection, options.mapping, take);
    queue.end();
  });
  std::error_code ignored;
  const std::uintmax_t size = database ? database->source().rows : std::filesystem::file_size(options.file, ignored);
  Progress progress(options.collection, "rows", ignored ? std::nullopt : std::optional(size));
  Turns turns;
  std::mutex counting;
  const auto count = [&](importer::Chunk& chunk, const std::string& answer) -> Result<void> {
    const std::lock_guard lock(counting);
    sum.rejected += chunk.rejected;
    sum.rows += chunk.rows.size() + chunk.rejected + chunk.skipped;
    sum.unchanged += chunk.skipped;
    sum.skipped += chunk.skipped;
    for (importer::RowProblem& problem : chunk.problems) sum.add(std::move(problem));
    progress.update(chunk.file_bytes, sum.rows);
    if (chunk.rows.empty()) return {};
    HF_CHECK(sum.add_answer(chunk, answer));
    return database ? database->add_answer(chunk, answer, sum) : Result<void>();
  };
  const bool may_defer = !options.dry_run && std::ranges::any_of(collection.fields, &agreement::Field::is_reference);
  importer::DeferredChunks deferred;
  const auto deposit = [&](Client& client, importer::Chunk& chunk, bool defers) -> Result<void> {
    if (chunk.rows.empty()) return count(chunk, {});
    if (defers) HF_CHECK(turns.wait(chunk.number));
    HF_TRY(const std::string answer, send(client, chunk, turns, defers ? deferred.step() : ""));
    if (defers) HF_CHECK(deferred.keep_if_deferred(chunk, answer));
    return count(chunk, answer);
  };
  const auto send_chunks = [&](Client& client) {
    while (auto chunk = queue.take()) {
      if (!turns.end(chunk->number, deposit(client, *chunk, may_defer))) break;
    }
    queue.stop();
  };
  {
    const std::jthread second([&] { send_chunks(clients[1]); });
    send_chunks(clients[0]);
  }
  queue.stop();
  reader.join();
  const auto deposit_deferred = [&]() -> Result<void> {
    HF_CHECK(turns.outcome());
    HF_CHECK(deferred.declare([&](importer::Chunk& subjects) -> Result<void> {
      HF_CHECK(send(clients[0], subjects, turns, "declare"));
      return {};
    }));
    return deferred.replay([&](importer::Chunk& chunk) { return deposit(clients[0], chunk, false); });
  };
  if (auto outcome = deposit_deferred(); !outcome) {
    sum.cut_off = outcome.error().code == Code::unavailable;
    if (sum.cut_off) {
      outcome.error().what +=
          "; the import stopped here. Run the same command again: rows that are already stored are recognised";
    }
    return outcome;
  }
  HF_TRY(sum.read, std::move(read));
  if (sum.read.broken) return std::unexpected<Error>(*sum.read.broken);
  return database ? database->finish(clients[0], collection, options.database, sum) : Result<void>();
}

constexpr std::string_view kStandardInput = "/dev/stdin";

/// Better told before anything is asked of the server.
Result<void> require_file(const ImportOptions& options) {
  const std::string& path = options.file;
  const DatabaseOptions& database = options.database;
  if (path.find("://") != std::string::npos && !require_input(path)) {
    return fail(Code::invalid, "cli.import.source", "",
                "the only URLs that can be imported begin with postgres:// or postgresql://");
  }
  if (!database.source.table.empty() || !database.source.query.empty() || !database.sync.folder.empty() ||
      database.sync.full || database.sync.first_run || options.row_security || database.is_people ||
      database.delete_max > 0) {
    return fail(Code::invalid, "cli.import.source", "",
                "--table, --query, --row-security, --state, --full, --first-run, --delete and --people "
                "need a postgres:// URL in place of the file");
  }
  if (path == kStandardInput && options.format.empty()) {
    return fail(Code::invalid, "cli.import.format", path,
                "the format cannot be detected from the name; give --format csv, xlsx or ndjson");
  }
  return require_input(path);
}

Result<void> prepare_database(ImportOptions& options) {
  const importer::MappingOptions& mapping = options.mapping;
  if (!(options.format + mapping.separator + mapping.quotes + mapping.sheet + mapping.encoding).empty() ||
      mapping.keep_apostrophes || mapping.has_literal_ids || mapping.last_wins) {
    return fail(Code::invalid, "cli.import.source", "",
                "--format, --separator, --quotes, --sheet, --encoding, --keep-apostrophes, --literal-ids and "
                "--last-wins are for "
                "files; leave them out");
  }
  HF_CHECK(importer::postgres::parse_url(options.file));
  // A core file would hold the password.
  const rlimit no_core{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core);
  DatabaseOptions& database = options.database;
  database.source.url = options.file;
  if (database.source.table.empty()) database.source.table = options.collection;
  if (options.row_security) database.source.row_security = importer::postgres::RowSecurity::apply;
  database.replace = options.replace;
  database.sync.if_exists = options.if_exists;
  if (database.sync.folder.empty()) database.sync.folder = WorkDir(options.client.dir).path() + "/imports";
  if (options.dry_run) database.sync.folder.clear();
  return {};
}

/// What can be told to be wrong before anything is asked of the server.
Result<void> prepare(ImportOptions& options) {
  if (importer::mysql::is_url(options.file)) {
    return fail(Code::invalid, "cli.import.mysql", "",
                "import does not read MySQL or MariaDB; draft a mapping with 'holdfast agreement new URL', and copy the "
                "tables with 'holdfast mirror run'");
  }
  if (!options.timezone.empty()) {
    HF_TRY(options.mapping.writing.zone, importer::Zone::parse(options.timezone));
  }
  if (options.mapping.writing.list_separator == "\\n") options.mapping.writing.list_separator = "\n";
  const importer::MappingOptions& mapping = options.mapping;
  if (!options.from_database() && !is_table(options) &&
      !(mapping.separator.empty() && mapping.quotes.empty() && mapping.sheet.empty())) {
    return fail(Code::invalid, "cli.import.mapping", options.file,
                "--separator, --quotes and --sheet are for tables, and this file is read as JSON; leave them out");
  }
  if (!options.mapping.maps.empty() && !options.mapping.only.empty()) {
    return fail(Code::invalid, "cli.import.mapping", "--only",
                "--map already excludes all other columns; give either --map or --only");
  }
  HF_CHECK(options.from_database() ? prepare_database(options) : require_file(options));
  std::vector<std::string> inputs = files_of(options.client);
  inputs.push_back(options.file);
  HF_CHECK(require_output(options.rejects, inputs));
  return {};
}

/// Told whatever becomes of --rejects, since what was taken is in custody.
Result<int> tell_all(const ImportOptions& options, Sum& sum, bool as_json, double seconds, Result<void> transferred) {
  std::sort(sum.problems.begin(), sum.problems.end(),
            [](const importer::RowProblem& a, const importer::RowProblem& b) { return a.row < b.row; });
  if (sum.read.remarks.escapes > 0) {
    print_warning(fmt::format(
        "{} with a backslash before n, t or another backslash, which may be a database's escape for a line break, a "
        "tab or a backslash; imported unchanged. Export the table as CSV (in PostgreSQL, with format csv)",
        counted(sum.read.remarks.escapes, "place", "places")));
  }
  as_json ? tell_json(sum, seconds) : tell(sum, options.collection, !options.rejects.empty(), seconds);
  const auto kept = options.rejects.empty() ? Result<void>() : write_rejects(options.rejects, sum);
  if (!kept && !transferred) print_warning(kept.error().text());
  HF_CHECK(transferred);
  HF_CHECK(kept);
  return sum.rejected == 0 ? exit_ok : exit_error;
}

Result<int> import(ImportOptions& options, bool as_json) {
  HF_CHECK(prepare(options));
  HF_TRY(Client first, Client::create(options.client));
  HF_TRY(Client second, Client::create(options.client));
  std::array<Client, 2> clients{std::move(first), std::move(second)};
  HF_TRY(const agreement::Collection collection, find_collection(clients[0], options));
  const importer::Uploader uploader({.collection = options.collection,
                                     .is_append_only = collection.append_only(),
                                     .replaces = options.replace,
                                     .if_exists = options.if_exists,
                                     .recreates = options.database.sync.recreate,
                                     .is_sync = options.from_database()});
  DryRun dry_run(collection, !options.replace && !collection.append_only());
  const Send send = [&](Client& client, const importer::Chunk& chunk, Turns& turns,
                        std::string_view references) -> Result<std::string> {
    if (!options.dry_run) return uploader.send(std::bind_front(&Client::upload, &client), chunk, turns, references);
    HF_CHECK(turns.wait(chunk.number));
    return dry_run.judge(chunk);
  };
  const auto start = std::chrono::steady_clock::now();
  Sum sum;
  sum.append_only = collection.append_only();
  sum.whole_records = options.replace;
  sum.dry_run = options.dry_run;
  std::optional<DatabaseImport> database;
  std::optional<InterruptNotice> notice;
  if (options.from_database()) {
    notice.emplace(options.dry_run ? "nothing was deposited"
                                   : "the import is incomplete; run the same command to continue it");
    HF_TRY(database, DatabaseImport::open(clients[0], collection, options.mapping, options.database));
    sum.database = database->source();
  }
  auto transferred = transfer(options, collection, clients, send, database ? &*database : nullptr, sum);
  notice.reset();
  if (database && options.dry_run) {
    sum.read.remarks.notes.emplace_back(
        "a dry run checks every row, including unchanged rows and those of erased people");
  }
  if (options.dry_run && (std::ranges::any_of(collection.fields, &agreement::Field::is_reference) ||
                          std::ranges::any_of(collection.indexes, &agreement::Index::unique))) {
    sum.read.remarks.notes.emplace_back(
        "a dry run does not check unique indexes or whether referenced people exist, so the import can reject more rows");
  }
  if (options.dry_run && collection.parent)
    sum.read.remarks.notes.emplace_back("a dry run does not check whether parents exist; import them first");
  // What came before a break is in custody, and is told as if the file had ended there; then the break.
  const bool begun = sum.read.broken || sum.rows > 0 || sum.cut_off;
  if (!transferred && !begun) return std::unexpected<Error>(transferred.error());
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  return tell_all(options, sum, as_json, seconds, std::move(transferred));
}

void add_column_options(CLI::App& command, importer::MappingOptions& mapping) {
  command
      .add_option("--map", mapping.maps,
                  "Map fields to columns or JSON paths, as FIELD=COLUMN,…; unmapped fields are not imported")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_option("--only", mapping.only, "Import only the named columns, as COLUMN,…")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_option("--subject", mapping.subject, "Column or JSON path containing the subject id")
      ->capture_default_str();
  command.add_option("--sheet", mapping.sheet,
                     "Worksheet name or number (default: the sheet that matches the collection)");
}

/// What a file does not say of itself.
void add_writing_options(CLI::App& command, ImportOptions& options) {
  importer::MappingOptions& mapping = options.mapping;
  importer::Writing& writing = mapping.writing;
  command.add_option("--encoding", mapping.encoding,
                     "Character encoding, such as windows-1252 (default: UTF-8, or as the byte order mark indicates)");
  command.add_option("--separator", mapping.separator,
                     "Column separator, such as ; or tab (default: detected from the header)");
  command
      .add_option(
          "--quotes", mapping.quotes,
          "Quote handling: csv (quotes enclose cells) or literal (quotes are ordinary characters) (default: detected)")
      ->check(CLI::IsMember({"csv", "literal"}));
  command.add_flag("--literal-ids", mapping.has_literal_ids,
                   "Accept ids that look damaged by a program, such as 1001.0 (default: reject their rows)");
  command.add_flag("--last-wins", mapping.last_wins,
                   "Let a subject's later row change an earlier one, as in a change log (default: reject it)");
  command.add_flag("--keep-apostrophes", mapping.keep_apostrophes,
                   "Keep a leading apostrophe, as in '0123 (default: remove it and print a note)");
  command
      .add_option("--date-format", mapping.formats,
                  "Date format per field, as FIELD=M/D/YYYY,… or \"FIELD=D.M.YYYY h:mm\"; use unix or unix-ms for Unix "
                  "timestamps")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_option("--timezone", options.timezone,
                     "Time zone for times that have none, such as UTC, +02:00 or Europe/Berlin");
  command
      .add_option("--decimal", writing.decimal, "Decimal separator, '.' or ','; the other is the thousands separator")
      ->check([](const std::string& sign) {
        return sign == "." || sign == "," ? std::string() : std::string("expected . or ,");
      });
  command.add_option("--boolean", writing.yes_no, "Words for true and false, such as ja/nein")
      ->check([](const std::string& words) {
        const std::size_t slash = words.find('/');
        const bool two = slash != std::string::npos && slash > 0 && slash + 1 < words.size();
        return two ? std::string() : std::string("expected two words separated by a slash, such as ja/nein");
      });
  command.add_option("--list-separator", writing.list_separator,
                     "Separator between list items, such as | or \\n (default: lists are JSON arrays)");
  command.add_option("--null", writing.nothing, "Additional cell values to treat as empty, such as NULL,-")
      ->delimiter(',')
      ->allow_extra_args(false);
}

void add_database_options(CLI::App& command, ImportOptions& options) {
  const std::string group = "Importing from PostgreSQL";
  importer::postgres::SourceOptions& source = options.database.source;
  importer::postgres::SyncOptions& sync = options.database.sync;
  CLI::Option* const table =
      command
          .add_option("--table", source.table, "Table or view, as NAME or SCHEMA.NAME (default: the collection's name)")
          ->group(group);
  command.add_option("--query", source.query, "SELECT statement whose rows are imported")
      ->excludes(table)
      ->group(group);
  command
      .add_flag("--row-security", options.row_security,
                "Import only the rows that row-level security shows (default: refuse if a policy applies)")
      ->group(group);
  command
      .add_option("--state", sync.folder,
                  "Folder for the state that is kept between runs (default: imports in the working directory)")
      ->group(group);
  command
      .add_option("--delete", options.database.delete_max,
                  "Remove the records of rows that the source has deleted, if there are at most this many")
      ->check(whole_number())
      ->excludes("--row-security")
      ->group(group);
  command.add_flag("--people", options.database.is_people, "Each row is a person, whom --delete erases")->group(group);
  command.add_flag("--full", sync.full, "Send all rows, including those that are unchanged since the last run")
      ->group(group);
  command.add_flag("--first-run", sync.first_run, "Start without a state although the server has erased people")
      ->group(group);
  command
      .add_flag("--recreate", sync.recreate,
                "Create people again who were erased, which is logged. From a database, also send all rows")
      ->excludes("--if-exists");
}

}  // namespace

void add_import(CLI::App& program, Session& session) {
  const auto options = std::make_shared<ImportOptions>();
  CLI::App* command =
      add_command(program, session, "import", "Import the rows of a file or a PostgreSQL table into a collection",
                  "  holdfast import profile people.csv --as app-us --subject Number --map "
                  "email=EmailAddress,zip=ZipCode,birthdate=Birthday --date-format birthdate=M/D/YYYY\n"
                  "  holdfast import views postgres://reader@db/shop --table views --subject user_id --as app-us",
                  [&session, options] {
                    if (options->file == "-") options->file = kStandardInput;
                    return import(*options, session.json);
                  });
  command->add_option("COLLECTION", options->collection, "Name of a collection in the agreement")->required();
  command
      ->add_option("FILE", options->file,
                   "CSV or .xlsx file with a header row, NDJSON or a JSON array, optionally gzipped; - reads standard "
                   "input and requires --format; or a postgres://USER@HOST/DATABASE URL")
      ->required();
  command
      ->add_option("--format", options->format,
                   "Input format: csv, xlsx or ndjson (default: detected from the file name)")
      ->check(CLI::IsMember({"csv", "xlsx", "ndjson"}));
  command->add_flag("--replace", options->replace,
                    "Replace whole records, removing fields that are not in the file (default: keep those fields)");
  command->add_flag("--if-exists", options->if_exists,
                    "Reject rows of subjects with no stored data, so that late events do not recreate an erased subject");
  command->add_flag("--dry-run", options->dry_run,
                    "Report which rows would be accepted and why others would be rejected, without importing");
  add_column_options(*command, options->mapping);
  add_writing_options(*command, *options);
  command->add_option("--rejects", options->rejects, "Write the reasons for rejected rows to this file, as NDJSON");
  add_database_options(*command, *options);
  add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
