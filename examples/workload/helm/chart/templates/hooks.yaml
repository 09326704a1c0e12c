apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "django.fullname" . }}-migrate
  labels: {{- include "django.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,pre-upgrade
    helm.sh/hook-weight: "-5"
data:
  MIGRATION: {{ .Values.migration | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "django.fullname" . }}-migrate
  labels: {{- include "django.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,pre-upgrade
    helm.sh/hook-weight: "2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "django.labels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      containers:
        - name: django
          command: [python3, start.py, migrate]
          envFrom: [{configMapRef: {name: {{ include "django.fullname" . }}-migrate}}]
          {{- include "django.container" . | nindent 10 }}
      volumes:
        - {{ include "django.secretVolume" . }}
---
# This Job empties the tables and creates the first accounts. It needs the migration, and must never run again.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "django.fullname" . }}-accounts
  labels: {{- include "django.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install
    helm.sh/hook-weight: "10"
    helm.sh/hook-delete-policy: hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "django.labels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      containers:
        - name: django
          command: [python3, start.py, flush, seed]
          {{- include "django.container" . | nindent 10 }}
      volumes:
        - {{ include "django.secretVolume" . }}
