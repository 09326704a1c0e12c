// Puts secrets into a container's variables and commands, and keeps them out of its output.
#pragma once

#include <mutex>

#include "sealed/provenance/workload_spec.h"

namespace holdfast::workload {

struct Substituted {
  std::vector<std::string> command{}, health_command{};
  std::map<std::string, std::string> environment{};
  std::set<std::string> values{};  ///< of the secrets that were put in
};

/// `secrets` has the files of ContainerSpec::all_secrets by name. The line breaks at a file's end are dropped.
/// Errors: invalid "workload.secret.value".
Result<Substituted> substitute_secrets(const sealed::ContainerSpec& container,
                                       const std::map<std::string, std::string>& secrets);

/// Thread-safe.
class SecretMask {
 public:
  /// Adds each line of the values, unless it is so short that it would match ordinary text.
  void add(const std::set<std::string>& values);
  std::string apply(std::string text) const;
  /// How many bytes at the end of `text` could be the beginning of a secret.
  std::size_t undecided_bytes(std::string_view text) const;

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> lines_;  ///< under mutex_, the longest first
};

}  // namespace holdfast::workload
