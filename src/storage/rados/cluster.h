#pragma once

#include <rados/librados.h>

#include <atomic>
#include <boost/json/object.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <span>
#include <string>
#include <vector>

#include "storage/rados/library/rados.h"
#include "storage/store.h"

/// librados as this engine uses it: operations on one object, each whole or not at all, started many at a time and then
/// waited for. Objects are named by text, attributes hold text, keys of an omap hold no zero byte (the protocol's own
/// "start after" is a C string).
namespace holdfast::storage {

class Cluster;

/// One operation on its way. Its answer is waited for at the latest when it is dropped.
class Flight {
 public:
  Flight() = default;
  Flight(Flight&&) = default;
  Flight& operator=(Flight&&) = default;
  ~Flight();

  /// 0 or a negative errno. -ETIMEDOUT: nobody knows whether it was done.
  int wait();

 protected:
  struct Release {
    void operator()(rados_completion_t completion) const { rados_aio_release(completion); }
  };
  std::unique_ptr<void, Release> completion_;
  std::optional<int> result_;
  Cluster* cluster_ = nullptr;
  bool is_write_ = false;
};

/// A change to one object: all of it or none.
class Write final : public Flight {
 public:
  Write() : operation_(rados_create_write_op()) {}

  /// -EEXIST if the object is there.
  Write& create();
  /// -ENOENT unless it is.
  Write& require_existence();
  /// -ECANCELED unless the attribute, or the omap's value, is just this; an absent one is empty. -ENOENT: no object.
  Write& require(const char* attribute, ByteView value);
  Write& require_item(ByteView key, ByteView value);
  /// Fails unless the object is at the version that Read::version() answered.
  Write& require_version(std::uint64_t version);
  Write& set(const char* attribute, ByteView value);
  Write& unset(const char* attribute);
  Write& put(std::span<const Item> items);
  Write& put(ByteView key, ByteView value);
  Write& drop(std::span<const Bytes> keys);
  Write& drop_before(ByteView key);
  Write& drop_all();
  Write& bytes(ByteView content);
  Write& bytes_at(std::uint64_t offset, ByteView content);
  Write& remove();

  void start(Cluster& cluster, const std::string& object);

 private:
  struct ReleaseOperation {
    void operator()(void* operation) const { rados_release_write_op(operation); }
  };
  std::unique_ptr<void, ReleaseOperation> operation_;
  bool frees_ = true;  ///< nothing is put: goes also where the pool is full
};

/// What one object has, at one moment.
class Read final : public Flight {
 public:
  Read() : out_(std::make_unique<Out>()) {}
  Read(Read&&) = default;
  Read& operator=(Read&&) = default;
  ~Read();

  Read& attributes();
  Read& items(std::span<const Bytes> keys);
  /// Up to `count` keys that start with `prefix`, behind `after`.
  Read& page(const Bytes& after, const Bytes& prefix, std::uint64_t count);
  Read& require_version(std::uint64_t version);
  /// Only the size.
  Read& stat();
  /// The size, and up to `most` bytes from `offset` on. `most` must not be 0: librados reads everything then.
  Read& bytes(std::size_t most, std::uint64_t offset = 0);

  void start(const Cluster& cluster, const std::string& object);

  // After wait() answered 0.
  std::string attribute(std::string_view name) const;  ///< empty: absent
  const std::map<std::string, std::string, std::less<>>& all_attributes() const;
  std::vector<Item> take_items();
  bool has_more() const { return out_->more != 0; }
  std::uint64_t size() const { return out_->size; }
  Bytes& content() { return out_->content; }
  std::uint64_t version() const;

 private:
  /// Where librados writes to until the answer is there.
  struct Out {
    rados_read_op_t operation = rados_create_read_op();
    rados_xattrs_iter_t attributes = nullptr;
    std::map<std::string, std::string, std::less<>> found;
    rados_omap_iter_t items = nullptr;
    unsigned char more = 0;
    int results[4] = {};
    std::uint64_t size = 0;
    std::size_t got = 0;
    Bytes content;
  };
  std::unique_ptr<Out> out_;
};

/// The connection, in the namespace of one store. Thread-safe.
class Cluster {
 public:
  /// Errors: unavailable ("storage.rados.away"), not_found ("storage.rados.pool"), invalid ("storage.rados.conf",
  /// "storage.rados.denied", "storage.rados.erasure_coded").
  static Result<std::unique_ptr<Cluster>> connect(const RadosOptions& options);
  ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  /// What a failed operation means. Remembers for health() that a write failed.
  std::unexpected<Error> error(int result, std::string_view object, bool is_write = false);
  /// The last failure of a write that none has gone through after.
  Result<void> health() const;

  /// As Store::room.
  std::optional<std::uint64_t> room() const;

  /// "10.0.0.1:0/2710147160": how the cluster knows this connection.
  const std::string& address() const { return address_; }
  /// From the return on, nothing that the client at `address` sends lands behind anything that this one sends. Without
  /// an address it only learns of the fences that others have set.
  Result<void> fence(std::string address);

  /// Makes a snapshot of all that was written so far. Only this connection's later writes leave it as it is.
  Result<std::uint64_t> begin_snapshot();
  Result<void> end_snapshot(std::uint64_t snapshot);
  /// All reads from now on see that snapshot. No read may be under way.
  void read_snapshot(std::uint64_t snapshot) { rados_ioctx_snap_set_read(io_, snapshot); }

  std::uint64_t operations() const { return operations_; }
  std::uint64_t unanswered() const { return unanswered_; }
  std::chrono::milliseconds patience() const { return options_.patience; }

 private:
  friend class Flight;
  friend class Write;
  friend class Read;
  explicit Cluster(const RadosOptions& options) : options_(options) {}
  /// What the monitors answer to a command, if it is an object.
  std::optional<boost::json::object> ask_monitors(const char* command) const;
  /// Why writes wait: "the pool is full", from the monitors; nothing when they do not say.
  std::optional<std::string> full() const;

  const RadosOptions options_;
  rados_t cluster_ = nullptr;
  rados_ioctx_t io_ = nullptr;
  std::string address_;
  std::shared_mutex snapshot_mutex_;  ///< librados reads the snapshot context at each write, without a lock
  mutable std::atomic<std::uint64_t> operations_ = 0, unanswered_ = 0;
  mutable std::mutex failed_mutex_;
  std::optional<Error> failed_;
  std::atomic<bool> has_failed_ = false;
};

/// Did another come first? Then what was read before is out of date.
inline bool is_lost_race(int result) {
  return result == -ECANCELED || result == -EEXIST || result == -ENOENT || result == -ERANGE || result == -EOVERFLOW;
}

/// When to stop trying again: an operation may have waited long by itself.
class Patience {
 public:
  explicit Patience(const Cluster& cluster) : end_(std::chrono::steady_clock::now() + 2 * cluster.patience()) {}
  bool is_over() const { return std::chrono::steady_clock::now() > end_; }

 private:
  std::chrono::steady_clock::time_point end_;
};

}  // namespace holdfast::storage
