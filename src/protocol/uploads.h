// What an operator sends to a workload's gateway through the server.
#pragma once

#include <chrono>
#include <string_view>

namespace holdfast::protocol {

/// A request or a response carries at most this much of an upload. A body must arrive within a minute by default.
inline constexpr std::size_t kUploadPieceBytes = 4U << 20;

/// An upload is named "image.ID", "secret.COMMITMENT", "pack.VOLUME", or "pack" for the list that completes a pack.
inline constexpr std::string_view kPackUpload = "pack";
inline bool is_of_pack(std::string_view upload) { return upload.starts_with(kPackUpload); }

/// No erasure reaches a pack, so it ends sooner.
inline constexpr std::chrono::days kPackLasts{7}, kUploadLasts{30};

/// In a working directory. The server needs only the public key, whose file ends in ".vkey" instead of ".key".
inline constexpr std::string_view kGatewayKeyStem = "/clients/gateway.uploads";

}  // namespace holdfast::protocol
