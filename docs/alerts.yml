# Prometheus alerting rules for Millrace. Add this file to rule_files, and name the scrape job "millrace".
# A server's status page shows the same conditions, with the thresholds of this file as it is shipped.
groups:
  - name: millrace-availability
    rules:
      - alert: MillraceDown
        expr: up{job="millrace"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} does not respond to scrapes.'
      - alert: MillraceNotReady
        expr: millrace_ready == 0 unless on (job, instance) millrace_consensus_state{state="following"} unless on (job, instance) millrace_repl_skip_state{state="loading"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is not ready. Its /readyz gives the reason.'
      - alert: MillraceMasterRefusesWrites
        expr: millrace_writable == 0 and on (job, instance) redis_instance_info{role="master"} unless on (job, instance) redis_loading_dump_file == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} refuses writes. Its /readyz?role=master gives the reason.'
      - alert: MillraceMemoryNearLimit
        expr: redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9 and on (job, instance) redis_instance_info{maxmemory_policy="noeviction"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses over 90 % of maxmemory and will refuse writes at the limit.'
      - alert: MillraceOutOfMemory
        expr: increase(redis_errors_total{err="OOM"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} refuses commands with OOM. Check maxmemory and maxmemory-policy.'
      - alert: MillraceRejectsConnections
        expr: increase(redis_rejected_connections_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} rejects connections. Check maxclients.'
      - alert: MillraceCertificateExpiring
        expr: millrace_tls_cert_expires_in_seconds < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A TLS certificate of {{ $labels.instance }} expires within 14 days or has expired. INFO server shows which kind.'

  - name: millrace-persistence
    rules:
      - alert: MillraceAofWriteFailing
        expr: redis_aof_last_write_status == 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot write its AOF. Check the disk.'
      - alert: MillraceSnapshotFailing
        expr: redis_rdb_last_bgsave_status == 0 or redis_aof_last_bgrewrite_status == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} failed to write its last RDB file or AOF base. See the server log.'
      - alert: MillraceAofNeedsRepair
        expr: millrace_aof_needs_repair == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'A file of the AOF on {{ $labels.instance }} is missing or corrupt. Until a new base is written, a crash loses the dataset.'
      - alert: MillraceAofInDoubt
        expr: millrace_aof_doubtful_commands > 0
        labels: {severity: warning}
        annotations:
          summary: 'A power cut may have corrupted a value on {{ $labels.instance }}. millrace aof verify says what to do.'
      - alert: MillraceAofFileBad
        expr: delta(millrace_aof_bad_files[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} found a missing or corrupt AOF file. The server log names it.'
      - alert: MillraceFsyncHangs
        expr: millrace_aof_current_fsync_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: 'An fsync on {{ $labels.instance }} has taken over 30 s. A power cut would lose all writes since.'
      - alert: MillraceWritesWaitForDisk
        expr: rate(millrace_write_stall_total_seconds[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Writes on {{ $labels.instance }} wait for the disk over 5 % of the time.'

  - name: millrace-replication
    rules:
      - alert: MillraceMasterLinkDown
        expr: redis_master_link_up == 0 unless on (job, instance) millrace_repl_skip_state{state="loading"}
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The replica {{ $labels.instance }} has no link to its master.'
      # While a returning replica loads its master's base, this rule replaces those on its link, readiness and staleness.
      - alert: MillraceReplicaReturnStalled
        expr: millrace_repl_skip_state{state="loading"} and on (job, instance) rate(redis_net_repl_input_bytes_total[2m]) < 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The replica {{ $labels.instance }} is loading the base of its master, but receives next to nothing.'
      - alert: MillraceReplicaStuck
        expr: millrace_repl_stuck == 1
        labels: {severity: critical}
        annotations:
          summary: 'The replica {{ $labels.instance }} has stopped at a command that it cannot execute. See repl_stuck_reason in INFO.'
      - alert: MillraceReplicaDiffers
        expr: millrace_repl_differs == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A write of its master failed on the replica {{ $labels.instance }}, which has not had a full sync since. See its server log.'
      # A backup has port 0. A returning replica is excused only by a steady gain, because any replica gains in a lull of the writes.
      - alert: MillraceReplicaLagging
        expr: >-
          redis_master_repl_offset - on (job, instance) group_right redis_connected_slave_offset_bytes{slave_state="online", slave_port!="0"} > 256e6
          unless on (job, instance, slave_ip, slave_port) millrace_replica_return_state{state="loading"}
          unless on (job, instance, slave_ip, slave_port) (millrace_replica_return_state{state="fetching"} and on (job, instance, slave_ip, slave_port) min_over_time(millrace_replica_catch_up_seconds[3m]) >= 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} is over 256 MB behind {{ $labels.instance }}.'
      - alert: MillraceReplicaStale
        expr: >-
          millrace_replica_stale == 1
          unless on (job, instance, slave_ip, slave_port) (millrace_replica_return_state{state="fetching"} and on (job, instance, slave_ip, slave_port) min_over_time(millrace_replica_catch_up_seconds[3m]) >= 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} lags behind {{ $labels.instance }} by more than its replica-max-staleness.'
      - alert: MillraceReplicaDataStale
        expr: millrace_master_data_age_seconds and on (job, instance) millrace_master_data_stale == 1 unless on (job, instance) millrace_repl_skip_state{state=~"loading|fetching"}
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The data of the replica {{ $labels.instance }} is {{ if lt $value 0.0 }}of unknown age{{ else }}up to {{ $value | humanizeDuration }} old{{ end }}, so a failover may skip it.'
      - alert: MillraceReplicaNotCatchingUp
        expr: >-
          (millrace_master_catch_up_seconds == -1 or (min_over_time(millrace_master_catch_up_seconds[5m]) == -1 and on (job, instance) millrace_repl_skip_state{state="fetching"}))
          and on (job, instance) millrace_master_data_stale == 1 and on (job, instance) redis_master_link_up == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The stale replica {{ $labels.instance }} does not gain on its master.'
      - alert: MillraceLaggingReplicaAtRisk
        expr: millrace_replica_left_seconds < 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The lagging replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} will be disconnected and need a full sync within 15 minutes.'
      - alert: MillraceAbsentReplicaAtRisk
        expr: millrace_absent_replica_left_seconds < 900 and millrace_absent_replica_resumable == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The absent replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} will need a full sync within 15 minutes.'
      - alert: MillraceAbsentReplicaLost
        expr: millrace_absent_replica_resumable == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The absent replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} can no longer resume from {{ $labels.instance }} and will need a full sync. If it will not return, remove it with MILLRACE FORGET.'
      - alert: MillraceReplicaLacksHistory
        expr: millrace_log_covers_replicas == 0 and on (job, instance) redis_slave_priority > 0 unless on (job, instance) millrace_repl_skip_state{state=~"loading|fetching"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'If {{ $labels.instance }} were promoted, a replica that is absent or lags would need a full sync. See log_fetch_state in its INFO.'
      # Replace 3600 by the longest outage, in seconds, after which a replica must resume without a full sync,
      # and "1h" by the same time: 5m, 15m, 30m, 1h, 2h, 4h, 8h, 12h, 24h, 48h, 72h or 168h.
      - alert: MillraceRetentionTooShort
        expr: millrace_log_retention_seconds < 3600 unless on (job, instance) (redis_aof_enabled == 0 and millrace_log_retention_bytes == 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            In the busiest stretch of the last seven days, the AOF of {{ $labels.instance }} covers an outage of only {{ $value | humanizeDuration }}.
            {{ range printf "millrace_log_peak_write_bytes{outage=%q,job=%q,instance=%q} + ignoring (outage) group_left redis_memory_used_bytes" "1h" $labels.job $labels.instance | query -}}
            An outage of {{ .Labels.outage }} needs an aof-retention-size of {{ .Value | humanize1024 }}B. {{ end -}}
            Check that directive and the free space.
      - alert: MillraceConsumerGroupLagging
        expr: millrace_change_stream_behind_bytes > 256e6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The consumer group {{ $labels.group }} is over 256 MB behind {{ $labels.instance }}.'

  - name: millrace-failover
    rules:
      - alert: MillraceClusterDown
        expr: redis_cluster_state == 0 or redis_cluster_slots_fail > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} sees hash slots without a working master.'
      - alert: MillraceSentinelMasterDown
        expr: redis_sentinel_master_status == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The master {{ $labels.master_name }} is down, and no failover has replaced it.'
      - alert: MillraceSentinelNoCandidate
        expr: millrace_sentinel_promotable_replicas == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'No replica of {{ $labels.master_name }} could be promoted. The status page of {{ $labels.instance }} says why.'
      - alert: MillraceSentinelNoQuorum
        expr: redis_sentinel_master_ckquorum_status == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reaches too few Sentinels to fail {{ $labels.master_name }} over.'
      - alert: MillraceTwoMasters
        expr: millrace_two_masters > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} sees two masters: a standby was promoted by hand, and the former master is up. Keep clients away from one, and make it a replica of the other (docs/standby.md).'
      - alert: MillraceNoLeader
        expr: max by (job, instance) (millrace_consensus_state{state!~"leading|following"}) unless on (job, instance) redis_loading_dump_file == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The consensus node {{ $labels.instance }} has no leader.'
      - alert: MillraceCopiesOutOfSync
        expr: millrace_consensus_nodes - millrace_consensus_members > 0 and on (job, instance) millrace_consensus_state{state="leading"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} of the nodes that {{ $labels.instance }} leads are not in sync. See its status page; MILLRACE CONSENSUS FORGET removes a node for good.'
      - alert: MillraceNoNodeToSpare
        expr: millrace_consensus_tolerated_node_failures < 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'One more node failure can stop the writes of the group that {{ $labels.instance }} leads.'
      - alert: MillraceNoVoterToSpare
        expr: millrace_consensus_tolerated_voter_failures < 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The voters of {{ $labels.instance }} have no quorum, or lose it with one more failure. Elections need one.'
      - alert: MillraceVoterNotReady
        expr: millrace_voter_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The voter {{ $labels.instance }} cannot vote. See voter_state in INFO.'

  # For `millrace backup --metrics-listen`. Name its scrape job "millrace-backup".
  - name: millrace-backup
    rules:
      - alert: MillraceBackupDown
        expr: up{job="millrace-backup"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The backup {{ $labels.instance }} does not respond to scrapes.'
      - alert: MillraceBackupHasNoWriter
        expr: >-
          group by (deployment, destination) (max_over_time(millrace_backup_info[1d]))
          unless on (deployment, destination) (millrace_backup_info and on (job, instance) millrace_backup_active == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'No process is backing up {{ $labels.deployment }} to {{ $labels.destination }}: all are standbys, or have ended.'
      - alert: MillraceBackupLagging
        expr: millrace_backup_lag_seconds > 300
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The backup {{ $labels.instance }} lacks the writes of the last {{ $value | humanizeDuration }}. Its output gives the reason.'
      - alert: MillraceBackupNotUploading
        expr: time() - millrace_backup_last_upload_timestamp_seconds > 120 and on (job, instance) millrace_backup_active == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The backup {{ $labels.instance }} has written nothing to its bucket for {{ $value | humanizeDuration }}.'
      - alert: MillraceBackupRequestsFailing
        expr: rate(millrace_backup_failed_requests_total[10m]) / rate(millrace_backup_requests_total[10m]) > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'More than 20 % of the {{ $labels.operation }} requests of the backup {{ $labels.instance }} fail.'
