# promtool test rules slipstream.rules.test.yml
#
# Of each alert: when it fires, and what it must not fire for. Node "a" is the one with the trouble,
# "b" the one that is well or whose trouble passes.
rule_files:
  - slipstream.rules.yml
evaluation_interval: 1m

tests:
  - name: a node that is gone for longer than a restart
    interval: 1m
    input_series:
      - series: 'up{job="slipstream", instance="a"}'
        values: 1 0 0 0 0 0
      - series: 'up{job="slipstream", instance="b"}'
        values: 1 0 1 1 1 1
      - series: 'up{job="other", instance="c"}'
        values: 0 0 0 0 0 0
    alert_rule_test:
      - alertname: SlipstreamNodeDown
        eval_time: 2m
      - alertname: SlipstreamNodeDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: slipstream, instance: a}
            exp_annotations:
              summary: a does not answer Prometheus
              runbook: docs/operating.md#slipstreamnodedown

  - name: a non-voter that is cut off, and then switched off
    interval: 1m
    input_series:
      - series: 'up{job="slipstream", instance="b"}'
        values: 1x10 0x30
      - series: 'slipstream_non_voter{job="slipstream", instance="b"}'
        values: 1x10 stale
      - series: 'slipstream_quorum_reachable{job="slipstream", instance="b"}'
        values: 0x10 stale
    alert_rule_test:
      - alertname: SlipstreamQuorumUnreachable
        eval_time: 10m
      - alertname: SlipstreamNodeDown
        eval_time: 40m

  - name: a peer that does not answer
    interval: 1m
    input_series:
      - series: 'slipstream_peer_up{instance="a", peer="b:7400"}'
        values: 1 0 0 0 0 0
      - series: 'slipstream_peer_up{instance="a", peer="c:7400"}'
        values: 1 0 1 0 1 0
    alert_rule_test:
      - alertname: SlipstreamPeerUnreachable
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, peer: "b:7400"}
            exp_annotations:
              summary: a gets no answer from b:7400
              runbook: docs/operating.md#slipstreampeerunreachable

  - name: a voter that is away, and a non-voter that is cut off
    interval: 1m
    input_series:
      - series: 'slipstream_non_voter{instance="a"}'
        values: 0x20
      - series: 'slipstream_peer_up{instance="a", peer="c:7400"}'
        values: 0x20
      - series: 'slipstream_peer_voter{instance="a", peer="c:7400"}'
        values: 1x20
      - series: 'slipstream_peer_up{instance="a", peer="b:7400"}'
        values: 0x20
      - series: 'slipstream_peer_voter{instance="a", peer="b:7400"}'
        values: 0x20
      - series: 'slipstream_peer_disagreement_seconds{instance="a", peer="b:7400"}'
        values: 0+60x20
      - series: 'slipstream_non_voter{instance="b"}'
        values: 1x20
      - series: 'slipstream_peer_up{instance="b", peer="a:7400"}'
        values: 0x20
      - series: 'slipstream_peer_voter{instance="b", peer="a:7400"}'
        values: 1x20
    alert_rule_test:
      - alertname: SlipstreamPeerUnreachable
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, peer: "c:7400"}
            exp_annotations:
              summary: a gets no answer from c:7400
              runbook: docs/operating.md#slipstreampeerunreachable
      - alertname: SlipstreamCopiesDiffer
        eval_time: 20m

  - name: keys that wait for a member beyond the grace, and a member for which none wait
    interval: 1m
    input_series:
      - series: 'slipstream_floor_holder_away_seconds{instance="a", member="n3"}'
        values: 0+60x90
      # It answers, and fills.
      - series: 'slipstream_floor_holder_away_seconds{instance="a", member="n4"}'
        values: 0x90
      - series: 'slipstream_collection_grace_seconds{instance="a"}'
        values: 3600x90
      - series: 'slipstream_collection_waiting_keys{instance="a"}'
        values: 1204x90
      - series: 'slipstream_floor_holder_away_seconds{instance="b", member="n3"}'
        values: 0+60x90
      - series: 'slipstream_collection_grace_seconds{instance="b"}'
        values: 3600x90
      - series: 'slipstream_collection_waiting_keys{instance="b"}'
        values: 0x90
    alert_rule_test:
      - alertname: SlipstreamCollectionHeld
        eval_time: 60m
      - alertname: SlipstreamCollectionHeld
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, member: n3}
            exp_annotations:
              summary: deleted keys on a wait for n3, last seen 1h 10m 0s ago
              runbook: docs/operating.md#slipstreamcollectionheld

  - name: copies that do not come to agree
    interval: 1m
    input_series:
      - series: 'slipstream_peer_disagreement_seconds{instance="a", peer="b:7400"}'
        values: 0+60x20
      - series: 'slipstream_peer_up{instance="a", peer="b:7400"}'
        values: 1x20
      # Writes never end, but each repair brings all that there was at its begin.
      - series: 'slipstream_peer_disagreement_seconds{instance="b", peer="a:7400"}'
        values: 0 30 5 0 20 10 0 40 0 0 0 30 10 0 5 0 0 0 0 20
      - series: 'slipstream_peer_up{instance="b", peer="a:7400"}'
        values: 1x20
      # A peer that is down is another alert's.
      - series: 'slipstream_peer_disagreement_seconds{instance="a", peer="c:7400"}'
        values: 0+60x20
      - series: 'slipstream_peer_up{instance="a", peer="c:7400"}'
        values: 0x20
    alert_rule_test:
      - alertname: SlipstreamCopiesDiffer
        eval_time: 10m
      - alertname: SlipstreamCopiesDiffer
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, peer: "b:7400"}
            exp_annotations:
              summary: a and b:7400 have differed for 15m 0s
              runbook: docs/operating.md#slipstreamcopiesdiffer

  - name: repairs that all fail
    interval: 1m
    input_series:
      - series: 'slipstream_repair_sessions_total{instance="a", result="failed"}'
        values: 0+1x30
      - series: 'slipstream_repair_sessions_total{instance="a", result="ok"}'
        values: 7x30
      # Some fail as a peer restarts.
      - series: 'slipstream_repair_sessions_total{instance="b", result="failed"}'
        values: 0+1x30
      - series: 'slipstream_repair_sessions_total{instance="b", result="ok"}'
        values: 0+1x30
    alert_rule_test:
      - alertname: SlipstreamRepairFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, result: failed}
            exp_annotations:
              summary: every repair that a begins fails
              runbook: docs/operating.md#slipstreamrepairfailing

  - name: damage that was found, and a key that nobody heals
    interval: 1m
    input_series:
      - series: 'slipstream_scrub_damage_total{instance="a"}'
        values: 0 0 1 1 1 1
      - series: 'slipstream_damaged_keys{instance="a"}'
        values: 0x5
      - series: 'slipstream_scrub_damage_total{instance="b"}'
        values: 0x5
      - series: 'slipstream_damaged_keys{instance="b"}'
        values: 0 1 1 1 1 1
      - series: 'slipstream_scrub_damage_total{instance="c"}'
        values: 3x5
      - series: 'slipstream_damaged_keys{instance="c"}'
        values: 0x5
    alert_rule_test:
      - alertname: SlipstreamDataDamaged
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: the disk of a has lost data
              runbook: docs/operating.md#slipstreamdatadamaged
          - exp_labels: {severity: critical, instance: b}
            exp_annotations:
              summary: the disk of b has lost data
              runbook: docs/operating.md#slipstreamdatadamaged

  - name: a disk that fills up, and one that a quota has filled
    interval: 1m
    input_series:
      - series: 'slipstream_disk_free_bytes{instance="a"}'
        values: 9x10
      - series: 'slipstream_disk_free_bytes{instance="b"}'
        values: 10x10
      - series: 'slipstream_disk_free_bytes{instance="c"}'
        values: 50x10
      - series: 'slipstream_disk_size_bytes{instance="a"}'
        values: 100x10
      - series: 'slipstream_disk_size_bytes{instance="b"}'
        values: 100x10
      - series: 'slipstream_disk_size_bytes{instance="c"}'
        values: 100x10
      - series: 'slipstream_disk_full{instance="a"}'
        values: 0x10
      - series: 'slipstream_disk_full{instance="b"}'
        values: 0x10
      - series: 'slipstream_disk_full{instance="c"}'
        values: 1x10
    alert_rule_test:
      - alertname: SlipstreamDiskLow
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: the disk of a is nearly full
              runbook: docs/operating.md#slipstreamdisklow
          - exp_labels: {severity: critical, instance: c}
            exp_annotations:
              summary: the disk of c is nearly full
              runbook: docs/operating.md#slipstreamdisklow

  - name: a disk that keeps stalling, and one that has stalled once
    interval: 30s
    input_series:
      - series: 'slipstream_disk_stalled{instance="a"}'
        values: 1 1 0 1 1 0 1
      - series: 'slipstream_disk_stalled{instance="b"}'
        values: 0 0 0 0 1 0 0
    alert_rule_test:
      - alertname: SlipstreamDiskStalled
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: the disk of a hangs or is very slow
              runbook: docs/operating.md#slipstreamdiskstalled

  - name: a clock that is behind
    interval: 1m
    input_series:
      - series: 'slipstream_clock_error_seconds{instance="a"}'
        values: -3x5
      - series: 'slipstream_clock_error_seconds{instance="b"}'
        values: 0.5x5
    alert_rule_test:
      - alertname: SlipstreamClockWrong
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: the clock of a is off by 3s
              runbook: docs/operating.md#slipstreamclockwrong

  - name: a disk that is slow
    interval: 1m
    input_series:
      - series: 'slipstream_log_sync_duration_seconds_bucket{instance="a", le="0.25"}'
        values: 0+50x30
      - series: 'slipstream_log_sync_duration_seconds_bucket{instance="a", le="0.5"}'
        values: 0+100x30
      - series: 'slipstream_log_sync_duration_seconds_bucket{instance="a", le="+Inf"}'
        values: 0+100x30
      - series: 'slipstream_log_sync_duration_seconds_bucket{instance="b", le="0.25"}'
        values: 0+100x30
      - series: 'slipstream_log_sync_duration_seconds_bucket{instance="b", le="+Inf"}'
        values: 0+100x30
    alert_rule_test:
      - alertname: SlipstreamSyncSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: writes of a wait 495ms for the disk
              runbook: docs/operating.md#slipstreamsyncslow

  - name: calls that are refused for lack of room
    interval: 1m
    input_series:
      - series: 'slipstream_calls_total{instance="a", method="Put", code="OK"}'
        values: 0+900x20
      - series: 'slipstream_calls_total{instance="a", method="Put", code="RESOURCE_EXHAUSTED"}'
        values: 0+100x20
      - series: 'slipstream_calls_total{instance="b", method="Get", code="OK"}'
        values: 0+900x20
      - series: 'slipstream_calls_total{instance="b", method="Get", code="NOT_FOUND"}'
        values: 0+900x20
    alert_rule_test:
      - alertname: SlipstreamCallsRefused
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a refuses more than one call in a hundred
              runbook: docs/operating.md#slipstreamcallsrefused

  - name: space that is not freed
    interval: 1m
    input_series:
      - series: 'slipstream_compaction_debt_bytes{instance="a"}'
        values: 4294967296x60
      - series: 'slipstream_log_bytes{instance="a"}'
        values: 8589934592x60
      # After a large delete it takes its time.
      - series: 'slipstream_compaction_debt_bytes{instance="b"}'
        values: 4294967296-214748364x20 0x40
      - series: 'slipstream_log_bytes{instance="b"}'
        values: 8589934592x60
    alert_rule_test:
      - alertname: SlipstreamCompactionBehind
        eval_time: 5m
      - alertname: SlipstreamCompactionBehind
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a does not get to freeing 4GiB of its disk
              runbook: docs/operating.md#slipstreamcompactionbehind

  # The tests begin at 1970.
  - name: a certificate that has ten days left, and one that has twenty
    interval: 1m
    input_series:
      - series: 'slipstream_certificate_expiry_timestamp_seconds{instance="a"}'
        values: 864000x2
      - series: 'slipstream_certificate_expiry_timestamp_seconds{instance="b"}'
        values: 1728000x2
    alert_rule_test:
      - alertname: SlipstreamCertificateExpires
        eval_time: 0m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: the certificate of a expires in 10d 0h 0m 0s
              runbook: docs/operating.md#slipstreamcertificateexpires

  - name: a certificate that ends, and one that goes on
    interval: 1m
    input_series:
      - series: 'slipstream_certificate_valid{instance="a"}'
        values: 1 0
      - series: 'slipstream_certificate_valid{instance="b"}'
        values: 1 1
    alert_rule_test:
      - alertname: SlipstreamCertificateInvalid
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: the certificate of a has ended or was revoked
              runbook: docs/operating.md#slipstreamcertificateinvalid

  - name: files that stay wrong, and files that are being copied
    interval: 1m
    input_series:
      - series: 'slipstream_certificate_files_wrong{instance="a"}'
        values: 0 1x6
      - series: 'slipstream_certificate_files_wrong{instance="b"}'
        values: 0x5 1 1
    alert_rule_test:
      - alertname: SlipstreamCertificateFilesWrong
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: something is wrong with the certificate files of a
              runbook: docs/operating.md#slipstreamcertificatefileswrong

  - name: a quorum that stays away, and one that is gone for a moment
    interval: 1m
    input_series:
      - series: 'slipstream_quorum_reachable{instance="a"}'
        values: 1 0x5
      - series: 'slipstream_quorum_reachable{instance="b"}'
        values: 1 0 0 1x3
    alert_rule_test:
      - alertname: SlipstreamQuorumUnreachable
        eval_time: 2m
      - alertname: SlipstreamQuorumUnreachable
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: a refuses calls at level quorum
              runbook: docs/operating.md#slipstreamquorumunreachable

  - name: a node that gets no vote, one that catches up in ten minutes, and a non-voter
    interval: 1m
    input_series:
      - series: 'slipstream_voting{instance="a"}'
        values: 0x20
      - series: 'slipstream_voting{instance="b"}'
        values: 0x10 1x9
      - series: 'slipstream_non_voter{instance="a"}'
        values: 0x20
      - series: 'slipstream_voting{instance="c"}'
        values: 0x20
      - series: 'slipstream_non_voter{instance="c"}'
        values: 1x20
    alert_rule_test:
      - alertname: SlipstreamNotVoting
        eval_time: 10m
      - alertname: SlipstreamNotVoting
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a counts for no quorum
              runbook: docs/operating.md#slipstreamnotvoting

  - name: a fault counts for an hour, and an old one not at all
    interval: 1m
    input_series:
      - series: 'slipstream_audit_faults_total{instance="a"}'
        values: 0x4 1x70
      - series: 'slipstream_audit_faults_total{instance="b"}'
        values: 3x75
      - series: 'process_start_time_seconds{instance="b"}'
        values: -86400x75
    alert_rule_test:
      - alertname: SlipstreamAuditFault
        eval_time: 4m
      - alertname: SlipstreamAuditFault
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: a lacked writes that it should have had
              runbook: docs/operating.md#slipstreamauditfault
      - alertname: SlipstreamAuditFault
        eval_time: 70m

  - name: a fault before the first scrape, and a start without one
    interval: 1m
    input_series:
      - series: 'slipstream_audit_faults_total{instance="a"}'
        values: 1x70
      - series: 'process_start_time_seconds{instance="a"}'
        values: 0x70
      - series: 'slipstream_audit_faults_total{instance="b"}'
        values: 0x70
      - series: 'process_start_time_seconds{instance="b"}'
        values: 0x70
    alert_rule_test:
      - alertname: SlipstreamAuditFault
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: a lacked writes that it should have had
              runbook: docs/operating.md#slipstreamauditfault
      - alertname: SlipstreamAuditFault
        eval_time: 65m

  - name: a backup of one member counts for 26 hours, though that member restarts
    interval: 1h
    input_series:
      - series: 'slipstream_last_backup_timestamp_seconds{job="slipstream", instance="a"}'
        values: 0x9 36000 0x40
      - series: 'slipstream_last_backup_timestamp_seconds{job="slipstream", instance="b"}'
        values: 0x39 144000x10
    alert_rule_test:
      - alertname: SlipstreamBackupOld
        eval_time: 35h
      - alertname: SlipstreamBackupOld
        eval_time: 37h
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream}
            exp_annotations:
              summary: no member of slipstream has given a backup for 26 hours
              runbook: docs/operating.md#slipstreambackupold
      - alertname: SlipstreamBackupOld
        eval_time: 41h

  - name: a new cluster has 26 hours for its first backup
    interval: 1h
    input_series:
      - series: 'slipstream_last_backup_timestamp_seconds{job="slipstream", instance="a"}'
        values: _x30 0x30
    alert_rule_test:
      - alertname: SlipstreamBackupOld
        eval_time: 55h
      - alertname: SlipstreamBackupOld
        eval_time: 57h
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream}
            exp_annotations:
              summary: no member of slipstream has given a backup for 26 hours
              runbook: docs/operating.md#slipstreambackupold

  - name: the mirror of shop/ on a is stopped
    interval: 1m
    input_series:
      - series: 'slipstream_mirror_stopped{job="slipstream", instance="a", direction="upload", prefix="shop/"}'
        values: 0x5 1x5
    alert_rule_test:
      - alertname: SlipstreamMirrorStopped
        eval_time: 4m
      - alertname: SlipstreamMirrorStopped
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: slipstream, instance: a, direction: upload, prefix: shop/}
            exp_annotations:
              summary: the mirror of shop/ on a is stopped
              runbook: docs/operating.md#slipstreammirrorstopped

  - name: keys of shop/ on a have waited for 16m 0s
    interval: 1m
    input_series:
      - series: 'slipstream_mirror_waiting_seconds{job="slipstream", instance="a", direction="upload", prefix="shop/"}'
        values: 0+60x20
    alert_rule_test:
      - alertname: SlipstreamUploadWaiting
        eval_time: 14m
      - alertname: SlipstreamUploadWaiting
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream, instance: a, direction: upload, prefix: shop/}
            exp_annotations:
              summary: keys of shop/ on a have waited for 16m 0s
              runbook: docs/operating.md#slipstreamuploadwaiting

  - name: the mirror of shop/ on a is behind
    interval: 1m
    input_series:
      - series: 'slipstream_mirror_following{job="slipstream", instance="a", direction="upload", prefix="shop/"}'
        values: 1 0x70
    alert_rule_test:
      - alertname: SlipstreamMirrorBehind
        eval_time: 55m
      - alertname: SlipstreamMirrorBehind
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream, instance: a, direction: upload, prefix: shop/}
            exp_annotations:
              summary: the mirror of shop/ on a is behind
              runbook: docs/operating.md#slipstreammirrorbehind

  - name: the certificate of a for its hub expires soon
    interval: 1m
    input_series:
      - series: 'slipstream_hub_certificate_expiry_timestamp_seconds{job="slipstream", instance="a"}'
        values: 1209900x10
    alert_rule_test:
      - alertname: SlipstreamHubCertificateExpires
        eval_time: 4m
      - alertname: SlipstreamHubCertificateExpires
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream, instance: a}
            exp_annotations:
              summary: the certificate of a for its hub expires soon
              runbook: docs/operating.md#slipstreamhubcertificateexpires

  - name: stopped edges raise one alert, however many members count them
    interval: 1m
    input_series:
      - series: 'slipstream_edges{job="slipstream", instance="a", state="stopped"}'
        values: 0x5 2x5 0x5
      - series: 'slipstream_edges{job="slipstream", instance="b", state="stopped"}'
        values: 0x5 2x5 0x5
      - series: 'slipstream_edges{job="slipstream", instance="a", state="agrees"}'
        values: 7x17
    alert_rule_test:
      - alertname: SlipstreamEdgeStopped
        eval_time: 4m
      - alertname: SlipstreamEdgeStopped
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, job: slipstream}
            exp_annotations:
              summary: "slipstream has stopped edges: 2"
              runbook: docs/operating.md#slipstreamedgestopped
      - alertname: SlipstreamEdgeStopped
        eval_time: 14m

  - name: an edge that is held up and then behind raises the alert after an hour
    interval: 1m
    input_series:
      - series: 'slipstream_edges{job="slipstream", instance="a", state="held_up"}'
        values: 0 1x30 0x40
      - series: 'slipstream_edges{job="slipstream", instance="a", state="behind"}'
        values: 0 0x30 1x40
      - series: 'slipstream_edges{job="slipstream", instance="b", state="behind"}'
        values: 0 0x30 1x40
    alert_rule_test:
      - alertname: SlipstreamEdgeBehind
        eval_time: 55m
      - alertname: SlipstreamEdgeBehind
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream}
            exp_annotations:
              summary: "slipstream has edges that are held up or behind: 1"
              runbook: docs/operating.md#slipstreamedgebehind

  - name: edges that are away, unchecked or behind for a while raise no alert
    interval: 1m
    input_series:
      - series: 'slipstream_edges{job="slipstream", instance="a", state="away"}'
        values: 3x70
      - series: 'slipstream_edges{job="slipstream", instance="a", state="unchecked"}'
        values: 3x70
      - series: 'slipstream_edges{job="slipstream", instance="a", state="behind"}'
        values: 1x30 0 1x40
    alert_rule_test:
      - alertname: SlipstreamEdgeBehind
        eval_time: 65m

  - name: an edge is troubled for five minutes
    interval: 1m
    input_series:
      - series: 'slipstream_edges_troubled{job="slipstream", instance="a"}'
        values: 0 1x10
      - series: 'slipstream_edges_troubled{job="slipstream", instance="b"}'
        values: 0 1x10
    alert_rule_test:
      - alertname: SlipstreamEdgeTroubled
        eval_time: 4m
      - alertname: SlipstreamEdgeTroubled
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream}
            exp_annotations:
              summary: "slipstream has edges with a full disk, a wrong clock or damaged keys: 1"
              runbook: docs/operating.md#slipstreamedgetroubled

  - name: an edge is away for three days, and comes back
    interval: 1m
    input_series:
      - series: 'slipstream_edges_oldest_seen_timestamp_seconds{job="slipstream", instance="a"}'
        values: -258900x9 600x5
    alert_rule_test:
      - alertname: SlipstreamEdgeAway
        eval_time: 4m
      - alertname: SlipstreamEdgeAway
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream}
            exp_annotations:
              summary: "an edge of slipstream has been away for three days"
              runbook: docs/operating.md#slipstreamedgeaway
      - alertname: SlipstreamEdgeAway
        eval_time: 12m

  - name: the certificate of an edge expires within 30 days, until it is renewed
    interval: 1m
    input_series:
      - series: 'slipstream_edges_certificate_expiry_timestamp_seconds{job="slipstream", instance="a"}'
        values: 2592300x9 31536000x5
      - series: 'slipstream_edges_certificate_expiry_timestamp_seconds{job="slipstream", instance="b"}'
        values: 2592300x9 31536000x5
    alert_rule_test:
      - alertname: SlipstreamEdgeCertificateExpires
        eval_time: 4m
      - alertname: SlipstreamEdgeCertificateExpires
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream}
            exp_annotations:
              summary: "the certificate of an edge of slipstream expires within 30 days"
              runbook: docs/operating.md#slipstreamedgecertificateexpires
      - alertname: SlipstreamEdgeCertificateExpires
        eval_time: 12m

  - name: the Redis settings of a need mending
    interval: 1m
    input_series:
      - series: 'slipstream_redis_problems{job="slipstream", instance="a"}'
        values: 0 1x10
    alert_rule_test:
      - alertname: SlipstreamRedisSettingsWrong
        eval_time: 4m
      - alertname: SlipstreamRedisSettingsWrong
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, job: slipstream, instance: a}
            exp_annotations:
              summary: the Redis settings of a need mending
              runbook: docs/operating.md#slipstreamredissettingswrong
