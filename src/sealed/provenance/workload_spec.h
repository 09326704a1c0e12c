// What the parties sign for a confined workload: its images, and how each container is run.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace holdfast::sealed {

inline constexpr std::size_t kContainersMax = 16, kClusterImagesMax = 256;

enum class Restart : std::uint8_t {
  always,
  on_failure,  ///< A container that exits with 0 is not started again.
};

struct ContainerSpec {
  std::string name;
  /// The image ID: the SHA-256 of the image's configuration, which names each uncompressed layer. Unlike a manifest's
  /// digest, it is the same in every archive format.
  Hash image;
  std::vector<std::string> command{};                ///< replaces the image's entry point and command; empty: keep them
  std::map<std::string, std::string> environment{};  ///< added to the image's
  std::string user{};                                ///< "postgres", "1000:1000"; empty: the image's
  std::string workdir{};                             ///< empty: the image's
  std::map<std::string, std::string> volumes{};      ///< path in the container, to the volume's name
  std::vector<std::string> tmpfs{};                  ///< writable paths in memory, besides /tmp and /run
  std::vector<std::string> secrets{};                ///< names of files under /run/secrets
  std::uint64_t memory_bytes = std::uint64_t{1} << 30;
  std::uint64_t processes = 512;
  Restart restart = Restart::always;
  bool operator==(const ContainerSpec&) const = default;
};

/// A release for a Kubernetes cluster.
struct ClusterSpec {
  Hash manifests;            ///< the SHA-256 of a salted document that is not public (workload/manifests/release.h)
  std::vector<Hash> images;  ///< the digests of their OCI manifests, ascending
  bool operator==(const ClusterSpec&) const = default;
};

/// How a volume, or a cluster's claim, is saved and restored (docs/move-in/snapshots.md).
struct VolumeSpec {
  enum class Method : std::uint8_t { none, files, command };
  std::string name;
  Method method = Method::none;
  std::string container{};  ///< runs the commands. In a cluster: KIND/NAME or KIND/NAME/CONTAINER
  std::vector<std::string> save{}, restore{};
  std::vector<std::string> restore_when{};  ///< succeeds once the container accepts `restore`
  std::string restore_to{};                 ///< instead of `restore`: the volume's file that gets the output of `save`
  std::vector<std::string> ready{};         ///< succeeds once the restored workload may serve
  std::vector<std::string> needs{};         ///< the other containers that must run for `save`
  std::uint64_t timeout_s = 3600;           ///< of each command
  bool operator==(const VolumeSpec&) const = default;
};

struct WorkloadSpec {
  std::vector<ContainerSpec> containers;  ///< empty for a cluster
  std::optional<ClusterSpec> cluster{};
  std::vector<VolumeSpec> volumes{};  ///< in the order in which they are saved
  bool operator==(const WorkloadSpec&) const = default;

  std::vector<Hash> images() const;
  /// The volumes that no snapshot contains. A cluster's release that lists none gives "all claims".
  std::vector<std::string> unsaved_volumes() const;
  /// Identifies a release, as a file's hash identifies a module.
  Hash hash(std::string_view workload) const;
};

/// invalid "workload.spec.malformed", with the container and the setting in `where`.
Result<void> check_spec(const WorkloadSpec& spec);
boost::json::array spec_to_json(const WorkloadSpec& spec);
/// Errors: as check_spec. Every member except `restart` is required, and unknown ones are refused.
Result<WorkloadSpec> spec_from_json(const boost::json::array& containers);
boost::json::array volumes_to_json(const std::vector<VolumeSpec>& volumes);
/// Errors: invalid "workload.spec.malformed". check_spec checks the values.
Result<std::vector<VolumeSpec>> volumes_from_json(const boost::json::array& volumes);

/// "sha256:" and 64 hex digits.
std::string image_digest_text(const Hash& image);
std::optional<Hash> parse_image_digest(std::string_view text);
/// True for a name of a module, workload, container or volume: a letter, then a-z, 0-9 and '-'; at most 64.
bool is_release_name(std::string_view name);

}  // namespace holdfast::sealed
