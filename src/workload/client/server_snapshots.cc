#include "workload/client/server_snapshots.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "base/gateway_proof.h"
#include "base/hash.h"
#include "base/json_access.h"
#include "workload/client/responses.h"
#include "workload/filter/chunker.h"

namespace holdfast::cli {
namespace {

constexpr std::size_t kSnapshotBatchBytes = 4U << 20, kSnapshotBatchPieces = 256;

/// The server reads a whole image before it reuses it.
fetch::HttpOptions with_long_timeout(fetch::HttpOptions http) {
  http.timeout = std::chrono::minutes(10);
  return http;
}

}  // namespace

ServerSnapshots::ServerSnapshots(fetch::HttpOptions http, std::string url, std::string proof,
                                 const std::atomic<std::uint64_t>& instance)
    : url_(std::move(url)),
      proof_(std::move(proof)),
      instance_(instance),
      client_(with_long_timeout(std::move(http))) {}

Result<fetch::Response> ServerSnapshots::call(const char* method, const std::string& path, Bytes body,
                                              const char* media_type) {
  fetch::Request request{method, url_ + path, {{std::string(kGatewayProofField), proof_}}, std::move(body)};
  if (request.method == "POST") request.headers.emplace_back("Content-Type", media_type);
  const std::lock_guard lock(mutex_);
  HF_TRY(fetch::Response response, client_.send(request));
  if (!response.ok()) return tl::unexpected<Error>(error_of(response));
  return response;
}

Result<boost::json::value> ServerSnapshots::post(const std::string& path, const boost::json::object& body) {
  return parse_response(call("POST", path, boost::json::serialize(body), "application/json"));
}

Result<std::vector<workload::SnapshotInfo>> ServerSnapshots::list() {
  std::vector<workload::SnapshotInfo> out;
  const auto listed = parse_response(call("GET", "/snapshots"));
  // A server of an earlier release lacks the route.
  if (!listed && listed.error().slug == "request.path") return out;
  HF_CHECK(listed);
  for (const boost::json::value& each : json_items(*listed, "snapshots")) {
    workload::SnapshotInfo& info = out.emplace_back();
    info.id = json_number(each, "snapshot");
    info.at = from_rfc3339(json_string(each, "at")).value_or(0);
    info.machine = json_text(each, "machine");
    info.version = static_cast<std::uint32_t>(json_number(each, "version"));
    info.is_final = json_member(each, "final") == true;
    info.is_restored = json_member(each, "restored") == true;
    info.is_machine_running = std::ranges::any_of(json_items(*listed, "machines"), [&](const auto& running) {
      return json_text(running, "machine") == info.machine;
    });
    for (const boost::json::value& part : json_items(each, "parts")) {
      if (part.is_string()) info.parts.emplace_back(part.get_string());
    }
  }
  if (!out.empty() || json_number(*listed, "logged") == 0) return out;
  return fail(Code::not_found, "workload.snapshot.expired", "",
              "this workload had snapshots, but the store has none: they have expired, or are newer than its backup. "
              "To start without them, pass --restore none");
}

Result<void> ServerSnapshots::read(std::uint64_t snapshot, const std::string& part, const workload::ByteSink& sink) {
  std::string from = "0";
  do {
    HF_TRY(const fetch::Response page,
           call("GET", fmt::format("/snapshots/{}?part={}&from={}", snapshot, percent_encode(part), from)));
    HF_CHECK(sink(page.body));
    from = page.header("holdfast-next");
  } while (from != "0");
  return {};
}

Result<boost::json::array> ServerSnapshots::send_batch(Upload& upload, const std::string& query, Bytes body) {
  const std::string path = fmt::format("{}/pieces?batch={}{}", upload.path, upload.batches, query);
  HF_TRY(const auto response, parse_response(call("POST", path, std::move(body))));
  if (json_items(response, "needed").empty()) ++upload.batches;
  return json_items(response, "needed");
}

Result<void> ServerSnapshots::send_pieces(Upload& upload, const std::string& query, const std::vector<Bytes>& pieces) {
  std::vector<Hash> digests;
  digests.reserve(pieces.size());
  for (const Bytes& piece : pieces) digests.push_back(sha256(piece));
  boost::json::array needed;
  // The first round has only the digests.
  for (int round = 0; round < 2; ++round) {
    Bytes body;
    for (std::size_t i = 0, next = 0; i < pieces.size(); ++i) {
      const bool is_needed = next < needed.size() && needed[next] == boost::json::value(i);
      next += is_needed ? 1 : 0;
      body += digests[i].view();
      put_sized(body, is_needed ? ByteView(pieces[i]) : ByteView());
    }
    HF_TRY(needed, send_batch(upload, query, std::move(body)));
    if (needed.empty()) return {};
  }
  return fail(Code::conflict, "workload.snapshot.interrupted", "", "the server did not keep the pieces that it needed");
}

Result<void> ServerSnapshots::send_part(Upload& upload, const workload::SnapshotPart& part) {
  const std::string query = "&part=" + percent_encode(part.name);
  if (part.is_constant) {
    HF_TRY(const boost::json::array needed, send_batch(upload, query + "&reuse=true", {}));
    if (needed.empty()) return {};
  }
  std::vector<Bytes> pieces;
  std::size_t bytes = 0;
  workload::Chunker chunker([&](Bytes piece) -> Result<void> {
    bytes += pieces.emplace_back(std::move(piece)).size();
    if (bytes < kSnapshotBatchBytes && pieces.size() < kSnapshotBatchPieces) return {};
    bytes = 0;
    return send_pieces(upload, query, std::exchange(pieces, {}));
  });
  HF_CHECK(part.write([&chunker](ByteView written) { return chunker.write(written); }));
  HF_CHECK(chunker.finish());
  return send_pieces(upload, query, pieces);
}

Result<std::uint64_t> ServerSnapshots::save(const std::vector<workload::SnapshotPart>& parts, bool is_final) {
  Upload upload{fmt::format("/instances/{}", instance_.load())};
  const auto report = [&](const char* result) {
    return post(upload.path + "/snapshots", {{"result", result}, {"batches", upload.batches}});
  };
  const auto send_all = [&]() -> Result<std::uint64_t> {
    HF_CHECK(send_batch(upload, "", {}));
    for (const workload::SnapshotPart& part : parts) HF_CHECK(send_part(upload, part));
    HF_TRY(const auto response, report(is_final ? "final" : "saved"));
    return json_number(response, "receipt");
  };
  Result<std::uint64_t> saved = send_all();
  if (!saved && !report("failed")) saved.error().what += ". This failure could not be logged";
  return saved;
}

Result<void> ServerSnapshots::log_restored(std::uint64_t snapshot) {
  HF_CHECK(
      post(fmt::format("/instances/{}/snapshots", instance_.load()), {{"result", "restored"}, {"snapshot", snapshot}}));
  return {};
}

Result<bool> ServerSnapshots::is_deletion_asked(std::uint64_t snapshot) {
  HF_TRY(const auto response, post(fmt::format("/snapshots/{}/deletion", snapshot), {{"step", "look"}}));
  return json_member(response, "asked") == true;
}

Result<void> ServerSnapshots::report_deleted(std::uint64_t snapshot) {
  HF_CHECK(post(fmt::format("/snapshots/{}/deletion", snapshot), {{"step", "done"}}));
  return {};
}

}  // namespace holdfast::cli
