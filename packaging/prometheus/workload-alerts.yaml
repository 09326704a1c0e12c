# For the file of 'workload run --metrics', which node_exporter's textfile collector reads. docs/operate/monitoring.md explains them.
groups:
  - name: holdfast-workload
    rules:
      - alert: HoldfastWorkloadMissing
        expr: absent(holdfast_workload_up)
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "no gateway's metrics are collected"
          action: "check the machine, node_exporter, and --metrics"
      - alert: HoldfastWorkloadStopped
        expr: holdfast_workload_up == 0 or time() - holdfast_workload_timestamp_seconds > 120
        for: 3m
        labels: {severity: page}
        annotations:
          summary: "the gateway of {{ $labels.workload }} is not running"
          action: "journalctl -u holdfast-workload@{{ $labels.workload }} names the cause"
      - alert: HoldfastWorkloadNoContact
        expr: holdfast_workload_server_contact == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "the gateway of {{ $labels.workload }} has no policy, so nothing passes"
          action: "check the server, the network and the gateway's certificate"
      - alert: HoldfastWorkloadPortClosed
        expr: holdfast_workload_endpoint_open{kind="port"} == 0 and ignoring(kind, name) holdfast_workload_server_contact == 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "port {{ $labels.name }} of {{ $labels.workload }} is closed"
          action: "the journal has the reason; a restart does not end a suspension"
      - alert: HoldfastWorkloadDestinationClosed
        expr: holdfast_workload_endpoint_open{kind="destination"} == 0 and ignoring(kind, name) holdfast_workload_server_contact == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "destination {{ $labels.name }} of {{ $labels.workload }} is closed"
          action: "holdfast status shows suspensions"
      - alert: HoldfastWorkloadConnectionsFail
        expr: rate(holdfast_workload_failed_connections_total[5m]) > rate(holdfast_workload_connections_total[5m]) / 2
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "many connections of {{ $labels.name }} in {{ $labels.workload }} fail"
          action: "for a port, read holdfast workload logs; for a destination, check DNS and --allow-address"
      - alert: HoldfastWorkloadLimitReached
        expr: increase(holdfast_workload_limit_refusals_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "the byte limit of {{ $labels.name }} in {{ $labels.workload }} refuses connections"
          action: "holdfast workload list shows the use; only a new agreement raises a limit"
      - alert: HoldfastWorkloadOverloaded
        expr: increase(holdfast_workload_blocked_total{reason="too many connections"}[5m]) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "the gateway of {{ $labels.workload }} has too many connections"
          action: "look for a flood; raise LimitNOFILE, or add a gateway"
      - alert: HoldfastWorkloadBlocked
        expr: increase(holdfast_workload_blocked_total{reason=~"dns|tcp|udp|server-name|not-tls|redirect|address"}[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.workload }} tried to reach something that is not agreed"
          action: "holdfast workload list shows the attempts; ask the operator"
      - alert: HoldfastWorkloadCrashLoop
        expr: increase(holdfast_workload_container_restarts_total[15m]) > 1.5 and ignoring(state) max_over_time(holdfast_workload_containers{state="restarting"}[5m]) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "a container of {{ $labels.workload }} keeps exiting"
          action: "read holdfast workload logs, and call the operator"
      - alert: HoldfastWorkloadUnhealthy
        expr: sum without(state) (holdfast_workload_containers{state=~"unhealthy|failed"}) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "a container of {{ $labels.workload }} is unhealthy or has failed"
          action: "read holdfast workload logs, and call the operator"
      - alert: HoldfastWorkloadPodsUnready
        expr: holdfast_workload_unready_pods > 0 and ignoring(status) holdfast_workload_rollout{status="ready"} == 1
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "pods of {{ $labels.workload }} are pending or not ready"
          action: "check the nodes and volumes, and read holdfast workload logs"
      - alert: HoldfastWorkloadRolloutStuck
        expr: sum without(status) (holdfast_workload_rollout{status!="ready"}) > 0
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "the rollout of {{ $labels.workload }} is not ready"
          action: "holdfast workload list shows the status; do not withdraw the release"
      - alert: HoldfastWorkloadClusterErrors
        expr: holdfast_workload_cluster_errors > 0 unless ignoring(status) holdfast_workload_rollout{status=~"missing-.*|refused"}
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "calls to the cluster of {{ $labels.workload }} keep failing"
          action: "the journal has the error; check the API server and the kubeconfig"
      - alert: HoldfastWorkloadNginxDown
        expr: holdfast_workload_nginx_up == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "nginx does not serve port {{ $labels.name }} of {{ $labels.workload }}"
          action: "the journal has the reason; check the certificate's files"
      - alert: HoldfastWorkloadDegraded
        expr: holdfast_workload_degraded_ports > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.workload }} answers mostly with errors"
          action: "holdfast workload logs has its output; call the operator"
      - alert: HoldfastWorkloadHttpsFaults
        expr: holdfast_workload_https_change_refused == 1 or increase(holdfast_workload_nginx_restarts_total[1h]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "nginx of port {{ $labels.name }} of {{ $labels.workload }} has crashed, or cannot use a certificate or route"
          action: "the journal has the reason"
      # The offsets leave out short-lived certificates that renew themselves. HoldfastRenewalDue covers those.
      - alert: HoldfastWorkloadCertificateExpires
        expr: (holdfast_workload_https_certificate_expiry_timestamp_seconds > 0) - time() < 7 * 86400
          and holdfast_workload_https_certificate_expiry_timestamp_seconds == holdfast_workload_https_certificate_expiry_timestamp_seconds offset 7d
        labels: {severity: ticket}
        annotations:
          summary: "the certificate of port {{ $labels.name }} of {{ $labels.workload }} expires within a week"
          action: "check the ACME client, and the journal for a refused renewal"
      - alert: HoldfastWorkloadGatewayCertificateExpires
        expr: holdfast_workload_gateway_certificate_expiry_timestamp_seconds - time() < 14 * 86400
          and holdfast_workload_gateway_certificate_expiry_timestamp_seconds == holdfast_workload_gateway_certificate_expiry_timestamp_seconds offset 14d
        labels: {severity: ticket}
        annotations:
          summary: "the gateway's certificate for {{ $labels.workload }} expires within two weeks"
          action: "see the journal for why it was not renewed, or run holdfast key certificate --gateway"
      - alert: HoldfastWorkloadCertificateExpiresToday
        expr: (holdfast_workload_https_certificate_expiry_timestamp_seconds > 0) - time() < 86400
          and holdfast_workload_https_certificate_expiry_timestamp_seconds == holdfast_workload_https_certificate_expiry_timestamp_seconds offset 1d
          or holdfast_workload_gateway_certificate_expiry_timestamp_seconds - time() < 86400
          and holdfast_workload_gateway_certificate_expiry_timestamp_seconds == holdfast_workload_gateway_certificate_expiry_timestamp_seconds offset 1d
        labels: {severity: page}
        annotations:
          summary: "a certificate of {{ $labels.workload }} expires within a day"
          action: "renew it now; users lose the site when it expires"
      - alert: HoldfastWorkloadRestartPending
        expr: holdfast_workload_restart_pending == 1
        for: 1d
        labels: {severity: ticket}
        annotations:
          summary: "the gateway of {{ $labels.workload }} still runs code that was upgraded"
          action: "at a quiet time, run systemctl restart holdfast-workload@{{ $labels.workload }}"
