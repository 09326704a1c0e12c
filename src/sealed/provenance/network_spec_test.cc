#include "sealed/provenance/network_spec.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "sealed/provenance/workload_spec.h"

namespace holdfast::sealed {
namespace {

WorkloadSpec app_and_database(const NetworkSpec& app, const NetworkSpec& database) {
  WorkloadSpec out;
  out.containers.push_back({.name = "app", .image = {}, .network = app});
  out.containers.push_back({.name = "db", .image = {}, .network = database});
  return out;
}

TEST(NetworkSpec, each_setting_is_signed) {
  const std::vector<WorkloadSpec> specs{
      app_and_database({}, {}), app_and_database({true}, {true}), app_and_database({true, {"web"}}, {true}),
      app_and_database({true, {}, {"web"}}, {true}), app_and_database({true}, {true, {}, {"web"}})};
  for (const WorkloadSpec& one : specs) {
    const boost::json::value sent = boost::json::parse(boost::json::serialize(spec_to_json(one)));
    EXPECT_TRUE(spec_from_json(sent.as_array()).value_or(WorkloadSpec{}) == one);
    for (const WorkloadSpec& other : specs) EXPECT_EQ(one.hash("site") == other.hash("site"), &one == &other);
  }
}

TEST(NetworkSpec, a_name_or_port_leads_to_one_container) {
  EXPECT_TRUE(check_network(app_and_database({true, {"App", "My_App.local"}}, {true})));
  for (const char* alias : {"DB", "a b", "a\nb", "", "a..b", "10.0.0.1", "Localhost", "holdfast.internal"})
    EXPECT_FALSE(check_network(app_and_database({true, {alias}}, {true}))) << alias;
  EXPECT_FALSE(check_network(app_and_database({true}, {})));
  EXPECT_FALSE(check_network(app_and_database({false, {}, {"web"}}, {})));
  EXPECT_FALSE(check_network(app_and_database({true, {}, {"web"}}, {true, {}, {"web"}})));
}

}  // namespace
}  // namespace holdfast::sealed
