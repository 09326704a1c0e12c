// holdfast agreement new
#include "cli/commands/agreement/agreement_new.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <map>
#include <memory>
#include <sstream>
#include <thread>
#include <utility>

#include "agreement/drafted_terms.h"
#include "agreement/syntax/yaml.h"
#include "base/file.h"
#include "base/plain.h"
#include "cli/commands/agreement/abroad.h"
#include "cli/commands/agreement/agreement_file.h"
#include "cli/commands/agreement/draft_answers.h"
#include "cli/commands/agreement/draft_keys.h"
#include "cli/commands/agreement/draft_observation.h"
#include "cli/commands/agreement/draft_sign_in.h"
#include "cli/commands/agreement/draft_staff.h"
#include "cli/commands/agreement/draft_target.h"
#include "cli/frame/progress.h"
#include "disclosure/unicode.h"
#include "importer/draft/corrections.h"
#include "importer/draft/database_source.h"
#include "importer/draft/document.h"
#include "importer/draft/erasure_sql.h"
#include "importer/draft/file_source.h"
#include "importer/draft/import_commands.h"
#include "importer/draft/keys.h"
#include "importer/draft/mirror_mapping.h"
#include "importer/draft/words.h"
#include "importer/observe/evidence.h"
#include "importer/observe/trial.h"
#include "importer/table/column_names.h"
#include "importer/table/options.h"
#include "workdir/config/rules_folder.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

struct NewOptions {
  std::vector<std::string> sources, schemas, folders;
  std::string out = "agreement.yaml", script, timezone, rules, into, container;
  bool force = false, no_sample = false, allow_abroad = false, observes = false, awaits_account = false;
  std::string workload;  ///< the file that gets the mirror; empty: none
  SignInFlags sign_in;
  importer::draft::FileOptions files;
  importer::draft::Corrections corrections;
  AnswerFlags answers;
  KeySources keys;
};

/// Everything that the command reports.
struct Drafted {
  importer::draft::Source source;
  importer::draft::Proposal proposal;
  KeyedDraft keyed;
  std::vector<std::string> imports;
  std::string read, caller;
  std::string mapping;  ///< its path; empty if none was written
  bool has_mirror = false;
  std::optional<dev::Observation> observation;
  importer::observe::People accounts;
  std::optional<importer::observe::TrialResult> trial;
};

Result<void> require_new_outputs(const NewOptions& options) {
  if (options.out.empty() || std::filesystem::path(options.out).lexically_normal() ==
                                 std::filesystem::path(options.script).lexically_normal()) {
    return fail(Code::invalid, "cli.draft.exists", "--output", "the agreement needs a file of its own; name one");
  }
  for (const std::string& path : {options.out, options.script}) {
    HF_CHECK(require_output(path, options.sources));
    std::error_code ignored;
    if (options.force || !std::filesystem::is_regular_file(path, ignored)) continue;
    return fail(Code::invalid, "cli.draft.exists", path,
                fmt::format("this file exists, and nothing was written; name another, {}or replace it with --force",
                            path == options.out && importer::sql::engine_of_url(options.sources.front())
                                ? "add to it with --into, "
                                : ""));
  }
  return {};
}

/// The URL without its secrets. Unlike display_url, it keeps parameters such as sslmode, which protect the import too.
Result<std::string> url_for_commands(const std::string& url) {
  if (importer::mysql::is_url(url)) {
    HF_TRY(const importer::mysql::Url parsed, importer::mysql::parse_url(url));
    return parsed.without_password();
  }
  HF_TRY(const importer::postgres::Parameters parameters, importer::postgres::parse_url(url));
  std::map<std::string, std::string> parts(parameters.begin(), parameters.end());
  std::erase_if(parts, [](const auto& part) {
    return importer::draft::any_listed(importer::draft::split_words(part.first), "password sslpassword secret scram");
  });
  const auto take = [&parts](const std::string& keyword, std::string_view before, std::string_view after) {
    const auto part = parts.extract(keyword);
    return part ? fmt::format("{}{}{}", before, percent_encode(part.mapped()), after) : std::string();
  };
  std::string out = "postgres://" + take("user", "", "@");
  // Sockets, IPv6 addresses and lists of hosts are easier to write as parameters.
  if (parts.contains("host") && parts.at("host").find_first_of("/:,@") == std::string::npos) {
    out += take("host", "", "");
    out += take("port", ":", "");
  }
  out += take("dbname", "/", "");
  char separator = '?';
  for (const auto& [keyword, value] : parts)
    out += fmt::format("{}{}={}", std::exchange(separator, '&'), keyword, percent_encode(value));
  return out;
}

