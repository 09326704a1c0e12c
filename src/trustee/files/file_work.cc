#include "trustee/files/file_work.h"

#include "base/pause.h"
#include "storage/shared.h"
#include "trustee/impl.h"
#include "vault/files/uploads.h"
#include "vault/lifecycle/lifecycle.h"

namespace holdfast::trustee {
namespace {

constexpr std::chrono::milliseconds kCollectEvery{500};
/// A finished upload takes no space to speak of, so it may stay this much longer.
constexpr UnixMillis kUploadsCheckedEveryMs = 600'000;
/// Checking the uploads takes at most this share of the collector's time, however many there are.
constexpr int kCheckShare = 20;

constexpr unsigned kUploadThreads = 8, kRemoteDownloadThreads = 16;

/// A local read mostly computes, and more threads than cores would add up to a larger share of the processor.
unsigned download_thread_count(storage::Store& store) {
  return storage::shared(store) ? kRemoteDownloadThreads : std::max(2U, std::thread::hardware_concurrency());
}

}  // namespace

FileWork::FileWork(Trustee::Impl& self)
    : self_(self), download_threads_(download_thread_count(self.store)), upload_threads_(kUploadThreads) {}

void FileWork::start() {
  collector_ = std::jthread([this](const std::stop_token& stop) { collect(stop); });
}

void FileWork::join() {
  collector_ = {};
  download_threads_.join();
  upload_threads_.join();
}

void FileWork::note_upload(UnixMillis expires) {
  has_files_ = true;
  for (UnixMillis due = uploads_due_; expires < due && !uploads_due_.compare_exchange_weak(due, expires);) {
  }
}

Result<void> FileWork::drop_ended_uploads(bool after_erasure) {
  constexpr std::size_t kDroppedTogether = 256;
  const UnixMillis now = self_.clock.now();
  uploads_due_ = now + kUploadsCheckedEveryMs;
  std::vector<StoredFileId> ended;
  std::vector<SubjectTurns::Turn> held;
  const auto drop = [&]() -> Result<void> {
    HF_CHECK(self_.vault->files().drop_uploads(std::exchange(ended, {})));
    held.clear();
    return {};
  };
  HF_CHECK(self_.vault->files().visit_uploads([&](const vault::UploadStatus& status) -> Result<void> {
    if (status.is_finished && status.expires > now && !after_erasure) return {};
    SubjectTurns::Turn turn = turns_.try_take(turn_of(status.id));
    if (!turn) return note_upload(now), Result<void>();  // A request works on it, and may be about to be stopped.
    HF_TRY(const auto upload, self_.vault->files().load_upload(status.id));
    if (upload && !status.is_finished) note_upload(upload->expires);
    if (upload) return {};
    ended.push_back(status.id);
    held.push_back(std::move(turn));
    return ended.size() < kDroppedTogether ? Result<void>() : drop();
  }));
  return drop();
}

// It keeps the usual priority, because it holds a lock that deposits wait for.
void FileWork::collect(const std::stop_token& stop) {
  using std::chrono::steady_clock;
  if (self_.vault->files().has_files().value_or(true)) has_files_ = true;
  std::uint64_t erasures = 0;
  steady_clock::time_point next_check;
  std::string last_failure;
  while (pause_for(kCollectEvery, stop)) {
    file_sets_->expire(steady_clock::now());
    if (!has_files_) continue;
    Result<void> done;
    const auto begun = steady_clock::now();
    const bool is_due = self_.clock.now() >= uploads_due_ || self_.vault->lifecycle().erasures() != erasures;
    if (is_due && begun >= next_check && self_.clock.known()) {
      const std::uint64_t now_erased = self_.vault->lifecycle().erasures();
      done = drop_ended_uploads(now_erased != erasures);
      if (done) erasures = now_erased;
      if (!done) uploads_due_ = 0;
      next_check = begun + kCheckShare * (steady_clock::now() - begun);
    }
    if (auto freed = self_.vault->files().free_files([&stop] { return stop.stop_requested(); }); !freed)
      done = std::move(freed);
    const std::string failure = done ? "" : done.error().text();
    if (std::exchange(last_failure, failure) != failure && !done && self_.options.notice)
      self_.options.notice(
          {"files.unfreed", "deleted files still take up space, and their removal will be retried: " + failure, false});
  }
}

}  // namespace holdfast::trustee
