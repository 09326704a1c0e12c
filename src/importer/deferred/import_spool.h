#pragma once

#include <cstddef>
#include <memory>

#include "base/result.h"
#include "base/spool.h"

// Room for what an import keeps until its source has ended. Beyond a few MiB it is in unnamed files in TMPDIR, which
// vanish with the process. Errors: unavailable "cli.import.spool".
namespace holdfast::importer {

Spool make_spool();

/// Zeroed memory that the kernel can page out. It is not encrypted.
Result<std::shared_ptr<void>> map_scratch(std::size_t bytes);

}  // namespace holdfast::importer