/// A value without an equals sign names a file with one decision on each line.
Result<std::vector<std::string>> read_fates(const std::vector<std::string>& given) {
  std::vector<std::string> out;
  for (const std::string& each : given) {
    HF_TRY(std::string text, each.find('=') == std::string::npos ? read_input(each) : each);
    agreement::normalise_saved_text(text);
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
      const std::size_t equals = line.rfind('=');
      const std::string name(disclosure::trimmed(line.substr(0, equals)));
      if (name.empty() || name.starts_with('#')) continue;
      out.push_back(
          equals == std::string::npos ? name : name + "=" + std::string(disclosure::trimmed(line.substr(equals + 1))));
    }
  }
  return out;
}

Result<importer::draft::Source> read_database_source(const NewOptions& options) {
  if (importer::mysql::is_url(options.sources.front()) && !(options.schemas.empty() && options.script.empty())) {
    return fail(Code::invalid, "cli.draft.source", options.script.empty() ? "--schema" : "--script",
                "omit this option for MySQL and MariaDB; the mirror copies the one database that the URL names");
  }
  HF_TRY(importer::sql::Connection connection, importer::sql::Connection::open(options.sources.front()));
  HF_TRY(const std::string url, url_for_commands(options.sources.front()));
  HF_TRY(importer::draft::Source source, importer::draft::read_catalogue(connection, url, options.schemas));
  importer::draft::Corrections corrections = options.corrections;
  corrections.encoding = options.files.encoding;
  HF_TRY(corrections.fates, read_fates(corrections.fates));
  HF_CHECK(importer::draft::apply_corrections(source, corrections));
  if (!options.no_sample)
    HF_CHECK(importer::draft::sample_tables(connection, source, show_progress("sampling", "tables")));
  return source;
}

Result<importer::draft::Source> read_draft_source(const NewOptions& options) {
  const bool is_database = options.sources.size() == 1 && importer::sql::engine_of_url(options.sources.front());
  const bool takes_encoding = options.files.encoding.empty() || importer::mysql::is_url(options.sources.front());
  if (is_database ? !takes_encoding || !options.files.separator.empty()
                  : !options.schemas.empty() || !options.corrections.fates.empty()) {
    return fail(
        Code::invalid, "cli.draft.source", "",
        "--schema and --erase are for a database, --separator is for files, and --encoding is for files and MySQL");
  }
  if (is_database) return read_database_source(options);
  // Such an argument may hold a password, so the error does not repeat it.
  const auto is_address = [](const std::string& each) {
    return each.find("://") != std::string::npos || importer::postgres::without_password(each) != each;
  };
  if (std::ranges::any_of(options.sources, is_address)) {
    return fail(Code::invalid, "cli.draft.source", "",
                "expected CSV or .xlsx files, or one postgres:// or mysql:// URL");
  }
  importer::draft::FileOptions files = options.files;
  files.samples = !options.no_sample;
  for (const std::string& each : options.corrections.people) {
    if (each.find('=') != std::string::npos) files.id_columns.push_back(importer::split_pair(each).second);
  }
  for (const std::string& each : options.corrections.owners)
    files.id_columns.push_back(each.substr(each.rfind('.') + 1));
  for (const std::string& path : options.sources) HF_CHECK(require_input(path));
  HF_TRY(importer::draft::Source source, importer::draft::read_files(options.sources, files));
  HF_CHECK(importer::draft::apply_corrections(source, options.corrections));
  return source;
}

Result<importer::draft::Source> read_linked_source(const NewOptions& options, Drafted& drafted) {
  HF_TRY(importer::draft::Source source, read_draft_source(options));
  if (drafted.observation) {
    HF_TRY(drafted.accounts, importer::observe::apply_recording(source, drafted.observation->recording));
  }
  HF_CHECK(importer::draft::add_upload_folders(source, options.folders));
  if (source.is_database() && may_ask(options.answers)) {
    importer::draft::Source guessed = source;
    importer::draft::infer_keys(guessed);
    importer::draft::Corrections chosen;
    HF_TRY(chosen.owners, ask_for_links(guessed));
    HF_CHECK(importer::draft::apply_corrections(source, chosen));
  }
  importer::draft::infer_keys(source);
  if (!source.is_database() || !may_ask(options.answers)) return source;
  HF_CHECK(ask_about_tables(source));
  if (!options.workload.empty()) HF_CHECK(ask_about_uploads(source));
  return source;
}

