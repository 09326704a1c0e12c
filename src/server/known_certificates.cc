#include "server/known_certificates.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "base/certificate_serial.h"
#include "base/certificate_time.h"
#include "server/http/tls.h"

namespace holdfast::server {
namespace {

using findings::Expiry;

constexpr std::size_t kKnownPerCallerMax = 64;
/// Open connections can use a replaced certificate for this long. A gateway's report lasts as long.
constexpr UnixMillis kChangeoverMs = 600'000;
/// A certificate with this lifetime counts as needed, however rarely its holder calls.
constexpr UnixMillis kStandingLifetimeMs = std::chrono::milliseconds(std::chrono::days(90)).count();
/// An expired client certificate cannot connect, so nothing shows whether it is still needed.
constexpr UnixMillis kExpiredListedMs = findings::kRecentMs;

UnixMillis validity_end(const X509* certificate) { return certificate_millis(X509_get0_notAfter(certificate)); }

/// A renewed certificate keeps its original start of validity, so its serial number has the lifetime.
UnixMillis validity_span(const X509* certificate) {
  return certificate_lifetime(serial_of(certificate), certificate_millis(X509_get0_notBefore(certificate)),
                              validity_end(certificate));
}

Expiry listener_expiry(Expiry::What what, const SSL_CTX* tls, bool is_manual) {
  const X509* const own = SSL_CTX_get0_certificate(tls);
  return {what, "", validity_end(own) - findings::notice_period(validity_span(own), is_manual), validity_end(own)};
}

}  // namespace

void KnownCertificates::set_server(const SSL_CTX* tls, bool has_enrolment) {
  const std::lock_guard lock(mutex_);
  has_enrolment_ = has_enrolment;
  own_[Expiry::What::server] = listener_expiry(Expiry::What::server, tls, !has_enrolment);
  authorities_.clear();
  STACK_OF(X509)* const all = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(tls));
  while (X509* const each = sk_X509_pop(all)) authorities_.emplace_back(each, X509_free);
  sk_X509_free(all);
  if (authorities_.empty()) return;
  std::ranges::sort(authorities_, std::greater<>(), [](const Certificate& each) { return validity_end(each.get()); });
  const X509* const last = authorities_.front().get();
  own_[Expiry::What::authority] = {Expiry::What::authority, "",
                                   validity_end(last) - findings::authority_notice_period(validity_span(last)),
                                   validity_end(last)};
}

void KnownCertificates::set_console(const SSL_CTX* tls) {
  const std::lock_guard lock(mutex_);
  own_[Expiry::What::console] = listener_expiry(Expiry::What::console, tls, false);
}

void KnownCertificates::note_client(const Client& client, ByteView der, UnixMillis now) {
  const std::lock_guard lock(mutex_);
  UsedByDer& known = clients_[{client.caller.name, client.caller.is_gateway}];
  if (const auto found = known.find(Bytes(der)); found != known.end()) {
    found->second.last_at = now;
    return;
  }
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  Certificate parsed(d2i_X509(nullptr, &bytes, static_cast<long>(der.size())), X509_free);
  if (!parsed) return;
  if (known.size() == kKnownPerCallerMax)
    known.erase(std::ranges::min_element(known, {}, [](const auto& each) { return each.second.last_at; }));
  known.emplace(der, Used{client, std::move(parsed), now, now});
}

void KnownCertificates::note_https(const std::string& workload, const std::string& machine,
                                   const std::set<protocol::Validity>& validities, UnixMillis now) {
  Reported reported{{}, now};
  for (const auto& [start, end] : validities) {
    if (reported.expiries.size() == kKnownPerCallerMax) break;
    const UnixMillis until = UnixMillis{end} * 1000;
    reported.expiries.push_back(
        {Expiry::What::https, workload, until - findings::notice_period(until - UnixMillis{start} * 1000), until});
  }
  const std::lock_guard lock(mutex_);
  std::erase_if(https_, [now](const auto& each) { return now - each.second.at > kChangeoverMs; });
  https_[{workload, machine}] = std::move(reported);
}

Expiry KnownCertificates::expiry_of(const Used& used) const {
  X509* const certificate = used.certificate.get();
  UnixMillis until = validity_end(certificate), lifetime = validity_span(certificate);
  // After a rotation, a certificate of the previous authority stops working when the overlap ends.
  const auto issuer = std::ranges::find_if(
      authorities_, [&](const Certificate& each) { return X509_check_issued(each.get(), certificate) == X509_V_OK; });
  if (issuer != authorities_.begin() && issuer != authorities_.end())
    until = std::min(until, validity_end(issuer->get()));
  const Caller& caller = used.client.caller;
  return {caller.is_gateway ? Expiry::What::gateway : Expiry::What::client, caller.name,
          until - findings::notice_period(lifetime, !has_enrolment_), until};
}

/// A party can use several certificates at once, so only one that took over from `used` replaces it. The renewal of
/// another one does not.
bool KnownCertificates::is_replaced(const Used& used, const UsedByDer& of_caller) const {
  const UnixMillis until = expiry_of(used).until;
  return std::ranges::any_of(of_caller, [&](const auto& each) {
    const Used& next = each.second;
    const auto precedes_next = [&](const auto& other) {
      return other.second.first_at < next.first_at &&
             same_serial_family(other.second.client.serial, next.client.serial);
    };
    return next.first_at >= used.first_at && used.last_at < next.first_at + kChangeoverMs &&
           expiry_of(next).until > until &&
           (same_serial_family(used.client.serial, next.client.serial) ||
            std::ranges::none_of(of_caller, precedes_next));
  });
}

std::vector<Expiry> KnownCertificates::due(UnixMillis now,
                                           const std::function<bool(const Client&)>& is_accepted) const {
  const std::lock_guard lock(mutex_);
  std::vector<Expiry> out;
  out.reserve(own_.size());
  for (const auto& [what, each] : own_) out.push_back(each);
  for (const auto& [machine, each] : https_) {
    if (now - each.at <= kChangeoverMs) out.insert(out.end(), each.expiries.begin(), each.expiries.end());
  }
  for (const auto& [caller, known] : clients_) {
    for (const auto& [der, used] : known) {
      Expiry expiry = expiry_of(used);
      if (now < expiry.announced_from || now > expiry.until + kExpiredListedMs) continue;
      // A short-lived certificate that was issued for one task is meant to expire.
      const bool is_in_use = validity_span(used.certificate.get()) >= kStandingLifetimeMs ||
                             expiry.until - used.last_at <= 2 * (expiry.until - expiry.announced_from);
      if (is_in_use && !is_replaced(used, known) && is_accepted(used.client)) out.push_back(std::move(expiry));
    }
  }
  std::erase_if(out, [now](const Expiry& each) { return now < each.announced_from; });
  return out;
}

}  // namespace holdfast::server
