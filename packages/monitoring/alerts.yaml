# Alert rules for Prometheus. docs/operate/monitoring.md explains the metrics, and what to do.
#
# The job of all KV servers of a cluster must have one name, and so must that of its coordinators. Both names begin with "raftkv", and
# only that of the coordinators contains "coordinator". See prometheus.yaml.
groups:
  - name: raftkv
    rules:
      - alert: RaftKVDown
        expr: up{job=~"raftkv.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not reply"
          description: "Start it again. Its shards serve as long as a majority of their servers is up."

      # Dead processes have no metrics. So this rule and that of the coordinator also fire if the metrics have vanished within the last
      # hour, or if all targets are down.
      - alert: RaftKVShardWithoutLeader
        expr: >-
          max by (job) (raftkv_shards) - sum by (job) (raftkv_replicas{state="leader"}) > 0
          or max by (job) (max_over_time(raftkv_shards[1h])) unless on (job) raftkv_shards
          or max by (job) (up{job=~"raftkv.*", job!~".*coordinator.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ if $value }}{{ $value }}{{ else }}All{{ end }} shards have no leader and take no requests"
          description: "raftkv ctl status lists them first. raftkv ctl explain SHARD says which servers to start."

      - alert: RaftKVShardDegraded
        expr: sum by (job) (raftkv_shards_degraded) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards miss a server"
          description: "They serve, but another failure can stop them. Start the servers that raftkv ctl status names."

      - alert: RaftKVKeysStayLocked
        expr: max by (job) (raftkv_oldest_lock_age_seconds) > 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A transaction across shards has locked keys for {{ $value | humanizeDuration }}"
          description: "It waits for its highest shard, which has no majority. raftkv ctl status names the shards, and raftkv ctl explain SHARD the servers to start."

      - alert: RaftKVReplicaFailed
        expr: raftkv_replicas{state="failed"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} replicas on {{ $labels.instance }} have stopped"
          description: "Do not restart other servers. The log of this server has the reason, and docs/operate/recovery.md the remedy."

      - alert: RaftKVReplicaDoesNotFit
        expr: raftkv_replicas{state="closed"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} replicas do not fit the heap of {{ $labels.instance }}"
          description: "Their data are on disk. Restart this server with a larger heap. raftkv ctl status has the figures."

      - alert: RaftKVCoordinatorWithoutLeader
        expr: >-
          max by (job) (raftkv_server_is_leader) == 0
          or max by (job) (max_over_time(raftkv_server_is_leader[1h])) unless on (job) raftkv_server_is_leader
          or max by (job) (up{job=~"raftkv.*coordinator.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The coordinator has no leader"
          description: "Data is served, but shards cannot move and new servers cannot join. Start a majority of its nodes."

      - alert: RaftKVManyLeaderChanges
        expr: sum by (job) (increase(raftkv_server_leader_changes_total[15m])) > 5 * max by (job) (raftkv_shards)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leaders of the shards change often"
          description: "Usual causes are a slow disk, long pauses of the garbage collector, or a bad network."

      - alert: RaftKVSlowDisk
        expr: histogram_quantile(0.99, rate(raftkv_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} needs {{ $value | humanizeDuration }} to sync"
          description: "Writes wait for the disks of a majority. Look for other programs that use the disk."

      - alert: RaftKVWritesWaitForDisk
        expr: rate(raftkv_disk_write_wait_seconds_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Writes wait for the disk of {{ $labels.instance }}"
          description: "Its shards on disk change faster than it can store them. Look for other programs that use it, or add servers."

      - alert: RaftKVDiskNearlyFull
        expr: raftkv_disk_free_bytes < 1e9 or predict_linear(raftkv_disk_free_bytes[6h], 4 * 3600) < 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left, or will be full in 4 hours"
          description: "A full disk refuses writes. Free space, or move shards to other servers."

      - alert: RaftKVMemoryNearlyFull
        expr: >-
          raftkv_memory_used_bytes / raftkv_memory_max_bytes > 0.85
          unless on (job) increase(raftkv_evicted_keys_total[1d]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of maxmemory"
          description: "At 100 % it refuses writes that need memory. Raise -Xmx, add servers, or delete data."

      - alert: RaftKVRequestsRefused
        expr: rate(raftkv_server_proposals_failed_total[5m]) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses {{ $value | humanize }} requests per second"
          description: "The disk or the other servers cannot keep up. Compare the fsync times of the servers."

      - alert: RaftKVReplicaLags
        expr: raftkv_replication_lag_entries > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica is {{ $value | humanize }} log entries behind its leader {{ $labels.instance }}"
          description: "raftkv ctl status shows which one. Its server is slow, or has too little memory."

      - alert: RaftKVMoveStuck
        expr: sum by (job) (raftkv_shards_moving) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards have been moving for 6 hours"
          description: "raftkv ctl explain SHARD says what they wait for."

      - alert: RaftKVClientsRejected
        expr: increase(raftkv_clients_rejected_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has too many clients, and refuses new ones"
          description: "Look for clients that leak connections (CLIENT LIST), or raise maxConnections."

      - alert: RaftKVBackupIsOld
        expr: time() - max by (job) (raftkv_last_backup_timestamp_seconds > 0) > 26 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The last complete backup began {{ $value | humanizeDuration }} ago"
          description: "Read the log of raftkv-backup.service, or of the CronJob."

      - alert: RaftKVArchiveLags
        expr: max by (job) (raftkv_archive_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An archive has been behind or damaged for {{ $value | humanizeDuration }}"
          description: "raftkv ctl feed status names it. If the name ends with :damaged, run raftkv backup verify. Otherwise start raftkv backup --follow again. raftkv ctl feed forget ends the alert."

      - alert: RaftKVMirrorLags
        expr: max by (job) (raftkv_mirror_lag_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A mirror lacks the writes of the last {{ $value | humanizeDuration }}"
          description: "raftkv ctl feed status names it. Read the messages of raftkv mirror, or run raftkv ctl feed forget."

      - alert: RaftKVCertificateExpiresSoon
        expr: raftkv_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "docs/operate/security.md says how to renew it."

      - alert: RaftKVCertificateExpires
        expr: raftkv_certificate_expiry_timestamp_seconds - time() < 3 * 86400
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires within 3 days, or has expired"
          description: "New connections fail from then on. docs/operate/security.md says how to renew it."

      - alert: RaftKVCertificateNotReloaded
        expr: max without (certificate) (raftkv_certificate_reload_failed) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use its new key or certificate"
          description: "It uses the old one, and could not start again. Its log names the file and the reason."

      - alert: RaftKVServerReplaced
        expr: time() - max by (job) (raftkv_last_replacement_timestamp_seconds > 0) < 12 * 3600
        labels: {severity: warning}
        annotations:
          summary: "A dead server was replaced {{ $value | humanizeDuration }} ago"
          description: "raftkv ctl plan names it, and the spare servers that are left. Start a new one."

      - alert: RaftKVMixedReleases
        expr: count by (job) (count by (job, server_version) (raftkv_server_version)) > 1
        for: 12h
        labels: {severity: info}
        annotations:
          summary: "An upgrade has not ended for 12 hours"
          description: "raftkv ctl restart-plan names the next server."
