# The first release. The parties sign these settings together with the images' digests.
workload: site
version: 1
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
    secrets: [database-password]
    memory: 512MiB
