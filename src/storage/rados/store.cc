#include <algorithm>
#include <charconv>
#include <optional>
#include <thread>

#include "base/pause.h"
#include "base/secret.h"
#include "storage/rados/blobs.h"
#include "storage/rados/claim.h"
#include "storage/rados/head.h"
#include "storage/rados/journals.h"
#include "storage/rados/lockers.h"
#include "storage/rados/membership.h"
#include "storage/rados/root_key_exchange.h"
#include "storage/rados/shelf_keys.h"
#include "storage/rados/striped_files.h"
#include "storage/snapshot.h"

namespace holdfast::storage {
namespace {

/// An attribute of the head: the snapshot of a backup under way, which the next leader removes after a crash.
constexpr char kSnapshot[] = "snapshot";

class RadosStore final : public MovableStore, public SharedStore {
 public:
  RadosStore(std::unique_ptr<Cluster> cluster, const RadosOptions& options, std::shared_ptr<Store> keys,
             Key256 cluster_key)
      : options_(options),
        keys_(std::move(keys)),
        cluster_key_(std::move(cluster_key)),
        cluster_(std::move(cluster)),
        keyring_(*cluster_, *keys_, cluster_key_, options_),
        shelf_keys_(*cluster_, keyring_),
        root_key_exchange_(*cluster_, shelf_keys_, cluster_key_, options_.server_id),
        splitter_(*cluster_, options.object_weight_max),
        maps_(*cluster_, splitter_),
        records_(*cluster_, maps_, splitter_, Shelf::records, nullptr),
        sealed_(*cluster_, maps_, splitter_, Shelf::keys, &shelf_keys_),
        tree_(*cluster_, maps_, splitter_, Shelf::key_tree, nullptr),
        blobs_(*cluster_, maps_),
        files_(*cluster_, maps_, [this] { return may_write(); }),
        journals_(*cluster_, options.clock ? *options.clock : system_clock_),
        claim_(*cluster_, kHead, options_),
        membership_(*cluster_, keyring_, claim_, cluster_key_, options_) {}

  /// The background threads write, so they end before the claim is given up.
  ~RadosStore() override {
    upkeep_ = {};
    splitter_.stop();
  }

  static Result<std::unique_ptr<RadosStore>> open(const RadosOptions& options, std::shared_ptr<Store> keys) {
    HF_TRY(auto cluster, Cluster::connect(options));
    HF_TRY(Key256 cluster_key, open_head(*cluster, *keys, options));
    auto store = std::make_unique<RadosStore>(std::move(cluster), options, std::move(keys), std::move(cluster_key));
    HF_CHECK(store->start());
    return store;
  }

  Result<Leader> contend(const std::string& addresses) override {
    HF_CHECK(membership_.health());
    if (!membership_.has_key_holder()) HF_CHECK(keyring_.require_open());
    HF_TRY(Leader leader, claim_.contend(addresses, has_keys()));
    if (leader.is_self) HF_CHECK(begin_term());
    return leader;
  }
  bool has_keys() const override { return keyring_.current()->is_open; }
  bool is_deposed() const override { return claim_.is_lost() || (claim_.leads() && !has_keys()); }
  std::vector<ServerInfo> servers() const override { return membership_.servers(); }
  Result<void> forget(std::string_view id) override { return membership_.forget(std::string(id)); }
  std::string own_id() const override { return options_.server_id; }
  std::string own_host() const override {
    std::string host = cluster_->address().substr(0, cluster_->address().rfind(':'));
    if (host.starts_with('v')) host.erase(0, host.find(':') + 1);  // the version of Ceph's protocol
    std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
    return host;
  }
  ByteView cluster_key() const override { return cluster_key_.view(); }
  RootKeyExchange& root_key_exchange() override { return root_key_exchange_; }

