// The commands that a draft proposes for a volume of MySQL or MariaDB.
#pragma once

#include "workload/databases/databases.h"

namespace holdfast::workload {

/// The YAML lines below the volume's name. `container` is a YAML scalar.
std::string drafted_mysql_commands(const Database& database, const std::string& container);

}  // namespace holdfast::workload
