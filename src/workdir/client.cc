#include "workdir/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <set>

#include "base/key_kind.h"
#include "base/near.h"
#include "workdir/config/config.h"
#include "fetch/problem.h"
#include "workdir/profile.h"
#include "workdir/workdir.h"

namespace holdfast {
namespace {

/// Long: an erasure rewrites the engine's files before it answers.
constexpr std::chrono::minutes kTimeout{10};

Code code_of(int status) {
  switch (status) {
    case 401:
      return Code::unauthenticated;
    case 403:
      return Code::refused;
    case 404:
      return Code::not_found;
    case 409:
    case 412:
      return Code::conflict;
    case 429:
      return Code::exhausted;
    case 501:
      return Code::unsupported;
    case 408:
    case 502:
    case 503:
    case 504:
      return Code::unavailable;
    default:
      return status >= 500 ? Code::internal : Code::invalid;
  }
}

std::string profiles_in(const WorkDir& dir, const std::string& wanted) {
  std::vector<std::string> names;
  std::error_code ignored;
  for (const auto& file : std::filesystem::directory_iterator(dir.path() + "/clients", ignored)) {
    if (file.path().extension() == ".crt") names.push_back(file.path().stem().string());
  }
  std::sort(names.begin(), names.end());
  const std::vector<std::string_view> views(names.begin(), names.end());
  if (const std::string hint = did_you_mean(wanted, views); !hint.empty()) return hint;
  return names.empty() ? "" : fmt::format("; available: {}", fmt::join(names, ", "));
}

/// The files of --as, where no file was named by itself.
Result<ClientOptions> complete(ClientOptions options) {
  const WorkDir dir(options.dir);
  const bool is_own_certificate = options.cert.empty() && options.key.empty();
  if (is_own_certificate) {
    if (options.as.empty()) {
      HF_TRY(const auto profile, read_profile(dir));
      if (profile) options.as = profile->name;
    }
    if (options.as.empty()) {
      return fail(Code::invalid, "cli.client.who", "",
                  "no client certificate was given; use --as NAME for clients/NAME.crt in the working directory, or "
                  "--cert and --key. Neither is needed after 'holdfast enrol', or if --dir names a profile");
    }
    std::error_code failed;  // a name may be too long for a file
    const bool there = std::filesystem::exists(dir.client_certificate(options.as), failed);
    if (failed == std::errc::permission_denied) {
      return fail(Code::unavailable, "cli.client.unreadable", dir.client_certificate(options.as),
                  "this user cannot read the certificate; run the command as the server's user, or chown the file");
    }
    if (!there && !std::filesystem::exists(dir.config(), failed) && profiles_in(dir, options.as).empty()) {
      return fail(
          Code::invalid, "cli.client.profile", dir.path(),
          "this is not a working directory, and it has no client certificates; set --dir or $HOLDFAST_DIR to the "
          "directory that 'holdfast init' created");
    }
    if (!there) {
      return fail(Code::invalid, "cli.client.profile", dir.client_certificate(options.as),
                  fmt::format("there is no such client certificate ('holdfast key certificate {}' creates one){}",
                              certificate_option(options.as), profiles_in(dir, options.as)));
    }
    options.cert = dir.client_certificate(options.as);
    options.key = dir.client_key(options.as);
  }
  for (const auto& [path, kind] : {std::pair{options.key, KeyKind::tls_key}, {options.cert, KeyKind::certificate}}) {
    if (const auto wrong = wrong_key_kind(path, kind)) return fail(Code::invalid, "http.tls.certificate", path, *wrong);
  }
  if (options.cert.empty() || options.key.empty()) {
    return fail(Code::invalid, "cli.client.pair", "", "--cert and --key must be given together");
  }
  // The directory's own certificate may call any server of its cluster.
  if (options.ca.empty()) options.ca = default_authority(dir, is_own_certificate ? "" : find_server(options).value_or(""));
  return options;
}

}  // namespace

Result<std::string> find_server(const ClientOptions& options) {
  std::string url = options.server;
  if (url.empty()) {
    const char* given = std::getenv("HOLDFAST_SERVER");
    if (given) url = given;
  }
  if (url.empty()) {
    const WorkDir dir(options.dir);
    if (const auto ready = read_ready(dir.ready_file())) {
      url = ready->url;
    } else if (std::filesystem::exists(dir.config())) {
      HF_TRY(const server::Config config, server::load_config(dir.config()));
      if (config.listen.port == 0) {
        return fail(Code::unavailable, "cli.client.stopped", dir.ready_file(),
                    "no server is running in this directory, and its port is chosen at startup; start the server, or "
                    "give --server URL to use another one");
      }
      url = "https://" + authority_of(config.listen);
    } else {
      HF_TRY(const auto profile, read_profile(dir));
      if (!profile || profile->server.empty()) {
        return fail(Code::invalid, "cli.client.server", dir.path(),
                    "this is not a working directory, so the server's address is unknown; give --server URL or --dir");
      }
      url = profile->server;
    }
  }
  if (!url.starts_with("https://")) {
    return fail(Code::invalid, "cli.client.server", url, "the server's URL must begin with https://");
  }
  while (url.ends_with('/')) url.pop_back();
  return url;
}

Result<fetch::HttpOptions> find_credentials(const ClientOptions& options) {
  HF_TRY(const ClientOptions files, complete(options));
  HF_CHECK(fetch::require_authority(files.ca));
  fetch::HttpOptions http;
  http.ca_file = files.ca;
  http.cert_file = files.cert;
  http.key_file = files.key;
  http.credentials = options.credentials;
  return http;
}

Result<Client> Client::create(const ClientOptions& options) {
  HF_TRY(fetch::HttpOptions http, find_credentials(options));
  HF_TRY(std::string url, find_server(options));
  http.timeout = kTimeout;
  return Client(fetch::HttpClient(std::move(http)), std::move(url));
}

Result<fetch::Response> Client::call(const std::string& method, const std::string& path, std::string body,
                                     fetch::Headers headers) {
  HF_TRY(auto response, http_.send({method, server_ + path, std::move(headers), std::move(body)}));
  if (!response.ok()) return std::unexpected(error_of(response));
  return response;
}

Result<fetch::Response> Client::upload(const std::string& method, const std::string& path,
                                       const fetch::BodySource& source, fetch::Headers headers) {
  HF_TRY(auto response, http_.stream({method, server_ + path, std::move(headers), {}}, source, {}));
  if (!response.ok()) return std::unexpected(error_of(response));
  return response;
}

Result<fetch::Response> Client::stream(const std::string& method, const std::string& path, std::string body,
                                       fetch::Headers headers, const fetch::BodySink& sink,
                                       const fetch::HeaderSink& on_header) {
  HF_TRY(auto response,
         http_.stream({method, server_ + path, std::move(headers), std::move(body)}, {}, sink, on_header));
  if (!response.ok()) return std::unexpected(error_of(response));
  return response;
}

Error error_of(const fetch::Response& response) {
  Error error{code_of(response.status), "server.answer", "", ""};
  const std::string_view retry = response.header("retry-after");
  std::from_chars(retry.data(), retry.data() + retry.size(), error.retry_after_s);
  fetch::Problem problem = fetch::read_problem(response.body);
  error.what = std::move(problem.detail);
  error.where = std::move(problem.where);
  if (!problem.code.empty()) error.slug = keep_slug(problem.code);
  if (error.what.empty()) error.what = fmt::format("the server returned status {}", response.status);
  if (error.retry_after_s > 0) error.what += fmt::format(" (try again in {} s)", error.retry_after_s);
  return error;
}

std::string_view keep_slug(std::string_view slug) {
  static std::mutex mutex;
  static std::set<std::string, std::less<>> kept;
  const std::lock_guard lock(mutex);
  return *kept.emplace(slug).first;
}

}  // namespace holdfast
