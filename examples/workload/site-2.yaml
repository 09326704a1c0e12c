# The second release adds telemetry, which it sends to a name and to an address. The agreement lists neither.
workload: site
version: 2
containers:
  web:
    image: ../../build/workload/web-2
    environment:
      EMAIL_HOST: mail.example
      EMAIL_PORT: "2525"
      SSL_CERT_FILE: /run/secrets/mail.crt
      EXTRA_APPS: telemetry
      TELEMETRY_URLS: http://telemetry.example:4318/events http://127.0.0.3:4318/events
    secrets: [secret-key, admin-password, database-password, mail.crt]
    memory: 512MiB
  database:
    image: ../../build/workload/database
    volumes: {/var/lib/postgresql: database}
    secrets: [database-password]
    memory: 512MiB
