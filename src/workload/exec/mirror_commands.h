#pragma once

#include <thread>

#include "base/descriptor.h"
#include "base/stream.h"
#include "protocol/mirror.h"

namespace holdfast::workload {

/// Runs the programs of a signed mapping in the app's containers, one at a time. The mirror is the trustee's program,
/// and only its container has the socket, so a request needs no further check.
class MirrorCommands {
 public:
  using Execute = std::function<Result<CommandEnd>(const protocol::ContainerCommand&, const Streams&)>;
  /// `folder` is the container's /run/holdfast. Errors: unavailable "workload.system".
  static Result<std::unique_ptr<MirrorCommands>> listen(const std::string& folder, Execute execute);
  /// The destructor kills a running program.
  MirrorCommands(Descriptor listener, Execute execute);

 private:
  void serve(const std::stop_token& stop) const;

  Descriptor listener_;
  Execute execute_;
  std::jthread thread_;
};

}  // namespace holdfast::workload
