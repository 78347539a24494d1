# Cases for `promtool test rules`; the script check-alerts runs them. Each rule needs one in which it fires.
#
# A case lists all alerts that fire at a time, so it also shows that healthy processes cause none. Series have one value per minute.
rule_files: [../monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: one server is down
    interval: 1m
    input_series:
      - {series: 'up{job="raftkv-servers", instance="a"}', values: 0x5}
      - {series: 'up{job="raftkv-servers", instance="b"}', values: 1x5}
    promql_expr_test:
      - expr: &firing count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 1m
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="RaftKVDown", severity="warning"}', value: 1}

  - name: the servers die one after the other
    interval: 1m
    input_series:
      - {series: 'up{job="raftkv-servers", instance="a"}', values: 1 1 0x120}
      - {series: 'up{job="raftkv-servers", instance="b"}', values: 1x9 0x120}
      - {series: 'raftkv_shards{job="raftkv-servers", instance="a"}', values: 16 16 stale}
      - {series: 'raftkv_shards{job="raftkv-servers", instance="b"}', values: 16x9 stale}
      - {series: 'raftkv_replicas{job="raftkv-servers", instance="a", state="leader"}', values: 8 8 stale}
      - {series: 'raftkv_replicas{job="raftkv-servers", instance="b", state="leader"}', values: 8 8 0x7 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="RaftKVDown", severity="warning"}', value: 1}
          - {labels: '{alertname="RaftKVShardWithoutLeader", severity="critical"}', value: 1}
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftKVDown", severity="warning"}', value: 1}
          - {labels: '{alertname="RaftKVShardWithoutLeader", severity="critical"}', value: 1}
      - expr: *firing
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="RaftKVDown", severity="warning"}', value: 2}
          - {labels: '{alertname="RaftKVShardWithoutLeader", severity="critical"}', value: 1}
    alert_rule_test:
      - alertname: RaftKVShardWithoutLeader
        eval_time: 2h
        exp_alerts:
          - exp_labels: {job: raftkv-servers, severity: critical}
            exp_annotations:
              summary: All shards have no leader and take no requests
              description: raftkv ctl status lists them first. raftkv ctl explain SHARD says which servers to start.

  - name: everything is down when Prometheus starts
    interval: 1m
    input_series:
      - {series: 'up{job="raftkv-servers", instance="a"}', values: 0x5}
      - {series: 'up{job="raftkv-coordinators", instance="a"}', values: 0x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RaftKVDown", severity="warning"}', value: 2}
          - {labels: '{alertname="RaftKVShardWithoutLeader", severity="critical"}', value: 1}
          - {labels: '{alertname="RaftKVCoordinatorWithoutLeader", severity="critical"}', value: 1}

  - name: all targets vanish from the service discovery
    interval: 1m
    input_series:
      - {series: 'raftkv_shards{job="raftkv-servers", instance="a"}', values: 16 stale}
      - {series: 'raftkv_replicas{job="raftkv-servers", instance="a", state="leader"}', values: 16 stale}
      - {series: 'raftkv_server_is_leader{job="raftkv-coordinators", instance="a"}', values: 1 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="RaftKVShardWithoutLeader", severity="critical"}', value: 1}
          - {labels: '{alertname="RaftKVCoordinatorWithoutLeader", severity="critical"}', value: 1}

  - name: only the coordinators are down
    interval: 1m
    input_series:
      - {series: 'up{job="raftkv-servers", instance="a"}', values: 1x5}
      - {series: 'up{job="raftkv-coordinators", instance="a"}', values: 0x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RaftKVDown", severity="warning"}', value: 1}
          - {labels: '{alertname="RaftKVCoordinatorWithoutLeader", severity="critical"}', value: 1}

  - name: the coordinator loses its leader
    interval: 1m
    input_series:
      - {series: 'raftkv_server_is_leader{job="raftkv-coordinators", instance="a"}', values: 1x4 0x5}
      - {series: 'raftkv_server_is_leader{job="raftkv-coordinators", instance="b"}', values: 0x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="RaftKVCoordinatorWithoutLeader", severity="critical"}', value: 1}

  - name: shards miss a server
    interval: 1m
    input_series:
      - {series: 'raftkv_shards_degraded{job="raftkv-servers", instance="a"}', values: 4x10}
      - {series: 'raftkv_shards_degraded{job="raftkv-servers", instance="b"}', values: 0x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftKVShardDegraded", severity="warning"}', value: 1}

  - name: a replica stops
    interval: 1m
    input_series:
      - {series: 'raftkv_replicas{job="raftkv-servers", instance="a", state="failed"}', values: 0 1}
      - {series: 'raftkv_replicas{job="raftkv-servers", instance="b", state="failed"}', values: 0 0}
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="RaftKVReplicaFailed", severity="critical"}', value: 1}

  - name: a replica does not fit the heap
    interval: 1m
    input_series:
      - {series: 'raftkv_replicas{job="raftkv-servers", instance="a", state="closed"}', values: 0 1}
      - {series: 'raftkv_replicas{job="raftkv-servers", instance="b", state="closed"}', values: 0 0}
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="RaftKVReplicaDoesNotFit", severity="critical"}', value: 1}

  - name: leaders change once per shard, and then all the time
    interval: 1m
    input_series:
      - {series: 'raftkv_shards{job="raftkv-servers", instance="a"}', values: 16x40}
      - {series: 'raftkv_server_leader_changes_total{job="raftkv-servers", instance="a"}', values: 0 16x19 16+16x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
      - expr: *firing
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="RaftKVManyLeaderChanges", severity="warning"}', value: 1}

  - name: a disk syncs slowly
    interval: 1m
    input_series:
      - {series: 'raftkv_disk_wal_fsync_duration_seconds_bucket{job="raftkv-servers", instance="a", le="0.1"}', values: 0x15}
      - {series: 'raftkv_disk_wal_fsync_duration_seconds_bucket{job="raftkv-servers", instance="b", le="0.1"}', values: 0+60x15}
      - {series: 'raftkv_disk_wal_fsync_duration_seconds_bucket{job="raftkv-servers", instance="a", le="1"}', values: 0+60x15}
      - {series: 'raftkv_disk_wal_fsync_duration_seconds_bucket{job="raftkv-servers", instance="b", le="1"}', values: 0+60x15}
      - {series: 'raftkv_disk_wal_fsync_duration_seconds_bucket{job="raftkv-servers", instance="a", le="+Inf"}', values: 0+60x15}
      - {series: 'raftkv_disk_wal_fsync_duration_seconds_bucket{job="raftkv-servers", instance="b", le="+Inf"}', values: 0+60x15}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RaftKVSlowDisk", severity="warning"}', value: 1}

  - name: writes wait for a disk
    interval: 1m
    input_series:
      - {series: 'raftkv_disk_write_wait_seconds_total{job="raftkv-servers", instance="a"}', values: 0+30x15}
      - {series: 'raftkv_disk_write_wait_seconds_total{job="raftkv-servers", instance="b"}', values: 0+1x15}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RaftKVWritesWaitForDisk", severity="warning"}', value: 1}

  - name: one disk is nearly full, and another one fills
    interval: 1m
    input_series:
      - {series: 'raftkv_disk_free_bytes{job="raftkv-servers", instance="a"}', values: 9e8x15}
      - {series: 'raftkv_disk_free_bytes{job="raftkv-coordinators", instance="a volume of the chart"}', values: 1.6e9x15}
      - {series: 'raftkv_disk_free_bytes{job="raftkv-servers", instance="b"}', values: 1e11x15}
      - {series: 'raftkv_disk_free_bytes{job="raftkv-servers", instance="c"}', values: 1e11-1e9x15}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="RaftKVDiskNearlyFull", severity="critical"}', value: 2}

  - name: memory is nearly full at a store and at a cache
    interval: 1m
    input_series:
      - {series: 'raftkv_memory_used_bytes{job="raftkv-servers", instance="a"}', values: 90x10}
      - {series: 'raftkv_memory_used_bytes{job="raftkv-servers", instance="b"}', values: 80x10}
      - {series: 'raftkv_memory_max_bytes{job="raftkv-servers", instance="a"}', values: 100x10}
      - {series: 'raftkv_memory_max_bytes{job="raftkv-servers", instance="b"}', values: 100x10}
      - {series: 'raftkv_memory_used_bytes{job="raftkv-cache", instance="c"}', values: 99x10}
      - {series: 'raftkv_memory_max_bytes{job="raftkv-cache", instance="c"}', values: 100x10}
      - {series: 'raftkv_evicted_keys_total{job="raftkv-cache", instance="c"}', values: 0+5x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftKVMemoryNearlyFull", severity="warning"}', value: 1}

  - name: requests are refused
    interval: 1m
    input_series:
      - {series: 'raftkv_server_proposals_failed_total{job="raftkv-servers", instance="a"}', values: 0+600x10}
      - {series: 'raftkv_server_proposals_failed_total{job="raftkv-servers", instance="b"}', values: 0+60x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftKVRequestsRefused", severity="warning"}', value: 1}

  - name: a replica lags
    interval: 1m
    input_series:
      - {series: 'raftkv_replication_lag_entries{job="raftkv-servers", instance="a"}', values: 20000x10}
      - {series: 'raftkv_replication_lag_entries{job="raftkv-servers", instance="b"}', values: 500x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftKVReplicaLags", severity="warning"}', value: 1}

  - name: a lock stays, after others have ended in time
    interval: 1m
    input_series:
      - {series: 'raftkv_oldest_lock_age_seconds{job="raftkv-servers", instance="a"}', values: 0 2 2 2 40 100}
      - {series: 'raftkv_oldest_lock_age_seconds{job="raftkv-servers", instance="b"}', values: 0x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RaftKVKeysStayLocked", severity="critical"}', value: 1}

  - name: a move does not end
    interval: 1m
    input_series:
      - {series: 'raftkv_shards_moving{job="raftkv-servers", instance="a"}', values: 1x360}
    promql_expr_test:
      - expr: *firing
        eval_time: 5h
      - expr: *firing
        eval_time: 6h
        exp_samples:
          - {labels: '{alertname="RaftKVMoveStuck", severity="warning"}', value: 1}

  - name: clients are rejected
    interval: 1m
    input_series:
      - {series: 'raftkv_clients_rejected_total{job="raftkv-servers", instance="a"}', values: 0 0 3}
      - {series: 'raftkv_clients_rejected_total{job="raftkv-servers", instance="b"}', values: 7 7 7}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="RaftKVClientsRejected", severity="warning"}', value: 1}

  - name: backups end at one cluster, and never began at another
    interval: 1m
    input_series:
      - {series: 'raftkv_last_backup_timestamp_seconds{job="raftkv-coordinators", instance="a"}', values: 60x1680}
      - {series: 'raftkv_last_backup_timestamp_seconds{job="raftkv-other-coordinators", instance="a"}', values: 0x1680}
    promql_expr_test:
      - expr: *firing
        eval_time: 26h
      - expr: *firing
        eval_time: 28h
        exp_samples:
          - {labels: '{alertname="RaftKVBackupIsOld", severity="warning"}', value: 1}

  - name: a mirror and an archiver stop
    interval: 1m
    input_series:
      - {series: 'raftkv_mirror_lag_seconds{job="raftkv-servers", instance="a"}', values: 3+60x20}
      - {series: 'raftkv_mirror_lag_seconds{job="raftkv-servers", instance="b"}', values: 0x20}
      - {series: 'raftkv_archive_lag_seconds{job="raftkv-servers", instance="a"}', values: 10+60x20}
      - {series: 'raftkv_archive_lag_seconds{job="raftkv-servers", instance="b"}', values: 10+60x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="RaftKVMirrorLags", severity="warning"}', value: 1}
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftKVArchiveLags", severity="warning"}', value: 1}
          - {labels: '{alertname="RaftKVMirrorLags", severity="warning"}', value: 1}

  - name: a server is replaced in one cluster, and never in another
    interval: 1m
    input_series:
      - {series: 'raftkv_last_replacement_timestamp_seconds{job="raftkv-coordinators", instance="a"}', values: 0 60x800}
      - {series: 'raftkv_last_replacement_timestamp_seconds{job="raftkv-other-coordinators", instance="a"}', values: 0x800}
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="RaftKVServerReplaced", severity="warning"}', value: 1}
      - expr: *firing
        eval_time: 13h

  - name: a certificate has 20 days left
    interval: 1m
    input_series:
      - {series: 'raftkv_certificate_expiry_timestamp_seconds{job="raftkv-servers", instance="a", certificate="server"}', values: 1728000x10}
      - {series: 'raftkv_certificate_expiry_timestamp_seconds{job="raftkv-servers", instance="a", certificate="peer"}', values: 1900800x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftKVCertificateExpiresSoon", severity="warning"}', value: 1}

  - name: a CA has two days left, and a peer key has expired
    interval: 1m
    input_series:
      - {series: 'raftkv_certificate_expiry_timestamp_seconds{job="raftkv-servers", instance="a", certificate="ca"}', values: 172800x10}
      - {series: 'raftkv_certificate_expiry_timestamp_seconds{job="raftkv-coordinators", instance="a", certificate="peer"}', values: 1x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="RaftKVCertificateExpiresSoon", severity="warning"}', value: 2}
          - {labels: '{alertname="RaftKVCertificateExpires", severity="critical"}', value: 2}

  - name: a new certificate cannot be read
    interval: 1m
    input_series:
      - {series: 'raftkv_certificate_reload_failed{job="raftkv-servers", instance="a", certificate="server"}', values: 1x5}
      - {series: 'raftkv_certificate_reload_failed{job="raftkv-servers", instance="b", certificate="server"}', values: 0x5}
      - {series: 'raftkv_certificate_reload_failed{job="raftkv-servers", instance="a", certificate="ca"}', values: 1x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RaftKVCertificateNotReloaded", severity="warning"}', value: 1}

  - name: an upgrade does not end
    interval: 1m
    input_series:
      - {series: 'raftkv_server_version{job="raftkv-servers", instance="a", server_version="1"}', values: 1x720}
      - {series: 'raftkv_server_version{job="raftkv-servers", instance="b", server_version="2"}', values: 1x720}
    promql_expr_test:
      - expr: *firing
        eval_time: 11h
      - expr: *firing
        eval_time: 12h
        exp_samples:
          - {labels: '{alertname="RaftKVMixedReleases", severity="info"}', value: 1}
