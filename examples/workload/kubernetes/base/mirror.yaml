apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: mirror}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: mirror}
spec:
  strategy: {type: Recreate}
  selector:
    matchLabels: {app: mirror}
  template:
    metadata:
      labels: {app: mirror}
    spec:
      securityContext: {fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch}
      initContainers:
        - name: wait-for-role
          image: example/database:1
          command: [sh, -c, "until /usr/lib/postgresql/*/bin/psql -c '' postgres://mirror@database/postgres; do sleep 1; done"]
          env:
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: site, key: mirror-password}}}
      containers:
        - name: mirror
          image: holdfast   # The trustee supplies it.
          # The volume itself belongs to root.
          command: [holdfast, mirror, run, /srv/mirror/mirror.yaml, --state, /var/lib/holdfast-mirror/state]
          envFrom: [{configMapRef: {name: holdfast}}]
          env:
            - {name: PGHOSTADDR, value: $(DATABASE_SERVICE_HOST)}   # overrides the address in the mapping
            - {name: PGSSLMODE, value: disable}   # The database is inside the cluster, and has no certificate.
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: site, key: mirror-password}}}
          volumeMounts:
            - {name: state, mountPath: /var/lib/holdfast-mirror}
            - {name: mapping, mountPath: /srv/mirror}
            - {name: holdfast, mountPath: /run/holdfast}
      volumes:
        - {name: state, persistentVolumeClaim: {claimName: mirror}}
        - {name: mapping, configMap: {name: mapping}}
        - {name: holdfast, secret: {secretName: holdfast}}
