#include "workload/client/server_snapshots.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <map>
#include <set>
#include <thread>

#include "base/hash.h"
#include "base/json_access.h"
#include "workload/client/responses.h"

namespace holdfast::workload {
namespace {

constexpr std::size_t kSnapshotBatchBytes = 4U << 20, kSnapshotBatchPieces = 256,
                      kDigestBatchBytes = 4096 * Hash::kSize;
constexpr int kInstanceTriesMax = 20;

/// The server reads a whole image before it reuses it.
fetch::HttpOptions with_long_timeout(fetch::HttpOptions http) {
  http.timeout = std::chrono::minutes(10);
  return http;
}

const char* word_for(SnapshotResult result) {
  switch (result) {
    case SnapshotResult::saved:
      return "saved";
    case SnapshotResult::final:
      return "final";
    case SnapshotResult::marked:
      return "marked";
    case SnapshotResult::failed:
      break;
  }
  return "failed";
}

}  // namespace

ServerSnapshots::ServerSnapshots(fetch::HttpOptions http, std::string url, const std::atomic<std::uint64_t>& instance)
    : url_(std::move(url)), instance_(instance), client_(with_long_timeout(std::move(http))) {}

Result<fetch::Response> ServerSnapshots::call(const char* method, const std::string& path, Bytes body,
                                              const char* media_type) {
  fetch::Request request{method, url_ + path, {}, std::move(body)};
  if (request.method == "POST") request.headers.emplace_back("Content-Type", media_type);
  const std::lock_guard lock(mutex_);
  HF_TRY(fetch::Response response, client_.send(request));
  if (!response.ok()) return tl::unexpected<Error>(error_of(response));
  return response;
}

Result<boost::json::value> ServerSnapshots::post(const std::string& path, const boost::json::object& body) {
  return parse_response(call("POST", path, boost::json::serialize(body), "application/json"));
}

Result<std::vector<SnapshotInfo>> ServerSnapshots::list() {
  std::vector<SnapshotInfo> out;
  const auto listed = parse_response(call("GET", "/snapshots"));
  // A server of an earlier release lacks the route.
  if (!listed && listed.error().slug == "request.path") return out;
  HF_CHECK(listed);
  for (const boost::json::value& each : json_items(*listed, "snapshots")) {
    SnapshotInfo& info = out.emplace_back();
    info.id = json_number(each, "snapshot");
    info.at = from_rfc3339(json_string(each, "at")).value_or(0);
    info.machine = json_text(each, "machine");
    info.version = static_cast<std::uint32_t>(json_number(each, "version"));
    info.is_final = json_member(each, "final") == true;
    info.is_marked = json_member(each, "marked") == true;
    info.size_bytes = json_number(each, "size_bytes");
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

Result<void> ServerSnapshots::read(std::uint64_t snapshot, const std::string& part, const ByteSink& sink,
                                   PieceRange range) {
  const std::string to = range.to == 0 ? "" : fmt::format("&to={}", range.to);
  std::string from = std::to_string(range.from);
  do {
    HF_TRY(const fetch::Response page,
           call("GET", fmt::format("/snapshots/{}?part={}&from={}{}", snapshot, percent_encode(part), from, to)));
    HF_CHECK(sink(page.body));
    from = page.header("holdfast-next");
  } while (from != "0");
  return {};
}

/// An upgrade replaces the instance, and the snapshot continues under the new one.
Result<boost::json::value> ServerSnapshots::post_as_instance(const std::string& path, const Bytes& body,
                                                             const char* media_type) {
  for (int tries = 1;; ++tries) {
    const auto response = call("POST", fmt::format("/instances/{}{}", instance_.load(), path), body, media_type);
    if (response || !response.error().slug.starts_with("workload.instance.") || tries == kInstanceTriesMax)
      return parse_response(response);
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

Result<std::uint64_t> ServerSnapshots::report(const boost::json::object& body) {
  HF_TRY(const auto response, post_as_instance("/snapshots", boost::json::serialize(body), "application/json"));
  return json_number(response, "receipt");
}

class ServerSnapshots::Upload final : public SnapshotWriter {
 public:
  Upload(ServerSnapshots& store, ByteSink on_piece) : store_(store), on_piece_(std::move(on_piece)) {}

  /// Sends the digests, and the bytes of the `pieces` at the positions `filled`. Returns the positions that the server
  /// needs.
  Result<std::set<std::size_t>> send(const std::string& query, ByteView digests,
                                     const std::set<std::size_t>& filled = {}, const std::vector<Bytes>& pieces = {}) {
    Bytes body;
    for (std::size_t i = 0; i < digests.size() / Hash::kSize; ++i) {
      body += digests.substr(i * Hash::kSize, Hash::kSize);
      put_sized(body, filled.contains(i) ? ByteView(pieces[i]) : ByteView());
    }
    const std::lock_guard lock(sending_);
    auto response =
        store_.post_as_instance(fmt::format("/pieces?batch={}{}", batches_, query), body, "application/octet-stream");
    if (!response && response.error().slug == "request.query")
      response.error().what += ". Upgrade the server before its gateways";
    HF_CHECK(response);
    std::set<std::size_t> needed;
    for (const boost::json::value& each : json_items(*response, "needed"))
      needed.insert(each.is_int64() ? static_cast<std::size_t>(each.get_int64()) : 0);
    if (needed.empty()) ++batches_;
    return needed;
  }

  Result<void> stage(const std::string& part, Bytes piece, Bytes& digests) override {
    std::unique_lock lock(mutex_);
    HF_CHECK(on_piece_(piece));
    Waiting& waiting = waiting_[part];
    lock.unlock();
    const Hash digest = sha256(piece);
    digests += digest.view();
    waiting.digests += digest.view();
    waiting.bytes += waiting.pieces.emplace_back(std::move(piece)).size();
    return waiting.bytes < kSnapshotBatchBytes && waiting.pieces.size() < kSnapshotBatchPieces
               ? Result<void>()
               : flush(part, std::exchange(waiting, {}));
  }

  Result<std::vector<bool>> find_missing(const std::string& part, ByteView digests) override {
    std::vector<bool> out;
    for (std::size_t at = 0; at < digests.size(); at += kDigestBatchBytes) {
      const ByteView batch = digests.substr(at, kDigestBatchBytes);
      const auto digest_at = [batch](std::size_t i) {
        return batch.substr(std::min(i * Hash::kSize, batch.size()), Hash::kSize);
      };
      HF_TRY(const auto needed, send(query_of(part, "stage"), batch));
      // The server names only the first position of a repeated digest.
      std::set<ByteView> missing;
      for (const std::size_t i : needed) missing.insert(digest_at(i));
      for (std::size_t i = 0; i < batch.size() / Hash::kSize; ++i) out.push_back(missing.contains(digest_at(i)));
    }
    return out;
  }

  Result<void> set_part(const std::string& part, Bytes digests) override {
    std::unique_lock lock(mutex_);
    parts_[part] = std::move(digests);
    const Waiting waiting = std::exchange(waiting_[part], {});
    lock.unlock();
    return flush(part, waiting);
  }

  Result<bool> reuse(const std::string& part) override {
    HF_TRY(const auto needed, send(query_of(part, "reuse"), {}));
    return needed.empty();
  }

  Result<std::uint64_t> end(SnapshotResult outcome, const Hash& release) override {
    const char* const result = word_for(outcome);
    // A server of 0.5.0 refuses `serving`, and must still log a failure.
    if (outcome == SnapshotResult::failed) return store_.report({{"result", result}, {"batches", batches_}});
    for (const auto& [part, digests] : parts_) {
      for (std::size_t at = 0; at < digests.size(); at += kDigestBatchBytes)
        HF_CHECK(
            require_accepted(send("&part=" + percent_encode(part), ByteView(digests).substr(at, kDigestBatchBytes))));
    }
    return store_.report({{"result", result}, {"batches", batches_}, {"serving", to_hex(release.view())}});
  }

 private:
  static std::string query_of(const std::string& part, const char* flag) {
    return fmt::format("&part={}&{}=true", percent_encode(part), flag);
  }

  static Result<void> require_accepted(const Result<std::set<std::size_t>>& needed) {
    HF_CHECK(needed);
    if (needed->empty()) return {};
    return fail(Code::conflict, "workload.snapshot.interrupted", "",
                "the server did not keep the pieces that it needed");
  }

  struct Waiting {
    std::vector<Bytes> pieces;
    Bytes digests;
    std::size_t bytes = 0;
  };

  Result<void> flush(const std::string& part, const Waiting& waiting) {
    HF_TRY(const auto needed, send(query_of(part, "stage"), waiting.digests));
    if (needed.empty()) return {};
    return require_accepted(send(query_of(part, "stage"), waiting.digests, needed, waiting.pieces));
  }

  ServerSnapshots& store_;
  std::mutex sending_;  ///< guards batches_, because the server takes them in order
  std::uint64_t batches_ = 0;
  std::mutex mutex_;  ///< guards the rest, but not the values of waiting_, each of which one thread uses
  ByteSink on_piece_;
  std::map<std::string, Bytes> parts_;
  std::map<std::string, Waiting> waiting_;  ///< by part
};

Result<std::unique_ptr<SnapshotWriter>> ServerSnapshots::begin(ByteSink on_piece, bool is_urgent) {
  auto out = std::make_unique<Upload>(*this, std::move(on_piece));
  HF_CHECK(out->send(is_urgent ? "&reuse=true" : "", {}));
  return out;
}

Result<std::uint64_t> ServerSnapshots::log_restored(std::uint64_t snapshot) {
  return report({{"result", "restored"}, {"snapshot", snapshot}});
}

Result<std::uint64_t> ServerSnapshots::log_load(const std::string& machine, const Hash& digest) {
  HF_TRY(const auto response,
         post("/accesses", {{"operation", "load"}, {"machine", machine}, {"digest", to_hex(digest.view())}}));
  return json_number(response, "receipt");
}

Result<void> ServerSnapshots::log_tested(const SnapshotTest& test) {
  boost::json::object body{{"result", "tested"},
                           {"snapshot", test.snapshot},
                           {"test", test.result},
                           {"untested", boost::json::value_from(test.untested)}};
  if (test.is_proven) body["proven"] = 1;
  Result<std::uint64_t> logged = report(body);
  // A server of 0.6.0 refuses that member.
  if (!logged && logged.error().code == Code::invalid && body.erase("proven") > 0) logged = report(body);
  HF_CHECK(logged);
  return {};
}

Result<std::uint64_t> ServerSnapshots::replaced_at(const std::string& machine) {
  const auto listed = parse_response(call("GET", "/snapshots"));
  if (!listed && listed.error().slug == "request.path") return 0;
  HF_CHECK(listed);
  return json_number(json_member(*listed, "replaced"), machine);
}

Result<bool> ServerSnapshots::is_deletion_asked(std::uint64_t snapshot) {
  HF_TRY(const auto response, post(fmt::format("/snapshots/{}/deletion", snapshot), {{"step", "look"}}));
  return json_member(response, "asked") == true;
}

Result<void> ServerSnapshots::report_deleted(std::uint64_t snapshot) {
  HF_CHECK(post(fmt::format("/snapshots/{}/deletion", snapshot), {{"step", "done"}}));
  return {};
}

}  // namespace holdfast::workload
