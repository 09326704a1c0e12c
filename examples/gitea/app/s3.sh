#!/bin/sh
# s3.sh SUFFIX [OPTION...] sends a signed request to the bucket's URL plus SUFFIX. The options go to curl.
set -eu
suffix=$1
shift
echo "user = gitea:$(cat /run/secrets/storage-password)" |
  curl --config - --silent --show-error --fail --aws-sigv4 aws:amz:us-east-1:s3 --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    "$@" "http://127.0.0.1:9000/gitea$suffix"
