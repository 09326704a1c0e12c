#include <gtest/gtest.h>

#include <filesystem>

#include "base/file.h"
#include "base/process.h"
#include "storage/memory.h"
#include "trustee/place/choices.h"
#include "trustee/place/reader.h"
#include "trustee/place/workdir_files.h"
#include "trustee/place/writer.h"

namespace holdfast::place {
namespace {

using enum Object::Kind;

std::vector<std::string> names(std::span<const Object> objects) {
  std::vector<std::string> out;
  for (const Object& each : objects) out.push_back(each.name());
  return out;
}

TEST(PlaceAddress, IsReadAsPeopleWriteIt) {
  EXPECT_EQ(Address::parse("/mnt/my backup").value().path, "/mnt/my backup");
  const Address sftp = Address::parse("sftp://me@[::1]:2222/~/a%20b").value();
  EXPECT_EQ(std::tie(sftp.user, sftp.host, sftp.port, sftp.path), std::tuple("me", "::1", "2222", "./a b"));
  EXPECT_EQ(Address::parse("sftp://me@host/srv").value().path, "/srv");
  const Address s3 = Address::parse("s3://bucket/a?endpoint=https://s3.example:9000&region=eu").value();
  EXPECT_EQ(std::tie(s3.path, s3.endpoint, s3.region), std::tuple("bucket/a", "https://s3.example:9000", "eu"));
  for (const char* wrong : {"", "backup", "me@host:path", "sftp://host/a", "sftp://me:secret@host", "s3://id@bucket",
                            "s3://bucket?key=secret", "sftp://me@-o/", "ftp://me@host", "/a\nb"}) {
    const auto parsed = Address::parse(wrong);
    EXPECT_TRUE(!parsed && !parsed.error().text().contains("secret")) << wrong;
  }
}

TEST(PlaceKeys, OnlyTheRecoveryKeyOpensAnObjectUnderItsOwnName) {
  const std::string text = RecoveryKey::generate();
  const RecoveryKey key = RecoveryKey::parse(" " + text + "\r\n").value();
  const RecoveryKey other = RecoveryKey::parse(RecoveryKey::generate()).value();
  EXPECT_FALSE(RecoveryKey::parse(text.substr(1)));
  Object object{backup, 1, 2, 3, 4};
  const Bytes sealed = object.seal(key.backup_key(), "plain").value();
  EXPECT_TRUE(object.open(key, sealed) == "plain");
  EXPECT_FALSE(object.open(other, sealed));
  EXPECT_FALSE((Object{backup, 2, 2, 3, 4, sealed.size()}.open(key, sealed)));
  const BackupKey forger{key.backup_key().recipient, Key256::random()};
  EXPECT_FALSE(object.open(key, object.seal(forger, "plain").value()));
}

TEST(PlaceFormat, NamesAndListsAreReadBack) {
  const Object object{log, 1, 2, 3, UINT64_MAX, 5};
  EXPECT_TRUE(Object::parse(object.name(), 5).value_or(Object{.is_whole = false}).is_whole);
  EXPECT_FALSE(Object::parse(object.name(), 4).value_or(Object{}).is_whole);
  for (const char* foreign : {"README", "log", "log-1-2", "log-1-2-3-4-5.partial", "log-01-2-3-4-5"})
    EXPECT_FALSE(Object::parse(foreign, 5)) << foreign;
  const Backup written{7, {}, "seed", "files", {{{{1}}, 9, 0, 50, true}, {{{2}}, 9, 50, 60}, {{{3}}, 8, 110, 70}}};
  const Backup read = Backup::decode(written.encode()).value();
  EXPECT_EQ(read.encode(), written.encode());
  EXPECT_EQ(std::tie(read.units.at(1).pack, read.units.at(1).offset), std::tuple(9U, 50U));
  EXPECT_FALSE(Backup::decode(written.encode() + "x"));
}

TEST(PlaceChoices, AServerWritesOnlyOverItsOwnOrAnEarlierHistory) {
  const std::vector<Object> objects{{backup, 5, 9, 10, 1}, {log, 5, 9, 20, 1}, {log, 5, 19, 30, 1, 9, false}};
  const auto up_to = [](std::uint64_t size) { return [size](const Object& each) { return each.end <= size; }; };
  EXPECT_TRUE(check_writer(objects, 5, up_to(40)) == 20U);
  EXPECT_TRUE(check_writer(objects, 6, up_to(15)) == 10U);
  EXPECT_FALSE(check_writer(objects, 5, up_to(15)));
  EXPECT_FALSE(check_writer(objects, 4, up_to(40)));
}

TEST(PlaceChoices, NothingOfTheLastBackupGoesBeforeTheNextIsWhole) {
  const Object last{backup, 1, 9, 12}, keys{pack, 1, 9, 10, 1}, records{pack, 1, 9, 10, 2}, covered{log, 1, 11, 30};
  const Object resumed{pack, 1, 20, 21, 3}, abandoned{pack, 1, 20, 21, 4}, cut{backup, 1, 20, 22, 0, 9, false};
  const Object next{backup, 1, 29, 30}, later{log, 1, 29, 31}, forked{log, 0, 11, 99};
  const std::vector<Location> known{{{}, 3}};
  EXPECT_EQ(names(leftovers({last, keys, records, covered, resumed, abandoned, cut}, known)),
            names({{abandoned, cut}}));
  EXPECT_EQ(names(superseded({last, keys, covered, resumed, next, later, forked}, next, known)),
            names({{last, keys, covered, forked}}));
}

TEST(PlaceChoices, UnitsAreSentAgainIfTheirPackIsGoneOrMostlyDead) {
  std::vector<Object> objects{{pack, 0, 0, 0, 1, 100}, {pack, 0, 0, 0, 2, 100}, {pack, 0, 0, 0, 3, 100, false}};
  const std::vector<Location> known{{{{1}}, 1, 0, 50}, {{{2}}, 2, 0, 49}, {{{3}}, 3, 0, 100}, {{{4}}, 4, 0, 100}};
  const auto reused = reusable_units(known, objects);
  EXPECT_TRUE(reused.size() == 1 && reused.front().pack == 1);
  EXPECT_FALSE(packs_of(known, objects));
  objects.resize(100, {pack, 0, 0, 0, 9, 100});
  EXPECT_TRUE(reusable_units(known, objects).empty());
}

TEST(PlaceFiles, ABackupNeedsTheKeysAndStaysInsideItsDirectory) {
  const auto folder = workload::TemporaryFolder::create(std::filesystem::temp_directory_path()).value();
  const std::string from = folder.path() + "/from", to = folder.path() + "/to";
  for (const char* name : {"/keys", "/signing", "/data.old"}) ASSERT_TRUE(workload::make_folder(from + name));
  for (const char* name : {"/root.keys", "/from/signing/a", "/from/data.old/a"})
    ASSERT_TRUE(write_file(folder.path() + name, "secret", 0600));
  EXPECT_FALSE(pack_workdir(from, {{folder.path() + "/root.keys"}}));
  std::filesystem::create_symlink("../../root.keys", from + "/keys/root.keys");
  const auto files = decode_workdir(pack_workdir(from, {{from + "/keys/root.keys"}}).value()).value();
  ASSERT_EQ(files.size(), 2U);
  ASSERT_TRUE(unpack_workdir(files, to) && unpack_workdir(files, to));
  EXPECT_TRUE(read_file(to + "/keys/root.keys") == "secret" && require_private(to + "/keys/root.keys"));
  ASSERT_TRUE(write_file(to + "/keys/root.keys", "other"));
  EXPECT_FALSE(unpack_workdir(files, to));
  EXPECT_FALSE(decode_workdir(ByteView("\1\4../a\0\0", 8)));
}

struct AnyEntries final : evidence::Follower {
  Result<void> admit(const evidence::Entry&) const override { return {}; }
  Result<void> follow(std::uint64_t, const evidence::Entry&) override { return {}; }
  evidence::FrozenState snapshot() const override {
    return [](const auto&) { return Result<void>(); };
  }
  Result<void> restore(const evidence::PieceSource&) override { return {}; }
};

TEST(PlaceWriter, AStoreThatExceedsTheLocalRoomGoesInSeveralPasses) {
  const auto folder = workload::TemporaryFolder::create(std::filesystem::temp_directory_path()).value();
  const auto store = storage::open_memory();
  const SystemClock clock;
  AnyEntries follower;
  const auto own = evidence::Log::open(*store, SigningKey::generate("log").value(), clock, follower).value();
  const auto taken = own->append_and_wait({0, 1, "trustee", evidence::BackupTaken{}}).value();
  for (const char* name : {"a", "b", "c"}) ASSERT_TRUE(store->put_blobs({{{name, Bytes(1000, *name)}}}));
  const RecoveryKey key = RecoveryKey::parse(RecoveryKey::generate()).value();
  const Remote remote{{Address::Kind::folder, folder.path()}, "", "place"};
  ASSERT_TRUE(remote.create());
  const BackupKey& kept = key.backup_key();
  const Writer writer{remote, {kept.recipient, kept.authentication.copy()}, folder.path(), *store, *own, 0, 1500};
  ASSERT_TRUE(writer.send_backup({}, taken, "", [] { return Result<void>(); }));
  Reader reader{remote, key, folder.path() + "/downloads"};
  ASSERT_TRUE(reader.open() && reader.download([](std::uint64_t, std::uint64_t) {}));
  EXPECT_GE(reader.packs.size(), 2U);
  Bytes all;
  ASSERT_TRUE(reader.read_backup([&](const escrow::Digest&, Content, ByteView bytes) {
    all += bytes;
    return Result<void>();
  }));
  for (const char each : {'a', 'b', 'c'}) EXPECT_TRUE(all.contains(Bytes(1000, each)));
}

}  // namespace
}  // namespace holdfast::place
