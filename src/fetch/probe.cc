#include "fetch/probe.h"

#include <curl/curl.h>
#include <openssl/ssl.h>

#include <memory>

#include "base/ascii.h"
#include "base/certificate_time.h"
#include "fetch/proxy.h"

namespace holdfast::fetch {
namespace {

constexpr long kProbeTimeoutMs = 5000;
constexpr std::size_t kProbeHeaderBytesMax = 256U << 10;

struct ProbeState {
  CURL* curl = nullptr;
  std::size_t bytes = 0;
  bool is_complete = false;
  UnixMillis certificate_start = 0, certificate_expiry = 0;
  long status = 0;
};

const X509* probed_certificate(CURL* curl) {
  curl_tlssessioninfo* session = nullptr;
  if (curl_easy_getinfo(curl, CURLINFO_TLS_SSL_PTR, &session) != CURLE_OK || !session->internals) return nullptr;
  return SSL_get0_peer_certificate(static_cast<SSL*>(session->internals));
}

std::size_t on_probe_header(char* data, std::size_t /*one*/, std::size_t size, void* user) {
  auto& state = *static_cast<ProbeState*>(user);
  state.bytes += size;
  if (state.bytes > kProbeHeaderBytesMax) return 0;
  curl_easy_getinfo(state.curl, CURLINFO_RESPONSE_CODE, &state.status);
  if (state.status < 200 || std::string_view(data, size).find_first_not_of("\r\n") != std::string_view::npos)
    return size;
  state.is_complete = true;
  if (const X509* const certificate = probed_certificate(state.curl)) {
    state.certificate_start = certificate_millis(X509_get0_notBefore(certificate));
    state.certificate_expiry = certificate_millis(X509_get0_notAfter(certificate));
  }
  return 0;
}

Headers final_headers(CURL* curl) {
  Headers out;
  for (curl_header* each = curl_easy_nextheader(curl, CURLH_HEADER, -1, nullptr); each;
       each = curl_easy_nextheader(curl, CURLH_HEADER, -1, each)) {
    out.emplace_back(ascii_lower(each->name), each->value);
  }
  return out;
}

}  // namespace

Result<ProbeResponse> probe_https(const std::string& url, const std::string& address, const std::string& ca_file) {
  const std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> target(
      address.empty() ? nullptr : curl_slist_append(nullptr, ("::" + address).c_str()), curl_slist_free_all);
  ProbeState state;
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle(curl_easy_init(), curl_easy_cleanup);
  state.curl = handle.get();
  HF_ASSERT(state.curl != nullptr);
  const auto set = [&state](CURLoption option, auto value) { curl_easy_setopt(state.curl, option, value); };
  const std::optional<Proxy> proxy = address.empty() ? proxy_for(url) : std::nullopt;
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "https");
  set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  set(CURLOPT_CONNECT_TO, target.get());
  set(CURLOPT_PROXY, proxy ? proxy->url.c_str() : "");
  set(CURLOPT_NOPROXY, "");
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_TIMEOUT_MS, kProbeTimeoutMs);
  set(CURLOPT_HEADERFUNCTION, &on_probe_header);
  set(CURLOPT_HEADERDATA, &state);
  // Without this, libcurl would print a body that follows no final header.
  set(
      CURLOPT_WRITEFUNCTION, +[](char*, std::size_t, std::size_t, void*) { return std::size_t{0}; });
  if (!ca_file.empty()) {
    set(CURLOPT_CAINFO, ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<char*>(nullptr));
  }
  const CURLcode code = curl_easy_perform(state.curl);
  if (state.is_complete)
    return ProbeResponse{final_headers(state.curl), state.certificate_expiry, state.status, state.certificate_start};
  if (code == CURLE_PEER_FAILED_VERIFICATION) {
    long reason = X509_V_OK;
    curl_easy_getinfo(state.curl, CURLINFO_SSL_VERIFYRESULT, &reason);
    // libcurl checks the name itself, so OpenSSL has no reason for that failure.
    const char* const cause =
        reason > X509_V_ERR_UNSPECIFIED ? X509_verify_cert_error_string(reason) : "it is for another host";
    return fail(Code::unauthenticated, "http.tls.untrusted", url,
                std::string("the certificate is not valid: ") + cause);
  }
  const bool is_unreadable = code == CURLE_OK || code == CURLE_WRITE_ERROR;
  return fail(Code::unavailable, "http.failed", url,
              std::string("no response: ") +
                  (is_unreadable ? "its header is incomplete or too large" : curl_easy_strerror(code)));
}

}  // namespace holdfast::fetch
