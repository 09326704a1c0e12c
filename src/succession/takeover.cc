#include "succession/takeover.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <thread>

#include "base/json_access.h"
#include "base/plain.h"
#include "escrow/receiver.h"
#include "ledger/governance/custody.h"
#include "succession/app_data.h"
#include "succession/copied_snapshots.h"
#include "succession/download.h"
#include "succession/follower.h"
#include "succession/keyholder.h"
#include "succession/opened_copy.h"
#include "succession/restore.h"
#include "trustee/upkeep/recovery.h"
#include "vault/files/files.h"

namespace holdfast::succession {
namespace {

namespace json = boost::json;

json::value json_of_response(const fetch::Response& response) {
  boost::system::error_code ignored;
  return json::parse(response.body, ignored);
}

/// Repeats `step` until it returns true. The old server is unreachable for a moment while it opens its store again.
Result<void> await_predecessor(const std::function<Result<bool>()>& step) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    const Result<bool> is_done = step();
    if (is_done == true) return {};
    const bool is_late = std::chrono::steady_clock::now() > deadline;
    if (!is_done && (is_late || !is_done.error().slug.starts_with("http."))) HF_CHECK(is_done);
    if (is_late)
      return fail(Code::unavailable, "takeover.timeout", "", "the old server did not finish this step; see its log");
  }
}

class PlannedTakeover {
 public:
  PlannedTakeover(const TakeoverOptions& options, const SuccessorDir& own, Client& client, Key256 transfer_key)
      : options_(options),
        own_(own),
        client_(client),
        transfer_key_(std::move(transfer_key)),
        secret_(escrow::handover_secret(transfer_key_)),
        receiver_(*own.store, transfer_key_, secret_) {}

  Result<json::object> run() {
    HF_CHECK(copy());
    HF_TRY(json::array left_behind, warn_of_data_left_behind(options_, own_));
    options_.on_copied(snapshot_bytes_);
    if (!options_.is_copy_only && !manifest_.is_final) {
      HF_CHECK(own_.check_tls());
      if (!options_.skips_witness_check) HF_CHECK(own_.check_witnesses(options_.reporter));
      options_.before_stop();
      auto finished = stop_and_copy();
      if (!finished && !finished.error().slug.starts_with("workload.snapshot."))
        finished.error().what += ". The service may be stopped now; run this command again to finish";
      HF_CHECK(finished);
    }
    return json::object{
        {"bytes", bytes_}, {"sha256", to_hex(manifest_.digest.view())}, {"left_behind", std::move(left_behind)}};
  }

 private:
  Result<void> copy() {
    HF_TRY(const Bytes known, receiver_.begin());
    const auto take = [this](const escrow::Frame& frame) { return receiver_.take(frame); };
    HF_TRY(DownloadedStore store, download_store(client_, "/v1/handover/copy", known, take, options_.reporter));
    bytes_ += store.bytes;
    manifest_ = std::move(store.manifest);
    HF_CHECK(receiver_.finish(manifest_.digest));
    HF_TRY(const log_copy::Evidence log,
           log_copy::open_served_log(options_.predecessor, transfer_key_, manifest_.plan->log.value_or(VerifierKey())));
    HF_CHECK(log_copy::append_missing(*own_.log, log, options_.reporter.progress("log", "entries")));
    HF_CHECK(own_.check(manifest_));
    HF_TRY(const escrow::Secrets secrets, escrow::Secrets::open(secret_, manifest_.secrets));
    HF_CHECK(own_.add_root_keys(secrets));
    if (own_.log->ledger().custody().snapshots.empty() && options_.restores_ahead.empty()) return {};
    UnstoredRootKeys roots(secrets);
    const SystemClock clock;
    HF_TRY(const auto vault, vault::Vault::create(*own_.store, roots, clock));
    const vault::SnapshotShelf shelf(*own_.store, *vault);
    HF_CHECK(check_copied_snapshots(options_, *own_.store, shelf, checked_pieces_));
    HF_TRY(const std::vector<vault::SnapshotHeader> snapshots, shelf.list());
    for (const vault::SnapshotHeader& each : snapshots) snapshot_bytes_.emplace(each.workload, each.size_bytes);
    return options_.restores_ahead.empty() ? Result<void>() : write_volumes_ahead(options_, own_, shelf);
  }

