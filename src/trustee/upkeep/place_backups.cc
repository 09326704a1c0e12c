#include "trustee/upkeep/place_backups.h"

#include <algorithm>
#include <boost/json.hpp>

#include "base/pause.h"
#include "base/priority.h"
#include "trustee/backup/folder.h"
#include "trustee/impl.h"
#include "trustee/place/workdir_files.h"
#include "trustee/upkeep/recovery.h"
#include "vault/files/completeness.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

constexpr std::chrono::milliseconds kPlaceTick{200};
constexpr std::chrono::seconds kLogEvery{20}, kFirstRetry{2}, kUnreachableRetryMax{30}, kBackupRetryMax{900};

/// The beginnings of the kinds of entries that go at once, and of those whose effect only a new backup has.
constexpr std::array<std::string_view, 8> kUrgentKinds{"erasure.",         "order.given",      "subject.restricted",
                                                       "subject.objected", "choice.withdrawn", "module.withdrawn",
                                                       "agreement.",       "handover."};
constexpr std::array<std::string_view, 4> kKindsForBackup{"agreement.", "module.submitted", "module.released",
                                                          "root-key.rotated"};

/// Decoding every entry would cost as much as logging it. A false match only sends something early.
bool has_kind_among(ByteView record, std::span<const std::string_view> kinds) {
  constexpr std::string_view kMember = R"("kind":")";
  for (auto at = record.find(kMember); at != ByteView::npos; at = record.find(kMember, at + 1)) {
    const ByteView value = record.substr(at + kMember.size());
    if (std::ranges::any_of(kinds, [&](std::string_view each) { return value.starts_with(each); })) return true;
  }
  return false;
}

}  // namespace

Backups::Place::Place(Backups& owner)
    : owner_(owner),
      self_(owner.self_),
      taker_([this](const std::stop_token& stop) { take_until_stopped(stop); }),
      follower_([this](const std::stop_token& stop) { follow_until_stopped(stop); }) {}

// A restored server that may lack entries leaves the place alone, so that the restore can be repeated.
Result<void> Backups::Place::require_ready() const {
  HF_CHECK(self_.active());
  return require_log_confirmed(self_);
}

Result<place::Writer> Backups::Place::open(const std::function<bool()>& is_stopping) const {
  const BackupSettings& settings = self_.options.backups;
  HF_TRY(place::Address address, place::Address::parse(settings.place));
  auto key = place::BackupKey::load(settings.workdir + "/" + place::kBackupKeyFile);
  if (!key && key.error().code == Code::not_found) key.error().what += "; run 'holdfast backup --place PLACE'";
  if (!key) return std::unexpected(key.error());
  place::Remote remote{std::move(address), settings.workdir + "/" + place::kAccessFolder, key->folder(), is_stopping};
  const auto generation = static_cast<std::uint64_t>(self_.vault->lifecycle().restored_at().value_or(0));
  return place::Writer{std::move(remote), *std::move(key), settings.workdir, self_.store, self_.log(), generation};
}

Result<place::Sent> Backups::Place::send_backup(const std::function<bool()>& is_stopping) {
  const BackupSettings& settings = self_.options.backups;
  pause_ = std::max(kFirstRetry, 2 * pause_);
  HF_TRY(const place::Writer writer, open(is_stopping));
  const auto listing = writer.list();
  if (!listing) pause_ = std::min(pause_, kUnreachableRetryMax);
  if (listing || listing.error().code == Code::conflict) entries_there_ = listing ? listing->entries : 0;
  HF_CHECK(listing);
  const auto root_keys = self_.roots.ids();
  HF_TRY(Bytes files, place::pack_workdir(settings.workdir, settings.key_files));
  // The entry comes first, so that every copy is on record and contains it.
  HF_TRY(const auto taken, self_.append_now(self_.own_name(), evidence::BackupTaken{self_.log().size()}));
  HF_TRY(const place::Sent sent, writer.send_backup(*listing, taken, std::move(files), [&]() -> Result<void> {
    if (root_keys != self_.roots.ids())
      return fail(Code::unavailable, "backup.interrupted", "", "the root key was rotated meanwhile; try again");
    return vault::check_completeness(self_.store, "The place keeps its earlier backup, which may have them.");
  }));
  entries_there_ = sent.entries;
  if (root_keys == self_.roots.ids()) ::unlink(settings.uncopied_mark.c_str());
  const place::Address& address = writer.remote.address;
  const bool shares_disk =
      address.kind == place::Address::Kind::folder && backups::share_a_disk(address.path, settings.data);
  owner_.change([&](backups::State& state) {
    state.place = settings.place;
    state.place_at = taken.at;
    state.place_shares_disk = shares_disk;
    state.place_failure.clear();
    state.place_log_failure.clear();
  });
  return sent;
}

