apiVersion: v1
kind: Service
metadata:
  name: {{ include "django.fullname" . }}
  labels: {{- include "django.labels" . | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "django.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: web
  ports: [{name: http, port: {{ .Values.service.port }}, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "django.fullname" . }}
  labels: {{- include "django.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  selector:
    matchLabels: {{- include "django.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: web
  template:
    metadata:
      labels: {{- include "django.labels" . | nindent 8 }}
        app.kubernetes.io/component: web
    spec:
      containers:
        - name: django
          command: [python3, start.py, serve]
          {{- include "django.container" . | nindent 10 }}
          ports: [{name: http, containerPort: 8000}]
          readinessProbe:
            httpGet: {port: http, path: /admin/login/, httpHeaders: [{name: Host, value: localhost}]}
            periodSeconds: 2
            timeoutSeconds: 10
          # A Service sends new connections to an ending pod for a moment longer.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
      volumes:
        - {{ include "django.secretVolume" . }}
