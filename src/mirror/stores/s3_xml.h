// The XML bodies of Amazon S3's API: ListObjectVersions, ListObjectsV2, DeleteObjects and errors.
#pragma once

#include <vector>

#include "mirror/stores/file_store.h"

namespace holdfast::mirror::stores {

struct ListingPage {
  std::string bucket;
  std::vector<StoredObject> objects;  ///< by their whole keys
  bool is_truncated = false;
  std::string next_key, next_version, next_token;
};

/// Returns no value unless `body` is a complete listing whose root element is `root`.
std::optional<ListingPage> parse_listing(std::string_view body, std::string_view root);
/// The code of an error response, or empty. Its message can quote a key, so it is never read.
std::string parse_error_code(std::string_view body);

/// False if XML cannot carry the key unchanged.
bool fits_xml(std::string_view key);
std::string deletion_request(std::span<const StoredObject> objects);
/// True if the body confirms a deletion without any error.
bool confirms_deletion(std::string_view body);

}  // namespace holdfast::mirror::stores
