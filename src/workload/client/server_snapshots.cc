#include "workload/client/server_snapshots.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <map>
#include <set>
#include <thread>

#include "base/hash.h"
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

}  // namespace

ServerSnapshots::ServerSnapshots(fetch::HttpOptions http, std::string url, const std::atomic<std::uint64_t>& instance)
    : url_(std::move(url)), instance_(instance), client_(with_long_timeout(std::move(http))) {}

Result<fetch::Response> ServerSnapshots::call(const char* method, const std::string& path, Bytes body,
                                              const char* media_type) {
  fetch::Request request{method, url_ + path, {}, std::move(body)};
  if (request.method == "POST") request.headers.emplace_back("Content-Type", media_type);
  const std::lock_guard lock(mutex_);
  HF_TRY(fetch::Response response, client_.send(request));
  if (!response.ok()) return std::unexpected<Error>(error_of(response));
  return response;
}

Result<std::vector<SnapshotInfo>> ServerSnapshots::list() {
  HF_TRY(auto listed, decode_response<protocol::SnapshotList>(call("GET", "/snapshots")));
  if (!listed.snapshots.empty() || listed.logged == 0) return std::move(listed.snapshots);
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
Result<fetch::Response> ServerSnapshots::post_as_instance(const std::string& path, const Bytes& body,
                                                          const char* media_type) {
  for (int tries = 1;; ++tries) {
    auto response = call("POST", fmt::format("/instances/{}{}", instance_.load(), path), body, media_type);
    if (response || !response.error().slug.starts_with("workload.instance.") || tries == kInstanceTriesMax)
      return response;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

Result<std::uint64_t> ServerSnapshots::report(const protocol::SnapshotReport& report) {
  const auto response = post_as_instance("/snapshots", protocol::encode(report), "application/json");
  HF_TRY(const auto logged, decode_response<protocol::Logged>(response));
  return logged.receipt;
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
    const auto response =
        store_.post_as_instance(fmt::format("/pieces?batch={}{}", batches_, query), body, "application/octet-stream");
    HF_TRY(const auto reply, decode_response<protocol::NeededPieces>(response));
    if (reply.needed.empty()) ++batches_;
    return std::set(reply.needed.begin(), reply.needed.end());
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
    if (outcome == SnapshotResult::failed) parts_.clear();
    for (const auto& [part, digests] : parts_) {
      for (std::size_t at = 0; at < digests.size(); at += kDigestBatchBytes)
        HF_CHECK(
            require_accepted(send("&part=" + percent_encode(part), ByteView(digests).substr(at, kDigestBatchBytes))));
    }
    return store_.report(protocol::SnapshotEnd{outcome, batches_, release});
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
  return report(protocol::SnapshotRestored{snapshot});
}

Result<std::uint64_t> ServerSnapshots::log_load(const std::string& machine, const Hash& digest) {
  const boost::json::object access{{"operation", "load"}, {"machine", machine}, {"digest", to_hex(digest.view())}};
  const auto response = call("POST", "/accesses", boost::json::serialize(access), "application/json");
  HF_TRY(const auto logged, decode_response<protocol::Logged>(response));
  return logged.receipt;
}

Result<void> ServerSnapshots::log_tested(const SnapshotTest& test) {
  HF_CHECK(report(test));
  return {};
}

Result<void> ServerSnapshots::log_rehearsed(const protocol::RehearsalEnd& end) {
  HF_CHECK(report(end));
  return {};
}

Result<void> ServerSnapshots::claim(const protocol::VolumeClaim& claim) {
  HF_CHECK(report(claim));
  return {};
}

Result<protocol::SnapshotList> ServerSnapshots::overview() {
  return decode_response<protocol::SnapshotList>(call("GET", "/snapshots"));
}

Result<std::uint64_t> ServerSnapshots::replaced_at(const std::string& machine) {
  HF_TRY(auto listed, overview());
  return listed.replaced[machine];
}

Result<std::uint64_t> ServerSnapshots::last_acknowledged() {
  HF_TRY(const auto listed, overview());
  return listed.acknowledged;
}

Result<protocol::Deletion> ServerSnapshots::relay_deletion(std::uint64_t snapshot, const char* step) {
  return decode_response<protocol::Deletion>(call("POST", fmt::format("/snapshots/{}/deletion", snapshot),
                                                  fmt::format(R"({{"step":"{}"}})", step), "application/json"));
}

Result<bool> ServerSnapshots::is_deletion_asked(std::uint64_t snapshot) {
  HF_TRY(const auto deletion, relay_deletion(snapshot, "look"));
  return deletion.asked;
}

Result<void> ServerSnapshots::report_deleted(std::uint64_t snapshot) {
  HF_CHECK(relay_deletion(snapshot, "done"));
  return {};
}

}  // namespace holdfast::workload