  Result<std::optional<Bytes>> get(Shelf shelf, const LockerId& id, ByteView key) const override {
    return lockers(shelf).get(id, key);
  }
  Result<Version> version(Shelf shelf, const LockerId& id) const override {
    HF_TRY(const LockerState state, lockers(shelf).state(id));
    return state.version();
  }
  std::vector<Result<LockerContent>> fetch(Shelf shelf, std::span<const LockerRead> reads) const override {
    return lockers(shelf).fetch(reads);
  }
  std::vector<Result<Version>> apply(std::span<const LockerChange> changes) override { return apply(changes, false); }
  std::vector<Result<Version>> place(std::span<const LockerChange> changes) override { return apply(changes, true); }
  std::vector<Result<Version>> apply(std::span<const LockerChange> changes, bool places) {
    if (const auto may = may_write(); !may) {
      return std::vector<Result<Version>>(changes.size(), std::unexpected<Error>(may.error()));
    }
    std::vector<Result<Version>> results(changes.size(), Version{0});
    // Keys first: a crash in between leaves a key without records rather than records without their key.
    for (const Shelf shelf : {Shelf::keys, Shelf::key_tree, Shelf::records}) {
      std::vector<std::size_t> which;
      for (std::size_t i = 0; i < changes.size(); ++i) {
        if (changes[i].shelf == shelf) which.push_back(i);
      }
      if (which.empty()) continue;
      std::shared_lock lock(removing_keys_, std::defer_lock);
      if (shelf == Shelf::keys) lock.lock();
      lockers(shelf).apply(changes, which, results, places);
    }
    return results;
  }
  Result<void> scan(Shelf shelf, const LockerId& id, ByteView prefix, ByteView from,
                    const std::function<bool(ByteView, ByteView)>& visit) const override {
    return lockers(shelf).scan(id, prefix, from, visit);
  }
  Result<void> remove(Shelf shelf, std::span<const LockerId> ids) override {
    HF_CHECK(may_write());
    if (shelf != Shelf::keys) return lockers(shelf).remove(ids);
    const std::unique_lock lock(removing_keys_);
    return remove_keys(ids);
  }
  Result<void> shred(Shelf shelf, std::span<const LockerId> ids) override {
    HF_CHECK(may_write());
    if (shelf == Shelf::keys) {
      const std::lock_guard lock(erasing_);
      std::set<ShelfKeys::Drawer> drawers;
      for (const LockerId& id : ids) drawers.insert(ShelfKeys::drawer_of(id));
      {
        const std::unique_lock removing(removing_keys_);
        HF_CHECK(remove_keys(ids));
        HF_CHECK(shelf_keys_.discard(ids));
      }
      HF_CHECK(shelf_keys_.rekey(std::move(drawers), [] { return false; }));
      return membership_.await_renewals();
    }
    return fail(
        Code::unsupported, "storage.shred.unsupported", options_.pool,
        "the cluster's disks cannot be searched, so this engine shreds only the key shelf: it is encrypted, and its "
        "key is destroyed on the servers' machines");
  }
  Result<bool> shred_removed_keys(const std::function<bool()>& stop) override {
    HF_CHECK(may_write());
    // Drawers are re-encrypted in groups, because every server replaces its key pair after each drop of keys.
    constexpr std::size_t kGroup = 16;
    std::set<ShelfKeys::Drawer> group;
    for (const ShelfKeys::Drawer drawer : ShelfKeys::all_drawers()) {
      HF_TRY(const bool is_pruned, discard_removed(drawer, stop));
      if (!is_pruned) return false;
      group.insert(drawer);
      if (group.size() < kGroup) continue;
      HF_TRY(const bool is_rekeyed, shelf_keys_.rekey(std::exchange(group, {}), stop));
      if (!is_rekeyed) return false;
    }
    HF_CHECK(membership_.await_renewals());
    return true;
  }
  /// The OSDs compact their own files. A backup copies items and not files, so it holds no deleted item.
  Result<void> scrub(Shelf shelf, const LockerId& id) override {
    HF_CHECK(may_write());
    return splitter_.purge(lockers(shelf).object_of(id));
  }
  Result<bool> scrub_key_tree(const std::function<bool()>&) override { return true; }
  Result<std::vector<ListedLocker>> list_versions(Shelf shelf, std::optional<LockerId> after,
                                                  std::size_t count) const override {
    return lockers(shelf).list(after, count);
  }

