#pragma once

#include <string>

#include "cli/frame/client.h"

namespace holdfast::cli {

/// Streams a response to `output`, with progress; "-" is standard output. A file appears only once it is complete, with
/// mode 0600. If the response has a Repr-Digest, the bytes are checked against it.
Result<fetch::Response> download_to(Client& client, const std::string& path, fetch::Headers headers,
                                    const std::string& output);

}  // namespace holdfast::cli
