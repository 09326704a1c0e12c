namespace: site
resources: [database.yaml, migrate.yaml, mirror.yaml, web.yaml]
