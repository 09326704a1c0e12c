#include "audit/watch/watcher.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <thread>

#include "audit/report/counter.h"
#include "audit/watch/digest.h"
#include "audit/watch/metrics.h"
#include "audit/watch/missed_deadlines.h"
#include "base/disk_space.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/of_file.h"
#include "base/pause.h"
#include "base/service_status.h"
#include "evidence/formats/private_bundle.h"
#include "ledger/governance/custody.h"

namespace holdfast::watch {
namespace {

constexpr std::chrono::milliseconds kOutboxPoll(250), kGatewayFollowsWithin(2000);
constexpr std::size_t kStateBytesMax = std::size_t{1} << 30;

std::vector<std::string> names_of(const std::vector<Channel>& channels) {
  std::vector<std::string> out(channels.size());
  std::ranges::transform(channels, out.begin(), &Channel::name);
  return out;
}

/// The proposals are not worth delaying a finding for.
fetch::HttpOptions impatient(const std::optional<verify::AuditorAccess>& auditor) {
  fetch::HttpOptions out = auditor ? auditor->http : fetch::HttpOptions();
  out.timeout = std::chrono::seconds(10);
  out.attempts = 1;
  return out;
}

verify::Options without_private_parts(verify::Options options) {
  options.auditor.reset();
  return options;
}

Result<Descriptor> lock_folder(const std::string& folder) {
  std::error_code ignored;
  std::filesystem::create_directories(folder, ignored);
  Descriptor lock(::open((folder + "/lock").c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0600));
  if (!lock && !DiskSpace::at(folder).has_room())
    return fail(Code::unavailable, "watch.state.folder", folder, "the disk is full; free some space");
  if (!lock)
    return fail(Code::invalid, "watch.state.folder", folder, "give --state a folder that this user can write to");
  if (lock_exclusively(lock.get(), IfLocked::fail)) return lock;
  return fail(Code::unavailable, "watch.state.locked", folder,
              "another watcher uses this folder; stop it, or give --state another folder");
}

}  // namespace

Watcher::Watcher(Options options, const Clock& clock, Descriptor lock, State state)
    : options_(std::move(options)),
      clock_(clock),
      lock_(std::move(lock)),
      monitor_(options_.log, options_.folder),
      public_monitor_(without_private_parts(options_.log), options_.folder),
      server_(impatient(options_.log.auditor)),
      state_(std::move(state)),
      schedule_(state_, options_.timing, names_of(options_.channels), clock.now()) {
  state_.sees_proposals = options_.log.auditor.has_value();
  if (!options_.https) schedule_.observe_ports({});
}

Result<std::unique_ptr<Watcher>> Watcher::open(Options options, const Clock& clock) {
  HF_TRY(Descriptor lock, lock_folder(options.folder));
  const std::string path = options.folder + "/state";
  State state;
  if (const auto file = read_file(path, kStateBytesMax); file || file.error().code != Code::not_found) {
    HF_CHECK(file);
    HF_TRY(state, of_file(State::decode(*file), path));
  }
  if (options.metrics_file.empty()) options.metrics_file = options.folder + "/metrics.prom";
  return std::unique_ptr<Watcher>(new Watcher(std::move(options), clock, std::move(lock), std::move(state)));
}

Result<void> Watcher::save() const { return write_file(options_.folder + "/state", state_.encode(), 0600); }

Result<void> Watcher::write_metrics() const {
  return write_file(options_.metrics_file, metrics_text(state_, round_seconds_));
}

std::optional<std::string> Watcher::ask_server(const std::string& path) {
  if (!options_.log.auditor) return {};
  const std::string& log = options_.log.auditor->log;
  auto response = server_.get(log.substr(0, log.rfind("/log")) + path);
  if (!response || !response->ok()) return {};
  return std::move(response->body);
}

Assessment Watcher::assess(const ledger::Ledger& ledger, UnixMillis previous_entry_at, bool is_reachable) {
  const UnixMillis now = clock_.now();
  Assessment out{findings::list(ledger, now)};
  out.newest_entry_at = ledger.time(0);
  const UnixMillis since = previous_entry_at == 0 ? out.newest_entry_at : previous_entry_at;
  if (since <= now - findings::kRecentMs) out.since_last_round = findings::list(ledger, now, since);
  out.is_partial = ledger.is_partial();
  const ledger::Custody& custody = ledger.custody();
  if (custody.is_stopped && custody.successor) out.moved_to = custody.successor->address;
  if (!options_.log.auditor || !ledger.plan()) return out;
  out.lacks_proposals = true;
  if (!is_reachable) return out;
  const auto proposals = ask_server("/v1/proposals");
  if (!proposals) return out;
  out.lacks_proposals = false;
  findings::add_proposals(out.listed, *ledger.plan(), *proposals, now);
  return out;
}

/// Only the first proof of each kind is kept for a verified checkpoint, so a log that stays forked fills no disk.
Result<std::string> Watcher::keep_proof(const verify::Round& round) const {
  namespace fs = std::filesystem;
  const auto verified = round.proof.find("verified-checkpoint");
  const Hash name = sha256(verified == round.proof.end() ? "" : verified->second);
  std::string folder =
      fmt::format("{}/proof/{}-{}", options_.folder, round.inconsistency ? round.inconsistency->slug : "gap",
                  to_hex(name.view().substr(0, 8)));
  std::error_code ignored;
  if (fs::exists(folder + "/found-at", ignored)) return folder;
  for (const auto& [path, content] : round.proof) {
    const fs::path file = fs::path(folder) / path;
    fs::create_directories(file.parent_path(), ignored);
    HF_CHECK(write_file(file.string(), content));
  }
  HF_CHECK(write_file(folder + "/found-at", to_rfc3339(clock_.now()) + "\n"));
  return folder;
}

bool Watcher::gives_up_private_parts(const Error& error) {
  if (!options_.log.auditor || error.where.find(fmt::format("/{}", evidence::kPrivateFolder)) == std::string::npos)
    return false;
  // A single failure is not worth reading the whole public log.
  const std::lock_guard lock(mutex_);
  return !state_.position.had_private_parts || state_.problems.contains("unreachable");
}

Result<void> Watcher::do_round() {
  const auto begun = std::chrono::steady_clock::now();
  Observation seen{clock_.now()};
  std::unique_lock lock(mutex_);
  round_started_ = seen.started;
  const verify::Position position = state_.position;
  const UnixMillis previous_entry_at = state_.newest_entry_at;
  const bool skips_damage = schedule_.skips_damage(seen.started);
  report::Options counting;
  if (position.memory.empty()) counting.period.from = state_.digest.since;
  lock.unlock();

  report::Report counted;
  std::vector<Finding> missed;
  verify::Monitor* monitor = begun < private_retry_at_ ? &public_monitor_ : &monitor_;
  const auto advance = [&] {
    counted = {};
    report::Counter counter(counting, counted);
    MissedDeadlines deadlines(counter);
    // The first round reads the time before the watcher existed.
    verify::Listener& listener = position.memory.empty() ? static_cast<verify::Listener&>(counter) : deadlines;
    seen.round = monitor->advance(position, listener, skips_damage);
    missed = deadlines.found();
  };
  advance();
  if (!seen.round && gives_up_private_parts(seen.round.error())) {
    options_.warn(seen.round.error());
    private_retry_at_ = begun + std::chrono::hours(1);  // The server logs each refusal.
    monitor = &public_monitor_;
    advance();
  }
  const bool is_verified = seen.round && seen.round->reached;
  const ledger::Ledger* const ledger = monitor->state();
  if (ledger) seen.assessment = assess(*ledger, previous_entry_at, is_verified);
  if (seen.assessment && is_verified) seen.assessment->missed = std::move(missed);
  if (seen.round && !seen.round->proof.empty()) {
    const auto kept = keep_proof(*seen.round);
    if (!kept) options_.warn(kept.error());
    seen.proof_folder = kept.value_or("");
  }
  seen.ended = clock_.now();

  lock.lock();
  if (is_verified && ledger) add_to_digest(state_.digest, counted, *ledger);
  round_started_ = 0;
  schedule_.observe(seen);
  HF_CHECK(save());
  lock.unlock();
  const Result<void> snapshot = monitor->save_if_due();
  lock.lock();
  round_seconds_ = std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count();
  HF_CHECK(write_metrics());
  HF_CHECK(seen.round);
  HF_CHECK(snapshot);
  lock.unlock();
  if (is_verified && ledger) HF_CHECK(check_ports(*ledger));
  if (is_verified) return ledger && ledger->plan() ? check_renewals(*ledger->plan()) : Result<void>();
  return fail(
      Code::corrupt, "watch.log.unverified", options_.log.log,
      "the log is forked, rolled back or damaged, or other keys have signed it; the watcher's message says which");
}

/// The log's findings are already queued, so a slow site does not delay them.
Result<void> Watcher::check_ports(const ledger::Ledger& ledger) {
  if (!options_.https) return {};
  const https_check::Access& access = *options_.https;
  const std::vector<https_check::Port> ports = https_ports(ledger, clock_.now());
  if (!port_checks_.is_due(ports)) return {};
  const std::vector<PortObservation> hosts = port_checks_.record(https_check::check_ports(ports, access));
  const std::lock_guard lock(mutex_);
  schedule_.observe_ports(hosts);
  HF_CHECK(save());
  return write_metrics();
}

Result<void> Watcher::check_renewals(const agreement::Plan& plan) {
  constexpr unsigned kRoundsPerCheck = 6;
  if (renewal_rounds_++ % kRoundsPerCheck != 0) return {};
  for (const Channel& channel : options_.channels) {
    const std::string party = reminded_party(channel.name);
    if (reminders_checked_for_ == plan.version || party.empty() || plan.find_party(party)) continue;
    options_.warn(fail(Code::invalid, "watch.remind.party", party,
                       "the agreement has no party of this name, so it gets no reminders; correct --remind")
                      .error());
  }
  reminders_checked_for_ = plan.version;
  const auto status = ask_server("/v1/status");
  std::vector<Finding> found;
  findings::add_expiries(found, plan, port_checks_.expiries(), clock_.now());
  if (status) findings::add_expiries(found, plan, findings::expiries_in_status(*status), clock_.now());
  const std::lock_guard lock(mutex_);
  const bool is_complete = status || !options_.log.auditor;
  if (found.empty() && (!is_complete || std::ranges::none_of(state_.listed, findings::is_certificate_expiry)))
    return {};
  schedule_.observe_expiries(found);
  HF_CHECK(save());
  return write_metrics();
}

Result<void> Watcher::deliver(const Channel& channel, bool flushes) {
  std::unique_lock lock(mutex_);
  if (round_started_ != 0) schedule_.observe_delay(round_started_, clock_.now(), round_seconds_ == 0);
  while (const std::optional<Message> message = schedule_.next(channel.name, clock_.now(), flushes)) {
    // Once it is saved, a repeat has the same id. A full disk must not keep it from being sent.
    if (const auto saved = save(); !saved) options_.warn(saved.error());
    lock.unlock();
    Result<void> sent = channel.send(*message);
    lock.lock();
    schedule_.record_attempt(channel.name, sent.has_value(), clock_.now());
    for (const auto& written : {save(), write_metrics()}) {
      if (!written) options_.warn(written.error());
    }
    if (sent) continue;
    if (sent.error().where.empty()) sent.error().where = channel.name;
    return sent;
  }
  return {};
}

Result<void> Watcher::run_once() {
  Result<void> out = do_round();
  if (out && port_checks_.awaits_confirmation()) {
    std::this_thread::sleep_for(kGatewayFollowsWithin);
    out = do_round();
  }
  for (const Channel& channel : options_.channels) {
    Result<void> sent = deliver(channel, true);
    if (!sent && !out) options_.warn(sent.error());
    if (out) out = std::move(sent);
  }
  return out;
}

void Watcher::run(std::chrono::milliseconds interval, const std::stop_token& stop) {
  std::vector<std::jthread> senders;
  senders.reserve(options_.channels.size());
  for (const Channel& channel : options_.channels) {
    senders.emplace_back([this, &channel, &stop] {
      while (pause_for(kOutboxPoll, stop)) {
        if (const auto sent = deliver(channel, false); !sent) options_.warn(sent.error());
      }
    });
  }
  WaitStatus waiting;
  for (std::chrono::milliseconds pause(0); pause_for(pause, stop);) {
    const std::clock_t begun = std::clock();
    const Result<void> done = do_round();
    if (!done && waiting.set(done.error(), "a log that it can verify")) options_.warn(done.error());
    if (done) waiting.clear();
    // A round that fails late reads the same entries again. That may take a fifth of a processor.
    const std::chrono::milliseconds used((std::clock() - begun) * kSecond / CLOCKS_PER_SEC);
    pause = done ? interval : std::max(interval, 4 * used);
    if (port_checks_.awaits_confirmation()) pause = std::max(pause, kGatewayFollowsWithin);
  }
}

}  // namespace holdfast::watch
