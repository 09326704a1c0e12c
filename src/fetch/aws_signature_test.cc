#include "fetch/aws_signature.h"

#include <gtest/gtest.h>

namespace holdfast::fetch {
namespace {

constexpr UnixMillis kExampleTime = 1'369'353'600'000;  // 2013-05-24

std::string example_authorization(const std::string& target, Headers headers) {
  const AwsSigning signing{"us-east-1", "s3", "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  headers.emplace_back("x-amz-content-sha256", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  const Request request{"GET", "https://examplebucket.s3.amazonaws.com" + target, std::move(headers), ""};
  return signed_headers(request, signing, kExampleTime).back().second;
}

// The keys, requests and signatures are the examples in the S3 API reference.
TEST(AwsSignature, MatchesThePublishedExamples) {
  EXPECT_EQ(example_authorization("/test.txt", {{"Range", "bytes=0-9"}}),
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  for (const char* const target : {"/?max-keys=2&prefix=J", "?max-keys=2&prefix=J"}) {
    EXPECT_TRUE(example_authorization(target, {})
                    .ends_with("Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
  }
}

}  // namespace
}  // namespace holdfast::fetch
