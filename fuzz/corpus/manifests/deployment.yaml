apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data:
  greeting: Grüße
  script: |
    one
    two
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: site, creationTimestamp: null}
spec:
  replicas: 2
  selector:
    matchLabels: &labels {app: web}
  template:
    metadata:
      labels: {<<: *labels, tier: front}
    spec:
      enableServiceLinks: no
      volumes:
        - {name: settings, configMap: {name: settings, defaultMode: 0644}}
      containers:
        - name: web
          image: web
          resources: {limits: {cpu: 0.5}}
          env:
            - {name: MODE, value: "on"}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: database, key: password}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {ports: [{port: 8000}]}
