// AppArmor attaches the machine's profiles by path, also to the programs of a container that has no profile itself.
#pragma once

#include <string>

namespace holdfast::workload {

/// Loads a profile that restricts nothing and that every program inherits, and returns its name. The name is empty if
/// the machine has no AppArmor, or if this process may not load profiles.
std::string load_container_profile();

}  // namespace holdfast::workload
