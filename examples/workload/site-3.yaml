# The third release returns to the first one's site, and adds the mirror. With the mirror's secret, the database creates its role.
workload: site
version: 3
containers:
  web:
    image: ../../build/workload/web-1
    environment:
      EMAIL_HOST: mail.example
      EMAIL_PORT: "2525"
      SSL_CERT_FILE: /run/secrets/mail.crt
    secrets: [secret-key, admin-password, database-password, mail.crt]
    memory: 512MiB
  database:
    image: ../../build/workload/database
    volumes: {/var/lib/postgresql: database}
    secrets: [database-password, mirror.pgpass]
    memory: 512MiB
  mirror:
    image: ../../build/workload/mirror
    environment: {PGPASSFILE: /run/secrets/mirror.pgpass}
    volumes: {/var/lib/holdfast-mirror: mirror}
    secrets: [mirror.pgpass]
    memory: 512MiB