/// An app creates its tables at its first start or in its installer, and has them all once it has an account.
void await_first_account(const NewOptions& options) {
  const auto look = [&options]() -> Result<bool> {
    HF_TRY(importer::draft::Source source, read_database_source(options));
    importer::draft::infer_keys(source);
    HF_TRY(const importer::draft::Proposal proposal, importer::draft::propose(source));
    return std::ranges::any_of(proposal.people, [&source](const importer::draft::PersonTable& people) {
      return std::ranges::any_of(source.tables[people.table].columns,
                                 [](const auto& each) { return !each.sample.empty(); });
    });
  };
  for (std::string said;; std::this_thread::sleep_for(std::chrono::seconds(2))) {
    const Result<bool> found = look();
    if (found.value_or(false)) return;
    const std::string text =
        "the mirror's draft waits for the app's first account" + (found ? "" : ": " + found.error().text());
    if (std::exchange(said, text) != text) fmt::print(stderr, "{}\n", to_plain(text));
  }
}

/// Adds what nobody has answered to the things to check.
Result<importer::draft::Proposal> propose_with_questions(const importer::draft::Source& source) {
  HF_TRY(importer::draft::Proposal out, importer::draft::propose(source));
  if (!source.is_database()) return out;
  for (const importer::draft::Owned* const rows : importer::draft::open_tables(source, out)) {
    out.doubts.push_back({source.tables[rows->table].label,
                          "say what an erasure does with its rows, with --erase TABLE=delete, detach or keep",
                          importer::draft::Harm::wrong_erasure});
  }
  for (const auto& [table, key] : importer::draft::open_links(source, out)) {
    out.doubts.push_back({source.tables[table].label_of(key.columns.back()),
                          "other people's rows can point to a deleted row by it. Say what happens to them, with "
                          "--erase TABLE.COLUMN=delete, detach or keep",
                          importer::draft::Harm::wrong_erasure});
  }
  for (const importer::draft::SourceTable& table : source.tables) {
    for (std::size_t at = 0; at < table.columns.size(); ++at) {
      if (table.columns[at].fate != importer::draft::Fate::undecided ||
          !importer::draft::has_embedded_ids(source, table, at))
        continue;
      out.doubts.push_back({table.label_of(at),
                            "its texts have people's ids. With --erase TABLE.COLUMN=detach, an erasure overwrites them",
                            importer::draft::Harm::wrong_erasure});
    }
  }
  for (const std::string& column : importer::draft::ambiguous_texts(source)) {
    if (std::ranges::count(out.coverage.mapped, column.substr(0, column.rfind('.'))) == 0) continue;
    out.doubts.push_back(
        {column,
         "not Unicode. If the app writes UTF-8 over a latin1 connection, pass --encoding utf-8, or the "
         "vault gets garbled text. Otherwise pass --encoding declared",
         importer::draft::Harm::wrong_reference});
  }
  std::ranges::stable_sort(out.doubts, {}, &importer::draft::Remark::harm);
  return out;
}

/// The parties for which the working directory has issued a certificate.
std::vector<std::string> certified_parties(const WorkDir& dir) {
  std::vector<std::string> out;
  for (const char* folder : {"/clients", "/parties"}) {
    std::error_code ignored;
    for (const auto& file : std::filesystem::directory_iterator(dir.path() + folder, ignored)) {
      if (file.path().extension() == ".crt") out.push_back(file.path().stem().string());
    }
  }
  return out;
}

/// What the draft assumes about foreign parties, and what still reaches them.
std::vector<importer::draft::Remark> remarks_on_abroad(const importer::draft::Answers& answers,
                                                       const agreement::PlanPtr& plan) {
  std::vector<importer::draft::Remark> out;
  std::vector<std::string> blank;
  for (const importer::draft::DraftParty& party : answers.parties) {
    if (party.country.empty()) blank.push_back(party.name);
  }
  if (!blank.empty()) {
    out.push_back(
        {"parties", fmt::format("the country of {} is blank, so nobody can sign yet. Fill it in. If a party is "
                                "abroad, draft again with --party-country PARTY=CODE, which keeps data from it",
                                importer::list_names(blank))});
  }
  for (const analysis::Way& way : ways_abroad(plan)) out.push_back({"abroad", way.text});
  if (answers.withholds_from_depositor()) {
    const bool is_signer = answers.app_host().name == answers.depositor;
    out.push_back({"parties", fmt::format("'{}' is abroad or run from there, so it can import, but cannot read values, "
                                          "forward people's requests or run a mirror. {}",
                                          answers.depositor,
                                          is_signer ? "Give the app a party of its own with --app NAME"
                                                    : "--allow-abroad permits these")});
  } else if (answers.app_host().role == agreement::Role::trustee && answers.app_host().name != answers.depositor) {
    out.push_back(
        {"parties", fmt::format("the operator is abroad, in {}, so the draft says that the trustee runs '{}'. "
                                "Sign this only if it is true. If the app's party has another name, use --app NAME",
                                answers.party_with(agreement::Role::operator_).country, answers.depositor)});
  }
  if (answers.rules && answers.breaks_rules) {
    out.push_back({"parties", fmt::format("what goes abroad breaks the rule pack {}, so the draft has it only as a "
                                          "comment. {}, and adopt the pack",
                                          answers.rules->name,
                                          importer::draft::is_in_eea(answers.country)
                                              ? "Give the foreign parties a 'safeguard'"
                                              : "Choose parties outside the countries of concern")});
  }
  return out;
}

