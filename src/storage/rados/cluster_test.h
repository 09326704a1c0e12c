#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <string>
#include <thread>

#include "storage/rados/library/rados.h"

extern "C" void holdfast_open_rados(const holdfast::storage::RadosOptions& options,
                                    std::shared_ptr<holdfast::storage::Store> keys,
                                    holdfast::Result<std::unique_ptr<holdfast::storage::Store>>& out);

namespace holdfast::storage {

/// The cluster that all tests of this program share: $HOLDFAST_CEPH, or one that tests/rados/cluster.py starts, which
/// is gone when this program is.
class TestCluster {
 public:
  static const std::string& home() {
    static const TestCluster cluster;
    return cluster.home_;
  }
  /// On a fresh medium.
  static RadosOptions fresh() {
    static std::atomic<int> number = 0;
    RadosOptions out;
    out.pool = "holdfast";
    out.user = "admin";
    out.conf = home() + "/ceph.conf";
    out.name_space = "test-" + std::to_string(::getpid()) + "-" + std::to_string(++number);
    out.cluster_key = std::make_shared<const Key256>(Key256::random());
    return out;
  }
  /// Of SIGSTOP it waits until all of its threads stand still.
  static void signal_osd(int signal);
  static void ceph(const std::string& arguments) {
    const std::string command = "ceph -c " + home() + "/ceph.conf " + arguments + " >/dev/null 2>&1";
    ASSERT_EQ(std::system(command.c_str()), 0) << command;  // NOLINT(concurrency-mt-unsafe)
  }

 private:
  TestCluster();
  ~TestCluster();

  std::string home_;
  pid_t child_ = -1;
  int hold_ = -1;
};

/// The bound is for what hangs.
inline bool eventually(const std::function<bool()>& holds) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::minutes(3);
  while (!holds()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return true;
}

inline Result<std::unique_ptr<Store>> open_here(const RadosOptions& options, std::shared_ptr<Store> keys) {
  Result<std::unique_ptr<Store>> out;
  holdfast_open_rados(options, std::move(keys), out);
  return out;
}

}  // namespace holdfast::storage
