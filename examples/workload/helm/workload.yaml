workload: site
version: 1
manifests: [rendered.yaml]   # from `helm template site chart`
images:
  example/web:1: images/web-1
  example/database:1: images/database
secrets:
  site-django: [language]    # the trustee provides the other keys, for which Helm has generated random values