void Backups::Place::note_outcome(std::string backups::State::*failure, const Result<void>& outcome) {
  const std::string text = outcome ? "" : outcome.error().text();
  const std::string before = owner_.state().*failure;
  // rclone's messages differ in ports and names, and each change of the state is a write.
  if (text.empty() == before.empty() && (text.empty() || failure == &backups::State::place_log_failure)) return;
  if (before.empty() && self_.options.notice) self_.options.notice({"backup.place.failed", text, true});
  owner_.change([&](backups::State& state) { state.*failure = text; });
}

Result<std::string> Backups::Place::take(const std::function<bool()>& is_stopping) {
  HF_CHECK(require_ready());
  std::unique_lock lock(taking_, std::defer_lock);
  while (!lock.try_lock_for(kPlaceTick)) {
    if (is_stopping()) return fail(Code::unavailable, "backup.interrupted", "", "the server is stopping");
  }
  is_requested_ = false;
  due_ = Steady::now() + std::chrono::milliseconds(backups::kTickMs);
  const Result<place::Sent> sent = send_backup(is_stopping);
  pause_ = sent ? std::chrono::seconds() : std::min(pause_, kBackupRetryMax);
  retry_at_ = Steady::now() + pause_;
  if (!sent) {
    is_requested_ = true;
    // A rotation or a handover has cut this run short, which is no fault of the place.
    const bool was_cut = sent.error().slug == "backup.interrupted" || sent.error().slug == "handover.moved";
    if (!is_stopping() && !was_cut) note_outcome(&backups::State::place_failure, std::unexpected(sent.error()));
    return std::unexpected(sent.error());
  }
  return boost::json::serialize(boost::json::object{{"place", self_.options.backups.place},
                                                    {"entries", sent->entries},
                                                    {"bytes", sent->bytes},
                                                    {"key_bytes", sent->key_bytes}});
}

void Backups::Place::take_until_stopped(const std::stop_token& stop) {
  give_way();
  while (pause_for(kPlaceTick, stop)) {
    if (const std::unique_lock idle(taking_, std::try_to_lock); !idle) continue;
    const auto now = Steady::now();
    if (now < retry_at_.load() || (!is_requested_ && now < due_.load()) || !require_ready()) continue;
    static_cast<void>(take([&stop] { return stop.stop_requested(); }).has_value());
  }
}

bool Backups::Place::watch_entries(std::uint64_t& seen) {
  bool is_urgent = false;
  const std::uint64_t from = std::exchange(seen, self_.log().size());
  if (from == seen) return false;
  const auto read = self_.log().entries(from, seen, [&](std::uint64_t, ByteView record) -> Result<bool> {
    is_urgent = is_urgent || has_kind_among(record, kUrgentKinds);
    if (has_kind_among(record, kKindsForBackup)) request();
    return true;
  });
  return is_urgent || !read;
}

void Backups::Place::follow_until_stopped(const std::stop_token& stop) {
  std::optional<place::Writer> writer;
  std::uint64_t seen = self_.log().size(), sent = 0;
  bool is_urgent = true, has_failed = false;
  const auto send = [&]() -> Result<void> {
    if (!writer) {
      HF_TRY(place::Writer opened, open([&stop] { return stop.stop_requested(); }));
      writer.emplace(std::move(opened));
    }
    HF_TRY(sent, writer->send_log(sent));
    return {};
  };
  for (auto tried = Steady::now(); pause_for(has_failed ? kFirstRetry : kPlaceTick, stop);) {
    is_urgent = watch_entries(seen) || is_urgent;
    const std::uint64_t there = entries_there_;
    sent = std::max(sent, there);
    if (there == 0 || sent >= seen || (!is_urgent && Steady::now() < tried + kLogEvery)) continue;
    tried = Steady::now();
    const Result<void> done = send();
    is_urgent = sent < seen;
    // One lost connection is no finding.
    const bool had_failed = std::exchange(has_failed, !done);
    if ((done || had_failed) && !stop.stop_requested()) note_outcome(&backups::State::place_log_failure, done);
  }
}

}  // namespace holdfast::trustee
