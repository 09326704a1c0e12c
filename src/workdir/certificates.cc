#include "workdir/certificates.h"

#include <fmt/format.h>

#include <algorithm>

#include "agreement/syntax/findings.h"
#include "agreement/syntax/spelling.h"
#include "base/hash.h"
#include "vault/vault.h"
#include "workdir/serial.h"

namespace holdfast {
namespace {

constexpr std::size_t kTrustDomainBytesMax = 255;  ///< SPIFFE ID §2.1
constexpr std::size_t kProfileBytesMax = 200;      ///< a file's name has 255, and the files get endings

}  // namespace

Result<void> check_party(std::string_view name) {
  if (agreement::is_name(name)) return {};
  return fail(Code::invalid, "certificate.party", "",
              "invalid party name " + agreement::quoted(name) +
                  ": use a letter followed by letters, digits, '-' or '_', at most 64 characters in all");
}

Result<void> check_subject(std::string_view id) {
  const bool control = std::any_of(id.begin(), id.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; });
  if (!id.empty() && id.size() <= vault::kSubjectIdBytesMax && is_utf8(id) && !control) return {};
  return fail(Code::invalid, "certificate.subject", "",
              fmt::format("a subject's id must be 1 to {} bytes of UTF-8, without control characters",
                          vault::kSubjectIdBytesMax));
}

Result<void> check_trust_domain(std::string_view name) {
  if (!name.empty() && name.size() <= kTrustDomainBytesMax &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") == std::string_view::npos) {
    return {};
  }
  return fail(Code::invalid, "certificate.trust-domain", std::string(name),
              "a trust domain must be 1 to 255 lower-case letters, digits, '.', '-' or '_'");
}

std::string subject_profile(std::string_view subject_id) {
  std::string encoded = percent_encode(subject_id);
  if (encoded.size() > kProfileBytesMax) encoded = to_hex(sha256(subject_id).view());
  return "subject-" + encoded;
}

std::string certificate_option(std::string_view profile) {
  for (const std::string_view prefix : {"subject-", "gateway-"}) {
    if (!profile.starts_with(prefix)) continue;
    return fmt::format("--{} {}", prefix.substr(0, prefix.size() - 1), profile.substr(prefix.size()));
  }
  return fmt::format("--party {}", agreement::is_name(profile) ? profile : "NAME");
}

Result<std::string> read_serial(std::string_view pem) {
  HF_TRY(CertificateFacts facts, read_certificate(pem));
  return std::move(facts.serial);
}

}  // namespace holdfast