  /// The workloads' final snapshots come first, and take as long as their release allows.
  Result<void> stop() {
    const log_copy::OnProgress progress = options_.reporter.progress("final snapshots", "seconds");
    const auto begun = std::chrono::steady_clock::now();
    for (bool is_frozen = false;; std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
      HF_CHECK(await_predecessor([&]() -> Result<bool> {
        HF_TRY(const auto response, client_.call("POST", "/v1/handover/stop"));
        const json::value state = json_of_response(response);
        is_frozen = json_member(state, "frozen") == true;
        return is_frozen || !json_items(state, "saving").empty();
      }));
      if (is_frozen) return {};
      progress(static_cast<std::uint64_t>((std::chrono::steady_clock::now() - begun) / std::chrono::seconds(1)), 0);
    }
  }

  Result<void> stop_and_copy() {
    HF_CHECK(stop());
    HF_CHECK(copy());
    if (manifest_.is_final) return {};
    return fail(Code::conflict, "takeover.serving", client_.server(),
                "the old server is serving again; ask its trustee");
  }

  const TakeoverOptions& options_;
  const SuccessorDir& own_;
  Client& client_;
  const Key256 transfer_key_, secret_;
  escrow::Receiver receiver_;
  escrow::Manifest manifest_;
  std::set<StoredFileId> checked_pieces_;  ///< While the service is stopped, only new pieces are checked.
  std::map<std::string, std::uint64_t> snapshot_bytes_;
  std::uint64_t bytes_ = 0;
};

Result<json::object> take_from_server(const TakeoverOptions& options, const SuccessorDir& own, const SigningKey& key) {
  HF_TRY(Client client, Client::create(options.predecessor));
  const json::object request{{"agreement", own.version.encode()},
                             {"url", options.address},
                             {"console", own.config.console ? own.config.console->url : ""}};
  HF_TRY(const auto response,
         client.call("POST", "/v1/handover", json::serialize(request), {{"Content-Type", "application/json"}}));
  const Bytes sealed = from_base64(json_string(json_of_response(response), "key")).value_or("");
  Bytes opened = escrow::open_sealed(key, sealed).value_or("");
  auto transfer_key = Key256::from(opened);
  wipe(opened);
  if (!transfer_key) return std::unexpected(transfer_key.error());
  auto result = PlannedTakeover(options, own, client, *std::move(transfer_key)).run();
  if (!result && result.error().slug == "escrow.undecryptable")
    result.error().what =
        "the transfer key has changed, and the service may be stopped; run this command again. "
        "If this repeats, install the trustee's version of holdfast";
  return result;
}

/// Returns the signed checkpoint of the longest log.
Result<std::string> import_logs(const TakeoverOptions& options, const SuccessorDir& own, const OpenedCopy& copy) {
  std::array folders{options.log, options.copy};
  // A log under an earlier transfer key is older, so nothing is read from it if it comes second.
  const bool has_other_key = !options.log.empty() && log_copy::is_escrow_copy(options.log) &&
                             key_id_of_copy(options.log) != copy.manifest.key_id;
  if (has_other_key) std::ranges::reverse(folders);
  std::string checkpoint;
  for (const std::string& folder : folders) {
    if (folder.empty()) continue;
    HF_TRY(const VerifierKey log_key, log_copy::log_key_since(copy.manifest, folder));
    // With the adoption in its log, the store would count as complete before any record has arrived.
    if (log_key == own.log_key) {
      return fail(Code::conflict, "takeover.log", folder,
                  "this log already has your log key. Restore your own backup, or take over in a new working "
                  "directory with a further version");
    }
    auto log = copy.import_log(folder, *own.log, options.reporter);
    if (!log && has_other_key && log.error().slug == "escrow.undecryptable")
      log.error().what = "this log has a newer transfer key than the backup; use a newer backup, or an auditor's log";
    if (!log) return std::unexpected(log.error());
    if (checkpoint.empty() || log->checkpoint.size == own.log->log().size()) checkpoint = log->note;
  }
  return checkpoint;
}

/// Returns the ids of the files that the restored store lacks.
Result<json::array> settle_lost_files(const TakeoverOptions& options, storage::Store& store) {
  HF_TRY(const vault::FileSurvey survey, vault::survey_files(store));
  json::array ids;
  for (const StoredFileId& id : survey.missing) ids.emplace_back(to_hex(id.view()));
  if (const auto complete = vault::require_complete(survey, "The backup did not contain them."); !complete) {
    if (options.skips_damaged_files) HF_CHECK(vault::accept_file_loss(store, survey.missing));
    options.reporter.warn(options.skips_damaged_files
                              ? "these files are lost, but their records remain: " + json::serialize(ids)
                              : complete.error().text());
  }
  return ids;
}

