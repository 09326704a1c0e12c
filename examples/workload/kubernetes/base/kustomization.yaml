namespace: site
resources: [database.yaml, migrate.yaml, mirror.yaml, ../../mirror, web.yaml]
