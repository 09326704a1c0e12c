# Creates Django's tables, and then the mirror's role.
apiVersion: batch/v1
kind: Job
metadata: {name: migrate}
spec:
  backoffLimit: 2
  template:
    spec:
      restartPolicy: Never
      initContainers:
        - name: django
          image: example/web:1
          command: [python3, start.py, migrate, seed]
          env: [{name: PGHOST, value: database}]
          volumeMounts: [{name: secrets, mountPath: /run/secrets}]
      containers:
        - name: grants
          image: example/database:1
          command: [sh, -c, "/usr/lib/postgresql/*/bin/psql -v ON_ERROR_STOP=1 -f /srv/database/mirror.sql postgres://django@database/postgres"]
          env:
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: site, key: database-password}}}
      volumes:
        - {name: secrets, secret: {secretName: site}}
