#include "cli/commands/data/subject_list.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <csignal>
#include <cstdio>
#include <deque>
#include <numeric>
#include <optional>
#include <system_error>

#include "base/json_access.h"
#include "cli/commands/data/subject_misses.h"
#include "cli/frame/command.h"
#include "cli/frame/interruption.h"
#include "cli/frame/progress.h"
#include "vault/vault.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

/// Sends a list's lines in requests, prints the answers and counts them.
class ListSender {
 public:
  ListSender(Client& client, const SubjectCall& call)
      : client_(client), call_(call), progress_(call.what, "subjects", std::nullopt) {}

  /// Sends the list as it is read.
  Result<SubjectAnswers> stream(const std::string& path) {
    HF_CHECK(importer::read_id_list(path, call_.encoding, call_.ids_alone,
                                    [this](importer::IdLine line) { return add(line); }));
    HF_CHECK(send());
    return answers_;
  }

  /// For a call that changes something. The list is read whole first, so that a fault in it changes nothing, and so
  /// that every early end can say how much is left.
  Result<SubjectAnswers> send_whole(const std::string& path) {
    std::signal(SIGPIPE, SIG_IGN);  // a reader who leaves must not stop the list
    notice_.emplace("nothing was " + call_.done);
    std::deque<importer::IdLine> lines;
    auto sent =
        importer::read_id_list(path, call_.encoding, call_.ids_alone, [&](importer::IdLine line) -> Result<void> {
          if (call_.check_line) HF_CHECK(call_.check_line(line));
          lines.push_back(std::move(line));
          return {};
        });
    if (!sent) return with_outcome(std::move(sent).error(), "nothing was " + call_.done);
    if (lines.size() > 1 && importer::is_column_name(lines.front().json)) {
      print_warning(fmt::format(R"(line {} was skipped as a header; if it is an id, write it as {{"subject": "ID"}})",
                                lines.front().number));
      lines.pop_front();
    }
    total_ = lines.size();
    for (std::size_t i = 0; sent && i < lines.size(); ++i) sent = add(lines[i]);
    if (sent) sent = send();
    answers_.missed = misses_.report(call_.done, call_.unmatched);
    if (!sent && was_refused(sent.error())) return with_outcome(std::move(sent).error(), count_left());
    if (!sent) return with_outcome(std::move(sent).error(), what_is_left());
    if (output_lost_) {
      print_warning(fmt::format("receipts could not be written, but the whole list was sent: {} of {} were not {}",
                                total_ - settled_ + answers_.missed, total_, call_.done));
    }
    return answers_;
  }

 private:
  static std::unexpected<Error> with_outcome(Error error, const std::string& outcome) {
    error.what += "; " + outcome;
    return std::unexpected<Error>(std::move(error));
  }

  std::string count_left() const { return fmt::format("{} of {} were not {}", total_ - settled_, total_, call_.done); }

  std::string what_is_left() const {
    const std::string open =
        waiting_.empty() ? "" : fmt::format(" ({} of them may have been: no response was received)", waiting_.size());
    return count_left() + open + "; submit the same list again";
  }

  Result<void> add(const importer::IdLine& line) {
    body_.append(line.json).push_back('\n');
    waiting_.push_back(line.number);
    return waiting_.size() == call_.together ? send() : Result<void>();
  }

  Result<void> send() {
    if (waiting_.empty()) return {};
    if (notice_) notice_->set(what_is_left());
    fetch::Headers headers = call_.headers;
    headers.insert(headers.end(), {{"Content-Type", "application/x-ndjson"}, kIdsAsWritten});
    HF_TRY(const fetch::Response response,
           client_.stream("POST", call_.path, std::exchange(body_, {}), std::move(headers),
                          [this](ByteView piece) { return take(piece); }));
    answers_.workloads = response.header("holdfast-workloads");
    answers_.mirror = response.header("holdfast-mirror");
    if (!waiting_.empty())
      return fail(Code::corrupt, "cli.answer", "", "the server's response does not have a result for every line");
    try {
      progress_.update(0, answers_.good + answers_.bad());
    } catch (const std::system_error&) {
      output_lost_ = true;  // of standard error
    }
    return {};
  }

  /// Lines may come in pieces.
  Result<void> take(std::string_view piece) {
    std::string out;
    for (const char c : piece) {
      answer_.push_back(c);
      if (c == '\n') out += count(std::exchange(answer_, {}));
    }
    if (notice_) notice_->set(what_is_left());
    const bool written = std::fwrite(out.data(), 1, out.size(), stdout) == out.size();
    if (!notice_) return written ? Result<void>() : output_lost();
    // An interrupt must not lose the receipts that have come.
    if (!written || std::fflush(stdout) != 0) output_lost_ = true;
    return {};
  }

  /// Returns the answer as it is printed: a line's number is that of the file.
  std::string count(std::string answer) {
    const std::uint64_t number = waiting_.empty() ? 0 : waiting_.front();
    if (!waiting_.empty()) waiting_.pop_front();
    boost::system::error_code wrong;
    json::value parsed = json::parse(answer, wrong);
    json::object* const object = wrong ? nullptr : parsed.if_object();
    const json::value* const error = object ? object->if_contains("error") : nullptr;
    const std::string code = json_string(error, "code"), subject = json_string(parsed, "subject");
    const bool good = object && !error;
    ++(good ? answers_.good : answers_.failed[code]);
    const json::value* const held = object ? object->if_contains("held") : nullptr;
    const bool lacks_records = held && *held == json::value(false);
    if (lacks_records) ++answers_.without_records;
    if (call_.on_answer && object && object->contains("subject")) call_.on_answer(subject, code);
    if (notice_ && object && (good || vault::is_unknown({Code::not_found, code, "", ""}))) {
      ++settled_;
      const json::value* const doubt = object->if_contains("doubt");
      misses_.add(
          {number, subject, good && !lacks_records, json_string(doubt, "detail"), json_string(doubt, "held_as")});
    }
    if (!object || !object->contains("line")) return answer;
    (*object)["line"] = number;
    return json::serialize(parsed) + "\n";
  }

  Client& client_;
  const SubjectCall& call_;
  Progress progress_;
  std::string body_, answer_;
  std::deque<std::uint64_t> waiting_;  ///< the lines of the current request that have no answer yet
  SubjectAnswers answers_;

  // Only for a call that changes something.
  std::optional<InterruptNotice> notice_;
  ListMisses misses_;
  std::uint64_t total_ = 0, settled_ = 0;  ///< settled: done, or nobody is held under the id
  bool output_lost_ = false;
};

}  // namespace

std::uint64_t SubjectAnswers::bad() const {
  return std::accumulate(failed.begin(), failed.end(), std::uint64_t{0},
                         [](std::uint64_t sum, const auto& each) { return sum + each.second; });
}

bool was_refused(const Error& error) {
  return exit_code_of(error) != exit_error && exit_code_of(error) != exit_unavailable;
}

void add_encoding_option(CLI::App& command, std::string& encoding) {
  command.add_option(
      "--encoding", encoding,
      "Character encoding of the list, such as windows-1252 (default: UTF-8, or as the byte order mark indicates)");
}

Result<SubjectAnswers> send_subjects(const ClientOptions& options, const SubjectCall& call, const std::string& path) {
  if (path != "-") HF_CHECK(require_input(path));
  HF_TRY(Client client, Client::create(options));
  ListSender sender(client, call);
  return call.done.empty() ? sender.stream(path) : sender.send_whole(path);
}

}  // namespace holdfast::cli
