# An example for Prometheus. The addresses are those of the setting `admin`.
scrape_configs:
  - job_name: raftkv-servers
    static_configs:
      - targets: ["10.0.0.11:9111", "10.0.0.12:9111", "10.0.0.13:9111"]
  - job_name: raftkv-coordinators
    static_configs:
      - targets: ["10.0.0.1:9110", "10.0.0.2:9110", "10.0.0.3:9110"]

rule_files:
  - alerts.yaml
