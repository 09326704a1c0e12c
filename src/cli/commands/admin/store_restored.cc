// holdfast store mark-restored|settle
#include "cli/commands/admin/store_restored.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>

#include "agreement/signing/succession.h"
#include "base/json_access.h"
#include "base/plain.h"
#include "cli/commands/admin/key_token.h"
#include "cli/commands/custody/log_copy.h"
#include "cli/commands/orders/order.h"
#include "cli/frame/client.h"
#include "cli/frame/progress.h"
#include "escrow/transfer_key.h"
#include "keys/files.h"
#include "keys/stored_root_keys.h"
#include "ledger/governance/custody.h"
#include "storage/rocksdb/store.h"
#include "succession/former_log.h"
#include "succession/keyholder.h"
#include "succession/witness_query.h"
#include "trustee/upkeep/recovery.h"
#include "vault/vault.h"
#include "workdir/config/rules_folder.h"
#include "workdir/store/store.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

struct RestoredOptions {
  std::string dir, log, order;
};

struct StoppedStore {
  server::Config config;
  std::unique_ptr<storage::Store> store;
};

Result<StoppedStore> open_stopped_store(const std::string& folder, const std::string& command) {
  StoppedStore out;
  HF_TRY(out.config, server::load_config(WorkDir(folder).config()));
  HF_CHECK(find_store(out.config));
  HF_CHECK(require_owner(out.config.data, command));
  HF_TRY(out.store, open_store(out.config));
  return out;
}

Result<Key256> transfer_key_of(const StoppedStore& own, const std::string& copy) {
  pkcs11::Tokens tokens(keys::folder_of(own.config.root_keys));
  HF_TRY(const auto roots, keys::StoredRootKeys::load(own.config.root_keys, tokens));
  const SystemClock clock;
  HF_TRY(const auto vault, vault::Vault::create(*own.store, *roots, clock));
  HF_TRY(const std::uint64_t id, succession::key_id_of_copy(copy));
  return escrow::transfer_key_with_id(*own.store, *vault, id);
}

/// An entry that is appended to an incomplete log forks it, so that no copy can complete it any more.
Result<void> require_no_witness_ahead(const StoppedStore& own, const trustee::OfflineLog& log,
                                      const WitnessPolicy& witnesses, std::optional<agreement::Gap> gap = {}) {
  const ledger::Custody& custody = log.ledger().custody();
  if (!custody.checks_rollback) return {};
  // The witnesses learn of a declared gap only at the next start.
  if (!gap && !custody.gaps.empty()) gap = custody.gaps.back().gap;
  const std::uint64_t seen = succession::ask_witnessed_size(own.config, witnesses).most;
  if (seen <= log.log().size() || (gap && gap->covers(seen))) return {};
  return fail(Code::corrupt, "evidence.rollback", own.config.data,
              fmt::format("a witness has seen {} entries, but this store has {}. {}", seen, log.log().size(),
                          custody.is_stopped
                              ? "The successor has continued the log, so this trustee cannot resume"
                              : "First append the others from a newer copy with 'holdfast store mark-restored --log', "
                                "or declare a gap that covers them all"));
}

/// Appends the copy's entries and then the order, and adds what it did to `result`.
Result<void> complete_log(const RestoredOptions& options, const StoppedStore& own, boost::json::object& result) {
  HF_TRY(const auto log, trustee::OfflineLog::open(*own.store, own.config.origin));
  const std::uint64_t before = log->log().size();
  if (before == 0) return fail(Code::not_found, "storage.none", own.config.data, "restore a backup here first");
  bool is_confirmed = false;
  if (!options.log.empty()) {
    HF_TRY(const Key256 transfer_key, log_copy::is_escrow_copy(options.log) ? transfer_key_of(own, options.log) : Key256());
    HF_TRY(const VerifierKey log_key, load_public_part(own.config.log_key));
    HF_TRY(const Evidence copy, log_copy::open_log_copy(options.log, transfer_key, log_key));
    HF_CHECK(trustee::mark_restored(*own.store, before));
    HF_CHECK(log_copy::append_missing(*log, copy, show_progress("log", "entries")));
    HF_TRY(result["missing_writes"], log_copy::writes_since(log->log(), before));
    is_confirmed = copy.checkpoint.size >= before;
    if (!is_confirmed)
      print_warning("this copy is older than the store, so it shows nothing of what the store has lost");
  }
  const WitnessPolicy witnesses = log->ledger().plan() ? log->ledger().plan()->witnesses : WitnessPolicy();
  if (!options.order.empty()) {
    HF_TRY(const Note order, read_signed_note(options.order));
    HF_TRY(const ledger::Order says, of_file(ledger::Order::parse(order.text), options.order));
    if (says.does == ledger::Order::Does::declare) HF_CHECK(require_no_witness_ahead(own, *log, witnesses, says.gap));
    HF_CHECK(of_file(log->declare_gap(order), options.order));
    warn_of_gap(says.gap);
  } else if (const auto complete = require_no_witness_ahead(own, *log, witnesses); !complete) {
    print_warning("the server cannot start yet: " + complete.error().what);
  }
  result["appended"] = log->log().size() - before;
  return is_confirmed ? trustee::set_log_unconfirmed(*own.store, false) : Result<void>();
}

