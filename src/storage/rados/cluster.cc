#include "storage/rados/cluster.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cerrno>
#include <cstring>

#include "base/retry.h"

namespace holdfast::storage {
namespace {

constexpr int kRetrySeconds = 5;
/// Ceph's own hour is too short for a virtual machine that is paused, whose clocks stand still with it.
constexpr std::uint32_t kFenceSeconds = 90 * 86400;

/// "15", for options that count seconds, rounded up.
std::string seconds(std::chrono::milliseconds time) {
  return std::to_string(std::max<std::int64_t>(1, (time.count() + 999) / 1000));
}

}  // namespace

// ---- Flight

Flight::~Flight() { static_cast<void>(wait()); }

int Flight::wait() {
  if (!completion_ || result_) return result_.value_or(0);
  rados_aio_wait_for_complete(completion_.get());
  int result = rados_aio_get_return_value(completion_.get());
  if (is_write_ && result >= 0 && cluster_->options_.loses_answer && cluster_->options_.loses_answer()) {
    result = -ETIMEDOUT;
  }
  if (result == -ETIMEDOUT) ++cluster_->unanswered_;
  if (is_write_ && result >= 0 && cluster_->has_failed_) {
    const std::lock_guard lock(cluster_->failed_mutex_);
    cluster_->failed_.reset();
    cluster_->has_failed_ = false;
  }
  result_ = std::min(result, 0);
  return *result_;
}

// ---- Write

Write& Write::create() {
  frees_ = false;
  rados_write_op_create(operation_.get(), LIBRADOS_CREATE_EXCLUSIVE, nullptr);
  return *this;
}
Write& Write::require_existence() {
  rados_write_op_assert_exists(operation_.get());
  return *this;
}
Write& Write::require(const char* attribute, ByteView value) {
  rados_write_op_cmpxattr(operation_.get(), attribute, LIBRADOS_CMPXATTR_OP_EQ, value.data(), value.size());
  return *this;
}
Write& Write::require_item(ByteView key, ByteView value) {
  rados_write_op_omap_cmp2(operation_.get(), key.data(), LIBRADOS_CMPXATTR_OP_EQ, value.data(), key.size(),
                           value.size(), nullptr);
  return *this;
}
Write& Write::require_version(std::uint64_t version) {
  rados_write_op_assert_version(operation_.get(), version);
  return *this;
}
Write& Write::set(const char* attribute, ByteView value) {
  rados_write_op_setxattr(operation_.get(), attribute, value.data(), value.size());
  return *this;
}
Write& Write::unset(const char* attribute) {
  rados_write_op_rmxattr(operation_.get(), attribute);
  return *this;
}
Write& Write::put(std::span<const Item> items) {
  if (items.empty()) return *this;
  frees_ = false;
  std::vector<const char*> keys, values;
  std::vector<std::size_t> key_sizes, value_sizes;
  for (const Item& item : items) {
    keys.push_back(item.key.data());
    key_sizes.push_back(item.key.size());
    values.push_back(item.value.data());
    value_sizes.push_back(item.value.size());
  }
  rados_write_op_omap_set2(operation_.get(), keys.data(), values.data(), key_sizes.data(), value_sizes.data(),
                           items.size());
  return *this;
}
Write& Write::put(ByteView key, ByteView value) {
  frees_ = false;
  const char* const keys[] = {key.data()};
  const char* const values[] = {value.data()};
  const std::size_t key_sizes[] = {key.size()}, value_sizes[] = {value.size()};
  rados_write_op_omap_set2(operation_.get(), keys, values, key_sizes, value_sizes, 1);
  return *this;
}
Write& Write::drop(std::span<const Bytes> keys) {
  if (keys.empty()) return *this;
  std::vector<const char*> names;
  std::vector<std::size_t> sizes;
  for (const Bytes& key : keys) names.push_back(key.data()), sizes.push_back(key.size());
  rados_write_op_omap_rm_keys2(operation_.get(), names.data(), sizes.data(), keys.size());
  return *this;
}
Write& Write::drop_before(ByteView key) {
  rados_write_op_omap_rm_range2(operation_.get(), "", 0, key.data(), key.size());
  return *this;
}
Write& Write::drop_all() {
  rados_write_op_omap_clear(operation_.get());
  return *this;
}
Write& Write::bytes(ByteView content) {
  frees_ = false;
  rados_write_op_write_full(operation_.get(), content.data(), content.size());
  return *this;
}
Write& Write::bytes_at(std::uint64_t offset, ByteView content) {
  frees_ = false;
  rados_write_op_write(operation_.get(), content.data(), content.size(), offset);
  return *this;
}
Write& Write::remove() {
  rados_write_op_remove(operation_.get());
  return *this;
}

void Write::start(Cluster& cluster, const std::string& object) {
  cluster_ = &cluster;
  is_write_ = true;
  ++cluster.operations_;
  if (cluster.options_.read_only) {
    result_ = -EROFS;
    return;
  }
  rados_completion_t completion = nullptr;
  rados_aio_create_completion2(nullptr, nullptr, &completion);
  completion_.reset(completion);
  // Without the flag a full pool lets the operation wait here, as it should: an omap's growth is not counted by an OSD.
  const int flags = frees_ ? LIBRADOS_OPERATION_FULL_TRY : LIBRADOS_OPERATION_NOFLAG;
  const std::shared_lock lock(cluster.snapshot_mutex_);
  const int sent =
      rados_aio_write_op_operate(operation_.get(), cluster.io_, completion, object.c_str(), nullptr, flags);
  if (sent < 0) result_ = sent;
}

// ---- Read

Read::~Read() {
  if (!out_) return;
  static_cast<void>(wait());  // before what the answer is written to goes
  if (out_->attributes) rados_getxattrs_end(out_->attributes);
  if (out_->items) rados_omap_get_end(out_->items);
  rados_release_read_op(out_->operation);
}

Read& Read::attributes() {
  rados_read_op_getxattrs(out_->operation, &out_->attributes, &out_->results[0]);
  return *this;
}
Read& Read::items(std::span<const Bytes> keys) {
  std::vector<const char*> names;
  std::vector<std::size_t> sizes;
  for (const Bytes& key : keys) names.push_back(key.data()), sizes.push_back(key.size());
  rados_read_op_omap_get_vals_by_keys2(out_->operation, names.data(), keys.size(), sizes.data(), &out_->items,
                                       &out_->results[1]);
  return *this;
}
Read& Read::page(const Bytes& after, const Bytes& prefix, std::uint64_t count) {
  rados_read_op_omap_get_vals2(out_->operation, after.c_str(), prefix.c_str(), count, &out_->items, &out_->more,
                               &out_->results[1]);
  return *this;
}
Read& Read::require_version(std::uint64_t version) {
  rados_read_op_assert_version(out_->operation, version);
  return *this;
}
Read& Read::stat() {
  rados_read_op_stat(out_->operation, &out_->size, nullptr, &out_->results[2]);
  return *this;
}
Read& Read::bytes(std::size_t most, std::uint64_t offset) {
  HF_ASSERT(most > 0);
  out_->content.resize(most);
  stat();
  rados_read_op_read(out_->operation, offset, most, out_->content.data(), &out_->got, &out_->results[3]);
  return *this;
}

void Read::start(const Cluster& cluster, const std::string& object) {
  cluster_ = const_cast<Cluster*>(&cluster);  // NOLINT: counts and errors, which are the cluster's own business
  ++cluster.operations_;
  rados_completion_t completion = nullptr;
  rados_aio_create_completion2(nullptr, nullptr, &completion);
  completion_.reset(completion);
  const int sent =
      rados_aio_read_op_operate(out_->operation, cluster.io_, completion, object.c_str(), LIBRADOS_OPERATION_NOFLAG);
  if (sent < 0) result_ = sent;
}

const std::map<std::string, std::string, std::less<>>& Read::all_attributes() const {
  const char *name = nullptr, *value = nullptr;
  std::size_t size = 0;
  // The iterator goes over them once.
  while (out_->attributes && rados_getxattrs_next(out_->attributes, &name, &value, &size) == 0 && name) {
    out_->found.emplace(name, std::string(value, size));
  }
  return out_->found;
}

std::string Read::attribute(std::string_view wanted) const {
  const auto at = all_attributes().find(wanted);
  return at == out_->found.end() ? std::string() : at->second;
}

std::vector<Item> Read::take_items() {
  std::vector<Item> out;
  char *key = nullptr, *value = nullptr;
  std::size_t key_size = 0, value_size = 0;
  while (out_->items && rados_omap_get_next2(out_->items, &key, &value, &key_size, &value_size) == 0 && key) {
    out.push_back({Bytes(key, key_size), Bytes(value, value_size)});
  }
  return out;
}

std::uint64_t Read::version() const { return rados_aio_get_version(completion_.get()); }

// ---- Cluster

Result<std::unique_ptr<Cluster>> Cluster::connect(const RadosOptions& options) {
  std::unique_ptr<Cluster> out(new Cluster(options));
  const std::string conf = options.conf.empty() ? "/etc/ceph/ceph.conf" : options.conf;
  if (const int made = rados_create(&out->cluster_, options.user.c_str()); made < 0) {
    return fail(Code::invalid, "storage.rados.conf", options.user, "this is not a valid Ceph user name");
  }
  if (const int read = rados_conf_read_file(out->cluster_, conf.c_str()); read < 0) {
    return fail(
        Code::invalid, "storage.rados.conf", conf,
        "the Ceph configuration cannot be read; copy it from a machine of the cluster, or set conf: to its path");
  }
  // Without these a client waits for a cluster that is away for as long as it takes.
  const std::string patience = seconds(options.patience);
  std::vector<std::pair<const char*, std::string>> settings{
      {"rados_osd_op_timeout", patience}, {"rados_mon_op_timeout", patience}, {"client_mount_timeout", patience}};
  if (!options.keyring.empty()) settings.emplace_back("keyring", options.keyring);
  for (const auto& [name, value] : settings) {
    if (rados_conf_set(out->cluster_, name, value.c_str()) < 0) {
      return fail(Code::invalid, "storage.rados.conf", conf, std::string("librados rejected the setting ") + name);
    }
  }
  if (const int connected = rados_connect(out->cluster_); connected < 0) {
    rados_shutdown(std::exchange(out->cluster_, nullptr));
    if (connected == -ETIMEDOUT) {
      return fail(Code::unavailable, "storage.rados.away", conf,
                  "no Ceph monitor responded; check that 'ceph -s' works on this machine", kRetrySeconds);
    }
    return fail(Code::invalid, "storage.rados.denied", "client." + options.user,
                std::string("the cluster denied access to this user (") + std::strerror(-connected) +  // NOLINT
                    "); check user: and keyring: in the configuration");
  }
  if (const int opened = rados_ioctx_create(out->cluster_, options.pool.c_str(), &out->io_); opened < 0) {
    if (opened != -ENOENT) return out->error(opened, options.pool);
    return fail(Code::not_found, "storage.rados.pool", options.pool,
                "the cluster has no such pool; create it: ceph osd pool create " + options.pool +
                    " && ceph osd pool application enable " + options.pool + " holdfast");
  }
  // The monitors return this setting only for an erasure-coded pool.
  const std::string profile = boost::json::serialize(boost::json::object{
      {"prefix", "osd pool get"}, {"pool", options.pool}, {"var", "erasure_code_profile"}, {"format", "json"}});
  if (const auto answer = out->ask_monitors(profile.c_str()); answer && answer->contains("erasure_code_profile")) {
    return fail(Code::invalid, "storage.rados.erasure_coded", options.pool,
                "this pool is erasure-coded and cannot store key-value data (omap); create a replicated pool: ceph osd "
                "pool create NAME replicated");
  }
  rados_ioctx_set_namespace(out->io_, options.name_space.c_str());
  char* address = nullptr;
  if (const int told = rados_getaddrs(out->cluster_, &address); told < 0) return out->error(told, "");
  out->address_ = address;
  rados_buffer_free(address);
  return out;
}

Cluster::~Cluster() {
  if (io_) rados_ioctx_destroy(io_);
  if (cluster_) rados_shutdown(cluster_);
}

// An OSD does no operation before it has the map that the sender had, and the blocklist is part of the map.
Result<void> Cluster::fence(std::string address) {
  int result = address.empty() ? 0 : rados_blocklist_add(cluster_, address.data(), kFenceSeconds);
  if (result == 0) result = rados_wait_for_latest_osdmap(cluster_);
  return result < 0 ? Result<void>(error(result, "blocklist")) : Result<void>();
}

Result<std::uint64_t> Cluster::begin_snapshot() {
  rados_snap_t snapshot = 0;
  if (const int made = rados_ioctx_selfmanaged_snap_create(io_, &snapshot); made < 0) return error(made, "snapshot");
  {
    const std::unique_lock lock(snapshot_mutex_);
    const int set = rados_ioctx_selfmanaged_snap_set_write_ctx(io_, snapshot, &snapshot, 1);
    if (set < 0) return error(set, "snapshot");
  }
  rados_aio_flush(io_);  // writes that are under way belong to the snapshot
  return snapshot;
}

Result<void> Cluster::end_snapshot(std::uint64_t snapshot) {
  {
    const std::unique_lock lock(snapshot_mutex_);
    rados_ioctx_selfmanaged_snap_set_write_ctx(io_, snapshot, nullptr, 0);
  }
  const int removed = rados_ioctx_selfmanaged_snap_remove(io_, snapshot);
  return removed < 0 && removed != -ENOENT ? Result<void>(error(removed, "snapshot")) : Result<void>();
}

std::optional<boost::json::object> Cluster::ask_monitors(const char* command) const {
  char *answer = nullptr, *status = nullptr;
  std::size_t answer_size = 0, status_size = 0;
  const char* commands[] = {command};
  const int done = rados_mon_command(cluster_, commands, 1, "", 0, &answer, &answer_size, &status, &status_size);
  const std::string text(answer ? answer : "", answer_size);
  if (answer) rados_buffer_free(answer);
  if (status) rados_buffer_free(status);
  if (done < 0) return std::nullopt;
  boost::system::error_code wrong;
  boost::json::value out = boost::json::parse(text, wrong);
  if (wrong || !out.is_object()) return std::nullopt;
  return std::move(out.get_object());
}

std::optional<std::uint64_t> Cluster::room() const {
  const auto answer = ask_monitors(R"({"prefix": "df", "detail": "detail", "format": "json"})");
  if (!answer) return std::nullopt;
  boost::system::error_code none;
  const boost::json::value all(*answer);
  const auto number = [&none](const boost::json::value& from, const char* pointer) -> std::uint64_t {
    const boost::json::value* const found = from.find_pointer(pointer, none);
    return found && found->is_number() ? found->to_number<std::uint64_t>(none) : 0;
  };
  // Without a manager nobody counts, and the monitors answer zeros.
  if (number(all, "/stats/total_bytes") == 0) return std::nullopt;
  const boost::json::value* const pools = all.find_pointer("/pools", none);
  if (!pools || !pools->is_array()) return std::nullopt;
  for (const boost::json::value& pool : pools->get_array()) {
    const boost::json::value* const name = pool.find_pointer("/name", none);
    if (!name || !name->is_string() || std::string_view(name->get_string()) != options_.pool) continue;
    const std::uint64_t free = number(pool, "/stats/max_avail"), quota = number(pool, "/stats/quota_bytes");
    const std::uint64_t used = number(pool, "/stats/stored");
    return quota == 0 ? free : std::min(free, quota - std::min(quota, used));
  }
  return std::nullopt;
}

std::optional<std::string> Cluster::full() const {
  const auto dump = ask_monitors(R"({"prefix": "osd dump", "format": "json"})");
  const auto has = [](const boost::json::object& from, const char* list, std::string_view flag) {
    const auto* const flags = from.if_contains(list);
    if (!flags || !flags->is_string()) return false;
    const std::string all = "," + std::string(flags->get_string()) + ",";
    return all.find("," + std::string(flag) + ",") != std::string::npos;
  };
  if (!dump) return std::nullopt;
  if (has(*dump, "flags", "full")) return "the cluster is full: add OSDs, or remove other data from it";
  if (has(*dump, "flags", "pausewr")) return "writes to the cluster are paused: ceph osd unpause";
  const auto* const pools = dump->if_contains("pools");
  if (!pools || !pools->is_array()) return std::nullopt;
  for (const auto& pool : pools->get_array()) {
    const auto* const name = pool.is_object() ? pool.get_object().if_contains("pool_name") : nullptr;
    if (!name || !name->is_string() || std::string_view(name->get_string()) != options_.pool) continue;
    if (has(pool.get_object(), "flags_names", "full_quota")) {
      return "the pool has reached its quota: ceph osd pool set-quota " + options_.pool + " max_bytes …";
    }
    if (has(pool.get_object(), "flags_names", "full"))
      return "the pool is full: add OSDs, or remove other data from it";
  }
  return std::nullopt;
}

std::unexpected<Error> Cluster::error(int result, std::string_view object, bool is_write) {
  const std::string where = options_.pool + "/" + options_.name_space + "/" + std::string(object);
  const auto make = [&]() -> Error {
    switch (-result) {
      case ENOSPC:
      case EDQUOT:
        return {Code::unavailable, "storage.full", options_.pool, "the pool is full: add OSDs, or raise its quota", 60};
      case EROFS:
        return {Code::unavailable, "storage.failed", options_.pool, "the store was opened read-only",
                kRetryNever};
      case EIO:
        return {
            Code::corrupt, "storage.corrupt", where,
            "this object cannot be read intact; 'ceph health detail' shows its placement group, and 'ceph pg repair' "
            "can restore it if a replica is undamaged"};
      case EPERM:
      case EACCES:
        return {Code::invalid, "storage.rados.denied", "client." + options_.user,
                "this user lacks a required permission on the pool; grant it: ceph auth caps client." + options_.user +
                    " mon 'profile simple-rados-client-with-blocklist' osd 'allow rwx pool=" + options_.pool + "'"};
      case ESHUTDOWN:
        return {Code::unavailable, "storage.rados.shut_out", options_.pool,
                "another server has taken over and fenced this one (ceph osd blocklist ls); try again", 1};
      case EMSGSIZE:
        return {Code::invalid, "storage.change.size", where,
                "the change exceeds the write size limit of the OSDs (osd_max_write_size); split it"};
      case ETIMEDOUT:
        if (const auto reason = is_write ? full() : std::nullopt) {
          return {Code::unavailable, "storage.full", options_.pool, *reason, 60};
        }
        return {Code::unavailable, "storage.rados.away", options_.pool,
                "the cluster did not respond in time; check 'ceph -s'. The next request tries again",
                kRetrySeconds};
      default:
        return {Code::unavailable, "storage.rados.failed", where,
                std::string("the cluster returned an error: ") + std::strerror(-result),  // NOLINT(concurrency-mt-unsafe)
                kRetrySeconds};
    }
  };
  Error out = make();
  if (is_write && out.code == Code::unavailable) {
    const std::lock_guard lock(failed_mutex_);
    failed_ = out;
    has_failed_ = true;
  }
  return std::unexpected<Error>(std::move(out));
}

Result<void> Cluster::health() const {
  const std::lock_guard lock(failed_mutex_);
  if (!failed_) return {};
  return fail(Code::unavailable, "storage.failed", failed_->where, "the last write failed: " + failed_->what,
              failed_->retry_after_s);
}

}  // namespace holdfast::storage
