# Scrapes the agents of a local cluster (deploy/local/up). For other nodes, use their listen.http addresses as targets.
#     prometheus --config.file=deploy/prometheus.yml --storage.tsdb.path=/tmp/prometheus
global:
  scrape_interval: 5s

rule_files:
  - monitoring/alerts.yml

scrape_configs:
  - job_name: quorate
    static_configs:
      - targets: ["127.0.0.1:5841", "127.0.0.1:5842", "127.0.0.1:5843"]
