#include "fetch/http_client.h"

#include <curl/curl.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <mutex>
#include <optional>
#include <thread>

#include "base/certificate_time.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/gateway_proof.h"
#include "base/key_kind.h"
#include "base/protocol.h"
#include "fetch/aws_signature.h"
#include "fetch/proxy.h"

namespace holdfast::fetch {
namespace {

constexpr std::size_t kHeaderBytesMax = 64u << 10;
constexpr const char* kNoAuthority =
    "contains no readable CA certificate; expected a PEM file such as tls/ca.crt in the server's directory";

/// The certificate for whose dates a connection failed; curl tells neither which nor when.
struct OutOfDate {
  UnixMillis not_before = 0, not_after = 0;
  bool authority = false;
};

int out_of_date_index() {
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

/// Changes nothing of what OpenSSL found.
int on_verified(int good, X509_STORE_CTX* context) {
  const int why = good ? X509_V_OK : X509_STORE_CTX_get_error(context);
  if (why != X509_V_ERR_CERT_HAS_EXPIRED && why != X509_V_ERR_CERT_NOT_YET_VALID) return good;
  const auto* tls = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(context, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* out = static_cast<std::optional<OutOfDate>*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(tls), out_of_date_index()));
  const X509* const certificate = X509_STORE_CTX_get_current_cert(context);
  *out = {certificate_millis(X509_get0_notBefore(certificate)), certificate_millis(X509_get0_notAfter(certificate)),
          X509_STORE_CTX_get_error_depth(context) > 0};
  return good;
}

CURLcode on_tls(CURL*, void* tls, void* out_of_date) {
  auto* const context = static_cast<SSL_CTX*>(tls);
  SSL_CTX_set_ex_data(context, out_of_date_index(), out_of_date);
  SSL_CTX_set_verify(context, SSL_CTX_get_verify_mode(context), &on_verified);
  return CURLE_OK;
}

/// What curl's callbacks work on during one exchange.
struct Exchange {
  const BodySource* source = nullptr;
  const BodySink* sink = nullptr;
  HeaderSink on_header;
  ByteView upload;
  bool any_sent = false;  ///< of the request's body
  std::size_t body_bytes_max = 0, header_bytes = 0;
  CURL* curl = nullptr;
  Response response;
  std::optional<Error> error;
};

std::string lower(std::string_view text) {
  std::string out(text);
  std::transform(out.begin(), out.end(), out.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? char(c + 32) : c; });
  return out;
}

std::size_t on_header(char* data, std::size_t, std::size_t size, void* user) {
  auto& exchange = *static_cast<Exchange*>(user);
  std::string_view line(data, size);
  if ((exchange.header_bytes += size) > kHeaderBytesMax) return 0;
  if (line.starts_with("HTTP/")) {
    exchange.response.headers.clear();  // an interim answer (100) came before
    return size;
  }
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos) return size;
  std::string_view value = line.substr(colon + 1);
  const std::size_t first = value.find_first_not_of(" \t\r\n");
  value = first == std::string_view::npos ? "" : value.substr(first, value.find_last_not_of(" \t\r\n") - first + 1);
  exchange.response.headers.emplace_back(lower(line.substr(0, colon)), value);
  return size;
}

std::size_t on_body(char* data, std::size_t, std::size_t size, void* user) {
  auto& exchange = *static_cast<Exchange*>(user);
  long status = 0;
  curl_easy_getinfo(exchange.curl, CURLINFO_RESPONSE_CODE, &status);
  if (exchange.sink && status >= 200 && status < 300) {
    if (exchange.on_header) std::exchange(exchange.on_header, {})(exchange.response);
    if (auto taken = (*exchange.sink)({data, size}); !taken) {
      exchange.error = std::move(taken).error();
      return 0;
    }
    return size;
  }
  if (size > exchange.body_bytes_max - exchange.response.body.size()) {
    exchange.error = Error{
        Code::exhausted, "http.body.large", "",
        "the response is larger than the " + std::to_string(exchange.body_bytes_max) + " bytes that are accepted here",
        0};
    return 0;
  }
  exchange.response.body.append(data, size);
  return size;
}

