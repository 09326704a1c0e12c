#pragma once

#include "escrow/frames.h"
#include "escrow/manifest.h"
#include "succession/reporter.h"
#include "workdir/client.h"

namespace holdfast::succession {

struct DownloadedStore {
  escrow::Manifest manifest;
  std::string signed_text;
  std::uint64_t bytes = 0;  ///< sent and received
};

/// Fetches the units that are not in `known_ids`. It waits for up to an hour while the server sends another backup.
Result<DownloadedStore> download_store(Client& client, const std::string& path, const Bytes& known_ids,
                                       const escrow::FrameVisitor& take, const Reporter& reporter);

/// Reads a signed note, and undoes what editors and mail programs do to line ends.
Result<std::string> read_note_text(const std::string& path);
/// `place` is a keyholder's copy, or its manifest. In a copy, it finishes a key change that a crash has interrupted.
Result<escrow::Manifest> read_manifest(const std::string& place);

}  // namespace holdfast::succession
