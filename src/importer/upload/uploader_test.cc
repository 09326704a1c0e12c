#include "importer/upload/uploader.h"

#include <gtest/gtest.h>

#include <array>
#include <future>
#include <map>

namespace holdfast::importer {
namespace {

Chunk chunk_of(std::uint64_t number) {
  Chunk out;
  out.number = number;
  out.body = "subject\nu-1\n";
  return out;
}

/// Fails with each of `errors` in turn, and then accepts.
struct FakeServer {
  Result<std::string> send(const UploadOptions& options, Turns& turns, std::uint64_t number = 0) {
    const Uploader uploader(options, [this](std::chrono::seconds time) { waits.push_back(time.count()); });
    return uploader.send(std::bind_front(&FakeServer::receive, this), chunk_of(number), turns, "");
  }
  Result<fetch::Response> receive(const std::string& verb, const std::string&, const fetch::BodySource& source,
                                  const fetch::Headers& sent) {
    method = verb;
    headers = {sent.begin(), sent.end()};
    keys.push_back(headers["Idempotency-Key"]);
    body.clear();
    std::array<char, 64> part{};
    for (std::size_t size = 1; size > 0; body.append(part.data(), size)) {
      HF_TRY(size, source(part.data(), part.size()));
    }
    if (keys.size() <= errors.size()) return std::unexpected(errors[keys.size() - 1]);
    return fetch::Response();
  }
  std::vector<Error> errors;
  std::vector<std::int64_t> waits;
  std::vector<std::string> keys;
  std::map<std::string, std::string> headers;
  std::string method, body;
};

TEST(Uploader, RetriesUnderOneKeyAndWaitsOnlyForAnUnreachableServer) {
  const Error away = fail(Code::unavailable, "fetch.connect", "", "").error();
  Turns turns;
  FakeServer server;
  server.errors = {away, fail(Code::conflict, "agreement.version.stale", "", "").error(), away};
  ASSERT_TRUE(server.send({"profile"}, turns));
  EXPECT_EQ(server.keys, std::vector(4, server.keys.front()));
  EXPECT_EQ(server.waits, (std::vector<std::int64_t>{1, 4}));
  EXPECT_EQ(server.body, chunk_of(0).body);

  FakeServer down;
  down.errors.assign(9, away);
  EXPECT_FALSE(down.send({"profile"}, turns));
  EXPECT_EQ(down.keys.size(), Uploader::kAttempts);

  FakeServer refusing;
  refusing.errors = {fail(Code::refused, "deposit.party", "", "").error()};
  EXPECT_FALSE(refusing.send({"profile"}, turns));
  EXPECT_EQ(refusing.keys.size(), 1);
}

TEST(Uploader, KeepsOtherFieldsAndErasedPeopleUnlessAsked) {
  Turns turns;
  FakeServer server;
  ASSERT_TRUE(server.send({.collection = "profile", .is_sync = true}, turns));
  EXPECT_EQ(server.method, "PATCH");
  EXPECT_EQ(server.headers["Holdfast-Sync"], "skip-erased");
  EXPECT_FALSE(server.headers.contains("Holdfast-Recreate"));
  ASSERT_TRUE(server.send({.collection = "profile", .replaces = true, .recreates = true, .is_sync = true}, turns));
  EXPECT_EQ(server.method, "POST");
  EXPECT_EQ(server.headers["Holdfast-Sync"], "all");
  EXPECT_EQ(server.headers["Holdfast-Recreate"], "true");
}

TEST(Uploader, CompletesNoChunkAfterOneThatFailed) {
  for (const bool is_append_only : {false, true}) {
    Turns turns;
    FakeServer server;
    auto second = std::async([&] { return server.send({"views", is_append_only}, turns, 1); });
    EXPECT_FALSE(turns.end(0, fail(Code::invalid, "import.header", "", "")));
    EXPECT_EQ(second.get().error().slug, "import.header");
    EXPECT_EQ(server.body, is_append_only ? "subject\nu-1" : "");
  }
}

TEST(ChunkQueue, HandsOverInOrderAndReleasesTheReaderWhenStopped) {
  ChunkQueue queue;
  auto read = std::async([&] {
    std::uint64_t number = 0;
    while (queue.put(chunk_of(number))) ++number;
    return number;
  });
  for (std::uint64_t number = 0; number < 3; ++number) EXPECT_EQ(queue.take().value_or(chunk_of(9)).number, number);
  queue.stop();
  EXPECT_LE(read.get(), 4);
}

}  // namespace
}  // namespace holdfast::importer
