#pragma once

#include "importer/observe/links.h"

namespace holdfast::importer::observe {

/// What set account 0 apart from the other when it became an administrator. Several results mean that it is unclear.
std::vector<draft::SeenRole> find_roles(const Source& source, const Recording& recording, const People& people);

}  // namespace holdfast::importer::observe
