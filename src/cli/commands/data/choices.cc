// holdfast choices, suppress: objections and consents, of one subject or of a suppression list
#include <fmt/format.h>

#include <boost/json.hpp>
#include <map>
#include <memory>

#include "agreement/taxonomy.h"
#include "base/plain.h"
#include "cli/commands/agreement/agreement_adopt.h"
#include "cli/commands/data/subject_list.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "vault/names.h"
#include "workdir/certificates.h"

namespace holdfast::cli {
namespace {

struct ChoiceOptions {
  std::string subject, use, from, encoding;
  bool object = false, consent = false, withdraw = false, ids_are_addresses = false;
  ClientOptions client;

  std::string path() const { return "/v1/subjects/" + percent_encode(subject) + "/choices"; }
};

/// The choices in the server's response, by use.
Result<std::map<std::string, std::string>> parse_choices(const std::string& response) {
  try {
    return boost::json::value_to<std::map<std::string, std::string>>(boost::json::parse(response).at("choices"));
  } catch (const std::exception&) {
    return fail(Code::corrupt, "cli.answer", "", "the server's response contains no choices");
  }
}

Result<int> show_choices(Client& client, const ChoiceOptions& options, bool as_json) {
  HF_TRY(const auto answer, client.call("GET", options.path(), {}, {kIdsAsWritten}));
  if (as_json) {
    print_body(answer.body);
    return exit_ok;
  }
  HF_TRY(const auto choices, parse_choices(answer.body));
  if (choices.empty()) print_line("no choices are recorded");
  for (const auto& [use, choice] : choices) print_line(fmt::format("{:10} {}", to_plain(choice), to_plain(use)));
  return exit_ok;
}

/// After a withdrawal, choices about broader and narrower uses may still decide what flows give. Returns all choices.
Result<std::map<std::string, std::string>> show_remaining(Client& client, const ChoiceOptions& options) {
  HF_TRY(const auto answer, client.call("GET", options.path(), {}, {kIdsAsWritten}));
  HF_TRY(auto choices, parse_choices(answer.body));
  for (const auto& [use, choice] : choices) {
    if (!agreement::covers(use, options.use) && !agreement::covers(options.use, use)) continue;
    print_line(fmt::format("still in force: {} to {}", to_plain(choice), to_plain(use)));
  }
  return choices;
}

/// The nearest choice at or above `use` applies. A use sorts after those that cover it.
bool is_objected(const std::map<std::string, std::string>& choices, std::string_view use) {
  bool out = false;
  for (const auto& [chosen, choice] : choices) {
    if (agreement::covers(chosen, use)) out = choice == "objected";
  }
  return out;
}

/// A flow that rests on another basis continues, whatever the subject has just chosen.
void warn_of_other_bases(Client& client, const ChoiceOptions& options,
                         const std::map<std::string, std::string>& remaining) {
  const auto plan = read_in_force(client, "");
  if (!plan) return;  // The choice is recorded, so a rule pack that is not installed here must not fail the command.
  for (const agreement::Flow& flow : (*plan)->flows) {
    if (!agreement::covers(options.use, flow.use) || flow.needs_consent()) continue;
    if (flow.yields_to_objection() && (options.object || is_objected(remaining, flow.use))) continue;
    print_warning(fmt::format("flow '{}' to {} is not based on consent, and continues{}", flow.name,
                              (*plan)->parties[flow.to].name,
                              flow.yields_to_objection() ? " unless the subject objects" : " despite an objection"));
  }
}

/// False if the server reports that no choice was in force.
bool has_withdrawn(const std::string& response) {
  boost::system::error_code wrong;
  const boost::json::value parsed = boost::json::parse(response, wrong);
  const boost::json::value* const withdrawn = parsed.find_pointer("/withdrawn", wrong);
  return withdrawn == nullptr || *withdrawn != false;
}

Result<int> choose(const ChoiceOptions& options, bool as_json) {
  HF_CHECK(vault::check_subject_id(options.subject));
  const int flags = int{options.object} + int{options.consent} + int{options.withdraw};
  if (flags != (options.use.empty() ? 0 : 1)) {
    return fail(Code::invalid, "cli.choice", options.use,
                "give a use with one of --object, --consent and --withdraw, or omit both to see the current choices");
  }
  HF_TRY(Client client, Client::create(options.client));
  if (options.use.empty()) return show_choices(client, options, as_json);
  const std::string path = options.path() + "/" + percent_encode(options.use);
  const std::string_view choice = options.object ? "objected" : options.consent ? "consented" : "withdrawn";
  HF_TRY(const auto answer, options.withdraw ? client.call("DELETE", path, {}, {kIdsAsWritten})
                                             : client.call("PUT", path, fmt::format(R"({{"choice":"{}"}})", choice),
                                                           {kIdsAsWritten, {"Content-Type", "application/json"}}));
  if (as_json) {
    print_body(answer.body);
    return exit_ok;
  }
  const std::string_view outcome = has_withdrawn(answer.body) ? choice : "there was nothing to withdraw";
  print_line(fmt::format("{}: {}, log entry {}", options.use, outcome, answer.header("holdfast-receipt")));
  std::map<std::string, std::string> remaining;
  if (options.withdraw) {
    HF_TRY(remaining, show_remaining(client, options));
  }
  if (!options.consent) warn_of_other_bases(client, options, remaining);
  return exit_ok;
}

Result<int> suppress(const ChoiceOptions& options) {
  constexpr std::size_t kObjectionsPerRequest = 2048;
  // A mailing tool exports addresses, and as ids they would suppress nobody.
  const auto refuse_address = [&options](const importer::IdLine& line) -> Result<void> {
    if (options.ids_are_addresses || line.json.find('@') == std::string::npos) return {};
    return fail(Code::invalid, "cli.suppress.addresses", fmt::format("{}:{}", options.from, line.number),
                "this is an e-mail address, but the list must contain subject ids; 'holdfast find' returns the id for "
                "an address. If your ids are addresses, add --ids-are-addresses");
  };
  const SubjectCall call{.path = "/v1/objections/" + percent_encode(options.use),
                         .together = kObjectionsPerRequest,
                         .what = "suppressing",
                         .ids_alone = true,
                         .done = "suppressed",
                         .encoding = options.encoding,
                         .unmatched = "the objection applies once data is deposited under exactly that id",
                         .check_line = refuse_address};
  HF_TRY(const SubjectAnswers answers, send_subjects(options.client, call, options.from));
  std::string problems;
  if (answers.bad() > 0) problems += fmt::format("; {} failed, see the output", answers.bad());
  if (answers.missed > 0) problems += fmt::format("; {} may have missed somebody, see the warnings", answers.missed);
  fmt::print(stderr, "{} to {} in force, {} of them without a record yet{}\n",
             counted(answers.good, "objection", "objections"), options.use, with_commas(answers.without_records),
             problems);
  return problems.empty() ? exit_ok : exit_error;
}

}  // namespace

void add_choices(CLI::App& program, Session& session) {
  const auto options = std::make_shared<ChoiceOptions>();
  CLI::App* const command = add_command(program, session, "choices",
                                        "Show or change a subject's objections and consents (GDPR Articles 7 and 21)",
                                        "  holdfast choices u-1007 --as app-us\n"
                                        "  holdfast choices u-1007 marketing --object --as app-us",
                                        [&session, options] { return choose(*options, session.json); });
  command->add_option("SUBJECT", options->subject, "Subject id")->required();
  add_client_options(*command, options->client);
  command->add_option("USE", options->use, "Use named in the agreement, including its sub-uses");
  command->add_flag("--object", options->object, "Object to the use; flows with another legal basis continue");
  command->add_flag("--consent", options->consent, "Consent to the use, allowing releases that require consent");
  command->add_flag("--withdraw", options->withdraw,
                    "Withdraw the objection, or the consents to the use and its sub-uses");

  CLI::App* const list = add_command(
      program, session, "suppress", "Import a suppression list of objections, including people who have no record yet",
      "  holdfast suppress marketing --from unsubscribed.txt --as app-us > receipts.ndjson\n"
      "  cut -d, -f1 opt-outs.csv | holdfast suppress marketing.advertising --from - --as app-us",
      [options] { return suppress(*options); });
  list->add_option("USE", options->use, "Use that the subjects object to, including its sub-uses")->required();
  list->add_option("--from", options->from,
                   "File with one subject id per line, or - for standard input; prints a JSON result for each")
      ->required();
  list->add_flag("--ids-are-addresses", options->ids_are_addresses, "Accept e-mail addresses as subject ids");
  add_encoding_option(*list, options->encoding);
  add_client_options(*list, options->client);
}

}  // namespace holdfast::cli