Result<int> mark_configured_store(const RestoredOptions& options, bool as_json) {
  HF_TRY(const StoppedStore own, open_stopped_store(options.dir, "holdfast store mark-restored …"));
  HF_TRY(const bool was_marked, trustee::is_restored(*own.store));
  if (!was_marked) HF_CHECK(trustee::set_log_unconfirmed(*own.store, true));
  HF_CHECK(trustee::mark_restored(*own.store));
  boost::json::object result{{"marked", own.config.data}};
  if (!options.log.empty() || !options.order.empty()) HF_CHECK(complete_log(options, own, result));
  if (as_json) {
    print_json(result);
    return exit_ok;
  }
  if (result.contains("appended"))
    print_line("appended " + counted(json_number(result, "appended"), "entry", "entries") + " to the log");
  if (!options.log.empty() && json_number(result, "appended") > 0)
    print_missing_writes(json_items(result, "missing_writes"));
  print_line(
      "marked as restored: the next start ends all tickets and emergencies, and old ETags stop applying to later "
      "writes. Continue with 'After a restore' in operate/backup.md");
  return exit_ok;
}

Result<int> settle_recovery(const ClientOptions& options, bool as_json) {
  HF_TRY(Client client, Client::create(options));
  HF_TRY(const auto response, client.call("POST", "/v1/recovery/settlement"));
  boost::system::error_code ignored;
  const boost::json::value result = boost::json::parse(response.body, ignored);
  if (as_json) {
    print_body(response.body);
  } else if (json_member(result, "settled") == true) {
    print_line(fmt::format("settled: the recovery no longer withholds anybody; entry {} of the evidence",
                           json_number(result, "receipt")));
  } else {
    print_line("nothing to settle: flows withhold nobody because of a recovery");
  }
  return exit_ok;
}

}  // namespace

Result<void> mark_store(Result<std::unique_ptr<storage::Store>> opened, bool may_lack_entries) {
  HF_TRY(const auto store, std::move(opened));
  auto marked = may_lack_entries ? trustee::set_log_unconfirmed(*store, true) : Result<void>();
  if (marked) marked = trustee::mark_restored(*store);
  if (!marked) marked.error().what += "; run 'holdfast store mark-restored' before you start the server";
  return marked;
}

Result<std::string> mark_restored_backup(const std::string& data, bool has_current_keys) {
  HF_CHECK(mark_store(storage::open_rocksdb(data, {}), true));
  HF_TRY(const auto store, storage::open_rocksdb(data, {}));
  if (has_current_keys) HF_CHECK(trustee::note_keys_are_current(*store));
  const auto config = server::load_config(WorkDir(std::filesystem::path(data).parent_path()).config());
  HF_TRY(const std::optional<succession::FormerLog> former,
         config ? succession::append_former_log(*store, data, config->origin) : std::optional<succession::FormerLog>());
  if (!former) {
    return "Erasures, restrictions and suspensions since the backup are forgotten, so the server will release nothing. "
           "If somebody has a newer copy of the log, append it before the first start: holdfast store mark-restored "
           "--log COPY. Otherwise start the server, repeat them, and run: holdfast store settle.";
  }
  HF_CHECK(trustee::set_log_unconfirmed(*store, false));
  return fmt::format(
      "Appended {} from the log of the former store {}, so erasures, restrictions and suspensions apply "
      "again. Data that was deposited since the backup is lost.",
      counted(former->appended, "entry", "entries"), former->folder);
}

