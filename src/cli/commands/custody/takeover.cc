// holdfast takeover
#include <fmt/format.h>

#include <boost/json.hpp>
#include <thread>

#include "base/file.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/custody/download.h"
#include "cli/commands/custody/log_copy.h"
#include "cli/commands/custody/successor.h"
#include "cli/commands/groups.h"
#include "cli/frame/command.h"
#include "cli/frame/passphrase.h"
#include "cli/frame/progress.h"
#include "cli/frame/signing_key.h"
#include "escrow/copy.h"
#include "escrow/receiver.h"
#include "escrow/shares.h"
#include "ledger/governance/custody.h"
#include "trustee/upkeep/recovery.h"
#include "workdir/store/store.h"

namespace holdfast::cli {
namespace {

namespace json = boost::json;

struct TakeoverOptions {
  std::string version, signing_key, address, copy, log;
  std::vector<std::string> shares;
  bool is_copy_only = false, confirms = false;
  ClientOptions predecessor;
};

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
    if (!options_.is_copy_only && !manifest_.is_final) {
      auto finished = stop_and_copy();
      if (!finished) finished.error().what += ". The service may be stopped now; run this command again to finish";
      HF_CHECK(finished);
    }
    return json::object{{"bytes", bytes_}, {"sha256", to_hex(manifest_.digest.view())}};
  }

 private:
  Result<void> copy() {
    HF_TRY(const Bytes known, receiver_.begin());
    const auto take = [this](const escrow::Frame& frame) { return receiver_.take(frame); };
    HF_TRY(DownloadedStore store, download_store(client_, "/v1/handover/copy", known, take));
    bytes_ += store.bytes;
    manifest_ = std::move(store.manifest);
    HF_CHECK(receiver_.finish(manifest_.digest));
    HF_TRY(const Evidence log,
           log_copy::open_served_log(options_.predecessor, transfer_key_, manifest_.plan->log.value_or(VerifierKey())));
    HF_CHECK(log_copy::append_missing(*own_.log, log, show_progress("log", "entries")));
    HF_CHECK(own_.check(manifest_));
    HF_TRY(const escrow::Secrets secrets, escrow::Secrets::open(secret_, manifest_.secrets));
    return own_.add_root_keys(secrets);
  }

