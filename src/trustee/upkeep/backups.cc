#include "trustee/upkeep/backups.h"

#include <algorithm>
#include <boost/json.hpp>

#include "agreement/span.h"
#include "ledger/governance/conditions.h"
#include "trustee/backup/folder.h"
#include "trustee/impl.h"
#include "trustee/upkeep/backup_check.h"
#include "trustee/upkeep/place_backups.h"
#include "vault/files/completeness.h"
#include "vault/index/lookup_index.h"
#include "vault/keys/key_maintenance.h"

namespace holdfast::trustee {
namespace {

/// The trustee holds itself to the shortest deadline for erasure that the agreement sets for anybody.
UnixMillis default_backup_keep_ms(const agreement::Plan& plan) {
  std::chrono::milliseconds out(backups::kDefaultKeepMs);
  if (plan.mirrored_by) out = std::min<std::chrono::milliseconds>(out, plan.mirrored_by->erase_within);
  for (const agreement::Flow& flow : plan.flows) {
    if (flow.erase_within) out = std::min<std::chrono::milliseconds>(out, *flow.erase_within);
  }
  return out.count();
}

}  // namespace

Backups::Backups(Trustee::Impl& self) : self_(self) {}
Backups::~Backups() = default;

void Backups::start() {
  if (!self_.options.backups.place.empty()) place_ = std::make_unique<Place>(*this);
}

void Backups::join() {
  if (place_) place_->join();
}

Result<std::string> Backups::take_to_place(const std::atomic<bool>& stop) {
  if (place_) return place_->take([&stop] { return stop.load(); });
  return fail(Code::invalid, "backup.place.none", "",
              "this server has no backup place; name one with 'holdfast backup --place PLACE', or give --rotate, or "
              "DIR and --keys");
}

void Backups::note_snapshot() {
  if (place_) place_->request();
}

std::string Backups::series() const {
  return "holdfast-" +
         to_hex(self_.vault->derive_secret("name of the backups of " + self_.own_name()).view().substr(0, 8));
}

Result<void> Backups::load() {
  const std::scoped_lock lock(recording_, mutex_);
  HF_TRY(saved_, backups::load_state(self_.store));
  if (saved_.series != series()) return {};
  state_ = saved_;
  state_.place_log_failure.clear();
  if (state_.place != self_.options.backups.place) {
    state_.place = state_.place_failure = "";
    state_.place_at = state_.place_since = 0;
  }
  if (self_.options.backups.has_timer) return {};
  state_.first_run_at = state_.oldest_at = state_.expected_since = 0;
  state_.failure.clear();
  return {};
}

void Backups::expect() {
  const BackupSettings& settings = self_.options.backups;
  if ((!settings.has_timer && settings.place.empty()) || self_.options.is_trial || !self_.clock.known()) return;
  const UnixMillis now = self_.clock.now();
  change([&](backups::State& state) {
    if (settings.has_timer && state.expected_since == 0) state.expected_since = now;
    if (state.place != settings.place) state.place_since = now;
    state.place = settings.place;
  });
}

backups::State Backups::state() const {
  const auto active = self_.state->active();
  const std::lock_guard lock(mutex_);
  backups::State out = state_;
  if (!active || out.series.empty()) return out;
  const std::chrono::milliseconds configured = self_.options.backups.keep;
  out.keep_ms = configured.count() != 0 ? configured.count() : default_backup_keep_ms(*active->plan);
  return out;
}

void Backups::change(const std::function<void(backups::State&)>& edit) {
  std::string name = series();
  {
    const std::lock_guard lock(mutex_);
    state_.series = std::move(name);
    edit(state_);
  }
  record();
}

void Backups::record() {
  if (!self_.state->active() || self_.is_frozen || !self_.clock.known()) return;
  const std::lock_guard lock(recording_);
  const backups::State current = state();
  if (current != saved_ && backups::save_state(self_.store, current)) saved_ = current;
  const backups::Health health = current.health(self_.clock.now());
  static_cast<void>(log_condition(self_, self_.own_name(), ledger::conditions::kOverdueBackup,
                                  health.is_overdue || health.is_unpruned));
}

Result<void> Backups::copy(const std::string& directory, const std::string& keys_directory) {
  HF_CHECK(self_.store.prepare_backup(directory, keys_directory));
  HF_CHECK(self_.vault->lookups().scrub_index());
  HF_CHECK(self_.vault->keys().scrub_keys([] { return false; }));
  // The entry comes first, so that every copy is on record and contains it.
  HF_CHECK(self_.append_now(self_.own_name(), evidence::BackupTaken{self_.log().size()}));
  return self_.store.backup(directory, keys_directory);
}

Result<void> Backups::take_manual(const std::string& directory, const std::string& keys_directory) {
  const UnixMillis begun = self_.clock.now();
  HF_CHECK(copy(directory, keys_directory));
  // The survey comes last, so that it also notices a disk that went away during the copy. The backup stays, because
  // one lost file must not leave the records without a backup.
  HF_CHECK(
      vault::check_completeness(self_.store, "The backup was written and can be restored, but it lacks these files."));
  if (auto checked = check_backup(self_, directory, keys_directory, [] { return Result<void>(); }); !checked) {
    checked.error().what = "the backup was written, but failed its check: " + checked.error().what;
    return std::unexpected(std::move(checked).error());
  }
  const bool shares_disk = backups::share_a_disk(directory, self_.options.backups.data);
  change([&](backups::State& state) {
    state.manual_at = begun;
    if (state.checked_at == 0) state.shares_disk = shares_disk;
  });
  return {};
}

void Backups::add_status(boost::json::object& out, bool is_trustee) const {
  const backups::State current = state();
  if (current.manual_at == 0 && current.first_run_at == 0 && current.place.empty()) return;
  const backups::Health health = current.health(self_.clock.now());
  boost::json::object& shown = out["backup"].emplace_object();
  if (current.manual_at != 0) shown["manual"] = to_rfc3339(current.manual_at);
  if (current.checked_at != 0) shown["checked"] = to_rfc3339(current.checked_at);
  if (!current.place.empty()) {
    boost::json::object& place = shown["place"].emplace_object();
    place["overdue"] = health.is_place_overdue;
    if (current.place_at != 0) place["taken"] = to_rfc3339(current.place_at);
    const std::string& failure = current.place_failure.empty() ? current.place_log_failure : current.place_failure;
    if (is_trustee && !failure.empty()) place["failed"] = failure;
  }
  if (current.first_run_at == 0) return;
  shown["keep"] = agreement::span_text(std::chrono::seconds(current.keep_ms / 1000));
  shown["overdue"] = health.is_overdue;
  if (!is_trustee) return;
  if (current.checked_at != 0) {
    shown["records"] = current.records;
    shown["keys"] = current.keys;
  }
  if (health.is_unpruned) shown["unpruned"] = current.oldest;
  if (health.has_failed) shown["failed"] = current.failure;
}

void Backups::add_statistics(std::vector<std::pair<std::string, std::uint64_t>>& out) const {
  const backups::Health health = state().health(self_.clock.now());
  if (health.age_ms) out.emplace_back("backup_age_seconds", *health.age_ms / 1000);
  if (health.checked_age_ms) out.emplace_back("backup_checked_age_seconds", *health.checked_age_ms / 1000);
  if (health.place_age_ms) out.emplace_back("backup_place_age_seconds", *health.place_age_ms / 1000);
  if (health.has_place) out.emplace_back("backup_place_overdue", health.is_place_overdue ? 1 : 0);
  out.emplace_back("backup_overdue", health.is_overdue ? 1 : 0);
  out.emplace_back("backup_expected", health.is_expected ? 1 : 0);
  out.emplace_back("backup_unpruned", health.is_unpruned ? 1 : 0);
  out.emplace_back("backup_failed", health.has_failed ? 1 : 0);
  out.emplace_back("backup_shares_disk", health.shares_disk ? 1 : 0);
}

}  // namespace holdfast::trustee
