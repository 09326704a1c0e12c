// holdfast console
#include "server/console/console.h"

#include <fmt/format.h>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>
#include <boost/url/parse.hpp>
#include <memory>

#include "analysis/matrix.h"
#include "audit/verify/auditor.h"
#include "base/address.h"
#include "base/plain.h"
#include "cli/commands/groups.h"
#include "cli/evidence/evidence_place.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "ledger/governance/adopted_plan.h"
#include "vault/vault.h"
#include "workdir/certificates.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct ConsoleOptions {
  ClientOptions client;
  std::string subject, save, log;
};

/// The analysis of each version that the log adopted, by its document's hash. The page looks it up by the hash of the
/// text that it verified.
Result<json::object> analyse_versions(const ConsoleOptions& options) {
  HF_TRY(const Evidence log, open_evidence({options.log, options.client.dir, options.client.ca, {}, {}}));
  HF_TRY(const evidence::HashReader hashes, log.hashes());
  std::vector<Hash> documents;
  HF_CHECK(log.visit_entries(0, log.checkpoint.size, hashes, [&](ByteView leaf, ByteView /*part*/) {
    if (!leaf.contains("agreement.adopted")) return;
    const auto entry = evidence::Entry::decode(leaf);
    if (const auto* adopted = entry ? std::get_if<evidence::AgreementAdopted>(&entry->event) : nullptr)
      documents.push_back(adopted->document);
  }));
  json::object out;
  for (const Hash& document : documents) {
    HF_TRY(const agreement::PlanPtr plan, ledger::read_adopted_plan(verify::documents_of(*log.source), document));
    out[to_hex(document.view())] = analysis::analysis_json(analysis::analyse(plan));
  }
  return out;
}

/// The page and its analysis come out of this program, and no server is asked for either.
Result<int> save_verifier(const ConsoleOptions& options, bool as_json) {
  HF_CHECK(require_output(options.save));
  HF_TRY(const json::object analyses, options.log.empty() ? json::object() : analyse_versions(options));
  // In a script element, '<' could begin the end tag.
  const std::string data = boost::algorithm::replace_all_copy(json::serialize(analyses), "<", "\\u003c");
  std::string page(server::console_verifier());
  page.insert(page.find("<title>"), fmt::format(R"(<script type="application/json" id="analyses">{}</script>)", data));
  HF_CHECK(write_output(options.save, page));
  if (as_json) {
    print_json(json::object{{"file", options.save}, {"bytes", page.size()}, {"versions_analysed", analyses.size()}});
    return exit_ok;
  }
  print_line(fmt::format(
      "{}: open it in a browser; it verifies a log from a URL, or a copy made with 'holdfast log export'", options.save));
  print_line(analyses.empty() ? "To see who can learn what on that page too, save it with --log URL or --log FOLDER"
                              : fmt::format("It has this program's analysis of {} of the agreement",
                                            counted(analyses.size(), "version", "versions")));
  return exit_ok;
}

/// The link is still printed, because it works through a tunnel. A caller that runs in the server's own working
/// directory is on its machine. Any other may be elsewhere, even if it reaches the API at a forwarded local port.
void warn_of_local_link(std::string_view link, const ConsoleOptions& options, const std::string& server) {
  const auto url = boost::urls::parse_uri(link);
  if (!url) return;
  const std::string host(url->encoded_host());
  const auto ready = read_ready(WorkDir(options.client.dir).ready_file());
  if (!is_loopback(host) || (ready && ready->url == server)) return;
  print_warning(fmt::format(
      "this link opens only on the server's own machine, or through a tunnel (ssh -L {0}:{1}:{0}). For other machines, "
      "the trustee must give the console a public address: see 'Access from other machines' in oversee/console.md",
      url->has_port() ? url->port_number() : 80, host));
}

Result<int> console(const ConsoleOptions& options, bool as_json) {
  if (!options.save.empty()) return save_verifier(options, as_json);
  if (!options.subject.empty()) HF_CHECK(vault::check_subject_id(options.subject));
  HF_TRY(Client client, Client::create(options.client));
  const std::string path = options.subject.empty()
                               ? "/v1/console/links"
                               : fmt::format("/v1/subjects/{}/links", percent_encode(options.subject));
  HF_TRY(const auto answer, client.call("POST", path, {}, {kIdsAsWritten}));
  boost::system::error_code wrong;
  const json::value parsed = json::parse(answer.body, wrong);
  const json::object* const link = wrong ? nullptr : parsed.if_object();
  const json::value* const url = link ? link->if_contains("url") : nullptr;
  if (!url || !url->is_string()) {
    return fail(Code::corrupt, "cli.console.answer", client.server(),
                "the response is not JSON; is this a Holdfast server?");
  }
  warn_of_local_link(std::string_view(url->get_string()), options, client.server());
  // The link alone, so that $(holdfast console) is one.
  as_json ? print_json(parsed) : print_line(std::string_view(url->get_string()));
  return exit_ok;
}

}  // namespace

void add_console(CLI::App& program, Session& session) {
  const auto options = std::make_shared<ConsoleOptions>();
  CLI::App* command = add_command(program, session, "console",
                                  "Print a single-use sign-in link to the web console, valid for ten minutes",
                                  "  holdfast console --as treasury\n"
                                  "  holdfast console --subject u-1007 --as app-us",
                                  [&session, options] { return console(*options, session.json); });
  CLI::Option* const subject = command->add_option(
      "--subject", options->subject, "Create the link for this subject's own page; the caller must serve the subject");
  CLI::Option* const save =
      command->add_option("--save", options->save, "Save the log verification pages to this file for offline use")
          ->type_name("FILE")
          ->excludes(subject);
  command->add_option("--log", options->log, "With --save: embed the analysis of this log's agreements; a URL or a copy")
      ->needs(save);
  add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
