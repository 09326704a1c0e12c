#include "workload/client/release_changes.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "base/json_access.h"

namespace holdfast::workload {
namespace {

using Texts = std::vector<std::string>;

sealed::WorkloadSpec spec_with_file(const std::string& content) {
  sealed::WorkloadSpec out{{{.name = "app", .image = {}}}};
  out.containers[0].files["/a"].data = content;
  return out;
}

Texts changes_between(const sealed::WorkloadSpec& before, const sealed::WorkloadSpec& after) {
  Texts out;
  for (const boost::json::value& each : compare_specs(before, after)) {
    out.push_back(json_string(each, "change") + " " + json_string(each, "object"));
    if (json_string(each, "field").empty()) continue;
    out.back() = json_string(each, "field") + ": " + boost::json::serialize(each.at("before")) + " > " +
                 boost::json::serialize(each.at("after"));
  }
  return out;
}

TEST(ReleaseChanges, ListsOnlyTheSettingsThatDiffer) {
  sealed::WorkloadSpec before = spec_with_file("x");
  before.containers[0].environment = {{"KEPT", "1"}, {"MODE", "local"}, {"OLD", ""}};
  EXPECT_EQ(changes_between(before, before), Texts());
  sealed::WorkloadSpec after = before;
  after.containers[0].environment = {{"KEPT", "1"}, {"MODE", "send"}};
  after.containers[0].memory_bytes += 1;
  after.containers[0].files["/a"].mode = 0755;
  EXPECT_EQ(changes_between(before, after),
            (Texts{R"(environment.MODE: "local" > "send")", R"(environment.OLD: "" > null)",
                   "memory_bytes: 1073741824 > 1073741825", "files./a.mode: null > 493"}));
}

TEST(ReleaseChanges, ListsContainersVolumesAndTheirOrder) {
  sealed::WorkloadSpec before = spec_with_file(""), after = before;
  after.containers[0].name = "web";
  before.volumes = {{"a", sealed::VolumeSpec::Method::files}, {"b"}};
  after.volumes = {{"b"}, {"a"}};
  EXPECT_EQ(changes_between(before, after),
            (Texts{"added container/web", R"(method: "files" > "none")", "removed container/app",
                   R"(order: ["volume/a","volume/b"] > ["volume/b","volume/a"])"}));
}

TEST(ReleaseChanges, ListsOnlyTheLinesOfAFileThatDiffer) {
  const auto between = [](const std::string& before, const std::string& after) {
    return changes_between(spec_with_file(before), spec_with_file(after));
  };
  EXPECT_EQ(between("a\nb\nc\nd\n", "a\nB\nB\nc\n"),
            (Texts{R"(files./a:2: "b\n" > "B\nB\n")", R"(files./a:5: "d\n" > null)"}));
  EXPECT_EQ(between("a\nb\n", "b\na\n").size(), 2U);
  EXPECT_EQ(between("a", "a\r\n"), Texts{R"(files./a:1: "a" > "a\r\n")"});
  EXPECT_EQ(between("a\n\xfe", "a\n\xff").size(), 1U);
  EXPECT_EQ(between(std::string(5000, '\n'), "a\n" + std::string(5000, '\n')), Texts{R"(files./a:1: null > "a\n")"});
}

}  // namespace
}  // namespace holdfast::workload
