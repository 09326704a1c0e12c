replicaCount: 2
image:
  repository: example/web
  tag: ""   # the default is the chart's appVersion
language: en
# SQL that runs in one transaction after Django's own migrations.
migration: ""

service:
  type: LoadBalancer
  port: 80

ingress:
  className: nginx
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt
    nginx.ingress.kubernetes.io/proxy-body-size: 50m
  host: site.localhost
  prefixes: [/admin, /static]

database:
  image: example/database:1
  storage: 1Gi
