#include "workdir/issued_certificate.h"

#include "base/json_strict.h"
#include "workdir/pki/certificates.h"

namespace holdfast {

Result<IssuedCertificate> read_issued(std::string_view body, ByteView public_key, std::string_view authority) {
  StrictMembers members(body);
  IssuedCertificate out{members.text("certificate"),
                        members.has("authority") ? members.text("authority") : std::string(authority)};
  const auto facts = pki::read_certificate(out.certificate);
  if (!facts || facts->public_key != public_key || !pki::is_issued_by(out.certificate, out.authority)) {
    return fail(Code::corrupt, "cli.answer", "",
                "the response has no valid certificate for this key; is this a Holdfast server?");
  }
  out.not_after = facts->not_after;
  return out;
}

}  // namespace holdfast
