#pragma once

#include <sys/file.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

namespace holdfast {

/// Owns a file descriptor.
class Descriptor {
 public:
  explicit Descriptor(int number = -1) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(other.release()) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  int get() const { return number_; }
  int release() { return std::exchange(number_, -1); }
  explicit operator bool() const { return number_ >= 0; }

 private:
  int number_;
};

enum class IfLocked : std::uint8_t { fail, wait };

/// Locks an open file or folder against other processes, until it is closed. On failure, errno has the cause.
inline bool lock_exclusively(int descriptor, IfLocked if_locked) {
  return ::flock(descriptor, if_locked == IfLocked::wait ? LOCK_EX : LOCK_EX | LOCK_NB) == 0;
}

}  // namespace holdfast
