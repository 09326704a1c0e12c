// holdfast key renew
#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <memory>

#include "base/file.h"
#include "base/service_status.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "workdir/profile.h"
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

struct Renewal {
  std::string path;
  bool is_renewed = false;
  UnixMillis not_after = 0;
};

Result<Renewal> renew_certificate_file(const RenewOptions& options) {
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
  return Renewal{path, is_renewed, not_after};
}

Result<int> renew_own_certificate(const RenewOptions& options, bool as_json) {
  HF_TRY(const Renewal renewal, renew_certificate_file(options));
  const auto& [path, is_renewed, not_after] = renewal;
  if (as_json) {
    print_json(boost::json::object{{"certificate", path}, {"renewed", is_renewed}, {"expires", to_rfc3339(not_after)}});
  } else {
    print_line(fmt::format("{}: {}; it expires on {}", path, is_renewed ? "renewed" : "not due for renewal",
                           to_rfc3339(not_after).substr(0, 10)));
  }
  return exit_ok;
}

}  // namespace

void renew_used_profile(const CLI::App& command) {
  constexpr UnixMillis kMonth = std::chrono::milliseconds(std::chrono::days(30)).count();
  const auto is_given = [&command](const char* name) {
    const CLI::Option* const option = command.get_option_no_throw(name);
    return option != nullptr && option->count() > 0;
  };
  if (command.get_option_no_throw("--as") == nullptr || is_given("--cert") || is_given("--server")) return;
  RenewOptions options{true, {}};
  if (is_given("--dir")) options.client.dir = command.get_option("--dir")->as<std::string>();
  const WorkDir dir(options.client.dir);
  const std::optional<Profile> profile = read_profile(dir).value_or(std::nullopt);
  if (!profile || profile->server.empty() || has_service_manager()) return;
  const auto facts = read_certificate(read_file(dir.client_certificate(profile->name)).value_or(""));
  // The start of the validity stays the same in a renewal.
  if (!facts || SystemClock().now() < facts->not_after - facts->lifetime + kMonth) return;
  if (::access((dir.path() + "/clients").c_str(), W_OK) != 0) return;
  const Result<Renewal> renewal = renew_certificate_file(options);
  if (!renewal && SystemClock().now() >= facts->due_at())
    print_warning("your certificate is due, and was not renewed: " + renewal.error().text());
}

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
