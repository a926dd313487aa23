# Copy this file and alerts.yml to /etc/prometheus, and enter the addresses of your nodes' admin ports.
global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files: [alerts.yml]

scrape_configs:
- job_name: weft
  static_configs:
  - targets: ["10.0.0.11:9340", "10.0.0.12:9340", "10.0.0.13:9340"]
  # With shards, give the nodes of each shard its name as a label. The alerts need that.
  #   labels: {shard: a}
  # - targets: ["10.0.0.21:9340", "10.0.0.22:9340", "10.0.0.23:9340"]
  #   labels: {shard: b}
