workload: wordpress
version: 1
compose: compose.yaml
secrets: [AUTH_KEY, DATABASE_PASSWORD, ROOT_PASSWORD]
ports: {web: app}
volumes: {database: mysql, uploads: files}
mirror: mirror.yaml
