#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <thread>

#include "base/hash.h"
#include "base/media_type.h"
#include "fetch/http_client.h"
#include "mirror/stores/backends.h"
#include "mirror/stores/s3_access.h"
#include "mirror/stores/s3_xml.h"

namespace holdfast::mirror::stores {
namespace {

/// S3's limit, for both a listing and a deletion.
constexpr std::size_t kKeysPerRequest = 1000;
/// The listing of one key also returns the longer keys that begin with it, so a short page is tried first.
constexpr std::size_t kVersionsPerRequest = 20;
constexpr std::size_t kKeyBytesMax = 1024;
constexpr int kRequestAttempts = 3;

/// It is sorted, as the signature requires.
using Query = std::map<std::string, std::string>;

/// Empty if OpenSSL offers no MD5, as in FIPS mode.
std::string content_md5(std::string_view body) {
  Fixed<16, struct Md5Tag> digest;
  if (EVP_Digest(body.data(), body.size(), digest.bytes.data(), nullptr, EVP_md5(), nullptr) != 1) return "";
  return to_base64(digest.view());
}

std::string url_of(const BucketUrl& bucket, const std::string& key, const Query& query) {
  std::string out = bucket.origin + '/' + percent_encode(bucket.bucket);
  if (!bucket.bucket.empty() && !key.empty()) out += '/';
  for (const char c : key) out += c == '/' ? "/" : percent_encode({&c, 1});
  char separator = '?';
  for (const auto& [name, value] : query)
    out += fmt::format("{}{}={}", std::exchange(separator, '&'), name, percent_encode(value));
  return out;
}

class S3Store final : public FileStore {
 public:
  explicit S3Store(StoreAddress address) : address_(std::move(address)), url_(parse_bucket_url(address_)) {}

  Result<StoreInfo> inspect() override {
    HF_CHECK(url_);
    HF_TRY(const bool has_keys, has_any(url_->prefix));
    return StoreInfo{url_of(*url_, url_->prefix, {}), !has_keys};
  }

  Result<void> list(const FileLocation& location, const Take& take) override {
    HF_TRY(const std::string key, key_of(location));
    bool has_own = false, has_longer = false;
    // In S3 a key precedes all longer ones, but SeaweedFS fills a page with "a-1" and "a.jpg" before it reaches "a".
    const auto is_past_key = [&](const ListingPage& page) {
      return !location.is_prefix && !page.objects.empty() && page.objects.back().path >= key + '/';
    };
    const auto take_page = [&](const ListingPage& page) {
      for (const StoredObject& object : page.objects) {
        const bool is_own = location.is_prefix || object.path == key;
        (is_own ? has_own : has_longer) = true;
        if (is_own && !take({object.path.substr(url_->prefix.size()), object.version})) return false;
      }
      return !is_past_key(page);
    };
    bool is_complete = false;
    if (!location.is_prefix) {
      HF_CHECK(each_page(key, kVersionsPerRequest, [&](const ListingPage& page) {
        is_complete = !page.is_truncated || is_past_key(page);
        if (is_complete) take_page(page);
        return false;
      }));
    }
    if (!is_complete) HF_CHECK(each_page(key, kKeysPerRequest, take_page));
    if (has_own || !has_longer) return {};
    HF_TRY(const bool is_folder, has_any(key + '/'));
    if (is_folder) return refused_location(kPathIsFolder);
    return {};
  }

  Result<void> list_by_start(const std::set<std::string>& starts, const Take& take) override {
    for (const std::string& start : starts) {
      HF_TRY(const std::string key, key_of({start}));
      HF_CHECK(each_page(key, kKeysPerRequest, [&](const ListingPage& page) {
        return std::ranges::all_of(page.objects, [&](const StoredObject& object) {
          return object.path.find('/', key.size()) != std::string::npos ||
                 take({object.path.substr(url_->prefix.size()), object.version});
        });
      }));
    }
    return {};
  }