std::size_t on_read(char* out, std::size_t, std::size_t size, void* user) {
  auto& exchange = *static_cast<Exchange*>(user);
  exchange.any_sent = true;
  if (!exchange.source) {
    const std::size_t count = exchange.upload.copy(out, size);
    exchange.upload.remove_prefix(count);
    return count;
  }
  auto read = (*exchange.source)(out, size);
  if (read) return *read;
  exchange.error = std::move(read).error();
  return CURL_READFUNC_ABORT;
}

/// curl wants a body from its beginning on when a connection that was kept turns out to be closed. What the peer may
/// have got is not sent again unasked. But curl remembers the wish beyond an exchange whose new connection was refused,
/// and a later body would fail for it before anything of it was sent.
int on_seek(void* user, curl_off_t offset, int origin) {
  const bool at_begin = !static_cast<Exchange*>(user)->any_sent && offset == 0 && origin == SEEK_SET;
  return at_begin ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_CANTSEEK;
}

/// What a server says of a client certificate that it does not take (RFC 8446 §6.2), as OpenSSL spells it.
struct Alert {
  const char *text, *meaning;
};
constexpr Alert kAlerts[] = {
    {"alert certificate expired", "it has expired according to the server's clock"},
    {"alert certificate revoked", "it was revoked"},
    {"alert unknown ca", "the server does not know its authority"},
    {"alert bad certificate", "it is damaged, or not yet valid according to the server's clock"},
    {"alert unsupported certificate", "it is not for client authentication, and may be a server certificate"},
    {"alert certificate unknown", "it is not accepted"},
    {"alert certificate required", "none was sent, but one is required"},
};

/// Of a server whose certificate, or whose authority's, does not hold now.
Error explain(const OutOfDate& certificate, const std::string& url) {
  const auto day = [](UnixMillis at) { return to_rfc3339(at).substr(0, 10); };
  const std::string whose =
      certificate.authority ? "the authority of the server's certificate" : "the server's certificate";
  if (certificate.not_before > SystemClock().now()) {
    return {Code::unauthenticated, "http.tls.early", url,
            whose + " is not valid until " + day(certificate.not_before) + "; check this machine's clock"};
  }
  return {Code::unauthenticated, "http.tls.expired", url,
          whose + " expired on " + day(certificate.not_after) +
              (certificate.authority
                   ? "; the server's administrator must create a new one with 'holdfast key authority', and give you "
                     "its tls/ca.crt"
                   : "; the server's administrator must renew it with 'holdfast key certificate --server'")};
}

/// What went wrong, and what to do about it. `detail` is curl's own sentence.
Error explain(CURLcode code, const std::string& url, const std::string& ca_file, const std::string& detail) {
  const auto error = [&](Code kind, std::string_view slug, std::string what) {
    return Error{kind, slug, url, what, 0};
  };
  // TLS 1.3 tells a caller only after its first bytes, so the alert comes with any code.
  for (const Alert& alert : kAlerts) {
    if (detail.find(alert.text) == std::string::npos) continue;
    return error(Code::unauthenticated, "http.tls.refused",
                 std::string("the server rejected the client certificate: ") + alert.meaning + " (" + detail + "); " +
                     (std::string_view(alert.meaning).ends_with("clock") ? "if that clock is right, " : "") +
                     "have one issued by the authority that the server names, or ask the trustee for an invitation");
  }
  switch (code) {
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_URL_MALFORMAT:
      return error(Code::invalid, "http.url.malformed",
                   "this is not an http or https URL; write it as https://host:port/path");
    case CURLE_COULDNT_RESOLVE_HOST:
      return error(Code::unavailable, "http.host.unknown",
                   "the host's name cannot be resolved; check the URL and the network");
    case CURLE_COULDNT_CONNECT:
      return error(Code::unavailable, "http.connect.refused",
                   "the connection failed; check the host and port, and that the server is running");
    case CURLE_OPERATION_TIMEDOUT:
      return error(Code::unavailable, "http.timeout",
                   "the peer did not respond in time; try again, or allow more time");
    case CURLE_SSL_CACERT_BADFILE:
      return Error{Code::invalid, "http.tls.authority", ca_file.empty() ? url : ca_file, kNoAuthority, 0};
    case CURLE_PEER_FAILED_VERIFICATION:
      return error(Code::unauthenticated, "http.tls.untrusted",
                   "the server's certificate is not trusted (" + detail + "); give the authority that signed it");
    case CURLE_SSL_CERTPROBLEM:
      return error(Code::invalid, "http.tls.certificate",
                   "the client certificate or its key cannot be used (" + detail + "); check both files");
    case CURLE_SSL_CONNECT_ERROR:
      return error(Code::unavailable, "http.tls.handshake",
                   "the TLS handshake failed (" + detail +
                       "); check that this is an https port, and whether it requires a client certificate");
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR:
    case CURLE_SEND_FAIL_REWIND:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
      return error(Code::unavailable, "http.connection.lost",
                   "the peer closed the connection (" + detail +
                       "); try again, and check whether it requires a client certificate and whether yours is valid");
    default:
      return error(Code::unavailable, "http.failed", detail);
  }
}

