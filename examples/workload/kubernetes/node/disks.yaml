---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-1}
spec:
  local: {path: /var/lib/disk-1}
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node]}]
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-2}
spec:
  local: {path: /var/lib/disk-2}
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node]}]