  Result<void> remove(std::span<const StoredObject> objects) override {
    HF_CHECK(url_);
    std::vector<StoredObject> batch;
    for (const StoredObject& object : objects) {
      if (object.path.empty()) return check_location({});
      StoredObject whole{url_->prefix + object.path, object.version};
      if (fits_xml(whole.path)) {
        batch.push_back(std::move(whole));
      } else {
        HF_CHECK(remove_one(whole));
      }
      if (batch.size() == kKeysPerRequest) HF_CHECK(remove_batch(std::exchange(batch, {})));
    }
    return remove_batch(batch);
  }

  /// A folder's marker is an object, which `list` returns.
  Result<void> remove_empty_folders(const FileLocation& prefix) override { return check_location(prefix); }

  Result<std::optional<FileInfo>> stat(const std::string& path) override {
    HF_TRY(const std::string key, key_of({path}));
    HF_TRY(const auto response, send("HEAD", key));
    if (response.status == 404) {
      HF_CHECK(has_any(key));  // A missing bucket gives the same response.
      return std::nullopt;
    }
    FileInfo out{0, std::string(response.header("etag")), std::string(response.header("content-type"))};
    const std::string_view length = response.header("content-length");
    if (response.status != 200 || out.tag.empty() ||
        std::from_chars(length.data(), length.data() + length.size(), out.size).ec != std::errc())
      return unexpected_response(response, "s3:GetObject");
    if (out.content_type.empty() || out.content_type.ends_with("/octet-stream"))
      out.content_type = media_type_of_file(path);
    return out;
  }

  Result<Bytes> read(const std::string& path, const FileInfo& info, std::uint64_t offset, std::size_t size) override {
    HF_TRY(const std::string key, key_of({path}));
    if (size == 0) return Bytes();
    const std::string range = fmt::format("{}-{}", offset, offset + size - 1);
    HF_TRY(auto response, send("GET", key, {}, {{"Range", "bytes=" + range}, {"If-Match", info.tag}}));
    if (response.status == 404 || response.status == 412 || (response.ok() && response.header("etag") != info.tag))
      return store_failure(address_, kFileChanged);
    const bool is_range =
        response.status == 206 && response.header("content-range") == fmt::format("bytes {}/{}", range, info.size);
    const bool is_whole = response.status == 200 && offset == 0 && size == info.size;
    if ((!is_range && !is_whole) || response.body.size() != size) return unexpected_response(response, "s3:GetObject");
    return std::move(response.body);
  }

 private:
  Result<std::string> key_of(const FileLocation& location) const {
    HF_CHECK(url_);
    HF_CHECK(check_location(location));
    std::string key = url_->prefix + bare_path(location) + (location.is_prefix ? "/" : "");
    if (key.size() > kKeyBytesMax)
      return refused_location("it is longer than a key in S3; correct the row or the expression");
    return key;
  }

  std::unexpected<Error> unexpected_response(const fetch::Response& response, std::string_view action) const {
    const std::string code = parse_error_code(response.body);
    const char* const advice =
        response.status == 403   ? "check the credentials, their permissions, object locks and this machine's clock"
        : response.status >= 500 ? "try again later"
                                 : "check 'region', and that 's3' has the form https://HOST/BUCKET/PREFIX";
    return store_failure(address_, fmt::format("{} got an unexpected response (HTTP {}{}{}); {}", action,
                                               response.status, code.empty() ? "" : " ", code, advice));
  }

  /// Every request here is idempotent, so it is repeated after a passing failure.
  Result<fetch::Response> send(const char* method, const std::string& key, const Query& query = {},
                               fetch::Headers headers = {}, Bytes body = {}) {
    HF_TRY(const S3Credentials credentials, read_s3_credentials(address_));
    const fetch::AwsSigning signing{address_.region, "s3", credentials.access_key, credentials.secret_key};
    headers.emplace_back("x-amz-content-sha256", to_hex(sha256(body).view()));
    if (!credentials.session_token.empty()) headers.emplace_back("x-amz-security-token", credentials.session_token);
    const fetch::Request request{.method = method,
                                 .url = url_of(*url_, key, query),
                                 .headers = std::move(headers),
                                 .body = std::move(body),
                                 .signing = &signing,
                                 .keeps_encoding = true};
    for (int attempt = 1;; ++attempt) {
      auto response = http_.send(request);
      const bool is_passing =
          response ? response->status == 500 || response->status == 503 : fetch::is_connection_lost(response.error());
      if (!is_passing || attempt == kRequestAttempts) {
        if (!response) return store_failure(address_, response.error().what);  // Its `where` contains the key.
        return response;
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(100) * attempt);
    }
  }