/// Adopts the rules on transfers where they apply, and prohibits what does not reach a foreign party's country anyway.
Result<std::string> write_draft(Drafted& drafted, importer::draft::Answers answers, const std::string& rules) {
  if (answers.country == "US" || importer::draft::is_in_eea(answers.country)) {
    const std::string pack = answers.country == "US" ? "us-28cfr202" : "gdpr-transfers";
    answers.rules = server::newest_pack_in(rules, pack);
    if (!answers.rules) {
      drafted.proposal.doubts.insert(
          drafted.proposal.doubts.begin(),
          {"rules", fmt::format("found no rule pack {} in {}, so nothing checks the draft against the law on sending "
                                "data abroad. Name the packs' folder with --rules",
                                pack, rules)});
    }
  }
  std::string document = importer::draft::write_document(drafted.source, drafted.proposal, answers);
  if (document.size() > agreement::kDocumentBytesMax) {
    return fail(Code::invalid, "cli.draft.source", drafted.source.name,
                "the draft would exceed 1 MiB; leave tables out with --schema or --exclude");
  }
  const agreement::Checked checked = check_without_keys(document, rules);
  const agreement::PlanPtr& plan = checked.plan ? checked.plan : checked.broken;
  if (!plan) return document;  // The caller reports its findings.
  answers.breaks_rules = !checked.plan;
  for (const importer::draft::DraftParty& party : answers.parties) {
    if (answers.is_abroad(party)) answers.prohibited[party.country] = categories_kept_from(plan, party.country);
  }
  const std::vector<importer::draft::Remark> remarks = remarks_on_abroad(answers, plan);
  drafted.proposal.doubts.insert(drafted.proposal.doubts.begin(), remarks.begin(), remarks.end());
  return importer::draft::write_document(drafted.source, drafted.proposal, answers);
}

/// A draft that has all signing keys can be signed at once. Without the log's key, 'changes.trustee' would prevent
/// that.
Result<void> add_known_keys(Drafted& drafted, std::string document, const NewOptions& options) {
  const std::string name = "the draft, which was not written";
  HF_TRY(drafted.keyed, with_keys(document, name, options.keys, options.rules));
  if (drafted.keyed.has_log_key || drafted.keyed.missing.size() > 1) return {};
  document.insert(document.rfind(agreement::kDraftedSuccession) + 2, "# ");
  HF_TRY(drafted.keyed, with_keys(document, name, options.keys, options.rules));
  drafted.proposal.doubts.push_back({"changes.trustee",
                                     "this term needs the log's key, so it is only a comment, and the trustee must "
                                     "consent to its own replacement. Draft again with --dir or --log-key"});
  return {};
}

void add_commands(Drafted& drafted, const NewOptions& options, const std::string& depositor) {
  std::vector<std::string> caller{"--as", depositor};
  std::string words = "--as " + depositor;
  // An enrolled party calls from its own machine, where this directory does not exist.
  if (std::error_code ignored;
      !options.keys.dir.empty() &&
      std::filesystem::exists(WorkDir(options.keys.dir).client_certificate(depositor), ignored)) {
    caller.insert(caller.end(), {"--dir", options.keys.dir});
    words += " --dir " + shell_word(options.keys.dir);
  }
  importer::draft::ImportCommands commands = importer::draft::import_commands(
      drafted.source, drafted.proposal, caller, options.timezone.empty() ? "UTC" : options.timezone);
  if (commands.uses_zone && options.timezone.empty()) {
    drafted.proposal.doubts.push_back(
        {"times", fmt::format("some have no zone, and the {} them as UTC. If they are local times, use --timezone",
                              drafted.source.is_mysql() ? "mapping treats" : "commands treat")});
  }
  if (!options.timezone.empty() && options.timezone != "UTC") {
    for (const std::string& column : commands.named_utc) {
      drafted.proposal.doubts.push_back(
          {column, drafted.source.is_mysql()
                       ? "its name says UTC, but the mapping reads all times in the zone of --timezone. Leave the "
                         "column out with --exclude"
                       : "its name says UTC, but its command reads all times in the zone of --timezone. Correct the "
                         "command, or leave the column out with --exclude"});
    }
  }
  drafted.caller = words;
  drafted.imports = std::move(commands.lines);
  drafted.read = fmt::format("holdfast get {} SUBJECT {}", importer::draft::kServiceFlow, words);
}

