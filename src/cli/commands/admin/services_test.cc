#include "cli/commands/admin/services.h"

#include <gtest/gtest.h>

namespace holdfast::cli {
namespace {

TEST(SavedGatewayOptions, NameNoFileOrProgramOutsideTheCertificates) {
  EXPECT_TRUE(
      are_safe_for_root("--dir /hf --as gateway-app --publish 'web=[::1]:443' --allow-address 10.0.0.0/8 "
                        "--https-cert /hf/tls/site-shop.crt --https-key /hf/tls/site-shop.key",
                        "/hf"));
  for (const char* options :
       {"--kubectl /hf/x", "--dir /etc", "--https-key /hf/tls/../../etc/shadow", "--https-key /etc/tls/key",
        "--machine --kubectl=/hf/x", "--machine 'a --machine' --state", "--as a --metrics"})
    EXPECT_FALSE(are_safe_for_root(options, "/hf")) << options;
}

}  // namespace
}  // namespace holdfast::cli
