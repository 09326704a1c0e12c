#include "mirror/status.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

#include "base/file.h"
#include "base/process.h"

namespace holdfast::mirror {
namespace {

TEST(AwaitStatus, OneCheckSufficesHoweverSoonItFollowsTheRequest) {
  const auto folder = workload::TemporaryFolder::create(std::filesystem::temp_directory_path()).value();
  const Descriptor lock = lock_folder(folder.path()).value();
  const auto report = [&folder] {
    const std::string status = fmt::format(R"({{"current_at_ms": {}, "problems": []}})", now());
    EXPECT_TRUE(write_file(folder.path() + "/status.json", status, 0600));
  };
  report();
  const std::jthread mirror([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      if (::unlink((folder.path() + "/refresh.request").c_str()) == 0) report();
    }
  });
  for (int attempt = 0; attempt < 20; ++attempt)
    ASSERT_EQ(await_status(folder.path(), now() + 30'000).value().at("current"), true);
}

}  // namespace
}  // namespace holdfast::mirror
