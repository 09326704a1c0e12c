apiVersion: v1
kind: Service
metadata:
  name: {{ include "django.fullname" . }}-database
  labels: {{- include "django.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "django.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: database
  ports: [{name: postgres, port: 5432}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "django.fullname" . }}-database
  labels: {{- include "django.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "django.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: database
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 5432}]
      from:
        - podSelector:
            matchLabels: {{- include "django.selectorLabels" . | nindent 14 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "django.fullname" . }}-database
  labels: {{- include "django.labels" . | nindent 4 }}
data:
  pg_hba.conf: |
    host all all all scram-sha-256
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "django.fullname" . }}-database
  labels: {{- include "django.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "django.fullname" . }}-database
  selector:
    matchLabels: {{- include "django.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: database
  template:
    metadata:
      labels: {{- include "django.selectorLabels" . | nindent 8 }}
        app.kubernetes.io/component: database
    spec:
      securityContext: {fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: postgres
          image: {{ .Values.database.image }}
          command: [sh, /srv/database/start.sh, -c, listen_addresses=0.0.0.0, -c, hba_file=/etc/database/pg_hba.conf]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql}
            - {name: settings, mountPath: /etc/database}
            - {name: password, mountPath: /run/secrets}
      volumes:
        - {name: settings, configMap: {name: {{ include "django.fullname" . }}-database}}
        - name: password
          secret:
            secretName: {{ include "django.fullname" . }}
            items: [{key: database-password, path: database-password}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.database.storage }}}}
