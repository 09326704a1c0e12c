#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/stream.h"

namespace holdfast::workload {

/// Holdfast's own objects are here, where no release can reach them.
inline constexpr const char* kSystemNamespace = "holdfast-system";
inline constexpr const char* kFieldManager = "holdfast";

/// Calls the cluster's API from the inside network, by default in the workload's namespace. Calls block, and several
/// threads may make them. Errors: unavailable "workload.tool.failed".
struct Kubectl {
  std::string program, kubeconfig, cache_folder, workload;
  int network = -1;

  Result<std::string> run(const std::vector<std::string>& arguments, const std::string& input = {}) const;
  /// Returns the objects that the command prints. `objects`, if there are any, are its file.
  Result<boost::json::array> objects(std::vector<std::string> arguments, const boost::json::array& objects = {}) const;
  Result<boost::json::array> apply(const boost::json::array& objects, bool is_dry_run = false) const;
  /// A call in the workload's namespace, without a time limit.
  Command command(std::vector<std::string> arguments) const;
  /// Runs `words` in a pod, or in a pod of KIND/NAME. An empty `container` is the pod's default one.
  /// Without a caller, `streams` has an input or an output, not both. A cut stream gives an exit code other than 0.
  Result<CommandEnd> execute(const std::string& object, const std::string& container,
                             const std::vector<std::string>& words, const Streams& streams) const;
};

boost::json::value new_object(const char* kind, const std::string& space, const std::string& name);

}  // namespace holdfast::workload
