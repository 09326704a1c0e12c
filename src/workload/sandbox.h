#pragma once

#include <boost/asio/signal_set.hpp>
#include <thread>

#include "workload/gateway/gateway.h"
#include "workload/runtime.h"

namespace holdfast::workload {

/// The sandbox with its gateway and containers. The destructor ends them in the order that opens no path.
class Sandbox {
 public:
  Sandbox(const Launch& launch, const SandboxNetwork& network, Control* control);
  Sandbox(const Sandbox&) = delete;
  Sandbox& operator=(const Sandbox&) = delete;
  ~Sandbox();

  /// Does everything that can fail because of the first release or the machine, and starts nothing.
  Result<void> prepare(PodEvents events);
  const SandboxNetwork& network() const { return network_; }
  Runtime& runtime() { return *runtime_; }

  /// Runs the loop on a thread of its own, which ignores signals. The caller may then use only the runtime.
  void serve_in_background();

  /// Closes all ports and destinations, and stops the containers. The loop serves the vault meanwhile.
  void finish();

  /// A signal stops it.
  asio::io_context& loop() { return loop_; }
  Gateway& gateway() { return gateway_; }
  BlockingPools& pools() { return pools_; }

 private:
  /// An event loop whose pending tasks can be destroyed while the objects that they refer to still exist.
  class EventLoop : public asio::io_context {
   public:
    EventLoop() : io_context(1) {}
    void destroy_tasks() { shutdown(); }
  };

  const Launch& launch_;
  const SandboxNetwork& network_;
  EventLoop loop_;
  asio::signal_set signals_{loop_, SIGTERM, SIGINT};
  BlockingPools pools_;
  Gateway gateway_;
  std::unique_ptr<Runtime> runtime_;
  std::jthread background_;
};

}  // namespace holdfast::workload
