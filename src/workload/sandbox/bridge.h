#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "workload/sandbox/network.h"

namespace holdfast::workload {

/// Gives containers namespaces of their own inside a sandbox. The bridge is created for the first one. A namespace
/// lasts as long as this object, so a container that is down refuses connections at once. One thread at a time may call
/// it.
class Bridge {
 public:
  using OnAdded = std::function<Result<void>(const SandboxNetwork&)>;
  /// Borrows `sandbox`. `on_added` may be empty.
  Bridge(const SandboxNetwork& sandbox, OnAdded on_added) : sandbox_(sandbox), on_added_(std::move(on_added)) {}

  /// A container keeps its namespace and address while anybody holds the result, because the others cache addresses.
  /// Errors: those of SandboxNetwork::create and `on_added`.
  Result<std::shared_ptr<const SandboxNetwork>> namespace_for(const std::string& container);

 private:
  struct Member {
    std::string container;
    std::shared_ptr<const SandboxNetwork> network;
  };
  Result<SandboxNetwork> create_namespace();

  const SandboxNetwork& sandbox_;
  OnAdded on_added_;
  bool exists_ = false;
  std::vector<Member> members_;  ///< in the order of their addresses
};

}  // namespace holdfast::workload
