#pragma once

#include <chrono>
#include <thread>

#include "fetch/http_client.h"
#include "importer/upload/chunk_order.h"

namespace holdfast::importer {

struct UploadOptions {
  std::string collection;  ///< a name from the agreement
  bool is_append_only = false, replaces = false, if_exists = false, recreates = false;
  bool is_sync = false;  ///< The rows come from a database.
};

/// Sends an import's chunks. It retries under the same key while the server is unreachable, or after a new agreement.
class Uploader {
 public:
  static constexpr unsigned kAttempts = 5;
  /// As Client::upload.
  using Upload = std::function<Result<fetch::Response>(const std::string& method, const std::string& path,
                                                       const fetch::BodySource&, fetch::Headers)>;
  using Wait = std::function<void(std::chrono::seconds)>;

  explicit Uploader(
      UploadOptions options, Wait wait = [](auto time) { std::this_thread::sleep_for(time); });

  /// Thread-safe. The chunk's last byte is sent only in its turn. Returns the response's body. `references` is the
  /// value of Holdfast-References, or empty.
  Result<std::string> send(const Upload& upload, const Chunk& chunk, Turns& turns, std::string_view references) const;

 private:
  UploadOptions options_;
  Wait wait_;
  std::string run_;
};

}  // namespace holdfast::importer
