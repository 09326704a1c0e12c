# Prometheus alert rules for Holdfast. docs/operate/monitoring.md says of each what it means and what to do.
# Scrape https://HOST:8443/metrics with the directory's tls/ca.crt as ca_file, under the job name holdfast.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastDown
        expr: up{job="holdfast"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          action: "systemctl status holdfast; journalctl -u holdfast; holdfast doctor"
      - alert: HoldfastFaults
        expr: sum by (instance) (increase(holdfast_faults_total[10m])) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} responded to {{ $value | humanize }} requests with 500, not counting contained module runs: damaged data or a bug"
          action: "search the log for level error; storage.corrupt names the damaged file"
      - alert: HoldfastUnavailable
        expr: |
          sum by (instance) (rate(holdfast_requests_total{status="503",route!="/readyz"}[5m]))
            > 0.01 * sum by (instance) (rate(holdfast_requests_total{route!="/readyz"}[5m]))
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} rejects {{ $value | humanize }} requests a second with 503"
          action: "the code in the log says why: disk full, log closed, or more writes than the disk can handle"
      - alert: HoldfastEvidenceStands
        expr: |
          sum by (instance) (rate(holdfast_requests_total{status="200",route=~"/v1/(flows/[^/]+/subjects/[^/]+|subjects/[^/]+/export)"}[10m])) > 0
            and on (instance) changes(holdfast_log_entries[10m]) == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} releases data, and its evidence does not grow"
          action: "stop the server, keep its data directory, run holdfast verify, tell the overseer"
      - alert: HoldfastSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(holdfast_flow_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the 99th percentile of release latency is {{ $value | humanizeDuration }}"
          action: "every release waits for a sync: check the disk, then the busiest callers"
      - alert: HoldfastFilesLost
        expr: holdfast_statistic{name="files_lost"} > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} files of the running store are missing or damaged"
          action: "do not restart: the next start would fail; /readyz names the file and what to do"
      - alert: HoldfastUploadedFilesMissing
        expr: holdfast_statistic{name="uploaded_files_missing"} > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} uploaded files are missing or truncated"
          action: "mount their disk, or follow 'Missing files' in operate/backup.md"
      - alert: HoldfastFilesPutBack
        expr: increase(holdfast_statistic{name="files_put_back"}[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: files of the running store were removed, and the server restored them"
          action: "storage.file.back in the log names them: find out who or what removes files there"
      - alert: HoldfastDiskFills
        expr: |
          holdfast_statistic{name="bytes_free"} < 2e9
            or predict_linear(holdfast_statistic{name="bytes_free"}[1d], 14 * 86400) < 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the store's disk is nearly full, or will be full within two weeks"
          action: "free some space or enlarge the disk; the log is never truncated"
      - alert: HoldfastDiskFull
        expr: holdfast_statistic{name="bytes_free"} < 2e8
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanize1024 }}B are left on the disk of the store"
          action: "free some space now: a full disk stops every deposit and release; nothing acknowledged is lost"
      - alert: HoldfastErasureUnfinished
        expr: holdfast_statistic{name="erasures_unfinished"} > 0
        for: 1h
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} requested erasures are unfinished"
          action: "systemctl restart holdfast finishes them; storage.shred.left in the log gives the cause"
      - alert: HoldfastRetentionFails
        expr: holdfast_statistic{name="sweep_failed"} > 0
        for: 3h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: data past its retention period has not been removed"
          action: "holdfast status says why under sweep-failed"
      - alert: HoldfastClockDoubted
        expr: holdfast_statistic{name="clock_doubted"} > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the clock is suspect, and operations that depend on it are paused"
          action: "holdfast status --as TRUSTEE; correct the clock, or holdfast clock confirm --as TRUSTEE"
      - alert: HoldfastLogAhead
        expr: holdfast_statistic{name="log_ahead_seconds"} > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the newest entry is {{ $value | humanizeDuration }} ahead of the clock"
          action: "holdfast status --as TRUSTEE says how long limits are affected, and how to free them sooner"
      - alert: HoldfastWitnessBehind
        expr: holdfast_witness_behind_seconds > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: witness {{ $labels.witness }} has cosigned nothing new for {{ $value | humanizeDuration }}"
          action: "holdfast status --as TRUSTEE says why; witnessed flows may respond with 503"
      - alert: HoldfastNoAgreement
        expr: holdfast_agreement_adopted == 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: no agreement is in force, so every flow is refused"
          action: "holdfast agreement adopt agreement.signed --as TRUSTEE"
      - alert: HoldfastEmergencyOpen
        expr: holdfast_statistic{name="emergencies_open"} > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: parties declared an emergency, and a normally closed flow is open"
          action: "holdfast status shows the flow, the signers and the reason; any signer can close it"
      - alert: HoldfastEmergencyUnreviewed
        expr: holdfast_statistic{name="emergencies_unreviewed"} > 0
        for: 24h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} emergencies are over, and nobody has signed a review"
          action: "a party that did not declare it reviews the releases and signs: holdfast emergency review FLOW"
      - alert: HoldfastServerAway
        expr: holdfast_statistic{name="servers_away"} > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} servers of this store are offline, and their keys can undo recent erasures"
          action: "holdfast store servers names them; start each, or wipe its disk and run holdfast store forget"
      - alert: HoldfastKeysUnavailable
        expr: max without (name) (holdfast_statistic{name="keys_unavailable"} or holdfast_statistic{name="servers_keys_unavailable"}) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: a server cannot use its token or its key files"
          action: "holdfast status gives the cause; the server reconnects without a restart"
      - alert: HoldfastNoticesOverdue
        expr: holdfast_statistic{name="notices_overdue"} > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} notices of erasures were not acknowledged in time"
          action: "holdfast status names the recipient; remind it, and tell the overseer"
      - alert: HoldfastBackupOverdue
        expr: holdfast_statistic{name="backup_overdue"} > 0 or holdfast_statistic{name="backup_unpruned"} > 0
        for: 1h
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: there is no recent checked backup, or an expired one can still undo erasures"
          action: "holdfast doctor; systemctl status holdfast-backup.timer holdfast-backup.service"
      - alert: HoldfastNoBackup
        expr: holdfast_agreement_adopted == 1 unless on (instance) holdfast_statistic{name="backup_age_seconds"} < 7 * 86400
        for: 24h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: no backup from the last week is on record"
          action: "systemctl enable --now holdfast-backup.timer; systemctl status holdfast-backup.service"
      - alert: HoldfastBackupFails
        expr: holdfast_statistic{name="backup_failed"} > 0
        for: 3h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the backup timer keeps failing"
          action: "holdfast status gives the cause under backup"
      - alert: HoldfastEscrowOverdue
        expr: holdfast_statistic{name="escrow_copies_overdue"} > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} keyholders have no recent escrow copy"
          action: "holdfast status names them; each runs holdfast escrow fetch"
      - alert: HoldfastTicketWaiting
        expr: holdfast_statistic{name="tickets_waiting"} > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} data requests are awaiting a decision"
          action: "the approver lists them (holdfast ticket list), and approves or refuses each"
      - alert: HoldfastEndsSoon
        expr: (holdfast_ends_timestamp_seconds - time()) < 30 * 86400 > -7 * 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.what }} {{ $labels.name }} ends in {{ $value | humanizeDuration }}"
          action: "nothing is released under it after its last day; to continue, the parties adopt an agreement with a later 'until'"
      - alert: HoldfastLimitNearlySpent
        expr: holdfast_limit_left / holdfast_limit_amount < 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: less than a tenth is left of the limit {{ $labels.limit }}"
          action: "ask its recipient whether this usage is expected; only a new agreement raises a limit"
      - alert: HoldfastRefusals
        expr: sum by (instance) (rate(holdfast_requests_total{status=~"401|403"}[15m])) > 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} refuses {{ $value | humanize }} calls a second"
          action: "the evidence names party, flow and reason: a wrong configuration, or an unauthorized caller"
      - alert: HoldfastConnectionsCrowded
        expr: increase(holdfast_connections_evicted_total[10m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} closes waiting connections to make room for new ones"
          action: "raise bounds: connections with LimitNOFILE, or find who opens so many"
      - alert: HoldfastHandshakesFail
        expr: rate(holdfast_handshakes_failed_total[10m]) > 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanize }} TLS handshakes a second fail"
          action: "a caller with an expired or foreign certificate, one without TLS 1.3, or a scan"
      - alert: HoldfastCertificateExpires
        expr: (holdfast_certificate_expires_timestamp_seconds - time()) and ignoring(what) holdfast_certificates_due{what="server"} > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the server's certificate expires in {{ $value | humanizeDuration }}"
          action: "holdfast key certificate --server, then systemctl reload holdfast"
      - alert: HoldfastRenewalDue
        expr: holdfast_certificates_due{what!~"server|authority"} > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: a certificate ({{ $labels.what }}) expires soon, and has not been renewed"
          action: "holdfast status names it and the command"
      - alert: HoldfastAuthorityExpires
        expr: holdfast_client_authority_expires_timestamp_seconds - time() < 60 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the certificate authority expires in {{ $value | humanizeDuration }}"
          action: "holdfast key authority, distribute the files it lists, then systemctl reload holdfast"
