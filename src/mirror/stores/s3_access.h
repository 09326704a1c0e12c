// Where a bucket is, and the credentials for it.
#pragma once

#include "mirror/stores/file_store.h"

namespace holdfast::mirror::stores {

struct BucketUrl {
  std::string origin;  ///< scheme, host and port
  std::string bucket;  ///< empty if the host names the bucket
  std::string prefix;  ///< decoded; empty, or with a final '/'
};

/// The host names the bucket if the URL has no path, or if it is one of AWS's virtual hosts.
Result<BucketUrl> parse_bucket_url(const StoreAddress& address);

struct S3Credentials {
  std::string access_key, secret_key, session_token;
};

/// Reads the file's profile AWS_PROFILE, else its only profile, else 'default'. Without a file it reads AWS's
/// variables.
Result<S3Credentials> read_s3_credentials(const StoreAddress& address);

}  // namespace holdfast::mirror::stores
