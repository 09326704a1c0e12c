#pragma once

#include <filesystem>
#include <string>

namespace holdfast::dev {

/// Tells whether a file was written to.
struct Stamp {
  std::filesystem::file_time_type time{};
  std::uintmax_t size = 0;
  bool operator==(const Stamp&) const = default;
};
inline Stamp stamp_of(const std::string& path) {
  std::error_code gone;
  const Stamp out{std::filesystem::last_write_time(path, gone), std::filesystem::file_size(path, gone)};
  return gone ? Stamp() : out;
}

/// A file that somebody works on. It has changed once it is there, other than before, and nobody writes any more.
class Watched {
 public:
  explicit Watched(std::string path) : path_(std::move(path)), known_(stamp_of(path_)), last_(known_) {}
  bool changed() {
    const Stamp now = stamp_of(path_);
    const bool steady = now == last_;
    last_ = now;
    if (!steady || now == known_ || now == Stamp()) return false;
    known_ = now;
    return true;
  }

 private:
  std::string path_;
  Stamp known_, last_;
};

}  // namespace holdfast::dev
