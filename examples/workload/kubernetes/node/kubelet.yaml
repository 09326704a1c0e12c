apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDomain: cluster.local
clusterDNS: [$node]
# Only the API server has a certificate.
authentication:
  x509: {clientCAFile: api.crt}
  webhook: {enabled: false}
authorization: {mode: AlwaysAllow}
# The node shares its machine, and has no disk.
failSwapOn: false
oomScoreAdj: 0
localStorageCapacityIsolation: false
evictionHard: {memory.available: 50Mi}
volumePluginDir: /var/lib/plugins
makeIPTablesUtilChains: false
