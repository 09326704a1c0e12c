workload: site
version: 1
mirror: mirror.yaml
containers:
  database:
    image: images/app
    command: [sh, /srv/site/database.sh]
    environment: {POSTGRES_HOST_AUTH_METHOD: trust}
    volumes: {/var/lib/site: database}
  web:
    image: images/app
    command: [busybox, httpd, -f, -p, "8000", -h, /srv/site]
volumes:
  database: postgresql
