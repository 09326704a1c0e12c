workload: site
version: 1
containers:
  database:
    image: images/app
    command: [sh, /srv/site/database.sh]
    volumes: {/var/lib/site: database}
  web:
    image: images/app
    command: [busybox, httpd, -f, -p, "8000", -h, /srv/site]
  mirror:
    image: images/mirror
    volumes: {/var/lib/holdfast-mirror: mirror}
volumes:
  database:
    container: database
    save: [pg_dump, shop]
    restore-when: [pg_isready]
    restore: [psql, shop]
  mirror:
    container: mirror
    save: [holdfast, mirror, save, --state, /var/lib/holdfast-mirror]
    restore-to: state.db
    ready: [holdfast, mirror, ready, --state, /var/lib/holdfast-mirror]