Result<boost::json::object> confirm_restored_log(const std::string& folder, const std::string& copy,
                                                 const std::function<bool()>& accepts_loss) {
  HF_TRY(const StoppedStore own, open_stopped_store(folder, "holdfast restore …"));
  boost::json::object out{{"end", "confirmed"}};
  HF_TRY(const auto former, succession::append_former_log(*own.store, own.config.data, own.config.origin));
  if (former) HF_CHECK(trustee::set_log_unconfirmed(*own.store, false));
  if (former) print_warning("delete " + to_plain(former->folder) + " once the server runs, because erasures do not reach it");
  if (!copy.empty()) HF_CHECK(complete_log({folder, copy, ""}, own, out));
  HF_TRY(const auto log, trustee::OfflineLog::open(*own.store, own.config.origin));
  HF_TRY(const bool is_unconfirmed, trustee::is_log_unconfirmed(*own.store));
  if (log->ledger().custody().checks_rollback) {
    HF_CHECK(require_no_witness_ahead(own, *log, log->ledger().plan()->witnesses));
    out["end"] = "awaits-witnesses";  // The server asks their quorum at its start.
  } else if (is_unconfirmed) {
    out["end"] = accepts_loss() ? "accepted" : "unconfirmed";
    if (out["end"] == "accepted") HF_CHECK(trustee::accept_log_loss(*own.store));
  }
  return out;
}

Result<int> adopt_offline(const std::string& path, const std::string& folder, bool as_json) {
  HF_TRY(const Note version, read_signed_note(path));
  HF_TRY(const StoppedStore own, open_stopped_store(folder, "holdfast agreement adopt …"));
  HF_TRY(const VerifierKey log_key, load_public_part(own.config.log_key));
  HF_TRY(const auto log, trustee::OfflineLog::open(*own.store, own.config.origin));
  const agreement::PackReader packs = server::packs_in(own.config.rules);
  HF_TRY(const agreement::PlanPtr next, of_file(log->check_version(version, log_key, packs), path));
  const auto gap = agreement::new_gap(*log->ledger().plan(), *next);
  HF_CHECK(require_no_witness_ahead(own, *log, next->witnesses, gap));
  if (gap) HF_CHECK(trustee::mark_restored(*own.store));
  HF_CHECK(of_file(log->adopt(version, log_key, packs), path));
  if (gap) warn_of_gap(*gap);
  const std::uint64_t receipt = log->log().size() - 1;
  as_json ? print_json(boost::json::object{{"receipt", receipt}})
          : print_line("adopted: entry " + std::to_string(receipt) + " of the evidence. Start the server now.");
  return exit_ok;
}

void add_store_restored(CLI::App& group, Session& session) {
  const auto options = std::make_shared<RestoredOptions>();
  CLI::App* command =
      add_command(group, session, "mark-restored",
                  "Record that the store was rolled back, and append the entries that it lacks; stop the server first",
                  "  holdfast store mark-restored --dir /srv/holdfast --log /srv/log-copy\n"
                  "  runuser -u holdfast -- holdfast store mark-restored --dir /var/lib/holdfast --json",
                  [&session, options] { return mark_configured_store(*options, session.json); });
  command->add_option("--dir", options->dir, "Working directory (default: $HOLDFAST_DIR, or .)");
  command->add_option("--log", options->log, "Auditor's or keyholder's copy of the log that has the missing entries");
  command->add_option("--order", options->order, "Signed order from 'holdfast store declare-gap'");
  add_gap_order(group, session);
  const auto client = std::make_shared<ClientOptions>();
  CLI::App* settle =
      add_command(group, session, "settle",
                  "Accept what a restore has lost, and release data again; repeat the lost requests first",
                  "  holdfast store settle --as oracle\n"
                  "  holdfast store settle --as oracle --dir /srv/holdfast --json",
                  [&session, client] { return settle_recovery(*client, session.json); });
  add_client_options(*settle, *client);
}

}  // namespace holdfast::cli
