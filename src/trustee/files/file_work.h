#pragma once

#include <atomic>
#include <boost/asio/thread_pool.hpp>
#include <thread>

#include "base/stored_file.h"
#include "trustee/trustee.h"
#include "trustee/write/subject_turns.h"

namespace holdfast::trustee {

/// What the leader needs for files: threads that read and write them, and one that frees them. Thread-safe.
class FileWork {
 public:
  /// `self` must outlive it.
  explicit FileWork(Trustee::Impl& self) : self_(self) {}
  void start();
  void join();

  /// They wait for the disk or the cluster, so that no event loop does.
  boost::asio::thread_pool& threads() { return threads_; }
  /// One request at a time works on an upload.
  SubjectTurns& turns() { return turns_; }
  static LockerId turn_of(const StoredFileId& upload) { return {upload.bytes}; }
  /// Call it after an upload was saved for the first time.
  void note_upload(UnixMillis expires);

 private:
  static constexpr std::size_t kThreads = 16;

  void collect(const std::stop_token& stop);
  Result<void> drop_ended_uploads(bool after_erasure);

  Trustee::Impl& self_;
  SubjectTurns turns_;
  boost::asio::thread_pool threads_{kThreads};
  std::atomic<bool> has_files_ = false;
  std::atomic<UnixMillis> uploads_due_ = 0;  ///< the earliest time at which an upload may have ended
  std::jthread collector_;
};

}  // namespace holdfast::trustee
