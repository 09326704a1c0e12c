#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/result.h"
#include "cli/frame/client.h"
#include "importer/table/id_list.h"

namespace holdfast::cli {

/// A call that takes a subject a line, and answers a line each.
struct SubjectCall {
  std::string path;
  std::size_t together = 0;     ///< subjects in one request: a broken connection loses the answers of one
  std::string what;             ///< for the progress
  bool ids_alone = false;       ///< a line with a separator in it is refused: invalid "cli.list.table"
  fetch::Headers headers = {};  ///< beside those that every call has
  /// Hears of each subject what came: an error's code, or nothing when it went well.
  std::function<void(std::string_view subject, std::string_view code)> on_answer = {};
  /// Set it if the call changes something: "erased". It completes "3 of 9 were not", which is said when a signal or an
  /// error ends the list early. Such a call continues when its output is lost, skips a header line, and warns of ids
  /// that matched nobody.
  std::string done = {};
  std::string encoding = {};  ///< of the file: see add_encoding_option
  /// Completes the warning "3 ids matched nobody: ".
  std::string unmatched = "erased earlier, never held, or not the id that was deposited";
  /// Sees every line of a call that changes something before any is sent, and can refuse the list.
  std::function<Result<void>(const importer::IdLine& line)> check_line = {};
};

/// What came of the subjects: so many went well, and so many failed, by the error's code.
struct SubjectAnswers {
  std::uint64_t good = 0;
  std::uint64_t without_records = 0;  ///< of the good ones, those whose answer has "held": false
  std::map<std::string, std::uint64_t, std::less<>> failed;
  std::uint64_t bad() const;
  /// Of the ids that matched nobody, those that look damaged. The command must not exit with 0 if there are any.
  std::uint64_t missed = 0;
  std::string workloads;  ///< the response header Holdfast-Workloads
  std::string mirror;     ///< and Holdfast-Mirror
};

/// True if the server refused the request, so that repeating it cannot help.
bool was_refused(const Error& error);

/// --encoding, which the errors of a list that is not UTF-8 recommend.
void add_encoding_option(CLI::App& command, std::string& encoding);

/// Sends the ids in `file`, one a line, or those of standard input for "-"; prints the answers' lines as they come, and
/// shows how far it is. Errors: of the file, the client and the call.
Result<SubjectAnswers> send_subjects(const ClientOptions& options, const SubjectCall& call, const std::string& file);

}  // namespace holdfast::cli
