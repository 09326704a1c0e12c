# Gitea with PostgreSQL and MinIO. gitea_images.py builds the images, and the passwords are in .env.
services:
  app:
    image: localhost/gitea:1.25
    restart: unless-stopped
    init: true                                    # Git leaves orphaned processes
    ports: ["3000:3000"]
    environment:
      GITEA__server__ROOT_URL: https://gitea.localhost:3000/
      GITEA__server__PUBLIC_URL_DETECTION: auto
      GITEA__server__DISABLE_SSH: "true"
      GITEA__server__OFFLINE_MODE: "true"
      GITEA__security__INSTALL_LOCK: "true"
      GITEA__security__SECRET_KEY: ${SECRET_KEY}
      GITEA__security__REVERSE_PROXY_TRUSTED_PROXIES: 172.16.0.0/12
      GITEA__database__DB_TYPE: postgres
      GITEA__database__HOST: database:5432
      GITEA__database__NAME: gitea
      GITEA__database__USER: gitea
      GITEA__database__PASSWD: ${DATABASE_PASSWORD}
      GITEA__repository__ROOT: /data/repositories
      GITEA__avatar__PATH: /data/avatars
      GITEA__attachment__STORAGE_TYPE: minio
      GITEA__attachment__MINIO_ENDPOINT: storage:9000
      GITEA__attachment__MINIO_BUCKET: gitea
      GITEA__attachment__MINIO_ACCESS_KEY_ID: gitea
      GITEA__attachment__MINIO_SECRET_ACCESS_KEY: ${STORAGE_PASSWORD}
      GITEA__cron_0X2E_update_checker__ENABLED: "false"
      # By default, the search index, the queues and the log keep people's texts and names in files that belong to no single person.
      GITEA__indexer__ISSUE_INDEXER_TYPE: db
      GITEA__queue__TYPE: channel
      GITEA__log__LEVEL: Warn
    volumes:
      - gitea:/var/lib/gitea
      - uploads:/data
    depends_on:
      database: {condition: service_healthy}
      storage: {condition: service_healthy}
    healthcheck:
      test: [CMD, curl, -fsS, "http://127.0.0.1:3000/api/healthz"]
      start_period: 2m
      start_interval: 1s

  database:
    image: localhost/postgres
    restart: unless-stopped
    environment:
      POSTGRES_USER: gitea
      POSTGRES_PASSWORD: ${DATABASE_PASSWORD}
      POSTGRES_DB: gitea
    volumes:
      - database:/var/lib/postgresql
    healthcheck:
      test: [CMD, pg_isready, -U, gitea]
      start_period: 2m
      start_interval: 1s

  storage:
    image: localhost/minio:2025.01
    restart: unless-stopped
    command: [server, --quiet, /var/lib/minio]
    environment:
      MINIO_ROOT_USER: gitea
      MINIO_ROOT_PASSWORD: ${STORAGE_PASSWORD}
      MINIO_BROWSER: "off"
      MINIO_UPDATE: "off"
      MINIO_CALLHOME_ENABLE: "off"
    volumes:
      - storage:/var/lib/minio
    healthcheck:
      test: [CMD, curl, -fsS, "http://127.0.0.1:9000/minio/health/cluster"]
      start_period: 2m
      start_interval: 1s

volumes:
  database:
  gitea:
  uploads:
  storage:
