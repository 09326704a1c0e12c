# The second release sends telemetry to a name and to an address. The agreement lists neither.
resources: [../base]
images: [{name: example/web, newTag: "2"}]
patches:
  - target: {kind: Deployment, name: web}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: EXTRA_APPS, value: telemetry}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: TELEMETRY_URLS, value: "http://telemetry.example:4318/events http://203.0.113.7:4318/events"}
