#include "workload/sandbox.h"

#include <thread>

namespace holdfast::workload {

Sandbox::Sandbox(const Launch& launch, const SandboxNetwork& network, Control* control)
    : launch_(launch), network_(network), gateway_(loop_, pools_, network_, control, launch.gateway) {
  struct sigaction hangup {};
  sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN) signals_.add(SIGHUP);  // It is ignored under nohup.
  signals_.async_wait([this](const boost::system::error_code&, int) { loop_.stop(); });
}

Sandbox::~Sandbox() {
  gateway_.shut_down();
  if (runtime_) runtime_->stop();
  pools_.finish();
  loop_.destroy_tasks();
}

Result<void> Sandbox::prepare(PodEvents events) {
  HF_TRY(runtime_, launch_.cluster ? open_cluster_runtime(*launch_.cluster)
                                   : open_runc_runtime(launch_, network_, std::move(events)));
  HF_CHECK(runtime_->stage(launch_.spec));
  return gateway_.listen([this](const std::string& port) { return runtime_->addresses_of(port); },
                         [this] { return runtime_->routes(); });
}

void Sandbox::finish() {
  gateway_.shut_down();
  bool has_stopped = false;
  const std::jthread stopper([this, &has_stopped] {
    runtime_->stop();
    asio::post(loop_, [&has_stopped] { has_stopped = true; });
  });
  while (!has_stopped) {
    loop_.restart();
    loop_.run_one();
  }
  pools_.finish();
}

}  // namespace holdfast::workload
