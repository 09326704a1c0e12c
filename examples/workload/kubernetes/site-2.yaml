workload: site
version: 2
manifests: [telemetry.yaml]   # from `kubectl kustomize telemetry`
images:
  example/web:2: images/web-2
  example/database:1: images/database
