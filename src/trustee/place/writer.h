#pragma once

#include <map>

#include "evidence/log.h"
#include "trustee/place/remote.h"

namespace holdfast::place {

struct Sent {
  std::uint64_t entries = 0;               ///< of the log, in the backup
  std::uint64_t bytes = 0, key_bytes = 0;  ///< The former include the latter.
};

/// Writes a server's store and log to its place. One thread may send the log while another sends a backup.
struct Writer {
  Remote remote;
  BackupKey key;
  std::string workdir;
  storage::Store& store;
  const evidence::Log& log;
  std::uint64_t generation = 0;
  std::uint64_t spool_bytes_max = 0;  ///< 0: a quarter of the free space
  /// The digests of the documents that send_log has sent, by name.
  std::map<std::string, escrow::Digest> sent_documents{};

  struct Listing {
    std::vector<Object> objects;
    std::uint64_t entries = 0;  ///< of this log, at the place
  };
  /// Errors: those of Remote::list and check_writer.
  Result<Listing> list() const;
  /// Sends entries from `from` on, which the place has reached. Returns how far it has got.
  Result<std::uint64_t> send_log(std::uint64_t from);
  /// Replaces the backup at the place. `taken` is its entry. `check` runs after the store was read, and can keep the
  /// present backup in place.
  Result<Sent> send_backup(const Listing& before, evidence::Appended taken, Bytes files,
                           const std::function<Result<void>()>& check) const;
};

}  // namespace holdfast::place