/// Adds the proxy to an error. A failure on the way to the server is the proxy's, so advice about the server is
/// dropped.
Error through_proxy(Error error, const Proxy& proxy, CURLcode code, CURL* curl) {
  long tunnel = 0;
  curl_easy_getinfo(curl, CURLINFO_HTTP_CONNECTCODE, &tunnel);
  const bool is_unusable = code == CURLE_COULDNT_RESOLVE_PROXY || code == CURLE_UNSUPPORTED_PROTOCOL;
  if (tunnel >= 300) {
    error.what = "the proxy refused the connection with status " + std::to_string(tunnel);
  } else if (code == CURLE_COULDNT_CONNECT) {
    error.what = "the proxy cannot be reached";
  } else if (is_unusable || error.what.find(proxy.url) != std::string::npos) {  // curl quotes it with its credentials
    error.what = "the proxy's address is malformed or cannot be resolved";
  }
  error.what += "; " + proxy.advice();
  return error;
}

/// Over plain HTTP a proxy reports its own failure as a response.
bool is_proxy_failure(const Request& request, const Response& response) {
  if (request.url.starts_with("https://")) return false;
  const int status = response.status;
  const bool is_page = response.header("content-type").starts_with("text/html");
  return status == 407 || status == 502 || status == 504 || (is_page && (status == 403 || status == 503));
}

struct ListFree {
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using List = std::unique_ptr<curl_slist, ListFree>;

bool append(List& list, const std::string& line) {
  curl_slist* grown = curl_slist_append(list.get(), line.c_str());
  if (!grown) return false;
  (void)list.release();
  list.reset(grown);
  return true;
}

}  // namespace

Result<void> require_authority(const std::string& ca_file) {
  if (ca_file.empty()) return {};
  std::error_code ignored;
  if (std::filesystem::is_directory(ca_file, ignored)) {
    return fail(Code::invalid, "file.folder", ca_file,
                "this is a folder; name the file with the authority's certificate");
  }
  HF_TRY(const std::string pem, read_file(ca_file));
  if (pem.find("CERTIFICATE-----") != std::string::npos) return {};
  return fail(Code::invalid, "http.tls.authority", ca_file,
              wrong_key_kind(ca_file, KeyKind::certificate).value_or(kNoAuthority));
}

bool is_out_of_date(const Error& error) { return error.slug == "http.tls.expired"; }

bool is_connection_lost(const Error& error) { return error.slug == "http.connection.lost"; }

std::string_view Response::header(std::string_view name) const {
  for (const auto& [key, value] : headers) {
    if (key == name) return value;
  }
  return {};
}

std::chrono::seconds Response::retry_after() const {
  const std::string value(header("retry-after"));
  if (value.find_first_not_of("0123456789") == std::string::npos) {
    std::uint32_t seconds = 0;
    const auto read = std::from_chars(value.data(), value.data() + value.size(), seconds);
    return std::chrono::seconds(read.ec == std::errc::result_out_of_range ? UINT32_MAX : seconds);
  }
  // A date is of the peer's clock.
  const std::time_t sent = curl_getdate(std::string(header("date")).c_str(), nullptr);
  const std::time_t now = sent > 0 ? sent : SystemClock().now() / 1000;
  return std::chrono::seconds(std::max<std::time_t>(0, curl_getdate(value.c_str(), nullptr) - now));
}

struct HttpClient::Handle {
  HttpOptions options;
  CURL* curl = nullptr;
  char detail[CURL_ERROR_SIZE] = {};
  std::optional<OutOfDate> out_of_date;  ///< outlives the connections, which know where it is
  std::shared_ptr<const TlsCredentials> credentials;  ///< of the connections

