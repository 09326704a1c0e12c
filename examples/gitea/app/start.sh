#!/bin/sh
# Runs Gitea. The first start creates its settings, a bucket with versioning, its tables and its administrator.
set -eu
# An image can add its own templates in /srv/templates.
export GITEA_WORK_DIR=/var/lib/gitea GITEA_CUSTOM=/srv
settings=$GITEA_WORK_DIR/app.ini
until sh /srv/s3.sh '' --head || sh /srv/s3.sh '' --request PUT; do sleep 1; done >/dev/null
if [ ! -f $settings ]; then
  sh /srv/s3.sh '?versioning=' --request PUT --header 'Content-Type: application/xml' \
    --data '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
  cat /srv/app.ini - >$settings.new <<END
[database]
PASSWD = $(cat /run/secrets/database-password)
[attachment]
MINIO_SECRET_ACCESS_KEY = $(cat /run/secrets/storage-password)
END
  until gitea --config $settings.new migrate; do sleep 1; done
  gitea --config $settings.new admin user create --admin --username keeper --email keeper@gitea.example \
    --password="$(cat /run/secrets/admin-password)" --must-change-password=false
  mv $settings.new $settings
fi
# Git leaves orphaned processes, which Gitea would not reap as the container's first process.
exec tini -- gitea --config $settings web
