// Finds passwords and keys in a release, by their names and by the usual ways to pass them. It cannot find them all.
#pragma once

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

struct EvidentSecret {
  std::string owner;    ///< a container or volume
  std::string setting;  ///< a variable's name, a file's path, or a command's key
  std::set<std::string> values;
  std::string place() const { return owner + ":" + setting; }
};

std::vector<EvidentSecret> find_evident_secrets(const sealed::WorkloadSpec& spec);

}  // namespace holdfast::workload
