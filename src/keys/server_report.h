#pragma once

#include <optional>
#include <string>

#include "base/bytes.h"
#include "vault/keys/root_keys.h"

namespace holdfast::keys {

/// Where one server keeps its keys. In a cluster, each server leaves this for the leader.
struct ServerReport {
  std::string root_uri, log_uri;  ///< without the query; empty: the key is a file
  bool has_former_file_key = false;
  /// A root key as this server's token wrapped it. If the leader's token unwraps it, both hold the same wrapping key.
  vault::RootKeyId sample_id;
  Bytes sample;
  std::string problem;  ///< empty if there is none

  Bytes encode() const;
  /// Ignores what a later release appends.
  static std::optional<ServerReport> decode(ByteView bytes);
  bool operator==(const ServerReport&) const = default;
};

}  // namespace holdfast::keys
