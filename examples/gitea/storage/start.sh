#!/bin/sh
# Runs MinIO on the workload's loopback, without its console, update checks or reports to its maker.
set -eu
export MINIO_ROOT_USER=gitea MINIO_ROOT_PASSWORD_FILE=/run/secrets/storage-password
export MINIO_BROWSER=off MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off
exec minio server --quiet --address 127.0.0.1:9000 /var/lib/minio
