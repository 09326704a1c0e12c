#include "server/own_certificates.h"

#include <algorithm>
#include <limits>

#include "base/file.h"
#include "base/key_kind.h"
#include "workdir/pki/certificates.h"
#include "workdir/pki/enrolment.h"

namespace holdfast::server {
namespace {

constexpr UnixMillis kOwnRenewalRetryMax = 20'000;
/// An ACME client's hook may copy the console's files in several steps, so they get two seconds to settle.
constexpr unsigned kConsoleCheckSteps = 8;

std::vector<std::string> certificate_files(const Config& config) {
  std::vector<std::string> out{config.tls.certificate, config.tls.key, config.tls.client_ca};
  if (config.enrolment) out.push_back(config.enrolment->ca_key);
  return out;
}

std::vector<std::string> console_certificate_files(const Config& config) {
  if (!config.console) return {};
  if (const auto& tls = config.console->tls) return {tls->certificate, tls->key};
  return {};
}

Result<void> require_in_date(boost::asio::ssl::context& tls, const std::string& path) {
  const X509* const own = SSL_CTX_get0_certificate(tls.native_handle());
  if (X509_cmp_current_time(X509_get0_notBefore(own)) < 0 && X509_cmp_current_time(X509_get0_notAfter(own)) > 0)
    return {};
  return fail(Code::invalid, "tls.certificate", path, "this certificate has expired, or is not valid yet");
}

Result<void> save_renewed(const std::string& path, const std::string& present, const std::string& renewed) {
  if (holds_key_kind(path, KeyKind::tls_key))
    return fail(Code::invalid, "tls.certificate", path, "this file also holds the private key; keep the two apart");
  if (read_file(path).value_or("") != present)
    return fail(Code::invalid, "tls.certificate", path, "this file was replaced meanwhile");
  return write_file(path, renewed);
}

}  // namespace

OwnCertificates::OwnCertificates(Shared& shared)
    : shared_(shared),
      watch_(certificate_files(shared.config)),
      console_watch_(console_certificate_files(shared.config)) {}

Result<void> OwnCertificates::reload() {
  const std::lock_guard lock(mutex_);
  return load(Cause::asked);
}

void OwnCertificates::step() {
  const std::lock_guard lock(mutex_);
  const bool has_changed = watch_.has_changed() || (++steps_ % kConsoleCheckSteps == 0 && console_watch_.has_changed());
  const bool is_due = SystemClock().now() >= due_at_ && std::chrono::steady_clock::now() >= loaded_at_ + retry_after_;
  if (!has_changed && !is_due) return;
  if (has_changed) reminder_.reset();
  if (const Result<void> loaded = load(Cause::noticed); !loaded) return tell("tls.reload", loaded.error().text());
  if (has_changed) shared_.log.event(LogLevel::info, "tls.reload", "certificates were reloaded");
}

Result<void> OwnCertificates::load(Cause cause) {
  console_watch_.mark_read();
  watch_.mark_read();
  loaded_at_ = std::chrono::steady_clock::now();
  const Result<void> main = load_main(cause), console = load_console(cause);
  if (!main) shared_.metrics.renews_certificate = false;
  if (!main || !console) due_at_ = 0;
  return main ? console : main;
}

Result<void> OwnCertificates::load_main(Cause cause) {
  const Config& config = shared_.config;
  HF_TRY(auto tls, make_tls(config.tls));
  HF_TRY(const std::string present, read_file(config.tls.certificate));
  // OpenSSL also serves a "TRUSTED CERTIFICATE", which has no facts here and is not this CA's.
  const pki::CertificateFacts facts = pki::read_certificate(present).value_or(pki::CertificateFacts());
  const UnixMillis now = SystemClock().now();
  bool renews = pki::is_renewable(config, present);
  due_at_ = renews ? facts.due_at() : std::numeric_limits<UnixMillis>::max();
  retry_after_ = std::chrono::milliseconds(std::clamp<UnixMillis>(facts.lifetime / 10, 500, kOwnRenewalRetryMax));
  if (now >= due_at_) {
    auto renewed = renew(present);
    renews = renewed.has_value();
    if (renewed) {
      tls = *std::move(renewed);
    } else {
      tell("tls.renewal", "the server's certificate was not renewed: " + renewed.error().text());
    }
  }
  if (cause == Cause::noticed && shared_.metrics.certificate_end > now / 1000)
    HF_CHECK(require_in_date(*tls, config.tls.certificate));
  shared_.metrics.renews_certificate = renews;
  shared_.metrics.certificate_end = certificate_end(*tls);
  shared_.metrics.certificates.set_server(tls->native_handle(), config.enrolment.has_value());
  shared_.metrics.authority_end = authority_end(*tls);
  shared_.tls[static_cast<std::size_t>(Door::main)].store(std::move(tls));
  return {};
}

/// A file that cannot be written stays due, so each retry and each start renews it again.
Result<std::shared_ptr<boost::asio::ssl::context>> OwnCertificates::renew(const std::string& present) {
  const Config& config = shared_.config;
  HF_TRY(const std::string renewed, pki::extend_locally(config, present));
  HF_TRY(auto tls, make_tls(config.tls, renewed));
  if (const Result<void> saved = save_renewed(config.tls.certificate, present, renewed); !saved) {
    tell("tls.renewal", "the renewed certificate is in use, but is not saved yet: " + saved.error().text());
  } else {
    shared_.log.event(
        LogLevel::warn, "tls.renewed",
        "the server renewed its certificate until " + to_rfc3339(UnixMillis{certificate_end(*tls)} * 1000));
  }
  return tls;
}

Result<void> OwnCertificates::load_console(Cause cause) {
  const auto& console = shared_.config.console;
  if (!console) return {};
  const auto& files = console->tls;
  if (!files) return {};
  HF_TRY(auto tls, make_tls({files->certificate, files->key, ""}));
  if (cause == Cause::noticed) HF_CHECK(require_in_date(*tls, files->certificate));
  shared_.metrics.certificates.set_console(tls->native_handle());
  if (auto& access = shared_.console) access->certificate_until = UnixMillis{certificate_end(*tls)} * 1000;
  shared_.tls[static_cast<std::size_t>(Door::console)].store(std::move(tls));
  return {};
}

void OwnCertificates::tell(const char* event, const std::string& problem) {
  if (reminder_.is_due(problem)) shared_.log.event(LogLevel::error, event, problem);
}

}  // namespace holdfast::server
