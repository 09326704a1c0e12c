#pragma once

#include <span>
#include <string>
#include <vector>

#include "storage/rados/cluster.h"

/// The stored form of a map that has outgrown its object. README.md, "Large maps", describes the design.
namespace holdfast::storage {

/// An attribute of the main object; empty while it has no parts. The random token names the parts. It is also the
/// value that marks a key as deleted.
inline constexpr char kToken[] = "parts";
/// osd_max_omap_entries_per_request
inline constexpr std::uint64_t kPageMax = 1024;

/// One object with the keys from `begin` up to, but not including, `end`.
struct MapPart {
  Bytes begin, end;  ///< an empty `end` is no bound; any other is the part's last possible key and the byte 1
  std::string object;
  std::uint64_t weight = 0;  ///< an estimate: it also counts items that were overwritten or deleted

  bool holds(ByteView key) const { return key >= begin && (end.empty() || key < end); }
  /// Its entry in the directory.
  Item entry() const;
};

std::string directory_object(const std::string& token);
/// Directory keys are ordered like the parts. The first one after this belongs to the part that holds `key`.
Bytes directory_position(ByteView key);
/// Up to `count` consecutive parts, from the one that holds `key`. Empty if there is no directory.
Result<std::vector<MapPart>> read_parts(Cluster& cluster, const std::string& token, ByteView key, std::uint64_t count);
/// corrupt "storage.corrupt".
std::unexpected<Error> map_part_missing(const std::string& object);

/// One measure for both of Ceph's limits, keys and bytes: an item weighs 1, and 1 more for each 4 KiB.
std::uint64_t weight_of(std::span<const Item> items);
/// How many items to request after this page, so that the next one has about 4 MiB.
std::uint64_t next_page_count(std::span<const Item> page);

}  // namespace holdfast::storage
