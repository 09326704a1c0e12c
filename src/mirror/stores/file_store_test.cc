#include "mirror/stores/file_store.h"

#include <gmock/gmock.h>

#include <deque>

#include "fetch/http_server_test.h"
#include "mirror/stores/s3_access.h"
#include "storage/scratch_test.h"

namespace holdfast::mirror {
namespace {

namespace fs = std::filesystem;
using fetch::TestServer;
using testing::HasSubstr;

struct Stores : testing::Test {
  storage::Scratch scratch;
  std::unique_ptr<FileStore> store;

  void put(const std::string& path, const std::string& content = "content") const {
    fs::create_directories(fs::path(scratch / path).parent_path());
    std::ofstream(scratch / path) << content;
  }

  /// The sorted objects, or the kind of error. No error may contain the name "ann".
  std::string list(const FileLocation& location) const {
    std::vector<std::string> found;
    const auto listed = store->list(location, [&](const StoredObject& object) {
      found.push_back(object.path + ':' + object.version + ';');
      return true;
    });
    if (!listed) {
      EXPECT_THAT(listed.error().text(), testing::Not(testing::ContainsRegex("[^c]ann")));
      return listed.error().code == Code::invalid ? "refused" : "unknown";
    }
    std::ranges::sort(found);
    std::string out;
    for (const std::string& one : found) out += one;
    return out;
  }
  Result<void> remove(const std::vector<StoredObject>& objects) const { return store->remove(objects); }
};

struct Folder : Stores {
  Folder() {
    for (const char* path : {"root/ann/a.PNG", "root/ann/b/c", "root/anna/d", "outside/e"}) put(path);
    store = FileStore::open({"uploads", scratch / "root", "", "", ""});
  }
};

TEST_F(Folder, RemovesOnlyWhatIsBelowAPrefix) {
  EXPECT_EQ(list({"ann", true}), "ann/a.PNG:;ann/b/c:;");
  EXPECT_EQ(list({"an", true}), "");
  ASSERT_TRUE(remove({{"ann/b/c", ""}, {"ann/gone", ""}, {"gone/too", ""}}));
  ASSERT_TRUE(store->remove_empty_folders({"ann", true}));
  EXPECT_EQ(list({"ann/", true}), "ann/a.PNG:;");
  ASSERT_TRUE(remove({{"ann/a.PNG", ""}}));
  ASSERT_TRUE(store->remove_empty_folders({"ann/", true}));
  EXPECT_FALSE(fs::exists(scratch / "root/ann"));
  EXPECT_EQ(list({"anna/d"}), "anna/d:;");
}

TEST_F(Folder, RefusesBadLocationsAndFollowsNoLink) {
  fs::create_symlink(scratch / "outside", scratch / "root/ann/b/out");
  fs::create_symlink("../../anna", scratch / "root/ann/b/in");
  for (const char* path : {"", "/", "/ann", ".", "../outside", "ann//", "ann/./b", "ann/b/out", "ann/b/in", "anna/d"})
    EXPECT_EQ(list({path, true}), "refused") << path;
  for (const char* path : {"ann", "ann/b/out/e", "ann/b/in/d", "../outside/e"}) {
    EXPECT_EQ(list({path}), "refused") << path;
    EXPECT_FALSE(store->stat(path)) << path;
    EXPECT_FALSE(remove({{path, ""}})) << path;
  }
  EXPECT_EQ(list({"ann/b", true}), "ann/b/c:;ann/b/in:;ann/b/out:;");
  ASSERT_TRUE(remove({{"ann/b/in", ""}, {"ann/b/out", ""}}));
  EXPECT_TRUE(fs::exists(scratch / "outside/e") && fs::exists(scratch / "root/anna/d"));
}

TEST_F(Folder, NoticesAMissingOrReplacedRoot) {
  const StoreInfo before = store->inspect().value();
  put("root/new");
  EXPECT_EQ(store->inspect()->identity, before.identity);
  fs::rename(scratch / "root", scratch / "moved");
  EXPECT_EQ(list({"ann/a.PNG"}), "unknown");
  fs::create_directory(scratch / "root");
  EXPECT_NE(store->inspect()->identity, before.identity);
  EXPECT_TRUE(store->inspect()->is_empty && !before.is_empty);
}

TEST_F(Folder, ReadsOnlyAnUnchangedFile) {
  const FileInfo info = store->stat("ann/a.PNG")->value_or(FileInfo());
  EXPECT_EQ(info.content_type, "image/png");
  EXPECT_EQ(store->read("ann/a.PNG", info, 3, 4).value(), "tent");
  put("root/ann/a.PNG", "other content");
  EXPECT_FALSE(store->read("ann/a.PNG", info, 3, 4));
  EXPECT_FALSE(store->stat("ann/none").value());
}

struct Bucket : Stores {
  std::mutex mutex;  ///< guards the next two
  std::deque<std::string> responses;
  std::vector<std::string> requests;
  TestServer server{[this](const std::string& head, const std::string& body) {
    const std::lock_guard lock(mutex);
    requests.push_back(head + body);
    std::string out = responses.front();
    if (responses.size() > 1) responses.pop_front();
    return out;
  }};

