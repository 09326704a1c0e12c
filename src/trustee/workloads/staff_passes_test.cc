#include "trustee/workloads/staff_passes.h"

#include <gtest/gtest.h>

#include "base/hash.h"

namespace holdfast::trustee {
namespace {

constexpr StaffPasses::Moment kStart{};

StaffPasses::Door desk(std::uint64_t ticket) { return {ticket, "desk"}; }

TEST(StaffPasses, ALinkWorksOnceAndOnlyUntilItExpires) {
  StaffPasses passes;
  for (const char* link : {"used", "late"}) passes.add_link(desk(7), sha256(link), kStart);
  const StaffPasses::Moment end = kStart + StaffPasses::kLinkLasts, before = end - std::chrono::seconds(1);
  EXPECT_FALSE(passes.take_link(sha256("other"), kStart));
  EXPECT_EQ(passes.take_link(sha256("used"), before), desk(7));
  EXPECT_FALSE(passes.take_link(sha256("used"), before));
  EXPECT_EQ(passes.list(desk(7), before).links, std::vector{sha256("late")});
  EXPECT_TRUE(passes.list(desk(7), end).links.empty());
  EXPECT_FALSE(passes.take_link(sha256("late"), end));
}

TEST(StaffPasses, ASessionBelongsToOneTicketAndOnePort) {
  StaffPasses passes;
  passes.add_session(desk(7), sha256("first"));
  passes.add_session(desk(8), sha256("second"));
  EXPECT_TRUE(passes.list({7, "tools"}, kStart).sessions.empty());
  passes.keep_only({8});
  EXPECT_TRUE(passes.list(desk(7), kStart).sessions.empty());
  EXPECT_EQ(passes.list(desk(8), kStart).sessions, std::vector{sha256("second")});
}

TEST(StaffPasses, TheOldestMakesRoom) {
  StaffPasses passes;
  for (std::size_t each = 0; each <= StaffPasses::kPassesMax; ++each) {
    passes.add_link(desk(7), sha256(std::to_string(each)), kStart);
    passes.add_session(desk(7), sha256(std::to_string(each)));
  }
  const StaffPasses::Listed listed = passes.list(desk(7), kStart);
  EXPECT_EQ(listed.links, listed.sessions);
  ASSERT_EQ(listed.links.size(), StaffPasses::kPassesMax);
  EXPECT_EQ(listed.links.front(), sha256("1"));
}

}  // namespace
}  // namespace holdfast::trustee
