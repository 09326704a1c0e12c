#include "workload/filter/host_addresses.h"

#include <gtest/gtest.h>

namespace holdfast::workload {
namespace {

TEST(HostAddresses, a_flood_of_names_displaces_neither_agreed_nor_busy_hosts) {
  HostAddresses hosts(kFirstClusterAddress), second(kFirstClusterAddress);
  hosts.set_agreed({"api.example"});
  const IpAddress idle = hosts.address_for("idle.example"), busy = hosts.address_for("busy.example");
  std::set<std::string> agreed{"api.example"};
  for (std::size_t i = 0; i < HostAddresses::kOthersMax + 100; ++i) {
    const std::string name = std::to_string(i) + ".example";
    ASSERT_EQ(hosts.name_of(hosts.address_for(name)), name);
    ASSERT_EQ(hosts.address_for("busy.example"), busy);
    if (i % 256 == 0) agreed.insert(name);
  }
  EXPECT_NE(hosts.name_of(idle), "idle.example");
  EXPECT_EQ(hosts.name_of(busy), "busy.example");
  hosts.set_agreed(agreed);
  second.set_agreed(agreed);
  for (const std::string& name : agreed) EXPECT_EQ(hosts.name_of(second.address_for(name)), name);
}

TEST(HostAddresses, a_host_keeps_its_address_across_agreements) {
  HostAddresses hosts(kFirstSandboxAddress);
  const IpAddress address = hosts.address_for("api.example");
  hosts.set_agreed({"api.example"});
  EXPECT_EQ(hosts.address_for("api.example"), address);
  hosts.set_agreed({});
  EXPECT_FALSE(hosts.is_agreed("api.example"));
  EXPECT_EQ(hosts.name_of(address), "api.example");
  hosts.set_agreed({address.text()});
  EXPECT_NE(hosts.address_for("api.example"), address);
  EXPECT_EQ(hosts.name_of(address), address.text());
}

TEST(HostAddresses, a_search_domain_hides_no_real_name) {
  HostAddresses hosts(kFirstClusterAddress);
  hosts.set_agreed({"api.example"});
  for (const char* name : {"api.example.corp.test", "db.site.svc.cluster.local.corp.test", "db.site.svc", "db"})
    EXPECT_TRUE(hosts.is_cluster_search(name)) << name;
  for (const char* name : {"inbox.example", "api.examples.test"}) EXPECT_FALSE(hosts.is_cluster_search(name)) << name;
}

}  // namespace
}  // namespace holdfast::workload
