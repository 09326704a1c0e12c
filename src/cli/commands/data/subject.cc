// holdfast export, erase, restrict: what a subject may ask for
#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>
#include <iostream>
#include <memory>
#include <unordered_set>

#include "base/file_writer.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/data/file_transfer.h"
#include "cli/commands/data/subject_list.h"
#include "cli/commands/data/subject_misses.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "cli/frame/interruption.h"
#include "audit/page/export_page.h"
#include "vault/names.h"
#include "vault/vault.h"
#include "workdir/certificates.h"

namespace holdfast::cli {
namespace {

struct SubjectOptions {
  std::string subject, from, encoding, out;
  bool yes = false, lift = false, html = false, zip = false;
  ClientOptions client;
};

std::string path_of(const SubjectOptions& options, std::string_view what) {
  return fmt::format("/v1/subjects/{}{}", percent_encode(options.subject), what);
}

/// `workloads` is the response header Holdfast-Workloads.
void warn_of_unreached(std::string_view workloads, std::string_view mirror) {
  if (!mirror.empty()) {
    fmt::print(stderr,
               "note: the database of '{}' follows through its mirror, and may not have finished; 'holdfast notices "
               "progress' shows that. Its backups{} are not erased\n",
               to_plain(mirror), workloads.empty() ? "" : ", and the workloads' other data,");
    return;
  }
  if (workloads.empty()) return;
  print_warning(
      fmt::format("erasure covers only the vault. It does not reach a workload's own volumes and output ({}); ask the "
                  "app to delete its copies",
                  to_plain(workloads)));
}

/// True if the archive's last entry is the list of missing files. `tail` is the end of the archive, where the last
/// header of the central directory has the entry's name at offset 46 (APPNOTE.TXT, 4.3.12).
bool lists_missing_files(ByteView tail) {
  constexpr std::string_view kName = "missing-files.txt";
  constexpr std::size_t kNameOffset = 46;
  const std::size_t name = tail.rfind(kName);
  return name != ByteView::npos && name >= kNameOffset && tail.substr(name - kNameOffset).starts_with("PK\1\2");
}

Result<int> save_archive(const SubjectOptions& options, bool as_json) {
  if (options.out != "-") HF_CHECK(require_output(options.out, files_of(options.client)));
  HF_TRY(Client client, Client::create(options.client));
  Bytes tail;
  const auto keep_tail = [&tail](ByteView piece) {
    constexpr std::size_t kTailBytes = 1024;
    tail.append(piece.substr(piece.size() - std::min(piece.size(), kTailBytes)));
    tail.erase(0, tail.size() - std::min(tail.size(), kTailBytes));
  };
  HF_TRY(const auto response,
         download_to(client, path_of(options, "/export.zip"), {kIdsAsWritten}, options.out, keep_tail));
  const bool is_complete = !lists_missing_files(tail);
  const std::string_view receipt = response.header("holdfast-receipt"), salt = response.header("holdfast-salt");
  if (options.out != "-" && is_complete) {
    print_line(as_json ? fmt::format(R"({{"receipt":{},"salt":"{}"}})", receipt, salt)
                       : options.out + ": export.json and the files that it lists");
  }
  fmt::print(stderr, "receipt {}, salt {}\n", receipt, salt);
  if (is_complete) return exit_ok;
  return fail(Code::corrupt, "cli.export.incomplete", options.out,
              "the archive was saved, but some files are not copied from the app, or are missing or damaged on the server. "
              "The archive lists them in missing-files.txt, and contains everything else. Export again later, or ask the trustee");
}

std::unexpected<Error> page_not_spooled(int number) {
  return fail(Code::unavailable, "cli.export.spool", temporary_folder(),
              "cannot store the records until the page is written: " + std::generic_category().message(number) +
                  "; set TMPDIR to a folder with enough space for the export");
}

struct SavedExport {
  fetch::Response response;
  boost::json::object outline;  ///< empty if the response is not an export
};

Result<SavedExport> stream_export(Client& client, const SubjectOptions& options, const fetch::BodySink& output) {
  constexpr std::size_t kMemoryBytes = 16u << 20;
  Spool spool({temporary_folder(), kMemoryBytes, page_not_spooled});
  page::ExportPage page(spool);
  page::ExportReader reader(options.html ? std::bind_front(&page::ExportPage::add, &page) : page::ExportReader::OnRecord());
  Result<void> read;
  bool has_begun = false;
  const auto sink = [&](ByteView piece) {
    has_begun = true;
    if (read) read = reader.read(piece);
    if (!options.html) return output(piece);
    return read ? spool.health() : read;
  };
  auto response = client.stream("GET", path_of(options, "/export"), {}, {kIdsAsWritten}, sink);
  if (!response && has_begun && fetch::is_connection_lost(response.error())) {
    response.error().what =
        "the export was interrupted, and is incomplete. The connection was lost, somebody in it was erased, or your "
        "access has ended. Try again";
  }
  HF_CHECK(response);
  const boost::json::object outline = reader.finish().value_or(boost::json::object());
  HF_CHECK(options.html ? page.write(outline, output) : output("\n"));
  return SavedExport{*std::move(response), outline};
}

/// A file appears only once it is complete.
Result<SavedExport> save_export(Client& client, const SubjectOptions& options) {
  std::error_code unknown;
  const auto is = [&](const char* stream) { return std::filesystem::equivalent(options.out, stream, unknown); };
  if (is("/dev/stdout") || is("/dev/stderr"))
    return stream_export(client, options, [&](ByteView piece) { return write_output(options.out, piece); });
  if (options.out.empty()) {
    return stream_export(client, options, [](ByteView piece) -> Result<void> {
      print_text(piece);
      return std::ferror(stdout) == 0 ? Result<void>() : output_lost();
    });
  }
  FileWriter file(options.out);
  HF_CHECK(file.open(0600));
  const InterruptNotice notice("the export is incomplete" + (file.temporary_path().empty() ? "" : "; remove " + file.temporary_path()));
  HF_TRY(SavedExport saved, stream_export(client, options, [&file](ByteView piece) { return file.write(piece); }));
  HF_CHECK(file.commit());
  return saved;
}

Result<int> export_subject(const SubjectOptions& options, bool as_json) {
  if (options.zip) return save_archive(options, as_json);
  // First, since that it was asked for goes on record, and who received it is told by it.
  HF_CHECK(require_output(options.out, files_of(options.client)));
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const SavedExport saved, save_export(client, options));
  const fetch::Response& answer = saved.response;
  const boost::json::value* const missing = saved.outline.if_contains("missing-file-count");
  if (!options.out.empty()) {
    print_line(as_json ? fmt::format(R"({{"receipt":{},"salt":"{}"}})", answer.header("holdfast-receipt"),
                                     answer.header("holdfast-salt"))
                       : fmt::format("{}: everything held {}on this subject", options.out,
                                     saved.outline.contains("workloads") || missing ? "in the vault " : ""));
  }
  fmt::print(stderr, "receipt {}, salt {}\n", answer.header("holdfast-receipt"), answer.header("holdfast-salt"));
  if (const std::string_view files = answer.header("holdfast-files"); !files.empty())
    fmt::print(stderr, "this export only describes the subject's files ({}); add --zip to get them\n", to_plain(files));
  if (missing) {
    print_warning(fmt::format("some of the subject's files ({}) are not copied from the app; the export names them",
                              boost::json::serialize(*missing)));
  }
  if (!answer.header("holdfast-other-spellings").empty()) {
    fmt::print(
        stderr,
        "this export omits data held under the same id with different spacing or in another Unicode form; to export "
        "that data, give the id in exactly that spelling\n");
  }
  return exit_ok;
}

Result<void> confirm(const SubjectOptions& options) {
  if (options.yes) return {};
  if (::isatty(STDIN_FILENO) == 1) {
    fmt::print(stderr, "Erase everything held on '{}'? It cannot be undone. Type the id again: ", options.subject);
    std::string typed;
    if (std::getline(std::cin, typed) && typed == options.subject) return {};
  }
  return fail(Code::invalid, "cli.erase.unconfirmed", "",
              "nothing was erased: type the subject's id when asked, or give --yes");
}

/// People wait for the same second or two, however many they are.
constexpr std::size_t kErasuresTogether = 4096;

/// A list that was erased in part can be given again: who is gone already is counted as that.
Result<int> erase_list(const SubjectOptions& options) {
  if (!options.yes) {
    return fail(Code::invalid, "cli.erase.unconfirmed", options.from,
                "nothing was erased: a list is erased without a prompt for each subject, so confirm with --yes");
  }
  // Whoever stands in the list twice is one person, erased once: of them all that is kept is a hash.
  std::unordered_set<std::size_t> erased, absent;
  std::uint64_t gone = 0;
  bool has_absent_address = false, has_erased_address = false;
  const auto count = [&](std::string_view subject, std::string_view code) {
    const std::size_t person = hash_of_person(subject);
    const bool is_gone = vault::is_unknown({Code::not_found, code, "", ""});
    if (is_gone) ++gone;
    if (code.empty()) erased.insert(person);
    if (is_gone) absent.insert(person);
    if (subject.find('@') == std::string_view::npos) return;
    has_absent_address = has_absent_address || is_gone;
    has_erased_address = has_erased_address || code.empty();
  };
  const SubjectCall call{"/v1/erasures", kErasuresTogether, "erasing", true, {}, count, "erased", options.encoding};
  HF_TRY(const SubjectAnswers answers, send_subjects(options.client, call, options.from));
  // Ids can be addresses, and then a repeated list looks the same. A needless failure is the smaller harm.
  const bool has_mistaken_addresses = has_absent_address && !has_erased_address;
  if (has_mistaken_addresses) {
    print_warning(
        "the list has e-mail addresses, and none of them is a subject id. A person who has the address in a field "
        "was NOT erased; 'holdfast find' returns the id for an address");
  }
  std::erase_if(absent, [&](const std::size_t person) { return erased.contains(person); });
  const std::uint64_t failed = answers.bad() - gone;
  const std::uint64_t again = answers.good + gone - erased.size() - absent.size();
  std::string more;
  if (again > 0) more = fmt::format("; {} an earlier line's subject", counted(again, "line repeats", "lines repeat"));
  if (answers.without_records > 0) more += fmt::format("; {} had only choices, and no record", answers.without_records);
  if (failed > 0) more += fmt::format("; {} failed, see the output and submit the same list again", failed);
  if (answers.missed > 0) more += fmt::format("; {} may still be held, see the warnings", answers.missed);
  fmt::print(stderr, "{} erased; {} not found{}\n", erased.size(), absent.size(), more);
  warn_of_unreached(answers.workloads, answers.mirror);
  return failed == 0 && answers.missed == 0 && !has_mistaken_addresses ? exit_ok : exit_error;
}

Result<fetch::Response> erase_one(const SubjectOptions& options) {
  const std::string unconfirmed = "the erasure is not confirmed; run the command again";
  HF_TRY(Client client, Client::create(options.client));
  const InterruptNotice notice(unconfirmed);
  auto answer = client.call("DELETE", path_of(options, ""), {}, {kIdsAsWritten});
  if (!answer) {
    answer.error().what += "; " + (was_refused(answer.error()) ? "nothing was erased" : unconfirmed);
    return answer;
  }
  boost::system::error_code wrong;
  const boost::json::value receipt = boost::json::parse(answer->body, wrong);
  const bool had_no_records = receipt.find_pointer("/held", wrong) != nullptr;
  const auto* const doubt = receipt.find_pointer("/doubt/detail", wrong);
  const std::string detail = doubt && doubt->is_string() ? to_plain(doubt->get_string()) : "";
  if (had_no_records && !detail.empty()) {
    return fail(Code::not_found, "cli.erase.doubt", "",
                "no record was erased: this id had only choices or a restriction, and " + detail + "; check the id");
  }
  if (had_no_records) {
    print_warning(
        "no record was held under this id, only choices or a restriction. If you expected data, check the id");
  }
  if (!detail.empty()) print_warning("erased, but " + detail);
  return answer;
}

/// Lists the records that an erasure's response says are under a legal hold.
void print_kept(const std::string& response) {
  boost::system::error_code wrong;
  const boost::json::value receipt = boost::json::parse(response, wrong);
  const boost::json::value* const kept = receipt.find_pointer("/kept", wrong);
  if (!kept || !kept->is_array()) return;
  print_line("Not erased, because the agreement keeps them under a legal hold:");
  for (const boost::json::value& hold : kept->get_array()) {
    const auto member = [&](std::string_view pointer) {
      const boost::json::value* const value = hold.find_pointer(pointer, wrong);
      return !value ? "?" : value->is_string() ? to_plain(value->get_string()) : boost::json::serialize(*value);
    };
    print_line(fmt::format("  {}: {} {}, until {} (basis: {}). {}", member("/collection"), member("/records"),
                           member("/records") == "1" ? "record" : "records", member("/until").substr(0, 10),
                           member("/basis"), member("/reason")));
  }
}

void print_token(const std::string& response) {
  boost::system::error_code wrong;
  const boost::json::value receipt = boost::json::parse(response, wrong);
  const std::string token = json_text(receipt, "token");
  if (token.empty()) return;
  print_line(
      fmt::format("Give the person this receipt, after the console's address. It shows whether the app and the "
                  "notified recipients have finished:\n  #/my-data?receipt={0}\nTo see that yourself:\n"
                  "  holdfast notices progress {0}",
                  token));
}

Result<int> erase(const SubjectOptions& options, bool as_json) {
  if (options.subject.empty() == options.from.empty()) {
    return fail(Code::invalid, "cli.erase.whom", "",
                "give one subject id, or --from with a file that has one id per line");
  }
  if (!options.from.empty()) return erase_list(options);
  HF_CHECK(vault::check_subject_id(options.subject));
  HF_CHECK(confirm(options));
  HF_TRY(const auto answer, erase_one(options));
  if (as_json) {
    print_body(answer.body);
  } else {
    const std::string receipt(answer.header("holdfast-receipt"));
    // Keys of an old backup had brought it back.
    const std::string entry =
        receipt == "0" ? "the erasure was already in the evidence log" : "log entry " + receipt;
    print_line(
        fmt::format("erased here: the data can no longer be recovered from the trustee's store; {}.\nErasure does not "
                    "affect data already released, trained models, older key backups or the disks of offline servers. "
                    "An export before an erasure lists who received what.",
                    entry));
    print_kept(answer.body);
    print_token(answer.body);
  }
  warn_of_unreached(answer.header("holdfast-workloads"), answer.header("holdfast-mirror"));
  return exit_ok;
}

Result<int> restrict(const SubjectOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(const auto answer,
         client.call(options.lift ? "DELETE" : "PUT", path_of(options, "/restriction"), {}, {kIdsAsWritten}));
  const std::string_view receipt = answer.header("holdfast-receipt");
  if (as_json) {
    print_line(fmt::format(R"({{"restricted":{},"receipt":{}}})", !options.lift, receipt));
  } else if (const std::string_view exceptions = answer.header("holdfast-restriction-exceptions"); !exceptions.empty()) {
    print_line(fmt::format("restricted, flows to the subject continue: log entry {}\n{}", receipt, to_plain(exceptions)));
  } else {
    print_line(fmt::format(
        "{}: log entry {}",
        options.lift ? "lifted, flows release this subject's data again" : "restricted, only flows to the subject continue",
        receipt));
  }
  return exit_ok;
}

}  // namespace