  Result<void> put_blobs(std::span<const Blob> blobs) override {
    HF_CHECK(may_write());
    return blobs_.put(blobs);
  }
  Result<std::optional<Bytes>> get_blob(std::string_view name) const override { return blobs_.get(name); }
  Result<std::vector<std::string>> list_blobs(std::string_view prefix, std::string_view after,
                                              std::size_t count) const override {
    return blobs_.list(prefix, after, count);
  }
  Result<void> delete_blobs(std::span<const std::string> names) override {
    HF_CHECK(may_write());
    return blobs_.remove(names);
  }

  FileStore& files() override { return files_; }

  Result<void> append(std::string_view journal, std::uint64_t position, std::uint32_t count, ByteView packed,
                      std::uint64_t lease) override {
    HF_CHECK(may_write());
    return journals_.append(journal, position, count, packed, lease);
  }
  Result<void> read(std::string_view journal, std::uint64_t from,
                    const std::function<bool(std::uint64_t, std::uint32_t, ByteView)>& visit) const override {
    return journals_.read(journal, from, visit);
  }
  Result<std::uint64_t> end(std::string_view journal) const override { return journals_.end(journal); }
  Result<void> begin_at(std::string_view journal, std::uint64_t position, std::uint64_t lease) override {
    HF_CHECK(may_write());
    return journals_.begin_at(journal, position, lease);
  }
  Result<void> trim(std::string_view journal, std::uint64_t position) override {
    return journals_.trim(journal, position);
  }

  Result<std::uint64_t> acquire(std::string_view name, std::string_view owner, std::chrono::milliseconds ttl) override {
    HF_CHECK(may_write());
    return journals_.acquire(name, owner, ttl);
  }
  Result<void> renew(std::string_view name, std::uint64_t token, std::chrono::milliseconds ttl) override {
    HF_CHECK(may_write());
    return journals_.renew(name, token, ttl);
  }
  Result<void> release(std::string_view name, std::uint64_t token) override {
    HF_CHECK(may_write());
    return journals_.release(name, token);
  }

  Result<void> health() const override {
    HF_CHECK(may_write());
    HF_CHECK(keys_->health());
    return cluster_->health();
  }
  Result<void> prepare_backup(const std::string& directory, const std::string& keys_directory) override {
    return keys_->prepare_backup(directory, keys_directory);
  }
  Result<void> backup(const std::string& directory, const std::string& keys_directory) override {
    return with_snapshot([&] { return prepare_backup(directory, keys_directory); },
                         [&](const Store& frozen) { return options_.write_backup(frozen, directory, keys_directory); });
  }
  Result<void> read_snapshot(const std::function<Result<void>(Snapshot&)>& read) override {
    return with_snapshot([] { return Result<void>(); },
                         [&](const Store& frozen) {
                           Snapshot snapshot(movable(frozen));
                           return read(snapshot);
                         });
  }

  std::optional<std::uint64_t> room() const override { return cluster_->room(); }
  std::vector<std::pair<std::string, std::uint64_t>> statistics() const override {
    auto out = keys_->statistics();
    out.emplace_back("rados_operations", cluster_->operations());
    out.emplace_back("rados_unanswered", cluster_->unanswered());
    out.emplace_back("rados_upkeep_pending", splitter_.pending() + (is_upkeep_due_ ? 1 : 0));
    out.emplace_back("rados_upkeep_failures", splitter_.failures() + upkeep_failures_);
    const auto all = servers();
    out.emplace_back("servers", all.size());
    out.emplace_back("servers_following", std::ranges::count(all, ServerInfo::State::following, &ServerInfo::state));
    out.emplace_back("servers_away", std::ranges::count(all, ServerInfo::State::away, &ServerInfo::state));
    out.emplace_back("servers_keys_behind",
                     std::ranges::count_if(all, [](const auto& each) { return each.keys_behind > 0; }));
    return out;
  }

