// What the parties sign for a confined workload: its images, and how each container is run.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "sealed/provenance/network_spec.h"

namespace holdfast::sealed {

inline constexpr std::size_t kContainersMax = 64, kClusterImagesMax = 256;

/// Stands for the program that the trustee has installed, in place of an image's digest. Its text is "holdfast".
inline constexpr Hash kOwnImage{{'h', 'o', 'l', 'd', 'f', 'a', 's', 't'}};
inline constexpr const char* kOwnImageName = "holdfast";
/// The mirror's commands find the mapping here without options.
inline constexpr const char* kMirrorMappingPath = "/holdfast/mirror.yaml";

/// In the folder of secrets, it has the uploaded ones, each named by its commitment.
inline constexpr const char* kUploadedSecrets = ".uploaded/";

enum class Restart : std::uint8_t {
  always,
  on_failure,  ///< A container that exits with 0 is not started again.
  no,
};

/// A read-only file or folder in a container.
struct FileSpec {
  enum class Kind : std::uint8_t {
    content,  ///< `data` is the file.
    secret,   ///< `data` is the name of a secret.
    folder,   ///< It hides the image's folder, and has the files whose paths are below it.
  };
  Kind kind = Kind::content;
  Bytes data{};
  std::uint64_t mode = 0;  ///< 0: 0644, for a folder 0755, and for a secret the mode that /run/secrets gives it
  bool operator==(const FileSpec&) const = default;
};

/// The members have the meanings and defaults of Docker's HEALTHCHECK.
struct HealthCheck {
  std::vector<std::string> command{};  ///< empty: there is no check
  std::uint64_t interval_s = 30, timeout_s = 30, start_period_s = 0, start_interval_s = 5, retries = 3;
  bool operator==(const HealthCheck&) const = default;
};

enum class StartCondition : std::uint8_t { started, healthy, completed };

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
  NetworkSpec network{};
  /// The values that refer to secrets (secret_template.h), by their places: "command.2", "environment.NAME",
  /// "healthcheck.2". All other values are literal.
  std::set<std::string> templates{};
  std::map<std::string, FileSpec> files{};  ///< by path
  std::set<std::string> read_only{};        ///< paths among `volumes`
  HealthCheck health{};
  std::map<std::string, StartCondition> depends_on{};
  bool runs_once = false;  ///< After a success, it does not run again until the next release.
  bool has_writable_root = false, has_init = false;
  bool is_service = false;                     ///< It is no task, although it restarts only after a failure.
  std::string hostname{};                      ///< empty: the workload's name
  std::string stop_signal{};                   ///< empty: the image's
  std::uint64_t millicpus = 0, shm_bytes = 0;  ///< 0: no limit of its own
  std::uint64_t stop_grace_s = 0;              ///< 0: the machine's
  /// Of the secrets that the operator has uploaded, by name: the SHA-256 in hex of a salt and the value. Only the
  /// gateway gets the salt, so a signer cannot guess the value.
  std::map<std::string, std::string> secret_commitments{};
  bool operator==(const ContainerSpec&) const = default;

  /// Those of `secrets`, `files` and `templates`.
  std::set<std::string> all_secrets() const;
  /// The secret's file, relative to `folder`. The trustee's own comes before an uploaded one.
  std::string secret_file(const std::string& folder, const std::string& secret) const;
  /// True if `mirror:` has added it, so that it runs the trustee's program. Before 0.8.0, `image` was the submitter's.
  bool is_mirror() const;
  /// True if it is meant to end.
  bool is_task() const {
    return runs_once || (restart == Restart::on_failure && health.command.empty() && !is_service);
  }
  bool restarts_after(int exit_code) const {
    return restart == Restart::always || (restart == Restart::on_failure && exit_code != 0);
  }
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
  enum class Engine : std::uint8_t { none, postgresql, mysql };
  std::string name;
  Method method = Method::none;
  std::string container{};  ///< runs the commands. In a cluster: KIND/NAME or KIND/NAME/CONTAINER
  std::vector<std::string> save{}, restore{};
  std::vector<std::string> restore_when{};  ///< succeeds once the container accepts `restore`
  std::string restore_to{};                 ///< instead of `restore`: the volume's file that gets the output of `save`
  std::vector<std::string> ready{};         ///< succeeds once the restored workload may serve
  std::vector<std::string> needs{};         ///< the other containers that must run for `save`
  std::uint64_t timeout_s = 3600;           ///< of each command
  /// The gateway has this engine's commands, in place of `save`, `restore` and `restore_when`. A statement from before
  /// 0.8.0 has their text of that time in these members, which only its hash still needs.
  Engine engine = Engine::none;
  bool operator==(const VolumeSpec&) const = default;

  /// True if a running container takes the saved data, and not the volume's folder.
  bool restores_by_command() const { return engine != Engine::none || !restore.empty(); }
  /// The same volume as a database of this engine.
  VolumeSpec as_database(Engine named) const;
};

/// "postgresql" or "mysql", as workload files, statements and inventories write it.
std::string_view engine_word(VolumeSpec::Engine engine);
/// `none` for any other word.
VolumeSpec::Engine parse_engine(std::string_view word);

struct WorkloadSpec {
  std::vector<ContainerSpec> containers;  ///< empty for a cluster
  std::optional<ClusterSpec> cluster{};
  std::vector<VolumeSpec> volumes{};  ///< in the order in which they are saved
  /// The SHA-256 of a salted document with the whole containers, which is not public (statement.h). Releases for a
  /// cluster, and those from before 0.8.0, have none.
  std::optional<Hash> settings{};
  bool operator==(const WorkloadSpec&) const = default;

  /// What the public log shows of a release with `settings`: each container's name, image, volumes and `init`.
  WorkloadSpec outline() const;
  /// The images that the operator must supply.
  std::vector<Hash> images() const;
  /// As workload.started lists them: also a mirror's image from before 0.8.0.
  std::vector<Hash> signed_images() const;
  bool has_mirror() const;
  /// The volumes that no snapshot contains. A cluster's release that lists none gives "all claims".
  std::vector<std::string> unsaved_volumes() const;
  /// Identifies a release, as a file's hash identifies a module.
  Hash hash(std::string_view workload) const;
};

/// invalid "workload.spec.malformed", with the container and the setting in `where`.
Result<void> check_spec(const WorkloadSpec& spec);
boost::json::array spec_to_json(const WorkloadSpec& spec);
/// Errors: as check_spec. Unknown members are refused, and so are optional ones that have their default.
Result<WorkloadSpec> spec_from_json(const boost::json::array& containers);
boost::json::array volumes_to_json(const std::vector<VolumeSpec>& volumes);
/// Errors: invalid "workload.spec.malformed". check_spec checks the values.
Result<std::vector<VolumeSpec>> volumes_from_json(const boost::json::array& volumes);

/// "sha256:" and 64 hex digits, or kOwnImageName.
std::string image_digest_text(const Hash& image);
std::optional<Hash> parse_image_digest(std::string_view text);
/// True for a name of a module or workload: a letter, then a-z, 0-9 and '-'; at most 64.
bool is_release_name(std::string_view name);
/// A letter or digit, then also '-', '_' and '.'; at most 64.
bool is_container_name(std::string_view name);
/// The same without '.', which marks the other entries in the folder of volumes.
bool is_volume_name(std::string_view name);
bool is_secret_name(std::string_view name);

}  // namespace holdfast::sealed
