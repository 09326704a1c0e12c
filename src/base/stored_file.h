// The value of a field of type file, as a record stores it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace holdfast {

/// Random. It names a file's encrypted bytes in the store.
using StoredFileId = Fixed<16, struct StoredFileIdTag>;

inline constexpr std::uint64_t kFileBytesMax = std::uint64_t{5} << 30;

/// The record holds the file's only key. Whatever makes the record unreadable therefore makes the file unreadable too.
struct StoredFile {
  /// The first byte of the value (disclosure/encoding.h).
  static constexpr char kTypeCode = 'F';
  static constexpr std::size_t kKeyBytes = 32;

  StoredFileId id;
  Bytes key;
  std::uint64_t size_bytes = 0;
  Hash sha256;             ///< of the plaintext
  std::string media_type;  ///< as the uploader declared it
  std::string name;        ///< may be empty

  Bytes encode() const;
  /// Nothing for a value of another type.
  static std::optional<StoredFile> decode(ByteView value);
  /// The JSON object that flows and exports give. It has everything but the key.
  std::string json() const;
};

}  // namespace holdfast
