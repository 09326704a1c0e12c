apiVersion: v1
kind: Service
metadata: {name: database}
spec:
  selector: {app: database}
  ports: [{port: 5432}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: database}
data:
  pg_hba.conf: |
    host all all all scram-sha-256
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: database}
spec:
  selector:
    matchLabels: {app: database}
  template:
    metadata:
      labels: {app: database}
    spec:
      securityContext: {fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: postgres
          image: example/database:1
          command: [sh, /srv/database/start.sh, -c, listen_addresses=0.0.0.0, -c, hba_file=/etc/database/pg_hba.conf]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql}
            - {name: settings, mountPath: /etc/database}
            - {name: secrets, mountPath: /run/secrets}
      volumes:
        - {name: settings, configMap: {name: database}}
        - {name: secrets, secret: {secretName: site}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
