workload: gitea
version: 1
compose: compose.yaml
secrets: [SECRET_KEY, DATABASE_PASSWORD, STORAGE_PASSWORD]
ports: {web: app}
volumes: {database: postgresql, gitea: files, uploads: files, storage: files}
mirror: mirror.yaml
