// holdfast key renew
#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <memory>

#include "base/file.h"
#include "base/gateway_proof.h"
#include "base/key_kind.h"
#include "base/secret.h"
#include "cli/commands/admin/issued_certificate.h"
#include "cli/commands/groups.h"
#include "cli/frame/client.h"
#include "cli/frame/command.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

struct RenewOptions {
  bool force = false;
  ClientOptions client;
};

/// A gateway proves that the request is its own, and not its workload's.
Result<fetch::Headers> renewal_headers(const CertificateFacts& facts, const std::string& key_file) {
  if (facts.names.empty() || facts.names.front().find("/gateway/") == std::string::npos) return fetch::Headers();
  HF_TRY(std::string key, read_file(key_file));
  auto proof = of_file(make_gateway_proof(key), key_file);
  wipe(key);
  HF_CHECK(proof);
  return fetch::Headers{{std::string(kGatewayProofField), *std::move(proof)}};
}

/// Only a profile's own copy is replaced. Another file may serve other programs, and the server's is the original.
Result<void> update_authority(const ClientOptions& options, const std::string& path, const IssuedCertificate& issued) {
  const std::string present = path.empty() ? "" : read_file(path).value_or("");
  if (present.empty() || present == issued.authority) return {};
  const WorkDir dir(options.dir);
  std::error_code unknown;
  if (options.ca.empty() && std::filesystem::exists(dir.profile(), unknown) &&
      !std::filesystem::exists(dir.config(), unknown)) {
    return replace_files({{path, issued.authority}});
  }
  if (!is_issued_by(issued.certificate, present)) {
    print_warning(fmt::format("the server has a new certificate authority; replace {} with its tls/ca.crt", path));
  }
  return {};
}

Result<int> renew_own_certificate(const RenewOptions& options, bool as_json) {
  HF_TRY(const fetch::HttpOptions files, find_credentials(options.client));
  const std::string& path = files.cert_file;
  if (holds_key_kind(path, KeyKind::tls_key)) {
    return fail(Code::invalid, "cli.output.key", path,
                "this file also holds the private key, which is never overwritten; keep the two in separate files");
  }
  HF_CHECK(require_output(path));
  HF_TRY(const std::string present, read_file(path));
  HF_TRY(const CertificateFacts facts, of_file(read_certificate(present), path));
  HF_TRY(fetch::Headers headers, renewal_headers(facts, files.key_file));
  HF_TRY(Client client, Client::create(options.client));
  const std::string target = options.force ? "/v1/certificate/renewal" : "/v1/certificate/renewal?when=due";
  HF_TRY(const auto response, client.call("POST", target, {}, std::move(headers)));
  const bool is_renewed = response.status != 204;
  UnixMillis not_after = facts.not_after;
  if (is_renewed) {
    HF_TRY(const IssuedCertificate issued, read_issued(response.body, facts.public_key, ""));
    HF_CHECK(update_authority(options.client, files.ca_file, issued));
    HF_CHECK(replace_files({{path, issued.certificate}}));
    not_after = issued.not_after;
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
  CLI::App* command = add_command(group, session, "renew",
                                  "Renew your own client certificate if it is due; run this daily from a timer",
                                  "  holdfast key renew\n"
                                  "  holdfast key renew --cert app.crt --key app.key --ca ca.crt --server "
                                  "https://hf.example:8443",
                                  [&session, options] { return renew_own_certificate(*options, session.json); });
  command->add_flag("--force", options->force, "Renew even if more than a third of the lifetime remains");
  add_client_options(*command, options->client);
}

}  // namespace holdfast::cli
