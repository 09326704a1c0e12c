#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "audit/report/access.h"
#include "audit/report/workloads_test.h"

namespace holdfast::report {
namespace {

class StaffReport : public testing::Test {
 protected:
  Options options(const std::string& changes) const {
    return workload_history(HOLDFAST_SOURCE_DIR, dir, changes, "admins");
  }
  void read(const std::string& changes = "") { whole = boost::json::parse(to_json(make(options(changes)).value())); }
  std::string at(const std::string& pointer) const { return boost::json::serialize(whole.at_pointer(pointer)); }

  verify::TemporaryDirectory dir;
  boost::json::value whole;
};

TEST_F(StaffReport, SaysWhoWhyHowLongAndWhoApproved) {
  read();
  EXPECT_EQ(at("/tickets/0/purpose"), R"("spam wave")");
  EXPECT_EQ(at("/tickets/0/signed_by"), R"(["oak"])");
  EXPECT_EQ(at("/tickets/0/staff"),
            R"({"access":"rights","engineer":"employee 4711","countries":["US"],"abroad":false,"minutes":60,)"
            R"("approved":"2026-11-23T09:03:00.000Z","granted":"2026-11-23T09:04:00.000Z",)"
            R"("rights_ended":"2026-11-23T10:03:00.000Z","sign_ins":1,"last_sign_in":"2026-11-23T09:05:00.000Z"})");
  EXPECT_EQ(at("/tickets/1/staff/access"), R"("port")");
  EXPECT_EQ(at("/tickets/1/staff/granted"), "null");
}

TEST_F(StaffReport, HasNoNameWithoutThePrivateParts) {
  read("without private parts");
  EXPECT_EQ(at("/tickets/0/staff/engineer"), "null");
  EXPECT_EQ(at("/tickets/0/staff/granted"), R"("2026-11-23T09:04:00.000Z")");
}

TEST_F(StaffReport, ListsAGrantThatNoTicketCoversAsAViolation) {
  read(R"(add: other {"like":"granted"})");
  EXPECT_EQ(at("/rights_checks/1/result"), R"("granted")");
  EXPECT_EQ(at("/rights_checks/1/right"), "false");
  EXPECT_EQ(at("/tickets/0/staff/granted"), R"("2026-11-23T09:04:00.000Z")");
}

TEST_F(StaffReport, ATicketForStaffOpensNeitherTheOutputNorAPortToSubjects) {
  const Access access = find_access(options("").verify, {0, from_rfc3339("2026-11-24T00:00:00Z").value_or(0)}).value();
  std::vector<std::string> open;
  for (const AccessSpan& each : access.spans) {
    if (each.way.party != "support" || !each.way.shut.empty()) continue;
    EXPECT_TRUE(each.way.is_staff);
    open.push_back(to_rfc3339(each.from).substr(11, 5) + " to " + to_rfc3339(each.until).substr(11, 5));
  }
  EXPECT_THAT(open, testing::ElementsAre("09:03 to 10:03", "10:05 to 12:05"));
}

}  // namespace
}  // namespace holdfast::report
