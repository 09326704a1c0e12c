// holdfast get, batch
#include <fmt/format.h>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>
#include <memory>
#include <optional>

#include "base/near.h"
#include "cli/commands/data/subject_list.h"
#include "cli/commands/groups.h"
#include "cli/commands/orders/order.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "vault/names.h"
#include "workdir/certificates.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

/// As many subjects as go in one request of `batch`: large enough for one sync to serve many, small enough that a
/// broken connection loses little.
constexpr std::size_t kBatchSubjects = 1000;

struct GetOptions {
  std::string flow, file, encoding;
  std::optional<std::string> subject;
  std::optional<std::uint64_t> ticket;
  ClientOptions client;
};

Result<int> get(const GetOptions& options, bool as_json) {
  const bool of_all = !options.subject;
  if (!of_all) HF_CHECK(vault::check_subject_id(*options.subject));
  HF_TRY(Client client, Client::create(options.client));
  const std::string flow = "/v1/flows/" + percent_encode(options.flow);
  HF_TRY(const auto answer,
         client.call("GET", of_all ? flow + "/aggregate" : flow + "/subjects/" + percent_encode(*options.subject), {},
                     of_all ? fetch::Headers() : with_ticket({kIdsAsWritten}, options.ticket)));
  const std::string_view receipt = answer.header("holdfast-receipt"), salt = answer.header("holdfast-salt");
  const std::string_view renews_at = answer.header("holdfast-renews-at"),
                         pseudonym = answer.header("holdfast-pseudonym");
  const std::string_view referenced = answer.header("holdfast-referenced");
  if (referenced.empty() && !answer.header("holdfast-referenced-count").empty())
    fmt::print(stderr, "these records reference too many people to list; get their pseudonyms with 'holdfast batch'\n");
  if (as_json) {
    // The payload stays as it came, byte for byte, since its digest is in the evidence.
    std::string about = of_all ? fmt::format(R"("renews_at":"{}")", renews_at)
                               : fmt::format(R"("subject":{})", json::serialize(json::string(*options.subject)));
    if (!pseudonym.empty()) about += fmt::format(R"(,"pseudonym":"{}")", pseudonym);
    if (!referenced.empty())
      about += fmt::format(R"(,"referenced":["{}"])", boost::replace_all_copy(std::string(referenced), ", ", R"(",")"));
    print_line(fmt::format(R"({{{},"receipt":{},"salt":"{}","data":{}}})", about, receipt, salt, answer.body));
    return exit_ok;
  }
  print_line(answer.body);
  fmt::print(stderr, "receipt {}, salt {}\n", receipt, salt);
  if (!pseudonym.empty()) fmt::print(stderr, "keep with your copy, to match erasure notices: pseudonym {}\n", pseudonym);
  if (!referenced.empty()) fmt::print(stderr, "and those of the people whom it references: {}\n", referenced);
  if (of_all) fmt::print(stderr, "these figures do not change until {}\n", renews_at);
  return exit_ok;
}

Result<int> batch(const GetOptions& options) {
  const SubjectCall call{.path = fmt::format("/v1/flows/{}/batch", percent_encode(options.flow)),
                         .together = kBatchSubjects,
                         .what = "batch",
                         .headers = with_ticket({}, options.ticket),
                         .encoding = options.encoding};
  HF_TRY(const SubjectAnswers answers, send_subjects(options.client, call, options.file));
  fmt::print(stderr, "{} released, {} refused\n", answers.good, answers.bad());
  return answers.bad() == 0 ? exit_ok : exit_error;
}

}  // namespace

void add_get(CLI::App& program, Session& session) {
  const auto options = std::make_shared<GetOptions>();
  CLI::App* getting = add_command(
      program, session, "get", "Read one subject's data through a flow, or the results of an aggregate flow",
      "  holdfast get account u-1007 --as app-us\n"
      "  holdfast get weekly-report --as bytedance | jq -r '.groups[] | [.video, .views] | @tsv'",
      [&session, options] { return get(*options, session.json); });
  getting->add_option("FLOW", options->flow, "Name of a flow in the agreement")->required();
  getting->add_option("SUBJECT", options->subject, "Subject id; omit for an aggregate flow");
  add_ticket_option(*getting, options->ticket);
  add_client_options(*getting, options->client);

  CLI::App* batching = add_command(program, session, "batch", "Read many subjects through a flow and print NDJSON",
                                   "  holdfast batch support subjects.txt --as bytedance > out.ndjson\n"
                                   "  jq -r .id tickets.ndjson | holdfast batch support - --as bytedance",
                                   [options] { return batch(*options); });
  batching->add_option("FLOW", options->flow, "Name of a flow in the agreement")->required();
  batching->add_option("FILE", options->file, "File with one subject id per line, or - for standard input")->required();
  add_encoding_option(*batching, options->encoding);
  add_ticket_option(*batching, options->ticket);
  add_client_options(*batching, options->client);
}

}  // namespace holdfast::cli
