#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace holdfast::place {

/// A backup place as people write it. It contains no secret.
struct Address {
  enum class Kind : std::uint8_t { folder, sftp, s3 };
  Kind kind = Kind::folder;
  std::string path{};  ///< On S3, it begins with the bucket. On SFTP, a relative one is in the user's home.
  std::string user{}, host{}, port{};
  std::string endpoint{}, region{};

  /// invalid "backup.place.address", which does not repeat `text`, because that may contain a password.
  static Result<Address> parse(std::string_view text);
};

}  // namespace holdfast::place
