// What the volumes had when a snapshot was taken, according to other tools than those that saved them.
#pragma once

#include <boost/json/value.hpp>

#include "workload/databases/server_inventory.h"
#include "workload/filter/listing.h"
#include "workload/snapshots/data.h"

namespace holdfast::workload {

/// JSON: {"volumes": {NAME: {"form": FORM, "files": COUNT, "listing": HEX, "server": {"engine": TEXT, "identity": TEXT,
/// "databases": {NAME: [TABLE]}, "closed": [NAME]}}}, "gaps": [GAP]}.
inline constexpr const char* kInventoryPart = "inventory";

/// What a snapshot lacks. Each gap also names a part after "gap/", so that the server knows it. None has a name or a
/// count from the data.
namespace gaps {
inline constexpr const char* kInstant = "instant";         ///< Its volumes may be from different times.
inline constexpr const char* kUncompared = "uncompared/";  ///< Nothing is known about this volume but its dump.
inline constexpr const char* kUnlisted = "unlisted/";      ///< The release mounts this volume, and does not list it.
inline constexpr const char* kOmitted = "omitted/";        ///< This volume is `none`, which does not prevent a proof.
}  // namespace gaps

struct Inventory {
  struct Volume {
    std::string form;  ///< as form_of
    std::uint64_t files = 0;
    std::string listing{};  ///< listing_digest; empty if the files were not read at one time
    std::optional<ServerInventory> server{};
  };
  std::map<std::string, Volume> volumes;  ///< all that the release mounts
  std::set<std::string> gaps;

  Result<void> write(SnapshotWriter& writer) const;
  /// Nothing for a snapshot of 0.6.0 or earlier.
  static Result<std::optional<Inventory>> read(SnapshotStore& store, const SnapshotInfo& snapshot);
};

/// Of each entry's path, type and size.
std::string listing_digest(const Listing& listing);

}  // namespace holdfast::workload
