#pragma once

#include <map>
#include <set>
#include <string>

#include "base/bytes.h"

namespace holdfast::trustee {

/// Which machines of a workload have volumes that another machine has continued from. Those volumes may have people
/// who were erased since.
struct MachineLineage {
  struct Machine {
    std::string origin;             ///< the first machine that had its data; empty if that is itself
    std::uint64_t replaced_at = 0;  ///< the entry of the last restore or move that replaced it
    std::string mount{};            ///< the mount point of its volumes; empty once they are replaced
    std::uint64_t trustee = 0;      ///< the entry that appointed the trustee under whom `mount` was noted
  };
  std::map<std::string, Machine> machines;

  /// A restore replaces the snapshot's machine, and each machine with the same origin that is not `running`.
  void note_restore(const std::string& from, const std::string& to, std::uint64_t entry,
                    const std::set<std::string>& running);
  /// The volumes of `from` are now those of `to`. Any copy that stays behind is replaced.
  void note_move(const std::string& from, const std::string& to, std::uint64_t entry);
  Bytes encode() const;
  static MachineLineage decode(ByteView encoded);
};

}  // namespace holdfast::trustee
