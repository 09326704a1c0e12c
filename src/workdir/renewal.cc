#include "workdir/renewal.h"

#include <filesystem>

#include "base/file.h"
#include "base/gateway_proof.h"
#include "base/key_kind.h"
#include "base/of_file.h"
#include "workdir/workdir.h"

namespace holdfast {

Result<TlsCredentials> read_credentials(const fetch::HttpOptions& files) {
  // Opening a named pipe would take its writer away from libcurl.
  HF_CHECK(require_no_pipe(files.cert_file));
  HF_CHECK(require_no_pipe(files.key_file));
  TlsCredentials out;
  HF_TRY(out.certificate, read_file(files.cert_file));
  HF_TRY(const CertificateFacts facts, of_file(read_certificate(out.certificate), files.cert_file));
  HF_TRY(out.key, read_file(files.key_file));
  if (!facts.names.empty() && facts.names.front().find("/gateway/") != std::string::npos) {
    HF_TRY(out.gateway_proof, of_file(make_gateway_proof(out.key), files.key_file));
  }
  if (!pki::is_key_of(out.certificate, out.key)) {
    return fail(Code::invalid, "http.tls.certificate", files.key_file,
                "this is not the unencrypted private key of " + files.cert_file);
  }
  if (files.ca_file.empty()) return out;
  HF_TRY(out.authority, read_file(files.ca_file));
  if (out.authority.find("-----END ") == std::string::npos)
    return fail(Code::invalid, "http.tls.authority", files.ca_file, "this file has no complete CA certificate");
  return out;
}

Result<std::optional<IssuedCertificate>> request_renewal(const fetch::HttpOptions& http, const std::string& server,
                                                         const std::string& certificate, RenewWhen when) {
  HF_TRY(const CertificateFacts facts, of_file(read_certificate(certificate), http.cert_file));
  const fetch::Request request{
      "POST", server + "/v1/certificate/renewal" + (when == RenewWhen::due ? "?when=due" : ""), {}, {}};
  HF_TRY(const fetch::Response response, fetch::HttpClient(http).send(request));
  if (!response.ok()) return std::unexpected(error_of(response));
  if (response.status == 204) return std::nullopt;
  HF_TRY(IssuedCertificate issued, read_issued(response.body, facts.public_key, ""));
  return issued;
}

Result<void> require_no_key(const std::string& certificate_file) {
  if (!holds_key_kind(certificate_file, KeyKind::tls_key)) return {};
  return fail(Code::invalid, "cli.output.key", certificate_file,
              "this file also holds the private key, which is never overwritten; keep the two in separate files");
}

bool is_profile_authority(const ClientOptions& options, const std::string& ca_file) {
  const WorkDir dir(options.dir);
  std::error_code unknown;
  return ca_file == dir.authority_certificate() && std::filesystem::exists(dir.profile(), unknown) &&
         !std::filesystem::exists(dir.config(), unknown);
}

std::optional<std::string> outdated_authority(const std::string& certificate, const std::string& authority,
                                              const std::string& ca_file) {
  const auto own = read_certificate(certificate), known = read_certificate(authority);
  if (!own || !known || own->issuer != known->common_name || is_issued_by(certificate, authority)) return std::nullopt;
  return "the server has a new certificate authority; replace " + ca_file + " with its tls/ca.crt";
}

}  // namespace holdfast