void add_subject(CLI::App& program, Session& session) {
  const auto options = std::make_shared<SubjectOptions>();
  const auto add = [&](const char* name, const char* what, const char* examples, auto action) {
    // Better told here than by the server.
    const auto checked = [options, action]() -> Result<int> {
      HF_CHECK(vault::check_subject_id(options->subject));
      return action();
    };
    CLI::App* command = add_command(program, session, name, what, examples, checked);
    command->add_option("SUBJECT", options->subject, "Subject id")->required();
    add_client_options(*command, options->client);
    return command;
  };
  CLI::App* const exporting = add("export", "Export all data held on a subject and the history of its releases",
                                  "  holdfast export u-1007 --as app-us -o u-1007.json\n"
                                  "  holdfast export u-1007 --as subject-u-1007 --html -o u-1007.html",
                                  [&session, options] { return export_subject(*options, session.json); });
  CLI::Option* const output =
      exporting->add_option("--output,-o", options->out, "Write the export to this file, mode 0600");
  CLI::Option* const html = exporting->add_flag("--html", options->html, "Write an HTML page to read and print");
  exporting->add_flag("--zip", options->zip, "Write a ZIP archive with the export and the subject's files")
      ->needs(output)
      ->excludes(html);
  CLI::App* const erasing = add_command(program, session, "erase", "Erase subjects from records, keys and files",
                                        "  holdfast erase u-1007 --as app-us\n"
                                        "  holdfast erase --from ids.txt --yes --as app-us > receipts.ndjson",
                                        [&session, options] { return erase(*options, session.json); });
  erasing->add_option("SUBJECT", options->subject, "Subject id");
  erasing->add_option(
      "--from", options->from,
      "Erase the ids in this file, one per line, or - for standard input; prints a JSON receipt for each");
  add_encoding_option(*erasing, options->encoding);
  erasing->add_flag("--yes", options->yes, "Do not prompt for confirmation");
  add_client_options(*erasing, options->client);
  add("restrict",
      "Block a subject's flows, except to the subject or with legal-hold (GDPR Article 18), or lift that",
      "  holdfast restrict u-1007 --as app-us\n"
      "  holdfast restrict u-1007 --lift --as app-us",
      [&session, options] { return restrict(*options, session.json); })
      ->add_flag("--lift", options->lift, "Lift the restriction");
  add_choices(program, session);
}

}  // namespace holdfast::cli
