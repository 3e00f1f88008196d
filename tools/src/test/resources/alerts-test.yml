# For promtool test rules.
rule_files:
  - ../../../../docs/alerts.yml
tests:
  - name: every alert fires for a server that has every fault
    interval: 1m
    input_series:
      - {series: 'up{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_ready{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_writable{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'redis_instance_info{job="millrace",instance="a",role="master",maxmemory_policy="noeviction"}', values: 1+0x15}
      - {series: 'redis_loading_dump_file{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'redis_memory_used_bytes{job="millrace",instance="a"}', values: 95+0x15}
      - {series: 'redis_memory_max_bytes{job="millrace",instance="a"}', values: 100+0x15}
      - {series: 'redis_rejected_connections_total{job="millrace",instance="a"}', values: 0+1x15}
      - {series: 'redis_aof_last_write_status{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'redis_rdb_last_bgsave_status{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'redis_aof_last_bgrewrite_status{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_write_stall_total_seconds{job="millrace",instance="a"}', values: 0+30x15}
      - {series: 'millrace_aof_current_fsync_seconds{job="millrace",instance="a"}', values: 60+60x15}
      - {series: 'redis_master_link_up{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_repl_stuck{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_repl_differs{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'redis_errors_total{job="millrace",instance="a",err="OOM"}', values: 0+1x15}
      - {series: 'redis_master_repl_offset{job="millrace",instance="a"}', values: 300000000+0x15}
      - {series: 'redis_connected_slave_offset_bytes{job="millrace",instance="a",slave_state="online"}', values: 1+0x15}
      - {series: 'millrace_aof_needs_repair{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_aof_bad_files{job="millrace",instance="a"}', values: 0+1x15}
      - {series: 'millrace_aof_doubtful_commands{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_replica_stale{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_replica_left_seconds{job="millrace",instance="a"}', values: 60+0x15}
      - {series: 'millrace_absent_replica_left_seconds{job="millrace",instance="a"}', values: 60+0x15}
      - {series: 'millrace_absent_replica_resumable{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_change_stream_behind_bytes{job="millrace",instance="a"}', values: 300000000+0x15}
      - {series: 'redis_cluster_state{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'redis_sentinel_master_status{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'redis_sentinel_master_ckquorum_status{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_two_masters{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_consensus_state{job="millrace",instance="a",state="searching"}', values: 1+0x15}
      - {series: 'millrace_voter_ready{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_tls_cert_expires_in_seconds{job="millrace",instance="a"}', values: 86400+0x15}
    promql_expr_test:
      - expr: count(count by (alertname) (ALERTS{alertstate="firing"}))
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 28}]

  - name: no alert fires for a healthy server
    interval: 1m
    input_series:
      - {series: 'up{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_ready{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_writable{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'redis_instance_info{job="millrace",instance="a",role="master",maxmemory_policy="noeviction"}', values: 1+0x15}
      - {series: 'redis_loading_dump_file{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'redis_memory_used_bytes{job="millrace",instance="a"}', values: 95+0x15}
      - {series: 'redis_memory_max_bytes{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'redis_rejected_connections_total{job="millrace",instance="a"}', values: 5+0x15}
      - {series: 'redis_errors_total{job="millrace",instance="a",err="OOM"}', values: 5+0x15}
      - {series: 'redis_aof_last_write_status{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'redis_rdb_last_bgsave_status{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'redis_aof_last_bgrewrite_status{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_write_stall_total_seconds{job="millrace",instance="a"}', values: 5+0x15}
      - {series: 'redis_master_link_up{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'redis_master_repl_offset{job="millrace",instance="a"}', values: 300000000+0x15}
      - {series: 'redis_connected_slave_offset_bytes{job="millrace",instance="a",slave_state="online"}', values: 299999000+0x15}
      - {series: 'millrace_aof_needs_repair{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_aof_bad_files{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_aof_doubtful_commands{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_replica_stale{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_replica_left_seconds{job="millrace",instance="a"}', values: 3600+0x15}
      - {series: 'millrace_absent_replica_left_seconds{job="millrace",instance="a"}', values: 3600+0x15}
      - {series: 'millrace_absent_replica_resumable{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_change_stream_behind_bytes{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'redis_cluster_state{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'redis_sentinel_master_status{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'redis_sentinel_master_ckquorum_status{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_two_masters{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_consensus_state{job="millrace",instance="a",state="leading"}', values: 1+0x15}
      - {series: 'millrace_voter_ready{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_tls_cert_expires_in_seconds{job="millrace",instance="a"}', values: 2592000+0x15}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 10m
        exp_samples: []

  - name: no alert fires for a follower, which serves no reads, and only NotReady for a node that is loading
    interval: 1m
    input_series:
      - {series: 'millrace_ready{job="millrace",instance="a"}', values: 0+0x15}
      - {series: 'millrace_consensus_state{job="millrace",instance="a",state="following"}', values: 1+0x15}
      - {series: 'millrace_ready{job="millrace",instance="b"}', values: 0+0x15}
      - {series: 'millrace_consensus_state{job="millrace",instance="b",state="searching"}', values: 1+0x15}
      - {series: 'redis_loading_dump_file{job="millrace",instance="b"}', values: 1+0x15}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS)
        eval_time: 10m
        exp_samples: [{labels: '{alertname="MillraceNotReady", instance="b"}', value: 1}]

  - name: every backup alert fires for a failing writer (a), and none for a healthy one (b) or a standby (c)
    interval: 1m
    input_series:
      - {series: 'up{job="millrace-backup",instance="a"}', values: 0+0x15}
      - {series: 'millrace_backup_active{job="millrace-backup",instance="a"}', values: 1+0x15}
      - {series: 'millrace_backup_lag_seconds{job="millrace-backup",instance="a"}', values: 0+60x15}
      - {series: 'millrace_backup_last_upload_timestamp_seconds{job="millrace-backup",instance="a"}', values: 1+0x15}
      - {series: 'millrace_backup_requests_total{job="millrace-backup",instance="a",operation="put"}', values: 0+10x15}
      - {series: 'millrace_backup_failed_requests_total{job="millrace-backup",instance="a",operation="put"}', values: 0+10x15}
      - {series: 'up{job="millrace-backup",instance="b"}', values: 1+0x15}
      - {series: 'millrace_backup_active{job="millrace-backup",instance="b"}', values: 1+0x15}
      - {series: 'millrace_backup_lag_seconds{job="millrace-backup",instance="b"}', values: 10+0x15}
      - {series: 'millrace_backup_last_upload_timestamp_seconds{job="millrace-backup",instance="b"}', values: 0+60x15}
      - {series: 'millrace_backup_requests_total{job="millrace-backup",instance="b",operation="put"}', values: 0+10x15}
      - {series: 'millrace_backup_failed_requests_total{job="millrace-backup",instance="b",operation="put"}', values: 0+1x15}
      - {series: 'millrace_backup_active{job="millrace-backup",instance="c"}', values: 0+0x15}
      - {series: 'millrace_backup_last_upload_timestamp_seconds{job="millrace-backup",instance="c"}', values: 1+0x15}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{instance="a"}', value: 4}]

  - name: a deployment whose backup only stands by (b) or has ended (c) alerts, and one with a writer (a) does not
    interval: 1m
    input_series:
      - {series: 'millrace_backup_info{instance="1",deployment="a",destination="x"}', values: 1+0x15}
      - {series: 'millrace_backup_active{instance="1"}', values: 1+0x15}
      - {series: 'millrace_backup_info{instance="2",deployment="a",destination="x"}', values: 1+0x15}
      - {series: 'millrace_backup_active{instance="2"}', values: 0+0x15}
      - {series: 'millrace_backup_info{instance="3",deployment="b",destination="x"}', values: 1+0x15}
      - {series: 'millrace_backup_active{instance="3"}', values: 0+0x15}
      - {series: 'millrace_backup_info{instance="4",deployment="c",destination="y"}', values: 1 stale}
      - {series: 'millrace_backup_active{instance="4"}', values: 1 stale}
    promql_expr_test:
      - expr: count by (deployment) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{deployment="b"}', value: 1}, {labels: '{deployment="c"}', value: 1}]

  - name: a stale replica alerts also if its age is unknown (b) or it does not gain (b), and a delayed one (c) does not
    interval: 1m
    input_series:
      - {series: 'millrace_master_data_age_seconds{job="millrace",instance="a"}', values: 3600-60x15}
      - {series: 'millrace_master_data_stale{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_master_catch_up_seconds{job="millrace",instance="a"}', values: 3600-60x15}
      - {series: 'redis_master_link_up{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_master_data_age_seconds{job="millrace",instance="b"}', values: -1+0x15}
      - {series: 'millrace_master_data_stale{job="millrace",instance="b"}', values: 1+0x15}
      - {series: 'millrace_master_catch_up_seconds{job="millrace",instance="b"}', values: -1+0x15}
      - {series: 'redis_master_link_up{job="millrace",instance="b"}', values: 1+0x15}
      - {series: 'millrace_master_data_age_seconds{job="millrace",instance="c"}', values: 3600+0x15}
      - {series: 'millrace_master_data_stale{job="millrace",instance="c"}', values: 0+0x15}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a"}', value: 1}, {labels: '{instance="b"}', value: 2}]

  - name: a short retention alerts (a), but not at once (b) or on an idle server (c)
    interval: 1m
    input_series:
      - {series: 'millrace_log_retention_seconds{job="millrace",instance="a"}', values: 600+0x20}
      - {series: 'millrace_log_retention_seconds{job="millrace",instance="b"}', values: 7200+0x14 600+0x5}
      - {series: 'millrace_log_retention_seconds{job="millrace",instance="c"}', values: Inf+0x20}
      - {series: 'millrace_log_peak_write_bytes{job="millrace",instance="a",outage="1h"}', values: 2147483648+0x20}
      - {series: 'millrace_log_peak_write_bytes{job="millrace",instance="a",outage="2h"}', values: 4294967296+0x20}
      - {series: 'millrace_log_peak_write_bytes{job="millrace",instance="b",outage="1h"}', values: 1+0x20}
      - {series: 'redis_memory_used_bytes{job="millrace",instance="a"}', values: 1073741824+0x20}
      - {series: 'redis_memory_used_bytes{job="millrace",instance="b"}', values: 1+0x20}
    alert_rule_test:
      - alertname: MillraceRetentionTooShort
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: millrace, instance: a, severity: warning}
            exp_annotations:
              summary: In the busiest stretch of the last seven days, the AOF of a covers an outage of only 10m 0s. An outage of 1h needs an aof-retention-size of 3GiB. Check that directive and the free space.
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: an absent replica that has lost its place alerts (1), and one that can resume (2) does not
    interval: 1m
    input_series:
      - {series: 'millrace_absent_replica_resumable{job="millrace",instance="a",slave_port="1"}', values: 1 0+0x60}
      - {series: 'millrace_absent_replica_resumable{job="millrace",instance="a",slave_port="2"}', values: 1+0x61}
    promql_expr_test:
      - expr: count by (alertname, slave_port) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples: [{labels: '{alertname="MillraceAbsentReplicaLost",slave_port="1"}', value: 1}]

  - name: a replica that lacks history alerts (a), but not while it fetches briefly (b), if it is never promoted (c), or behind a stock master (d)
    interval: 1m
    input_series:
      - {series: 'millrace_log_covers_replicas{job="millrace",instance="a"}', values: 0+0x35}
      - {series: 'redis_slave_priority{job="millrace",instance="a"}', values: 100+0x35}
      - {series: 'millrace_log_covers_replicas{job="millrace",instance="b"}', values: 1+0x24 0+0x10}
      - {series: 'redis_slave_priority{job="millrace",instance="b"}', values: 100+0x35}
      - {series: 'millrace_log_covers_replicas{job="millrace",instance="c"}', values: 0+0x35}
      - {series: 'redis_slave_priority{job="millrace",instance="c"}', values: 0+0x35}
      - {series: 'millrace_log_covers_replicas{job="millrace",instance="d"}', values: -1+0x35}
      - {series: 'redis_slave_priority{job="millrace",instance="d"}', values: 100+0x35}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - name: a return alerts if its base stalls (a), but not while it loads (b) from its master (m), fetches (c) or has met its retention (d)
    interval: 1m
    input_series:
      - {series: 'millrace_repl_skip_state{job="millrace",instance="a",state="loading"}', values: 1+0x35}
      - {series: 'redis_net_repl_input_bytes_total{job="millrace",instance="a"}', values: 0+60x35}
      - {series: 'millrace_ready{job="millrace",instance="a"}', values: 0+0x35}
      - {series: 'redis_master_link_up{job="millrace",instance="a"}', values: 0+0x35}
      - {series: 'millrace_master_data_age_seconds{job="millrace",instance="a"}', values: 3600+60x35}
      - {series: 'millrace_master_data_stale{job="millrace",instance="a"}', values: 1+0x35}
      - {series: 'millrace_repl_skip_state{job="millrace",instance="b",state="loading"}', values: 1+0x35}
      - {series: 'redis_net_repl_input_bytes_total{job="millrace",instance="b"}', values: 0+60000000x35}
      - {series: 'millrace_ready{job="millrace",instance="b"}', values: 0+0x35}
      - {series: 'redis_master_link_up{job="millrace",instance="b"}', values: 0+0x35}
      - {series: 'millrace_master_data_age_seconds{job="millrace",instance="b"}', values: 3600+60x35}
      - {series: 'millrace_master_data_stale{job="millrace",instance="b"}', values: 1+0x35}
      - {series: 'millrace_replica_stale{job="millrace",instance="m",slave_ip="b",slave_port="1"}', values: 0+0x35}
      - {series: 'redis_connected_slave_offset_bytes{job="millrace",instance="m",slave_ip="b",slave_port="1",slave_state="send_bulk"}', values: 0+0x35}
      - {series: 'millrace_repl_skip_state{job="millrace",instance="c",state="fetching"}', values: 1+0x35}
      - {series: 'millrace_log_covers_replicas{job="millrace",instance="c"}', values: 0+0x35}
      - {series: 'redis_slave_priority{job="millrace",instance="c"}', values: 100+0x35}
      - {series: 'millrace_repl_skip_state{job="millrace",instance="d",state="incomplete"}', values: 1+0x35}
    promql_expr_test:
      - expr: count by (instance, alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{instance="a",alertname="MillraceReplicaReturnStalled"}', value: 1}]

  - name: a leader alerts for a missing copy (a), and for having no node and no voter to spare (b); a follower (c) and a whole group (d) do not
    interval: 1m
    input_series:
      - {series: 'millrace_consensus_state{job="millrace",instance="a",state="leading"}', values: 1+0x15}
      - {series: 'millrace_consensus_nodes{job="millrace",instance="a"}', values: 3+0x15}
      - {series: 'millrace_consensus_members{job="millrace",instance="a"}', values: 2+0x15}
      - {series: 'millrace_consensus_tolerated_node_failures{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_consensus_tolerated_voter_failures{job="millrace",instance="a"}', values: 1+0x15}
      - {series: 'millrace_consensus_state{job="millrace",instance="b",state="leading"}', values: 1+0x15}
      - {series: 'millrace_consensus_nodes{job="millrace",instance="b"}', values: 2+0x15}
      - {series: 'millrace_consensus_members{job="millrace",instance="b"}', values: 2+0x15}
      - {series: 'millrace_consensus_tolerated_node_failures{job="millrace",instance="b"}', values: 0+0x15}
      - {series: 'millrace_consensus_tolerated_voter_failures{job="millrace",instance="b"}', values: 0+0x15}
      - {series: 'millrace_consensus_state{job="millrace",instance="c",state="following"}', values: 1+0x15}
      - {series: 'millrace_consensus_nodes{job="millrace",instance="c"}', values: 3+0x15}
      - {series: 'millrace_consensus_members{job="millrace",instance="c"}', values: 2+0x15}
      - {series: 'millrace_consensus_tolerated_voter_failures{job="millrace",instance="c"}', values: 1+0x15}
      - {series: 'millrace_consensus_state{job="millrace",instance="d",state="leading"}', values: 1+0x15}
      - {series: 'millrace_consensus_nodes{job="millrace",instance="d"}', values: 3+0x15}
      - {series: 'millrace_consensus_members{job="millrace",instance="d"}', values: 3+0x15}
      - {series: 'millrace_consensus_tolerated_node_failures{job="millrace",instance="d"}', values: 1+0x15}
      - {series: 'millrace_consensus_tolerated_voter_failures{job="millrace",instance="d"}', values: 1+0x15}
    promql_expr_test:
      - expr: count by (instance, alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{instance="a",alertname="MillraceCopiesOutOfSync"}', value: 1}
          - {labels: '{instance="b",alertname="MillraceNoNodeToSpare"}', value: 1}
          - {labels: '{instance="b",alertname="MillraceNoVoterToSpare"}', value: 1}
