#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/bytes.h"

namespace holdfast::workload {

/// Reads a volume's archive as it passes, to recognise databases and a truncated stream. The archive is in GNU tar's
/// format, sorted by name.
class VolumeScanner {
 public:
  void add(ByteView bytes);
  bool is_complete() const { return zero_blocks_ >= 2; }
  /// The kind of the first database that may be in use, or empty.
  std::string_view database() const { return database_; }
  /// The file that revealed it. The workload chose this text.
  const std::string& database_file() const { return name_of_database_; }

 private:
  void read_header();
  void read_content();
  std::string_view recognise(ByteView start);
  void note_file(ByteView start);

  Bytes block_;
  std::string name_, long_name_, name_of_database_;
  std::set<std::string> sqlite_files_;  ///< recent ones, whose journals may follow
  std::string_view database_;
  char type_ = 0;
  std::uint64_t content_blocks_ = 0, skipped_bytes_ = 0, zero_blocks_ = 0;
};

}  // namespace holdfast::workload