boost::json::array remarks_as_json(const std::vector<importer::draft::Remark>& remarks) {
  boost::json::array out;
  for (const importer::draft::Remark& each : remarks)
    out.push_back(boost::json::object{{"where", each.where}, {"reason", each.what}});
  return out;
}

boost::json::object coverage_as_json(const importer::draft::Coverage& coverage) {
  using boost::json::value_from;
  return {{"mapped", value_from(coverage.mapped)},
          {"possibly_personal", value_from(coverage.possibly_personal)},
          {"unrelated", value_from(coverage.unrelated)},
          {"not_examined", value_from(coverage.not_examined)}};
}

void print_draft_as_json(const Drafted& drafted, const std::string& path) {
  boost::json::array collections;
  for (const importer::draft::ProposedCollection& each : drafted.proposal.collections) {
    boost::json::object fields;
    for (const importer::draft::ProposedField& field : each.fields) {
      fields[field.name] = {{"type", std::string(to_string(field.type))},
                            {"category", field.category.name},
                            {"reason", field.category.reason}};
    }
    const auto& key = each.key;
    collections.push_back(boost::json::object{{"name", each.name},
                                              {"table", drafted.source.tables[each.rows.table].label},
                                              {"reason", each.reason},
                                              {"key", key ? boost::json::value(key->name) : boost::json::value()},
                                              {"fields", std::move(fields)}});
  }
  boost::json::object out{
      {"file", path},
      {"collections", std::move(collections)},
      {"unsure", remarks_as_json(drafted.proposal.unsure)},
      {"to_check", remarks_as_json(drafted.proposal.doubts)},
      {"left_out", remarks_as_json(drafted.proposal.left_out)},
      {"coverage", coverage_as_json(drafted.proposal.coverage)},
      {"keys_needed", boost::json::value_from(drafted.keyed.missing)},
      {"imports", boost::json::value_from(drafted.imports)},
      {"mapping", drafted.mapping.empty() ? boost::json::value() : boost::json::value(drafted.mapping)},
      {"read", drafted.read}};
  if (drafted.trial) out["observed"] = observed_as_json(drafted.source, *drafted.trial);
  print_json(out);
}

/// Remarks with the same reason share a line, as far as their names fit on one.
void print_remarks(std::string_view title, const std::vector<importer::draft::Remark>& remarks) {
  constexpr std::size_t kNamesWidthMax = 100;
  std::vector<importer::draft::Remark> lines;
  for (const importer::draft::Remark& each : remarks) {
    const auto same = std::ranges::find_if(lines, [&](const importer::draft::Remark& line) {
      return line.what == each.what && line.where.size() + each.where.size() < kNamesWidthMax;
    });
    if (same == lines.end()) {
      lines.push_back(each);
    } else {
      same->where += ", " + each.where;
    }
  }
  if (!lines.empty()) print_line(fmt::format("\n{}", title));
  for (const importer::draft::Remark& line : lines)
    print_line(to_plain(fmt::format("  {}: {}", line.where, line.what)));
}

/// `dev` imports files itself, unless they need an option that only the import commands have.
std::string dev_command(const Drafted& drafted, const NewOptions& options) {
  std::string out = "holdfast dev " + shell_word(options.out);
  if (drafted.source.is_database() || !options.files.separator.empty() || !options.timezone.empty()) {
    return out + " --keep trial, and in a second terminal export HOLDFAST_DIR=trial";
  }
  for (const std::string& path : options.sources) {
    const auto is_from_it = [&](const auto& each) { return drafted.source.tables[each.rows.table].path == path; };
    if (std::ranges::any_of(drafted.proposal.collections, is_from_it)) out += " --data " + shell_word(path);
  }
  return options.files.encoding.empty() ? out : out + " --encoding " + shell_word(options.files.encoding);
}

