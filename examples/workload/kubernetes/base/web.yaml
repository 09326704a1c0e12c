apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 8000}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
        - name: django
          image: example/web:1
          command: [python3, start.py, wait, serve]
          env:
            - {name: ADDRESS, value: 0.0.0.0}
            - {name: PGHOST, value: database}
            - {name: EMAIL_HOST, value: mail.example}
            - {name: EMAIL_PORT, value: "2525"}
            - {name: SSL_CERT_FILE, value: /run/secrets/mail.crt}
          resources: {limits: {memory: 512Mi}}
          readinessProbe:
            httpGet: {port: 8000, path: /admin/login/, httpHeaders: [{name: Host, value: localhost}]}
            periodSeconds: 2
            timeoutSeconds: 10
          # A Service sends new connections to an ending pod for a moment longer.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          volumeMounts: [{name: secrets, mountPath: /run/secrets}]
      volumes:
        - {name: secrets, secret: {secretName: site}}