  Result<void> stop_and_copy() {
    HF_CHECK(await_predecessor([this]() -> Result<bool> {
      HF_TRY(const auto response, client_.call("POST", "/v1/handover/stop"));
      return json_member(json_of_response(response), "frozen") == true;
    }));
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
  std::uint64_t bytes_ = 0;
};

Result<json::object> take_from_server(const TakeoverOptions& options, const SuccessorDir& own, const SigningKey& key) {
  HF_TRY(Client client, Client::create(options.predecessor));
  const json::object request{{"agreement", own.version.encode()}, {"url", options.address}};
  HF_TRY(const auto response,
         client.call("POST", "/v1/handover", json::serialize(request), {{"Content-Type", "application/json"}}));
  const Bytes sealed = from_base64(json_string(json_of_response(response), "key")).value_or("");
  Bytes opened = escrow::open_sealed(key, sealed).value_or("");
  auto transfer_key = Key256::from(opened);
  wipe(opened);
  if (!transfer_key) return tl::unexpected(transfer_key.error());
  return PlannedTakeover(options, own, client, *std::move(transfer_key)).run();
}

Result<Key256> join_shares(const TakeoverOptions& options, const escrow::Manifest& manifest, const SigningKey& key) {
  escrow::ShareCollector shares(manifest, key);
  for (const std::string& path : options.shares) {
    HF_TRY(const std::string text, read_note_text(path));
    HF_CHECK(of_file(shares.add(text), path));
  }
  return std::move(shares).finish();
}

Result<json::object> take_from_escrow(const TakeoverOptions& options, const SuccessorDir& own, const SigningKey& key) {
  HF_TRY(const escrow::Manifest manifest, read_escrow_manifest(options.copy));
  HF_TRY(const Key256 secret, join_shares(options, manifest, key));
  HF_TRY(const escrow::Secrets secrets, escrow::Secrets::open(secret, manifest.secrets));
  std::string checkpoint;
  for (const std::string& folder : {options.log, options.copy}) {
    if (folder.empty()) continue;
    HF_TRY(const VerifierKey log_key, log_copy::log_key_since(manifest, folder));
    // With the adoption in its log, the store would count as complete before any record has arrived.
    if (log_key == own.log_key) {
      return fail(Code::conflict, "takeover.log", folder,
                  "this log already has your log key. Restore your own backup, or take over in a new working "
                  "directory with a further version");
    }
    HF_TRY(const Evidence log, log_copy::open_log_copy(folder, secrets.transfer_key, log_key));
    HF_CHECK(log_copy::append_missing(*own.log, log, show_progress("log", "entries")));
    if (checkpoint.empty() || log.checkpoint.size == own.log->log().size()) checkpoint = log.note;
  }
  HF_CHECK(own.check(manifest));
  HF_CHECK(own.require_gap_declared(checkpoint));

  escrow::Receiver receiver(*own.store, secrets.transfer_key, secret);
  HF_CHECK(receiver.begin());
  Progress progress("store", std::string(kBytesUnit), std::nullopt);
  std::uint64_t bytes = 0;
  HF_CHECK(escrow::read_backup(options.copy, manifest, [&](const escrow::Frame& frame) {
    bytes += frame.encoded.size();
    progress.update(bytes, bytes);
    return receiver.take(frame);
  }));
  HF_CHECK(receiver.finish(manifest.digest));
  HF_CHECK(own.add_root_keys(secrets));
  HF_CHECK(trustee::mark_restored(*own.store));
  if (const auto files = require_uploaded_files(*own.store, "", "The backup did not contain them."); !files)
    print_warning(files.error().text());
  HF_TRY(json::array missing, log_copy::writes_since(own.log->log(), manifest.entry));
  return json::object{
      {"bytes", bytes}, {"sha256", to_hex(manifest.digest.view())}, {"missing_writes", std::move(missing)}};
}

/// The address is in the log entry of the stop, so a later run cannot change it.
void warn_of_other_address(const TakeoverOptions& options, const std::string& announced) {
  if (options.address.empty() || options.address == announced) return;
  print_warning(
      fmt::format("--address was ignored: the old server has stopped, and refers its callers to {}. "
                  "'Planned handover' in succession.md says how to correct that",
                  to_plain(announced)));
}

Result<void> warn_after_adoption(const TakeoverOptions& options, const SuccessorDir& own) {
  const ledger::Custody& custody = own.log->ledger().custody();
  if (!custody.gaps.empty() && custody.gaps.back().version == own.plan->version) warn_of_gap(custody.gaps.back().gap);
  if (custody.changes.empty()) return {};
  const std::uint64_t adoption = custody.changes.back().entry;
  return own.log->log().entries(adoption - 1, adoption, [&](std::uint64_t, ByteView record) -> Result<bool> {
    HF_TRY(const evidence::Entry entry, evidence::Entry::decode(record));
    if (const auto* stopped = std::get_if<evidence::HandoverStopped>(&entry.event))
      warn_of_other_address(options, stopped->successor.address);
    return true;
  });
}

/// The proof is a checkpoint from the successor's own running server.
Result<int> confirm_takeover(const TakeoverOptions& options, bool as_json) {
  EvidenceOptions place;
  place.dir = options.predecessor.dir;
  auto own = open_evidence(place);
  if (!own) own.error().what += ". The new server must be running before the old one destroys its keys";
  if (!own) return tl::unexpected(own.error());
  HF_TRY(Client client, Client::create(options.predecessor));
  const auto confirm = [&]() -> Result<bool> {
    const auto response = client.call("POST", "/v1/handover/confirmation", own->note, {{"Content-Type", "text/plain"}});
    if (response) return false;
    if (response.error().slug != "handover.moved") HF_CHECK(response);
    warn_of_other_address(options, response.error().where);
    return true;
  };
  HF_TRY(const bool was_confirmed, confirm());
  if (!was_confirmed) HF_CHECK(await_predecessor(confirm));
  as_json ? print_json(json::object{{"confirmed", true}})
          : print_line(client.server() + " reports that it has destroyed its keys. Next: holdfast key rotate-root");
  return exit_ok;
}

void print_takeover(const TakeoverOptions& options, const SuccessorDir& own, const json::object& result) {
  if (result.contains("bytes")) {
    print_line(fmt::format("copied {} and the log; the store's digest matches the one that the old trustee signed",
                           size_text(json_number(result, "bytes"))));
  }
  if (!own.has_adopted()) return print_line("Run the command again without --copy-only to take over.");
  if (result.contains("missing_writes")) print_missing_writes(json_items(result, "missing_writes"));
  print_line(fmt::format(
      "version {} is in force, and {} is the trustee. {}.", own.plan->version,
      own.plan->parties[own.plan->trustee()].name,
      options.copy.empty() ? "Start the server now, and then run this command with --confirm"
                           : "Continue with 'After a restore' in backup.md, and then run 'holdfast key rotate-root'"));
}

Result<int> take_over(const TakeoverOptions& options, bool as_json) {
  const bool is_planned = options.copy.empty();
  if (is_planned == options.predecessor.server.empty() ||
      (is_planned && options.address.empty() && !options.confirms)) {
    return fail(Code::invalid, "cli.usage", "",
                "give --server and --address for a planned handover, or --escrow and --share for a keyholder's copy");
  }
  if (options.confirms) return confirm_takeover(options, as_json);
  if (is_planned && (!options.address.starts_with("https://") || options.address == options.predecessor.server)) {
    return fail(Code::invalid, "handover.address", "--address",
                "expected the URL of your own server, such as https://vault.example:8443");
  }
  static_cast<void>(harden_process().has_value());  // The server warns if this machine does not allow it.
  HF_TRY(const std::string key_path,
         options.signing_key.empty() ? own_signing_key(options.predecessor.dir) : options.signing_key);
  HF_TRY(const SigningKey key, load_key(key_path));
  HF_TRY(const SuccessorDir own, SuccessorDir::open(options.predecessor.dir, options.version, key));
  json::object result;
  if (!own.has_adopted()) {
    own.warn_of_witnesses();
    HF_TRY(result, is_planned ? take_from_server(options, own, key) : take_from_escrow(options, own, key));
  }
  if (!options.is_copy_only || own.has_adopted()) {
    HF_CHECK(own.finish());
    HF_CHECK(warn_after_adoption(options, own));
  }
  result["adopted"] = own.has_adopted();
  result["entries"] = own.log->log().size();
  as_json ? print_json(result) : print_takeover(options, own, result);
  return exit_ok;
}

}  // namespace

