#include "workdir/pki/enrolment.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "base/file.h"
#include "workdir/pki/certificates.h"
#include "workdir/pki/signing_request.h"

namespace holdfast::pki {
namespace {

Result<InvitationRecord> find_unexpired(const InvitationFolder& folder, ByteView secret, UnixMillis now) {
  HF_TRY(auto record, folder.find(invitation_id(secret)));
  if (!record) {
    return fail(Code::unauthenticated, "invitation.unknown", "",
                "this server did not issue this invitation; ask the trustee for a new one");
  }
  if (now >= record->expires) {
    return fail(
        Code::refused, "invitation.expired", "",
        fmt::format("this invitation expired at {}; ask the trustee for a new one", to_rfc3339(record->expires)));
  }
  return *std::move(record);
}

Result<void> check_signing_key(const InvitationRecord& record, const EnrolmentRequest& request) {
  const std::optional<VerifierKey>& key = request.signing_key;
  const bool is_proven = key && key->name() == record.invitee.party &&
                         key->verifies(request.signed_bytes(record.authority), request.signature);
  if (record.invitee.signs ? is_proven : !key) return {};
  return fail(Code::invalid, "enrolment.signing-key", "",
              record.invitee.signs ? "this invitation needs a signing key with the party's name, and its signature"
                                   : "this invitation is for a caller without a signing key");
}

Result<InvitationOutcome> issue_for(const server::EnrolmentConfig& files, const InvitationRecord& record,
                                    const CertificateWish& wish, ByteView tls_key) {
  HF_TRY(const Authority authority, Authority::load(files.ca_certificate, files.ca_key));
  HF_TRY(const std::string current, authority_id(authority.certificates()));
  if (current != record.authority) {
    return fail(
        Code::refused, "invitation.authority", "",
        "the certificate authority was replaced after this invitation was issued; ask the trustee for a new one");
  }
  InvitationOutcome out;
  HF_TRY(out.certificate, authority.certify(tls_key, wish));
  return out;
}

/// Passes if the invitation was used with these very keys.
Result<void> require_same_keys(const InvitationOutcome& outcome, const std::string& signing_key, ByteView tls_key) {
  if (outcome.is_cancelled()) {
    return fail(Code::refused, "invitation.cancelled", "",
                "the trustee cancelled this invitation, or replaced it with a newer one");
  }
  HF_TRY(const CertificateFacts facts, read_certificate(outcome.certificate));
  if (facts.public_key == tls_key && outcome.signing_key == signing_key) return {};
  return fail(Code::conflict, "invitation.used", "",
              fmt::format("this invitation was used at {}, with the fingerprint {}; if that was not you, tell the "
                          "trustee at once",
                          to_rfc3339(outcome.at), outcome.fingerprint));
}

/// Also runs for a repeated request, which completes what a crash interrupted. It never undoes a later enrolment.
Result<void> publish(const std::string& parties, const InvitationFolder& folder, const InvitationRecord& record,
                     const InvitationOutcome& outcome) {
  HF_TRY(const std::vector<InvitationRecord> all, folder.list());
  const auto is_later = [&record](const InvitationRecord& other) {
    return other.invitee.profile() == record.invitee.profile() && other.created > record.created && other.outcome &&
           !other.outcome->is_cancelled();
  };
  if (std::ranges::any_of(all, is_later)) return {};
  HF_CHECK(make_private_directory(parties));
  const std::string base = parties + "/" + record.invitee.profile();
  if (record.invitee.signs) HF_CHECK(write_file(base + ".vkey", outcome.signing_key + "\n"));
  return write_file(base + ".crt", outcome.certificate);
}

}  // namespace

Result<Enrolled> enrol(const server::EnrolmentConfig& files, std::string_view trust_domain,
                       const EnrolmentRequest& request, UnixMillis now, const Admission& admit) {
  const InvitationFolder folder(files.invitations);
  HF_TRY(InvitationRecord record, find_unexpired(folder, request.secret, now));
  const Caller caller{Caller::Kind::party, record.invitee.party, record.invitee.is_gateway};
  // The certificate dates from the invitation, so a revocation of the party also covers the invitations made before it.
  CertificateWish wish = wish_of(caller, trust_domain, record.days);
  wish.not_before = record.created - record.created % 1000;
  HF_CHECK(admit(caller, *wish.not_before));
  HF_TRY(const Bytes tls_key, read_signing_request(request.signing_request));
  HF_CHECK(check_signing_key(record, request));
  const std::string signing_key = request.signing_key ? request.signing_key->text() : "";
  if (!record.outcome) {
    HF_TRY(InvitationOutcome outcome, issue_for(files, record, wish, tls_key));
    outcome.at = now;
    outcome.signing_key = signing_key;
    outcome.fingerprint =
        request.signing_key ? fingerprint(*request.signing_key) : fingerprint(record.authority, tls_key);
    HF_TRY(const bool is_first, folder.close(record.id, outcome));
    if (!is_first) return enrol(files, trust_domain, request, now, admit);  // another process closed it just now
    record.outcome = std::move(outcome);
  }
  HF_CHECK(require_same_keys(*record.outcome, signing_key, tls_key));
  HF_CHECK(publish(files.parties, folder, record, *record.outcome));
  return Enrolled{record.invitee, record.outcome->certificate, record.outcome->fingerprint};
}

Result<std::string> extend_locally(const server::Config& config, std::string_view certificate) {
  if (!config.enrolment) return fail(Code::refused, "enrolment.off", "", "holdfast.yaml has no 'enrolment' section");
  HF_TRY(const Authority authority, Authority::load(config.enrolment->ca_certificate, config.enrolment->ca_key));
  return authority.extend(certificate);
}

bool is_renewable(const server::Config& config, std::string_view certificate) {
  if (!config.enrolment) return false;
  const server::EnrolmentConfig& files = *config.enrolment;
  return ::access(files.ca_key.c_str(), R_OK) == 0 && require_private(files.ca_key) &&
         is_own_certificate(certificate, read_file(files.ca_certificate).value_or(""));
}

}  // namespace holdfast::pki
