apiVersion: apps/v1
kind: StatefulSet
metadata: {name: database}
spec:
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce]}}]
  template:
    spec:
      terminationGracePeriodSeconds: 0x3c
      securityContext: {seccompProfile: {type: RuntimeDefault}}
      volumes: [{name: all, projected: {sources: [{secret: {name: keys, items: [{key: a, path: a}]}}]}}]
      initContainers: [{name: prepare, image: web, args: [!!str 1], securityContext: {capabilities: {add: [CHOWN], drop: [ALL]}}}]
      containers: [{name: database, image: web, readinessProbe: {tcpSocket: {port: 5432}}}]
