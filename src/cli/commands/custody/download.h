#pragma once

#include "cli/frame/client.h"
#include "escrow/frames.h"
#include "escrow/manifest.h"

namespace holdfast::cli {

struct DownloadedStore {
  escrow::Manifest manifest;
  std::string signed_text;
  std::uint64_t bytes = 0;  ///< sent and received
};

/// Fetches the units that are not in `known_ids`. It waits for up to an hour while the server sends another backup.
Result<DownloadedStore> download_store(Client& client, const std::string& path, const Bytes& known_ids,
                                       const escrow::FrameVisitor& take);

/// `place` is a keyholder's copy, or its manifest.
Result<escrow::Manifest> read_escrow_manifest(const std::string& place);

}  // namespace holdfast::cli
