// holdfast key renew
#include <fmt/format.h>

#include <boost/json.hpp>
#include <memory>

#include "base/file.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "workdir/renewal.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

struct RenewOptions {
  bool force = false;
  ClientOptions client;
};

Result<void> update_authority(const ClientOptions& options, const std::string& path, const IssuedCertificate& issued) {
  const std::string present = path.empty() ? "" : read_file(path).value_or("");
  if (present.empty() || present == issued.authority) return {};
  if (is_profile_authority(options, path)) return replace_files({{path, issued.authority}});
  if (const auto warning = outdated_authority(issued.certificate, present, path)) print_warning(*warning);
  return {};
}

Result<int> renew_own_certificate(const RenewOptions& options, bool as_json) {
  HF_TRY(fetch::HttpOptions files, find_credentials(options.client));
  const std::string& path = files.cert_file;
  HF_CHECK(require_no_key(path));
  HF_CHECK(require_output(path));
  HF_TRY(const std::string present, read_file(path));
  HF_TRY(const CertificateFacts facts, of_file(read_certificate(present), path));
  // Other files are left to libcurl, which can ask for a key's passphrase.
  if (auto read = read_credentials(files))
    files.credentials = [shown = std::make_shared<const TlsCredentials>(*std::move(read))] { return shown; };
  HF_TRY(const std::string server, find_server(options.client));
  HF_TRY(const auto issued, request_renewal(files, server, present, options.force ? RenewWhen::now : RenewWhen::due));
  const bool is_renewed = issued.has_value();
  UnixMillis not_after = facts.not_after;
  if (issued) {
    HF_CHECK(update_authority(options.client, files.ca_file, *issued));
    HF_CHECK(replace_files({{path, issued->certificate}}));
    not_after = issued->not_after;
  }
  if (as_json) {
    print_json(boost::json::object{{"certificate", path}, {"renewed", is_renewed}, {"expires", to_rfc3339(not_after)}});
  } else {
    print_line(fmt::format("{}: {}; it expires on {}", path, is_renewed ? "renewed" : "not due for renewal",
                           to_rfc3339(not_after).substr(0, 10)));
  }
  return exit_ok;
}

}  // namespace

void add_key_renew(CLI::App& group, Session& session) {
  const auto options = std::make_shared<RenewOptions>();
  CLI::App* command = add_command(
      group, session, "renew", "Renew your own client certificate if it is due; Holdfast's services do this themselves",
      "  holdfast key renew\n"
      "  holdfast key renew --cert app.crt --key app.key --ca ca.crt --server "
      "https://hf.example:8443",
      [&session, options] { return renew_own_certificate(*options, session.json); });
  command->add_flag("--force", options->force, "Renew even if more than a third of the lifetime remains");
  add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
