// Parses the stream of logical replication: PostgreSQL 15 manual, 55.4 "Streaming Replication Protocol", and version 1
// of 55.9 "Logical Replication Message Formats".
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "importer/postgres/copy_line.h"

namespace holdfast::importer::postgres {

/// A position in the write-ahead log.
using Lsn = std::uint64_t;

/// Its texts point into the parsed bytes.
struct ReplicationMessage {
  enum class Kind : std::uint8_t { other, keepalive, begin, commit, relation, change, truncate };
  struct Column {
    std::string_view name;
    std::uint32_t type = 0;
    bool is_key = false;
  };

  Kind kind = Kind::other;
  Lsn position = 0;                   ///< of a keepalive, or the end of a commit
  std::uint32_t transaction = 0;      ///< of a begin
  std::vector<std::uint32_t> tables;  ///< one for a relation or a change; any number for a truncate
  std::vector<Column> columns;        ///< of a relation
  /// An insert has no old row, and a delete no new one. An update has an old one if its key may have changed. A large
  /// value that an update omits is null here.
  std::vector<Cell> old_row, new_row;
};

/// Parses the payload of one CopyData message, reusing the memory of `out`. False if it is malformed or unknown.
bool parse_replication_message(ByteView payload, ReplicationMessage& out);

/// A standby status update that confirms everything before `position`, and asks for a keepalive.
Bytes status_update(Lsn position, UnixMillis now);

}  // namespace holdfast::importer::postgres
