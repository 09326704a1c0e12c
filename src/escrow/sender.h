#pragma once

#include <functional>

#include "escrow/manifest.h"
#include "storage/store.h"
#include "vault/keys/root_keys.h"

namespace holdfast::escrow {

struct Transfer {
  Manifest manifest;  ///< without its digest and its secrets. With shares, all keys are sent.
  Key256 transfer_key, secret;
  Bytes known_ids;  ///< of the units that the receiver has
};

/// Writes the frames of a snapshot of `store`, and then its manifest.
Result<void> send_store(storage::Store& store, const vault::RootKeys& roots, const Signer& log_key, Transfer transfer,
                        const std::function<Result<void>(Bytes)>& write);

}  // namespace holdfast::escrow
