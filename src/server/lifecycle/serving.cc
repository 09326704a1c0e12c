#include "server/lifecycle/serving.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>

#include "base/build_kind.h"
#include "base/clock.h"
#include "base/disk_space.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/machine_time.h"
#include "base/pause.h"
#include "base/retry.h"
#include "base/service_status.h"
#include "server/lifecycle/cluster.h"
#include "server/lifecycle/serve_keys.h"
#include "server/lifecycle/retirement.h"
#include "workdir/config/rules_folder.h"
#include "evidence/formats/checkpoint.h"
#include "evidence/names.h"
#include "sealed/own_jail.h"
#include "sealed/pool.h"
#include "sealed/worker_process.h"
#include "server/access_log.h"
#include "server/http/listen.h"
#include "server/http/tls.h"
#include "server/server.h"
#include "server/signals.h"
#include "storage/memory.h"
#include "storage/rocksdb/store.h"
#include "trustee/handover.h"
#include "trustee/trustee.h"
#include "vault/keys/root_keys.h"
#include "audit/witness/rounds/rounds.h"
#include "base/own_program.h"
#include "trustee/workloads/snapshots.h"
#include "workdir/store/store.h"
#include "workdir/workdir.h"

namespace holdfast::cli {
namespace {

void mark_used(const server::Config& config, trustee::Trustee& trustee) {
  std::error_code unknown;
  if (trustee.log().size() == 0 || std::filesystem::exists(mark_of(config), unknown)) return;
  // One that cannot be written is missed when the store is, and no reason not to serve.
  static_cast<void>(
      write_file(mark_of(config), "This key has signed a log; holdfast serve begins no other with it.\n"));
}

/// A root key file of another store is the configuration's fault, which no other start mends.
Result<std::unique_ptr<trustee::Trustee>> open_trustee(const server::Config& config, storage::Store& store,
                                                       keys::ServerKeys& keys, const Clock& clock,
                                                       const trustee::TrusteeOptions& options) {
  auto out = trustee::Trustee::open(store, keys.root_keys(), keys.signer(), clock, options);
  if (!out && vault::is_missing_root_key(out.error())) {
    Error error = std::move(out).error();
    error.code = Code::invalid;
    error.where = config.root_keys;
    return std::unexpected(std::move(error));
  }
  if (!out && evidence::is_unsigned(out.error()))
    out.error().what += " Put the key of this store back, or see \"Change the log's key\" in operate/succession.md.";
  return out;
}

/// What a new store takes in is dated by the clock, and one of long ago ends its keep too early. Later starts hold the
/// clock against the evidence.
Result<void> require_clock_of_today(const Clock& clock, bool is_new) {
  constexpr std::chrono::hours kBehind{72};  // a clock in another zone, or off by a day, is no reason
  std::error_code unknown;
  const auto made = std::filesystem::last_write_time("/proc/self/exe", unknown);
  if (!is_new || unknown) return {};
  const auto made_at = std::chrono::file_clock::to_sys(made).time_since_epoch();
  const std::chrono::milliseconds shown(clock.now());
  if (shown + kBehind >= made_at) return {};
  return fail(Code::unavailable, "clock.behind", "",
              fmt::format("the clock shows {}, which is before this program was built. Data deposited now would be "
                          "removed too early; correct the clock and start again",
                          to_rfc3339(clock.now())),
              kRetryNever);
}

Ready ready_of(const server::Config& config, const server::Server::Ports& ports, const std::string& console_url) {
  Ready ready;
  ready.pid = ::getpid();
  ready.url = "https://" + server::authority_of({config.listen.host, ports.main});
  if (config.evidence_listen && ports.evidence) {
    ready.evidence_url =
        fmt::format("http://{}/log", server::authority_of({config.evidence_listen->host, *ports.evidence}));
  }
  ready.console_url = console_url;
  return ready;
}

/// How sealed modules are run; says at the start what would only be found when somebody asks for a run.
std::optional<sealed::Options> sealed_options(const server::Config& config, const ServerTerminal& terminal) {
  const auto& warn = terminal.warn;
  auto program = sealed::find_worker_program();
  if (!program) return warn(program.error()), std::nullopt;
  sealed::Options out = config.sealed;
  out.pool.program = *std::move(program);
  const auto& layers = sealed::own_jail_layers(out.pool.program);
  if (!layers) {
    warn(layers.error());
  } else if (const std::uint32_t missing = out.pool.required_layers & ~*layers; missing != 0) {
    warn({Code::refused, "sealed.jail.weak", "",
          "no sealed module will run: this machine does not provide " + sealed::layer_names(missing) +
              ", which 'sealed: jail' in the configuration requires"});
  }
  return out;
}

trustee::BackupSettings backup_settings_of(const server::Config& config) {
  const auto full = [](const std::string& path) { return path.empty() ? path : std::filesystem::absolute(path).string(); };
  const auto normal = [&](const std::string& path) { return std::filesystem::path(full(path)).lexically_normal(); };
  return {.has_timer = config.backups.has_timer,
          .records = full(config.backups.records),
          .keys = full(config.backups.keys),
          .fallback = full(config.backups.fallback),
          .data = full(config.data),
          .keep = config.backups.keep,
          .open = storage::open_backup,
          .place = config.backups.place,
          .workdir = normal(config.backups.fallback).parent_path(),
          .key_files = {normal(config.root_keys), normal(config.log_key)},
          .uncopied_mark = keys::uncopied_mark(config.root_keys)};
}

/// Borrows all but `terminal`.
Result<trustee::TrusteeOptions> trustee_options_of(const server::Config& config, const server::AccessLog& log,
                                                   const Clock& clock, const Clock& running, const ServerTerminal& terminal) {
  trustee::TrusteeOptions trustee_options;
  trustee_options.software = "holdfast " HOLDFAST_VERSION;
  trustee_options.packs = server::packs_in(config.rules);
  trustee_options.is_trial = config.is_trial;
  trustee_options.sealed = sealed_options(config, terminal);
  trustee_options.running = &running;
  trustee_options.backups = backup_settings_of(config);
  trustee_options.is_synchronised = is_synchronised;
  trustee_options.notice = [&log](const trustee::ClockNotice& notice) {
    log.event(notice.urgent ? server::LogLevel::error : server::LogLevel::warn, notice.name, notice.what);
  };
  if (!config.witnesses.empty()) {
    trustee_options.witnesses = [&](evidence::Log& evidence, evidence::LineageSource lineage) {
      return std::make_unique<witness::Rounds>(
          evidence, config.witnesses, clock,
          [&log](const std::string& what, bool urgent) {
            log.event(urgent ? server::LogLevel::error : server::LogLevel::warn, "witness", what);
          },
          witness::RoundsOptions{.intervals = config.witness_intervals, .lineage = std::move(lineage)});
    };
  }
  HF_TRY(trustee_options.binary, own_program_digest());
  return trustee_options;
}

bool has_room_again(const server::Config& config, const Error& error) {
  constexpr off_t kProbeBytes = 4 << 20;
  std::filesystem::path place = error.where.empty() ? config.data + "/log" : error.where;
  if (!is_out_of_space(error) || !DiskSpace::at(place).has_room()) return false;
  // Only an allocation shows that a quota is used up.
  if (std::error_code unknown; !is_directory(place, unknown)) place = place.parent_path();
  const Descriptor probe(::open(place.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  const int reason = probe ? ::posix_fallocate(probe.get(), 0, kProbeBytes) : errno;
  return reason != ENOSPC && reason != EDQUOT;
}

/// Only opening the store shows how much of a failed write is on disk. This stops the server for that once there is
/// room, and sets `failure`. Until then, the server serves what needs no write.
std::jthread watch_full_disk(const server::Config& config, const storage::Store& store, const trustee::Trustee& trustee,
                             server::Server& server, Result<void>& failure) {
  return std::jthread([&](const std::stop_token& stop) {
    constexpr int kChecksWithRoom = 5;  // Another program may free the disk and fill it again.
    for (int checks = 0; pause_for(std::chrono::milliseconds(500), stop);) {
      try {
        Result<void> health = store.health();
        if (health) health = trustee.ready();
        checks = !health && has_room_again(config, health.error()) ? checks + 1 : 0;
        if (checks < kChecksWithRoom) continue;
        failure = std::move(health);
        return server.stop();
      } catch (const std::bad_alloc&) {
        continue;
      }
    }
  });
}

/// A server from its start to its stop.
class Serving {
 public:
  Serving(server::Config config, server::Signals& signals, const server::AccessLog& log, std::string ready_file,
          const ServerTerminal& terminal)
      : config_(std::move(config)), signals_(signals), ready_file_(std::move(ready_file)), terminal_(terminal), log_(log) {
    store_options_.notice = [this](const storage::Notice& notice) {
      log_.event(notice.urgent ? server::LogLevel::error : server::LogLevel::warn, notice.event, notice.what);
    };
  }

  Result<void> run() {
    Result<void> served = is_retired() ? Result<void>() : serve_store();
    keys_.reset();
    if (served && is_retired()) served = serve_successor_address();
    withdraw();
    return served;
  }

 private:
  bool is_retired() const { return !successor_address(config_).empty(); }

  Result<void> serve_store() {
    HF_TRY(keys_, open_server_keys(config_, log_, terminal_.load_key));
    HF_CHECK(find_store(config_));
    HF_CHECK(require_owner(config_.data, "holdfast serve …"));
    HF_CHECK(reserve_ports());
    return config_.rados ? among_others() : alone();
  }

  Result<void> serve_successor_address() {
    HF_CHECK(destroy_key_files(config_));
    trustee::TrusteeOptions options;
    options.moved_to = successor_address(config_);
    const std::string successor = successor_party(config_);
    log_.event(server::LogLevel::warn, "handover.done",
               "this server has destroyed its keys; delete its backups, and any keys in a token");
    if (const Result<void> emptied = empty_backup_place(config_); !emptied) {
      log_.event(server::LogLevel::error, "handover.done",
                 "the backup place still has the keys and the data; delete them there: " + emptied.error().text());
    }
    config_.root_keys = config_.log_key = "";
    const auto store = storage::open_memory();
    TemporaryRootKeys roots;
    HF_TRY(SigningKey unused, SigningKey::generate(config_.origin));
    HF_TRY(const auto trustee, trustee::Trustee::open(*store, roots, std::move(unused), clock_, std::move(options)));
    trustee->workloads().snapshots().set_successor(successor);
    HF_TRY(const auto server, server::Server::create(config_, *trustee, {.signals = &signals_}));
    HF_CHECK(say_ready(server->ports(), server->console_url(), true));
    return server->run();
  }

  /// The server closes its sockets between the steps of a handover, and callers must find it again afterwards.
  Result<void> reserve_ports() {
    HF_TRY(main_port_, server::reserve_port(config_.listen));
    if (!config_.evidence_listen) return {};
    HF_TRY(evidence_port_, server::reserve_port(*config_.evidence_listen));
    return {};
  }

  /// A start in a terminal reports its failure instead.
  bool may_wait_after(const Error& error) const {
    if (is_out_of_space(error)) return is_announced_ || has_service_manager();
    if (!config_.rados || error.code != Code::unavailable) return false;
    return is_announced_ || (has_service_manager() && (error.slug.starts_with("storage.rados.") || error.slug == "storage.full"));
  }

  /// Returns false if the server is to stop.
  bool wait_after(const Error& error) {
    const bool is_full = is_out_of_space(error);
    if (waiting_.set(error, "the cluster")) {
      if (is_full && has_room_again(config_, error)) {
        log_.event(server::LogLevel::warn, "server.reopening", "a write found the disk full; opening the store again");
      } else if (is_full) {
        log_.event(server::LogLevel::error, "server.not-ready", describe_wait(error, ""));
      } else {
        log_.event(server::LogLevel::error, "cluster.retry", describe_wait(error, "the cluster"));
      }
    }
    do {
      if (!pause_for(std::chrono::seconds(1), signals_.stop_token())) return false;
    } while (is_full && !has_room_again(config_, error));
    return true;
  }

  Result<void> alone() {
    while (true) {
      Result<void> served = open_and_lead();
      if (served || !may_wait_after(served.error())) return served;
      if (!wait_after(served.error()) || is_retired()) return {};
    }
  }

  /// The store may have been replaced while it was closed, so the new options make this ask the witnesses again.
  Result<void> open_and_lead() {
    HF_TRY(const auto store, open_store(config_, store_options_));
    HF_CHECK(require_files_disk(*store, config_.data));
    HF_TRY(trustee_options_, trustee_options_of(config_, log_, clock_, running_, terminal_));
    do {
      HF_CHECK(lead(*store, nullptr));
    } while (!is_retired() && !signals_.stop_token().stop_requested());
    return {};
  }

  /// Follows and leads in turn. Each turn opens everything anew, so nothing that a deposed leader knew decides again.
  Result<void> among_others() {
    HF_CHECK(server::make_tls(config_.tls));  // a takeover would be too late to find it wrong
    HF_TRY(trustee_options_, trustee_options_of(config_, log_, clock_, running_, terminal_));
    HF_TRY(const auto relay, server::Relay::create(config_, signals_.stop_token()));
    Result<void> done = take_turn(*relay);
    while (!relay->is_stopping() && !is_retired() && (done || may_wait_after(done.error()))) {
      relay->follow({}, "");
      if (!done && !wait_after(done.error())) return {};
      done = take_turn(*relay);
    }
    return done;
  }

  Result<void> take_turn(server::Relay& relay) {
    HF_TRY(const auto store, join_store(config_, store_options_));
    storage::SharedStore& shared = *storage::shared(*store);
    const SharedKeys sharing(*keys_, shared);
    HF_TRY(const std::uint64_t entries_before, store->end(evidence::kJournal));
    const auto on_ready = [&]() -> Result<void> {
      if (!is_announced_) HF_CHECK(require_root_keys(*store));
      if (auto health = store->health(); !health && has_room_again(config_, health.error())) return health;
      return say_ready(relay.ports(), config_.console ? config_.console->url : "", true);
    };
    trustee_options_.handover = std::make_shared<trustee::LedgerHandover>();
    const auto open = [&](trustee::LeaderLink& leader) {
      return trustee::Trustee::open_follower(*store, keys_->root_keys(), leader, trustee_options_.sealed,
                                             trustee_options_.handover);
    };
    signals_.defer_stop();  // a server that is elected has to hand over, or the others wait for a failover
    HF_TRY(auto follower, server::Follower::create(config_, shared, relay, signals_, log_, open));
    HF_TRY(const bool is_elected, follow_leaders(shared, relay, *follower, log_, on_ready));
    // Replacing a leader that never passed the rollback check is a start, and not a failover.
    bool& is_failover = trustee_options_.is_failover;
    is_failover = is_failover || follower->has_followed();
    follower.reset();
    if (!is_elected) return {};
    is_failover = is_failover || store->end(evidence::kJournal).value_or(0) > entries_before;
    if (auto current = keys_->catch_up(); !current) {
      // A running server that lacks the newest root key leaves the lead to another, and stays a follower.
      if (is_announced_) current.error().code = Code::unavailable;
      return current;
    }
    return lead(*store, &relay);
  }

  /// A takeover would be too late to find that a follower's file missed a rotation.
  Result<void> require_root_keys(storage::Store& store) const {
    HF_CHECK(keys_->catch_up());
    const auto opened = vault::Vault::check_keys(store, keys_->root_keys());
    if (opened || !vault::is_missing_root_key(opened.error())) return {};
    return fail(Code::invalid, "vault.root_key.missing", config_.root_keys,
                "this file lacks the store's root key, so this server could not take over; copy it from the leader");
  }

  Result<void> lead(storage::Store& store, server::Relay* relay) {
    HF_TRY(const bool has_retired, retire_if_confirmed(config_, store));
    if (has_retired) return {};
    const ServerKeyMonitor key_monitor(*keys_);
    server::Server* running = nullptr;
    trustee_options_.keys = &key_monitor;
    trustee_options_.stop = signals_.stop_token();
    trustee_options_.reopen = [&running] { running->stop(); };
    auto opened = open_trustee(config_, store, *keys_, clock_, trustee_options_);
    if (!opened && opened.error().slug == "server.stopping") return {};
    HF_TRY(const auto trustee, std::move(opened));
    trustee_options_.is_failover = true;
    HF_CHECK(require_clock_of_today(clock_, !trustee->has_agreement()));
    const ByteView cluster_key = relay ? storage::shared(store)->cluster_key() : ByteView();
    HF_TRY(
        const auto server,
        server::Server::create(config_, *trustee, {.signals = &signals_, .relay = relay, .cluster_key = cluster_key}));
    running = server.get();
    mark_used(config_, *trustee);
    HF_CHECK(say_ready(server->ports(), server->console_url(), trustee->has_agreement()));
    const auto watch = relay ? watch_term(*storage::shared(store), *trustee, *server, log_) : std::jthread();
    Result<void> full_disk;
    std::jthread disk_watch = watch_full_disk(config_, store, *trustee, *server, full_disk);
    const Result<void> served = server->run();
    disk_watch = {};
    mark_used(config_, *trustee);
    return served && !signals_.stop_token().stop_requested() ? full_disk : served;
  }

  Result<void> say_ready(const server::Server::Ports& ports, const std::string& console_url, bool has_agreement) {
    if (waiting_.clear()) log_.event(server::LogLevel::warn, "server.ready", "the wait is over, and the store is open");
    if (is_announced_) return {};
    const Ready ready = ready_of(config_, ports, console_url);
    // A stop has to remove a ready file. A pipe needs no removal, and its reader may never come.
    if (std::error_code unknown; !std::filesystem::is_other(ready_file_, unknown)) signals_.defer_stop();
    if (const auto warning = quick_build_warning()) log_.event(server::LogLevel::warn, "unoptimised-build", *warning);
    terminal_.announce(ready, has_agreement);
    HF_CHECK(write_ready(ready_file_, ready));  // to a pipe, once somebody reads it
    signals_.defer_stop();
    ::sd_notify(0, "READY=1");
    is_announced_ = true;
    return {};
  }

  /// Removes the ready file, unless it is a device or a pipe, which was written to as it is.
  void withdraw() const {
    std::error_code ignored;
    const bool is_ours = std::filesystem::is_regular_file(std::filesystem::symlink_status(ready_file_, ignored));
    if (is_announced_ && is_ours) std::filesystem::remove(ready_file_, ignored);
  }

  server::Config config_;
  server::Signals& signals_;
  const std::string ready_file_;
  const ServerTerminal& terminal_;
  const server::AccessLog& log_;
  std::unique_ptr<keys::ServerKeys> keys_;
  Descriptor main_port_, evidence_port_;
  SystemClock clock_;
  RunningTime running_;
  storage::RocksOptions store_options_;
  trustee::TrusteeOptions trustee_options_;
  WaitStatus waiting_;
  bool is_announced_ = false;
};

}  // namespace

Result<void> run_server(const server::Config& config, server::Signals& signals, const server::AccessLog& log,
                        const std::string& ready_file, const ServerTerminal& terminal) {
  return Serving(config, signals, log, ready_file, terminal).run();
}

}  // namespace holdfast::cli
