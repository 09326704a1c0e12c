// Recognises the database servers among a release's containers.
#pragma once

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

struct Database {
  enum class Engine : std::uint8_t { postgres, mysql };
  enum class Evidence : std::uint8_t {
    mount,     ///< The container can write to the data folder. A backup tool may do so too.
    command,   ///< Its command also starts the server.
    declared,  ///< The volume is saved as `postgresql` or `mysql` in this container.
  };
  Engine engine = Engine::postgres;
  Evidence evidence = Evidence::mount;
  std::string container, volume;
  /// Shell words that give these settings inside the container, such as $POSTGRES_PASSWORD. Each is empty if unset.
  std::string user{}, password{}, name{};
};

/// What a caller that has a container's image knows about it.
struct ImageHints {
  std::string name;  ///< without the registry, the owner and the tag
  std::map<std::string, std::string> environment;
  std::vector<std::string> command{};  ///< the entry point, then its default arguments
  bool has_only_own_volumes = false;   ///< The container mounts nothing but what the image declares.
};

/// In the order of the containers, without backup tools and other clients. `images` is by container.
std::vector<Database> find_databases(const sealed::WorkloadSpec& spec,
                                     const std::map<std::string, ImageHints>& images = {});

/// The containers that seem to run that engine, without tasks.
std::vector<std::string> server_containers(const sealed::WorkloadSpec& spec, Database::Engine engine);
inline std::vector<std::string> postgres_containers(const sealed::WorkloadSpec& spec) {
  return server_containers(spec, Database::Engine::postgres);
}

}  // namespace holdfast::workload
