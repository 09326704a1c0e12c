#include "base/spool.h"

#include <fcntl.h>
#include <sodium.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "base/disk_space.h"

namespace holdfast {
namespace {

constexpr std::size_t kSpoolBlockBytes = 64u << 10;
constexpr std::size_t kSpoolTagBytes = crypto_aead_chacha20poly1305_ietf_ABYTES;
constexpr std::uint64_t kRoomCheckedEveryBytes = 8u << 20;

/// Each key encrypts one string under each number, and the nonce binds a string to its place.
std::array<unsigned char, crypto_aead_chacha20poly1305_ietf_NPUBBYTES> spool_nonce(std::uint64_t number) {
  std::array<unsigned char, crypto_aead_chacha20poly1305_ietf_NPUBBYTES> out{};
  std::memcpy(out.data(), &number, sizeof number);
  return out;
}

unsigned char* unsigned_data(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }
const unsigned char* unsigned_data(const Key256& key) {
  return reinterpret_cast<const unsigned char*>(key.view().data());
}

}  // namespace

std::string temporary_folder() {
  const char* const given = std::getenv("TMPDIR");
  return given != nullptr && *given != '\0' ? given : "/tmp";
}

Descriptor open_unnamed_file(const std::string& folder) {
  Descriptor file(::open(folder.c_str(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600));
  if (file) return file;
  // Not every file system has O_TMPFILE.
  std::string name = folder + "/holdfast.XXXXXX";
  file = Descriptor(::mkostemp(name.data(), O_CLOEXEC));
  return file && ::unlink(name.c_str()) == 0 ? std::move(file) : Descriptor();
}

Result<void> Spool::push(std::string bytes) {
  HF_CHECK(health_);
  if (!file_ && memory_bytes_ + bytes.size() <= options_.memory_bytes_max) {
    memory_bytes_ += bytes.size();
    in_memory_.push_back(std::move(bytes));
    return {};
  }
  health_ = write(std::move(bytes));
  return health_;
}

Result<void> Spool::write(std::string bytes) {
  if (!file_) {
    if (sodium_init() < 0) return options_.fail(EIO);  // It selects the fast implementations.
    file_ = open_unnamed_file(options_.folder);
    if (!file_) return options_.fail(errno);
  }
  const std::size_t size = bytes.size();
  if (options_.keeps_reserve && file_bytes_ + size > room_checked_until_) {
    if (DiskSpace::at(options_.folder).spare_bytes() < size + kRoomCheckedEveryBytes) return options_.fail(ENOSPC);
    room_checked_until_ = file_bytes_ + size + kRoomCheckedEveryBytes;
  }
  bytes.resize(size + kSpoolTagBytes);
  crypto_aead_chacha20poly1305_ietf_encrypt(unsigned_data(bytes), nullptr, unsigned_data(bytes), size, nullptr, 0,
                                            nullptr, spool_nonce(in_file_.size()).data(), unsigned_data(key_));
  for (std::string_view rest = bytes; !rest.empty();) {
    const ssize_t written = ::write(file_.get(), rest.data(), rest.size());
    if (written < 0 && errno != EINTR) return options_.fail(errno);
    if (written > 0) rest.remove_prefix(static_cast<std::size_t>(written));
  }
  in_file_.push_back({file_bytes_, bytes.size()});
  file_bytes_ += bytes.size();
  return {};
}

Result<std::string> Spool::read(std::size_t number) const {
  HF_CHECK(health_);
  if (number < in_memory_.size()) return in_memory_[number];
  number -= in_memory_.size();
  const Extent& extent = in_file_.at(number);
  std::string bytes(extent.size, '\0');
  for (std::size_t at = 0; at < bytes.size();) {
    const ssize_t count =
        ::pread(file_.get(), bytes.data() + at, bytes.size() - at, static_cast<off_t>(extent.offset + at));
    if (count == 0 || (count < 0 && errno != EINTR)) return options_.fail(count == 0 ? EIO : errno);
    if (count > 0) at += static_cast<std::size_t>(count);
  }
  if (crypto_aead_chacha20poly1305_ietf_decrypt(unsigned_data(bytes), nullptr, nullptr, unsigned_data(bytes),
                                                bytes.size(), nullptr, 0, spool_nonce(number).data(),
                                                unsigned_data(key_)) != 0)
    return options_.fail(EIO);
  bytes.resize(bytes.size() - kSpoolTagBytes);
  return bytes;
}

void SpooledText::append(ByteView bytes) {
  last_.append(bytes);
  size_bytes_ += bytes.size();
  if (last_.size() >= kSpoolBlockBytes) flush();
}

void SpooledText::append(SpooledText&& other) {
  HF_ASSERT(other.spool_ == spool_);
  if (!other.blocks_.empty()) flush();
  blocks_.insert(blocks_.end(), other.blocks_.begin(), other.blocks_.end());
  size_bytes_ += other.size_bytes_ - other.last_.size();
  append(other.last_);
  other = SpooledText(*spool_);
}

void SpooledText::flush() {
  if (last_.empty()) return;
  blocks_.push_back(spool_->size());
  static_cast<void>(spool_->push(std::exchange(last_, {})));  // `block` reports a failure.
}

Result<std::string> SpooledText::block(std::size_t number) const {
  if (number < blocks_.size()) return spool_->read(blocks_[number]);
  return last_;
}

Result<void> SpooledText::visit_blocks(const std::function<Result<void>(ByteView)>& visit) const {
  for (std::size_t number = 0; number < block_count(); ++number) {
    HF_TRY(const std::string bytes, block(number));
    HF_CHECK(visit(bytes));
  }
  return {};
}

}  // namespace holdfast