  explicit Handle(HttpOptions wanted) : options(std::move(wanted)) {
    static std::once_flag once;
    std::call_once(once, [] { curl_global_init(CURL_GLOBAL_DEFAULT); });
    curl = curl_easy_init();
    HF_ASSERT(curl != nullptr);
  }
  ~Handle() { curl_easy_cleanup(curl); }
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;

  template <class T>
  void set(CURLoption option, T value) {
    curl_easy_setopt(curl, option, value);
  }
  void refresh_credentials();
  void set_credentials();
  void prepare(const Request& request, Exchange& exchange, curl_slist* headers);
  Result<Response> perform(const Request& request, const BodySource* source, const BodySink* sink,
                           const HeaderSink& on_header = {});
};

void HttpClient::Handle::refresh_credentials() {
  auto current = options.credentials ? options.credentials() : nullptr;
  if (current == credentials) return;
  // Kept connections and resumed TLS sessions would go on under the former certificate.
  curl_easy_cleanup(std::exchange(curl, curl_easy_init()));
  HF_ASSERT(curl != nullptr);
  credentials = std::move(current);
}

void HttpClient::Handle::set_credentials() {
  if (!options.verifies_server) {
    set(CURLOPT_SSL_VERIFYPEER, 0L);
    set(CURLOPT_SSL_VERIFYHOST, 0L);
  }
  if (!options.ca_file.empty()) {
    set(CURLOPT_CAINFO, options.ca_file.c_str());
    set(CURLOPT_CAPATH, static_cast<char*>(nullptr));  // that one only, not the system's as well
    set(CURLOPT_CA_CACHE_TIMEOUT, 0L);                 // libcurl would ignore a replaced file for a day
  }
  if (!credentials) {
    if (!options.cert_file.empty()) set(CURLOPT_SSLCERT, options.cert_file.c_str());
    if (!options.key_file.empty()) set(CURLOPT_SSLKEY, options.key_file.c_str());
    return;
  }
  const auto set_text = [this](CURLoption option, const std::string& pem) {
    curl_blob blob{const_cast<char*>(pem.data()), pem.size(), CURL_BLOB_NOCOPY};
    if (!pem.empty()) set(option, &blob);
  };
  set_text(CURLOPT_CAINFO_BLOB, credentials->authority);
  set_text(CURLOPT_SSLCERT_BLOB, credentials->certificate);
  set_text(CURLOPT_SSLKEY_BLOB, credentials->key);
}

void HttpClient::Handle::prepare(const Request& request, Exchange& exchange, curl_slist* headers) {
  curl_easy_reset(curl);  // keeps connections and the TLS session
  set(CURLOPT_ERRORBUFFER, detail);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_PATH_AS_IS, 1L);  // "." and ".." may be somebody's id
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  // C2SP tlog-tiles, "Log entries": bundles come compressed.
  static const bool zstd = (curl_version_info(CURLVERSION_NOW)->features & CURL_VERSION_ZSTD) != 0;
  if (!request.keeps_encoding) set(CURLOPT_ACCEPT_ENCODING, zstd ? "zstd, gzip, identity" : "gzip, identity");
  set(CURLOPT_USERAGENT, "holdfast/" HOLDFAST_VERSION);
  set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(options.connect_timeout.count()));
  // Without a time limit, only probes show that the peer's machine is gone.
  if (options.timeout.count() == 0) set(CURLOPT_TCP_KEEPALIVE, 1L);
  const bool streams = exchange.source || exchange.sink;
  if (streams) {
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, std::max<long>(1, static_cast<long>(options.timeout.count() / 1000)));
  } else {
    set(CURLOPT_TIMEOUT_MS, static_cast<long>(options.timeout.count()));
  }
  set_credentials();
  set(CURLOPT_SSL_CTX_FUNCTION, &on_tls);
  set(CURLOPT_SSL_CTX_DATA, &out_of_date);
  set(CURLOPT_HTTPHEADER, headers);
  set(CURLOPT_HEADERFUNCTION, &on_header);
  set(CURLOPT_HEADERDATA, &exchange);
  set(CURLOPT_WRITEFUNCTION, &on_body);
  set(CURLOPT_WRITEDATA, &exchange);
  if (request.method == "HEAD") {
    set(CURLOPT_NOBODY, 1L);
  } else if (exchange.source || !request.body.empty()) {
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_READFUNCTION, &on_read);
    set(CURLOPT_READDATA, &exchange);
    set(CURLOPT_SEEKFUNCTION, &on_seek);
    set(CURLOPT_SEEKDATA, &exchange);
    if (!exchange.source) set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  } else {
    set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  }
}

