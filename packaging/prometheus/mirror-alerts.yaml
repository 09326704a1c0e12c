# For the file metrics.prom in a mirror's state folder, which node_exporter's textfile collector reads. docs/move-in/mirror.md explains them.
groups:
  - name: holdfast-mirror
    rules:
      - alert: HoldfastMirrorStalled
        expr: time() - holdfast_mirror_current_timestamp_seconds > 300
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.mirror }} is stopped, stalled or still copying, and PostgreSQL keeps its log meanwhile"
          action: "holdfast mirror status names the cause; holdfast mirror remove frees the log"
      - alert: HoldfastMirrorKeepsLog
        expr: holdfast_mirror_retained_wal_bytes > 5e9
        labels: {severity: page}
        annotations:
          summary: "PostgreSQL keeps {{ $value | humanize }}B of log for {{ $labels.mirror }}"
          action: "check the database's free disk space, its long transactions, and holdfast mirror status"
      - alert: HoldfastMirrorPaused
        expr: holdfast_mirror_pauses > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.mirror }} waits for a confirmation"
          action: "holdfast mirror status prints what waits, and the command that confirms it"
      - alert: HoldfastMirrorNeedsAttention
        expr: holdfast_mirror_attention + holdfast_mirror_failed_erasures > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.mirror }} cannot erase somebody in the app, or a migration needs a change of its mapping or publication"
          action: "holdfast mirror status names the cause"
      - alert: HoldfastMirrorRejectsRows
        expr: holdfast_mirror_rejected_rows > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.mirror }} cannot store {{ $value }} rows"
          action: "holdfast mirror status lists them; correct the rows or the mapping"