 private:
  const RadosLockers& lockers(Shelf shelf) const {
    return shelf == Shelf::keys ? sealed_ : shelf == Shelf::key_tree ? tree_ : records_;
  }
  RadosLockers& lockers(Shelf shelf) {
    return shelf == Shelf::keys ? sealed_ : shelf == Shelf::key_tree ? tree_ : records_;
  }
  Result<void> may_write() const { return options_.alone && !options_.read_only ? claim_.check() : Result<void>(); }

  Result<void> start() {
    if (!options_.read_only && options_.role != RadosOptions::Role::owner) return membership_.start();
    HF_CHECK(keyring_.refresh());
    HF_CHECK(keyring_.require_open());
    if (options_.read_only) return shelf_keys_.check();
    HF_CHECK(claim_.take());
    HF_CHECK(begin_term());
    return membership_.start();
  }

  /// The caller holds removing_keys_. Without `unlist`, listing the shelf would cost as much as its former size.
  Result<void> remove_keys(std::span<const LockerId> ids) {
    HF_CHECK(sealed_.remove(ids));
    return sealed_.unlist(ids);
  }

  /// Discards the secrets of the drawer's lockers that do not exist, a page at a time. False if `stop` ended it early.
  Result<bool> discard_removed(ShelfKeys::Drawer drawer, const std::function<bool()>& stop) {
    for (std::optional<LockerId> after; !stop();) {
      HF_TRY(const std::vector<LockerId> owners, shelf_keys_.owners(drawer, after));
      if (owners.empty()) return true;
      after = owners.back();
      const std::unique_lock lock(removing_keys_);
      HF_TRY(const std::vector<LockerState> states, sealed_.states(owners));
      std::vector<LockerId> removed;
      for (std::size_t i = 0; i < owners.size(); ++i) {
        if (!states[i].exists && owners[i] != RadosRootKeyExchange::kSecret) removed.push_back(owners[i]);
      }
      HF_CHECK(sealed_.unlist(removed));
      HF_CHECK(shelf_keys_.discard(removed));
    }
    return false;
  }

  /// What an earlier leader left unfinished is done in the background, so that it cannot delay or fail a start.
  Result<void> begin_term() {
    HF_CHECK(membership_.step());
    HF_CHECK(shelf_keys_.check());
    HF_TRY(const bool is_unsplit, upgrade_head(*cluster_));
    HF_CHECK(keyring_.exclude_legacy_servers());
    HF_CHECK(drop_snapshot());
    splitter_.start();
    is_upkeep_due_ = true;
    upkeep_ = std::jthread([this, is_unsplit](const std::stop_token& stop) {
      constexpr std::chrono::seconds kRetryAfter{5};
      while (!finish_earlier_work(is_unsplit, stop)) {
        ++upkeep_failures_;
        if (!pause_for(kRetryAfter, stop) || claim_.is_lost()) return;
      }
      is_upkeep_due_ = false;
    });
    return {};
  }

  Result<void> finish_earlier_work(bool is_unsplit, const std::stop_token& stop) {
    HF_CHECK(shelf_keys_.rekey(ShelfKeys::all_drawers(), [&stop] { return stop.stop_requested(); }));
    if (!is_unsplit || stop.stop_requested()) return {};
    // The vault's own lockers have the lowest ids. Any other large object is found when it next grows.
    constexpr std::size_t kOwnLockersMax = 16;
    HF_TRY(const std::vector<ListedLocker> own, records_.list(std::nullopt, kOwnLockersMax));
    std::vector<std::string> objects;
    for (const ListedLocker& each : own) objects.push_back(records_.object_of(each.id));
    for (unsigned i = 0; i < RadosLockers::kListings; ++i) objects.push_back(records_.listing_of(i));
    for (const std::string& object : objects) {
      HF_CHECK(splitter_.examine(object, stop));
      if (stop.stop_requested()) return {};
    }
    return note_objects_split(*cluster_);
  }

