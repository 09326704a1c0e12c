#include "workdir/certificate_keeper.h"

#include <fmt/format.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include "base/certificate_serial.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/pause.h"
#include "base/plain.h"
#include "workdir/pki/enrolment.h"
#include "workdir/renewal.h"
#include "workdir/workdir.h"

namespace holdfast {
namespace {

/// Only the server knows of a new CA, and the shortest overlap is a day.
constexpr std::chrono::hours kAskForAuthorityEvery{6};
/// A service's start and stop wait for a request.
constexpr std::chrono::seconds kRenewalTimeout{5};
constexpr std::chrono::seconds kFilesRetriedAfter{1};

/// "/party/app-us". The trust domain is left out, because a successor's may differ.
std::string identity_of(const CertificateFacts& facts) {
  if (facts.names.empty()) return "";
  const std::string& uri = facts.names.front();
  return uri.substr(std::min(uri.find('/', std::string_view("spiffe://").size()), uri.size()));
}

bool is_later_renewal(const std::string& certificate, const CertificateFacts& of) {
  const auto facts = read_certificate(certificate);
  return facts && facts->public_key == of.public_key && same_serial_family(facts->serial, of.serial) &&
         facts->not_after > of.not_after;
}

}  // namespace

Result<void> replace_as_folder_owner(const std::string& path, const std::string& content) {
  struct stat folder {};
  std::error_code unknown;
  std::filesystem::path prefix;
  for (const auto& part : std::filesystem::absolute(path, unknown).parent_path()) {
    prefix /= part;
    if (::stat(prefix.c_str(), &folder) != 0 || folder.st_uid != 0) break;
  }
  if (::geteuid() != 0 || folder.st_uid == 0) return replace_files({{path, content}});
  const int dumpable = ::prctl(PR_GET_DUMPABLE);  // The kernel resets this with each change of user.
  Result<void> written;
  std::jthread([&] {
    ::setfsgid(folder.st_gid);
    ::setfsuid(folder.st_uid);
    ::prctl(PR_SET_DUMPABLE, dumpable == 1 ? 1 : 0);
    written = write_file(path, content);
  }).join();
  return written;
}

std::chrono::milliseconds renewal_retry_after(UnixMillis left, bool was_refused) {
  const UnixMillis refused_max = left > 0 ? 3'600'000 : 300'000, unreachable_max = left > 0 ? 60'000 : 2000;
  return std::chrono::milliseconds(
      std::clamp<UnixMillis>(std::abs(left) / 10, 500, was_refused ? refused_max : unreachable_max));
}

CertificateKeeper::CertificateKeeper(ClientOptions options, fetch::HttpOptions files, std::string server,
                                     std::string state_folder, Notify notify)
    : options_(std::move(options)),
      files_(std::move(files)),
      server_(std::move(server)),
      state_folder_(std::move(state_folder)),
      notify_(std::move(notify)),
      watch_({files_.cert_file, files_.key_file, files_.ca_file}) {
  options_.credentials = [this] {
    const std::lock_guard lock(mutex_);
    return current_;
  };
}

Result<std::unique_ptr<CertificateKeeper>> CertificateKeeper::start(const ClientOptions& options,
                                                                    const std::string& state_folder, Notify notify) {
  HF_TRY(fetch::HttpOptions files, find_credentials(options));
  HF_TRY(std::string server, find_server(options));
  files.timeout = kRenewalTimeout;
  std::string folder = state_folder;
  if (const char* const list = std::getenv("STATE_DIRECTORY"); list && folder.empty())
    folder = std::string_view(list).substr(0, std::string_view(list).find(':'));
  std::unique_ptr<CertificateKeeper> out(
      new CertificateKeeper(options, std::move(files), std::move(server), std::move(folder), std::move(notify)));
  out->loaded_ = out->load();
  if (!out->loaded_) out->reload_at_ = Steady::now() + kFilesRetriedAfter;
  out->step();
  // The thread inherits this mask, so that it takes no signal that the service waits for.
  sigset_t all, before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  out->thread_ = std::jthread([keeper = out.get()](const std::stop_token& stop) {
    while (pause_for(pki::kFilesCheckedEvery, stop)) keeper->step();
  });
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return out;
}

void CertificateKeeper::step() {
  const Steady::time_point now = Steady::now();
  if (watch_.has_changed() || now >= reload_at_) reload();
  if (!current_) return;
  if (now >= (SystemClock().now() >= facts_.due_at() ? retry_at_ : ask_at_)) renew();
  if (unsaved_ && now >= save_at_) {
    if (const Result<void> saved = save(*unsaved_); saved) {
      unsaved_.reset();
    } else {
      save_at_ = now + kFilesRetriedAfter;
      warn("save", "the renewed certificate is in use, but is not saved yet: " + saved.error().text());
    }
  }
  remind();
}

std::string CertificateKeeper::spare_file(const CertificateFacts& facts) const {
  if (state_folder_.empty()) return "";
  return fmt::format("{}/renewed-{:.16}.crt", state_folder_, to_hex(sha256(facts.public_key).view()));
}

Result<void> CertificateKeeper::load() {
  watch_.mark_read();
  HF_TRY(TlsCredentials next, read_credentials(files_));
  std::string text = next.certificate;
  HF_TRY(CertificateFacts facts, read_certificate(text));
  if (current_ && text == file_text_) {
    next.certificate = current_->certificate;
  } else {
    if (auto spare = read_file(spare_file(facts)); spare && is_later_renewal(*spare, facts)) {
      next.certificate = *std::move(spare);
      HF_TRY(facts, read_certificate(next.certificate));
    }
    if (current_) HF_CHECK(check_replacement(facts));
    unsaved_.reset();
    retry_at_ = {};
  }
  file_text_ = std::move(text);
  return publish(std::move(next));
}

Result<void> CertificateKeeper::check_replacement(const CertificateFacts& next) const {
  if (identity_of(next) != identity_of(facts_)) {
    return fail(Code::invalid, "http.tls.certificate", files_.cert_file,
                "this is another caller's certificate; restart the service to use it");
  }
  const UnixMillis now = SystemClock().now();
  if (now > facts_.not_after || (next.not_before <= now && now < next.not_after)) return {};
  return fail(Code::invalid, "http.tls.certificate", files_.cert_file,
              "this certificate has expired, or is not valid yet");
}

void CertificateKeeper::reload() {
  const auto before = current_;
  const Result<void> done = load();
  reload_at_ = done ? Steady::time_point::max() : Steady::now() + kFilesRetriedAfter;
  const char* const effect = before ? "the former certificate stays in use: " : "the certificate cannot be renewed: ";
  if (!done) return warn(done.error().text(), effect + done.error().text());
  if (current_ != before)
    notify_(fmt::format("reloaded {}; it expires on {:.10}", files_.cert_file, to_rfc3339(facts_.not_after)));
}

Result<void> CertificateKeeper::publish(TlsCredentials credentials) {
  if (current_ && current_->certificate == credentials.certificate && current_->authority == credentials.authority)
    return {};
  HF_TRY(facts_, read_certificate(credentials.certificate));
  credentials.not_after = facts_.not_after;
  credentials.overdue_at = facts_.overdue_at();
  authority_warning_ = outdated_authority(credentials.certificate, credentials.authority, files_.ca_file);
  stand_in_.clear();
  refusal_.reset();
  reminder_.reset();
  const std::lock_guard lock(mutex_);
  current_ = std::make_shared<const TlsCredentials>(std::move(credentials));
  return {};
}

Result<std::optional<IssuedCertificate>> CertificateKeeper::ask() {
  const UnixMillis now = SystemClock().now();
  const std::string config_file = WorkDir(options_.dir).config();
  const bool is_beside_server = options_.cert.empty() && ::access(config_file.c_str(), F_OK) == 0;
  // The server's own CA file shows whether there was a rotation.
  if (is_beside_server && now < facts_.due_at() &&
      !is_issued_by(current_->certificate, others_in_force(current_->authority)))
    return std::nullopt;
  const auto shown = std::make_shared<TlsCredentials>(*current_);
  RenewWhen when = RenewWhen::due;
  if (is_beside_server && now >= facts_.not_after) {
    // The machine was off, or a suspension lasted. A service that can read the CA key signs a stand-in of the same
    // serial family, only for this request. The server therefore still applies every revocation and suspension.
    if (const auto known = read_certificate(stand_in_); !known || now >= known->due_at()) {
      HF_TRY(const server::Config config, server::load_config(config_file));
      HF_TRY(stand_in_, pki::extend_locally(config, current_->certificate));
    }
    shown->certificate = stand_in_;
    when = RenewWhen::now;
  }
  fetch::HttpOptions http = files_;
  http.credentials = [shown] { return std::shared_ptr<const TlsCredentials>(shown); };
  return request_renewal(http, server_, shown->certificate, when);
}

void CertificateKeeper::renew() {
  const auto response = ask();
  const bool is_unreachable = !response && response.error().code == Code::unavailable;
  retry_at_ = Steady::now() + renewal_retry_after(facts_.not_after - SystemClock().now(), !is_unreachable);
  ask_at_ = is_unreachable ? retry_at_ : Steady::now() + kAskForAuthorityEvery;
  refusal_ = response ? std::nullopt : std::optional(response.error());
  const std::optional<IssuedCertificate> issued = response.value_or(std::nullopt);
  if (!issued) return;
  TlsCredentials next = *current_;
  next.certificate = issued->certificate;
  if (is_profile_authority(options_, files_.ca_file)) next.authority = issued->authority;
  if (!publish(std::move(next))) return;
  unsaved_ = issued;
  retry_at_ = Steady::now() + renewal_retry_after(facts_.lifetime, true);
  notify_(fmt::format("renewed {}; it expires on {:.10}", files_.cert_file, to_rfc3339(facts_.not_after)));
}

Result<void> CertificateKeeper::save(const IssuedCertificate& issued) {
  const auto in_place = [&]() -> Result<void> {
    HF_CHECK(require_no_key(files_.cert_file));
    HF_TRY(const std::string present, read_file(files_.cert_file));
    if (present != file_text_)
      return fail(Code::conflict, "http.tls.certificate", files_.cert_file, "this file was replaced meanwhile");
    if (is_profile_authority(options_, files_.ca_file) && read_file(files_.ca_file).value_or("") != issued.authority)
      HF_CHECK(replace_as_folder_owner(files_.ca_file, issued.authority));
    return replace_as_folder_owner(files_.cert_file, issued.certificate);
  };
  Result<void> saved = in_place();
  const std::string spare = spare_file(facts_);
  if (saved) {
    file_text_ = issued.certificate;
    ::unlink(spare.c_str());
    return {};
  }
  if (spare.empty()) return saved;
  if (::access(state_folder_.c_str(), F_OK) != 0) static_cast<void>(pki::make_private_directory(state_folder_));
  if (read_file(spare).value_or("") != issued.certificate && !write_file(spare, issued.certificate)) return saved;
  // A full disk may have room later, so the attempts go on. The warning says that a restart is safe.
  warn("save", fmt::format("the renewed certificate is saved as {} instead of {}", spare, saved.error().text()));
  return saved;
}

void CertificateKeeper::remind() {
  if (authority_warning_) warn("authority", *authority_warning_);
  const UnixMillis now = SystemClock().now();
  if (!refusal_ || now < current_->overdue_at) return;
  const Error& refusal = *refusal_;
  const char* const state = now > facts_.not_after ? "expired" : "expires";
  warn(state + std::string(refusal.slug),
       fmt::format(
           "the certificate {} {} on {:.10}, and was not renewed: {}. Replaced files are loaded without a restart",
           files_.cert_file, state, to_rfc3339(facts_.not_after), refusal.text()));
}

void CertificateKeeper::warn(const std::string& topic, const std::string& text) {
  if (reminder_.is_due(topic)) notify_(to_plain(text));
}

}  // namespace holdfast
