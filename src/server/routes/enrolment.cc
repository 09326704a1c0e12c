// Invitations and renewals. Both are rare and touch only a few small local files, so they run on the event loop.
#include "server/routes/enrolment.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <mutex>

#include "base/certificate_serial.h"
#include "base/errors.h"
#include "base/file.h"
#include "base/json_strict.h"
#include "server/http/tls.h"
#include "server/routes/guards.h"
#include "trustee/custody/succession.h"
#include "trustee/trustee.h"
#include "workdir/pki/certificates.h"
#include "workdir/pki/enrolment.h"
#include "workdir/pki/following.h"
#include "workdir/pki/signing_request.h"

namespace holdfast::server {
namespace {

constexpr std::size_t kEnrolmentBytesMax = 16u << 10;
constexpr std::uint32_t kRenewalsPerHour = 60;  ///< for each party

Result<EnrolmentConfig> require_enrolment(const Service& service) {
  if (service.config.enrolment) return *service.config.enrolment;
  return fail(Code::refused, "enrolment.off", "",
              "this server issues no certificates; the trustee can set 'enrolment' in holdfast.yaml and restart it, or "
              "use 'holdfast key certificate'");
}

/// A fault in the server's own files goes to its log. The caller learns no paths, and is not blamed.
template <class T>
Result<T> without_local_details(const Service& service, const EnrolmentConfig& files, Result<T> result) {
  if (result) return result;
  const Error& error = result.error();
  const bool is_local = is_of_file(error) || error.code == Code::corrupt || error.where == files.ca_key ||
                        (!error.where.empty() && error.where == files.trustee_key);
  if (!is_local) return result;
  service.log.event(LogLevel::error, "enrolment.failed", error.text());
  return fail(Code::unavailable, "enrolment.unavailable", "",
              "the server cannot use its files for enrolment; the trustee can find the reason in the server's log");
}

Result<void> admit_invited(const trustee::Trustee& trustee, const Caller& caller, UnixMillis not_before) {
  if (!trustee.may_connect(caller, "", not_before)) {
    return fail(Code::refused, "invitation.revoked", "",
                "the party's certificates were revoked after this invitation was made; ask the trustee for a new one");
  }
  HF_CHECK(trustee.may_reach(caller.name, ""));
  // A gateway may enrol before the agreement that names its workload. Its certificate works from then on.
  return caller.is_gateway ? Result<void>() : trustee.check_confinement(caller);
}

Result<std::string> redeem_invitation(Service& service, const EnrolmentConfig& files, std::string_view body) {
  HF_TRY(const auto request, pki::EnrolmentRequest::parse(body));
  const auto admit = [&service](const Caller& caller, UnixMillis not_before) {
    return admit_invited(service.trustee, caller, not_before);
  };
  static std::mutex one_at_a_time;  // write_file's temporary names are unique by process, not by thread
  const std::lock_guard lock(one_at_a_time);
  HF_TRY(const pki::Enrolled enrolled,
         without_local_details(service, files,
                               pki::enrol(files, service.config.trust_domain, request, SystemClock().now(), admit)));
  service.log.event(
      LogLevel::warn, "enrolment.done",
      fmt::format("{} enrolled with the fingerprint {}", enrolled.invitee.profile(), enrolled.fingerprint));
  return boost::json::serialize(
      boost::json::object{{"certificate", enrolled.certificate}, {"fingerprint", enrolled.fingerprint}});
}

Task<void> enrol_invited(Service& service, Exchange& exchange) {
  HF_CO_CHECK(idempotency_key(exchange));  // a repeat gets the same response with or without one
  HF_CO_TRY(const EnrolmentConfig files, require_enrolment(service));
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body(kEnrolmentBytesMax));
  HF_CO_TRY(std::string response, redeem_invitation(service, files, body));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(201, kJson, std::move(response));
  co_return Result<void>{};
}

/// A certificate that lasts less than an hour gets the hourly number of renewals in each lifetime.
std::chrono::seconds take_renewal(Service& service, const Caller& caller, const Peer& peer) {
  const UnixMillis lifetime = certificate_lifetime(peer.serial, peer.issued, UnixMillis{peer.not_after} * 1000);
  const auto per_hour = kRenewalsPerHour * static_cast<std::uint32_t>(std::max<UnixMillis>(1, 3'600'000 / lifetime));
  return service.subject_rates.take("renewal " + caller.name, per_hour, RateLimiter::Clock::now());
}

/// Returns the response's body, which is empty if the certificate is not due.
Result<std::string> renew_presented(Service& service, const Exchange& exchange) {
  const std::string& query = exchange.match().query;
  if (!query.empty() && query != "when=due") return fail(Code::invalid, "request.query", "", "expected when=due");
  HF_TRY(const EnrolmentConfig files, require_enrolment(service));
  const Caller& caller = exchange.caller();
  const Peer* const peer = exchange.door() == Door::main ? exchange.peer() : nullptr;
  if (!peer) return fail(Code::unauthenticated, "caller.certificate.missing", "", "send the certificate to renew");
  HF_CHECK(service.trustee.may_renew(caller));
  HF_TRY(const auto authority,
         without_local_details(service, files, pki::Authority::load(files.ca_certificate, files.ca_key)));
  if (!query.empty() && !authority.is_due(peer->certificate, SystemClock().now())) return std::string();
  // Only real renewals count, because all of a party's machines may check at the same time each day.
  const auto wait = take_renewal(service, caller, *peer);
  if (wait.count() > 0) {
    return fail(Code::exhausted, "certificate.renewal.rate", "", "this party has asked for too many renewals",
                static_cast<int>(wait.count()));
  }
  HF_TRY(const std::string renewed, authority.renew(peer->certificate, caller, service.config.trust_domain));
  service.log.event(LogLevel::warn, "certificate.renewed",
                    fmt::format("{} renewed the certificate {}", caller.name, peer->serial));
  return boost::json::serialize(boost::json::object{{"certificate", renewed}, {"authority", authority.certificates()}});
}

Task<void> renew_certificate(Service& service, Exchange& exchange) {
  HF_CO_CHECK(idempotency_key(exchange));  // nothing is stored, so a repeat does no harm
  HF_CO_TRY(std::string response, renew_presented(service, exchange));
  const bool is_renewed = !response.empty();
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(is_renewed ? 201 : 204, is_renewed ? kJson : "", std::move(response));
  co_return Result<void>{};
}

Task<void> show_announcement(Service& service, Exchange& exchange) {
  std::string note = read_file(pki::announcement_file(service.config)).value_or("");
  const bool is_there = !note.empty();
  exchange.answer(is_there ? 200 : 204, is_there ? "text/plain" : "", std::move(note));
  co_return Result<void>{};
}

Result<pki::Announcement> read_own_announcement(const Service& service) {
  const auto text = read_file(pki::announcement_file(service.config));
  if (!text)
    return fail(Code::refused, "handover.stranger", "", "this server has not taken over in a planned handover");
  HF_TRY(const Note note, Note::parse(*text));
  return pki::Announcement::parse(note.text);
}

/// The predecessor's authority is never trusted. The log vouches for the certificate, so that its revocations apply,
/// and the party vouches for the key.
Result<std::string> certify_follower(Service& service, const EnrolmentConfig& files, std::string_view body) {
  StrictMembers members(body);
  const std::string certificate = members.text("certificate"), request = members.text("signing-request"),
                    endorsement = members.text("endorsement");
  if (!members.done())
    return fail(Code::invalid, "request.json", "",
                "expected an object with 'certificate', 'signing-request' and 'endorsement'");
  HF_TRY(const pki::Announcement announced, read_own_announcement(service));
  HF_TRY(const pki::CertificateFacts facts, pki::read_certificate(certificate));
  HF_TRY(const Bytes tls_key, pki::read_signing_request(request));
  const std::string uri = facts.names.empty() ? "" : facts.names.front();
  const Caller caller{Caller::Kind::party, uri.substr(uri.rfind('/') + 1)};
  if (tls_key != facts.public_key || !uri.ends_with("/party/" + caller.name) || SystemClock().now() > facts.not_after)
    return fail(Code::refused, "handover.stranger", "",
                "only a party with an unexpired certificate and its key can follow; ask for an invitation");
  HF_TRY(const auto key, service.trustee.succession().key_of_logged_caller(caller.name, facts.hash));
  HF_CHECK(service.trustee.may_connect(caller, facts.serial, facts.not_before));
  HF_CHECK(service.trustee.may_reach(caller.name, ""));
  if (!std::ranges::contains(announced.admitted, caller.name) &&
      !(key && pki::is_endorsement(endorsement, *key, tls_key))) {
    return fail(Code::refused, "handover.unendorsed", caller.name,
                "no key that the agreement names for this party has signed its TLS key; ask the new trustee for an "
                "invitation, or for 'takeover --admit'");
  }
  if (const auto wait =
          service.subject_rates.take("renewal " + caller.name, kRenewalsPerHour, RateLimiter::Clock::now());
      wait.count() > 0)
    return fail(Code::exhausted, "certificate.renewal.rate", "", "this party has asked for too many renewals",
                static_cast<int>(wait.count()));
  HF_TRY(const auto authority,
         without_local_details(service, files, pki::Authority::load(files.ca_certificate, files.ca_key)));
  HF_TRY(const std::string issued, authority.take_over(certificate, caller, service.config.trust_domain));
  service.log.event(LogLevel::warn, "enrolment.done",
                    fmt::format("{} followed the handover with the certificate {}", caller.name, facts.serial));
  return boost::json::serialize(boost::json::object{{"certificate", issued}, {"authority", authority.certificates()}});
}

Task<void> admit_follower(Service& service, Exchange& exchange) {
  HF_CO_CHECK(idempotency_key(exchange));  // nothing is stored, so a repeat does no harm
  HF_CO_TRY(const EnrolmentConfig files, require_enrolment(service));
  HF_CO_CHECK(exchange.require_media(kJson));
  HF_CO_TRY(const std::string body, co_await exchange.body(kEnrolmentBytesMax));
  HF_CO_TRY(std::string response, certify_follower(service, files, body));
  exchange.set_field("Cache-Control", "no-store");
  exchange.answer(201, kJson, std::move(response));
  co_return Result<void>{};
}

Result<VerifierKey> read_trustee_key(const std::string& path) {
  HF_TRY(const std::string text, read_file(path, 4096));
  auto key = VerifierKey::parse(text);
  if (!key) key.error().where = path;
  return key;
}

}  // namespace