Result<Response> HttpClient::Handle::perform(const Request& request, const BodySource* source, const BodySink* sink,
                                             const HeaderSink& on_header) {
  refresh_credentials();
  Exchange exchange;
  exchange.source = source;
  exchange.sink = sink;
  exchange.on_header = on_header;
  exchange.upload = request.body;
  exchange.body_bytes_max = options.body_bytes_max;
  exchange.curl = curl;
  List headers;
  // Waiting for "100 Continue" would cost a second with servers that do not send it.
  bool listed = append(headers, "Expect:");
  const bool empty_body = !source && request.body.empty();
  if (empty_body && request.method != "GET" && request.method != "HEAD") {
    listed = listed && append(headers, "Content-Length: 0");
  }
  const Headers signed_ones =
      request.signing ? signed_headers(request, *request.signing, SystemClock().now()) : Headers();
  for (const auto& [name, value] : request.signing ? signed_ones : request.headers) {
    if ((name + value).find_first_of("\r\n") != std::string::npos) {
      return fail(Code::invalid, "http.header.malformed", name, "a header cannot contain a line break");
    }
    listed = listed && append(headers, value.empty() ? name + ";" : name + ": " + value);
  }
  if (credentials && !credentials->gateway_proof.empty()) {
    listed = listed && append(headers, std::string(kGatewayProofField) + ": " + credentials->gateway_proof) &&
             append(headers, std::string(kProtocolField) + ": " + std::to_string(kProtocol));
  }
  if (!listed) return fail(Code::exhausted, "http.memory", request.url, "out of memory");
  detail[0] = '\0';
  out_of_date.reset();
  prepare(request, exchange, headers.get());
  const std::optional<Proxy> proxy = proxy_for(request.url);
  // Empty values keep libcurl from reading the environment itself.
  set(CURLOPT_PROXY, proxy ? proxy->url.c_str() : "");
  set(CURLOPT_NOPROXY, "");
  const CURLcode code = curl_easy_perform(curl);
  if (exchange.error) {
    if (exchange.error->where.empty()) exchange.error->where = request.url;
    return std::unexpected(*std::move(exchange.error));
  }
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  // A server that answers before it has read all of an upload may cut the rest off: its answer is what counts.
  const bool answered_early = code == CURLE_SEND_ERROR && status >= 400;
  if (code != CURLE_OK && !answered_early) {
    const char* sentence = detail[0] ? detail : curl_easy_strerror(code);
    const Error error = code == CURLE_PEER_FAILED_VERIFICATION && out_of_date
                            ? explain(*out_of_date, request.url)
                            : explain(code, request.url, options.ca_file, sentence);
    return std::unexpected<Error>(proxy ? through_proxy(error, *proxy, code, curl) : error);
  }
  exchange.response.status = static_cast<int>(status);
  if (proxy && is_proxy_failure(request, exchange.response)) {
    return fail(Code::unavailable, "http.failed", request.url,
                "the response has status " + std::to_string(status) + "; " + proxy->advice());
  }
  return std::move(exchange.response);
}

HttpClient::HttpClient(HttpOptions options) : handle_(std::make_unique<Handle>(std::move(options))) {}
HttpClient::~HttpClient() = default;
HttpClient::HttpClient(HttpClient&&) noexcept = default;
HttpClient& HttpClient::operator=(HttpClient&&) noexcept = default;

Result<Response> HttpClient::get(const std::string& url) {
  Request request;
  request.url = url;
  for (unsigned attempt = 1;; ++attempt) {
    auto response = handle_->perform(request, nullptr, nullptr);
    const bool again =
        response ? response->status >= 502 && response->status <= 504 : response.error().code == Code::unavailable;
    if (!again || attempt >= handle_->options.attempts) return response;
    std::this_thread::sleep_for(std::chrono::milliseconds(100) * (1u << std::min(attempt, 5u)));
  }
}

Result<Response> HttpClient::send(const Request& request) { return handle_->perform(request, nullptr, nullptr); }

Result<Response> HttpClient::stream(const Request& request, const BodySource& source, const BodySink& sink,
                                    const HeaderSink& on_header) {
  return handle_->perform(request, source ? &source : nullptr, sink ? &sink : nullptr, on_header);
}

}  // namespace holdfast::fetch
