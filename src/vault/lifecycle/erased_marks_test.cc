#include <gtest/gtest.h>

#include "vault/lifecycle/lifecycle.h"
#include "vault/testing.h"

namespace holdfast::vault {
namespace {

class ErasedMarks : public VaultTest {
 protected:
  void erase_and_remember(const char* id, std::chrono::days remember) {
    const Erasure erasure = vault->lifecycle().begin_erasure(subject(id)).value();
    vault->lifecycle().finish_erasures({&erasure, 1}, remember).value();
  }
  bool is_refused(const char* id) {
    const auto created = vault->open_or_create(id);
    return !created && created.error().slug == "subject.erased";
  }
};

TEST_F(ErasedMarks, RefuseAnIdThroughRestartsAndSweepsUntilTheyEnd) {
  erase_and_remember("ada", std::chrono::days(2));
  erase_and_remember("bob", std::chrono::days(30));
  restart();
  EXPECT_TRUE(is_refused("ada"));
  EXPECT_FALSE(is_refused("cy"));
  clock.advance(std::chrono::days(4));
  ASSERT_TRUE(vault->lifecycle().drop_ended_marks());
  EXPECT_FALSE(is_refused("ada"));
  EXPECT_TRUE(is_refused("bob"));
}

TEST_F(ErasedMarks, ARemovedOneFreesOnlyItsId) {
  erase_and_remember("ada", std::chrono::days(2));
  erase_and_remember("bob", std::chrono::days(2));
  const LockerId locker = vault->locker_of("ada");
  ASSERT_TRUE(vault->lifecycle().remove_marks({&locker, 1}));
  EXPECT_FALSE(is_refused("ada"));
  EXPECT_TRUE(is_refused("bob"));
}

}  // namespace
}  // namespace holdfast::vault
