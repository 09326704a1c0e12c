#include <cstdint>

#include "base/bytes.h"
#include "base/caller.h"

/// The URI of a certificate: a caller's name is never empty, is text, and comes from this trust domain alone.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace holdfast;
  const std::string_view in(reinterpret_cast<const char*>(data), size);
  const auto caller = Caller::from_spiffe(in, "example.org");
  if (!caller) {
    HF_ASSERT(caller.error().slug == "caller.unknown");
    return 0;
  }
  HF_ASSERT(caller->kind != Caller::Kind::nobody && !caller->name.empty() && is_utf8(caller->name));
  HF_ASSERT(caller->name.find('\0') == std::string::npos);
  if (caller->kind == Caller::Kind::subject) {  // whoever it is, a new certificate names the same
    const auto again = Caller::from_spiffe(caller->to_spiffe("example.org"), "example.org");
    HF_ASSERT(again ? again->name == caller->name : caller->name.size() > 1400);
  }
  const bool party = caller->kind == Caller::Kind::party;
  const std::string kind = caller->is_gateway ? "gateway" : party ? "party" : "subject";
  HF_ASSERT(in.starts_with("spiffe://example.org/" + kind + "/") && (party || !caller->is_gateway));
  return 0;
}
