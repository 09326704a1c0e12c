// holdfast agreement fetch
#include "cli/commands/agreement/agreement_fetch.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "agreement/signing/succession.h"
#include "cli/commands/custody/log_copy.h"
#include "cli/frame/client.h"
#include "succession/keyholder.h"

namespace holdfast::cli {
namespace {

struct AgreementFetchOptions {
  std::string out, copy;
  ClientOptions client;
};

Result<std::string> read_signed_in_force(const AgreementFetchOptions& options) {
  if (!options.copy.empty()) return succession::agreement_in_copy(options.copy, terminal_reporter());
  HF_TRY(Client client, Client::create(options.client));
  HF_TRY(fetch::Response response, client.call("GET", "/v1/agreement"));
  return std::move(response.body);
}

Result<int> run_agreement_fetch(const AgreementFetchOptions& options, bool as_json) {
  std::vector<std::string> inputs = files_of(options.client);
  if (!options.copy.empty()) inputs.push_back(options.copy + "/manifest");
  HF_CHECK(require_output(options.out, inputs));
  HF_TRY(const std::string text, read_signed_in_force(options));
  HF_TRY(const Note note, Note::parse(text));
  HF_TRY(const agreement::PlanPtr plan, agreement::compile_signing_terms(note.text));
  const std::string hash = to_hex(plan->hash.view());
  if (!options.out.empty()) HF_CHECK(write_output(options.out, text));
  if (as_json) {
    print_json(
        boost::json::object{{"name", plan->agreement}, {"version", plan->version}, {"sha256", hash}, {"text", text}});
  } else if (options.out.empty()) {
    print_text(text);
  } else {
    fmt::print(stderr, "{}: {} version {}, SHA-256 {}\n", options.out, plan->agreement, plan->version, hash);
  }
  return exit_ok;
}

}  // namespace

void add_agreement_fetch(CLI::App& group, Session& session) {
  const auto options = std::make_shared<AgreementFetchOptions>();
  CLI::App* command = add_command(group, session, "fetch", "Get the agreement in force, with its signatures",
                                  "  holdfast agreement fetch -o current.signed --as treasury\n"
                                  "  holdfast agreement fetch -o current.signed --escrow /srv/escrow",
                                  [&session, options] { return run_agreement_fetch(*options, session.json); });
  command->add_option("--output,-o", options->out, "File to write (default: standard output)");
  add_client_options(*command, options->client);
  command->add_option("--escrow", options->copy, "Read the last version in this keyholder's copy, without a server")
      ->excludes("--server");
}

}  // namespace holdfast::cli