void print_proposal(const importer::draft::Proposal& proposal, const std::string& path) {
  std::size_t fields = 0, width = 0;
  for (const importer::draft::ProposedCollection& each : proposal.collections) {
    fields += each.fields.size();
    width = std::max(width, each.name.size());
  }
  print_line(fmt::format("{}: drafted {} with {}. Its comments give the reason for each.", path,
                         counted(proposal.collections.size(), "collection", "collections"),
                         counted(fields, "field", "fields")));
  print_remarks("To check:", proposal.doubts);
  print_line("\nCollections:");
  for (const importer::draft::ProposedCollection& each : proposal.collections)
    print_line(to_plain(fmt::format("  {:{}}  {}", each.name, width, each.reason)));
  print_remarks(
      "Category uncertain, so stored as 'user' and excluded from all flows. Edit the draft, or use --category "
      "TABLE.COLUMN=CATEGORY:",
      proposal.unsure);
  print_remarks("Left out:", proposal.left_out);
  const auto& [mapped, possible, unrelated, skipped] = proposal.coverage;
  print_line(fmt::format(
      "\nCoverage of {}: {} mapped, {} possibly personal, {} apparently unrelated{}.",
      counted(mapped.size() + possible.size() + unrelated.size() + skipped.size(), "table", "tables"), mapped.size(),
      possible.size(), unrelated.size(), skipped.empty() ? "" : fmt::format(", {} not examined", skipped.size())));
  if (!possible.empty()) print_line("Exports and erasures miss the possibly personal tables until you map them.");
  print_line("");
}

void print_imports(const Drafted& drafted, const NewOptions& options, bool has_mirror) {
  print_line(
      fmt::format("\n{} import in this order{}:",
                  has_mirror ? "Or remove 'mirrored-by' from the agreement, and" : "Once it is in force,",
                  drafted.source.is_database() ? ", with the database's password in PGPASSWORD or ~/.pgpass" : ""));
  if (options.script.empty()) {
    for (const std::string& line : drafted.imports) print_line("  " + line);
  } else {
    print_line(fmt::format("  sh {}     # {}", shell_word(options.script),
                           counted(drafted.imports.size(), "command", "commands")));
  }
}

void print_draft(const Drafted& drafted, const NewOptions& options) {
  print_proposal(drafted.proposal, options.out);
  print_keys(drafted.keyed, options.out);
  print_line("To try it with test data: " + dev_command(drafted, options));
  const bool has_mirror = !drafted.mapping.empty() && drafted.has_mirror;
  if (has_mirror) {
    print_line(fmt::format(
        "\nReview how {0} erases a person. Prefer the app's own deletion, as an HTTP call or a program.\n"
        "The drafted SQL follows only foreign keys and your answers; 'holdfast mirror preview ID' shows its effect.\n"
        "Once the agreement is in force, copy the tables and follow them:\n"
        "  holdfast mirror run {0} {1}",
        shell_word(drafted.mapping), drafted.caller));
  }
  if (!drafted.source.is_mysql()) {
    print_imports(drafted, options, has_mirror);
  } else if (!has_mirror) {
    return print_line(
        "\nOnly a mirror can copy from MySQL and MariaDB, and this draft lacks its mapping or its party.");
  }
  print_line("Then read a person:\n  " + drafted.read);
}

/// A table with rejected rows, whose import exits with 1, must not keep the later tables from being imported.
std::string import_script(const std::vector<std::string>& commands) {
  std::string out = R"(#!/bin/sh
# Imports the tables. Options such as --dry-run are passed on. Rejected rows do not stop the script, but other errors do.
status=0
failed() { [ "$1" -eq 1 ] || exit "$1"; status=1; }
)";
  for (const std::string& command : commands) out += command + " \"$@\" || failed $?\n";
  return out + "[ $status -eq 0 ] || echo 'Not all rows were imported; see the messages above.' >&2\nexit $status\n";
}

/// Nobody has named this file, so one that exists is no error.
Result<void> write_mapping_file(Drafted& drafted, const NewOptions& options) {
  const std::string path = std::filesystem::path(options.out).replace_filename("mirror.yaml").string();
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(std::filesystem::symlink_status(options.out, ignored))) return {};
  if (std::filesystem::exists(path, ignored) && (!options.force || path == options.out || path == options.script)) {
    drafted.proposal.doubts.push_back({path, "this file exists, so no mapping was written; --force replaces it"});
    return {};
  }
  drafted.mapping = path;
  note_administrators(drafted.source, drafted.proposal);
  return write_output(path, importer::draft::write_mapping(drafted.source, drafted.proposal,
                                                           options.timezone.empty() ? "UTC" : options.timezone));
}

void print_steps_after_into(const DraftTarget& target, const std::string& mapping, bool is_on) {
  print_line(fmt::format(
      "'{}' is the mirror's party. If version {} is in force in production, raise 'version' before the parties sign.\n"
      "Review how {} erases a person. SQL skips the app's counters and caches, so prefer its own deletion.",
      target.app, target.plan->version, shell_word(mapping)));
  if (is_on) return print_line("The workload file now has the mirror.");
  print_line(target.container.empty()
                 ? fmt::format("Then run:\n  holdfast mirror run {} --as {}", shell_word(mapping), target.app)
                 : "Then add this line to the workload file:\n  mirror: mirror.yaml");
}

