#include "base/spool.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

namespace holdfast {
namespace {

std::unexpected<Error> spool_test_error(int number) {
  return fail(Code::unavailable, "file.io", "", std::to_string(number));
}

/// The bytes of this process's unnamed files.
std::string unnamed_bytes() {
  std::ostringstream out;
  for (const auto& each : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code gone;
    if (read_symlink(each, gone).string().ends_with("(deleted)") && each.is_regular_file(gone))
      out << std::ifstream(each.path()).rdbuf();
  }
  return out.str();
}

TEST(Spool, TextsKeepTheirOrderAndAreEncryptedOnDisk) {
  Spool spool({temporary_folder(), 100'000, spool_test_error});
  SpooledText first(spool), second(spool);
  std::string expected, rest, read;
  for (int i = 0; i < 20'000; ++i) {
    const std::string line = "a private line " + std::to_string(i);
    (i % 3 == 0 ? first : second).append(line);
    (i % 3 == 0 ? expected : rest) += line;
  }
  first.append(std::move(second));
  ASSERT_TRUE(first.visit_blocks([&](ByteView block) { return read += block, Result<void>(); }));
  EXPECT_TRUE(read == expected + rest);
  EXPECT_EQ(first.size_bytes(), read.size());
  EXPECT_GT(unnamed_bytes().size(), 200'000);
  EXPECT_FALSE(unnamed_bytes().contains("a private line"));
}

TEST(Spool, ATextThatWasNotStoredCannotBeRead) {
  Spool spool({"/proc/self/absent", 10, spool_test_error});
  SpooledText text(spool);
  text.append(std::string(100'000, 'x'));
  EXPECT_FALSE(spool.health());
  EXPECT_FALSE(text.visit_blocks([](ByteView) { return Result<void>(); }));
}

}  // namespace
}  // namespace holdfast