  Bucket() {
    ::unsetenv("AWS_PROFILE");
    put("keys", "[other]\naws_access_key_id=no\n[default]\r\naws_access_key_id = ID\r\naws_secret_access_key = s\r\n");
    store = FileStore::open({"media", "", server.url("/b/p"), "eu-west-1", scratch / "keys"});
  }
  /// The last response repeats.
  void respond(std::deque<std::string> with) {
    const std::lock_guard lock(mutex);
    responses = std::move(with);
    requests.clear();
  }
  std::string request(std::size_t index) {
    const std::lock_guard lock(mutex);
    return requests.at(index);
  }
  static std::string version(const std::string& key) {
    return "<Version><Key>" + key + "</Key><VersionId>1</VersionId></Version>";
  }
  static std::string page(const std::string& content, const std::string& next = "") {
    return TestServer::ok("<ListVersionsResult><Name>b</Name>" + content + "<NextKeyMarker>" + next +
                          "</NextKeyMarker><IsTruncated>" + (next.empty() ? "false" : "true") +
                          "</IsTruncated></ListVersionsResult>");
  }
};

TEST_F(Bucket, ListsVersionsAndMarkersOfAllPages) {
  respond({page(version("p/ann/a+%2B") + "<EncodingType>url</EncodingType>", "p/ann/a+%2B"),
           page("<DeleteMarker><Key>p/ann/b+%2B</Key><VersionId>2</VersionId></DeleteMarker>")});
  EXPECT_EQ(list({"ann", true}), "ann/a +:1;ann/b+%2B:2;");
  EXPECT_THAT(
      request(1),
      HasSubstr("/b?encoding-type=url&key-marker=p%2Fann%2Fa%20%2B&max-keys=1000&prefix=p%2Fann%2F&versions= "));
  EXPECT_THAT(request(1), HasSubstr("Credential=ID/"));

  put("keys", "aws_access_key_id=NEW\naws_secret_access_key=s\naws_session_token=t==\n");
  respond({page(version("p/ann") + version("p/anna"), "p/anna")});
  EXPECT_EQ(list({"ann"}), "ann:1;");
  EXPECT_THAT(request(0), testing::AllOf(HasSubstr("Credential=NEW/"), HasSubstr("x-amz-security-token: t==")));
  respond({page(version("p/ann/a"))});
  EXPECT_EQ(list({"ann"}), "refused");
}

TEST_F(Bucket, FindsAKeyThatItsThumbnailsPushOffAShortPage) {
  respond({page(version("p/ann-1"), "p/ann-1"), page(version("p/ann") + version("p/ann-1"))});
  EXPECT_EQ(list({"ann"}), "ann:1;");
  EXPECT_THAT(request(1), testing::Not(HasSubstr("key-marker")));
}

TEST_F(Bucket, ListsAServerWithoutVersions) {
  respond({TestServer::ok("<Error><Code>NotImplemented</Code></Error>", "501 No"),
           TestServer::ok("<ListBucketResult><Name>b</Name><IsTruncated>false</IsTruncated><Contents><Key>p/ann</Key></"
                          "Contents></ListBucketResult>")});
  EXPECT_EQ(list({"ann"}), "ann:;");
}

TEST_F(Bucket, NeverTakesDoubtForAbsence) {
  for (const std::string& response :
       {TestServer::ok("<Error><Message>p/ann</Message></Error>", "403 No"), TestServer::ok("<html/>"),
        TestServer::ok("<ListVersionsResult>"), page(version("p/bob/a")), page("", "p/ann/stuck"), std::string(),
        TestServer::ok("", "404 No")}) {
    respond({response});
    EXPECT_EQ(list({"ann", true}), "unknown") << response;
  }
  EXPECT_FALSE(store->stat("ann"));
}

TEST_F(Bucket, ReportsAFailureInsideABatch) {
  respond({TestServer::ok("<DeleteResult><Error/></DeleteResult>"), TestServer::ok("", "204 Gone"),
           TestServer::ok("", "403 No")});
  EXPECT_FALSE(remove({{"a &", "1"}, {"b", "null"}}));
  EXPECT_THAT(request(0), HasSubstr("<Key>p/a &amp;</Key><VersionId>1<"));
  EXPECT_THAT(request(1), HasSubstr("DELETE /b/p/a%20%26?versionId=1 "));
}

TEST_F(Bucket, ReadsExactlyTheStoredBytes) {
  respond({TestServer::ok("abc", "206 Part\r\nETag: e\r\nContent-Encoding: gzip\r\nContent-Range: bytes 2-4/9")});
  EXPECT_EQ(store->read("a", {9, "e", ""}, 2, 3).value(), "abc");
  EXPECT_FALSE(store->read("a", {9, "older", ""}, 2, 3));
  EXPECT_FALSE(store->read("a", {9, "e", ""}, 3, 3));
}

TEST(BucketUrl, HasTheBucketInThePathOrTheHost) {
  const auto parts = [](const char* text) {
    const auto url = stores::parse_bucket_url({"media", "", text, "", ""});
    return url ? url->bucket + '|' + url->prefix : "malformed";
  };
  EXPECT_EQ(parts("https://s3.eu-west-1.amazonaws.com/b/p%20q+"), "b|p q+/");
  EXPECT_EQ(parts("https://b.s3.eu-west-1.amazonaws.com/p/"), "|p/");
  EXPECT_EQ(parts("https://b.storage.example/"), "|");
  EXPECT_EQ(parts("https://eu.s3.example/b"), "b|");
  for (const char* text : {"s3://b", "https://id:secret@s3.example/b", "https://s3.example/b/../c"})
    EXPECT_EQ(parts(text), "malformed");
}

}  // namespace
}  // namespace holdfast::mirror