Result<int> draft_into_agreement(const NewOptions& options, bool as_json) {
  if (!importer::sql::engine_of_url(options.sources.front()))
    return fail(Code::invalid, "cli.draft.source", "--into",
                "expected the postgres:// or mysql:// URL of the app's database");
  const std::string zone = options.timezone.empty() ? "UTC" : options.timezone;
  HF_CHECK(importer::Zone::parse(zone));
  Drafted drafted;
  drafted.mapping = std::filesystem::path(options.into).replace_filename("mirror.yaml");
  HF_CHECK(require_output(drafted.mapping, {options.into}));
  if (std::error_code unknown; !options.force && std::filesystem::exists(drafted.mapping, unknown)) {
    return fail(Code::invalid, "cli.draft.exists", drafted.mapping,
                "this file exists, and nothing was written; move it away, or replace it with --force");
  }
  DraftTarget::Options wanted{options.into,
                              options.rules,
                              options.answers.app,
                              options.container,
                              options.answers.keep,
                              options.allow_abroad,
                              importer::mysql::is_url(options.sources.front())};
  if (options.awaits_account) await_first_account(options);
  if (options.observes) {
    HF_CHECK(DraftTarget::read(wanted));  // A wrong agreement must not show only after the work in the app.
    HF_TRY(drafted.observation,
           lead_observation(options.keys.dir, options.sources.front(), options.schemas, !options.answers.no_input));
  }
  HF_TRY(drafted.source, read_linked_source(options, drafted));
  HF_TRY(drafted.proposal, propose_with_questions(drafted.source));
  if (const auto& observation = drafted.observation) {
    HF_TRY(importer::sql::Connection connection, importer::sql::Connection::open(observation->url));
    HF_TRY(drafted.trial,
           importer::observe::try_erasure(connection, drafted.source, drafted.proposal, observation->recording,
                                          drafted.accounts, observation->volumes));
  }
  HF_TRY(DraftTarget target, DraftTarget::read(wanted));
  const bool has_workload = !options.workload.empty();
  HF_TRY(const std::string sign_in,
         propose_mail_sign_in(target, drafted.proposal, options.sign_in, has_workload && may_ask(options.answers)));
  // The user may have saved the agreement during the questions.
  if (has_workload) {
    HF_TRY(target, DraftTarget::read(std::move(wanted)));
  }
  HF_TRY(const std::string document, target.extend(drafted.source, drafted.proposal, sign_in));
  const std::string written = propose_staff_term(target, document, drafted.source, drafted.proposal);
  HF_CHECK(target.write(options.into, written));
  HF_CHECK(target.write(drafted.mapping,
                        importer::draft::write_mapping(drafted.source, drafted.proposal, zone, target.container)));
  HF_TRY(const bool is_on, has_workload ? target.turn_mirror_on(options.workload) : false);
  if (as_json) {
    print_draft_as_json(drafted, options.into);
  } else {
    print_proposal(drafted.proposal, options.into);
    if (drafted.observation && drafted.trial) print_observed(drafted.source, *drafted.trial, *drafted.observation);
    print_steps_after_into(target, drafted.mapping, is_on);
    if (const std::string advice = advice_on_open_staff(target, written); !advice.empty()) print_line(advice);
  }
  return !drafted.trial || drafted.trial->has_passed() ? exit_ok : exit_error;
}

Result<int> draft_agreement(const NewOptions& options, bool as_json) {
  if (!options.into.empty()) return draft_into_agreement(options, as_json);
  HF_CHECK(require_new_outputs(options));
  if (!options.timezone.empty()) HF_CHECK(importer::Zone::parse(options.timezone));
  AnswerDefaults defaults{
      .name = "", .keep = "5y", .keyed_parties = {}, .callers = certified_parties(WorkDir(options.keys.dir))};
  HF_TRY(defaults.keyed_parties, parties_with_keys(options.keys));
  Drafted drafted;
  HF_TRY(drafted.source, read_linked_source(options, drafted));
  HF_TRY(drafted.proposal, propose_with_questions(drafted.source));
  if (drafted.source.is_database() && options.script.empty()) defaults.keep = kKeepOfMirrored;
  defaults.name = importer::draft::Names().take(drafted.source.name, "data");
  HF_TRY(importer::draft::Answers answers, collect_answers(options.answers, defaults));
  answers.allows_abroad = options.allow_abroad;
  answers.has_mirror = drafted.source.is_database() && options.script.empty() && !answers.withholds_from_depositor();
  drafted.has_mirror = answers.has_mirror;
  HF_TRY(const std::string document, write_draft(drafted, answers, options.rules));
  HF_CHECK(add_known_keys(drafted, document, options));
  add_commands(drafted, options, answers.depositor);
  // The questions may have taken long.
  HF_CHECK(require_new_outputs(options));
  HF_CHECK(write_output(options.out, drafted.keyed.document));
  if (!options.script.empty()) HF_CHECK(write_output(options.script, import_script(drafted.imports), 0755));
  if (drafted.source.is_database()) HF_CHECK(write_mapping_file(drafted, options));
  as_json ? print_draft_as_json(drafted, options.out) : print_draft(drafted, options);
  return exit_ok;
}

