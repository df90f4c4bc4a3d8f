# Alerts on what Slipstream's nodes tell at --admin-listen. What each metric means: docs/metrics.md;
# what to do when an alert fires: docs/operating.md. Name the scrape job "slipstream".
groups:
  - name: slipstream
    rules:
      - alert: SlipstreamNodeDown
        # A non-voter may be switched off. It is known as one by its last answer.
        expr: >-
          up{job="slipstream"} == 0
          unless on(instance) last_over_time(slipstream_non_voter[30d]) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus"
          runbook: docs/operating.md#slipstreamnodedown

      # A non-voter may be away, and may miss the others.
      - alert: SlipstreamPeerUnreachable
        expr: >-
          slipstream_peer_up == 0
          unless slipstream_peer_voter == 0
          unless ignoring(peer) slipstream_non_voter == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} gets no answer from {{ $labels.peer }}"
          runbook: docs/operating.md#slipstreampeerunreachable

      - alert: SlipstreamQuorumUnreachable
        expr: slipstream_quorum_reachable == 0 unless slipstream_non_voter == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} refuses calls at level quorum"
          runbook: docs/operating.md#slipstreamquorumunreachable

      # A new node needs time to catch up.
      - alert: SlipstreamNotVoting
        expr: slipstream_voting == 0 unless slipstream_non_voter == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} counts for no quorum"
          runbook: docs/operating.md#slipstreamnotvoting

      - alert: SlipstreamCollectionHeld
        expr: >-
          slipstream_floor_holder_away_seconds
          > ignoring(member) group_left() slipstream_collection_grace_seconds
          and ignoring(member) slipstream_collection_waiting_keys > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "deleted keys on {{ $labels.instance }} wait for {{ $labels.member }}, last seen {{ $value | humanizeDuration }} ago"
          runbook: docs/operating.md#slipstreamcollectionheld

      # A fault before the first scrape shows as no increase.
      - alert: SlipstreamAuditFault
        expr: >-
          increase(slipstream_audit_faults_total[1h]) > 0
          or (slipstream_audit_faults_total > 0 and time() - process_start_time_seconds < 3600)
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} lacked writes that it should have had"
          runbook: docs/operating.md#slipstreamauditfault

      # Of peers that are up: of others nobody knows whether they differ.
      - alert: SlipstreamCopiesDiffer
        expr: slipstream_peer_disagreement_seconds > 600 and slipstream_peer_up == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} and {{ $labels.peer }} have differed for {{ $value | humanizeDuration }}"
          runbook: docs/operating.md#slipstreamcopiesdiffer

      - alert: SlipstreamRepairFailing
        expr: >-
          increase(slipstream_repair_sessions_total{result="failed"}[10m]) > 2
          and ignoring(result) increase(slipstream_repair_sessions_total{result="ok"}[10m]) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "every repair that {{ $labels.instance }} begins fails"
          runbook: docs/operating.md#slipstreamrepairfailing

      - alert: SlipstreamDataDamaged
        expr: >-
          slipstream_damaged_keys > 0 or slipstream_lost_records > 0
          or increase(slipstream_scrub_damage_total[1h]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "the disk of {{ $labels.instance }} has lost data"
          runbook: docs/operating.md#slipstreamdatadamaged

      - alert: SlipstreamDiskLow
        expr: slipstream_disk_free_bytes / slipstream_disk_size_bytes < 0.1 or slipstream_disk_full == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "the disk of {{ $labels.instance }} is nearly full"
          runbook: docs/operating.md#slipstreamdisklow

      # A slow disk shows only while it is written to, so pauses must not end the alert.
      - alert: SlipstreamDiskStalled
        expr: max_over_time(slipstream_disk_stalled[1m]) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "the disk of {{ $labels.instance }} hangs or is very slow"
          runbook: docs/operating.md#slipstreamdiskstalled

      - alert: SlipstreamClockWrong
        expr: abs(slipstream_clock_error_seconds) > 0.5
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "the clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}"
          runbook: docs/operating.md#slipstreamclockwrong

      - alert: SlipstreamSyncSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, job, le) (
          rate(slipstream_log_sync_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "writes of {{ $labels.instance }} wait {{ $value | humanizeDuration }} for the disk"
          runbook: docs/operating.md#slipstreamsyncslow

      - alert: SlipstreamCallsRefused
        expr: >-
          sum by (instance, job) (rate(slipstream_calls_total{code="RESOURCE_EXHAUSTED"}[5m]))
          > 0.01 * sum by (instance, job) (rate(slipstream_calls_total[5m]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} refuses more than one call in a hundred"
          runbook: docs/operating.md#slipstreamcallsrefused

      - alert: SlipstreamCompactionBehind
        expr: slipstream_compaction_debt_bytes > 0.25 * slipstream_log_bytes
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not get to freeing {{ $value | humanize1024 }}B of its disk"
          runbook: docs/operating.md#slipstreamcompactionbehind

      - alert: SlipstreamCertificateExpires
        expr: slipstream_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/operating.md#slipstreamcertificateexpires

      - alert: SlipstreamCertificateInvalid
        expr: slipstream_certificate_valid == 0
        labels:
          severity: critical
        annotations:
          summary: "the certificate of {{ $labels.instance }} has ended or was revoked"
          runbook: docs/operating.md#slipstreamcertificateinvalid

      - alert: SlipstreamCertificateFilesWrong
        expr: slipstream_certificate_files_wrong == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "something is wrong with the certificate files of {{ $labels.instance }}"
          runbook: docs/operating.md#slipstreamcertificatefileswrong

      - alert: SlipstreamMirrorStopped
        expr: slipstream_mirror_stopped == 1
        labels:
          severity: critical
        annotations:
          summary: "the mirror of {{ $labels.prefix }} on {{ $labels.instance }} is stopped"
          runbook: docs/operating.md#slipstreammirrorstopped

      - alert: SlipstreamUploadWaiting
        expr: slipstream_mirror_waiting_seconds{direction="upload"} > 900
        labels:
          severity: warning
        annotations:
          summary: "keys of {{ $labels.prefix }} on {{ $labels.instance }} have waited for {{ $value | humanizeDuration }}"
          runbook: docs/operating.md#slipstreamuploadwaiting

      - alert: SlipstreamMirrorBehind
        expr: slipstream_mirror_following == 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "the mirror of {{ $labels.prefix }} on {{ $labels.instance }} is behind"
          runbook: docs/operating.md#slipstreammirrorbehind

      - alert: SlipstreamHubCertificateExpires
        expr: slipstream_hub_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "the certificate of {{ $labels.instance }} for its hub expires soon"
          runbook: docs/operating.md#slipstreamhubcertificateexpires

      # Each member of a hub counts all of its edges, so these four fire once for a job.
      - alert: SlipstreamEdgeStopped
        expr: max by (job) (slipstream_edges{state="stopped"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has stopped edges: {{ $value }}"
          runbook: docs/operating.md#slipstreamedgestopped

      # A shop may be switched off for a weekend.
      - alert: SlipstreamEdgeAway
        expr: time() - max by (job) (slipstream_edges_oldest_seen_timestamp_seconds) > 3 * 86400
        labels:
          severity: warning
        annotations:
          summary: "an edge of {{ $labels.job }} has been away for three days"
          runbook: docs/operating.md#slipstreamedgeaway

      - alert: SlipstreamEdgeBehind
        expr: >-
          max by (job) (sum without (state) (slipstream_edges{state=~"held_up|behind"})) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has edges that are held up or behind: {{ $value }}"
          runbook: docs/operating.md#slipstreamedgebehind

      - alert: SlipstreamEdgeTroubled
        expr: max by (job) (slipstream_edges_troubled) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has edges with a full disk, a wrong clock or damaged keys: {{ $value }}"
          runbook: docs/operating.md#slipstreamedgetroubled

      - alert: SlipstreamEdgeCertificateExpires
        expr: >-
          min by (job) (slipstream_edges_certificate_expiry_timestamp_seconds) - time() < 30 * 86400
        labels:
          severity: warning
        annotations:
          summary: "the certificate of an edge of {{ $labels.job }} expires within 30 days"
          runbook: docs/operating.md#slipstreamedgecertificateexpires

      - alert: SlipstreamRedisSettingsWrong
        expr: slipstream_redis_problems > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "the Redis settings of {{ $labels.instance }} need mending"
          runbook: docs/operating.md#slipstreamredissettingswrong

      # A backup of any member will do. A node forgets its last one when it restarts, so the rule
      # looks back; and it leaves a cluster alone that was not there yet when one was due.
      - alert: SlipstreamBackupOld
        expr: >-
          time() - max by (job) (max_over_time(slipstream_last_backup_timestamp_seconds[26h]))
          > 26 * 3600
          and count by (job) (last_over_time(slipstream_last_backup_timestamp_seconds[7d] offset 26h))
        labels:
          severity: warning
        annotations:
          summary: "no member of {{ $labels.job }} has given a backup for 26 hours"
          runbook: docs/operating.md#slipstreambackupold
