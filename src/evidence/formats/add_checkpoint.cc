#include "evidence/formats/add_checkpoint.h"

#include <charconv>

namespace holdfast::evidence {
namespace {

constexpr std::string_view kOld = "old ";

std::unexpected<Error> malformed_request(std::string_view what) {
  return fail(Code::invalid, "witness.request.malformed", "", std::string(what));
}

}  // namespace

std::string AddCheckpoint::encode() const {
  std::string out(kOld);
  out += std::to_string(old_size) + '\n';
  for (const Hash& hash : proof) out += to_base64(hash.view()) + '\n';
  return out + '\n' + checkpoint;
}

Result<AddCheckpoint> AddCheckpoint::parse(std::string_view body) {
  const std::size_t blank = body.find("\n\n");
  if (blank == std::string_view::npos) return malformed_request("expected an empty line before the checkpoint");
  std::string_view head = body.substr(0, blank + 1);
  AddCheckpoint out;
  out.checkpoint = body.substr(blank + 2);
  if (!head.starts_with(kOld)) return malformed_request("the first line must be 'old' and a size");
  head.remove_prefix(kOld.size());
  if (std::from_chars(head.data(), head.data() + head.size(), out.old_size).ec != std::errc{}) {
    return malformed_request("the old size must be a decimal number below 2^64");
  }
  head.remove_prefix(head.find('\n') + 1);
  while (!head.empty()) {
    const std::size_t end = head.find('\n');
    const auto raw = from_base64(head.substr(0, end));
    const auto hash = raw ? Hash::from(*raw) : std::nullopt;
    if (!hash) return malformed_request("each line of the proof must be a hash in base64");
    if (out.proof.size() == kHashesMax) return malformed_request("a proof can have at most 63 hashes");
    out.proof.push_back(*hash);
    head.remove_prefix(end + 1);
  }
  // One spelling only: leading zeros and stray bits of base64 show here.
  if (out.encode() != body) return malformed_request("the request is not in canonical form");
  return out;
}

}  // namespace holdfast::evidence
