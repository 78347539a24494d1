# An example for Prometheus. The addresses are those of the setting `admin`. Each node is a target of both jobs.
# With separate programs, name the servers in the first job and the coordinator nodes in the second one, without metrics_path.
scrape_configs:
  - job_name: raftkv-servers
    basic_auth: &monitor {username: monitor, password: metrics} # ACL SETUSER monitor on >metrics +rkv.metrics +coord.metrics
    static_configs: &nodes
      - targets: ["10.0.0.1:9379", "10.0.0.2:9379", "10.0.0.3:9379"]
  - job_name: raftkv-coordinators
    metrics_path: /metrics/coordinator
    basic_auth: *monitor
    static_configs: *nodes

rule_files:
  - alerts.yaml
