#!/bin/sh
# s3.sh SUFFIX [OPTION...] sends a signed request to the bucket's URL plus SUFFIX. The options go to curl.
set -eu
suffix=$1
shift
echo "user = $MINIO_ROOT_USER:$MINIO_ROOT_PASSWORD" |
  curl --config - --silent --show-error --fail --aws-sigv4 aws:amz:us-east-1:s3 --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    "$@" "http://${MINIO_ADDRESS:-127.0.0.1:9000}/gitea$suffix"
