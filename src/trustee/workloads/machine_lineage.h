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
    std::uint64_t replaced_at = 0;  ///< the entry of the last restore that replaced it
  };
  std::map<std::string, Machine> machines;

  /// A restore replaces the snapshot's machine, and each machine with the same origin that is not `running`.
  void note_restore(const std::string& from, const std::string& to, std::uint64_t entry,
                    const std::set<std::string>& running);
  Bytes encode() const;
  static MachineLineage decode(ByteView encoded);
};

}  // namespace holdfast::trustee
