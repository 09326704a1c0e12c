// Sends and receives what travels to a workload's gateway through the server (protocol/uploads.h).
#pragma once

#include <map>

#include "base/note.h"
#include "base/stream.h"
#include "workdir/client.h"
#include "workload/client/workload_file.h"

namespace holdfast::cli {

struct Upload {
  std::string name, tag;
  std::uint64_t bytes = 0;
  bool is_complete = false;
  std::string at{};  ///< of its last part, in RFC 3339
};

/// One workload's uploads. A transfer continues after the connection was lost, or the server has restarted.
class Uploads {
 public:
  /// It borrows `client`.
  Uploads(Client& client, std::string workload) : client_(client), workload_(std::move(workload)) {}

  /// By name.
  Result<std::map<std::string, Upload>> list();
  /// Shows its progress under `label`. The server has the first `upload.bytes` of `source` already.
  Result<void> send(const Upload& upload, const workload::ByteSource& source, const std::string& label,
                    std::optional<std::uint64_t> total_bytes = {});
  /// Only for the gateway.
  Result<void> receive(const Upload& upload, const workload::ByteSink& sink);
  Result<void> remove(const std::string& name);

 private:
  Result<fetch::Response> call(const char* method, const std::string& rest, ByteView body,
                               std::chrono::seconds patience);

  Client& client_;
  std::string workload_;
};

Result<VerifierKey> fetch_gateway_key(Client& client);

/// Makes the release name the values of the project's secrets. Returns each one's salt and value, by its commitment.
std::map<std::string, Bytes> commit_to_secrets(workload::WorkloadFile& file, const SigningKey& key);
/// Sends the images and secrets that the server lacks, and deletes the images that no release needs any more. `spec`
/// has the IDs of the file's images. `listed` is the workload in GET /v1/workloads, or null.
Result<void> send_release_files(Client& client, const workload::WorkloadFile& file, const sealed::WorkloadSpec& spec,
                                const std::map<std::string, Bytes>& secrets, const boost::json::value& listed);

}  // namespace holdfast::cli
