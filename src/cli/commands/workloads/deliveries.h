// The gateway's side of uploads: it fetches images, secrets and the pack of existing data.
#pragma once

#include "cli/commands/workloads/uploads.h"
#include "workload/snapshots/loader.h"

namespace holdfast::cli {

/// `--load packed:ID`.
inline constexpr std::string_view kPackedPrefix = "packed:";

/// What `workload pack` has sent.
struct WaitingPack {
  enum class State : std::uint8_t { none, incomplete, complete };
  State state = State::none;
  std::string id{};                                ///< empty unless it is complete
  std::map<std::string, std::uint64_t> volumes{};  ///< their sizes in bytes
  std::string at{};                                ///< when its last part arrived, in RFC 3339
};
/// For the trustee, the operator and the workload's gateway.
Result<WaitingPack> find_waiting_pack(Client& client, const std::string& workload);

/// A pack's id is this digest of the list of its parts, which has the digest of each.
std::string pack_id(ByteView list);

/// Thread-safe: each call has a connection of its own.
class Deliveries {
 public:
  using Notify = std::function<void(const std::string&)>;
  /// `folder` is the workload's in the state folder.
  Deliveries(ClientOptions client, std::string workload, std::string folder, Notify notify)
      : client_(std::move(client)),
        workload_(std::move(workload)),
        folder_(std::move(folder)),
        notify_(std::move(notify)) {}
  Deliveries(const Deliveries&) = delete;
  Deliveries& operator=(const Deliveries&) = delete;
  /// Deletes a decrypted pack, because no erasure reaches it.
  ~Deliveries();

  /// As WorkloadImages::Settings::download.
  Result<bool> download_image(const Hash& id, const std::string& path, const std::function<void()>& on_begin) const;
  /// Writes those that `spec` commits to into `folder`. One that is not on the server stays missing.
  Result<void> fetch_secrets(const sealed::WorkloadSpec& spec, const std::string& folder) const;
  /// As prepare_load, with the pack `id`. The pack and its decrypted files are deleted after
  /// the load. If the pack is gone, the workload starts with its volumes or a snapshot, but never empty.
  /// Errors: not_found "workload.upload.unknown"; corrupt "workload.upload.damaged"; those of prepare_load.
  Result<workload::VolumeState> prepare_pack(workload::SnapshotSetup& setup, const sealed::WorkloadSpec& spec,
                                             const workload::RestoreRequest& request, const std::string& id) const;

 private:
  Result<SigningKey> load_gateway_key() const;
  Result<std::vector<workload::LoadOption>> unpack(Uploads& uploads, const std::string& id,
                                                   const std::string& folder) const;
  void delete_pack(const std::string& id) const;

  ClientOptions client_;
  std::string workload_, folder_;
  Notify notify_;
};

}  // namespace holdfast::cli
