// The addresses and commands that `holdfast dev` prints for a running app.
#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/json_access.h"
#include "base/plain.h"
#include "dev/dev_app.h"
#include "dev/dev_lines.h"
#include "workload/client/released_mapping.h"
#include "workload/client/responses.h"

namespace holdfast::dev {
namespace {

Result<std::string> fetch_console_link(const ClientOptions& options) {
  HF_TRY(Client client, Client::create(options));
  HF_TRY(const auto link, workload::parse_response(client.call("POST", "/v1/console/links")));
  return json_string(link, "url") + " (signs in once)";
}

std::string address_with_hint(const std::string& url) {
  if (!url.starts_with("https://")) return url;
  const std::string host = url.substr(8, url.find_first_of(":/", 8) - 8);
  return host.ends_with("localhost") ? url : fmt::format("{} (needs '127.0.0.1 {}' in /etc/hosts)", url, host);
}

std::vector<std::string> terms_that_block_links(const agreement::Workload* workload) {
  std::vector<std::string> out;
  if (!workload) return out;
  for (const agreement::PublishedPort& port : workload->ports) {
    if (port.is_for_subjects() && port.https && !port.https->is_report_only && !port.https->has_external_links)
      out.push_back(fmt::format("workloads.{}.ports.{}.https", workload->name, port.name));
  }
  return out;
}

}  // namespace

void DevApp::explain_missing_staff_mapping() const {
  const agreement::Workload* const declared = plan_->workload_with_rights();
  if (!declared || declared->name != released_.name) return;
  const std::optional<workload::ReleasedMapping> released = workload::find_released_mapping(released_.spec);
  if (released && released->mapping.has_staff()) return;
  output_.say(fmt::format(
      "With 'rights: mirror' in {}, the ports stay closed until a mirror confirms that nobody is an administrator. {}",
      project_.agreement,
      released ? "Add 'staff: {when: SQL, grant: SQL, revoke: SQL}' under 'people' in the mirror's mapping"
               : fmt::format("Add 'mirror: mirror.yaml' to {}, with 'staff' under 'people' in that mapping",
                             project_.workload)));
}

void DevApp::print_summary() {
  if (as_json_) return;
  const bool is_first = !std::exchange(has_summary_, true);
  if (is_first) output_.forget();
  const auto row = [this](std::string_view label, const std::string& text) {
    output_.say_once(fmt::format("{:13} {}", label, text));
  };
  const std::string program = "sudo " + program_word(), document = shell_word(project_.agreement);
  const std::string dir = "--dir " + shell_word(folder_.dir().path()), trustee = dir + " --as " + as_trustee().as;
  if (is_first) output_.say("\nFor local testing only: the keys of all parties are in one folder.\n");
  for (const auto& [name, url] : layout_.ports) {
    row("port " + name, address_with_hint(url));
    if (url.starts_with("https://"))
      row("certificate", "accept the browser's warning; the authority is " + folder_.dir().authority_certificate());
  }
  if (is_first) row("console", fetch_console_link(as_trustee()).value_or(server_.ready().console_url));
  row("sign in again", fmt::format("{} console {}", program, trustee));
  if (!plan_->served_by.empty()) {
    const std::string& party = plan_->parties[plan_->served_by.back()].name;
    row("My data", fmt::format("{} console {} --as {} --subject ID", program, dir, party));
  }
  row("output", fmt::format("{} workload logs {} {}", program, released_.name, trustee));
  row("run a command", fmt::format("{} workload exec {} {} CONTAINER -- COMMAND", program, released_.name, trustee));
  if (const agreement::Workload* const declared = plan_->find_workload(released_.name); declared && declared->staff) {
    const std::string ask = fmt::format("{} ticket ask {} --approve {}", program, released_.name, dir);
    if (declared->staff->has_rights) row("administrator", ask + " --account ID");
    if (declared->has_staff_port()) row("staff link", ask);
  }
  // Browsers do not report a blocked link, so this advice cannot wait for one.
  for (const std::string& term : terms_that_block_links(plan_->find_workload(released_.name)))
    row("links", fmt::format("to other sites are blocked; to allow them, add 'external-links: true' under {}", term));
  for (const auto& [name, url] : layout_.databases) {
    row("database " + name, url);
    if (plan_->collections.empty() && !mirror_draft_.is_active() && options_.mirror.mode != "none") {
      row("to mirror it",
          fmt::format("{} agreement new {} --into {} --observe {}", program, shell_word(url), document, dir));
      row("", "run it once the app is installed; it leads you through using two test accounts");
    }
    for (const std::string unnamed : {"/postgres", "/mysql"}) {
      if (url.find(unnamed + "?") != std::string::npos)
        row("", "if the app has its own database, put that name in place of " + unnamed);
    }
  }
  if (!is_first) return;
  output_.say(
      fmt::format("\nBlocked destinations and origins appear below. Saving a file applies it.\n"
                  "Ctrl-C stops the app{}.\n"
                  "The same files go to production, with: holdfast workload submit {} --sign\n",
                  folder_.is_temporary() ? " and deletes its data; --keep FOLDER keeps it, and the unpacked images"
                                         : "; the same command resumes it",
                  shell_word(project_.workload)));
}

void DevApp::print_ready() {
  print_summary();
  const Ready& server = server_.ready();
  std::string text = fmt::format("ready: {} version {}", released_.name, release_version_);
  for (const auto& [name, url] : layout_.ports) text += ", " + url;
  output_.tell("ready",
               {{"ok", true},
                {"file", project_.agreement},
                {"version", agreement_version_},
                {"url", server.url},
                {"evidence_url", server.evidence_url},
                {"console_url", server.console_url},
                {"verify", DevLines(folder_, server.url).verify(*plan_, server.evidence_url)},
                {"directory", folder_.dir().path()},
                {"state", dev_state_folder(folder_.dir())},
                {"workload", released_.name},
                {"release", release_version_},
                {"ports", boost::json::value_from(layout_.ports)},
                {"databases", boost::json::value_from(layout_.databases)}},
               text);
}

}  // namespace holdfast::dev
