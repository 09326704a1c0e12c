#include "trustee/custody/transfer_stream.h"

#include "trustee/loops/await.h"

namespace holdfast::trustee {
namespace {

std::unexpected<Error> transfer_interrupted() {
  return fail(Code::unavailable, "escrow.interrupted", "", "the transfer was interrupted; run the command again", 1);
}

}  // namespace

Task<Bytes> TransferStream::read() {
  const auto start = [this](auto done) {
    const std::lock_guard lock(mutex_);
    if (is_closed_) return done(transfer_interrupted());
    reader_ = std::move(done);
    changed_.notify_one();
  };
  co_return co_await await_callback<Result<Bytes>>(start);
}

Result<void> TransferStream::write(Result<Bytes> piece) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return is_closed_ || reader_; });
  if (is_closed_) return transfer_interrupted();
  std::exchange(reader_, nullptr)(std::move(piece));
  return {};
}

void TransferStream::close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  if (reader_) std::exchange(reader_, nullptr)(transfer_interrupted());
  changed_.notify_one();
}

}  // namespace holdfast::trustee
