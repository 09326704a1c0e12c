workload: site
version: 1
manifests: [base.yaml]   # from `kubectl kustomize base`
images:
  example/web:1: images/web-1
  example/database:1: images/database
