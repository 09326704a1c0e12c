#include "server/doctor/host.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace holdfast::doctor {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string input_table(const std::string& policy, const std::string& rules) {
  return "table ip filter {\n\tchain INPUT {\n\t\ttype filter hook input priority 0; policy " + policy +
         ";\n\t\tiifname \"lo\" accept\n" + rules + "\n\t}\n}\n";
}

std::vector<std::string> host_faults(const HostFacts& host) {
  std::vector<std::string> out;
  for (const Check& each : check_host(host)) out.push_back(each.found + ": " + each.mend);
  return out;
}

TEST(DoctorHost, FindsThePortsThatAUnitPublishes) {
  EXPECT_THAT(
      published_ports("#OPTIONS=\"--publish old=0.0.0.0:1\"\nOPTIONS=\"--server https://a.example:8443 \\\n"
                      " --publish web=0.0.0.0:443 --publish=desk=[::]:444 --publish own=127.0.0.1:8 --publish a=9\""),
      ElementsAre(443, 444));
}

TEST(DoctorHost, APortIsClosedOnlyIfNoRuleOfADroppingTableMayAcceptIt) {
  for (const char* rule : {"tcp dport 443 accept", "meta l4proto 6 tcp dport { 80,443} counter accept",
                           "tcp dport { 22, 400-500 } jump limited", "tcp dport @open accept"})
    EXPECT_FALSE(is_port_closed(input_table("drop", rule), 443)) << rule;
  for (const char* rule : {"", "tcp dport 4430 accept", "udp dport 443 accept", "tcp dport { 22, 80 } counter accept",
                           "tcp dport 443 drop"}) {
    EXPECT_TRUE(is_port_closed(input_table("drop", rule), 443)) << rule;
    EXPECT_FALSE(is_port_closed(input_table("accept", rule), 443)) << rule;
  }
  EXPECT_TRUE(is_port_closed(input_table("accept", "reject with icmpx admin-prohibited"), 443));
  EXPECT_TRUE(is_port_closed(input_table("accept", "tcp dport 443 accept") + input_table("drop", ""), 443));
  EXPECT_FALSE(is_port_closed(input_table("drop", "").replace(0, 8, "table ip6"), 443));
  EXPECT_FALSE(
      is_port_closed("table ip a {\nchain FORWARD {\ntype filter hook forward priority 0; policy drop;\n}\n}", 443));
}

TEST(DoctorHost, NamesEachSettingWithItsRemedy) {
  HostFacts host;
  host.sysctls = {{"user.max_user_namespaces", "100"}, {"kernel.apparmor_restrict_unprivileged_userns", "1"}};
  host.has_worker_profile = host.has_ufw = true;
  host.controllers = {"memory", "pids"};
  EXPECT_THAT(host_faults(host), ElementsAre());
  host.ports = {{443, "workload 'shop'"}};
  EXPECT_THAT(host_faults(host), ElementsAre(HasSubstr("run this as root")));
  host.sysctls["user.max_user_namespaces"] = "0";
  host.has_worker_profile = false;
  host.missing_packages = {"umoci"};
  host.controllers = {"pids"};
  host.noexec_folder = "/var/lib/holdfast-workloads";
  host.ruleset = input_table("drop", "");
  EXPECT_THAT(host_faults(host),
              ElementsAre(HasSubstr("sysctl -w user.max_user_namespaces="), HasSubstr("AppArmor profile"),
                          HasSubstr("apt install umoci"), HasSubstr("cgroup_enable=memory"), HasSubstr("noexec"),
                          HasSubstr("port 443 of workload 'shop': ufw allow 443/tcp")));
}

TEST(DoctorHost, FindsTheStateFolderInAUnitsOptions) {
  EXPECT_EQ(state_folder("#OPTIONS=\"--state /old\"\nOPTIONS=\"--as gateway\""), "/var/lib/holdfast-workloads");
  EXPECT_EQ(state_folder("OPTIONS=\"--state /data\n  --as gateway\""), "/data");
  EXPECT_EQ(state_folder("OPTIONS=\"--as gateway --state=/data\""), "/data");
}

}  // namespace
}  // namespace holdfast::doctor