  Result<ListingPage> page_after(const ListingPage& previous, const std::string& prefix, std::size_t size) {
    Query query{{"encoding-type", "url"},
                {"max-keys", std::to_string(size)},
                {"prefix", prefix},
                {"key-marker", previous.next_key},
                {"version-id-marker", previous.next_version},
                {"continuation-token", previous.next_token}};
    std::erase_if(query, [](const auto& parameter) { return parameter.second.empty(); });
    query.emplace(has_versions_ ? "versions" : "list-type", has_versions_ ? "" : "2");
    HF_TRY(const auto response, send("GET", "", query));
    if (has_versions_ && !previous.is_truncated && response.status == 501 &&
        parse_error_code(response.body) == "NotImplemented") {
      has_versions_ = false;
      return page_after(previous, prefix, size);
    }
    auto page = parse_listing(response.body, has_versions_ ? "ListVersionsResult" : "ListBucketResult");
    const auto position = [](const ListingPage& of) { return std::tie(of.next_key, of.next_version, of.next_token); };
    const auto is_outside = [&](const StoredObject& object) { return !object.path.starts_with(prefix); };
    if (response.status != 200 || !page || (!url_->bucket.empty() && page->bucket != url_->bucket) ||
        std::ranges::any_of(page->objects, is_outside) || (page->is_truncated && position(*page) == position(previous)))
      return unexpected_response(response, "s3:ListBucketVersions");
    return std::move(*page);
  }

  Result<void> each_page(const std::string& prefix, std::size_t size,
                         const std::function<bool(const ListingPage&)>& take) {
    has_versions_ = true;
    ListingPage page;
    do {
      HF_TRY(page, page_after(page, prefix, size));
    } while (take(page) && page.is_truncated);
    return {};
  }

  Result<bool> has_any(const std::string& prefix) {
    bool is_empty = true;
    HF_CHECK(each_page(prefix, 1, [&](const ListingPage& page) { return is_empty = page.objects.empty(); }));
    return !is_empty;
  }

  Result<void> remove_one(const StoredObject& object) {
    // A proxy could resolve '..' or '//' in a URL to somebody else's key.
    HF_CHECK(check_location({object.path, true}));
    HF_TRY(const auto response,
           send("DELETE", object.path, object.version.empty() ? Query() : Query{{"versionId", object.version}}));
    const std::string code = parse_error_code(response.body);
    if (response.ok() || code == "NoSuchKey" || code == "NoSuchVersion") return {};
    // Only the message tells a lock: MinIO's code is InvalidRequest, and that of AWS is AccessDenied.
    for (const char* const words : {"WORM protected", "object lock", "Object Lock", "ObjectLocked"}) {
      if (response.body.find(words) == std::string::npos) continue;
      return store_failure(
          address_,
          "an object lock protects a file; lift its retention or legal hold in the bucket, or wait until it expires");
    }
    return unexpected_response(response, "s3:DeleteObject or s3:DeleteObjectVersion");
  }

  /// Not every server has DeleteObjects. Single requests replace it, and also find the reason for a failure.
  Result<void> remove_batch(std::span<const StoredObject> objects) {
    if (objects.empty()) return {};
    const std::string body = deletion_request(objects);
    HF_TRY(const auto response, send("POST", "", {{"delete", ""}},
                                     {{"Content-MD5", content_md5(body)}, {"Content-Type", "application/xml"}}, body));
    if (response.ok() && confirms_deletion(response.body)) return {};
    for (const StoredObject& object : objects) HF_CHECK(remove_one(object));
    return {};
  }

  StoreAddress address_;
  Result<BucketUrl> url_;
  fetch::HttpClient http_;
  bool has_versions_ = true;  ///< false during a listing from a server that does not implement versions
};

}  // namespace

std::unique_ptr<FileStore> open_bucket(const StoreAddress& address) { return std::make_unique<S3Store>(address); }

}  // namespace holdfast::mirror::stores