Result<void> check_first_agreement(const Service& service, std::string_view note) {
  const auto& enrolment = service.config.enrolment;
  if (!enrolment || enrolment->trustee_key.empty() || service.trustee.has_agreement()) return {};
  HF_TRY(const VerifierKey key, without_local_details(service, *enrolment, read_trustee_key(enrolment->trustee_key)));
  HF_TRY(const Note parsed, Note::parse(note));
  const auto signers = parsed.verify(std::span(&key, 1));
  if (signers && !signers->empty()) return {};
  return fail(
      Code::refused, "agreement.first.trustee", "",
      fmt::format("the first agreement needs a signature by {}, which 'enrolment: trustee-key' in holdfast.yaml "
                  "names",
                  key.text()));
}

std::vector<Operation> enrolment_routes() {
  Operation enrolment{{"POST", "/v1/enrolments"}, Discloses::nothing(), Audience::anyone, enrol_invited};
  enrolment.on_followers = true;  // an invitation is stored on the server that made it
  const Route renewal{.method = "POST", .path = "/v1/certificate/renewal", .query = true};
  return {
      with_guards(Guards::own_idempotency, enrolment),
      {{"GET", pki::kAnnouncementPath}, Discloses::nothing(), Audience::anyone, show_announcement},
      with_guards(Guards::own_idempotency,
                  {{"POST", pki::kFollowingPath}, Discloses::nothing(), Audience::anyone, admit_follower}),
      with_guards(Guards::own_idempotency, {renewal, Discloses::nothing(), Audience::certificate, renew_certificate})};
}

}  // namespace holdfast::server
