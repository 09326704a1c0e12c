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
  if (background_.joinable()) runtime_->stop();  // Containers may look each other up while they stop.
  background_ = {};
  gateway_.shut_down();
  if (runtime_) runtime_->stop();
  pools_.finish();
  loop_.destroy_tasks();
}

Result<void> Sandbox::prepare(PodEvents events) {
  HF_TRY(runtime_, launch_.cluster
                       ? open_cluster_runtime(*launch_.cluster)
                       : open_runc_runtime(launch_, network_, std::move(events),
                                           [this](const SandboxNetwork& added) { return gateway_.listen_in(added); }));
  HF_CHECK(runtime_->stage(launch_.spec));
  return gateway_.listen([this](const std::string& port) { return runtime_->addresses_of(port); },
                         [this] { return runtime_->routes(); },
                         [this](const std::string& name) { return runtime_->find_container(name); });
}

void Sandbox::serve_in_background() {
  signals_.clear();
  background_ = std::jthread([this](const std::stop_token& stop) {
    const std::stop_callback on_stop(stop, [this] { loop_.stop(); });
    loop_.run();
  });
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
