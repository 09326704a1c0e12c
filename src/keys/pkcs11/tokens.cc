#include "keys/pkcs11/tokens.h"

#include <chrono>
#include <condition_variable>
#include <future>
#include <map>
#include <mutex>

#include "keys/pkcs11/operations.h"
#include "keys/pkcs11/session.h"
#include "keys/pkcs11/wrapping.h"

namespace holdfast::pkcs11 {
namespace {

using Steady = std::chrono::steady_clock;

constexpr std::chrono::seconds kCallDeadline{10}, kCloseDeadline{2};

}  // namespace

/// Shared with its thread, which is left behind if a token hangs.
struct Tokens::Worker {
  explicit Worker(std::string folder) : record_folder(std::move(folder)) {}

  void serve() {
    std::unique_lock lock(mutex);
    for (;;) {
      changed.wait(lock, [this] { return task || is_stopping; });
      if (!task) break;
      lock.unlock();
      task();
      lock.lock();
      task = nullptr;
      changed.notify_all();
    }
    lock.unlock();
    sessions.clear();
    lock.lock();
    has_stopped = true;
    changed.notify_all();
  }

  /// For an operation that must not be repeated.
  template <class Operation>
  auto once(const Uri& uri, const Operation& operation) -> decltype(operation(std::declval<Session&>())) {
    auto found = sessions.find(uri.token_text());
    if (found == sessions.end()) {
      HF_TRY(auto session, Session::open(uri, record_folder, Session::Login::unattended));
      found = sessions.emplace(uri.token_text(), std::move(session)).first;
    }
    return operation(*found->second);
  }

  /// An open session may be stale, and modules report that with many different codes. So after any failure of one, all
  /// sessions are closed, which makes the modules look for tokens again, and the operation gets a second try.
  template <class Operation>
  auto with_reconnect(const Uri& uri, const Operation& operation) {
    const bool was_connected = sessions.contains(uri.token_text()), had_sessions = !sessions.empty();
    auto result = once(uri, operation);
    if (result || !(was_connected || (had_sessions && result.error().code == Code::unavailable))) return result;
    sessions.clear();
    return once(uri, operation);
  }

  const std::string record_folder;
  std::map<std::string, std::unique_ptr<Session>> sessions;  ///< used by the thread only

  std::mutex mutex;  ///< guards the rest
  std::condition_variable changed;
  std::function<void()> task;  ///< set until it has finished
  Steady::time_point task_deadline;
  bool is_stopping = false, has_stopped = false;
};

Tokens::Tokens(std::string record_folder) : worker_(std::make_shared<Worker>(std::move(record_folder))) {}

Tokens::~Tokens() {
  if (!thread_.joinable()) return;
  std::unique_lock lock(worker_->mutex);
  worker_->is_stopping = true;
  worker_->changed.notify_all();
  const bool has_stopped = worker_->changed.wait_for(lock, kCloseDeadline, [this] { return worker_->has_stopped; });
  lock.unlock();
  has_stopped ? thread_.join() : thread_.detach();
}

template <class T>
Result<T> Tokens::run(const Uri& uri, std::function<Result<T>(Worker&)> work) {
  const auto timeout = [&uri] {
    return fail(Code::unavailable, "hsm.timeout", uri.path(),
                "the token has not responded for 10 s; check the token and its connection");
  };
  const auto task = std::make_shared<std::packaged_task<Result<T>(Worker&)>>(std::move(work));
  auto answer = task->get_future();
  std::unique_lock lock(worker_->mutex);
  if (!thread_.joinable()) thread_ = std::thread([worker = worker_] { worker->serve(); });
  while (worker_->task) {
    const Steady::time_point others_deadline = worker_->task_deadline;
    if (Steady::now() >= others_deadline) return timeout();
    worker_->changed.wait_until(lock, others_deadline);
  }
  worker_->task = [task, worker = worker_.get()] { (*task)(*worker); };
  const Steady::time_point deadline = worker_->task_deadline = Steady::now() + kCallDeadline;
  worker_->changed.notify_all();
  lock.unlock();
  if (answer.wait_until(deadline) != std::future_status::ready) return timeout();
  return answer.get();
}

Result<void> Tokens::log_in(const Uri& uri) {
  return run<void>(uri, [uri](Worker& worker) -> Result<void> {
    worker.sessions.clear();  // a token does not check the PIN of an application that is logged in
    HF_TRY(auto session, Session::open(uri, worker.record_folder, Session::Login::requested));
    worker.sessions.emplace(uri.token_text(), std::move(session));
    return {};
  });
}

Result<KeyFacts> Tokens::describe(const Uri& uri, KeyKind kind) {
  return run<KeyFacts>(uri, [uri, kind](Worker& worker) {
    return worker.with_reconnect(uri, [&](Session& session) { return describe_key(session, uri, kind); });
  });
}

Result<bool> Tokens::is_unused(const Uri& uri, KeyKind kind) {
  return run<bool>(uri, [uri, kind](Worker& worker) {
    return worker.with_reconnect(uri, [&](Session& session) { return is_name_unused(session, uri, kind); });
  });
}

Result<void> Tokens::generate(const Uri& uri, KeyKind kind) {
  return run<void>(uri, [uri, kind](Worker& worker) {
    return worker.once(uri, [&](Session& session) { return generate_key(session, uri, kind); });
  });
}

Result<void> Tokens::import_signing_key(const Uri& uri, const Key256& seed) {
  return run<void>(uri, [uri, held = std::make_shared<Key256>(seed.copy())](Worker& worker) {
    return worker.once(uri, [&](Session& session) { return pkcs11::import_signing_key(session, uri, *held); });
  });
}

Result<Bytes> Tokens::public_key(const Uri& uri) {
  return run<Bytes>(uri, [uri](Worker& worker) {
    return worker.with_reconnect(uri, [&](Session& session) { return read_public_key(session, uri); });
  });
}

Result<Bytes> Tokens::wrap(const Uri& uri, const Key256& key, ByteView context) {
  return run<Bytes>(uri, [uri, held = std::make_shared<Key256>(key.copy()), bound = Bytes(context)](Worker& worker) {
    return worker.with_reconnect(uri, [&](Session& session) { return wrap_key(session, uri, *held, bound); });
  });
}

Result<Key256> Tokens::unwrap(const Uri& uri, ByteView wrapped, ByteView context) {
  return run<Key256>(uri, [uri, held = Bytes(wrapped), bound = Bytes(context)](Worker& worker) {
    return worker.with_reconnect(uri, [&](Session& session) { return unwrap_key(session, uri, held, bound); });
  });
}

Result<Bytes> Tokens::sign(const Uri& uri, ByteView message) {
  return run<Bytes>(uri, [uri, held = Bytes(message)](Worker& worker) {
    return worker.with_reconnect(uri, [&](Session& session) { return sign_message(session, uri, held); });
  });
}

}  // namespace holdfast::pkcs11
