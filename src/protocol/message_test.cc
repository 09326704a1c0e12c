#include "protocol/message.h"

#include <gmock/gmock.h>

#include "base/hash.h"
#include "base/protocol.h"
#include "protocol/gateway.h"

namespace holdfast::protocol {
namespace {

using testing::HasSubstr;

TEST(Message, APolicyArrivesWithAllItsTerms) {
  Policy sent{"tag", 3, {{{.name = "web", .port = 8080, .from = {"192.0.2.0/24"}, .is_https = true}, "suspended"}}};
  sent.endpoints[0].browser = {{"shop.example"}, {}, false, true, {"app://"}, {"/admin"}, true, true};
  sent.snapshot = SnapshotDemand::final;
  const Policy got = decode<Policy>(encode(sent)).value();
  EXPECT_EQ(got.endpoints.at(0).rule, sent.endpoints[0].rule);
  EXPECT_EQ(got.endpoints.at(0).browser, sent.endpoints[0].browser);
  EXPECT_EQ(got.endpoints.at(0).closed, "suspended");
  EXPECT_EQ(got.snapshot, SnapshotDemand::final);
}

TEST(Message, AMissingMisspeltOrMistypedMemberIsAnError) {
  EXPECT_EQ(decode<ReserveRequest>(R"({"destination":"mail","agreement":3,"bytes":9})").value().bytes, 9U);
  for (const char* text :
       {R"({"destination":"mail","agreement":3})", R"({"destination":"mail","agreement":3,"byte":9})",
        R"({"destination":"mail","agreement":3,"bytes":9,"more":1})",
        R"({"destination":"mail","agreement":3,"bytes":-9})", R"({"destination":7,"agreement":3,"bytes":9})", "[]", "{",
        ""}) {
    EXPECT_THAT(decode<ReserveRequest>(text).error().what, HasSubstr(R"("bytes":0)")) << text;
  }
}

TEST(Message, AReportOfASnapshotKeepsItsKind) {
  const SnapshotReport ended = SnapshotEnd{SnapshotResult::marked, 2, sha256("release")};
  EXPECT_EQ(std::get<SnapshotEnd>(decode<SnapshotReport>(encode(ended)).value()).serving, sha256("release"));
  EXPECT_EQ(std::get<SnapshotRestored>(decode<SnapshotReport>(R"({"restored":7})").value()).restored, 7U);
  EXPECT_FALSE(decode<SnapshotReport>(R"({"result":"saved","batches":2,"serving":"00"})"));
  EXPECT_FALSE(decode<SnapshotResult>(R"("lost")"));
}

TEST(Protocol, AMismatchNamesTheSideToUpgrade) {
  EXPECT_TRUE(check_protocol(kProtocol, kProtocol, "gateway"));
  EXPECT_THAT(check_protocol(1, 0, "mirror").error().what, HasSubstr("upgrade Holdfast for the mirror"));
  EXPECT_THAT(check_protocol(1, 2, "gateway").error().what, HasSubstr("upgrade Holdfast for the server"));
}

}  // namespace
}  // namespace holdfast::protocol
