#include <cstdint>

#include "workdir/pki/armour.h"
#include "workdir/pki/invitation.h"
#include "workdir/pki/signing_request.h"

/// What strangers send: an invitation, the body of an enrolment, or a signing request.
// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast::pki;
  const std::string_view in(reinterpret_cast<const char*>(data), size);
  HF_ASSERT(from_armour("X", to_armour("X", in)) == in);
  if (const auto invitation = Invitation::parse(in)) HF_ASSERT(Invitation::parse(invitation->encode()).has_value());
  if (const auto request = EnrolmentRequest::parse(in)) {
    HF_ASSERT(EnrolmentRequest::parse(request->encode())->secret == request->secret);
  }
  if (const auto key = read_signing_request(in)) HF_ASSERT(!key->empty());
  return 0;
}