void add_source_options(CLI::App& command, NewOptions& options) {
  const auto add = [&command](const char* name, auto& value, const char* what) {
    command.add_option(name, value, what)->allow_extra_args(false)->group("Tables");
  };
  importer::draft::Corrections& corrections = options.corrections;
  add("--people", corrections.people, "A table that lists people, as TABLE or TABLE=ID_COLUMN; may be repeated");
  add("--owner", corrections.owners,
      "The column that says whose rows a table holds, as TABLE.COLUMN[=TABLE.COLUMN]; may be repeated");
  add("--category", corrections.categories, "A column's category, as TABLE.COLUMN=CATEGORY; may be repeated");
  add("--exclude", corrections.excluded, "Leave out a TABLE or a TABLE.COLUMN; may be repeated");
  add("--erase", corrections.fates,
      "What an erasure does: TABLE[.COLUMN]=delete, detach, keep or unrelated, or a file of such lines; may be "
      "repeated");
  add("--files", options.folders, "Where the uploads are that a column names, as TABLE.COLUMN=FOLDER; may be repeated");
  add("--schema", options.schemas, "Read only this schema of PostgreSQL; may be repeated");
  add("--timezone", options.timezone, "Time zone of times that have none, such as Europe/Berlin (default: UTC)");
  add("--encoding", options.files.encoding,
      "Character encoding of the files that are not UTF-8, such as windows-1252. For MySQL, that of the columns which "
      "are not Unicode: utf-8 or declared");
  add("--separator", options.files.separator, "Column separator of the files (default: detected)");
  command.add_flag("--no-sample", options.no_sample, "Use only column names and declared types; do not examine values")
      ->group("Tables");
}

}  // namespace

void add_agreement_new(CLI::App& group, Session& session) {
  const auto options = std::make_shared<NewOptions>();
  CLI::App* command = add_command(group, session, "new", "Draft an agreement from CSV files or a database",
                                  "  holdfast agreement new customers.csv orders.csv\n"
                                  "  holdfast agreement new postgres://app@db/shop --country DE --operator acme "
                                  "--trustee keeper --overseer dpo --dir hf",
                                  [&session, options] { return draft_agreement(*options, session.json); });
  command
      ->add_option("SOURCE", options->sources,
                   "CSV or .xlsx files with a header row, or one postgres:// or mysql:// URL")
      ->required();
  command->add_option("--output,-o", options->out, "Output file")->capture_default_str();
  command->add_option("--script", options->script, "Write the import commands to this shell script");
  command->add_flag("--force", options->force, "Replace output files that exist");
  command->add_flag("--allow-abroad", options->allow_abroad,
                    "Let the app read its data in the clear even if it or the operator is abroad");
  add_key_source_options(*command, options->keys);
  add_rules_option(*command, options->rules);
  add_answer_options(*command, options->answers);
  add_source_options(*command, *options);
  CLI::Option* into = command->add_option("--into", options->into,
                                          "Add the database's collections and a mirror to this existing agreement");
  for (const char* other : {"--output", "--script", "--country", "--operator", "--trustee", "--overseer", "--name",
                            "--party-country", "--legal-name", "--contact", "--party", "--log-key"})
    into->excludes(other);
  command
      ->add_option("--container", options->container,
                   "The database's container in the app's workload (default: the one in workload.yaml)")
      ->needs(into);
  command
      ->add_flag("--observe", options->observes,
                 "Learn from two test accounts in the app that 'holdfast dev' runs in --dir, and try an erasure")
      ->needs(into)
      ->excludes("--no-sample");
  command
      ->add_option("--verified", options->sign_in.verified,
                   "Draft 'mail-sign-in', with the COLLECTION.FIELD that marks a confirmed address, or all, or none")
      ->needs(into);
  command
      ->add_option("--address", options->sign_in.address,
                   "The COLLECTION.FIELD that gets sign-in codes, if several have addresses")
      ->needs(into);
  command
      ->add_option("--workload", options->workload,
                   "Also ask about uploads and sign-in, and add the mirror to this workload file")
      ->needs(into);
  command->add_flag("--await-account", options->awaits_account)->needs(into)->group("");
}

}  // namespace holdfast::cli
