#include "succession/witness_query.h"

#include <algorithm>
#include <charconv>

#include "base/hash.h"
#include "evidence/formats/add_checkpoint.h"
#include "evidence/formats/checkpoint.h"
#include "fetch/http_client.h"

namespace holdfast::succession {
namespace {

/// The status is 0 if the witness is unreachable.
fetch::Response call_witness(const WitnessAddress& witness, const std::string& path, std::string body = {}) {
  fetch::HttpOptions http;
  http.timeout = std::chrono::seconds(10);
  const std::string url = witness.url.substr(0, witness.url.find_last_not_of('/') + 1) + path;
  const char* const method = body.empty() ? "GET" : "POST";
  return fetch::HttpClient(http).send({method, url, {}, std::move(body)}).value_or(fetch::Response{});
}

std::string witness_path(const std::string& origin, const char* name) {
  return "/" + to_hex(sha256(origin).view()) + "/" + name;
}

std::optional<std::uint64_t> number_in_body(const fetch::Response& response) {
  std::uint64_t out = 0;
  const auto read = std::from_chars(response.body.data(), response.body.data() + response.body.size(), out);
  return read.ec == std::errc() ? std::optional(out) : std::nullopt;
}

std::optional<std::uint64_t> size_seen_by(const WitnessAddress& witness, const std::string& origin,
                                          const std::string& checkpoint) {
  // C2SP tlog-witness: for a wrong old size, a witness responds with 409 and the size that it has cosigned.
  if (!checkpoint.empty()) {
    const auto response = call_witness(witness, "/add-checkpoint", evidence::AddCheckpoint{0, {}, checkpoint}.encode());
    if (response.ok()) return 0;
    if (response.status == 409) return number_in_body(response);
  }
  // It may have been given the successor's key already.
  const Note last = Note::parse(call_witness(witness, witness_path(origin, "checkpoint")).body).value_or(Note{});
  const auto tree = evidence::Checkpoint::parse(last.text);
  return tree ? std::optional(tree->size) : std::nullopt;
}

}  // namespace

WitnessedSize ask_witnessed_size(const server::Config& config, const WitnessPolicy& policy,
                                 const std::string& checkpoint) {
  WitnessedSize out;
  for (const WitnessPolicy::Witness& witness : policy.witnesses) {
    const auto listed = std::ranges::find(config.witnesses, witness.key, &WitnessAddress::key);
    const auto seen =
        listed == config.witnesses.end() ? std::nullopt : size_seen_by(*listed, config.origin, checkpoint);
    out.has_answered.push_back(seen.has_value());
    out.most = std::max(out.most, seen.value_or(0));
  }
  return out;
}

std::string why_witness_refuses(const WitnessAddress& witness, const std::string& origin, std::uint32_t version,
                                const std::string& probe) {
  const fetch::Response lineage = call_witness(witness, witness_path(origin, "lineage"));
  if (lineage.status == 0) return "is unreachable";
  const auto followed = lineage.ok() ? number_in_body(lineage) : std::nullopt;
  if (followed) {
    const fetch::Response key = call_witness(witness, "/witness.vkey");
    if (key.ok() && key.body != witness.key.text() + "\n") return "is not the one that responds at its address";
    if (*followed < version) return {};
  }
  // C2SP tlog-witness: an unknown key gets 403, and a known one 409 unless the witness has seen nothing yet.
  const auto response = call_witness(witness, "/add-checkpoint", evidence::AddCheckpoint{0, {}, probe}.encode());
  if (response.ok() || response.status == 409) return {};
  return followed ? "already follows another version " + std::to_string(*followed)
                  : "follows no agreement, and does not know the new key";
}

}  // namespace holdfast::succession
