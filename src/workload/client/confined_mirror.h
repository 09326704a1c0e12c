// What `mirror: FILE` in a workload file stands for (docs/move-in/confined-mirror.md). A statement has the mapping
// and what the mirror may reach. The program is the trustee's (own_image.h).
#pragma once

#include "workload/client/workload_file.h"
#include "workload/image/archive.h"

namespace holdfast::workload {

struct MirrorTerms {
  std::string path, text;  ///< of the mapping
  std::string user{};
  std::uint64_t memory_bytes = 0;  ///< 0: the default
  std::function<Result<ImageConfig>(std::size_t container)> image_of{};
  std::function<void(std::string_view)> warn{};
};

/// True if a URL with this host leads to the container.
bool answers_to(const sealed::ContainerSpec& container, const std::string& host);

/// Adds the mirror's container and volume, and turns on logical decoding in PostgreSQL's container.
/// Errors: invalid "mirror.mapping", with everything that cannot work inside; those of `image_of`.
Result<void> add_confined_mirror(const MirrorTerms& terms, WorkloadFile& file);

}  // namespace holdfast::workload
