#pragma once

#include <atomic>
#include <boost/asio/thread_pool.hpp>
#include <thread>

#include "base/stored_file.h"
#include "trustee/files/file_set_cache.h"
#include "trustee/trustee.h"
#include "trustee/write/subject_turns.h"

namespace holdfast::trustee {

/// What the leader needs for files: threads that read and write them, and one that frees them. Thread-safe.
class FileWork {
 public:
  /// `self` must outlive it.
  explicit FileWork(Trustee::Impl& self);
  void start();
  void join();

  /// These wait for the disk or the cluster, so that no event loop does. Those of downloads have a low priority, so
  /// that records are served first. Those of uploads take locks that deposits wait for, and keep the usual one.
  boost::asio::thread_pool& download_threads() { return download_threads_; }
  boost::asio::thread_pool& upload_threads() { return upload_threads_; }
  /// It is shared, because a download returns its set when the connection ends.
  const std::shared_ptr<FileSetCache>& file_sets() const { return file_sets_; }
  /// One request at a time works on an upload.
  SubjectTurns& turns() { return turns_; }
  static LockerId turn_of(const StoredFileId& upload) { return {upload.bytes}; }
  /// Call it after an upload was saved for the first time.
  void note_upload(UnixMillis expires);

 private:
  void collect(const std::stop_token& stop);
  Result<void> drop_ended_uploads(bool after_erasure);

  Trustee::Impl& self_;
  SubjectTurns turns_;
  std::shared_ptr<FileSetCache> file_sets_ = std::make_shared<FileSetCache>();
  boost::asio::thread_pool download_threads_, upload_threads_;
  std::atomic<bool> has_files_ = false;
  std::atomic<UnixMillis> uploads_due_ = 0;  ///< the earliest time at which an upload may have ended
  std::jthread collector_;
};

}  // namespace holdfast::trustee
