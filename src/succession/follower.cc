#include "succession/follower.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>
#include <sstream>

#include "agreement/signing/succession.h"
#include "audit/verify/lineage.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/secret.h"
#include "workdir/certificate_keeper.h"
#include "workdir/pki/following.h"
#include "workdir/pki/signing_request.h"

namespace holdfast::succession {
namespace {

constexpr int kHandoversFollowedMax = 8;

/// Each command waits for this, also while the server is unreachable.
fetch::HttpOptions impatient_http() {
  fetch::HttpOptions out;
  out.connect_timeout = std::chrono::seconds(2);
  out.timeout = std::chrono::seconds(5);
  out.body_bytes_max = kNoteBytesMax;
  out.attempts = 1;
  return out;
}

/// It exists only during a move. Its name depends on the server, so a leftover cannot apply to the successor.
std::string former_authority_file(const WorkDir& dir, const std::string& server) {
  return dir.path() + "/tls/former-" + to_hex(sha256(server).view()).substr(0, 16) + ".crt";
}

fetch::HttpOptions unverified_http() {
  fetch::HttpOptions out = impatient_http();
  out.verifies_server = false;
  return out;
}

Result<std::string> body_of_success(Result<fetch::Response> response) {
  HF_CHECK(response);
  if (!response->ok()) return std::unexpected(error_of(*response));
  return std::move(response->body);
}

std::unexpected<Error> unproven_successor(const std::string& why) {
  return fail(Code::refused, "handover.unproven", "", why);
}

Result<ledger::Lineage> lineage_since(const std::string& trusted, const std::string& server,
                                      const fetch::HttpOptions& http) {
  HF_TRY(const auto source, verify::Source::open(server + "/log", http));
  ledger::Lineage out = verify::read_lineage(*source, trusted);
  if (!out.plan()) return unproven_successor("the version that this profile trusts cannot be read");
  return out;
}

bool is_signed_by_all(const Note& note, std::span<const VerifierKey> keys) {
  const auto signers = note.verify(keys);
  return signers && signers->size() == keys.size();
}

/// The parties' signatures lead from `trusted` to another trustee, and that trustee has signed the announcement.
Result<void> check_announcement(const std::string& trusted, const agreement::Plan& newest, const Note& note,
                                const pki::Announcement& announced) {
  ledger::Lineage known;
  HF_CHECK(known.follow(trusted));
  if (!agreement::is_succession(*known.plan(), newest))
    return unproven_successor("the parties have signed no version that names a successor");
  const std::optional<VerifierKey>& key = newest.parties[newest.trustee()].key;
  if (key && is_signed_by_all(note, std::span(&*key, 1)) && newest.log && newest.log->text() == announced.log_key)
    return {};
  return unproven_successor("the trustee that the parties have named did not sign this address and authority");
}

}  // namespace

Result<void> announce_successor(const SuccessorDir& own, const std::string& address,
                                const std::vector<std::string>& admitted, const SigningKey& key) {
  if (!own.config.enrolment)
    return fail(Code::refused, "enrolment.off", "", "holdfast.yaml has no 'enrolment' section");
  HF_TRY(const std::string authority, read_file(own.config.enrolment->ca_certificate));
  const std::string url = address.substr(0, address.find_last_not_of('/') + 1);
  HF_TRY(Note note, Note::create(pki::Announcement{url, authority, own.log_key.text(), admitted}.text()));
  note.sign(key);
  return write_file(pki::announcement_file(own.config), note.encode());
}

Follower::Follower(WorkDir dir, Profile profile)
    : dir_(std::move(dir)), profile_(std::move(profile)), unverified_(unverified_http()) {}

Result<std::string> Follower::trusted_version(const std::string& server, const fetch::HttpOptions& http,
                                              bool may_trust_server) const {
  if (auto known = read_file(known_version_file(dir_), kNoteBytesMax); known || known.error().code != Code::not_found)
    return known;
  std::vector<VerifierKey> signers;
  std::istringstream lines(read_file(dir_.first_signers()).value_or(""));
  for (std::string line; lines >> line;) {
    HF_TRY(signers.emplace_back(), VerifierKey::parse(line));
  }
  if (signers.empty() && !may_trust_server)
    return unproven_successor("this profile has not seen the agreement, so it has no keys to check a successor with");
  fetch::HttpClient client(http);
  HF_TRY(const std::string paths, body_of_success(client.get(server + "/log/lineage")));
  HF_TRY(std::string first, body_of_success(client.get(server + "/log/" + paths.substr(0, paths.find('\n')))));
  HF_TRY(const Note note, Note::parse(first));
  if (!is_signed_by_all(note, signers))
    return unproven_successor("the first agreement is not the one that this profile has signed");
  return first;
}

Result<void> Follower::prepare() const {
  namespace fs = std::filesystem;
  std::error_code absent, unknown;
  const std::string file = known_version_file(dir_);
  const fs::file_time_type prepared = fs::last_write_time(file, absent);
  const bool is_fresh = !absent && prepared > fs::last_write_time(dir_.client_certificate(profile_.name), unknown) &&
                        fs::file_time_type::clock::now() < prepared + std::chrono::days(1);
  if (is_fresh || ::access(fs::path(file).parent_path().c_str(), W_OK) != 0) return {};
  fetch::HttpOptions http = impatient_http();
  http.ca_file = dir_.authority_certificate();
  http.cert_file = dir_.client_certificate(profile_.name);
  http.key_file = dir_.client_key(profile_.name);
  HF_CHECK(body_of_success(fetch::HttpClient(http).get(profile_.server + "/v1/agreement")));
  HF_TRY(const std::string trusted, trusted_version(profile_.server, http, true));
  HF_TRY(const ledger::Lineage lineage, lineage_since(trusted, profile_.server, http));
  return replace_as_folder_owner(file, lineage.document());
}

std::string Follower::claimed_successor() {
  // A signed version does not show that the old server has stopped, so only that server's word counts.
  fetch::HttpOptions http = impatient_http();
  const std::string former = former_authority_file(dir_, profile_.server);
  http.ca_file = ::access(former.c_str(), F_OK) == 0 ? former : dir_.authority_certificate();
  const auto body = body_of_success(fetch::HttpClient(std::move(http)).get(profile_.server + pki::kAnnouncementPath));
  return !body && body.error().slug == "handover.moved" ? body.error().where : "";
}

Result<std::string> Follower::request_certificate(const std::string& server, const fetch::HttpOptions& http,
                                                  const agreement::Plan& plan, const KeyLoader& load_key) {
  HF_TRY(const std::string present, read_file(dir_.client_certificate(profile_.name)));
  HF_TRY(const CertificateFacts facts, read_certificate(present));
  const auto party = plan.find_party(profile_.name);
  const std::optional<VerifierKey> agreed = party ? plan.parties[*party].key : std::nullopt;
  HF_TRY(const std::string key_file, profile_signing_key(dir_));
  // Only `enrol` makes a TLS key that the old trustee has never had.
  const bool is_own_key = dir_.client_key(profile_.name) == dir_.enrolled_key(profile_.name);
  if (agreed && is_own_key && !key_file.empty() &&
      !pki::is_endorsement(profile_.endorsement, *agreed, facts.public_key)) {
    if (const auto key = load_key(key_file)) profile_.endorsement = pki::endorse_tls_key(*key, facts.public_key);
  }
  HF_TRY(std::string tls_key, read_file(dir_.client_key(profile_.name)));
  const Result<std::string> request = pki::make_signing_request(tls_key);
  wipe(tls_key);
  HF_CHECK(request);
  const boost::json::object members{
      {"certificate", present}, {"signing-request", *request}, {"endorsement", profile_.endorsement}};
  return body_of_success(fetch::HttpClient(http).send(
      {"POST", server + pki::kFollowingPath, {{"Content-Type", "application/json"}}, boost::json::serialize(members)}));
}

Result<std::string> Follower::follow(std::string address, const KeyLoader& load_key) {
  const std::string certificate_file = dir_.client_certificate(profile_.name);
  if (::access((dir_.path() + "/clients").c_str(), W_OK) != 0)
    return fail(Code::unavailable, "file.io", dir_.path(),
                "this profile is read-only; run 'holdfast key renew' on a copy, and put that in its place");
  Result<std::string> shown = unproven_successor("the successor's address must begin with https://");
  for (int hops = 0; hops < kHandoversFollowedMax && address.starts_with("https://"); ++hops) {
    shown =
        body_of_success(unverified_.get(address.substr(0, address.find_last_not_of('/') + 1) + pki::kAnnouncementPath));
    address = !shown && shown.error().slug == "handover.moved" ? shown.error().where : "";
  }
  HF_CHECK(shown);
  if (shown->empty()) return unproven_successor("the successor has not finished its takeover, or has no enrolment");
  HF_TRY(const Note note, Note::parse(*shown));
  HF_TRY(const pki::Announcement announced, pki::Announcement::parse(note.text));
  if (announced.address == profile_.server) return unproven_successor("this profile calls that server already");
  fetch::HttpOptions http = impatient_http();
  const auto authority = std::make_shared<TlsCredentials>();
  authority->authority = announced.authority;
  http.credentials = [authority] { return std::shared_ptr<const TlsCredentials>(authority); };
  HF_TRY(const std::string trusted, trusted_version(announced.address, http, false));
  HF_TRY(const ledger::Lineage lineage, lineage_since(trusted, announced.address, http));
  HF_CHECK(check_announcement(trusted, *lineage.plan(), note, announced));

  HF_TRY(const std::string present, read_file(certificate_file));
  // The certificate and the address come last, so that an interrupted move continues here.
  if (!pki::is_issued_by(present, announced.authority)) {
    HF_TRY(const CertificateFacts facts, read_certificate(present));
    HF_TRY(const std::string response, request_certificate(announced.address, http, *lineage.plan(), load_key));
    HF_TRY(const IssuedCertificate issued, read_issued(response, facts.public_key, ""));
    if (::access(former_authority_file(dir_, profile_.server).c_str(), F_OK) != 0)
      HF_CHECK(replace_as_folder_owner(former_authority_file(dir_, profile_.server),
                                       read_file(dir_.authority_certificate()).value_or("")));
    HF_CHECK(replace_as_folder_owner(dir_.log_verifier_key(), announced.log_key + "\n"));
    HF_CHECK(replace_as_folder_owner(dir_.authority_certificate(), issued.authority));
    HF_CHECK(replace_as_folder_owner(certificate_file, issued.certificate));
  }
  const std::string former = former_authority_file(dir_, profile_.server);
  profile_.server = announced.address;
  HF_CHECK(replace_as_folder_owner(dir_.profile(), profile_text(profile_)));
  ::unlink(former.c_str());
  return announced.address;
}

}  // namespace holdfast::succession
