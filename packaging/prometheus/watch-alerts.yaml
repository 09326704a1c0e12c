# For the watcher's metrics.prom, which node_exporter's textfile collector reads. docs/oversee/watch.md explains them.
groups:
  - name: holdfast-watch
    rules:
      - alert: HoldfastWatchMissing
        expr: absent(holdfast_watch_round_timestamp_seconds)
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "no watcher's metrics are collected"
          action: "check the watcher's machine, node_exporter and the link to metrics.prom"
      - alert: HoldfastWatchStopped
        expr: time() - holdfast_watch_round_timestamp_seconds > 600
        labels: {severity: page}
        annotations:
          summary: "the watcher of {{ $labels.log }} has finished no round for ten minutes"
          action: "systemctl status holdfast-watch; check its free disk space"
      - alert: HoldfastWatchBehind
        expr: time() - holdfast_watch_verified_timestamp_seconds > 300
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "the watcher cannot verify {{ $labels.log }}, or does not keep up with it"
          action: "journalctl -u holdfast-watch names the cause"
      - alert: HoldfastWatchUndelivered
        expr: holdfast_watch_waiting_messages > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.channel }} does not accept the watcher's messages"
          action: "journalctl -u holdfast-watch has the messages and the cause"
      - alert: HoldfastWatchCritical
        expr: holdfast_watch_open_findings{severity="critical"} > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.log }} has a critical finding"
          action: "read the watcher's messages"
      - alert: HoldfastWatchStaffUnwatched
        expr: holdfast_watch_open_staff_findings{kind="staff.unwatched"} > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.log }}: the mirror does not report on the app's administrators, so rights without a ticket go unnoticed"
          action: "the trustee checks the mirror (holdfast mirror status)"
      - alert: HoldfastWatchNotCurrent
        expr: holdfast_watch_freshness{state="current"} == 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.log }} is frozen, or its freshness is unknown"
          action: "check both clocks, and that the log serves dated-checkpoint"
      - alert: HoldfastWatchPartlyChecked
        expr: holdfast_watch_partly_checked > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.log }} is only partly checked"
          action: "give the watcher an auditor's certificate, or ask the trustee for the missing entries"