  Result<void> with_snapshot(const std::function<Result<void>()>& prepare,
                             const std::function<Result<void>(const Store&)>& read) {
    const std::lock_guard one_at_a_time(backing_up_);
    HF_CHECK(may_write());
    HF_CHECK(prepare());
    HF_CHECK(drop_snapshot());
    const auto snapshot = open_snapshot();
    auto outcome = snapshot ? read(**snapshot) : std::unexpected(snapshot.error());
    static_cast<void>(drop_snapshot());  // else the next backup or leader does
    return outcome;
  }

  /// The store as it is now. Its reader has the drawers' keys of this moment in memory, so erasures wait only for that.
  Result<std::unique_ptr<RadosStore>> open_snapshot() {
    const std::lock_guard lock(erasing_);
    const auto paused = shelf_keys_.pause();
    HF_CHECK(keyring_.renew());  // a renewal that is due would take the private key away under the reader
    HF_TRY(const std::uint64_t snapshot, cluster_->begin_snapshot());
    if (const auto noted = note_snapshot(std::to_string(snapshot)); !noted) {
      static_cast<void>(cluster_->end_snapshot(snapshot));
      return std::unexpected(noted.error());
    }
    RadosOptions reads = options_;
    reads.read_only = true;
    HF_TRY(auto reader, open(reads, keys_));
    reader->cluster_->read_snapshot(snapshot);
    return reader;
  }
  Result<void> note_snapshot(const std::string& number) {
    Write write;
    write.set(kSnapshot, number).start(*cluster_, kHead);
    const int result = write.wait();
    return result < 0 ? Result<void>(cluster_->error(result, kHead, true)) : Result<void>();
  }
  Result<void> drop_snapshot() {
    Read read;
    read.attributes().start(*cluster_, kHead);
    if (const int result = read.wait(); result < 0) return cluster_->error(result, kHead);
    const std::string number = read.attribute(kSnapshot);
    std::uint64_t snapshot = 0;
    if (std::from_chars(number.data(), number.data() + number.size(), snapshot).ec != std::errc()) return {};
    HF_CHECK(cluster_->end_snapshot(snapshot));
    return note_snapshot("");
  }

  const RadosOptions options_;
  SystemClock system_clock_;
  const std::shared_ptr<Store> keys_;
  const Key256 cluster_key_;
  const std::unique_ptr<Cluster> cluster_;
  Keyring keyring_;
  ShelfKeys shelf_keys_;
  RadosRootKeyExchange root_key_exchange_;
  Splitter splitter_;
  Maps maps_;
  RadosLockers records_, sealed_, tree_;
  RadosBlobs blobs_;
  StripedFiles files_;
  RadosJournals journals_;
  Claim claim_;
  Membership membership_;
  std::mutex erasing_, backing_up_;
  /// Shared by writers of the keys shelf. Exclusive while a locker's absence decides about its secret or its listing.
  std::shared_mutex removing_keys_;
  std::atomic<bool> is_upkeep_due_ = false;
  std::atomic<std::uint64_t> upkeep_failures_ = 0;
  std::jthread upkeep_;
};

Result<std::unique_ptr<Store>> open_rados(const RadosOptions& options, std::shared_ptr<Store> keys) {
  HF_TRY(auto store, RadosStore::open(options, std::move(keys)));
  return store;
}

}  // namespace
}  // namespace holdfast::storage

extern "C" {
__attribute__((visibility("default"))) extern const char holdfast_rados_version[];
const char holdfast_rados_version[] = HOLDFAST_VERSION;

__attribute__((visibility("default"))) void holdfast_open_rados(
    const holdfast::storage::RadosOptions& options, std::shared_ptr<holdfast::storage::Store> keys,
    holdfast::Result<std::unique_ptr<holdfast::storage::Store>>& out) {
  out = holdfast::storage::open_rados(options, std::move(keys));
}
}