void add_takeover(CLI::App& program, Session& session) {
  const auto options = std::make_shared<TakeoverOptions>();
  CLI::App* command = add_command(
      program, session, "takeover", "Take the service over as the new trustee, from the old server or from escrow",
      "  holdfast takeover next.signed --server https://old.example:8443 --cert newco.crt --key newco.key "
      "--ca old-ca.crt --address https://new.example:8443\n"
      "  holdfast takeover next.signed --escrow /srv/escrow --share treasury.share --share agent.share",
      [&session, options] { return take_over(*options, session.json); });
  command->add_option("FILE", options->version, "Signed version that names you as the trustee")->required();
  command->add_option("--signing-key", options->signing_key, "Your private signing key (default: the profile's)");
  CLI::Option* const copy = command->add_option("--escrow", options->copy, "Directory of a keyholder's copy");
  command->add_option("--share", options->shares, "File from 'holdfast escrow release'; repeat for each keyholder")
      ->allow_extra_args(false)
      ->needs(copy);
  command->add_option("--log", options->log, "Auditor's or keyholder's copy of the log with newer entries")
      ->needs(copy);
  command->add_option("--address", options->address, "URL of your server, to which the old one refers its callers");
  CLI::Option* const copy_only =
      command->add_flag("--copy-only", options->is_copy_only, "Copy the store, and leave the old server running");
  copy_only->excludes(copy);
  command->add_flag("--confirm", options->confirms, "Have the old server destroy its keys; yours must be running")
      ->excludes(copy)
      ->excludes(copy_only);
  add_client_options(*command, options->predecessor);
}

}  // namespace holdfast::cli