Result<json::object> take_from_escrow(const TakeoverOptions& options, const SuccessorDir& own, const SigningKey& key) {
  HF_TRY(const OpenedCopy copy, OpenedCopy::open(options.copy, options.shares, key));
  const escrow::Manifest& manifest = copy.manifest;
  HF_TRY(const std::string checkpoint, import_logs(options, own, copy));
  HF_CHECK(own.check(manifest));
  HF_CHECK(own.require_gap_declared(checkpoint));
  HF_TRY(const std::uint64_t bytes, copy.restore(*own.store, options.skips_damaged_files, options.reporter));
  HF_CHECK(own.add_root_keys(copy.secrets));
  HF_CHECK(trustee::mark_restored(*own.store, manifest.entry));
  HF_TRY(json::array lost, settle_lost_files(options, *own.store));
  if (!lost.empty() && !own.log->ledger().custody().snapshots.empty()) {
    options.reporter.warn(
        "a lost file can be a piece of a workload's snapshot, whose restore then fails. If it does, "
        "recover from another keyholder's copy");
  }
  HF_TRY(json::array missing, log_copy::writes_since(own.log->log(), manifest.entry));
  HF_TRY(json::array left_behind, warn_of_data_left_behind(options, own));
  options.on_copied({});
  return json::object{{"bytes", bytes},
                      {"left_behind", std::move(left_behind)},
                      {"sha256", to_hex(manifest.digest.view())},
                      {"missing_writes", std::move(missing)},
                      {"lost_files", std::move(lost)}};
}

/// The address is in the log entry of the stop, so a later run cannot change it.
void warn_of_other_address(const TakeoverOptions& options, const std::string& announced) {
  if (options.address.empty() || options.address == announced) return;
  options.reporter.warn(
      fmt::format("--address was ignored: the old server has stopped, and refers its callers to {}. "
                  "'Planned handover' in operate/succession.md says how to correct that",
                  to_plain(announced)));
}

/// Only a planned handover has an old server that refers its callers here.
Result<void> announce_after_adoption(const TakeoverOptions& options, const SuccessorDir& own, const SigningKey& key) {
  const ledger::Custody& custody = own.log->ledger().custody();
  if (custody.changes.empty()) return {};
  const std::uint64_t adoption = custody.changes.back().entry;
  return own.log->log().entries(adoption - 1, adoption, [&](std::uint64_t, ByteView record) -> Result<bool> {
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(record));
    if (const auto* stopped = std::get_if<evidence::HandoverStopped>(&entry.event)) {
      warn_of_other_address(options, stopped->successor.address);
      const Result<void> announced = announce_successor(own, options.address, options.admitted, key);
      if (!announced) options.reporter.warn("callers cannot follow by themselves: " + announced.error().text());
    }
    return true;
  });
}

}  // namespace

Result<json::object> take_over(const TakeoverOptions& options, const SuccessorDir& own, const SigningKey& key) {
  for (const std::string& party : options.admitted) {
    if (!own.plan->find_party(party))
      return fail(Code::invalid, "cli.usage", "--admit", "the version has no party " + to_plain(party));
  }
  json::object result;
  if (!own.has_adopted()) {
    // Only the stop of a running server must wait for the witnesses, but their operators should hear of it early.
    static_cast<void>(own.check_witnesses(options.reporter).has_value());
    HF_TRY(result, options.copy.empty() ? take_from_server(options, own, key) : take_from_escrow(options, own, key));
  }
  if (!options.is_copy_only || own.has_adopted()) {
    HF_CHECK(own.finish());
    HF_CHECK(announce_after_adoption(options, own, key));
  }
  result["adopted"] = own.has_adopted();
  result["entries"] = own.log->log().size();
  return result;
}

Result<void> confirm_takeover(const TakeoverOptions& options, const std::string& checkpoint) {
  HF_TRY(Client client, Client::create(options.predecessor));
  const auto confirm = [&]() -> Result<bool> {
    const auto response =
        client.call("POST", "/v1/handover/confirmation", checkpoint, {{"Content-Type", "text/plain"}});
    if (response) return false;
    if (response.error().slug != "handover.moved") HF_CHECK(response);
    warn_of_other_address(options, response.error().where);
    return true;
  };
  HF_TRY(const bool was_confirmed, confirm());
  return was_confirmed ? Result<void>() : await_predecessor(confirm);
}

}  // namespace holdfast::succession
