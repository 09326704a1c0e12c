# The release with the mirror. The demo first releases the other three containers, so that Gitea can create its tables and the mirror's token.
workload: gitea
version: 2
containers:
  app:
    image: ../../build/gitea/app
    volumes: {/var/lib/gitea: gitea, /data: uploads}
    secrets: [secret-key, admin-password, database-password, storage-password]
  storage:
    image: ../../build/gitea/storage
    volumes: {/var/lib/minio: storage}
    secrets: [storage-password]
  database:
    image: ../../build/gitea/database
    volumes: {/var/lib/postgresql: database}
    secrets: [database-password, mirror.pgpass]
  mirror:
    image: ../../build/gitea/mirror
    command: [holdfast, mirror, run, /srv/mirror/mirror.yaml, --state, /var/lib/holdfast-mirror]
    environment: {PGPASSFILE: /run/secrets/mirror.pgpass}
    volumes: {/var/lib/holdfast-mirror: mirror, /data: uploads}
    secrets: [mirror.pgpass, storage-credentials, gitea-token]
# Snapshots save these in order. The files come last, so that every saved row finds its file.
volumes:
  database: postgresql
  mirror:
    container: mirror
    save: [holdfast, mirror, save, --state, /var/lib/holdfast-mirror]
    needs: [storage]
    restore-to: state.db
    ready: [holdfast, mirror, ready, --state, /var/lib/holdfast-mirror]
  gitea: files
  uploads: files
  storage: files
